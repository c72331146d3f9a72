"""What a simulated daemon does for virtual IPs: probes, announcements and silent links."""

from collections.abc import Callable
from typing import assert_never

from paceline.model.address_probe import SILENT_MS_MIN
from paceline.model.corosync.silence import NodeLinks
from paceline.model.identifiers import NodeId, NodeName
from paceline.replica.effects import (
    AddressEffect,
    AnnounceAddress,
    ClaimAddress,
    LimitLifetimes,
    ProbeAddress,
    ProbeNetwork,
    WatchLinks,
)
from paceline.replica.events import Event, LinksChanged
from paceline.sim.client_network import ClientNetwork
from paceline.sim.clock import MS, Act

LOOK_MS = 100


class StatelessLinks:
    """The counterpart of `daemon.stateless`, for one life of a daemon."""

    def __init__(
        self,
        name: NodeName,
        network: ClientNetwork,
        *,
        hears: Callable[[NodeId], bool],
        now_ms: Callable[[], int],
        after: Callable[[int, Act], None],
        post: Callable[[Event], None],
    ) -> None:
        """`hears` says whether packets of a node's Corosync arrive."""
        self._name, self._network, self._hears = name, network, hears
        self._now_ms, self._after, self._post = now_ms, after, post
        self._watched: dict[NodeId, NodeLinks] = {}
        self._packets: dict[tuple[NodeId, int], int] = {}
        self._silent: tuple[tuple[NodeId, int], ...] = ()
        self._is_looking = False

    def carry_out(self, effect: AddressEffect) -> None:
        """Begin what the effect asks for."""
        match effect:
            case ProbeNetwork():
                self._network.test(self._name, effect, self._after, self._post)
            case ProbeAddress():
                self._network.probe(self._name, effect.probe, self._after, self._post)
            case ClaimAddress():
                self._network.claim(self._name, effect.address, effect.lasts_ms)
            case AnnounceAddress():
                self._network.announce(self._name, effect.address)
            case LimitLifetimes():
                self._network.limit_lifetimes(self._name, effect.addresses)
            case WatchLinks():
                self._watched = {x: self._watched.get(x) or NodeLinks() for x in effect.node_ids}
                if not self._is_looking:
                    self._look()
            case _:
                assert_never(effect)

    def _count(self, other: NodeId, links: NodeLinks) -> None:
        working = [self._hears(other)]
        if self._network.has_corosync_link:
            working.append(working[0] and self._network.connects(self._name, other))
        for link, is_working in enumerate(working):
            packets = self._packets[other, link] = self._packets.get((other, link), 1) + is_working
            links.count(link, packets, now_ms=self._now_ms(), silent_after_ms=SILENT_MS_MIN)

    def _look(self) -> None:
        for other, links in self._watched.items():
            self._count(other, links)
        found = ((other, links.find_silence_ms()) for other, links in self._watched.items())
        silent = tuple((other, since_ms) for other, since_ms in found if since_ms is not None)
        if silent != self._silent:
            self._silent = silent
            self._post(LinksChanged(silent=silent))
        self._is_looking = bool(self._watched)
        if self._is_looking:
            self._after(LOOK_MS * MS, self._look)
