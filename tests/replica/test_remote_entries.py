"""Remote nodes in the log: who holds one, and what is still known of it when the hold ends."""

import pytest
from msgspec.structs import replace
from replica_ledger import IDS, NOW_MS, Ledger, connection, history_row, migration
from replica_plans import action, fence

from paceline.model.plan import ActionKind, PlannedAction
from paceline.model.status import NodeKind, Reach
from paceline.replica.log.entries import (
    ConfirmedOff,
    FailureCount,
    FenceWanted,
    HoldChange,
    HoldStep,
    Left,
    NodeForgotten,
    Recalled,
)
from paceline.replica.log.happenings import FencingTooEarly, RemoteChanged
from paceline.replica.log.interlock import Allowance, Limits
from paceline.replica.log.tables import RemoteRow
from paceline.replica.remote.messages import Hold


def held():
    """Return a log in which n2 holds `far`, where A runs with a monitor and B is stopped."""
    ledger = Ledger()
    hold = ledger.take()
    ledger.run("start", "A", "far")
    ledger.run("monitor", "A", "far", interval_ms=1000)
    ledger.run("stop", "B", "far")
    ledger.set("far", ping="1")
    return ledger, hold


def deed(task, resource, call_id=900, **more):
    return Recalled(rows=(history_row(task, resource, call_id=call_id, **more),))


def tasks(ledger):
    return {row.resource: row.task for row in ledger.state.history_of("far").values()}


def test_operations_on_a_remote_node_go_to_its_holder_once_it_has_one():
    ledger = Ledger()
    ledger.plan(connection(1, "monitor", "n3"), action(2, "start", "A", "far"))
    assert (ledger.reach(), ledger.flying()) == (Reach.UNSEEN, ["monitor n3"])
    ledger.take()
    assert ledger.told(RemoteChanged) == [
        RemoteChanged(node="far", before=Reach.UNSEEN, after=Reach.HELD)
    ]
    assert ledger.wants_plan
    ledger.plan(action(1, "start", "A", "far"))
    assert ledger.flight("start").executor == "n2"
    assert (
        ledger.status("far").kind,
        ledger.status("far").is_seen,
        ledger.status("far").is_fenced,
    ) == (NodeKind.REMOTE, True, False)


def test_what_follows_a_connection_waits_for_a_plan_that_knows_the_node():
    ledger = Ledger()
    ledger.plan(connection(1, "start", "n2"), action(2, "start", "A", "far", after=(1,)))
    hold = Hold(epoch=1, position=1, member="n2", node="far")
    ledger.finish("start", change=HoldChange(hold=hold, step=HoldStep.TAKEN, boot_id="b"))
    assert (ledger.flying(), ledger.wants_plan) == ([], True)


@pytest.mark.parametrize(("members", "is_remote"), [(("n1", "n2"), True), (IDS, False)])
def test_former_member_becomes_a_remote_node_only_when_it_is_out_of_the_ring(members, is_remote):
    ledger = Ledger()
    ledger.report("n1", node="n3", rows=(history_row("stop"),))
    ledger.view(*members)
    ledger.plan(connection(1, "monitor", "n1", "n3"))
    assert (
        "n3" in ledger.state.remotes,
        "n3" not in ledger.state.nodes,
        not ledger.rows("n3"),
        "n3" not in ledger.state.reporters,
    ) == (is_remote,) * 4


def test_only_the_holder_reports_and_only_the_newest_hold_counts():
    ledger, old = held()
    new = ledger.take("n3", deeds=(deed("start", "A"),))
    ledger.report("n2", node="far", rows=(history_row("stop"),))
    assert ledger.wants_plan
    for step in HoldStep:
        ledger.step(old, step)
    assert (ledger.state.remotes.get("far").hold, ledger.reach(), tasks(ledger)) == (
        new,
        Reach.HELD,
        {"A": "start"},
    )
    assert "far" not in ledger.state.reporters and ledger.attributes("far") == {"ping": "1"}


