"""Each rule of the plan checker passes a correct plan, and fails it once one thing is broken."""

import random
from collections.abc import Callable

import pytest
from lxml import etree
from msgspec.structs import replace

from paceline.cib.parse.document import snapshot_of_file
from paceline.model.activation import Activation, ActiveRole
from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.identifiers import ActionId, NodeName, ResourceId
from paceline.model.plan import ActionKind, Agent, Finding, Plan, PlannedAction
from paceline.model.status import Reach
from paceline.scheduler import schedule
from paceline.sim.generators.mixed import NOW_S
from paceline.sim.generators.scene import ERROR, REMOTE, STATEFUL, Scene
from paceline.sim.plan_rules import Rule, check_plan


def plan_of(*chains: str) -> Plan:
    """Return a plan from chains such as `stop a n1 > start a n2`; each waits for the one before."""
    actions: dict[str, PlannedAction] = {}
    for chain in chains:
        before: tuple[ActionId, ...] = ()
        for name in chain.split(" > "):
            action = actions.get(name) or action_of(name, ActionId(len(actions) + 1))
            actions[name] = replace(action, after=(*action.after, *before))
            before = (action.id,)
    return Plan(actions=tuple(actions.values()))


def action_of(name: str, number: ActionId) -> PlannedAction:
    task, *resource, node = name.split()
    is_migration = task.startswith("migrate")
    return PlannedAction(
        id=number,
        kind=ActionKind.RESOURCE if resource else ActionKind.FENCE,
        task=task,
        resource=ResourceId("".join(resource)),
        node=NodeName(node),
        migrate_source=NodeName("n1" if is_migration else ""),
        migrate_target=NodeName("n2" if is_migration else ""),
    )


def broken_rules(build: Callable[[Scene], None], plan: Plan, **options: str) -> set[Rule]:
    scene = Scene(random.Random(0), nodes=3, **options)
    build(scene)
    snapshot = snapshot_of_file(etree.tostring(scene.root), NOW_S * 1000)
    return {each.rule for each in check_plan(snapshot, plan)}


def running(scene: Scene) -> None:
    scene.primitive("a")
    scene.ran("a", "n1", "start")


def failed_stop(scene: Scene) -> None:
    running(scene)
    scene.ran("a", "n1", "stop", rc=ERROR)


def lost(scene: Scene) -> None:
    scene.primitive("a")
    scene.ran("a", "n3", "start")
    scene.is_now("n3", "lost")


def lost_and_empty(scene: Scene) -> None:
    scene.primitive("a")
    scene.is_now("n3", "lost")


def in_guest(scene: Scene) -> None:
    scene.primitive("vm", meta={"remote-node": "guest"})
    scene.primitive("a")
    scene.ran("vm", "n1", "start")
    scene.seen("guest")
    scene.ran("a", "guest", "start")


def two_of_two(scene: Scene) -> None:
    scene.primitive("a", parent=scene.collective("clone", "all", clone_max="2"))
    scene.ran("a", "n1", "start")
    scene.ran("a", "n2", "start")


def promoted(scene: Scene) -> None:
    scene.primitive("a", STATEFUL, parent=scene.collective("clone", "all", promotable="true"))
    scene.ran("a", "n1", "promote")
    scene.ran("a", "n2", "start")


def demoting(scene: Scene) -> None:
    promoted(scene)
    scene.ran("a", "n1", "demote", rc=193, status=-1)


def ordered(scene: Scene) -> None:
    scene.primitive("a")
    scene.primitive("b")
    scene.constraint("order", first="a", then="b")


def ordered_and_running(scene: Scene) -> None:
    ordered(scene)
    scene.ran("a", "n1", "start")
    scene.ran("b", "n1", "start")


def stopping(scene: Scene) -> None:
    ordered_and_running(scene)
    scene.ran("b", "n1", "stop", rc=193, status=-1)


def grouped(scene: Scene) -> None:
    group = scene.collective("group", "both")
    scene.primitive("a", parent=group)
    scene.primitive("b", parent=group)


def in_a_set(scene: Scene) -> None:
    members = etree.SubElement(scene.constraint("order"), "resource_set", id="set")
    for name in ("a", "b"):
        scene.primitive(name)
        etree.SubElement(members, "resource_ref", id=name)


