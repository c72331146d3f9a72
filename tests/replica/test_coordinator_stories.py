"""When the coordinator asks the scheduler, and which of its answers become a plan."""

import pytest
from msgspec.structs import replace
from replica_bus import WALL_MS, Bus
from replica_plans import action, cluster, fence
from replica_script import NAMES, Script

from paceline.model.plan import Plan
from paceline.replica.effects import Leave
from paceline.replica.events import Departure, EngineLost, PlanComputed
from paceline.replica.log.entries import (
    AttributesSet,
    Changed,
    GraceOver,
    Halted,
    Left,
    Planned,
    Results,
    SeenDeadline,
    encode_entry,
)
from paceline.replica.member.planning.coordination import CLOSING_MS_MAX, COMPUTE_AGAIN_MAX
from paceline.replica.member.settings import read_settings
from paceline.replica.packed_plans import pack_plan
from paceline.replica.requests import Outcome, SetAttributes, Shutdown


def asked(bus, name="worker1"):
    return len(bus[name].computations)


def answer(bus):
    bus.compute("worker1")
    bus.settle()


def test_plan_is_computed_again_while_the_state_moves_but_not_for_ever():
    bus = Script()
    bus.is_scheduler_slow = True
    for _ in range(2):
        plans, before = len(bus.said(Planned)), asked(bus)
        bus.replan()
        for _ in range(COMPUTE_AGAIN_MAX + 1):
            assert len(bus.said(Planned)) == plans and not bus.replica("worker1").is_idle()
            bus.replan()
            answer(bus)
        assert (len(bus.said(Planned)), asked(bus)) == (plans + 1, before + COMPUTE_AGAIN_MAX + 2)
        assert bus.figure("plan-wanted") == "attributes of worker1 changed"
        answer(bus)
        assert bus.is_idle() and bus.said(Planned)[-1].number == plans + 2
    assert (asked(bus, "worker2"), asked(bus, "worker3")) == (0, 0)


def test_answers_for_an_earlier_view_and_repeated_answers_are_ignored():
    bus = Script()
    bus.is_scheduler_slow = True
    bus.replan()
    old, plans = bus["worker1"].computations[-1].token, len(bus.said(Planned))
    bus.lose("worker3")
    bus.give(
        "worker1",
        PlanComputed(token=old, plan=pack_plan(Plan())),
        PlanComputed(token=old, plan=None),
    )
    assert len(bus.said(Planned)) == plans and not bus.logged("scheduler-failed")
    for _ in range(2):
        answer(bus)
    bus.give("worker1", PlanComputed(token=bus["worker1"].computations[-1].token, plan=None))
    assert len(bus.said(Planned)) == plans + 1 and not bus.logged("scheduler-failed")


def test_scheduler_that_failed_is_asked_at_once_in_a_new_view():
    bus = Script()
    bus.is_scheduler_slow = True
    bus.replan()
    bus.give("worker1", PlanComputed(token=bus["worker1"].computations[-1].token, plan=None))
    assert bus.logged("scheduler-failed") == [
        "error: the scheduler returned no plan; retrying in 1 s"
    ]
    before = asked(bus)
    bus.lose("worker3")
    assert asked(bus) == before + 1


@pytest.mark.parametrize("lost", [Halted, Planned])
def test_entry_that_is_under_way_is_not_sent_again_before_the_next_view(lost):
    bus = Script()
    bus.answers["stop"] = None
    bus.plan(*[action(1, "stop", "A", "worker2")] * (lost is Halted))
    count = len(bus.said(lost))
    bus.dropped = lambda *_: isinstance(bus.sent[-1][1], lost)
    for _ in range(3):
        bus.replan()
    assert len(bus.said(lost)) == count + 1
    bus.dropped = lambda *_: False
    before = asked(bus)
    bus.lose("worker3")
    assert asked(bus) == before + 1


def test_plan_that_the_log_refuses_is_computed_again():
    bus = Script()
    bus.is_scheduler_slow = True
    bus.replan()
    before, broken = asked(bus), replace(pack_plan(Plan()), pieces=(b"garbage",))
    bus.give("worker1", PlanComputed(token=bus["worker1"].computations[-1].token, plan=broken))
    assert asked(bus) == before + 1
    assert bus.logged("entry-refused")[-1].startswith("error: Planned of node 1: internal")


