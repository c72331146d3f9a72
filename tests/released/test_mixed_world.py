"""Old and new daemons in one made-up cluster, through faults: every promise is kept.

The simulator's nodes of the older release run the real replica of a33746a. Nodes are brought to
this release and back, among crashes, cuts and bad disks.
"""

import pytest
from tests.released.old_release import Release
from tests.released.old_replica import Classes, OldReplica, modules_of

from paceline.replica import Replica
from paceline.replica.driven import DrivenReplica
from paceline.replica.identity import Identity, Stored
from paceline.sim.faults import Fault
from paceline.sim.release import OLDER_VERSION
from paceline.sim.run import run_seed
from paceline.sim.world import RunOptions

pytestmark = pytest.mark.usefixtures("_common_status")

SEEDS = [
    pytest.param(range(1, 4), id="some"),
    pytest.param(range(4, 80), id="many", marks=pytest.mark.long),
]


def is_after_misdirected_migration(violation) -> bool:
    """Below feature level 4, the log takes a migration in flight for one to another node.

    Two arrivals are then due, which the rules for plans reject. Real copies are still judged.
    """
    return violation.rule == "S12" and violation.what.startswith("once: migrate_from")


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
        found = [each for each in result.violations if not is_after_misdirected_migration(each)]
        assert not found, f"seed {seed}: {found[0]}"
    assert min(lives.values()) > 0


@pytest.mark.parametrize("member", [1, pytest.param(2, marks=pytest.mark.long)])
def test_nothing_runs_twice_when_an_old_member_meets_remote_nodes(
    old: Release, member: int
) -> None:
    today = Classes()
    with modules_of(old):
        before = Classes()

    def make(identity: Identity, stored: Stored) -> DrivenReplica:
        if identity.node_id == member and identity.incarnation == 2:
            return OldReplica(before, today, identity, stored)
        return Replica(identity, stored)

    options = RunOptions(nodes=3, remotes=1, guests=1, fencing=True, has_clients=False, shapes=())
    back_and_forth = tuple(
        Fault(at_ms, "kill-daemon", (member,), 3_000) for at_ms in (40_000, 100_000)
    )
    result = run_seed(1, options, faults=back_and_forth, make=make)
    # The old member does not know remote nodes, which costs a stop (N1) and a fencing (N2).
    broken = [each for each in result.violations if each.rule not in ("N1", "N2")]
    assert not broken, broken[0]
    assert any(node == "remote1" and "fenced" in text for _, node, text in result.lines)