def test_new_holder_brings_the_history_to_what_the_node_says():
    ledger, _ = held()
    ledger.run("start", "C", "far")
    ledger.run("start", "F", "far", 1)
    failure = FailureCount(
        name="fail-count-F#start_0", last_name="last", value="++", last_value="1"
    )
    heard = Recalled(rows=(ledger.state.history_of("far").get(("F", "F_last_0")),), failure=failure)
    ledger.set("far", **{failure.name: "1"})
    ledger.take(
        "n3",
        deeds=(deed("stop", "C"), deed("start", "D"), deed("stop", "E"), heard, Recalled(rows=())),
    )
    assert tasks(ledger) == {"C": "stop", "D": "start", "F": "start"}
    assert ledger.attributes("far")[failure.name] == "1", (
        "a failure that was heard is not counted again"
    )
    assert "D far Started" in ledger.records() and "A far Started" in ledger.records()


def test_remote_node_that_has_booted_loses_its_attributes_and_records():
    ledger, _ = held()
    ledger.take(boot_id="far-2")
    assert (ledger.attributes("far"), ledger.records(), ledger.rows("far")) == ({}, [], [])


def test_attributes_set_before_the_first_connection_are_kept():
    ledger = Ledger()
    ledger.set("far", ping="1")
    assert ledger.status("far").reach is Reach.UNSEEN
    ledger.take()
    assert ledger.attributes("far") == {"ping": "1"}


@pytest.mark.parametrize(
    "lose",
    [
        lambda ledger, hold: ledger.step(hold, HoldStep.LOST),
        lambda ledger, _: ledger.view("n1", "n3"),
        lambda ledger, _: ledger.send(Left, "n2", node="n2"),
    ],
    ids=["connection", "holder-lost", "holder-left"],
)
def test_after_a_lost_hold_nothing_counts_as_stopped_and_starts_in_flight_count_as_running(lose):
    ledger, hold = held()
    ledger.run("monitor", "A", "far", 1, interval_ms=1000)
    ledger.plan(
        action(1, "start", "C", "far"), action(2, "stop", "D", "far"), action(3, "start", "E", "n1")
    )
    lose(ledger, hold)
    assert ledger.reach() is Reach.LOST and ledger.log.plans.is_wanted
    assert ledger.rows("far") == ["A_last_0", "A_last_failure_0", "C_last_0"]
    assert (
        ledger.status("far").activations
        and not ledger.status("far", is_fencing_on=False).activations
    )


def test_connection_that_broke_is_probed_again_on_its_member():
    ledger, hold = held()
    assert ledger.rows("n2") == ["far_last_0"]
    ledger.step(hold, HoldStep.LOST)
    assert ledger.rows("n2") == []
    ledger.step(hold, HoldStep.CLOSED)
    assert ledger.reach() is Reach.LOST


@pytest.mark.parametrize(
    ("task", "members", "reach"),
    [
        ("start", ("n1", "n2"), Reach.LOST),
        ("monitor", ("n1", "n2"), Reach.HELD),
        ("start", IDS, Reach.HELD),
    ],
)
def test_node_is_lost_with_a_member_that_may_have_taken_it(task, members, reach):
    ledger, _ = held()
    ledger.plan(connection(1, task, "n3"))
    ledger.view(*members)
    assert ledger.reach() is reach
    assert len(ledger.told(RemoteChanged)) == (reach is Reach.LOST)


