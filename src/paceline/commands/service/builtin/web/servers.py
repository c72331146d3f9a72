"""Where Apache, nginx and haproxy keep their configuration, and what it says. Pure.

The text is read only as far as a server that is not running cannot be asked. Sources: Apache's
`Listen`, nginx's `listen` and haproxy's `bind` in their manuals.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from posixpath import join
from typing import NamedTuple

from paceline.ports.host_calls import Listener
from paceline.services.server_text import is_plain_path, read_listen_lines, read_values

HTTP_PORT, HTTPS_PORT = 80, 443
_PLACE = re.compile(r"(?:(?:ipv|tcp)([46]?)@)?(?:(.*):)?(\d{1,5})(?:-(\d{1,5}))?")
_BARE_ADDRESS = re.compile(r"[\d.]{7,}|\[[\da-f:]+\]|\*", re.I)
_PASSES = (
    r"(?:proxy|fastcgi|uwsgi|scgi|grpc)_pass|server(?![ \t]*\{|[^;\n]* (?:down|disabled|backup)\b)"
    "|ProxyPass|ProxyPassMatch|BalancerMember|SetHandler|RewriteRule"
)
_LOCAL_BACKEND = re.compile(
    r"(?:^|[/:])(?:unix[:@]/*(/[^\s:|$%]+)(?:[:|]|$)"
    r"|(?:localhost|0\.0\.0\.0|127\.[\d.]+|\[::1\]):(\d{1,5})\b)"
)
_VARIABLE = re.compile(r"""\b(?:set[ \t]+\$|Define[ \t]+)(\w+)[ \t]+["']?(/[^\s;"'$]+)["']?[;\s]""")
_OTHER_PATHS = (
    "root|DocumentRoot|VirtualDocumentRoot|auth_basic_user_file|AuthUserFile|AuthGroupFile"
    "|ssl_client_certificate|ssl_trusted_certificate|ssl_crl|SSLCACertificateFile"
    "|SSLCARevocationFile|errorfile"
)
_TARGET = re.compile(
    r"(?:^|[{;])[ \t]*(?:alias|(?:WSGI)?(?:Script)?Alias(?:Match)?[ \t]+\S+"
    r"""|fastcgi_param[ \t]+SCRIPT_FILENAME)[ \t]+["']?(/[^\s;"']*)["']?"""
    r"(?=[ \t]*(?:;|$|[\w-]+=))",
    re.I | re.M,
)
"""The file or folder to which a URL leads."""
_REST_OF_URL = re.compile(r"\$(?:\d|uri|fastcgi_script_name)$")
_BIND_FILE = re.compile(r"\s(?:crt-list|ca-file|crl-file)[ \t]+(\S+)")
_SYSTEM_CAS = re.compile(
    r"/(?:ca-certificates\.crt|[\w-]*ca-bundle\.[\w.]+|(?:ssl|tls)/cert\.pem)$"
)
"""Packages keep these up to date on each node."""
_VERSION = re.compile(r"\d+(\.\d+)+")


@dataclass(frozen=True, slots=True, kw_only=True)
class Layout:
    """Where a distribution keeps a server. `folder` has the files that `config` includes."""

    server: str
    unit: str
    config: str
    test: tuple[str, ...]
    """The arguments with which its program checks the configuration, and names its files."""
    programs: tuple[str, ...]
    options: str
    """The letters of the options that select its configuration; first the one for the main file."""
    folder: str = ""
    more: tuple[str, ...] = ()

    @property
    def files(self) -> tuple[str, ...]:
        """The files that may say where it listens."""
        return (self.config, *self.more, *((f"{self.folder}/*.conf",) if self.folder else ()))

    @property
    def processes(self) -> tuple[str, ...]:
        """The names under which it runs."""
        return ("apache2", "httpd") if self.server == "apache" else self.programs


_APACHE_TEST = ("-t", "-D", "DUMP_INCLUDES")
LAYOUTS = (
    Layout(
        server="apache", unit="apache2", config="/etc/apache2/apache2.conf",
        programs=("apache2ctl",), test=_APACHE_TEST, folder="/etc/apache2/conf-enabled",
        more=("/etc/apache2/ports.conf", "/etc/apache2/sites-enabled/*.conf"), options="fdD",
    ),
    Layout(
        server="apache", unit="httpd", config="/etc/httpd/conf/httpd.conf",
        programs=("httpd", "apache2"), test=_APACHE_TEST, folder="/etc/httpd/conf.d",
        options="fdD",
    ),
    Layout(
        server="nginx", unit="nginx", config="/etc/nginx/nginx.conf", programs=("nginx",),
        test=("-T",), folder="/etc/nginx/conf.d", more=("/etc/nginx/sites-enabled/*",),
        options="cp",
    ),
    Layout(
        server="haproxy", unit="haproxy", config="/etc/haproxy/haproxy.cfg", programs=("haproxy",),
        test=("-c",), options="fCL",
    ),
)  # fmt: skip


def read_options(layout: Layout, arguments: Sequence[str]) -> list[tuple[str, str]]:
    """Return the options with which a test reads the same configuration as this command line."""
    found = [
        (word[:2], word[2:] or following)
        for word, following in zip(arguments, (*arguments[1:], ""), strict=False)
        if re.match(f"-[{layout.options}]", word)
    ]
    main = f"-{layout.options[0]}"
    if "--" in arguments:  # haproxy takes a list of files.
        found += ((main, each) for each in arguments[arguments.index("--") + 1 :])
    return found if main in dict(found) else [*found, (main, layout.config)]


class Listen(NamedTuple):
    """A socket that the configuration asks for."""

    socket: Listener
    is_tls: bool
    is_transparent: bool = False
    """haproxy binds this address also on a node that does not have it."""


def read_listens(server: str, text: str) -> list[Listen]:
    """Return the TCP sockets of a configuration that has no comments."""
    return [each for words in read_listen_lines(text) for each in _listens(server, *words.split())]


def has_unclear_listen(text: str) -> bool:
    """Say whether a variable, a host name or a range hides where the server listens."""
    return any(re.search(r"\$|^[a-z][\w.-]*:\d|:\d+-\d|^fd@", x) for x in read_listen_lines(text))


def _listens(server: str, places: str = "", *options: str) -> Iterator[Listen]:
    for place in places.strip("\"'").split(","):
        is_bare = server == "nginx" and _BARE_ADDRESS.fullmatch(place)
        if found := _PLACE.fullmatch(f"{place}:{HTTP_PORT}" if is_bare else place):
            host = (found[2] or "").strip("[]").lower()
            is_any = host in ("", "*", "0.0.0.0", "::")
            socket = Listener(
                address="*" if is_any else host,
                port=int(found[3]),
                version=_version(server, host, found[1], options) if is_any else 0,
            )
            yield Listen(socket, bool({"ssl", "https"} & {*options}), "transparent" in options)


def _version(server: str, host: str, prefix: str | None, options: tuple[str, ...]) -> int:
    """Return the IP version of a wildcard; 0 for both."""
    if host == "::" or prefix == "6":
        is_single = "v6only" in options or (server == "nginx" and "ipv6only=off" not in options)
        return 6 if is_single else 0
    return 0 if server == "apache" and host != "0.0.0.0" else 4


def read_site_names(text: str) -> list[str]:
    """Return the names of the sites, without patterns."""
    names = (re.sub(r":\d+$", "", each) for each in read_values("server_name|ServerName", text))
    is_name = re.compile(r"[a-z\d][a-z\d-]{0,62}(\.[a-z\d-]{1,63}){0,9}", re.I).fullmatch
    return list(dict.fromkeys(filter(is_name, names)))


def read_folders(text: str) -> list[str]:
    """Return the folders from which content is served."""
    return [
        each.rstrip("/") or "/"
        for each in read_values("root|DocumentRoot", text)
        if is_plain_path(each)
    ]


def read_aliases(text: str) -> list[str]:
    """Return what is served from outside the document roots, except the system's own icons."""
    pattern = r"""(?:^|[{;])[ \t]*alias[ \t]+(?:\S+[ \t]+)??("[^"\n]*"|[^\s;]+)[ \t]*(?:;|$)"""
    paths = (each.strip("\"'").rstrip("/") for each in re.findall(pattern, text, re.I | re.M))
    return [each for each in paths if is_plain_path(each) and not each.startswith("/usr/")]


