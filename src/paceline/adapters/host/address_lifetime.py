"""Set the time after which the kernel removes an address. Source: rtnetlink(7), ip-address(8)."""

import socket
import struct

from paceline.adapters.host import netlink
from paceline.adapters.host.network_tables import Address, read_address_rows

FOREVER = 0xFFFFFFFF
_NEW_ADDRESS, _DELETE_ADDRESS = 20, 21
_FIXED_BYTES = 8
_IFA_CACHEINFO, _IFA_FLAGS = 6, 8
_IFA_F_DEPRECATED, _IFA_F_NOPREFIXROUTE = 0x20, 0x200
_TIMES = struct.Struct("4I")
"""The preferred and the valid lifetime, and the times of the creation and of the last change."""


def set_lifetime(address: Address, lifetime_s: int) -> None:
    """Set the lifetime of an address, if this machine has it. Raises OSError."""
    rows = read_address_rows(address.version)
    for own, row in rows:
        if own.address != address:
            continue
        values = netlink.attributes(row, _FIXED_BYTES)
        created, flags = _read_created(row), _read_flags(row)
        is_deprecated = flags & _IFA_F_DEPRECATED
        values[_IFA_CACHEINFO] = _TIMES.pack(0 if is_deprecated else lifetime_s, lifetime_s, 0, 0)
        shares_route = any(
            (other.device, other.network) == (own.device, own.network)
            for other, other_row in rows
            if other != own and not _read_flags(other_row) & _IFA_F_NOPREFIXROUTE
        )
        if address.version == 6 and shares_route:  # The route would expire with this address.
            values[_IFA_FLAGS] = struct.pack("I", flags | _IFA_F_NOPREFIXROUTE)
        request = row[:_FIXED_BYTES] + netlink.pack_attributes(values)
        netlink.change(socket.NETLINK_ROUTE, _NEW_ADDRESS, request, flags=netlink.REPLACE)
        _remove_if_created(address, own.device, created)


def _read_flags(row: bytes) -> int:
    return netlink.number(netlink.attributes(row, _FIXED_BYTES).get(_IFA_FLAGS))


def _read_created(row: bytes) -> int:
    return int(_TIMES.unpack(netlink.attributes(row, _FIXED_BYTES)[_IFA_CACHEINFO])[2])


def _remove_if_created(address: Address, device: int, created: int) -> None:
    """The kernel adds an address that it is asked to change, if it was stopped or has expired."""
    for own, row in read_address_rows(address.version):
        if (own.address, own.device) == (address, device) and _read_created(row) != created:
            netlink.change(socket.NETLINK_ROUTE, _DELETE_ADDRESS, row)
