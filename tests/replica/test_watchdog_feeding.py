"""When a member feeds its own watchdog, what it promises the others, and what it logs."""

import pytest
from msgspec import structs
from replica_bus import SchedulerFailed
from replica_ledger import Ledger
from replica_plans import action, fence
from replica_script import NAMES, Script
from replica_stories import configure, options
from test_fence_device_stories import device, reply

from paceline.replica.events import Departure, WatchdogArmed
from paceline.replica.log.entries import Guarded, Ping, Pong
from paceline.replica.log.volatile_state import was_watchdog_free
from paceline.replica.member.fencing.watchdog import ONCE_MS
from paceline.replica.member.fencing.watchdog_fencing import excludes_others, why_not_counted
from paceline.replica.member.settings import read_settings
from paceline.replica.requests import ClearHistory, ConfirmOff, SetAttributes


class Guard(Script):
    """Nodes with a watchdog of five seconds each."""

    def __init__(self, *names, watchdog_ms=5000, timeout="10s", **properties):
        self.watchdog_ms = watchdog_ms
        super().__init__(*names, stonith_watchdog_timeout=timeout, **properties)
        self.tick(2000)

    def start(self, *names):
        for name in names:
            self[name].watchdog_ms = self.watchdog_ms
        super().start(*names)

    def fed_for_ms(self, name="worker1"):
        return self[name].fed_until_ms - self.now_ms


def test_bound_member_promises_once_and_is_fed_ten_times_within_its_timeout():
    bus = Guard()
    bus.lose("worker3")
    before = len(bus.said(Ping, "worker1"))
    bus.tick(5000)
    assert (
        len(bus.said(Ping, "worker1")) - before,
        bus.fed_for_ms(),
        len(bus.said(Guarded, "worker1")),
    ) == (10, 5000, 1)
    assert [
        bus.figure(key) for key in ("watchdog-ms", "watchdog-bound", "watchdogs-that-count")
    ] == ["5000", "yes", "worker1, worker2, worker3"]
    assert bus.logged("watchdog") == []


def test_member_promises_nothing_while_the_option_is_off():
    bus = Guard(timeout="0")
    assert (bus.said(Guarded), bus.logged("watchdog"), bus.status().has_watchdog_fencing) == (
        [],
        [],
        False,
    )
    assert bus.fed_for_ms() <= ONCE_MS


def test_binding_is_written_before_the_promise_is_sent():
    bus = Guard(timeout="0")
    node, was_free = bus["worker1"], []

    def look(*_):
        if isinstance(entry := bus.sent[-1][1], Guarded) and entry.node == "worker1":
            was_free.append(was_watchdog_free(node.volatile, entry.boot_id))

    assert was_watchdog_free(node.volatile, f"boot-worker1-{node.boot}")
    bus.dropped = look
    node.is_disk_slow = True
    bus.request(configure(bus, "worker1", properties=options(stonith_watchdog_timeout="10s")))
    bus.tick(1000)
    assert set(was_free) == {False}
    assert bus.figure("watchdogs-that-count") == "worker1, worker2, worker3"


def test_node_without_a_watchdog_feeds_none():
    bus = Guard(watchdog_ms=None)
    assert bus["worker1"].fed_until_ms is None


@pytest.mark.parametrize(
    ("names", "watchdog_ms", "why"),
    [
        (NAMES, 0, "does not report its timeout"),
        (NAMES, 5001, "at least twice"),
        (NAMES[:2], 5000, "two-node cluster"),
    ],
)
def test_watchdog_that_cannot_count_is_named_once_per_view_and_frees_a_restarted_daemon(
    names, watchdog_ms, why
):
    bus = Guard(*names, watchdog_ms=watchdog_ms, bus={"is_two_node": len(names) == 2})
    bus.lose("worker2", why=Departure.PROCESS_DOWN)
    bus.join("worker2")
    assert bus.figure("watchdog-bound", "worker2")
    bus.tick(2000)
    assert not bus.figure("watchdog-bound", "worker2") and not bus.status().has_watchdog_fencing
    assert [line.startswith("warning") and why in line for line in bus.logged("watchdog")] == [
        True,
        True,
    ]


def test_promise_stands_when_the_option_is_lowered_and_the_danger_is_logged():
    bus = Guard()
    bus.request(configure(bus, "worker1", properties=options(stonith_watchdog_timeout="9s")))
    bus.tick(2000)
    (line,) = bus.logged("watchdog")
    assert line.startswith("error: this node's watchdog is no longer safe") and bus.figure(
        "watchdog-bound"
    )
    assert not bus.status().has_watchdog_fencing and len(bus.said(Guarded, "worker1")) == 1
    bus.lose("worker3")
    bus.plan(fence(1, "worker3"))
    assert "less than twice" in bus.status().fencing[-1].exit_reason


