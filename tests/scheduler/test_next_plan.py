"""Plans come to rest: one asks for the next if that has work to do, and none repeats itself."""

import random

import pytest
from checked import schedule
from lxml import etree
from msgspec.structs import replace
from scenes import begin, plan_of, waits_of

from paceline.cib.parse.document import snapshot_of_file
from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.snapshot import Snapshot
from paceline.sim.generators.mixed import NOW_S
from paceline.sim.generators.scene import DUMMY, ERROR, STATEFUL, Scene


def snapshot_of(scene: Scene) -> Snapshot:
    return snapshot_of_file(etree.tostring(scene.root), NOW_S * 1000)


def live_snapshot_of(scene: Scene) -> Snapshot:
    """Return the snapshot of one running node, whose rows have log positions."""
    snapshot = snapshot_of(scene)
    (node,) = snapshot.status.nodes
    rows = tuple(replace(row, position=row.call_id) for row in node.history)
    return replace(snapshot, status=replace(snapshot.status, nodes=(replace(node, history=rows),)))


def test_another_plan_follows_when_a_start_ends_a_shutdown_lock() -> None:
    scene = Scene(random.Random(0), nodes=2, shutdown_lock="true")
    scene.primitive("db")
    scene.constraint("location", rsc="db", node="n1", score="INFINITY")
    free = snapshot_of(scene)
    assert not schedule(free).has_more
    first, second = free.status.nodes
    nodes = (first, replace(second, shutdown_locks=(("db", NOW_S * 1000),)))
    assert schedule(replace(free, status=replace(free.status, nodes=nodes))).has_more


def test_another_plan_follows_when_a_member_of_a_cloned_group_is_held_elsewhere() -> None:
    scene = Scene(random.Random(0), nodes=2)
    group = etree.SubElement(scene.collective("clone", "all", clone_max="1"), "group", id="both")
    for name in ("disk", "db", "app"):
        scene.primitive(name, parent=group)
        scene.absent(name, "n1", "n2")
    assert not schedule(snapshot_of(scene)).has_more
    scene.also_last(scene.ran("app", "n2", "monitor", rc=ERROR, wanted=7))
    scene.attribute("n2", "maintenance", "true")
    assert schedule(snapshot_of(scene)).has_more


@pytest.mark.parametrize("meta", [{"is-managed": "false"}, {"maintenance": "true"}])
def test_monitor_is_not_cancelled_again_when_only_its_failure_is_left(meta: dict[str, str]) -> None:
    scene = Scene(random.Random(0), nodes=1)
    operations = [{"name": "monitor", "interval": "20s", "role": "Stopped"}]
    scene.primitive("db", meta=meta, operations=operations)
    scene.ran("db", "n1", "monitor", interval_ms=20_000, wanted=NOT_RUNNING)
    assert not [each for each in schedule(live_snapshot_of(scene)).actions if each.cancels]


@pytest.mark.parametrize(("port", "expected"), [("1", []), ("2", ["stop", "start"])])
def test_demoted_instance_restarts_only_when_its_parameters_have_changed(
    port: str, expected: list[str]
) -> None:
    scene = Scene(random.Random(0), nodes=1)
    clone = scene.collective("clone", "all", promotable="true")
    scene.primitive("db", STATEFUL, parent=clone, parameters={"port": port})
    scene.ran("db", "n1", "demote", parameters={"port": "1"})
    actions = schedule(live_snapshot_of(scene)).actions
    assert [each.task for each in actions if each.resource == "db"] == expected


def test_monitor_begins_again_when_an_instance_is_demoted_and_promoted_in_one_plan() -> None:
    scene = Scene(random.Random(0), nodes=1)
    scene.primitive("disk")
    watched = [{"name": "monitor", "interval": "11s", "role": "Promoted"}]
    clone = scene.collective("clone", "dbs", promotable="true")
    scene.primitive("db", STATEFUL, parent=clone, operations=watched)
    scene.attribute("n1", "master-db", "10")
    scene.constraint("order", first="disk", then="dbs", then_action="promote")
    scene.settle()
    scene.ran("disk", "n1", "start", parameters={"device": "old"})
    waits = waits_of(scene, is_live=True)
    assert "demote db on n1" in waits
    assert waits["monitor db every 11000ms on n1"] == {"promote db on n1"}


def test_another_plan_follows_when_an_instance_leaves_a_node_with_a_promotion_score() -> None:
    scene = Scene(random.Random(0), nodes=3)
    clone = scene.collective("clone", "dbs", promotable="true", clone_max="2")
    scene.primitive("db", STATEFUL, parent=clone)
    for node, task, score in (("n1", "start", "10"), ("n2", "promote", "20"), ("n3", "stop", "40")):
        scene.attribute(node, "master-db", score)
        scene.ran("db", node, task)
    assert "stop db on n2" in waits_of(scene)
    assert plan_of(scene).has_more
    scene.settle()
    assert (scene.homes("db"), scene.homes("db", "promote")) == (["n2"], ["n3"])
    assert not plan_of(scene).has_more


