"""Decide what is a secret: by its name, or by its place in a command line or URL.

`model.secrecy.masking` hides the values found here, and `cib.access.masking` applies both to a CIB.
"""

import json
import re
from collections.abc import Iterable, Iterator
from urllib.parse import unquote, urlsplit

MASK = "********"
Span = tuple[int, int]

_SHORT_NAMES = r"(?<!by)(?<!com)pass|pwd|pw|psk|community|key"
"""These count only at the end of a name: `db_pass` and `bindpw`, but not `passive`."""
_LONG_NAMES = r"passw|passphrase|passcode|secret|credential|token|webhook[_-]?ur[il]|hexadecimal.kg"
_SECRET_NAME = re.compile(rf"{_LONG_NAMES}|(?:{_SHORT_NAMES})$", re.IGNORECASE)
_LATER_NAME = re.compile(
    r"(?:master|cli_|basic[_-]?)auth$|^authorization$|api[_-]?key|(?:^|_)pass(?:_?\d+|_r[ow])$"
    r"|(?:^|[_-])(?:pin|salt)$",
    re.IGNORECASE,
)
"""These are masked too, but are no part of `holds_secret`, on which all releases must agree."""
_PASSWORD_NAME = re.compile(r"passw|passphrase|passcode|(?:pass|pwd|pw)$", re.IGNORECASE)
_ABOUT_SECRET = re.compile(r"(?:file|path|dir|script|method|type|timeout)$", re.IGNORECASE)
_SYSTEM_PATH = re.compile(r"/(?:etc|home|opt|root|run|srv|usr|var)(?:/|$)")

_NAME = rf"(?P<name>(?:{_LONG_NAMES})[\w-]{{0,40}}|{_SHORT_NAMES})"
_VALUE = r"""(?P<value>"[^"\n]*"|'[^'\n]*'|[^\s,;]+)"""
_NAMED_VALUES = (
    re.compile(rf"""{_NAME}["']?[ \t]*[=:][ \t]*{_VALUE}""", re.IGNORECASE),
    re.compile(rf"--[\w-]{{0,40}}?{_NAME}[ \t]+{_VALUE}", re.IGNORECASE),
)
_LABEL = re.compile(rf"""{_NAME}\\*["']?[ \t]*[=:][ \t]*\\*["']?\Z""", re.IGNORECASE)
_ARGUMENT = r"""("[^"\n]*"|'[^'\n]*'|[^\s"']+)"""
_LOGIN = re.compile(r"://[^\s/:@]*:([^\s/]+)@|Authorization: *\w+ +([\w.~+/=-]+)")
"""The password in a URL, or the token in an HTTP header."""
_CLIENT_OPTIONS = (
    ("sshpass", "-p *"), (r"(?:mysql|mariadb)[\w-]{0,20}", "-p"), ("(?:redis|valkey)-cli", "-a +"),
    ("ipmitool", "-P *"), (r"ldap\w{3,7}", "-w *"), (r"mongo\w{0,7}", "-p +"),
    *(("snmp(?:get|set|walk|trap|inform)", f"-{each} *") for each in "cAX"),
)  # fmt: skip
"""Programs, and the option that their password follows."""
_SAME_COMMAND = r"(?: [^\n;&|]{0,200}?)?? "
_RANDOM = r"(?=[A-Za-z]{0,64}\d)(?=\d{0,64}[A-Za-z])[A-Za-z\d]{16}|\w{8}(?:-[\da-f]{4}){3}-"
"""Many letters and digits in a row, or a UUID."""
_DIRECTIVES = tuple(
    re.compile(each)
    for each in (
        *(f"{name}{_SAME_COMMAND}{option}{_ARGUMENT}" for name, option in _CLIENT_OPTIONS),
        rf"(?:insecure-password|BindPassword|binddn_passwd)[ \t]+{_ARGUMENT}",
        f"-(?:storepass|masterauth|password) +{_ARGUMENT}",
        rf"""(?:sqlplus|rman|expdp|impdp){_SAME_COMMAND}["']?\w{{1,128}}/([^\s@"']+)""",
        rf"""(?:smb|rpc)client{_SAME_COMMAND}(?:-U *|--user[ =])["']?[^\s%]{{1,200}}%([^\s"']+)""",
        r"""(?:curl .{0,200}?(?<= )(?:-u *|--user[ =])|stats auth +)["']?[^\s:]+:([^\s"']+)""",
        r"""Authorization +["']?(?:Basic|Bearer) +([\w.~+/=-]+)""",
        r"""(?:^|,)user(?:name)?=[^\s,%]{1,200}%([^\s,"']+)""",
        r":([^\s:]{1,200})@tcp\(",
        r"://[^\s/:@]{1,200}@[^\s/:@]{1,200}:([^\s/]{1,200})@",
        r"https?://([\w%.~-]{16,})@",
        r"[?&](?:\w{0,40}_)?token=(\d+)\b",
        r"""https://(?:hooks\.[\w.-]+|[\w./-]{1,200}?/webhook(?:s|b2))/([^\s"']{16,})""",
        rf"""https?://[^\s"'/?]{{1,200}}(?=[/?])[^\s"']{{0,200}}?[/=:](?=[\w%-]{{0,64}}?(?:{_RANDOM}))"""
        r"""([^\s"']+)""",
    )
)
"""A password as common clients, web servers, CIFS and Go's MySQL driver take it, and the part of a
URL from its token on. Each form has one group."""
_WORD = re.compile(r"""(?:"[^"]*"|'[^']*'|\\.|\S)+""")
_QUOTING = re.compile(r""""([^"]*)"|'([^']*)'|\\(.)""")
_URL_TOKEN = re.compile(r"[\w%.~-]{16,}")
_URL_PATH_LENGTH_MIN = 8
"""A shorter path, such as `/hook`, is a word and not a token."""


