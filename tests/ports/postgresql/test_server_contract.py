"""The behaviour of PostgreSQL that elections rely on. Real and simulated servers must both have it.

The safety argument is in `paceline.model.postgresql.election` and `verified`.
"""

from dataclasses import replace

import pytest
from tests.ports.postgresql.nodes import WAIT_S, Commit, Node, diverge, start_streaming

from paceline.model.postgresql.slots import SlotChanges
from paceline.model.postgresql.verified import Verified
from paceline.ports.postgresql.server import UnansweredError
from paceline.ports.postgresql.storage import BACKUP_LABEL, STANDBY_SIGNAL, Wiring

_REAL = [pytest.mark.lab, pytest.mark.large]
on_both = pytest.mark.parametrize(
    "make_node", ["model", pytest.param("real", marks=_REAL)], indirect=True
)
on_both_in_ci = pytest.mark.parametrize(
    "make_node", ["model", pytest.param("real", marks=[*_REAL, pytest.mark.smoke])], indirect=True
)
ANY_ONE = 'ANY 1 ("one", "two", "three")'


def counting_only(*nodes: Node) -> str:
    return Verified(timeline=1, nodes=frozenset(each.name for each in nodes)).restrict(ANY_ONE)


def keeps_waiting(primary: Node, commit: Commit) -> bool:
    primary.clock.sleep(0.3)
    return not commit.is_acknowledged()


def receive_without_replay(primary: Node, standby: Node) -> Commit:
    """Return an acknowledged commit that the standby has not replayed. The primary is killed."""
    start_streaming(primary, standby, standby_names=ANY_ONE)
    standby.wait_for_commit(primary.commit())
    standby.pause_replay()
    commit = primary.commit()
    primary.wait_until(commit.is_acknowledged, "the acknowledgement")
    primary.instance.kill()
    standby.wait_until(lambda: not standby.instance.is_streaming(), "the end of the stream")
    return commit


# ---- commits ----


@on_both_in_ci
def test_commit_waits_until_its_standby_is_verified(one: Node, two: Node) -> None:
    start_streaming(one, two, standby_names=counting_only(one))
    commit = one.commit()
    one.wait_for_confirmation(two)
    assert keeps_waiting(one, commit)
    one.set_standby_names(counting_only(one, two))
    one.queries.switch_wal()
    one.wait_until(commit.is_acknowledged, "the acknowledgement")


@on_both
def test_commit_waits_for_as_many_standbys_as_named(one: Node, two: Node, three: Node) -> None:
    start_streaming(one, two, standby_names='ANY 2 ("one", "two", "three")')
    commit = one.commit()
    one.wait_for_confirmation(two)
    assert keeps_waiting(one, commit)
    three.start_standby(one)
    one.wait_until(commit.is_acknowledged, "the acknowledgement")


@on_both
def test_waiting_commit_is_acknowledged_once_no_standby_is_named(one: Node) -> None:
    one.start_primary(ANY_ONE)
    commit = one.commit()
    assert keeps_waiting(one, commit)
    one.set_standby_names("")
    one.wait_until(commit.is_acknowledged, "the acknowledgement")


@on_both
def test_names_of_a_standby_apply_from_its_promotion_on(one: Node) -> None:
    one.start_standby()
    one.set_standby_names(ANY_ONE)
    one.promote()
    assert keeps_waiting(one, one.commit())


@on_both
def test_session_keeps_its_setting_after_a_reset_and_a_promotion(one: Node, two: Node) -> None:
    start_streaming(one, two)
    commits = [two.open_session()]
    for is_lowered in (True, False):
        one.alter_role(is_lowered=is_lowered)
        two.wait_for_commit(one.commit())
        assert bool(two.queries.observe().activity.overrides) == is_lowered
        commits.append(two.open_session())
    sessions = set(two.queries.observe().activity.sessions)
    two.set_standby_names(ANY_ONE)
    two.promote()
    assert len(sessions.intersection(two.queries.observe().activity.sessions)) == 3
    assert [commit() for commit in commits] == [False, True, False]