def test_another_plan_follows_when_an_instance_is_recovered_from_a_failed_promotion() -> None:
    scene = Scene(random.Random(0), nodes=1)
    scene.primitive("db", STATEFUL, parent=scene.collective("clone", "dbs", promotable="true"))
    scene.attribute("n1", "master-db", "10")
    scene.ran("db", "n1", "start")
    scene.ran("db", "n1", "promote", rc=ERROR)
    assert set(waits_of(scene)) == {"demote db on n1", "stop db on n1", "start db on n1"}
    assert plan_of(scene).has_more


def instances_with_disks(*nodes: str) -> Scene:
    """Return two stopped instances with equal scores. Only those on `nodes` can start."""
    scene = Scene(random.Random(0), nodes=2)
    disks = scene.collective("clone", "disks", interleave="true")
    scene.primitive("disk", parent=disks, meta={"is-managed": "false"})
    clone = scene.collective("clone", "dbs", promotable="true", interleave="true")
    scene.primitive("db", STATEFUL, parent=clone)
    scene.constraint("order", first="disks", then="dbs")
    for node in scene.names:
        scene.ran("disk", node, "start" if node in nodes else "stop")
        scene.absent("db", node)
        scene.attribute(node, "master-db", "10")
    return scene


def test_another_plan_follows_when_the_instance_to_be_promoted_cannot_start() -> None:
    """The other instance wins the tie only once it runs."""
    scene = instances_with_disks("n2")
    assert set(waits_of(scene, is_live=True)) == {"start db on n2"}
    assert plan_of(scene, is_live=True).has_more
    scene.ran("db", "n2", "start")
    assert set(waits_of(scene, is_live=True)) == {"promote db on n2"}
    assert not plan_of(scene, is_live=True).has_more


@pytest.mark.parametrize("nodes", [(), ("n1", "n2")], ids=["none starts", "both start"])
def test_no_plan_follows_when_no_other_instance_starts_in_place_of_the_chosen_one(nodes) -> None:
    assert not plan_of(instances_with_disks(*nodes), is_live=True).has_more


def test_ignored_failure_of_a_monitor_does_not_restart_the_resource() -> None:
    """Only a demotion that finds nothing running counts as a stop."""
    scene = Scene(random.Random(0), nodes=1)
    scene.primitive("db", operations=[{"name": "monitor", "interval": "10s", "on-fail": "ignore"}])
    scene.settle()
    scene.monitor_fails("db", "n1", 10_000, NOT_RUNNING)
    assert "start db on n1" not in waits_of(scene, is_live=True)


def test_another_plan_follows_the_probe_that_makes_a_promotion_score_count() -> None:
    scene = Scene(random.Random(0), nodes=2)
    clone = scene.collective("clone", "dbs", promotable="true", clone_max="1")
    scene.primitive("db", STATEFUL, parent=clone)
    scene.ran("db", "n1", "start")
    assert not plan_of(scene).has_more
    scene.attribute("n2", "master-db", "10")
    assert set(waits_of(scene)) == {"monitor db (probe) on n2"}
    assert plan_of(scene).has_more
    scene.absent("db", "n2")
    assert "promote db on n2" in waits_of(scene)


@pytest.mark.safety("0.7.0")
def test_member_of_a_cloned_group_is_probed_beside_a_surplus_instance() -> None:
    """Otherwise the probe would be due after the stop, for which no new plan is made."""
    scene = Scene(random.Random(0), nodes=2)
    group = etree.SubElement(scene.collective("clone", "all", clone_max="1"), "group", id="both")
    for name in ("disk", "db"):
        scene.primitive(name, parent=group)
    scene.absent("db", "n1")
    for node in ("n1", "n2"):
        scene.ran("disk", node, "start")
    waits = waits_of(scene)
    assert "stop disk on n2" in waits
    assert "monitor db (probe) on n2" in waits["start db on n1"]


@pytest.mark.parametrize("agent", [STATEFUL, DUMMY])
def test_another_plan_follows_a_stop_in_flight_of_an_earlier_agent(agent) -> None:
    """The pending row names the configured agent, and the record names the one that is stopped."""
    scene = Scene(random.Random(0), nodes=1)
    scene.primitive("db", agent, meta={"target-role": "Stopped"})
    begin(scene, "db", "n1", "stop")
    assert plan_of(scene, records={"db": "n1"}).has_more == (agent != DUMMY)
