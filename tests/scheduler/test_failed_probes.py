"""Orders hold for a resource of which a running cluster knows only a failure."""

import random

import pytest
from checked import schedule
from lxml import etree
from msgspec.structs import replace
from scenes import plan_of, snapshot_of, waits_of

from paceline.model.activation import ActiveRole
from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.scheduler.explain.explanation import explain
from paceline.sim.generators.scene import ERROR, REMOTE, STATEFUL, Scene

TIMED_OUT = 2
UNMANAGED = {"is-managed": "false"}


def probe_times_out(scene: Scene, name: str) -> None:
    scene.also_last(
        scene.ran(name, "n1", "monitor", rc=ERROR, wanted=NOT_RUNNING, status=TIMED_OUT)
    )


def app_after_unconfirmed_disk(shape: str) -> Scene:
    scene = Scene(random.Random(0), nodes=1)
    if shape == "primitive":
        parent = None
    else:
        parent = scene.collective("clone" if shape == "clone" else "group", "all")
    scene.primitive("disk", parent=parent, meta=UNMANAGED)
    scene.primitive("app", parent=parent if shape == "same group" else None)
    if shape != "same group":
        scene.constraint("order", first="disk" if parent is None else "all", then="app")
    probe_times_out(scene, "disk")
    scene.absent("app", "n1")
    return scene


SHAPES = pytest.mark.parametrize("shape", ["primitive", "group", "clone", "same group"])


@SHAPES
def test_nothing_starts_after_an_unmanaged_resource_whose_probe_failed(shape: str) -> None:
    scene = app_after_unconfirmed_disk(shape)
    assert not waits_of(scene, is_live=True)
    explanation = explain(snapshot_of(scene, is_live=True), "app")
    assert explanation is not None
    assert "unconfirmed-dependency" in str(explanation.causes)


@SHAPES
def test_dependent_starts_if_a_record_shows_that_the_resource_was_started(shape: str) -> None:
    scene = app_after_unconfirmed_disk(shape)
    assert set(waits_of(scene, records={"disk": "n1"})) == {"start app on n1"}


@SHAPES
def test_running_dependent_is_not_stopped_by_the_failed_probe(shape: str) -> None:
    scene = app_after_unconfirmed_disk(shape)
    scene.ran("app", "n1", "start")
    assert not waits_of(scene, is_live=True)


@pytest.mark.parametrize(
    ("role", "first"), [(ActiveRole.PROMOTED, "demote"), (ActiveRole.STARTED, "stop")]
)
def test_failed_probe_leaves_the_recorded_role_standing(role: ActiveRole, first: str) -> None:
    scene = Scene(random.Random(0), nodes=1)
    scene.primitive("disk", STATEFUL, parent=scene.collective("clone", "all", promotable="true"))
    probe_times_out(scene, "disk")
    snapshot = snapshot_of(scene, records={"disk": "n1"})
    (node,) = snapshot.status.nodes
    node = replace(node, activations=(replace(node.activations[0], role=role),))
    plan = schedule(replace(snapshot, status=replace(snapshot.status, nodes=(node,))))
    tasks = [each.task for each in plan.actions if each.resource == "disk"]
    assert tasks[0] == first and "stop" in tasks


def test_stop_waits_for_the_new_probe_of_a_dependent_clone_whose_probe_had_failed() -> None:
    scene = Scene(random.Random(0), nodes=1)
    scene.primitive("disk", meta={"target-role": "Stopped"})
    scene.primitive("app", parent=scene.collective("clone", "apps", failure_timeout="30s"))
    scene.constraint("order", first="disk", then="apps")
    scene.ran("disk", "n1", "start")
    probe_times_out(scene, "app")
    assert waits_of(scene, is_live=True)["stop disk on n1"] == {"monitor app (probe) on n1"}


def test_resource_still_runs_when_its_only_row_is_an_expired_monitor_failure() -> None:
    scene = Scene(random.Random(0), nodes=2, enable_startup_probes="false")
    scene.primitive("far", REMOTE, meta={"failure-timeout": "30s"}, monitors=["30s"])
    scene.constraint("location", rsc="far", node="n2", score="10")
    scene.seen("far")
    scene.ran("far", "n1", "monitor", interval_ms=30_000, rc=ERROR)
    assert "stop far on n1" in waits_of(scene, is_live=True)


def test_expired_failure_of_a_connection_is_not_cleared_again_and_again() -> None:
    scene = Scene(random.Random(0), nodes=2)
    scene.primitive("far", REMOTE, parameters={"reconnect_interval": "20s"})
    scene.settle()
    (other,) = scene.others(set(scene.homes("far")))
    failure = scene.ran("far", other, "migrate_from", rc=ERROR, migration=("n0", other))
    failure.set("id", "far_migrate_from_0")
    scene.ran("far", other, "stop")
    assert b"last_failure" not in etree.tostring(scene.root)
    assert "clear_failcount" not in [each.task for each in plan_of(scene, is_live=True).actions]
