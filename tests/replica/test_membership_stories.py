"""Hellos, heartbeats, stalls and digests of members, and what their clients are answered."""

import pytest
from msgspec.structs import replace
from replica_bus import WALL_MS
from replica_plans import action
from replica_script import NAMES, Script
from replica_stories import DEVICE, configure

from paceline.model.history import SIGN_MS
from paceline.replica.events import (
    Departure,
    EngineConnected,
    JournalWritten,
    LoopStalled,
    RingChanged,
    RingId,
    TimerFired,
)
from paceline.replica.log.entries import (
    AttributesSet,
    Digest,
    Hello,
    Ping,
    Planned,
    Pong,
    Suspect,
    Transfer,
    Vouched,
    encode_entry,
)
from paceline.replica.member.reporting.history_feed import (
    ActionsSeen,
    FlightsSeen,
    Glance,
    RowsSeen,
)
from paceline.replica.member.requests.answering import DURABLE_POLL_MS
from paceline.replica.member.requests.pending_requests import DISKS_WAIT_MS, REQUEST_WAIT_MS
from paceline.replica.member.views.liveness import HEARTBEAT_MS
from paceline.replica.member.views.membership import STALL_MS_MIN
from paceline.replica.requests import (
    SURVIVORS_ONLY,
    ClearHistory,
    ConfirmOff,
    FenceNode,
    ForgetNode,
    Outcome,
    ReleaseActivation,
    SetAttributes,
    Shutdown,
)


def test_idle_members_send_one_heartbeat_per_interval_and_suspect_nobody():
    bus = Script()
    bus.tick(5 * HEARTBEAT_MS)
    assert (len(bus.said(Ping, "worker2")), bus.said(Pong), bus.said(Suspect)) == (5, [], [])
    bus.tick(1)
    bus.replan()
    bus.tick(HEARTBEAT_MS - 1)
    assert len(bus.said(Ping, "worker1")) == 5, "any entry is a heartbeat"


def test_hello_carries_the_history_only_when_somebody_may_lack_it():
    bus = Script()
    bus.plan(action(1, "start", "A", "worker1"))
    bus.lose("worker3")
    hello = bus.said(Hello, "worker1")[-1]
    assert (hello.owned, hello.activations, hello.away, hello.was_quorate) == (None, (), (3,), True)
    bus.join("worker3")
    hello = bus.said(Hello, "worker1")[-1]
    assert hello.owned.history and hello.activations and hello.away == ()
    assert (hello.cluster_name, bus.status().cluster_name) == ("demo_cluster",) * 2
    assert [row.entry_id for row in bus.replica("worker3").status().nodes[0].history] == [
        "A_last_0"
    ]
    bus.lose("worker3", why=Departure.PROCESS_DOWN)
    assert bus.said(Hello, "worker1")[-1].away == ()


def test_hello_is_said_again_only_when_corosync_says_something_new():
    bus = Script()
    count = len(bus.said(Hello))
    bus.give("worker2", bus.quorum(is_quorate=True), bus.configured())
    assert len(bus.said(Hello)) == count
    view = bus.figure("view")
    bus.give("worker2", replace(bus.configured(), nodes=(*bus.configured().nodes, (4, "worker4"))))
    assert (len(bus.said(Hello)), bus.figure("view")) == (count + 1, view)


def test_member_without_corosync_goes_on_alone_without_quorum():
    bus = Script()
    bus.lose_engine("worker3")
    bus.settle()
    assert bus.logged("view-established", "worker3")[-2:] == [
        "notice: worker1, worker2, worker3 with quorum; worker1 is the DC",
        "notice: worker3 WITHOUT quorum; worker3 is the DC",
    ]
    assert [len(bus.logged(code, "worker3")) for code in ("engine-connected", "engine-lost")] == [
        1,
        1,
    ]
    bus.give("worker3", EngineConnected(address=bus["worker3"].address))
    assert (
        bus.figure("view", "worker3") == "none" and not bus.replica("worker3").status().is_quorate
    )


