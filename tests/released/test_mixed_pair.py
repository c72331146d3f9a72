"""A stateless pair in which one node runs the last release, with its replica and scheduler."""

from functools import partial
from importlib import import_module

import pytest
from tests.released.old_release import old_release
from tests.released.old_replica import Classes, OldReplica, modules_of

from paceline.replica import Replica
from paceline.scheduler import schedule
from paceline.sim.cli import read_seed
from paceline.sim.pair.basic.world import BasicPairWorld
from paceline.sim.planner import Planner

LOG, DIGEST_EVERY = "paceline.replica.log.log", 10
SEEDS = [2, *(pytest.param(each, marks=pytest.mark.long) for each in range(3, 12))]


class OldNode:
    def __init__(self):
        self._today = Classes()
        self._modules = partial(modules_of, old_release(), {})
        with self._modules():
            self._old = Classes()
            import_module(LOG).DIGEST_EVERY = DIGEST_EVERY
            self._schedule = import_module("paceline.scheduler").schedule
            self._read = import_module("paceline.cib.parse.document").read_configuration

    def replica(self, identity, stored):
        return OldReplica(self._old, self._today, identity, stored)

    def plan(self, configuration, status):
        with self._modules():
            given = {"configuration": self._read(configuration), "status": self._old.take(status)}
            plan = self._schedule(self._old.get("Snapshot")(**given))
        return self._today.take(plan)


@pytest.fixture(scope="module")
def old_node():
    return OldNode()


@pytest.mark.parametrize("old_name", ["node1", "node2"])
@pytest.mark.parametrize("seed", SEEDS)
def test_both_releases_keep_one_state_and_nothing_runs_twice(old_node, seed, old_name, monkeypatch):
    class MixedPlanner(Planner):
        def plan(self, configuration, status):
            planner = old_node if status.local_node == old_name else super()
            return planner.plan(configuration, status)

    def make(identity, stored):
        return (old_node.replica if identity.node == old_name else Replica)(identity, stored)

    monkeypatch.setattr(f"{LOG}.DIGEST_EVERY", DIGEST_EVERY)
    world = BasicPairWorld(
        *read_seed(f"{seed} --pair --basic"), make=make, planner=MixedPlanner(schedule)
    )
    result = world.run()
    assert not [text for _, _, text in result.lines if "state-differs" in text]
    assert not result.violations, result.violations[0]
