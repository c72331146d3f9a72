"""What each request of a client does to the replicated state, and when it is refused."""

import pytest
from msgspec.structs import replace
from replica_ledger import IDS, NOW_MS, Ledger, migration
from replica_plans import action, cluster
from replica_stories import ORIGIN

from paceline.model.status import TicketStatus
from paceline.replica.log.ancestry import read_version
from paceline.replica.log.entries import (
    ActivationReleased,
    AttributesSet,
    Changed,
    ConfirmedOff,
    FailureDeclared,
    FencingForgotten,
    Left,
    Lineage,
    NodeForgotten,
    TicketSet,
)
from paceline.replica.log.happenings import (
    AttributeChanged,
    AttributesSettle,
    NodeChanged,
    RecordReleased,
    RequestApplied,
    ShutdownReached,
    StateTaken,
)
from paceline.replica.log.interlock import Allowance, Limits
from paceline.replica.log.journal_records import durable_state

FAILURES = {"fail-count-A#monitor_1000": "1", "fail-count-B#start_0": "INFINITY"}


def change(ledger, **fields):
    usual = {"based_on": ledger.state.core.value.version, "configuration": b"<cib new=''/>"}
    return ledger.send(Changed, origin=ORIGIN, **(usual | fields))


def ticket(ledger, *, is_removed=False, is_forced=False, **values):
    return ledger.send(
        TicketSet,
        ticket="T",
        values=tuple(values.items()),
        is_removed=is_removed,
        is_forced=is_forced,
    )


def failed():
    """Return a log in which a monitor of A and a start of B failed on n2, where C runs well."""
    ledger = Ledger()
    ledger.run("start", "A", "n2")
    ledger.run("monitor", "A", "n2", 1, interval_ms=1000)
    ledger.run("start", "B", "n2", 1)
    ledger.run("start", "C", "n2")
    ledger.set("n2", ping="1")
    return ledger


def fail_counts(ledger):
    return {
        name: value
        for name, value in ledger.attributes("n2").items()
        if name.startswith("fail-count")
    }


def test_request_that_is_delivered_twice_is_applied_once():
    ledger = Ledger()
    for request_id, count in (("same", "1"), ("same", "1"), ("", "2"), ("", "3")):
        ledger.send(AttributesSet, request_id=request_id, node="n1", values=(("count", "++"),))
        assert ledger.told(RequestApplied) and ledger.attributes("n1") == {"count": count}


def test_only_configuration_and_tickets_wait_for_the_disks():
    ledger = failed()
    ledger.view("n1", "n3")
    before = len(ledger.state.answers)
    change(ledger, request_id="change")
    ledger.send(TicketSet, request_id="ticket", ticket="T", values=(), is_removed=False)
    ledger.clear(resources=("C",))
    ledger.send(FailureDeclared, resource="A", node="n2")
    ledger.send(FencingForgotten, target="")
    ledger.send(ActivationReleased, resource="A", node="n2")
    ledger.send(ConfirmedOff, target="n2")
    ledger.send(NodeForgotten, node="n2")
    assert len(ledger.state.answers) == before + 8
    assert [name for name, _ in durable_state(ledger.state).answered] == ["change", "ticket"]


def test_change_is_counted_in_an_opened_view_and_marked_as_forced_in_any_other():
    ledger = Ledger()
    assert change(ledger, based_on="older", request_id="refused") == "version-moved"
    assert "refused" not in ledger.state.answers
    assert not change(ledger) and ledger.wants_plan and ledger.told(StateTaken)
    versions = [ledger.state.core.value.version]
    ledger.view("n1", "n2", is_opened=False)
    change(ledger)
    versions.append(ledger.state.core.value.version)
    ledger.view("n1")
    assert change(ledger, based_on="older") == "no-quorum"
    assert not change(ledger, is_forced=True) and ledger.told(StateTaken)
    versions.append(ledger.state.core.value.version)
    assert [each.rpartition(".")[0] for each in versions] == ["1.1", "1.1+1", "1.1+2"]
    assert read_version(versions[-1]) == Lineage(
        epoch=1, number=1, forced=2, epoch_id=ledger.log.view.id[:8]
    )


