"""Probe whether an address is free, and announce one. Source: RFC 5227 and RFC 4861.

For IPv4, a probe also gives way to another host's probe. For IPv6 the kernel does that when the
agent adds the address (duplicate address detection).

Addresses that are asked for at the same moment share a thread, a socket and their known hosts.
Each ARP socket gets all requests, so one for each address would cost the square of their number.
"""

import asyncio
import socket
import threading
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import closing, suppress
from ipaddress import ip_address
from typing import Generic, TypeVar

from paceline.adapters.host import network_tables as tables
from paceline.adapters.host.client_network import ClientNetworks
from paceline.adapters.host.network_tables import Address
from paceline.adapters.host.places import NO_SENDER, Place, group_by_place
from paceline.adapters.host.solicitation import Solicitor
from paceline.model.address_probe import (
    CLAIM_MS,
    REQUEST_GAP_MS,
    REQUESTS,
    REQUESTS_MAX,
    AddressProbe,
    Obstacle,
)
from paceline.replica.events import AddressProbed

GATHER_S = 0.002
"""Requests belong together until none has come for this long. The driver makes them in slices."""
CLAIMS_PER_GAP = 32
"""How many of the addresses that were probed together are claimed unasked in each round."""

Item = TypeVar("Item")


class _Gatherer(Generic[Item]):
    """Hands the items that arrive together to one new thread."""

    def __init__(self, name: str, work: Callable[[list[Item]], None]) -> None:
        self._name, self._work = name, work
        self._lock = threading.Lock()
        self._items: list[Item] = []

    def add(self, item: Item) -> None:
        with self._lock:
            if not self._items:
                threading.Thread(target=self._run, name=self._name, daemon=True).start()
            self._items.append(item)

    def _run(self) -> None:
        count = 1
        while True:
            time.sleep(GATHER_S)
            with self._lock:
                if len(self._items) == count:
                    items, self._items = self._items, []
                    break
                count = len(self._items)
        self._work(items)


