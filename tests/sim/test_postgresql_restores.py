"""A cluster that is rebuilt from a backup has the service, and no record of its elections."""

from dataclasses import replace
from random import Random

import pytest

from paceline.model.postgresql.attributes import MAY_BEGIN
from paceline.model.postgresql.guarantee import Mode
from paceline.model.postgresql.report import NO_DATABASE
from paceline.sim.postgresql.directory import new_directory
from paceline.sim.postgresql.faults import end_all
from paceline.sim.postgresql.world import World

pytestmark = pytest.mark.safety("0.8.0")


@pytest.fixture
def world():
    """Two nodes that are off, with the restored configuration and without data."""
    made = World(Random(1), 2, Mode.ADAPTIVE)
    assert made.kernel.wait_for(made.find_primary, 60)
    end_all(made)
    assert made.kernel.wait_for(made.is_healthy, 60)
    for node in made.hosts:
        made.membership.power_off(node)
    disks = made.membership._disks
    disks |= {node: replace(each, attributes={}) for node, each in disks.items()}
    yield made
    made.kernel.close()


def boot(world, **directories):
    for node, host in world.hosts.items():
        host.directory = directories.get(node)
        world.boot(node)
    assert not world.kernel.wait_for(world.find_primary, 150)
    reports = world.membership.find_working().reports.values()
    return [fault.code for each in reports for fault in each.faults]


@pytest.mark.parametrize("has_package", [False, True])
def test_empty_database_is_elected_only_with_permission(world, has_package):
    assert boot(world, n1=new_directory("7") if has_package else None) == [NO_DATABASE]
    assert world.hosts["n2"].directory is None
    world._store("n1", {f"db-{MAY_BEGIN}": "yes"})
    assert world.kernel.wait_for(world.is_healthy, 120)
    assert ("n1", f"db-{MAY_BEGIN}") not in world.membership.find_working().configuration.attributes


def test_restored_data_on_another_node_is_chosen_and_copied(world):
    restored = world.hosts["n2"].directory
    assert boot(world, n2=restored) == ["not-promoted"]
    assert world.accept_data_loss("n2", 60)
    assert world.kernel.wait_for(world.is_healthy, 200)
    assert world.hosts["n1"].directory.system == restored.system
