"""However the configuration is replaced, what it removes stops before its successor starts."""

import pytest
from calm_cluster import calm_cluster

from paceline.sim.agents import Trouble

SERVICE = "ocf:heartbeat:Dummy state=/run/vip op stop timeout=60s"


def recreation(old, new, node):
    return (
        f"pcs resource delete {old}",
        f"pcs resource create {new} {SERVICE}",
        f"pcs constraint location {new} prefers {node}",
    )


def batch(lines):
    return "pcs config batch " + " ".join(f"'{line.removeprefix('pcs ')}'" for line in lines)


@pytest.fixture
def cluster():
    with calm_cluster(is_empty=True) as cluster:
        cluster.push(*recreation("", "Old", "node2")[1:])
        cluster.change()
        yield cluster
        assert cluster.violations() == []


@pytest.mark.parametrize(
    "way",
    [
        "pcs config checkpoint restore {checkpoint}",
        "pcs cluster cib-push /root/old.xml --config",
        "cibadmin --replace --scope configuration --xml-file /root/old-configuration.xml",
        "pcs cluster apply /root/old.yaml --force",
        batch(recreation("New", "Old", "node2")),
        "pcs config undo",
    ],
)
def test_slow_stop_ends_before_the_successor_starts(cluster, way):
    cluster.do(
        "pcs cluster cib /root/old.xml",
        "pcs cluster cib /root/old-configuration.xml scope=configuration",
    )
    cluster.world.operators.network.hosts["node1"].write(
        "/root/old.yaml", cluster.do("pcs cluster export")
    )
    cluster.push(*recreation("Old", "New", "node1"))
    cluster.change()
    checkpoint = cluster.do("pcs config checkpoint").splitlines()[-1].split()[1].rstrip(":")
    cluster.machine("node1").agents.troubles["New", "stop"] = Trouble("linger", 1)
    cluster.change(way.format(checkpoint=checkpoint))
    assert cluster.events("Old", "New")[-3:] == [
        "start New node1",
        "stop New node1",
        "start Old node2",
    ]


def test_commands_say_what_the_successor_waits_for(cluster):
    release = "paceline release Old node2"
    cluster.do("pcs node maintenance node2", "pcs cluster stop node2")
    assert release in cluster.run("pcs resource delete Old").err
    cluster.do(
        f"pcs resource create New {SERVICE}", "pcs resource create Other ocf:heartbeat:Dummy"
    )
    cluster.wait(20)
    assert (cluster.nodes_of("New"), len(cluster.nodes_of("Other"))) == ([], 1)
    for line in ("paceline why New", "pcs status"):
        text = " ".join(cluster.do(line).split())
        assert "Old may be the same service" in text
        assert release in text
    cluster.world.services.stop("Old", "node2")
    cluster.change(f"{release} --yes")
    assert len(cluster.nodes_of("New")) == 1


def test_status_names_an_orphan_that_is_left_running_if_a_successor_waits_for_it(cluster):
    cluster.do("pcs property set stop-orphan-resources=false")
    cluster.push(
        *recreation("Old", "New", "node1"),
        "pcs constraint location add blind New node2 -INFINITY resource-discovery=never",
    )
    cluster.wait(20)
    text = " ".join(cluster.do("pcs status").split())
    assert "New cannot start: Old may be the same service" in text
    assert "paceline release Old node2" in text
    assert cluster.nodes_of("New") == []


def test_node_that_left_a_resource_running_is_not_replaced(cluster):
    cluster.do("pcs node maintenance node2", "pcs cluster stop node2")
    end = cluster.run("paceline cluster node replace node2")
    assert (end.status, "without stopping Old" in end.err) == (1, True)
    assert "stonith confirm node2" in end.err
