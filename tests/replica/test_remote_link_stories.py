"""A member's connection to a remote node: taken, kept over broken lines, given up, closed."""

import pytest
from msgspec.structs import replace
from replica_bus import result_of
from replica_ledger import connection
from replica_plans import DUMMY, action
from replica_script import NAMES, Script
from replica_stories import DEVICE, configure, options

from paceline.model.operation import Operation
from paceline.model.status import OperationOutcome, Reach
from paceline.replica.events import LineClosed, LineHeard
from paceline.replica.log.entries import Hello, Results
from paceline.replica.member.remotes.remote_results import NUMBER_MAX, is_plausible, sanitize_result
from paceline.replica.remote.messages import (
    CONNECTION_AGENT,
    Cancel,
    Deed,
    Denied,
    Ended,
    Hold,
    Release,
    Released,
    Take,
)
from paceline.replica.requests import FenceNode, ReleaseActivation


def connected(*, monitor_ms=(10_000,), **start):
    bus = Script()
    bus.plan(replace(connection(1, "start", "worker2"), **start))
    monitors = (
        replace(connection(n, "monitor", "worker2", interval_ms=ms), timeout_ms=8000)
        for n, ms in enumerate(monitor_ms)
    )
    bus.plan(*monitors)
    assert bus.node("far").reach is Reach.HELD
    return bus


def failure(bus):
    return next(
        (row for row in bus.node("worker2").history if row.entry_id == "far_last_failure_0"), None
    )


@pytest.mark.parametrize(
    ("parameters", "address"),
    [
        ((), ("far", 3121)),
        ((("addr", "b"), ("port", "9")), ("b", 9)),
        ((("addr", "b"), ("server", "a")), ("a", 3121)),
    ],
)
def test_connection_dials_the_configured_address_once(parameters, address):
    bus = connected(parameters=parameters)
    bus.tick(40_000)
    assert [(each.address, each.port) for each in bus.far.dials] == [address]
    assert bus.node("far").reach is Reach.HELD and bus.is_idle()
    assert bus["worker2"].executed == [] and not bus.logged("remote-line-back", "worker2")


def test_resource_runs_on_the_remote_node_and_its_monitor_ends_with_it():
    bus = connected()
    bus.plan(
        action(1, "start", "A", "far"),
        action(2, "monitor", "A", "far", after=(1,), interval_ms=1000),
    )
    monitor = bus.far.executed[-1]
    for _ in range(2):
        bus.far.finish(monitor, 1)
    assert dict(bus.node("far").attributes)["fail-count-A#monitor_1000"] == "1"
    assert [each.resource for each in bus.node("far").activations] == ["A"]
    bus.plan(action(1, "stop", "A", "far"))
    assert Cancel(resource="A", task="monitor", interval_ms=1000) in bus.far.heard
    assert (bus.rows("far"), bus.node("far").activations, bus["worker2"].cancelled) == (
        ["A_last_0", "A_last_failure_0"],
        (),
        [],
    )
    bus.far.break_lines()
    bus.tick(1000)
    assert bus.far.tasks() == ["start A", "monitor A", "stop A"]
    assert bus.said(Hello)[-1].activations == ()


@pytest.mark.parametrize(("task", "reach"), [("stop", Reach.DOWN), ("migrate_to", Reach.IDLE)])
def test_connection_is_released_when_its_last_one_time_operation_has_ended(task, reach):
    bus = connected()
    bus.answers["stop"] = None
    bus.plan(
        action(1, "monitor", "B", "far", interval_ms=1000, target_rc=7),
        action(2, "stop", "A", "far"),
        replace(connection(3, task, "worker2"), migrate_target="worker3" * (task != "stop")),
    )
    assert bus.node("far").reach is Reach.HELD
    bus.far.finish(bus.far.executed[-1], 0)
    assert bus.far.heard[-1] == Release(is_moving=task != "stop")
    assert (bus.node("far").reach, bus.far.lines, failure(bus)) == (reach, {}, None)
    bus.tick(2000)
    assert "remote-nodes" not in bus["worker2"].timers and bus.is_idle()
    assert not bus.logged("remote-line-down", "worker2")
    assert bus.alerts("node")[-1] == ("far", {"desc": "lost" if task == "stop" else "member"})
    assert len([node for node, _ in bus.alerts("node") if node == "far"]) == 1 + (task == "stop")