@on_both
def test_confirmation_of_a_diverged_standby_counts_until_a_restart(one: Node, two: Node) -> None:
    diverge(one, two)
    two.set_standby_names(ANY_ONE)
    believed = two.commit()
    assert keeps_waiting(two, believed)
    one.start_standby(two)
    two.wait_until(believed.is_acknowledged, "the false confirmation")
    assert believed.number not in one.numbers()
    one.instance.kill()
    two.wait_until(two.commit().is_acknowledged, "an acknowledgement without any standby")
    two.instance.shut_down(WAIT_S)
    two.start_primary(ANY_ONE)
    assert keeps_waiting(two, two.commit())


@on_both
def test_diverged_standby_confirms_nothing_while_unverified(one: Node, two: Node) -> None:
    diverge(one, two)
    two.set_standby_names(counting_only(two))
    commit = two.commit()
    one.start_standby(two)
    one.clock.sleep(3)
    assert not commit.is_acknowledged()
    one.instance.kill()
    two.wait_until(lambda: not two.find_sender(one), "the end of the sender")
    two.set_standby_names(ANY_ONE)
    assert keeps_waiting(two, two.commit())


# ---- timelines ----


@on_both
def test_two_promotions_take_the_same_timeline_unless_it_is_skipped(
    one: Node, two: Node, three: Node
) -> None:
    for node in (one, two, three):
        node.start_standby()
    fork = three.vote_by_sql().lsn
    three.files.skip_timelines([2, 3])
    assert [node.promote().position.timeline for node in (one, two, three)] == [2, 2, 4]
    assert three.state().position.ancestors == three.files.ancestors(4) == ((1, fork),)
    assert three.files.newest_timeline() == 4
    assert not three.files.has(STANDBY_SIGNAL)


@on_both
def test_standby_follows_across_skipped_timelines(one: Node, two: Node) -> None:
    one.start_standby()
    one.files.skip_timelines([2])
    promoted = one.promote().position
    two.start_standby(one)
    two.wait_for_commit(one.commit())
    one.instance.kill()
    two.disconnect()
    end = two.vote_by_sql()
    assert (end.timeline, end.ancestors) == (3, promoted.ancestors)
    two.instance.kill()
    assert two.wal.find_state().position == end
    two.start_standby()
    assert two.vote_by_sql() == end


@on_both
def test_diverged_standby_stays_on_its_timeline_and_can_restart(one: Node, two: Node) -> None:
    lost = diverge(one, two)
    one.start_standby(two)
    one.wait_until(lambda: one.files.newest_timeline() == 2, "the history file")
    one.instance.shut_down(WAIT_S)
    one.start_standby()
    own, primary = one.vote_by_sql(), two.state().position
    assert own == one.vote_by_files()
    assert (own.timeline, primary.timeline) == (1, 2)
    assert not primary.contains(own)
    assert lost.number in one.numbers() - two.numbers()


# ---- received and replayed WAL ----


@on_both
def test_standby_votes_by_sql_only_after_replay(one: Node, two: Node) -> None:
    commit = receive_without_replay(one, two)
    seen, read = two.queries.observe(), two.wal.find_state()
    assert seen.is_paused
    assert commit.number not in two.numbers()
    assert not seen.server.has_replayed_all
    assert seen.server.position.lsn < seen.lsn == read.position.lsn
    two.queries.resume_replay()
    assert two.vote_by_sql() == read.position
    assert commit.number in two.numbers()


@on_both
def test_files_show_that_replay_is_segments_behind(one: Node, two: Node) -> None:
    start_streaming(one, two)
    two.pause_replay()
    for _ in range(3):
        one.queries.switch_wal()
    confirmed = one.wait_for_confirmation(two)
    read = two.wal.find_state()
    assert read.position.lsn >= confirmed
    assert not read.has_replayed_all


