"""`init --add` in a cluster that has a service of `service add`."""

import json
from pathlib import Path
from types import SimpleNamespace

import pytest
from tests.commands.examples.example_cluster import ExampleCluster
from tests.commands.service.hosts_with_servers import DISK, install

from paceline.commands.init import command, summary
from paceline.commands.request.steps import StepResult
from paceline.ports.host_calls import DiskState, PathKind, PathState
from paceline.ports.node_calls import Service

WEB = "paceline service add web --address 192.168.222.30/24"
ADD = "paceline init --add node4"
STATUS_PAGE = "/etc/apache2/conf-enabled/paceline-status.conf"


class Cluster(ExampleCluster):
    def __init__(self, folder: Path) -> None:
        super().__init__(
            folder, ("node1", "node2"), ("property set stonith-enabled=false --force",)
        )
        for host in self.network.nodes.values():
            install(host.system, host.addresses[0])
        self.new = self.network.nodes["node4"]


@pytest.fixture
def cluster(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Cluster:
    """The test bus has no replica for an added node, so its start is not waited for."""
    monkeypatch.setattr(
        command, "_start_nodes", lambda steps, which: steps.run("cluster", "start", *which)
    )
    return Cluster(tmp_path)


def test_server_is_prepared_and_stopped_before_the_node_starts(cluster: Cluster) -> None:
    cluster.run(WEB)
    said = cluster.run(ADD)
    assert said.index("+ node4: systemctl disable --now apache2") < said.index(
        "cluster start node4"
    )
    assert STATUS_PAGE in cluster.new.system.paths


def test_node_without_the_software_is_added_with_a_warning(cluster: Cluster) -> None:
    cluster.run(WEB)
    cluster.new.system.programs -= {"apache2", "apache2ctl"}
    assert "'web' cannot run on node4 yet: apache is not installed on node4" in cluster.run(ADD)
    assert cluster.new.active[Service.PACELINE]


def test_service_with_its_own_nodes_is_kept_off_the_new_one(cluster: Cluster) -> None:
    cluster.run(f"{WEB} --nodes node1,node2")
    cluster.run(ADD)
    assert "location-web-node4" in cluster.run("paceline constraint --full")
    assert cluster.new.system.units["apache2"].is_active


@pytest.mark.safety("0.8.0")
def test_service_is_kept_off_a_new_node_with_another_disk(cluster: Cluster) -> None:
    for host in cluster.network.nodes.values():
        host.system.disks[DISK] = DiskState(content="xfs", uuid="2" if host is cluster.new else "1")
        host.system.paths[DISK] = PathState(kind=PathKind.BLOCK_DEVICE)
    cluster.run(f"{WEB} --device {DISK} --directory /srv/uploads --without-fencing")
    assert f"kept off node4: {DISK} on node4 is not the service's disk" in cluster.run(ADD)
    assert "location-web-node4" in cluster.run("paceline constraint --full")
    assert "nodes=node1,node2" in cluster.run("paceline resource config web")


def test_examination_that_is_under_way_is_waited_for_and_is_no_threat(cluster: Cluster) -> None:
    cluster.run(WEB)
    standby = "node2" if "running on node1" in cluster.run("paceline service show web") else "node1"
    cluster.replicas.crash(standby)
    cluster.replicas.start(standby)
    cluster.replicas.rest()
    assert "not yet known" in cluster.run("pcs monitoring troubles --output-format=json")
    cluster._pause = lambda _wait_ms: cluster.run("paceline service verify web")
    assert "not yet known" not in cluster.run(ADD)


def test_failure_that_all_services_survive_is_no_empty_threat() -> None:
    cases = [{"faults": [{"text": "node2 loses power"}]}]
    finding = {"level": "mistake", "code": "power", "why": "", "change": "", "cases": cases}
    result = StepResult(status=1, out=json.dumps({"findings": [finding]}))
    site = SimpleNamespace(steps=SimpleNamespace(read=lambda *_: result))
    assert not list(summary._foreseen(site, is_link_named=False))
