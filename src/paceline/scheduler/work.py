"""The working data of one run: nodes, resources, actions and the ties between actions.

Everything here is mutable and lives for one `schedule` only; what leaves the scheduler is a value.
Phases fill and change it in the order that `scheduler/__init__` lists.
"""

from collections.abc import Iterator, Sequence
from enum import Enum, IntEnum
from typing import Final, NamedTuple, Protocol

from msgspec import Struct

from paceline.cib.rule_evaluation import Moment
from paceline.model.configuration import (
    AttributeSet,
    ConfiguredResource,
    Operation,
)
from paceline.model.identifiers import NodeName, ResourceId
from paceline.model.plan import Agent, Finding, NotifiedOperation
from paceline.model.service.services import TIMER_PREFIX
from paceline.model.snapshot import Snapshot
from paceline.model.status import HistoryEntry, NodeStatus, Reach
from paceline.model.values.scores import INFINITY, MINUS_INFINITY, add_scores
from paceline.scheduler.constraint_index import ConstraintIndex
from paceline.scheduler.options import Options
from paceline.scheduler.reasons import Marks, Reasons


class Role(IntEnum):
    """What a resource is on a node; the order is that of how much it does."""

    UNKNOWN = 0
    STOPPED = 1
    STARTED = 2
    UNPROMOTED = 3
    PROMOTED = 4


ROLE_NAMES = {
    Role.UNKNOWN: "Unknown",
    Role.STOPPED: "Stopped",
    Role.STARTED: "Started",
    Role.UNPROMOTED: "Unpromoted",
    Role.PROMOTED: "Promoted",
}
_ROLES_BY_WORD = {
    "stopped": Role.STOPPED,
    "started": Role.STARTED,
    "unpromoted": Role.UNPROMOTED,
    "slave": Role.UNPROMOTED,
    "promoted": Role.PROMOTED,
    "master": Role.PROMOTED,
}


def role_of_word(word: str | None) -> Role:
    """Return the role that a configuration's word names, UNKNOWN where it names none."""
    return _ROLES_BY_WORD.get((word or "").lower(), Role.UNKNOWN)


class OnFail(IntEnum):
    """What follows a failure; the more severe of several wins."""

    IGNORE = 0
    DEMOTE = 1
    RESTART = 2
    BAN = 3
    BLOCK = 4
    STOP = 5
    STANDBY = 6
    FENCE = 7
    RESTART_CONTAINER = 8
    RESET_REMOTE = 9


class Kind(IntEnum):
    """The four shapes of resource."""

    PRIMITIVE = 0
    GROUP = 1
    CLONE = 2
    BUNDLE = 3


