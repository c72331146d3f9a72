"""Keep what the network says of the stateless addresses while a node is out of contact.

A start that waits probes its address anyway. The others are asked for here, because a node that
may not start an address would otherwise call a service down that its clients still reach.
"""

import asyncio
from collections.abc import Iterable

from msgspec.structs import replace

from paceline.adapters.host.address_probes import AddressProbes
from paceline.adapters.host.client_network import ClientNetworks
from paceline.cib.parse.document import read_configuration
from paceline.daemon.driver import Driver
from paceline.model.address_probe import AddressProbe, Obstacle
from paceline.model.health.node_report import ANSWERED, UNHEARD, NodeReport
from paceline.model.resource_tree import own_meta, primitives_in
from paceline.model.service.services import OTHER_RESOURCES
from paceline.model.stateless import STATELESS, find_possible_holders, find_stateless
from paceline.ports.clock import Clock
from paceline.replica.events import AddressProbed

PAUSE_MS = 2_000
FRESH_MS = 1_700
"""An address with an older answer is probed. A waiting start asks more often."""
VALID_MS = 3 * PAUSE_MS
_WORDS = {Obstacle.ANSWERED: ANSWERED, Obstacle.NO_GATEWAY: UNHEARD}


class AddressWatch:
    """The last answer about each address, for the node's report."""

    def __init__(self, clock: Clock) -> None:
        """Know no answer yet."""
        self._clock = clock
        self._answers: dict[str, tuple[Obstacle, int]] = {}
        self._addresses: dict[str, str] = {}
        self._shown_by: dict[str, set[str]] = {}
        self._probes: AddressProbes | None = None

    def hear(self, event: AddressProbed) -> None:
        """Take the answer of a probe."""
        answer = event.obstacle, self._clock.now_ms()
        self._answers = self._answers | {event.probe.address: answer}  # Another thread reads it.

    def obstacles(self) -> tuple[tuple[str, str], ...]:
        """Return the field of the node's report. Any thread may call this."""
        return tuple(
            (address, _WORDS[obstacle])
            for address, (obstacle, at_ms) in sorted(self._answers.items())
            if obstacle in _WORDS and self._clock.now_ms() - at_ms < VALID_MS
        )

    def refresh(self, reports: Iterable[NodeReport], node: str) -> tuple[NodeReport, ...]:
        """Put the present answers into this node's report. An alert does not wait for its next."""
        return tuple(
            replace(x, obstacles=self.obstacles()) if x.node == node else x for x in reports
        )

    def answering(self) -> tuple[str, ...]:
        """Return the resources for whose address another host answers, and their servers."""
        found = {address for address, word in self.obstacles() if word == ANSWERED}
        return tuple(name for name, x in self._shown_by.items() if x <= found) if found else ()

    def ask_all(self) -> None:
        """Probe at a change of Corosync's ring: the answers are there before a node is lost."""
        self._ask(self._addresses.values())

    def _ask(self, addresses: Iterable[str]) -> None:
        """These probes claim nothing, so they delay no start."""
        for address in addresses:
            _, at_ms = self._answers.get(address, (None, -PAUSE_MS))
            if self._probes is not None and self._clock.now_ms() - at_ms >= FRESH_MS:
                probe = AddressProbe(number=0, address=address, has_rival=False, is_held=True)
                self._probes.probe(probe)

    async def run(self, driver: Driver, networks: ClientNetworks) -> None:
        """Probe until cancelled."""
        self._probes = AddressProbes(self.hear, asyncio.get_running_loop(), networks)
        document = b""
        while True:
            await asyncio.sleep(PAUSE_MS / 1000)
            await driver.wait_for_whole()
            if document is not driver.replica.configuration:
                document = driver.replica.configuration
                self._addresses, self._shown_by = await asyncio.to_thread(_read_addresses, document)
                await driver.wait_for_whole()
            self._ask(_find_absent(driver, self._addresses) if self._addresses else ())


def _read_addresses(document: bytes) -> tuple[dict[str, str], dict[str, set[str]]]:
    """Return each stateless resource's address, and what must answer for it or its server."""
    if STATELESS.encode() not in document:
        return {}, {}
    configuration = read_configuration(document)
    groups, tops = find_stateless(configuration), {x.id: x for x in configuration.resources}
    addresses = {str(name): each for group in groups.values() for name, each in group.items()}
    shown_by = {name: {address} for name, address in addresses.items()}
    for main, group in groups.items():
        names = own_meta(tops[main]).get(OTHER_RESOURCES, "").split(",")
        servers = primitives_in(top for top in tops.values() if top.id in names)
        shown_by |= {each.id: set(group.values()) for each in servers}
    return addresses, shown_by


def _find_absent(driver: Driver, addresses: dict[str, str]) -> list[str]:
    """Return the addresses that only a node out of contact can have."""
    status = driver.replica.status_for_client(with_private=False, with_history=False)
    active = {x.resource for node in status.nodes if node.is_online for x in node.activations}
    absent = [address for name, address in addresses.items() if name not in active]
    return absent if find_possible_holders(status) else []
