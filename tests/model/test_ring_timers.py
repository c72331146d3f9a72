"""Corosync's timers: what it makes of a file, and that each step keeps its rules."""

import pytest

from paceline.model.corosync.corosync_conf import (
    ClusterConf,
    ConfNode,
    Section,
    build_corosync_conf,
    parse_corosync_conf,
)
from paceline.model.corosync.ring_record import DAY_MS, DAYS_KEPT, RingRecord, Seen
from paceline.model.corosync.ring_timers import (
    JOIN_MS,
    STEPS,
    VIRTUAL_PAIR,
    Step,
    find_step,
    read_timers,
    steps_for,
    with_step,
)
from paceline.model.corosync.watchdog_times import configured_ring_ms


def conf_of(count: int, **quorum: str) -> Section:
    nodes = tuple(
        ConfNode(name=f"n{n}", nodeid=n, addresses=(f"a{n}", f"b{n}")) for n in range(1, count + 1)
    )
    conf = ClusterConf(name="c", nodes=nodes, quorum=tuple(quorum.items()))
    return parse_corosync_conf(build_corosync_conf(conf))


def test_timers_are_corosyncs_own_when_the_file_sets_none() -> None:
    two, three = read_timers(conf_of(2)), read_timers(conf_of(3))
    assert (two.token_ms, two.consensus_ms, two.hold_ms, two.ping_ms) == (3000, 3600, 561, 800)
    assert (three.token_ms, three.consensus_ms) == (3650, 4380)


@pytest.mark.parametrize("step", STEPS)
def test_next_link_takes_over_before_the_node_is_lost(step: Step) -> None:
    conf = with_step(conf_of(2), step)
    timers = read_timers(conf)
    assert timers.ping_ms < timers.ping_timeout_ms <= timers.room_ms - JOIN_MS
    assert timers.consensus_ms > JOIN_MS
    assert find_step(conf) == step


@pytest.mark.parametrize("conf", [conf_of(3), conf_of(16), conf_of(2, auto_tie_breaker="1")])
def test_consensus_is_long_and_watchdogs_have_their_time_when_it_is_no_pair(conf: Section) -> None:
    for step in steps_for(conf):
        timers = read_timers(with_step(conf, step))
        assert timers.consensus_ms > timers.token_ms >= 1000


def test_two_virtual_machines_detect_a_loss_sooner_and_tolerate_the_same_stall() -> None:
    default, tuned = conf_of(2), with_step(conf_of(2), VIRTUAL_PAIR)
    old, new = read_timers(default), read_timers(tuned)
    assert (new.noticed_ms, new.ping_ms, new.pong_count) == (5200, 200, 1)
    assert (new.borne_ms, new.ping_timeout_ms) == (old.borne_ms, old.ping_timeout_ms)
    assert configured_ring_ms(tuned) == configured_ring_ms(default)


def test_record_keeps_five_weeks_and_outlasts_a_wrong_clock() -> None:
    record, seen = RingRecord(), Seen(watched_ms=1, standstills={200: 1})
    for day in (*range(100, 200), 0, 199):
        record = record.with_seen(seen, wall_ms=day * DAY_MS)
    assert len(record.days) == DAYS_KEPT
    assert record.in_last(3, wall_ms=199 * DAY_MS) == Seen(watched_ms=3, standstills={200: 3})
