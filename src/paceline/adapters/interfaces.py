"""Follow the network interfaces' addresses and carrier. Source: getifaddrs(3), rtnetlink(7)."""

import ctypes
import socket
import struct
from collections.abc import Collection, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass, replace
from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network, ip_address, ip_network

from paceline.model.health.node_report import DeadInterface, interface_of

_UP, _LOOPBACK, _RUNNING, _NO_ARP = 0x1, 0x8, 0x40, 0x80
_ADDRESS_BYTES: dict[int, slice] = {socket.AF_INET: slice(4, 8), socket.AF_INET6: slice(8, 24)}
"""Where a `sockaddr` of each family has its address."""
_NEWS_GROUPS = 0x1 | 0x10 | 0x100
"""RTMGRP_LINK, RTMGRP_IPV4_IFADDR and RTMGRP_IPV6_IFADDR."""
NEWS_MAX = 1000
"""How many notifications are taken at once."""
BUFFER_BYTES = 400_000
"""Room for about as many. With the default, the renewals of 300 addresses overflow each second."""
_SO_RCVBUFFORCE = 33
_NEW_ADDRESS, _TYPE, _SUBJECT = struct.pack("H", 20), slice(4, 6), slice(16, 44)
"""RTM_NEWADDR, and where it has its type, and its interface, prefix length and address."""

Address = tuple[bytes, bytes]
"""An address and its netmask, packed."""
Network = IPv4Network | IPv6Network


def network_of(address: Address) -> Network:
    """Return the network that an address is in."""
    packed, mask = address
    return ip_network((packed, int.from_bytes(mask).bit_count()), strict=False)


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
        found = map(network_of, self.addresses)
        return tuple(sorted({str(each) for each in found if not each.is_link_local}))


def read_interfaces(libc: ctypes.CDLL) -> dict[str, Interface]:
    """Return all interfaces but the loopback, by name. Raises OSError."""
    flags: dict[str, int] = {}
    addresses: dict[str, set[Address]] = {}
    for label, entry in _entries(libc):
        name = _unshortened(label, flags) if entry.netmask else label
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


def _unshortened(name: str, links: Collection[str]) -> str:
    """Return the link that an address's label names. Links are listed before all addresses.

    When a link is renamed, the kernel shortens the new name in each label that would be too long.
    """
    longer = [] if name in links else [each for each in links if each.startswith(name)]
    return longer[0] if len(longer) == 1 else name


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
        self._last: dict[str, Interface] | None = None
        self._heard: set[bytes] | None = set()
        """The addresses that the kernel has reported since its last news of any other kind. None
        from such news until the queue is empty: an overflow is reported before older messages."""
        self._news: socket.socket | None = None
        try:
            kind = socket.SOCK_RAW | socket.SOCK_NONBLOCK
            self._news = socket.socket(socket.AF_NETLINK, kind, socket.NETLINK_ROUTE)
            self._news.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, BUFFER_BYTES)
            with suppress(PermissionError):  # In a container, `rmem_max` is the limit.
                self._news.setsockopt(socket.SOL_SOCKET, _SO_RCVBUFFORCE, BUFFER_BYTES)
            self._news.bind((0, _NEWS_GROUPS))
        except OSError:
            self.close()

    @property
    def descriptor(self) -> int | None:
        """It is readable after a change. None if the kernel cannot report changes."""
        return self._news.fileno() if self._news else None

    def read_if_changed(self) -> dict[str, Interface] | None:
        """Return the interfaces, or None if they are as last returned. Raises OSError."""
        if not self.has_news():
            return None
        interfaces = read_interfaces(self._libc)
        self._is_read, before, self._last = True, self._last, interfaces
        return None if interfaces == before else interfaces

    def has_news(self) -> bool:
        """Say whether the interfaces may have changed since the last reading. It never blocks."""
        if self._news is None or self._take_news(self._news):
            self._is_read = False
        return not self._is_read

    def _take_news(self, news: socket.socket) -> bool:
        """A stateless address is reported again each second, when its lifetime is renewed."""
        is_new = False
        for _ in range(NEWS_MAX):
            try:
                message = news.recv(_SUBJECT.stop)
            except BlockingIOError:
                self._heard = self._heard or set()
                return is_new
            except OSError:  # The queue has overflowed, so anything may have happened.
                message = b""
            if self._heard is None or message[_TYPE] != _NEW_ADDRESS:
                self._heard, is_new = None, True
            elif message[_SUBJECT] not in self._heard:
                self._heard.add(message[_SUBJECT])
                is_new = True
        return True

    def close(self) -> None:
        """End the subscription."""
        if self._news is not None:
            self._news.close()
            self._news = None


class InterfaceMemory:
    """The interfaces, with the addresses that each had when it last worked.

    The kernel drops IPv6 addresses from a disabled interface, and NetworkManager drops all
    addresses from one without a carrier. `ifdown` deletes a VLAN or bond altogether.
    """

    def __init__(self) -> None:
        """Know none yet."""
        self._known: dict[str, Interface] = {}
        self._virtual: set[IPv4Address | IPv6Address] = set()
        self._ever_virtual: set[bytes] = set()
        """A deleted resource's address stays on its interface until it is stopped."""
        self._homes: dict[IPv4Address | IPv6Address, tuple[str, Address]] = {}
        """For each virtual IP, the node's own address in its network, and where that was last."""

    def follow_virtual(self, addresses: Iterable[str]) -> None:
        """Take the virtual IPs. A deleted interface is remembered only for their networks."""
        virtual = set()
        for each in addresses:
            with suppress(ValueError):
                virtual.add(ip_address(each))
        if virtual != self._virtual:
            self._virtual = virtual
            self._ever_virtual.update(each.packed for each in virtual)
            self._find_homes()

    def _find_homes(self) -> None:
        present = ((name, x) for name, each in self._known.items() for x in sorted(each.addresses))
        own = {
            network_of(address): (name, address)
            for name, address in (*self._homes.values(), *present)
            if address[0] not in self._ever_virtual
        }
        # An address that is there comes last, and so replaces one that is only remembered.
        ranked = sorted(own.items(), key=lambda x: (self._is_present(*x[1]), x[0].prefixlen))
        self._homes = {x: home for network, home in ranked for x in self._virtual if x in network}

    def _is_present(self, name: str, address: Address) -> bool:
        return name in self._known and address in self._known[name].addresses

    def update(self, interfaces: dict[str, Interface]) -> None:
        """Take the interfaces as they are now."""
        before, self._known = self._known, dict(interfaces)
        for name, now in interfaces.items():
            if not now.has_carrier and name in before:
                addresses = now.addresses | before[name].addresses
                self._known[name] = replace(now, addresses=addresses)
        self._find_homes()

    def dead(self) -> tuple[DeadInterface, ...]:
        """Return the interfaces that have lost networks which no other one serves."""
        known = self._known
        lost = {n: set(x.networks) for n, x in known.items() if x.addresses and not x.has_carrier}
        if lost:
            served = {net for each in known.values() if each.has_carrier for net in each.networks}
            lost = {name: networks - served for name, networks in lost.items()}
        for name, address in self._homes.values():
            is_working = name in known and known[name].has_carrier
            if not is_working and not self._is_present(name, address):
                lost.setdefault(name, set()).add(str(network_of(address)))
        return tuple(
            DeadInterface(
                name=name,
                networks=tuple(sorted(networks)),
                is_disabled=name in known and not known[name].is_enabled,
                is_missing=name not in known,
            )
            for name, networks in sorted(lost.items())
            if networks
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
