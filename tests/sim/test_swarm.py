"""A swarm run draws few kinds of faults, and leaves alone what its options have decided."""

import pytest

from paceline.sim.cli import read_seed
from paceline.sim.faults import COMMAND_KINDS, KINDS, SWARM_KINDS
from paceline.sim.options import RunOptions
from paceline.sim.run import run_seed
from paceline.sim.swarm import draw_swarm


def drawn(words: str = "") -> list[RunOptions]:
    _, given = read_seed(f"1 {words}")
    return [draw_swarm(seed, given) for seed in range(300)]


def test_most_runs_have_few_kinds_and_every_kind_is_in_some() -> None:
    small = [options.kinds for options in drawn() if len(options.kinds) <= 6]
    assert len(small) > 200
    assert {kind for kinds in small for kind in kinds} >= {*SWARM_KINDS, *COMMAND_KINDS, "crash"}
    assert any(set(options.kinds) >= set(KINDS) for options in drawn())


def test_plain_seeds_have_watchdogs_sbd_and_remote_nodes() -> None:
    clusters = {(each.has_watchdogs, each.devices, each.remotes) for each in drawn()}
    assert clusters >= {(True, None, 0), (False, "sbd", 0), (False, "plain", 0), (False, None, 1)}


def test_given_options_are_kept() -> None:
    runs = drawn("--nodes 4 --devices ipmi --count 3 --config generated")
    kept = {(o.nodes, o.devices, o.count, o.config, o.has_watchdogs, o.remotes) for o in runs}
    assert kept == {(4, "ipmi", 3, "generated", False, 0)}


@pytest.mark.parametrize("words", ["--no-swarm", "--basic", "--faults cut", "--forecasts"])
def test_some_options_switch_the_swarm_off(words: str) -> None:
    assert not read_seed(f"1 {words}")[1].is_swarm


@pytest.mark.long
@pytest.mark.parametrize("seed", range(1, 41))
def test_every_invariant_holds_in_a_swarm_run(seed: int) -> None:
    result = run_seed(*read_seed(str(seed)))
    assert not result.violations, [str(violation) for violation in result.violations]
