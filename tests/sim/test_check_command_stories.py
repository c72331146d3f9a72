"""A check command in the simulator of services, with the real watch and scheduler."""

import pytest
from tests.sim.test_service_failover import path, play, play_unjudged

from paceline.sim.failover.cli import format_story

ALONE = {"checks": 0, "has_command": True}


@pytest.mark.parametrize("checks", [0, 1])
@pytest.mark.parametrize(("trouble", "downtime_ms"), [("frozen", 7_000), ("backend", 4_000)])
def test_second_failure_moves_the_address_to_a_node_that_passes(checks, trouble, downtime_ms):
    result = play(f"{trouble} node1 0 20", checks=checks, has_command=True)
    assert path(result) == "node2"
    assert 0 < result.downtime_ms <= downtime_ms


@pytest.mark.parametrize("trouble", ["frozen", "backend"])
def test_address_stays_if_it_fails_everywhere(trouble):
    result = play(f"{trouble} all 0 45", **ALONE)
    assert path(result) == ""
    assert "command-fails on node1, no-better-node, node2 fails" in format_story(result)


@pytest.mark.parametrize("trouble", ["backend", "cable", "power"])
def test_standby_on_which_it_fails_is_skipped(trouble):
    result = play(f"backend node2 0 25, {trouble} node1 4 25", size=3, **ALONE)
    assert path(result) == "node3"
    assert "marks node2: check-fails" in format_story(result)


def test_cold_standby_is_tried_and_runs_no_command_before():
    result = play("backend node1 0 50", is_warm=False, **ALONE)
    assert path(result) == "node2"
    assert "check-fails" not in format_story(result)


def test_failure_that_is_shorter_than_the_set_delay_moves_nothing():
    assert path(play_unjudged("backend node1 0 8", failover_after="10s", **ALONE)) == ""


@pytest.mark.parametrize("checks", [0, pytest.param(1, marks=pytest.mark.long)])
def test_cold_server_gets_its_time_to_start(checks):
    layout = {"is_warm": False, "start_ms": 40_000, "checks": checks, "has_command": True}
    assert path(play("cable node1 0 6", **layout)) == "node2"


def test_command_does_not_delay_the_move_of_a_frozen_cold_server():
    assert play("frozen node1 0 25", is_warm=False, has_command=True).downtime_ms <= 15_000


def test_address_that_lands_on_a_failing_node_goes_on_to_one_that_passes():
    result = play("backend node1 0 40, backend node2 10 14, standby node3 20 40", size=3, **ALONE)
    assert path(result).endswith("node2")
