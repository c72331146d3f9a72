"""A simulated cluster without faults, on which a test types real commands."""

import shlex
from collections.abc import Iterator
from contextlib import contextmanager

from paceline.replica import Replica
from paceline.scheduler import schedule
from paceline.scheduler.explain.explanation import explain
from paceline.sim.admins.drawing import Line
from paceline.sim.admins.shell import Exit
from paceline.sim.admins.world import CommandWorld
from paceline.sim.cibs import SHAPES, STATELESS
from paceline.sim.daemon import ReplicaMaker
from paceline.sim.machine import Machine
from paceline.sim.planner import Planner
from paceline.sim.wiring import KEEPS_ALL, Wiring
from paceline.sim.world import RunOptions

COMMAND_MS_MAX = 120_000
NEW_CIB = "/root/new.xml"
EMPTYING = (
    "pcs resource delete grp c d",
    "pcs resource defaults update resource-stickiness= failure-timeout=",
    "pcs property set no-quorum-policy=",
)


class CalmCluster:
    def __init__(self, world: CommandWorld) -> None:
        self.world = world

    def machine(self, name: str) -> Machine:
        return self.world.operators.network.hosts[name].machine

    def wait(self, seconds: float) -> None:
        clock = self.world.clock
        clock.run_until_us(clock.now_us + int(seconds * 1_000_000))

    def run(self, line: str | Line, on: str = "node1") -> Exit | None:
        """Run a command; None if it does not end in time, or its machine goes down."""
        line = Line(argv=tuple(shlex.split(line))) if isinstance(line, str) else line
        job = self.world.operators.type(line, self.machine(line.on or on))
        until_ms = self.world.clock.now_ms + COMMAND_MS_MAX
        while job.process.is_alive and self.world.clock.now_ms < until_ms:
            self.wait(0.05)
        return job.end

    def do(self, *lines: str | Line, on: str = "node1") -> str:
        """Run commands that must succeed; return what the last one printed."""
        out = ""
        for line in lines:
            end = self.run(line, on)
            assert end is not None, line
            assert end.status == 0, f"{line}: {end.err}"
            out = end.out
        return out

    def change(self, *lines: str) -> None:
        """Run commands, and wait until the cluster has done all that it is going to do."""
        self.do(*lines, "crm_resource --wait --timeout 110s")

    def push(self, *lines: str) -> None:
        """Make the changes of several `pcs` commands in one step."""
        on_file = (line.replace("pcs ", f"pcs -f {NEW_CIB} ", 1) for line in lines)
        self.do(f"pcs cluster cib {NEW_CIB}", *on_file, f"pcs cluster cib-push {NEW_CIB} --config")

    def unplug(self, name: str) -> None:
        """Take the power from a machine and from its BMC, for good."""
        self.world.devices.unplugged.add(self.machine(name).name)
        self.machine(name).power_off("unplugged")

    # What really happens, as the world sees it and not as the cluster reports it.

    def nodes_of(self, resource: str, *, is_promoted: bool = False) -> list[str]:
        copies = self.world.services.copies_of(resource)
        return sorted(copy.node for copy in copies if copy.is_promoted or not is_promoted)

    def events(self, *resources: str) -> list[str]:
        """Return the resources' changes in order, such as "start web node1"."""
        seen = self.world.services.logged
        return [f"{e.what} {e.resource} {e.node}" for e in seen if e.resource in resources]

    def fenced(self) -> list[str]:
        ledger = self.world.devices.ledger
        return [each.target for each in ledger if each.acted_us and each.task != "on"]

    def violations(self) -> list[str]:
        return [str(violation) for violation in self.world.judge.violations]


@contextmanager
def calm_cluster(
    seed: int = 1,
    *,
    nodes: int = 3,
    is_empty: bool = False,
    is_stateless: bool = False,
    has_watchdogs: bool = False,
    quorum_device: str = "none",
    remotes: int = 0,
    wiring: Wiring = KEEPS_ALL,
    make: ReplicaMaker = Replica,
) -> Iterator[CalmCluster]:
    """With `is_empty` it has only a fence device, and otherwise resources of every shape.

    `is_stateless` adds the group `v` of two stateless addresses, and the clone of their server `w`.
    """
    shapes = () if is_empty else SHAPES
    options = RunOptions(
        nodes=nodes,
        remotes=remotes,
        wiring=wiring,
        fencing=True,
        shapes=(*shapes, STATELESS) if is_stateless else shapes,
        admins="commands",
        has_watchdogs=has_watchdogs,
        quorum_device=quorum_device,
    )
    world = CommandWorld(seed, options, make=make, planner=Planner(schedule, explain), faults=())
    try:
        assert world.begin()
        world.clients.set_ticket("grant")
        cluster = CalmCluster(world)
        cluster.wait(15)
        if is_empty:
            cluster.change(*EMPTYING)
        yield cluster
    finally:
        world.operators.network.close()
