"""Migrations told apart by the cluster's order of events, and moves that must not be live."""

import random

import pytest
from checked import schedule
from lxml import etree
from msgspec.structs import replace
from plan_lines import render_plan
from scenes import begin, waits_of

from paceline.cib.parse.document import snapshot_of_file
from paceline.sim.generators.mixed import NOW_S
from paceline.sim.generators.scene import Scene

CIB = """<cib validate-with="pacemaker-3.9" have-quorum="1" dc-uuid="1"><configuration>
<crm_config><cluster_property_set id="o">
  <nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
<resources><primitive id="vm" class="ocf" provider="pacemaker" type="Dummy">
  <meta_attributes id="m"><nvpair id="m1" name="allow-migrate" value="true"/></meta_attributes>
</primitive></resources>
<constraints><rsc_location id="l" rsc="vm" node="n1" score="100"/></constraints></configuration>
<status>{nodes}</status></cib>"""
NODE = """<node_state id="{id}" uname="n{id}" in_ccm="true" crmd="online" join="member"
  expected="member"><lrm id="{id}"><lrm_resources>
  <lrm_resource id="vm" class="ocf" provider="pacemaker" type="Dummy">{rows}</lrm_resource>
  </lrm_resources></lrm></node_state>"""
ROW = """<lrm_rsc_op id="vm_{name}_0" operation="{task}" interval="0" call-id="{call}" rc-code="0"
  op-status="0" last-rc-change="{at}" {way}/>"""


def row(order: int, task: str, way: str = "") -> str:
    """Return what was the cluster's event of that number."""
    name = task if way else "last"
    return ROW.format(name=name, task=task, call=order, at=1_700_000_000 + order, way=way)


TO_N1 = 'migrate_source="n2" migrate_target="n1"'
TO_N2 = 'migrate_source="n1" migrate_target="n2"'


def planned(*histories: list[str]) -> str:
    """Return the plan for the nodes' histories, whose calls are numbered in the cluster's order."""
    nodes = [NODE.format(id=n, rows="".join(rows)) for n, rows in enumerate(histories, start=1)]
    cib = CIB.replace("</nodes>", '<node id="3" uname="n3"/></nodes>') if histories[2:] else CIB
    snapshot = snapshot_of_file(cib.format(nodes="".join(nodes)).encode(), 1_700_000_100_000)
    status = snapshot.status
    in_order = tuple(
        replace(node, history=tuple(replace(e, position=e.call_id) for e in node.history))
        for node in status.nodes
    )
    return render_plan(schedule(replace(snapshot, status=replace(status, nodes=in_order))))


def test_earlier_migration_to_the_same_node_is_not_taken_for_the_arrival() -> None:
    left = [row(5, "migrate_from", TO_N1), row(7, "migrate_to", TO_N2)]
    right = [row(2, "migrate_from", TO_N2), row(4, "migrate_to", TO_N1), row(6, "stop")]
    assert "start vm on n1  <- stop vm on n1, stop vm on n2" in planned(left, right)


def test_migration_is_over_when_the_resource_has_started_on_a_third_node() -> None:
    """The target has rebooted, and its probe is numbered by a partition of its own."""
    probe = row(1, "monitor").replace('rc-code="0"', 'rc-code="7"')
    left, right = [row(7, "migrate_to", TO_N2), row(9, "stop")], [probe]
    assert "stop vm on n2" in planned(left, right)
    assert "stop vm on n2" not in planned(left, right, [row(12, "start")])


def test_migration_is_not_over_because_of_a_start_before_it() -> None:
    probe = row(1, "monitor").replace('rc-code="0"', 'rc-code="7"')
    left = [row(7, "migrate_to", TO_N2), row(9, "stop")]
    assert "stop vm on n2" in planned(left, [probe], [row(3, "start")])


def test_migration_of_an_instance_is_not_over_because_another_has_started() -> None:
    scene = Scene(random.Random(0), nodes=3)
    scene.keeps_all = True
    clone = scene.collective("clone", "vms", clone_max="2")
    scene.primitive("vm", parent=clone, meta={"allow-migrate": "true"})
    scene.absent("vm", "n2")
    scene.ran("vm", "n1", "migrate_to", migration=("n1", "n2"))
    scene.ran("vm", "n1", "stop")
    scene.ran("vm", "n3", "start")
    assert "stop vm on n2" in waits_of(scene, is_live=True)


def test_earlier_arrival_does_not_tell_where_a_failed_migration_left_the_resource() -> None:
    """It timed out, and may have arrived all the same: it is stopped on both nodes first."""
    failed = row(7, "migrate_to", TO_N2).replace('op-status="0"', 'op-status="2"')
    left = [row(5, "start"), failed.replace('rc-code="0"', 'rc-code="1"')]
    right = [row(2, "migrate_from", TO_N2), row(4, "stop")]
    assert "start vm on n1  <- stop vm on n1, stop vm on n2" in planned(left, right)


