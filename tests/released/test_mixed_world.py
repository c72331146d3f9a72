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
from paceline.sim.release import OLDER_VERSION
from paceline.sim.run import run_seed
from paceline.sim.world import RunOptions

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
