"""Processes on virtual time. Each is a greenlet, so the agent's blocking code runs unchanged."""

import contextlib
import math
from collections.abc import Callable, Iterator
from functools import partial

from greenlet import GreenletExit, getcurrent, greenlet

from paceline.ports.postgresql.settings import AgentError
from paceline.sim.clock import Clock

POLL_S_MIN, POLL_S_MAX = 0.02, 0.5
"""Between two tests of a condition, doubled each time."""
_US_PER_S = 1_000_000


class Process:
    """One thread of control. `node` is the machine whose power it needs, or ""."""

    def __init__(self, node: str, work: Callable[[], object], parent: greenlet) -> None:
        """Run nothing yet."""
        self.node, self.greenlet = node, greenlet(work, parent)
        self.is_killed, self.alarm_s = False, math.inf

    @property
    def is_alive(self) -> bool:
        """Whether it has neither ended nor been killed."""
        return not (self.is_killed or self.greenlet.dead)

    def kill(self) -> None:
        """Never resume it. As after SIGKILL, not even its `finally` blocks have an effect."""
        self.is_killed = True


class Kernel:
    """The time and the processes of one simulation. They run while its creator sleeps."""

    def __init__(self) -> None:
        """Begin at time zero."""
        self._clock, self._main = Clock(), getcurrent()
        self._processes: dict[Process, None] = {}
        self._outside = self.current = Process("", lambda: None, self._main)
        self.story: list[tuple[float, str, str]] = []
        self._paused: dict[str, list[Process]] = {}
        """For each paused machine, the processes that have become due."""
        self._behind_s: dict[str, float] = {}
        """For how long each machine's clock has stood still."""

    @property
    def now_s(self) -> float:
        """The virtual time."""
        return self._clock.now_us / _US_PER_S

    def clock_s(self, node: str) -> float:
        """Return the time on a machine's clock."""
        return self.now_s - self._behind_s.get(node, 0)

    @property
    def _own_s(self) -> float:
        return self.clock_s(self.current.node)

    def log(self, who: str, text: str) -> None:
        """Add a line to the story."""
        if not self.current.is_killed:
            self.story.append((self.now_s, who, text))

    def after(self, wait_s: float, act: Callable[[], None]) -> None:
        """Call a function later. It must not sleep."""
        self._clock.after_us(math.ceil(wait_s * _US_PER_S), act)

    def spawn(self, node: str, work: Callable[[], object]) -> Process:
        """Start a process. An exception that ends it is raised in the creator of the kernel."""
        process = Process(node, work, self._main)
        self._processes[process] = None
        self.after(0, lambda: self._resume(process))
        return process

    def _resume(self, process: Process) -> None:
        if process.is_killed:
            return
        if process.node in self._paused:
            self._paused[process.node].append(process)
            return
        self.current = process
        try:
            process.greenlet.switch()
        finally:
            self.current = self._outside
        if process.greenlet.dead:
            del self._processes[process]

    def pause_all(self, node: str) -> None:
        """Run no process of a machine until `resume_all`."""
        self._paused.setdefault(node, [])

    def resume_all(self, node: str, *, missed_s: float = 0) -> None:
        """Let the processes of a machine go on, with a clock that has missed so much time."""
        self._behind_s[node] = self._behind_s.get(node, 0) + missed_s
        for process in self._paused.pop(node, ()):
            self.after(0, partial(self._resume, process))

    def kill_all(self, node: str) -> None:
        """Kill the processes of a machine."""
        for process in self._processes:
            if process.node == node:
                process.kill()

    def sleep(self, wait_s: float) -> None:
        """Let time pass. Raises AgentError when the time of an enclosing `limit` is up."""
        process = self.current
        if process.is_killed:
            raise GreenletExit
        wait_s = max(0, min(wait_s, process.alarm_s - self._own_s))
        if process is self._outside:
            self._clock.run_until_us(self._clock.now_us + math.ceil(wait_s * _US_PER_S))
        else:
            due_s = self._own_s + wait_s
            self.after(wait_s, lambda: self._resume(process))
            self._main.switch()
            if due_s - self._own_s > 1 / _US_PER_S:  # Its clock has stood still.
                self.sleep(due_s - self._own_s)
        if self._own_s >= process.alarm_s:
            process.alarm_s = math.inf
            raise AgentError("the check took too long")

    def wait_for(self, condition: Callable[[], object], limit_s: float = math.inf) -> bool:
        """Sleep until a condition holds, and say whether it did in time."""
        deadline_s, pause_s = self._own_s + limit_s, POLL_S_MIN
        while not condition():
            if self._own_s >= deadline_s:
                return False
            self.sleep(min(pause_s, deadline_s - self._own_s))
            pause_s = min(2 * pause_s, POLL_S_MAX)
        return True

    @contextlib.contextmanager
    def limit(self, limit_s: float) -> Iterator[None]:
        """Interrupt the current process if the block takes longer, as SIGALRM does."""
        process = self.current
        process.alarm_s = self._own_s + limit_s
        try:
            yield
        finally:
            process.alarm_s = math.inf

    def close(self) -> None:
        """Free the stacks of all processes, which the garbage collector cannot do."""
        for process in list(self._processes):
            process.kill()
            self.current = process
            process.greenlet.throw()
        self.current = self._outside
        self._processes.clear()
