"""A lost node's own watchdog fences it: stories on two and three nodes without a fence device."""

import pytest
from msgspec.structs import replace
from replica_bus import Bus, as_planned, no_plan
from replica_plans import cluster, keep_running
from replica_stories import configure, options

from paceline.model.identifiers import NodeName
from paceline.model.operation import Operation
from paceline.model.plan import Plan
from paceline.replica.events import Departure, WatchdogArmed
from paceline.replica.requests import FenceNode, Outcome, Shutdown

NAMES = ("worker1", "worker2", "worker3")
RESET_MS = 5000


def guarded(
    *names: str,
    watchdog_ms: int = RESET_MS,
    timeout: str = "10s",
    device_votes: int = 0,
    **more: object,
) -> Bus:
    """Start nodes with a watchdog each and no fence device; IP runs on the first."""
    bus = Bus(*names, scheduler=keep_running("IP", fences=True), **more)  # type: ignore[arg-type]
    bus.do_waits_last = True
    bus.device_votes = device_votes
    for name in names:
        bus[name].watchdog_ms = watchdog_ms
    bus.start(*names)
    bus.settle()
    properties = options(stonith_enabled="true", stonith_watchdog_timeout=timeout)
    bus.ask(names[0], configure(bus, names[0], properties=properties))
    bus.settle()
    bus.tick(3000)
    return bus


def never_stopping(operation: Operation) -> int | None:
    return None if operation.action.task == "stop" else as_planned(operation)


def never_stopping_what_runs(operation: Operation) -> int | None:
    return None if operation.action.task == "stop" else 0


def starts(bus: Bus, name: str) -> int:
    return bus[name].tasks().count("start IP")


def is_fed(bus: Bus, name: str) -> bool:
    until_ms = bus[name].fed_until_ms
    return until_ms is not None and until_ms >= bus.now_ms


def test_resource_starts_elsewhere_only_after_the_watchdog_had_its_time() -> None:
    bus = guarded(*NAMES)
    assert bus.replica("worker2").status().has_watchdog_fencing
    bus.crash("worker1")
    bus.settle()
    bus.tick(9900)
    assert starts(bus, "worker2") == 0
    bus.tick(200)
    assert starts(bus, "worker2") == 1
    record = bus.replica("worker2").status().fencing[-1]
    assert (record.target, record.state, record.device) == ("worker1", "done", "watchdog")


def test_node_that_is_cut_off_is_reset_before_the_others_count_it_as_off() -> None:
    bus = guarded(*NAMES, agent=never_stopping)
    assert is_fed(bus, "worker1")
    bus.regroup(["worker1"], ["worker2", "worker3"])
    bus.settle()
    cut_ms = bus.now_ms
    bus.tick(10_100)
    last_fed_ms = bus["worker1"].fed_until_ms
    assert last_fed_ms is not None and last_fed_ms + RESET_MS <= cut_ms + 10_000
    assert starts(bus, "worker2") == 1


def test_node_without_quorum_is_fed_on_when_all_has_stopped_there() -> None:
    bus = guarded(*NAMES)
    bus.scheduler = keep_running("IP", fences=True)
    bus.regroup(["worker1", "worker2"], ["worker3"])
    bus.settle()
    bus.tick(30_000)
    assert is_fed(bus, "worker3"), "nothing ever ran there"
    assert bus["worker3"].standing == 0, "the others may have counted it as off"


def test_node_that_comes_back_in_time_is_not_counted_as_off() -> None:
    bus = guarded(*NAMES, agent=never_stopping)
    bus.regroup(["worker1"], ["worker2", "worker3"])
    bus.settle()
    bus.tick(6000)
    bus.regroup(list(NAMES))
    bus.settle()
    bus.tick(30_000)
    assert starts(bus, "worker2") == starts(bus, "worker3") == 0
    assert is_fed(bus, "worker1")
    assert "came back" in bus.replica("worker2").status().fencing[-1].exit_reason


def test_wait_begins_anew_when_somebody_may_have_seen_the_node_meanwhile() -> None:
    bus = guarded(*NAMES)
    bus.crash("worker1")
    bus.settle()
    bus.tick(8000)
    bus.crash("worker3")
    bus.settle()
    bus.start("worker3")
    bus.settle()
    bus.tick(9000)
    assert starts(bus, "worker2") == 0
    bus.tick(2000)
    assert starts(bus, "worker2") == 1


def test_two_nodes_without_a_quorum_device_do_not_count_on_watchdogs() -> None:
    bus = guarded("worker1", "worker2", is_two_node=True)
    assert not bus.replica("worker2").status().has_watchdog_fencing
    bus.crash("worker1")
    bus.settle()
    bus.tick(60_000)
    assert starts(bus, "worker2") == 0


def test_two_nodes_with_a_quorum_device_count_on_watchdogs() -> None:
    bus = guarded("worker1", "worker2", votes=2, device_votes=1)
    bus.crash("worker1")
    bus.settle()
    bus.tick(10_650)  # The device's shortest heartbeat adds 750 ms to this short wait.
    assert starts(bus, "worker2") == 0
    bus.tick(200)
    assert starts(bus, "worker2") == 1


def test_nobody_counts_on_a_watchdog_that_failed() -> None:
    bus = guarded(*NAMES)
    bus.feed("worker1", WatchdogArmed(reset_ms=0, token_ms=0))
    bus.settle()
    bus.tick(1000)
    bus.crash("worker1")
    bus.settle()
    bus.tick(60_000)
    assert starts(bus, "worker2") == 0


