"""The status of a cluster: what is known of its nodes and of what ran on them.

These records are what the daemon hands to the scheduler's process, to the command line and to the
low-level tools, and what a CIB's `<status>` section is read into and written from. They are
msgspec structs because thousands of them cross process borders at a time.

Times are milliseconds since 1970 unless a name says otherwise.
"""

from collections.abc import Iterable, Mapping
from enum import StrEnum

from msgspec import Struct

from paceline.model.activation import Activation, Refusal
from paceline.model.health.node_report import NodeReport
from paceline.model.identifiers import NodeId, NodeName, ResourceId
from paceline.model.plan import NotifiedOperation
from paceline.model.service.check_result import CheckResult
from paceline.model.service.databases import DatabaseReport
from paceline.model.service.decision import Decision
from paceline.model.service.readiness import Readiness

UNFENCED_ATTRIBUTE = "#node-unfenced"
"""The transient node attribute that says when the node was unfenced, in seconds since 1970."""

UNFENCED_BY_ATTRIBUTE = "#unfenced-by"
"""And by which devices (`cib.fencing.unfencing_marks`). Pacemaker's files use the next two."""

DIGESTS_ATTRIBUTE = "#digests-all"
SECURE_DIGESTS_ATTRIBUTE = "#digests-secure"
"""Transient attributes `device:agent:digest,...`: what the devices were when they unfenced it."""


class NodeKind(StrEnum):
    """What sort of place a node is. Only a `member` has a daemon in the group."""

    MEMBER = "member"
    REMOTE = "remote"
    GUEST = "guest"


class Reach(StrEnum):
    """What a running cluster knows of a remote or guest node, beside its connection's history."""

    UNSEEN = "unseen"
    """Nobody was connected to it since the cluster began."""
    HELD = "held"
    IDLE = "idle"
    """Its connection was closed in order, and its history is true."""
    LOST = "lost"
    """It may run more than its history says."""
    DOWN = "down"
    """Nothing runs there: it was fenced, or has left."""


class OperationOutcome(StrEnum):
    """How one run of an operation ended, apart from the agent's own exit status."""

    PENDING = "pending"
    DONE = "done"
    TIMED_OUT = "timed-out"
    CANCELLED = "cancelled"
    NOT_INSTALLED = "not-installed"
    NOT_SUPPORTED = "not-supported"
    ERROR = "error"
    """It could not be run at all (no agent, no fork); `exit_reason` says why."""
    UNKNOWN = "unknown"
    """It was begun and nobody can say how it ended; unknown counts as running."""


class HistoryEntry(Struct, frozen=True, gc=False, kw_only=True, omit_defaults=True):
    """The last known result of one operation of one resource on one node (`lrm_rsc_op`).

    `entry_id` is the row's id within the node, unique per resource, by Pacemaker's habit:
    `RSC_last_0`, `RSC_last_failure_0`, `RSC_monitor_10000`. `task` is the operation
    (`start`, `monitor`, ...), `interval_ms` 0 for one-time operations. `call_id` orders the results
    of one node (-1 for pending). `target_rc` is the exit status that was expected. Digests and
    `reload_*` are as the scheduler's planned action named them. `position` is the log position at
    which the result was delivered, 0 where it came from a file.
    """

    entry_id: str
    resource: ResourceId
    agent_class: str
    provider: str = ""
    agent_type: str
    task: str
    interval_ms: int = 0
    call_id: int = 0
    outcome: OperationOutcome = OperationOutcome.DONE
    rc: int = 0
    target_rc: int = 0
    exit_reason: str = ""
    last_run_ms: int = 0
    last_rc_change_ms: int = 0
    exec_ms: int = 0
    queue_ms: int = 0
    digest: str = ""
    restart_digest: str = ""
    restart_parameters: str = ""
    secure_digest: str = ""
    secure_parameters: str = ""
    migrate_source: str = ""
    migrate_target: str = ""
    container: str = ""
    transition_key: str = ""
    operation_key: str = ""
    """Pacemaker's `operation_key`, when it differs from RSC_TASK_INTERVAL (a failure's row)."""
    begun_call_id: int = 0
    """The call that started what a one-time operation was done to, 0 where that is not known."""
    position: int = 0
    evidence: tuple[str, ...] = ()
    """Of a failure: the lines of the agent's output that explain it (`model.agents.symptoms`)."""
    is_unverified: bool = False
    """Of a failed stop: the agent rejects the recorded definition. That is no reason to fence."""
    taken_from: str = ""
    """Of a stateless address's start by its successor: the holder that had fallen silent."""