@on_both_in_ci
def test_promotion_replays_all_received_wal(one: Node, two: Node) -> None:
    commit = receive_without_replay(one, two)
    end = two.wal.find_state().position
    assert two.promote().position.ancestors == ((1, end.lsn),)
    assert commit.number in two.numbers()


@on_both
def test_received_wal_survives_a_crash_of_the_standby(one: Node, two: Node) -> None:
    commit = receive_without_replay(one, two)
    received = two.queries.observe().lsn
    two.instance.kill()
    assert two.instance.control().reached.lsn < received == two.wal.find_state().position.lsn
    two.start_standby()
    assert two.vote_by_sql().lsn == received
    assert commit.number in two.numbers()


@on_both
def test_standby_sends_wal_that_it_has_not_replayed(one: Node, two: Node, three: Node) -> None:
    commit = receive_without_replay(one, two)
    three.start_standby(two)
    three.wait_for_commit(commit)
    assert commit.number not in two.numbers()


@on_both
def test_files_show_unreplayed_wal_on_a_new_timeline(one: Node, two: Node) -> None:
    one.start_standby()
    one.promote()
    two.start_standby(one)
    two.wait_for_commit(one.commit())
    two.pause_replay()
    one.commit()
    confirmed = one.wait_for_confirmation(two)
    end = two.wal.find_state().position
    assert end.timeline == 2
    assert end.lsn >= confirmed > two.state().position.lsn


@on_both_in_ci
def test_files_say_the_same_as_sql(one: Node, two: Node) -> None:
    start_streaming(one, two)
    two.wait_for_commit(one.commit())
    assert one.wal.find_state().is_primary
    assert two.wal.find_state().is_streaming
    two.disconnect()
    assert two.vote_by_files() == two.vote_by_sql()
    (asked,), errors = one.queries.ask(["two", "three"])
    assert list(errors) == ["three"]
    two.instance.kill()
    assert two.wal.find_state() == replace(asked, is_open=False, has_replayed_all=False)


# ---- shutdowns and crashes ----


@on_both_in_ci
def test_clean_shutdown_sends_all_wal(one: Node, two: Node) -> None:
    start_streaming(one, two)
    one.commit()
    before = one.state().position
    assert not one.instance.control().is_shut_down
    one.instance.shut_down(WAIT_S, is_returning=True)
    control, end = one.instance.control(), two.vote_by_sql()
    assert (control.is_shut_down, control.is_clean) == (True, True)
    assert before.lsn < control.reached.lsn <= end.lsn
    assert end == one.wal.find_state().position


@on_both
def test_only_a_primary_shuts_down_clean_and_keeps_its_timeline(one: Node) -> None:
    one.start_primary()
    one.instance.shut_down(WAIT_S)
    assert one.instance.control().is_clean
    one.start_primary()
    assert one.state().position.timeline == 1
    one.instance.shut_down(WAIT_S)
    one.start_standby()
    assert not one.instance.control().is_clean
    one.instance.shut_down(WAIT_S)
    control = one.instance.control()
    assert (control.is_shut_down, control.is_clean) == (True, False)


@on_both
def test_former_primary_follows_after_a_switchover(one: Node, two: Node) -> None:
    start_streaming(one, two)
    one.instance.shut_down(WAIT_S)
    two.promote()
    one.start_standby(two)
    one.wait_for_commit(two.commit())


@on_both
def test_crashed_primary_returns_as_a_standby_with_all_commits(one: Node) -> None:
    one.start_primary()
    commit = one.commit()
    one.instance.kill()
    control, end = one.instance.control(), one.wal.find_state().position
    assert not one.instance.has_processes()
    assert (control.is_shut_down, control.is_clean) == (False, False)
    assert control.reached.lsn < end.lsn
    one.start_standby()
    assert one.vote_by_sql() == end
    assert commit.number in one.numbers()


# ---- servers that take no connections ----


def close_by_overflow(primary: Node, standby: Node) -> None:
    primary.overflow_snapshot()
    primary.queries.checkpoint(WAIT_S)
    standby.wait_for_commit(primary.commit())
    standby.queries.checkpoint(WAIT_S)
    standby.instance.kill()
    standby.start_standby(primary, may_stay_closed=True)


