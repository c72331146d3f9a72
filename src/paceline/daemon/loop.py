"""The event loop, which measures how long it did not turn, and with what.

Corosync must be dispatched without delay, and a node that was frozen must not act on what waited
meanwhile (DESIGN 11). Two things are a stall: the callbacks of one turn took long, or the process
did not wake up when it should have (it was stopped, or got no processor). The longest turns are
kept with what they did, and with how much of the time the loop's thread had a processor: the rest
went to other threads and other processes.
"""

import asyncio
import functools
import gc
import math
import selectors
import sys
import time
from collections.abc import Callable
from contextvars import Context
from typing import TYPE_CHECKING, NamedTuple, TypeVarTuple

from paceline.adapters.process.loop_turns import LoopTurns
from paceline.model.values.histogram import Histogram
from paceline.ports.clock import Clock

if TYPE_CHECKING:
    from _typeshed import FileDescriptorLike

Ts = TypeVarTuple("Ts")

STALL_MS_MIN = 50
"""A turn longer than this is told: nothing in the loop may take longer (DESIGN 11)."""
BEAT_MS = 200
"""The longest time that the loop sleeps at once, so that a freeze is measured this exactly."""
SLACK_MS = 1
"""Clocks and timeouts are rounded to milliseconds."""
WORK_SECONDS_MAX = 0.001
"""How long the loop works before it gives way for a moment.

Where more daemons work than there are processors, each goes on after the others' milliseconds; else
it is stopped somewhere in a turn, for all their time slices (docs/internals/adr/0013).
"""
SHORTEST_SLEEP_SECONDS = 1e-6
TURNS_KEPT = 5
PARTS_KEPT = 4
PART_NS_MIN = 1_000_000
"""What took less is not named when a turn is told of."""
NS_PER_MS = 1_000_000


class Mark(NamedTuple):
    """When something began, and how much had been noted of the turn by then; nanoseconds."""

    at_ns: int
    noted_ns: int


class LongTurn(NamedTuple):
    """A turn of the loop, or a late waking up; `ended_ms` is of the boot clock."""

    took_ms: int
    worked_ms: int
    ended_ms: int
    parts: str

    def in_words(self) -> str:
        """Return it as a line."""
        return (
            f"{self.took_ms} ms ({self.worked_ms} of processor) until {self.ended_ms / 1000:.3f} s:"
            f" {self.parts or 'small tasks'}"
        )


class StallMeter:
    """Keeps the longest stall and the longest turns, and tells of each stall above the limit."""

    def __init__(self, clock: Clock) -> None:
        """Begin with nothing measured; `on_stall` may be set later."""
        self.clock = clock
        self._woke_ms = clock.now_ms()
        self._woke_worked_ns = time.thread_time_ns()
        self._parts: list[tuple[int, object]] = []
        self._noted_ns = 0
        self._collecting = Mark(0, 0)
        self.longest_ms = 0
        self.longest_work_ms = 0
        self.count = 0
        self.lengths = Histogram()
        self.turns: tuple[LongTurn, ...] = ()
        """The longest turns, longest first."""
        self.on_stall: Callable[[int], None] | None = None

    def begin_anew(self) -> None:
        """Forget what was measured: what was done before the node takes part stalls nobody."""
        self.longest_ms = self.longest_work_ms = self.count = 0
        self.turns, self.lengths = (), Histogram()

    # Turns

    def before_wait(self) -> int:
        """Return the time at which the loop goes to sleep; its turn is over."""
        now_ms = self.clock.now_ms()
        worked_ms = (time.thread_time_ns() - self._woke_worked_ns) // NS_PER_MS
        self.longest_work_ms = max(self.longest_work_ms, worked_ms)
        took_ms = now_ms - self._woke_ms
        self.lengths.add(took_ms)
        if self._is_among_longest(took_ms):
            self._keep(LongTurn(took_ms, worked_ms, now_ms, self._parts_in_words()))
        self._note(took_ms)
        return now_ms

    def after_wait(self, slept_from_ms: int, timeout_ms: int) -> None:
        """Measure how much longer than asked the loop slept."""
        self._woke_ms = self.clock.now_ms()
        self._woke_worked_ns = time.thread_time_ns()
        self._parts.clear()
        late_ms = self._woke_ms - slept_from_ms - timeout_ms
        if self._is_among_longest(late_ms):
            self._keep(LongTurn(late_ms, 0, self._woke_ms, "waking up"))
        self._note(late_ms)

    def _note(self, stalled_ms: int) -> None:
        self.longest_ms = max(self.longest_ms, stalled_ms)
        if stalled_ms >= STALL_MS_MIN:
            self.count += 1
            if self.on_stall is not None:
                self.on_stall(stalled_ms)

    def _is_among_longest(self, took_ms: int) -> bool:
        is_longer = len(self.turns) < TURNS_KEPT or took_ms > self.turns[-1].took_ms
        return took_ms >= 0 and is_longer

    def _keep(self, turn: LongTurn) -> None:
        self.turns = tuple(sorted((*self.turns, turn), reverse=True)[:TURNS_KEPT])

    def _parts_in_words(self) -> str:
        longest = sorted(self._parts, key=lambda part: -part[0])[:PARTS_KEPT]
        return ", ".join(f"{_name_of(what)} {took_ns // NS_PER_MS}" for took_ns, what in longest)

    # What a turn was spent with

    def begin(self) -> Mark:
        """Return what `end` wants to have for what begins now; may be nested."""
        return Mark(time.perf_counter_ns(), self._noted_ns)

    def end(self, began: Mark, what: object) -> None:
        """Note what ended now, without what was noted meanwhile; `what` is a name or a callback."""
        own_ns = time.perf_counter_ns() - began.at_ns - (self._noted_ns - began.noted_ns)
        self._noted_ns += own_ns
        if own_ns >= PART_NS_MIN:
            self._parts.append((own_ns, what))

    def watch_collector(self) -> None:
        """Note the garbage collector's pauses; for one process, for good."""
        gc.callbacks.append(self._collector_said)

    def _collector_said(self, phase: str, _about: dict[str, int]) -> None:
        if phase == "start":
            self._collecting = self.begin()
        else:
            self.end(self._collecting, "garbage collection")


