"""Who can reach an existing database, and whom its rules would let in on other addresses. Pure.

Source: "The pg_hba.conf File" in PostgreSQL's manual.
"""

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from ipaddress import ip_address, ip_interface, ip_network
from typing import NamedTuple

from paceline.model.postgresql.closed_networks import Network, without

_ALL_V4, _ALL_V6 = ip_network("0.0.0.0/0"), ip_network("::/0")
_EVERYWHERE = (_ALL_V4, _ALL_V6)
LOOPBACK = (ip_network("127.0.0.0/8"), ip_network("::/16"))
"""No other address of the second is routed. To spare only ::1 would take 128 rules."""
_WILDCARDS = {"*": _EVERYWHERE, "0.0.0.0": (_ALL_V4,), "::": (_ALL_V6,)}
_FIELD = re.compile(r'(?:"[^"]*"|,\s*|[^\s"#])+|#.*')
_OWN_MARK = "# Paceline"


@dataclass(frozen=True, slots=True, kw_only=True)
class Rule:
    """A rule for TCP. `networks` hold all that it can match, and are everywhere for a name."""

    place: str
    kind: str
    networks: tuple[Network, ...]
    method: str
    is_samenet: bool
    may_replicate: bool
    is_own: bool
    """The agent of an earlier service has written it, and will remove it."""

    @property
    def admits(self) -> bool:
        """Whether it lets somebody in, and stays."""
        return self.method != "reject" and not self.is_own

    @property
    def is_closure(self) -> bool:
        """Whether an earlier service has closed these networks."""
        return self.is_own and (self.kind, self.method) == ("host", "reject")

    @property
    def gives_more_than_a_login(self) -> bool:
        """Whether it asks for no secret, or lets a client copy all data."""
        return self.method in ("trust", "ident") or self.may_replicate

    @property
    def changes_with_tls(self) -> bool:
        """Whether more clients get in once the server offers TLS."""
        return not self.is_own and self.kind == ("hostssl" if self.admits else "hostnossl")


class Include(NamedTuple):
    """A directive of PostgreSQL 16 or later. `pattern` may be relative to its file."""

    pattern: str


def parse_rules(path: str, text: str) -> Iterator[Rule | Include]:
    """Yield the rules for TCP in one file, and what it includes."""
    lines = enumerate(text.splitlines(), start=1)
    for number, first in lines:
        line = first
        while line.endswith("\\"):
            line = line[:-1] + next(lines, (0, ""))[1]
        fields = [x.replace('"', "") for x in _FIELD.findall(line) if not x.startswith("#")]
        match fields:
            case ["include" | "include_if_exists", name]:
                yield Include(name)
            case ["include_dir", name]:
                yield Include(f"{name}/*.conf")
            case [kind, databases, _, address, method, *rest] if kind.startswith("host"):
                if rest and _is_address(address):
                    address, method = f"{address}/{_prefix_length(method)}", rest[0]
                yield Rule(
                    place=f"line {number} of {path}",
                    kind=kind,
                    networks=_networks(address),
                    method=method,
                    is_samenet=address == "samenet",
                    may_replicate=bool(re.search(r"(^|,)\s*(replication\s*(,|$)|@)", databases)),
                    is_own=line.endswith(_OWN_MARK),
                )


def _is_address(text: str) -> bool:
    with suppress(ValueError):
        return bool(str(ip_address(text)))
    return False


def _prefix_length(text: str) -> int:
    """Count a mask's leading ones. The rule matches no more than that prefix does."""
    mask = ip_address(text if _is_address(text) else "::")
    return len(f"{int(mask):0{mask.max_prefixlen}b}".partition("0")[0])


def _networks(address: str) -> tuple[Network, ...]:
    with suppress(ValueError):
        return (ip_network(address, strict=False),)
    return LOOPBACK if address in ("localhost", "samehost") else _EVERYWHERE


def has_wildcard(listen_addresses: str) -> bool:
    """Say whether the server listens on all addresses of an IP version."""
    return any(each in _WILDCARDS for each in _split(listen_addresses))


def find_reach(listen_addresses: str, interfaces: Sequence[str]) -> list[Network]:
    """Return the networks that are sure to reach a server. Routers may bring in more.

    `interfaces` are its node's addresses, each with its prefix length.
    """
    found: list[Network] = []
    for host in _split(listen_addresses):
        if host in _WILDCARDS:
            found += (*_WILDCARDS[host], *LOOPBACK)
        elif host == "localhost" or (_is_address(host) and ip_address(host).is_loopback):
            found += LOOPBACK
        elif _is_address(host):
            found += (x.network for x in map(ip_interface, interfaces) if x.ip == ip_address(host))
    return found


def _split(listen_addresses: str) -> list[str]:
    return [each.strip(' "') for each in listen_addresses.split(",")]


def overlaps(some: Sequence[Network], others: Sequence[Network]) -> bool:
    """Say whether an address is in both."""
    return without(some, others) != without(some, ())