def test_wish_to_leave_lasts_as_long_as_the_hold():
    ledger, hold = held()
    ledger.step(hold, HoldStep.LEAVING)
    assert ledger.wants_plan and ledger.attributes("far")["shutdown"] == str(NOW_MS // 1000)
    ledger.step(hold, HoldStep.HANDED_ON)
    assert (ledger.reach(), ledger.attributes("far")) == (Reach.IDLE, {"ping": "1"})


def test_node_that_is_closed_with_a_resource_running_keeps_its_history_through_a_refresh():
    ledger, hold = held()
    ledger.step(hold, HoldStep.CLOSED)
    assert (ledger.reach(), ledger.wants_plan) == (Reach.IDLE, True)
    ledger.clear(only_failed=False)
    assert ledger.rows("far") == ["A_last_0", "B_last_0"]


@pytest.mark.parametrize(
    ("planned", "is_kept"),
    [
        (connection(1, "stop", "n2"), True),
        (connection(1, "stop", "n3"), False),
        (connection(1, "monitor", "n2"), False),
        (action(1, "stop", "C", "n2"), False),
    ],
)
def test_refresh_spares_a_held_node_only_while_its_holder_closes_the_connection(planned, is_kept):
    ledger, _ = held()
    ledger.plan(planned)
    ledger.clear(only_failed=False)
    assert bool(ledger.rows("far")) is is_kept


@pytest.mark.parametrize(
    "end",
    [
        lambda ledger: (ledger.plan(fence(1, "far")), ledger.fenced("far")),
        lambda ledger: (
            ledger.send(FenceWanted, target="far", task="off"),
            ledger.fenced("far", "off"),
        ),
        lambda ledger: ledger.send(ConfirmedOff, target="far"),
        lambda ledger: ledger.plan(
            PlannedAction(id=1, kind=ActionKind.PSEUDO, task="guest-fenced", node="far")
        ),
    ],
    ids=["plan", "by-hand", "confirmed", "guest"],
)
def test_fenced_remote_node_is_empty(end):
    ledger, hold = held()
    ledger.step(hold, HoldStep.LOST)
    end(ledger)
    assert ledger.told(RemoteChanged) == [
        RemoteChanged(node="far", before=Reach.LOST, after=Reach.DOWN)
    ]
    assert (ledger.rows("far"), ledger.attributes("far"), ledger.records()) == ([], {}, [])
    assert ledger.wants_plan and ledger.status("far").is_fenced and "far" not in ledger.state.nodes


@pytest.mark.parametrize(("task", "is_done"), [("reboot", False), ("on", True)])
def test_remote_node_is_not_down_after_a_failed_fencing_or_an_unfencing(task, is_done):
    ledger, _ = held()
    ledger.plan(
        fence(1, "far", task),
        PlannedAction(id=2, kind=ActionKind.PSEUDO, task="running", node="far"),
    )
    ledger.fenced("far", task, is_done=is_done)
    assert ledger.reach() is Reach.HELD


def test_remote_node_that_was_never_reached_is_not_fenced_before_the_startup_wait():
    ledger = Ledger()
    ledger.plan(connection(1, "monitor", "n1"), fence(2, "far"))
    assert ledger.told(FencingTooEarly)


@pytest.mark.parametrize(
    ("target", "task", "is_free"), [("far", "off", False), ("far", "on", True), ("n3", "off", True)]
)
def test_nothing_runs_on_or_connects_to_a_remote_node_while_it_is_fenced(target, task, is_free):
    ledger, _ = held()
    ledger.send(FenceWanted, target="far", task="reboot")
    ledger.fenced("far", is_done=False)
    ledger.send(FenceWanted, target=target, task=task)
    ledger.plan(action(1, "stop", "A", "far"), connection(2, "start", "n1"))
    assert ("stop far" in ledger.flying(), "start n1" in ledger.flying()) == (is_free, is_free)


def test_connection_that_succeeds_during_a_fencing_does_not_count():
    ledger, old = held()
    ledger.plan(connection(1, "start", "n3"))
    ledger.send(FenceWanted, target="far", task="off")
    hold = replace(old, member="n3", position=ledger.position)
    ledger.finish("start", change=HoldChange(hold=hold, step=HoldStep.TAKEN, boot_id="far-1"))
    assert ledger.state.remotes.get("far").hold == old


def test_connection_is_not_closed_while_a_resource_migrates_to_its_node():
    ledger, _ = held()
    ledger.plan(migration(1, "migrate_to", "n1", "far", "C"))
    ledger.plan(connection(1, "stop", "n2"))
    assert ledger.flying() == ["migrate_to n1"]


@pytest.mark.parametrize(
    ("step", "code"),
    [
        (HoldStep.LEAVING, "node-present"),
        (HoldStep.LOST, "node-unclean"),
        (HoldStep.HANDED_ON, "node-unclean"),
        (HoldStep.CLOSED, ""),
    ],
)
def test_remote_node_is_removed_only_when_it_is_known_to_be_empty(step, code):
    ledger = Ledger()
    ledger.step(ledger.take(), step)
    assert ledger.send(NodeForgotten, node="far") == code
    is_held = step is HoldStep.LEAVING
    assert ledger.send(NodeForgotten, node="far", is_off=True) == "node-present" * is_held
    assert ("far" in ledger.state.remotes) is is_held


def test_held_remote_node_cannot_be_confirmed_off():
    assert held()[0].send(ConfirmedOff, target="far") == "node-present"


def test_deleted_connection_takes_its_node_along_when_nothing_holds_it_or_runs_there():
    ledger, hold = held()
    ledger.step(hold, HoldStep.HANDED_ON)
    ledger.plan(action(1, "delete", "far", "n1"))
    assert ledger.reach() is Reach.IDLE
    hold = ledger.take(deeds=(deed("stop", "A"),))
    ledger.run("stop", "A", "far")
    ledger.plan(action(1, "delete", "far", "n1"))
    assert ledger.reach() is Reach.HELD
    ledger.step(hold, HoldStep.HANDED_ON)
    ledger.plan(action(1, "delete", "far", "n1"))
    assert ledger.status("far") is None


@pytest.mark.parametrize("is_lost", [False, True])
def test_resource_that_needs_no_fencing_is_recovered_only_from_a_remote_node_out_of_reach(is_lost):
    ledger, hold = held()
    if is_lost:
        ledger.step(hold, HoldStep.LOST)
    ledger.plan(
        action(1, "start", "A", "n1"), limits=Limits(default=Allowance(needs_fencing=False))
    )
    assert bool(ledger.flying()) is is_lost


def test_fencing_does_not_count_for_a_hold_that_began_after_it_was_ordered():
    ledger, hold = held()
    ledger.plan(fence(1, "far"), action(2, "monitor", "A", "n1", after=(1,)))
    ledger.state.remotes.put("far", RemoteRow(reach=Reach.HELD, hold=replace(hold, epoch=9)))
    ledger.fenced("far")
    assert (ledger.reach(), ledger.flying(), ledger.wants_plan) == (Reach.HELD, [], True)


def test_connection_that_migrates_needs_no_record_and_a_member_is_no_guest():
    ledger, _ = held()
    moving = replace(connection(1, "migrate_to", "n2"), migrate_target="n3")
    ledger.plan(moving, PlannedAction(id=2, kind=ActionKind.PSEUDO, task="guest-fenced", node="n3"))
    assert (ledger.records(), ledger.state.remotes.keys()) == (["A far Started"], ("far",))


def test_target_is_probed_again_when_a_remote_source_ends_with_a_migration_under_way():
    for end in (
        lambda ledger: ledger.take("n3"),
        lambda ledger: ledger.send(ConfirmedOff, target="far"),
    ):
        ledger, hold = held()
        ledger.run("monitor", "A", "n1", 7, target_rc=7)
        ledger.plan(migration(1, "migrate_to", "far", "n1"))
        ledger.step(hold, HoldStep.LOST)
        ledger.report("n2", node="far", ref=ledger.flight("migrate_to").ref, is_expected=False)
        assert ledger.rows("n1") == ["A_last_0"]
        end(ledger)
        assert ledger.rows("n1") == [] and "A_migrate_to_0" not in ledger.rows("far")


def test_history_does_not_replace_a_record_that_knows_more():
    ledger, _ = held()
    ledger.run("promote", "A", "far")
    ledger.take("n3", deeds=(deed("start", "A"),))
    assert ledger.records() == ["A far Promoted"]


def test_hold_on_an_unknown_node_is_void():
    ledger = Ledger()
    change = HoldChange(
        hold=Hold(epoch=1, position=1, member="n2", node="far"), step=HoldStep.TAKEN
    )
    assert not ledger.report("n2", node="n2", rows=(history_row("start", "far"),), change=change)
    assert ledger.rows("n2") == []
