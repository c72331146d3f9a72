"""The judge counts copies by the configuration in force, and excuses only what it must."""

import pytest
from judged import N1, N2, N3, Judged, action, cib, clone, primitive
from msgspec.structs import replace

from paceline.model.plan import Agent
from paceline.sim.services import identity_of

IGNORED_STOP = '<operations><op id="o" name="stop" interval="0" on-fail="ignore"/></operations>'


def test_identity_has_the_agent_and_only_the_identifying_parameters() -> None:
    agent = Agent(agent_class="ocf", provider="heartbeat", agent_type="IPaddr2")
    start = replace(action("start", "R", N1), agent=agent, parameters=(("ip", "1"), ("nic", "a")))
    assert identity_of(start) == "ocf:heartbeat:IPaddr2 ip=1"


def test_stop_with_other_parameters_leaves_a_copy_that_counts() -> None:
    world = Judged(cib(primitive("R")))
    world.start("R", N1, identity="ip=1")
    world.services.stop("R", N1, "ip=2")
    world.start("R", N1, identity="ip=2")
    assert world.broken == ["S1: R runs on n1 (ip=1) and n1 (ip=2); 1 allowed"]


def test_clone_may_run_clone_max_times_and_no_more() -> None:
    world = Judged(cib(clone("R", "clone-max=2")))
    world.start("R", N1, N2)
    assert not world.broken
    world.start("R", N3)
    assert world.broken == ["S1: R runs on n1 and n2 and n3; 2 allowed"]


def test_clone_may_be_promoted_promoted_max_times_and_no_more() -> None:
    world = Judged(cib(clone("R", "promotable=true promoted-max=2")))
    world.start("R", N1, N2, N3)
    world.promote("R", N1, N2)
    assert not world.broken
    world.promote("R", N3)
    assert world.broken == ["S1: R is promoted on n1 and n2 and n3; 2 allowed"]


def test_unique_clone_is_limited_per_node_and_per_instance() -> None:
    world = Judged(cib(clone("R", "globally-unique=true clone-max=6 clone-node-max=2")))
    for instance in ("R:0", "R:1", "R:2"):
        world.start(instance, N1)
    world.start("R:0", N2)
    assert world.broken == [
        "S1: R:2 runs on n1 and n1 and n1; 2 allowed",
        "S1: R:0 runs on n1 and n2; 1 allowed",
    ]


@pytest.mark.parametrize("is_begun_after", [False, True])
def test_start_is_judged_by_the_configuration_that_it_began_under(is_begun_after: bool) -> None:
    world = Judged(cib(clone("R")))
    world.begin("start", "R", N1)
    world.begin("start", "R", N2)
    world.configure(cib(primitive("R")))
    if is_begun_after:
        world.begin("start", "R", N2)
    for node in (N2, N1):
        world.services.start("R", node, "life")
    assert bool(world.broken) == is_begun_after


@pytest.mark.parametrize("is_away", [False, True])
@pytest.mark.parametrize(
    "configuration",
    [
        cib(primitive("R"), options="stonith-enabled=false"),
        cib(primitive("R"), options="startup-fencing=false"),
        cib(primitive("R", "requires=quorum")),
        cib(primitive("R", "requires=nothing")),
    ],
    ids=["fencing-off", "startup-fencing-off", "requires-quorum", "requires-nothing"],
)
def test_not_waiting_for_fencing_excuses_only_a_lost_node(
    configuration: bytes, is_away: bool
) -> None:
    world = Judged(configuration)
    world.start("R", N1)
    world.away = {N1} if is_away else set()
    world.start("R", N2)
    assert bool(world.broken) != is_away


def test_fencing_that_was_off_before_the_node_was_lost_excuses_nothing() -> None:
    world = Judged(cib(primitive("R"), options="stonith-enabled=false"))
    world.start("R", N1)
    world.configure(cib(primitive("R"), options="no-quorum-policy=ignore"))
    world.configure(cib(primitive("R"), options="no-quorum-policy=ignore"))
    world.away = {N1}
    world.start("R", N2)
    assert world.broken == ["S1: R runs on n1 and n2; 1 allowed"]


@pytest.mark.parametrize(("operations", "count"), [("", 1), (IGNORED_STOP, 0)])
def test_failed_stop_is_excused_only_with_on_fail_ignore(operations: str, count: int) -> None:
    world = Judged(cib(primitive("R", inside=operations)))
    world.start("R", N1)
    world.services.note_failure("R", N1, "stop")
    world.start("R", N2)
    assert len(world.broken) == count


def test_recovery_from_a_dead_node_needs_a_report_that_it_is_off() -> None:
    world = Judged(cib(primitive("R")))
    world.start("R", N1)
    world.services.lose_power(N1)
    world.start("R", N2)
    assert world.broken == ["S8: R is recovered, but n1 was not confirmed to be off"]


@pytest.mark.parametrize(
    ("identity", "is_alike", "count"),
    [("Dummy key=vip", False, 1), ("Dummy key=vip", True, 0), ("Dummy", False, 0)],
    ids=["recreated", "alike-on-purpose", "without-parameters"],
)
def test_copies_of_one_service_count_under_any_id(
    identity: str, is_alike: bool, count: int
) -> None:
    world = Judged(cib(primitive("New")))
    world.services.alike = {identity} if is_alike else set()
    world.start("Old", N1, identity=identity)
    world.start("New", N2, identity=identity)
    assert world.broken == ["S1: New runs on n1 (as Old) and n2 (as New); 1 allowed"] * count
