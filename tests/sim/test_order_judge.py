"""The judge notices agents that run in an order which the configuration forbids."""

import pytest
from judged import N1, N2, N3, Judged, action, cib, clone, primitive

from paceline.model.identifiers import NodeName
from paceline.model.plan import Plan
from paceline.model.status import ClusterStatus

BOTH = primitive("A") + primitive("B")
SET = '<resource_set id="s"><resource_ref id="A"/><resource_ref id="B"/></resource_set>'
A_THEN_B = pytest.mark.parametrize(
    "configuration",
    [
        cib(BOTH, '<rsc_order id="o" first="A" then="B"/>'),
        cib(BOTH, f'<rsc_order id="o">{SET}</rsc_order>'),
        cib(f'<group id="g">{BOTH}</group>'),
    ],
    ids=["constraint", "set", "group"],
)


def problems(world: Judged) -> list[str]:
    return [line.removeprefix("S11: ").partition(" (")[0] for line in world.broken]


@A_THEN_B
def test_right_order_is_accepted(configuration: bytes) -> None:
    world = Judged(configuration)
    world.start("A", N1)
    world.start("B", N1)
    world.stop("B", N1)
    world.stop("A", N1)
    assert not world.broken


@A_THEN_B
def test_start_must_wait_for_a_successful_start(configuration: bytes) -> None:
    world = Judged(configuration)
    world.begin("start", "A", N1)
    world.begin("start", "B", N1)
    world.end("A", N1, rc=1)
    world.begin("start", "B", N1)
    assert problems(world) == [
        "start B begins although start A still runs on n1",
        "start B begins although A has yet to start",
    ]


@A_THEN_B
def test_stop_must_wait_for_the_dependent_to_stop(configuration: bytes) -> None:
    world = Judged(configuration)
    world.start("A", N1)
    world.start("B", N1)
    world.begin("stop", "A", N1)
    world.begin("stop", "B", N1)
    world.begin("stop", "A", N1)
    assert problems(world) == [
        "stop A begins although B on n1 has yet to stop",
        "stop A begins although stop B still runs on n1",
    ]


def test_demotion_must_wait_for_a_demotion_in_flight() -> None:
    resources = clone("Low", "promotable=true") + clone("Up", "promotable=true")
    order = '<rsc_order id="o" first="Low-clone" first-action="promote" then="Up-clone"/>'
    world = Judged(cib(resources, order))
    for name in ("Low", "Up"):
        world.start(name, N1)
        world.promote(name, N1)
    world.begin("demote", "Up", N1)
    world.begin("demote", "Low", N1)
    assert problems(world) == ["demote Low begins although demote Up still runs on n1"]


@pytest.mark.parametrize("words", ['kind="Optional"', 'symmetrical="false"'])
def test_stops_are_free_unless_the_order_is_mandatory_and_symmetrical(words: str) -> None:
    world = Judged(cib(BOTH, f'<rsc_order id="o" first="A" then="B" {words}/>'))
    world.start("A", N1)
    world.start("B", N1)
    world.stop("A", N1)
    assert not world.broken


def test_nobody_waits_for_a_node_that_is_out_of_contact() -> None:
    world = Judged(cib(BOTH, '<rsc_order id="o" first="A" then="B"/>'))
    world.start("A", N1)
    world.start("B", N2)
    world.away = {N2}
    world.stop("A", N1)
    assert not world.broken


@pytest.mark.parametrize(
    ("successors", "expected"),
    [([N2], []), ([], ["demote A begins although B on n3 has yet to stop"])],
)
def test_dependent_may_run_on_only_when_the_plan_promotes_again(
    successors: list[NodeName], expected: list[str]
) -> None:
    order = (
        '<rsc_order id="o" first="A-clone" first-action="promote" then="B" then-action="start"/>'
    )
    configuration = cib(clone("A", "promotable=true") + primitive("B"), order)
    world = Judged(configuration)
    world.start("A", N1, N2)
    world.promote("A", N1)
    world.start("B", N3)
    actions = (action("demote", "A", N1), *(action("promote", "A", node) for node in successors))
    status = ClusterStatus(now_ms=0, is_quorate=True)
    world.ledger.saw_plan(configuration, status, Plan(actions=actions))
    world.begin("demote", "A", N1)
    assert problems(world) == expected


@pytest.mark.parametrize(("maintenance", "count"), [("false", 1), ("true", 0)])
def test_dependant_has_to_stop_first_unless_its_node_is_in_maintenance(
    maintenance: str, count: int
) -> None:
    pair = f'<nvpair id="m" name="maintenance" value="{maintenance}"/>'
    node = f'uname="n2"><instance_attributes id="a">{pair}</instance_attributes></node>'
    plain = cib(BOTH, '<rsc_order id="o" first="A" then="B"/>')
    world = Judged(plain.replace(b'uname="n2"/>', node.encode()))
    world.start("A", N1)
    world.start("B", N2)
    world.stop("A", N1)
    assert len(problems(world)) == count


@pytest.mark.parametrize(("number", "count"), [(0, 1), (1, 0)])
def test_instances_of_a_group_that_is_no_longer_cloned_stop_independently(
    number: int, count: int
) -> None:
    world = Judged(cib(f'<group id="g">{BOTH}</group>'))
    world.begin("stop", f"B:{number}", N1)
    world.begin("stop", "A:0", N1)
    assert len(problems(world)) == count


@pytest.mark.parametrize(("rc", "count"), [(0, 0), (1, 1)])
def test_stop_at_the_source_of_a_migration_waits_for_nothing(rc: int, count: int) -> None:
    world = Judged(cib(f'<group id="g">{BOTH}</group>'))
    world.begin("migrate_to", "A", N1)
    world.end("A", N1, rc=rc)
    world.begin("stop", "B", N1)
    world.begin("stop", "A", N1)
    assert len(problems(world)) == count