def is_secret_name(name: str) -> bool:
    """Say whether a value of this name must be masked (`passwd`, `db_pass`, `api_key`)."""
    return bool(_SECRET_NAME.search(name) or _LATER_NAME.search(name))


def holds_secret(name: str) -> bool:
    """Say whether a value of this name is the secret itself, unlike `password_script`."""
    return _SECRET_NAME.search(name) is not None and not _ABOUT_SECRET.search(name)


def ends_with_label(text: str) -> bool:
    """Say whether a secret is to follow, because the text ends like `passwd=` or `"key": "`."""
    return _LABEL.search(text) is not None


def is_password(name: str, value: str) -> bool:
    """Say whether a value is a password. A key or a token is secret too, but may name something."""
    is_named = is_secret_name(name) and _PASSWORD_NAME.search(name) is not None
    return is_named and _is_secret_itself(name, value)


def secret_spans(text: str) -> Iterator[Span]:
    """Yield the places of `NAME=VALUE`, `NAME: VALUE`, `--NAME VALUE` and `//USER:VALUE@` values.

    A token that is a number is Corosync's timeout, and is skipped.

    This and `holds_secret` decide a resource's fingerprint in the replicated log, so all releases
    must agree on them. New forms belong in `directive_spans`.
    """
    for match in _named_values(text):
        yield match.span("value")
    for match in _LOGIN.finditer(text):
        yield match.span(1 if match[1] else 2)


def directive_spans(text: str) -> Iterator[Span]:
    """Yield the places of passwords in the syntax of particular programs, such as `sshpass -p`."""
    for pattern in _DIRECTIVES:
        yield from (match.span(1) for match in pattern.finditer(text))


def secret_values(pairs: Iterable[tuple[str, str]]) -> Iterator[str]:
    """Yield the secrets among these names and values, to be masked wherever they turn up.

    The path of a key or of a password script is left out: error messages need it.
    """
    for name, value in pairs:
        if is_secret_name(name) and _is_secret_itself(name, value):
            yield value
        yield from embedded_secrets(value)


def embedded_secrets(text: str) -> Iterator[str]:
    """Yield the secrets inside a command line, a connection string, a URL, or a JSON text."""
    for name, value in _json_strings(text):
        for secret in secret_values([(name, value)]):
            yield from (secret, json.dumps(secret)[1:-1])
    if not any(separator in text for separator in "=: \t"):
        return
    for match in _LOGIN.finditer(text):
        yield from (match[1], unquote(match[1])) if match[1] else (match[2],)
    yield from (_unquoted(text[start:end]) for start, end in directive_spans(text))
    found = [(match["name"], _unquoted(match["value"])) for match in _named_values(text)]
    # As a shell reads it, a value may also hold commas, and spaces inside quotes.
    words = [_unquoted(word).removeprefix("--env=") for word in _WORD.findall(text)]
    for word in words:
        if " " in word and len(word) < len(text):  # A quoted command, as in a service's options.
            yield from embedded_secrets(word)
    found += [(name, value) for name, _, value in (word.partition("=") for word in words)]
    for name, value in found:
        if is_secret_name(name) and _is_secret_itself(name, value):
            yield value


def masked_url(url: str) -> str:
    """Return a URL without the values of its secret parameters, such as `?token=...`."""
    parts = []
    for part in re.split("([?&;#])", url):
        name, _, value = part.partition("=")
        is_secret = value and is_secret_name(unquote(name).rpartition("/")[2])
        parts.append(f"{name}={MASK}" if is_secret else part)
    return "".join(parts)


def is_web_url(text: str) -> bool:
    """Say whether an alert could post to this address."""
    return text.lower().startswith(("http://", "https://"))


def webhook_secrets(url: str) -> Iterator[str]:
    """Yield a webhook's URL, which is its password, and the parts that a server may repeat."""
    yield url
    try:
        parts = urlsplit(url)
    except ValueError:
        return
    rest = url.partition(parts.netloc)[2] if parts.netloc else ""
    yield from (each for each in (rest, parts.path) if len(each) >= _URL_PATH_LENGTH_MIN)
    yield from _URL_TOKEN.findall(rest)


def _json_strings(text: str) -> list[tuple[str, str]]:
    """Return the strings directly in a JSON object or list, with their names if they have any."""
    try:
        found = json.loads(text) if text.startswith(('["', '{"')) else []
    except (ValueError, RecursionError):
        return []
    pairs = found.items() if isinstance(found, dict) else (("", each) for each in found)
    return [(name, value) for name, value in pairs if isinstance(value, str)]


def _named_values(text: str) -> Iterator[re.Match[str]]:
    for pattern in _NAMED_VALUES:
        for match in pattern.finditer(text):
            if not (match["name"].lower().startswith("token") and match["value"].isdigit()):
                yield match


def _is_secret_itself(name: str, value: str) -> bool:
    is_about = _ABOUT_SECRET.search(name) or name == "password_encryption"
    return bool(value) and not is_about and not _SYSTEM_PATH.match(value)


def _unquoted(word: str) -> str:
    return _QUOTING.sub(lambda match: match[1] or match[2] or match[3] or "", word)
