"""Turn happenings into lines for the daemon's log, and into alerts.

Every member logs what the entries have done. Alerts about nodes and fencing are raised on every
member too. One about an operation is raised only by its executor, and one about an attribute or the
interlock only by the coordinator.
"""

from paceline.model.identifiers import NodeName
from paceline.model.status import OperationOutcome, Reach
from paceline.replica.identity import Identity
from paceline.replica.log.happenings import (
    AttributeChanged,
    CopiesAwaited,
    CopyDamaged,
    FencingCleared,
    FencingEnded,
    Garbled,
    InterlockRefused,
    NodeChanged,
    PlanBegan,
    PlanEnded,
    RecordReleased,
    Refused,
    RemoteChanged,
    ResourceReported,
    ViewEstablished,
)
from paceline.replica.log.log import Log
from paceline.replica.member.outlet import Outlet

WARNING_STATES = ("lost", "missing", "failed")
"""The node states that are logged as a warning."""
GONE_STATES = ("lost", "left", "off", "failed")
"""The states in which alerts call a node lost. A change between two of them, as when a lost node is
fenced, raises no second alert."""


class Notes:
    """Writes the log lines and alerts. It has no state of its own."""

    def __init__(self, identity: Identity, log: Log, outlet: Outlet) -> None:
        """Keep what is needed to describe the happenings."""
        self._identity = identity
        self._log = log
        self._outlet = outlet
        self.is_reset_cleared = False

    def fencing_cleared(self, happening: FencingCleared) -> None:
        """Note that the reset before this boot, if any, is no longer to be reported."""
        self.is_reset_cleared |= happening.target in ("", self._identity.node)

    def view_established(self, happening: ViewEstablished) -> None:
        """Log the view's members, its quorum and its coordinator."""
        view = happening.view
        quorum = "with quorum" if view.is_quorate else "WITHOUT quorum"
        text = f"{', '.join(view.nodes)} {quorum}; {view.coordinator} is the DC"
        self._outlet.note("notice", "view-established", text)

    def node_changed(self, happening: NodeChanged) -> None:
        """Log a node's new state, and raise an alert if it has joined or is gone."""
        node, before, after = happening.node, happening.before, happening.after
        level = "warning" if after in WARNING_STATES else "notice"
        self._outlet.note(level, "node-changed", f"node {node}: {before or 'new'} -> {after}")
        node_id_fact = self._node_id_fact(node)
        if after == "present":
            self._outlet.alert("node", node, (("desc", "member"), *node_id_fact))
        elif after in GONE_STATES and before not in GONE_STATES:
            self._outlet.alert("node", node, (("desc", "lost"), *node_id_fact))

    def remote_changed(self, happening: RemoteChanged) -> None:
        """Log a remote node's new state, and raise an alert unless its connection only moves."""
        node, before, after = happening.node, happening.before, happening.after
        level = "warning" if after is Reach.LOST else "notice"
        self._outlet.note(level, "remote-changed", f"remote node {node}: {before} -> {after}")
        was_there, is_there = (each in (Reach.HELD, Reach.IDLE) for each in (before, after))
        if was_there != is_there:
            self._outlet.alert("node", node, (("desc", "member" if is_there else "lost"),))

    def attribute_changed(self, happening: AttributeChanged) -> None:
        """Raise an alert for a changed attribute, if this member is the coordinator."""
        view = self._log.view
        if view is not None and view.coordinator == self._identity.node:
            facts = (("attribute_name", happening.name), ("attribute_value", happening.value))
            self._outlet.alert(
                "attribute", happening.node, facts + self._node_id_fact(happening.node)
            )

    def _node_id_fact(self, node: NodeName) -> tuple[tuple[str, str], ...]:
        row = self._log.state.nodes.get(node)
        return () if row is None else (("nodeid", str(row.node_id)),)

    def fencing_ended(self, happening: FencingEnded) -> None:
        """Log the result of a fencing, and raise an alert."""
        verb = "unfenced" if happening.action == "on" else "fenced"
        outcome = f"was {verb}" if happening.is_done else f"could not be {verb}"
        device = f", {happening.device}" if happening.device else ""
        by = f"{happening.action} by {happening.executor}{device}"
        text = f"{happening.target} {outcome} ({by}) {happening.exit_reason}".rstrip()
        self._outlet.note("notice" if happening.is_done else "error", "fencing-ended", text)
        facts = (("action", happening.action), ("ok", "1" if happening.is_done else "0"))
        self._outlet.alert("fencing", happening.target, facts)

    def resource_reported(self, happening: ResourceReported) -> None:
        """Raise an alert for an operation that this member ran, except an uneventful monitor."""
        row = happening.row
        is_as_before = row.task == "monitor" and row.rc == row.target_rc
        if happening.executor != self._identity.node or is_as_before:
            return
        facts = (
            ("resource", row.resource),
            ("task", row.task),
            ("interval_ms", str(row.interval_ms)),
            ("rc", str(row.rc)),
            ("target_rc", str(row.target_rc)),
            ("outcome", row.outcome.value),
            ("exit_reason", row.exit_reason),
            ("exec_ms", str(row.exec_ms)),
        )
        self._outlet.alert("resource", happening.node, facts)

    def plan_began(self, happening: PlanBegan) -> None:
        """Log that a plan was accepted."""
        text = f"plan {happening.number} with {happening.actions} actions"
        self._outlet.note("info", "plan-began", text)

    def plan_ended(self, happening: PlanEnded) -> None:
        """Log that a plan has ended, and whether all of its actions were done."""
        outcome = "done" if happening.is_done else "incomplete"
        self._outlet.note("info", "plan-ended", f"plan {happening.number} is {outcome}")

    def interlock_refused(self, happening: InterlockRefused) -> None:
        """Log a bug in the scheduler. The coordinator raises it as a failed action's alert."""
        refusal = happening.refusal
        text = f"{refusal.describe()}. This is a bug in Paceline: please report it"
        self._outlet.note("error", "interlock-refused", text)
        view = self._log.view
        if view is not None and view.coordinator == self._identity.node:
            facts = (
                ("resource", refusal.resource),
                ("task", refusal.task),
                ("interval_ms", "0"),
                ("rc", "1"),
                ("target_rc", "0"),
                ("outcome", OperationOutcome.ERROR.value),
                ("exit_reason", text),
                ("exec_ms", "0"),
            )
            self._outlet.alert("resource", refusal.node, facts)

    def record_released(self, happening: RecordReleased) -> None:
        """Log who confirmed that a resource is not active."""
        record = happening.record
        text = f"{happening.user} confirmed that {record.resource} is not active on {record.node}"
        self._outlet.note("notice", "activation-released", text)

    def refused(self, happening: Refused) -> None:
        """Log a refused entry. Refusals are routine, so only an internal error is an error."""
        level = "error" if happening.code == "internal" else "debug"
        name = type(happening.entry).__name__
        text = f"{name} of node {happening.sender.node_id}: {happening.code} {happening.detail}"
        self._outlet.note(level, "entry-refused", text.rstrip())

    def garbled(self, happening: Garbled) -> None:
        """Log a message that could not be decoded or applied as an entry."""
        error = happening.error
        text = f"{error.code} from node {happening.sender.node_id}: {error.detail}"
        self._outlet.note("error" if error.code == "internal" else "warning", "entry-garbled", text)

    def copies_awaited(self, happening: CopiesAwaited) -> None:
        """Log why there is no view, or none that accepts changes, although there is quorum."""
        text = (
            f"this partition has quorum but is waiting for {', '.join(happening.nodes)}, which may "
            "have newer configuration changes"
        )
        if self._log.view is not None and self._log.view.is_quorate:
            text += "; resources are started, but the configuration cannot be changed meanwhile"
        self._outlet.note("warning", "copies-awaited", text)

    def copy_damaged(self, happening: CopyDamaged) -> None:
        """Log that a member's journal was damaged."""
        text = f"the journal of {happening.node} was damaged; only its verified part is used"
        self._outlet.note("error", "copy-damaged", text)
