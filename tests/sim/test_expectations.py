"""What the judge demands of a healthy cluster at rest, and what it leaves open."""

import pytest
from judged import N1, N2, NODES, Judged, cib, clone, primitive

from paceline.model.identifiers import ResourceId
from paceline.model.plan import Placement, Plan
from paceline.model.status import ClusterStatus
from paceline.sim.expectations import Expectations, find_unknown

A, B = primitive("A"), primitive("B")
A_THEN_B = '<rsc_order id="o" first="A" then="B"/>'


def ban(name: str, node: str) -> str:
    return f'<rsc_location id="{name}-{node}" rsc="{name}" node="{node}" score="-INFINITY"/>'


def misplaced(world: Judged) -> list[str]:
    status = ClusterStatus(now_ms=0, is_quorate=True)
    return list(Expectations(world.ledger.newest, status, NODES).find_misplaced(world.services))


@pytest.mark.parametrize(
    ("configuration", "wanted"),
    [
        (cib(A + B, A_THEN_B), ["A", "B"]),
        (cib(A + B, ban("A", "n1")), ["A", "B"]),
        (cib(A + B, "".join(ban("A", node) for node in NODES)), ["B"]),
        (cib(primitive("A", "target-role=Stopped") + B, A_THEN_B), []),
        (cib(primitive("A", "is-managed=false") + B), ["B"]),
        (cib(A + B, A_THEN_B + '<rsc_order id="back" first="B" then="A"/>'), []),
        (cib(A + B, '<rsc_colocation id="c" rsc="A" with-rsc="B" score="-INFINITY"/>'), []),
        (cib(A + B, '<rsc_ticket id="t" rsc="A" ticket="T"/>'), ["B"]),
        (cib(A + B, options="maintenance-mode=true"), []),
    ],
)
def test_resource_has_to_run_only_if_nothing_can_hold_it_back(
    configuration: bytes, wanted: list[str]
) -> None:
    assert [line.split()[0] for line in misplaced(Judged(configuration))] == wanted


def test_clone_has_to_run_on_every_allowed_node_and_be_promoted() -> None:
    world = Judged(cib(clone("A", "promotable=true"), ban("A-clone", "n3")))
    world.start("A", N1)
    assert misplaced(world) == ["A runs 1 times instead of 2: n1"]
    world.start("A", N2)
    assert misplaced(world) == ["A is promoted 0 times instead of 1"]
    world.promote("A", N2)
    assert misplaced(world) == []


def test_clone_may_run_on_a_node_whose_negative_score_is_finite() -> None:
    world = Judged(cib(clone("A"), ban("A-clone", "n3").replace("-INFINITY", "-100")))
    world.start("A", N1)
    assert misplaced(world) == ["A runs 1 times instead of 3: n1"]
    for node in NODES[1:]:
        world.start("A", node)
        assert misplaced(world) == []


def test_group_member_after_a_disabled_one_must_not_run() -> None:
    world = Judged(cib(f'<group id="g">{primitive("A", "target-role=Stopped")}{B}</group>'))
    world.start("B", N1)
    assert misplaced(world) == ["B must not run and runs on n1"]


def test_cluster_has_to_know_of_every_copy() -> None:
    world = Judged(cib(clone("A"), options="maintenance-mode=true"))
    world.start("A", N1, N2)
    plan = Plan(placements=(Placement(resource=ResourceId("A:0"), node=N1, role="Started"),))
    assert list(find_unknown(world.services, plan, {})) == [
        "A runs on n2, and the cluster does not know it"
    ]
