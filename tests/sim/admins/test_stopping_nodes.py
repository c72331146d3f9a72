"""Nodes that are stopped together do not take over each other's services first."""

import pytest
from calm_cluster import CalmCluster, calm_cluster

from paceline.ports.node_calls import Service
from paceline.sim.admins import host


def with_web_on_node2(cluster: CalmCluster, monkeypatch: pytest.MonkeyPatch) -> None:
    """Run a service on the one node whose systemd reacts at once."""
    cluster.push(
        "pcs resource create web ocf:heartbeat:Dummy", "pcs constraint location web prefers node2"
    )
    cluster.wait(10)
    stop = host._Systemd._stop

    def stop_late(systemd: host._Systemd, service: Service) -> str:
        if systemd._machine.name != "node2":
            systemd._process.pause(8000)
        return stop(systemd, service)

    monkeypatch.setattr(host._Systemd, "_stop", stop_late)


@pytest.mark.parametrize("command", ["stop --all", "destroy --all --force"])
def test_service_does_not_move_when_all_nodes_stop(
    command: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    with calm_cluster(is_empty=True) as cluster:
        with_web_on_node2(cluster, monkeypatch)
        cluster.do(f"pcs cluster {command}")
        cluster.wait(60)
        assert cluster.events("web") == ["start web node2", "stop web node2"]
        assert not any(machine.daemon for machine in cluster.world.machines)
        assert not cluster.fenced()


def test_service_moves_straight_to_a_node_that_stays(monkeypatch: pytest.MonkeyPatch) -> None:
    with calm_cluster(is_empty=True, nodes=5) as cluster:
        with_web_on_node2(cluster, monkeypatch)
        cluster.change("pcs constraint location web prefers node3=20 node4=10")
        cluster.do("pcs cluster stop node2 node3")
        assert cluster.events("web") == ["start web node2", "stop web node2", "start web node4"]
        cluster.do("pcs cluster start node2 node3 --wait")
        cluster.wait(30)
        assert cluster.nodes_of("web") == ["node2"]
