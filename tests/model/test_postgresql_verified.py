"""A primary counts a standby only once that node's WAL is known to be part of its own."""

from dataclasses import replace

import pytest

from paceline.model.postgresql.guarantee import Guarantee, Mode, Policy, alone
from paceline.model.postgresql.primary import (
    Primary,
    Surroundings,
    awaits_half_record,
    decide,
    may_skip_segment,
)
from paceline.model.postgresql.report import Report, Standby
from paceline.model.postgresql.verified import Verified, parse_verified, reported_positions
from paceline.model.postgresql.wal import Position

STRICT = Policy(nodes=("a", "b", "c"), mode=Mode.SYNCHRONOUS)
EVERYONE, WITHOUT_C = 'ANY 1 ("a", "b", "c")', 'ANY 1 ("a", "b", "unverified c")'
AB, ABC = (Verified(timeline=2, nodes=frozenset(each)) for each in ("ab", "abc"))
FOLLOWING, DIVERGED = Position(timeline=2, lsn=160), Position(timeline=1, lsn=900)
REPORT = Report(resource="db", node="a")


def check(names=WITHOUT_C, *, lsn=150, before=REPORT, inserted=0, is_undermined=False, **known):
    """The primary a has left timeline 1 at 100. Both standbys claim to have all of its WAL."""
    seen = Primary(
        node="a",
        position=Position(timeline=2, lsn=lsn, ancestors=((1, 100),)),
        flushed_lsn=lsn,
        segment_bytes=1000,
        senders=tuple(Standby(node=node, state="streaming", flushed_lsn=lsn) for node in "bc"),
        standby_names=names,
        inserted_lsn=inserted,
        is_undermined=is_undermined,
    )
    around = Surroundings(
        policy=STRICT,
        recorded=STRICT.synchronous(2),
        verified=AB,
        positions={},
        present=STRICT.nodes,
        is_settled=True,
        now_s=1,
    )
    return decide(seen, before, replace(around, **known))


@pytest.mark.parametrize("positions", [{}, {"c": DIVERGED}, {"c": Position(timeline=1, lsn=50)}])
def test_node_that_streams_does_not_count_before_it_has_reached_the_timeline(positions):
    decision = check(positions=positions)
    assert (decision.standby_names, decision.guarantee) == (WITHOUT_C, STRICT.synchronous(2))
    assert [(x.state, x.flushed_lsn) for x in decision.standbys] == [("streaming", 150), ("", 0)]


def test_node_is_verified_without_a_gap_in_the_guarantee():
    decision = check(positions={"c": FOLLOWING})
    assert (decision.standby_names, decision.verified) == (EVERYONE, ABC)
    assert decision.guarantee == STRICT.synchronous(2)


def test_node_is_verified_while_the_cluster_is_not_settled():
    decision = check(positions={"c": FOLLOWING}, recorded=alone("a", 2), is_settled=False)
    assert decision.standby_names == EVERYONE


@pytest.mark.parametrize("mode", [Mode.ADAPTIVE, Mode.ASYNCHRONOUS])
def test_commits_wait_until_the_weaker_guarantee_is_recorded_and_durable(mode):
    lone = {"policy": replace(STRICT, mode=mode), "verified": ABC, "present": ("a",)}
    first = check(EVERYONE, **lone)
    assert (first.guarantee.needs_waiting, first.standby_names) == (False, EVERYONE)
    unsettled = check(EVERYONE, recorded=first.guarantee, is_settled=False, **lone)
    assert unsettled.standby_names == EVERYONE
    assert check(EVERYONE, recorded=first.guarantee, **lone).standby_names == ""


def test_verified_node_stays_so_while_it_is_behind_or_being_copied():
    reports = (replace(REPORT, node="b", timeline=1, lsn=100), replace(REPORT, node="c"))
    assert check(EVERYONE, verified=ABC, positions=reported_positions(reports)).verified == ABC


def test_unverified_node_is_no_successor_in_asynchronous_mode():
    policy = replace(STRICT, mode=Mode.ASYNCHRONOUS, lag_bytes_max=10)
    recorded = Guarantee(timeline=2, nodes=STRICT.nodes, copies=3, is_exact=False)
    before = replace(REPORT, standbys=(Standby(node="c", flushed_lsn=900),))
    assert check("", policy=policy, recorded=recorded, before=before).guarantee.nodes == ("a", "b")


