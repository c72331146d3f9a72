"""A program on a simulated machine. It is ordinary blocking code that waits in virtual time."""

from collections.abc import Callable
from dataclasses import dataclass

from paceline.adapters.process.turn_thread import Cancelled, TurnThread
from paceline.sim.clock import MS
from paceline.sim.machine import Machine

LOOK_US_MIN, LOOK_US_MAX = 500, 250_000
"""A condition is checked soon at first, then less and less often."""
HELD_MS_MAX = 3_600_000


@dataclass(slots=True)
class Breakpoint:
    """Holds a process before one of its steps, so that it can be killed or overtaken there."""

    steps_before: int
    is_reached: bool = False
    is_released: bool = False


class Process:
    """Runs `work` on a machine: it stands still while that is frozen, and ends with its power."""

    def __init__(self, machine: Machine, work: Callable[["Process"], None], pid: int) -> None:
        """Begin the work in a moment."""
        self.machine, self.pid = machine, pid
        self.breakpoint: Breakpoint | None = None
        self._steps = 0
        self._boot = machine.boots
        self._is_killed = False
        self._thread = TurnThread(lambda: work(self))
        machine.after(LOOK_US_MIN, self._thread.resume)

    @property
    def is_alive(self) -> bool:
        """Whether the work has neither ended nor lost its machine."""
        return not self._thread.is_done and self.machine.is_on and self.machine.boots == self._boot

    def check_alive(self) -> None:
        """Let no clean-up code of a killed process reach the world. Raises Cancelled."""
        if self._is_killed:
            raise Cancelled

    def begin_step(self) -> None:
        """From within the work: count a request to the daemon, and wait at the breakpoint."""
        self.check_alive()
        held, self._steps = self.breakpoint, self._steps + 1
        if held is not None and self._steps > held.steps_before and not held.is_reached:
            held.is_reached = True
            self.wait_until(lambda: held.is_released, HELD_MS_MAX)

    def pause(self, wait_ms: int) -> None:
        """From within the work: let time pass."""
        self.machine.after(wait_ms * MS, self._thread.resume)
        self._thread.suspend()

    def wait_until(self, is_reached: Callable[[], bool], timeout_ms: int) -> bool:
        """From within the work: let time pass until the condition holds; say whether it does."""
        deadline_ms = self.machine.boot_ms() + timeout_ms

        def look(next_us: int) -> None:
            if self._thread.is_done or is_reached() or self.machine.boot_ms() >= deadline_ms:
                self._thread.resume()
            else:
                self.machine.after(next_us, lambda: look(min(next_us * 3 // 2, LOOK_US_MAX)))

        if not is_reached():
            self.machine.after(LOOK_US_MIN, lambda: look(LOOK_US_MIN))
            self._thread.suspend()
        return is_reached()

    def kill(self) -> None:
        """End it wherever it waits."""
        self._is_killed = True
        self._thread.cancel()
