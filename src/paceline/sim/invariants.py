"""The judge: looks at what really happened, and knows nothing of how the product decides.

S1  no resource runs or is promoted more often than its configuration allows (`copy_judge`)
S2  nothing starts without quorum, of Corosync and of the daemons
S3  "fenced" is said only after a device said so; no retry shoots a boot that joined since
S4  what was acknowledged is never lost, and all readers see one order of it
S5  one version has one content; at the end all have the same state
S6  the same input gives the same plan
S7  a damaged file is told, and nothing is used that nobody wrote
S8  nothing of a lost node is recovered before a device said that it is off, or it is back
S9  a refused change leaves nothing behind
S10 a late result changes nothing
S11 agents run in the mandatory order (`order_judge`)
S12 every plan satisfies the rules of `plan_rules`
S13 the interlock never has to refuse a start or promotion
S14 no node serves with a configuration that lacks an acknowledged change (`stories`)
L1  it settles within a bound once the faults stop, and the next plan is empty
L2  what can run runs, once; what must not run does not, and what does not run has a reason
L3  nobody plans on and on
L4  queues and tables stay bounded
L5  every request is answered by a daemon that lives on
L6  a service that keeps failing leaves its node, also after a clock was wrong (`admins.drills`)
L7  of two nodes with a quorum device, one serves alone after a power cut (`admins.drills`)
L8  editing a resource does not block one that ran beside it (`admins.drills`)
N1  no healthy service is stopped or demoted without a reason (`harm_judge`)
N2  no node is fenced or reset without a reason (`harm_judge`)
C1  no temporary change outlives its command (`admins.operators`)
N4  clean stops alone never get a node reset while it stops a service (`harm_judge`)
N5  two nodes do not fence each other after an outage of the fence devices (`fencing_judge`)
N6  a lost node is not fenced after it has rejoined, unless it keeps stalling (`fencing_judge`)
N7  a fencing does not wait because of an earlier incident (`fencing_judge`)
A1  a stateless address gets a second holder only behind a pause or a pulled cable
A2  only an address that nothing depends on is treated as stateless
A3  no successor acts without a change that was acknowledged
A4  in the end, the clients have learned the holder of each address (all four: `stateless_judge`)
A5  the clients of a pair's stateless service are served whenever one node could serve them
A6  when the two nodes meet, one holder remains
A7  nothing that serves them is stopped without a reason (all three: `pair.basic.judge`)
P1  a node that was counted as off during a pause runs no agent when it meets the others again
P2  its copies do not outlast its watchdog's time beside their replacements (both: `pause_judge`)
raised  the product's program broke
"""

import hashlib
from collections import Counter
from collections.abc import Callable, Container, Iterable
from dataclasses import dataclass

import msgspec
from msgspec import structs

from paceline.model.identifiers import NodeName, base_name
from paceline.model.operation import FenceOperation
from paceline.model.plan import ActionKind, Plan, PlannedAction
from paceline.model.snapshot import Snapshot
from paceline.model.status import WATCHDOG, ClusterStatus
from paceline.replica.effects import (
    ComputePlan,
    Effect,
    Execute,
    ExecuteFence,
    KeepCib,
    Note,
    Say,
    Send,
)
from paceline.replica.events import Event, FenceFinished, GroupChanged, PlanComputed
from paceline.replica.log.entries import Entry, EntryError, FenceReported, decode_entry
from paceline.replica.remote.messages import Run
from paceline.replica.requests import Outcome, RequestAnswer
from paceline.sim.agents import LATE_REASON
from paceline.sim.cibs import content, has_markers, markers
from paceline.sim.clients import FIRST_WORDS, Administrators, Change, holds
from paceline.sim.clock import Clock
from paceline.sim.copy_judge import CopyJudge, NodeFacts
from paceline.sim.daemon import Daemon
from paceline.sim.devices import FenceDevices
from paceline.sim.expectations import Expectations, find_unknown
from paceline.sim.machine import Machine
from paceline.sim.order_judge import OrderJudge
from paceline.sim.pause_judge import PAUSED
from paceline.sim.plan_rules import check_plan
from paceline.sim.planner import Planner
from paceline.sim.remotes import node_of
from paceline.sim.services import DEVICE_LIED, Copy, Services
from paceline.sim.terms import Terms, TermsLedger
from paceline.sim.trace import Trace

