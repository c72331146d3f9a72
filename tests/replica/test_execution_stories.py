"""A member's own operations: when they begin, when monitors end, and how results are batched."""

import ast

import pytest
from msgspec.structs import replace
from replica_ledger import migration
from replica_plans import DUMMY, action
from replica_script import Script

from paceline.model.plan import Plan
from paceline.model.status import OperationOutcome
from paceline.replica.effects import CancelRecurring
from paceline.replica.events import RingId
from paceline.replica.log.entries import Planned, Results
from paceline.replica.requests import ClearHistory, ReleaseActivation

MONITOR = action(2, "monitor", "A", "worker2", interval_ms=1000)
CANCEL = CancelRecurring(resource="A", task="monitor", interval_ms=1000)


def monitored():
    """Return a bus on which A and B run on worker2, each with a monitor."""
    bus = Script()
    bus.plan(action(1, "start", "A", "worker2"), action(2, "start", "B", "worker2"))
    bus.plan(MONITOR, replace(MONITOR, id=3, resource="B"))
    return bus


def counts(bus):
    return ast.literal_eval(bus.figure("operations", "worker2"))


@pytest.mark.parametrize(
    ("planned", "ends_it"),
    [
        (action(1, "stop", "A", "worker2"), True),
        (action(1, "promote", "A", "worker2"), True),
        (MONITOR, True),
        (replace(MONITOR, task="cancel", cancels="monitor"), True),
        (action(1, "notify", "A", "worker2"), False),
        (action(1, "monitor", "A", "worker2"), False),
        (replace(MONITOR, interval_ms=5000), False),
    ],
    ids=["stop", "promote", "same", "cancel", "notify", "probe", "another"],
)
def test_monitor_ends_when_its_resource_changes_or_it_is_replaced(planned, ends_it):
    bus = monitored()
    old = bus["worker2"].executed[-2]
    bus.plan(planned)
    assert bus["worker2"].cancelled == [CANCEL] * ends_it and bus.is_idle()
    assert counts(bus)["recurring"] == 2 - ends_it + (
        planned.task == "monitor" and planned.interval_ms > 0
    )
    assert ("A_monitor_1000" in bus.rows("worker2")) is (planned.task not in ("stop", "cancel"))
    assert "B_monitor_1000" in bus.rows("worker2")
    bus.finish("worker2", old, 1)
    bus.settle()
    assert (
        "A_last_failure_0" in bus.rows("worker2"),
        bool(bus.logged("result-late", "worker2")),
    ) == (not ends_it, ends_it)


def test_stop_settles_a_monitor_whose_first_run_has_not_ended():
    bus = Script()
    bus.answers["monitor"] = None
    bus.plan(MONITOR, action(3, "stop", "A", "worker2"))
    assert bus.is_idle() and bus.rows("worker2") == ["A_last_0"]


def test_monitor_that_the_executor_cancels_leaves_its_last_result():
    bus = monitored()
    plans = len(bus["worker1"].computations)
    bus.end("worker2", "monitor", OperationOutcome.CANCELLED)
    assert (counts(bus)["recurring"], len(bus["worker1"].computations)) == (1, plans)


@pytest.mark.parametrize("is_halted", [False, True])
def test_monitor_ends_when_its_history_is_cleared(is_halted):
    bus = monitored()
    bus.answers["stop"] = None
    bus._plans += [Plan(actions=(action(1, "stop", "C", "worker3"),))] * is_halted
    bus.request(ClearHistory(resources=("A",), only_failed=False))
    assert bus["worker2"].cancelled == [CANCEL]


def test_released_record_ends_the_monitor_and_is_forgotten_by_its_node_alone():
    bus = monitored()
    bus.is_scheduler_slow = True
    bus.request(ReleaseActivation(resource="A", node="worker2", user="alice"))
    assert (bus["worker2"].cancelled, bus["worker2"].tasks()[-1], bus["worker1"].tasks()) == (
        [CANCEL],
        "delete A",
        [],
    )
    assert bus.logged("activation-released") == [
        "notice: alice confirmed that A is not active on worker2"
    ]
    bus.lose("worker3")
    bus.join("worker3")
    assert [each.resource for each in bus.node("worker2").activations] == ["B"]


