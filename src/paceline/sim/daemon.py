"""One life of one node's daemon: a replica, its events in order, its effects carried out in order.

    connecting --engine answers--> connected --engine dies--> connecting
    any --killed, or Leave carried out--> gone

The daemon reads several sockets, so events of the group, of the ring and of quorum come in their
own order each, and interleave by chance. When nothing waits any more, it says `InboxEmpty`.
"""

from collections import deque
from collections.abc import Callable
from typing import Protocol, assert_never

from msgspec import structs

from paceline.model.errors import PacelineError
from paceline.model.identifiers import NodeId, NodeName, RequestId
from paceline.model.operation import FenceResult, Operation, OperationResult
from paceline.model.plan import Plan
from paceline.model.status import OperationOutcome
from paceline.replica.driven import DrivenReplica
from paceline.replica.effects import (
    AnnounceAddress,
    CancelRecurring,
    CancelTimer,
    ClaimAddress,
    ComputePlan,
    Dial,
    Effect,
    Execute,
    ExecuteFence,
    FeedWatchdog,
    HangUp,
    HoldDeviceChecks,
    KeepCib,
    KeepPlanInput,
    KeepStanding,
    KeepVolatile,
    Leave,
    LimitLifetimes,
    Note,
    ProbeAddress,
    ProbeNetwork,
    RaiseAlert,
    ReadDeviceConnection,
    ReconnectQuorumDevice,
    Reply,
    Say,
    Send,
    SetTimer,
    WaitFenceDelay,
    WatchLinks,
    WriteCib,
    WriteJournal,
)
from paceline.replica.events import (
    Delivered,
    DeviceConnectionRead,
    EngineConnected,
    EngineEvent,
    EngineLost,
    Event,
    FenceDelayOver,
    FenceFinished,
    GroupChanged,
    InboxEmpty,
    LoopStalled,
    MemberAddress,
    NodesConfigured,
    OperationFinished,
    PlanComputed,
    QuorumChanged,
    Submitted,
    TimerFired,
    WatchdogArmed,
)
from paceline.replica.identity import Identity, Stored
from paceline.replica.log.entries import Changed, Planned, decode_entry, encode_entry
from paceline.replica.packed_plans import pack_plan
from paceline.replica.requests import Request, RequestAnswer
from paceline.sim.agents import AgentHost
from paceline.sim.chance import Chance
from paceline.sim.client_network import ClientNetwork
from paceline.sim.clock import MS, Act, Moment
from paceline.sim.disk import Disk
from paceline.sim.planner import Planner
from paceline.sim.release import NextRelease
from paceline.sim.remotes import Lines, RemoteMachine
from paceline.sim.stateless_links import StatelessLinks
from paceline.sim.trace import Trace
from paceline.sim.wiring import (
    Wiring,
    without_fencing,
    without_limits,
    without_promises,
    without_unclean,
)

OUTBOX_MAX = 10_000
INBOX_MAX = 200_000
STALL_MS_MIN = 50
RECONNECT_US = 100_000
FROZEN_LONG_MS = 500
"""After half a token without a turn a daemon knows nothing of the others any more."""
TOKEN_MS = 1_000
"""The engine's token, as its constructor has it."""
NOTICED_MS = 3 * TOKEN_MS
"""By then an engine has said that others are gone, if they were when it came back."""
LOST_ANSWER = 7
"""Which of the answers gets lost by a plant."""
TOLD_LEVELS = frozenset({"notice", "warning", "error"})


ReplicaMaker = Callable[[Identity, Stored], DrivenReplica]