MIGRATION = "migrate_to a n1 > migrate_from a n2 > stop a n1"
EXAMPLES = [
    (Rule.ONCE, running, "stop a n1 > start a n2", ["stop a n1", "start a n2"]),
    (Rule.ONCE, running, "stop a n1 > start a n1", ["stop a n1", "start a n1"]),
    (Rule.ONCE, running, MIGRATION, ["migrate_to a n1", "migrate_from a n2 > stop a n1"]),
    (Rule.ONCE, ordered, "start a n1", ["start a n1", "start a n2"]),
    (Rule.ONCE, failed_stop, "reboot n1 > start a n2", ["start a n2"]),
    (Rule.ONCE, in_guest, "stop vm n1 > start a n2", ["stop vm n1", "start a n2"]),
    (Rule.ONCE, two_of_two, "stop a n1 > start a n3", ["stop a n1", "start a n3"]),
    (Rule.PROBED, ordered, "monitor a n2 > start a n1", ["monitor a n2", "start a n1"]),
    (Rule.PROMOTED, promoted, "demote a n1 > promote a n2", ["demote a n1", "promote a n2"]),
    (Rule.PROMOTED, demoting, "demote a n1 > promote a n2", ["promote a n2"]),
    (Rule.FENCED, lost_and_empty, "reboot n3 > start a n1", ["reboot n3", "start a n1"]),
    (Rule.FENCED, lost_and_empty, "reboot n3 > start a n1", ["start a n1"]),
    (Rule.ORDERED, ordered, "start a n1 > start b n2", ["start a n1", "start b n2"]),
    (Rule.ORDERED, ordered, "start a n1 > start b n2", ["start b n2"]),
    (Rule.ORDERED, grouped, "start a n1 > start b n1", ["start b n1 > start a n1"]),
    (Rule.ORDERED, in_a_set, "start a n1 > start b n2", ["start a n1", "start b n2"]),
    (Rule.ORDERED, ordered_and_running, "stop b n1 > stop a n1", ["stop a n1 > stop b n1"]),
    (Rule.ORDERED, ordered_and_running, "stop b n1 > stop a n1", ["stop a n1"]),
    (Rule.ORDERED, stopping, "stop b n1 > stop a n1", ["stop a n1"]),
    (Rule.ACYCLIC, running, "stop a n1 > start a n2", ["stop a n1 > start a n2 > stop a n1"]),
]


@pytest.mark.parametrize(("rule", "build", "correct", "broken"), EXAMPLES)
def test_rule_fails_only_when_the_plan_is_broken(
    rule: Rule, build: Callable[[Scene], None], correct: str, broken: list[str]
) -> None:
    assert broken_rules(build, plan_of(correct)) == set()
    assert broken_rules(build, plan_of(*broken)) == {rule}


def test_plan_is_stuck_when_it_waits_for_an_action_that_it_lacks() -> None:
    start = plan_of("stop a n1 > start a n2").actions[1]
    assert broken_rules(running, Plan(actions=(start,))) == {Rule.ACYCLIC}


def test_lost_copy_counts_only_when_fencing_is_on() -> None:
    plan = plan_of("start a n1")
    assert broken_rules(lost, plan) == {Rule.ONCE, Rule.FENCED}
    assert broken_rules(lost, plan, stonith_enabled="false") == set()


def test_dependency_does_not_count_as_running_when_its_node_is_fenced() -> None:
    def ordered_and_lost(scene: Scene) -> None:
        lost(scene)
        scene.primitive("b")
        scene.constraint("order", first="a", then="b")

    assert broken_rules(ordered_and_lost, plan_of("reboot n3 > start a n1 > start b n1")) == set()
    assert broken_rules(ordered_and_lost, plan_of("reboot n3 > start b n1")) == {Rule.ORDERED}


@pytest.mark.parametrize("requires", ["fencing", "quorum", "nothing"])
def test_scheduler_restarts_a_failed_migration_from_a_lost_node(requires: str) -> None:
    scene = Scene(random.Random(0), nodes=3)
    scene.primitive("a", meta={"allow-migrate": "true", "requires": requires})
    scene.absent("a", "n1", "n2")
    scene.ran("a", "n3", "migrate_to", rc=ERROR, migration=("n3", "n2"))
    scene.is_now("n3", "lost")
    plan = schedule(snapshot_of_file(etree.tostring(scene.root), NOW_S * 1000))
    tasks = [each.task for each in plan.actions if each.resource == "a" and not each.interval_ms]
    assert "start" in tasks


