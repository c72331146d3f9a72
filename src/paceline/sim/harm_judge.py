"""Rules N1 to N4: nothing healthy is stopped or demoted, and no node is fenced, without a reason.

Nor is a failure forgotten without one (N3): the cluster's decisions about it would go with it.

Reasons come from the world: the injected faults, the administrators' requests, what the agents
really did, and the state of the machines. What a daemon says about its motives is never read.
Trouble of the cluster manager itself is no reason (`HARMLESS`).

A reason may take effect late, for example when a fence device works again. So it lasts until the
cluster has come to rest (`Rest`). From then on, the next stop or fencing needs a new reason.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from enum import Enum, auto
from functools import cached_property

from msgspec.structs import replace

from paceline.cib.parse.attributes import duration_ms_or, number_or
from paceline.model.identifiers import NodeName, OperationId, base_name
from paceline.model.operation import OperationResult
from paceline.model.plan import ActionKind, Plan, PlannedAction
from paceline.model.status import NodeStatus, Reach
from paceline.replica.effects import Effect, ExecuteFence
from paceline.replica.events import EngineLost, Event, OperationFinished, Submitted
from paceline.replica.requests import ClearHistory, FenceNode, SetAttributes
from paceline.sim.clock import MS, Clock
from paceline.sim.copy_judge import FENCE_DEVICE
from paceline.sim.daemon import Daemon
from paceline.sim.engine import SimulatedEngine
from paceline.sim.faults import REMOTE_KINDS, Fault
from paceline.sim.machine import SCORE_REQUEST, WALL_BASE_MS, Machine
from paceline.sim.planner import Planner
from paceline.sim.remotes import RemoteMachine
from paceline.sim.rulebook import Rulebook
from paceline.sim.services import Copy, Services
from paceline.sim.terms import TermsLedger

HARMLESS = frozenset({
    "kill-daemon", "kill-daemons", "stagger", "release", "run-full", "disk-slow", "disk-full",
    "slow-plan", "late-result", "race", "reform", "device", "slow-stop", "interrupt",
})  # fmt: skip
"""These faults are no reason. A daemon that stays away beyond its grace time is one."""
SEEN_BY_EFFECT = frozenset({
    "agent", "role-agent", "remote-agent", "crash", "power-all", "shutdown", "cold-start", "clock",
    "wrong-clock", "ticket", "commands", "add-node", "remove-node", "service-dies", "unplug",
})  # fmt: skip
"""These count by what comes of them: a failed operation, a machine that is down, a request."""
CLEAN = frozenset({"shutdown", "cold-start", "slow-stop", "commands"})
"""After nothing but these, no node may be reset in the middle of a stop."""
OF_ONE_NODE = frozenset({
    "kill-corosync", "stop-corosync", "freeze", "freeze-daemon", "try-again", "try-again-long",
    "disk-altered", "disk-old", "disk-gone", "pause",
})  # fmt: skip
"""These are a reason to fence their own node. Any other fault, such as a partition, is for all."""

FAILURE_PREFIXES = ("fail-count-", "last-failure-")
LOOK_MS = 500
QUIET_MS = 2_000
"""No rest begins sooner after a reason: a node announces its watchdog a second after it joins."""
NOTICED_MS = 4_000
"""After a fault has ended, Corosync may take this long to report it."""
GRACE_MS = 25_000
"""A daemon has 30 s to return, less what it takes to agree on a view with it."""
JOINING_MS = 1_500
"""A daemon that has just started counts as away for this long."""
WATCHDOG_MARGIN_MS = 1_500
"""A watchdog's grace time is its timeout, less what the new daemon needs to feed it."""


class State(Enum):
    """What a cluster node is, seen from outside."""

    UP = auto()
    """Corosync runs, and so does the daemon unless it is being restarted."""
    LEFT = auto()
    """It was stopped cleanly."""
    LOST = auto()
    """It has no power or no Corosync, without a clean stop, or it is frozen."""