def test_member_without_the_connection_reports_it_stopped():
    bus = connected()
    bus.plan(*(connection(n, "monitor", name, target_rc=7) for n, name in enumerate(NAMES)))
    assert [bus.node(name).history[0].rc for name in NAMES] == [7, 0, 7]
    bus.plan(
        connection(1, "stop", "worker1"),
        connection(2, "monitor", "worker3", interval_ms=5000, target_rc=7),
    )
    assert [
        (row.task, row.rc) for name in ("worker1", "worker3") for row in bus.node(name).history
    ] == [("stop", 0), ("monitor", 7), ("monitor", 7)]
    assert bus.node("far").reach is Reach.HELD


def test_monitor_of_a_connection_that_is_gone_has_it_probed_and_counts_no_failure():
    bus = Script()
    bus.plan(connection(1, "monitor", "worker2", target_rc=7), action(2, "start", "A", "worker2"))
    bus.plan(connection(1, "monitor", "worker2", interval_ms=5000))
    assert (bus.rows("worker2"), bus.node("worker2").attributes, bus.is_idle()) == (
        ["A_last_0"],
        (),
        True,
    )


def test_start_of_a_connection_fails_at_its_timeout_with_the_last_problem():
    bus = Script()
    bus.far.is_silent = True
    bus.plan(replace(connection(1, "start", "worker2"), timeout_ms=4000, meta=(("bundle", "b"),)))
    for _ in range(4):
        bus.far.break_lines(is_refused=True)
        bus.tick(1000)
    assert failure(bus) is None and len(bus.far.dials) == 5
    assert bus.logged("remote-line-down", "worker2") == ["warning: far: reset by peer"]
    bus.tick(1000)
    assert (failure(bus).task, failure(bus).exit_reason) == (
        "start",
        "far port 3121: reset by peer",
    )
    assert (bus.node("far").reach, bus.far.lines) == (Reach.UNSEEN, {})


def test_broken_line_is_dialled_again_and_open_operations_are_settled():
    bus = connected()
    bus.answers["stop"] = None
    bus.plan(action(1, "stop", "A", "far"))
    bus.far.break_lines()
    bus.far.finish(bus.far.executed[-1], 0)
    bus.answers.clear()
    bus.plan(
        action(1, "stop", "A", "far"), action(2, "start", "B", "far"), action(3, "stop", "C", "far")
    )
    bus.tick(1000)
    assert bus.far.tasks() == ["stop A", "stop C"], "a start that never arrived is planned again"
    assert (bus.rows("far"), failure(bus), bus.is_idle()) == (["A_last_0", "C_last_0"], None, True)
    assert bus.logged("remote-line-back", "worker2") == ["notice: far is responding again"]
    bus.far.break_lines()
    assert len(bus.logged("remote-line-down", "worker2")) == 2


def test_stop_of_a_connection_waits_for_its_line_to_return():
    bus = connected()
    bus.far.break_lines()
    bus.plan(connection(1, "stop", "worker2"))
    assert bus.node("far").reach is Reach.HELD
    bus.tick(1000)
    assert bus.node("far").reach is Reach.DOWN


@pytest.mark.parametrize(("monitor_ms", "patience_ms"), [((10_000, 5000), 8000), ((), 30_000)])
def test_silent_node_is_lost_after_the_timeout_of_its_monitor(monitor_ms, patience_ms):
    bus = connected(monitor_ms=monitor_ms)
    bus.far.is_silent = True
    bus.plan(action(1, "stop", "A", "far"))
    bus.tick(5000)
    assert len(bus.far.dials) == 1
    bus.tick(1000)
    assert (len(bus.far.dials), len(bus.far.lines)) == (2, 1)
    bus.tick(patience_ms - 6000)
    assert bus.node("far").reach is Reach.HELD
    assert len(bus.far.dials) == 1 + patience_ms // 6000
    bus.tick(1000)
    assert (bus.node("far").reach, bus.far.lines, bus.is_idle()) == (Reach.LOST, {}, True)
    assert bus.rows("worker2") == ["far_last_failure_0"] * bool(monitor_ms)
    assert not monitor_ms or failure(bus).interval_ms == 5000
    assert bus.logged("remote-given-up", "worker2") == [
        "warning: closing the connection to far: far port 3121: no answer"
    ]
    assert bus.logged("remote-changed") == [
        "notice: remote node far: unseen -> held",
        "warning: remote node far: held -> lost",
    ]


