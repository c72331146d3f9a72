"""A rule taken out of the wiring is noticed: the promises do not hold for nothing."""

from dataclasses import replace

import pytest
from sampled import sampled

from paceline.sim.cibs import STATELESS
from paceline.sim.run import run_seed
from paceline.sim.wiring import KEEPS_ALL, PLANTS, Plant, Wiring
from paceline.sim.world import RunOptions, RunResult

FOUND_BY = {
    "blank-disk": ("S4", 1),
    "blind-probes": ("S1", 1),
    "cold-restart": ("N1", 1),
    "corosync-quorum": ("S2", 7),
    "deaf-probe": ("A1", 2),
    "deaf-quorum": ("S2", 3),
    "down-not-unclean": ("S8", 4),
    "early-sync": ("S4", 76),
    "failed-fence": ("S3", 35),
    "forgetful-remote": ("S1", 2),
    "hasty-return": ("S4", 2),
    "hushed-damage": ("S7", 1),
    "late-results": ("S10", 1),
    "lingering-agents": ("S1", 14),
    "lone-majority": ("S4", 8),
    "lost-answers": ("L5", 1),
    "moody-planner": ("S6", 3),
    "new-names": ("S9", 1),
    "new-tongue": ("L1", 2),
    "no-compare": ("S4", 1),
    "no-fence": ("S13", 2),
    "own-order": ("S5", 1),
    "quiet-stall": ("S2", 31),
    "same-life": ("S3", 8),
    "stale-plan": ("S13", 37),
    "still-armed": ("N2", 3),
    "trusting-fence": ("S3", 2),
    "well-fed": ("S3", 10),
}
"""The promise that a plant breaks, and the first seed that shows it."""
SCRIPTED = {"forgotten-failures", "forgotten-promise"}
"""Random faults hardly ever show these, so tests in `admins` have their steps."""
SEEDS_MAX = 500
"""Each other plant is found within so many seeds, counted from 1."""


def run(seed: int, plant: Plant, wiring: Wiring) -> RunResult:
    options = RunOptions(
        kinds=plant.kinds,
        wiring=wiring,
        has_watchdogs=plant.has_watchdogs,
        remotes=plant.remotes,
        shapes=(STATELESS,) if plant.is_stateless else None,
    )
    return run_seed(seed, options)


@pytest.mark.parametrize("name", sampled(sorted(FOUND_BY), one_in=12, mark=pytest.mark.long))
def test_plant_is_found_when_its_rule_is_taken_out(name: str) -> None:
    rule, seed = FOUND_BY[name]
    plant = PLANTS[name]
    result = run(seed, plant, plant.wiring)
    assert rule in {violation.rule for violation in result.violations}, plant.words
    kept = run(seed, plant, KEEPS_ALL)
    assert not kept.violations, [str(violation) for violation in kept.violations]


@pytest.mark.parametrize("name", sampled(["no-fence", "stale-plan"], one_in=2))
def test_interlock_alone_prevents_the_double_start(name: str) -> None:
    plant, (_, seed) = PLANTS[name], FOUND_BY[name]
    guarded = {violation.rule for violation in run(seed, plant, plant.wiring).violations}
    assert "S13" in guarded
    assert "S1" not in guarded
    unguarded = run(seed, plant, replace(plant.wiring, has_interlock=False))
    assert "S1" in {violation.rule for violation in unguarded.violations}


def test_every_plant_has_a_seed_within_500() -> None:
    assert set(FOUND_BY) == set(PLANTS) - SCRIPTED
    assert max(seed for _, seed in FOUND_BY.values()) <= SEEDS_MAX