def test_planning_pauses_with_one_warning_when_plan_follows_plan(monkeypatch):
    monkeypatch.setattr("paceline.replica.member.planning.coordination.PLANS_MAX", 5)
    bus = Script()
    for _ in range(8):
        bus.replan()
    assert (asked(bus), len(bus.logged("planning-often"))) == (5, 1)
    bus.tick(9000)
    assert asked(bus) == 5
    bus.tick(1000)
    assert asked(bus) == 6 and bus.is_idle()


@pytest.mark.parametrize("ends", [True, False])
def test_next_plan_waits_a_limited_time_for_the_notifications_of_the_last(ends):
    bus = Script()
    bus.answers["promote"] = None
    for name in "AB":
        bus.plan(
            action(1, "promote", name, "worker2"),
            replace(action(2, "notify", name, "worker3", after=(1,)), notify="post-promote"),
        )
        before = asked(bus)
        bus.replan()
        bus.tick(CLOSING_MS_MAX - 1)
        assert asked(bus) == before
        if ends:
            bus.end("worker2", "promote")
        else:
            bus.tick(1)
        assert asked(bus) == before + 1 and "closing" not in bus["worker1"].timers
        if not ends:
            bus.end("worker2", "promote")


@pytest.mark.parametrize(
    ("interval", "rule_ms", "due_ms"),
    [("2s", 0, 2000), ("2s", 4000, 2000), ("4s", 2000, 2000), ("0", 2000, 2000), ("0", 0, None)],
)
def test_recheck_comes_at_the_interval_or_the_next_rule_whichever_is_first(
    interval, rule_ms, due_ms
):
    bus = Script(cluster_recheck_interval=interval)
    bus.plan(recheck_at_ms=rule_ms and WALL_MS + bus.now_ms + rule_ms)
    before = asked(bus)
    bus.tick(1999)
    assert asked(bus) == before
    bus.tick(1)
    assert asked(bus) == before + bool(due_ms)
    assert bus.is_idle() and "recheck" not in bus["worker2"].timers


def test_delayed_attribute_makes_only_the_coordinator_plan():
    bus = Script()
    before = asked(bus)
    bus.request(SetAttributes(node="worker2", values=(("ping", "0"),), delay_ms=2000))
    bus.tick(2000)
    assert asked(bus) == before + 1 and bus.is_idle()


def test_configuration_is_completed_once_and_not_without_quorum():
    bus = Bus(*NAMES)
    bus.start("worker1")
    bus.settle()
    assert bus.replica("worker1").version == "0.0" and asked(bus)
    bus = Script()
    changes = len(bus.said(Changed))
    bus.lose("worker3")
    assert len(bus.said(Changed)) == changes == 2


def test_lost_daemon_has_its_whole_grace_time_each_time_it_is_lost():
    bus = Script()
    grace_ms = read_settings(b"").daemon_grace_ms
    for _ in range(2):
        bus.lose("worker3", why=Departure.PROCESS_DOWN)
        bus.tick(grace_ms - 1)
        assert not bus.node("worker3").is_unclean
        bus.join("worker3")
    bus.lose("worker3", why=Departure.PROCESS_DOWN)
    bus.tick(3 * grace_ms)
    assert bus.node("worker3").is_unclean and len(bus.said(GraceOver)) == 1
    assert bus.logged("node-changed")[-2:] == [
        "warning: node worker3: present -> missing",
        "warning: node worker3: missing -> failed",
    ]
    assert bus.logged("node-changed")[0] == "notice: node worker1: new -> present"
    assert bus.alerts("node").count(("worker3", {"desc": "lost", "nodeid": "3"})) == 1


def test_grace_time_ends_under_the_next_coordinator_when_the_first_was_without_quorum():
    bus = Script("worker1", "worker2", "worker3", "worker4", "worker5")
    ring = list(bus.nodes)
    bus.lose("worker5", why=Departure.PROCESS_DOWN)
    bus.dropped = lambda *_: isinstance(bus.sent[-1][1], GraceOver)
    bus.tick(read_settings(b"").daemon_grace_ms)
    bus.dropped = lambda *_: False
    bus["worker1"].replica = None
    bus.split(ring[1:4], ring_of=ring[1:])
    bus.tick(read_settings(b"").daemon_grace_ms)
    assert bus.node("worker5").is_unclean


