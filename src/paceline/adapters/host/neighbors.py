"""Ask hosts on the local networks by ARP or NDP. Unlike ping, every host must answer that."""

import threading
import time
from collections.abc import Iterator, Mapping, Sequence, Set
from contextlib import closing, suppress
from dataclasses import dataclass
from ipaddress import IPv4Address, ip_network

from paceline.adapters.host import network_tables as tables
from paceline.adapters.host.network_tables import Address, Device, LocalAddress, Network
from paceline.adapters.host.solicitation import Solicitor
from paceline.adapters.host.uplinks import Uplinks
from paceline.model.service.observation import Hearing

WAITS_S = (0.3, 0.4, 0.5)
"""How long an answer is awaited after each request."""
SHARED_S = 0.25
"""For this long, the answer of a gateway or host counts for all addresses in its network."""
PACE_S, BURST = 0.125, 4
"""The time between requests for virtual IPs on one interface, after the first few. A switch with
ARP inspection shuts down a port that sends more than 15 packets a second."""
TABLES_S = 4.0
"""How often the kernel's routes and neighbors are read, at most."""
KNOWN_MAX = 4
"""How many gateways, and how many other hosts, are asked."""
NO_SENDER = IPv4Address(0)
"""It makes a request an ARP probe (RFC 5227), from which no host learns anything."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Place:
    """Where this machine is connected to the network of an address."""

    device: Device
    network: Network
    local: frozenset[Address]
    senders: tuple[LocalAddress, ...]

    def sender_for(self, target: Address) -> Address:
        """Some routers ignore an ARP request that comes from another network."""
        best = min(
            self.senders,
            key=lambda x: x.is_global if target.version == 6 else target not in x.network,
            default=None,
        )
        return best.address if best else NO_SENDER


class _Pace:
    """Delays new questions on an interface. Retries are counted, but never wait."""

    def __init__(self) -> None:
        self._queue, self._lock = threading.Lock(), threading.Lock()
        self._free_s = 0.0

    def wait(self) -> bool:
        """Wait until another request may be sent, and count it. Say whether that took long."""
        began_s = time.monotonic()
        with self._queue:
            while (early_s := self._free_s - (BURST - 1) * PACE_S - time.monotonic()) > 0:
                time.sleep(early_s)
            self.count()
        return time.monotonic() - began_s > PACE_S

    def count(self) -> None:
        """Count a request."""
        with self._lock:
            self._free_s = max(self._free_s, time.monotonic()) + PACE_S


class _Segment:
    """The gateways and hosts that were met in one network.

    The kernel forgets both when an interface goes down, and hosts after a while of silence.
    """

    def __init__(self) -> None:
        self._gateways: list[Address] = []
        self._hosts: list[Address] = []
        self._answered_s: dict[Address, float] = {}
        self._asked_s: dict[Address, float] = {}
        self._guests: set[Address] = set()
        self._uplinks = Uplinks()
        self._due_s = 0.0

    def learn(self, place: Place, virtual: set[Address]) -> None:
        """Add what the kernel knows now."""
        if time.monotonic() < self._due_s:
            return
        self._uplinks.learn(place.device)
        network, index = place.network, place.device.index
        self._gateways = list(find_gateways(place, virtual)) or self._gateways
        met = tables.read_neighbors(network.version, index)
        unfit = self._uplinks.find_guests(met).union(self._gateways, place.local, virtual)
        hosts = dict.fromkeys((*self._hosts[:1], *(x for x in met if met[x]), *self._hosts, *met))
        self._hosts = [each for each in hosts if each not in unfit][:KNOWN_MAX]
        known = {*self._gateways, *self._hosts}
        self._answered_s = {x: at_s for x, at_s in self._answered_s.items() if x in known}
        self._guests &= known
        self._due_s = time.monotonic() + TABLES_S

    def take(self, answers: Mapping[Address, bytes], service: Address) -> None:
        """Note who has answered, and whether from outside this machine."""
        known = [each for each in (service, *self._gateways, *self._hosts) if each in answers]
        for host in known:
            self._asked_s.pop(host, None)
            is_landmark = host == service or host in self._gateways
            is_outside = is_landmark and self._uplinks.note_outside(answers[host])
            if is_outside or self._uplinks.is_outside(answers[host]):
                self._answered_s[host] = time.monotonic()
                self._guests.discard(host)
            else:
                self._guests.add(host)
        self._hosts.sort(key=lambda each: -self._answered_s.get(each, 0))

    def hearing(self, since_s: float, *, hears_address: bool) -> Hearing:
        """Return who has answered since a time."""
        heard = {each for each, at_s in self._answered_s.items() if at_s >= since_s}
        gateways = set(self._gateways) - self._guests
        return Hearing(
            gateway=bool(gateways & heard) if gateways else None,
            others=not heard.isdisjoint((*gateways, *self._hosts)),
            address=hears_address,
        )

    def awaited(self, hearing: Hearing, *, is_retry: bool) -> list[Address]:
        """Return the hosts whose answer would change a result. At first, few are bothered."""
        if hearing.others:
            return self._gateways if hearing.gateway is False else []
        return self._gateways + self._hosts if is_retry else self._gateways or self._hosts[:1]

    def claim(self, hosts: Sequence[Address]) -> list[Address]:
        """Return those that have no fresh request open. Every caller gets the answer to one."""
        now_s = time.monotonic()
        self._asked_s = {x: at_s for x, at_s in self._asked_s.items() if now_s - at_s < WAITS_S[0]}
        due = [each for each in hosts if each not in self._asked_s]
        self._asked_s.update(dict.fromkeys(due, now_s))
        return due


class Neighbors:
    """This machine's addresses, and the hosts beside it. Any thread may call it."""

    def __init__(self) -> None:
        """Know no hosts yet."""
        self._lock = threading.Lock()
        self._segments: dict[tuple[str, Network], _Segment] = {}
        self._paces: dict[str, _Pace] = {}
        self._virtual: set[Address] = set()

    def addresses(self) -> dict[str, str]:
        """Return the enabled interface of each global address, which has its prefix length."""
        with suppress(OSError):
            found = [*tables.read_addresses(4), *tables.read_addresses(6)]
            return {
                f"{each.address}/{each.network.prefixlen}": device.name
                for device in tables.read_devices()
                for each in found
                if device.is_enabled and each.device == device.index and each.is_global
            }
        return {}

    def find_hardware(self, address: Address) -> str:
        """Return the hardware address of another host that has an address; "" if none answers."""
        with suppress(OSError):
            if (place := find_place(address, self._virtual)) is None or address in place.local:
                return ""
            return find_answers(place, (address,)).get(address, b"").hex(":")
        return ""

    def hear(self, address: Address) -> Hearing | None:
        """Ask for a virtual IP, and for the gateways and hosts in its network.

        Returns as soon as no further answer would change the result. None means that the network
        is not local, or cannot be asked. Many questions at once wait for their turns.
        """
        with self._lock:
            self._virtual.add(address)
        try:
            place = find_place(address, self._virtual)
            if place and address not in place.local and self._pace(place).wait():
                place = find_place(address, self._virtual)
            if place is None:
                return None
            with self._lock:
                segment = self._segments.setdefault((place.device.name, place.network), _Segment())
                segment.learn(place, self._virtual)
            with closing(Solicitor(place.device, address.version)) as link:
                return self._listen(link, place, segment, address)
        except OSError:
            return None

    def _pace(self, place: Place) -> _Pace:
        with self._lock:
            return self._paces.setdefault(place.device.name, _Pace())

    def _listen(
        self, link: Solicitor, place: Place, segment: _Segment, address: Address
    ) -> Hearing:
        since_s, is_heard = time.monotonic() - SHARED_S, False
        is_awaited = address not in place.local
        for attempt, wait_s in enumerate(WAITS_S):
            with self._lock:
                hearing = segment.hearing(since_s, hears_address=is_heard)
                hosts = segment.claim(segment.awaited(hearing, is_retry=attempt > 0))
            if is_awaited and attempt > 0:
                self._pace(place).count()
            for answers in _ask(link, place, [*hosts, address] if is_awaited else hosts, wait_s):
                if is_awaited and address in answers:
                    is_awaited, is_heard = False, True
                with self._lock:
                    segment.take(answers, address)
                    hearing = segment.hearing(since_s, hears_address=is_heard)
                    if not is_awaited and not segment.awaited(hearing, is_retry=True):
                        return hearing
        return hearing


