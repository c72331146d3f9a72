"""Which of two holders stays, and how an address leaves a node whose programs are frozen."""

import pytest
from test_stateless import TAKEN_S, clients_at, holders, most_holders, web
from test_stateless_shown import said

from paceline.model.address_lifetime import LIFETIME_S

NO_FENCING = "pcs property set stonith-enabled=false"


def freeze_programs(cluster):
    cluster.machine("node1").freeze()
    cluster.world.network.keep_kernel_running("node1")


def cut_off(cluster, number, seconds):
    cluster.world.network.disconnect(f"node{number}", int(seconds * 1000))
    cluster.world.engine.cut([frozenset({number})])
    cluster.wait(seconds)
    cluster.world.engine.heal()


def events_since(cluster, count, node):
    return [x.split()[0] for x in cluster.events("v1", "v2")[count:] if x.endswith(node)]


@pytest.mark.parametrize("seconds", [1.8, 15])
@pytest.mark.parametrize(("holder", "standby"), [("node1", 2), ("node2", 1)])
def test_standby_that_was_cut_off_without_a_gateway_gives_way(seconds, holder, standby):
    with web(2, NO_FENCING, "pcs resource disable data") as cluster:
        cluster.change(f"pcs resource move v {holder}")
        cluster.world.network.has_gateway = False
        count = len(cluster.events("v1", "v2"))
        for _ in range(2):
            cut_off(cluster, standby, seconds)
            cluster.wait(15)
        assert "start" in events_since(cluster, count, f"node{standby}")
        assert events_since(cluster, count, holder) == []
        assert (holders(cluster), clients_at(cluster)) == ([holder], holder)
        assert "#unheard" not in cluster.do("pcs cluster cib")


@pytest.mark.parametrize("has_gateway", [True, False])
def test_holder_that_was_cut_off_gives_way(has_gateway):
    with web(2, NO_FENCING, "pcs resource disable data") as cluster:
        cluster.world.network.has_gateway = has_gateway
        count = len(cluster.events("v1", "v2"))
        cut_off(cluster, 1, 15)
        cluster.wait(15)
        assert events_since(cluster, count, "node2") == ["start", "start"]
        assert (holders(cluster), clients_at(cluster)) == (["node2"], "node2")


@pytest.mark.parametrize("is_partitioned", [False, True])
def test_address_leaves_frozen_programs_for_good_without_fencing(is_partitioned):
    with web(2, NO_FENCING, "pcs resource disable data") as cluster:
        count = len(cluster.events("v1", "v2"))
        if is_partitioned:
            # The first new view adds the cluster's own properties to a simulated configuration.
            cluster.machine("node2").kill_daemon()
            cluster.wait(10)
            cluster.world.engine.cut([frozenset({1})])
            cluster.wait(15)
        freeze_programs(cluster)
        assert (most_holders(cluster, LIFETIME_S + 7), holders(cluster)) == (1, ["node2"])
        cluster.machine("node1").thaw()
        cluster.world.engine.heal()
        assert (most_holders(cluster, 30), clients_at(cluster)) == (1, "node2")
        assert events_since(cluster, count, "node2") == ["start", "start"]


@pytest.mark.parametrize(
    "change",
    [
        "pcs property set stonith-enabled=true",
        "pcs property set maintenance-mode=true",
        "pcs resource unmanage v",
        "pcs resource meta v paceline-stateless=",
    ],
)
def test_address_does_not_expire_after(change):
    with web(2, NO_FENCING) as cluster:
        cluster.change(change)
        cluster.world.devices.unplugged.add("node1")
        freeze_programs(cluster)
        cluster.wait(LIFETIME_S + TAKEN_S)
        assert "node1" in holders(cluster)


@pytest.mark.parametrize("seconds", [15, 26])
def test_holder_whose_network_returns_before_the_ring_does_not_draw_the_clients_back(seconds):
    with web(2, NO_FENCING, "pcs resource disable data") as cluster:
        cluster.world.network.disconnect("node1", seconds * 1000)
        cluster.world.engine.cut([frozenset({1})])
        cluster.wait(seconds + 3)
        assert clients_at(cluster) == "node2"
        cluster.world.engine.heal()
        for _ in range(100):
            cluster.wait(0.1)
            assert clients_at(cluster) == "node2"


@pytest.mark.parametrize(("score", "has_gateway"), [("1000", True), ("INFINITY", False)])
def test_address_returns_to_a_preferred_node_only_with_its_network(score, has_gateway):
    with web(2, f"pcs constraint location v prefers node1={score}") as cluster:
        cluster.world.network.has_gateway = has_gateway
        count = len(cluster.events("v1", "v2"))
        cluster.world.network.disconnect("node1", 30_000)
        cluster.wait(25)
        assert (holders(cluster), clients_at(cluster)) == (["node2"], "node2")
        assert events_since(cluster, count, "node2") == ["start", "start"]
        assert "hears the clients' network" in said(cluster, "paceline why v1")
        assert (most_holders(cluster, 20), clients_at(cluster)) == (1, "node1")
        assert "#unheard" not in cluster.do("pcs cluster cib")


def test_address_returns_to_a_preferred_node_after_a_partition():
    with web(2, NO_FENCING, "pcs resource disable data") as cluster:
        cluster.change("pcs constraint location v prefers node1=1000")
        cut_off(cluster, 1, 15)
        cluster.wait(15)
        assert (holders(cluster), clients_at(cluster)) == (["node1"], "node1")
