"""Two made-up releases, of which one is worse only in certain stories."""

from paceline.sim.pair.comparing import find_regression, find_worse_harms
from paceline.sim.pair.history import Fault, Fencing, History, Kind, Service, Setup
from paceline.sim.pair.judge import Harm

NONE = dict.fromkeys(Harm, 0)
SETUP = Setup(fencing=Fencing.BMC, service=Service.DATA)
SWITCH = Fault(kind=Kind.SWITCH, at_ms=5_000, lasts_ms=20_000)
PAUSE = Fault(kind=Kind.PAUSE, node="node1", at_ms=9_000, lasts_ms=1_000)
STORY = History(setup=SETUP, faults=(SWITCH, PAUSE), timing=10)


def test_one_more_event_is_worse_but_a_time_needs_a_margin():
    def worse(harm, new, old):
        return find_worse_harms(NONE | {harm: new}, NONE | {harm: old}) == [harm]

    assert worse(Harm.RESETS, 1, 0)
    assert not worse(Harm.RESETS, 1, 1)
    assert [worse(Harm.DOWN_S, new, 2) for new in (3, 4)] == [False, True]
    assert [worse(Harm.DOWN_S, new, 100) for new in (110, 111)] == [False, True]


def test_regression_keeps_only_the_fault_that_it_needs():
    def play_both(history):
        return NONE | {Harm.RESETS: history.faults.count(SWITCH)}, NONE

    found = find_regression(STORY, play_both)
    assert (found.harm, found.history.faults) == (Harm.RESETS, (SWITCH,))
    assert set(found.counts) == {(1, 0)}


def test_race_that_either_release_can_lose_is_no_regression():
    def play_both(history):
        is_even = history.timing % 2 == 0
        return NONE | {Harm.RESETS: int(is_even)}, NONE | {Harm.RESETS: int(not is_even)}

    assert find_regression(STORY, play_both) is None


def test_chance_in_one_harm_does_not_hide_another():
    def play_both(history):
        return NONE | {Harm.RESETS: int(history.timing == 10), Harm.DOWN_S: 30}, NONE

    assert find_regression(STORY, play_both).harm is Harm.DOWN_S