def test_promise_that_is_under_way_is_not_repeated():
    bus = Guard()
    bus.dropped = lambda *_: isinstance(bus.sent[-1][1], Guarded)
    bus.give("worker1", WatchdogArmed(reset_ms=4000, token_ms=1000))
    bus.tick(2000)
    assert [each.reset_ms for each in bus.said(Guarded, "worker1")] == [5000, 4000]


@pytest.mark.parametrize(
    ("names", "is_answered", "is_fed"),
    [(NAMES, True, True), (NAMES, False, False), (NAMES[:1], False, True)],
)
def test_after_a_gap_in_the_proofs_only_another_members_answer_feeds(names, is_answered, is_fed):
    bus = Guard(*names)
    bus.dropped = lambda *_: isinstance(bus.sent[-1][1], Pong)
    bus.tick(3000)
    assert bus.fed_for_ms() == 5000, "its own entries prove enough while they come in time"
    bus.dropped = lambda *_: True
    bus.tick(1000)
    bus.dropped = lambda *_: isinstance(bus.sent[-1][1], Pong) and not is_answered
    bus.tick(500)
    assert (bus.fed_for_ms() == 5000) is is_fed


@pytest.mark.parametrize(
    ("policy", "task", "answer", "is_fed"),
    [
        ("stop", "stop", 0, True),
        ("ignore", "stop", 0, False),
        ("stop", "start", 0, False),
        ("stop", "monitor", None, False),
    ],
)
def test_member_without_quorum_is_fed_only_if_nothing_runs_or_can_start(
    policy, task, answer, is_fed
):
    bus = Guard(no_quorum_policy=policy)
    bus.answers[task] = answer
    bus.plan(action(1, task, "A", "worker1"))
    bus.split(["worker1"], ["worker2", "worker3"])
    bus.tick(5000)
    assert bus.logged("watchdog") == []
    bus.tick(1000)
    assert (bus.fed_for_ms() > 0, not bus["worker1"].standing, len(bus.logged("watchdog"))) == (
        is_fed,
        is_fed,
        int(not is_fed),
    )


@pytest.mark.parametrize(
    ("planned", "is_fed"),
    [
        (fence(1, "worker2"), False),
        (fence(1, "worker2", "on"), True),
        (fence(1, "worker3"), True),
        (action(1, "off", "A", "worker2"), True),
    ],
)
def test_only_the_member_that_is_to_be_switched_off_stops_feeding(planned, is_fed):
    bus = Guard()
    bus.plan(planned)
    bus.tick(6000)
    assert (bus.fed_for_ms("worker2") > 0, len(bus.logged("watchdog", "worker2"))) == (
        is_fed,
        int(not is_fed),
    )


def forget_a_start(bus):
    bus.plan(action(1, "start", "A", "worker2"))
    bus.request(ClearHistory(only_failed=False))


def break_the_scheduler(bus):
    def fail(*_):
        raise SchedulerFailed("out of memory")

    bus.scheduler = fail


@pytest.mark.parametrize(
    "before", [forget_a_start, break_the_scheduler, lambda bus: bus.plan(fence(1, "worker2"))]
)
def test_empty_history_is_not_enough_to_be_fed_without_quorum(before):
    bus = Guard()
    before(bus)
    bus.split(["worker1", "worker3"], ["worker2"])
    bus.tick(6000)
    assert (bus.rows("worker2"), bus.fed_for_ms("worker2") < 0) == ([], True)


def alone_with_the_device_vote(*, is_probing):
    bus = Guard(timeout="0")
    bus.device_votes, bus.quorum_votes = 2, 3
    bus.split(["worker1", "worker2", "worker3"])
    bus.request(configure(bus, "worker1", properties=options(stonith_watchdog_timeout="10s")))
    bus.tick(2000)
    bus.device_votes = 0
    bus.split(["worker1"])
    bus.tick(3000)
    bus.answers["monitor"] = None
    bus.plan(*[action(1, "monitor", "A", "worker1")] * is_probing)
    bus.device_votes = 2
    bus.split(["worker1"])
    return bus