class Node:
    """A node during scheduling. `index` is its place in the natural order of names."""

    __slots__ = (
        "assigned_count", "attributes", "base_score", "bundle", "cib_id", "fence_reason",
        "free", "has_status", "health", "in_maintenance", "index", "is_dc",
        "is_down",
        "is_expected", "is_online", "is_pending", "is_remote_fenced", "is_removed",
        "is_shutting_down", "is_standby", "is_standby_by_failure", "is_unclean", "is_unseen",
        "kind", "name", "remote_needs_reset", "remote_resource", "running", "status",
    )  # fmt: skip

    def __init__(self, name: NodeName, cib_id: str, kind: str) -> None:
        """Make a node of which nothing is known yet."""
        self.name = name
        self.cib_id = cib_id
        self.kind = kind
        self.index = 0
        self.base_score = 0
        self.attributes: dict[str, str] = {}
        self.free: dict[str, int] = {}
        self.status: NodeStatus | None = None
        self.has_status = False
        self.is_online = False
        self.is_unclean = False
        self.is_unseen = True
        self.is_pending = False
        self.is_standby = False
        self.is_standby_by_failure = False
        self.is_shutting_down = False
        self.in_maintenance = False
        self.is_expected = False
        self.is_dc = False
        self.is_remote_fenced = False
        self.is_down = False
        """A remote node that is known to run nothing: nobody waits for it, or fences it."""
        self.is_removed = False
        """It is known from the history alone: nothing is placed here."""
        self.remote_needs_reset = False
        self.remote_resource: Resource | None = None
        self.health = 0
        self.assigned_count = 0
        self.running: list[Resource] = []
        self.fence_reason = ""
        self.bundle: Resource | None = None

    def __repr__(self) -> str:
        """Name it, for debugging."""
        return f"<{self.name}>"

    @property
    def is_remote(self) -> bool:
        """Say whether it is a remote or a guest node."""
        return self.kind != "member"

    @property
    def is_guest(self) -> bool:
        """Say whether it lives inside a resource."""
        return self.remote_resource is not None and self.remote_resource.container is not None

    @property
    def host(self) -> "Node":
        """The node that a bundle's container, if this is one, is placed on; else itself."""
        if self.bundle is None or self.remote_resource is None:
            return self
        container = self.remote_resource.container
        if container is None:
            return self
        return container.assigned or (container.running_on or [self])[0]

    @property
    def reach(self) -> Reach | None:
        """What a running cluster knows of a remote or guest node."""
        return self.status.reach if self.status is not None else None

    def can_run(self) -> bool:
        """Say whether resources may be placed here at all.

        A remote or guest node will be up if its connection will run, whatever it is now.
        """
        if (
            self.is_shutting_down
            or (self.is_unclean and not self.is_guest)
            or self.is_standby
            or self.is_pending
            or self.in_maintenance
            or self.is_down
        ):
            return False
        connection = self.remote_resource
        if connection is None or connection.is_provisional:
            return self.is_online
        container = connection.container
        if (container is not None and container.assigned is None) and (
            self.bundle is None and not container.is_provisional
        ):
            return False
        # What is inside a bundle's container keeps its place: the lost start is what stops it.
        return connection.assigned is not None or (self.bundle is not None and self.is_online)


class Colocation:
    """A wish that `dependent` be where `primary` is (or not, if the score is negative)."""

    __slots__ = (
        "dependent", "dependent_role", "id", "influence", "node_attribute", "primary",
        "primary_role", "score",
    )  # fmt: skip

    def __init__(
        self,
        id: str,
        score: int,
        dependent: "Resource",
        primary: "Resource",
        *,
        dependent_role: Role = Role.UNKNOWN,
        primary_role: Role = Role.UNKNOWN,
        node_attribute: str = "",
        influence: bool | None = None,
    ) -> None:
        """Make one; `influence` None means that the dependent's `critical` decides."""
        self.id = id
        self.score = score
        self.dependent = dependent
        self.primary = primary
        self.dependent_role = dependent_role
        self.primary_role = primary_role
        self.node_attribute = node_attribute or "#uname"
        self.influence = influence

    @property
    def is_mandatory(self) -> bool:
        """Say whether it may never be broken."""
        return self.score >= INFINITY or self.score <= MINUS_INFINITY


class Location:
    """A location constraint after its rules were looked at: scores by node."""

    __slots__ = ("discovery", "id", "role", "scores", "source")

    def __init__(
        self, id: str, scores: dict[str, int], role: Role = Role.UNKNOWN, discovery: str = ""
    ) -> None:
        """Make one; `role` UNKNOWN means any role."""
        self.id = id
        self.scores = scores
        self.role = role
        self.discovery = discovery
        self.source = id


