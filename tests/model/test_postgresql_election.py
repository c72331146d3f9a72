"""The election of a PostgreSQL primary, and when a standby must be rebuilt."""

from dataclasses import replace
from itertools import combinations

import pytest

from paceline.model.postgresql import (
    Election,
    Position,
    Server,
    Standby,
    elect,
    find_last_election,
    find_obstacle,
    format_standbys,
    parse_history,
    parse_standbys,
    standbys_per_commit,
    voters_needed,
)

NODES = ("a", "b", "c")
FORK = ((1, 100),)


def server(node: str, timeline: int, lsn: int, **more: object) -> Server:
    position = Position(timeline=timeline, lsn=lsn, ancestors=FORK if timeline > 1 else ())
    return replace(Server(node=node, system="1", position=position), **more)


@pytest.mark.parametrize("count", range(2, 8))
def test_every_possible_election_finds_a_commit_wherever_it_was_acknowledged(count: int) -> None:
    nodes = [f"n{number}" for number in range(count)]
    needed, elections = voters_needed(count, is_synchronous=True), 0
    for holders in combinations(nodes, standbys_per_commit(count) + 1):
        for size in range(1, count + 1):
            for voters in combinations(nodes, size):
                servers = [server(node, 1, 2 if node in holders else 1) for node in voters]
                best = elect(voters[0], nodes, servers, needed=needed).best
                assert best is None or best.node in holders
                assert best is not None or size <= count // 2
                elections += best is not None
    assert elections


def test_lone_standby_is_refused_and_the_missing_nodes_are_named() -> None:
    verdict = elect("a", NODES, [server("a", 1, 50)], needed=2)
    assert verdict.best is None
    assert "may be only on b or c" in verdict.reason


def test_former_primary_with_more_wal_loses_to_a_later_timeline() -> None:
    verdict = elect("a", NODES, [server("a", 1, 900), server("b", 2, 110)], needed=2)
    assert verdict.best is not None
    assert verdict.best.node == "b"


def test_candidate_wins_a_tie() -> None:
    verdict = elect("b", NODES, [server(node, 1, 50) for node in NODES], needed=2)
    assert verdict.best is not None
    assert verdict.best.node == "b"


@pytest.mark.parametrize("state", [{"is_primary": True}, {"has_replayed_all": False}])
def test_nobody_wins_beside_a_primary_or_a_node_that_still_replays(state: dict[str, bool]) -> None:
    servers = [server("a", 1, 50), server("b", 1, 50), server("c", 1, 10, **state)]
    assert elect("a", NODES, servers, needed=2).best is None


def test_a_required_node_must_answer() -> None:
    servers = [server("a", 1, 50), server("b", 1, 50)]
    assert elect("a", NODES, servers, needed=1, required=["c"]).best is None


@pytest.mark.parametrize(
    ("standby", "can_rewind"),
    [
        (server("a", 1, 100), None),
        (server("a", 2, 150), None),
        (server("a", 1, 101), True),
        (server("a", 3, 90), True),
        (server("a", 1, 59), False),
        (server("a", 1, 59, has_replayed_all=False), None),
    ],
)
def test_standby_is_rebuilt_only_if_it_diverged_or_its_wal_is_gone(
    standby: Server, can_rewind: bool | None
) -> None:
    obstacle = find_obstacle(standby, server("b", 2, 200, oldest_lsn=60))
    assert (obstacle and obstacle.can_rewind) == can_rewind


@pytest.mark.parametrize("standby", [server("a", 1, 500), server("a", 3, 500)])
def test_no_rewind_if_the_primary_has_removed_wal_from_after_the_fork(standby: Server) -> None:
    for oldest_lsn, can_rewind in ((100, True), (101, False)):
        obstacle = find_obstacle(standby, server("b", 2, 900, oldest_lsn=oldest_lsn))
        assert obstacle is not None
        assert obstacle.can_rewind == can_rewind


def test_history_file_is_read_without_comments_and_blank_lines() -> None:
    text = "1\t0/3000148\tno recovery target specified\n\n# note\n3\t1/A\tx\n"
    assert parse_history(text) == ((1, 0x3000148), (3, 0x10000000A))


def test_attributes_are_read_back_and_the_highest_timeline_is_the_last_election() -> None:
    last = Election(node="a", timeline=10, system="7", time_s=1, reason="Why. And how.")
    values = {"a": str(last), "b": str(replace(last, timeline=9, time_s=5)), "c": "damaged"}
    assert find_last_election(values) == last
    row = Standby(node="a-1.example", state="streaming", lag_bytes=3, lag_ms=4)
    assert parse_standbys(format_standbys([row])) == {row.node: row}
    assert parse_standbys(format_standbys([])) == {}