class Surroundings(Protocol):
    """What a daemon reaches: its machine, and through it the world."""

    name: NodeName
    node_id: NodeId
    disk: Disk
    agents: AgentHost
    remotes: dict[NodeName, RemoteMachine]
    written_cibs: list[bytes]
    network: ClientNetwork

    def after(self, delay_us: int, act: Act) -> None:
        """Let something happen on the machine, unless it loses power before."""
        ...

    def boot_ms(self) -> int:
        """Return the boot-time clock."""
        ...

    def wall_ms(self) -> int:
        """Return the wall clock, ms since 1970."""
        ...

    def nodes(self) -> NodesConfigured:
        """Return the node list that the engine has."""
        ...

    def connect(
        self, pid: int, listener: Callable[[str, EngineEvent], None]
    ) -> MemberAddress | None:
        """Join the engine's group; None where no engine answers."""
        ...

    def send(self, payload: bytes) -> bool:
        """Give the engine an entry; False where it takes none now."""
        ...

    def reconnect_device(self) -> None:
        """Restart the client of the quorum device."""
        ...

    def device_connection(self) -> str:
        """Return the name of that client's connection; empty if it has none."""
        ...

    def hears(self, other: NodeId) -> bool:
        """Say whether packets of another node's Corosync arrive."""
        ...

    def fence(self, effect: ExecuteFence, report: Callable[[FenceResult], None]) -> None:
        """Run a fence agent."""
        ...

    def feed_watchdog(self, until_ms: int) -> WatchdogArmed | None:
        """Have the machine's watchdog fed; return its times if that opened it."""
        ...

    def planned_us(self) -> int:
        """Return how long the scheduler's process takes for the next plan."""
        ...

    def left(self, effect: Leave) -> None:
        """The daemon ended by itself."""
        ...

    def failed(self, why: str) -> None:
        """The daemon's program broke; it is a bug."""
        ...

    def looked(self, event: Event, effects: tuple[Effect, ...]) -> None:
        """Let the judge see what was just handled."""
        ...