class ResourceAsConfigured:
    """What a resource is by the configuration; `resources` and the phases of wishes fill it."""

    __slots__ = (
        "agent", "agent_id", "allow_migrate", "bundle", "children", "clone_max", "clone_min",
        "clone_node_max", "configured", "container", "critical", "discovery", "exclusive_discovery",
        "extra_meta", "failure_timeout_ms", "fillers", "has_clone_max", "id", "in_maintenance",
        "instance_number", "is_fence_device", "is_interleaved", "is_managed", "is_notified",
        "is_ordered", "is_promotable", "is_remote_connection", "is_stateless", "is_unique", "kind",
        "known_this_with", "known_with_this", "location_list", "meta", "migration_threshold",
        "multiple_active", "operations", "parameter_sets", "parent", "priority", "promoted_max",
        "promoted_node_max", "provides_unfencing", "remote_node", "replica", "replicas", "requires",
        "stages", "stateless_address", "stickiness", "target_role_word", "this_with", "tickets",
        "utilization", "with_this",
    )  # fmt: skip

    def __init__(self, id: ResourceId, kind: Kind) -> None:
        """Make a resource of which only the name and the shape are known."""
        self.id = id
        self.kind = kind
        self.agent_id = id
        self.agent: Agent | None = None
        self.configured: ConfiguredResource | None = None
        self.parent: Resource | None = None
        self.children: list[Resource] = []
        self.stages: Sequence[list[Resource]] = ()
        """Of an ordered group: the members that start together, in order. `ordering` sets it."""
        self.instance_number = -1
        self.meta: dict[str, str] = {}
        self.parameter_sets: tuple[AttributeSet, ...] = ()
        self.operations: tuple[Operation, ...] = ()
        self.utilization: dict[str, int] = {}
        self.priority = 0
        self.stickiness = 0
        self.migration_threshold = INFINITY
        self.failure_timeout_ms = 0
        self.multiple_active = "stop_start"
        self.requires = "fencing"
        self.is_stateless = False
        self.stateless_address = ""
        self.target_role_word = ""
        self.is_managed = True
        self.in_maintenance = False
        self.critical = True
        self.allow_migrate = False
        self.is_fence_device = False
        self.is_unique = True
        self.is_notified = False
        self.is_promotable = False
        self.is_ordered = False
        self.is_interleaved = False
        self.clone_max = 0
        self.has_clone_max = False
        """`clone-max` is configured, and is not just the number of nodes."""
        self.clone_node_max = 1
        self.clone_min = 0
        self.promoted_max = 0
        self.promoted_node_max = 0
        self.discovery: dict[str, str] = {}
        self.exclusive_discovery = False
        self.location_list: list[Location] = []
        self.this_with: list[Colocation] = []
        self.with_this: list[Colocation] = []
        self.known_this_with: list[Colocation] | None = None
        self.known_with_this: list[Colocation] | None = None
        self.tickets: list[tuple[str, str, Role]] = []
        self.container: Resource | None = None
        self.fillers: list[Resource] = []
        self.remote_node: Node | None = None
        self.is_remote_connection = False
        self.bundle: Resource | None = None
        self.replica = -1
        self.replicas: list[Replica] = []
        self.provides_unfencing = False
        self.extra_meta: dict[str, str] = {}

    @property
    def is_timer(self) -> bool:
        """Whether it runs a service's timer. Its group counts as started without it."""
        return self.agent is not None and self.agent.agent_type.startswith(TIMER_PREFIX)


class ResourceAsItIs(ResourceAsConfigured):
    """And what is so now: where it runs, in which role, what failed; `history` fills it."""

    __slots__ = (
        "dangling_on", "dead_on", "failed", "failed_demotions", "failed_nodes", "failed_promotions",
        "failure_ignored", "failures", "history", "in_flight",
        "is_removed", "is_removed_filler", "known_on", "lock_ms",
        "lock_node", "must_restart", "on_fail", "partial_source", "partial_target", "pending_node",
        "pending_task", "promotion_failed", "role", "role_on", "running_on", "start_pending",
        "stop_failed", "wants_stop",
    )  # fmt: skip

    def __init__(self, id: ResourceId, kind: Kind) -> None:
        """Make a resource that nobody has heard of running anywhere."""
        super().__init__(id, kind)
        self.is_removed = False
        self.is_removed_filler = False
        self.running_on: list[Node] = []
        self.dangling_on: list[Node] = []
        self.dead_on: set[str] = set()
        """The nodes where a monitor found it not running. It counts as active until its stop."""
        self.role_on: dict[str, Role] = {}
        self.known_on: dict[str, Node] = {}
        self.role = Role.STOPPED
        self.failed = False
        self.must_restart = False
        """What fills it failed: it is well itself, but is to begin anew."""
        self.failure_ignored = False
        self.failures: list[tuple[Resource, Node, HistoryEntry, bool]] = []
        """Its own of `Work.failed_entries`."""
        self.failed_nodes: dict[str, OnFail] = {}
        self.stop_failed = False
        self.promotion_failed = False
        """Its promotion failed: until it was restarted another instance is to be promoted."""
        self.failed_promotions: set[str] = set()
        """The nodes where a promotion failed, until that is cleared or expires."""
        self.failed_demotions: set[str] = set()
        """The nodes where its demotion failed: it may be promoted there until it is stopped."""
        self.in_flight: dict[str, str] = {}
        """By node: the task of the operation that is under way where it is active, or dangles."""
        self.start_pending = False
        self.pending_task = ""
        self.pending_node: Node | None = None
        self.partial_source: Node | None = None
        self.partial_target: Node | None = None
        self.history: dict[str, list[HistoryEntry]] = {}
        self.lock_node: Node | None = None
        self.lock_ms = 0
        self.on_fail = OnFail.IGNORE
        self.wants_stop = False