class NodeStatus(Struct, frozen=True, gc=False, kw_only=True):
    """What is known of one node.

    `is_member`: Corosync counts it as a member. `is_online`: its daemon is in the group (a *view*).
    `is_expected`: it is expected to be up (it joined and has not left cleanly): a node that is
    expected and not online is unclean. `is_unclean`: known to need fencing whatever else holds.
    `member_since_ms`/`online_since_ms` are 0 where unknown. For a remote or guest node
    only `is_fenced`, `attributes` and `history` say something: the scheduler knows where it runs.
    """

    name: NodeName
    node_id: NodeId = NodeId(0)
    kind: NodeKind = NodeKind.MEMBER
    is_member: bool = False
    is_online: bool = False
    is_expected: bool = False
    is_unclean: bool = False
    is_seen: bool = False
    """It was seen in this cluster life, or left a trace; never seen means start-up fencing."""
    is_lost: bool = False
    """It went without a goodbye. With fencing off it counts as down all the same."""
    is_fenced: bool = False
    in_maintenance: bool = False
    """Of a remote node: its connection is not managed. Of a member: see `is_silent`."""
    member_since_ms: int = 0
    online_since_ms: int = 0
    boot_id: str = ""
    incarnation: int = 0
    is_pending: bool = False
    """Its daemon is in the group but has not joined fully (or came back and is still joining)."""
    is_left_banned: bool = False
    """Its join was refused: it must not be used before it was fenced."""
    file_order: int = 0
    """Its place in the file it was read from, so that a file is read as its maker did; else 0."""
    shutdown_locks: tuple[tuple[ResourceId, int], ...] = ()
    """Resources kept for this node while it is shut down cleanly, with since when."""
    cib_id: str = ""
    """The node's id as the CIB has it, where that is not a number."""
    attributes: tuple[tuple[str, str], ...] = ()
    """Transient attributes, sorted by name: `shutdown`, `fail-count-*`, `last-failure-*`, ..."""
    history: tuple[HistoryEntry, ...] = ()
    reach: Reach | None = None
    """Of a remote or guest node of a running cluster; a file does not say it."""
    activations: tuple[Activation, ...] = ()
    """What may be active here, whatever the history says. Only a running cluster knows them."""
    is_unheard: bool = False
    """Its Corosync runs, and its daemon has not yet reported what is active there."""
    stranded: tuple[Activation, ...] = ()
    """What may be active on another machine, which had this node's name before."""
    is_restarting: bool = False
    """Its daemon restarts as it has announced, and is not overdue. Meanwhile it is silent."""

    @property
    def is_silent(self) -> bool:
        """Say whether a member's daemon does not answer, while its Corosync does."""
        return self.kind is NodeKind.MEMBER and self.in_maintenance

    @property
    def is_unresponsive(self) -> bool:
        """Say whether it is silent, and that is a fault."""
        return self.is_silent and not self.is_restarting

    @property
    def has_joined(self) -> bool:
        """Say whether its daemon takes part. A silent node counts as online, and has not joined."""
        return self.is_online and not (self.is_pending or self.is_silent)


class TicketStatus(Struct, frozen=True, gc=False, kw_only=True):
    """One ticket: `attributes` are all others than these, sorted."""

    ticket: str
    is_granted: bool = False
    is_standby: bool = False
    last_granted_ms: int = 0
    attributes: tuple[tuple[str, str], ...] = ()


WATCHDOG = "watchdog"
"""The device of a fencing that the target's own watchdog did."""


ADMINISTRATOR = "a human"
"""The executor of a confirmation, as Pacemaker's tools print it."""


class FencingRecord(Struct, frozen=True, gc=False, kw_only=True):
    """One fencing that was wanted: `device` is what did it.

    `state` is pending, done, failed, or cancelled: the target came back before a command was sent.
    """

    target: NodeName
    action: str
    executor: str
    origin: str
    client: str
    state: str
    device: str = ""
    completed_ms: int = 0
    exit_reason: str = ""

    @property
    def delegate(self) -> str:
        """Who did it: the target's own watchdog, or the member that asked the devices."""
        return self.device if self.device == WATCHDOG else self.executor or self.device

    @property
    def is_cancelled(self) -> bool:
        """Whether it ended without a command to any device: it neither worked nor failed."""
        return self.state == "cancelled"

    @property
    def is_confirmation(self) -> bool:
        """Say whether an administrator has confirmed that the target is off."""
        return self.executor == ADMINISTRATOR

    @property
    def is_real(self) -> bool:
        """Say whether a device or a watchdog put the target out, and not a person's word."""
        return self.state == "done" and self.action != "on" and bool(self.device)


