"""The whole world of one run, its faults, and how it is brought to rest.

boot --first quorum--> configured --faults and clients--> healed --settled, or time over--> judged
"""

from collections import Counter
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from functools import partial

from paceline.model.identifiers import NodeId, NodeName, RequestId
from paceline.model.status import ChangeOrigin
from paceline.replica.effects import Effect
from paceline.replica.events import Event, NodesConfigured
from paceline.replica.requests import (
    ClearHistory,
    Configure,
    FenceNode,
    Outcome,
    SetAttributes,
    Shutdown,
)
from paceline.sim.agents import AgentHost, Trouble
from paceline.sim.chance import Chance
from paceline.sim.cibs import (
    BMC_ACTS_MS,
    STATELESS,
    TICKET,
    TICKETED,
    draw_options,
    draw_shapes,
    first_cib,
    move_connection,
)
from paceline.sim.client_network import GATEWAY, ClientNetwork
from paceline.sim.clients import Administrators, Change
from paceline.sim.clock import MS, Clock
from paceline.sim.daemon import TOKEN_MS, Daemon, ReplicaMaker
from paceline.sim.devices import FenceDevices, LedgerEntry, Power
from paceline.sim.engine import SimulatedEngine
from paceline.sim.faults import (
    FAILOVER_MS,
    QDEVICE_KINDS,
    REMOTE_KINDS,
    RETRY_GAPS_MS,
    Fault,
    draw_faults,
    with_long_absence,
    with_pauses,
)
from paceline.sim.fencing_judge import FencingJudge
from paceline.sim.generated import aim_faults, generate
from paceline.sim.harm_judge import HarmJudge
from paceline.sim.invariants import OFF_TASKS, Judge, Violation
from paceline.sim.machine import FAST_BOOT_US, SCORE_REQUEST, SCORE_STEP, WALL_BASE_MS, Machine
from paceline.sim.options import FAULTS, RunOptions
from paceline.sim.pause_judge import PauseJudge
from paceline.sim.planner import Planner
from paceline.sim.quorum_device import make_device
from paceline.sim.remotes import GuestMachine, RemoteMachine, RemotePower, successor_of
from paceline.sim.services import Services
from paceline.sim.stateless_judge import StatelessJudge
from paceline.sim.trace import Trace
from paceline.sim.upgrader import Upgrader
from paceline.sim.watchdog import watchdog_times

__all__ = ["RunOptions", "RunResult", "World"]

CONFIGURED_BY_MS = 180_000
"""A cluster without faults must have taken its first configuration by now."""
FAULTS_FROM_MS = 8_000
"""Faults begin this long after the first configuration."""
SPACING_MS = 5_000
CLEANUP_AFTER_MS = 60_000
"""When an administrator cleans up failures, after the faults stopped."""
SETTLES_BY_MS = 300_000
"""The bound of L1: devices and agents may take a minute each, and boots half a minute."""
LOOK_EVERY_MS = 5_000
BUSY_KINDS = frozenset({"cut", "crash", "power-all", "freeze", "kill-corosync", "kill-daemon"})
"""Faults in whose moment clients often write, so that something is under way."""
SMALLEST_TO_REMOVE_FROM = 3
CHANGE_TRIES = 40
"""How many seconds an administrator waits for all nodes to be there."""
REMOVAL_MS = 60_000
"""How long an administrator waits for a node to leave before he gives its removal up."""
QUIET_MS = 20_000
"""How long a settled cluster is watched for plans that nothing asks for."""
QUIET_PLANS_MAX = 4
DRILL_MS = 120_000
"""How long a fencing by hand may take, with the node's return and all that follows: up to a minute
is waited first where earlier ones failed."""
GENERATED_PERCENT = 60
SWARM_DRILL_PERCENT = 15
STOP_GAP_MS = 4_000
WATCHDOG_NODES_MIN = 3
"""Without a quorum device, two nodes cannot rely on watchdogs."""


@dataclass(frozen=True, slots=True, kw_only=True)
class RunResult:
    """What came of a run."""

    seed: int
    nodes: int
    digest: str
    violations: tuple[Violation, ...]
    faults: tuple[Fault, ...]
    lines: tuple[tuple[int, str, str], ...] = field(repr=False)
    names: tuple[str, ...]
    virtual_ms: int
    events: int
    changes: int
    acknowledged: int
    starts: int
    fencings: int
    one_sided: int
    plans: int
    options: RunOptions = field(default_factory=RunOptions)
    """With all that a swarm run has drawn."""
    counts: Mapping[str, int] = field(default_factory=dict)
    """How many forecasts were asked for and compared, and how many addresses taken over."""


