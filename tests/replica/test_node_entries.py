"""What views, departures and fencings do to the nodes, and how the scheduler then sees them."""

import pytest
from msgspec.structs import replace
from replica_ledger import IDS, NOW_MS, Ledger, history_row
from replica_plans import action, fence

from paceline.model.status import (
    DIGESTS_ATTRIBUTE,
    SECURE_DIGESTS_ATTRIBUTE,
    UNFENCED_ATTRIBUTE,
    FencingRecord,
)
from paceline.replica.log.entries import (
    FEATURE_LEVEL,
    AttributesSet,
    ConfirmedOff,
    FenceReported,
    FenceWanted,
    GraceOver,
    Left,
    Owned,
    SeenDeadline,
)
from paceline.replica.log.happenings import (
    EpochRaised,
    FencingEnded,
    FencingTooEarly,
    FlightBegan,
    NodeChanged,
    NodeLeft,
    PlanEnded,
    RequestApplied,
)
from paceline.replica.requests import Outcome


def restarted(ledger, life, **said):
    ledger.lives["n2"] = life
    ledger.now_ms += 1000
    ledger.view("n1", "n2", "n3", n2=said)


@pytest.mark.parametrize(
    ("life", "attributes", "is_same"),
    [
        (("first", 1), {"ping": "1", "shutdown": "5"}, True),
        (("first", 2), {"ping": "1"}, False),
        (("second", 1), {}, False),
    ],
    ids=["same-daemon", "new-daemon", "new-boot"],
)
def test_node_keeps_what_belongs_to_its_boot_or_its_daemon(life, attributes, is_same):
    ledger = Ledger()
    ledger.run("start", "A", "n2")
    ledger.plan(action(1, "stop", "B", "n2"))
    ledger.set("n2", ping="1", shutdown="5")
    restarted(ledger, life)
    assert ledger.attributes("n2") == attributes
    assert (ledger.rows("n2"), ledger.flying()) == (
        (["A_last_0"], ["stop n2"]) if is_same else ([], [])
    )
    node = ledger.status("n2")
    assert (node.online_since_ms, node.member_since_ms) == (NOW_MS + 1000 * (not is_same), NOW_MS)
    assert not ledger.told(NodeChanged)


def test_member_is_the_truth_about_its_own_history_and_the_places_it_reports_for():
    ledger = Ledger()
    ledger.run("start", "A", "n2")
    ledger.report("n2", node="old", rows=(history_row("start"),))
    ledger.report("n3", node="other", rows=(history_row("start"),))
    ledger.plan(action(1, "stop", "A", "n2"), action(2, "stop", "B", "n3"))
    owned = Owned(
        history=(("n2", (history_row("start", "B"),)), ("new", (history_row("start", "C"),)))
    )
    restarted(ledger, ("first", 1), owned=owned)
    assert [ledger.rows(each) for each in ("n2", "old", "new", "other")] == [
        ["B_last_0"],
        [],
        ["C_last_0"],
        ["A_last_0"],
    ]
    assert (ledger.state.owned_by("n2"), ledger.flying()) == (owned, ["stop n3"])
    ledger.send(Left, "n2", node="n2")
    assert ledger.state.reporters.items() == (("other", "n3"),)


def test_node_that_returns_is_online_since_its_return():
    ledger = Ledger()
    ledger.view("n1", "n3")
    assert ledger.told(NodeChanged) == [NodeChanged(node="n2", before="present", after="lost")]
    assert (ledger.status("n2").online_since_ms, ledger.status("n2").member_since_ms) == (0, 0)
    restarted(ledger, ("first", 1))
    node = ledger.status("n2")
    assert (node.online_since_ms, node.member_since_ms, node.is_fenced) == (
        NOW_MS + 1000,
        NOW_MS + 1000,
        False,
    )


def test_work_in_flight_on_a_lost_node_counts_as_running_except_a_demotion():
    ledger = Ledger()
    ledger.run("promote", "B", "n2")
    ledger.plan(
        action(1, "start", "A", "n2"),
        action(2, "demote", "B", "n2"),
        action(3, "monitor", "C", "n2"),
        action(4, "stop", "D", "n3"),
    )
    ledger.view("n1", "n3")
    rows = [(row.task, row.outcome) for row in ledger.state.history_of("n2").values()]
    assert rows == [("start", "pending"), ("promote", "done")]
    assert (ledger.flying(), ledger.rows("n3")) == (["stop n3"], [])