class AddressProbes:
    """Runs the probes in threads, so that no other work can delay them."""

    def __init__(
        self,
        handler: Callable[[AddressProbed], None],
        loop: asyncio.AbstractEventLoop,
        networks: ClientNetworks,
    ) -> None:
        """Give the answers to `handler`, on the loop. `networks` knows the gateways."""
        self._handler, self._loop, self._networks = handler, loop, networks
        self._virtual: frozenset[Address] = frozenset()
        self._claimed_until_s: dict[Address, float] = {}
        self._probes = _Gatherer("probe", self._divide)
        self._announcements = _Gatherer("announce", _announce)

    def probe(self, probe: AddressProbe) -> None:
        """Begin a probe; exactly one `AddressProbed` follows."""
        self._virtual |= {ip_address(probe.address)}
        self._probes.add(probe)

    def claim(self, address: str, lasts_ms: int) -> None:
        """Set how long the requests of the address's last probe go on."""
        self._claimed_until_s[ip_address(address)] = time.monotonic() + lasts_ms / 1000

    def announce(self, address: str) -> None:
        """Tell the network once that this machine has the address, if it has."""
        self._announcements.add(address)

    def _divide(self, probes: list[AddressProbe]) -> None:
        """Start a thread for each kind of probe at each place."""
        kinds: dict[tuple[str, bool, bool], dict[Address, list[AddressProbe]]] = {}
        for each in probes:
            kind = kinds.setdefault((each.interface, each.has_rival, each.is_held), {})
            kind.setdefault(ip_address(each.address), []).append(each)
        try:
            for (interface, _, _), kind in kinds.items():
                with suppress(OSError):
                    index = socket.if_nametoindex(interface) if interface else 0
                    for place, near in group_by_place(kind, self._virtual, index=index):
                        args = (place, {address: kind[address] for address in near})
                        threading.Thread(
                            target=self._probe, args=args, name="probe", daemon=True
                        ).start()
                        for address in near:
                            del kind[address]
        finally:
            self._give_up(each for kind in kinds.values() for each in kind.values())

    def _probe(self, place: Place | None, waiting: dict[Address, list[AddressProbe]]) -> None:
        """Probe addresses of one kind. Each is removed from `waiting` when it is answered."""
        addresses = list(waiting)
        kind = waiting[addresses[0]][0]
        try:
            if place is not None and addresses[0] in place.local and not kind.is_held:
                self._settle(waiting, addresses, Obstacle.NONE)
            elif place is not None and place.device.has_carrier:
                with closing(Solicitor(place.device, addresses[0].version)) as link:
                    obstacle, is_heard = self._listen(link, place, kind, waiting)
                    rest, is_claimed = list(waiting), not (obstacle or kind.is_held)
                    for address in () if kind.is_held else rest:
                        self.claim(str(address), CLAIM_MS if is_claimed else 0)
                    self._settle(waiting, rest, obstacle, is_heard=is_heard)
                    if is_claimed and addresses[0].version == 4:
                        self._keep_claiming(link, rest)
        except OSError:
            pass  # Without a rival, the agent reports what is wrong with the network.
        finally:
            self._give_up(waiting.values())

    def _give_up(self, unanswered: Iterable[list[AddressProbe]]) -> None:
        """Without an answer, this daemon would never start the address again."""
        self._answer([
            AddressProbed(probe=x, obstacle=Obstacle.CUT_OFF if x.has_rival else Obstacle.NONE)
            for probes in unanswered
            for x in probes
        ])  # fmt: skip

    def _settle(
        self,
        waiting: dict[Address, list[AddressProbe]],
        addresses: Sequence[Address],
        obstacle: Obstacle,
        *,
        hardware: str = "",
        is_heard: bool = False,
    ) -> None:
        self._answer([
            AddressProbed(probe=probe, obstacle=obstacle, hardware=hardware, is_heard=is_heard)
            for address in addresses
            for probe in waiting.pop(address)
        ])  # fmt: skip

    def _keep_claiming(self, link: Solicitor, addresses: list[Address]) -> None:
        """Repeat the requests of a few addresses in turn, and at once for one that another probes.

        Many addresses take long to start, so requests for all of them would flood the network.
        """
        while True:
            held, now_s = {each.address for each in tables.read_addresses(4)}, time.monotonic()
            addresses = [x for x in addresses if x not in held and now_s < self._claimed_until_s[x]]
            if not addresses:
                return
            due, others = addresses[:CLAIMS_PER_GAP], addresses[CLAIMS_PER_GAP:]
            addresses, silent = others + due, set(others)
            for address in due:
                link.ask(address, NO_SENDER)
            for _ in _receive_until_next_request(link):
                for address in silent & link.claims.keys():
                    silent.remove(address)
                    link.ask(address, NO_SENDER)
                link.claims.clear()

    def _answer(self, events: Sequence[AddressProbed]) -> None:
        """Deliver them in one turn of the loop, so that their starts begin together."""

        def deliver() -> None:
            for event in events:
                self._handler(event)

        if events:
            with suppress(RuntimeError):  # The daemon has ended.
                self._loop.call_soon_threadsafe(deliver)

    def _listen(
        self,
        link: Solicitor,
        place: Place,
        kind: AddressProbe,
        waiting: dict[Address, list[AddressProbe]],
    ) -> tuple[Obstacle, bool]:
        """Settle the addresses that are taken. Return the others' obstacle, and `is_heard`.

        A known host is asked first, so its answer shows that the requests behind it got out too.
        """
        virtual, is_heard = self._virtual, False
        known = self._networks.known_hosts(place)
        gateways = known.required_gateways(place, virtual) if kind.has_rival else []
        hosts = known.choose(place, {*virtual, *gateways}) if kind.has_rival else []
        turns = [[], hosts[::2], hosts[1::2]] if gateways else [hosts[:2], hosts[2:3], hosts[3:]]
        # Other nodes give way to a request without a sender.
        has_sender = place.network.version == 6 or (kind.is_held and not kind.has_rival)
        sender = place.sender_for(next(iter(waiting))) if has_sender else NO_SENDER
        for address in waiting:
            link.listen_for(address)
        for number in range(REQUESTS_MAX if gateways else REQUESTS):
            if number >= REQUESTS and is_heard:
                break
            for host in () if is_heard or number >= len(turns) else (*gateways, *turns[number]):
                link.ask(host, place.sender_for(host))
            for address in waiting if number < REQUESTS or number % 2 == 0 else ():
                link.ask(address, sender)
            for answers in _receive_until_next_request(link):
                for address, hardware in (link.claims | answers).items():
                    if address in waiting:
                        if not kind.is_held:
                            self.claim(str(address), 0)
                        obstacle = Obstacle.ANSWERED if address in answers else Obstacle.CLAIMED
                        self._settle(waiting, [address], obstacle, hardware=hardware.hex(":"))
                link.claims.clear()
                if not waiting:
                    return Obstacle.NONE, is_heard
                is_heard |= not answers.keys().isdisjoint(gateways)
                is_heard |= bool(known.hear({x: answers[x] for x in hosts if x in answers}))
        if kind.has_rival and not is_heard:  # After a boot, this is how clients become known.
            known.hear({x: mac for x, mac in link.askers.items() if x not in place.local})
        return Obstacle.NO_GATEWAY if gateways and not is_heard else Obstacle.NONE, is_heard


def _receive_until_next_request(link: Solicitor) -> Iterator[dict[Address, bytes]]:
    wait_s = REQUEST_GAP_MS / 1000
    end_s = time.monotonic() + wait_s
    while wait_s > 0:  # After a stall, what has arrived meanwhile is still read.
        wait_s = end_s - time.monotonic()
        yield link.receive(wait_s)


def _announce(texts: list[str]) -> None:
    """Announce each address on the first interface that has it."""
    addresses = set()
    for text in texts:
        with suppress(ValueError):
            addresses.add(ip_address(text))
    held: dict[int, list[Address]] = {}
    for version in {each.version for each in addresses}:
        with suppress(OSError):
            devices = {x.address: x.device for x in reversed(tables.read_addresses(version))}
            for address in addresses & devices.keys():
                held.setdefault(devices[address], []).append(address)
    for index, own in held.items():
        with suppress(OSError):
            for place, near in group_by_place(own, addresses, index=index):
                if place is not None:
                    _announce_at(place, near)


def _announce_at(place: Place, addresses: Sequence[Address]) -> None:
    with closing(Solicitor(place.device, place.network.version)) as link:
        for address in addresses:
            with suppress(OSError):  # An IPv6 address cannot send while it is tentative.
                link.announce(address)