@dataclass(frozen=True, kw_only=True)
class Rest:
    """A moment at which no fault was in force, and all daemons were idle in one quorate group."""

    at_us: int
    nodes: frozenset[NodeName]
    """The nodes that were up."""
    attributes: frozenset[tuple[NodeName, str, str]]
    running: frozenset[tuple[str, NodeName, bool]]
    failures: frozenset[tuple[NodeName, str, str]]
    """The failures on record of the nodes that were up, and their fail counts."""
    expired: frozenset[tuple[NodeName, str]]
    """The fail counts that had outlived their `failure-timeout`. They may go at any time."""
    unnoticed: frozenset[NodeName]
    """The remote nodes that still counted as held, although their connection had broken."""
    compute_plan: Callable[[], Plan]

    @cached_property
    def _plan(self) -> Plan:
        return self.compute_plan()

    def holds_until(self, wall_ms: int) -> bool:
        """Say whether nothing was left to do, to notice or to expire."""
        placed = {
            (base_name(each.resource), each.node, each.role == "Promoted")
            for each in self._plan.placements
        }
        return self.is_decided_until(wall_ms) and placed == self.running

    def is_decided_until(self, wall_ms: int) -> bool:
        """Say whether nothing was left to do or to expire. A blocked service may be dead."""
        plan = self._plan
        is_done = all(action.kind is ActionKind.PSEUDO for action in plan.actions)
        return is_done and not 0 < plan.recheck_at_ms <= wall_ms + LOOK_MS

    def failures_missing_in(self, later: "Rest") -> list[tuple[NodeName, str, str]]:
        """Return what is gone or changed. A connection that was broken may have failed again."""
        due = tuple(f"{prefix}{name}#" for prefix in FAILURE_PREFIXES for name in self.unnoticed)
        again = {(node, what) for node, what, _ in later.failures if what.startswith(due)}
        excused = again | self.expired
        return sorted(each for each in self.failures - later.failures if each[:2] not in excused)


@dataclass(slots=True)
class _Node:
    state: State = State.UP
    daemon: Daemon | None = None
    started_ms: int = 0
    away_since_ms: int | None = None
    """Since when Corosync has run without a daemon that has joined."""
    peers: set[NodeName] = field(default_factory=set)
    """The nodes whose daemons have had the time to meet this one's."""
    informed: set[NodeName] = field(default_factory=set)
    """After a clean stop: the nodes that know of it, and have been up ever since."""


