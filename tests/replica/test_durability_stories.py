"""Nothing acknowledged is lost: epochs, bases, merges, restarts, damaged disks."""

from collections.abc import Callable
from pathlib import Path

import msgspec
import pytest
from replica_bus import Bus, Node, Scheduler, no_plan
from replica_plans import OneResource
from replica_stories import configure, options, started

from paceline.adapters.storage.cib_mirror import find_superseded, keep_superseded
from paceline.daemon.stored_attributes import with_stored
from paceline.model.identifiers import NodeName, RequestId
from paceline.replica.events import Departure, JournalWritten, NodesConfigured
from paceline.replica.identity import CibCopy
from paceline.replica.member.requests.pending_requests import DISKS_WAIT_MS, REQUEST_WAIT_MS
from paceline.replica.member.storage.journal import CHECKPOINT_RECORDS, RETRY_MS
from paceline.replica.requests import Configure, ConfirmOff, Outcome, Shutdown


def three_nodes(scheduler: Scheduler = no_plan) -> Bus:
    bus = Bus("worker1", "worker2", "worker3", scheduler=scheduler)
    return started(bus, "worker1", "worker2", "worker3")


def ask(bus: Bus, name: str, value: str, *, forced: bool = False) -> RequestId:
    return bus.ask(
        name,
        configure(
            bus, name, properties=options(stonith_enabled="false", word=value), forced=forced
        ),
    )


def test_majority_takes_over_the_change_when_a_member_missed_it() -> None:
    bus = three_nodes()
    bus.regroup(["worker1"], ["worker2", "worker3"])
    bus.settle()
    asked = ask(bus, "worker2", "majority")
    refused = ask(bus, "worker1", "minority")
    bus.settle()
    assert bus["worker2"].replies[asked].outcome is Outcome.ACKNOWLEDGED
    assert bus["worker1"].replies[refused].code == "no-quorum"
    bus.regroup(["worker1", "worker2", "worker3"])
    bus.settle()
    assert b"majority" in bus.replica("worker1").configuration
    assert len({bus.replica(name)._state.digest() for name in bus.nodes}) == 1


def test_nodes_whose_disks_may_lack_a_change_are_named() -> None:
    bus = three_nodes()
    assert bus.replica("worker2").status().behind == ()
    bus.crash("worker1", why=Departure.PROCESS_DOWN)
    bus.settle()
    ask(bus, "worker2", "without worker1")
    bus.settle()
    assert bus.replica("worker2").status().behind == ("worker1",)
    bus.start("worker1")
    bus.settle()
    bus.ask("worker3", Shutdown())
    bus.settle()
    assert bus.replica("worker2").status().behind == (), "one that leaves is no matter"


def test_who_is_alone_lacks_nothing_of_what_the_lost_could_have_acknowledged() -> None:
    bus = Bus("worker1", "worker2", is_two_node=True)
    started(bus, "worker1", "worker2")
    bus.crash("worker2")
    bus.settle()
    assert bus.replica("worker1").status().behind == ("worker2",)
    bus = three_nodes()
    bus.crash("worker2", "worker3")
    bus.settle()
    assert bus.replica("worker1").status().behind == (), "without quorum nobody can tell"


def test_change_without_quorum_is_marked_and_loses_to_the_quorate_side() -> None:
    bus = three_nodes()
    bus.regroup(["worker1"], ["worker2", "worker3"])
    bus.settle()
    asked = ask(bus, "worker1", "emergency", forced=True)
    bus.settle()
    assert bus["worker1"].replies[asked].outcome is Outcome.NOT_YET_SAFE
    assert b"emergency" in bus.replica("worker1").configuration
    bus.regroup(["worker1", "worker2", "worker3"])
    bus.settle()
    assert b"emergency" not in bus.replica("worker1").configuration
    assert "copy-superseded" in bus["worker1"].codes()


def test_change_is_not_yet_safe_when_the_other_of_two_is_lost() -> None:
    bus = Bus("worker1", "worker2", is_two_node=True)
    started(bus, "worker1", "worker2")
    bus.crash("worker2")
    bus.settle()
    asked = ask(bus, "worker1", "alone")
    bus.settle()
    answer = bus["worker1"].replies[asked]
    assert answer.outcome is Outcome.NOT_YET_SAFE
    assert "worker2" in answer.detail


