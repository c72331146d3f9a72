"""`cluster node join`, as the web UI runs it: no terminal, no ssh, and passwords as answers."""

import shlex
from dataclasses import replace
from pathlib import Path

import pytest
from tests.commands.examples.example_cluster import Terminal
from tests.commands.init.test_init import IPMI, Bare, steps
from tests.commands.nodes_in_memory import PASSWORD
from tests.commands.setup_in_memory import FENCE_PASSWORD

from paceline.commands.dispatch.run import Places, Session, run_words
from paceline.commands.request.contract import Ports

pytestmark = pytest.mark.large

JOIN = "cluster node join node4 --fence-address bmc4"


@pytest.fixture
def bare(tmp_path: Path) -> Bare:
    made = Bare(tmp_path)
    made(IPMI)
    return made


def join(bare: Bare, line: str, *answers: str) -> tuple[int, str]:
    def ports(places: Places) -> Ports:
        assert not places.command.is_in_place
        return replace(bare._ports(places), open_ssh=lambda: pytest.fail("ssh was tried"))

    terminal = Terminal(iter(answers))
    session = Session(program="paceline", user="hacluster", cwd="/", environment={})
    status = run_words(shlex.split(line), session=session, terminal=terminal, make_ports=ports)
    assert not [answer for answer in answers if answer in terminal.screen]
    return status, terminal.screen


def test_node_gets_the_clusters_fencing_method(bare: Bare) -> None:
    line = f"{JOIN} --fence-password-file=- --dry-run"
    status, screen = join(bare, line, PASSWORD, FENCE_PASSWORD)
    assert status == 0, screen
    assert "pcs cluster node add node4 --enable" in steps(screen)
    assert "pcs stonith create fence-node4 fence_ipmilan ip=bmc4 " in screen
    assert "BMC bmc4 works from node1, node2" in screen


@pytest.mark.parametrize(("answer", "error"), [("not-it", "node4"), (PASSWORD, "--fence-password")])
def test_missing_password_leaves_the_node_out(bare: Bare, answer: str, error: str) -> None:
    status, screen = join(bare, JOIN, answer)
    assert (status, error in screen.partition("Error:")[2]) == (1, True), screen
    assert not bare.hosts["node4"].files