class World:
    """One run, from power-on to judgement."""

    def __init__(
        self,
        seed: int,
        options: RunOptions,
        *,
        make: ReplicaMaker,
        planner: Planner,
        faults: tuple[Fault, ...] | None = None,
    ) -> None:
        """Make everything that the seed says; `faults` replaces those that it would draw."""
        self.seed = seed
        self.options = options
        self.clock = Clock()
        self.trace = Trace(self.clock)
        chance = Chance(seed, "world")
        count = options.nodes or chance.weighted([(2, 35), (3, 45), (4, 8), (5, 12)])
        device = make_device(options.quorum_device, count, self.clock, Chance(seed, "qdevice"))
        if options.has_watchdogs and device is None:
            count = max(count, WATCHDOG_NODES_MIN)
        reset_ms = watchdog_times(TOKEN_MS, has_quorum_device=device is not None).reset_ms
        self._has_watchdogs = options.has_watchdogs
        self._chance = chance
        shapes = draw_shapes(Chance(seed, "shapes")) if options.shapes is None else options.shapes
        is_generated = options.config == "generated" or (
            options.config == "any" and Chance(seed, "config").percent(GENERATED_PERCENT)
        )
        generated = generate(seed, nodes=count, ticket=TICKET) if is_generated else b""
        self._cib_options = replace(
            draw_options(
                Chance(seed, "cib"),
                nodes=count,
                fencing=options.has_watchdogs or options.fencing,
            ),
            devices=options.devices or "plain",
            has_keys=options.has_keys,
            shapes=shapes,
            generated=generated,
            remotes=tuple(f"remote{n}" for n in range(1, options.remotes + 1)),
            guests=tuple(f"guest{n}" for n in range(1, options.guests + 1)),
            watchdog_timeout_s=2 * reset_ms // 1000 if options.has_watchdogs else 0,
        )
        self.faults = (
            draw_faults(
                Chance(seed, "faults"),
                nodes=count,
                count=FAULTS if options.count is None else options.count,
                from_ms=FAULTS_FROM_MS,
                spacing_ms=SPACING_MS,
                kinds=options.kinds,
                remotes=options.remotes + options.guests,
                has_quorum_device=device is not None,
                is_swarm=options.is_swarm,
            )
            if faults is None
            else faults
        )
        absence = Chance(seed, "absence")
        if options.is_swarm and faults is None and absence.percent(50):
            self.faults = with_long_absence(self.faults, absence.between(1, count))
        if options.is_swarm and faults is None:
            self.faults = with_pauses(self.faults, Chance(seed, "pauses"))
        if generated and faults is None:
            self.faults = aim_faults(self.faults, generated, Chance(seed, "aim"))
        ids = tuple(NodeId(n) for n in range(1, count + 1))
        self.names = tuple(NodeName(f"node{n}") for n in ids)
        self.engine = SimulatedEngine(
            ids,
            self.clock,
            Chance(seed, "network"),
            waits_for_all=chance.percent(20),
            device=device,
            tell=lambda node_id, text: self.trace.tell("", text),
        )
        self.services = Services(self.clock)
        self.judge = Judge(self.clock, self.trace, self.services, planner)
        self.network = ClientNetwork(self.clock, self.services)
        self.network.hears_others = options.wiring.probes_addresses
        self._stateless_judge = StatelessJudge(
            self.clock, self.network, self.judge.ledger, self.judge.accuse
        )
        self.judge.on_start = self._stateless_judge.saw_start
        self.planner = planner
        self._make, self._wiring = make, options.wiring
        self._races = self._cold_until_ms = 0
        self._interrupts: list[str] = []
        self._is_changing_nodes = False
        has_spare = any(fault.kind == "add-node" for fault in self.faults)
        self._spare_id = NodeId(count + 1) if has_spare else None
        self.remotes = {
            NodeName(n): self._make_remote(NodeName(n))
            for n in (*self._cib_options.remotes, *self._cib_options.guests)
        }
        self._outposts = dict(self.remotes)
        """The remote nodes' machines, including those that can replace them."""
        for name in map(NodeName, self._cib_options.remotes):
            successor = self.remotes[name].successor = self._make_remote(successor_of(name))
            self._outposts[successor.name] = successor
        self.names = (*self.names, *(self._outposts if options.is_swarm else self.remotes))
        node_list = self._node_list(ids)
        self.machines = [self._make_machine(node_id, node_list) for node_id in ids]
        self.harm = HarmJudge(
            self.clock,
            self.engine,
            self.services,
            planner,
            self.judge.ledger,
            self.machines,
            self.remotes,
            self.judge.accuse,
        )
        self._by_name = {machine.name: machine for machine in self.machines}
        if self._spare_id is not None:
            self.names = (*self.names, NodeName(f"node{self._spare_id}"))
        self._powers: dict[NodeName, Power] = {m.name: m for m in self.machines}
        self._powers.update({name: RemotePower(each) for name, each in self.remotes.items()})
        self.devices = FenceDevices(self.clock, Chance(seed, "devices"), self._powers)
        self.network.reaches_device_of = self.devices.is_connected
        if options.devices == "sbd":
            self.devices.runs_sbd = lambda name: (
                name in self._by_name and self._by_name[name].runs_sbd
            )
        if options.devices == "bmc":
            self.devices.switching_ms = (BMC_ACTS_MS, BMC_ACTS_MS)
        self._fencing_judge = FencingJudge(
            self.clock,
            self.engine,
            self.devices,
            self.network,
            self.harm,
            self.judge,
            self._by_name,
        )
        self._pause_judge = PauseJudge(
            self.clock, self.services, self.judge.ledger, self._by_name, self.judge.accuse
        )
        self.judge.on_counted_off = self._pause_judge.saw_counted_off
        self.judge.before_start = self._pause_judge.saw_start
        self.devices.reads_later = self._leave_sbd_message
        self.judge.node_count = count
        self.judge.has_watchdogs = options.has_watchdogs
        self.devices.on_lie = self.services.lie_about
        self.judge.devices = self.devices
        self.judge.together_us = lambda one, other: (
            0
            if one in self._outposts or other in self._outposts
            else self.engine.together_us(NodeId(int(one[4:])), NodeId(int(other[4:])))
        )
        self.judge.boots_of = lambda name: (self._outposts.get(name) or self._by_name[name]).boots
        self.judge.sees = self._sees
        for machine in self.machines:
            machine.devices = self.devices
        self.clients = Administrators(
            self.machines,
            self.clock,
            Chance(seed, "clients"),
            self.trace,
            self.judge.saw_answer,
        )
        self.clients.may_fence = self._cib_options.is_fencing_on
        self.clients.are_away = not options.has_clients
        self.clients.keeps_request_ids = options.wiring.keeps_request_ids
        self.clients.on_ask = self.judge.saw_question
        self._upgrader = Upgrader(self.machines, self.clients, self._are_in_step)
        self.planner.is_pure = options.wiring.plans_purely
        self.planner.on_difference = lambda what: self.judge.accuse("S6", "", what)

    def _make_machine(self, node_id: NodeId, node_list: NodesConfigured) -> Machine:
        seed = self.seed
        machine = Machine(
            NodeName(f"node{node_id}"),
            node_id,
            node_list,
            clock=self.clock,
            chances=lambda concern: Chance(seed, concern),
            engine=self.engine,
            services=self.services,
            network=self.network,
            planner=self.planner,
            make=self._make,
            trace=self.trace,
            look=self._look,
            on_bug=self.judge.accuse,
            wiring=self._wiring,
            has_watchdog=self._has_watchdogs,
        )
        self._equip(machine.agents)
        machine.agents.on_begin = partial(self._interrupt, machine)
        machine.on_reset = lambda why: self.harm.saw_reset(machine, why)
        machine.on_result = self._race
        machine.remotes = self.remotes
        return machine

    def _look(self, machine: Machine, event: Event, effects: tuple[Effect, ...]) -> None:
        self.judge.saw_event(machine, event, effects)
        self.harm.saw_event(machine, event, effects)
        self._fencing_judge.saw_event(machine, event, effects)
        self._pause_judge.saw_event(machine, effects)
        if STATELESS in self._cib_options.shapes:
            self._stateless_judge.saw_event(machine, event, effects)

    def _leave_sbd_message(self, command: LedgerEntry) -> bool:
        """Say whether the target is paused, so that it reads the message only when it resumes."""
        machine = self._by_name[command.target]
        if machine.is_paused:
            machine.read_sbd_message()
            self._pause_judge.saw_counted_off(command.target, command.executor)
        return machine.is_paused

    def _equip(self, agents: AgentHost) -> None:
        agents.locate = self._locate
        agents.probes_set_scores = self.options.probes_set_scores

    def _make_remote(self, name: NodeName) -> RemoteMachine:
        chance = Chance(self.seed, name)
        kind = GuestMachine if name in self._cib_options.guests else RemoteMachine
        remote = kind(name, self.clock, chance, self.services, self.trace)
        remote.agents.wiring = self._wiring
        self._equip(remote.agents)
        remote.agents.wall_ms = lambda: WALL_BASE_MS + self.clock.now_ms
        remote.agents.set_score = partial(self._set_remote_score, remote)
        remote.on_taken = partial(self.judge.saw_remote_taken, name)
        return remote

    def _sees(self, one: NodeName, other: NodeName) -> bool:
        """Say whether a member is in a node's group. A remote node goes by its holder's."""
        remote = self._outposts.get(one)
        if remote is not None and remote.hold is not None:
            one = remote.hold.member
        if one in self._outposts or other in self._outposts:
            return False
        daemon = self._by_name[one].daemon
        return daemon is not None and int(other[4:]) in [each.node_id for each in daemon.members]

    def _set_remote_score(self, remote: RemoteMachine, resource: str) -> None:
        """The first remote node is the best place to promote; its agent says so by its holder."""
        daemon = self._by_name[remote.hold.member].daemon if remote.hold is not None else None
        if remote.name in ("remote1", "guest1") and daemon is not None:
            values = ((f"master-{resource}", str(10 * SCORE_STEP)),)
            request = SetAttributes(node=remote.name, values=values)
            request_id = RequestId(f"{SCORE_REQUEST}{self.clock.now_us}")
            daemon.submit(request_id, request, lambda answer: None)

    def _locate(self, name: NodeName) -> NodeName | None:
        """Return the machine that a migration to a node arrives on; None if that is down."""
        if name in self.remotes:
            remote = self.remotes[name].in_use
            return remote.name if remote.is_on else None
        machine = self._by_name.get(name)
        return name if machine is not None and machine.is_on and not machine.is_frozen else None

    # The run.

    def run(self) -> RunResult:
        """Run it all and return what came of it."""
        if self.begin():
            if TICKETED in self._cib_options.shapes or self._cib_options.generated:
                self.clients.set_ticket("grant")
            self.harm.begin()
            self._suffer()
            self._heal()
            self._settle()
            self.judge.check_tables(self.machines)
            self.judge.check_history(self.machines, self.clients)
            self.judge.check_answers(self.clients)
        return self._result()

    def begin(self) -> bool:
        """Switch all on; say whether the first configuration was taken."""
        for machine in self.machines:
            self.clock.after_ms(self._chance.between(0, 2_000), machine.power_on)
        for remote in self._outposts.values():
            remote.power_on()
        return self._configure()

    def _configure(self) -> bool:
        """Wait for a quorate cluster and give it its first configuration."""
        first: Change | None = None
        while self.clock.now_ms < CONFIGURED_BY_MS:
            self._run_ms(500)
            if first is not None and first.outcome is None:
                continue
            if first is not None and first.outcome is Outcome.ACKNOWLEDGED:
                return True
            for machine in self.machines:
                daemon = machine.daemon
                if daemon is None or daemon.last_quorum is None:
                    continue
                if daemon.last_quorum.is_quorate and len(daemon.members) == len(self.machines):
                    nodes = tuple((int(m.node_id), str(m.name)) for m in self.machines)
                    base, version = daemon.replica.configuration, daemon.replica.version
                    spare = "" if self._spare_id is None else f"node{self._spare_id}"
                    cib = first_cib(base, nodes, self._cib_options, spare=spare)
                    first = self.clients.configure_first(machine, cib, version)
                    break
        answer = "never asked" if first is None else f"{first.outcome} {first.code}"
        self.judge.accuse("L1", "", f"the first configuration was not accepted: {answer}")
        return False

    def _suffer(self) -> None:
        """Let the faults happen while clients work, until all of them are over."""
        start_us = self.clock.now_us
        end_ms = max((fault.ends_ms for fault in self.faults), default=20_000)
        for fault in self.faults:
            self.clock.at_us(start_us + fault.at_ms * MS, self._doer(fault))
        self.clients.work(start_us + end_ms * MS)
        self._run_ms(end_ms + 100)

    def _heal(self) -> None:
        """Take every fault away and let an administrator start what is down."""
        self.trace.tell("", "all faults are over")
        self.engine.on_ring.clear()
        self.engine.heal()
        self._races = 0
        self.devices.trouble, self.devices.outage_ends_us = "", 0
        self.devices.unplugged.clear()
        self.services.homes.clear()
        self.services.are_stops_slow = False
        self._interrupts.clear()
        for machine in self.machines:
            machine.thaw()
            machine.agents.troubles.clear()
            machine.disk.is_failing, machine.disk.slow_us = False, 0
            machine.plan_us = (4_000, 60_000)
            machine.wall_offset_ms = 0
            machine.echoes = 0
            self.engine.calm(machine.node_id)
            self.engine.veto(machine.node_id, is_vetoed=False)
            daemon = machine.daemon
            if daemon is not None:
                daemon.thaw()
                self._end_busy(machine)

    def _settle(self) -> None:
        """Wait until all is at rest, then watch that it stays so."""
        end_ms = self.clock.now_ms + SETTLES_BY_MS
        cleanup_ms = self.clock.now_ms + CLEANUP_AFTER_MS
        rule, reasons, is_clean = "L1", ["not looked"], False
        while self.clock.now_ms < end_ms:
            self._start_all()
            self._run_ms(LOOK_EVERY_MS)
            if not is_clean and (self.clock.now_ms >= cleanup_ms or self._may_clean_up_early()):
                self.judge.check_nothing_missed(self.machines, self.planner)
                is_clean = self._clean_up()
                continue
            rule, reasons = self.judge.unsettled(self.machines, self.planner)
            if not rule and is_clean and self._stays_quiet():
                self.judge.check_same(self.machines)
                self._stateless_judge.check_clients()
                self.judge.check_reasons(self.machines, self.planner)
                self._drill()
                return
        self.judge.accuse(rule or "L3", "", "; ".join(reasons) or "it never stops planning")

    def _may_clean_up_early(self) -> bool:
        """A swarm run saves the wait if nothing is left to do."""
        return self.options.is_swarm and not self.judge.unsettled(self.machines, self.planner)[0]

    def _start_all(self) -> None:
        for machine in self.machines:
            machine.power_on()
            if not machine.is_stack_wanted:
                machine.start_stack()
        for remote in self._outposts.values():
            remote.mend()

    def _drill(self) -> None:
        """Fence a calm cluster's node by hand: a device shoots once, however soon it is back."""
        if not self.clients.may_fence or self.clients.are_away or self._has_watchdogs:
            return
        if self.options.is_swarm and not self._chance.percent(SWARM_DRILL_PERCENT):
            return
        asking, target = self._chance.shuffled([m for m in self.machines if not m.is_gone])[:2]
        if asking.daemon is None:
            return
        target.boot_us = FAST_BOOT_US if self._chance.percent(50) else None
        for machine in self.machines:
            machine.plan_us = (500, 10_000)
        shots = len(self.devices.ledger)
        request = FenceNode(target=target.name, task="reboot", client="drill")
        asking.tell(f"client: fence {target.name}")
        asking.daemon.submit(RequestId("sim-drill"), request, lambda answer: None)
        self._run_ms(DRILL_MS)
        # A remote node is fenced too if no other member may take its connection over.
        fencings = (each for each in self.devices.ledger[shots:] if each.target not in self.remotes)
        off = [each for each in fencings if each.task in OFF_TASKS]
        if not off or len(off) != len({each.device for each in off}):
            what = (
                f"{len(off)} fencing actions for one request:"
                f" {', '.join(str(e.target) for e in off)}"
            )
            self.judge.accuse("S3", asking.name, what)

    def _stays_quiet(self) -> bool:
        before = sum(machine.daemon.plans_wanted for machine in self.machines if machine.daemon)
        self._run_ms(QUIET_MS)
        after = sum(machine.daemon.plans_wanted for machine in self.machines if machine.daemon)
        rule, _ = self.judge.unsettled(self.machines, self.planner)
        return not rule and after - before <= QUIET_PLANS_MAX

    def _clean_up(self) -> bool:
        """`pcs resource refresh`, by an administrator; False where no daemon is there to ask."""
        for machine in self.machines:
            if machine.daemon is not None:
                self.trace.tell(machine.name, "client: refresh")
                request = ClearHistory(only_failed=False)
                machine.daemon.submit(RequestId("sim-cleanup"), request, lambda answer: None)
                return True
        return False

    def _run_ms(self, ms: int) -> None:
        self.clock.run_until_us(self.clock.now_us + ms * MS)

    def _result(self) -> RunResult:
        changes = self.clients.changes
        return RunResult(
            seed=self.seed,
            nodes=len(self.machines),
            digest=self.trace.digest,
            violations=tuple(self.judge.violations),
            faults=self.faults,
            lines=tuple(self.trace.lines),
            names=tuple(str(name) for name in self.names),
            virtual_ms=self.clock.now_ms,
            events=self.trace.events,
            changes=len(changes),
            acknowledged=sum(c.outcome is Outcome.ACKNOWLEDGED for c in changes),
            starts=sum(w.what == "start" for w in self.services.logged),
            fencings=sum(each.task in OFF_TASKS for each in self.devices.ledger),
            one_sided=self.engine.one_sided,
            plans=self.planner.computed,
            options=self.options,
            counts={"takeovers": takeovers}
            if (takeovers := self._stateless_judge.takeovers)
            else {},
        )

    # The faults.

    def _doer(self, fault: Fault) -> Callable[[], None]:
        def do() -> None:
            if fault.kind == "ambush":
                self.trace.tell("", f"FAULT {fault}, with the next ring")
                self.engine.on_ring.append(lambda: self._ambush(fault))
                return
            self.trace.tell("", f"FAULT {fault}")
            self._begin(fault)

        return do

    def _ambush(self, fault: Fault) -> None:
        """Let the fault fall within the first moments of a new ring."""
        after_ms = self._chance.weighted([((0, 3), 30), ((3, 30), 40), ((30, 150), 30)])
        sprung = replace(fault, kind=fault.detail, detail="")
        self.clock.after_ms(self._chance.between(*after_ms), lambda: self._begin(sprung))

    def _begin(self, fault: Fault) -> None:
        """Carry a fault out; clients are often busy in that very moment."""
        self.harm.saw_fault(fault)
        if fault.kind not in BUSY_KINDS or not self._chance.percent(60):
            self._do(fault)
            return
        lag_us = self._chance.weighted([(0, 40), (4_000, 30), (60_000, 30)])
        slow = [machine.node_id for machine in self.machines if self._chance.percent(50)]
        self.engine.lag(slow, lag_us)
        busy_us = 4_000 + 2 * lag_us
        for _ in range(self._chance.between(1, 4)):
            self.clock.after_us(self._chance.between(0, busy_us), self.clients.change_something)

        def strike() -> None:
            self._do(fault)
            self.engine.lag(slow, 0)

        self.clock.after_us(self._chance.between(500, busy_us), strike)

    def _do_to_remote(self, fault: Fault) -> None:
        remote = list(self.remotes.values())[fault.nodes[0] - 1]
        member = self._chance.pick(self.machines)
        if fault.kind != "remote-move":
            remote.suffer(fault, [machine.name for machine in self.machines])
        elif member.daemon is not None:
            replica = member.daemon.replica
            moved = move_connection(replica.configuration, remote.resource, member.name)
            self.judge.saw_question(moved)
            request = Configure(
                based_on=replica.version, configuration=moved, origin=ChangeOrigin()
            )
            member.daemon.submit(RequestId(f"move-{self.clock.now_us}"), request, lambda _: None)

    def _do(self, fault: Fault) -> None:
        if fault.kind in REMOTE_KINDS:
            self._do_to_remote(fault)
            return
        machines = [m for m in self.machines if int(m.node_id) in fault.nodes or not fault.nodes]
        if not machines:
            return  # The node is none of the cluster's any more.
        match fault.kind:
            case "cut":
                self.engine.cut([frozenset(NodeId(n) for n in fault.nodes)])
                self._later(fault, self.engine.heal, "network healed")
            case "switch":
                self.begin_switch_outage(fault)
            case "cable":
                self.network.disconnect(machines[0].name, fault.lasts_ms)
                self._do(replace(fault, kind="cut"))
            case "client-cable":
                self.network.disconnect(machines[0].name, fault.lasts_ms)
            case "gateway":
                self.network.has_local_clients = fault.lasts_ms % 2 == 1
                self.network.disconnect(GATEWAY, fault.lasts_ms)
            case "unplug":
                self.unplug(fault, machines[0])
            case "crash" | "power-all":
                for machine in machines:
                    machine.power_off(fault.kind)
                    self._later(fault, machine.power_on)
            case "kill-daemon" | "kill-daemons":
                for machine in machines:
                    delay = self._chance.between(0, 2_000) if len(machines) > 1 else 0
                    self.clock.after_ms(delay, machine.kill_daemon)
            case "kill-corosync" | "stop-corosync":
                clean = fault.kind == "stop-corosync"
                for machine in machines:
                    machine.kill_corosync(is_clean=clean, down_us=fault.lasts_ms * MS)
            case "freeze":
                for machine in machines:
                    machine.freeze()
                    self._later(fault, machine.thaw)
            case "pause":
                self._pause(fault, machines[0])
            case "freeze-daemon":
                self._freeze_daemons(fault, machines)
            case "shutdown":
                self._shut_down(fault, machines)
            case "cold-start":
                self._start_cold(fault)
            case "cut-and-stop":
                self.engine.cut([frozenset(NodeId(n) for n in fault.nodes)])
                self._later(fault, self.engine.heal, "network healed")
                stop = partial(self._shut_down, fault, machines)
                self.clock.after_ms(self._chance.between(0, STOP_GAP_MS), stop)
            case "reform":
                self.engine.reform(machines[0].node_id)
            case "veto":
                self._veto(fault, machines[0])
            case "split":
                parts = [
                    frozenset(NodeId(int(node)) for node in part.split(","))
                    for part in fault.detail.split("|")
                ]
                self.engine.cut(parts)
                self._later(fault, self.engine.heal, "network healed")
            case "one-way":
                self.engine.shake(machines[0].node_id)
                self._later(fault, partial(self.engine.calm, machines[0].node_id), "heard again")
            case "stagger":
                for machine in self._chance.shuffled(machines):
                    self.clock.after_ms(
                        self._chance.between(0, 500), partial(self._drop_daemon, machine)
                    )
            case _:
                self._do_to_parts(fault, machines)

    def _pause(self, fault: Fault, machine: Machine) -> None:
        """Pause a machine. If it is to resume `alone`, the others lose their power just before."""
        machine.pause(does_clock_jump="jumps" in fault.detail)
        self._later(fault, machine.thaw)
        if "alone" in fault.detail:
            others = tuple(int(each.node_id) for each in self.machines if each is not machine)
            crash = Fault(fault.at_ms, "crash", others, FAILOVER_MS)
            self.clock.after_ms(fault.lasts_ms - 1_000, self._doer(crash))

    def begin_switch_outage(self, fault: Fault) -> None:
        """Cut every node off from the others and from the fence devices."""
        devices, ends_us = self.devices, self.clock.now_us + fault.lasts_ms * MS
        devices.retry_gaps_ms = RETRY_GAPS_MS[fault.detail]
        devices.outage_ends_us = max(devices.outage_ends_us, ends_us)
        self.engine.cut([frozenset({machine.node_id}) for machine in self.machines])
        for machine in self.machines:
            self.network.disconnect(machine.name, fault.lasts_ms)

        def end() -> None:
            if devices.outage_ends_us <= ends_us:
                self.trace.tell("", "the switch is back")
                self.engine.heal()

        self._later(fault, end)

    def unplug(self, fault: Fault, machine: Machine) -> None:
        """Take the power from a machine and from its BMC."""
        self.devices.retry_gaps_ms = RETRY_GAPS_MS[fault.detail]
        self.devices.unplugged.add(machine.name)
        machine.power_off("unplugged")
        self._later(fault, partial(self.devices.unplugged.discard, machine.name))
        self._later(fault, machine.power_on)

    def _drop_daemon(self, machine: Machine) -> None:
        """Kill a daemon that comes back only when a person starts it."""
        if machine.daemon is not None and not machine.is_frozen:
            machine.is_stack_wanted = False
            machine.kill_daemon()
            machine.after(self._chance.between(1_000, 40_000) * MS, machine.start_stack)

    def _do_to_parts(self, fault: Fault, machines: list[Machine]) -> None:
        """Carry out what concerns agents, devices, disks, queues and clocks."""
        match fault.kind:
            case "agent":
                kind, resource, task, runs = fault.detail.split()
                machines[0].agents.troubles[(resource, task)] = Trouble(kind, int(runs))
            case "service-dies":
                for copy in self.services.copies_of(fault.detail):
                    self.services.stop(copy.resource, copy.node, what="died")
            case "device":
                self.devices.trouble = fault.detail
                self._later(fault, self._mend_devices, "devices are well again")
            case "disk-slow":
                machines[0].disk.slow_us = self._chance.between(20, 2_000) * MS
                self._later(fault, lambda: self._mend_disk(machines[0]))
            case "disk-full":
                machines[0].disk.is_failing = True
                self._later(fault, lambda: self._mend_disk(machines[0]))
            case "disk-altered" | "disk-old" | "disk-gone":
                self._spoil_disk(fault, machines[0])
            case "race":
                self._races = int(fault.detail)
            case "late-result":
                for machine in machines:
                    machine.echoes = int(fault.detail)
            case "device-wrong":
                self.devices.trouble = "wrong"
                self._later(fault, self._mend_devices, "devices are wired well again")
                self.engine.cut([frozenset(NodeId(n) for n in fault.nodes)])
                self._later(fault, self.engine.heal, "network healed")
            case "role-agent":
                kind, resource, task, runs = fault.detail.split()
                machines[0].agents.troubles[(resource, task)] = Trouble(kind, int(runs))
            case "ticket":
                self.clients.set_ticket(fault.detail)
            case "release":
                self._change_release(fault, machines[0])
            case "add-node":
                self._when_together(self._add_node)
            case "remove-node":
                self._when_together(partial(self._remove_node, machines[0]))
            case "try-again" | "try-again-long":
                if machines[0].daemon is not None:
                    machines[0].daemon.is_engine_busy = True
                    self._later(fault, lambda: self._end_busy(machines[0]))
            case "slow-plan":
                for machine in machines:
                    machine.plan_us = (500_000, 6_000_000)
                    self._later(fault, lambda: self._mend_planners())
            case kind if kind in QDEVICE_KINDS and self.engine.device is not None:
                self.engine.device.suffer(fault, frozenset(m.node_id for m in machines))
            case "clock":
                machines[0].wall_offset_ms = int(fault.detail)
            case "wrong-clock":
                machines[0].wall_offset_ms = int(fault.detail)
                self._later(fault, partial(self._correct_clock, machines[0]), "clock corrected")
            case "slow-stop":
                self.services.are_stops_slow = True
            case "interrupt":
                self._interrupts.append(fault.detail)
            case "run-full":
                machines[0].is_run_full = True
                if fault.detail:
                    self._do_to_parts(replace(fault, kind=fault.detail), machines)
                self._later(fault, partial(self._empty_run, machines[0]), "/run has space again")
            case _:
                raise ValueError(f"no such fault: {fault.kind}")

    def _later(self, fault: Fault, act: Callable[[], None], words: str = "") -> None:
        def end() -> None:
            if words:
                self.trace.tell("", words)
            act()

        self.clock.after_ms(fault.lasts_ms, end)

    def _freeze_daemons(self, fault: Fault, machines: list[Machine]) -> None:
        for machine in machines:
            daemon = machine.daemon
            if daemon is not None and not machine.is_frozen:
                machine.tell("daemon frozen")
                daemon.freeze()
                self._later(fault, partial(self._thaw_daemon, machine, daemon))

    def _thaw_daemon(self, machine: Machine, daemon: Daemon) -> None:
        if not machine.is_frozen:
            daemon.thaw()

    def _shut_down(self, fault: Fault, machines: list[Machine]) -> None:
        for machine in machines:
            if machine.daemon is not None:
                self._stop_stack(machine)
                self._later(fault, machine.start_stack)

    def _start_cold(self, fault: Fault) -> None:
        """Stop all nodes, often the busiest last. Start them again, one of them much later."""
        if self.clock.now_ms < self._cold_until_ms:
            return
        self._cold_until_ms = self.clock.now_ms + fault.lasts_ms
        at_ms, order = 0, self._chance.shuffled(self.machines)
        if self._chance.percent(50):
            running = Counter(copy.node for copy in self.services.running())
            order.sort(key=lambda machine: running[machine.name])
        late = order[-1] if self._chance.percent(50) else self._chance.pick(order)
        for machine in order:
            self.clock.after_ms(at_ms, partial(self._stop_stack, machine))
            at_ms += self._chance.between(0, STOP_GAP_MS)
        for machine in order:
            wait_ms = fault.lasts_ms if machine is late else at_ms + STOP_GAP_MS
            self.clock.after_ms(wait_ms, machine.start_stack)

    def _interrupt(self, machine: Machine, task: str) -> None:
        """Kill the daemon of a machine whose agent has just begun, if such a fault is waiting."""
        if waiting := next((each for each in self._interrupts if each in (task, "any")), ""):
            self._interrupts.remove(waiting)
            machine.after(self._chance.between(0, 1_000) * MS, machine.kill_daemon)

    def _stop_stack(self, machine: Machine) -> None:
        if machine.daemon is not None:
            request_id = RequestId(f"sim-shutdown-{self.clock.now_us}")
            machine.daemon.submit(request_id, Shutdown(), lambda answer: None)

    def _veto(self, fault: Fault, machine: Machine) -> None:
        self.engine.veto(machine.node_id, is_vetoed=True)
        self._later(fault, lambda: self.engine.veto(machine.node_id, is_vetoed=False))

    def _race(self) -> None:
        """Let an administrator's change, and so a Halt, meet a result that is just reported."""
        if self._races > 0:
            self._races -= 1
            self.clock.after_us(self._chance.between(0, 1_500), self.clients.change_something)

    def _spoil_disk(self, fault: Fault, machine: Machine) -> None:
        """Let a machine come back with a bad file, once; its power or its daemon goes before.

        One disk a run: two bad ones may hold the only copies, and no rule can help then.
        """
        if self.judge.spoiled is not None and self.judge.spoiled != machine.name:
            return
        if machine.daemon is None or machine.is_frozen:
            return
        if fault.kind == "disk-old" and not machine.disk.has_older:
            return
        self.judge.saw_spoiled(machine.name)
        if self._chance.percent(50):
            machine.power_off("its disk goes bad")
            self._later(fault, machine.power_on)
        else:
            machine.kill_daemon("killed, its disk goes bad")
        match fault.kind:
            case "disk-old":
                machine.disk.bring_back_old()
            case "disk-gone":
                machine.disk.lose_file()
            case _:
                machine.disk.alter()

    def _change_release(self, fault: Fault, machine: Machine) -> None:
        """Upgrade a node's daemon, or take it back to the older release."""
        if machine.is_next_release:
            self._go_back(fault, machine)
            return
        self._install_other_release(fault, machine)
        self._when_together(self._upgrader.finish)

    def _install_other_release(self, fault: Fault, machine: Machine) -> None:
        machine.is_next_release = not machine.is_next_release
        if fault.detail == "shutdown":
            self._shut_down(fault, [machine])
        else:
            machine.kill_daemon("killed for the other release")

    def _go_back(self, fault: Fault, machine: Machine, tries: int = CHANGE_TRIES) -> None:
        """Take a node back when all disks have the older format; not at all if that takes long."""
        if not self._wiring.writes_older_first or self._upgrader.may_go_back():
            self._install_other_release(fault, machine)
        elif tries:
            self.clock.after_ms(1_000, lambda: self._go_back(fault, machine, tries - 1))

    # Nodes that come and go for good: one at a time, with all others present (DESIGN 5).

    def _node_list(self, ids: Iterable[NodeId]) -> NodesConfigured:
        nodes = tuple((node_id, NodeName(f"node{node_id}")) for node_id in sorted(ids))
        device_ms = self.engine.device.timeout_ms if self.engine.device else 0
        return NodesConfigured(
            cluster_name="sim", nodes=nodes, token_ms=TOKEN_MS, device_timeout_ms=device_ms
        )

    def _configure_nodes(self, ids: tuple[NodeId, ...]) -> None:
        """Bring another node list to every Corosync and daemon, as a reload does."""
        self.engine.configure(ids)
        for machine in self.machines:
            machine.configure(self._node_list(ids))

    def _are_together(self, machines: list[Machine]) -> bool:
        """Say whether all these daemons are in one quorate group, and nobody else is."""
        return all(
            machine.daemon is not None
            and not machine.is_frozen
            and machine.daemon.last_quorum is not None
            and machine.daemon.last_quorum.is_quorate
            and len(machine.daemon.members) == len(machines)
            for machine in machines
        )

    def _are_in_step(self, machines: list[Machine]) -> bool:
        """Say whether their disks all have what was acknowledged, as `cluster node remove` does."""
        first = machines[0].daemon
        if first is None or not self._are_together(machines):
            return False
        behind = first.replica.status().behind
        return all(machine.name not in behind for machine in machines)

    def _when_together(self, act: Callable[[], None], tries: int = CHANGE_TRIES) -> None:
        """Change the nodes as soon as all are there; an administrator gives up after a while."""
        if self._are_together(self.machines) and not self._is_changing_nodes:
            act()
        elif tries:
            self.clock.after_ms(1_000, lambda: self._when_together(act, tries - 1))

    def _add_node(self) -> None:
        node_id = self._spare_id
        if node_id is None:
            return
        self._spare_id = None
        self.trace.tell("", f"node{node_id} is added")
        ids = tuple(machine.node_id for machine in self.machines)
        self._configure_nodes((*ids, node_id))
        machine = self._make_machine(node_id, self._node_list((*ids, node_id)))
        machine.devices = self.devices
        self.machines.append(machine)
        self._by_name[machine.name] = machine
        self._powers[machine.name] = machine
        machine.power_on()

    def _remove_node(self, machine: Machine) -> None:
        """Shut a node's daemon down, and take it out of the cluster when it has left."""
        smallest = SMALLEST_TO_REMOVE_FROM + self._has_watchdogs  # Two nodes do not count on them.
        if machine not in self.machines or len(self.machines) < smallest:
            return
        if machine.daemon is None:
            return
        self._is_changing_nodes = True
        request_id = RequestId(f"sim-remove-{self.clock.now_us}")
        machine.daemon.submit(request_id, Shutdown(), lambda answer: None)
        deadline_us = self.clock.now_us + REMOVAL_MS * MS
        self.clock.after_ms(500, lambda: self._finish_removal(machine, deadline_us))

    def _finish_removal(self, machine: Machine, deadline_us: int) -> None:
        others = [other for other in self.machines if other is not machine]
        has_left = machine.leave is not None and machine.leave.is_clean and machine.is_on
        if has_left and not machine.is_stack_wanted and self._are_in_step(others):
            self._is_changing_nodes = False
            self.trace.tell("", f"{machine.name} is removed")
            self.machines.remove(machine)
            self.engine.stop(machine.node_id)
            machine.power_off("removed for good")
            machine.is_gone = True
            self._configure_nodes(tuple(other.node_id for other in others))
            self.clients.remove_node(others[0], machine.name)
            return
        if self.clock.now_us < deadline_us:
            self.clock.after_ms(500, lambda: self._finish_removal(machine, deadline_us))
            return
        self._is_changing_nodes = False
        machine.start_stack()

    def _correct_clock(self, machine: Machine) -> None:
        machine.wall_offset_ms = 0

    def _empty_run(self, machine: Machine) -> None:
        machine.is_run_full = False

    def _mend_devices(self) -> None:
        self.devices.trouble = ""

    def _mend_disk(self, machine: Machine) -> None:
        machine.disk.slow_us, machine.disk.is_failing = 0, False

    def _mend_planners(self) -> None:
        for machine in self.machines:
            machine.plan_us = (4_000, 60_000)

    def _end_busy(self, machine: Machine) -> None:
        daemon = machine.daemon
        if daemon is not None and daemon.is_alive:
            daemon.is_engine_busy = False
            daemon.empty_outbox()
