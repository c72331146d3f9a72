"""Set the time after which the kernel removes an address. Source: rtnetlink(7), ip-address(8)."""

import socket
import struct
from collections.abc import Sequence, Set
from contextlib import suppress

from paceline.adapters.host import netlink
from paceline.adapters.host.network_tables import Address, LocalAddress, Network, read_address_rows
from paceline.adapters.host.prefix_routes import read_routes, restore_route

FOREVER = 0xFFFFFFFF
_NEW_ADDRESS, _DELETE_ADDRESS = 20, 21
_FIXED_BYTES = 8
_IFA_CACHEINFO, _IFA_FLAGS = 6, 8
_IFA_F_DEPRECATED, _IFA_F_PERMANENT, _IFA_F_NOPREFIXROUTE = 0x20, 0x80, 0x200
_TIMES = struct.Struct("4I")
"""The preferred and the valid lifetime, and the times of the creation and of the last change."""


def set_lifetimes(addresses: Set[Address], lifetime_s: int) -> None:
    """Set the lifetime of those addresses that this machine has. Raises OSError.

    The kernel adds an address that it is asked to change, if it has just been stopped or has
    expired. Such an address is removed again.
    """
    rows = _read_rows(addresses)
    others = [other for other, _ in rows if other.address not in addresses]
    created, errors = {}, []
    for own, row in rows:
        is_permanent = _read_flags(row) & _IFA_F_PERMANENT
        if own.address in addresses and not (is_permanent and lifetime_s == FOREVER):
            created[_identify(own)] = _read_created(row)
            try:
                _set_lifetime(own, row, lifetime_s, others)
            except OSError as error:  # The others must not expire for it.
                errors.append(error)
    for own, row in _read_rows(addresses):
        if created.get(_identify(own)) not in (None, _read_created(row)):
            with suppress(OSError):  # It has gone with its primary address.
                netlink.change(socket.NETLINK_ROUTE, _DELETE_ADDRESS, row)
    if errors:
        raise errors[0]


def _set_lifetime(
    own: LocalAddress, row: bytes, lifetime_s: int, others: Sequence[LocalAddress]
) -> None:
    """Change one address. If its network's route is not only its own, detach it from that first.

    The kernel takes any IPv6 route to the network for the address's own, whoever has added it. It
    lets that route expire with the address, and may delete it when the address is detached.
    """
    flags = _read_flags(row)
    if own.address.version == 6 and not flags & _IFA_F_NOPREFIXROUTE and _is_shared(own, others):
        if not flags & _IFA_F_PERMANENT:
            _change(row, FOREVER, flags)  # So far, the route was to expire with it.
        routes = read_routes(own.network, own.device)
        _change(row, lifetime_s, flags | _IFA_F_NOPREFIXROUTE)
        # Beside another route, the kernel's is this address's own, and would stay for ever.
        for route in [each for each in routes if not each.is_from_kernel] or routes:
            restore_route(route)
    else:
        _change(row, lifetime_s, flags)


def _is_shared(own: LocalAddress, others: Sequence[LocalAddress]) -> bool:
    return any(_needs_route(other, own) for other in others) or not all(
        each.is_from_kernel for each in read_routes(own.network, own.device)
    )


def _needs_route(other: LocalAddress, own: LocalAddress) -> bool:
    """An address from DHCPv6 has no network of its own."""
    is_alone = other.network.num_addresses == 1 and other.address in own.network
    return other.device == own.device and (is_alone or other.network == own.network)


def _change(row: bytes, lifetime_s: int, flags: int) -> None:
    values = netlink.attributes(row, _FIXED_BYTES)
    preferred_s = 0 if flags & _IFA_F_DEPRECATED else lifetime_s
    values[_IFA_CACHEINFO] = _TIMES.pack(preferred_s, lifetime_s, 0, 0)
    values[_IFA_FLAGS] = struct.pack("I", flags)
    request = row[:_FIXED_BYTES] + netlink.pack_attributes(values)
    netlink.change(socket.NETLINK_ROUTE, _NEW_ADDRESS, request, flags=netlink.REPLACE)


def _read_rows(addresses: Set[Address]) -> list[tuple[LocalAddress, bytes]]:
    return [row for version in {x.version for x in addresses} for row in read_address_rows(version)]


def _identify(own: LocalAddress) -> tuple[Address, Network, int]:
    return own.address, own.network, own.device


def _read_flags(row: bytes) -> int:
    return netlink.number(netlink.attributes(row, _FIXED_BYTES).get(_IFA_FLAGS))


def _read_created(row: bytes) -> int:
    return int(_TIMES.unpack(netlink.attributes(row, _FIXED_BYTES)[_IFA_CACHEINFO])[2])
