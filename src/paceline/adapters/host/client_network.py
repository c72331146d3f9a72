"""Answer all questions about the clients' networks, and whether fence devices are reachable."""

import socket
from collections.abc import Callable, Iterator, Sequence, Set
from contextlib import suppress
from dataclasses import replace
from ipaddress import ip_address

from paceline.adapters.clients.resolver import resolve_all
from paceline.adapters.host import network_tables as tables
from paceline.adapters.host.known_hosts import KnownHosts
from paceline.adapters.host.network_tables import Address, Network
from paceline.adapters.host.places import Place, find_answers, find_gateways, find_place
from paceline.adapters.host.segment import Pace, Segment, Targets
from paceline.model.address_probe import Obstacle
from paceline.model.client_network import Connection, VirtualAddress
from paceline.model.service.observation import Hearing

RESOLVE_MS_MAX = 300
"""A fencing waits for the lookup, and the name server may have been on the lost node."""
SHARED_S = 0.25
"""For this long, the answer of a gateway or host counts for all services in its network."""

Attachment = tuple[int, Address]
"""An interface's index, and any address of a network on it."""


class ClientNetworks:
    """The networks of the virtual IPs or, if none of those is local, of the default routes."""

    def __init__(self, on_mute: Callable[[Address], None] = lambda _: None) -> None:
        """Note the default routes, because the kernel drops them when an interface goes down.

        `on_mute` is told of a default gateway that is no longer required.
        """
        self._defaults, self._on_mute = _read_defaults(), on_mute
        self._hosts: dict[tuple[str, int], KnownHosts] = {}
        self._segments: dict[tuple[str, Network], Segment] = {}
        self._paces: dict[str, Pace] = {}
        self._watched: frozenset[Address] = frozenset()

    def known_hosts(self, place: Place) -> KnownHosts:
        """Return the gateways at a place, and the hosts that can stand in for them."""
        return self._hosts.setdefault((place.device.name, place.network.version), KnownHosts())

    def _segment(self, place: Place) -> Segment:
        new = Segment(self.known_hosts(place), self._paces.setdefault(place.device.name, Pace()))
        return self._segments.setdefault((place.device.name, place.network), new)

    def hear(self, address: Address) -> Hearing | None:
        """Ask for a virtual IP, and for the gateways and hosts in its network, for the watch.

        None means that the network is not local, or cannot be asked. Many questions at once wait
        for their turns.
        """
        virtual = self._watched = self._watched | {address}
        with suppress(OSError):
            place = find_place(address, virtual)
            if place and address not in place.local and self._segment(place).pace.wait():
                place = find_place(address, virtual)
            if place is not None:
                segment = self._segment(place)
                targets = segment.regular_targets(place, virtual)
                if address not in place.local:
                    targets = replace(targets, address=address)
                return segment.probe(place, targets, shared_s=SHARED_S).hearing
        return None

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
                connection = self._test_interface(index, own, virtual)
                if connection.is_lost:
                    return connection
        return Connection.CONNECTED

    def survey(self, addresses: Sequence[VirtualAddress]) -> dict[str, Obstacle]:
        """Learn which gateways answer, and return what would fail the probe of each address.

        This blocks for a few seconds if a gateway is silent.
        """
        found, places = {}, dict(_find_places(addresses))
        virtual = {ip_address(each.ip) for each in places}
        results: dict[Place | None, Obstacle] = {None: Obstacle.CUT_OFF}
        for each, place in places.items():
            with suppress(OSError):  # A test that cannot run says nothing.
                if place is not None and place not in results:
                    results[place] = self._survey(place, virtual)
                found[each.ip] = results[place]
        for index, gateway in () if any(places.values()) else _read_defaults():
            with suppress(OSError):
                if place := find_place(gateway, virtual, index=index):
                    self._survey(place, virtual)
        return {ip: obstacle for ip, obstacle in found.items() if obstacle}

    def _survey(self, place: Place, virtual: Set[Address]) -> Obstacle:
        if not place.device.has_carrier:
            return Obstacle.CUT_OFF
        hosts, routes = self.known_hosts(place), find_gateways(place, virtual)
        if not routes or self._hears(place, list(routes)):
            return Obstacle.NONE
        required = hosts.gateways.required(routes)
        if not required:
            return Obstacle.NONE
        held = sorted(each for each in virtual - place.local if each in place.network)
        segment = self._segment(place)
        holder = segment.probe(place, Targets(address=held[0])).holder if held else b""
        # The holder will not answer when its address is to be taken over.
        asked = hosts.choose(place, {*virtual, *routes}, holder)
        is_heard = segment.probe(place, Targets(hosts=asked)).hearing.others
        if (holder or is_heard) and not any(map(hosts.gateways.has_answered, required)):
            if not self._hears(place, required):  # The network may have only just come up.
                for gateway in required:
                    hosts.gateways.note_mute(gateway)
                    self._on_mute(gateway)
            return Obstacle.NONE
        return Obstacle.NONE if is_heard else Obstacle.NO_GATEWAY

    def _test_interface(
        self, index: int, addresses: Sequence[Address], virtual: Set[Address]
    ) -> Connection:
        """One gateway's answer is enough, in either version of IP."""
        if not tables.read_device(index).has_carrier:
            return Connection.NO_CARRIER
        found = Connection.CONNECTED
        for _, address in sorted({each.version: each for each in addresses}.items()):
            place = find_place(address, virtual, index=index)
            if place and (gateways := self.known_hosts(place).required_gateways(place, virtual)):
                if self._hears(place, gateways):
                    return Connection.CONNECTED
                found = Connection.NO_GATEWAY
        return found

    def _hears(self, place: Place, gateways: Sequence[Address]) -> bool:
        """A gateway that is this machine's guest counts too: the clients come through it."""
        return self._segment(place).probe(place, Targets(gateways=gateways)).has_gateway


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
    return not find_answers(place, (address,))


def _read_defaults() -> list[Attachment]:
    found: list[Attachment] = []
    for version in tables.FAMILIES:
        with suppress(OSError):
            found += [(x.device, x.address) for x in tables.read_gateways(version) if x.is_default]
    return found


def _find_networks(addresses: Sequence[VirtualAddress]) -> Iterator[Attachment]:
    for each, place in _find_places(addresses):
        with suppress(OSError):
            address = ip_address(each.ip)
            if each.interface:
                yield socket.if_nametoindex(each.interface), address
            elif place is not None:
                yield place.device.index, address


def _find_places(
    addresses: Sequence[VirtualAddress],
) -> Iterator[tuple[VirtualAddress, Place | None]]:
    """Yield each valid address with its place. The tables are read once for each network."""
    parsed: dict[VirtualAddress, Address] = {}
    for each in addresses:
        with suppress(ValueError):
            parsed[each] = ip_address(each.ip)
    known: dict[str, list[Place]] = {}
    for each, address in parsed.items():
        places = known.setdefault(each.interface, [])
        place = next((x for x in places if address in x.network), None)
        if place is None:
            with suppress(OSError):
                index = socket.if_nametoindex(each.interface) if each.interface else 0
                if place := find_place(address, set(parsed.values()), index=index):
                    places.append(place)
        yield each, place
