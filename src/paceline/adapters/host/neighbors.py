"""Find out for the watch of the services who answers beside a virtual IP."""

import threading
import time
from collections.abc import Iterable, Mapping, Sequence
from contextlib import closing, suppress

from paceline.adapters.host import network_tables as tables
from paceline.adapters.host.known_hosts import KnownHosts
from paceline.adapters.host.network_tables import Address, Network
from paceline.adapters.host.places import (
    WAITS_S,
    Place,
    ask_hosts,
    find_all_answers,
    find_place,
    group_by_place,
)
from paceline.adapters.host.solicitation import Solicitor
from paceline.model.service.observation import Hearing

SHARED_S = 0.25
"""For this long, the answer of a gateway or host counts for all addresses in its network."""
PACE_S, BURST = 0.125, 4
"""The time between requests for virtual IPs on one interface, after the first few. A switch with
ARP inspection shuts down a port that sends more than 15 packets a second."""
TABLES_S = 4.0
"""How often the kernel's routes and neighbors are read, at most."""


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
    """The questions and answers in one network, which all of its addresses share."""

    def __init__(self) -> None:
        self._known = KnownHosts(trusts_macvlan=True)
        self._gateways: list[Address] = []
        self._hosts: list[Address] = []
        self._answered_s: dict[Address, float] = {}
        self._asked_s: dict[Address, float] = {}
        self._guests: set[Address] = set()
        self._due_s = 0.0

    def learn(self, place: Place, virtual: set[Address]) -> None:
        """Choose whom to ask. The host that has answered last stays first, also in an outage."""
        if time.monotonic() < self._due_s:
            return
        self._gateways = self._known.last_gateways(place, virtual)
        heard = [each for each in self._answered_s if each in self._hosts]
        last = sorted(heard, key=self._answered_s.__getitem__)[-1:]
        self._hosts = self._known.choose(place, {*virtual, *self._gateways}, kept=last)
        known = {*self._gateways, *self._hosts}
        self._answered_s = {x: at_s for x, at_s in self._answered_s.items() if x in known}
        self._guests &= known
        self._due_s = time.monotonic() + TABLES_S

    def take(self, place: Place, answers: Mapping[Address, bytes], service: Address) -> None:
        """Note who has answered, and whether from outside this machine."""
        landmarks = {x: answers[x] for x in (service, *self._gateways) if x in answers}
        hosts = {x: answers[x] for x in self._hosts if x in answers}
        heard = [*self._known.hear_landmarks(place, landmarks), *self._known.hear(hosts)]
        self._answered_s.update(dict.fromkeys(heard, time.monotonic()))
        self._guests = self._guests.union(landmarks).difference(heard)
        for host in (*landmarks, *hosts):
            self._asked_s.pop(host, None)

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

    def find_hardware(self, addresses: Iterable[Address]) -> dict[Address, str]:
        """Ask for all addresses at once. Return the MAC of each that another host has."""
        found: dict[Address, str] = {}
        with suppress(OSError):
            for place, near in group_by_place(addresses, self._virtual):
                with suppress(OSError):
                    if place is not None and near[0] not in place.local:
                        found |= {
                            x: mac.hex(":") for x, mac in find_all_answers(place, near).items()
                        }
        return found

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
            targets = [*hosts, address] if is_awaited else hosts
            for answers in ask_hosts(link, place, targets, wait_s):
                if is_awaited and address in answers:
                    is_awaited, is_heard = False, True
                with self._lock:
                    segment.take(place, answers, address)
                    hearing = segment.hearing(since_s, hears_address=is_heard)
                    if not is_awaited and not segment.awaited(hearing, is_retry=True):
                        return hearing
        return hearing