@pytest.mark.parametrize("is_probing", [False, True])
def test_node_without_a_view_is_fed_and_offers_the_vote_if_it_is_idle(is_probing):
    bus = alone_with_the_device_vote(is_probing=is_probing)
    bus.tick(6000)
    assert (bus.figure("awaited-copies"), bus.fed_for_ms() < 0) == ("worker2, worker3", is_probing)
    bus.tick(5000)
    assert len(bus.logged("vote-offered")) == (not is_probing)


def test_vote_is_offered_less_often_but_at_least_every_ten_minutes():
    bus = alone_with_the_device_vote(is_probing=False)
    bus.tick(635_000)
    assert len(bus.logged("vote-offered")) == 6
    bus.tick(3 * 600_000)
    assert len(bus.logged("vote-offered")) == 9


def test_member_that_is_to_be_switched_off_gives_up_the_rest_of_its_time():
    bus = Guard()
    bus.plan(fence(1, "worker2"))
    assert bus.fed_for_ms("worker2") < 0


def test_fencing_by_watchdog_fails_when_the_node_is_still_there():
    bus = Guard()
    bus.plan(fence(1, "worker2"))
    assert bus.logged("watchdog-awaited") and not bus.replica("worker1").is_idle()
    bus.tick(10_000)
    assert (
        bus.status().fencing[-1].exit_reason
        == "worker2 is still a member: its watchdog did not reset it"
    )


@pytest.mark.parametrize("has_missed", [False, True])
def test_member_counts_as_reset_after_a_new_view_only_if_it_knew_of_its_fencing(has_missed):
    bus = Guard()
    bus.dropped = lambda _sender, receiver: has_missed and receiver == "worker2"
    bus.plan(fence(1, "worker2"))
    bus.dropped = lambda _sender, _receiver: False
    bus.split(NAMES)
    bus.tick(9000)
    assert (bus.fed_for_ms("worker2") > 0) == has_missed
    bus.split(["worker1", "worker3"], ["worker2"])
    bus.tick(1500)
    assert bus.status().fencing[-1].state == ("failed" if has_missed else "done")


@pytest.mark.parametrize(
    ("then", "state", "reason"),
    [
        (lambda bus: bus.join("worker3"), "done", ""),
        (
            lambda bus: bus.split(["worker1"], ["worker2"]),
            "failed",
            "quorum was lost during the wait for its watchdog",
        ),
        (lambda bus: bus.request(ConfirmOff(target="worker3", user="root")), "done", ""),
    ],
    ids=["booted", "quorum-lost", "confirmed"],
)
def test_wait_for_a_watchdog_ends_early(then, state, reason):
    bus = Guard()
    bus.lose("worker3")
    bus.plan(fence(1, "worker3"))
    then(bus)
    assert [(each.state, each.exit_reason) for each in bus.status().fencing] == [(state, reason)]


def behind_a_device():
    """Return a bus that fences the lost worker3 with a device that answers only when told to."""
    bus = Guard(resources=device(), bus={"fence_agent": lambda _: None})
    bus.lose("worker3")
    bus.plan(fence(1, "worker3"))
    return bus


def fail_until_none_is_left(bus):
    for index in range(100):
        if index == len(bus["worker1"].fences):
            return
        reply(bus, 1, index=index)


def test_watchdogs_time_runs_while_a_device_is_tried_but_a_command_is_awaited():
    bus = behind_a_device()
    bus.tick(11_000)
    assert bus.status().fencing[-1].state == "pending"
    fail_until_none_is_left(bus)
    assert [(each.state, each.device) for each in bus.status().fencing] == [("done", "watchdog")]


@pytest.mark.parametrize(("answer", "by"), [(0, "power"), (None, "watchdog")])
def test_watchdog_overtakes_a_silent_device_but_not_the_delay_of_one_that_answers(answer, by):
    """Only a device stops a virtual machine that is paused together with its watchdog."""
    bus = Guard(resources=device(pcmk_delay_base="12s"))
    bus.answer_question = lambda _: answer
    bus.lose("worker3")
    bus.plan(fence(1, "worker3"))
    bus.tick(13_000)
    assert [(each.state, each.device) for each in bus.status().fencing] == [("done", by)]


def test_time_beside_a_device_does_not_count_once_a_member_may_have_seen_the_node():
    bus = behind_a_device()
    bus.tick(8000)
    bus.lose("worker2")
    bus.join("worker2")
    bus.tick(3000)
    fail_until_none_is_left(bus)
    bus.tick(9900)
    assert bus.status().fencing[-1].state == "pending"
    bus.tick(200)
    assert bus.status().fencing[-1].state == "done"


