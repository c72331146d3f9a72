"""One machine: power, boots, Corosync, the daemon and what restarts it.

off --power_on--> booting --booted--> up --power_off--> off
up: Corosync down --start--> up --kill--> down;  daemon likewise, restarted by its supervisor
any --freeze--> nothing moves --thaw--> all that was due happens at once
any --pause--> frozen with its watchdog --thaw--> likewise, or its clock goes on where it stood
"""

from collections.abc import Callable

from msgspec import structs

from paceline.model.identifiers import NodeId, NodeName, RequestId
from paceline.model.operation import FenceResult, Operation, OperationResult
from paceline.model.status import OperationOutcome
from paceline.replica.effects import EXIT_STAYS_DOWN, Effect, ExecuteFence, Leave
from paceline.replica.events import (
    Departure,
    EngineEvent,
    Event,
    MemberAddress,
    NodesConfigured,
    WatchdogArmed,
)
from paceline.replica.identity import Identity
from paceline.replica.requests import SetAttributes
from paceline.sim.agents import LATE_REASON, OCF_ERROR, OCF_OK, AgentHost
from paceline.sim.chance import Chance
from paceline.sim.client_network import ClientNetwork
from paceline.sim.clock import MS, Act, Clock, PausableClock
from paceline.sim.daemon import TOKEN_MS, Daemon, ReplicaMaker
from paceline.sim.devices import FenceDevices
from paceline.sim.disk import Disk
from paceline.sim.engine import SimulatedEngine
from paceline.sim.planner import Planner
from paceline.sim.release import NEXT_VERSION, OLDER_VERSION, NextRelease
from paceline.sim.remotes import RemoteMachine
from paceline.sim.services import Services
from paceline.sim.trace import Trace
from paceline.sim.watchdog import Watchdog, watchdog_times
from paceline.sim.wiring import Wiring, without_failures

WALL_BASE_MS = 1_800_000_000_000
"""The wall clock at the world's beginning."""
BOOT_CLOCK_BASE_MS = 5_000
FAST_BOOT_US = 400_000
"""A small virtual machine is up again before the others miss it."""
DEVICE_RESTART_MS = 300
"""How long a restarted client of the quorum device is disconnected."""
SBD_LOOK_MS = 1_000
"""How often sbd reads its slot."""
SBD_RESET_MS = 5_000
"""The timeout of sbd's watchdog."""
SCORE_STEP = 1_000
"""Promotion scores lie so far apart that no preference of another resource outweighs them."""

SCORE_REQUEST = "score-"
"""How the ids of the requests begin with which agents set their promotion scores."""

Look = Callable[["Machine", Event, tuple[Effect, ...]], None]


