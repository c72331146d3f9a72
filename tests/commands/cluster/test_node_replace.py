"""`cluster node replace` on real replicas, with the nodes' systems in memory."""

from pathlib import Path

import pytest
from tests.commands.examples.example_cluster import ExampleCluster, Host
from tests.commands.service.hosts_with_servers import install

from paceline.ports.node_calls import FileName, Service

NODES = tuple(f"node{n}" for n in (1, 2, 3, 5, 6))
REPLACE = "paceline cluster node replace node3"
STATUS_PAGE = "/etc/apache2/conf-enabled/paceline-status.conf"


class Cluster(ExampleCluster):
    is_erased = False

    def _pause(self, wait_ms: int) -> None:
        """The new machine's replica joins once its daemon was started."""
        new = self.network.nodes["node3"]
        if self.is_erased and new.active.get(Service.PACELINE):
            self.is_erased = False
            self.replicas.start("node3")
        super()._pause(wait_ms)


@pytest.fixture
def cluster(tmp_path: Path) -> ExampleCluster:
    """A cluster with a web service, whose node3 was reinstalled."""
    made = Cluster(tmp_path, NODES, ("property set stonith-enabled=false --force",))
    hosts = made.network.nodes
    for name in NODES:
        install(hosts[name].system, hosts[name].addresses[0])
    made.run("paceline service add web --address 192.168.222.30/24")
    made.lose("node3")
    made.network.silent.clear()
    hosts["node3"] = Host(name="node3", addresses=hosts["node3"].addresses, network=made.network)
    install(hosts["node3"].system, hosts["node3"].addresses[0])
    made.is_erased = True
    return made


@pytest.mark.parametrize("down", [(), ("node2",)], ids=["others-online", "another-is-down"])
def test_machine_gets_the_cluster_and_the_service(cluster: ExampleCluster, down) -> None:
    cluster.lose(*down)
    assert "node3 has rejoined" in cluster.run(REPLACE)
    new = cluster.network.nodes["node3"]
    for name in (FileName.COROSYNC_CONF, FileName.COROSYNC_AUTHKEY, FileName.CLUSTER_CA):
        assert new.files[name] == cluster.host.files[name]
    assert STATUS_PAGE in new.system.paths
    assert not new.system.units["apache2"].is_enabled
    assert new.enabled[Service.PACELINE]


def test_machine_joins_only_once_it_has_the_services_software(cluster: ExampleCluster) -> None:
    new = cluster.network.nodes["node3"]
    new.system.programs -= {"apache2", "apache2ctl"}
    assert "Run on node3: apt install apache2" in cluster.run(REPLACE, 1)
    assert not new.enabled.get(Service.PACELINE)
    install(new.system, new.addresses[0])
    assert "node3 has rejoined" in cluster.run(REPLACE)
