"""Find what passes a web server's own test, and still ends its reload or its start.

`service verify` and `service sync` both ask this. Apache's test does not read keys, neither it nor
haproxy's binds an address, and that of nginx stops at the first address that it cannot bind.
"""

import re
from collections.abc import Callable, Collection, Iterator
from contextlib import suppress
from ipaddress import IPv4Address, IPv6Address, ip_address

from paceline.model.service.readiness import Obstacle
from paceline.services.server_text import read_key_pairs, read_listen_lines, with_definitions

Query = Callable[[tuple[str, ...]], str]
"""Runs a program on the node, and returns its standard output; "" if it is not installed."""
_CONDITIONAL = re.compile(
    r"<(IfDefine|IfFile|Macro)\b.*?</\1>|^[ \t]*\.if\b.*?^[ \t]*\.endif", re.I | re.M | re.S
)
"""One configuration can serve all nodes that way. The text does not say which part counts."""
_SECTION = re.compile(r"^[ \t]*listen[ \t]+[^\s;]+[ \t]*$(?=.*?^[ \t]*bind[ \t])", re.M | re.S)
"""In haproxy this only names a section, and the name may look like `example.com:443`."""
_ADDRESS = re.compile(r"(?:\w+@)?(?:\[(.+)\]|([\d.]+)|(.+)(?=:\d))(?::[\d-]+)?")
_HOST_NAME = re.compile(r"[a-zA-Z][\w.-]*")


def find_server_faults(
    text: str, node: str, query: Query, *, virtual_ips: Collection[str], keys_max: int | None = None
) -> Iterator[Obstacle]:
    """Yield the faults of a configuration. The node gets `virtual_ips` before the server starts."""
    text = _CONDITIONAL.sub("", with_definitions(text))
    for certificate, key in read_key_pairs(text)[:keys_max]:
        if not _may_match(certificate, key, query):
            yield Obstacle(
                code="key-mismatch",
                text=f"the certificate {certificate} on {node} does not match the key {key}",
                advice="Install both together, or copy both from the node that serves the clients",
            )
    for host in dict.fromkeys(_read_bound_hosts(_SECTION.sub("", text))):
        addresses = _resolve(host, query)
        if addresses and not any(str(x) in virtual_ips or _may_bind(x, query) for x in addresses):
            yield Obstacle(
                code="address-missing",
                text=f"the server is configured to listen on {host}, which {node} does not have",
                advice="Listen on all addresses, or put each node's own address into a file that "
                "'paceline service files exclude' leaves out",
            )


def _may_match(certificate: str, key: str, query: Query) -> bool:
    public = query(("openssl", "x509", "-noout", "-pubkey", "-in", certificate))
    derived = query(("openssl", "pkey", "-pubout", "-passin", "pass:", "-in", key))
    if bool(public) == bool(derived):
        return public == derived
    # One of them is damaged, unless it is missing, elsewhere, or locked by a password or a TPM.
    locks = query(("grep", "-cE", "ENCRYPTED|TSS2|PKCS#11", key if public else certificate))
    return certificate == key or locks.strip() != "0"


def _read_bound_hosts(text: str) -> Iterator[str]:
    lines = (x for x in read_listen_lines(text) if not re.search("transparent|freebind", x))
    words = (first.strip("\"'") for line in lines for first in line.split()[:1])
    for place in (each for word in words for each in word.split(",")):
        if found := _ADDRESS.fullmatch(place):
            yield found[1] or found[2] or found[3]


def _resolve(host: str, query: Query) -> list[IPv4Address | IPv6Address]:
    """A name that does not resolve is left to the server's own test."""
    words = query(("getent", "ahosts", host)).split() if _HOST_NAME.fullmatch(host) else [host]
    addresses = []
    for word in dict.fromkeys(words):
        with suppress(ValueError):
            addresses.append(ip_address(word))
    return addresses


def _may_bind(address: IPv4Address | IPv6Address, query: Query) -> bool:
    """A local route also covers a whole network that the node answers for."""
    if address.is_unspecified or address.is_loopback or address.is_link_local:
        return True
    routes = ("ip", f"-{address.version}", "route", "show", "table", "local")
    if query((*routes, "match", str(address))) or not query(routes):
        return True
    return query(("cat", f"/proc/sys/net/ipv{address.version}/ip_nonlocal_bind")).strip() == "1"
