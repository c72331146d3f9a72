"""Connect the replica's questions about stateless addresses to the network and to Corosync."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from typing import assert_never

from paceline.adapters.corosync.link_silence import LinkSilence
from paceline.adapters.host.address_probes import AddressProbes
from paceline.ports.clock import Clock
from paceline.replica.effects import (
    AddressEffect,
    AnnounceAddress,
    ClaimAddress,
    ProbeAddress,
    WatchLinks,
)
from paceline.replica.events import Event, LinksChanged


class StatelessAddresses:
    """The probes, the announcements and the watch of the links."""

    def __init__(self, handler: Callable[[Event], None], clock: Clock) -> None:
        """Give events to `handler`, on the running loop."""
        loop = asyncio.get_running_loop()

        def from_thread(event: LinksChanged) -> None:
            with suppress(RuntimeError):  # The daemon has ended.
                loop.call_soon_threadsafe(handler, event)

        self._probes = AddressProbes(handler, loop)
        self.silence = LinkSilence(clock.now_ms, from_thread)

    def carry_out(self, effect: AddressEffect) -> None:
        """Begin what the effect asks for."""
        match effect:
            case ProbeAddress():
                self._probes.probe(effect.probe)
            case ClaimAddress():
                self._probes.claim(effect.address, effect.lasts_ms)
            case AnnounceAddress():
                self._probes.announce(effect.address)
            case WatchLinks():
                self.silence.node_ids = effect.node_ids
            case _:
                assert_never(effect)
