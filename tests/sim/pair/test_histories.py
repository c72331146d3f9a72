"""Histories are drawn, cut and shrunk without the product."""

from collections import Counter

from paceline.sim.pair.drawing import draw_history
from paceline.sim.pair.history import Fault, Fencing, History, Kind, Service, Setup, cut_quiet_time
from paceline.sim.pair.shrinking import shrink

SEEDS = range(1000)
PLAIN = Setup(fencing=Fencing.BMC, service=Service.WARM)


def test_each_power_of_ten_from_100_ms_to_a_day_gets_the_same_share_of_faults():
    faults = [x for seed in SEEDS for x in draw_history(seed, is_uncut=True).faults if x.lasts_ms]
    digits = Counter(len(str(each.lasts_ms)) for each in faults)
    assert sorted(digits) == [3, 4, 5, 6, 7, 8]
    assert all(0.13 < count / len(faults) < 0.2 for count in digits.values())


def test_seeds_play_every_kind_and_set_up_and_some_faults_of_hours():
    histories = [draw_history(seed) for seed in SEEDS]
    faults = [fault for each in histories for fault in each.faults]
    assert {each.kind for each in faults} == set(Kind)
    assert len({(each.setup.fencing, each.setup.service) for each in histories}) == 10
    assert sum(each.lasts_ms > 7_200_000 for each in faults) > 5


def test_cut_keeps_overlaps_and_short_stretches():
    faults = (
        Fault(kind=Kind.SWITCH, at_ms=5, lasts_ms=9_000),
        Fault(kind=Kind.GATEWAY, at_ms=4_000, lasts_ms=7),
    )
    cut = cut_quiet_time(History(setup=PLAIN, faults=faults), 100)
    assert [(each.at_ms, each.end_ms) for each in cut.faults] == [(5, 212), (105, 112)]


def test_shrinking_keeps_only_what_is_needed():
    def shows(history):
        return sum(x.kind is Kind.SWITCH and x.lasts_ms > 100_000 for x in history.faults) >= 2

    faults = tuple(
        Fault(kind=kind, at_ms=place * 10**7, lasts_ms=10**6)
        for place, kind in enumerate([Kind.GATEWAY, Kind.SWITCH] * 3)
    )
    setup = Setup(fencing=Fencing.BMC, service=Service.WARM, is_virtual=True, preferred="node2")
    shrunk = shrink(History(setup=setup, faults=faults), shows)
    assert (shrunk.setup, [each.lasts_ms for each in shrunk.faults]) == (PLAIN, [120_000] * 2)
