"""Nodes leave resources running beside 0.7.0, which has no set of disarmed nodes."""

from contextlib import contextmanager

import pytest
from tests.released.test_mixed_pair import DIGEST_EVERY, LOG, OldNode
from tests.sim.admins.calm_cluster import calm_cluster

from paceline.replica import Replica
from paceline.sim.admins.drawing import Line

USE_SBD = """cibadmin --modify --xml-text '<primitive id="power" type="fence_sbd"/>'"""


@pytest.fixture(scope="module")
def old_node():
    return OldNode()


@contextmanager
def mixed_cluster(old_node, old_name, monkeypatch, **options):
    """R runs on node2, and sbd fences."""

    def make(identity, stored):
        return (old_node.replica if identity.node == old_name else Replica)(identity, stored)

    monkeypatch.setattr(f"{LOG}.DIGEST_EVERY", DIGEST_EVERY)
    with calm_cluster(is_empty=True, make=make, **options) as cluster:
        cluster.push(
            "pcs resource create R ocf:heartbeat:Dummy",
            "pcs constraint location R prefers node2=50",
        )
        cluster.change(USE_SBD)
        cluster.world.devices.runs_sbd = lambda name: cluster.machine(name).runs_sbd
        yield cluster
        assert [each.boots for each in cluster.world.machines] == [1] * options["nodes"]
        assert (cluster.fenced(), cluster.events("R")) == ([], ["start R node2"])
        assert not [line for line in cluster.world.trace.lines if "state-differs" in str(line)]
        assert cluster.violations() == []


def type_on(cluster, line, *nodes):
    for node in nodes:
        cluster.world.operators.type(Line(argv=tuple(line.split())), cluster.machine(node))
        cluster.wait(10)


@pytest.mark.parametrize("old_name", ["node1", "node2"])
def test_maintenance_stop_and_start_reset_neither_node_of_a_pair(old_node, old_name, monkeypatch):
    with mixed_cluster(
        old_node, old_name, monkeypatch, nodes=2, quorum_device="ffsplit"
    ) as cluster:
        cluster.change("pcs property set maintenance-mode=true")
        for order in (("node1", "node2"), ("node2", "node1")):
            type_on(cluster, "pcs cluster stop --force", *order)
            type_on(cluster, "pcs cluster start", *order)
        cluster.change("pcs property set maintenance-mode=false")


def test_old_node_does_not_count_on_one_that_was_disarmed_in_its_absence(old_node, monkeypatch):
    with mixed_cluster(old_node, "node3", monkeypatch, nodes=3) as cluster:
        type_on(cluster, "pcs cluster stop --force", "node3")
        cluster.change("pcs resource unmanage R")
        type_on(cluster, "pcs cluster stop --force", "node1", "node2")
        type_on(cluster, "pcs cluster start", "node3", "node1")
        cluster.do("pcs resource manage R")
        cluster.wait(60)
        type_on(cluster, "pcs cluster start", "node2")
