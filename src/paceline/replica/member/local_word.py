"""What Corosync told this member: only ever said, in a Hello; it decides nothing by itself."""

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


class LocalReport(Struct, frozen=True, gc=False, kw_only=True):
    """What this member would say now; a Hello goes out whenever it is another than said last."""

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
    """The newest of each of Corosync's callbacks, and whether they speak of one membership.

    Group, ring and quorum come from three sockets, each at its own pace. They fit together when
    the ring has every member's node, has none that the group lost with its node, and the quorum
    callback names that ring. Rings can be skipped, so this is never awaited for ever: after the
    settle time the newest of each counts as it is.
    """

    def __init__(self) -> None:
        """Know nothing."""
        self.address: MemberAddress | None = None
        self.members: tuple[MemberAddress, ...] = ()
        self.ring: RingChanged | None = None
        self.quorum: QuorumChanged | None = None
        self.newest_ring = NO_RING
        self.configured: NodesConfigured | None = None
        self.is_settled = False
        self._gone: tuple[NodeId, ...] = ()
        self._found: LocalReport | None = None
        self._is_found = False

    def connect(self, address: MemberAddress) -> None:
        """Forget what was known of the ring before."""
        self.address = address
        self.members = ()
        self.ring = None
        self.quorum = None
        self.newest_ring = NO_RING
        self.is_settled = self._is_found = False
        self._gone = ()

    def configure(self, event: NodesConfigured) -> None:
        """Corosync's node list is another."""
        self.configured = event
        self._is_found = False

    def take_group(self, event: GroupChanged) -> None:
        """The group is another from here on."""
        self.members = tuple(sorted(event.members))
        present = [member.node_id for member in self.members]
        downed = [address.node_id for address, why in event.left if why is Departure.NODE_DOWN]
        in_ring = self.ring.node_ids if self.ring is not None else ()
        self._gone = tuple(
            sorted(
                {
                    node_id
                    for node_id in (*self._gone, *downed)
                    if node_id not in present and node_id in in_ring
                }
            )
        )
        self.is_settled = self._is_found = False

    def take_ring(self, event: RingChanged) -> None:
        """Corosync's membership is another."""
        self.ring = event
        self.is_settled = self._is_found = False
        self.newest_ring = event.ring_id
        self._gone = tuple(node_id for node_id in self._gone if node_id in event.node_ids)

    def take_quorum(self, event: QuorumChanged) -> None:
        """Corosync's word on quorum is another."""
        self.quorum = event
        self.is_settled = self._is_found = False
        self.newest_ring = event.ring_id

    def settle(self) -> None:
        """The settle time is over: the newest of each counts."""
        self.is_settled, self._is_found = True, False
        self._gone = ()

    @property
    def is_quorate(self) -> bool:
        """What Corosync said last."""
        return self.quorum is not None and self.quorum.is_quorate

    def find_report(self) -> LocalReport | None:
        """Return what to say, or None while the callbacks do not fit together.

        It is asked for after every event, and worked out after Corosync's only.
        """
        if not self._is_found:
            self._found, self._is_found = self._work_out(), True
        return self._found

    def _work_out(self) -> LocalReport | None:
        ring, quorum = self.ring, self.quorum
        if self.address is None or self.address not in self.members:
            return None
        if ring is None or quorum is None:
            return None
        nodes_fit = not self._gone and all(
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