class Resource(ResourceAsItIs):
    """A resource during scheduling: a primitive, or a collective with children.

    Also what was decided: where it goes, as what, and by which actions.
    """

    __slots__ = (
        "action_index", "actions", "assigned", "base_role", "blocked", "changed_on",
        "clone", "clone_counts", "is_allocating", "is_frozen", "is_merging", "is_provisional",
        "next_role", "placing_order", "reload_on", "scores", "sort_index",
    )  # fmt: skip

    def __init__(self, id: ResourceId, kind: Kind, parent: "Resource | None" = None) -> None:
        """Make a resource of which nothing is decided."""
        super().__init__(id, kind)
        self.parent = parent
        self.clone: Resource | None = self if kind is Kind.CLONE else parent and parent.clone
        """The clone that it is, or is an instance of, directly or inside a group."""
        self.blocked = False
        self.is_frozen = False
        self.scores: dict[str, int] = {}
        self.next_role = Role.UNKNOWN
        self.base_role = Role.UNKNOWN
        self.assigned: Node | None = None
        self.is_provisional = True
        self.is_allocating = False
        self.is_merging = False
        self.actions: list[Action] = []
        self.action_index: dict[tuple[str, int, str], Action] = {}
        self.changed_on: Node | None = None
        """Where it was started with other parameters, and must restart for that."""
        self.reload_on: Node | None = None
        self.clone_counts: dict[str, int] = {}
        self.placing_order: list[Resource] = []
        """A clone's instances in the order in which they were placed."""
        self.sort_index = 0

    def __repr__(self) -> str:
        """Name it, for debugging."""
        return f"<{self.id}>"

    @property
    def top(self) -> "Resource":
        """The outermost resource that holds it (a bundle counts)."""
        rsc = self
        while rsc.parent is not None:
            rsc = rsc.parent
        return rsc

    @property
    def current_node(self) -> "Node | None":
        """Where it is now. Of several the first; a clean one, if it need not wait for fencing."""
        nodes = self.running_on
        if len(nodes) > 1 and self.requires in ("nothing", "quorum"):
            return next(
                (each for each in nodes if each.is_online and not each.is_unclean), nodes[0]
            )
        return nodes[0] if nodes else None

    @property
    def is_bundle_container(self) -> bool:
        """Say whether it is the container of a bundle's replica."""
        bundle = self.bundle
        return bundle is not None and any(each.container is self for each in bundle.replicas)

    @property
    def is_instance(self) -> bool:
        """Say whether it is directly below a clone."""
        return self.parent is not None and self.parent.kind is Kind.CLONE

    def primitives(self) -> "list[Resource]":
        """Return all primitives in it, itself included."""
        if self.kind is Kind.PRIMITIVE:
            return [self]
        found: list[Resource] = []
        for child in self.children:
            found += child.primitives()
        return found

    def walk(self) -> "list[Resource]":
        """Return it and everything below it."""
        found = [self]
        for child in self.children:
            found += child.walk()
        return found

    def is_active(self) -> bool:
        """Say whether any part of it runs anywhere."""
        if self.children:
            return any(child.is_active() for child in self.children)
        return bool(self.running_on)

    def active_nodes(self) -> "list[Node]":
        """Return where it, or any part of it, runs now, in order of finding."""
        if not self.children:
            return self.running_on
        seen: dict[str, Node] = {}
        for child in self.children:
            for node in child.active_nodes():
                seen.setdefault(node.name, node)
        return list(seen.values())

    def score_on(self, name: str) -> int:
        """Return its score on a node; minus INFINITY where it is not known at all."""
        return self.scores.get(name, MINUS_INFINITY)

    def may_be_demoted_on(self, node: "Node") -> bool:
        """Say whether its demotion there was interrupted. It still counts as promoted."""
        records = node.status.activations if node.status is not None else ()
        return any((x.resource, x.interrupted) == (self.agent_id, "demote") for x in records)

    def find_action(
        self, task: str, node: "Node | None" = None, interval_ms: int = 0
    ) -> "Action | None":
        """Return an action of it that exists already."""
        return self.action_index.get((task, interval_ms, node.name if node else ""))

    def actions_of(self, task: str, interval_ms: int = 0) -> "list[Action]":
        """Return its actions with that name on any node."""
        return [a for a in self.actions if a.task == task and a.interval_ms == interval_ms]


