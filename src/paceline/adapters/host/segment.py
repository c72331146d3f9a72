"""Probe one local network, and keep the record of who has answered there (ADR 26).

The daemon's survey, the fence race and the watch of the services all ask through this probe. They
differ only in whom they ask, and share the open requests and the answers.
"""

import threading
import time
from collections.abc import Mapping, Sequence, Set
from contextlib import closing
from dataclasses import dataclass

from paceline.adapters.host.known_hosts import KnownHosts
from paceline.adapters.host.network_tables import Address
from paceline.adapters.host.places import WAITS_S, Place, ask_hosts, find_gateways
from paceline.adapters.host.solicitation import Solicitor
from paceline.model.service.observation import Hearing

PACE_S, BURST = 0.125, 4
"""The time between requests for virtual IPs on one interface, after the first few. A switch with
ARP inspection shuts down a port that sends more than 15 packets a second."""
TABLES_S = 4.0
"""How often the kernel's routes and neighbors are read for the watch, at most."""
KEPT_S = 60.0
"""How long the record keeps the answer of a host that is not asked regularly."""


class Pace:
    """Delays new questions on an interface. Retries are counted, but never wait."""

    def __init__(self) -> None:
        """Allow a burst."""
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


@dataclass(frozen=True, slots=True, kw_only=True)
class Targets:
    """Whom to ask. The hosts are asked only while no gateway answers."""

    gateways: Sequence[Address] = ()
    hosts: Sequence[Address] = ()
    address: Address | None = None
    """A virtual IP that another machine may have."""
    for_watch: bool = False
    """A gateway that is this machine's guest is not enough, and `KnownHosts` keeps other turns."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Heard:
    """The result of a probe."""

    hearing: Hearing
    has_gateway: bool
    """A gateway has answered. Unlike in `hearing`, a guest of this machine counts."""
    holder: bytes
    """The MAC that has answered for the address, if any."""


@dataclass(frozen=True, slots=True, kw_only=True)
class _Answer:
    at_s: float
    hardware: bytes
    is_outside: bool


class Segment:
    """One network on one interface. Any thread may call it, and all methods raise OSError."""

    def __init__(self, known: KnownHosts, pace: Pace) -> None:
        """`known` and `pace` are shared with the interface's other networks."""
        self._known, self.pace = known, pace
        self._lock = threading.Lock()
        self._answers: dict[Address, _Answer] = {}
        self._asked_s: dict[Address, float] = {}
        self._regular, self._due_s = Targets(), 0.0

    def regular_targets(self, place: Place, virtual: Set[Address]) -> Targets:
        """Return whom the watch asks.

        The gateways stay after the kernel has dropped their routes with a link. The host that has
        answered last stays first, also in an outage.
        """
        with self._lock:
            if time.monotonic() >= self._due_s:
                before, answers = self._regular, self._answers
                gateways = list(find_gateways(place, virtual)) or before.gateways
                heard = [x for x in before.hosts if x in answers and answers[x].is_outside]
                last = sorted(heard, key=lambda x: answers[x].at_s)[-1:]
                unfit = {*virtual, *gateways}
                hosts = self._known.choose(place, unfit, kept=last, for_watch=True)
                self._regular = Targets(gateways=gateways, hosts=hosts, for_watch=True)
                self._due_s = time.monotonic() + TABLES_S
            return self._regular

    def probe(self, place: Place, targets: Targets, *, shared_s: float = 0.0) -> Heard:
        """Ask until no further answer would change the result, or for about a second.

        An answer of a gateway or host counts if it is at most `shared_s` older than this call.
        """
        began_s = time.monotonic()

        def read(*, is_retry: bool) -> tuple[Heard, list[Address]]:
            return self._read(targets, began_s, began_s - shared_s, is_retry=is_retry)

        with closing(Solicitor(place.device, place.network.version)) as link:
            for attempt, wait_s in enumerate(WAITS_S):
                with self._lock:
                    heard, awaited = read(is_retry=attempt > 0)
                    due = self._claim(awaited)
                if attempt > 0 and targets.address in due:
                    self.pace.count()
                for answers in ask_hosts(link, place, due, wait_s):
                    with self._lock:
                        self._take(place, targets, answers)
                        heard, awaited = read(is_retry=True)
                    if not awaited:
                        return heard
        return heard

    def _read(
        self, targets: Targets, began_s: float, since_s: float, *, is_retry: bool
    ) -> tuple[Heard, list[Address]]:
        """Return the result so far, and the targets whose answer would change it."""
        answers, address = self._answers, targets.address
        asked = [x for x in (*targets.gateways, *targets.hosts) if x in answers]
        fresh = {x for x in asked if answers[x].at_s >= since_s}
        guests = {x for x in asked if not answers[x].is_outside}
        gateways, outside = set(targets.gateways) - guests, fresh - guests
        own = answers.get(address) if address else None
        holder = own.hardware if own and own.at_s >= began_s else b""
        hearing = Hearing(
            gateway=bool(gateways & outside) if gateways else None,
            others=bool(outside),
            address=bool(holder),
        )
        silent = [x for x in targets.gateways if x not in fresh]
        has_gateway = not fresh.isdisjoint(targets.gateways)
        if has_gateway and not targets.for_watch:
            awaited = []
        elif hearing.others:
            awaited = silent if hearing.gateway is False else []
        else:  # At first, few hosts are bothered.
            awaited = [*silent, *targets.hosts] if is_retry else silent or [*targets.hosts[:1]]
        heard = Heard(hearing=hearing, has_gateway=has_gateway, holder=holder)
        return heard, [*awaited, address] if address and not holder else awaited

    def _claim(self, hosts: Sequence[Address]) -> list[Address]:
        """Return those that have no fresh request open. Every caller gets the answer to one."""
        now_s, regular = time.monotonic(), {*self._regular.gateways, *self._regular.hosts}
        self._answers = {
            x: each
            for x, each in self._answers.items()
            if x in regular or now_s < each.at_s + KEPT_S
        }
        self._asked_s = {x: at_s for x, at_s in self._asked_s.items() if now_s - at_s < WAITS_S[0]}
        due = [each for each in hosts if each not in self._asked_s]
        self._asked_s.update(dict.fromkeys(due, now_s))
        return due

    def _take(self, place: Place, targets: Targets, answers: Mapping[Address, bytes]) -> None:
        """Record who has answered, and whether from outside this machine."""
        known = (targets.address, *targets.gateways)
        landmarks = {x: hardware for x, hardware in answers.items() if x in known}
        hosts = {x: answers[x] for x in targets.hosts if x in answers}
        for gateway in landmarks.keys() & targets.gateways:
            self._known.gateways.note_answer(gateway)
        outside = self._known.hear_landmarks(place, landmarks)
        outside += self._known.hear(hosts, for_watch=targets.for_watch)
        for host, hardware in (hosts | landmarks).items():
            self._answers[host] = _Answer(
                at_s=time.monotonic(), hardware=hardware, is_outside=host in outside
            )
            self._asked_s.pop(host, None)