def find_place(address: Address, virtual: Set[Address], *, index: int = 0) -> Place | None:
    """Return where this machine is connected to an address's network. Raises OSError.

    `index` names the interface, which then needs no address of its own in that network.
    """
    local = tables.read_addresses(address.version)
    near = [x for x in local if address in x.network and x.network.num_addresses > 1]
    if index:
        alone = LocalAddress(
            address=address,
            network=ip_network(address),
            device=index,
            is_global=True,
            is_preferred=False,
        )
        near = [each for each in near if each.device == index] or [alone]
    devices = {index: tables.read_device(index) for index in {x.device for x in near}}
    holding = {each.device for each in local if each.address == address}
    best = max(
        (each for each in near if devices[each.device].has_arp),
        key=lambda x: (x.device in holding, devices[x.device].has_carrier, x.network.prefixlen),
        default=None,
    )
    if best is None:
        return None
    # A request in the name of a virtual IP that has just moved would draw its clients back.
    senders = tuple(
        each
        for each in local
        if each.device == best.device and each.is_preferred and each.network.num_addresses > 1
        if each.address not in virtual
    )
    if address.version == 6 and not senders:
        return None
    return Place(
        device=devices[best.device],
        network=best.network,
        local=frozenset(each.address for each in local),
        senders=senders,
    )


def find_gateways(place: Place, virtual: Set[Address]) -> dict[Address, bool]:
    """Return the default gateways in a place's network, with True, or else its other gateways."""
    routes = [
        each
        for each in tables.read_gateways(place.network.version)
        if each.device == place.device.index or each.address in place.network
        if each.address not in place.local and each.address not in virtual
    ]
    defaults = [each for each in routes if each.is_default]
    found = list(dict.fromkeys(each.address for each in defaults or routes))
    return dict.fromkeys(found[:KNOWN_MAX], bool(defaults))


def find_answers(place: Place, targets: Sequence[Address]) -> dict[Address, bytes]:
    """Return the hardware addresses of the first targets that answer. Raises OSError."""
    with closing(Solicitor(place.device, place.network.version)) as link:
        for wait_s in WAITS_S:
            for answers in _ask(link, place, targets, wait_s):
                if found := {each: answers[each] for each in targets if each in answers}:
                    return found
    return {}


def _ask(
    link: Solicitor, place: Place, targets: Sequence[Address], wait_s: float
) -> Iterator[dict[Address, bytes]]:
    """Ask each target once, and yield answers as they come, until the time is over."""
    for target in targets:
        link.ask(target, place.sender_for(target))
    end_s = time.monotonic() + wait_s
    yield link.receive(0)
    while wait_s > 0:
        wait_s = end_s - time.monotonic()
        yield link.receive(wait_s)
