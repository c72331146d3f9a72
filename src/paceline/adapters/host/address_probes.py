"""Probe whether an address is free, and announce one. Source: RFC 5227 and RFC 4861.

For IPv4, a probe also gives way to another host's probe. For IPv6 the kernel does that when the
agent adds the address (duplicate address detection).
"""

import asyncio
import socket
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import closing, suppress
from ipaddress import ip_address

from paceline.adapters.host import network_tables as tables
from paceline.adapters.host.client_network import ClientNetworks
from paceline.adapters.host.network_tables import Address
from paceline.adapters.host.places import NO_SENDER, Place, find_place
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


class AddressProbes:
    """Runs each probe in a thread, so that no other work can delay it."""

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

    def probe(self, probe: AddressProbe) -> None:
        """Begin a probe; exactly one `AddressProbed` follows."""
        self._virtual |= {ip_address(probe.address)}
        threading.Thread(target=self._probe, args=(probe,), name="probe", daemon=True).start()

    def claim(self, address: str, lasts_ms: int) -> None:
        """Set how long the requests of the address's last probe go on."""
        self._claimed_until_s[ip_address(address)] = time.monotonic() + lasts_ms / 1000

    def announce(self, address: str) -> None:
        """Tell the network once that this machine has the address, if it has."""
        threading.Thread(target=_announce, args=(address,), name="announce", daemon=True).start()

    def _probe(self, probe: AddressProbe) -> None:
        address, is_answered = ip_address(probe.address), False
        try:
            index = socket.if_nametoindex(probe.interface) if probe.interface else 0
            place = find_place(address, self._virtual, index=index)
            if place is not None and address in place.local and not probe.is_held:
                self._answer(AddressProbed(probe=probe, obstacle=Obstacle.NONE))
                is_answered = True
            elif place is not None and place.device.has_carrier:
                with closing(Solicitor(place.device, address.version)) as link:
                    found = self._listen(link, place, probe)
                    is_claimed = not (found.obstacle or probe.is_held)
                    if not probe.is_held:
                        self.claim(probe.address, CLAIM_MS if is_claimed else 0)
                    self._answer(found)
                    is_answered = True
                    if is_claimed:
                        self._keep_claiming(link, address)
        except OSError:
            pass  # Without a rival, the agent reports what is wrong with the network.
        finally:  # Without an answer, this daemon would never start the address again.
            if not is_answered:
                obstacle = Obstacle.CUT_OFF if probe.has_rival else Obstacle.NONE
                self._answer(AddressProbed(probe=probe, obstacle=obstacle))

    def _keep_claiming(self, link: Solicitor, address: Address) -> None:
        while address.version == 4 and time.monotonic() < self._claimed_until_s[address]:
            if _find_holding_device(address):
                return
            link.ask(address, NO_SENDER)
            time.sleep(REQUEST_GAP_MS / 1000)

    def _answer(self, event: AddressProbed) -> None:
        with suppress(RuntimeError):  # The daemon has ended.
            self._loop.call_soon_threadsafe(self._handler, event)

    def _listen(self, link: Solicitor, place: Place, probe: AddressProbe) -> AddressProbed:
        """A witness is asked first, so its answer shows that the request behind it got out too."""
        address, virtual, is_heard = ip_address(probe.address), self._virtual, False
        known = self._networks.known_hosts(place)
        gateways = known.required_gateways(place, virtual) if probe.has_rival else []
        hosts = known.choose(place, {*virtual, *gateways}) if probe.has_rival else []
        turns = [[], hosts[::2], hosts[1::2]] if gateways else [hosts[:2], hosts[2:3], hosts[3:]]
        # Other nodes give way to a request without a sender.
        is_watching = probe.is_held and not probe.has_rival
        sender = place.sender_for(address) if address.version == 6 or is_watching else NO_SENDER
        link.listen_for(address)
        for number in range(REQUESTS_MAX if gateways else REQUESTS):
            if number >= REQUESTS and is_heard:
                break
            for witness in () if is_heard or number >= len(turns) else (*gateways, *turns[number]):
                link.ask(witness, place.sender_for(witness))
            if number < REQUESTS or number % 2 == 0:
                link.ask(address, sender)
            for answers in _receive_until_next_request(link):
                if hardware := answers.get(address) or link.claims.get(address):
                    obstacle = Obstacle.ANSWERED if address in answers else Obstacle.CLAIMED
                    return AddressProbed(probe=probe, obstacle=obstacle, hardware=hardware.hex(":"))
                is_heard |= not answers.keys().isdisjoint(gateways)
                is_heard |= bool(known.hear({x: answers[x] for x in hosts if x in answers}))
        if probe.has_rival and not is_heard:  # After a boot, this is how clients become known.
            known.hear({x: mac for x, mac in link.askers.items() if x not in place.local})
        obstacle = Obstacle.NO_GATEWAY if gateways and not is_heard else Obstacle.NONE
        return AddressProbed(probe=probe, obstacle=obstacle, is_heard=is_heard)


def _receive_until_next_request(link: Solicitor) -> Iterator[dict[Address, bytes]]:
    wait_s = REQUEST_GAP_MS / 1000
    end_s = time.monotonic() + wait_s
    while wait_s > 0:  # After a stall, what has arrived meanwhile is still read.
        wait_s = end_s - time.monotonic()
        yield link.receive(wait_s)


def _find_holding_device(address: Address) -> int:
    """Return the index of the interface that has the address; 0 if none has."""
    local = tables.read_addresses(address.version)
    return next((each.device for each in local if each.address == address), 0)


def _announce(text: str) -> None:
    with suppress(OSError, ValueError):
        address = ip_address(text)
        place = find_place(address, frozenset({address}), index=_find_holding_device(address))
        if place is not None and address in place.local:
            with closing(Solicitor(place.device, address.version)) as link:
                link.announce(address)