def test_both_halves_of_two_nodes_change_and_the_loser_is_kept_when_they_merge() -> None:
    bus = Bus("worker1", "worker2", is_two_node=True)
    started(bus, "worker1", "worker2")
    bus.regroup(["worker1"], ["worker2"])
    bus.settle()
    one, two = ask(bus, "worker1", "left"), ask(bus, "worker2", "right")
    bus.settle()
    outcomes = {bus["worker1"].replies[one].outcome, bus["worker2"].replies[two].outcome}
    assert outcomes == {Outcome.NOT_YET_SAFE}
    bus.regroup(["worker1", "worker2"])
    bus.settle()
    first, second = bus.replica("worker1"), bus.replica("worker2")
    assert first.configuration == second.configuration
    codes = bus["worker1"].codes() + bus["worker2"].codes()
    assert codes.count("copy-superseded") == 1
    loser = bus["worker2"] if bus["worker2"].kept else bus["worker1"]
    (kept,) = loser.kept
    assert kept.configuration not in (first.configuration, second.configuration)
    assert b"left" in kept.configuration or b"right" in kept.configuration
    shown = bus.replica(loser.name).internals()["superseded-copies"]
    assert kept.version in shown and "replaces this node's" in shown


@pytest.mark.parametrize(
    ("attribute", "copies"),
    [
        ("master-db", 0),
        ("rack", 1),
        ("db-may-rejoin", 1),
        ("paceline-synced", 1),
        ("pgsql-data-status", 1),
    ],
)
def test_copy_is_not_set_aside_if_only_the_postgresql_agent_wrote(
    attribute: str, copies: int, tmp_path: Path
) -> None:
    bus = started(Bus("worker1", "worker2", is_two_node=True), "worker1", "worker2")
    bus.regroup(["worker1"], ["worker2"])
    bus.settle()
    for name in bus.nodes:
        values = {"db-guarantee": "timeline=1", attribute: "DISCONNECT"}
        stored = with_stored(bus.replica(name).configuration, name, values)
        bus.ask(name, msgspec.structs.replace(configure(bus, name), configuration=stored))
    bus.settle()
    bus.regroup(["worker1", "worker2"])
    bus.settle()
    (lost,) = (each for name in bus.nodes for each in bus[name].kept)
    keep_superseded(tmp_path, lost.configuration, lost.version, lost.winner)
    assert len(find_superseded(tmp_path, since_ms=0)) == copies


@pytest.mark.parametrize("is_two_node", [False, True])
def test_status_says_whether_another_partition_can_have_quorum(*, is_two_node: bool) -> None:
    bus = started(Bus("worker1", "worker2", is_two_node=is_two_node), "worker1", "worker2")
    assert bus.replica("worker1").status().is_quorum_exclusive != is_two_node


def test_acknowledged_change_survives_when_all_nodes_lose_power() -> None:
    bus = three_nodes()
    bus.crash("worker3")
    bus.settle()
    asked = ask(bus, "worker1", "kept")
    bus.settle()
    assert bus["worker1"].replies[asked].outcome is Outcome.ACKNOWLEDGED
    bus.crash("worker1", "worker2")
    bus.settle()
    bus.rings = 0
    bus.start("worker2", "worker3")
    bus.settle()
    assert b"kept" in bus.replica("worker3").configuration
    assert bus.replica("worker3").status().is_quorate


def alter_the_end(node: Node) -> None:
    node.is_damaged = True


def alter_all(node: Node) -> None:
    node.checkpoint, node.records, node.is_damaged = None, (), True


def change_the_disk(node: Node) -> None:
    node.checkpoint, node.records = None, ()


def boot_without_worker1(bus: Bus, spoil: Callable[[Node], None]) -> None:
    """Worker1 and worker2 acknowledged what worker3 missed; all lose power, worker2 more."""
    bus.crash("worker3")
    bus.settle()
    asked = ask(bus, "worker1", "newer")
    bus.settle()
    assert bus["worker1"].replies[asked].outcome is Outcome.ACKNOWLEDGED
    bus.crash("worker1", "worker2")
    bus.settle()
    spoil(bus["worker2"])
    bus.start("worker2", "worker3")
    bus.settle()


