"""Plans and results in the log: what is accepted, what begins, and when a new plan is needed."""

import pytest
from msgspec.structs import replace
from replica_ledger import IDS, NOW_MS, Ledger, history_row, migration
from replica_plans import action, fence

from paceline.model.plan import AWAIT_ANSWER, ActionKind, Plan, PlannedAction
from paceline.replica.log.apply_plans import REFUSALS_MAX
from paceline.replica.log.entries import FailureCount, Halted, Planned, Reported, Results
from paceline.replica.log.happenings import (
    FlightBegan,
    FlightsHalted,
    InterlockRefused,
    PlanBegan,
    PlanEnded,
    ResourceReported,
)
from paceline.replica.log.interlock import Allowance, Limits
from paceline.replica.packed_plans import pack_plan

STOP, START = action(1, "stop", "A", "n2"), action(2, "start", "A", "n3", after=(1,))


def test_plan_is_replaced_only_after_its_coordinator_halted_it():
    ledger = Ledger()
    assert ledger.send(Halted, plan=1) == "plan-moved"
    ledger.plan(STOP, START)
    before, empty = ledger.position, pack_plan(Plan())
    assert ledger.send(Planned, plan=empty, based_position=before) == "plan-runs"
    assert ledger.send(Halted, "n2", plan=1) == "not-coordinator"
    assert ledger.send(Halted, plan=2) == "plan-moved"
    assert not ledger.send(Halted, plan=1) and ledger.told(FlightsHalted)
    assert ledger.send(Planned, plan=empty, based_position=before) == "plan-outdated"
    ledger.finish("stop")
    assert not ledger.flying() and not ledger.told(PlanEnded)
    ledger.plan()
    assert ledger.told(PlanBegan) == [PlanBegan(number=2, actions=0)]


def test_cluster_time_follows_the_coordinator_back():
    ledger = Ledger()
    ledger.plan(time_ms=NOW_MS + 5)
    ledger.plan(time_ms=NOW_MS - 5)
    assert ledger.state.core.value.time_ms == NOW_MS - 5


@pytest.mark.parametrize(
    ("rc", "has_more", "wants_plan"), [(0, False, False), (0, True, True), (1, False, True)]
)
def test_end_of_a_plan_is_announced_once(rc, has_more, wants_plan):
    ledger = Ledger()
    ledger.plan(STOP, head={"has_more": has_more})
    assert not ledger.told(PlanEnded)
    ledger.finish("stop", rc=rc)
    assert (ledger.told(PlanEnded), ledger.wants_plan) == (
        [PlanEnded(number=1, is_done=not rc)],
        wants_plan,
    )
    ledger.report("n2", node="n2")
    assert not ledger.told(PlanEnded) and not ledger.wants_plan


def test_results_count_only_from_the_daemon_that_ran_them():
    ledger = Ledger()
    ledger.run("start", "A", "n2")
    ledger.plan(STOP, START)
    results = (Reported(node="n2", ref=ledger.flight("stop").ref, rows=(history_row("stop"),)),)
    assert ledger.send(Results, "n3", node="n2", results=results) == "not-yours"
    assert ledger.send(Results, "n2", node="n2", results=results, incarnation=0) == "old-life"
    assert ledger.rows("n2") == ["A_last_0"]
    ledger.send(Results, "n3", node="n3", results=results)
    assert (ledger.flying(), ledger.rows("n2"), ledger.wants_plan) == (["stop n2"], [], True)


def test_late_result_makes_its_resource_unknown():
    ledger = Ledger()
    for resource in "AB":
        ledger.run("stop", resource, "n2")
    assert not ledger.report("n2", node="n2", ref="old/1/1", rows=(history_row("start"),))
    assert (ledger.rows("n2"), ledger.wants_plan) == (["B_last_0"], True)


