"""The maintenance of a service, while its parts really stop and its nodes really fail."""

import pytest
from calm_cluster import calm_cluster
from test_warm_moves import RECORD, holder

from paceline.sim.agents import Trouble

BEGIN, END = "paceline service maintenance v", "paceline service unmaintenance v"


@pytest.fixture
def cluster():
    with calm_cluster(nodes=2, is_empty=True, is_stateless=True) as made:
        made.change(f"pcs resource meta v {RECORD}", "pcs constraint location v prefers node1=10")
        yield made


def stop_servers(cluster):
    for node in ("node1", "node2"):
        cluster.world.services.stop("w", node)


def test_server_stays_stopped_and_starts_at_the_end_without_a_failure(cluster):
    cluster.do(BEGIN)
    stop_servers(cluster)
    cluster.wait(30)
    cluster.do("pcs resource refresh")
    assert cluster.nodes_of("w") == [] and "DOWN" not in cluster.run("paceline overview").out
    cluster.do(END, BEGIN)
    stop_servers(cluster)
    before = cluster.events("v1")
    assert "It is running on node1" in cluster.do(END)
    assert cluster.nodes_of("w") == ["node1", "node2"] and cluster.events("v1") == before
    assert "Failed" not in cluster.do("pcs status")
    assert "paceline-temporary" not in cluster.do("cibadmin -Q")


def test_start_that_fails_at_the_end_is_an_outage(cluster):
    cluster.do(BEGIN)
    stop_servers(cluster)
    for node in ("node1", "node2"):
        cluster.machine(node).agents.troubles["w", "start"] = Trouble("refuse", 9)
    assert "has ended, but it is not running" in cluster.run(END).err
    assert "DOWN" in cluster.run("paceline overview").out


def test_lost_node_has_no_successor_and_is_reported(cluster):
    cluster.do(BEGIN)
    cluster.unplug("node1")
    cluster.wait(20)
    assert holder(cluster) == [] and "DOWN" in cluster.run("paceline overview", on="node2").out
    cluster.do(END, on="node2")
    assert holder(cluster) == ["node2"]
