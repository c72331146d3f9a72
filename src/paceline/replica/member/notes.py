"""What is told of applied entries: lines for the log, and alerts."""

from paceline.model.identifiers import NodeName
from paceline.model.status import OperationOutcome, Reach
from paceline.replica.identity import Identity
from paceline.replica.log.happenings import (
    AttributeChanged,
    CopiesAwaited,
    CopyDamaged,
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

LOST_WORDS = ("lost", "missing", "failed")
GONE_WORDS = ("lost", "left", "off", "failed")
"""Alert agents are told once that a node is gone: not again when it is fenced."""


class Notes:
    """What people and alert agents are told."""

    def __init__(self, identity: Identity, log: Log, outlet: Outlet) -> None:
        """Begin with nothing to tell."""
        self._identity = identity
        self._log = log
        self._outlet = outlet

    def view_established(self, happening: ViewEstablished) -> None:
        """Say who is in the view."""
        view = happening.view
        quorum = "with quorum" if view.is_quorate else "WITHOUT quorum"
        text = f"{', '.join(view.nodes)} {quorum}; {view.coordinator} is the DC"
        self._outlet.note("notice", "view-established", text)

    def node_changed(self, happening: NodeChanged) -> None:
        """Say that a node came or went; alert agents are told once."""
        node, before, after = happening.node, happening.before, happening.after
        level = "warning" if after in LOST_WORDS else "notice"
        self._outlet.note(level, "node-changed", f"node {node}: {before or 'new'} -> {after}")
        number = self._number_of(node)
        if after == "present":
            self._outlet.alert("node", node, (("desc", "member"), *number))
        elif after in GONE_WORDS and before not in GONE_WORDS:
            self._outlet.alert("node", node, (("desc", "lost"), *number))

    def remote_changed(self, happening: RemoteChanged) -> None:
        """Say how a remote node stands now; alert agents are not told that its connection moves."""
        node, before, after = happening.node, happening.before, happening.after
        level = "warning" if after is Reach.LOST else "notice"
        self._outlet.note(level, "remote-changed", f"remote node {node}: {before} -> {after}")
        was_there, is_there = (each in (Reach.HELD, Reach.IDLE) for each in (before, after))
        if was_there != is_there:
            self._outlet.alert("node", node, (("desc", "member" if is_there else "lost"),))

    def attribute_changed(self, happening: AttributeChanged) -> None:
        """Tell alert agents, at the coordinator only."""
        view = self._log.view
        if view is not None and view.coordinator == self._identity.node:
            facts = (("attribute_name", happening.name), ("attribute_value", happening.value))
            self._outlet.alert("attribute", happening.node, facts + self._number_of(happening.node))

    def _number_of(self, node: NodeName) -> tuple[tuple[str, str], ...]:
        row = self._log.state.nodes.get(node)
        return () if row is None else (("nodeid", str(row.node_id)),)

    def fencing_ended(self, happening: FencingEnded) -> None:
        """Say how a fencing ended."""
        deed = "unfenced" if happening.action == "on" else "fenced"
        word = f"was {deed}" if happening.is_done else f"could not be {deed}"
        device = f", {happening.device}" if happening.device else ""
        by = f"{happening.action} by {happening.executor}{device}"
        text = f"{happening.target} {word} ({by}) {happening.exit_reason}".rstrip()
        self._outlet.note("notice" if happening.is_done else "error", "fencing-ended", text)
        facts = (("action", happening.action), ("ok", "1" if happening.is_done else "0"))
        self._outlet.alert("fencing", happening.target, facts)

    def resource_reported(self, happening: ResourceReported) -> None:
        """Tell alert agents, where it ran, of all but what merely went on as it was."""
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
        """Say that a plan was accepted."""
        text = f"plan {happening.number} with {happening.actions} actions"
        self._outlet.note("info", "plan-began", text)

    def plan_ended(self, happening: PlanEnded) -> None:
        """Say that nothing more of a plan can happen."""
        word = "done" if happening.is_done else "incomplete"
        self._outlet.note("info", "plan-ended", f"plan {happening.number} is {word}")

    def interlock_refused(self, happening: InterlockRefused) -> None:
        """Report a bug in the scheduler; alert agents get it as a failed action of the resource."""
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
        """Say which entry was not applied, and why."""
        level = "error" if happening.code == "internal" else "debug"
        name = type(happening.entry).__name__
        text = f"{name} of node {happening.sender.node_id}: {happening.code} {happening.detail}"
        self._outlet.note(level, "entry-refused", text.rstrip())

    def garbled(self, happening: Garbled) -> None:
        """Say that something came that is no entry."""
        error = happening.error
        text = f"{error.code} from node {happening.sender.node_id}: {error.detail}"
        self._outlet.note("warning", "entry-garbled", text)

    def copies_awaited(self, happening: CopiesAwaited) -> None:
        """Say why there is no view, or none that takes changes, though there is quorum."""
        text = (
            f"this partition has quorum but is waiting for {', '.join(happening.nodes)}, which may "
            "have newer configuration changes"
        )
        if self._log.view is not None and self._log.view.is_quorate:
            text += "; resources are started, but the configuration cannot be changed meanwhile"
        self._outlet.note("warning", "copies-awaited", text)

    def copy_damaged(self, happening: CopyDamaged) -> None:
        """Say that a member's journal was damaged."""
        text = f"the journal of {happening.node} was damaged; only its verified part is used"
        self._outlet.note("error", "copy-damaged", text)