@pytest.mark.parametrize(
    ("stalled_ms", "is_barred"), [(STALL_MS_MIN - 1, False), (STALL_MS_MIN, True)]
)
def test_after_a_stall_only_the_answer_to_the_newest_question_lifts_the_bar(stalled_ms, is_barred):
    bus = Script()
    bus.dropped = lambda *_: isinstance(bus.sent[-1][1], Pong)
    for name in ("worker2", "worker2", "worker3"):
        bus.give(name, LoopStalled(stalled_ms=stalled_ms))
    assert [(name, entry.to) for name, entry in bus.sent if isinstance(entry, Pong)] == [
        ("worker1", 2),
        ("worker1", 2),
        ("worker1", 3),
    ] * is_barred
    assert len(bus.logged("loop-stalled", "worker2")) == 2 * is_barred
    bus.dropped = lambda *_: False
    for pong in bus.said(Pong)[:1]:
        bus._send(bus["worker1"], encode_entry(pong))
    bus.settle()
    assert [bool(bus.figure("barred", name)) for name in ("worker2", "worker3")] == [is_barred] * 2
    bus.lose("worker3")
    assert not bus.figure("barred", "worker2"), "it asks again in the next view"


def test_member_that_is_alone_answers_itself_after_a_stall():
    bus = Script("worker1")
    bus.give("worker1", LoopStalled(stalled_ms=1000))
    assert not bus.figure("barred")


def test_member_that_stood_still_does_not_suspect_the_others():
    bus = Script()
    bus.now_ms += 30_000
    bus.give("worker2", LoopStalled(stalled_ms=30_000))
    bus.dropped = lambda *_: True
    bus.tick(1)
    assert bus.said(Suspect, "worker2") == []


def test_daemon_that_says_no_hello_is_left_out_of_the_next_view():
    bus = Script()
    bus["worker3"].replica = None
    bus.split(list(NAMES))
    bus.dropped = lambda *_: isinstance(bus.sent[-1][1], Suspect)
    bus.tick(4000)
    bus.dropped = lambda *_: False
    assert bus.figure("view") == "none"
    bus.tick(4000)
    assert bus.figure("view-members") == "worker1, worker2"
    assert bus.logged("member-silent") == [
        "warning: the daemon of node 3 is not responding and was dropped from the membership"
    ]
    assert {each.target.node_id for each in bus.said(Suspect)} == {3}


@pytest.mark.parametrize("has_new_ring", [True, False])
def test_nobody_is_suspected_while_corosync_delivers_nothing(has_new_ring):
    """It delivers the suspicions when it goes on, and a healthy member would be left out."""
    bus = Script()
    bus.dropped = lambda *_: True
    if has_new_ring:
        bus.lose("worker3")
    bus.tick(60_000)
    assert bus.said(Suspect) == []


def test_member_that_does_not_send_its_state_is_left_out():
    bus = Script()
    bus.lose("worker3")
    bus.dropped = lambda sender, _: sender == "worker1" and isinstance(bus.sent[-1][1], Transfer)
    bus.join("worker3")
    bus.tick(4000)
    assert [
        (name, entry.target.node_id) for name, entry in bus.sent if isinstance(entry, Suspect)
    ] == [("worker2", 1), ("worker3", 1)]


@pytest.mark.parametrize(
    ("names", "odd", "leaves"),
    [
        (NAMES, None, None),
        (NAMES, "worker1", "worker1"),
        (NAMES, "worker3", "worker3"),
        (NAMES[:2], "worker1", "worker2"),
    ],
)
def test_member_whose_state_differs_from_the_others_restarts(monkeypatch, names, odd, leaves):
    bus = Script(*names)
    monkeypatch.setattr("paceline.replica.log.log.DIGEST_EVERY", 7)
    if odd:
        bus.replica(odd)._state.set_attributes("stray", {"bit": "flipped"})
    while not bus.said(Digest):
        bus.replan()
    assert [(name, node.left.exit_status) for name, node in bus.nodes.items() if node.left] == [
        (leaves, 1)
    ] * bool(leaves)
    assert [name for name in names if bus.logged("state-differs", name)] == [leaves] * bool(leaves)
    assert {each.position % 7 for each in bus.said(Digest)} == {0}


