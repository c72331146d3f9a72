"""Processes on virtual time, and the command that runs the PostgreSQL simulation."""

import sys

import pytest

from paceline.model.postgresql.guarantee import Guarantee
from paceline.ports.postgresql.settings import AgentError
from paceline.sim.cli import main
from paceline.sim.postgresql.network import Network
from paceline.sim.postgresql.node_ports import ModelJobs
from paceline.sim.postgresql.processes import Kernel
from paceline.sim.postgresql.storage_ports import ModelFiles


def test_a_killed_job_frees_its_lock_and_writes_nothing_more():
    network = Network(["a"])
    kernel, files, jobs = network.kernel, ModelFiles(network, "a"), ModelJobs(network.kernel, "a")
    files.initialize()

    def work():
        with jobs.lock(0):
            try:
                kernel.sleep(5)
            finally:
                files.write("cleanup", "")

    jobs.start("job", work)
    kernel.sleep(1)
    with pytest.raises(AgentError), jobs.lock(1):
        pass
    jobs.kill("job")
    with jobs.lock(0):
        kernel.sleep(10)
    kernel.close()
    assert not files.has("cleanup")


def test_a_limit_interrupts_a_wait():
    kernel = Kernel()
    with pytest.raises(AgentError), kernel.limit(3):
        kernel.sleep(10)
    assert kernel.now_s == 3


def test_the_command_prints_the_story_of_a_failing_seed(monkeypatch, capsys):
    monkeypatch.setattr(Guarantee, "is_met_by", lambda *_: False)
    assert main(["postgresql", "--seeds", "4..9", "--stop"]) == 1
    output = capsys.readouterr().out
    assert "not promoted: " in output
    assert output.endswith("failing seeds: 4\n")


@pytest.mark.parametrize("option", ["--seeds", "--nodes", "--mode", "--rounds", "--faults"])
def test_the_command_refuses_an_invalid_value(option, capsys):
    assert main(["postgresql", option, "wrong"]) == 2
    assert "'wrong'" in capsys.readouterr().err


def test_the_command_names_the_missing_package(monkeypatch, capsys):
    monkeypatch.setitem(sys.modules, "greenlet", None)
    assert main(["postgresql"]) == 2
    assert "greenlet is missing" in capsys.readouterr().err