def test_instance_restarts_instead_of_migrating_while_surplus_instances_run() -> None:
    scene = Scene(random.Random(0), nodes=3)
    clone = scene.collective("clone", "vm-clone", clone_max="1")
    scene.primitive("vm", parent=clone, meta={"allow-migrate": "true"})
    scene.constraint("location", rsc="vm-clone", node="n3", score="INFINITY")
    scene.absent("vm", "n3")
    for node in ("n1", "n2"):
        scene.ran("vm", node, "start")
    plan = schedule(snapshot_of_file(etree.tostring(scene.root), NOW_S * 1000))
    changes = [each for each in plan.actions if each.kind == "resource" and each.task != "monitor"]
    done = sorted((each.task, each.node) for each in changes)
    assert done == [("start", "n3"), ("stop", "n1"), ("stop", "n2")]


def half_migrated(home: str) -> Scene:
    """Return a resource with `stop_unexpected` that has left n1 for n2, and belongs on `home`."""
    scene = Scene(random.Random(0), nodes=2)
    scene.keeps_all = True
    scene.primitive("vm", meta={"allow-migrate": "true", "multiple-active": "stop_unexpected"})
    scene.constraint("location", rsc="vm", node=home, score="INFINITY")
    scene.absent("vm", "n2")
    scene.ran("vm", "n1", "start")
    scene.ran("vm", "n1", "migrate_to", migration=("n1", "n2"))
    return scene


def test_migration_goes_on_with_stop_unexpected() -> None:
    assert waits_of(half_migrated("n2")) == {
        "migrate_from vm on n2": set(),
        "stop vm on n1": {"migrate_from vm on n2"},
    }


def test_abandoned_migration_restarts_with_stop_unexpected() -> None:
    assert waits_of(half_migrated("n1"))["start vm on n1"] == {"stop vm on n1", "stop vm on n2"}


@pytest.mark.parametrize("home", ["n1", "n2"])
def test_failed_migration_restarts_with_stop_unexpected(home: str) -> None:
    scene = half_migrated(home)
    scene.ran("vm", "n2", "migrate_from", rc=1, migration=("n1", "n2"))
    assert waits_of(scene)[f"start vm on {home}"] == {"stop vm on n1", "stop vm on n2"}


@pytest.mark.parametrize("home", ["n1", "n2"])
def test_failed_copy_is_not_the_one_that_stop_unexpected_keeps(home: str) -> None:
    scene = Scene(random.Random(0), nodes=2)
    scene.primitive("vm", meta={"multiple-active": "stop_unexpected"}, monitors=["10s"])
    scene.constraint("location", rsc="vm", node=home, score="INFINITY")
    for node in scene.names:
        scene.ran("vm", node, "start")
    scene.ran("vm", home, "monitor", interval_ms=10_000, rc=1)
    assert waits_of(scene)[f"start vm on {home}"] == {"stop vm on n1", "stop vm on n2"}


def test_migration_waits_for_the_stop_of_a_later_member_beyond_one_that_stays() -> None:
    """The group's move to n2 was interrupted, and its last member has failed there."""
    scene = Scene(random.Random(0), nodes=2)
    group = scene.collective("group", "all")
    scene.constraint("location", rsc="all", node="n2", score="INFINITY")
    for name, node, other in (("vm", "n1", "n2"), ("db", "n2", "n1"), ("app", "n2", "n1")):
        scene.primitive(name, parent=group, meta={"allow-migrate": "true"})
        scene.absent(name, other)
        scene.ran(name, node, "start")
    scene.also_last(scene.ran("app", "n2", "monitor", interval_ms=10_000, rc=1))
    waits = waits_of(scene)
    assert "stop db on n2" not in waits
    assert waits["migrate_to vm on n1"] == {"stop app on n2"}


@pytest.mark.parametrize("home", ["n1", "n3"])
def test_resource_migrates_again_after_the_stop_that_ends_its_last_migration(home: str) -> None:
    scene = Scene(random.Random(0), nodes=3)
    scene.keeps_all = True
    scene.primitive("vm", meta={"allow-migrate": "true"})
    scene.constraint("location", rsc="vm", node=home, score="INFINITY")
    scene.absent("vm", "n2", "n3")
    scene.ran("vm", "n1", "start")
    scene.ran("vm", "n1", "migrate_to", migration=("n1", "n2"))
    scene.ran("vm", "n2", "migrate_from", migration=("n1", "n2"))
    begin(scene, "vm", "n1", "stop")
    waits = waits_of(scene)
    assert f"start vm on {home}" not in waits
    assert waits["migrate_to vm on n2"] == {"stop vm on n1"}


def test_migration_waits_for_the_stop_that_ends_the_migration_of_a_later_member() -> None:
    scene = Scene(random.Random(0), nodes=2)
    group = scene.collective("group", "all")
    scene.constraint("location", rsc="all", node="n2", score="INFINITY")
    for name, node, other in (("vm", "n1", "n2"), ("db", "n2", "n1"), ("app", "n1", "n2")):
        scene.primitive(name, parent=group, meta={"allow-migrate": "true"})
        scene.absent(name, other)
        scene.ran(name, node, "start")
    scene.ran("app", "n1", "migrate_to", migration=("n1", "n2"))
    scene.ran("app", "n2", "migrate_from", migration=("n1", "n2"))
    assert "stop app on n1" in waits_of(scene)["migrate_to vm on n1"]
