"""A guest that is paused with a shared disk mounted never gets to write to it again."""

import pytest
from calm_cluster import calm_cluster
from test_shared_disk_on_guests import DISK, FAILOVER_S, device, disk_on, fenced_by

pytestmark = pytest.mark.safety("0.8.0")


def pause(cluster, node):
    cluster.machine(node).pause(does_clock_jump=False)
    cluster.wait(FAILOVER_S)


def resume(cluster, node):
    cluster.machine(node).thaw()
    cluster.wait(FAILOVER_S)


def test_with_only_watchdogs_the_disk_is_mounted_nowhere_else_meanwhile():
    with disk_on("node2") as cluster:
        pause(cluster, "node2")
        assert cluster.events("fs") == ["start fs node2"]
        resume(cluster, "node2")
        assert len(cluster.nodes_of("fs")) == 1


def test_guest_that_reservations_have_fenced_unfences_itself_only_after_a_reset(monkeypatch):
    with calm_cluster(nodes=2, is_empty=True, has_watchdogs=True, quorum_device="ffsplit") as pair:
        unfenced = []

        def act_without_power(entry):
            entry.acted_us = pair.world.clock.now_us
            if entry.task == "on":
                unfenced.append((entry.target, pair.machine(entry.target).boots))

        monkeypatch.setattr(pair.world.devices, "_act", act_without_power)
        pair.push(
            device("scsi", "devices=/dev/vdb meta provides=unfencing"),
            f"pcs resource create fs ocf:heartbeat:Filesystem {DISK} --force",
            "pcs resource meta fs resource-stickiness=100",
            "pcs constraint location fs prefers node2=50",
        )
        pair.change()
        unfenced.clear()
        pause(pair, "node2")
        assert fenced_by(pair, "node1") == ["scsi"]
        resume(pair, "node2")
        assert unfenced == [("node2", 2)]
        assert pair.events("fs") == ["start fs node2", "start fs node1", "power lost fs node2"]


def test_ban_during_the_pause_does_not_let_sbd_count_after_a_cold_start():
    with disk_on("node3", device("sbd"), nodes=3) as cluster:
        pause(cluster, "node3")
        cluster.do("pcs constraint location fs avoids node3")
        for name in ("node1", "node2"):
            cluster.machine(name).power_off("a reboot")
            cluster.machine(name).power_on()
        cluster.wait(120)
        assert cluster.events("fs") == ["start fs node3"]
