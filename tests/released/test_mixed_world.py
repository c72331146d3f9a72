"""Old and new daemons in one made-up cluster, through faults: every promise is kept.

The simulator's nodes of the older release run the last release's real replica. Nodes are brought to
this release and back, among crashes, cuts and bad disks.
"""

import pytest
from tests.released.old_release import Release
from tests.released.old_replica import Classes, OldReplica, modules_of

from paceline.replica import Replica
from paceline.replica.driven import DrivenReplica
from paceline.replica.identity import Identity, Stored
from paceline.scheduler import schedule
from paceline.sim.planner import Planner
from paceline.sim.release import OLDER_VERSION
from paceline.sim.run import run_seed
from paceline.sim.world import RunOptions, World

SEEDS = [
    pytest.param(range(1, 4), id="some"),
    pytest.param(range(4, 80), id="many", marks=pytest.mark.long),
]


@pytest.mark.parametrize("seeds", SEEDS)
def test_promises_are_kept_while_releases_are_mixed(old: Release, seeds: range) -> None:
    today = Classes()
    with modules_of(old):
        before = Classes()
    lives = {True: 0, False: 0}

    def make(identity: Identity, stored: Stored) -> DrivenReplica:
        is_old = identity.version == OLDER_VERSION
        lives[is_old] += 1
        if is_old:
            return OldReplica(before, today, identity, stored)
        return Replica(identity, stored)

    for seed in seeds:
        result = run_seed(seed, RunOptions(), make=make)
        assert not result.violations, f"seed {seed}: {result.violations[0]}"
    assert min(lives.values()) > 0


@pytest.mark.parametrize("is_upgrade", [True, False], ids=["upgrade", "back"])
def test_watchdog_stays_bound_when_the_other_release_takes_over(old: Release, is_upgrade: bool):
    today = Classes()
    with modules_of(old):
        before = Classes()

    def make(identity: Identity, stored: Stored) -> DrivenReplica:
        if identity.node_id == 1 and (identity.incarnation == 1) == is_upgrade:
            return OldReplica(before, today, identity, stored)
        return Replica(identity, stored)

    options = RunOptions(nodes=3, has_watchdogs=True, shapes=())
    world = World(1, options, make=make, planner=Planner(schedule), faults=())
    assert world.begin()
    world.clock.run_until_us(world.clock.now_us + 8_000_000)
    machine = world.machines[0]
    assert any(each.node == machine.name for each in world.services.running())
    world.engine.cut([frozenset({machine.node_id})])
    machine.kill_daemon()
    machine.disk.wipe()  # Only /run says that the watchdog was bound.
    machine.start_daemon()
    world.clock.run_until_us(world.clock.now_us + 12_000_000)
    assert machine.boots == 2