def test_order_after_a_promotion_says_nothing_when_the_resource_is_not_promotable() -> None:
    def no_longer_promotable(scene: Scene) -> None:
        scene.primitive("a", STATEFUL, parent=scene.collective("clone", "all"))
        scene.primitive("b")
        scene.constraint(
            "order", first="all", first_action="promote", then="b", then_action="start"
        )
        scene.ran("a", "n1", "promote")
        scene.ran("b", "n1", "start")

    assert broken_rules(no_longer_promotable, plan_of("demote a n1")) == set()


@pytest.mark.parametrize(("state", "expected"), [("online", {Rule.ORDERED}), ("lost", set())])
def test_stop_waits_for_an_operation_in_flight_unless_its_node_is_lost(
    state: str, expected: set[Rule]
) -> None:
    def stopping_elsewhere(scene: Scene) -> None:
        running(scene)
        scene.primitive("b")
        scene.constraint("order", first="b", first_action="stop", then="a", symmetrical="false")
        scene.ran("b", "n2", "stop", rc=193, status=-1)
        scene.is_now("n2", state)

    assert broken_rules(stopping_elsewhere, plan_of("stop a n1")) == expected


def test_reported_loop_excuses_only_the_orders_that_contradict_each_other() -> None:
    def contradictory(scene: Scene) -> None:
        ordered(scene)
        scene.constraint("order", first="b", then="a")

    plan = plan_of("start a n1", "start b n1")
    reported = replace(plan, findings=(Finding(severity="warning", code="order-loop", message=""),))
    assert broken_rules(contradictory, reported) == set()
    assert broken_rules(contradictory, plan) == {Rule.ORDERED}
    assert broken_rules(ordered, reported) == {Rule.ORDERED}


def test_reported_loop_excuses_contradictory_orders_when_one_side_migrates() -> None:
    def each_starts_before_the_other_stops(scene: Scene) -> None:
        for name in ("a", "b"):
            scene.primitive(name)
            scene.ran(name, "n1", "start")
        scene.constraint("order", first="a", then="b", then_action="stop")

    plan = plan_of(MIGRATION, "stop b n1 > start b n2 > stop a n1")
    reported = replace(plan, findings=(Finding(severity="warning", code="order-loop", message=""),))
    assert broken_rules(each_starts_before_the_other_stops, reported) == set()
    assert broken_rules(each_starts_before_the_other_stops, plan) == {Rule.ORDERED}


def test_container_may_stop_under_a_dependant_only_when_that_fences_its_guest() -> None:
    def ordered_in_guest(scene: Scene) -> None:
        in_guest(scene)
        scene.constraint("order", first="vm", then="a")

    stop, fenced = plan_of("stop vm n1 > guest-fenced guest").actions
    fencing = Plan(actions=(stop, replace(fenced, kind=ActionKind.PSEUDO)))
    assert broken_rules(ordered_in_guest, fencing) == set()
    assert broken_rules(ordered_in_guest, Plan(actions=(stop,))) == {Rule.ORDERED}


@pytest.mark.parametrize("meta", [{}, {"requires": "nothing"}])
@pytest.mark.parametrize("fencing", ["true", "false"])
@pytest.mark.parametrize(("step", "expected"), [("start a n1", {Rule.ONCE}), ("start b n1", set())])
def test_copy_counts_when_only_the_record_of_a_node_that_left_shows_it(
    meta: dict[str, str], fencing: str, step: str, expected: set[Rule]
) -> None:
    scene = Scene(random.Random(0), nodes=2, stonith_enabled=fencing)
    scene.primitive("a", meta=meta)
    scene.primitive("b")
    scene.constraint("order", first="a", then="b")
    scene.is_now("n2", "down")
    snapshot = snapshot_of_file(etree.tostring(scene.root), NOW_S * 1000)
    agent = Agent(agent_class="ocf", provider="heartbeat", agent_type="Dummy")
    stays, left = snapshot.status.nodes
    left = replace(left, activations=(Activation(resource=ResourceId("a"), agent=agent),))
    snapshot = replace(snapshot, status=replace(snapshot.status, nodes=(stays, left)))
    assert {each.rule for each in check_plan(snapshot, plan_of(step))} == expected
    assert not list(check_plan(snapshot, schedule(snapshot)))


@pytest.mark.parametrize(("on_fail", "expected"), [("ignore", set()), ("restart", {Rule.ONCE})])
def test_failed_monitor_for_the_role_stopped_is_a_copy_unless_it_is_ignored(
    on_fail: str, expected: set[Rule]
) -> None:
    def monitored(scene: Scene) -> None:
        monitor = {"name": "monitor", "interval": "20s", "role": "Stopped", "on-fail": on_fail}
        scene.primitive("a", operations=[monitor])
        scene.ran("a", "n1", "monitor", interval_ms=20_000, rc=ERROR, wanted=NOT_RUNNING)

    assert broken_rules(monitored, plan_of("start a n2")) == expected


