"""Commands that predict quorum count votes as Corosync does."""

import re
from dataclasses import replace
from pathlib import Path

import pytest
from tests.commands.cluster_line import ClusterLine, make_cluster
from tests.commands.nodes_in_memory import MemoryFiles, MemoryNetwork, MemoryPeers
from tests.commands.quorum_reports import (
    DEAD,
    SILENT,
    UNREGISTERED,
    VOTING,
    ReportingEngine,
    report,
)
from tests.history.kept_cluster import KeptCluster, Prompt

from paceline.commands.dispatch.run import Places
from paceline.commands.request.contract import Ports
from paceline.ports.node_calls import FileName, Service

DEVICE = "device {\nmodel: net\nvotes: 1\nnet {\nalgorithm: ffsplit\n}\n}"
TIE = "auto_tie_breaker: 1"
BREAKS_TIES = "Quorate AutoTieBreaker"
LOSS = "will cause a loss of the quorum"


def up(*ids: int) -> dict[int, int]:
    return dict.fromkeys(ids, 1)


def with_device(first: str, second: str) -> str:
    return report(up(1, 2), expected=3, needed=2, device={1: first, 2: second})


def running(nodes: int, quorum: str, text: str) -> MemoryNetwork:
    network = make_cluster(*(f"worker{number}" for number in range(1, nodes + 1)))
    for node in network.nodes.values():
        conf = node.files[FileName.COROSYNC_CONF].decode().replace("two_node: 1", "")
        node.files[FileName.COROSYNC_CONF] = f"{conf}\nquorum {{\n{quorum}\n}}\n".encode()
        node.active |= {Service.COROSYNC: True, Service.PACELINE: True}
        node.quorum = text
    return network


def prompt(network: MemoryNetwork) -> ClusterLine:
    engine = ReportingEngine(network.nodes["worker1"].quorum)
    return ClusterLine(network, "worker1", open_engine_tools=lambda: engine)


TWO_NODE = report(up(1, 2), expected=2, needed=1, flags="2Node Quorate WaitForAll")
TIED_PAIR = report(up(1, 2), expected=2, needed=2, flags=BREAKS_TIES)
TIED_FOUR = report(up(1, 2, 3, 4), expected=4, needed=3, flags=BREAKS_TIES)
TIED_THREE_OF_FOUR = report(up(2, 3, 4), expected=4, needed=3, flags=BREAKS_TIES)
WEIGHTED = report({1: 3, 2: 1, 3: 1}, expected=5, needed=3)
LOWERED = report(up(1, 2, 3), expected=3, needed=2, flags="Quorate LastManStanding")


@pytest.mark.parametrize("is_asked_here", [True, False])
@pytest.mark.parametrize(
    ("nodes", "quorum", "text", "words", "is_refused"),
    [
        (2, "two_node: 1", TWO_NODE, "worker2", False),
        (2, "", report(up(1, 2), expected=2, needed=2), "worker2", True),
        (2, DEVICE, with_device(VOTING, VOTING), "worker2", False),
        (2, DEVICE, with_device(SILENT, SILENT), "worker2", True),
        (2, DEVICE, with_device(SILENT, SILENT), "WORKER2", True),
        (2, DEVICE, with_device(SILENT, SILENT), "worker1 worker2", False),
        (2, DEVICE, with_device(UNREGISTERED, VOTING), "worker2", True),
        (2, DEVICE, with_device(VOTING, DEAD), "worker2", False),
        (2, TIE, TIED_PAIR, "worker1", True),
        (2, TIE, TIED_PAIR, "worker2", False),
        (2, TIE, TIED_PAIR, "worker1 --pacemaker", False),
        (2, f"{TIE}\nauto_tie_breaker_node: highest", TIED_PAIR, "worker2", True),
        (4, TIE, TIED_FOUR, "worker3 worker4", False),
        (4, TIE, TIED_FOUR, "worker1 worker4", True),
        (4, TIE, TIED_THREE_OF_FOUR, "worker4", False),
        (4, TIE, TIED_THREE_OF_FOUR, "worker2", True),
        (4, f"{TIE}\nauto_tie_breaker_node: 1 4", TIED_THREE_OF_FOUR, "worker4", True),
        (3, "", WEIGHTED, "worker1", True),
        (3, "", WEIGHTED, "worker2 worker3", False),
        (5, "last_man_standing: 1", LOWERED, "worker3", False),
        (5, "", report(up(1, 2), expected=5, needed=3, flags=""), "worker2", False),
    ],
)
def test_stop_is_refused_exactly_when_the_others_lose_quorum(
    nodes: int, quorum: str, text: str, words: str, is_refused: bool, is_asked_here: bool
) -> None:
    network = running(nodes, quorum, text)
    line = prompt(network) if is_asked_here else ClusterLine(network, "worker1")
    status, _, err = line(f"cluster stop {words}")
    assert (status, LOSS in err, network.log == []) == (int(is_refused), is_refused, is_refused)