class HarmJudge:
    """Keeps the reasons, and checks every stop, demotion and fencing against them."""

    def __init__(
        self,
        clock: Clock,
        engine: SimulatedEngine,
        services: Services,
        planner: Planner,
        ledger: TermsLedger,
        machines: list[Machine],
        remotes: Mapping[NodeName, RemoteMachine],
        accuse: Callable[[str, str, str], None],
    ) -> None:
        """Accuse nobody before `begin`; `machines` are the cluster's nodes at any time."""
        self._clock, self._engine, self._services = clock, engine, services
        self._planner, self._ledger = planner, ledger
        self._machines, self._remotes, self._accuse = machines, remotes, accuse
        self._nodes: dict[NodeName, _Node] = {}
        self._remote_boots = 0
        """How often the machines of the remote nodes had booted at the last look."""
        self._rests: list[Rest] = []
        self._monitors: dict[OperationId, int] = {}
        """The last exit status of each recurring operation."""
        self._lost_ms = -NOTICED_MS
        """When a node was last seen lost."""
        self._cut_off_ms = -NOTICED_MS
        """When a daemon was last seen without its Corosync. It has lost all other nodes then."""
        self._plans_at_rest = 0
        self._stop_reason_us = 0
        self._fence_reason_us: dict[NodeName, int] = {}
        """Until when there was a reason to fence each node; it may lie in the future."""
        self._failed_stops: dict[NodeName, int] = {}
        """The boot in which a stop failed. That is a reason until the node boots again."""
        self._refreshed_homes: set[str] = set()
        """The places of upgraded applications that existed when a refresh was requested."""
        self._incomplete_since_ms: int | None = None
        """Since when some daemon has been away all the time."""
        self._starved_us = -1
        """When a watchdog last had a reason to run out, apart from the reasons to fence."""
        self._trouble_us = 0
        """Until when anything went wrong, however harmless. A clean stop is no trouble."""

    def begin(self) -> None:
        """Begin to watch the world."""
        self._services.on_halt = self._saw_halt
        self._services.on_failure = self._saw_failure
        self._services.on_missing_application = self._saw_missing_application
        self._services.on_death = self._note
        self._engine.on_down = self._look
        self._watch()

    def _watch(self) -> None:
        self._look()
        self._look_for_rest()
        self._clock.after_ms(LOOK_MS, self._watch)

    # Reasons.

    def saw_fault(self, fault: Fault) -> None:
        """Note a fault that begins now."""
        if fault.kind not in CLEAN:
            self._note_trouble(fault.lasts_ms + NOTICED_MS)
        if fault.kind in HARMLESS or fault.kind in SEEN_BY_EFFECT:
            return
        lasts_ms = fault.lasts_ms + NOTICED_MS
        if fault.kind in REMOTE_KINDS:
            self._note(lasts_ms=lasts_ms)
        elif fault.kind in OF_ONE_NODE:
            self._note([NodeName(f"node{number}") for number in fault.nodes], lasts_ms)
        else:
            self._note(self._nodes, lasts_ms)

    def _saw_failure(self, action: PlannedAction, node: NodeName) -> None:
        """Note that an agent failed, lied or was killed, through no fault of the cluster."""
        self._note()
        self._note_trouble()
        if action.task == "stop":
            self._failed_stops[node] = next((m.boots for m in self._machines if m.name == node), 0)

    def _saw_missing_application(self, action: PlannedAction, node: NodeName, home: str) -> None:
        """Excuse a wrong `home` if the configuration has it, or no refresh has ended its use."""
        rulebooks = self._ledger.of_action(node, action).rulebooks
        if home not in self._refreshed_homes or any(
            each.parameters_of(action.resource).get("home") != home for each in rulebooks
        ):
            self._saw_failure(action, node)

    def saw_event(self, machine: Machine, event: Event, effects: tuple[Effect, ...]) -> None:
        """Note an administrator's request, and check each request to a fence device."""
        if isinstance(event, Submitted) and not self._repeats_a_score(event):
            request = event.request
            self._note([request.target] if isinstance(request, FenceNode) else ())
            if isinstance(request, ClearHistory) and not request.only_failed:
                self._refreshed_homes.update(self._services.homes.values())
        elif isinstance(event, EngineLost):
            self._note([machine.name])
        elif isinstance(event, OperationFinished) and event.result.entry.interval_ms:
            self._saw_monitor(event.result)
        for effect in effects:
            if isinstance(effect, ExecuteFence) and effect.operation.task in ("off", "reboot"):
                self._check_fencing(effect.operation.target, f"fenced by {machine.name}")

    def _saw_monitor(self, result: OperationResult) -> None:
        """A monitor that answers otherwise than before, even a recovery, may unblock a stop."""
        if self._monitors.setdefault(result.operation_id, result.entry.rc) != result.entry.rc:
            self._monitors[result.operation_id] = result.entry.rc
            self._note()

    def _repeats_a_score(self, event: Submitted) -> bool:
        """Say whether an agent only sets a promotion score again that the cluster already had."""
        request = event.request
        if not isinstance(request, SetAttributes) or not event.request_id.startswith(SCORE_REQUEST):
            return False
        known = self._rests[-1].attributes if self._rests else frozenset()
        return all((request.node, name, value) in known for name, value in request.values)

    def _note(self, to_fence: Iterable[NodeName] = (), lasts_ms: int = 0) -> None:
        """Note a reason to stop anything, and to fence some nodes."""
        until_us = self._clock.now_us + lasts_ms * MS
        self._stop_reason_us = max(self._stop_reason_us, until_us)
        for name in to_fence:
            self._fence_reason_us[name] = max(self._fence_reason_us.get(name, 0), until_us)
            self._note_trouble(lasts_ms)

    def _note_trouble(self, lasts_ms: int = 0) -> None:
        self._trouble_us = max(self._trouble_us, self._clock.now_us + lasts_ms * MS)

    def _look(self) -> None:
        """Note the reasons that the machines' present state gives."""
        names = [machine.name for machine in self._machines]
        if self._nodes.keys() != set(names):
            self._note({*self._nodes, *names}, NOTICED_MS)
            self._nodes = {name: self._nodes.get(name, _Node()) for name in names}
        for machine in self._machines:
            self._follow(machine, self._nodes[machine.name])
            if machine.daemon is not None and not self._engine.is_up(machine.node_id):
                self._cut_off_ms = self._clock.now_ms
        self._forget_informed()
        self._look_at_remotes()
        for machine in self._machines:
            if self._may_be_fenced(machine, self._nodes[machine.name]):
                self._fence_reason_us[machine.name] = max(
                    self._fence_reason_us.get(machine.name, 0), self._clock.now_us
                )
            if machine.wall_offset_ms:
                self._note(lasts_ms=NOTICED_MS)
        self._look_at_daemons()

    def _follow(self, machine: Machine, node: _Node) -> None:
        now_ms, state = self._clock.now_ms, self._state_of(machine)
        if machine.daemon is not node.daemon:
            node.daemon, node.started_ms = machine.daemon, now_ms
        has_joined = node.daemon is not None and now_ms >= node.started_ms + JOINING_MS
        if state is not State.UP or has_joined:
            node.away_since_ms = None
        elif node.away_since_ms is None:
            node.away_since_ms = now_ms
        if state is State.UP:
            node.peers.update(each.name for each in self._machines if self._has_met(each, machine))
        if state is node.state:
            return
        self._note([machine.name] if State.LOST in (state, node.state) else ())
        node.state = state
        for other in self._nodes.values():
            other.informed.discard(machine.name)
            other.peers.discard(machine.name)
        if state is State.LEFT:
            node.informed = {m.name for m in self._machines if self._is_steady(m)} & node.peers

    def _look_at_remotes(self) -> None:
        """A slow fence device can reboot a remote node long after its request has timed out."""
        boots = sum(remote.boots for remote in self._remotes.values())
        if boots != self._remote_boots:
            self._remote_boots = boots
            self._note()

    def _has_met(self, one: Machine, other: Machine) -> bool:
        return self._engine.together_us(one.node_id, other.node_id) >= JOINING_MS * MS

    def _forget_informed(self) -> None:
        """A daemon that restarts around another node's loss cannot know whom that node saw join."""
        now_ms = self._clock.now_ms
        if any(node.state is State.LOST for node in self._nodes.values()):
            self._lost_ms = now_ms
        if now_ms < self._lost_ms + NOTICED_MS:
            away = {name for name, node in self._nodes.items() if node.away_since_ms is not None}
            for node in self._nodes.values():
                node.informed -= away

    def _state_of(self, machine: Machine) -> State:
        if not machine.is_on or machine.is_frozen:
            return State.LOST
        if machine.daemon is None and machine.leave is not None and machine.leave.is_clean:
            return State.LEFT
        return State.UP if self._engine.is_up(machine.node_id) else State.LOST

    def _is_steady(self, machine: Machine) -> bool:
        node = self._nodes[machine.name]
        is_same = machine.daemon is not None and machine.daemon is node.daemon
        return node.state is State.UP and node.away_since_ms is None and is_same

    def _may_be_fenced(self, machine: Machine, node: _Node) -> bool:
        if node.state is State.LOST or self._failed_stops.get(machine.name) == machine.boots:
            return True
        if node.state is State.LEFT:
            return not node.informed or any(
                copy.node == machine.name and not copy.resource.startswith(FENCE_DEVICE)
                for copy in self._services.running()
            )
        if node.away_since_ms is None:
            return False
        # A node that some daemon has lost gets no grace time: it stays lost until its own reports.
        is_still_lost = node.away_since_ms < self._cut_off_ms + NOTICED_MS
        return is_still_lost or self._clock.now_ms - node.away_since_ms >= GRACE_MS

    def _look_at_daemons(self) -> None:
        """Daemons that are away one after the other can keep the rest from having quorum."""
        now_ms = self._clock.now_ms
        if all(node.away_since_ms is None for node in self._nodes.values()):
            self._incomplete_since_ms = None
        elif self._incomplete_since_ms is None:
            self._incomplete_since_ms = now_ms
        away_ms = 0 if self._incomplete_since_ms is None else now_ms - self._incomplete_since_ms
        if self._incomplete_since_ms is not None:
            self._note_trouble()
        if away_ms >= GRACE_MS:
            self._note()
        for machine in self._machines:
            quorum = machine.daemon.last_quorum if machine.daemon is not None else None
            is_late = away_ms >= machine.watchdog_ms - WATCHDOG_MARGIN_MS
            if is_late or (quorum is not None and not quorum.is_quorate):
                self._starved_us = self._clock.now_us

    def _look_for_rest(self) -> None:
        now_us = self._clock.now_us
        up = [m for m in self._machines if m.daemon is not None or self._engine.is_up(m.node_id)]
        daemons = [m.daemon for m in up if m.daemon is not None and self._is_steady(m)]
        if now_us <= self._stop_reason_us + QUIET_MS * MS or not up or len(daemons) < len(up):
            return
        plans = sum(daemon.plans_wanted for daemon in daemons)
        if self._rests_after(self._stop_reason_us) and plans == self._plans_at_rest:
            return
        if not all(self._engine.together_us(up[0].node_id, each.node_id) for each in up):
            return
        if not all(_is_idle(daemon, len(up)) for daemon in daemons):
            return
        if self._has_unnoticed_reboot(daemons[0]):
            return
        self._plans_at_rest = plans
        rest = self._make_rest(daemons[0], frozenset(each.name for each in up))
        self._check_failures(rest)
        self._rests.append(rest)
        for node in self._nodes.values():
            if node.informed:
                node.informed.update(each.name for each in up)

    def _has_unnoticed_reboot(self, daemon: Daemon) -> bool:
        """Say whether a remote node still counts as held, although it has lost power since."""
        unheld = {name for name, remote in self._remotes.items() if remote.in_use.hold is None}
        nodes = daemon.replica.status().nodes if unheld else ()
        return any(node.name in unheld and node.reach is Reach.HELD for node in nodes)

    def _make_rest(self, daemon: Daemon, nodes: frozenset[NodeName]) -> Rest:
        configuration, status = daemon.replica.configuration, daemon.replica.status()
        rulebook, wall_ms = self._ledger.read(configuration), WALL_BASE_MS + self._clock.now_ms
        services = set(rulebook.service_names)

        def compute_plan() -> Plan:
            plan = self._planner.preview(configuration, status)
            kept = tuple(
                each
                for each in plan.placements
                if each.node and base_name(each.resource) in services
            )
            return replace(plan, placements=kept)

        return Rest(
            at_us=self._clock.now_us,
            nodes=nodes,
            attributes=frozenset(
                (node.name, *pair) for node in status.nodes for pair in node.attributes
            ),
            running=frozenset(
                (base_name(copy.resource), copy.node, copy.is_promoted)
                for copy in self._services.running()
                if not copy.resource.startswith(FENCE_DEVICE)
            ),
            failures=frozenset(x for n in status.nodes if n.name in nodes for x in _failures_of(n)),
            expired=frozenset(x for n in status.nodes for x in _expired_of(n, rulebook, wall_ms)),
            unnoticed=frozenset(
                node.name
                for node in status.nodes
                if node.reach is Reach.HELD and node.name in self._remotes
                if not self._remotes[node.name].is_connected
            ),
            compute_plan=compute_plan,
        )

    def _rests_after(self, reason_us: int) -> list[Rest]:
        return [rest for rest in self._rests if rest.at_us > reason_us]

    def _find_rest(self, reason_us: int, node: NodeName | None = None) -> Rest | None:
        """Return the rest that has ended a reason. One to fence a node ends only if that is up."""
        wall_ms = WALL_BASE_MS + self._clock.now_ms
        rests = (rest for rest in self._rests_after(reason_us) if node in (None, *rest.nodes))
        return next((rest for rest in rests if rest.holds_until(wall_ms)), None)

    # Checks.

    def _saw_halt(self, copy: Copy, what: str) -> None:
        """N1: an agent has stopped or demoted a copy."""
        if not self._rests or copy.resource.startswith(FENCE_DEVICE):
            return
        self._look()
        if (rest := self._find_rest(self._stop_reason_us)) is not None:
            since = f"the cluster was at rest at {rest.at_us / 1_000_000:.1f} s"
            self._accuse("N1", copy.node, f"needless {what} of {copy.resource}: {since}")

    def _check_failures(self, rest: Rest) -> None:
        """N3: between two rests with no reason, such as around a daemon's restart."""
        earlier = self._rests_after(self._stop_reason_us)
        lost = earlier[-1].failures_missing_in(rest) if earlier else ()
        if lost and earlier[-1].is_decided_until(WALL_BASE_MS + self._clock.now_ms):
            node, what, value = lost[0]
            self._accuse("N3", node, f"a failure was forgotten or changed: {what} {value}")

    def saw_reset(self, machine: Machine, why: str) -> None:
        """N2: a machine resets itself. It cannot know who is cut off, so any loss is a reason."""
        if not self._rests:
            return
        self._look()
        if self._find_rest(self._starved_us) and not any(map(self._has_reason, self._nodes)):
            self._check_fencing(machine.name, why)
        elif self._is_stopping_cleanly(machine):
            self._accuse("N4", machine.name, f"{why} while it stopped a service")

    def _is_stopping_cleanly(self, machine: Machine) -> bool:
        """Say whether an agent stops or demotes there, with no trouble since the node's rest."""
        tasks = {task for (_, node), task in self._services.working.items() if node == machine.name}
        is_calm = any(machine.name in rest.nodes for rest in self._rests_after(self._trouble_us))
        return is_calm and not self._ledger.asks_for_fencing and bool(tasks & {"stop", "demote"})

    def _check_fencing(self, target: NodeName, how: str) -> None:
        if not self._rests:
            return
        self._look()
        if target in self._remotes:
            # Its connection can break with any node or command, and its own faults are noted so.
            is_needed = target in self._failed_stops or not self._remotes[target].is_serving
            is_needed = is_needed or self._find_rest(self._stop_reason_us) is None
        else:
            is_needed = target not in self._nodes or self._has_reason(target)
        if not is_needed:
            self._accuse("N2", target, f"needless fencing: {how}")

    def has_rested_since(self, since_us: int) -> bool:
        """Say whether the cluster has been at rest after a moment."""
        return bool(self._rests_after(since_us))

    def is_sound(self, machine: Machine) -> bool:
        """Say whether a node is up and free of faults, and no failure asks for its fencing."""
        self._look()
        has_failed = self._failed_stops.get(machine.name) == machine.boots
        is_up = self._fence_reason_us.get(machine.name, 0) < self._clock.now_us
        return is_up and not has_failed and not self._ledger.asks_for_fencing

    def _has_reason(self, node: NodeName) -> bool:
        """Say whether there is a reason to fence a cluster node."""
        if self._ledger.asks_for_fencing and self._find_rest(self._stop_reason_us) is None:
            return True
        return self._find_rest(self._fence_reason_us.get(node, 0), node) is None


