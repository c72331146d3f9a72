"""Read the kernel's devices, addresses, gateways and neighbors. Source: rtnetlink(7).

Every function raises OSError.
"""

import socket
import struct
from collections.abc import Iterator
from dataclasses import dataclass
from functools import lru_cache
from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network, ip_address, ip_network

from paceline.adapters.host.netlink import attributes, number, query

Address = IPv4Address | IPv6Address
Network = IPv4Network | IPv6Network

FAMILIES = {4: socket.AF_INET, 6: socket.AF_INET6}
_GET_LINK, _GET_ADDRESS, _GET_ROUTE, _GET_NEIGHBOR = 18, 22, 26, 30
_LINK, _ADDRESS = struct.Struct("2xHiI4x"), struct.Struct("BBBBi")
_ROUTE, _HOP, _NEIGHBOR = struct.Struct("BB10x"), struct.Struct("H2xi"), struct.Struct("B3xiH2x")
_IFLA_ADDRESS, _IFLA_IFNAME, _IFLA_LINK, _IFLA_MASTER = 1, 3, 5, 10
_IFLA_LINKINFO, _IFLA_LINK_NETNSID, _IFLA_INFO_KIND = 18, 37, 1
_IFA_ADDRESS, _IFA_LOCAL = 1, 2
_IFA_F_SECONDARY, _IFA_F_DEPRECATED, _IFA_F_TENTATIVE = 0x1, 0x20, 0x40
_RTA_OIF, _RTA_GATEWAY, _RTA_MULTIPATH = 4, 5, 9
_NDA_DST, _NDA_LLADDR, _NDA_MASTER = 1, 2, 9
_NUD_REACHABLE, _NUD_NOARP = 0x2, 0x40
_IFF_UP, _IFF_RUNNING, _IFF_NOARP = 0x1, 0x40, 0x80
_ETHERNET = 1


@dataclass(frozen=True, slots=True, kw_only=True)
class Device:
    """A network interface. `kind` is "" for hardware, and `lower` is what a VLAN is built on."""

    index: int
    name: str
    kind: str
    hardware: bytes
    is_enabled: bool
    has_carrier: bool
    has_arp: bool
    lower: int


@dataclass(frozen=True, slots=True, kw_only=True)
class LocalAddress:
    """An address of this machine. One that is secondary or deprecated is not preferred."""

    address: Address
    network: Network
    device: int
    is_global: bool
    is_preferred: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class Gateway:
    """The next hop of a route."""

    address: Address
    device: int
    is_default: bool


def read_device(index: int) -> Device:
    """Return the interface with this index."""
    (row,) = query(socket.NETLINK_ROUTE, _GET_LINK, _LINK.pack(0, index, 0), is_dump=False)
    return _parse_device(row)


def read_devices(*, bridge: int = 0) -> list[Device]:
    """Return all interfaces, or the ports of a bridge."""
    request = _LINK.pack(0, 0, 0) + struct.pack("HHi", 8, _IFLA_MASTER, bridge)
    return [_parse_device(row) for row in query(socket.NETLINK_ROUTE, _GET_LINK, request)]


def _parse_device(row: bytes) -> Device:
    (medium, index, flags), found = _LINK.unpack_from(row), attributes(row, _LINK.size)
    kind = attributes(found.get(_IFLA_LINKINFO, b"")).get(_IFLA_INFO_KIND, b"")
    return Device(
        index=index,
        name=found[_IFLA_IFNAME].rstrip(b"\0").decode(errors="replace"),
        kind=kind.rstrip(b"\0").decode(),
        hardware=found.get(_IFLA_ADDRESS, b""),
        is_enabled=bool(flags & _IFF_UP),
        has_carrier=bool(flags & _IFF_RUNNING),
        has_arp=medium == _ETHERNET and not flags & _IFF_NOARP,
        lower=0 if _IFLA_LINK_NETNSID in found else number(found.get(_IFLA_LINK)),
    )


def read_addresses(version: int) -> list[LocalAddress]:
    """Return the IPv4 or IPv6 addresses."""
    return [address for address, _ in read_address_rows(version)]


def read_address_rows(version: int) -> list[tuple[LocalAddress, bytes]]:
    """Return the IPv4 or IPv6 addresses, each with the kernel's row."""
    rows = _dump(_GET_ADDRESS, _ADDRESS.pack(FAMILIES[version], 0, 0, 0, 0))
    return [(_parse_address(row), row) for row in rows]


def _parse_address(row: bytes) -> LocalAddress:
    found = attributes(row, _ADDRESS.size)
    return _make_address(row[: _ADDRESS.size], found.get(_IFA_LOCAL) or found[_IFA_ADDRESS])


@lru_cache(maxsize=1024)  # The rest of a row has its lifetimes, which may change each second.
def _make_address(fixed: bytes, packed: bytes) -> LocalAddress:
    _, length, flags, scope, device = _ADDRESS.unpack(fixed)
    return LocalAddress(
        address=ip_address(packed),
        network=ip_network((packed, length), strict=False),
        device=device,
        is_global=scope == 0,
        is_preferred=not flags & (_IFA_F_SECONDARY | _IFA_F_DEPRECATED | _IFA_F_TENTATIVE),
    )


def read_gateways(version: int) -> Iterator[Gateway]:
    """Yield the gateways of all routing tables."""
    for row in _dump(_GET_ROUTE, _ROUTE.pack(FAMILIES[version], 0)):
        (_, length), found = _ROUTE.unpack_from(row), attributes(row, _ROUTE.size)
        hops, rest = [(number(found.get(_RTA_OIF)), found)], found.get(_RTA_MULTIPATH, b"")
        while rest:
            size, device = _HOP.unpack_from(rest)
            hops.append((device, attributes(rest[:size], _HOP.size)))
            rest = rest[size:]
        for device, hop in hops:
            if packed := hop.get(_RTA_GATEWAY):
                yield Gateway(address=ip_address(packed), device=device, is_default=length == 0)


def read_neighbors(version: int, device: int) -> dict[Address, bytes]:
    """Return an interface's neighbors and their hardware addresses, the likeliest to answer first.

    One that has stopped answering has no hardware address.
    """
    ranked = []
    for row in _dump(_GET_NEIGHBOR, _NEIGHBOR.pack(FAMILIES[version], 0, 0)):
        _, index, state = _NEIGHBOR.unpack_from(row)
        if index == device and not state & _NUD_NOARP:
            found = attributes(row, _NEIGHBOR.size)
            hardware = found.get(_NDA_LLADDR, b"")
            ranked.append((state != _NUD_REACHABLE, not hardware, found[_NDA_DST], hardware))
    return {ip_address(packed): hardware for _, _, packed, hardware in sorted(ranked)}


def read_forwarding(bridge: int) -> dict[bytes, int]:
    """Return the port at which a bridge has last seen each hardware address."""
    ports = {}
    for row in _dump(_GET_NEIGHBOR, _NEIGHBOR.pack(socket.AF_BRIDGE, 0, 0)):
        found = attributes(row, _NEIGHBOR.size)
        if number(found.get(_NDA_MASTER)) == bridge:
            ports[found[_NDA_LLADDR]] = _NEIGHBOR.unpack_from(row)[1]
    return ports


def _dump(kind: int, request: bytes) -> list[bytes]:
    # A kernel that lacks the family, as with IPv6 turned off, answers with all the others.
    return [row for row in query(socket.NETLINK_ROUTE, kind, request) if row[0] == request[0]]