@pytest.mark.parametrize(
    ("policy", "started"),
    [
        ("stop", ["start device"]),
        ("freeze", ["start device"]),
        ("ignore", ["start A", "start device"]),
    ],
)
def test_without_quorum_only_fence_devices_start_whatever_the_plan_says(policy, started):
    bus = Script(no_quorum_policy=policy)
    bus.split(["worker1"], ["worker2", "worker3"])
    bus.plan(
        action(1, "start", "A", "worker1"),
        replace(
            action(2, "start", "device", "worker1"), agent=replace(DUMMY, agent_class="stonith")
        ),
    )
    assert bus["worker1"].tasks() == started
    bus.replan()
    assert len(bus.node("worker1").activations) == len(started) - 1 and bus.is_idle()


@pytest.mark.parametrize("policy", ["stop", "ignore"])
def test_start_waits_when_corosync_has_lost_quorum_and_the_view_does_not_know_yet(policy):
    bus = Script(no_quorum_policy=policy)
    bus.give("worker2", replace(bus.quorum(is_quorate=False), ring_id=RingId(1, 99)))
    bus.plan(action(1, "start", "A", "worker2"), action(2, "stop", "B", "worker2"))
    assert bus["worker2"].tasks() == ["stop B"] and not bus.replica("worker2").status().is_quorate
    assert counts(bus) == {"waiting": 1, "running": 0, "recurring": 0, "unreported": 0}
    bus.lose("worker3")
    assert bus["worker2"].tasks() == ["stop B"], "the plan of the view before is over"
    assert bus.is_idle() and not bus.node("worker2").activations


def probing(count):
    bus = Script()
    bus.answers["monitor"] = None
    bus.plan(*(action(n, "monitor", f"R{n}", "worker2", target_rc=7) for n in range(count)))
    return bus


def end_probe(bus, number, rc=7):
    bus.finish("worker2", bus["worker2"].executed[number], rc)
    bus.settle()


def test_expected_probe_results_are_sent_together_and_a_surprise_at_once():
    bus = probing(5)
    for number, rc in enumerate((7, 0, 7, 7, 7)):
        end_probe(bus, number, rc)
    assert [len(each.results) for each in bus.said(Results)] == [2, 3]
    assert "probe-batch" not in bus["worker2"].timers and bus.is_idle()


@pytest.mark.parametrize(("count", "wait_ms"), [(3, 40), (60, 1000)])
def test_probe_result_waits_only_briefly_for_slower_probes(count, wait_ms):
    bus = probing(count)
    end_probe(bus, 0)
    bus.tick(wait_ms - 1)
    assert bus.rows("worker2") == [] and counts(bus)["unreported"] == 1
    bus.tick(1)
    assert bus.rows("worker2") == ["R0_last_0"] and "probe-batch" not in bus["worker2"].timers


def test_results_collect_while_a_batch_is_under_way_and_are_sent_again_in_a_new_view():
    bus = probing(3)
    bus.dropped = lambda sender, _: sender == "worker2"
    for number in range(3):
        end_probe(bus, number, 0)
    bus.plan(action(1, "stop", "A", "worker1"))
    assert len(bus.said(Results, "worker2")) == 1 and not bus.replica("worker2").is_idle()
    bus.dropped = lambda *_: False
    bus.lose("worker3")
    assert len(bus.rows("worker2")) == 3 and bus.is_idle()


def test_monitor_that_finds_what_is_recorded_sends_no_record():
    bus = monitored()
    bus.plan(action(1, "monitor", "C", "worker2", target_rc=7))
    assert [
        each.proofs
        for batch in bus.said(Results)
        for each in batch.results
        if each.rows[0].task == "monitor"
    ] == [()] * 3
    bus.end("worker2", "monitor")
    bus.finish("worker2", bus["worker2"].executed[2], 8)
    bus.settle()
    assert [each.role for each in bus.node("worker2").activations] == ["Promoted", "Started"]


