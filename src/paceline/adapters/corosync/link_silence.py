"""Notice that nothing arrives from a node on any link, long before Corosync forms a new ring.

knet pings each link, and the token passes all the time, so a live node's counters keep growing.
"""

from collections.abc import Callable
from dataclasses import dataclass

from paceline.adapters.corosync.ring_figures import RingFigures
from paceline.model.address_probe import SILENT_MS_MIN
from paceline.model.identifiers import NodeId
from paceline.replica.events import LinksChanged

PING_MARGIN_MS = 150
"""knet sends a ping this much later than its interval says, at most."""
RENEW_MS = 10_000
"""How often the links and their timers are read again, which a reload can change."""


@dataclass(slots=True, kw_only=True)
class _Peer:
    counters: list[Callable[[], int]]
    silent_after_ms: int
    read_ms: int
    heard_ms: int
    packets: int = -1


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
            packets = sum(read() for read in peer.counters)
            if packets != peer.packets or not peer.counters:
                peer.packets, peer.heard_ms = packets, asked_ms
            elif asked_ms - peer.heard_ms >= peer.silent_after_ms:
                silent.append((node_id, peer.heard_ms))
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
        is_quiet = known is not None and known.heard_ms < now_ms - PING_MARGIN_MS
        if known is not None and (is_quiet or now_ms - known.read_ms < RENEW_MS):
            return known
        links = [link for link in ring.links() if link.node_id == node_id]
        pings = (ring.timer_ms(f"interface.{link.link}.knet_ping_interval") for link in links)
        return _Peer(
            counters=[ring.packets_received(link) for link in links],
            silent_after_ms=max(SILENT_MS_MIN, min(pings, default=0) + PING_MARGIN_MS),
            read_ms=now_ms,
            heard_ms=now_ms,
        )
