"""Take over a stateless address from a silent holder, without waiting for a new ring (ADR 26).

Each plan names a successor for such an address, and includes the start that it would run. This is
the only start that the log does not release: it cannot, because Corosync delivers nothing while a
node is silent. Silence on a link is only the trigger. The evidence is the probe (`guard`).

    named --a link to the holder is silent--> probing --the address is free--> started
    probing --the holder is heard again, or has been silent for a token timeout--> named
    named, probing --the plan is halted or outdated, or the view ends--> not named

At first, only this node has an activation record for the start. Its result is sent like any other,
and is delivered as soon as the ring works again, possibly over another link.
"""

from paceline.model.identifiers import NodeId, NodeName
from paceline.model.plan import PlannedAction, Succession
from paceline.replica.activations import record_of
from paceline.replica.effects import WatchLinks
from paceline.replica.events import LinksChanged
from paceline.replica.identity import Identity
from paceline.replica.log.interlock import allows_takeover
from paceline.replica.log.log import Log
from paceline.replica.log.views import View, holds_votes
from paceline.replica.member.operations.execution import Execution
from paceline.replica.member.outlet import Outlet


class Successor:
    """This member's role as the successor for other nodes' addresses."""

    def __init__(self, identity: Identity, log: Log, outlet: Outlet, execution: Execution) -> None:
        """Start without watching any node."""
        self._identity, self._log, self._state = identity, log, log.state
        self._outlet, self._execution = outlet, execution
        self.token_ms = 0
        """Corosync's token timeout, set by `Replica`. A takeover must begin within this time.

        After a longer silence, the others may have formed a ring without this node, and have
        acknowledged a change that withdraws its right to take over.
        """
        self._watched: tuple[NodeId, ...] = ()
        """The holders whose links the driver was last asked to watch."""
        self._heard_ms: dict[NodeId, int] = {}
        """When each silent node was last heard. Every `LinksChanged` replaces it."""
        self._tried: set[tuple[str, int, str]] = set()
        """The view, plan number and resource of each takeover, so that none is tried twice.

        Those of earlier plans are dropped at the next takeover.
        """

    def links_changed(self, event: LinksChanged) -> None:
        """Record which of the watched nodes are silent."""
        self._heard_ms = dict(event.silent)

    def take_over_if_due(self, *, is_quorate: bool) -> None:
        """Watch the holders that the plan names, and take over from those that are silent.

        This is called when the inbox is empty and the member is not barred after a stall.
        """
        view, run = self._log.own_view(self._identity.node), self._log.plans.run
        if view is None or run is None:
            return
        own = [each for each in run.head.successions if each.successor == self._identity.node]
        self._watch(tuple(sorted({x for each in own if (x := self._id_of(each.holder))})))
        is_current = not (run.is_halted.value or self._log.plans.is_wanted)
        if not (self._heard_ms and is_current and is_quorate and view.is_quorate):
            return
        for each in (one for one in own if self._has_lost(view, one.holder)):
            for start in each.starts:
                self._take((view.id, run.number, start.resource), each, start)

    def _watch(self, node_ids: tuple[NodeId, ...]) -> None:
        if node_ids != self._watched:
            self._watched = node_ids
            self._outlet.emit(WatchLinks(node_ids=node_ids))

    def _id_of(self, node: NodeName) -> NodeId | None:
        row = self._state.nodes.get(node)
        return row.node_id if row is not None else None

    def _has_lost(self, view: View, holder: NodeName) -> bool:
        """Return whether the holder has just fallen silent, and the rest have quorum without it."""
        node_id = self._id_of(holder)
        heard_ms = self._heard_ms.get(node_id) if node_id is not None else None
        if heard_ms is None or self._outlet.now_ms - heard_ms >= self.token_ms:
            return False
        others = tuple(each for each in view.proposal.members if each.node_id != node_id)
        return holds_votes(list(view.proposal.hellos), others)

    def _take(self, key: tuple[str, int, str], named: Succession, start: PlannedAction) -> None:
        """Start the address if the interlock allows the takeover and the probe has succeeded."""
        wanted = record_of(start)
        records = self._state.activations.get(start.resource) or ()
        if key in self._tried or wanted is None or self._execution.activations.has(start):
            return
        if not allows_takeover(wanted, named.holder, records, self._log.plans.limits):
            return
        if self._execution.guard.admits(start, has_rival=True):
            self._tried = {each for each in self._tried if each[:2] == key[:2]} | {key}
            message = (
                f"taking over {start.resource} ({start.probed_address}) without waiting for "
                f"fencing: {named.holder} is silent, and nothing answers for the address"
            )
            self._outlet.note("warning", "address-taken-over", message)
            self._execution.take_over(start, named.holder)
