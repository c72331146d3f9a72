"""The planner: the scheduler in a process of its own, watched and replaced where it hangs.

    idle --compute--> computing --answer--> idle
                      computing --died, or time limit--> answered with the error, process replaced
    any --compute while computing--> the newest waits, an older one that waits is dropped

In the daemon's own process the scheduler would hold the interpreter while Corosync delivers. For
the same reason a request is encoded in parts, each when the one before is on its way.
"""

import asyncio
from collections.abc import Iterator
from itertools import count

import msgspec
from msgspec.structs import replace

from paceline.adapters.process.frames import framed
from paceline.adapters.process.worker_process import WorkerProcess
from paceline.adapters.scheduler.worker import (
    HistoryPart,
    PlanAnswer,
    PlanRequest,
    TrialRequest,
)
from paceline.model.identifiers import NodeName
from paceline.model.status import ClusterStatus, HistoryEntry
from paceline.ports.planner import PlannerEventHandler
from paceline.replica.effects import ComputePlan
from paceline.replica.events import PlanComputed

WORKER_MODULE = "paceline.adapters.scheduler.worker"
TIME_LIMIT_SECONDS = 30.0
"""Far more than 500 resources on 16 nodes take (about one second)."""
TRIAL_SHARE = 0.5
"""A trial gets this share of the time limit as processor time, so a busy node can plan it too."""
TRIALS_MAX = 4
"""At once; each is a process."""
ERROR_CHARACTERS_MAX = 300
RESTART_SECONDS = 0.2
"""The pause before a new process, so that one which dies at once does not fill the machine."""
PART_ROWS = 500
"""Rows of a history that are encoded at a time: half a millisecond."""


