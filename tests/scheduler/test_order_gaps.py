"""Orders hold past members that already run, and for sets of which any one member is enough."""

import random

import pytest
from lxml import etree
from scenes import begin, plan_of, waits_of

from paceline.sim.generators.scene import Scene

STOPPED = {"target-role": "Stopped"}


def any_then(scene: Scene, firsts: list[str], first_task: str, then: str, then_task: str) -> None:
    """Add an order from any one of `firsts` to `then`."""
    order = scene.constraint("order")
    any_one = {"sequential": "false", "require-all": "false"}
    for names, task, words in ((firsts, first_task, any_one), ([then], then_task, {})):
        holder = etree.SubElement(order, "resource_set", words, id=scene.id(), action=task)
        for name in names:
            etree.SubElement(holder, "resource_ref", id=name)


def test_member_waits_for_a_start_in_flight_although_the_member_between_them_runs() -> None:
    scene = Scene(random.Random(0), nodes=1)
    group = scene.collective("group", "shop")
    for name in ("disk", "db", "app"):
        scene.primitive(name, parent=group)
    begin(scene, "disk", "n1", "start")
    scene.ran("db", "n1", "start")
    scene.absent("app", "n1")
    assert waits_of(scene) == {"start disk on n1": set(), "start app on n1": {"start disk on n1"}}


def test_start_waits_for_an_unwanted_start_in_flight_of_an_alternative() -> None:
    scene = Scene(random.Random(0), nodes=1)
    scene.primitive("old", meta=STOPPED)
    scene.primitive("new")
    scene.primitive("app")
    any_then(scene, ["old", "new"], "start", "app", "start")
    begin(scene, "old", "n1", "start")
    scene.ran("new", "n1", "start")
    scene.absent("app", "n1")
    assert waits_of(scene)["start app on n1"] == {"stop old on n1"}


def test_inverse_of_an_order_from_alternatives_waits_for_a_group_that_starts_in_part() -> None:
    scene = Scene(random.Random(0), nodes=1)
    group = scene.collective("group", "shop")
    scene.primitive("disk", parent=group)
    scene.primitive("db", parent=group, meta=STOPPED)
    scene.primitive("old", meta=STOPPED)
    scene.primitive("new")
    any_then(scene, ["old", "new"], "start", "shop", "stop")
    for name in ("disk", "db"):
        scene.absent(name, "n1")
    for name in ("old", "new"):
        scene.ran(name, "n1", "start")
    assert waits_of(scene)["stop old on n1"] == {"start disk on n1"}


def test_resource_starts_and_stays_after_any_stop_when_one_is_stopped_already() -> None:
    scene = Scene(random.Random(0), nodes=1)
    scene.primitive("backup", meta=STOPPED)
    scene.primitive("app")
    any_then(scene, ["backup"], "stop", "app", "start")
    scene.absent("backup", "n1")
    scene.absent("app", "n1")
    assert list(waits_of(scene)) == ["start app on n1"]
    scene.ran("app", "n1", "start")
    assert not waits_of(scene)


def test_stop_waits_for_a_start_in_flight_whose_own_stop_comes_later() -> None:
    scene = Scene(random.Random(0), nodes=1)
    scene.primitive("db", meta=STOPPED)
    scene.primitive("app", meta=STOPPED)
    scene.constraint("order", first="db", then="app")
    scene.constraint("order", first="app", then="db", then_action="stop")
    begin(scene, "db", "n1", "start")
    scene.ran("app", "n1", "start")
    waits = waits_of(scene)
    assert waits["stop app on n1"] == {"start db on n1"}
    assert "stop app on n1" in waits["stop db on n1"]
    assert [each.resource for each in plan_of(scene).placements] == ["Fence"]


def test_order_holds_for_a_unique_clone_while_the_history_has_the_name_from_before() -> None:
    scene = Scene(random.Random(0), nodes=1)
    scene.primitive("db", meta=STOPPED)
    scene.primitive("app", parent=scene.collective("clone", "apps", globally_unique="true"))
    scene.constraint("order", first="db", then="app")
    for name in ("db", "app", "app:0"):
        scene.absent(name, "n1")
    assert "start app:0 on n1" not in waits_of(scene)


def test_dependency_stops_under_a_resource_that_also_runs_on_a_node_in_maintenance() -> None:
    """That resource is unmanaged on all nodes, as in Pacemaker, and the plan rules accept it."""
    scene = Scene(random.Random(0), nodes=2)
    group = scene.collective("group", "shop")
    scene.primitive("db", parent=group, meta=STOPPED)
    scene.primitive("app")
    scene.constraint("order", first="shop", then="app")
    scene.attribute("n2", "maintenance", "true")
    scene.absent("db", "n2")
    for name, node in (("db", "n1"), ("app", "n1"), ("app", "n2")):
        scene.ran(name, node, "start")
    assert list(waits_of(scene)) == ["stop db on n1"]


@pytest.mark.parametrize("is_any", [False, True])
def test_group_in_maintenance_stops_nothing_that_is_ordered_after_its_stop(is_any) -> None:
    scene = Scene(random.Random(0), nodes=2)
    jobs = scene.collective("group", "jobs")
    scene.primitive("backup", parent=jobs)
    scene.primitive("report", parent=jobs)
    scene.primitive("app")
    scene.constraint("location", rsc="app", node="n2", score="10")
    if is_any:
        any_then(scene, ["jobs"], "stop", "app", "start")
    else:
        scene.constraint(
            "order", first="jobs", first_action="stop", then="app", then_action="start"
        )
    for name, node, other in (("backup", "n1", "n2"), ("report", "n1", "n2"), ("app", "n2", "n1")):
        scene.ran(name, node, "start")
        scene.absent(name, other)
    scene.attribute("n1", "maintenance", "true")
    assert waits_of(scene) == {}