@on_both
def test_standby_closed_by_an_overflow_confirms_commits(one: Node, two: Node) -> None:
    start_streaming(one, two, standby_names=ANY_ONE)
    close_by_overflow(one, two)
    commit = one.commit()
    one.wait_until(commit.is_acknowledged, "the acknowledgement")
    confirmed = one.wait_for_confirmation(two)
    assert two.find_state() is None
    assert two.instance.responds()
    assert two.wal.find_state().is_streaming
    assert two.vote_by_files().lsn >= confirmed


@on_both_in_ci
def test_servers_closed_by_an_overflow_open_after_a_promotion(one: Node, two: Node) -> None:
    start_streaming(one, two)
    close_by_overflow(one, two)
    two.instance.kill()
    commit = one.commit()
    one.instance.kill()
    one.start_standby(may_stay_closed=True)
    two.start_standby(one, may_stay_closed=True)
    end = one.vote_by_files()
    assert two.vote_by_files() < end, "a closed server sends no WAL"
    assert one.queries.ask(["one", "two"])[0] == []
    assert one.promote().position.ancestors == ((1, end.lsn),)
    one.queries.checkpoint(WAIT_S)
    assert two.state().position.timeline == 2
    assert commit.number in two.numbers()


@on_both
def test_servers_closed_by_a_catalog_lock_open_after_a_promotion(
    one: Node, two: Node, three: Node
) -> None:
    start_streaming(one, two, three)
    commit = one.commit()
    one.lock_catalog()
    for node in (two, three):
        node.wait_until(lambda node=node: node.find_state() is None, "the lock")
    assert two.instance.responds()
    assert two.instance.has_blocked_sessions()
    assert two.wal.find_state().is_streaming
    assert one.wal.find_state().is_primary
    three.disconnect()
    one.instance.kill()
    two.disconnect()
    end = two.vote_by_files()
    assert two.find_state() is None
    assert two.promote().position.ancestors == ((1, end.lsn),)
    two.queries.checkpoint(WAIT_S)
    three.follow(two)
    assert three.state().position.timeline == 2
    assert commit.number in three.numbers()


# ---- copies of the primary ----


@on_both
@pytest.mark.parametrize("method", ["rewind", "clone"])
def test_copy_drops_diverged_commits_and_votes_only_when_consistent(
    one: Node, two: Node, method: str
) -> None:
    lost, kept = diverge(one, two), two.commit()
    two.queries.checkpoint(WAIT_S)
    two.files.write("note", "from two")
    if method == "rewind":
        one.copier.rewind(two.state(), print)
    else:
        assert one.copier.clone(two.state(), "", print)
    assert one.copier.is_unfinished() == (method == "rewind")
    assert one.files.has(BACKUP_LABEL)
    assert one.files.read("note") == "from two"
    assert one.wal.find_state() is None
    one.start_standby(two)
    assert one.numbers() & {lost.number, kept.number} == {kept.number}
    assert one.vote_by_files().timeline == 2


@on_both
def test_rewind_leaves_a_node_alone_that_has_not_diverged(one: Node, two: Node) -> None:
    two.start_standby()
    two.promote()
    two.queries.checkpoint(WAIT_S)
    one.copier.rewind(two.state(), print)
    assert not one.files.has(BACKUP_LABEL)
    one.copier.finish_rewind()
    assert not one.copier.is_unfinished()


# ---- WAL senders ----


@on_both
def test_ending_a_frozen_sender_lets_commits_go_on(one: Node, two: Node) -> None:
    start_streaming(one, two, standby_names=ANY_ONE)
    one.freeze_sender(two)
    commit = one.commit()
    assert keeps_waiting(one, commit)
    assert one.queries.end_stopped_sender("two")
    one.wait_until(commit.is_acknowledged, "the acknowledgement")
    one.wait_until(lambda: len(one.queries.observe().senders) == 1, "the end of the old sender")
    assert not one.queries.end_stopped_sender("two")