@pytest.mark.parametrize(
    ("ring", "away", "rows"),
    [
        (IDS, (2,), ["B_last_0"]),
        (IDS, (), ["A_last_0", "B_last_0"]),
        (None, (2,), ["A_last_0", "B_last_0"]),
    ],
)
def test_results_are_void_when_a_node_was_cut_off_and_returns_without_its_daemon(ring, away, rows):
    ledger = Ledger()
    ledger.run("stop", "A", "n2")
    ledger.plan(action(1, "start", "B", "n2"))
    ledger.view("n1", "n3", ring=IDS)
    ledger.view("n1", "n3", ring=ring, n1={"away": away})
    assert ledger.rows("n2") == rows


def in_state(presence, *, is_in_ring):
    """Return a log in which n2 has this presence."""
    ledger = Ledger("n1", "n3") if presence == "unseen" else Ledger()
    if presence == "left":
        ledger.send(Left, "n2", node="n2")
    if presence in ("lost", "off"):
        ledger.view("n1", "n3")
    if presence == "off":
        ledger.send(ConfirmedOff, target="n2")
    if presence != "present":
        ledger.view("n1", "n3", ring=IDS if is_in_ring else None)
    if presence == "failed":
        ledger.send(GraceOver, node="n2")
    assert ledger.presence("n2") == presence
    return ledger


@pytest.mark.parametrize(
    ("presence", "is_in_ring", "with_fencing", "without_fencing"),
    [
        ("present", True, "online expected seen", "online expected seen"),
        ("missing", True, "online expected seen maintenance", "online expected seen maintenance"),
        ("failed", True, "expected unclean seen lost", "online expected seen maintenance"),
        ("lost", False, "expected unclean seen lost", "seen lost"),
        ("lost", True, "expected unclean seen lost", "online expected seen unheard maintenance"),
        ("unseen", False, "unclean", ""),
        ("unseen", True, "seen unheard", "online expected seen unheard maintenance"),
        ("left", True, "seen", "seen"),
        ("off", False, "seen fenced", "seen fenced"),
    ],
)
def test_scheduler_sees_a_node_by_its_presence(presence, is_in_ring, with_fencing, without_fencing):
    ledger = in_state(presence, is_in_ring=is_in_ring)
    for is_fencing_on, expected in ((True, with_fencing), (False, without_fencing)):
        node = ledger.status("n2", is_fencing_on=is_fencing_on)
        flags = [
            name
            for name in ("online", "expected", "unclean", "seen", "lost", "fenced", "unheard")
            if getattr(node, f"is_{name}")
        ]
        assert flags + ["maintenance"] * node.in_maintenance == expected.split()
        assert node.is_member is is_in_ring


def test_unseen_node_is_clean_without_startup_fencing():
    assert not Ledger("n1", "n3").status("n2", has_startup_fencing=False).is_unclean


@pytest.mark.parametrize(("task", "is_unclean"), [("reboot", True), ("off", True), ("on", False)])
def test_node_is_unclean_while_it_is_being_switched_off(task, is_unclean):
    ledger = Ledger()
    ledger.plan(fence(1, "n2", task), action(2, "off", "A", "n3"))
    assert (ledger.status("n2").is_unclean, ledger.status("n3").is_unclean) == (is_unclean, False)


def test_status_shows_work_in_flight_and_hides_parameters():
    ledger = Ledger()
    ledger.run("stop", "B", "n2")
    ledger.plan(replace(action(1, "start", "A", "n2"), parameters=(("password", "secret"),)))
    node = ledger.status("n2")
    assert [(row.task, row.outcome) for row in node.history] == [
        ("start", "pending"),
        ("stop", "done"),
    ]
    assert [each.parameters for each in node.activations] == [None]


