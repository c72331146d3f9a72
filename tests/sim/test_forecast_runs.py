"""`paceline sim --forecasts`: forecasts hold, most are compared, and each check can fail."""

from collections import Counter

import pytest
from sampled import sampled

from paceline.sim.cli import main, read_seed
from paceline.sim.forecasts.reading import read_dry_run
from paceline.sim.run import run_seed
from paceline.sim.wiring import FORECAST_PLANTS

FOUND_BY = {"stale-forecast": ("F1", 1), "hidden-failures": ("F2", 9), "stale-headline": ("F3", 1)}
"""The rule that each injected bug breaks, and a seed that shows it."""
REGRESSIONS = (
    8, 42, 58, 101, 1007, 1058, 1117, 1179, 1189, 1201, 1216, 1673, 1759, 1907, 3037, 3310, 4185,
    4213, 4277, 4498, 5043, 5110, 1687,
)  # fmt: skip
"""Seeds that found a wrong forecast."""


def violations(words: str) -> list[str]:
    return [str(each) for each in run_seed(*read_seed(f"{words} --forecasts")).violations]


@pytest.mark.long
def test_forecasts_hold_and_nearly_all_are_compared() -> None:
    counts: Counter[str] = Counter()
    for seed in range(1, 11):
        result = run_seed(*read_seed(f"{seed} --forecasts"))
        assert not result.violations, (seed, [str(each) for each in result.violations])
        counts.update(result.counts)
    for what in ("dry runs", "failure forecasts"):
        assert counts[f"{what} compared"] >= 0.85 * counts[f"{what} asked"] >= 20, counts
    assert counts["compared with an outage"] >= 15, counts
    assert counts["headlines checked"] >= 20, counts


@pytest.mark.seeds
@pytest.mark.parametrize("seed", sampled(REGRESSIONS, one_in=4, mark=pytest.mark.long))
def test_seed_that_found_a_wrong_forecast_passes(seed: int) -> None:
    assert not violations(str(seed))


@pytest.mark.long
@pytest.mark.parametrize("name", FORECAST_PLANTS)
def test_injected_bug_is_found(name: str) -> None:
    rule, seed = FOUND_BY[name]
    assert any(f" {rule}" in each for each in violations(f"{seed} --plant {name}"))


def test_outage_under_a_recurring_failure_is_no_excuse_without_it() -> None:
    text = (
        "The cluster would then:\n  * Start web\nExpected outage:\n  db (promoted): about 2 s\n"
        "Expected outage if web fails to start again on n1:\n  ip: stays down\nWhy:\n  web: ok\n"
    )
    fixed, broken = (read_dry_run(text, do_failures_recur=each) for each in (False, True))
    assert fixed is not None
    assert broken is not None
    assert (fixed.interrupted, fixed.lost) == ({"db (promoted)"}, set())
    assert (broken.interrupted, broken.lost) == ({"db (promoted)", "ip"}, {"ip"})


@pytest.mark.parametrize("words", ["--faults crash", "--basic", "--remotes 1", "--plant no-fence"])
def test_options_of_other_runs_are_refused(words: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["--forecasts", *words.split()]) == 2
    assert capsys.readouterr().err