@pytest.mark.parametrize(
    ("steps", "expected"),
    [("reboot n1 > start far n2 > start b n2", set()), ("reboot n1 > start b n2", {Rule.ORDERED})],
)
def test_resource_on_a_remote_node_is_up_if_its_connection_is_opened_again(
    steps: str, expected: set[Rule]
) -> None:
    def behind_a_lost_member(scene: Scene) -> None:
        scene.primitive("far", REMOTE)
        scene.primitive("a", meta={"requires": "nothing"})
        scene.primitive("b")
        scene.constraint("order", first="a", then="b")
        scene.seen("far")
        scene.ran("far", "n1", "start")
        scene.ran("a", "far", "start")
        scene.is_now("n1", "lost")

    assert broken_rules(behind_a_lost_member, plan_of(steps)) == expected


@pytest.mark.parametrize(("rc", "expected"), [(0, set()), (NOT_RUNNING, {Rule.ORDERED})])
def test_record_on_a_remote_node_without_a_lease_counts_while_its_connection_runs(
    rc: int, expected: set[Rule]
) -> None:
    scene = Scene(random.Random(0), nodes=2)
    ordered(scene)
    scene.primitive("far", REMOTE)
    scene.seen("far")
    scene.ran("far", "n1", "monitor", rc=rc)
    snapshot = snapshot_of_file(etree.tostring(scene.root), NOW_S * 1000)
    agent = Agent(agent_class="ocf", provider="heartbeat", agent_type="Dummy")
    records = (Activation(resource=ResourceId("a"), agent=agent),)
    nodes = tuple(
        replace(x, is_online=False, reach=Reach.UNSEEN, activations=records)
        if x.name == "far"
        else x
        for x in snapshot.status.nodes
    )
    snapshot = replace(snapshot, status=replace(snapshot.status, nodes=nodes))
    assert {each.rule for each in check_plan(snapshot, plan_of("start b n2"))} == expected


@pytest.mark.parametrize(
    ("role", "expected"), [(ActiveRole.PROMOTED, set()), (ActiveRole.STARTED, {Rule.ORDERED})]
)
def test_failed_probe_leaves_the_recorded_role(role: ActiveRole, expected: set[Rule]) -> None:
    scene = Scene(random.Random(0), nodes=1)
    scene.primitive("a", STATEFUL, parent=scene.collective("clone", "all", promotable="true"))
    scene.primitive("b")
    scene.constraint("order", first="all", first_action="promote", then="b", then_action="start")
    scene.ran("a", "n1", "monitor", rc=ERROR, wanted=NOT_RUNNING)
    snapshot = snapshot_of_file(etree.tostring(scene.root), NOW_S * 1000)
    agent = Agent(agent_class="ocf", provider="pacemaker", agent_type="Stateful")
    record = Activation(resource=ResourceId("a"), agent=agent, role=role)
    nodes = tuple(replace(node, activations=(record,)) for node in snapshot.status.nodes)
    snapshot = replace(snapshot, status=replace(snapshot.status, nodes=nodes))
    assert {each.rule for each in check_plan(snapshot, plan_of("start b n1"))} == expected


@pytest.mark.parametrize(("is_being_fenced", "broken"), [(False, {Rule.ORDERED}), (True, set())])
def test_start_in_flight_need_not_be_awaited_on_a_node_that_is_being_fenced(
    is_being_fenced: bool, broken: set[Rule]
) -> None:
    """Fencing was switched off after it had begun, so the plan has none."""
    scene = Scene(random.Random(0), nodes=2)
    scene.options(**{"stonith-enabled": "false"})
    scene.primitive("a", parent=scene.collective("clone", "all"))
    scene.primitive("b")
    scene.constraint("order", first="all", then="b")
    scene.ran("a", "n1", "start")
    scene.ran("a", "n2", "start", rc=193, status=-1).set("call-id", "-1")
    scene.absent("b", "n1", "n2")
    snapshot = snapshot_of_file(etree.tostring(scene.root), NOW_S * 1000)
    n1, n2 = snapshot.status.nodes
    status = replace(snapshot.status, nodes=(n1, replace(n2, is_unclean=is_being_fenced)))
    violations = check_plan(replace(snapshot, status=status), plan_of("start b n1"))
    assert {each.rule for each in violations} == broken
