"""Follow the network interfaces' addresses and carrier. Source: getifaddrs(3), rtnetlink(7)."""

import ctypes
import socket
from collections.abc import Iterator
from dataclasses import dataclass, replace
from ipaddress import ip_address, ip_network

from paceline.model.health.node_report import DeadInterface, interface_of

_UP, _LOOPBACK, _RUNNING, _NO_ARP = 0x1, 0x8, 0x40, 0x80
_ADDRESS_BYTES: dict[int, slice] = {socket.AF_INET: slice(4, 8), socket.AF_INET6: slice(8, 24)}
"""Where a `sockaddr` of each family has its address."""
_NEWS_GROUPS = 0x1 | 0x10 | 0x100
"""RTMGRP_LINK, RTMGRP_IPV4_IFADDR and RTMGRP_IPV6_IFADDR."""
NEWS_MAX = 1000
"""How many notifications are discarded at once."""

Address = tuple[bytes, bytes]
"""An address and its netmask, packed."""


class _Entry(ctypes.Structure):
    """The first fields of `struct ifaddrs`."""

    _fields_ = (
        ("next", ctypes.c_void_p),
        ("name", ctypes.c_char_p),
        ("flags", ctypes.c_uint),
        ("address", ctypes.c_void_p),
        ("netmask", ctypes.c_void_p),
    )


@dataclass(frozen=True, slots=True, kw_only=True)
class Interface:
    """One network interface."""

    is_enabled: bool
    has_carrier: bool
    has_arp: bool = True
    addresses: frozenset[Address] = frozenset()

    @property
    def networks(self) -> tuple[str, ...]:
        """Its networks, without link-local ones."""
        found = (
            ip_network((address, int.from_bytes(mask).bit_count()), strict=False)
            for address, mask in self.addresses
        )
        return tuple(sorted({str(each) for each in found if not each.is_link_local}))


def read_interfaces(libc: ctypes.CDLL) -> dict[str, Interface]:
    """Return all interfaces but the loopback, by name. Raises OSError."""
    flags: dict[str, int] = {}
    addresses: dict[str, set[Address]] = {}
    for name, entry in _entries(libc):
        flags.setdefault(name, entry.flags)
        family = ctypes.c_ushort.from_address(entry.address).value if entry.address else 0
        if entry.netmask and (part := _ADDRESS_BYTES.get(family)):
            address, mask = (ctypes.string_at(p, part.stop) for p in (entry.address, entry.netmask))
            addresses.setdefault(name, set()).add((address[part], mask[part]))
    return {
        name: Interface(
            is_enabled=bool(bits & _UP),
            has_carrier=bool(bits & _RUNNING),
            has_arp=not bits & _NO_ARP,
            addresses=frozenset(addresses.get(name, ())),
        )
        for name, bits in flags.items()
        if not bits & _LOOPBACK
    }


def _entries(libc: ctypes.CDLL) -> Iterator[tuple[str, _Entry]]:
    first = ctypes.c_void_p()
    if libc.getifaddrs(ctypes.byref(first)):
        raise OSError("unable to list the network interfaces")
    try:
        place = first.value
        while place:
            entry = _Entry.from_address(place)
            yield interface_of(entry.name.decode(errors="replace")), entry
            place = entry.next
    finally:
        libc.freeifaddrs(first)


class InterfaceWatch:
    """Reads the interfaces only after the kernel has reported a change, or if it cannot report."""

    def __init__(self) -> None:
        """Subscribe to the kernel's notifications."""
        self._libc = ctypes.CDLL(None)
        self._is_read = False
        self._news: socket.socket | None = None
        try:
            kind = socket.SOCK_RAW | socket.SOCK_NONBLOCK
            self._news = socket.socket(socket.AF_NETLINK, kind, socket.NETLINK_ROUTE)
            self._news.bind((0, _NEWS_GROUPS))
        except OSError:
            self.close()

    def read_if_changed(self) -> dict[str, Interface] | None:
        """Return the interfaces, or None if they are as last returned. Raises OSError."""
        if not self._has_news() and self._is_read:
            return None
        self._is_read = False
        interfaces = read_interfaces(self._libc)
        self._is_read = True
        return interfaces

    def _has_news(self) -> bool:
        if self._news is None:
            return True
        for count in range(NEWS_MAX):
            try:
                self._news.recv(1)
            except BlockingIOError:
                return count > 0
            except OSError:  # The queue has overflowed, which is news too.
                continue
        return True

    def close(self) -> None:
        """End the subscription."""
        if self._news is not None:
            self._news.close()
            self._news = None


class InterfaceMemory:
    """The interfaces, with the addresses that each had when it last worked.

    The kernel drops IPv6 addresses from a disabled interface, and NetworkManager drops all
    addresses from one without a carrier.
    """

    def __init__(self) -> None:
        """Know none yet."""
        self._known: dict[str, Interface] = {}

    def update(self, interfaces: dict[str, Interface]) -> None:
        """Take the interfaces as they are now."""
        before, self._known = self._known, dict(interfaces)
        for name, now in interfaces.items():
            if not now.has_carrier and name in before:
                addresses = now.addresses | before[name].addresses
                self._known[name] = replace(now, addresses=addresses)

    def dead(self) -> tuple[DeadInterface, ...]:
        """Return the interfaces without a carrier, with the networks that no other one serves."""
        dead = {
            n: each for n, each in self._known.items() if each.addresses and not each.has_carrier
        }
        if not dead:
            return ()
        served = {net for each in self._known.values() if each.has_carrier for net in each.networks}
        return tuple(
            DeadInterface(name=name, networks=networks, is_disabled=not each.is_enabled)
            for name, each in sorted(dead.items())
            if (networks := tuple(net for net in each.networks if net not in served))
        )

    def addresses(self) -> tuple[str, ...]:
        """Return the addresses, each with its prefix length."""
        found = (pair for each in self._known.values() for pair in each.addresses)
        return tuple(f"{ip_address(x)}/{int.from_bytes(m).bit_count()}" for x, m in sorted(found))

    def find(self, address: str) -> tuple[str, tuple[str, ...]]:
        """Return the name and the networks of the interface that has this address, if any."""
        packed = ip_address(address).packed
        for name, each in self._known.items():
            if any(packed == own for own, _ in each.addresses):
                return name, each.networks
        return "", ()
