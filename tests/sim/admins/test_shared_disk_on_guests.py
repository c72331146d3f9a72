"""A lost virtual machine may only be paused, so nothing inside it fences its shared disk."""

import json
from contextlib import contextmanager

import pytest
from calm_cluster import calm_cluster

from paceline.sim.agents import Trouble

pytestmark = pytest.mark.safety("0.8.0")

FAILOVER_S = 90
DISK = "device=/dev/vdb directory=/srv fstype=ext4"
HOSTS = "pcmk_host_list=node1,node2,node3"
either_node = pytest.mark.parametrize(("one", "other"), [("node1", "node2"), ("node2", "node1")])


def device(agent, options=""):
    return f"pcs stonith create {agent} fence_{agent} {HOSTS} {options} --force"


def reboot(cluster, *names):
    for name in names:
        cluster.machine(name).power_off("a reboot")
        cluster.machine(name).power_on()
    cluster.wait(FAILOVER_S)


@contextmanager
def disk_on(node, *devices, parameters=DISK, bare_metal=(), nodes=2):
    witness = "ffsplit" if nodes == 2 else "none"
    with calm_cluster(
        nodes=nodes, is_empty=True, has_watchdogs=True, quorum_device=witness
    ) as cluster:
        for name in bare_metal:
            cluster.machine(name).is_bare_metal = True
            reboot(cluster, name)
        cluster.push(
            *devices,
            f"pcs resource create fs ocf:heartbeat:Filesystem {parameters} --force",
            "pcs resource meta fs resource-stickiness=100",
            f"pcs constraint location fs prefers {node}=50",
        )
        cluster.change()
        assert cluster.nodes_of("fs") == [node]
        yield cluster
        assert cluster.violations() == []


def silence(cluster, node, seconds=FAILOVER_S):
    """For the others, this cannot be told from a pause."""
    cluster.unplug(node)
    cluster.machine(node).unplugged = 1
    cluster.world.devices.unplugged.discard(node)
    cluster.wait(seconds)


def fenced_by(cluster, on):
    records = cluster.machine(on).daemon.replica.status().fencing
    return [each.device for each in records if each.is_real]


def concerns(cluster, on="node1"):
    said = cluster.run("paceline overview --json", on).out
    return {each["code"]: each for each in json.loads(said)["concerns"] if not each["root"]}


@either_node
def test_disk_waits_for_a_confirmation_and_the_overview_says_so_before(one, other):
    with disk_on(one) as cluster:
        warning = concerns(cluster)["unfenceable"]
        assert f"{one} cannot be fenced" in warning["what"]
        assert "/dev/vdb" in warning["why"] and "confirm" in warning["why"]
        assert "paused virtual machine" in cluster.run("paceline foresee --single").out
        silence(cluster, one, seconds=600)
        assert cluster.nodes_of("fs") == []
        lost = concerns(cluster, other)["node-lost"]
        assert "considered fenced after" not in lost["why"]
        assert lost["remedies"][0]["command"] == f"pcs stonith confirm {one}"
        cluster.world.judge.saw_confirmed_off(one)
        cluster.do(f"pcs stonith confirm {one} --force", on=other)
        cluster.wait(10)
        assert cluster.nodes_of("fs") == [other]


def test_request_to_fence_does_not_rest_on_the_watchdog_either():
    with disk_on("node2") as cluster:
        silence(cluster, "node2", seconds=20)
        end = cluster.run("pcs stonith fence node2")
        assert end.status and "paused virtual machine" in end.err
        assert cluster.nodes_of("fs") == []


def test_guest_that_reboots_needs_no_person():
    with disk_on("node1") as cluster:
        silence(cluster, "node1")
        cluster.machine("node1").unplugged = 0
        cluster.machine("node1").power_on()
        cluster.wait(FAILOVER_S)
        assert len(cluster.nodes_of("fs")) == 1


@either_node
def test_standby_is_fenced_by_its_watchdog(one, other):
    with disk_on(one) as cluster:
        silence(cluster, other)
        assert fenced_by(cluster, one) == ["watchdog"]
        assert cluster.nodes_of("fs") == [one]


