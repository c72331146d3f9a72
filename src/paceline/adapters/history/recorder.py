"""The daemon's end of keeping the past: it gathers what was seen, and never waits for a disk.

    gathering --a moment later--> storing --the worker answers--> gathering
    gathering --minutes without a change--> resting --a change, or an hour later--> storing
    any --the worker died or fell far behind, or looking failed--> paused --later--> gathering anew

Sights are frozen values of the replica, so to gather them copies nothing. They are encoded later,
one in a turn of the loop, when a fail-over's own work is mostly done.

While it rests there is no worker. The recorder holds the worker's state and the minutely signs that
nothing has changed, and only advances the quiet mark (`marks`) for each.
"""

import asyncio
import contextlib
import shutil
import time
import traceback
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import TypeVar

import msgspec

from paceline.adapters.history.marks import advance_quiet_mark
from paceline.adapters.history.messages import Limits, NoticeTime, ResetHeard, Rest, Resume, Store
from paceline.adapters.process.frames import framed
from paceline.adapters.process.worker_process import WorkerProcess
from paceline.adapters.storage.own_files import InstalledFiles
from paceline.model.health.node_report import NodeReport
from paceline.ports.clock import Clock
from paceline.replica.member.reporting.history_feed import (
    ActionsSeen,
    FlightsSeen,
    Glance,
    HistoryFeed,
    RowsSeen,
    Sight,
)

WORKER_MODULE = "paceline.adapters.history.worker"
GATHER_SECONDS = 0.5
FIRST_GATHER_SECONDS = 2.0
"""The worker starts after the cluster has: loading it takes a third of a second of a processor."""
PAUSE_SECONDS = 10.0
CLOSE_SECONDS_MAX = 4.0
NICENESS = 10
"""Behind agents and the scheduler, and not so far behind that a busy machine forgets."""
SIGNS_BEFORE_REST, SIGNS_HELD_MAX = 2, 60
"""The worker returns once an hour, to delete what has become too old."""
WAITING_BYTES_MAX = 128 * 1024 * 1024
ITEM_BYTES = 500
"""About what a row, a flight, an action or a node of an outline holds in memory."""

T = TypeVar("T")


