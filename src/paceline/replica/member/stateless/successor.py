"""Take a stateless address without a new ring, as the last plan has allowed in advance.

    named --a link to the holder is silent--> probing --the address is free--> started
    named, probing --a change, a new view, a packet from the holder, or a token timeout--> nothing

The log delivers nothing while a node is silent, so the start is recorded only on this node at
first. Its result is an ordinary one, which the log gets as soon as the ring works again,
which may be over another link.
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
from paceline.replica.member.execution import Execution
from paceline.replica.member.outlet import Outlet


class Successor:
    """This member as the successor of other nodes' addresses."""

    def __init__(self, identity: Identity, log: Log, outlet: Outlet, execution: Execution) -> None:
        """Begin without watching anybody."""
        self._identity, self._log, self._state = identity, log, log.state
        self._outlet, self._execution = outlet, execution
        self.token_ms = 0
        """Corosync's token timeout. After this much silence the others may have a ring without this
        node, and may have acknowledged a change that withdraws it."""
        self._watched: tuple[NodeId, ...] = ()
        self._heard_ms: dict[NodeId, int] = {}
        """When each silent node was last heard."""
        self._tried: set[tuple[str, int, str]] = set()
        """The view, the plan and the resource of each start, so that none is repeated."""

    def links_changed(self, event: LinksChanged) -> None:
        """Note which of the watched nodes are silent."""
        self._heard_ms = dict(event.silent)

    def take_over_if_due(self, *, is_quorate: bool) -> None:
        """No event waits and nothing bars: start what may be taken over."""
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
        """Say whether the holder has just fallen silent, and the others have quorum without it."""
        node_id = self._id_of(holder)
        heard_ms = self._heard_ms.get(node_id) if node_id is not None else None
        if heard_ms is None or self._outlet.now_ms - heard_ms >= self.token_ms:
            return False
        others = tuple(each for each in view.proposal.members if each.node_id != node_id)
        return holds_votes(list(view.proposal.hellos), others)

    def _take(self, key: tuple[str, int, str], named: Succession, start: PlannedAction) -> None:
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
