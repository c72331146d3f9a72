"""The election of a PostgreSQL primary, what a standby needs, and which slots a node keeps."""

from dataclasses import replace
from itertools import combinations

import pytest

from paceline.model.postgresql.election import (
    Ballot,
    Election,
    elect,
    find_last_election,
    find_objection_to_first_start,
    keeps_guarantee,
    needs_other_voters,
    verify_voters,
)
from paceline.model.postgresql.guarantee import (
    Guarantee,
    Mode,
    Policy,
    alone,
    find_guarantee,
    parse_guarantees,
)
from paceline.model.postgresql.own_settings import parse_rules, parse_settings
from paceline.model.postgresql.report import (
    Phase,
    Report,
    Slot,
    Standby,
)
from paceline.model.postgresql.slots import (
    SlotChanges,
    find_left_behind,
    plan_on_primary,
    plan_on_standby,
    slot_of,
)
from paceline.model.postgresql.standby import Cure, Follower, find_obstacle
from paceline.model.postgresql.succession import Succession, find_reason_to_stay
from paceline.model.postgresql.votes import Vote, parse_vote
from paceline.model.postgresql.wal import Position, Server, parse_history

NODES = ("a", "b", "c")
FORK = ((1, 100),)
STRICT = Policy(nodes=NODES, mode=Mode.SYNCHRONOUS)
LIMITED = Policy(nodes=NODES, mode=Mode.ASYNCHRONOUS, lag_bytes_max=1000)
WITHIN = Guarantee(timeline=1, nodes=NODES, copies=3, is_exact=False)


def server(node: str, timeline: int, lsn: int, **more: object) -> Server:
    position = Position(timeline=timeline, lsn=lsn, ancestors=FORK if timeline > 1 else ())
    return replace(Server(node=node, system="1", position=position), **more)


def ballot(*servers: Server, policy: Policy = STRICT, **more: object) -> Ballot:
    """The first server is the candidate, and the last node was the primary."""
    timeline = max(each.position.timeline for each in servers)
    guarantee = WITHIN if policy is LIMITED else policy.synchronous(timeline)
    made = Ballot(
        candidate=servers[0].node,
        policy=policy,
        guarantee=guarantee,
        former=policy.nodes[-1],
        servers=servers,
    )
    return replace(made, **more)


def winner(*servers: Server, **more: object) -> str | None:
    best = elect(ballot(*servers, **more)).best
    return best and best.node


def stopped(node: str, lsn: int, **more: object) -> list[Report]:
    return [replace(Report(resource="db", node=node, timeline=1, lsn=lsn), **more)]