@pytest.mark.parametrize(
    ("answer", "nodes"),
    [
        (0, ["worker3"]),
        (1, ["worker2", "worker3"]),
        (OperationOutcome.TIMED_OUT, ["worker2", "worker3"]),
    ],
)
def test_record_at_the_source_ends_only_when_the_migration_has_arrived(answer, nodes):
    bus = monitored()
    bus.answers["migrate_from"] = answer
    bus.plan(
        migration(1, "migrate_to", "worker2", "worker3"),
        migration(2, "migrate_from", "worker2", "worker3", after=(1,)),
    )
    assert [
        node.name
        for node in bus.status().nodes
        for each in node.activations
        if each.resource == "A"
    ] == nodes


def test_start_in_flight_is_stopped_with_its_old_parameters_when_they_change():
    bus = Script()
    old, new = (
        replace(action(2, "start", "A", "worker2"), parameters=(("ip", ip),), digest=ip)
        for ip in ("old", "new")
    )
    bus.answers["start"] = None
    bus.plan(old)
    bus.plan(new, action(3, "start", "B", "worker2", after=(2,)))
    bus.end("worker2", "start")
    assert bus["worker2"].tasks() == ["start A"], "B must not count on a start that was not made"
    bus.plan(replace(new, task="stop"))
    assert bus["worker2"].executed[-1].action.parameters == old.parameters


def test_operation_gets_its_start_delay_and_a_call_id_that_grows():
    bus = monitored()
    bus.plan(replace(action(1, "monitor", "C", "worker2"), start_delay_ms=5000))
    assert [(each.call_id, each.first_after_ms) for each in bus["worker2"].executed[-2:]] == [
        (4, 0),
        (5, 5000),
    ]


def test_alerts_come_from_the_node_that_ran_the_operation_and_not_for_a_healthy_monitor():
    bus = monitored()
    bus.end("worker2", "monitor", 7)
    told = [
        (facts["task"], facts["resource"], facts["rc"])
        for _, facts in bus.alerts("resource", "worker2")
    ]
    assert told == [("start", "A", "0"), ("start", "B", "0"), ("monitor", "B", "7")]
    assert bus.alerts("resource") == []
    bus.answers["stop"] = 1
    bus.plan(action(1, "stop", "A", "worker2"))
    assert "A_monitor_1000" in bus.rows("worker2")
    assert [each.rpartition(" ")[2] for each in bus.logged("plan-ended")[-2:]] == [
        "incomplete",
        "done",
    ]
    assert bus.logged("plan-began")[-2].endswith("with 1 actions")


def test_figures_show_the_view_the_plan_and_what_is_in_flight():
    bus = Script()
    bus.answers["stop"] = None
    bus.plan(action(1, "stop", "A", "worker2"))
    figures = bus.replica("worker1").internals()
    expected = {
        "view": bus.said(Planned)[-1].view,
        "view-members": "worker1, worker2, worker3",
        "view-quorate": "True",
        "coordinator": "worker1",
        "in-flight": "stop A by worker2",
        "on-disk": "yes",
        "change-pending": "",
        "barred": "",
        "plan-wanted": "",
        "scheduler-failures": "",
        "watchdog-ms": "",
        "watchdog-bound": "",
        "superseded-copies": "",
        "formats-read": "worker1=1 worker2=1 worker3=1",
    }
    assert {key: figures[key] for key in expected} == expected
    assert "'in-flight': 1" in figures["plan"] and "forced" not in figures["epoch"]
    assert not bus.replica("worker1").is_idle() and bus.status().dc_version == "0.1.0"
    assert bus.replica("worker1").last_entry == "Planned"
    fresh = bus["worker3"].begin()
    assert [fresh.internals()[key] for key in ("view", "plan", "coordinator")] == [
        "none",
        "none",
        "",
    ]
    assert not fresh.is_idle() and (fresh.status().coordinator, fresh.status().is_quorate) == (
        "",
        False,
    )
