"""What must not happen: small mishaps that cost no service and no machine."""

import pytest
from sampled import sampled

from paceline.sim.faults import Fault
from paceline.sim.run import run_seed
from paceline.sim.world import RunOptions, RunResult

RESOURCES = 4


def run_calm(seed: int, kind: str, *, count: int) -> RunResult:
    options = RunOptions(
        nodes=3, kinds=(kind,), count=count, fencing=True, has_clients=False, shapes=()
    )
    result = run_seed(seed, options)
    assert not result.violations, [str(violation) for violation in result.violations]
    return result


@pytest.mark.parametrize("seed", sampled(range(1, 6), one_in=5))
def test_nothing_is_fenced_or_started_again_when_a_daemon_is_killed(seed: int) -> None:
    result = run_calm(seed, "kill-daemon", count=1)
    assert result.fencings == 0
    assert result.starts <= RESOURCES + 1  # and the fence device's own start


@pytest.mark.parametrize("seed", sampled(range(1, 6), one_in=5))
def test_nothing_is_fenced_or_started_again_when_rings_are_formed_again(seed: int) -> None:
    result = run_calm(seed, "reform", count=4)
    assert result.fencings == 0
    assert result.starts <= RESOURCES + 1


@pytest.mark.parametrize("seed", sampled(range(1, 6), one_in=5))
def test_nothing_is_fenced_when_nodes_leave_cleanly(seed: int) -> None:
    assert run_calm(seed, "shutdown", count=3).fencings == 0


@pytest.mark.parametrize("seed", sampled(range(1, 6), one_in=5))
def test_dead_node_is_fenced_when_it_crashes(seed: int) -> None:
    assert run_calm(seed, "crash", count=1).fencings >= 1


@pytest.mark.parametrize("seed", sampled(range(1, 4), one_in=3))
def test_survivor_is_not_reset_while_it_waits_for_the_quorum_device(seed: int) -> None:
    options = RunOptions(
        nodes=2, quorum_device="ffsplit", has_watchdogs=True, has_clients=False, shapes=()
    )
    result = run_seed(seed, options, faults=(Fault(20_000, "crash", (2,), 90_000),))
    assert not result.violations, [str(violation) for violation in result.violations]
    assert [node for _, node, text in result.lines if "POWER OFF" in text] == ["node2"]
    assert {node for _, node, text in result.lines if "node2 was fenced" in text} >= {"node1"}
