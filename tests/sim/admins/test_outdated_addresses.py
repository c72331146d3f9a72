"""A node that starts alone may have an outdated address for a remote node."""

import pytest
from calm_cluster import calm_cluster

READDRESS = "pcs resource update remote1 server=remote1-new"
DELETE = "crm_resource -D -r remote1 -t primitive"
CREATE = (
    "pcs resource create R ocf:heartbeat:Dummy",
    "pcs constraint location R prefers remote1=100",
)


def unplug(cluster, *names):
    for name in names:
        cluster.machine(name).power_off("a power cut")
        cluster.machine(name).unplugged += 1


def plug_in(cluster, *names):
    for name in names:
        cluster.machine(name).unplugged -= 1
        cluster.machine(name).power_on()
    cluster.wait(120)


@pytest.fixture
def without_node1():
    with calm_cluster(nodes=2, is_empty=True, remotes=1, quorum_device="ffsplit") as cluster:
        cluster.change(*CREATE)
        unplug(cluster, "node1")
        cluster.wait(90)
        assert cluster.nodes_of("R") == ["remote1"]
        yield cluster


@pytest.mark.parametrize("change", [READDRESS, DELETE])
def test_remote_nodes_stay_while_a_node_is_absent_that_could_start_alone(without_node1, change):
    end = without_node1.run(change, on="node2")
    assert end.status == 1
    assert "remote1 cannot be added, removed or given a new address while node1" in end.err
    without_node1.do("pcs resource meta remote1 priority=1", on="node2")
    plug_in(without_node1, "node1")
    without_node1.change(READDRESS)
    assert without_node1.nodes_of("R") == ["remote1-new"]


@pytest.mark.parametrize("change", [READDRESS, DELETE])
@pytest.mark.parametrize("is_rebooted", [False, True])
def test_copy_at_an_outdated_address_blocks_a_second_one(without_node1, change, is_rebooted):
    cluster = without_node1
    cluster.do(f"{change} --force", "crm_resource --wait --timeout 110s", on="node2")
    cluster.do("pcs cluster stop --force", on="node2")
    unplug(cluster, "node2")
    plug_in(cluster, "node1")
    assert cluster.nodes_of("R") == ["remote1"]
    if is_rebooted:
        unplug(cluster, "node1")
    plug_in(cluster, "node2", *["node1"] * is_rebooted)
    assert cluster.violations() == []
    if change == DELETE:
        assert cluster.nodes_of("R") == ["node2"]  # The unknown remote node was fenced.
    else:
        assert cluster.nodes_of("R") == ["remote1"]
        assert "paceline release R remote1" in cluster.run("pcs status").out


@pytest.mark.parametrize("change", [READDRESS, DELETE])
@pytest.mark.safety("0.5.0")
def test_remote_node_stays_until_it_is_reached_after_all_members_have_rebooted(change):
    with calm_cluster(nodes=3, is_empty=True, remotes=1) as cluster:
        cluster.change(*CREATE, "pcs property set maintenance-mode=true")
        unplug(cluster, "node1", "node2", "node3")
        plug_in(cluster, "node1", "node2", "node3")
        end = cluster.run(change)
        assert end.status == 1 and "remote1 has not been reached" in end.err
        cluster.change("pcs property set maintenance-mode=false")
        cluster.change(READDRESS)
        assert cluster.nodes_of("R") == ["remote1-new"]
        assert cluster.violations() == []


def test_remote_node_that_was_disabled_can_be_changed_after_all_members_have_rebooted():
    with calm_cluster(nodes=3, is_empty=True, remotes=1) as cluster:
        cluster.change("pcs resource disable remote1")
        unplug(cluster, "node1", "node2", "node3")
        plug_in(cluster, "node1", "node2", "node3")
        assert cluster.run(READDRESS).status == 0


def test_remote_node_that_was_disabled_in_maintenance_may_still_run_resources():
    with calm_cluster(nodes=3, is_empty=True, remotes=1) as cluster:
        cluster.change(*CREATE, "pcs property set maintenance-mode=true")
        cluster.do("pcs resource disable remote1")
        unplug(cluster, "node1", "node2", "node3")
        plug_in(cluster, "node1", "node2", "node3")
        assert "remote1 has not been reached" in cluster.run(READDRESS).err