def test_failures_add_up_and_a_stop_forgets_the_monitors():
    ledger = Ledger()
    ledger.run("monitor", "A", "n2", interval_ms=1000)
    for _ in range(2):
        ledger.run("monitor", "A", "n2", 1, interval_ms=1000)
    assert ledger.attributes("n2") == {
        "fail-count-A#monitor_1000": "2",
        "last-failure-A#monitor_1000": str(NOW_MS // 1000),
    }
    assert [each.row.rc for each in ledger.told(ResourceReported)] == [1]
    ledger.report("n2", node="n2", forgets=(("A", "A_monitor_1000"),))
    assert ledger.rows("n2") == ["A_last_failure_0"]


@pytest.mark.parametrize(
    ("task", "parameters", "flying"),
    [("stop", "same", ["stop n2"]), ("start", "same", ["start n2"])],
)
def test_work_that_a_new_plan_carries_over_needs_no_further_plan(task, parameters, flying):
    ledger = Ledger()
    planned = replace(action(1, task, "A", "n2"), digest=parameters)
    ledger.plan(planned)
    ledger.plan(planned, action(2, "monitor", "B", "n3", after=(1,)))
    assert ledger.flying() == flying and not ledger.told(FlightBegan)
    ledger.finish(task)
    assert (ledger.flying(), ledger.wants_plan) == (["monitor n3"], False)


@pytest.mark.parametrize(
    "newer", [(), (action(1, "stop", "A", "n2"),)], ids=["unwanted", "in-the-way"]
)
def test_end_of_an_older_plans_work_calls_for_a_new_plan(newer):
    ledger = Ledger()
    ledger.plan(action(1, "monitor", "A", "n2"))
    ledger.plan(*newer)
    assert ledger.flying() == ["monitor n2"]
    ledger.finish("monitor")
    assert ledger.wants_plan


@pytest.mark.parametrize(
    ("is_late", "resource", "flying", "wants_plan"),
    [(True, "A", [], True), (True, "B", ["stop n2"], True), (False, "A", ["stop n2"], False)],
)
def test_plan_is_made_again_when_a_result_came_while_it_was_computed(
    is_late, resource, flying, wants_plan
):
    ledger = Ledger()
    ledger.plan(action(1, "monitor", "A", "n2"))
    ledger.finish("monitor")
    ledger.plan(action(1, "stop", resource, "n2"), based_position=ledger.position - is_late)
    assert (ledger.flying(), ledger.wants_plan) == (flying, wants_plan)


def test_plan_does_not_repeat_a_fencing_that_ended_while_it_was_computed():
    ledger = Ledger()
    ledger.plan(fence(1, "n2"))
    ledger.fenced("n2")
    ledger.plan(fence(1, "n2"), based_position=ledger.position - 1)
    assert (ledger.flying(), ledger.wants_plan) == ([], True)


def test_action_on_an_absent_node_is_held_with_its_followers():
    ledger = Ledger("n1", "n3")
    ledger.plan(STOP, START)
    assert (ledger.flying(), ledger.told(PlanEnded)) == ([], [PlanEnded(number=1, is_done=False)])
    assert ledger.log.plans.run.counts() == {
        "waiting": 1,
        "in-flight": 0,
        "done": 0,
        "failed": 0,
        "held": 1,
    }


def test_history_of_a_removed_resource_is_deleted_without_an_agent():
    ledger = Ledger()
    ledger.run("stop", "A", "n2")
    ledger.plan(action(1, "delete", "A", "n2"))
    assert (ledger.rows("n2"), ledger.flying(), ledger.log.plans.run.is_done) == ([], [], True)


def refused_start():
    ledger = Ledger()
    ledger.run("start", "A", "n2")
    ledger.plan(
        action(1, "start", "A", "n3"), action(2, "monitor", "A", "n2", target_rc=7), fence(3, "n2")
    )
    return ledger


@pytest.mark.parametrize(
    "end",
    [lambda ledger: ledger.finish("monitor", rc=7), lambda ledger: ledger.fenced("n2")],
    ids=["probe", "fencing"],
)
def test_refused_start_is_planned_again_when_the_record_in_its_way_ends(end):
    ledger = refused_start()
    assert ledger.told(InterlockRefused) and "start n3" not in ledger.flying()
    end(ledger)
    assert ledger.wants_plan


def test_refusal_is_listed_once_until_its_resource_is_cleaned_up():
    ledger = refused_start()
    ledger.finish("monitor", rc=0)
    ledger.plan(action(1, "start", "A", "n1"), action(2, "start", "A", "n3"), time_ms=NOW_MS + 5)
    assert [(each.node, each.time_ms) for each in ledger.state.refusals.value] == [
        ("n1", NOW_MS + 5),
        ("n3", NOW_MS + 5),
    ]
    ledger.clear(resources=("B",))
    assert len(ledger.state.refusals.value) == 2
    ledger.clear(resources=("A",))
    assert ledger.state.refusals.value == ()


def test_refusal_in_an_outdated_plan_is_not_reported_as_a_bug():
    ledger = Ledger()
    ledger.run("start", "A", "n2")
    ledger.set("n1", changed="1")
    ledger.plan(action(1, "start", "A", "n3"), based_position=ledger.position - 1)
    assert (ledger.flying(), ledger.told(InterlockRefused), ledger.log.plans.run.is_complete) == (
        [],
        [],
        True,
    )


def test_one_plan_reports_a_limited_number_of_refusals():
    ledger = Ledger()
    starts = (action(n, "start", f"R{n}", "n2") for n in range(REFUSALS_MAX + 1))
    ledger.plan(*starts, limits=Limits(default=Allowance(copies=0)))
    assert len(ledger.told(InterlockRefused)) == REFUSALS_MAX


@pytest.mark.parametrize(
    ("members", "fencing", "is_allowed"),
    [
        (IDS, (), False),
        (IDS, (fence(2, "n2"),), True),
        (IDS, (fence(2, "n2", "on"),), False),
        (("n1", "n3"), (), True),
    ],
)
def test_resource_that_needs_no_fencing_is_recovered_from_a_node_that_is_gone_or_condemned(
    members, fencing, is_allowed
):
    ledger = Ledger()
    ledger.run("start", "A", "n2")
    ledger.view(*members)
    ledger.plan(
        action(1, "start", "A", "n3"),
        *fencing,
        limits=Limits(default=Allowance(needs_fencing=False)),
    )
    assert ("start n3" in ledger.flying()) is is_allowed


@pytest.mark.parametrize(("members", "is_allowed"), [(IDS, False), (("n1", "n3"), True)])
def test_without_fencing_only_the_record_of_a_lost_node_is_ignored(members, is_allowed):
    ledger = Ledger()
    ledger.run("start", "A", "n2")
    ledger.view(*members)
    ledger.plan(action(1, "start", "A", "n3"), is_fencing_on=False)
    assert bool(ledger.flying()) is is_allowed


@pytest.mark.parametrize(("limit", "at_once"), [(-1, 3), (1, 1), (2, 2)])
def test_node_runs_no_more_migrations_at_once_than_the_limit(limit, at_once):
    ledger = Ledger()
    away = (migration(n, "migrate_to", "n2", "n3", f"R{n}") for n in range(3))
    ledger.plan(
        action(7, "monitor", "B", "n2"),
        migration(8, "migrate_to", "n1", "n3"),
        *away,
        head={"migration_limit": limit},
    )
    assert "migrate_to n1" in ledger.flying() and "monitor n2" in ledger.flying()
    for left in (3, 2, 1):
        assert ledger.flying().count("migrate_to n2") == min(left, at_once)
        ledger.finish("migrate_to", "n2")


@pytest.mark.parametrize(
    ("task", "resource", "node", "begins"),
    [
        ("monitor", "A", "n2", False),
        ("monitor", "A", "n3", False),
        ("monitor", "A", "n1", True),
        ("monitor", "B", "n3", True),
    ],
)
@pytest.mark.parametrize("half", ["migrate_to", "migrate_from"])
def test_migration_in_flight_occupies_its_resource_at_both_ends(half, task, resource, node, begins):
    ledger = Ledger()
    ledger.plan(migration(1, half, "n2", "n3"))
    ledger.plan(action(1, task, resource, node))
    assert (f"{task} {node}" in ledger.flying()) is begins


def notice(number, when, node, *after, **fields):
    return replace(action(number, "notify", "A", node, after=after), notify=when, **fields)


def point(number, *after):
    return PlannedAction(id=number, kind=ActionKind.PSEUDO, task="running", after=after)


def test_halted_plan_still_notifies_of_work_that_had_begun_and_of_nothing_else():
    ledger = Ledger()
    later = action(5, "start", "B", "n2", after=(1,))
    ledger.plan(
        action(1, "promote", "A", "n2"),
        point(2, 1),
        point(3, 2),
        notice(4, "post-promote", "n3", 3),
        later,
        notice(6, "post-start", "n1", 1, 5),
        notice(7, "pre-start", "n2", 1),
    )
    ledger.send(Halted, plan=1)
    assert ledger.log.plans.run.is_closing
    ledger.plan(action(1, "monitor", "C", "n1"))
    ledger.finish("promote")
    assert ledger.flying() == ["monitor n1", "notify n3"]


def test_notification_is_sent_once_when_the_next_plan_takes_its_work_over():
    ledger = Ledger()
    actions = (
        action(1, "promote", "A", "n2"),
        notice(2, "post-promote", "n3", 1),
        notice(3, "post-promote", "n2", 1),
    )
    ledger.plan(*actions)
    ledger.plan(*actions)
    ledger.finish("promote")
    assert ledger.flying() == ["notify n2", "notify n3"]


@pytest.mark.parametrize(("meta", "begins"), [((), True), ((("other", "peers"),), False)])
def test_work_follows_a_carried_notification_only_if_it_announced_the_same(meta, begins):
    ledger = Ledger()
    ledger.plan(notice(1, "pre-stop", "n2"))
    ledger.plan(notice(1, "pre-stop", "n2", meta=meta), action(2, "stop", "A", "n2", after=(1,)))
    ledger.finish("notify")
    assert ledger.flying() == ["stop n2"] * begins


def test_entry_that_fails_halfway_leaves_the_plan_as_it_was():
    ledger = Ledger()
    ledger.plan(STOP, START, action(3, "monitor", "B", "n2"), head={"batch_limit": 1})
    good = Reported(node="n2", ref=ledger.flight("stop").ref, rows=(history_row("stop"),))
    ledger.state.attributes.put("broken", 5)
    failure = FailureCount(name="count", last_name="last", value="++", last_value="1")
    assert (
        ledger.send(
            Results, "n2", node="n2", results=(good, Reported(node="broken", failure=failure))
        )
        == "internal"
    )
    assert (len(ledger.happened), ledger.flying(), ledger.rows("n2"), ledger.records()) == (
        1,
        ["stop n2"],
        [],
        [],
    )
    for task in ("stop", "start", "monitor"):
        assert len(ledger.flying()) == 1
        ledger.finish(task)
    assert ledger.told(PlanEnded) == [PlanEnded(number=1, is_done=True)]


@pytest.mark.parametrize("is_wanted", [True, False])
def test_migration_of_an_older_plan_counts_once_against_the_limit(is_wanted):
    ledger = Ledger()
    away = [migration(n, "migrate_to", "n2", "n3", f"R{n}") for n in range(3)]
    ledger.plan(away[0], action(5, "monitor", "B", "n2"), migration(6, "migrate_to", "n1", "n3"))
    ledger.plan(
        *away[not is_wanted :],
        migration(6, "migrate_to", "n1", "n3"),
        action(7, "stop", "R0", "n2", after=(1,)),
        head={"migration_limit": 2},
    )
    assert ledger.flying().count("migrate_to n2") == 2


def test_action_that_is_held_frees_its_place_under_the_batch_limit():
    ledger = Ledger("n1", "n3")
    ledger.plan(STOP, action(2, "monitor", "B", "n1"), head={"batch_limit": 1})
    assert ledger.flying() == ["monitor n1"]


def test_plan_that_failed_does_not_ask_for_its_second_part():
    ledger = Ledger("n1", "n3")
    ledger.plan(STOP, head={"has_more": True})
    assert ledger.told(PlanEnded) and not ledger.wants_plan


def test_all_results_of_one_batch_hold_a_plan_that_did_not_know_them():
    ledger = Ledger()
    ledger.plan(action(1, "monitor", "A", "n2"), action(2, "monitor", "B", "n2"))
    ledger.send(
        Results,
        "n2",
        node="n2",
        results=tuple(Reported(node="n2", ref=ref) for ref, _ in ledger.state.flights.items()),
    )
    ledger.plan(
        action(1, "stop", "A", "n2"),
        action(2, "stop", "B", "n2"),
        based_position=ledger.position - 1,
    )
    assert ledger.flying() == []


def test_older_work_that_leaves_no_row_calls_for_a_plan_only_if_it_held_something():
    for newer, wants_plan in (((), False), ((STOP,), True)):
        ledger = Ledger()
        ledger.plan(notice(1, "pre-start", "n2"))
        ledger.plan(*newer)
        ledger.finish("notify")
        assert ledger.wants_plan is wants_plan


@pytest.mark.parametrize(
    "other", [{"router": "n3"}, {"interval_ms": 5}, {"cancels": "monitor"}, {"notify": "pre-stop"}]
)
def test_operation_in_flight_is_not_taken_for_one_that_differs_in_any_respect(other):
    ledger = Ledger()
    ledger.plan(action(1, "monitor", "A", "n2"))
    ledger.plan(replace(action(1, "monitor", "A", "n2"), **other))
    assert ledger.log.plans.run.has_held


def test_migration_waits_behind_one_that_is_in_flight():
    ledger = Ledger()
    first, second = (
        migration(n, "migrate_to", "n2", "n3", f"R{n}", after=(0,) * n) for n in (0, 1)
    )
    ledger.plan(
        replace(first, id=5), action(0, "monitor", "B", "n2"), second, head={"migration_limit": 1}
    )
    ledger.finish("monitor")
    assert ledger.flying() == ["migrate_to n2"]
    ledger.finish("migrate_to")
    assert ledger.flight("migrate_to").action.resource == "R1"


def test_transition_key_names_the_action_the_plan_and_the_expected_status():
    ledger = Ledger()
    ledger.run("monitor", "A", "n2", 7, target_rc=7)
    view = ledger.log.view.id
    assert (
        ledger.state.history_of("n2").values()[0].transition_key
        == f"1:1:7:{view[:8]}-{view[8:12]}-{view[12:]}-0000-000000000000"
    )


def test_notification_about_other_work_is_held_beside_an_operation_in_flight():
    ledger = Ledger()
    ledger.plan(action(1, "promote", "A", "n2"))
    ledger.plan(action(1, "promote", "A", "n2"), notice(2, "post-start", "n2"))
    assert ledger.flying() == ["promote n2"]


def test_carried_notification_calls_for_no_plan_while_other_work_is_held():
    """A new plan would notify again, and the end of that would call for the next."""
    ledger = Ledger()
    first = (notice(1, "pre-stop", "n2"), action(2, "stop", "B", "n3"))
    ledger.plan(*first)
    ledger.plan(*first, action(3, "start", "B", "n3", after=(2,)))
    ledger.finish("notify")
    assert not ledger.wants_plan
    ledger.finish("stop")
    assert ledger.wants_plan


def test_wait_for_an_answer_does_not_count_against_the_batch_limit():
    ledger = Ledger()
    wait = PlannedAction(id=3, kind=ActionKind.PSEUDO, task=AWAIT_ANSWER)
    ledger.plan(STOP, START, wait, head={"batch_limit": 1})
    for task in ("stop", "start"):
        assert len(ledger.flying()) == 1
        ledger.finish(task)
    assert not ledger.told(PlanEnded)
