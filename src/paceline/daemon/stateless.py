"""Connect the replica's questions about virtual IPs to the network and to Corosync."""

import asyncio
import threading
from collections.abc import Callable
from contextlib import suppress
from typing import assert_never

from paceline.adapters.corosync.link_silence import LinkSilence
from paceline.adapters.host.address_probes import AddressProbes
from paceline.adapters.host.client_network import ClientNetworks, is_unreachable
from paceline.model.client_network import Connection
from paceline.ports.clock import Clock
from paceline.replica.effects import (
    AddressEffect,
    AnnounceAddress,
    ClaimAddress,
    LimitLifetimes,
    ProbeAddress,
    ProbeNetwork,
    WatchLinks,
)
from paceline.replica.events import AddressProbed, Event, NetworkProbed


class StatelessAddresses:
    """The probes, the announcements and the watch of the links."""

    def __init__(
        self,
        handler: Callable[[Event], None],
        clock: Clock,
        networks: ClientNetworks,
        limit_lifetimes: Callable[[tuple[str, ...]], None],
        on_probed: Callable[[AddressProbed], None],
    ) -> None:
        """Give events to `handler`, on the running loop; a probe's answer also to `on_probed`."""
        loop = asyncio.get_running_loop()

        def from_thread(event: Event) -> None:
            with suppress(RuntimeError):  # The daemon has ended.
                loop.call_soon_threadsafe(handler, event)

        def probed(event: AddressProbed) -> None:
            on_probed(event)
            handler(event)

        self._probes = AddressProbes(probed, loop, networks)
        self._limit_lifetimes = limit_lifetimes
        self._networks, self._from_thread = networks, from_thread
        self.silence = LinkSilence(clock.now_ms, from_thread)

    def carry_out(self, effect: AddressEffect) -> None:
        """Begin what the effect asks for."""
        match effect:
            case ProbeNetwork():
                threading.Thread(target=self._probe_network, args=(effect,), daemon=True).start()
            case ProbeAddress():
                self._probes.probe(effect.probe)
            case ClaimAddress():
                self._probes.claim(effect.address, effect.lasts_ms)
            case AnnounceAddress():
                self._probes.announce(effect.address)
            case LimitLifetimes():
                self._limit_lifetimes(effect.addresses)
            case WatchLinks():
                self.silence.node_ids = effect.node_ids
            case _:
                assert_never(effect)

    def _probe_network(self, probe: ProbeNetwork) -> None:
        connection, is_silent = Connection.CONNECTED, False
        try:
            if probe.is_for_clients:
                connection = self._networks.test(probe.addresses)
            is_silent = any(is_unreachable(each, probe.addresses) for each in probe.devices)
        finally:  # A fencing waits for the answer.
            self._from_thread(
                NetworkProbed(
                    operation_id=probe.operation_id,
                    connection=connection,
                    is_device_unreachable=is_silent,
                )
            )