def test_garbage_on_the_ring_is_logged():
    bus = Script()
    bus._send(bus["worker2"], b"garbage")
    bus.settle()
    assert bus.logged("entry-garbled") == ["warning: not-ours from node 2: 7 bytes"]


# Requests

SET = SetAttributes(node="worker1", values=(("count", "++"),))


def unchanged(bus):
    return replace(configure(bus, "worker1"), configuration=bus.replica("worker1").configuration)


def without_view():
    bus = Script()
    bus.dropped = lambda *_: True
    bus.split(list(NAMES))
    return bus


def test_requests_without_a_view_are_refused_each_after_its_own_wait():
    bus = without_view()
    bus.request(SET, request_id="first")
    bus.tick(1000)
    bus.request(SET, request_id="second")
    bus.request(SET, request_id="first")
    assert bus.figure("requests") == "2"
    bus.tick(REQUEST_WAIT_MS - 1000)
    assert (bus["worker1"].replies["first"].code, "second" in bus["worker1"].replies) == (
        "no-view",
        False,
    )
    bus.tick(1000)
    assert (bus["worker1"].replies["second"].code, bus.figure("requests")) == ("no-view", "0")


def test_request_is_refused_at_once_when_too_many_wait(monkeypatch):
    monkeypatch.setattr("paceline.replica.member.requests.pending_requests.REQUESTS_MAX", 1)
    bus = without_view()
    assert bus.request(SET) is None
    assert bus.request(SET).code == "busy"
    assert (
        bus.request(replace(configure(bus, "worker1"), is_repeated=True)).outcome is Outcome.UNKNOWN
    )


@pytest.mark.parametrize(
    ("members", "outcome"),
    [(["worker1", "worker2"], Outcome.ACKNOWLEDGED), (["worker1"], Outcome.UNKNOWN)],
)
def test_request_that_was_lost_is_sent_again_only_in_a_view_with_quorum(members, outcome):
    """Without quorum it is answered at once, or an agent would hold up its resource's stop."""
    bus = Script()
    bus.dropped = lambda *_: True
    bus.request(SET, request_id="lost")
    bus.request(SET, request_id="also lost")
    assert len(bus.said(AttributesSet)) == 2 and not bus.replica("worker1").is_idle()
    bus.dropped = lambda *_: False
    for name in set(NAMES) - set(members):
        bus[name].replica = None
    bus.split(members)
    assert bus["worker1"].replies["lost"].outcome is outcome


def test_request_that_is_asked_again_is_answered_without_an_entry():
    bus = Script()
    first = bus.request(SET, request_id="same")
    assert bus.request(SET, "worker2", request_id="same") == first
    assert len(bus.said(AttributesSet)) == 1


def test_refusals_say_why_and_reach_only_the_client_that_asked():
    bus = Script()
    answer = bus.request(ForgetNode(node="worker2"))
    assert (answer.code, answer.detail, bus["worker2"].replies) == (
        "node-present",
        "the node is still a cluster member",
        {},
    )
    assert bus.logged("entry-refused") == ["debug: NodeForgotten of node 1: node-present"]
    assert (
        bus.request(replace(configure(bus, "worker1"), configuration=b"<other/>")).code
        == "not-a-cib"
    )
    assert bus.is_idle()


@pytest.mark.parametrize(
    ("policy", "is_allowed"), [("ignore", True), ("stop", False), ("freeze", False)]
)
def test_partition_without_quorum_takes_orders_only_if_quorum_is_ignored(policy, is_allowed):
    bus = Script(no_quorum_policy=policy, resources=DEVICE)
    bus.plan(action(1, "start", "A", "worker2"))
    bus.split(["worker1"], ["worker2", "worker3"])
    orders = (
        unchanged(bus),
        ReleaseActivation(resource="A", node="worker2", user="root"),
        FenceNode(target="worker2", task="off", client="pcs"),
        ConfirmOff(target="worker3", user="root"),
    )
    assert [bus.request(each).code != "no-quorum" for each in orders] == [is_allowed] * 4
    assert ("forced" in bus.figure("epoch")) is is_allowed