def test_lost_node_has_no_locks_and_without_fencing_no_records():
    ledger = Ledger()
    ledger.run("start", "A", "n2")
    ledger.plan(replace(action(1, "stop", "B", "n2"), lock_ms=5))
    ledger.view("n1", "n3")
    assert ledger.status("n2").activations and not ledger.status("n2").shutdown_locks
    assert not ledger.status("n2", is_fencing_on=False).activations
    ledger.view("n1", "n3", ring=IDS)
    assert ledger.status("n2").history and not ledger.status("n2", is_fencing_on=False).history


@pytest.mark.parametrize("presence", ["missing", "failed"])
def test_node_without_daemon_is_lost_when_its_corosync_goes_too(presence):
    ledger = in_state(presence, is_in_ring=True)
    ledger.view("n1", "n3", ring=IDS)
    assert ledger.presence("n2") == presence
    ledger.view("n1", "n3")
    assert ledger.presence("n2") == "lost"


def test_node_whose_journal_lacks_its_leave_is_still_awaited():
    ledger = Ledger()
    assert not ledger.send(Left, "n2", node="n2")
    assert (ledger.presence("n2"), ledger.state.core.value.electorate) == ("left", (1, 2, 3))


def test_goodbye_counts_only_from_the_daemon_that_leaves():
    ledger = Ledger()
    ledger.set("n2", ping="1")
    ledger.plan(action(1, "monitor", "A", "n2"))
    assert ledger.send(Left, "n3", node="n2") == "not-yours"
    assert ledger.send(Left, "n2", node="n2", incarnation=0) == "old-life"
    assert ledger.send(Left, "n2", node="stranger") == "old-life"
    assert ledger.presence("n2") == "present"
    assert not ledger.send(Left, "n2", node="n2", witness_of=("n2",))
    assert ledger.told(NodeChanged) == [NodeChanged(node="n2", before="present", after="left")]
    assert ledger.told(NodeLeft) and ledger.told(EpochRaised)
    assert (ledger.attributes("n2"), ledger.flying(), ledger.state.core.value.electorate) == (
        {},
        [],
        (1, 3),
    )
    ledger.plan(action(1, "monitor", "A", "n2"))
    assert not ledger.flying(), "it is still in the view, and runs nothing any more"
    for node in ("n3", "n1"):
        ledger.send(Left, node, node=node, witness_of=(node,))
    assert ledger.state.core.value.electorate == (1,), "the last to leave has the newest copy"


def test_grace_time_is_ended_by_the_coordinator_for_a_daemon_that_is_still_missing():
    ledger = in_state("missing", is_in_ring=True)
    assert ledger.send(GraceOver, "n3", node="n2") == "moot"
    assert ledger.send(GraceOver, node="n3") == "moot"
    assert not ledger.send(GraceOver, node="n2")
    assert ledger.told(NodeChanged) == [NodeChanged(node="n2", before="missing", after="failed")]
    assert ledger.wants_plan


@pytest.mark.parametrize(("is_ignored", "code"), [(True, ""), (False, "no-quorum")])
def test_without_quorum_a_node_is_failed_or_fenced_only_if_quorum_is_ignored(is_ignored, code):
    ledger = Ledger()
    ledger.view("n1", ring=("n1", "n2"))
    assert ledger.send(GraceOver, node="n2", is_allowed_without_quorum=is_ignored) == code
    assert (
        ledger.send(FenceWanted, target="n3", task="off", is_allowed_without_quorum=is_ignored)
        == code
    )
    ledger.plan(fence(1, "n2"), is_allowed_without_quorum=is_ignored)
    assert ledger.flying() == ([] if code else ["off n3", "reboot n2"])
    assert [each.is_done for each in ledger.told(PlanEnded)] == ([False] if code else [])


# Fencing


@pytest.mark.parametrize(
    ("target", "task", "fencers", "executor"),
    [
        ("n2", "off", (), "n1"),
        ("n1", "off", (), "n2"),
        ("n2", "off", ("n3", "n1"), "n3"),
        ("n2", "off", ("n2", "n3"), "n3"),
        ("n2", "on", (), "n2"),
    ],
)
def test_executor_of_a_fencing_is_chosen_in_the_log(target, task, fencers, executor):
    ledger = Ledger()
    ledger.send(FenceWanted, "n3", target=target, task=task, fencers=fencers)
    assert ledger.wants_plan
    assert (ledger.flight(task).executor, ledger.flight(task).action.fencers) == (executor, ())
    assert ledger.state.fencing.value == (
        FencingRecord(
            target=target,
            action=task,
            executor=executor,
            origin="n3",
            client="pcs",
            state="pending",
        ),
    )