@pytest.mark.parametrize("spoil", [alter_the_end, alter_all, change_the_disk])
def test_majority_waits_for_the_third_when_one_copy_may_lack_what_it_confirmed(
    spoil: Callable[[Node], None],
) -> None:
    bus = three_nodes()
    boot_without_worker1(bus, spoil)
    assert bus.replica("worker3").status().awaited == ("worker1",)
    bus.start("worker1")
    bus.settle()
    assert b"newer" in bus.replica("worker2").configuration


def test_node_that_was_removed_from_the_cluster_is_not_waited_for() -> None:
    bus = three_nodes()
    boot_without_worker1(bus, alter_all)
    assert bus.replica("worker3").status().awaited == ("worker1",)
    del bus.nodes["worker1"]
    for name in bus.nodes:
        bus.feed(name, bus.configured())
        bus.feed(name, bus.quorum(is_quorate=True))
    bus.settle()
    assert bus.replica("worker3").status().is_quorate


def test_third_is_waited_for_when_corosync_has_no_list_of_nodes(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """With multicast there may be none: nobody can say then that a node was removed."""
    nobody = NodesConfigured(cluster_name="demo_cluster", nodes=())
    monkeypatch.setattr(Bus, "configured", lambda *_observer: nobody)
    bus = three_nodes()
    boot_without_worker1(bus, alter_all)
    assert len(bus.replica("worker3").status().awaited) == 1


def test_old_copy_waits_for_all_when_its_last_partner_has_lost_its_disk():
    """worker3 last saw only worker1, which then went on with worker2."""
    bus = three_nodes()
    bus.regroup(["worker1", "worker3"], ["worker2"])
    bus.settle()
    bus.regroup(["worker1", "worker2"], ["worker3"])
    bus.settle()
    asked = ask(bus, "worker1", "newer")
    bus.settle()
    assert bus["worker1"].replies[asked].outcome is Outcome.ACKNOWLEDGED
    bus.crash("worker1", "worker2")
    bus.settle()
    alter_all(bus["worker1"])
    bus.start("worker1")
    bus.settle()
    assert bus.replica("worker3").status().awaited == ("worker2",)


def test_old_copy_that_was_never_off_does_not_go_on_with_an_empty_disk() -> None:
    """The two others were a majority without it: nobody had to count it as gone."""
    bus = three_nodes()
    bus.regroup(["worker1", "worker2"], ["worker3"])
    bus.settle()
    asked = ask(bus, "worker1", "newer")
    bus.settle()
    assert bus["worker1"].replies[asked].outcome is Outcome.ACKNOWLEDGED
    bus.crash("worker1", "worker2")
    bus.settle()
    alter_all(bus["worker2"])
    bus.start("worker2")
    bus.settle()
    assert bus.replica("worker3").status().awaited == ("worker1",)
    bus.start("worker1")
    bus.settle()
    assert b"newer" in bus.replica("worker3").configuration


@pytest.mark.parametrize(("spoil", "is_newer"), [(alter_the_end, True), (alter_all, False)])
def test_what_is_proved_counts_when_a_person_vouches_that_the_third_is_gone(
    spoil: Callable[[Node], None], is_newer: bool
) -> None:
    bus = three_nodes()
    boot_without_worker1(bus, spoil)
    bus.ask("worker3", ConfirmOff(target=NodeName("worker1"), user="root"))
    bus.settle()
    assert (b"newer" in bus.replica("worker3").configuration) is is_newer
    assert b"stonith-enabled" in bus.replica("worker2").configuration
    assert "copy-damaged" in bus["worker3"].codes()


def lose_journals(bus: Bus) -> None:
    """Every node loses its power and its journal; cib.xml is what was written there last."""
    bus.crash(*bus.nodes)
    bus.settle()
    for node in bus.nodes.values():
        node.checkpoint, node.records, node.is_damaged = None, (), True
        newest = node.cibs[-1]
        node.cib = CibCopy(configuration=newest.configuration, version=newest.version)


def test_newest_cib_is_taken_and_it_is_said_when_all_journals_are_lost() -> None:
    bus = three_nodes()
    bus.regroup(["worker1"], ["worker2", "worker3"])
    bus.settle()
    ask(bus, "worker2", "newest")
    bus.settle()
    assert b"newest" not in bus["worker1"].cibs[-1].configuration
    lose_journals(bus)
    bus.start("worker1", "worker2", "worker3")
    bus.settle()
    assert all(b"newest" in bus.replica(name).configuration for name in bus.nodes)
    assert all("cib-taken" in node.codes() for node in bus.nodes.values())
    asked = ask(bus, "worker1", "later")
    bus.settle()
    assert bus["worker1"].replies[asked].outcome is Outcome.ACKNOWLEDGED
    for node in bus.nodes.values():
        node.is_damaged, node.cib = False, None
    bus.crash(*bus.nodes)
    bus.start("worker1", "worker2")
    bus.settle()
    assert b"later" in bus.replica("worker2").configuration, "the journals are whole again"


def test_cib_of_a_lost_journal_yields_to_a_journal_that_is_there() -> None:
    bus = three_nodes()
    bus.crash("worker3")
    bus.settle()
    ask(bus, "worker1", "newer")
    bus.settle()
    lose = bus["worker3"]
    lose.checkpoint, lose.records, lose.is_damaged = None, (), True
    lose.cib = CibCopy(configuration=lose.cibs[-1].configuration, version=lose.cibs[-1].version)
    bus.start("worker3")
    bus.settle()
    assert all(b"newer" in bus.replica(name).configuration for name in bus.nodes)


def test_file_without_a_version_of_ours_is_not_taken_for_a_journal() -> None:
    bus = three_nodes()
    lose_journals(bus)
    for node in bus.nodes.values():
        node.cib = CibCopy(configuration=b"<cib/>", version="0.0")
    bus.start("worker1", "worker2", "worker3")
    bus.settle()
    assert all("cib-taken" not in node.codes() for node in bus.nodes.values())


def test_request_asked_again_gets_the_same_answer() -> None:
    bus = three_nodes()
    asked = ask(bus, "worker1", "once")
    bus.settle()
    version = bus.replica("worker1").version
    first = bus["worker1"].replies.pop(asked)
    change = Configure(
        based_on="nonsense", configuration=b"<cib/>", origin=configure(bus, "worker1").origin
    )
    bus.ask("worker1", change, request_id=asked)
    bus.ask("worker2", change, request_id=asked)
    bus.settle()
    assert bus["worker1"].replies[asked] == first
    assert bus["worker2"].replies[asked].outcome is Outcome.ACKNOWLEDGED
    assert bus.replica("worker1").version == version


def test_change_waits_for_the_majority_of_disks_even_over_a_new_view() -> None:
    bus = three_nodes()
    for name in ("worker2", "worker3"):
        bus[name].is_disk_slow = True
    asked = ask(bus, "worker1", "slow")
    bus.settle()
    assert asked not in bus["worker1"].replies
    bus.crash("worker3")
    bus.settle()
    assert asked not in bus["worker1"].replies
    bus.feed("worker2", JournalWritten(sequence=bus["worker2"].written[-1]))  # The promise.
    bus.settle()
    assert asked not in bus["worker1"].replies
    bus.feed("worker2", JournalWritten(sequence=bus["worker2"].written[-1]))
    bus.settle()
    assert bus["worker1"].replies[asked].outcome is Outcome.ACKNOWLEDGED


def two_nodes(scheduler: Scheduler = no_plan) -> Bus:
    bus = Bus("worker1", "worker2", is_two_node=True, scheduler=scheduler)
    return started(bus, "worker1", "worker2")


def test_change_is_accepted_and_named_not_yet_safe_when_a_disk_is_full() -> None:
    bus = two_nodes()
    bus["worker1"].is_disk_full = True
    asked = ask(bus, "worker1", "full")
    bus.settle()
    assert asked not in bus["worker1"].replies
    bus.tick(DISKS_WAIT_MS)
    answer = bus["worker1"].replies[asked]
    assert (answer.outcome, answer.detail) == (Outcome.NOT_YET_SAFE, "the disk of worker1")


def test_other_node_goes_on_with_changes_when_a_disk_is_full() -> None:
    bus = two_nodes()
    bus["worker1"].is_disk_full = True
    for value in ("one", "two"):
        asked = ask(bus, "worker2", value)
        bus.settle()
        bus.tick(DISKS_WAIT_MS)
        assert bus["worker2"].replies[asked].outcome is Outcome.NOT_YET_SAFE
        assert value.encode() in bus.replica("worker1").configuration


def test_change_is_acknowledged_when_asked_again_after_the_disk_has_room() -> None:
    bus = two_nodes()
    bus["worker1"].is_disk_full = True
    asked = ask(bus, "worker2", "kept")
    change = configure(bus, "worker2")
    bus.settle()
    bus.tick(DISKS_WAIT_MS)
    assert bus["worker2"].replies.pop(asked).outcome is Outcome.NOT_YET_SAFE
    bus["worker1"].is_disk_full = False
    bus.tick(2 * RETRY_MS)
    bus.ask("worker2", change, request_id=asked)
    bus.settle()
    assert bus["worker2"].replies[asked].outcome is Outcome.ACKNOWLEDGED
    bus.crash("worker1", "worker2")
    bus.start("worker1")
    bus.settle()
    assert b"kept" in bus.replica("worker1").configuration


def test_full_disk_of_one_of_three_is_not_waited_for() -> None:
    bus = three_nodes()
    bus["worker1"].is_disk_full = True
    asked = ask(bus, "worker1", "majority")
    bus.settle()
    assert bus["worker1"].replies[asked].outcome is Outcome.ACKNOWLEDGED


def test_version_stays_when_only_the_view_changes() -> None:
    bus = three_nodes()
    version = bus.replica("worker1").version
    bus.crash("worker3")
    bus.settle()
    assert bus.replica("worker1").version == version


def test_entry_delivered_on_one_side_only_is_taken_back_when_the_other_side_is_the_base() -> None:
    bus = three_nodes()
    bus.dropped = lambda sender, receiver: sender == "worker1" and receiver != "worker1"
    asked = ask(bus, "worker1", "onesided")
    bus.settle()
    assert b"onesided" in bus.replica("worker1").configuration
    assert asked not in bus["worker1"].replies
    bus.dropped = lambda sender, receiver: False
    bus.regroup(["worker1"], ["worker2", "worker3"])
    bus.settle()
    bus.regroup(["worker1", "worker2", "worker3"])
    bus.settle()
    assert b"onesided" not in bus.replica("worker1").configuration
    outcome = bus["worker1"].replies[asked].outcome
    assert outcome in (Outcome.REFUSED, Outcome.NOT_YET_SAFE)


def test_side_that_fenced_the_other_wins_when_two_nodes_merge() -> None:
    bus = Bus("worker1", "worker2", is_two_node=True)
    started(bus, "worker1", "worker2")
    bus.regroup(["worker1"], ["worker2"])
    bus.settle()
    for value in ("one", "two", "three"):
        ask(bus, "worker2", value)
        bus.settle()
    bus.ask("worker1", ConfirmOff(target=NodeName("worker2"), user="root"))
    bus.settle()
    asked = ask(bus, "worker1", "winner")
    bus.settle()
    assert bus["worker1"].replies[asked].outcome is Outcome.ACKNOWLEDGED
    bus.regroup(["worker1", "worker2"])
    bus.settle()
    assert b"winner" in bus.replica("worker2").configuration


def test_majority_wins_over_who_saw_a_node_leave_when_quorum_is_a_majority() -> None:
    bus = three_nodes(OneResource("web", fences=False))
    bus.regroup(["worker1", "worker2"], ["worker3"])
    bus.settle()
    bus.ask("worker2", Shutdown())
    bus.settle()
    assert bus["worker2"].left is not None and bus["worker2"].left.is_clean
    bus.crash("worker2", why=Departure.LEFT)
    bus.settle()
    bus.start("worker2")
    bus.regroup(["worker1"], ["worker2", "worker3"])
    bus.settle()
    asked = ask(bus, "worker2", "majority")
    bus.settle()
    assert bus["worker2"].replies[asked].outcome is Outcome.ACKNOWLEDGED
    bus.regroup(["worker1", "worker2", "worker3"])
    bus.settle()
    assert b"majority" in bus.replica("worker1").configuration


def test_acknowledged_change_wins_over_epochs_that_one_member_counted_alone() -> None:
    bus = three_nodes()
    bus.dropped = lambda sender, receiver: sender == "worker1" and receiver != "worker1"
    for _ in range(3):
        bus.regroup(["worker1", "worker2", "worker3"])
        bus.settle()
    bus.dropped = lambda sender, receiver: False
    bus.regroup(["worker1"], ["worker2", "worker3"])
    bus.settle()
    asked = ask(bus, "worker2", "majority")
    bus.settle()
    assert bus["worker2"].replies[asked].outcome is Outcome.ACKNOWLEDGED
    bus.regroup(["worker1", "worker2", "worker3"])
    bus.settle()
    assert b"majority" in bus.replica("worker1").configuration


def old_and_new() -> tuple[Bus, RequestId]:
    """worker2 crashed and was confirmed off; worker1 acknowledged a change alone; worker2 boots."""
    bus = two_nodes()
    bus.crash("worker2")
    bus.settle()
    bus.ask("worker1", ConfirmOff(target=NodeName("worker2"), user="root"))
    asked = ask(bus, "worker1", "newer")
    bus.settle()
    assert bus["worker1"].replies[asked].outcome is Outcome.ACKNOWLEDGED
    return bus, asked


def boot_apart(bus: Bus, name: str) -> None:
    """Boot a node whose Corosync has met the others', and whose daemon has not."""
    bus.start(name)
    bus.regroup(*[[each] for group in bus.groups for each in group])
    bus.settle()


def test_freshly_booted_node_of_two_waits_for_the_copy_that_may_be_newer() -> None:
    bus, _ = old_and_new()
    boot_apart(bus, "worker2")
    assert not bus.replica("worker2").status().is_quorate
    assert bus.replica("worker2").status().awaited == ("worker1",)
    assert "copies-awaited" in bus["worker2"].codes()
    bus.regroup(["worker1", "worker2"])
    bus.settle()
    assert b"newer" in bus.replica("worker2").configuration
    assert bus.replica("worker2").status().is_quorate


def test_waiting_node_goes_on_when_a_person_vouches_for_the_other() -> None:
    bus, _ = old_and_new()
    boot_apart(bus, "worker2")
    bus.crash("worker1")
    asked = bus.ask("worker2", ConfirmOff(target=NodeName("worker1"), user="root"))
    bus.settle()
    assert bus["worker2"].replies[asked].outcome is Outcome.ACKNOWLEDGED
    assert bus.replica("worker2").status().is_quorate
    assert bus.replica("worker2").era() == 0
    again = ask(bus, "worker2", "older")
    bus.settle()
    assert bus.replica("worker2").era() == 1
    assert bus["worker2"].replies[again].outcome is Outcome.ACKNOWLEDGED


@pytest.mark.parametrize("is_changed", [True, False])
@pytest.mark.parametrize("is_rebooted", [False, True])
@pytest.mark.safety("0.2.0")
def test_change_after_a_vouching_wins_over_the_absent_copy(is_changed, is_rebooted) -> None:
    bus, _ = old_and_new()
    for _ in range(5):  # worker1 opens more views than worker2 will.
        bus.crash("worker1")
        bus.start("worker1")
        bus.settle()
        bus.ask("worker1", ConfirmOff(target=NodeName("worker2"), user="root"))
        bus.settle()
    boot_apart(bus, "worker2")
    bus.crash("worker1")
    bus.ask("worker2", ConfirmOff(target=NodeName("worker1"), user="root"))
    bus.settle()
    if is_rebooted:
        bus.crash("worker2")
        bus.start("worker2")
        bus.settle()
        bus.ask("worker2", ConfirmOff(target=NodeName("worker1"), user="root"))
        bus.settle()
    if is_changed:
        asked = ask(bus, "worker2", "vouched")
        bus.settle()
        assert bus["worker2"].replies[asked].outcome is Outcome.ACKNOWLEDGED
    bus.start("worker1")
    bus.regroup(["worker1", "worker2"])
    bus.settle()
    for name in bus.nodes:
        assert (b"vouched" if is_changed else b"newer") in bus.replica(name).configuration
    assert any("superseded" in code for code in bus["worker1"].codes()) == is_changed


def test_absent_copy_with_more_changes_does_not_lose_to_more_views():
    bus, _ = old_and_new()
    boot_apart(bus, "worker2")
    bus.crash("worker1")
    for _ in range(5):
        bus.ask("worker2", ConfirmOff(target=NodeName("worker1"), user="root"))
        bus.settle()
        bus.crash("worker2")
        bus.start("worker2")
        bus.settle()
    bus.start("worker1")
    bus.regroup(["worker1", "worker2"])
    bus.settle()
    for name in bus.nodes:
        assert b"newer" in bus.replica(name).configuration
        assert not any("superseded" in code for code in bus[name].codes())


def test_node_whose_disk_says_that_the_other_is_off_goes_on_alone_after_a_boot() -> None:
    bus, _ = old_and_new()
    bus.crash("worker1")
    bus.settle()
    bus.start("worker1")
    bus.settle()
    assert bus.replica("worker1").status().is_quorate


def test_daemon_that_starts_again_in_the_same_boot_goes_on_alone() -> None:
    bus = two_nodes()
    bus.regroup(["worker1"], ["worker2"])
    bus.settle()
    bus.crash("worker1", why=Departure.PROCESS_DOWN)
    boot_apart(bus, "worker1")
    assert bus.replica("worker1").status().is_quorate


def test_daemon_that_finds_an_older_copy_than_its_boot_had_waits_for_the_other() -> None:
    """Somebody put an old file in its place: that took part in no view of this boot."""
    bus = two_nodes()
    node = bus["worker1"]
    older = node.checkpoint, node.records
    for groups in ([["worker1"], ["worker2"]], [["worker1", "worker2"]]):
        bus.regroup(*groups)
        bus.settle()
    bus.crash("worker1", why=Departure.PROCESS_DOWN)
    node.checkpoint, node.records = older
    boot_apart(bus, "worker1")
    assert bus.replica("worker1").status().awaited == ("worker2",)
    assert "journal-damaged" in node.codes()


def test_daemon_that_said_goodbye_waits_for_the_other_when_it_starts_again() -> None:
    bus = two_nodes(OneResource("web", fences=False))
    bus.ask("worker2", Shutdown())
    bus.settle()
    assert bus["worker2"].left is not None and bus["worker2"].left.is_clean
    bus.crash("worker2", why=Departure.PROCESS_DOWN)
    boot_apart(bus, "worker2")
    assert bus.replica("worker2").status().awaited == ("worker1",)


def test_copy_that_never_was_in_a_cluster_does_not_go_on_alone() -> None:
    bus = Bus("worker1", "worker2", is_two_node=True)
    bus.start("worker1")
    bus.settle()
    assert bus.replica("worker1").status().awaited == ("worker2",)


def test_view_that_no_disk_has_promised_counts_changes_as_not_safe() -> None:
    bus = three_nodes()
    for name in ("worker1", "worker2", "worker3"):
        bus[name].is_disk_slow = True
    bus.regroup(["worker1", "worker2"], ["worker3"])
    asked = ask(bus, "worker1", "early")
    bus.settle()
    assert "+1 forced" in bus.replica("worker2").internals()["epoch"]
    assert asked not in bus["worker1"].replies
    for _ in range(2):  # The promise, then the epoch with what was changed before it.
        for name in ("worker1", "worker2"):
            bus.feed(name, JournalWritten(sequence=bus[name].written[-1]))
        bus.settle()
    assert bus["worker1"].replies[asked].outcome is Outcome.ACKNOWLEDGED
    assert "forced" not in bus.replica("worker2").internals()["epoch"]


def test_request_asked_again_is_not_refused_by_half_of_two_nodes_who_cannot_know_of_it() -> None:
    bus = two_nodes()
    bus.regroup(["worker1"], ["worker2"])
    bus.settle()
    change = configure(bus, "worker1", properties=options(word="apart"))
    ask(bus, "worker2", "other")
    bus.settle()
    again = msgspec.structs.replace(change, is_repeated=True)
    asked = bus.ask("worker2", again)
    bus.settle()
    assert bus["worker2"].replies[asked].outcome is Outcome.UNKNOWN
    fresh = bus.ask("worker2", change)
    bus.settle()
    assert bus["worker2"].replies[fresh].code == "version-moved"


def test_request_asked_again_is_not_refused_for_want_of_a_view() -> None:
    bus, _ = old_and_new()
    boot_apart(bus, "worker2")
    change = configure(bus, "worker2", properties=options(word="apart"))
    fresh = bus.ask("worker2", change)
    elsewhere = bus.ask("worker2", msgspec.structs.replace(change, is_repeated=True))
    here = bus.ask("worker2", change)
    bus.ask("worker2", msgspec.structs.replace(change, is_repeated=True), request_id=here)
    bus.settle()
    bus.tick(REQUEST_WAIT_MS)
    replies = bus["worker2"].replies
    assert replies[fresh].code == "no-view"
    assert replies[elsewhere].outcome is Outcome.UNKNOWN
    assert replies[here].outcome is Outcome.UNKNOWN


def test_old_copy_and_a_new_node_do_not_outvote_the_one_who_acknowledged_alone() -> None:
    bus, _ = old_and_new()
    bus.nodes["worker3"] = Node("worker3", 3)
    bus.quorum_votes, bus.is_two_node = 2, False
    bus.crash("worker1")
    bus.settle()
    bus.start("worker2", "worker3")
    bus.settle()
    assert bus.replica("worker3").status().awaited == ("worker1",)
    bus.start("worker1")
    bus.settle()
    assert b"newer" in bus.replica("worker3").configuration
    bus.crash("worker1", "worker2", "worker3")
    bus.settle()
    bus.start("worker2", "worker3")
    bus.settle()
    assert bus.replica("worker3").status().is_quorate, "now the new node counts"


def test_change_does_not_wait_for_a_node_that_was_removed_after_it_left() -> None:
    """Corosync's membership does not change again when the node list does."""
    bus = three_nodes()
    bus.crash("worker3")
    bus.settle()
    del bus.nodes["worker3"]
    for name in bus.nodes:
        bus.feed(name, bus.configured())
        bus.feed(name, bus.quorum(is_quorate=True))
    bus.settle()
    bus["worker1"].is_disk_full = True
    asked = ask(bus, "worker2", "full")
    bus.settle()
    bus.tick(DISKS_WAIT_MS)
    assert bus["worker2"].replies[asked].detail == "the disk of worker1"


def restart_daemon(bus: Bus, name: str) -> None:
    bus.crash(name, why=Departure.PROCESS_DOWN)
    bus.start(name)
    bus.settle()


def test_journal_stays_short_although_each_daemon_writes_only_a_few_records() -> None:
    bus = started(Bus("worker1"), "worker1")
    for _ in range(CHECKPOINT_RECORDS):
        restart_daemon(bus, "worker1")
        assert len(bus["worker1"].records) <= CHECKPOINT_RECORDS


@pytest.mark.safety("0.7.0")
def test_change_acknowledged_after_an_undecodable_record_survives_the_next_restart() -> None:
    bus = started(Bus("worker1"), "worker1")
    bus["worker1"].records += (b"not a record",)
    restart_daemon(bus, "worker1")
    assert "journal-damaged" in bus["worker1"].codes()
    asked = ask(bus, "worker1", "after the damage")
    bus.settle()
    assert bus["worker1"].replies[asked].outcome is Outcome.ACKNOWLEDGED
    restart_daemon(bus, "worker1")
    assert b"after the damage" in bus.replica("worker1").configuration