def test_time_beside_a_device_does_not_count_across_a_loss_of_quorum():
    bus = Guard("worker1", "worker2", timeout="0", bus={"fence_agent": lambda _: None})
    bus.device_votes = 1
    bus.give("worker1", bus.configured())
    bus.split(["worker1", "worker2"])
    properties = options(stonith_watchdog_timeout="10s")
    bus.request(configure(bus, "worker1", resources=device(), properties=properties))
    bus.tick(2000)
    bus.lose("worker2")
    bus.plan(fence(1, "worker2"))
    for votes in (0, 1):
        bus.device_votes = votes
        bus.give("worker1", bus.quorum(is_quorate=bool(votes)))
        bus.tick(2000)
    bus.tick(7000)
    fail_until_none_is_left(bus)
    assert (bus.status().fencing[-1].state, len(bus.logged("watchdog-awaited"))) == ("pending", 2)


@pytest.mark.safety("0.7.0")
def test_watchdog_does_not_count_for_a_node_that_came_back_while_a_device_was_tried():
    """It has missed its fencing request, so it feeds its watchdog until it is lost again."""
    bus = Guard(resources=device(), bus={"fence_agent": lambda _: None})
    bus.split(["worker1", "worker2"], ["worker3"])
    bus.plan(fence(1, "worker3"))
    bus.split(NAMES)
    bus.request(SetAttributes(node="worker3", values=(("terminate", "true"),)))
    fail_until_none_is_left(bus)
    bus.tick(9000)
    assert bus.fed_for_ms("worker3") > 0
    bus.split(["worker1", "worker2"], ["worker3"])
    bus.tick(1500)
    assert bus.status().fencing[-1].state == "failed"


@pytest.mark.parametrize(("is_direct", "state"), [(True, "done"), (False, "pending")])
def test_wait_that_ends_between_two_views_counts_in_the_next_if_nobody_was_away(is_direct, state):
    bus = Guard()
    bus.lose("worker3")
    bus.plan(fence(1, "worker3"))
    bus.tick(9000)
    bus.dropped = lambda *_: True
    bus.split(["worker1", "worker2"])
    bus.tick(1000)
    bus.dropped = lambda *_: False
    assert bus.status().fencing[-1].state == "pending"
    if not is_direct:
        bus.crash("worker2")
        bus.start("worker2")
    bus.split(["worker1", "worker2"])
    assert bus.status().fencing[-1].state == state


def test_watchdog_neither_switches_a_node_on_nor_fences_its_own_executor():
    for bus, planned in (
        (Guard(), fence(1, "worker2", "on")),
        (Guard("worker1"), fence(1, "worker1")),
    ):
        bus.plan(planned)
        assert "another node requests" in bus.status().fencing[-1].exit_reason


def test_promise_of_an_earlier_daemon_does_not_count():
    ledger = Ledger()
    ledger.send(Guarded, "n2", node="n2", reset_ms=5000)

    def why_not(timeout_ms=10_000):
        return why_not_counted(
            ledger.state,
            ledger.log.view,
            structs.replace(read_settings(b""), watchdog_timeout_ms=timeout_ms),
            "n2",
        )

    assert (why_not(), why_not(0)) == ("", "stonith-watchdog-timeout is not set")
    ledger.view("n1")
    assert "another one may have quorum" in why_not()
    ledger.lives["n2"] = ("first", 2)
    ledger.view("n1", "n2")
    assert "has not reported" in why_not()


@pytest.mark.parametrize(
    ("said", "is_alone"),
    [
        ({}, True),
        ({"votes": ()}, True),
        ({"is_quorate": False}, False),
        ({"votes": ((1, 1), (2, 1), (3, 2))}, False),
        ({"votes": ((1, 1), (2, 1), (3, 2)), "device_votes": 1}, True),
        ({"votes": ((1, 1), (2, 1), (3, 3)), "device_votes": 1}, False),
    ],
)
def test_watchdogs_count_only_with_more_than_half_of_all_votes(said, is_alone):
    ledger = Ledger()
    ledger.view("n1", "n2", n1=said | {"is_current": True}, is_opened=False)
    assert excludes_others(ledger.log.view) is is_alone


def test_restarted_daemon_that_may_not_feed_warns_of_the_reset():
    bus = Guard()
    bus.lose("worker1", why=Departure.PROCESS_DOWN)
    bus.crash("worker2", "worker3")
    bus.is_scheduler_slow = True
    bus.join("worker1")
    bus.tick(3000)
    assert any("will reset this node" in line for line in bus.logged("watchdog"))