class Tie:
    """What an ordering between two actions means, beyond that they go in that order.

    Plain integers to be or-ed, not an IntFlag: they are tested millions of times.
    """

    ORDER: Final = 1
    """Only if both happen anyway."""
    FIRST_REQUIRES_THEN: Final = 2
    THEN_REQUIRES_FIRST: Final = 4
    THEN_REQUIRES_FIRST_IF_PROMOTED: Final = 8
    BLOCKS: Final = 16
    """`then` cannot happen if `first` cannot."""
    RESTART: Final = 32
    """`first` is the stop within a restart and `then` the start; likewise demote and promote."""
    SAME_NODE: Final = 64
    SAME_NODE_IF_REQUIRED: Final = 128
    """Only where `first` is required, and on the same node."""
    IF_NO_LOOP: Final = 256
    """Only where `first` does not wait for `then` (two migrations that want each other's room)."""
    IF_FIRST_UNMIGRATABLE: Final = 512
    SERIALIZE: Final = 2048
    STUCK_BLOCKS: Final = 1024
    """A required `then` cannot happen if `first` is a required stop or demote that cannot."""
    ASYMMETRIC: Final = 4096
    """`then` may only be done if `first` is done in this same plan or was already."""
    MIN_RUNNABLE: Final = 8192
    """Enough of several `first` must be possible."""
    PROBE: Final = 65536
    """A probe that only matters if what it waits for is not active yet."""
    MANDATORY: Final = (
        FIRST_REQUIRES_THEN | THEN_REQUIRES_FIRST | BLOCKS | STUCK_BLOCKS | ASYMMETRIC
    )
    """A mask: the tie of a mandatory order has at least one of these."""


