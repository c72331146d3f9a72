"""Every virtual IP is announced when its network returns, and only by the node that keeps it."""

from collections import Counter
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


def test_address_that_asks_for_no_refresh_is_not_announced(cluster):
    cluster.change("pcs resource update ip1 arp_count_refresh=0 --force")
    heard = listen(cluster)
    cluster.wait(25)
    assert {each[2] for each in heard} == {ADDRESSES[0], ADDRESSES[2]}


def test_address_that_nodes_share_is_not_announced_while_one_has_all_instances(cluster):
    cluster.change(
        "pcs node standby node2 node3",
        "pcs resource create shared ocf:heartbeat:IPaddr2 ip=192.0.2.9 --force"
        " clone meta globally-unique=true clone-max=1",
    )
    heard = listen(cluster)
    cluster.wait(25)
    assert cluster.world.network.holders("192.0.2.9") == ["node1"]
    assert {each[2] for each in heard} == set(ADDRESSES)


@pytest.mark.parametrize(("nodes", "policy"), [(2, "stop"), (3, "freeze")])
def test_node_that_may_have_been_fenced_off_its_disks_announces_nothing(nodes, policy):
    with calm_cluster(nodes=nodes, is_empty=True) as cluster:
        cluster.push(
            f"pcs property set no-quorum-policy={policy}",
            "pcs resource create ip ocf:heartbeat:IPaddr2 ip=192.0.2.7 --force",
            "pcs constraint location ip prefers node1",
        )
        cluster.change()
        for name in ("node2", "node3")[: nodes - 1]:
            cluster.unplug(name)
        cluster.wait(15)
        heard = listen(cluster)
        cluster.wait(25)
        assert cluster.nodes_of("ip") == ["node1"] and heard == []


def test_many_addresses_are_announced_together():
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        create = "pcs resource create ip{0} ocf:heartbeat:IPaddr2 ip=192.0.2.{0} group site --force"
        cluster.push(*map(create.format, range(1, 31)), "pcs resource meta site ordered=false")
        heard = listen(cluster)
        cluster.change()
        cluster.wait(10)
        first_ms = {address: at_ms for at_ms, _, address in reversed(heard)}.values()
        assert len(first_ms) == 30 and max(first_ms) - min(first_ms) < 3_000
        assert min(Counter(address for _, _, address in heard).values()) >= 4, "all are repeated"


def test_many_addresses_that_started_in_turn_are_refreshed_together():
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        create = "pcs resource create ip{0} ocf:heartbeat:IPaddr2 ip=192.0.2.{0} group site --force"
        cluster.push(*map(create.format, range(1, 41)), "pcs resource meta site ordered=false")
        cluster.change()
        cluster.wait(7)
        cluster.change(create.format(41))
        cluster.wait(45)
        heard = listen(cluster)
        cluster.wait(40)
        assert len(heard) == 2 * 41 and len({at_ms for at_ms, _, _ in heard}) == 2