@pytest.mark.parametrize(
    ("names", "verified", "position"),
    [
        pytest.param(EVERYONE, parse_verified("", "a", 2), FOLLOWING, id="an earlier release"),
        pytest.param(EVERYONE, AB, FOLLOWING, id="it counted before it was rewound"),
        pytest.param(EVERYONE, ABC, DIVERGED, id="its old data was put back"),
        pytest.param("ANY 1 (*)", AB, DIVERGED, id="ALTER SYSTEM"),
        pytest.param(WITHOUT_C, replace(AB, is_suspect=True), DIVERGED, id="an interrupted check"),
    ],
)
def test_guarantee_returns_in_the_next_segment_if_a_diverged_node_could_count(
    names, verified, position
):
    positions = {"b": FOLLOWING, "c": position}

    def again(last, lsn):
        before = replace(REPORT, waiting_from_lsn=last.waiting_from_lsn)
        known = {"recorded": last.guarantee, "verified": last.verified, "positions": positions}
        return check(last.standby_names, lsn=lsn, before=before, **known)

    first = check(names, verified=verified, positions=positions)
    second = again(first, 999)
    assert first.guarantee == second.guarantee == alone("a", 2)
    assert second.needs_wal_switch
    third = again(second, 1000)
    assert third.guarantee == STRICT.synchronous(2)
    assert (third.needs_wal_switch, third.verified.is_suspect) == (False, False)


def test_confirmation_that_has_begun_starts_again_if_an_unverified_node_could_count():
    decision = check(EVERYONE, recorded=alone("a", 2), before=replace(REPORT, waiting_from_lsn=120))
    assert (decision.guarantee, decision.waiting_from_lsn) == (alone("a", 2), 0)


def test_record_is_read_back_unless_it_was_copied_from_an_earlier_primary():
    for verified in (AB, replace(ABC, is_suspect=True)):
        assert parse_verified(f"{verified}\n", "a", 2) == verified
    assert parse_verified(str(ABC), "b", 3) == Verified(timeline=3, nodes={"b"}, is_suspect=True)


def test_guarantee_returns_only_with_the_unflushed_commits_of_ended_sessions():
    broken = check(is_undermined=True)
    known = {"recorded": broken.guarantee, "verified": broken.verified}
    ended = check(lsn=990, inserted=1010, **known)
    assert (ended.guarantee, ended.needs_wal_switch) == (alone("a", 2), True)
    before = replace(REPORT, waiting_from_lsn=ended.waiting_from_lsn)
    assert check(lsn=1000, before=before, **known).guarantee == alone("a", 2)
    assert check(lsn=2000, before=before, **known).guarantee == STRICT.synchronous(2)


def test_standby_at_the_fork_that_asks_for_unwritten_wal_needs_a_new_segment():
    seen = Primary(
        node="a", position=Position(timeline=2, lsn=150, ancestors=((1, 100),)), flushed_lsn=150,
        segment_bytes=1000, senders=(), standby_names="",
    )  # fmt: skip
    stuck = replace(REPORT, node="b", timeline=1, lsn=100, received_lsn=1000, stuck_since_s=1)
    assert awaits_half_record(stuck, seen)
    assert not awaits_half_record(stuck, replace(seen, flushed_lsn=1000))
    for other in ({"lsn": 900}, {"stuck_since_s": 0}, {"is_paused": True}):
        assert not awaits_half_record(replace(stuck, **other), seen)


def test_standby_with_half_a_record_is_distrusted_while_it_streams_from_the_next_segment():
    seen = Primary(
        node="a", position=Position(timeline=2, lsn=2000, ancestors=((1, 100),)), flushed_lsn=2000,
        segment_bytes=1000, senders=(Standby(node="b"),), standby_names="",
    )  # fmt: skip
    stuck = replace(REPORT, node="b", timeline=1, lsn=100, received_lsn=1000, stuck_since_s=1)
    assert may_skip_segment(stuck, seen)
    assert not may_skip_segment(stuck, replace(seen, senders=()))
    for other in ({"received_lsn": 999}, {"timeline": 2}):
        assert not may_skip_segment(replace(stuck, **other), seen)