@pytest.mark.parametrize(
    ("absent", "deadlines"), [((), 0), (("worker3",), 1), (("worker2", "worker3"), 0)]
)
def test_wait_for_unseen_nodes_runs_once_and_only_with_quorum(absent, deadlines):
    bus = Script(absent=absent)
    for _ in range(2):
        bus.tick(read_settings(b"").dc_deadtime_ms + 1)
        bus.split(bus.groups[0])
    assert len(bus.said(SeenDeadline)) == deadlines


def test_wait_for_unseen_nodes_begins_when_a_plan_wants_to_fence_one():
    bus = Script()
    bus.plan(fence(1, "only-configured"))
    bus.tick(read_settings(b"").dc_deadtime_ms)
    assert len(bus.said(SeenDeadline)) == 1


# Leaving


def let_go(bus, *more):
    assert bus.request(Shutdown(), "worker2").outcome is Outcome.ACKNOWLEDGED
    bus.plan(cluster(9, "do_shutdown", "worker2"), *more)


def test_node_asks_to_leave_once_in_each_view_and_goes_when_the_plan_says_so():
    bus = Script()
    bus.request(Shutdown(), "worker2")
    bus.lose("worker3")
    assert dict(bus.node("worker2").attributes)["shutdown"] == str((WALL_MS + bus.now_ms) // 1000)
    assert bus["worker2"].left is None and bus["worker2"].standing
    let_go(bus)
    assert (len(bus.said(AttributesSet, "worker2")), len(bus.said(Left))) == (2, 1)
    assert (
        bus["worker2"].left.is_clean and not bus["worker2"].standing and bus["worker1"].left is None
    )
    assert bus.replica("worker2").handle(EngineLost(), now_ms=0, wall_ms=0) == ()


@pytest.mark.parametrize("is_planned_again", [False, True])
def test_goodbye_waits_for_undelivered_results_and_a_new_plan_takes_the_permission_back(
    is_planned_again,
):
    bus = Script()
    bus.plan(action(1, "monitor", "A", "worker2", interval_ms=1000))
    bus.dropped = lambda *_: isinstance(bus.sent[-1][1], Results)
    bus.end("worker2", "monitor", 7)
    let_go(bus)
    assert not bus.said(Left)
    if is_planned_again:
        bus.replan()
    bus.is_scheduler_slow, bus.dropped = True, lambda *_: False
    bus._send(bus["worker2"], encode_entry(bus.said(Results)[-1]))
    bus.settle()
    assert len(bus.said(Left)) == (not is_planned_again)


def test_node_leaves_uncleanly_when_its_resources_do_not_stop_in_time():
    bus = Script(shutdown_escalation="35s")
    bus.request(Shutdown(), "worker2")
    bus.tick(34_999)
    assert bus["worker2"].left is None
    bus.tick(1)
    assert bus["worker2"].left == Leave(why="shutdown-escalation has expired")
    assert bus.logged("shutdown-escalated", "worker2")


def test_recheck_gets_its_plan_if_the_last_one_ends_just_before_the_halt():
    bus = Script(cluster_recheck_interval="0")
    bus.answers["stop"] = None
    bus.plan(action(1, "stop", "A", "worker1"), recheck_at_ms=WALL_MS + bus.now_ms + 60_000)
    bus.is_scheduler_slow = True
    bus.dropped = lambda *_: isinstance(bus.sent[-1][1], Halted)
    bus.tick(60_000)
    halt = bus.said(Halted)[-1]
    bus.dropped = lambda *_: False
    bus.end("worker1", "stop")
    bus._send(bus["worker1"], encode_entry(halt))
    bus.is_scheduler_slow = False
    answer(bus)
    assert bus.is_idle()


def test_recheck_is_repeated_if_the_scheduler_fails():
    bus = Script(cluster_recheck_interval="0")
    bus.plan(recheck_at_ms=WALL_MS + bus.now_ms + 2000)
    bus.is_scheduler_slow = True
    bus.tick(2000)
    bus.give("worker1", PlanComputed(token=bus["worker1"].computations[-1].token, plan=None))
    before = asked(bus)
    bus.tick(1000)
    assert asked(bus) == before + 1