@on_both
def test_standby_streams_only_once_its_slot_exists(one: Node, two: Node) -> None:
    one.start_primary()
    commit = one.commit()
    two.start_standby()
    two.files.configure(Wiring(standby_names="", source=one.address, slot="for_two"))
    two.instance.reload()
    two.clock.sleep(1)
    assert commit.number not in two.numbers()
    one.queries.change_slots(SlotChanges(create=("for_two",)))
    two.wait_for_commit(commit)
    assert [(x.name, x.is_active) for x in one.queries.observe().slots] == [("for_two", True)]
    with pytest.raises(UnansweredError, match="active"):
        one.queries.change_slots(SlotChanges(drop=("for_two",)))


@on_both
def test_standby_that_reconnects_to_an_idle_server_is_streaming(one: Node, two: Node) -> None:
    one.start_standby()  # Unlike a primary, it never writes WAL by itself.
    two.start_standby()
    assert not two.instance.is_streaming()
    two.follow(one)
    two.wait_until(lambda: two.state().is_streaming and two.instance.is_streaming(), "the stream")


# ---- progress ----


@on_both
def test_blocked_standby_confirms_commits_but_follows_no_new_primary(
    one: Node, two: Node, three: Node
) -> None:
    start_streaming(one, two, three)
    assert not three.instance.is_replay_blocked()
    three.block_replay(one)
    three.wait_until(three.instance.is_replay_blocked, "the conflict")
    two.wait_for_commit(one.commit())
    confirmed = one.wait_for_confirmation(three)
    one.instance.kill()
    assert not three.state().has_replayed_all
    assert three.wal.find_state().position.lsn >= confirmed
    two.promote()
    three.follow(two)
    two.clock.sleep(1)
    assert two.find_sender(three) is None
    three.instance.end_standby_transactions()
    three.wait_for_commit(two.commit())


@on_both
def test_paused_standby_follows_a_new_primary_only_after_a_restart(
    one: Node, two: Node, three: Node
) -> None:
    start_streaming(one, two, three)
    three.pause_replay()
    two.wait_for_commit(one.commit())
    one.instance.kill()
    two.promote()
    three.follow(two)
    three.wait_until(lambda: three.wal.find_state().has_replayed_all, "a seeming end of replay")
    two.clock.sleep(1)
    assert two.find_sender(three) is None
    three.instance.shut_down(WAIT_S)
    three.start_standby(two)
    three.wait_for_commit(two.commit())


@on_both
def test_promotion_waits_for_a_query(one: Node, two: Node) -> None:
    start_streaming(one, two)
    two.block_replay(one)
    two.wait_until(two.instance.is_replay_blocked, "the conflict")
    one.instance.kill()
    two.instance.promote()
    two.clock.sleep(1)
    assert two.instance.is_in_recovery()
    two.instance.end_standby_transactions()
    two.wait_until(lambda: not two.instance.is_in_recovery(), "the promotion")


@on_both
def test_server_that_cannot_fork_shows_and_releases_waiting_commits(one: Node) -> None:
    one.start_primary(ANY_ONE)
    assert not one.instance.waiting_commits()
    commit = one.commit()
    one.fail_forks()
    assert one.find_state() is None
    assert not one.instance.responds()
    assert len(one.instance.waiting_commits()) == 1
    one.instance.end_standby_transactions()
    one.files.configure(Wiring(standby_names=""))
    one.instance.reload()
    one.wait_until(commit.is_acknowledged, "the acknowledgement")
    assert not one.instance.waiting_commits()


@on_both
def test_detour_leads_only_to_a_primary(one: Node, two: Node) -> None:
    one.start_standby()
    two.start_standby()
    two.files.configure(Wiring(standby_names="", source=one.address, is_detour=True))
    two.instance.reload()
    two.clock.sleep(1)
    assert not two.state().is_streaming
    one.promote()
    two.wait_for_commit(one.commit())