def test_oldest_release_coordinates_and_fences():
    ledger = Ledger()
    ledger.view("n1", "n2", "n3", n3={"level": FEATURE_LEVEL - 1})
    ledger.send(FenceWanted, target="n2", task="off")
    assert (ledger.log.view.coordinator, ledger.flight("off").executor) == ("n3", "n3")


def test_fencing_of_an_unknown_node_is_refused():
    assert Ledger().send(FenceWanted, target="stranger", task="off") == "unknown-node"


@pytest.mark.parametrize(
    ("is_done", "outcome", "code", "presence"),
    [(True, Outcome.ACKNOWLEDGED, "", "off"), (False, Outcome.FAILED, "fencing-failed", "present")],
)
def test_end_of_a_fencing_answers_only_those_who_asked_for_it(is_done, outcome, code, presence):
    ledger = Ledger()
    for request_id, target in (("first", "n2"), ("second", "n2"), ("other", "n3")):
        ledger.send(FenceWanted, request_id=request_id, target=target, task="off")
    assert (ledger.flying(), len(ledger.state.fencing.value)) == (["off n2", "off n3"], 2)
    ledger.fenced("n2", "off", is_done=is_done)
    assert [each.request_id for each in ledger.told(RequestApplied)] == ["first", "second"]
    assert (ledger.answer("second").outcome, ledger.answer("second").code) == (outcome, code)
    assert (ledger.answer("other").outcome, ledger.presence("n2")) == (Outcome.UNKNOWN, presence)
    assert ledger.wants_plan
    ledger.send(FenceWanted, request_id="first", target="n2", task="off")
    assert ledger.told(RequestApplied) and ledger.flying() == ["off n3"], (
        "asked again, not shot again"
    )


def test_order_by_hand_takes_over_the_fencing_of_a_plan():
    ledger = Ledger()
    ledger.plan(fence(1, "n2"))
    assert [(each.origin, each.client, each.state) for each in ledger.state.fencing.value] == [
        ("n1", "paceline", "pending")
    ]
    ledger.send(FenceWanted, "n3", target="n2", task="reboot", delay_ms=7)
    assert ledger.told(FlightBegan) == [FlightBegan(flight=ledger.flight("reboot"))]
    assert ledger.flight("reboot").action.fencing_delay_ms == 7
    assert [each.client for each in ledger.state.fencing.value] == ["pcs"]


def test_fencing_counts_only_when_its_executor_reports_it_and_only_for_the_life_it_names():
    ledger = Ledger()
    ledger.plan(fence(1, "n2"))
    ref = ledger.flight("reboot").ref
    assert ledger.send(FenceReported, "n3", ref=ref, target="n2", is_done=True) == "not-in-flight"
    assert ledger.send(FenceReported, ref="other", target="n2", is_done=True) == "not-in-flight"
    assert not ledger.fenced("n2", incarnation=0)
    assert (ledger.presence("n2"), ledger.wants_plan) == ("present", True)


def test_needless_fencing_of_a_member_is_recorded_as_cancelled():
    ledger = Ledger()
    ledger.plan(fence(1, "n2"), action(2, "start", "A", "n1", after=(1,)))
    ledger.fenced("n2", is_done=False, is_needless=True)
    assert [record.state for record in ledger.state.fencing.value] == ["cancelled"]
    assert (ledger.told(FencingEnded), ledger.flying()) == ([], [])
    assert ledger.wants_plan


