"""Every virtual IP is announced when its network returns, and only by the node that keeps it."""

from itertools import pairwise

import pytest
from calm_cluster import calm_cluster

from paceline.sim.agents import Trouble

ADDRESSES = ("192.0.2.7", "192.0.2.8", "2001:db8::7")


@pytest.fixture
def cluster():
    with calm_cluster(nodes=3, is_empty=True) as made:
        create = "pcs resource create ip{} ocf:heartbeat:IPaddr2 ip={} group site --force"
        made.push(
            *(create.format(*each) for each in enumerate(ADDRESSES)),
            "pcs constraint location site prefers node1=20 node2=10",
        )
        made.change()
        made.wait(5)
        yield made
        assert made.violations() == []


def learned(cluster):
    return {cluster.world.network.learned.get(each) for each in ADDRESSES}


def listen(cluster):
    """Return a list that gets the time, the node and the address of each further announcement."""
    heard, world = [], cluster.world
    world.network.announce = lambda node, ip: heard.append((world.clock.now_ms, node, ip))
    return heard


@pytest.mark.parametrize("outage_s", [15, 32, 95])
def test_addresses_that_moved_behind_a_blocked_port_are_announced_when_it_forwards(
    cluster, outage_s
):
    cluster.world.network.disconnect("node2", outage_s * 1000)
    cluster.do("pcs node standby node1")
    cluster.wait(outage_s - 2)
    assert cluster.nodes_of("ip2") == ["node2"] and learned(cluster) == {"node1"}
    cluster.wait(5)
    assert learned(cluster) == {"node2"}


def test_addresses_are_announced_now_and_then_and_one_at_a_time(cluster):
    heard = listen(cluster)
    cluster.wait(60)
    assert sorted(each[1:] for each in heard) == sorted([("node1", x) for x in ADDRESSES] * 3)
    assert all(later[0] - earlier[0] >= 100 for earlier, later in pairwise(heard))


def test_address_that_waits_for_its_stop_is_not_announced(cluster):
    cluster.change("pcs resource create app ocf:heartbeat:Dummy op stop timeout=90s group site")
    cluster.machine("node1").agents.troubles["app", "stop"] = Trouble("hang", 1)
    cluster.do("pcs node standby node1")
    cluster.wait(2)
    heard = listen(cluster)
    cluster.wait(30)
    assert cluster.nodes_of("ip0") == ["node1"] and heard == []


def test_node_without_quorum_announces_nothing(cluster):
    cluster.change("pcs resource unmanage site")
    cluster.unplug("node2")
    cluster.unplug("node3")
    cluster.wait(15)
    heard = listen(cluster)
    cluster.wait(45)
    assert cluster.nodes_of("ip0") == ["node1"] and heard == []
