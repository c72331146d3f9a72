"""Keep what the network says of the stateless addresses while a node is out of contact.

A start that waits probes its address anyway. The others are asked for here, because a node that
may not start an address would otherwise call a service down that its clients still reach.
"""

import asyncio

from paceline.adapters.host.address_probes import AddressProbes
from paceline.adapters.host.client_network import ClientNetworks
from paceline.cib.parse.document import read_configuration
from paceline.daemon.driver import Driver
from paceline.model.address_probe import AddressProbe, Obstacle
from paceline.model.health.node_report import ANSWERED, UNHEARD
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

    async def run(self, driver: Driver, networks: ClientNetworks) -> None:
        """Probe until cancelled. These probes claim nothing, so they delay no start."""
        probes = AddressProbes(self.hear, asyncio.get_running_loop(), networks)
        document, addresses = b"", dict[str, str]()
        while True:
            await asyncio.sleep(PAUSE_MS / 1000)
            await driver.wait_for_whole()
            if document is not driver.replica.configuration:
                document = driver.replica.configuration
                is_marked = STATELESS.encode() in document
                addresses = await asyncio.to_thread(_read_addresses, document) if is_marked else {}
                await driver.wait_for_whole()
            for address in _find_absent(driver, addresses) if addresses else ():
                _, at_ms = self._answers.get(address, (None, -PAUSE_MS))
                if self._clock.now_ms() - at_ms >= FRESH_MS:
                    probes.probe(
                        AddressProbe(number=0, address=address, has_rival=False, is_held=True)
                    )


def _read_addresses(document: bytes) -> dict[str, str]:
    groups = find_stateless(read_configuration(document)).values()
    return {name: address for group in groups for name, address in group.items()}


def _find_absent(driver: Driver, addresses: dict[str, str]) -> list[str]:
    """Return the addresses that only a node out of contact can have."""
    status = driver.replica.status_for_client(with_private=False, with_history=False)
    active = {x.resource for node in status.nodes if node.is_online for x in node.activations}
    absent = [address for name, address in addresses.items() if name not in active]
    return absent if find_possible_holders(status) else []
