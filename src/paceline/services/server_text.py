"""Read directives in the configuration of Apache, nginx or haproxy."""

import re
from collections.abc import Iterator

_COMMENT = re.compile(r"(^|\s)#.*", re.MULTILINE)
_LISTEN = re.compile(r"(?:^|[{;])[ \t]*(?:listen|bind)[ \t]+([^;\n]+)", re.I | re.M)
_DEFINE = re.compile(r"""^[ \t]*Define[ \t]+(\w+)[ \t]+["']?([^\s"']+)["']?[ \t]*$""", re.I | re.M)
_INCLUDED = re.compile(r"^(?:# configuration file (/.+):|\s+\((?:\*|\d+)\) (/.+))$", re.M)


def without_comments(text: str) -> str:
    """Return a configuration without its comments. The other functions expect that."""
    return _COMMENT.sub("", text)


def with_definitions(text: str) -> str:
    """Replace each variable to which Apache's `Define` gives exactly one value."""
    definitions = _DEFINE.findall(text)
    values = dict(definitions)
    unclear = {name for name, value in definitions if values[name] != value}
    return re.sub(
        r"\$\{(\w+)\}", lambda x: x[0] if x[1] in unclear else values.get(x[1], x[0]), text
    )


def read_values(directives: str, text: str) -> list[str]:
    """Return the arguments of all directives whose names match a regular expression."""
    pattern = rf"(?:^|[{{;])[ \t]*(?:{directives})[ \t]+([^;\n]+)"
    lines = re.findall(pattern, text, re.I | re.M)
    return [word.strip("\"'") for line in lines for word in re.findall(r'"[^"]*"|\S+', line)]


def is_plain_path(word: str) -> bool:
    """Say whether an argument is an absolute path without variables."""
    return word.startswith("/") and not re.search(r"[$%]", word)


def read_listen_lines(text: str) -> list[str]:
    """Return what follows each `listen` or `bind`."""
    return _LISTEN.findall(text)


def read_key_pairs(text: str) -> list[tuple[str, str]]:
    """Return Apache's certificates, each with its key."""
    pairs = (x for site in re.split("(?i)</?VirtualHost", text) for x in _key_pairs(site))
    return [pair for pair in dict.fromkeys(pairs) if all(map(is_plain_path, pair))]


def _key_pairs(site: str) -> Iterator[tuple[str, str]]:
    """Without a file of its own, the key is in that of the certificate."""
    certificates = read_values("SSLCertificateFile", site)
    keys = read_values("SSLCertificateKeyFile", site) or certificates
    if len(certificates) == len(keys):
        yield from zip(certificates, keys, strict=True)


def read_included(output: str) -> list[str]:
    """Return the files that a server has named while it tested its configuration."""
    return [nginx or apache for nginx, apache in _INCLUDED.findall(output)]
