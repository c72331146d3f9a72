"""Count the stalls of other nodes, so that a node which keeps stalling is fenced.

A lost node that returns in time is normally spared (`rejoin`). But if it stalls again and again,
its services hang each time. A network outage must not be counted, because there each of two nodes
sees the other as lost, and the one with the bad cable would fence the healthy one.

The difference shows when the node returns. A node that was cut off kept running and formed a view
of its own, and a stalled node did not. Its `Hello` names the last view that it was in.
"""

from collections.abc import Mapping

from paceline.model.identifiers import NodeName
from paceline.replica.log.views import View
from paceline.replica.member.fencing.incident import STALL_WINDOW_MS, STALLS_TO_FENCE, Incident
from paceline.replica.member.fencing.steps import Life


class Stalls:
    """The recent stalls of other nodes. Only losses that this member began to fence are seen."""

    def __init__(self) -> None:
        """Start with no view and no stalls."""
        self._view_id = ""
        """The last established view. While a new one is handled, it is the one before."""
        self._shared_view_ids: dict[NodeName, str] = {}
        """The last view that this member shared with each node."""
        self._losses: dict[NodeName, list[tuple[Life, int]]] = {}
        """The incarnation and time of each node's stalls. A new stall drops the outdated ones."""

    def view_established(self, view: View, incidents: Mapping[NodeName, Incident]) -> None:
        """Count a stall for each node that returns from one, and set `is_repeat` at the limit.

        `incidents` are those of the fencings that this member is running for lost nodes. A loss
        does not count if this member may have caused it.
        """
        for hello in view.proposal.hellos:
            shared_id, incident = self._shared_view_ids.get(hello.node), incidents.get(hello.node)
            # If only the daemon stalled, it has since received the view that excluded it.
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
