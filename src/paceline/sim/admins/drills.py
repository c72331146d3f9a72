"""Rules L6 to L8: drills in a cluster that has come to rest, for harm that shows only later."""

import shlex

from paceline.sim.admins.drawing import Line
from paceline.sim.admins.operators import Operators
from paceline.sim.chance import Chance
from paceline.sim.clock import MS, Clock
from paceline.sim.invariants import Judge
from paceline.sim.machine import Machine
from paceline.sim.services import Services

CANARY = "canary"
THRESHOLD = 2
CREATE_CANARY = (
    f"pcs resource create {CANARY} ocf:heartbeat:Dummy op monitor interval=2s on-fail=restart "
    f"meta migration-threshold={THRESHOLD} failure-timeout=10min resource-stickiness=100"
)
RECOVERY_MS = 8_000
"""Enough for the canary's monitor, its stop and its start."""
ALONE_BY_MS = 180_000
"""Enough for a boot, the quorum device's vote, `dc-deadtime` and fencing."""
LOOK_MS = 5_000
CREATE_VOLUME = (
    "pcs resource create {} ocf:heartbeat:LVM-activate vgname={} vg_access_mode=system_id "
    "op monitor interval=2s on-fail=restart meta migration-threshold=0"
)
"""The product does not know that `vgname` identifies this service."""
HANDS_OFF = ("pcs resource unmanage left", "pcs resource meta left maintenance=true")
EDITS = ("pcs resource update left tag=new", "pcs resource update left vgname=other")


class Drills:
    """Each drill ends a run, so it leaves the cluster as it is."""

    def __init__(
        self, operators: Operators, judge: Judge, services: Services, clock: Clock
    ) -> None:
        """Use the cluster of these administrators."""
        self._operators, self._judge = operators, judge
        self._services, self._clock = services, clock

    def fail_over(self) -> None:
        """L6: a service that keeps failing leaves its node, although a clock was once wrong."""
        self._type(CREATE_CANARY)
        for node in self._services.nodes_of(CANARY):
            for _ in range(THRESHOLD):
                self._services.stop(CANARY, node, what="died")
                self._wait(RECOVERY_MS)
            if node in self._services.nodes_of(CANARY):
                what = f"{CANARY} has failed {THRESHOLD} times, its limit, and runs here again"
                self._judge.accuse("L6", node, what)

    def start_alone(self, survivor: Machine, other: Machine) -> None:
        """L7: of two nodes with a quorum device, the one that returns from a power cut serves."""
        for machine in (survivor, other):
            machine.power_off("power cut")
        other.unplugged += 1
        survivor.power_on()
        missing: list[str] = []
        for _ in range(ALONE_BY_MS // LOOK_MS):
            self._wait(LOOK_MS)
            if not (missing := self._judge.find_missing_on(survivor)):
                return
        self._judge.accuse("L7", survivor.name, f"alone after a power cut: {'; '.join(missing)}")

    def edit_neighbour(self, chance: Chance) -> None:
        """L8: a service is recovered, although one that ran beside it was edited and runs on."""
        for name in ("left", "right"):
            self._type(CREATE_VOLUME.format(name, name))
        if not (self._services.nodes_of("left") and self._services.nodes_of("right")):
            return  # This configuration does not let new resources run.
        self._type(chance.pick(list(HANDS_OFF)))
        self._type(chance.pick(list(EDITS)))
        for node in self._services.nodes_of("right"):
            self._services.stop("right", node, what="died")
            self._wait(2 * RECOVERY_MS)
            if not self._services.nodes_of("right"):
                self._judge.accuse("L8", node, "right is not recovered since left was edited")

    def _type(self, line: str) -> None:
        self._operators.type(
            Line(argv=tuple(shlex.split(line))), self._operators.network.members[0]
        )
        self._wait(RECOVERY_MS)

    def _wait(self, wait_ms: int) -> None:
        self._clock.run_until_us(self._clock.now_us + wait_ms * MS)