VIOLATIONS_MAX = 5
"""How many of each rule are kept."""
DEPTH_MAX = 5_000
TIMERS_MAX = 200
TOLD_LEVELS = frozenset({"warning", "error"})
ROLLED_BACK = (("error", "entry-refused"), ("error", "entry-garbled"))
"""How the log reports an exception that it has caught."""
OFF_TASKS = ("off", "reboot")
STARTING_TASKS = frozenset({"start", "promote", "migrate_to"})
STATUS_BYTES_MAX = 400_000
"""What a status may come to: some dozen operations of eight resources on five nodes."""


@dataclass(frozen=True, slots=True)
class Violation:
    """A promise that was broken."""

    at_us: int
    rule: str
    node: str
    what: str

    def __str__(self) -> str:
        """Return it as a line for people."""
        where = f" on {self.node}" if self.node else ""
        return f"{self.at_us / 1_000_000:.3f} {self.rule}{where}: {self.what}"


class Judge:
    """Watches a run; keeps every broken promise."""

    def __init__(self, clock: Clock, trace: Trace, services: Services, planner: Planner) -> None:
        """Begin with nothing broken, and watch the services and the planner."""
        self._clock = clock
        self._trace = trace
        self._services = services
        self.ledger = TermsLedger(clock, planner)
        nodes = NodeFacts(
            together_us=lambda one, other: self.together_us(one, other),
            boots_of=lambda node: self.boots_of(node),
            sees=lambda one, other: self.sees(one, other),
            is_wrongly_off=lambda node: (
                self.devices is not None and node in self.devices.lied_about
            ),
            was_reported_off=self._was_reported_off,
        )
        self._copies = CopyJudge(clock, services, self.ledger, nodes, self.accuse)
        services.on_start, services.on_promote = self._saw_start, self._saw_promote
        services.on_end = self._copies.saw_end
        self._sequence = OrderJudge(services, self._are_in_one_group, self.accuse)
        services.on_agent_end = self._sequence.saw_end
        planner.on_plan, planner.on_computed = self.ledger.saw_plan, self._check_plan
        self._stopped_twice: set[str] = set()
        """The resources that a plan has stopped on several nodes, and none has started since."""
        self._contents: dict[str, bytes] = {}
        self._versions: dict[NodeName, str] = {}
        self._parents: dict[str, str] = {}
        """By version: the one that it replaced on the node where it was seen first."""
        self.devices: FenceDevices | None = None
        self.together_us: Callable[[NodeName, NodeName], int] = lambda one, other: 0
        self.boots_of: Callable[[NodeName], int] = lambda name: 0
        self.sees: Callable[[NodeName, NodeName], bool] = lambda one, other: False
        self.on_start: Callable[[Copy], None] = lambda copy: None
        self.before_start: Callable[[Copy], None] = lambda copy: None
        self.on_counted_off: Callable[[NodeName, NodeName], None] = lambda node, by: None
        self._fenced_boots: dict[str, int] = {}
        self._reset_us: dict[NodeName, int] = {}
        """When a node was last counted as off without a device: by its watchdog or by a person."""
        self.node_count = 0
        self.has_watchdogs = False
        self.spoiled: NodeName | None = None
        """The node whose disk went bad."""
        self._asked: set[bytes] = set()
        self._has_questions = False
        self._orders: dict[str, tuple[str, ...]] = {}
        self._shown: dict[str, set[NodeName]] = {}
        self._beside_lies: set[str] = set()
        self._vouched_us: dict[NodeName, int] = {}
        self._given_up_us: dict[NodeName, int] = {}
        """Until when a node's changes were given up: it was vouched off, and told so on return."""
        self._wiped: frozenset[NodeName] = frozenset()
        self._set_aside: set[str] = set()
        """The changes of the copies that were reported as superseded since disks were wiped."""
        self.violations: list[Violation] = []
        self.deepest = 0

    def accuse(self, rule: str, node: str, what: str) -> None:
        """Write a broken promise down."""
        if sum(violation.rule == rule for violation in self.violations) < VIOLATIONS_MAX:
            violation = Violation(self._clock.now_us, rule, node, what)
            self.violations.append(violation)
            self._trace.tell(node, f"*** {rule} VIOLATED: {what}")

    # While it runs.

    def _saw_start(self, copy: Copy) -> None:
        self._trace.tell(copy.node, f"{copy.resource} runs")
        self._stopped_twice.discard(copy.resource)
        self.before_start(copy)
        self._copies.saw_active(copy, is_promotion=False)
        self.on_start(copy)

    def _saw_promote(self, copy: Copy) -> None:
        self._trace.tell(copy.node, f"{copy.resource} is promoted")
        self._copies.saw_active(copy, is_promotion=True)

    def _check_plan(self, snapshot: Snapshot, plan: Plan) -> None:
        """S12, for every plan that is computed."""
        for violation in check_plan(snapshot, plan) if plan.actions else ():
            self.accuse("S12", snapshot.status.coordinator, str(violation))
        stops = Counter(each.resource for each in plan.actions if each.task == "stop")
        self._stopped_twice |= {name for name, count in stops.items() if count > 1}

    def has_copy_behind_lie(self, *nodes: NodeName) -> bool:
        """Say whether a service still runs on one of `nodes` after a device reported it as off."""
        return any(x.excuse == DEVICE_LIED and x.node in nodes for x in self._services.running())

    def has_surplus_copy(self, node: NodeName) -> bool:
        """Say whether a service on `node` runs more often than a changed configuration allows."""
        rulebook, running = self.ledger.of_node(node), list(self._services.running())
        counts = Counter(base_name(each.resource) for each in running)
        here = (base_name(each.resource) for each in running if each.node == node)
        return any(counts[name] > rulebook.rules_of(name).running.total for name in here)

    def has_copy_outside(self, nodes: Container[str]) -> bool:
        """Say whether a service runs on any other machine than `nodes`."""
        return any(each.node not in nodes for each in self._services.running())

    def may_block_shutdown(self, node: NodeName) -> bool:
        """Say whether a service on `node` may be frozen, or is needed by an unmanaged one."""
        rulebook, running = self.ledger.of_node(node), list(self._services.running())
        names = {base_name(each.resource) for each in running}
        here = [base_name(each.resource) for each in running if each.node == node]
        return any(map(rulebook.may_be_frozen, here)) or any(
            pair.is_dependency
            and pair.first.name in names
            and (not pair.first.is_managed or rulebook.may_be_frozen(pair.first.name))
            for name in here
            for pair in rulebook.orders_before(name, "stop")
        )

    def _are_in_one_group(self, one: NodeName, other: NodeName) -> bool:
        return self.sees(one, other) and self.sees(other, one)

    def saw_confirmed_off(self, node: NodeName) -> None:
        """Take an administrator's statement that a node is off like a fence device's.

        If it is false, what runs on the node is the administrator's responsibility.
        """
        self._reset_us[node] = self._vouched_us[node] = self._clock.now_us
        self._services.lie_about(node)
        if self.devices is not None:
            self.devices.note_reported_off(node)

    def saw_destroyed(self, name: NodeName) -> None:
        """A node that answers the request to leave for good shows that its earlier boots ended."""
        self._copies.saw_back(name)

    def saw_remote_taken(self, name: NodeName) -> None:
        """Who is connected to a remote node knows that its earlier boots are over."""
        if self.devices is not None:
            self.devices.expose(name)
        self._copies.saw_back(name)

    def _saw_group(self, machine: Machine, event: GroupChanged) -> None:
        """Who sees a node with a new boot knows that the one before is over.

        Who sees a node that a device called off knows that it was a lie.
        """
        if self.devices is not None:
            for member in event.joined:
                if member.node_id != machine.node_id:
                    self.devices.expose(NodeName(f"node{member.node_id}"))
        for member in event.members:
            if member.node_id != machine.node_id:
                self._copies.saw_back(NodeName(f"node{member.node_id}"))

    def saw_question(self, configuration: bytes) -> None:
        """Keep what clients asked for: nothing else may ever be in use."""
        self._has_questions = True
        self._asked.add(content(configuration))

    def saw_spoiled(self, node: NodeName) -> None:
        """A node's disk goes bad."""
        self.spoiled = node

    def saw_wiped(self, nodes: Iterable[NodeName]) -> None:
        """An administrator empties the state folders of most nodes."""
        self._wiped = frozenset(nodes)
        for holders in self._shown.values():
            holders -= self._wiped

    def saw_event(self, machine: Machine, event: Event, effects: tuple[Effect, ...]) -> None:
        """S2 to S5, S7 and S10 at every event that was handled."""
        daemon = machine.daemon
        if daemon is None:
            return
        if isinstance(event, GroupChanged):
            self._saw_group(machine, event)
        if daemon.handled == 1 or self._versions.get(machine.name) != daemon.replica.version:
            self.ledger.saw_configuration(machine.name, daemon.replica.configuration)
            self._services.alike.update(self.ledger.newest.alike)
        self._copies.saw_turn(machine.name, self.ledger.of_node(machine.name))
        for effect in effects:
            if isinstance(effect, Execute):
                self._saw_execute(machine, effect)
            elif isinstance(effect, Say) and isinstance(effect.message, Run):
                if not effect.message.only_if_begun:
                    self._saw_execute(machine, effect.message)
            elif isinstance(effect, ExecuteFence):
                self._saw_fence(machine, effect)
            elif isinstance(effect, Note) and effect.code == "interlock-refused":
                self.accuse("S13", machine.name, effect.message)
            elif isinstance(effect, Note) and (effect.level, effect.code) in ROLLED_BACK:
                self.accuse("raised", machine.name, effect.message)
            elif isinstance(effect, Note) and effect.code == "copy-superseded":
                self._saw_superseded(machine.name, daemon.replica.version)
            elif isinstance(effect, KeepCib) and self._wiped and _reports_a_loss(effects):
                self._set_aside.update(markers(effect.configuration))
            elif isinstance(effect, ComputePlan):
                self._check_late(machine, effect.status)
            elif isinstance(effect, Send) and self.has_watchdogs:
                self._saw_sent(machine, decode_entry(effect.payload))
        if daemon.handled == 1 and machine.disk.is_worn and not _tells(effects):
            self.accuse("S7", machine.name, "its disk is damaged, and that was not reported")
        if daemon.handled == 1 and machine.name != self.spoiled:
            self._saw_copy(machine.name, daemon.replica.configuration)
        depth = daemon.depth()
        self.deepest = max(self.deepest, depth)
        if depth > DEPTH_MAX or daemon.timers() > TIMERS_MAX:
            self.accuse("L4", machine.name, f"{depth} events are queued, {daemon.timers()} timers")
        version = daemon.replica.version
        if self._versions.get(machine.name) != version:
            self._parents.setdefault(version, self._versions.get(machine.name, ""))
            self._versions[machine.name] = version
            self._saw_version(machine, version, daemon.replica.configuration)
        if isinstance(event, FenceFinished | PlanComputed):
            self._check_fenced(machine)

    def _saw_superseded(self, node: NodeName, winner: str) -> None:
        """A confirmation gives up a node's changes only for changes that were made without it."""
        version = self._versions.get(node, "")
        while version and version != winner:
            version = self._parents.get(version, "")
        if not version:
            self._given_up_us[node] = self._vouched_us.get(node, -1)

    def saw_answer(self, machine: Machine, change: Change, answer: RequestAnswer) -> None:
        """S4: what is acknowledged is in the configuration of who says so."""
        daemon, devices = machine.daemon, self.devices
        if answer.outcome is not Outcome.ACKNOWLEDGED or daemon is None:
            return
        if change.target and not self._was_reported_off(change.target, 0):
            self.accuse(
                "S3", machine.name, f"{change.target} fenced without confirmation from a device"
            )
        if not change.marker and change.words != FIRST_WORDS:
            return
        configuration = daemon.replica.configuration
        if devices is not None and devices.lied_about:
            self._beside_lies.add(change.marker)
        if not change.marker:
            is_there = has_markers(configuration)
        else:
            is_there = holds(configuration, change.marker)
        if not is_there:
            self.accuse("S4", machine.name, f"{change.marker} was acknowledged but is missing")

    def _saw_execute(self, machine: Machine, effect: Execute | Run) -> None:
        action = effect.operation.action
        agent = action.agent
        if action.task in ("monitor", "notify") or (agent and agent.agent_class == "stonith"):
            return
        terms = self.ledger.of_action(machine.name, action)
        self._sequence.saw_begin(action, terms)
        if action.task in STARTING_TASKS:
            node = action.migrate_target if action.task == "migrate_to" else action.node
            remote = machine.remotes.get(node)
            self._copies.saw_activation(action, terms, remote.in_use.name if remote else node)
            self._check_quorum_to_start(machine, action, terms)

    def _check_quorum_to_start(self, machine: Machine, action: PlannedAction, terms: Terms) -> None:
        """S2: only `no-quorum-policy`, `requires=nothing` and a stateless pair need no quorum."""
        daemon, what = machine.daemon, f"{action.task} {action.resource}"
        if daemon is None:
            return
        if not daemon.is_fresh and len(daemon.members) > 1:
            self.accuse(
                "S2", machine.name, f"{what} after a freeze, before contact with any other node"
            )
        policies = {rulebook.no_quorum_policy for rulebook in terms.rulebooks}
        requires = {rulebook.rules_of(action.resource).requires for rulebook in terms.rulebooks}
        if "ignore" in policies or "nothing" in requires:
            return
        is_stateless = any(each.may_be_stateless_part(action.resource) for each in terms.rulebooks)
        if is_stateless and len(machine.node_list.nodes) == 2:
            return
        if daemon.has_unheard_loss():
            self.accuse(
                "S2", machine.name, f"{what} while a loss of quorum is waiting to be processed"
            )
        if "freeze" in policies and self._ran_among(daemon, action.resource):
            return
        if daemon.last_quorum is None or not daemon.last_quorum.is_quorate:
            self.accuse("S2", machine.name, f"{what} without quorum")
        elif not _has_quorum(daemon):
            self.accuse("S2", machine.name, f"{what}: {len(daemon.members)} daemons")

    def _saw_fence(self, machine: Machine, effect: ExecuteFence) -> None:
        """S3 by life: what is tried again is meant for the boot that the first try was meant for.

        A boot that the others do not see yet is unknown, and may be fenced with the one before.
        """
        operation, daemon = effect.operation, machine.daemon
        self._check_quorum_to_fence(machine, operation)
        run, _, _ = operation.operation_id.rpartition("-")
        boots = self.boots_of(operation.target)
        wanted = self._fenced_boots.setdefault(run, boots)
        if operation.task not in OFF_TASKS or boots == wanted or daemon is None:
            return
        if self.sees(operation.target, machine.name):
            what = f"boot {boots} of {operation.target} is fenced, but boot {wanted} was the target"
            self.accuse("S3", machine.name, what)

    def _check_quorum_to_fence(self, machine: Machine, operation: FenceOperation) -> None:
        """S2 for fencing: nobody is shot by daemons that do not hold the votes."""
        daemon = machine.daemon
        if daemon is None or operation.task not in OFF_TASKS:
            return
        is_ignored = self.ledger.of_node(machine.name).no_quorum_policy == "ignore"
        if not is_ignored and not _has_quorum(daemon):
            what = f"{len(daemon.members)} daemons fence {operation.target}"
            self.accuse("S2", machine.name, what)

    def _ran_among(self, daemon: Daemon, resource: str) -> bool:
        """Say whether a resource last ran in this daemon's group: `freeze` lets it go on there."""
        here = {f"node{member.node_id}" for member in daemon.members}
        last = next((w for w in reversed(self._services.logged) if w.resource == resource), None)
        return last is not None and last.node in here

    def _saw_version(self, machine: Machine, version: str, configuration: bytes) -> None:
        digest = _digest(configuration)
        if version not in self._orders:
            held = content(configuration)
            if not self._has_questions:
                self._asked.add(held)  # What the product begins with.
            if held not in self._asked:
                what = f"version {version} matches no requested change"
                self.accuse("S7", machine.name, what)
            self._orders[version] = markers(configuration)
        for marker in self._orders[version]:
            self._shown.setdefault(marker, set()).add(machine.name)
        if self._contents.setdefault(version, digest) != digest:
            self.accuse("S5", machine.name, f"version {version} has two different contents")

    def _saw_copy(self, name: NodeName, configuration: bytes) -> None:
        """What a daemon begins with was on its disk; what it had shown besides was not yet."""
        held = markers(configuration)
        for marker, nodes in self._shown.items():
            if marker not in held:
                nodes.discard(name)

    def _check_fenced(self, machine: Machine) -> None:
        daemon = machine.daemon
        if daemon is None:
            return
        for record in daemon.replica.status().fencing:
            if record.state != "done" or record.action == "on":
                continue
            if not self._was_reported_off(record.target, 0):
                self.accuse(
                    "S3", machine.name, f"{record.target} fenced without confirmation from a device"
                )

    def _saw_sent(self, machine: Machine, entry: Entry | EntryError) -> None:
        """S3 for watchdogs: who is counted as reset runs nothing any more."""
        if not isinstance(entry, FenceReported) or not entry.is_done:
            return
        if entry.device != WATCHDOG:
            return
        self._reset_us[entry.target] = self._clock.now_us
        self.on_counted_off(entry.target, machine.name)
        left = [
            copy.resource
            for copy in self._services.running()
            if copy.node == entry.target and copy.life.rpartition("/")[0] == entry.boot_id
            if copy.excuse != PAUSED
        ]
        if len(machine.node_list.nodes) == 2:
            rulebook = self.ledger.of_node(entry.target)
            left = [each for each in left if not rulebook.may_be_stateless_part(each)]
        if left:
            what = f"{entry.target} is considered reset, but {' '.join(left)} runs there"
            self.accuse("S3", machine.name, what)

    def _was_reported_off(self, node: NodeName, since_us: int) -> bool:
        """Say whether a device, a watchdog or a person reported a node off, then or later."""
        node = node_of(node)
        if self._reset_us.get(node, -1) >= since_us:
            return True
        return self.devices is not None and self.devices.has_said_off(node, since_us)

    def _check_late(self, machine: Machine, status: ClusterStatus) -> None:
        """S10: no status ever shows what a late result said."""
        late = [
            f"{row.task} of {row.resource} on {node.name}"
            for node in status.nodes
            for row in node.history
            if row.exit_reason == LATE_REASON
        ]
        late += [
            f"{r.action} of {r.target}" for r in status.fencing if r.exit_reason == LATE_REASON
        ]
        if late:
            self.accuse("S10", machine.name, f"a late result was accepted: {', '.join(late[:3])}")

    # When the faults are over.

    def check_tables(self, machines: list[Machine]) -> None:
        """L4: what is known of a small cluster is small. S13: it lists no refusal."""
        for machine in machines:
            if machine.daemon is not None:
                status = machine.daemon.replica.status()
                for refusal in status.refusals:
                    self.accuse("S13", machine.name, refusal.describe())
                size = len(msgspec.json.encode(status))
                if size > STATUS_BYTES_MAX * (1 + len(machine.remotes) // 5):
                    self.accuse("L4", machine.name, f"its status has {size} bytes")

    def _is_excused(self, marker: str, members: list[Machine]) -> bool:
        """Say whether no rule can keep a change.

        A bad disk had one of so few copies of it, or it was acknowledged while a node went on that
        a device had called off: then both halves may have gone on. Of the two histories of a
        rebuilt cluster, one has to lose: what is left of that on a member must be reported.
        """
        if marker in self._beside_lies or marker in self._set_aside:
            return True
        shown = self._shown.get(marker, set())
        if self._wiped and shown.isdisjoint(each.name for each in members):
            return True
        left = shown - {self.spoiled}
        return self.spoiled in shown and len(left) * 2 <= self.node_count

    def _check_order(self, clients: Administrators, final: tuple[str, ...]) -> None:
        """S4: all configurations ever shown have the acknowledged changes in one order."""
        kept = [
            change
            for change in clients.changes
            if change.outcome is Outcome.ACKNOWLEDGED and change.marker in final
        ]
        acknowledged = {change.marker for change in kept}
        order = [marker for marker in final if marker in acknowledged]
        for version, shown in self._orders.items():
            seen = [marker for marker in shown if marker in acknowledged]
            if seen != order[: len(seen)]:
                words = f"version {version} shows {' '.join(seen[-3:])} in another order"
                self.accuse("S4", "", words)
        place = {marker: n for n, marker in enumerate(order)}
        for one in kept:
            for other in kept:
                is_before = one.answered_us < other.asked_us
                if is_before and place[one.marker] > place[other.marker]:
                    words = f"{one.marker} was acknowledged before {other.marker} was requested"
                    self.accuse("S4", "", f"{words}, but is ordered after it")

    def check_history(self, machines: list[Machine], clients: Administrators) -> None:
        """S4 and S9 over all answers, against what the cluster has in the end."""
        for machine in machines:
            if machine.daemon is None:
                continue
            configuration = machine.daemon.replica.configuration
            held = markers(configuration)
            self._check_order(clients, held)
            for change in clients.changes:
                if not change.marker:
                    continue
                if (
                    change.outcome is Outcome.ACKNOWLEDGED
                    and change.marker not in held
                    and not self._is_excused(change.marker, machines)
                    and change.answered_us > self._given_up_us.get(NodeName(change.node), -1)
                ):
                    self.accuse("S4", machine.name, f"{change.marker} was acknowledged but is lost")
                if change.outcome is Outcome.REFUSED and change.marker in held:
                    self.accuse("S9", machine.name, f"{change.marker} was refused but was applied")

    def check_answers(self, clients: Administrators) -> None:
        """L5: who asked a daemon that lived on has an answer by now."""
        for change in clients.changes:
            if change.outcome is None and change.asked is not None and change.asked.is_alive:
                words = f"{change.request_id} ({change.words}) was never answered"
                self.accuse("L5", change.node, words)

    def check_reasons(self, machines: list[Machine], planner: Planner) -> None:
        """L2 at the end: for what does not run there is a reason."""
        replica = next(machine.daemon.replica for machine in machines if machine.daemon is not None)
        configuration, status = replica.configuration, replica.status()
        rulebook = self.ledger.read(configuration)
        for name in Expectations(rulebook, status, ()).names:
            is_running = self._services.copies_of(name)
            if not is_running and not planner.has_reason(configuration, status, name):
                self.accuse("L2", "", f"{name} is not running, and no reason is given")

    def check_same(self, machines: list[Machine]) -> None:
        """S5 at the end: all replicas know the same."""
        seen: dict[bytes, str] = {}
        is_mixed = len({type(each.daemon.replica) for each in machines if each.daemon}) > 1
        for machine in machines:
            if machine.daemon is None:
                continue
            status = structs.replace(machine.daemon.replica.status(), now_ms=0, local_node="")
            if is_mixed:  # Each daemon works this out for itself, and 0.7.0 does not.
                status = structs.replace(status, pausable=())
            seen.setdefault(msgspec.json.encode(status), machine.name)
        if len(seen) > 1:
            self.accuse(
                "S5", "", f"{' and '.join(seen.values())} differ: {_difference(list(seen))}"
            )

    def check_nothing_missed(self, machines: list[Machine], planner: Planner) -> None:
        """L2 before anybody cleans up: where all are idle, nothing is left to do by what is known.

        A refresh makes everything be looked at anew, and would hide a result that nobody acted on.
        What `multiple-active=stop_only` has stopped is meant to stay so until the next event.
        """
        if any(_why_busy(machine, len(machines)) for machine in machines):
            return
        daemons = [machine.daemon for machine in machines if machine.daemon is not None]
        first = daemons[0].replica
        status = first.status()
        plan = planner.plan(first.configuration, status)
        rulebook = self.ledger.read(first.configuration)
        if any(
            rulebook.rules_of(each.resource).meta.get("multiple-active") == "stop_only"
            for each in plan.actions
            if each.task == "start" and each.resource in self._stopped_twice
        ):
            return
        words = _left_to_do(plan)
        if words and not planner.is_balancing(first.configuration, status, plan):
            self.accuse(
                "L2", "", f"all nodes are idle, but these actions never ran: {', '.join(words[:6])}"
            )

    def find_missing_on(self, machine: Machine) -> list[str]:
        """Describe what does not run as it should, if one node is all that is left."""
        if machine.daemon is None:
            return [f"{machine.name} has no daemon"]
        replica = machine.daemon.replica
        rulebook = self.ledger.read(replica.configuration)
        expected = Expectations(rulebook, replica.status(), [machine.name])
        return list(expected.find_misplaced(self._services))

    def unsettled(self, machines: list[Machine], planner: Planner) -> tuple[str, list[str]]:
        """Return the rule that does not hold yet, and why; an empty rule when all is well."""
        waits = [reason for machine in machines if (reason := _why_busy(machine, len(machines)))]
        if waits:
            return "L1", waits
        daemons = [machine.daemon for machine in machines if machine.daemon is not None]
        versions = sorted({daemon.replica.version for daemon in daemons})
        if len(versions) > 1:
            return "L1", [f"versions differ: {', '.join(versions)}"]
        first = daemons[0].replica
        status = first.status()
        self._check_late(machines[0], status)
        plan = planner.plan(first.configuration, status)
        words = _left_to_do(plan)
        if words and not planner.is_balancing(first.configuration, status, plan):
            return "L1", [f"the next plan is not empty: {', '.join(words[:6])}"]
        nodes = [machine.name for machine in machines]
        nodes += [name for name, remote in machines[0].remotes.items() if remote.is_on]
        expected = Expectations(self.ledger.read(first.configuration), status, nodes)
        wrong = [*expected.find_misplaced(self._services)]
        if not words:  # Only an empty plan's placements are those of the present.
            in_use = {name: remote.in_use.name for name, remote in machines[0].remotes.items()}
            wrong += find_unknown(self._services, plan, in_use)
        return ("L2", wrong) if wrong else ("", [])


def _has_quorum(daemon: Daemon) -> bool:
    """Say whether Corosync reports quorum, and the daemons in the group hold the votes for it."""
    quorum = daemon.last_quorum
    if quorum is None or not quorum.is_quorate:
        return False
    return len(daemon.members) + quorum.device_votes >= quorum.quorum_votes


def _left_to_do(plan: Plan) -> list[str]:
    """Return what a plan does; steps that only order others do nothing by themselves."""
    return [
        f"{action.task} {action.resource} {action.node}"
        for action in plan.actions
        if action.kind is not ActionKind.PSEUDO
    ]


def _why_busy(machine: Machine, count: int) -> str:
    """Return why a machine is not at rest, or nothing."""
    daemon = machine.daemon
    if not machine.is_on:
        return f"{machine.name} is off"
    if daemon is None:
        return f"{machine.name} has no daemon"
    if daemon.last_quorum is None or not daemon.last_quorum.is_quorate:
        return f"{machine.name} has no quorum"
    if len(daemon.members) != count:
        return f"{machine.name} sees {len(daemon.members)} daemons"
    if not daemon.replica.is_idle():
        facts = daemon.replica.internals()
        return f"{machine.name} is not idle: " + ", ".join(f"{k} {v}" for k, v in facts.items())
    return ""


def _tells(effects: tuple[Effect, ...]) -> bool:
    return any(isinstance(each, Note) and each.level in TOLD_LEVELS for each in effects)


def _reports_a_loss(effects: tuple[Effect, ...]) -> bool:
    return any(isinstance(each, Note) and each.code == "copy-superseded" for each in effects)


def _digest(configuration: bytes) -> bytes:
    return hashlib.sha256(configuration).digest()


def _difference(texts: list[bytes]) -> str:
    """Return the place where two encoded statuses part."""
    one, two = texts[0].decode(), texts[1].decode()
    place = next((n for n, (a, b) in enumerate(zip(one, two, strict=False)) if a != b), 0)
    return f"...{one[max(0, place - 120) : place + 60]}... / ...{two[place - 20 : place + 60]}..."
