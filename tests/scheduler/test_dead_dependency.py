"""Nothing starts on top of a resource whose monitor has reported that it is not running."""

import random

import pytest
from checked import schedule
from lxml import etree
from msgspec.structs import replace

from paceline.cib.parse.document import snapshot_of_file
from paceline.model.activation import Activation
from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.plan import Agent
from paceline.model.snapshot import Snapshot
from paceline.sim.generators.mixed import NOW_S
from paceline.sim.generators.scene import ERROR, Scene


def app_after_dead_db(meta: dict[str, str], *, in_maintenance: bool = False) -> Snapshot:
    scene = Scene(random.Random(0), nodes=2)
    scene.primitive("db", meta=meta, monitors=["10s"])
    scene.primitive("app")
    scene.constraint("order", first="db", then="app")
    scene.absent("app", "n1", "n2")
    scene.absent("db", "n1")
    scene.ran("db", "n2", "start")
    scene.ran("db", "n2", "monitor", interval_ms=10_000, rc=NOT_RUNNING)
    scene.failed("db", "n2", "monitor", "1", 10_000)
    if in_maintenance:
        scene.attribute("n2", "maintenance", "true")
    return as_running_cluster(scene)


def as_running_cluster(scene: Scene) -> Snapshot:
    """Return the snapshot of a running cluster, whose rows have log positions."""
    snapshot = snapshot_of_file(etree.tostring(scene.root), NOW_S * 1000)
    nodes = tuple(
        replace(node, history=tuple(replace(row, position=row.call_id) for row in node.history))
        for node in snapshot.status.nodes
    )
    return replace(snapshot, status=replace(snapshot.status, nodes=nodes))


def changes(snapshot: Snapshot) -> list[str]:
    actions = schedule(snapshot).actions
    return [f"{each.task} {each.resource}" for each in actions if each.task in ("start", "stop")]


def test_dependency_is_recovered_first_when_its_failure_has_expired() -> None:
    snapshot = app_after_dead_db({"failure-timeout": "30s"})
    assert changes(snapshot) == ["stop db", "start db", "start app"]


def test_dependant_stays_stopped_when_the_dead_dependency_is_on_a_node_in_maintenance() -> None:
    assert changes(app_after_dead_db({}, in_maintenance=True)) == []


def test_dependant_stays_stopped_when_a_stopped_unmanaged_dependency_is_marked_as_failed() -> None:
    scene = Scene(random.Random(0), nodes=1)
    scene.primitive("db", meta={"is-managed": "false"})
    scene.primitive("app")
    scene.constraint("order", first="db", then="app")
    scene.absent("app", "n1")
    scene.absent("db", "n1")
    scene.ran("db", "n1", "asyncmon", rc=ERROR)
    assert changes(as_running_cluster(scene)) == []


def app_after_interrupted_db(task: str, *, is_found: bool) -> Snapshot:
    """An operation of `db` was interrupted, and its node has been in maintenance since."""
    scene = Scene(random.Random(0), nodes=2)
    scene.primitive("db")
    scene.primitive("app")
    scene.constraint("order", first="db", then="app")
    scene.absent("app", "n1", "n2")
    scene.absent("db", "n1")
    scene.ran("db", "n2", "monitor", rc=0 if is_found else NOT_RUNNING)
    scene.attribute("n2", "maintenance", "true")
    snapshot = as_running_cluster(scene)
    one, two = snapshot.status.nodes
    row = next(each for each in two.history if each.resource == "db")
    agent = Agent(agent_class=row.agent_class, provider=row.provider, agent_type=row.agent_type)
    record = Activation(resource=row.resource, agent=agent, node=two.name, interrupted=task)
    nodes = (one, replace(two, activations=(record,)))
    return replace(snapshot, status=replace(snapshot.status, nodes=nodes))


@pytest.mark.parametrize("task", ["start", "stop"])
def test_dependant_stays_stopped_when_an_interrupted_dependency_is_not_found(task: str) -> None:
    assert changes(app_after_interrupted_db(task, is_found=False)) == []


def test_dependant_starts_when_an_interrupted_dependency_runs_in_maintenance() -> None:
    assert changes(app_after_interrupted_db("start", is_found=True)) == ["start app"]
