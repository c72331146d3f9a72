"""`upgrade`: a newer format is allowed only when every node is known to read it."""

import json

from tests.commands.command_line import CibInMemory, CommandLine

from paceline.model.identifiers import NodeId, NodeName
from paceline.model.status import ClusterStatus, NodeStatus
from paceline.model.values.json import JsonRecord
from paceline.ports.cib_store import CibSnapshot
from paceline.ports.daemon import Daemon

NODES = ("worker1", "worker2", "worker3")


class Cluster(CibInMemory, Daemon):
    """Three nodes, and what those that are here say of themselves."""

    def __init__(self, **read: int) -> None:
        super().__init__(is_live=True)
        self._read = read
        self.behind: tuple[str, ...] = ()
        self.more_internals: dict[str, str] = {}

    def read(self) -> CibSnapshot:
        nodes = tuple(
            NodeStatus(name=NodeName(name), node_id=NodeId(number))
            for number, name in enumerate(NODES, start=1)
        )
        behind = tuple(map(NodeName, self.behind))
        status = ClusterStatus(now_ms=0, is_quorate=True, nodes=nodes, behind=behind)
        return super().read()._replace(status=status)

    def ask(self, request: JsonRecord, *, timeout_ms: int = 0) -> JsonRecord:
        assert request["do"] == "internals"
        told = " ".join(f"{name}={form}" for name, form in self._read.items())
        versions = " ".join(f"{name}=0.8.0" for name in self._read)
        internals = {"formats-read": told, "node-versions": versions, **self.more_internals}
        return {"ok": True, "internals": internals}


def pcs_in(cluster: Cluster) -> CommandLine:
    pcs = CommandLine(settles=True)
    pcs.cib = pcs.daemon = cluster
    return pcs


def test_newer_format_is_allowed_when_all_nodes_read_it_and_taken_back_again() -> None:
    pcs = pcs_in(Cluster(worker1=2, worker2=2, worker3=2))
    assert "When all nodes are upgraded: pcs upgrade finish" in pcs.ok("upgrade status")
    assert "now uses data format 2" in pcs.ok("upgrade finish")
    assert 'name="paceline-format" value="2"' in pcs.text
    assert "Before you downgrade a node" in pcs.ok("upgrade status")
    assert "Every node can be downgraded" in pcs.ok("upgrade undo")
    assert 'name="paceline-format" value="1"' in pcs.text


def test_upgrade_is_not_finished_while_a_node_is_older_or_away() -> None:
    pcs = pcs_in(Cluster(worker1=2, worker2=1))
    status, _, err = pcs("upgrade finish")
    assert status == 1
    assert "'worker2' has an older release, which reads format 1 and not 2" in err
    assert "'worker3' is offline" in err
    assert "pcs cluster start worker3" in err
    assert "paceline-format" not in pcs.text


def test_node_whose_disk_may_have_the_newer_format_may_not_go_back() -> None:
    cluster = Cluster(worker1=2, worker2=2)
    cluster.behind = ("worker2", "worker3")
    told = pcs_in(cluster).ok("upgrade status")
    assert "newer format on disk: worker3, worker2" in told


def test_nothing_is_to_be_finished_where_there_is_no_newer_format() -> None:
    pcs = pcs_in(Cluster(worker1=1, worker2=1, worker3=1))
    assert "There is no newer data format" in pcs.ok("upgrade finish")
    assert pcs.cib.pushes == 0


def test_status_shows_version_and_commit_of_each_node_as_far_as_it_reports_them() -> None:
    cluster = Cluster(worker1=1, worker2=1, worker3=1)
    cluster.more_internals["node-versions"] = (
        "worker1=paceline-0.2.0+g1a2b3c4d worker2=paceline-0.1.0"
        " worker3=paceline-0.2.0+g00c0ffee.dirty"
    )
    assert pcs_in(cluster).ok("upgrade status").splitlines()[1:4] == [
        "  worker1 reads up to format 1, and runs 0.2.0 (commit 1a2b3c4d)",
        "  worker2 reads up to format 1, and runs 0.1.0 (commit unknown)",
        "  worker3 reads up to format 1, and runs 0.2.0 (commit 00c0ffee with uncommitted changes)",
    ]
    assert json.loads(pcs_in(cluster).ok("upgrade status --json")) == {
        "format": 1,
        "formats_read": {"worker1": 1, "worker2": 1, "worker3": 1},
        "missing": [],
        "behind": [],
        "versions": {
            "worker1": {"version": "0.2.0", "commit": "1a2b3c4d", "dirty": False},
            "worker2": {"version": "0.1.0", "commit": None, "dirty": False},
            "worker3": {"version": "0.2.0", "commit": "00c0ffee", "dirty": True},
        },
    }


def test_format_is_not_a_property_for_people_to_set() -> None:
    status, _, err = CommandLine()("property set paceline-format=2 --force")
    assert status == 1
    assert "use 'pcs upgrade'" in err
