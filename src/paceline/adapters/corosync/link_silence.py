"""Notice that nothing arrives from a node on a link, long before Corosync forms a new ring.

knet pings each link, also one that carries no token, so a live node's counters keep growing.
"""

from collections.abc import Callable
from dataclasses import dataclass

from paceline.adapters.corosync.ring_figures import RingFigures
from paceline.model.address_probe import SILENT_MS_MIN
from paceline.model.corosync.ring_record import LinkSeen
from paceline.model.corosync.silence import NodeLinks
from paceline.model.identifiers import NodeId
from paceline.replica.events import LinksChanged

PING_MARGIN_MS = 150
"""knet sends a ping this much later than its interval says, at most."""
RENEW_MS = 10_000
"""How often the links and their timers are read again, which a reload can change."""


@dataclass(frozen=True, slots=True, kw_only=True)
class _Counter:
    link: int
    read: Callable[[], int]
    silent_after_ms: int


@dataclass(frozen=True, slots=True, kw_only=True)
class _Peer:
    counters: list[_Counter]
    read_ms: int
    links: NodeLinks


class LinkSilence:
    """The nodes that the replica wants watched. `look` runs in the thread of `RingWatch`."""

    def __init__(self, now_ms: Callable[[], int], handler: Callable[[LinksChanged], None]) -> None:
        """Watch nobody. `handler` is called in that thread."""
        self._now_ms, self._handler = now_ms, handler
        self.node_ids: tuple[NodeId, ...] = ()
        """Any thread may set this."""
        self._peers: dict[NodeId, _Peer] = {}
        self._silent: tuple[tuple[NodeId, int], ...] = ()

    def look(self, ring: RingFigures) -> None:
        """Read the counters once, and report a change. Raises UnreachableError."""
        self._peers = {node_id: self._follow(ring, node_id) for node_id in self.node_ids}
        silent = []
        for node_id, peer in self._peers.items():
            asked_ms = self._now_ms()  # The answer may come late, and says nothing of that time.
            for each in peer.counters:
                peer.links.count(
                    each.link, each.read(), now_ms=asked_ms, silent_after_ms=each.silent_after_ms
                )
            if (since_ms := peer.links.find_silence_ms()) is not None:
                silent.append((node_id, since_ms))
        self._report(tuple(silent))

    def forget(self) -> None:
        """The connection to Corosync is lost, and its counters with it."""
        self._peers = {}
        self._report(())

    def _report(self, silent: tuple[tuple[NodeId, int], ...]) -> None:
        if silent != self._silent:
            self._silent = silent
            self._handler(LinksChanged(silent=silent))

    def _follow(self, ring: RingFigures, node_id: NodeId) -> _Peer:
        known, now_ms = self._peers.get(node_id), self._now_ms()
        if known is not None and now_ms - known.read_ms < RENEW_MS:
            return known
        counters = [_make_counter(ring, node_id, link) for link in ring.link_numbers()]
        return _Peer(counters=counters, read_ms=now_ms, links=known.links if known else NodeLinks())


def _make_counter(ring: RingFigures, node_id: NodeId, link: int) -> _Counter:
    ping_ms = ring.timer_ms(f"interface.{link}.knet_ping_interval")
    return _Counter(
        link=link,
        read=ring.packets_received(LinkSeen(node_id=node_id, link=link)),
        silent_after_ms=max(SILENT_MS_MIN, ping_ms + PING_MARGIN_MS),
    )
