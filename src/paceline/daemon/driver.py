"""The driver: feeds the replica events in the order they came, carries effects out in order.

    idle --feed--> pumping --inbox empty, twice looked--> InboxEmpty --> idle
                   pumping --time slice over--> the loop turns once --> pumping

A time slice may end in the middle of an event: deciding on it and carrying it out are done in short
steps, and no other event is handled before the last of them.

`InboxEmpty` releases starts and promotes, so it is said only after the loop has turned twice with
nothing new: once so that sockets which became readable meanwhile are dispatched, once more so
that what they brought is seen.
"""

import asyncio
from collections import Counter, deque
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from typing import assert_never

from paceline.adapters.process.loop_turns import LoopTurns
from paceline.daemon.decisions import began_note, fence_note, notes_of
from paceline.daemon.hurry import Hurry
from paceline.daemon.loop import StallMeter
from paceline.model.errors import InvariantError, check
from paceline.model.identifiers import NodeName, RequestId
from paceline.ports.clock import Clock
from paceline.ports.engine import Engine
from paceline.ports.executor import Executor
from paceline.ports.journal import Journal
from paceline.ports.planner import Planner
from paceline.replica.driven import SteppedReplica
from paceline.replica.effects import (
    AddressEffect,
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
    Event,
    InboxEmpty,
    LoopStalled,
    NetworkProbed,
    Submitted,
    TimerFired,
)
from paceline.replica.member.operations.announcer import TEST_PREFIX
from paceline.replica.requests import Outcome, Request, RequestAnswer

INBOX_MAX = 200_000
"""Events that may wait; more means that the replica cannot keep up, and it must begin anew."""
OUTBOX_MAX = 10_000
"""Entries that wait for room in the engine's queue."""
OUTBOX_RETRY_MS = 2
SLICE_MS = 1
"""How long events are handled before the loop turns: a step may come on top of that."""
REQUESTS_MAX = 1000
"""Requests that may wait for their answer."""
NO_NEWS = frozenset(
    {"Ping", "Pong", "Digest", "LineHeard", "InboxEmpty", "TimerFired", "DeviceConnectionRead"}
)
"""Events and entries that come also while nothing happens, and change no status by themselves."""
_OVER = object()


def _is_routine_test(event: Event) -> bool:
    """The test that comes with an address's announcement changes no status either."""
    return isinstance(event, NetworkProbed) and event.operation_id.startswith(TEST_PREFIX)