@pytest.mark.parametrize("version", ["0.0", "x.1.view", "1.x.view", "1.1+x.view", "1.1."])
def test_garbled_version_is_not_read(version):
    assert read_version(version) is None


def test_ticket_changes_only_in_what_is_named():
    ledger = Ledger()
    ticket(ledger, granted="True", owner="a", expires="9")
    assert ledger.wants_plan
    ledger.now_ms += 1000
    ticket(ledger, standby="1", owner=None)
    expected = TicketStatus(
        ticket="T",
        is_granted=True,
        is_standby=True,
        last_granted_ms=NOW_MS,
        attributes=(("expires", "9"),),
    )
    assert ledger.state.tickets.get("T") == expected
    ticket(ledger, granted=None, standby=None)
    assert ledger.state.tickets.get("T") == replace(expected, is_granted=False, is_standby=False)
    ticket(ledger, is_removed=True)
    assert "T" not in ledger.state.tickets


@pytest.mark.parametrize(("is_forced", "code"), [(True, ""), (False, "no-quorum")])
def test_ticket_changes_without_quorum_only_if_forced(is_forced, code):
    ledger = Ledger("n1")
    assert ticket(ledger, granted="false", is_forced=is_forced) == code
    assert ("T" in ledger.state.tickets) is (not code)


def test_only_attributes_that_change_are_announced():
    ledger = Ledger()
    ledger.set("n2", a="1", b="1", c="1")
    ledger.set("n2", a="1", b="2", c=None)
    assert [(each.name, each.value) for each in ledger.told(AttributeChanged)] == [
        ("b", "2"),
        ("c", ""),
    ]
    assert ledger.wants_plan
    ledger.set("n2", a="1")
    assert not ledger.wants_plan
    ledger.set("n2", a=None, b=None)
    assert "n2" not in ledger.state.attributes


def test_attribute_can_delay_the_next_plan():
    ledger = Ledger()
    ledger.send(AttributesSet, node="n2", values=(("ping", "0"),), delay_ms=5000)
    assert (ledger.wants_plan, bool(ledger.told(AttributesSettle))) == (False, True)


@pytest.mark.parametrize(
    ("fields", "rows", "still_counted"),
    [
        ({}, "C_last_0", ""),
        ({"resources": ("A",)}, "B_last_0 B_last_failure_0 C_last_0", "B"),
        ({"task": "monitor"}, "A_last_0 A_monitor_1000 B_last_0 B_last_failure_0 C_last_0", "B"),
        ({"only_failed": False}, "", ""),
        (
            {"only_failed": False, "task": "monitor"},
            "A_last_0 B_last_0 B_last_failure_0 C_last_0",
            "B",
        ),
        (
            {"nodes": ("n3",)},
            "A_last_0 A_last_failure_0 A_monitor_1000 B_last_0 B_last_failure_0 C_last_0",
            "AB",
        ),
    ],
)
def test_cleanup_and_refresh_forget_what_is_named(fields, rows, still_counted):
    ledger = failed()
    assert fail_counts(ledger) == FAILURES
    ledger.clear(**fields)
    assert ledger.rows("n2") == rows.split()
    assert [name.removeprefix("fail-count-")[0] for name in fail_counts(ledger)] == list(
        still_counted
    )
    assert ledger.wants_plan and ledger.attributes("n2")["ping"] == "1"


def test_expired_failure_is_cleared_for_its_resource_alone():
    ledger = failed()
    ledger.plan(cluster(1, "clear_failcount", "n2", resource="A"))
    rows = ["A_last_0", "A_monitor_1000", "B_last_0", "B_last_failure_0", "C_last_0"]
    assert ledger.rows("n2") == rows
    assert list(ledger.attributes("n2")) == [
        "fail-count-B#start_0",
        "last-failure-B#start_0",
        "ping",
    ]
    assert not ledger.told(ShutdownReached)