class Recorder:
    """Has the past of one replica kept. Nothing that goes wrong with that reaches the caller."""

    def __init__(
        self,
        folder: Path,
        limits: Limits,
        *,
        make_feed: Callable[[], HistoryFeed],
        notice_ms: Callable[[], int],
        clock: Clock,
        on_problem: Callable[[str], None],
        loop: asyncio.AbstractEventLoop,
        read_answering: Callable[[], tuple[str, ...]] = tuple,
    ) -> None:
        """A limit of 0 keeps nothing. `on_problem` gets each new one, and "" when it is over."""
        self._arguments = (str(folder), str(limits.age_ms_max), str(limits.bytes_max))
        self._make_feed, self._notice_ms = make_feed, notice_ms
        self._clock, self._on_problem, self._loop = clock, on_problem, loop
        self._read_answering = read_answering
        self._feed = make_feed() if limits.age_ms_max and limits.bytes_max else None
        if self._feed is None:  # Nobody would age what is there, or take secrets out of it.
            shutil.rmtree(folder, ignore_errors=True)
        self._worker: WorkerProcess | None = None
        self._waiting: deque[Sight | ResetHeard] = deque()
        self._resets: set[ResetHeard] = set()
        self._waiting_bytes = 0
        self._timer: asyncio.TimerHandle | None = None
        self._is_free = asyncio.Event()
        self._is_free.set()
        self._problem = ""
        self._folder, self._files = folder, InstalledFiles()
        self._standing: tuple[str, str, bool] | None = None
        self._signs_in_a_row = 0
        self._saved: bytes | None = None
        self._held: list[Sight] = []
        self._marking: asyncio.Future[bool] | None = None
        self._on_answer: Callable[[bytes], None] = self._stored
        self._work_ns = self._longest_step_ns = 0

    def internals(self) -> dict[str, str]:
        """Return why nothing is kept at present, and the processor time that it cost the loop."""
        return {
            "history-not-kept": self._problem,
            "history-work-us": str(self._work_ns // 1000),
            "history-longest-step-us": str(self._longest_step_ns // 1000),
        }

    def _timed(self, steps: Iterator[T]) -> Iterator[T]:
        while True:
            began_ns = time.thread_time_ns()
            step = next(steps, None)
            took_ns = time.thread_time_ns() - began_ns
            self._work_ns += took_ns
            self._longest_step_ns = max(self._longest_step_ns, took_ns)
            if step is None:
                return
            yield step

    def look(self) -> Iterator[None]:
        """Gather what the last event changed, in short steps."""
        feed = self._feed
        if feed is None:
            return
        try:
            for sight in self._timed(feed.look(self._clock.wall_ms(), self._read_answering())):
                if self._feed is not feed:
                    return
                self._gather(sight)
                yield
        except Exception:  # the border: a bug in looking must not end the daemon
            self._pause(traceback.format_exc())
        if self._waiting_bytes > WAITING_BYTES_MAX:
            self._pause("the history writer cannot keep up")
        self._store_soon()

    def hear_reports(self, reports: Iterable[NodeReport]) -> None:
        """Gather the resets that the members have begun to report."""
        resets = {ResetHeard(node=each.node, reset=each.reset) for each in reports if each.reset}
        new, self._resets = resets - self._resets, resets
        if new and self._feed is not None:
            self._waiting += sorted(new, key=lambda each: each.node)
            self._store_soon()

    async def close(self) -> None:
        """Have the rest stored, if that takes a moment only, and end the worker."""
        self._feed = None
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(CLOSE_SECONDS_MAX):
                await self._is_free.wait()
                self._store()
                await self._is_free.wait()
        self._drop_all()

    def _gather(self, sight: Sight) -> None:
        if isinstance(sight, Glance):
            before, self._standing = self._standing, (sight.view, sight.wanted, sight.is_at_rest)
            is_sign = self._standing == before and not sight.has_news
            self._signs_in_a_row = self._signs_in_a_row + 1 if is_sign else 0
            if is_sign and self._saved and not self._waiting and len(self._held) < SIGNS_HELD_MAX:
                self._hold(sight)
                return
        else:
            self._signs_in_a_row, self._standing = 0, None
        self._waiting.append(sight)
        self._waiting_bytes += _size_of(sight)

    def _hold(self, sign: Glance) -> None:
        def mark() -> bool:
            # After an upgrade the saved state is useless. Better learn that now than in a failover.
            is_marked = advance_quiet_mark(self._folder, sign.time_ms)
            return is_marked and not self._files.were_replaced()

        def marked(marking: asyncio.Future[bool]) -> None:
            if not marking.cancelled() and not marking.result() and self._held:
                self._waiting.appendleft(self._held.pop())
                self._store_soon()

        self._held.append(sign)
        if self._marking is None or self._marking.done():  # A disk that hangs takes one thread.
            self._marking = self._loop.run_in_executor(None, mark)
            self._marking.add_done_callback(marked)

    def _store_soon(self) -> None:
        if self._waiting and self._timer is None and self._is_free.is_set():
            is_first = self._worker is None and self._saved is None
            seconds = FIRST_GATHER_SECONDS if is_first else GATHER_SECONDS
            self._timer = self._loop.call_later(seconds, self._store)

    def _store(self) -> None:
        self._cancel_timer()
        if not self._waiting:
            return
        try:
            self._worker = self._worker or WorkerProcess(
                (WORKER_MODULE, *self._arguments),
                self._loop,
                niceness=NICENESS,
                on_frame=lambda answer: self._on_answer(answer),
                on_end=lambda: self._pause("the history writer has exited"),
            )
        except OSError as problem:
            self._pause(f"the history writer cannot be started: {problem}")
            return
        resume = [Resume(state=self._saved)] if self._saved else []
        notice = NoticeTime(notice_ms=self._notice_ms())
        batch: deque[object] = deque((*resume, notice, *self._held, *self._waiting, Store()))
        self._forget_gathered()
        self._send(self._worker, batch, self._stored)

    def _send(
        self, worker: WorkerProcess, batch: deque[object], on_answer: Callable[[bytes], None]
    ) -> None:
        self._is_free.clear()
        self._on_answer = on_answer
        frames = (framed(msgspec.msgpack.encode(batch.popleft())) for _ in range(len(batch)))
        worker.send(self._timed(frames))

    def _stored(self, problem: bytes) -> None:
        self._tell(problem.decode())
        is_quiet = self._signs_in_a_row >= SIGNS_BEFORE_REST and not (problem or self._waiting)
        if is_quiet and self._worker is not None and self._feed is not None:
            self._send(self._worker, deque([Rest()]), self._rest)
            return
        self._is_free.set()
        self._store_soon()

    def _rest(self, saved: bytes) -> None:
        self._end_worker()
        self._saved = saved
        self._is_free.set()
        self._store_soon()

    def _pause(self, why: str) -> None:
        self._drop_all()
        self._tell(why)
        self._timer = self._loop.call_later(PAUSE_SECONDS, self._begin_anew)

    def _begin_anew(self) -> None:
        self._timer, self._feed = None, self._make_feed()

    def _drop_all(self) -> None:
        """A worker that is killed leaves the file as after its last page."""
        self._end_worker()
        self._feed = self._standing = None
        self._forget_gathered()
        self._cancel_timer()
        self._is_free.set()

    def _end_worker(self) -> None:
        if self._worker is not None:
            self._worker.kill()
        self._worker = None

    def _forget_gathered(self) -> None:
        self._waiting, self._waiting_bytes, self._held, self._saved = deque(), 0, [], None

    def _cancel_timer(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        self._timer = None

    def _tell(self, problem: str) -> None:
        if problem != self._problem:
            self._problem = problem
            self._on_problem(problem)


def _size_of(sight: Sight) -> int:
    """Return about how many bytes a sight keeps in memory."""
    match sight:
        case RowsSeen():
            return ITEM_BYTES * len(sight.rows)
        case FlightsSeen():
            return ITEM_BYTES * len(sight.flights)
        case ActionsSeen():
            return ITEM_BYTES * len(sight.actions)
    nodes = len(sight.outline.status.nodes) if sight.outline is not None else 1
    return ITEM_BYTES * (nodes + len(sight.records)) + len(sight.configuration or b"")