def last_real_fencings(
    records: Iterable[FencingRecord], known: Mapping[str, int], now_ms: int
) -> dict[str, int]:
    """Return when each node was last really fenced, by the records and by what was known before.

    A known time that is more than a day ahead came from a wrong clock, and is left out.
    """
    found = {node: at_ms for node, at_ms in known.items() if at_ms < now_ms + 86_400_000}
    for record in records:
        if record.is_real:
            found[record.target] = max(record.completed_ms, found.get(record.target, 0))
    return found


class ChangeOrigin(Struct, frozen=True, gc=False, kw_only=True):
    """Who changed the configuration last: `by USER via CLIENT on NODE`."""

    time_ms: int = 0
    user: str = ""
    client: str = ""
    node: str = ""


class Repetition(Struct, frozen=True, gc=False, kw_only=True):
    """An operation that plan after plan begins again, and the commonest `cause` of these plans."""

    resource: str
    task: str
    node: NodeName
    cause: str = ""

    def describe(self) -> str:
        """Return one sentence for the log, the status and alerts."""
        why = f", because {self.cause}" if self.cause else ""
        return (
            f"{self.resource} makes no progress: its {self.task} on {self.node} is scheduled again"
            f" and again{why}"
        )


class EngineOutage(Struct, frozen=True, gc=False, kw_only=True):
    """Corosync is down on the node that was asked. Without the other fields, it has not crashed."""

    since_ms: int = 0
    restart_ms: int = 0
    """When the daemon starts it again."""
    why_left_down: str = ""
    """Why the daemon does not, although it has crashed."""
    is_over: bool = False
    """It has just started again, and cannot have quorum yet."""


class ClusterStatus(Struct, frozen=True, gc=False, kw_only=True):
    """The whole status at one position of the log.

    `now_ms` is the cluster's time. `coordinator` is empty where no view is established. `nodes` are
    sorted by name and include remote and guest nodes of which anything is known. `awaited` are the
    nodes without whose copies of the configuration nothing goes on here, `behind` those whose disks
    may lack some of it.
    """

    now_ms: int
    is_quorate: bool
    coordinator: str = ""
    local_node: str = ""
    nodes: tuple[NodeStatus, ...] = ()
    tickets: tuple[TicketStatus, ...] = ()
    fencing: tuple[FencingRecord, ...] = ()
    last_change: ChangeOrigin = ChangeOrigin()
    cluster_name: str = ""
    stack: str = "corosync"
    has_watchdog_fencing: bool = False
    """Nodes are fenced by their own watchdogs: what the scheduler counts as a way to fence."""
    pausable: tuple[NodeName, ...] = ()
    """The nodes that are not known to be bare metal. Only a running cluster names any."""
    is_losing_quorum: bool = False
    """There is quorum only until the members that are shutting down have left."""
    is_quorum_exclusive: bool = False
    """Corosync is known to give quorum to one partition at most, which `two_node` does not."""
    is_pair: bool = False
    """There are two nodes, and either may run the stateless services without quorum."""
    dc_version: str = ""
    feature_set: str = ""
    awaited: tuple[NodeName, ...] = ()
    behind: tuple[NodeName, ...] = ()
    disarmed: tuple[NodeName, ...] = ()
    """The nodes whose watchdog and sbd do not count as fencing."""
    is_engine_blocked: bool = False
    """Corosync lives on this node and takes no messages: the cluster can decide nothing."""
    is_engine_hung: bool = False
    """It does not even answer, so the members and the quorum in this status are out of date."""
    engine_outage: EngineOutage | None = None
    refusals: tuple[Refusal, ...] = ()
    """What the interlock has refused, until a cleanup of the resource."""
    repetitions: tuple[Repetition, ...] = ()
    """Operations that the plans repeat without progress."""
    unnotified: tuple[NotifiedOperation, ...] = ()
    """Begun operations whose post-notifications were not sent. Only the scheduler gets them."""
    checks: tuple[CheckResult, ...] = ()
    """The members' results of end-to-end checks. No plan depends on them."""
    readiness: tuple[Readiness, ...] = ()
    """Whether the members could run the services. No plan depends on it."""
    decisions: tuple[Decision, ...] = ()
    """Why services stay or move. Plans depend only on the marks that come with them."""
    databases: tuple[DatabaseReport, ...] = ()
    """What the agents of databases have observed. No plan depends on it."""
    reports: tuple[NodeReport, ...] = ()
    """What the members found on their own hosts. Only for commands: no plan depends on it."""
