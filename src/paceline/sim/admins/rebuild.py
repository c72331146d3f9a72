"""The fault `rebuild`: a cluster is set up again from blank disks while one old node is away.

All nodes lose power. All but one come back with an empty state folder. The administrator confirms
that the last one is off, pushes a backup and makes one more change. Then that node returns.
"""

from paceline.sim.admins.drawing import Line
from paceline.sim.admins.operators import FOLDER, Job, Operators
from paceline.sim.clock import Clock
from paceline.sim.invariants import Judge
from paceline.sim.machine import Machine

NODES_MIN = 3
"""With fewer, the blank disks are no majority."""
LOOK_MS = 1_000
PATIENCE_MS = 90_000
"""After this time the old node returns, however far the administrator has come."""


class Rebuild:
    """One rebuild, which goes on by itself."""

    def __init__(self, operators: Operators, judge: Judge, clock: Clock, old: Machine) -> None:
        """Do nothing yet; `old` is the node that keeps its disk."""
        self._operators, self._judge, self._clock, self._old = operators, judge, clock, old
        self._blank = [machine for machine in operators.network.members if machine is not old]
        self._until_ms = clock.now_ms + PATIENCE_MS
        self._job: Job | None = None
        self._lines = [
            Line(argv=("pcs", "stonith", "confirm", old.name, "--force"), vouches_off=old.name),
            Line(argv=("pcs", "cluster", "cib-push", f"{FOLDER}/saved.xml", "--config")),
            Line(argv=("pcs", "property", "set", "batch-limit=20")),
        ]

    def begin(self) -> None:
        """Wipe the disks, unless the cluster is too small or its nodes are being changed."""
        members = self._operators.network.members
        if len(members) < NODES_MIN or not all(machine.has_cluster for machine in members):
            return
        self._judge.saw_wiped([machine.name for machine in self._blank])
        for machine in members:
            machine.power_off("the cluster is rebuilt")
        self._old.unplugged += 1
        for machine in self._blank:
            machine.disk.wipe()
            machine.written_cibs.clear()
            machine.power_on()
        self._go_on()

    def _go_on(self) -> None:
        job, home = self._job, self._blank[0]
        if job is not None and not job.process.is_alive:
            self._job = None
            if job.end is not None and job.end.status == 0:
                del self._lines[0]
        if not self._lines or self._clock.now_ms >= self._until_ms or self._operators.is_over:
            self._old.unplugged -= 1
            self._old.power_on()
            return
        quorum = home.daemon.last_quorum if home.daemon is not None else None
        if self._job is None and quorum is not None and quorum.is_quorate:
            self._job = self._operators.type(self._lines[0], home)
        self._clock.after_ms(LOOK_MS, self._go_on)
