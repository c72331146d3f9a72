"""The world does what a seed says, and the judge finds what a naive cluster manager breaks."""

import pytest
from naive_manager import NaiveReplica
from sampled import sampled

from paceline.model.identifiers import NodeName
from paceline.model.plan import Plan
from paceline.sim.clock import Clock
from paceline.sim.planner import Planner
from paceline.sim.services import AGENT_LIED, Services
from paceline.sim.world import RunOptions, RunResult, World


def run(seed: int, options: RunOptions) -> RunResult:
    planner = Planner(lambda snapshot: Plan())
    return World(seed, options, make=NaiveReplica, planner=planner).run()


def breaks(rule: str, kinds: str, *, seeds: int = 6, nodes: int = 3) -> bool:
    """Say whether one of the first seeds breaks a promise; those after it are not run."""
    options = RunOptions(nodes=nodes, kinds=tuple(kinds.split()), fencing=True)
    results = (run(seed, options) for seed in range(seeds))
    return any(rule == violation.rule for result in results for violation in result.violations)


@pytest.mark.parametrize("seed", sampled(range(3), one_in=3, mark=pytest.mark.long))
def test_same_seed_gives_same_digest_when_run_twice(seed: int) -> None:
    options = RunOptions()
    first, second = run(seed, options), run(seed, options)
    assert first.digest == second.digest
    assert first.lines == second.lines
    assert first.digest != run(seed + 100, options).digest


@pytest.mark.long
@pytest.mark.parametrize("nodes", [2, 3, 5])
def test_naive_manager_runs_a_resource_twice_when_the_network_is_cut(nodes: int) -> None:
    assert breaks("S1", "cut", nodes=nodes)


def test_naive_manager_starts_without_quorum_when_the_network_is_cut() -> None:
    assert breaks("S2", "cut", nodes=3)


def test_naive_manager_loses_what_it_acknowledged_when_clients_meet_crashes() -> None:
    assert breaks("S4", "crash cut freeze-daemon", nodes=2)


def test_naive_manager_never_settles_right_when_services_die() -> None:
    assert breaks("L2", "service-dies", nodes=2, seeds=2)


def test_copy_that_was_called_stopped_is_not_lost_when_its_machine_loses_power() -> None:
    services, ended = Services(Clock()), []
    services.on_end = lambda copy, what: ended.append(copy.resource)
    for resource in ("a", "b"):
        services.start(resource, NodeName("node1"), "life")
    services.excuse("a", NodeName("node1"), AGENT_LIED)
    services.lose_power(NodeName("node1"))
    assert ended == ["b"]