def test_refusal_gives_the_figures_of_the_running_corosync() -> None:
    text = report(up(1, 2), expected=2, needed=2, flags="Quorate LastManStanding")
    err = prompt(running(3, "last_man_standing: 1", text)).refused("cluster stop worker2")
    assert "1 of 2 votes would remain, and 2 are needed" in err


def test_node_without_its_daemon_does_not_keep_the_quorum() -> None:
    network = running(3, "", report(up(1, 2, 3), expected=3, needed=2))
    network.nodes["worker3"].active[Service.PACELINE] = False
    err = ClusterLine(network, "worker1").refused("cluster stop worker2")
    assert "Paceline is not running on worker3" in err


def test_removal_is_refused_when_the_others_lose_quorum() -> None:
    network = running(4, "", report(up(1, 2, 3, 4), expected=4, needed=3))
    assert LOSS in prompt(network).refused("cluster node remove worker3 worker4")
    assert network.log == []
    prompt(network).ok("cluster node remove worker4")


@pytest.mark.parametrize(("state", "warnings"), [(VOTING, 0), (SILENT, 1), (UNREGISTERED, 1)])
def test_doctor_warns_of_a_device_that_does_not_vote(state: str, warnings: int) -> None:
    out = prompt(running(2, DEVICE, with_device(VOTING, state))).ok("doctor")
    assert out.count("warn  quorum device The quorum device does not vote for worker2") == warnings
    assert ("lost if worker1 stops" in out) is bool(warnings)


def test_doctor_warns_of_a_node_without_quorum() -> None:
    text = report(up(1), expected=2, needed=1, flags="2Node WaitForAll")
    out = prompt(running(2, "two_node: 1", text)).ok("doctor")
    assert "no quorum: 1 of 2 votes, 1 needed; waiting until all nodes have been online once" in out


class Admin(Prompt):
    """A user on node b of real replicas. Its Corosync gives a made-up report; c has no vote."""

    def __init__(self, cluster: KeptCluster, state: str) -> None:
        super().__init__(cluster, "b")
        self._network = make_cluster("a", "b", "c")
        files = self._network.nodes["b"].files
        files[FileName.COROSYNC_CONF] += f"quorum {{\n{DEVICE}\n}}\n".encode()
        device = dict.fromkeys((1, 2, 3), state)
        self._report = report({1: 1, 2: 1, 3: 0}, expected=3, needed=2, device=device)

    def _ports(self, places: Places) -> Ports:
        return replace(
            super()._ports(places),
            files=MemoryFiles(self._network.nodes["b"]),
            open_engine_tools=lambda: ReportingEngine(self._report),
            open_peers=lambda: MemoryPeers(self._network, "b"),
            open_node=lambda: self._network.node("b"),
        )


@pytest.mark.parametrize("state", [VOTING, SILENT])
def test_status_and_dry_runs_know_whether_the_device_votes(tmp_path: Path, state: str) -> None:
    admin = Admin(KeptCluster(tmp_path), state)
    is_dead = state == SILENT
    assert ("The quorum device does not vote" in admin.ok("status")) is is_dead
    for line in ("stop b --force", "kill", "destroy"):
        out = admin.ok(f"cluster {line} --dry-run")
        assert ("would have no quorum" in out) is is_dead
        assert ("web: stays down" in out) is is_dead, out
        assert is_dead or re.search(r"Move +web", out), out