def test_connection_whose_monitor_was_cancelled_is_lost_without_a_failure():
    bus = connected()
    bus.plan(replace(connection(1, "cancel", "worker2", interval_ms=10_000), cancels="monitor"))
    bus.far.is_silent = True
    bus.tick(9000)
    assert (bus.node("far").reach, bus.rows("worker2")) == (Reach.LOST, [])


def test_stop_of_a_connection_to_a_silent_node_succeeds_and_the_node_is_lost():
    bus = connected()
    bus.far.is_silent = True
    bus.plan(connection(1, "stop", "worker2"), action(2, "start", "A", "far"))
    bus.tick(9000)
    assert [(row.task, row.rc) for row in bus.node("worker2").history] == [("stop", 0)]
    assert bus.node("far").reach is Reach.LOST


@pytest.mark.parametrize(
    ("meta", "is_refused", "reach"),
    [
        ((("bundle", "b"),), True, Reach.LOST),
        ((("bundle", "b"),), False, Reach.HELD),
        ((), True, Reach.HELD),
    ],
)
def test_container_that_refuses_the_connection_is_lost_at_once(meta, is_refused, reach):
    bus = connected(meta=meta)
    bus.far.break_lines(is_refused=is_refused)
    assert (bus.node("far").reach, bool(failure(bus))) == (reach, reach is Reach.LOST)


def test_monitor_fails_when_the_node_has_booted():
    bus = connected()
    bus.far.boot()
    bus.tick(1000)
    assert (bus.node("far").reach, failure(bus).exit_reason) == (Reach.LOST, "it has rebooted")


def test_monitor_does_not_fail_when_another_member_has_the_node():
    bus = connected()
    bus.far.outpost.heard(
        99,
        Take(hold=Hold(epoch=9, position=1, member="other", node="far")),
        now_ms=bus.now_ms,
        wall_ms=0,
    )
    bus.tick(1000)
    assert (bus.node("far").reach, failure(bus)) == (Reach.LOST, None)
    bus.plan(replace(connection(1, "start", "worker2"), timeout_ms=3000))
    bus.tick(3000)
    assert failure(bus) is None, "a start is tried until its timeout"
    bus.tick(1000)
    assert "other is connected to it" in failure(bus).exit_reason


@pytest.mark.parametrize("member", ["worker2", "worker3"])
def test_new_hold_ends_the_old_one_and_continues_its_call_ids(member):
    bus = connected()
    bus.plan(action(1, "start", "A", "far"))
    bus.plan(connection(1, "start", member))
    assert [each for each, _ in bus.far.lines.values()] == [member] and failure(bus) is None
    bus.plan(action(1, "start", "B", "far"))
    first, second = bus.node("far").history
    assert first.call_id < second.call_id


def test_member_that_was_cut_off_gives_its_connection_up_when_it_returns():
    bus = connected()
    bus.split(["worker1", "worker3"], ["worker2"])
    bus.request(configure(bus, "worker1", properties=options(batch_limit="5")))
    bus.split(list(NAMES))
    assert (bus.node("far").reach, bus.far.lines, failure(bus)) == (Reach.LOST, {}, None)


def test_connection_that_the_log_refuses_is_closed():
    bus = Script(resources=DEVICE.replace(b"worker3", b"far"), bus={"fence_agent": lambda _: None})
    bus.far.is_silent = True
    bus.plan(connection(1, "start", "worker2"))
    bus.plan(connection(1, "start", "worker2"), action(2, "monitor", "A", "worker2"))
    bus.request(FenceNode(target="far", task="off", client="pcs"))
    assert bus.far.lines
    bus.far.is_silent = False
    bus.tick(7000)
    assert (bus.node("far").reach, bus.far.lines, failure(bus)) == (Reach.UNSEEN, {}, None)