class Action:
    """One thing that could be done. It enters the plan if it is required and possible."""

    __slots__ = (
        "after", "always_in_graph", "before", "cancels", "children", "confirms",
        "facts", "fence_delay_ms", "in_graph", "interval_ms", "is_dangle", "is_extra",
        "is_migratable", "is_migrating", "is_optional", "is_pseudo", "is_queued",
        "is_repeated", "is_runnable", "is_summary", "kind", "migrate_source",
        "migrate_target", "min_first", "needs_all", "node", "notify", "notify_meta", "number",
        "parents", "priority", "reason", "resource", "target_rc", "task",
    )  # fmt: skip

    def __init__(
        self, task: str, resource: Resource | None, node: Node | None, interval_ms: int, kind: str
    ) -> None:
        """Make an action that is optional and possible."""
        self.task = task
        self.resource = resource
        self.node = node
        self.interval_ms = interval_ms
        self.kind = kind
        self.number = 0
        self.is_optional = True
        self.is_runnable = True
        self.is_pseudo = False
        self.is_migratable = False
        self.is_queued = False
        self.is_summary = False
        self.always_in_graph = False
        self.is_repeated = False
        """It is under way already and only goes on."""
        self.is_dangle = False
        self.is_extra = False
        self.is_migrating = False
        self.children: list[Action] = []
        self.parents: list[Action] = []
        self.needs_all = False
        self.after: list[tuple[Action, int]] = []
        self.before: list[tuple[Action, int]] = []
        self.min_first = 0
        self.target_rc: int | None = None
        self.notify = ""
        self.notify_meta: dict[str, str] = {}
        self.confirms: tuple[NotifiedOperation, ...] = ()
        self.cancels = ""
        self.migrate_source: Node | None = None
        self.migrate_target: Node | None = None
        self.reason = ""
        self.facts: tuple[tuple[str, str], ...] = ()
        self.fence_delay_ms = 0
        self.priority = 0
        self.in_graph = False

    def __repr__(self) -> str:
        """Name it, for debugging."""
        where = self.node.name if self.node else "-"
        who = self.resource.id if self.resource else ""
        marks = (
            ("o" if self.is_optional else "R")
            + ("" if self.is_runnable else "!")
            + ("p" if self.is_pseudo else "")
        )
        return f"<{who}_{self.task}_{self.interval_ms}@{where} {marks}>"

    @property
    def will_run(self) -> bool:
        """Say whether it is required and possible. Not for the helper step of a collective."""
        return not self.is_optional and self.is_runnable

    def require(self, reason: str) -> bool:
        """Make it required; say whether that is news."""
        if not self.is_optional:
            return False
        self.is_optional = False
        if not self.reason:
            self.reason = reason
        return True

    def block(self, reason: str) -> bool:
        """Make it impossible; say whether that is news."""
        if not self.is_runnable:
            return False
        self.is_runnable = False
        self.reason = reason
        return True


class Lack(Enum):
    """Why a node could not serve an address's clients yet."""

    NETWORK = "network"
    SERVER = "server"


class Followers(NamedTuple):
    """Adjacent members of a group that are heard together (`long_groups`)."""

    wishes: dict[str, int]
    """The sum of their scores, for each node that none of them is banned from."""
    rest: Colocation
    """The colocation of the next member with the last of them."""


class WorkingAddress(NamedTuple):
    """An address that serves clients at `holder`, and what other nodes lack to do the same."""

    holder: Node
    lacks: dict[Node, Lack]
    server: Resource | None
    """The clone of a warm service."""
    awaited: Node | None = None
    """The node that it would have gone to, if that lacked nothing."""
    is_held: bool = False
    """It has to leave, and its stop waits for the next server."""