class Driver:
    """One replica and its world, on one loop."""

    def __init__(
        self,
        replica: SteppedReplica,
        *,
        loop: asyncio.AbstractEventLoop,
        clock: Clock,
        meter: StallMeter,
        turns: LoopTurns,
        on_note: Callable[[Note], None],
        on_alert: Callable[[RaiseAlert], None],
        on_standing: Callable[[KeepStanding], None],
        on_volatile: Callable[[bytes], None] = lambda content: None,
        on_feed: Callable[[int], None] = lambda until_ms: None,
        on_gone: Callable[[NodeName], None] = lambda node: None,
        on_plan_input: Callable[[KeepPlanInput], None] = lambda kept: None,
        after_event: Callable[[], Iterable[None]] = tuple,
    ) -> None:
        """Drive `replica`; `attach` must follow before events come."""
        self.replica = replica
        self._loop = loop
        self._clock = clock
        self._meter = meter
        self._turns = turns
        self._on_note = on_note
        self._on_alert = on_alert
        self._on_standing = on_standing
        self._on_volatile = on_volatile
        self._on_feed = on_feed
        self._on_gone = on_gone
        self._on_plan_input = on_plan_input
        self._hurry = Hurry()
        self.on_line: Callable[[Dial | Say | HangUp], None] = lambda effect: None
        """Carries out what concerns the lines to remote nodes."""
        self.on_address: Callable[[AddressEffect], None] = lambda effect: None
        """Carries out what concerns virtual IPs and the clients' network."""
        self.on_reconnect: Callable[[], None] = lambda: None
        """Restarts this node's client of the quorum device."""
        self.on_read_connection: Callable[[ReadDeviceConnection], None] = lambda effect: None
        """Asks that client for its connection."""
        self._after_event = after_event
        self._inbox: deque[Event] = deque()
        self._outbox: deque[bytes] = deque()
        self._work: Iterator[None] | None = None
        self._is_pumping = False
        self._is_rest_said = False
        self._timers: dict[str, asyncio.TimerHandle] = {}
        self._replies: dict[RequestId, list[asyncio.Future[RequestAnswer]]] = {}
        self._watchers: list[tuple[Callable[[], bool], asyncio.Future[None]]] = []
        self._handled: Counter[str] = Counter()
        self.changes = 0
        """How many events may have changed configuration or status."""
        self._leave: Leave | None = None
        self.leaving: asyncio.Future[Leave] = loop.create_future()
        meter.on_stall = self._on_stall

    def attach(
        self, *, engine: Engine, executor: Executor, journal: Journal, planner: Planner
    ) -> None:
        """Give the driver the adapters that carry out its effects."""
        self._engine = engine
        self._executor = executor
        self._journal = journal
        self._planner = planner

    # Events

    def feed(self, event: Event) -> None:
        """Queue an event. Raises InvariantError where the replica has fallen hopelessly behind."""
        if len(self._inbox) >= INBOX_MAX:
            raise InvariantError(f"{INBOX_MAX} events are queued: the daemon cannot keep up")
        self._inbox.append(event)
        if not self._is_pumping:
            self._is_pumping = True
            self._turns.call(self._pump)

    def _on_stall(self, stalled_ms: int) -> None:
        """Tell the replica before anything that waited meanwhile."""
        self._inbox.appendleft(LoopStalled(stalled_ms=stalled_ms))
        if not self._is_pumping:
            self._is_pumping = True
            self._turns.call(self._pump)

    @property
    def is_busy(self) -> bool:
        """Say whether an event waits, or is being handled."""
        return self._work is not None or bool(self._inbox)

    def _pump(self) -> None:
        """Handle events for a while, step by step; the next turn goes on where this one ends."""
        until_ms = self._clock.now_ms() + SLICE_MS
        while self.is_busy:
            if self._work is None:
                self._work = self._handle(self._inbox.popleft())
                self._is_rest_said = False
            if next(self._work, _OVER) is _OVER:
                self._work = None
            if self._clock.now_ms() >= until_ms:
                break
        self._wake_watchers()
        if self.is_busy:
            self._turns.call(self._pump)
        elif not self._is_rest_said:
            self._turns.call(partial(self._look_again, 2))
        else:
            self._is_pumping = False

    def _look_again(self, turns: int) -> None:
        if self.is_busy:
            self._pump()
        elif turns > 0:
            self._turns.call(partial(self._look_again, turns - 1))
        else:
            self._work = self._handle(InboxEmpty())
            self._is_rest_said = True
            self._pump()

    def _handle(self, event: Event) -> Iterator[None]:
        """Have an event decided on, carry out what was decided; each step is short."""
        if (gone := self._hurry.find_gone(event)) is not None:
            self._on_gone(gone)
        parts = self.replica.steps(
            event, now_ms=self._clock.now_ms(), wall_ms=self._clock.wall_ms()
        )
        name = type(event).__name__
        while True:
            mark = self._meter.begin()
            effects = next(parts, None)
            what = self.replica.last_entry if isinstance(event, Delivered) else name
            self._meter.end(mark, f"deciding {what}")
            if effects is None:
                break
            yield
            for effect in effects:
                mark = self._meter.begin()
                self._carry_out(effect)
                self._meter.end(mark, f"carrying out {type(effect).__name__}")
                yield
        for note in notes_of(event):
            self._on_note(note)
            yield
        yield from self._after_event()
        self._handled[name] += 1
        self.changes += what not in NO_NEWS and not _is_routine_test(event)
        if self._leave is not None and not self.leaving.done():
            # Not earlier: the rest of this event needs the journal, which is closed then.
            self.leaving.set_result(self._leave)

    # Effects

    def _carry_out(self, effect: Effect) -> None:
        match effect:
            case Send():
                self._send(effect.payload)
            case WriteJournal():
                self._journal.write(effect)
            case WriteCib():
                self._journal.write_cib(effect)
            case KeepCib():
                self._journal.keep_cib(effect)
            case KeepStanding():
                self._on_standing(effect)
            case KeepVolatile():
                self._on_volatile(effect.content)
            case FeedWatchdog():
                self._on_feed(effect.until_ms)
            case ReconnectQuorumDevice():
                self.on_reconnect()
            case ReadDeviceConnection():
                self.on_read_connection(effect)
            case Execute():
                self._executor.execute(effect.operation, at_once=effect.at_once)
                self._on_note(began_note(effect.operation))
            case CancelRecurring():
                self._executor.cancel_recurring(effect.resource, effect.task, effect.interval_ms)
            case Dial() | Say() | HangUp():
                self.on_line(effect)
            case (
                ProbeNetwork()
                | ProbeAddress()
                | ClaimAddress()
                | AnnounceAddress()
                | WatchLinks()
                | LimitLifetimes()
            ):
                self.on_address(effect)
            case HoldDeviceChecks():
                self._executor.hold_device_checks(effect.lasts_ms)
            case WaitFenceDelay():
                self._executor.wait_fence_delay(effect.operation_id, effect.delay_ms)
            case ExecuteFence():
                self._hurry.begin(effect.operation)
                self._executor.fence(effect.operation)
                self._on_note(fence_note(effect.operation))
            case ComputePlan():
                self._planner.compute(effect)
            case KeepPlanInput():
                self._on_plan_input(effect)
            case SetTimer():
                self._set_timer(effect)
            case CancelTimer():
                self._cancel_timer(effect.name)
            case Reply():
                self._reply(effect.request_id, effect.answer)
            case Note():
                self._on_note(effect)
            case RaiseAlert():
                self._on_alert(effect)
            case Leave():
                self._leave = self._leave or effect
            case _:
                assert_never(effect)

    def _send(self, payload: bytes) -> None:
        """Send in order: what does not go now waits in front of what comes later."""
        if not self._outbox and self._engine.send(payload):
            return
        if len(self._outbox) >= OUTBOX_MAX:
            raise InvariantError(
                f"{OUTBOX_MAX} messages are queued: Corosync is not accepting them"
            )
        self._outbox.append(payload)
        if len(self._outbox) == 1:
            self._loop.call_later(OUTBOX_RETRY_MS / 1000, self._send_again)

    def _send_again(self) -> None:
        while self._outbox and self._engine.send(self._outbox[0]):
            self._outbox.popleft()
        if self._outbox:
            self._loop.call_later(OUTBOX_RETRY_MS / 1000, self._send_again)

    def _set_timer(self, effect: SetTimer) -> None:
        self._cancel_timer(effect.name)
        wait_ms = max(0, effect.at_ms - self._clock.now_ms())
        self._timers[effect.name] = self._loop.call_later(
            wait_ms / 1000, self._fire, effect.name, effect.at_ms
        )

    def _fire(self, name: str, at_ms: int) -> None:
        """Say that the timer is due, unless the loop's clock ran ahead of the boot clock."""
        if self._clock.now_ms() < at_ms:
            self._set_timer(SetTimer(name=name, at_ms=at_ms))
            return
        self._timers.pop(name, None)
        self.feed(TimerFired(name=name))

    def _cancel_timer(self, name: str) -> None:
        handle = self._timers.pop(name, None)
        if handle is not None:
            handle.cancel()

    # Clients

    @property
    def is_leaving(self) -> bool:
        """Say whether the daemon is about to end."""
        return self.leaving.done()

    async def submit(
        self, request_id: RequestId, request: Request, *, timeout_ms: int
    ) -> RequestAnswer:
        """Submit a request and return its answer; `unknown` where none comes in time."""
        if len(self._replies) >= REQUESTS_MAX:
            return RequestAnswer(
                outcome=Outcome.REFUSED,
                code="busy",
                detail=f"too many requests: {REQUESTS_MAX} are already waiting",
            )
        answer: asyncio.Future[RequestAnswer] = self._loop.create_future()
        self._replies.setdefault(request_id, []).append(answer)
        self.feed(Submitted(request_id=request_id, request=request))
        try:
            return await asyncio.wait_for(answer, timeout_ms / 1000)
        except TimeoutError:
            return RequestAnswer(
                outcome=Outcome.UNKNOWN,
                code="no-answer",
                detail=f"no response within {timeout_ms / 1000:g} s; the request may still take "
                "effect",
            )
        finally:
            self._forget(request_id, answer)

    def _reply(self, request_id: RequestId, answer: RequestAnswer) -> None:
        for future in self._replies.get(request_id, ()):
            if not future.done():
                future.set_result(answer)

    def _forget(self, request_id: RequestId, answer: "asyncio.Future[RequestAnswer]") -> None:
        waiting = self._replies.get(request_id, [])
        check(answer in waiting, "a request is forgotten once")
        waiting.remove(answer)
        if not waiting:
            del self._replies[request_id]

    async def wait_until(self, is_reached: Callable[[], bool], *, timeout_ms: int) -> bool:
        """Wait until the condition holds after an event; say whether it did in time."""
        if not self.is_busy and is_reached():
            return True
        reached: asyncio.Future[None] = self._loop.create_future()
        watcher = (is_reached, reached)
        self._watchers.append(watcher)
        try:
            await asyncio.wait_for(reached, timeout_ms / 1000)
        except TimeoutError:
            return False
        finally:
            self._watchers.remove(watcher)
        return True

    async def wait_for_whole(self) -> None:
        """Wait until no event is half handled: only then may the replica be read."""
        while self._work is not None:  # noqa: ASYNC110  # a few turns; an event would be set at each
            await asyncio.sleep(0)

    def _wake_watchers(self) -> None:
        if self.is_busy:
            return
        for is_reached, reached in self._watchers:
            if not reached.done() and is_reached():
                reached.set_result(None)

    def internals(self) -> dict[str, str]:
        """Return the driver's own figures."""
        return {
            "loop-longest-stall-ms": str(self._meter.longest_ms),
            "loop-stalls": str(self._meter.count),
            "loop-longest-work-ms": str(self._meter.longest_work_ms),
            "loop-longest-turns": "; ".join(turn.in_words() for turn in self._meter.turns),
            "loop-turns-ms": self._meter.lengths.in_words(),
            "inbox": str(len(self._inbox)),
            "outbox": str(len(self._outbox)),
            "timers": ", ".join(sorted(self._timers)),
            "requests-waiting": str(len(self._replies)),
            "events": ", ".join(f"{name} {count}" for name, count in sorted(self._handled.items())),
        }