@pytest.mark.parametrize(("fencing", "code"), [("true", "node-unclean"), ("false", "")])
def test_lost_node_is_removed_without_confirmation_only_when_fencing_is_off(fencing, code):
    bus = Script(stonith_enabled=fencing)
    bus.lose("worker3")
    assert bus.request(ForgetNode(node="worker3")).code == code


def test_change_is_pending_until_a_majority_of_the_disks_has_it():
    bus = Script()
    for name in ("worker1", "worker2"):
        bus[name].is_disk_slow = True
    assert bus.request(configure(bus, "worker1"), request_id="slow") is None
    assert (bus.figure("change-pending"), bus.figure("on-disk")) == ("yes", "writing")
    assert bus.status().behind == ("worker1", "worker2")
    bus.tick(DISKS_WAIT_MS)
    assert bus["worker1"].replies["slow"].detail == "the disk of worker1, worker2"
    bus.give("worker1", JournalWritten(sequence=bus["worker1"].written[-1]))
    assert (bus.figure("change-pending"), bus.figure("on-disk")) == ("", "yes")
    bus.split(["worker1"], ["worker2", "worker3"])
    assert bus.figure("change-pending") == "", "what was safe stays safe"


def test_forced_change_stays_pending_without_quorum_also_after_a_restart():
    bus = Script()
    bus.lose("worker2")
    bus.lose("worker3")
    answer = bus.request(configure(bus, "worker1", forced=True))
    assert (answer.outcome, answer.detail, bus.figure("change-pending")) == (
        Outcome.NOT_YET_SAFE,
        "quorum",
        "yes",
    )
    assert bus["worker1"].cibs[-1].version == answer.version
    assert bus["worker1"].begin().internals()["change-pending"] == "yes"


@pytest.mark.parametrize("fencing", ["true", "false"])
def test_survivor_of_two_says_that_no_wait_helps_only_when_nobody_will_be_fenced(fencing):
    bus = Script("worker1", "worker2", bus={"is_two_node": True}, stonith_enabled=fencing)
    bus.lose("worker2")
    bus["worker1"].is_disk_slow = True
    assert bus.request(replace(unchanged(bus), wants_durable=True), request_id="asked") is None
    bus.give("worker1", JournalWritten(sequence=bus["worker1"].written[-1]))
    bus.tick(DURABLE_POLL_MS)
    answer = bus["worker1"].replies.get("asked")
    assert (answer and answer.code, bus.figure("change-pending")) == (
        (None, "yes") if fencing == "true" else (SURVIVORS_ONLY, "")
    )


# The disk


def test_damage_and_refusals_of_the_disk_are_logged():
    bus = Script()
    bus.lose("worker3")
    bus["worker3"].is_damaged = True
    bus.join("worker3")
    assert [name for name in NAMES if bus.logged("journal-damaged", name)] == ["worker3"]
    assert bus.logged("copy-damaged") == [
        "error: the journal of worker3 was damaged; only its verified part is used"
    ]
    bus["worker1"].is_disk_full = True
    bus.request(configure(bus, "worker1"))
    assert bus.logged("journal-failed") == [
        "error: cannot write the journal: No space left on device"
    ]
    assert not bus.logged("cib-taken", "worker3")


def test_member_that_missed_a_change_writes_it_to_its_disk_and_cib_when_it_returns():
    bus = Script()
    bus.lose("worker3")
    old = bus.replica("worker1").version
    new = bus.request(configure(bus, "worker1")).version
    checkpoint, cibs = bus["worker3"].checkpoint, len(bus["worker3"].cibs)
    bus.join("worker3")
    assert [each.version for each in bus["worker3"].cibs[cibs:]] == [old, new]
    assert bus["worker3"].checkpoint is checkpoint and not bus["worker3"].kept
    assert bus["worker3"].begin().version == new


