"""Read which sites a web server has, as hints for what to ask it. Pure.

Sources: nginx's `server`, Apache's `VirtualHost`, and "Proxies" in haproxy's manual.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from paceline.commands.service.builtin.web.servers import read_listens, read_site_names

_BLOCK = re.compile(r"(?=(?<![\w-])server\s*\{|<VirtualHost\s|</VirtualHost>)", re.I)
_PASSES_ON = re.compile(
    r"\b(?:proxy|fastcgi|uwsgi|scgi|grpc)_pass\s|\bProxyPass(?:Match)?\s|\bWSGIScriptAlias\s", re.I
)
_STATUS = re.compile(r"\bstub_status\b|\bSetHandler\s+server-status\b", re.I)
_FILES = re.compile(r"(?<![\w/$-])(?:root|alias|DocumentRoot)\s", re.I)
_SECTION = re.compile(
    r"^[ \t]*(defaults|frontend|listen|backend|global|peers|log-forward)(?![\w-])(.*)", re.M
)
_HOST_TEST = re.compile(r"(?:hdr(?:_dom|_end)?\(host\)|ssl_fc_sni(?:_end)?\b)\S*([^}\n]*)", re.I)
_DOMAIN = re.compile(r"[a-z\d-]{1,63}(\.[a-z\d-]{1,63}){1,9}", re.I)


@dataclass(frozen=True, slots=True, kw_only=True)
class Site:
    """A virtual host or frontend. Without `ports`, it may be on any."""

    names: tuple[str, ...] = ()
    ports: tuple[int, ...] = ()
    has_backend: bool = False
    is_tcp: bool = False
    """It passes connections on, whatever their protocol."""
    is_status_page: bool = False
    """It has the server's status page, and names no files."""


def read_sites(server: str, text: str) -> list[Site]:
    """Return the sites of a configuration that has no comments. Likely main ones come first."""
    sites = _read_frontends(text) if server == "haproxy" else _read_virtual_hosts(server, text)
    return sorted(sites, key=lambda each: (not each.has_backend, not each.names))


def _read_virtual_hosts(server: str, text: str) -> Iterator[Site]:
    outside, *blocks = _BLOCK.split(text)
    for block in [each for each in blocks if not each.startswith("</")] or [outside]:
        ports = _ports(server, block)
        if block.startswith("<"):
            ports = tuple(map(int, re.findall(r":(\d+)(?![\w:\]])", block.partition(">")[0])))
        names = tuple(each for each in read_site_names(block) if each != "localhost")
        yield Site(
            names=names,
            ports=ports,
            has_backend=bool(_PASSES_ON.search(block)),
            is_status_page=bool(_STATUS.search(block)) and not _FILES.search(block),
        )


def _read_frontends(text: str) -> Iterator[Site]:
    _, *parts = _SECTION.split(text)
    defaults: dict[str, str] = {}  # By name; "" is the latest.
    for kind, title, own in zip(parts[::3], parts[1::3], parts[2::3], strict=True):
        words = title.split()
        parent = words[-1] if "from" in words[:-1] else ""
        body = (defaults.get(parent, "") if parent or kind != "defaults" else "") + own
        if kind == "defaults":
            defaults |= dict.fromkeys(("", *words[:1]), body)
        elif kind in ("frontend", "listen") and (ports := _ports("haproxy", own)):
            is_tcp = re.findall(r"^[ \t]*mode[ \t]+(\w+)", body, re.M)[-1:] != ["http"]
            has_default = re.search(r"^[ \t]*(default_backend|server(-template)?)\s", body, re.M)
            yield Site(ports=ports, has_backend=bool(has_default), is_tcp=is_tcp)
            for name in () if is_tcp else _tested_names(body):
                yield Site(names=(name,), ports=ports, has_backend="use_backend" in body)


def _tested_names(text: str) -> list[str]:
    words = (word for values in _HOST_TEST.findall(text) for word in values.split())
    names = (re.sub(r":\d+$", "", each.strip("\"'")) for each in words)
    return list(dict.fromkeys(filter(_DOMAIN.fullmatch, names)))


def _ports(server: str, text: str) -> tuple[int, ...]:
    return tuple(each.socket.port for each in read_listens(server, text))
