"""The waits of two nodes, side by side: their commands are a lead apart."""

from itertools import product

import pytest

from paceline.replica.member.fencing.delays import Delays, Race

LEAD_MS, TIMEOUT_MS = 6000, 60_000
GAP_MS = 35_000
"""The longest time between two tries: half of the timeout, and the pause between two questions."""


def node(*, is_second, has_priority_delay=False, priority_ms=0):
    race = Race(
        own_ms=LEAD_MS if is_second else 0,
        other_ms=0 if is_second else LEAD_MS,
        priority_ms=priority_ms,
        has_priority_delay=has_priority_delay,
        has_higher_id=is_second,
    )
    usual_ms = race.own_ms + (priority_ms if has_priority_delay else 0)
    return Delays(usual_ms=usual_ms, timeout_ms=TIMEOUT_MS, race=race)


FIRST, SECOND = node(is_second=False), node(is_second=True)
PAIRS = {
    "plain": (FIRST, SECOND),
    "the second has priority": (
        node(is_second=True, priority_ms=15_000),
        node(is_second=False, priority_ms=15_000, has_priority_delay=True),
    ),
    "both have the priority delay": tuple(
        node(is_second=each, priority_ms=15_000, has_priority_delay=True) for each in (False, True)
    ),
}
AGES_MS = range(20_000, 300_000, 7000)


def command_ms(delays, answer_ms, *, is_cut_off=False):
    """Return when a node sends its command, if the device answers only after an outage."""
    return answer_ms + delays.after_answer_ms(
        age_ms=answer_ms,
        asking_ms=answer_ms,
        call_ms=0,
        has_device_outage=True,
        was_cut_off=is_cut_off,
        is_cut_off=is_cut_off,
    )


@pytest.mark.parametrize("is_cut_off", [False, True])
@pytest.mark.parametrize("pair", PAIRS)
def test_leader_keeps_its_lead_if_its_answer_comes_a_gap_later(pair, is_cut_off):
    leader, other = PAIRS[pair]
    for age_ms in AGES_MS:
        first_ms = command_ms(leader, age_ms + GAP_MS, is_cut_off=is_cut_off)
        assert first_ms + LEAD_MS <= command_ms(other, age_ms, is_cut_off=is_cut_off), age_ms


@pytest.mark.parametrize("pair", PAIRS)
def test_leader_that_is_still_cut_off_after_an_outage_comes_last(pair):
    leader, other = PAIRS[pair]
    for age_ms in AGES_MS:
        first_ms = command_ms(other, age_ms + GAP_MS)
        assert first_ms + LEAD_MS <= command_ms(leader, age_ms, is_cut_off=True), age_ms


def test_leader_that_alone_has_noticed_an_outage_gives_way():
    assert command_ms(FIRST, 10_000) == 10_000 + SECOND.usual_ms + LEAD_MS


def test_node_that_is_only_cut_off_adds_one_call_and_what_the_other_adds():
    times = {"age_ms": 40_000, "asking_ms": 25_000, "call_ms": 25_000}
    facts = {"has_device_outage": False, "was_cut_off": True, "is_cut_off": True}
    assert [x.after_answer_ms(**times, **facts) for x in (FIRST, SECOND)] == [77_000, 83_000]


def unanswered_ms(delays, *, failed_test_ms=None):
    """Return the ages at which a node may send a command without an answer."""
    ages_ms = range(0, 900_000, 500)
    return [
        x for x in ages_ms if delays.next_turn_ms(x, used_ms=0, failed_test_ms=failed_test_ms) <= x
    ]


@pytest.mark.parametrize("pair", PAIRS)
def test_unanswered_commands_of_two_nodes_never_overlap(pair):
    apart_ms = [abs(one - other) for one, other in product(*map(unanswered_ms, PAIRS[pair]))]
    assert min(apart_ms) > TIMEOUT_MS + 2000


def test_turns_begin_at_least_one_turn_after_the_test_of_the_network_has_last_failed():
    firsts_ms = [unanswered_ms(FIRST, failed_test_ms=x)[0] for x in (None, 1000, 139_000, 141_000)]
    assert firsts_ms == [70_000, 210_000, 210_000, 350_000]


def test_leader_with_an_answer_waits_for_an_unanswered_command_of_the_other_to_arrive():
    for age_ms in unanswered_ms(SECOND):
        assert command_ms(FIRST, age_ms) >= age_ms + GAP_MS + LEAD_MS
