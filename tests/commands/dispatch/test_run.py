"""What is done around every command: what is told when, and what is checked before."""

import pytest
from tests.commands.cluster_line import ClusterLine, make_cluster
from tests.commands.command_line import CommandLine, TerminalInMemory

from paceline.commands.dispatch.run import _Told
from paceline.model.findings import Findings


def test_warning_is_not_lost_when_the_words_are_wrong() -> None:
    status, _out, err = CommandLine()("acl show too much")
    assert status == 1
    assert "Please use 'pcs acl config' instead" in err.partition("Usage:")[0]


def test_warnings_come_once_before_progress_and_errors_last() -> None:
    findings, terminal = Findings(is_forced=False), TerminalInMemory()
    told = _Told(findings, terminal, "pcs")
    findings.error("bad", "it failed")
    findings.warn("slow", "it is slow")
    told.progress("")
    assert terminal.screen == "Warning: it is slow\n"
    told.progress("Starting")
    told.tell_rest()
    assert terminal.screen == "Warning: it is slow\nStarting\nError: it failed\n"


@pytest.mark.parametrize(
    "line", ["acl enable", "property set maintenance-mode=true", "node standby worker1"]
)
def test_wait_that_is_no_time_is_refused_before_the_change(line: str) -> None:
    pcs = CommandLine(settles=True)
    status, _out, err = pcs(f"{line} --wait=soon")
    assert (status, pcs.cib.pushes) == (1, 0)
    assert "'soon' is not a valid number of seconds to wait" in err


@pytest.mark.parametrize("seconds", ["soon", "0", "-1", "1.5", "86401", "²"])
def test_limit_for_answers_that_is_none_is_refused_before_a_node_acts(seconds: str) -> None:
    pcs = ClusterLine(make_cluster("n1", "n2"), "n1")
    said = pcs.refused(f"cluster enable --all --request-timeout={seconds}")
    assert f"'{seconds}' is not a valid --request-timeout value" in said
    assert pcs.network.log == []
    pcs.ok("cluster enable --all --request-timeout=86400")