class Work:
    """One run of the scheduler: its input and everything it has made so far."""

    def __init__(self, snapshot: Snapshot, options: Options, moment: Moment) -> None:
        """Begin with nothing but the input."""
        self.snapshot = snapshot
        self.options = options
        self.moment = moment
        self.constraints = ConstraintIndex(snapshot.configuration.constraints)
        self.nodes: list[Node] = []
        self.node_by_name: dict[str, Node] = {}
        self.resources: list[Resource] = []
        self.by_id: dict[str, Resource] = {}
        self.colocations: list[Colocation] = []
        self.actions: list[Action] = []
        self.fences: dict[str, Action] = {}
        self.orders: list[tuple[Resource, str, Resource, str]] = []
        """What each order constraint says: first resource, its task, then resource, its task."""
        self.findings: list[Finding] = []
        self.failed_entries: list[tuple[Resource, Node, HistoryEntry, bool]] = []
        self.degraded_entries: list[tuple[Resource, Node, HistoryEntry]] = []
        self.has_quorum = snapshot.status.is_quorate
        self.is_live = any(node.boot_id for node in snapshot.status.nodes)
        """The status is that of a running cluster. A file has no boot ids."""
        self.has_fence_device = False
        self.has_unfencing = False
        self.dc: Node | None = None
        self.tickets: dict[str, tuple[bool, bool]] = {}
        self.narrowed: dict[Resource, list[Node]] = {}
        """The only nodes that can run a resource, where that saves work (`narrowing`)."""
        self.choices: list[tuple[str, dict[str, int]]] = []
        """For each choice of a node, also a tentative one: the resource and its scores then."""
        self.promotion_log: list[tuple[str, str, int]] = []
        self.reasons: Reasons | None = None
        self.is_blocked = False
        self.is_unsettled = False
        """Carrying this placement out will lead to another one."""
        self.working_addresses: dict[Resource, WorkingAddress] = {}
        """By the first primitive of each service, which chooses the node for all."""
        self.followers: dict[Resource, Followers] = {}
        """By the first of those members, while their group is placed."""
        self.to_forget: list[Resource] = []
        """Removed resources whose history goes with a later plan, once they were stopped."""
        self.retries: dict[tuple[str, str], int] = {}
        """When the ban of a service's part is lifted, by its name for the agent and the node."""
        self.anon_ids: dict[str, Resource] = {}

    @property
    def score_log(self) -> dict[tuple[str, str], list[int]]:
        """The scores of all choices, by resource and node. It is built on each use."""
        log: dict[tuple[str, str], list[int]] = {}
        for rsc, scores in self.choices:
            for node, score in scores.items():
                log.setdefault((rsc, node), []).append(score)
        return log

    def note(self, severity: str, code: str, message: str, rsc: str = "", node: str = "") -> None:
        """Report something about the configuration or the state."""
        self.findings.append(
            Finding(
                severity=severity,
                code=code,
                message=message,
                resource=ResourceId(rsc),
                node=NodeName(node),
            )
        )

    def score(self, rsc: Resource, node: str, score: int, code: str, source: str) -> None:
        """Add to a score, keeping the reason if reasons are wanted."""
        total = add_scores(rsc.scores.get(node, 0), score)
        rsc.scores[node] = total
        if self.reasons is not None:
            self.reasons.add(rsc.id, node, code, source, score, total)

    def explain_score(self, rsc: Resource, node: str, score: int, code: str, source: str) -> None:
        """Keep the reason of a score that was changed already, if reasons are wanted."""
        if self.reasons is not None:
            self.reasons.add(rsc.id, node, code, source, score, rsc.scores.get(node, 0))

    def keep_scores(self, rsc: Resource) -> tuple[dict[str, int], Marks]:
        """Return the scores as they are, for `take_scores_back`."""
        marks = self.reasons.marks(rsc.id, rsc.scores) if self.reasons is not None else {}
        return dict(rsc.scores), marks

    def take_scores_back(self, rsc: Resource, kept: tuple[dict[str, int], Marks]) -> None:
        """Undo what was only tried: the scores, and the reasons noted since they were kept."""
        rsc.scores = kept[0]
        if self.reasons is not None:
            self.reasons.forget_since(rsc.id, kept[1])

    def walk(self) -> Iterator[Resource]:
        """Give every resource, each collective before what is in it."""
        for rsc in self.resources:
            if rsc.children:
                yield from rsc.walk()
            else:
                yield rsc

    def primitives(self) -> Iterator[Resource]:
        """Give every primitive, in the order of the configuration."""
        primitive = Kind.PRIMITIVE
        for rsc in self.resources:
            if rsc.kind is primitive:
                yield rsc
            else:
                yield from rsc.primitives()

    def discard(self) -> None:
        """Cut the references that go in circles, so that the memory is freed at once.

        The garbage collector would take several times as long. The work is of no use afterwards.
        """
        for action in self.actions:
            action.resource = None
            action.before.clear()
            action.after.clear()
            action.children.clear()
        for colocation in self.colocations:
            del colocation.dependent, colocation.primary
        for node in self.nodes:
            node.remote_resource = node.bundle = None
            node.running.clear()
        for rsc in self.walk():
            rsc.parent = rsc.clone = rsc.container = rsc.bundle = None
            rsc.failures.clear()


class Place(Protocol):
    """Gives a resource of any kind its node: `placement.place`.

    Who places a part of something gets it from there, for the other parts and for what they must
    be with.
    """

    def __call__(
        self, work: Work, rsc: Resource, prefer: Node | None = None, *, is_tentative: bool = False
    ) -> Node | None:
        """Place it and return its node, None where it gets none."""
        ...


class Replica(Struct):
    """One replica; address, connection, instance and node are None where it has none."""

    number: int
    container: Resource
    address: Resource | None
    connection: Resource | None
    instance: Resource | None
    node: Node | None
