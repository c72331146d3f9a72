"""Seeds of the simulator: none may break a promise, and the same seed gives the same run."""

from pathlib import Path

import pytest
from sampled import sampled

from paceline.sim.cli import read_seed
from paceline.sim.run import run_seed
from paceline.sim.world import RunOptions

SEEDS = 150
CHUNK = 5
FOUND = Path(__file__).with_name("seeds.txt")


def check_held(seed: int, options: RunOptions) -> None:
    result = run_seed(seed, options)
    words = "\n".join(str(violation) for violation in result.violations)
    assert not result.violations, f"paceline sim --seeds {seed}, with {options}\n{words}"


@pytest.mark.seeds
@pytest.mark.parametrize("first", sampled(range(1, SEEDS, CHUNK), one_in=30, mark=pytest.mark.long))
def test_every_promise_holds_when_seeds_are_run(first: int) -> None:
    for seed in range(first, first + CHUNK):
        check_held(seed, RunOptions())


@pytest.mark.seeds
@pytest.mark.parametrize("seed", sampled(range(601, 613), one_in=2, mark=pytest.mark.long))
def test_every_invariant_holds_with_generated_configurations_and_quorum_devices(seed: int) -> None:
    check_held(seed, RunOptions(config="generated", quorum_device="any", count=12))


PAUSED = {
    "witness": "--nodes 2 --quorum-device ffsplit --watchdogs",
    "three": "--nodes 3 --watchdogs",
    "sbd": "--nodes 2 --quorum-device ffsplit --devices sbd --fencing on",
}


@pytest.mark.seeds
@pytest.mark.safety("0.8.0")
@pytest.mark.parametrize("cluster", PAUSED)
@pytest.mark.parametrize("seed", sampled(range(14, 74), one_in=20, mark=pytest.mark.long))
def test_every_invariant_holds_when_a_machine_is_paused(seed: int, cluster: str) -> None:
    check_held(*read_seed(f"{seed} {PAUSED[cluster]} --admins edits --faults pause --count 1"))


def found_seeds() -> list[tuple[int, RunOptions]]:
    """Return the seeds that found a bug once: `SEED [words of paceline sim]: what it was`."""
    lines = FOUND.read_text().splitlines()
    return [read_seed(line.partition(":")[0]) for line in lines if not line.startswith("#")]


@pytest.mark.seeds
@pytest.mark.parametrize(
    ("seed", "options"), sampled(found_seeds()[::-1], one_in=9, mark=pytest.mark.long)
)
def test_no_bug_comes_back_when_a_seed_found_it_once(seed: int, options: RunOptions) -> None:
    check_held(seed, options)


@pytest.mark.parametrize("seed", sampled([1, 2, 3], one_in=3, mark=pytest.mark.long))
def test_same_seed_gives_same_digest_when_it_is_run_twice(seed: int) -> None:
    first, second = run_seed(seed, RunOptions()), run_seed(seed, RunOptions())
    assert first.digest == second.digest
    assert first.lines == second.lines