class Machine:
    """One node's machine."""

    def __init__(
        self,
        name: NodeName,
        node_id: NodeId,
        node_list: NodesConfigured,
        *,
        clock: Clock,
        chances: Callable[[str], Chance],
        engine: SimulatedEngine,
        services: Services,
        network: ClientNetwork,
        planner: Planner,
        make: ReplicaMaker,
        trace: Trace,
        look: Look,
        on_bug: Callable[[str, str, str], None],
        wiring: Wiring,
        has_watchdog: bool = False,
    ) -> None:
        """Stand there without power, with an empty disk."""
        self.name = name
        self.node_id = node_id
        self.disk = Disk(chances(f"disk-{node_id}"), chances(f"spoils-{node_id}"))
        self.agents = AgentHost(name, services, chances(f"agents-{node_id}"))
        self.agents.wiring = wiring
        self.agents.set_score = self._set_score
        self.agents.after = self.after
        self.agents.now_us = lambda: clock.now_us
        self.agents.wall_ms = self.wall_ms
        self.agents.has_room = lambda: not (self.is_run_full and self.disk.is_failing)
        self.is_run_full = False
        """The executor then keeps its records on the disk, unless that is full too."""
        self.devices: FenceDevices | None = None
        self.remotes: dict[NodeName, RemoteMachine] = {}
        self.is_bare_metal = False
        """What its daemons report, from their next start on."""
        self.is_on = False
        self.is_frozen = False
        self.thawed_us = -1
        self.is_paused = False
        """It is frozen, and so is its watchdog."""
        self.resumed_us: int | None = None
        """When the last pause of this boot has ended."""
        self.network = network
        network.hosts[name] = self
        self.is_stack_wanted = False
        self.is_gone = False
        """It was removed from the cluster for good."""
        self.has_cluster = True
        """It has the cluster's files: not before `cluster node add`, nor after its removal."""
        self.unplugged = 0
        """How many administrators keep it without power."""
        self.keeps_corosync = False
        """Only the daemon was told to stop."""
        self.runs_sbd = False
        """Where sbd is used: it starts with the cluster, and only a clean stop ends it."""
        self.on_reset: Callable[[str], None] = lambda why: None
        """Called, with the reason, before the machine resets itself."""
        self.on_power_loss: Callable[[str], None] = lambda why: None
        """Called, with the reason, after it has lost power in any way."""
        self.written_cibs: list[bytes] = []
        """What its daemons wrote to cib.xml, oldest first: the checkpoints."""
        self.boots = 0
        self.daemon: Daemon | None = None
        self.leave: Leave | None = None
        self.wall_offset_ms = 0
        self.plan_us = (4_000, 60_000)
        self.boot_us: int | None = None
        """How long a boot takes; None leaves that to chance."""
        self.echoes = 0
        """How many of the next results come a second time, late and otherwise."""
        self.is_next_release = False
        """It has the next release: its daemons are of it from the next start on."""
        self.node_list = node_list
        self._clock = clock
        self._own_clock, self._watchdog_clock = PausableClock(clock), PausableClock(clock)
        self._chance = chances(f"machine-{node_id}")
        self._engine = engine
        self.services = services
        self._planner = planner
        self._make = make
        self._trace = trace
        self.on_result: Callable[[], None] = lambda: None
        """Lets the world act in the very moment of a result."""
        self.agents.on_result = self._saw_result
        self._look = look
        self._on_bug = on_bug
        self._wiring = wiring
        self.disk.is_synced_early = not wiring.syncs_before_saying
        self.disk.is_hushed = not wiring.tells_damage
        self._incarnation = 0
        self._booted_at_us = 0
        self._thaw_queue: list[Act] = []
        self._scores = 0
        self._watchdog = Watchdog(
            self._watchdog_clock,
            watchdog_times(TOKEN_MS, has_quorum_device=engine.device is not None),
            now_ms=self.boot_ms,
            after=self.after,
            reset=self._be_reset,
            is_starved=wiring.starves_watchdogs,
        )
        self._has_watchdog = has_watchdog

    # Power and freezing.

    def power_on(self) -> None:
        """Boot; when that is done, what is enabled starts."""
        if self.is_on or self.is_gone or self.unplugged:
            return
        self.is_on = True
        self.boots += 1
        self._incarnation = 0
        slow = self._chance.percent(15)
        boot_us = self._chance.between(2_000, 40_000 if slow else 9_000) * MS
        self._booted_at_us = self._own_clock.now_us
        self.tell(f"power on (boot {self.boots})")
        self.is_stack_wanted = True
        self.after(self.boot_us or boot_us, self.start_stack)

    def power_off(self, why: str) -> None:
        """Lose power: only what was synced stays."""
        if not self.is_on:
            return
        self.tell(f"POWER OFF: {why}")
        self.is_on, self.is_frozen, self.runs_sbd = False, False, False
        self._end_pause()
        self.resumed_us = None
        self._watchdog.disarm()
        self._thaw_queue.clear()
        self.services.lose_power(self.name)
        self.agents.lose_power()
        if self.daemon is not None:
            self.daemon.kill()
            self.daemon = None
        self.disk.lose_power()
        if self.devices is not None:
            self.devices.lied_about.discard(self.name)
        self._engine.kill(self.node_id, is_power_loss=True)
        self.on_power_loss(why)

    def freeze(self) -> None:
        """Stop everything on it but its watchdog, as when its kernel hangs."""
        if self.is_on and not self.is_frozen:
            self.tell("machine frozen")
            self.is_frozen = True
            self._engine.freeze(self.node_id)
            if self.daemon is not None:
                self.daemon.freeze()

    def pause(self, *, does_clock_jump: bool) -> None:
        """Stop everything on it, as a hypervisor does. Its watchdog never makes up for that."""
        if self.is_on and not self.is_frozen:
            self.freeze()
            self.is_paused = True
            self._watchdog_clock.pause()
            if not does_clock_jump:
                self._own_clock.pause()

    def _end_pause(self) -> None:
        if self.is_paused:
            self.is_paused, self.resumed_us = False, self._clock.now_us
            self._own_clock.resume()
            self._watchdog_clock.resume()

    def thaw(self) -> None:
        """Go on; all that was due meanwhile happens now, in its order."""
        if self.is_on and self.is_frozen:
            self.tell("machine thawed")
            self.is_frozen, self.thawed_us = False, self._clock.now_us
            self._end_pause()
            self._engine.thaw(self.node_id)
            due, self._thaw_queue = self._thaw_queue, []
            for act in due:
                act()
            if self.daemon is not None:
                self.daemon.thaw()

    def after(self, delay_us: int, act: Act) -> None:
        """Let something happen on this machine, unless it loses power before; frozen, it waits."""
        boot = self.boots

        def act_if_on() -> None:
            if self.boots != boot or not self.is_on:
                return
            if self.is_frozen:
                self._thaw_queue.append(act_if_on)
            else:
                act()

        self._own_clock.after_us(delay_us, act_if_on)

    # Corosync and the daemon.

    def start_stack(self) -> None:
        """Start Corosync and the daemon, where they do not run."""
        self.is_stack_wanted, self.keeps_corosync = self.has_cluster, False
        self.leave = None
        if not self.is_on or not self.has_cluster:
            return
        if self.is_frozen:
            self.after(0, self.start_stack)
            return
        self._engine.start(self.node_id)
        self.runs_sbd = True
        if self.daemon is None:
            self.after(self._chance.between(100, 1_500) * MS, self.start_daemon)

    def start_daemon(self) -> None:
        """Start a daemon; it settles what an earlier one of this boot left running."""
        if self.daemon is not None or not self.is_stack_wanted:
            return
        if self.agents.has_orphans():
            if self._chance.percent(50):
                self.after(300 * MS, self.start_daemon)
                return
            self.agents.kill_orphans()
        self._incarnation += 1
        identity = Identity(
            node=self.name,
            node_id=self.node_id,
            boot_id=f"{self.name}-boot-{self.boots if self._wiring.names_lives else 1}",
            incarnation=self._incarnation if self._wiring.names_lives else 1,
            version=NEXT_VERSION if self.is_next_release else OLDER_VERSION,
            has_watchdog=self._has_watchdog,
        )
        if hasattr(identity, "is_bare_metal"):  # Not in 0.7.0.
            identity = structs.replace(identity, is_bare_metal=self.is_bare_metal)
        release = None
        if self.is_next_release:
            release = NextRelease(waits_for_the_upgrade=self._wiring.waits_for_the_upgrade)
        words = ", the next release" if release is not None else ""
        self.tell(f"daemon starts (incarnation {self._incarnation}{words})")
        self.daemon = Daemon(
            self,
            identity,
            make=self._make,
            planner=self._planner,
            chance=self._chance,
            trace=self._trace,
            pid=1000 + self._incarnation,
            wiring=self._wiring,
            release=release,
        )

    def kill_daemon(self, why: str = "killed") -> None:
        """End the daemon without a word; its agents live on, its supervisor starts a new one."""
        daemon = self.daemon
        if daemon is None or self.is_frozen:
            return
        self.tell(f"daemon {why}")
        self._end_daemon(daemon, Departure.PROCESS_DOWN)
        self.after(self._chance.between(100, 3_000) * MS, self.start_daemon)

    def kill_corosync(self, *, is_clean: bool, down_us: int) -> None:
        """End Corosync, by SIGKILL or SIGTERM; it is started again later."""
        if not self.is_on or self.is_frozen:
            return
        self.tell("corosync stopped" if is_clean else "corosync killed")
        if is_clean:
            self._engine.stop(self.node_id)
        else:
            self._engine.kill(self.node_id)
        daemon = self.daemon
        if daemon is not None:
            self.after(
                self._chance.between(5, 165) * MS,
                lambda: daemon.lose_engine() if daemon.is_alive else None,
            )
        self.after(down_us, self._restart_corosync)

    def _restart_corosync(self) -> None:
        if self.is_stack_wanted:
            self.tell("corosync starts")
            self._engine.start(self.node_id)

    def _end_daemon(self, daemon: Daemon, departure: Departure) -> None:
        daemon.kill()
        self.daemon = None
        self._watchdog.let_go()
        self.agents.drop_daemon()
        self.disk.lose_daemon()
        if not self._wiring.keeps_volatile_state:
            self.disk.volatile = b""
        if not self._wiring.keeps_failures:
            self.disk.volatile = without_failures(self.disk.volatile)
        self._engine.disconnect(self.node_id, departure)

    # What the daemon reaches (`daemon.Surroundings`).

    def boot_ms(self) -> int:
        """Return the boot-time clock."""
        return BOOT_CLOCK_BASE_MS + (self._own_clock.now_us - self._booted_at_us) // MS

    def wall_ms(self) -> int:
        """Return the wall clock, with this machine's error."""
        return WALL_BASE_MS + self._clock.now_ms + self.wall_offset_ms

    def nodes(self) -> NodesConfigured:
        """Return the node list."""
        return self.node_list

    def configure(self, node_list: NodesConfigured) -> None:
        """Take another corosync.conf."""
        self.node_list = node_list
        if self.daemon is not None:
            self.daemon.configure(node_list)

    def connect(
        self, pid: int, listener: Callable[[str, EngineEvent], None]
    ) -> MemberAddress | None:
        """Join the engine's group."""
        return self._engine.connect(self.node_id, pid, listener)

    def send(self, payload: bytes) -> bool:
        """Give the engine an entry."""
        return self._engine.send(self.node_id, payload)

    def reconnect_device(self) -> None:
        """Restart the client of the quorum device."""
        self._engine.disconnect_device(self.node_id)
        self.after(DEVICE_RESTART_MS * MS, lambda: self._engine.connect_device(self.node_id))

    def device_connection(self) -> str:
        """Return the name of its connection to the quorum device; empty if it has none."""
        device = self._engine.device
        return device.name_connection(self.node_id) if device is not None else ""

    def hears(self, other: NodeId) -> bool:
        """Say whether packets of another node's Corosync arrive."""
        return self._engine.reaches(other, self.node_id)

    def fence(self, effect: ExecuteFence, report: Callable[[FenceResult], None]) -> None:
        """Run a fence agent on this machine."""
        operation, boot = effect.operation, self.boots
        self.tell(f"asks {operation.device}: {operation.task} {operation.target}")

        def answer(result: FenceResult) -> None:
            self.tell(f"{operation.device} on {operation.target}: {result.outcome} {result.rc}")
            if self.echoes > 0:
                self.echoes -= 1
                self.after(
                    self._chance.between(500, 30_000) * MS, lambda: self._repeat_fencing(result)
                )
            self._thaw_queue.append(lambda: report(result)) if self.is_frozen else report(result)

        if not self._wiring.waits_for_devices:
            done = FenceResult(
                operation_id=operation.operation_id, outcome=OperationOutcome.DONE, rc=0
            )
            self.after(10 * MS, lambda: answer(done))
            return
        if self.devices is not None:
            self.devices.execute(
                operation,
                self.name,
                lambda: self.is_on and self.boots == boot,
                lambda result: answer(result) if self.is_on and self.boots == boot else None,
            )

    def feed_watchdog(self, until_ms: int) -> WatchdogArmed | None:
        """Have the watchdog fed until a moment; return its times if that opened it."""
        return self._watchdog.times if self._watchdog.feed(until_ms) else None

    def set_watchdog(self, times: WatchdogArmed) -> None:
        """Give its watchdog other times, before the first boot."""
        self._watchdog.times = times

    @property
    def watchdog_ms(self) -> int:
        """How long its watchdog waits, if it has one."""
        return self._watchdog.times.reset_ms

    def read_sbd_message(self) -> None:
        """Be reset by sbd as soon as it runs."""
        self.after(self._chance.between(0, SBD_LOOK_MS) * MS, self._be_reset)

    def _be_reset(self) -> None:
        self.on_reset("reset by its watchdog")
        self.power_off("reset by its watchdog")
        self.power_on()

    def _saw_result(self, operation: Operation, result: OperationResult) -> None:
        """Let what the faults want happen around a result."""
        self.on_result()
        if self.echoes > 0:
            self.echoes -= 1
            delay_us = self._chance.between(500, 30_000) * MS
            self.after(delay_us, lambda: self._repeat(operation, result))

    def _repeat(self, operation: Operation, result: OperationResult) -> None:
        """Tell a result again, otherwise than it was: to whatever daemon lives by now."""
        daemon = self.daemon
        if daemon is None:
            return
        rc = OCF_ERROR if result.entry.rc == OCF_OK else OCF_OK
        entry = structs.replace(result.entry, rc=rc, exit_reason=LATE_REASON)
        self.tell(f"late again: {operation.action.task} {operation.action.resource} {rc}")
        daemon.hear_late(structs.replace(result, entry=entry))

    def _repeat_fencing(self, result: FenceResult) -> None:
        if self.daemon is not None:
            rc = 0 if result.rc else 1
            self.daemon.hear_late_fence(
                structs.replace(
                    result, rc=rc, outcome=OperationOutcome.DONE, exit_reason=LATE_REASON
                )
            )

    def _set_score(self, resource: str) -> None:
        """An agent sets the promotion score of its resource, where it is not what it should be."""
        daemon = self.daemon
        if daemon is None or daemon.is_frozen:
            return
        name, score = f"master-{resource}", str(SCORE_STEP * int(self.node_id))
        here = next((n for n in daemon.replica.status().nodes if n.name == self.name), None)
        if here is None or dict(here.attributes).get(name) != score:
            self._scores += 1
            request_id = RequestId(f"{SCORE_REQUEST}{self.name}-{self.boots}-{self._scores}")
            request = SetAttributes(node=self.name, values=((name, score),))
            daemon.submit(request_id, request, lambda answer: None)

    def planned_us(self) -> int:
        """Return how long the next plan takes."""
        return self._chance.between(*self.plan_us)

    def left(self, effect: Leave) -> None:
        """The daemon ended by itself: cleanly (then Corosync too), or to be started again."""
        daemon = self.daemon
        if daemon is None:
            return
        if effect.self_fencing:
            self.on_reset(effect.why)
            if effect.is_stale:
                self._engine.stop(self.node_id)
            self.power_off(effect.why)
            if effect.self_fencing == "reboot":
                self.power_on()
            return
        self.tell(f"daemon leaves: {effect.exit_status} {effect.why}")
        self._end_daemon(daemon, Departure.LEFT)
        self.leave = effect
        if effect.is_clean and self._wiring.disarms_watchdogs:
            self._watchdog.disarm()
            self.runs_sbd = False
        if effect.exit_status in (0, EXIT_STAYS_DOWN):
            self.is_stack_wanted = False
            self.after(200 * MS, self._stop_corosync)
        else:
            self.after(1_000 * MS, self.start_daemon)

    def _stop_corosync(self) -> None:
        if not self.is_stack_wanted and not self.keeps_corosync:
            self._engine.stop(self.node_id)
            if self.devices is not None and self.devices.runs_sbd is not None:
                self.after(SBD_RESET_MS * MS, self._reset_unless_sbd_feeds)

    def _reset_unless_sbd_feeds(self) -> None:
        """sbd ends with Corosync. After an unclean exit it is killed, and only a new one feeds."""
        if self.runs_sbd and not self.is_stack_wanted:
            self._be_reset()

    def failed(self, why: str) -> None:
        """The daemon's program broke: a bug; it dies and is started again."""
        self._on_bug("raised", self.name, why)
        self.kill_daemon(f"broke: {why}")

    def looked(self, event: Event, effects: tuple[Effect, ...]) -> None:
        """Let the judge see what was just handled."""
        self._look(self, event, effects)

    def tell(self, text: str) -> None:
        """Add to the story."""
        self._trace.tell(self.name, text)
