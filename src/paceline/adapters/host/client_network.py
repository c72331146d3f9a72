"""Test the network before a fence race: the clients' carrier and gateway, and the fence devices."""

import socket
from collections.abc import Iterator, Sequence, Set
from contextlib import suppress
from ipaddress import ip_address

from paceline.adapters.clients.resolver import resolve_all
from paceline.adapters.host import network_tables as tables
from paceline.adapters.host.neighbors import find_answer, find_gateways, find_place
from paceline.adapters.host.network_tables import Address
from paceline.model.client_network import Connection, VirtualAddress

RESOLVE_MS_MAX = 300
"""A fencing waits for the lookup, and the name server may have been on the lost node."""

Network = tuple[int, Address]
"""An interface's index, and any address of a network on it."""


class ClientNetworks:
    """The networks of the virtual IPs or, if none of those is local, of the default routes."""

    def __init__(self) -> None:
        """Note the default routes, because the kernel drops them when an interface goes down."""
        self._defaults = _read_defaults()

    def test(self, addresses: Sequence[VirtualAddress]) -> Connection:
        """Return the result for the worst interface. This blocks for about a second if it fails."""
        self._defaults = _read_defaults() or self._defaults
        networks = list(_find_networks(addresses))
        virtual = {address for _, address in networks}
        by_interface: dict[int, list[Address]] = {}
        for index, address in networks or self._defaults:
            by_interface.setdefault(index, []).append(address)
        for index, own in by_interface.items():
            with suppress(OSError):  # A test that cannot run says nothing.
                connection = _test_interface(index, own, virtual)
                if connection.is_lost:
                    return connection
        return Connection.CONNECTED


def is_unreachable(host: str, addresses: Sequence[VirtualAddress]) -> bool:
    """Say whether a host in a local network does not answer ARP or NDP; False for any other."""
    virtual = {address for _, address in _find_networks(addresses)}
    with suppress(OSError, ValueError):
        found = [ip_address(each) for each in resolve_all(host, RESOLVE_MS_MAX)]
        return bool(found) and all(_is_silent(each, virtual) for each in found)
    return False


def _is_silent(address: Address, virtual: Set[Address]) -> bool:
    place = find_place(address, virtual)
    if place is None or address in place.local:
        return False
    return find_answer(place, (address,)) is None


def _read_defaults() -> list[Network]:
    found: list[Network] = []
    for version in tables.FAMILIES:
        with suppress(OSError):
            found += [(x.device, x.address) for x in tables.read_gateways(version) if x.is_default]
    return found


def _find_networks(addresses: Sequence[VirtualAddress]) -> Iterator[Network]:
    for each in addresses:
        with suppress(OSError, ValueError):
            address = ip_address(each.ip)
            if each.interface:
                yield socket.if_nametoindex(each.interface), address
            elif place := find_place(address, {address}):
                yield place.device.index, address


def _test_interface(index: int, addresses: Sequence[Address], virtual: Set[Address]) -> Connection:
    """One gateway's answer is enough, in either version of IP."""
    if not tables.read_device(index).has_carrier:
        return Connection.NO_CARRIER
    found = Connection.CONNECTED
    for _, address in sorted({each.version: each for each in addresses}.items()):
        place = find_place(address, virtual, index=index)
        if place is not None and (gateways := find_gateways(place, virtual)):
            if find_answer(place, gateways) is not None:
                return Connection.CONNECTED
            found = Connection.NO_GATEWAY
    return found
