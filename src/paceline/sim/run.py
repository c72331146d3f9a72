"""One run of the product's own replica and scheduler in the made-up world."""

import gc

from paceline.replica import Replica
from paceline.replica.driven import DrivenReplica
from paceline.replica.identity import Identity, Stored
from paceline.scheduler import schedule
from paceline.scheduler.explain.explanation import explain
from paceline.sim.admins.world import CommandWorld
from paceline.sim.daemon import ReplicaMaker
from paceline.sim.faults import Fault
from paceline.sim.forecasts.world import ForecastWorld
from paceline.sim.pair.basic.world import BasicPairWorld
from paceline.sim.planner import Planner
from paceline.sim.shrink import shrink
from paceline.sim.swarm import draw_swarm
from paceline.sim.world import RunOptions, RunResult, World


def run_seed(
    seed: int,
    options: RunOptions,
    *,
    faults: tuple[Fault, ...] | None = None,
    make: ReplicaMaker | None = None,
) -> RunResult:
    """Run one seed; `faults` replaces those that the seed would draw, `make` the replica.

    The garbage collector rests meanwhile: it took an eighth of the time, to find some 20 MB.
    """
    if options.is_swarm:
        options = draw_swarm(seed, options)
    planner = Planner(schedule, explain)
    was_enabled = gc.isenabled()
    world = CommandWorld if options.admins == "commands" and options.has_clients else World
    if options.has_forecasts:
        world = ForecastWorld
    elif options.is_pair:
        world = BasicPairWorld
    gc.disable()
    try:
        return world(
            seed, options, make=make or _make_replica, planner=planner, faults=faults
        ).run()
    finally:
        if was_enabled:
            gc.enable()


def shrink_seed(result: RunResult, options: RunOptions) -> RunResult:
    """Return the shortest failing run that was found from a failing one."""
    return shrink(result, lambda faults: run_seed(result.seed, options, faults=faults))


def _make_replica(identity: Identity, stored: Stored) -> DrivenReplica:
    return Replica(identity, stored)