def test_unfencing_replaces_the_marks_of_the_last_one_if_it_succeeds():
    ledger = Ledger()
    marks = {DIGESTS_ATTRIBUTE: "old", SECURE_DIGESTS_ATTRIBUTE: "old", "ping": "1"}
    ledger.set("n2", **marks)
    for is_done, expected in (
        (False, marks),
        (True, {"ping": "1", UNFENCED_ATTRIBUTE: str(NOW_MS // 1000)}),
    ):
        ledger.plan(fence(1, "n2", "on"))
        ledger.fenced("n2", "on", is_done=is_done)
        assert (ledger.attributes("n2"), ledger.presence("n2")) == (expected, "present")
    ledger.plan(fence(1, "n2"))
    ledger.fenced("n2", incarnation=0)
    assert ledger.attributes("n2") == {"ping": "1"}


@pytest.mark.parametrize("target", ["n3", "only-configured"])
def test_node_that_was_never_seen_is_fenced_only_after_the_startup_wait(target):
    ledger = Ledger("n1", "n2")
    ledger.plan(fence(1, target))
    assert ledger.told(FencingTooEarly) and not ledger.flying()
    assert ledger.log.plans.run.is_complete
    ledger.send(SeenDeadline)
    assert ledger.wants_plan
    ledger.plan(fence(1, target))
    ledger.fenced(target, boot_id="", incarnation=0)
    assert ledger.told(NodeChanged) == [NodeChanged(node=target, before="unseen", after="off")]


def test_fencing_has_failed_when_its_executor_is_lost():
    ledger = Ledger()
    ledger.plan(action(1, "stop", "A", "n3"))
    ledger.send(FenceWanted, request_id="lost", target="n2", task="off", fencers=("n3",))
    ledger.send(FenceWanted, request_id="kept", target="n3", task="off")
    ledger.view("n1", "n2")
    assert [(each.target, each.state) for each in ledger.state.fencing.value] == [
        ("n3", "pending"),
        ("n2", "failed"),
    ]
    assert (ledger.answer("lost").detail, ledger.answer("kept").code) == (
        "n3 was lost while it fenced",
        "fencing",
    )


def test_client_is_answered_when_the_daemon_that_fenced_restarts():
    ledger = Ledger()
    ledger.send(AttributesSet, request_id="done", node="n1", values=())
    ledger.send(FenceWanted, request_id="asked", target="n3", task="off", fencers=("n2",))
    restarted(ledger, ("first", 2))
    assert (ledger.answer("asked").code, ledger.answer("done").code) == ("executor-lost", "")


def test_nobody_fences_when_all_members_have_said_goodbye():
    ledger = Ledger("n1", "n2")
    ledger.send(SeenDeadline)
    for node in ("n2", "n1"):
        ledger.send(Left, node, node=node)
    assert ledger.send(FenceWanted, target="n3", task="off") == "no-executor"
    ledger.plan(fence(1, "n3"))
    assert ledger.told(PlanEnded) == [PlanEnded(number=1, is_done=False)]


def test_node_is_lost_or_missing_since_the_view_that_lacks_it():
    ledger = Ledger()
    for ring in (IDS, None):
        ledger.now_ms += 1000
        ledger.view("n1", "n3", ring=ring)
        assert ledger.state.nodes.get("n2").since_ms == ledger.now_ms


@pytest.mark.parametrize(("target", "boot_id"), [("n2", ""), ("removed", "first")])
def test_report_about_a_life_that_is_not_the_known_one_switches_nothing_off(target, boot_id):
    ledger = Ledger()
    ledger.send(SeenDeadline)
    ledger.plan(fence(1, target))
    assert not ledger.fenced(target, boot_id=boot_id, incarnation=0)
    assert [row.presence for row in ledger.state.nodes.values()] == ["present"] * 3


@pytest.mark.parametrize(("members", "is_kept"), [(("n1",), True), (("n1", "n2", "n3"), False)])
def test_fenced_node_stays_an_elector_only_without_quorum(members, is_kept):
    ledger = Ledger()
    ledger.plan(fence(1, "n3"))
    ledger.view(*members)
    ledger.fenced("n3")
    assert (ledger.presence("n3"), 3 in ledger.state.core.value.electorate) == ("off", is_kept)


def test_demotion_on_a_lost_member_marks_its_record():
    ledger = Ledger()
    ledger.run("start", "A", "n2")
    ledger.run("promote", "A", "n2")
    ledger.plan(action(1, "demote", "A", "n2"))
    ledger.view("n1", "n3")
    assert [each.interrupted for each in ledger.state.activations.get("A")] == ["demote"]