class SchedulerProcess:
    """Computes plans in a child process; see `ports.planner.Planner`."""

    def __init__(
        self,
        handler: PlannerEventHandler,
        *,
        loop: asyncio.AbstractEventLoop | None = None,
        time_limit_seconds: float = TIME_LIMIT_SECONDS,
    ) -> None:
        """Start the process at once, so that it is warm when the first plan is wanted."""
        self._handler = handler
        self._loop = loop or asyncio.get_running_loop()
        self.time_limit_seconds = time_limit_seconds
        self._encoder = msgspec.msgpack.Encoder()
        self._decoder = msgspec.msgpack.Decoder(PlanAnswer)
        self._child: WorkerProcess | None = None
        self._computing: ComputePlan | None = None
        self._next: ComputePlan | None = None
        self._known_version = ""
        self._known_histories: dict[NodeName, tuple[HistoryEntry, ...]] = {}
        self._timer: asyncio.TimerHandle | None = None
        self._is_closed = False
        self._trials: dict[int, asyncio.Future[str]] = {}
        self._trial_tokens = count(-1, -1)
        self._trial_places = asyncio.Semaphore(TRIALS_MAX)
        self._error = ""
        self.restarts = 0
        self._start()

    def compute(self, request: ComputePlan) -> None:
        """Compute a plan; `PlanComputed` with its token follows, unless a newer one replaces it."""
        self._next = request
        self._go_on()

    async def find_plan_error(self, running: bytes, submitted: bytes, status: ClusterStatus) -> str:
        """Return why `submitted` cannot be planned although `running` can; otherwise "".

        The answer is also "" if the process is unavailable or does not answer in time.
        """
        token = next(self._trial_tokens)
        trial = TrialRequest(
            token=token,
            running=running,
            submitted=submitted,
            status=_without_histories(status),
            seconds=self.time_limit_seconds * TRIAL_SHARE,
        )

        def frames() -> Iterator[bytes]:
            yield from self._history_frames(status)
            yield self._frame(trial)

        try:
            async with asyncio.timeout(self.time_limit_seconds), self._trial_places:
                if self._child is None:
                    return ""
                self._trials[token] = self._loop.create_future()
                self._child.send(frames())
                return await self._trials[token]
        except TimeoutError:
            return ""
        finally:
            self._trials.pop(token, None)

    def last_error(self) -> str:
        """Return in one line why the last plan failed; empty if it did not. Any thread may ask."""
        return self._error

    def internals(self) -> dict[str, str]:
        """Return figures for people."""
        return {"scheduler-restarts": str(self.restarts)}

    async def close(self) -> None:
        """End the process."""
        self._is_closed = True
        self._stop_timer()
        child, self._child = self._child, None
        if child is not None:
            await child.close()

    def _go_on(self) -> None:
        """Send the request that waits, if the process is free."""
        if self._child is None or self._computing is not None or self._next is None:
            return
        self._computing, self._next = self._next, None
        self._send(self._computing)
        self._timer = self._loop.call_later(self.time_limit_seconds, self._time_is_over)

    def _send(self, request: ComputePlan) -> None:
        if self._child is not None:
            self._child.send(self._frames(request))

    def _history_frames(self, status: ClusterStatus) -> Iterator[bytes]:
        """Yield the histories that the process does not know yet."""
        for node in status.nodes:
            if self._known_histories.get(node.name, ()) is not node.history:
                for at in range(0, max(1, len(node.history)), PART_ROWS):
                    rows = node.history[at : at + PART_ROWS]
                    yield self._frame(HistoryPart(node=node.name, rows=rows, is_first=not at))
                self._known_histories[node.name] = node.history

    def _frames(self, request: ComputePlan) -> Iterator[bytes]:
        yield from self._history_frames(request.status)
        is_known = request.version == self._known_version
        yield self._frame(
            PlanRequest(
                token=request.token,
                version=request.version,
                configuration=None if is_known else request.configuration,
                status=_without_histories(request.status),
            )
        )
        self._known_version = request.version

    def _frame(self, message: HistoryPart | PlanRequest | TrialRequest) -> bytes:
        return framed(self._encoder.encode(message))

    def _answered(self, raw: bytes) -> None:
        answer = self._decoder.decode(raw)
        self._end_trial(answer.token, answer.error)
        computing = self._computing
        if computing is None or answer.token != computing.token:
            return
        if answer.is_unknown_version:
            self._known_version = ""
            self._send(computing)
            return
        self._finish(PlanComputed(token=answer.token, plan=answer.plan, error=answer.error))

    def _end_trial(self, token: int, error: str) -> None:
        if (trial := self._trials.get(token)) is not None and not trial.done():
            trial.set_result(error[:ERROR_CHARACTERS_MAX])

    def _finish(self, event: PlanComputed) -> None:
        self._error = event.error.strip().rpartition("\n")[2][:ERROR_CHARACTERS_MAX]
        self._stop_timer()
        self._computing = None
        self._go_on()
        self._handler(event)

    def _stop_timer(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None

    def _time_is_over(self) -> None:
        if self._child is not None:
            self._child.kill()
        self._lost(f"the scheduler timed out after {self.time_limit_seconds:g} s")

    def _died(self) -> None:
        self._lost("the scheduler process exited")

    def _lost(self, why: str) -> None:
        self._child = None
        self._known_version = ""
        self._known_histories = {}
        for token in self._trials:
            self._end_trial(token, "")
        if not self._is_closed:
            self.restarts += 1
            self._loop.call_later(RESTART_SECONDS, self._start)
        if self._computing is not None:
            self._finish(PlanComputed(token=self._computing.token, plan=None, error=why))

    def _start(self) -> None:
        if self._is_closed:
            return
        try:
            self._child = WorkerProcess(
                (WORKER_MODULE,), self._loop, on_frame=self._answered, on_end=self._died
            )
        except OSError as error:
            self._computing, self._next = self._next, None
            self._lost(f"the scheduler process cannot be started: {error}")
        self._go_on()


def _without_histories(status: ClusterStatus) -> ClusterStatus:
    return replace(status, nodes=tuple(replace(node, history=()) for node in status.nodes))
