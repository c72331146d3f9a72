"""Combine Corosync's callbacks into the report that this member puts into its `Hello`.

Corosync reports the process group, the ring and quorum on three sockets, and the three are not
ordered with each other. Right after a change they may describe different memberships. This module
holds the report back until they agree, so that a `Hello` describes one membership.

The callbacks are local knowledge, and other members may have seen others. So they never decide
whether an entry is accepted; only the `Hello` entries in the log do (`log.views`).
"""

from msgspec import Struct

from paceline.model.identifiers import NodeId, NodeName
from paceline.replica.events import (
    Departure,
    GroupChanged,
    MemberAddress,
    NodesConfigured,
    QuorumChanged,
    RingChanged,
    RingId,
)

NO_RING = RingId(0, 0)
"""The ring id of a member that has no ring, for example because its Corosync is down."""


class LocalReport(Struct, frozen=True, gc=False, kw_only=True):
    """Corosync's state as this member sees it. A new `Hello` is sent whenever this changes."""

    members: tuple[MemberAddress, ...]
    ring_id: RingId
    ring_nodes: tuple[NodeId, ...]
    is_quorate: bool
    quorum_votes: int
    votes: tuple[tuple[NodeId, int], ...]
    device_votes: int
    is_two_node: bool
    cluster_name: str
    nodes: tuple[tuple[NodeId, NodeName], ...]


class CorosyncCallbacks:
    """The latest callback of each kind, and whether they describe the same membership.

    They agree when all of these hold:

    - The ring contains the node of every member of the process group.
    - The ring contains no node that the process group has reported as down.
    - The quorum callback names the same ring id as the ring callback.

    A callback can skip a ring, so they might never agree. `membership` therefore calls `settle`
    after a timeout, and then the latest callbacks are used as they are.
    """

    def __init__(self) -> None:
        """Begin before the first connection to Corosync."""
        self.address: MemberAddress | None = None
        """This daemon's address in the process group. Set by `connect`."""
        self.members: tuple[MemberAddress, ...] = ()
        """The process group, sorted. Set by `take_group`, and cleared by `connect`."""
        self.ring: RingChanged | None = None
        """Set by `take_ring`, and cleared by `connect`."""
        self.quorum: QuorumChanged | None = None
        """Set by `take_quorum`, and cleared by `connect`."""
        self.newest_ring = NO_RING
        """The ring id in the latest ring or quorum callback. Cleared by `connect`."""
        self.configured: NodesConfigured | None = None
        """The node list of corosync.conf. Set by `configure`, and kept when Corosync is lost."""
        self.is_settled = False
        """Set by `settle`, and cleared by the next group, ring or quorum callback or `connect`."""
        self._down_in_ring: tuple[NodeId, ...] = ()
        """The nodes that the process group reported as down, but that `ring` still lists. While
        there are any, `ring` is outdated. A node is removed when a ring callback omits it or its
        daemon is back, and all are removed by `settle` and `connect`."""
        self._report: LocalReport | None = None
        self._is_report_cached = False
        """Whether `_report` is up to date. Set by `find_report`, and cleared by every change."""

    def connect(self, address: MemberAddress) -> None:
        """Start a new connection to Corosync, and forget the callbacks of the previous one."""
        self.address = address
        self.members = ()
        self.ring = None
        self.quorum = None
        self.newest_ring = NO_RING
        self.is_settled = self._is_report_cached = False
        self._down_in_ring = ()

    def configure(self, event: NodesConfigured) -> None:
        """Store a new node list from corosync.conf."""
        self.configured = event
        self._is_report_cached = False

    def take_group(self, event: GroupChanged) -> None:
        """Store a new membership of the process group."""
        self.members = tuple(sorted(event.members))
        present = [member.node_id for member in self.members]
        downed = [address.node_id for address, why in event.left if why is Departure.NODE_DOWN]
        in_ring = self.ring.node_ids if self.ring is not None else ()
        self._down_in_ring = tuple(
            sorted(
                {
                    node_id
                    for node_id in (*self._down_in_ring, *downed)
                    if node_id not in present and node_id in in_ring
                }
            )
        )
        self.is_settled = self._is_report_cached = False

    def take_ring(self, event: RingChanged) -> None:
        """Store a new ring."""
        self.ring = event
        self.is_settled = self._is_report_cached = False
        self.newest_ring = event.ring_id
        self._down_in_ring = tuple(
            node_id for node_id in self._down_in_ring if node_id in event.node_ids
        )

    def take_quorum(self, event: QuorumChanged) -> None:
        """Store a new quorum state."""
        self.quorum = event
        self.is_settled = self._is_report_cached = False
        self.newest_ring = event.ring_id

    def settle(self) -> None:
        """Stop waiting for the callbacks to agree, and accept the latest of each."""
        self.is_settled, self._is_report_cached = True, False
        self._down_in_ring = ()

    @property
    def is_quorate(self) -> bool:
        """Whether the latest callback reported quorum. The view may not reflect that yet."""
        return self.quorum is not None and self.quorum.is_quorate

    def find_report(self) -> LocalReport | None:
        """Return the report, or None while a callback is missing or they do not agree yet."""
        if not self._is_report_cached:
            self._report, self._is_report_cached = self._build_report(), True
        return self._report

    def _build_report(self) -> LocalReport | None:
        ring, quorum = self.ring, self.quorum
        if self.address is None or self.address not in self.members:
            return None
        if ring is None or quorum is None:
            return None
        nodes_fit = not self._down_in_ring and all(
            member.node_id in ring.node_ids for member in self.members
        )
        if not self.is_settled and not (nodes_fit and quorum.ring_id == ring.ring_id):
            return None
        configured = self.configured
        return LocalReport(
            members=self.members,
            ring_id=self.newest_ring,
            ring_nodes=tuple(sorted({*ring.node_ids, *(m.node_id for m in self.members)})),
            is_quorate=quorum.is_quorate,
            quorum_votes=quorum.quorum_votes,
            votes=tuple(sorted(quorum.votes)),
            device_votes=quorum.device_votes,
            is_two_node=quorum.is_two_node,
            cluster_name=configured.cluster_name if configured is not None else "",
            nodes=tuple(sorted(configured.nodes)) if configured is not None else (),
        )
