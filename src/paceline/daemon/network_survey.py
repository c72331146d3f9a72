"""Probe the clients' networks regularly, and whenever the watch of the services asks."""

import asyncio
import threading
from collections.abc import Callable
from concurrent.futures import Future
from contextlib import suppress

from paceline.adapters.host.client_network import ClientNetworks
from paceline.adapters.host.network_tables import Address
from paceline.daemon.driver import Driver
from paceline.daemon.notes import NoteLog
from paceline.model.address_probe import Obstacle
from paceline.model.client_network import VirtualAddress
from paceline.model.health.node_report import UNREACHED_GATEWAY, UNREACHED_NETWORK
from paceline.model.service.observation import Hearing

PAUSE_S = 5.0


class NetworkSurvey:
    """Teaches `networks` which gateways answer, and keeps the last result for the node's report."""

    def __init__(self, notes: NoteLog, loop: asyncio.AbstractEventLoop) -> None:
        """Know of no obstacle yet."""
        self._notes, self._loop = notes, loop
        self.networks = ClientNetworks(self._on_mute)
        self._obstacles: dict[str, Obstacle] = {}

    def unreached(self) -> tuple[tuple[str, str], ...]:
        """Return the field of the node's report. Any thread may call this."""
        return tuple(
            (ip, UNREACHED_GATEWAY if obstacle is Obstacle.NO_GATEWAY else UNREACHED_NETWORK)
            for ip, obstacle in sorted(self._obstacles.items())
        )

    async def run(
        self, driver: Driver, read_addresses: Callable[[], tuple[VirtualAddress, ...]]
    ) -> None:
        """Test until cancelled. `read_addresses` reads the replica."""
        while True:
            await driver.wait_for_whole()
            addresses = read_addresses()
            # A thread of a pool would delay the daemon's exit.
            thread = threading.Thread(target=self._test, args=(addresses,), daemon=True)
            with suppress(RuntimeError):  # No thread can be started at the moment.
                thread.start()
            await asyncio.sleep(PAUSE_S)
            while thread.is_alive():  # noqa: ASYNC110  # Only several silent gateways take so long.
                await asyncio.sleep(PAUSE_S)

    async def hear(self, address: Address) -> Hearing | None:
        """Return who answers now in the network of a virtual IP; None if that cannot be asked."""
        result: Future[Hearing | None] = Future()
        result.set_running_or_notify_cancel()  # The probe goes on if the client leaves.

        def probe() -> None:
            hearing = None
            try:
                hearing = self.networks.hear(address)
            finally:
                result.set_result(hearing)

        try:
            threading.Thread(target=probe, daemon=True).start()
        except RuntimeError:  # No thread can be started at the moment.
            return None
        return await asyncio.wrap_future(result)

    def _test(self, addresses: tuple[VirtualAddress, ...]) -> None:
        self._obstacles = self.networks.survey(addresses)

    def _on_mute(self, gateway: Address) -> None:
        text = (
            f"the gateway {gateway} has never answered, although other hosts do, so failovers and "
            "fencing no longer wait for it; check the routes with 'ip route'"
        )
        with suppress(RuntimeError):  # The daemon has ended.
            self._loop.call_soon_threadsafe(
                lambda: self._notes.say("warning", "gateway-ignored", text)
            )
