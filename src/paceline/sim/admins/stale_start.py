"""The fault `stale-start`: half of the nodes go on alone with a configuration that is outdated.

They are stopped, the others acknowledge a change, and all lose power. The stale nodes boot, the
administrator unblocks them, confirms that the others are off, and reboots the stale ones a few
times. Then the others return.
"""

from collections.abc import Iterator, Sequence

from paceline.sim.admins.drawing import Line
from paceline.sim.admins.operators import Operators
from paceline.sim.clock import Clock
from paceline.sim.machine import Machine

LOOK_MS = 1_000
PATIENCE_MS = 90_000
"""After this time the others return, however far the administrator has come."""


class StaleStart:
    """One such start, which goes on by itself."""

    def __init__(self, operators: Operators, clock: Clock, first: Machine, boots: int) -> None:
        """Do nothing yet; `first` is one of the stale nodes, which boot `boots` times."""
        self._operators, self._clock, self._boots = operators, clock, boots
        members = sorted(operators.network.members, key=lambda machine: machine is not first)
        self._stale, self._newer = members[: len(members) // 2], members[len(members) // 2 :]
        self._unplugged: Sequence[Machine] = ()
        self._until_ms = clock.now_ms + PATIENCE_MS
        self._steps = self._play()

    def go_on(self) -> None:
        """Take the next step, or end the fault."""
        is_over = self._clock.now_ms >= self._until_ms or self._operators.is_over
        if not is_over and next(self._steps, False):
            self._clock.after_ms(LOOK_MS, self.go_on)
            return
        for machine in self._unplugged:
            machine.unplugged -= 1
            machine.power_on()

    def _play(self) -> Iterator[bool]:
        if not all(machine.has_cluster for machine in (*self._stale, *self._newer)):
            return
        stop = ("pcs", "cluster", "stop", *(each.name for each in self._stale), "--force")
        yield from self._type(Line(argv=stop), self._newer[0])
        change = ("pcs", "property", "set", f"batch-limit={self._clock.now_ms}")
        yield from self._type(Line(argv=change), self._newer[0])
        self._unplugged = self._newer
        for machine in self._newer:
            machine.power_off("a power cut")
            machine.unplugged += 1
        for _ in range(self._boots):
            for machine in self._stale:
                machine.power_off("a power cut")
                machine.power_on()
            while not all(machine.daemon for machine in self._stale):
                yield True
            for machine in self._stale:
                self._operators.network.engine.unblock(machine.node_id)
            for absent in self._newer:
                yield True
                confirm = ("pcs", "stonith", "confirm", absent.name, "--force")
                yield from self._type(Line(argv=confirm, vouches_off=absent.name), self._stale[0])

    def _type(self, line: Line, machine: Machine) -> Iterator[bool]:
        while not machine.is_on or machine.is_frozen:
            yield True
        job = self._operators.type(line, machine)
        while job.process.is_alive:
            yield True
