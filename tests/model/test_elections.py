"""Which elections stand, who may be promoted, and what a merge takes over."""

from dataclasses import replace

import pytest

from paceline.model.elections import (
    find_later_records,
    find_standing,
    may_be_promoted,
    next_election,
    parse_elections,
)
from paceline.model.postgresql.election import Election, find_last_election

FIRST = "timeline=1 time=100 follows=none"
SECOND = "timeline=2 time=50 follows=a:100"
FORCED = "timeline=2 time=300 follows=none"


@pytest.mark.parametrize(
    ("values", "standing"),
    [
        ({"a": FIRST, "b": SECOND}, "b"),
        ({"a": FORCED, "b": SECOND}, "ab"),
        ({"a": "timeline=1 time=300 follows=none Restart.", "b": SECOND}, "ab"),
        ({"a": "timeline=5 time=300 follows=none", "b": SECOND}, "ab"),
        ({"a": FORCED, "b": SECOND, "c": "timeline=3 time=1 follows=a:300,b:50"}, "c"),
        pytest.param({"a": "timeline=3 system=7 time=9 Why.", "b": SECOND}, "a", id="0.7.0"),
        ({"a": "by hand", "b": "timeline=x time=1", "c": ""}, ""),
    ],
)
def test_an_election_stands_unless_a_later_one_knew_of_it(values, standing):
    assert "".join(each.node for each in find_standing(parse_elections(values))) == standing


def test_the_next_election_follows_all_known_ones_although_the_clock_was_set_back():
    known = parse_elections({"a": FORCED, "b": SECOND})
    won = next_election("a", known, now_s=7)
    assert (won.time_s, won.timeline) == (301, 3)
    assert find_standing((won, known[1])) == (won,)


def test_a_database_stores_its_election_in_this_form():
    won = Election(
        node="b", timeline=2, system="7", time_s=50, reason="Why x=y.", ancestors=((1, 5),),
        followed=(("a", 100), ("c.example", 3)),
    )  # fmt: skip
    for each in (won, replace(won, followed=()), replace(won, followed=None)):
        assert find_last_election({"b": str(each)}) == each


@pytest.mark.parametrize(
    ("own", "is_promoted", "chosen", "is_allowed"),
    [
        (FIRST, True, "", False),
        (FIRST, False, "", True),
        (FORCED, True, "", True),
        (FORCED, False, "", False),
        (FORCED, False, "a", True),
        (FORCED, False, "b", False),
        (FORCED, True, "a", False),
        (FORCED, True, "b", False),
    ],
)
def test_roles_follow_the_elections_and_the_choice_among_rivals(
    own, is_promoted, chosen, is_allowed
):
    elections = parse_elections({"a": own, "b": SECOND})
    assert may_be_promoted("a", elections, is_promoted=is_promoted, chosen=chosen) == is_allowed


def test_a_later_election_comes_with_its_own_attributes_and_no_others():
    kept = {("a", "db-election"): FORCED, ("a", "master-db"): "1", ("b", "db-election-era"): "1"}
    other = {
        ("a", "db-election"): FIRST, ("a", "master-db"): "2", ("b", "db-election"): SECOND,
        ("b", "db-guarantee"): "g", ("b", "master-db"): "3", ("b", "standby"): "on",
    }  # fmt: skip
    assert find_later_records(kept, other) == {
        ("b", "db-election"): SECOND, ("b", "db-guarantee"): "g", ("b", "master-db"): "3",
        ("b", "db-election-era"): None,
    }  # fmt: skip
