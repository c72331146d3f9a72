"""Stories that the seeds of `sim --pair` have chosen end on real nodes as in the simulator."""

import time
from functools import cache
from itertools import count, groupby, islice

import pytest
from msgspec.structs import replace
from real_pair import FENCINGS, KINDS, SERVICES, RealPair
from real_things import need_programs
from tests.harness.labs import CheckedLab

from paceline.lab.layout import BmcSpec
from paceline.model.corosync.corosync_conf import parse_corosync_conf
from paceline.model.corosync.ring_timers import read_timers
from paceline.sim.cibs import BMC_ACTS_MS
from paceline.sim.pair.clusters import read_recorded
from paceline.sim.pair.drawing import draw_history
from paceline.sim.pair.history import cut_quiet_time
from paceline.sim.pair.judge import Harm, judge
from paceline.sim.pair.world import WARM_UP_MS, play

pytestmark = [
    pytest.mark.lab,
    pytest.mark.large,
    pytest.mark.long,
    pytest.mark.expects("node loss", "paceline"),
]

STORIES, QUIET_MS, LENGTH_MS_MAX = 10, 45_000, 240_000
MONITOR_MS = 10_000
MARGIN_S = 10
"""Checks and monitors fire at any point of their period, and real agents take longer."""


def find_stories():
    """Yield the short stories that the lab can play, and in which clients change the node."""
    for seed in count(1):
        history = cut_quiet_time(draw_history(seed, fencings=FENCINGS, services=SERVICES), QUIET_MS)
        if history.end_ms <= LENGTH_MS_MAX and {each.kind for each in history.faults} <= KINDS:
            history = replace(history, setup=replace(history.setup, is_virtual=True))
            if len(outcome(history, record := play(history).record)["served by"]) > 1:
                yield history, record


@cache
def story(number):
    return next(islice(find_stories(), number, None))


def outcome(history, record):
    harms = judge(history, record)
    serving = (scene.serving for _, scene in record.scenes if scene.serving)
    return {
        "served by": [node for node, _ in groupby(serving)],
        **{x: harms[x] for x in (Harm.RESETS, Harm.MOVES, Harm.CALLS, Harm.LEFT_OUT)},
    }


def find_simulated_outcomes(history):
    """Yield one for each point of a monitor's period at which the story may begin."""
    for shift_ms in range(0, MONITOR_MS, 500):
        faults = tuple(replace(each, at_ms=each.at_ms + shift_ms) for each in history.faults)
        shifted = replace(history, faults=faults)
        yield outcome(shifted, play(shifted).record)


@pytest.mark.parametrize("number", range(STORIES))
def test_story_has_the_simulated_outcome(number):
    need_programs("/usr/bin/ipmi_sim", "/usr/bin/ipmitool", "/usr/sbin/fence_ipmilan")
    history, simulated = story(number)
    print(f"seed {history.timing}\n{history}")
    with CheckedLab("story", controllers=True, bmcs=BmcSpec(delay_ms=BMC_ACTS_MS)) as lab:
        pair = RealPair(lab, history)
        pair.set_up()
        real_conf = lab.node("worker1").read_text("/etc/corosync/corosync.conf")
        conf = "\n".join(read_recorded(history.setup.fencing, True).corosync_conf)
        assert read_timers(parse_corosync_conf(real_conf)) == read_timers(parse_corosync_conf(conf))
        time.sleep(WARM_UP_MS / 1000)
        real = pair.play(simulated.end_ms)
    for record in (simulated, real):
        changes = groupby(record.scenes, lambda each: each[1].serving)
        print([(next(same)[0], node) for node, same in changes], record.resets)
    down_s = [judge(history, each)[Harm.DOWN_S] for each in (simulated, real)]
    print("seconds down, simulated and real:", *down_s)
    assert outcome(history, real) in find_simulated_outcomes(history)
    assert abs(down_s[0] - down_s[1]) <= max(MARGIN_S, down_s[0] // 4)
