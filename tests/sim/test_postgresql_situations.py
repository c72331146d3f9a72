"""Rare situations that random histories have found, as fixed steps that no seed has to reach."""

from random import Random

import pytest

from paceline.model.postgresql.guarantee import Mode
from paceline.sim.postgresql.faults import FAULTS, end_all
from paceline.sim.postgresql.world import World


@pytest.fixture
def start():
    worlds = []

    def start_world(nodes, mode):
        worlds.append(world := World(Random(1), nodes, mode))
        assert world.kernel.wait_for(world.find_primary, 60)
        end_all(world)
        world.fence_choices_s = (1,)
        world.kernel.sleep(40)
        assert world.is_healthy()
        return world

    yield start_world
    for world in worlds:
        world.kernel.close()
        assert not world.judge.violations


def inject(world, kind, node, then_s=0):
    FAULTS[kind](world, world.hosts[node])
    world.kernel.sleep(then_s)


def next_primary(world, limit_s):
    assert world.kernel.wait_for(world.find_primary, limit_s)
    return world.last_primary.name


def test_a_paused_standby_takes_over_from_a_frozen_primary(start):
    world = start(2, Mode.SYNCHRONOUS)
    inject(world, "paused-replay", "n2", then_s=10)
    inject(world, "long-freeze", "n1")
    assert next_primary(world, 150) == "n2"


def test_a_candidate_that_hangs_gives_way(start):
    world = start(3, Mode.ASYNCHRONOUS)
    inject(world, "power-cut", "n1")
    while not world.hosts["n2"].server.is_promoting:
        assert world.kernel.now_s < 100
        world.kernel.sleep(0.005)
    inject(world, "hang", "n2")
    assert world.kernel.wait_for(world.find_primary, 60)


def test_a_slow_candidate_gives_way_to_one_that_takes_no_connections(start):
    world = start(3, Mode.SYNCHRONOUS)
    inject(world, "slow-replay", "n2", then_s=10)
    inject(world, "catalog-lock", "n1", then_s=20)
    inject(world, "power-cut", "n1")
    assert next_primary(world, 90) == "n3"


def test_a_cold_start_of_two_nodes_leaves_either_able_to_take_over(start):
    world = start(2, Mode.SYNCHRONOUS)
    inject(world, "power-cut", "n1")
    inject(world, "power-cut", "n2")
    world.boot("n2")
    world.kernel.sleep(30)
    world.boot("n1")
    assert next_primary(world, 30) == "n1"
    inject(world, "power-cut", "n1")
    assert next_primary(world, 30) == "n2"


def test_a_node_that_started_alone_can_take_over_after_it_has_followed_a_primary(start):
    world = start(2, Mode.SYNCHRONOUS)
    inject(world, "power-cut", "n1")
    inject(world, "power-cut", "n2")
    world.boot("n2")
    world.kernel.sleep(5)
    world.membership.confirm_alone("n2")
    assert not world.kernel.wait_for(world.find_primary, 30)
    world.boot("n1")
    assert next_primary(world, 30) == "n1"
    world.kernel.sleep(15)
    inject(world, "power-cut", "n1")
    assert next_primary(world, 30) == "n2"