def _failures_of(node: NodeStatus) -> Iterator[tuple[NodeName, str, str]]:
    """Fence devices and connections are left out: they end with the daemon."""
    for row in node.history:
        is_service = row.agent_class != "stonith" and row.agent_type != "remote"
        if is_service and "_last_failure_" in row.entry_id:
            yield node.name, row.entry_id, f"{row.task}={row.rc} at {row.last_rc_change_ms}"
    for name, value in node.attributes:
        if name.startswith(FAILURE_PREFIXES):
            yield node.name, name, value


def _expired_of(
    node: NodeStatus, rulebook: Rulebook, wall_ms: int
) -> Iterator[tuple[NodeName, str]]:
    """Yield the attributes and rows of each resource whose failures here have all expired."""
    for resource in rulebook.primitives:
        own = tuple(f"{prefix}{resource}{end}" for prefix in FAILURE_PREFIXES for end in "#:")
        values = {name: value for name, value in node.attributes if name.startswith(own)}
        times_s = [number_or(x, 0) for name, x in values.items() if name.startswith("last-")]
        timeout_ms = duration_ms_or(rulebook.rules_of(resource).meta.get("failure-timeout"), 0)
        if times_s and timeout_ms and max(times_s) * 1000 + timeout_ms <= wall_ms:
            yield from ((node.name, name) for name in (*values, f"{resource}_last_failure_0"))


def _is_idle(daemon: Daemon, members: int) -> bool:
    quorum = daemon.last_quorum
    if quorum is None or not quorum.is_quorate or len(daemon.members) != members:
        return False
    return not daemon.is_frozen and not daemon.depth() and daemon.replica.is_idle()
