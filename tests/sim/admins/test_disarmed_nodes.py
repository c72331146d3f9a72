"""The durable set of disarmed nodes: who enters it, what it forbids, and how an entry ends."""

import json
from contextlib import contextmanager

import pytest
from calm_cluster import calm_cluster
from test_unheard_leaves import USE_SBD, create, start, stop

either_fencing = pytest.mark.parametrize("has_sbd", [False, True], ids=["watchdogs", "sbd"])


@contextmanager
def service_on(node, *, has_sbd, nodes=3, device="none", **options):
    with calm_cluster(
        nodes=nodes, is_empty=True, has_watchdogs=not has_sbd, quorum_device=device, **options
    ) as cluster:
        create(cluster, node)
        if has_sbd:
            cluster.change(USE_SBD)
            cluster.world.devices.runs_sbd = lambda name: cluster.machine(name).runs_sbd
        yield cluster
        assert cluster.violations() == []


def disarmed(cluster, on):
    return cluster.machine(on).daemon.replica.status().disarmed


def follow_runbook(cluster, order):
    """Enter maintenance, stop the nodes in this order or else together, start them, and end it."""
    machines = cluster.world.machines
    cluster.change("pcs property set maintenance-mode=true")
    for number in order:
        assert stop(cluster, f"node{number}")
    if not order:
        cluster.do("pcs cluster stop --all")
    cluster.wait(30)
    cluster.do("pcs cluster start --all --wait")
    cluster.change("pcs property set maintenance-mode=false")
    assert [each.boots for each in machines] == [1] * len(machines)
    assert (cluster.fenced(), cluster.events("R")) == ([], ["start R node2"])


@pytest.mark.parametrize(
    ("has_sbd", "nodes", "device", "order"),
    [
        (False, 2, "ffsplit", (1, 2)),
        (False, 3, "none", ()),
        (True, 2, "ffsplit", (1, 2)),
        (True, 2, "none", (2, 1)),
        (True, 3, "none", (1, 3, 2)),
        (True, 3, "lms", (1, 3, 2)),
        (True, 4, "ffsplit", (1, 3, 2, 4)),
        (True, 5, "none", ()),
    ],
)
def test_maintenance_stop_and_start_reset_nobody(has_sbd, nodes, device, order):
    with service_on("node2", has_sbd=has_sbd, nodes=nodes, device=device) as cluster:
        follow_runbook(cluster, order)
        assert disarmed(cluster, "node1") == ()


@either_fencing
def test_node_is_shown_as_disarmed_until_it_is_back_and_then_its_reset_counts_again(has_sbd):
    with service_on("node2", has_sbd=has_sbd) as cluster:
        cluster.change("pcs node maintenance node2")
        assert stop(cluster, "node2")
        assert "node2 is disarmed: no watchdog or sbd can fence it" in cluster.do("pcs status")
        assert "offline and disarmed" in cluster.run("paceline overview").out
        assert json.loads(cluster.do("paceline status --json"))["disarmed"] == ["node2"]
        start(cluster, "node2")
        cluster.change("pcs node unmaintenance node2")
        assert "disarmed" not in cluster.do("pcs status")
        cluster.world.engine.cut([frozenset({2})])
        cluster.wait(90)
        assert cluster.nodes_of("R") in (["node1"], ["node3"])


@either_fencing
def test_everyday_stop_disarms_no_node_in_the_set(has_sbd):
    with service_on("node2", has_sbd=has_sbd, nodes=2, device="ffsplit") as cluster:
        assert stop(cluster, "node2")
        assert disarmed(cluster, "node1") == ()


def test_node_that_stays_behind_keeps_its_note_across_a_restart_of_its_daemon():
    with service_on("node2", has_sbd=True) as cluster:
        cluster.change("pcs resource unmanage R")
        assert stop(cluster, "node1") and stop(cluster, "node3")
        cluster.machine("node2").kill_daemon()
        cluster.wait(20)
        assert stop(cluster, "node2")


def test_entry_without_a_record_rules_out_sbd_until_a_confirmation_ends_it():
    with service_on("node2", has_sbd=True) as cluster:
        cluster.change("pcs constraint location R prefers node1=500", "pcs node standby node2")
        assert stop(cluster, "node1") and stop(cluster, "node3")
        cluster.machine("node2").power_off("it has crashed")
        start(cluster, "node1", "node3")
        cluster.wait(60)
        assert (cluster.fenced(), cluster.nodes_of("R")) == ([], [])
        assert "stonith confirm node2" in cluster.run("paceline overview").out
        cluster.world.judge.saw_confirmed_off("node2")
        cluster.change("pcs stonith confirm node2 --force")
        assert cluster.nodes_of("R") == ["node1"]
        cluster.do("pcs cluster stop node1 node3 --force")
        start(cluster, "node1", "node3")
        assert disarmed(cluster, "node1") == ()


def test_last_of_a_pair_keeps_its_sbd_if_its_fenced_partner_could_start_alone():
    with service_on("node2", has_sbd=True, nodes=2, device="ffsplit") as cluster:
        cluster.machine("node1").power_off("it has crashed")
        cluster.wait(60)
        cluster.do("pcs resource unmanage R", on="node2")
        assert not stop(cluster, "node2")