def test_declared_failure_is_counted_and_is_the_newest_row():
    ledger = failed()
    for _ in range(2):
        ledger.send(FailureDeclared, resource="C", node="n2")
    assert ledger.wants_plan
    assert fail_counts(ledger) == FAILURES | {"fail-count-C#asyncmon_0": "2"}
    assert ledger.attributes("n2")["last-failure-C#asyncmon_0"] == str(NOW_MS // 1000)
    *_, start, failure = ledger.state.history_of("n2").values()
    assert (failure.entry_id, failure.rc, failure.call_id) == ("C_last_failure_0", 1, start.call_id)


@pytest.mark.parametrize(
    ("fields", "code"),
    [
        ({}, "node-unclean"),
        ({"is_off": True}, "node-active"),
        ({"is_off": True, "is_fencing_on": False}, ""),
    ],
)
def test_lost_node_is_removed_only_if_nothing_can_run_there(fields, code):
    ledger = failed()
    assert ledger.send(NodeForgotten, node="n2", **fields) == "node-present"
    ledger.view("n1", "n3", ring=IDS)
    assert ledger.send(NodeForgotten, node="n2", **fields) == "node-present"
    ledger.view("n1", "n3")
    assert ledger.send(NodeForgotten, node="n2", **fields) == code
    assert (ledger.status("n2") is None, not ledger.records(), ledger.wants_plan) == (not code,) * 3


def test_node_that_left_a_resource_running_is_not_removed_even_without_fencing():
    ledger = failed()
    ledger.send(Left, "n2", node="n2")
    ledger.view("n1", "n3")
    assert ledger.send(NodeForgotten, node="n2", is_fencing_on=False) == "node-active"
    assert not ledger.send(NodeForgotten, node="never-known")


@pytest.mark.parametrize(("name", "left"), [("A:0", ["A:1", "B"]), ("A", ["B"])])
def test_release_ends_the_records_of_one_instance_or_of_all(name, left):
    ledger = Ledger()
    limits = Limits(default=Allowance(copies=None))
    ledger.plan(
        *(action(n, "start", each, "n2") for n, each in enumerate(("A:0", "A:1", "B"))),
        limits=limits,
    )
    for _ in range(3):
        ledger.finish("start")
    ledger.plan(action(1, "monitor", "B", "n2"), action(2, "monitor", "A:0", "n3"))
    assert not ledger.send(ActivationReleased, resource=name, node="n2")
    assert ledger.wants_plan and len(ledger.told(RecordReleased)) == 3 - len(left)
    assert ledger.records() == [f"{each} n2 Started" for each in left]
    assert ledger.rows("n2") == [f"{each}_last_0" for each in left]


@pytest.mark.parametrize(
    "planned", [action(1, "start", "A", "n2"), migration(1, "migrate_to", "n3", "n2")]
)
def test_record_is_not_released_while_an_operation_may_activate_it(planned):
    ledger = Ledger()
    ledger.plan(planned)
    assert ledger.send(ActivationReleased, resource="A", node="n2") == "operation-running"


@pytest.mark.parametrize(
    ("kind", "fields"),
    [(ActivationReleased, {"resource": "A", "node": "n2"}), (ConfirmedOff, {"target": "n2"})],
)
def test_administrator_needs_quorum_to_vouch_unless_it_is_ignored(kind, fields):
    ledger = failed()
    ledger.view("n1")
    assert ledger.send(kind, **fields) == "no-quorum"
    assert not ledger.send(kind, is_allowed_without_quorum=True, **fields)
    assert "A n2 Started" not in ledger.records()


def test_only_a_known_node_that_is_absent_is_confirmed_off():
    ledger = failed()
    assert ledger.send(ConfirmedOff, target="stranger") == "unknown-node"
    assert ledger.send(ConfirmedOff, target="n2") == "node-present"
    ledger.view("n1", "n3")
    ledger.send(ConfirmedOff, target="n2")
    assert ledger.told(NodeChanged) == [NodeChanged(node="n2", before="lost", after="off")]
    assert ledger.wants_plan and ledger.status("n2").is_fenced
    assert [(each.client, each.state) for each in ledger.state.fencing.value] == [
        ("confirmed by root", "done")
    ]