def test_stopped_disk_keeps_no_node_from_being_fenced():
    with disk_on("node2") as cluster:
        cluster.change("pcs resource disable fs")
        assert "unfenceable" not in concerns(cluster)
        silence(cluster, "node2")
        assert fenced_by(cluster, "node1") == ["watchdog"]


@pytest.mark.parametrize("is_known", [True, False])
def test_node_that_may_be_mounting_the_disk_waits(is_known):
    """The others may never get the entry that releases the start."""
    with disk_on("node1") as cluster:
        cluster.machine("node2").agents.troubles["fs", "start"] = Trouble("hang", 1)
        if not is_known:
            cluster.do("pcs node standby node2")
        cluster.do("pcs resource ban fs node1 --force")
        cluster.wait(3)
        records = cluster.machine("node1").daemon.replica.status().nodes[1].activations
        assert bool(records) == is_known
        silence(cluster, "node2")
        assert fenced_by(cluster, "node1") == []


def test_deleting_the_resource_of_a_lost_node_changes_nothing():
    with disk_on("node2", nodes=3) as cluster:
        silence(cluster, "node2", seconds=20)
        cluster.do("cibadmin --delete --xpath //rsc_location", "crm_resource -D -r fs -t primitive")
        cluster.wait(FAILOVER_S)
        assert fenced_by(cluster, "node1") == []


@pytest.mark.parametrize("trouble", ["dead", "fail"])
def test_wait_never_replaces_the_answer_of_the_hypervisor(trouble):
    with disk_on("node2", device("virsh")) as cluster:
        assert "unfenceable" not in concerns(cluster)
        cluster.world.devices.trouble = trouble
        silence(cluster, "node2", seconds=300)
        assert cluster.nodes_of("fs") == []
        cluster.world.devices.trouble = ""
        cluster.wait(200)
        assert fenced_by(cluster, "node1") == ["virsh"]
        assert cluster.nodes_of("fs") == ["node1"]


@pytest.mark.parametrize(
    ("devices", "expected"),
    [
        ([device("sbd")], []),
        ([device("sbd"), device("virsh")], ["virsh"]),
        ([device("scsi", "devices=/dev/vdc")], []),
        ([device("scsi", "devices=/dev/vdc,/dev/vdb")], ["scsi"]),
    ],
    ids=["sbd", "sbd before the hypervisor", "another disk", "this disk"],
)
def test_only_a_device_that_reaches_a_paused_guest_counts(devices, expected):
    with disk_on("node2", *devices) as cluster:
        assert ("unfenceable" in concerns(cluster)) == (not expected)
        silence(cluster, "node2")
        assert fenced_by(cluster, "node1") == expected
        assert ("node1" in cluster.nodes_of("fs")) == bool(expected)


@pytest.mark.parametrize(
    "parameters", ["device=/dev/drbd0 fstype=ext4", "device=tmpfs fstype=tmpfs"]
)
def test_other_storage_fails_over_by_watchdog(parameters):
    with disk_on("node2", parameters=parameters) as cluster:
        assert "unfenceable" not in concerns(cluster)
        silence(cluster, "node2")
        assert cluster.nodes_of("fs") == ["node1"]


@pytest.mark.parametrize("bare_metal", ["node1", "node2"])
@pytest.mark.parametrize("restarts", [False, True])
def test_platform_of_the_lost_node_decides(bare_metal, restarts):
    with disk_on("node2", bare_metal=(bare_metal,)) as cluster:
        silence(cluster, "node2", seconds=8)
        if restarts:
            cluster.machine("node1").kill_daemon()
        cluster.wait(2 * FAILOVER_S)
        assert cluster.nodes_of("fs") == ["node1"] * (bare_metal == "node2")


@pytest.mark.parametrize("is_bare_metal", [False, True])
def test_platform_is_remembered_through_a_cold_start(is_bare_metal):
    bare_metal = ("node3",) * is_bare_metal
    with disk_on("node3", device("sbd"), bare_metal=bare_metal, nodes=3) as cluster:
        silence(cluster, "node3", seconds=0)
        reboot(cluster, "node1", "node2")
        cluster.wait(FAILOVER_S)
        assert fenced_by(cluster, "node1") == ["sbd"] * is_bare_metal