def read_other_paths(text: str) -> list[str]:
    """Return password and CA files, scripts, and the fixed beginnings of paths with a variable."""
    aliases = {*read_aliases(text)}
    for name, value in dict(_VARIABLE.findall(text)).items():
        text = value.join(re.split(rf"\$\{{{name}\}}|\${name}\b", text))
    targets = (
        _REST_OF_URL.sub("", x) for x in _TARGET.findall(text) if x.rstrip("/") not in aliases
    )
    named = (*read_values(_OTHER_PATHS, text), *targets, *_BIND_FILE.findall(text))
    paths = dict.fromkeys(re.sub(r"/[^/]*[$%].*", "", each).rstrip("/") for each in named)
    return [each for each in paths if is_plain_path(each) and not _SYSTEM_CAS.search(each)]


def read_backends(server: str, text: str) -> list[str]:
    """Return the ports and socket files of other local programs that requests are passed to."""
    own = {str(each.socket.port) for each in read_listens(server, text)}
    own |= {re.sub("^unix[:@]", "", each) for each in read_values("listen|bind", text)}
    found = (x[1] or x[2] for x in map(_LOCAL_BACKEND.search, read_values(_PASSES, text)) if x)
    return [each for each in dict.fromkeys(found) if each not in own]


def read_user(text: str) -> str:
    """Return the user that reads the content, or "". Debian's Apache names it in a variable."""
    return next(iter(read_values("user", text)), "").replace("${APACHE_RUN_USER}", "www-data")


def read_certificates(text: str) -> list[str]:
    """Return the files of the sites' certificates."""
    named = read_values("ssl_certificate|SSLCertificateFile", text) + re.findall(
        r"\scrt +(\S+)", text
    )
    return list(filter(is_plain_path, named))


def read_tls_files(text: str) -> list[str]:
    """Return the files of the sites' certificates, with their keys and chains."""
    more = "ssl_certificate_key|ssl_dhparam|SSLCertificateKeyFile|SSLCertificateChainFile"
    return [*read_certificates(text), *filter(is_plain_path, read_values(more, text))]


def read_include_patterns(text: str, folder: str) -> list[str]:
    """Return what a file of nginx includes. `folder` is that of the main file."""
    return [join(folder, each) for each in read_values("include", text)]


def read_version(server: str, output: str) -> str:
    """Return the version in what a server prints for `-v`."""
    found = _VERSION.search(output)
    return f"{server} {found[0]}" if found else ""