def _name_of(what: object) -> str:
    """Return the name of a callback, or of the coroutine that it goes on with."""
    while isinstance(what, functools.partial):
        what = what.func
    owner = getattr(what, "__self__", None)
    if isinstance(owner, LoopTurns):
        return _name_of(owner.latest)
    if isinstance(owner, asyncio.Task):
        what = owner.get_coro()
    return what if isinstance(what, str) else str(getattr(what, "__qualname__", type(what)))


class MeasuringSelector(selectors.EpollSelector):
    """Epoll, with a meter around its wait."""

    def __init__(self, meter: StallMeter) -> None:
        """Measure into `meter`."""
        super().__init__()
        self._meter = meter
        self._rested_at = time.monotonic()

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        """Wait as epoll does; with more to do at once, give way after enough work."""
        slept_from_ms = self._meter.before_wait()
        has_rested = timeout is None or timeout > 0
        if not has_rested and time.monotonic() - self._rested_at >= WORK_SECONDS_MAX:
            time.sleep(SHORTEST_SLEEP_SECONDS)
            has_rested = True
        wait_ms = sys.maxsize if timeout is None else max(0, math.ceil(timeout * 1000))
        # An empty turn of asyncio costs several times as much as waking up, so a beat that comes
        # on time and brings nothing stays here.
        while True:
            asked_ms = min(wait_ms, BEAT_MS)
            events = super().select(asked_ms / 1000)
            now_ms = self._meter.clock.now_ms()
            slept_ms = now_ms - slept_from_ms
            wait_ms -= max(asked_ms, slept_ms)
            if events or wait_ms <= 0 or slept_ms > asked_ms + SLACK_MS:
                break
            slept_from_ms = now_ms
        if has_rested:
            self._rested_at = time.monotonic()
        self._meter.after_wait(slept_from_ms, asked_ms + SLACK_MS)
        return events


class MeasuredLoop(asyncio.SelectorEventLoop):
    """The loop, with a meter around every turn and every callback."""

    def __init__(self, meter: StallMeter) -> None:
        """Measure into `meter`."""
        super().__init__(MeasuringSelector(meter))
        self._meter = meter

    def call_soon(
        self, callback: Callable[[*Ts], object], *args: *Ts, context: Context | None = None
    ) -> asyncio.Handle:
        """Call in the next turn."""
        return super().call_soon(self._run, callback, *args, context=context)

    def call_at(
        self,
        when: float,
        callback: Callable[[*Ts], object],
        *args: *Ts,
        context: Context | None = None,
    ) -> asyncio.TimerHandle:
        """Call at a time of the loop's clock (`call_later` comes through here, too)."""
        return super().call_at(when, self._run, callback, *args, context=context)

    def add_reader(
        self, fd: "FileDescriptorLike", callback: Callable[[*Ts], object], *args: *Ts
    ) -> None:
        """Call when the file can be read."""
        super().add_reader(fd, self._run, callback, *args)

    def add_writer(
        self, fd: "FileDescriptorLike", callback: Callable[[*Ts], object], *args: *Ts
    ) -> None:
        """Call when the file can be written."""
        super().add_writer(fd, self._run, callback, *args)

    def _run(self, callback: Callable[[*Ts], object], *args: *Ts) -> None:
        began = self._meter.begin()
        try:
            callback(*args)
        finally:
            self._meter.end(began, callback)


def make_loop(meter: StallMeter) -> asyncio.SelectorEventLoop:
    """Return a loop that measures its stalls."""
    return MeasuredLoop(meter)