def test_node_is_bound_from_the_start_when_an_earlier_daemon_may_have_promised() -> None:
    bus = guarded(*NAMES)
    bus.crash("worker1", why=Departure.PROCESS_DOWN)
    bus.settle()
    bus.regroup(["worker2", "worker3"])
    bus.agent = never_stopping_what_runs
    bus.nodes["worker1"].begin()
    bus.feed("worker1", bus.configured())
    bus.lose_engine("worker1")
    bus.settle()
    bus.tick(5000)
    assert bus["worker1"].fed_until_ms is None, "services may run there, and nothing is proved"


def test_node_without_a_watchdog_is_never_counted_as_off() -> None:
    bus = guarded(*NAMES)
    bus["worker1"].watchdog_ms = None
    bus.crash("worker1")
    bus.settle()
    bus.tick(11_000)
    before = starts(bus, "worker2")
    bus.start("worker1")
    bus.settle()
    bus.tick(3000)
    bus.crash("worker1")
    bus.settle()
    bus.tick(60_000)
    failed, waiting = bus.replica("worker2").status().fencing[-2:]
    reason = failed.exit_reason
    assert waiting.state == "pending", "it is tried again after a while, not at once"
    assert "no fence device can fence worker1, and its watchdog cannot be used instead" in reason
    assert starts(bus, "worker2") == before


def test_watchdog_does_not_count_when_the_option_is_less_than_twice_its_time() -> None:
    bus = guarded(*NAMES, timeout="9s")
    assert not bus.replica("worker1").status().has_watchdog_fencing
    (said,) = [note for note in bus["worker1"].notes if note.code == "watchdog"]
    assert "must be at least twice the watchdog's own timeout (5000 ms" in said.message
    bus.crash("worker2")
    bus.settle()
    bus.tick(60_000)
    assert bus.replica("worker1").status().fencing[-2].state == "failed"


def test_nobody_counts_on_a_watchdog_that_would_reset_all_when_one_is_lost() -> None:
    bus = guarded(*NAMES, watchdog_ms=1500)
    (said,) = [note for note in bus["worker1"].notes if note.code == "watchdog"]
    assert "too short, because Corosync can stall for 3.25s" in said.message


def test_node_that_is_there_is_not_fed_any_more_when_it_is_to_be_fenced() -> None:
    bus = guarded(*NAMES)
    asked = bus.ask("worker1", FenceNode(target=NodeName("worker3"), task="reboot", client="me"))
    bus.settle()
    bus.tick(5100)
    assert not is_fed(bus, "worker3")
    bus.crash("worker3")
    bus.settle()
    bus.tick(5000)
    assert bus["worker1"].replies[asked].outcome is Outcome.ACKNOWLEDGED


def test_watchdog_is_fed_without_quorum_when_nobody_counts_on_it() -> None:
    bus = guarded(*NAMES, timeout="0")
    bus.regroup(["worker1"], ["worker2", "worker3"])
    bus.settle()
    bus.tick(30_000)
    until_ms = bus["worker1"].fed_until_ms
    assert until_ms is not None and until_ms > bus.now_ms - 1000


def test_watchdog_does_not_count_when_a_quorum_device_can_outlast_it() -> None:
    bus = guarded("worker1", "worker2", timeout="0", device_votes=1)
    for name in bus.nodes:
        bus.feed(name, WatchdogArmed(reset_ms=RESET_MS, token_ms=1000, ring_ms=33_250))
    properties = options(stonith_enabled="true", stonith_watchdog_timeout="10s")
    bus.ask("worker1", configure(bus, "worker1", properties=properties))
    bus.settle()
    bus.tick(3000)
    assert any("sync_timeout" in note.message for note in bus["worker1"].notes)
    bus.dropped = lambda sender, receiver: True  # Corosync waits for the device's vote.
    bus.tick(20_000)
    assert is_fed(bus, "worker1")


def test_watchdog_does_not_count_for_a_node_that_left_a_resource_running() -> None:
    bus = guarded(*NAMES)
    bus.scheduler = lambda status, _: Plan(actions=(cluster(1, "do_shutdown", "worker1"),))
    bus.ask("worker1", Shutdown())
    bus.settle()
    bus.scheduler = no_plan
    bus.crash("worker1")
    asked = bus.ask("worker2", FenceNode(target="worker1", task="off", client="pcs"))
    bus.settle()
    bus.tick(30_000)
    assert bus["worker2"].replies[asked].outcome is Outcome.FAILED
    assert [each.resource for each in bus.replica("worker2").status().nodes[0].activations] == [
        "IP"
    ]


@pytest.mark.parametrize(("had_quorum", "wait_ms"), [(True, 16_000), (False, 28_000)])
@pytest.mark.safety("0.7.0")
def test_wait_covers_the_time_in_which_the_lost_node_may_count_the_devices_vote_too(
    had_quorum: bool, wait_ms: int
) -> None:
    bus = guarded("worker1", "worker2", device_votes=1)
    bus.feed("worker2", replace(bus.configured(), device_timeout_ms=10_000))
    bus.device_votes = int(had_quorum)
    bus.crash("worker1")
    bus.settle()
    if not had_quorum:
        bus.device_votes = 1
        bus.regroup(["worker2"])
        bus.settle()
    bus.tick(wait_ms - 100)
    assert starts(bus, "worker2") == 0
    bus.tick(200)
    assert starts(bus, "worker2") == 1


@pytest.mark.parametrize(("lasts_ms", "is_current"), [(2000, True), (3000, False)])
def test_empty_node_stays_up_to_date_only_until_it_is_fed_without_quorum(
    lasts_ms: int, is_current: bool
) -> None:
    bus = guarded(*NAMES)
    fed_until_ms = bus["worker3"].fed_until_ms
    bus.regroup(["worker1", "worker2"], ["worker3"])
    bus.settle()
    bus.tick(lasts_ms)
    assert bool(bus["worker3"].standing) is is_current
    assert (bus["worker3"].fed_until_ms == fed_until_ms) is is_current