def test_history_feed_is_told_each_change_once_and_nothing_while_nothing_happens():
    bus = Script()
    bus.plan(replace(action(1, "start", "A", "worker2"), parameters=(("password", "secret"),)))
    feed = bus.replica("worker1").make_history_feed()

    def look(wall_ms=WALL_MS):
        return {type(each): each for each in feed.look(wall_ms)}

    first = look()
    assert [key for key, _ in first[RowsSeen].rows] == [("A", "A_last_0")]
    assert first[Glance].configuration == bus.replica("worker1").configuration
    assert first[Glance].outline.with_history == NAMES and first[Glance].is_at_rest
    assert [(name, records[0].parameters) for name, records in first[Glance].records] == [
        ("A", None)
    ]
    assert not any(node.activations or node.history for node in first[Glance].outline.status.nodes)
    bus.tick(HEARTBEAT_MS)
    assert look() == {}
    assert list(look(WALL_MS + SIGN_MS)) == [Glance]
    bus.answers["stop"] = None
    bus.plan(action(1, "stop", "A", "worker2"))
    begun = look(WALL_MS + SIGN_MS)
    assert set(begun) == {FlightsSeen, ActionsSeen, Glance}
    assert (
        begun[Glance].based_position,
        begun[Glance].configuration,
        begun[Glance].is_at_rest,
        begun[Glance].wanted,
    ) == (bus.said(Planned)[-1].based_position, None, False, "")
    bus.end("worker2", "stop")
    ended = look(WALL_MS + SIGN_MS)
    assert (
        set(ended) == {FlightsSeen, RowsSeen, Glance} and ended[FlightsSeen].flights[0][1] is None
    )
    assert (ended[Glance].records, ended[Glance].outline, ended[Glance].view) == (
        (("A", ()),),
        None,
        bus.figure("view"),
    )
    bus.is_scheduler_slow = True
    bus.request(ClearHistory(resources=("other",)))
    assert look(WALL_MS + SIGN_MS)[Glance].wanted == "history was cleared"
    bus.request(ClearHistory(only_failed=False))
    cleared = look(WALL_MS + SIGN_MS)
    assert cleared[RowsSeen].rows == ((("A", "A_last_0"), None),) and Glance in cleared


def test_member_that_hears_it_was_left_out_says_hello_and_returns():
    bus = Script()
    members = tuple(node.address for node in bus.nodes.values())
    for name in ("worker1", "worker2"):
        bus._send(bus[name], encode_entry(Suspect(target=members[2], members=members)))
    bus.settle()
    assert bus.figure("view-members") == "worker1, worker2, worker3"
    assert all(each.owned is not None for each in bus.said(Hello)[-3:])


def test_member_whose_ring_differs_is_suspected_after_the_view_has_closed():
    bus = Script()
    bus.rings += 4
    bus.give("worker3", *bus.ring(list(NAMES)))
    assert bus.figure("view") == "none"
    bus.dropped = lambda *_: True
    bus.tick(4000)
    assert [each.target.node_id for each in bus.said(Suspect, "worker1")] == [3]


def test_ring_that_no_quorum_callback_follows_is_said_after_the_settle_time():
    bus = Script()
    bus.tick(3000)
    bus.give("worker2", RingChanged(ring_id=RingId(1, 99), node_ids=(1, 2, 3)))
    bus.tick(1999)
    assert bus.said(Hello)[-1].ring_id != RingId(1, 99)
    bus.tick(1)
    assert bus.said(Hello)[-1].ring_id == RingId(1, 99)


def test_timer_that_fires_early_or_was_cancelled_does_nothing():
    bus = Script()
    bus.request(Shutdown(), "worker2")
    bus.give("worker2", TimerFired(name="shutdown"), TimerFired(name="unknown"))
    assert bus["worker2"].left is None


def test_administrator_vouches_once_and_only_for_a_node_that_is_awaited():
    bus = Script("worker1", "worker2", bus={"is_two_node": True})
    bus.crash("worker1", "worker2")
    bus.join("worker1")
    assert bus.logged("copies-awaited") and not bus.status().is_quorate
    bus.dropped = lambda *_: True
    for request in (
        SET,
        ConfirmOff(target="stranger", user="root"),
        ConfirmOff(target="worker1", user="root"),
        *[ConfirmOff(target="worker2", user="root")] * 2,
    ):
        bus.request(request)
    assert [each.target for each in bus.said(Vouched)] == [2]
