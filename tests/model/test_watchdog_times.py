"""The timeouts of a quorum device and of watchdogs fit the token, and each other."""

import pytest

from paceline.model.corosync.corosync_conf import (
    ClusterConf,
    ConfNode,
    Section,
    build_corosync_conf,
    parse_corosync_conf,
)
from paceline.model.corosync.ring_timers import AS_SET_UP, STEPS, VIRTUAL_PAIR, with_step
from paceline.model.corosync.watchdog_times import (
    as_with_device,
    configured_ring_ms,
    fit_watchdog,
    read_device_times,
    shared_vote_ms,
    stop_room_ms,
    takeover_ms,
    why_too_short,
    with_device_times,
)


def cluster(count):
    nodes = tuple(
        ConfNode(name=f"n{i}", nodeid=i, addresses=(f"n{i}",)) for i in range(1, count + 1)
    )
    return parse_corosync_conf(build_corosync_conf(ClusterConf(name="c", nodes=nodes)))


@pytest.mark.parametrize(("step", "limit_ms"), [(AS_SET_UP, 17_500), (VIRTUAL_PAIR, 30_000)])
def test_new_pair_has_ten_seconds_to_stop_and_leaves_time_for_a_start(step, limit_ms):
    conf = as_with_device(with_step(cluster(2), step))
    times = fit_watchdog(conf)
    assert stop_room_ms(conf, times.watchdog_s) >= 10_000
    assert takeover_ms(conf, times.wait_s) <= limit_ms


@pytest.mark.parametrize("stop_ms", [1000, 10_000, 60_000])
@pytest.mark.parametrize("count", [2, 4])
def test_wait_outlasts_the_reset_and_the_watchdog_outlasts_corosync(count, stop_ms):
    for step in STEPS:
        conf = as_with_device(with_step(cluster(count), step))
        reset_ms, wait_ms = (1000 * each for each in fit_watchdog(conf, stop_ms))
        assert wait_ms >= 2 * reset_ms + shared_vote_ms(read_device_times(conf).timeout_ms)
        assert not why_too_short(configured_ring_ms(conf), fencing_ms=wait_ms, reset_ms=reset_ms)


@pytest.mark.parametrize(("count", "times"), [(3, (7, 24)), (5, (9, 31))])
def test_times_without_a_quorum_device_are_those_of_the_guide(count, times):
    assert fit_watchdog(cluster(count)) == times


def test_device_with_heuristics_keeps_the_time_for_its_commands():
    heuristics = Section(name="heuristics", options=(("mode", "sync"),))
    device = Section(name="device", options=(("model", "net"),), sections=(heuristics,))
    conf = cluster(2)
    conf = conf.with_sections("quorum", (conf.whole("quorum").with_sections("device", (device,)),))
    assert with_device_times(conf) == conf


@pytest.mark.safety("0.8.0")
def test_times_allow_for_heartbeats_that_are_at_least_a_second_apart():
    conf = as_with_device(cluster(2))
    assert read_device_times(with_device_times(with_step(conf, STEPS[0]))).timeout_ms == 1250
    # Two heartbeats of a device that was set up with less; and no device at all.
    assert shared_vote_ms(1000, may_have_restarted=True) >= 2000
    assert shared_vote_ms(0, may_have_restarted=True) == 0