class Daemon:
    """One life of a daemon."""

    def __init__(
        self,
        around: Surroundings,
        identity: Identity,
        *,
        make: ReplicaMaker,
        planner: Planner,
        chance: Chance,
        trace: Trace,
        pid: int,
        wiring: Wiring,
        release: NextRelease | None = None,
    ) -> None:
        """Read the disk and begin to seek the engine; without `release` it is of the older one."""
        self.identity = identity
        self.is_alive = True
        self.is_frozen = False
        self.members: tuple[MemberAddress, ...] = ()
        self.last_quorum: QuorumChanged | None = None
        self.plans_wanted = 0
        self.handled = 0
        self.outbox: deque[bytes] = deque()
        self.is_engine_busy = False
        self._fresh_at_us = 0
        self._around = around
        self._planner = planner
        self._chance = chance
        self._trace = trace
        self._pid = pid
        self._wiring = wiring
        self.release = release
        self._frozen_at_ms = 0
        self._engine_life = 0
        self._is_connected = False
        self._turn: Moment | None = None
        self._is_turn_planned = False
        self._queues: dict[str, deque[Event]] = {
            name: deque() for name in ("group", "ring", "quorum", "local")
        }
        self._first: deque[Event] = deque()
        self._timers: dict[str, tuple[int, int]] = {}
        self._timer_number = 0
        self._plan_token = -1
        self._older_plan: Plan | None = None
        self._waiting: dict[RequestId, Callable[[RequestAnswer], None]] = {}
        self._late: list[OperationResult] = []
        self._own: deque[bytes] = deque()
        self._answers = 0
        self._lines = Lines(around.name, around.remotes, self._after, self._post_local)
        self._stateless = StatelessLinks(
            around.name,
            around.network,
            hears=around.hears,
            now_ms=around.boot_ms,
            after=self._after,
            post=self._post_local,
        )
        stored = around.disk.open(self._after, self._post_local)
        if not wiring.keeps_disk:
            stored = Stored()
        if release is not None:
            stored = release.load(stored)
        stored = structs.replace(stored, started=around.agents.started())
        self.replica = make(identity, stored)
        self._seek_engine()

    # Life.

    @property
    def life(self) -> str:
        """Return boot and incarnation, for the log of services."""
        return f"{self.identity.boot_id}/{self.identity.incarnation}"

    def kill(self) -> None:
        """End it without a word."""
        self.is_alive = False
        self._waiting.clear()
        self._around.network.end_claims(self._around.name)

    def freeze(self) -> None:
        """Stop its loop; what comes meanwhile waits."""
        if not self.is_frozen:
            self.is_frozen = True
            self._frozen_at_ms = self._around.boot_ms()

    def thaw(self) -> None:
        """Let its loop go on: it notices the stall before anything that waited."""
        if self.is_frozen and self.is_alive:
            self.is_frozen = False
            stalled_ms = self._around.boot_ms() - self._frozen_at_ms
            if stalled_ms >= FROZEN_LONG_MS:
                self._fresh_at_us = self._trace.now_us + NOTICED_MS * MS
            if stalled_ms >= STALL_MS_MIN and self._wiring.tells_stalls:
                self._first.append(LoopStalled(stalled_ms=stalled_ms))
            self._plan_turn()

    def lose_engine(self) -> None:
        """The engine died: after what it still gave, the connection's end is seen."""
        self._engine_life += 1
        self._queues["group"].append(EngineLost())
        self._plan_turn()

    def submit(
        self, request_id: RequestId, request: Request, answer: Callable[[RequestAnswer], None]
    ) -> None:
        """Take a client's request."""
        self._waiting[request_id] = answer
        self._post_local(Submitted(request_id=request_id, request=request))

    def configure(self, nodes: NodesConfigured) -> None:
        """Corosync's configuration was loaded anew."""
        if self._is_connected:
            self._post_local(nodes)

    def hear_late(self, result: OperationResult) -> None:
        """A result comes that is not awaited any more: of an earlier life, or a second time."""
        if self._wiring.drops_late_results:
            self._post_local(OperationFinished(result=result))
        else:
            self._late.append(result)

    def hear_late_fence(self, result: FenceResult) -> None:
        """A fence device's answer comes a second time."""
        self._post_local(FenceFinished(result=result))

    @property
    def is_fresh(self) -> bool:
        """Say whether it can know how the others are: not from a long freeze on.

        Until another member's entry comes, or the engine would have told of a loss. Alone in the
        group, an entry of its own is enough: there is nobody else who could know more.
        """
        return self._trace.now_us >= self._fresh_at_us

    def has_unheard_loss(self) -> bool:
        """Say whether the loss of quorum was told and waits to be handled."""
        return any(
            isinstance(event, QuorumChanged) and not event.is_quorate
            for event in self._queues["quorum"]
        )

    def depth(self) -> int:
        """Return how many events and entries wait."""
        return sum(map(len, self._queues.values())) + len(self.outbox)

    def timers(self) -> int:
        """Return how many timers are set."""
        return len(self._timers)

    # Events.

    def _after(self, delay_us: int, act: Callable[[], None]) -> None:
        def act_if_alive() -> None:
            if self.is_alive:
                act()

        self._around.after(delay_us, act_if_alive)

    def _seek_engine(self) -> None:
        life, me = self._engine_life, self._around.node_id

        def hear(socket: str, event: EngineEvent) -> None:
            if self.is_alive and self._engine_life == life and not self._is_own_again(event):
                is_of_other = isinstance(event, Delivered) and event.sender.node_id != me
                if is_of_other and not self.is_frozen:
                    self._fresh_at_us = 0
                self._queues[socket].append(event)
                self._plan_turn()

        if self.is_frozen:
            self._after(RECONNECT_US, self._seek_engine)
            return
        address = self._around.connect(self._pid, hear)
        if address is None:
            self._after(RECONNECT_US, self._seek_engine)
            return
        self._is_connected = True
        self._first.append(self._around.nodes())
        self._first.append(EngineConnected(address=address))
        self._plan_turn()

    def _post_local(self, event: Event) -> None:
        self._queues["local"].append(event)
        self._plan_turn()

    def _plan_turn(self) -> None:
        if self.is_alive and not self.is_frozen and not self._is_turn_planned:
            self._is_turn_planned = True
            delay_us = self._chance.between(20, 400)
            if self._chance.percent(1):
                delay_us = self._chance.between(1_000, 45_000)
            self._after(delay_us, self._take_turn)

    def _take_turn(self) -> None:
        self._is_turn_planned = False
        while self.is_alive and not self.is_frozen:
            event = self._next_event()
            if event is None:
                self._handle(InboxEmpty())
                return
            self._handle(event)

    def _next_event(self) -> Event | None:
        if self._first:
            return self._first.popleft()
        filled = [queue for queue in self._queues.values() if queue]
        return self._chance.pick(filled).popleft() if filled else None

    def _handle(self, event: Event) -> None:
        self._note_engine(event)
        event = self._heard(event)
        self._trace.take(self._around.name, event)
        self.handled += 1
        try:
            effects = self.replica.handle(
                event, now_ms=self._around.boot_ms(), wall_ms=self._around.wall_ms()
            )
        except (PacelineError, ArithmeticError, LookupError, TypeError, ValueError) as error:
            self._around.failed(f"{type(error).__name__} in {type(event).__name__}: {error}")
            return
        for effect in effects:
            if self.is_alive:
                self._trace.take(self._around.name, effect)
                self._carry_out(effect)
        if self.is_alive:
            self._around.looked(event, effects)

    def _heard(self, event: Event) -> Event:
        """Return the event as this release and this wiring tell it."""
        wiring = self._wiring
        if isinstance(event, QuorumChanged):
            if not wiring.tells_quorum_loss:
                event = structs.replace(event, is_quorate=True)
            if not wiring.tells_quorum_votes:
                event = structs.replace(event, quorum_votes=1)
            if not wiring.tells_all_votes:
                votes = ((self._around.node_id, event.quorum_votes),)
                event = structs.replace(event, votes=votes)
        elif isinstance(event, FenceFinished) and not wiring.tells_fence_failures:
            done = structs.replace(event.result, outcome=OperationOutcome.DONE, rc=0)
            event = structs.replace(event, result=done)
        elif self.release is not None:
            event = self.release.read(event)
        if isinstance(event, Delivered):
            event = self._with_planted_entry(event)
        return event

    def _with_planted_entry(self, event: Delivered) -> Delivered:
        """Return a delivered entry without what a plant takes out of it."""
        wiring = self._wiring
        if wiring.compares_versions and wiring.has_interlock:
            return event
        entry = decode_entry(event.payload)
        if isinstance(entry, Changed) and not wiring.compares_versions:
            entry = structs.replace(entry, based_on=self.replica.version)
        elif isinstance(entry, Planned) and not wiring.has_interlock:
            entry = without_limits(entry)
        else:
            return event
        return structs.replace(event, payload=encode_entry(entry))

    def _note_engine(self, event: Event) -> None:
        """Keep what the engine said last, for the judge."""
        if isinstance(event, QuorumChanged):
            self.last_quorum = event
        elif isinstance(event, GroupChanged):
            self.members = event.members
        elif isinstance(event, Delivered) and self._is_alone():
            self._fresh_at_us = 0
        elif isinstance(event, EngineLost):
            self.last_quorum, self.members, self._is_connected = None, (), False
            self.outbox.clear()
            for name in ("group", "ring", "quorum"):
                self._queues[name].clear()
            self._after(RECONNECT_US, self._seek_engine)

    def _is_alone(self) -> bool:
        """Say whether it is alone in the group, and no change of that waits to be heard."""
        waits = any(isinstance(event, GroupChanged) for event in self._queues["group"])
        return len(self.members) == 1 and not waits

    # Effects.

    def _carry_out(self, effect: Effect) -> None:
        match effect:
            case Send():
                self._send(effect.payload)
            case WriteJournal():
                if not self._wiring.keeps_promises:
                    effect = without_promises(effect)
                if self.release is not None:
                    effect = self.release.store(effect, self.replica.configuration)
                self._around.disk.write(effect)
            case WriteCib():
                self._around.written_cibs.append(effect.configuration)
            case KeepCib() | KeepPlanInput() | RaiseAlert():
                pass
            case KeepStanding():
                self._around.disk.standing = effect
            case KeepVolatile():
                self._around.disk.volatile = effect.content
            case FeedWatchdog():
                if (armed := self._around.feed_watchdog(effect.until_ms)) is not None:
                    self._post_local(armed)
            case ReconnectQuorumDevice():
                self._around.reconnect_device()
            case ReadDeviceConnection():
                connection = self._around.device_connection()
                self._post_local(DeviceConnectionRead(number=effect.number, connection=connection))
            case Execute():
                operation = effect.operation
                self._around.agents.execute(operation, self.life, self._report_operation)
                self._mistake_late(operation)
            case CancelRecurring():
                self._around.agents.cancel(str(effect.resource), effect.task, effect.interval_ms)
            case Dial() | Say() | HangUp():
                self._lines.carry_out(effect)
            case (
                ProbeNetwork()
                | ProbeAddress()
                | ClaimAddress()
                | AnnounceAddress()
                | WatchLinks()
                | LimitLifetimes()
            ):
                self._stateless.carry_out(effect)
            case HoldDeviceChecks():
                pass  # The simulated monitors take no session of a device.
            case WaitFenceDelay():
                over = FenceDelayOver(operation_id=effect.operation_id)
                self._after(effect.delay_ms * MS, lambda: self._post_local(over))
            case ExecuteFence():
                self._around.fence(effect, self._report_fence)
            case ComputePlan():
                self._compute(effect)
            case SetTimer():
                self._set_timer(effect)
            case CancelTimer():
                self._timers.pop(effect.name, None)
            case Reply():
                answer = self._waiting.pop(effect.request_id, None)
                self._answers += 1
                is_lost = self._answers % LOST_ANSWER == 0 and not self._wiring.answers_all
                if answer is not None and not is_lost:
                    answer(effect.answer)
            case Note():
                if effect.level in TOLD_LEVELS:
                    self._trace.tell(self._around.name, f"{effect.code}: {effect.message}")
            case Leave():
                self._around.left(effect)
            case _:
                assert_never(effect)

    def _send(self, payload: bytes) -> None:
        if not self._is_connected:
            return
        if not self._wiring.keeps_order:
            self._own.append(payload)
            address = MemberAddress(self._around.node_id, self._pid)
            self._first.append(Delivered(sender=address, payload=payload))
        if self.release is not None:
            payload = self.release.write(payload, self.replica.format)
        if len(self.outbox) >= OUTBOX_MAX:
            self._around.failed(f"{OUTBOX_MAX} entries wait for the engine")
            return
        self.outbox.append(payload)
        if not self.is_engine_busy:
            self.empty_outbox()

    def _is_own_again(self, event: Event) -> bool:
        """Say whether this took effect already when it was sent (a plant)."""
        if not isinstance(event, Delivered) or event.payload not in self._own:
            return False
        while self._own.popleft() != event.payload:
            pass
        return True

    def _mistake_late(self, operation: Operation) -> None:
        """Take a late result for that of the operation that runs now (a plant)."""
        action = operation.action
        mine = [r for r in self._late if r.entry.resource == action.resource]
        if action.interval_ms == 0 and mine:
            self._late.remove(mine[0])
            result = structs.replace(mine[0], operation_id=operation.operation_id)
            self._post_local(OperationFinished(result=result))

    def empty_outbox(self) -> None:
        """Give the engine what waits, in order."""
        while self.outbox and self._around.send(self.outbox[0]):
            self.outbox.popleft()

    def _report_operation(self, result: OperationResult) -> None:
        if self.is_alive:
            self._post_local(OperationFinished(result=result))

    def _report_fence(self, result: FenceResult) -> None:
        if self.is_alive:
            self._post_local(FenceFinished(result=result))

    def _compute(self, effect: ComputePlan) -> None:
        self._plan_token = effect.token
        self.plans_wanted += 1

        def finish() -> None:
            if self._plan_token == effect.token:
                plan = self._plan(effect)
                self._post_local(PlanComputed(token=effect.token, plan=pack_plan(plan)))

        self._after(self._around.planned_us(), finish)

    def _plan(self, effect: ComputePlan) -> Plan:
        status = effect.status
        if not self._wiring.names_unclean:
            status = without_unclean(status)
        plan = self._planner.plan(effect.configuration, status)
        if not self._wiring.plans_fresh:
            plan, self._older_plan = self._older_plan or plan, plan
        return plan if self._wiring.fences_first else without_fencing(plan)

    def _set_timer(self, effect: SetTimer) -> None:
        self._timer_number += 1
        number = self._timer_number
        self._timers[effect.name] = (number, effect.at_ms)

        def fire() -> None:
            if self._timers.get(effect.name, (0, 0))[0] == number:
                del self._timers[effect.name]
                self._post_local(TimerFired(name=effect.name))

        wait_us = (effect.at_ms - self._around.boot_ms()) * MS
        self._after(max(0, wait_us), fire)
