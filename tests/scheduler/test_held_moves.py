"""A healthy resource is not stopped for a move that may be needless, or cannot end yet."""

import random

import pytest
from scenes import waits_of

from paceline.sim.generators.scene import Scene


def web_moves_to_n2() -> Scene:
    scene = Scene(random.Random(0), nodes=3)
    scene.primitive("web")
    scene.constraint("location", rsc="web", node="n2", score="INFINITY")
    scene.ran("web", "n1", "start")
    scene.absent("web", "n2")
    scene.absent("web", "n3")
    return scene


@pytest.mark.parametrize(("records", "waits"), [({"web": "n1"}, {"reboot on n3"}), ({}, set())])
def test_move_in_a_running_cluster_waits_for_the_fencing_of_a_lost_node(records, waits):
    scene = web_moves_to_n2()
    scene.is_now("n3", "lost")
    assert waits_of(scene, records=records)["stop web on n1"] == waits


def test_failed_resource_is_stopped_without_waiting_for_a_fencing():
    scene = web_moves_to_n2()
    scene.ran("web", "n1", "monitor", rc=1)
    scene.is_now("n3", "lost")
    assert waits_of(scene, records={"web": "n1"})["stop web on n1"] == set()


def test_move_waits_until_a_refreshed_resource_is_found_again():
    scene = web_moves_to_n2()
    scene.primitive("db")
    waits = waits_of(scene, records={"web": "n1", "db": "n3"})
    assert waits["stop web on n1"] == {"monitor db (probe) on n3"}


def test_refresh_after_a_live_migration_restarts_nothing():
    scene = Scene(random.Random(0), nodes=2)
    scene.primitive("vm", meta={"allow-migrate": "true", "resource-stickiness": "100"})
    scene.ran("vm", "n1", "migrate_to", migration=("n1", "n2"))
    scene.ran("vm", "n1", "stop")
    scene.ran("vm", "n2", "monitor", wanted=7)
    assert not [action for action in waits_of(scene, is_live=True) if " vm " in action]
