"""Tell a node that keeps stalling from one that was only cut off.

Each of two nodes sees the other as lost, whichever of them has stalled or lost its network. But a
node that is cut off goes on and forms a view of its own, and one that stands still does not. Its
Hello shows that when it returns.
"""

from collections.abc import Mapping

from paceline.model.identifiers import NodeName
from paceline.replica.log.views import View
from paceline.replica.member.fencing.incident import STALL_WINDOW_MS, STALLS_TO_FENCE, Incident
from paceline.replica.member.fencing.steps import Life


class Stalls:
    """The losses of other nodes that this member has begun to fence, and that were stalls."""

    def __init__(self) -> None:
        """Begin without a view."""
        self._view_id = ""
        self._shared_view_ids: dict[NodeName, str] = {}
        """The last view that this member had with each node."""
        self._losses: dict[NodeName, list[tuple[Life, int]]] = {}
        """The life and the time of each node's recent stalls."""

    def view_established(self, view: View, incidents: Mapping[NodeName, Incident]) -> None:
        """Count the nodes that return from a stall, and mark the incident of one too many."""
        for hello in view.proposal.hellos:
            shared_id, incident = self._shared_view_ids.get(hello.node), incidents.get(hello.node)
            # A daemon that stalls beside a running Corosync also reads the views that left it out.
            has_own_view = hello.last_view not in (shared_id, self._view_id)
            has_stalled = shared_id != self._view_id and not has_own_view
            if has_stalled and incident is not None and not incident.may_be_own_fault:
                self._count(hello.node, incident)
            self._shared_view_ids[hello.node] = view.id
        self._view_id = view.id

    def _count(self, node: NodeName, incident: Incident) -> None:
        earlier = [
            (life, lost_ms)
            for life, lost_ms in self._losses.get(node, ())
            if life == incident.life and 0 < incident.began_ms - lost_ms < STALL_WINDOW_MS
        ]
        self._losses[node] = [*earlier, (incident.life, incident.began_ms)]
        incident.is_repeat = len(self._losses[node]) >= STALLS_TO_FENCE
