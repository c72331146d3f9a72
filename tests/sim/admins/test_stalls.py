"""A node that keeps stalling is fenced, and one that has stalled blames nobody for it."""

from contextlib import contextmanager

import pytest
from outage_stories import unplug
from test_fence_gate import FOR_GOOD_MS, cluster_with, long, partition, seconds_until_fenced

from paceline.sim.client_network import GATEWAY

STALL_S, DAEMON_LOST_S = 8, 60


@contextmanager
def patient_cluster(**options):
    """node1 would fence at once, and is itself fenced only after 15 s."""
    with cluster_with(**options) as cluster:
        cluster.change("pcs stonith update bmc pcmk_delay_base=node1:15s --force")
        yield cluster


def stall(cluster, seconds=STALL_S, name="node1"):
    cluster.machine(name).freeze()
    cluster.wait(seconds)
    cluster.machine(name).thaw()


@pytest.mark.parametrize("nodes", [2, 3])
def test_node_is_fenced_at_its_third_stall_although_it_is_back(nodes):
    with patient_cluster(nodes=nodes) as cluster:
        for expected in ([], [], ["node1"]):
            stall(cluster)
            cluster.wait(20)
            assert cluster.fenced() == expected
        assert "node1 stalled 3 times" in cluster.do("pcs stonith history", on="node2")
        assert (cluster.nodes_of("R"), cluster.violations()) == (["node2"], [])


@pytest.mark.parametrize(("period_s", "expected"), [(295, ["node1"]), (305, [])])
def test_only_the_stalls_of_ten_minutes_count(period_s, expected):
    with patient_cluster() as cluster:
        for _ in range(3):
            stall(cluster)
            cluster.wait(period_s - STALL_S)
        assert cluster.fenced() == expected


def test_stalls_of_an_earlier_boot_do_not_count():
    with patient_cluster() as cluster:
        for _ in range(5):
            stall(cluster)
            cluster.wait(40)
        assert cluster.fenced() == ["node1"]


@pytest.mark.parametrize("nodes", [2, 3])
def test_node_whose_cable_keeps_failing_has_not_stalled(nodes):
    with patient_cluster(nodes=nodes) as cluster:
        for _ in range(4):
            unplug(cluster, "node1", STALL_S, with_bmc=False)
            cluster.wait(20)
        assert (cluster.fenced(), cluster.violations()) == ([], [])


def test_node_without_the_clients_network_counts_no_stall():
    with patient_cluster() as cluster:
        cluster.world.network.disconnect(GATEWAY, FOR_GOOD_MS)
        for _ in range(3):
            stall(cluster)
            cluster.wait(60)
        assert cluster.fenced() == []


def test_node_that_wakes_up_before_its_links_does_not_fence_the_other():
    """Real Corosync then forms a ring alone, if its consensus timeout is short."""
    with patient_cluster() as cluster:
        stall(cluster, 5)
        partition(cluster)
        cluster.wait(4)
        assert "will reboot" in cluster.do("pcs stonith history", on="node1")
        cluster.world.engine.heal()
        cluster.wait(40)
        assert (cluster.fenced(), cluster.violations()) == ([], [])


@pytest.mark.parametrize("login_s", [(0, 0), (2, 7), (10, 20), (25, 50)], ids=str)
@pytest.mark.parametrize("seed", [1, *(pytest.param(x, marks=long) for x in range(2, 21))])
def test_node_that_has_stalled_loses_the_race_if_the_partition_lasts(seed, login_s):
    with cluster_with(seed=seed) as cluster:
        cluster.world.devices.login_ms = (1000 * login_s[0], 1000 * login_s[1])
        stall(cluster, 1.5)
        partition(cluster)
        seconds_until_fenced(cluster)
        assert cluster.fenced() == ["node1"]


def test_daemon_that_stalls_beside_its_corosync_is_fenced_at_the_third_time():
    with cluster_with(nodes=3) as cluster:
        cluster.change("pcs stonith update bmc pcmk_delay_base=node3:60s --force")
        for expected in ([], [], ["node3"]):
            cluster.machine("node3").daemon.freeze()
            cluster.wait(DAEMON_LOST_S)
            cluster.machine("node3").daemon.thaw()
            cluster.wait(70)
            assert cluster.fenced() == expected


@pytest.mark.parametrize(
    ("stall_s", "later_s", "has_waited"), [(1.2, 0.5, True), (0.6, 0.5, False), (1.2, 6, False)]
)
def test_only_a_stall_that_can_explain_the_loss_delays_a_fencing(stall_s, later_s, has_waited):
    with cluster_with() as cluster:
        stall(cluster, stall_s)
        cluster.wait(later_s)
        cluster.machine("node2").freeze()
        cluster.wait(30)
        assert cluster.fenced() == ["node2"]
        assert ("it had stalled itself" in cluster.do("pcs stonith history")) is has_waited
