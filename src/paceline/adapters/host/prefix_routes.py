"""Read the IPv6 routes to a local network, and put them back. Source: rtnetlink(7)."""

import os
import socket
import struct
from contextlib import suppress
from dataclasses import dataclass

from paceline.adapters.host import netlink
from paceline.adapters.host.network_tables import Network

_NEW_ROUTE, _GET_ROUTE = 24, 26
_ROUTE = struct.Struct("BB2xBB6x")
"""The family, the prefix length, the table and the protocol."""
_FLAGS_AT = 8
_RTA_DST, _RTA_OIF, _RTA_GATEWAY, _RTA_CACHEINFO, _RTA_EXPIRES = 1, 4, 5, 12, 23
_EXPIRES = struct.Struct("8xi")
"""In clock ticks; 0 for a route that stays."""
_RTPROT_KERNEL, _MAIN_TABLE = 2, 254


@dataclass(frozen=True, slots=True, kw_only=True)
class Route:
    """A route without a gateway. The kernel adds one for each address, unless told otherwise."""

    row: bytes
    is_from_kernel: bool


def read_routes(network: Network, device: int) -> list[Route]:
    """Return the main table's routes to exactly this network on an interface. Raises OSError."""
    routes, request = [], _ROUTE.pack(socket.AF_INET6, 0, 0, 0)
    wanted = (network.network_address.packed, network.prefixlen, _MAIN_TABLE, device)
    for row in netlink.query(socket.NETLINK_ROUTE, _GET_ROUTE, request):
        _, length, table, protocol = _ROUTE.unpack_from(row)
        found = netlink.attributes(row, _ROUTE.size)
        key = (found.get(_RTA_DST), length, table, netlink.number(found.get(_RTA_OIF)))
        if key == wanted and _RTA_GATEWAY not in found:
            routes.append(Route(row=row, is_from_kernel=protocol == _RTPROT_KERNEL))
    return routes


def restore_route(route: Route) -> None:
    """Add a route again. If it is still there, that resets only its expiry. Raises OSError."""
    values = netlink.attributes(route.row, _ROUTE.size)
    (ticks,) = _EXPIRES.unpack_from(values.pop(_RTA_CACHEINFO))
    if ticks:
        values[_RTA_EXPIRES] = struct.pack("I", max(1, ticks // os.sysconf("SC_CLK_TCK")))
    # The flags of a dump, such as "linkdown", describe a state and cannot be set.
    fixed = route.row[:_FLAGS_AT].ljust(_ROUTE.size, b"\0")
    with suppress(FileExistsError):
        request = fixed + netlink.pack_attributes(values)
        netlink.change(socket.NETLINK_ROUTE, _NEW_ROUTE, request, flags=netlink.CREATE)
