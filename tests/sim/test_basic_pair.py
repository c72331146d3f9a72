"""A pair serves its stateless service whenever one node could, and the judge notices if not."""

import pytest

from paceline.scheduler.state.stateless import settle_stateless
from paceline.sim.cli import main, read_seed
from paceline.sim.faults import Fault
from paceline.sim.run import run_seed

LONE_BOOT = (Fault(8000, "unplug", (1,), 90_000, "ipmitool"), Fault(8000, "crash", (2,), 1000))
TWO_HOLDERS = (Fault(8000, "cable", (1,), 20_000), Fault(40_000, "cable", (2,), 20_000))


def violations(seed, faults=None):
    result = run_seed(*read_seed(f"{seed} --pair --basic"), faults=faults)
    return {each.rule for each in result.violations}


@pytest.mark.parametrize(
    "seed", [2, 26, 109, 110, *(pytest.param(x, marks=pytest.mark.long) for x in range(50, 100))]
)
def test_clients_are_served_whenever_one_node_could(seed):
    assert violations(seed) == set()


@pytest.mark.parametrize(
    "seed", [871390, *(pytest.param(x, marks=pytest.mark.long) for x in (871352, 871438, 871739))]
)
def test_start_that_waits_for_its_probe_does_not_displace_the_holder_when_a_cut_heals(seed):
    assert violations(seed) == set()


def test_judge_notices_a_lone_node_that_waits_for_quorum(monkeypatch):
    seed = "1 --quorum-device none"
    assert violations(seed, LONE_BOOT) == set()
    monkeypatch.setattr("paceline.replica.member.reporting.status.is_pair", lambda *_: False)
    assert violations(seed, LONE_BOOT) == {"A5"}


@pytest.mark.parametrize(("recovery", "rule"), [("block", "A6"), ("stop_start", "A7")])
def test_judge_notices_two_holders_that_both_stay_or_both_stop(monkeypatch, recovery, rule):
    def settle_wrongly(work):
        settle_stateless(work)
        for each in work.walk():
            each.multiple_active = recovery

    seed = "1 --quorum-device none --fencing off"
    assert violations(seed, TWO_HOLDERS) == set()
    monkeypatch.setattr("paceline.scheduler.reading.settle_stateless", settle_wrongly)
    assert rule in violations(seed, TWO_HOLDERS)


def test_options_of_other_runs_are_refused(capsys):
    assert main(["--pair", "--nodes", "3"]) == 2
    assert "omit --nodes" in capsys.readouterr().err
