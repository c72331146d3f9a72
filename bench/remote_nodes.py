"""What remote nodes cost a member: the product's replica and scheduler in the simulator.

    ./dev bench remote_nodes [--no-record] [COUNT ...]

Five members hold COUNT remote nodes (100 and 1000). They idle; then attributes are set and services
fail; then a member dies. All that one member (not the coordinator) heard is given to a new replica
again, alone: that is its processor time and its memory, without TLS and the interpreter itself.
`./dev bench scheduler remote-1000-5` has planning with a service on each node.
"""

import argparse
import gc
import time
import tracemalloc
from collections.abc import Callable, Sequence

import msgspec
from numbers_given import positive
from origin import RESULTS, Origin, origin_now

from paceline.model.identifiers import RequestId
from paceline.model.status import Reach
from paceline.replica import Replica
from paceline.replica.effects import Effect
from paceline.replica.events import Delivered, Event
from paceline.replica.identity import Identity, Stored
from paceline.replica.requests import SetAttributes
from paceline.scheduler import schedule
from paceline.sim.clock import MS
from paceline.sim.planner import Planner
from paceline.sim.world import RunOptions, World

KEPT = RESULTS / "remote_nodes.json"
MEMBERS, MEASURED, DYING = 5, 1, 4
BOOT_MS, IDLE_MS, CHANGES_MS, WAIT_MS_MAX = 16_000, 10_000, 15_000, 300_000
ATTRIBUTES = 500
Heard = tuple[Event, int, int]


class Row(msgspec.Struct, frozen=True, kw_only=True):
    """The figures of one size."""

    remotes: int
    idle_percent: float
    entries_per_s: int
    loss_ms: int
    plan_ms: int
    memory_mib: float
    origin: Origin


class Recorded(Replica):
    """A replica that keeps all it hears."""

    def __init__(self, identity: Identity, stored: Stored) -> None:
        """Begin as any other."""
        super().__init__(identity, stored)
        self.make_again = lambda: Replica(identity, stored)
        self.heard: list[Heard] = []

    def handle(self, event: Event, *, now_ms: int, wall_ms: int) -> tuple[Effect, ...]:
        """Keep the event, and handle it."""
        self.heard.append((event, now_ms, wall_ms))
        return super().handle(event, now_ms=now_ms, wall_ms=wall_ms)


def main(words: list[str]) -> int:
    """Obey the command line."""
    parser = argparse.ArgumentParser(prog="./dev bench remote_nodes", description=__doc__)
    parser.add_argument("counts", nargs="*", type=positive, default=[100, 1000], metavar="COUNT")
    parser.add_argument("--no-record", action="store_true", help="write no results")
    given = parser.parse_args(words)
    rows = [measure(count, origin_now("bench", "remote_nodes", *words)) for count in given.counts]
    print(table(rows))
    if not given.no_record:
        KEPT.write_bytes(msgspec.json.format(msgspec.json.encode(rows), indent=1) + b"\n")
    return 0


def measure(count: int, origin: Origin) -> Row:
    """Play the story, then one member's part of it again."""
    member, (formed, idled, changed) = play(count)
    heard, again = member.heard, member.make_again()
    gc.freeze()  # What the simulator left is no member's to collect.
    seconds = [_cpu_s(_replay, again, [each]) for each in heard]
    entries = [seconds[n] for n in range(idled, changed) if isinstance(heard[n][0], Delivered)]
    tracemalloc.start()
    again = member.make_again()
    _replay(again, heard)
    gc.collect()
    memory, _ = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    return Row(
        remotes=count,
        idle_percent=round(100_000 * sum(seconds[formed:idled]) / IDLE_MS, 2),
        entries_per_s=round(len(entries) / sum(entries)),
        loss_ms=round(1000 * sum(seconds[changed:])),
        plan_ms=round(1000 * _cpu_s(Planner(schedule).plan, again.configuration, again.status())),
        memory_mib=round(memory / 2**20, 1),
        origin=origin,
    )


def play(count: int) -> tuple[Recorded, list[int]]:
    """Return the member, and how much it had heard after each part. Raises RuntimeError."""
    options = RunOptions(nodes=MEMBERS, remotes=count, shapes=(), fencing=True, has_clients=False)
    world = World(1, options, make=Recorded, planner=Planner(schedule), faults=())
    for remote in world.remotes.values():
        remote.power_on()
    _run_ms(world, BOOT_MS)
    daemon = world.machines[MEASURED].daemon if world.begin() else None
    if daemon is None or not isinstance(member := daemon.replica, Recorded):
        raise RuntimeError("no cluster came about")

    def is_settled() -> bool:
        reaches = [node.reach for node in member.status().nodes]
        return member.is_idle() and reaches.count(Reach.HELD) == count

    def set_attributes(name: str) -> None:
        nodes = list(world.remotes)
        for number in range(ATTRIBUTES):
            request = SetAttributes(node=nodes[number % count], values=((name, str(number)),))
            daemon.submit(RequestId(f"{name}-{number}"), request, lambda answer: None)

    _run_until(world, is_settled)
    # The next entries free the plans that formed the cluster, bit by bit: a cost of that start.
    set_attributes("warm")
    _run_ms(world, IDLE_MS)
    marks = [len(member.heard)]
    _run_ms(world, IDLE_MS)
    marks.append(len(member.heard))
    set_attributes("load")
    for copy in world.services.running():
        if copy.node in world.remotes:
            world.services.stop(copy.resource, copy.node)
    _run_ms(world, CHANGES_MS)
    marks.append(len(member.heard))
    world.machines[DYING].power_off("crash")
    _run_until(world, lambda: bool(world.devices.ledger) and is_settled())
    return member, marks


def _run_ms(world: World, ms: int) -> None:
    world.clock.run_until_us(world.clock.now_us + ms * MS)
    if world.judge.violations or world.clock.now_ms > WAIT_MS_MAX:
        raise RuntimeError(f"the cluster does not hold, or settle: {world.judge.violations}")


def _run_until(world: World, is_so: Callable[[], bool]) -> None:
    while not is_so():
        _run_ms(world, 500)


def _replay(replica: Replica, heard: Sequence[Heard]) -> None:
    for event, now_ms, wall_ms in heard:
        replica.handle(event, now_ms=now_ms, wall_ms=wall_ms)


def _cpu_s(work: Callable[..., object], *given: object) -> float:
    began = time.process_time()
    work(*given)
    return time.process_time() - began


def table(rows: Sequence[Row]) -> str:
    """Return the figures as Markdown."""
    lines = [
        "| remote nodes | idle, CPU % | entries per second | losing a cluster node, ms "
        "| one plan, ms | MiB |",
        "| --- | --- | --- | --- | --- | --- |",
    ]
    lines += ["| " + " | ".join(map(str, msgspec.structs.astuple(row)[:-1])) + " |" for row in rows]
    return "\n".join(lines)


def section() -> str:
    """Return the section of RESULTS.md; empty where nothing was measured."""
    if not KEPT.exists():
        return ""
    rows = msgspec.json.decode(KEPT.read_bytes(), type=list[Row])
    return (
        "## Remote nodes\n\nCPU time and memory of the replica on one of five cluster nodes, "
        f"measured in the simulator,\nwithout TLS and Python's own memory.\n\n{table(rows)}\n\n"
        f"Measured with {rows[0].origin.sentence}.\n"
    )
