"""Probe whether an address is free, and announce one. Source: RFC 5227 and RFC 4861.

For IPv4, a probe also gives way to another host's probe. For IPv6 the kernel does that when the
agent adds the address (duplicate address detection).
"""

import asyncio
import socket
import threading
import time
from collections.abc import Callable
from contextlib import closing, suppress
from ipaddress import ip_address

from paceline.adapters.host import network_tables as tables
from paceline.adapters.host.neighbors import NO_SENDER, Place, find_gateways, find_place
from paceline.adapters.host.network_tables import Address
from paceline.adapters.host.solicitation import Solicitor
from paceline.model.address_probe import CLAIM_MS, REQUEST_GAP_MS, REQUESTS, AddressProbe, Obstacle
from paceline.replica.events import AddressProbed


class AddressProbes:
    """Runs each probe in a thread, so that no other work can delay it."""

    def __init__(
        self, handler: Callable[[AddressProbed], None], loop: asyncio.AbstractEventLoop
    ) -> None:
        """Give the answers to `handler`, on the loop."""
        self._handler, self._loop = handler, loop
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
            if place is not None and address in place.local:
                self._answer(probe, Obstacle.NONE)
                is_answered = True
            elif place is not None and place.device.has_carrier:
                with closing(Solicitor(place.device, address.version)) as link:
                    gateways = find_gateways(place, self._virtual) if probe.has_rival else []
                    obstacle, hardware = _listen(link, place, address, gateways)
                    self.claim(probe.address, 0 if obstacle else CLAIM_MS)
                    self._answer(probe, obstacle, hardware)
                    is_answered = True
                    self._keep_claiming(link, address)
        except OSError:
            pass  # Without a rival, the agent reports what is wrong with the network.
        finally:  # Without an answer, this daemon would never start the address again.
            if not is_answered:
                self._answer(probe, Obstacle.CUT_OFF if probe.has_rival else Obstacle.NONE)

    def _keep_claiming(self, link: Solicitor, address: Address) -> None:
        while address.version == 4 and time.monotonic() < self._claimed_until_s[address]:
            if _find_holding_device(address):
                return
            link.ask(address, NO_SENDER)
            time.sleep(REQUEST_GAP_MS / 1000)

    def _answer(self, probe: AddressProbe, obstacle: Obstacle, hardware: bytes = b"") -> None:
        event = AddressProbed(probe=probe, obstacle=obstacle, hardware=hardware.hex(":"))
        with suppress(RuntimeError):  # The daemon has ended.
            self._loop.call_soon_threadsafe(self._handler, event)


def _listen(
    link: Solicitor, place: Place, address: Address, gateways: list[Address]
) -> tuple[Obstacle, bytes]:
    """The gateway is asked first, so its answer shows that the request behind it got out too."""
    sender = NO_SENDER if address.version == 4 else place.sender_for(address)
    for _ in range(REQUESTS):
        for gateway in gateways:
            link.ask(gateway, place.sender_for(gateway))
        link.ask(address, sender)
        end_s = time.monotonic() + REQUEST_GAP_MS / 1000
        while True:  # After a stall, what has arrived meanwhile is still read.
            wait_s = end_s - time.monotonic()
            answers = link.receive(wait_s)
            if address in answers:
                return Obstacle.ANSWERED, answers[address]
            if address in link.claims:
                return Obstacle.CLAIMED, link.claims[address]
            if not answers.keys().isdisjoint(gateways):
                gateways = []
            if wait_s <= 0:
                break
    return Obstacle.NO_GATEWAY if gateways else Obstacle.NONE, b""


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
