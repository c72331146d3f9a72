"""Set the time after which the kernel removes an address. Source: rtnetlink(7), ip-address(8)."""

import socket
import struct
from collections.abc import Set
from contextlib import suppress

from paceline.adapters.host import netlink
from paceline.adapters.host.network_tables import Address, LocalAddress, Network, read_address_rows

FOREVER = 0xFFFFFFFF
_NEW_ADDRESS, _DELETE_ADDRESS = 20, 21
_FIXED_BYTES = 8
_IFA_CACHEINFO, _IFA_FLAGS = 6, 8
_IFA_F_DEPRECATED, _IFA_F_NOPREFIXROUTE = 0x20, 0x200
_TIMES = struct.Struct("4I")
"""The preferred and the valid lifetime, and the times of the creation and of the last change."""


def set_lifetimes(addresses: Set[Address], lifetime_s: int) -> None:
    """Set the lifetime of those addresses that this machine has. Raises OSError.

    The kernel adds an address that it is asked to change, if it has just been stopped or has
    expired. Such an address is removed again.
    """
    rows = _read_rows(addresses)
    # An IPv6 route would expire with our address, although another address needs it.
    shared_routes = {
        (other.device, other.network)
        for other, row in rows
        if other.address.version == 6 and other.address not in addresses
        if lifetime_s != FOREVER and not _read_flags(row) & _IFA_F_NOPREFIXROUTE
    }
    created, errors = {}, []
    for own, row in rows:
        if own.address in addresses:
            created[_identify(own)] = _read_created(row)
            try:
                _change(row, lifetime_s, shares_route=(own.device, own.network) in shared_routes)
            except OSError as error:  # The others must not expire for it.
                errors.append(error)
    for own, row in _read_rows(addresses):
        if created.get(_identify(own)) not in (None, _read_created(row)):
            with suppress(OSError):  # It has gone with its primary address.
                netlink.change(socket.NETLINK_ROUTE, _DELETE_ADDRESS, row)
    if errors:
        raise errors[0]


def _change(row: bytes, lifetime_s: int, *, shares_route: bool) -> None:
    values, flags = netlink.attributes(row, _FIXED_BYTES), _read_flags(row)
    preferred_s = 0 if flags & _IFA_F_DEPRECATED else lifetime_s
    values[_IFA_CACHEINFO] = _TIMES.pack(preferred_s, lifetime_s, 0, 0)
    if shares_route:
        values[_IFA_FLAGS] = struct.pack("I", flags | _IFA_F_NOPREFIXROUTE)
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