@pytest.mark.parametrize("count", range(2, 8))
def test_every_possible_election_finds_a_commit_wherever_it_was_acknowledged(count: int) -> None:
    policy = Policy(nodes=tuple(f"n{number}" for number in range(count)), mode=Mode.SYNCHRONOUS)
    elections = 0
    for holders in combinations(policy.nodes, policy.standbys_per_commit + 1):
        for size in range(1, count + 1):
            for voters in combinations(policy.nodes, size):
                servers = [server(node, 1, 2 if node in holders else 1) for node in voters]
                best = winner(*servers, policy=policy)
                assert best in holders or (best is None and size <= count // 2)
                elections += best is not None
    assert elections


def test_lone_standby_is_refused_and_the_missing_nodes_are_named() -> None:
    assert "may be only on b or c" in elect(ballot(server("a", 1, 50))).reason
    assert winner(server("a", 1, 50), is_forced=True) == "a"


def test_former_primary_with_more_wal_loses_to_a_later_timeline() -> None:
    assert winner(server("b", 2, 110), server("a", 1, 900)) == "b"
    refused = elect(ballot(server("a", 1, 900), server("b", 2, 110)))
    assert refused.best is None
    assert refused.reason == "b has later commits, and this node cannot follow it"


def test_node_that_was_promoted_by_hand_does_not_win_with_its_later_timeline() -> None:
    servers = (server("a", 1, 900), server("b", 2, 110))
    verdict = elect(ballot(*servers, guarantee=STRICT.synchronous(1)))
    assert "for which no election is recorded, and lacks commits of" in verdict.reason
    assert winner(*servers, guarantee=STRICT.synchronous(1), is_forced=True) == "a"


def test_lone_voter_is_elected_only_if_its_wal_is_part_of_the_last_primarys_history() -> None:
    pair = Policy(nodes=("a", "b"), mode=Mode.SYNCHRONOUS)
    last = {"policy": pair, "guarantee": pair.synchronous(2)}
    assert winner(server("a", 1, 100), ancestors=FORK, **last) == "a"
    assert winner(server("a", 1, 101), ancestors=FORK, **last) is None
    assert winner(server("a", 1, 101), ancestors=FORK, is_forced=True, **last) == "a"
    # An election of release 0.4.0 has no ancestors.
    assert winner(server("a", 1, 100), **last) is None
    assert winner(server("a", 2, 110), **last) == "a"
    # The winner has recorded its election, and then failed before it was promoted.
    assert winner(server("b", 1, 100), **last) == "b"


def counting(*servers: Server, timeline: int = 3, **more: object) -> set[str]:
    held = ballot(*servers, **more)
    verdict = elect(held)
    return verify_voters(held, verdict, verdict.best, timeline).nodes


def test_only_voters_whose_wal_the_winner_has_count_from_the_start() -> None:
    assert counting(server("a", 2, 150), server("b", 1, 100), server("c", 1, 101)) == {"a", "b"}
    replaying = server("c", 1, 10, has_replayed_all=False)
    voters = (server("a", 1, 50), server("b", 1, 40), replaying)
    assert counting(*voters, is_patient=False, reports=stopped("c", 10)) == {"a", "b"}


def test_demoted_primary_counts_at_once_if_it_returns_and_the_winner_has_its_wal() -> None:
    voters = (server("a", 1, 60), server("b", 1, 60))
    for lsn, phase, counts in (
        (50, Phase.RECOVERING, True),
        (70, Phase.RECOVERING, False),
        (50, Phase.STOPPED, False),
    ):
        reports = stopped("c", lsn, is_final=True, phase=phase)
        assert ("c" in counting(*voters, reports=reports)) is counts


def test_primary_that_resumes_counts_a_standby_of_its_timeline_that_has_not_voted() -> None:
    voters = (server("c", 1, 60), server("b", 1, 60))
    assert counting(*voters, timeline=1, reports=stopped("a", 10)) == set(NODES)


def test_winner_keeps_the_guarantee_although_a_node_is_unverified() -> None:
    held = ballot(server("a", 1, 50), server("b", 1, 50))
    assert keeps_guarantee(held, elect(held), 'ANY 1 ("a", "b", "unverified c")')


def test_election_records_where_the_winner_leaves_the_latest_timelines() -> None:
    end = Position(timeline=9, lsn=1 << 33, ancestors=tuple((x, 10 * x) for x in range(1, 8)))
    assert end.ancestors_of(9) == end.ancestors
    ancestors = end.ancestors_of(11)
    won = Election(node="a", timeline=11, system="7", time_s=1, reason="Why.", ancestors=ancestors)
    latest = ((5, 50), (6, 60), (7, 70), (9, 1 << 33))
    assert find_last_election({"a": str(won)}) == replace(won, ancestors=latest)


def test_candidate_wins_a_tie() -> None:
    assert winner(*(server(node, 1, 50) for node in "bac")) == "b"


@pytest.mark.parametrize("state", [{"is_primary": True}, {"has_replayed_all": False}])
def test_nobody_wins_beside_a_primary_or_a_node_that_still_replays(state: dict[str, bool]) -> None:
    assert winner(server("a", 1, 50), server("b", 1, 50), server("c", 1, 10, **state)) is None


def test_primary_that_has_shut_down_cleanly_votes_with_its_last_checkpoint() -> None:
    reports = stopped("c", 50, is_final=True)
    assert winner(server("a", 1, 60, has_replayed_all=False), reports=reports) == "a"
    assert winner(server("a", 1, 40), reports=reports) is None


@pytest.mark.safety("0.4.0")
def test_reachable_node_with_newer_data_is_never_passed_over() -> None:
    assert winner(server("a", 1, 40), policy=LIMITED) == "a"
    for reports in (stopped("c", 50), stopped("b", 50), stopped("c", 0, phase=Phase.RECOVERING)):
        assert winner(server("a", 1, 40), policy=LIMITED, reports=reports) is None
    slow_standby = stopped("b", 30, phase=Phase.RECOVERING)
    assert winner(server("a", 1, 40), policy=LIMITED, reports=slow_standby) == "a"


def test_candidate_that_may_have_missed_a_record_is_refused() -> None:
    assert winner(server("a", 1, 40), policy=LIMITED, is_informed=False) is None
    own = alone("a", 1)
    assert winner(server("a", 1, 40), policy=LIMITED, is_informed=False, guarantee=own) == "a"


@pytest.mark.parametrize("mode", [Mode.SYNCHRONOUS, Mode.ADAPTIVE])
def test_one_of_two_nodes_that_starts_alone_does_not_trust_a_record_that_waits(mode: Mode) -> None:
    pair = Policy(nodes=("a", "b"), mode=mode)
    assert winner(server("a", 1, 40), policy=pair) == "a"
    verdict = elect(ballot(server("a", 1, 40), policy=pair, is_informed=False))
    assert (verdict.best, verdict.reason) == (None, "b may have gone on while a was down")


@pytest.mark.parametrize("mode", Mode)
def test_all_nodes_must_vote_if_no_election_is_recorded(mode: Mode) -> None:
    assert find_guarantee({}, replace(LIMITED, mode=mode), "", 0).voters_needed == len(NODES)


def test_service_is_new_only_if_all_other_nodes_report_that_they_have_no_database() -> None:
    empty = Report(resource="db", node="b")
    assert find_objection_to_first_start("b", {"b": empty}) == ""
    assert "c does not answer" in find_objection_to_first_start("bc", {"b": empty})
    for report in (replace(empty, has_database=True), replace(empty, phase=Phase.RECOVERING)):
        assert "b has the database" in find_objection_to_first_start("b", {"b": report})


def test_service_of_the_previous_release_keeps_failing_over_without_records() -> None:
    unlimited = replace(LIMITED, lag_bytes_max=None)
    assert find_guarantee({}, unlimited, "c", 4).is_met_by({"a"})
    assert not find_guarantee({}, LIMITED, "c", 4).is_met_by({"a", "b"})
    strict = find_guarantee({}, STRICT, "c", 4)
    assert (strict.voters_needed, strict.standby_names) == (2, 'ANY 1 ("a", "b", "c")')


@pytest.mark.parametrize(
    ("standby", "cure"),
    [
        (server("a", 1, 100), None),
        (server("a", 2, 150), None),
        (server("a", 1, 101), Cure.REWIND),
        (server("a", 3, 90), Cure.REWIND),
        (server("a", 1, 59), Cure.COPY),
        (server("a", 1, 59, has_replayed_all=False), None),
    ],
)
def test_standby_is_rebuilt_only_if_it_diverged_or_its_wal_is_gone(
    standby: Server, cure: Cure | None
) -> None:
    obstacle = find_obstacle(Follower(server=standby), server("b", 2, 200, oldest_lsn=60), 0)
    assert (obstacle and obstacle.cure) == cure


def test_archive_gets_time_to_bring_the_wal_that_the_primary_has_removed() -> None:
    seen = Follower(server=server("a", 1, 59), has_restore_command=True)
    primary = server("b", 2, 200, oldest_lsn=60)
    assert find_obstacle(seen, primary, 5) is None
    assert find_obstacle(seen, primary, 40).cure is Cure.COPY


@pytest.mark.parametrize("standby", [server("a", 1, 500), server("a", 3, 500)])
def test_no_rewind_if_the_primary_has_removed_wal_from_after_the_fork(standby: Server) -> None:
    for oldest_lsn, cure in ((100, Cure.REWIND), (101, Cure.COPY)):
        primary = server("b", 2, 900, oldest_lsn=oldest_lsn)
        assert find_obstacle(Follower(server=standby), primary, 0).cure is cure


def test_primary_keeps_one_working_slot_for_each_standby() -> None:
    present = [
        Slot(name="paceline_b", is_lost=True),
        Slot(name="paceline_gone", restart_lsn=5),
        Slot(name="barman", restart_lsn=5),
    ]
    changes = plan_on_primary(present, [Standby(node="b"), Standby(node="c")])
    assert changes == SlotChanges(
        drop=("paceline_b", "paceline_gone"), create=("paceline_b", "paceline_c")
    )
    assert len({slot_of(node) for node in ("db-1", "db.1", "DB_1", "db_1")}) == 4
    assert len(slot_of("x" * 200)) == 63


def test_standby_mirrors_physical_slots_and_keeps_those_that_were_made_on_it() -> None:
    of_primary = [
        Slot(name="paceline_a", restart_lsn=90),
        Slot(name="barman", restart_lsn=90),
        Slot(name="debezium", restart_lsn=90, is_logical=True),
    ]
    present = [Slot(name=name, restart_lsn=10) for name in ("barman", "dropped", "local")]
    changes = plan_on_standby("a", present, of_primary, copied=["barman", "dropped"], lsn=80)
    assert changes == SlotChanges(drop=("dropped",), advance=(("barman", 80),))
    assert list(find_left_behind(of_primary, present)) == ["debezium"]


@pytest.mark.parametrize(
    "text", ['{"port":"1"}', '{"a b":"1"}', '{"a":"1\\nport=2"}', '{"a":1}', "[" * 9999, "x"]
)
def test_settings_that_could_escape_their_line_or_break_the_cluster_are_refused(text: str) -> None:
    with pytest.raises(ValueError, match=r"\w"):
        parse_settings(text)
    with pytest.raises(ValueError, match="one line"):
        parse_rules('["host all all all md5\\nlocal all all trust"]')


def test_history_file_is_read_without_comments_and_blank_lines() -> None:
    text = "1\t0/3000148\tno recovery target specified\n\n# note\n3\t1/A\tx\n"
    assert parse_history(text) == ((1, 0x3000148), (3, 0x10000000A))


def test_attributes_are_read_back_and_the_highest_timeline_is_the_last_election() -> None:
    last = Election(node="a", timeline=10, system="7", time_s=1, reason="Why. And how.")
    values = {"a": str(last), "b": str(replace(last, timeline=9, time_s=5)), "c": "damaged"}
    assert find_last_election(values) == last
    assert parse_guarantees({"a": str(WITHIN), "b": "damaged"}) == {"a": WITHIN}


def posted(node: str, lsn: int, **more: object) -> list[Vote]:
    return [Vote(server=server(node, 1, lsn, is_open=False), **more)]


def test_vote_is_read_as_it_was_written() -> None:
    closed = server("b", 2, 5 << 32, is_open=False, oldest_lsn=7)
    for vote in (Vote(server=closed), Vote(server=closed, calls={"a-1", "c-2"}, is_overdue=True)):
        assert parse_vote("b", str(vote)) == vote
    assert parse_vote("b", "calls= system=1 wal=x oldest=0 in-time") is None


def test_server_that_takes_no_connections_counts_only_if_the_winner_has_its_wal() -> None:
    assert winner(server("a", 1, 50), posted=posted("b", 50)) == "a"
    assert winner(server("a", 1, 50), posted=posted("b", 51), is_patient=False) is None
    assert winner(server("a", 1, 50), server("c", 1, 50), posted=posted("b", 51)) == "a"


def test_slow_standby_is_not_awaited_once_the_end_of_its_wal_is_known() -> None:
    servers = server("a", 1, 50), server("b", 1, 10, has_replayed_all=False)
    assert winner(*servers) is None
    assert winner(*servers, posted=posted("b", 50)) == "a"
    assert winner(*servers, posted=posted("b", 60)) == "b"


def test_newer_data_is_skipped_only_after_its_recovery_is_overdue() -> None:
    own = server("a", 1, 50)
    assert winner(own, policy=LIMITED, posted=posted("c", 60), is_patient=False) is None
    overdue = posted("c", 60, is_overdue=True)
    assert winner(own, policy=LIMITED, posted=overdue) == "a"
    assert winner(own, policy=LIMITED, posted=overdue, guarantee=alone("c", 1)) is None


@pytest.mark.parametrize(
    ("written", "is_exact", "expected"),
    [((1, 6000), False, "a"), ((1, 6001), False, None), ((1, 5000), True, None)],
)
def test_limit_on_lag_compares_positions(written, is_exact, expected) -> None:
    guarantee = replace(alone("c", 1), is_exact=is_exact)
    position = Position(timeline=written[0], lsn=written[1])
    own = server("a", 1, 5000)
    assert winner(own, policy=LIMITED, guarantee=guarantee, written=position) == expected


def test_position_of_an_earlier_primary_allows_no_promotion() -> None:
    guarantee, old = replace(alone("c", 2), is_exact=False), Position(timeline=1, lsn=100)
    assert winner(server("a", 2, 500), policy=LIMITED, guarantee=guarantee, written=old) is None


def test_forced_candidate_wins_although_its_replay_is_stuck() -> None:
    servers = server("a", 1, 50, has_replayed_all=False), server("b", 1, 90, oldest_lsn=80)
    assert winner(*servers, is_forced=True) is None
    assert winner(*servers, is_forced=True, is_patient=False) == "a"


def test_candidate_with_the_last_checkpoint_asks_only_nodes_of_unknown_state() -> None:
    reports = [*stopped("c", 50, is_final=True), *stopped("b", 20, phase=Phase.STANDBY)]
    complete = ballot(server("a", 1, 50), reports=reports)
    assert not needs_other_voters(complete, ["b", "c"])
    assert [each.node for each in elect(complete).voters] == ["a", "b"]
    assert needs_other_voters(ballot(server("a", 1, 49), reports=reports), ["b", "c"])
    rogue = [reports[0], replace(reports[1], phase=Phase.PRIMARY)]
    assert needs_other_voters(replace(complete, reports=rogue), ["b", "c"])


def test_barred_standby_votes_but_is_no_successor() -> None:
    standbys = [each for node in "ab" for each in stopped(node, 50, phase=Phase.STANDBY)]
    known = Succession(
        policy=STRICT, guarantee=STRICT.synchronous(1), written=None, standbys=standbys,
        barred={"a"}, is_vote_needed=False,
    )  # fmt: skip
    assert not find_reason_to_stay(known, needs_fencing=True)
    for worse in (replace(known, barred={"a", "b"}), replace(known, standbys=standbys[1:])):
        assert find_reason_to_stay(worse, needs_fencing=True) == "no standby could take over"