def test_wish_to_leave_is_reported_once():
    bus = connected()
    bus.tick(1000)
    assert bus.node("far").attributes == ()
    bus.far.outpost.is_leaving = True
    bus.tick(1000)
    first = dict(bus.node("far").attributes)["shutdown"]
    bus.tick(3000)
    assert dict(bus.node("far").attributes)["shutdown"] == first


def test_unexpected_messages_and_old_lines_change_nothing():
    bus = connected()
    stray = result_of(
        Operation(operation_id="x", action=action(1, "start", "A", "far"), call_id=1, node="far"),
        0,
        0,
    )
    bus.give(
        "worker2",
        LineHeard(line=1, node="far", message=Released()),
        LineHeard(line=1, node="far", message=Ended(result=stray)),
        LineHeard(line=7, node="far", message=Denied(holder="")),
        LineClosed(line=7, why="late"),
    )
    assert (bus.node("far").reach, bus.rows("far"), len(bus.far.lines)) == (Reach.HELD, [], 1)


def test_released_record_is_forgotten_on_the_remote_node_too():
    bus = connected()
    bus.plan(action(1, "start", "A", "far"), action(2, "start", "A2", "worker2"))
    bus.request(ReleaseActivation(resource="A", node="far", user="root"))
    assert bus.far.tasks() == ["start A", "delete A"]
    bus.plan(connection(1, "start", "worker3"))
    assert (bus.rows("far"), bus.node("far").activations) == ([], ())


def test_remote_node_is_believed_only_within_limits():
    operation = Operation(
        operation_id="op", action=action(1, "start", "A", "far"), call_id=5, node="far"
    )
    result = result_of(operation, 0, 0)
    said = replace(
        result.entry,
        resource="other",
        outcome=OperationOutcome.PENDING,
        exec_ms=-1,
        queue_ms=2**60,
        last_rc_change_ms=7,
    )
    entry = sanitize_result(operation, replace(result, entry=said)).entry
    assert (
        entry.resource,
        entry.outcome,
        entry.exec_ms,
        entry.queue_ms,
        entry.last_rc_change_ms,
    ) == ("A", "unknown", 0, NUMBER_MAX, 7)
    assert is_plausible(Deed(action=operation.action, result=result))
    for change in (
        {"agent": None},
        {"agent": CONNECTION_AGENT},
        {"agent": replace(DUMMY, agent_class="stonith")},
        {"interval_ms": 5},
        {"resource": "A\x1b"},
    ):
        assert not is_plausible(Deed(action=replace(operation.action, **change), result=result))


def test_start_on_a_lost_line_gets_no_result():
    bus = connected()
    bus.far.is_silent = True
    bus.plan(action(1, "start", "A", "far"), action(2, "stop", "B", "far"))
    sent = len(bus.said(Results))
    bus.tick(9000)
    reported = [
        each for batch in bus.said(Results)[sent:] for each in batch.results if each.node == "far"
    ]
    assert [each.rows for each in reported] == [(), ()]


def test_operation_is_not_sent_after_the_release_of_its_connection():
    bus = connected()
    bus.far.is_silent = True
    bus.plan(connection(1, "stop", "worker2"), action(2, "stop", "A", "far"))
    assert bus.figure("in-flight") == "stop far by worker2"


def test_rejected_start_on_a_remote_node_leaves_no_record():
    bus = connected()
    bus.answers["start"] = 6
    bus.plan(action(1, "start", "A", "far"))
    assert bus.node("far").activations == ()


def test_probe_of_a_connection_neither_shortens_its_patience_nor_fails_with_it():
    bus = connected(monitor_ms=())
    bus.plan(replace(connection(1, "monitor", "worker2"), timeout_ms=4000))
    bus.far.is_silent = True
    bus.tick(30_000)
    assert bus.node("far").reach is Reach.HELD
    bus.tick(1000)
    assert (bus.node("far").reach, failure(bus)) == (Reach.LOST, None)
