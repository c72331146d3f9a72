"""Runs that the specification has found: a journal lags behind what its node has taken part in."""

import pytest
from test_resumed_machines import awaited, pause, resume, service_on
from test_unheard_leaves import start, stop

pytestmark = pytest.mark.safety("0.8.0")


def test_resumed_node_is_not_up_to_date_before_its_journal_is():
    with service_on("node1") as cluster:
        one, two = cluster.machine("node1"), cluster.machine("node2")
        pause(cluster, "node2")
        cluster.do("pcs resource meta R note=alone")
        two.disk.is_failing = True
        resume(cluster, "node2", seconds=20)
        two.kill_daemon()
        one.power_off("a power cut")
        two.disk.is_failing = False
        cluster.wait(60)
        assert awaited(cluster, "node2") == ("node1",)


def test_partner_waits_for_a_lone_node_that_could_not_journal_its_return():
    with service_on("node1") as cluster:
        assert stop(cluster, "node2")
        cluster.machine("node1").disk.is_failing = True
        start(cluster, "node2")
        assert stop(cluster, "node1")
        cluster.wait(30)
        # By its journal node1 is still alone, and would go on without any change that node2 made.
        assert awaited(cluster, "node2") == ("node1",)
        assert cluster.run("pcs resource meta R note=alone", on="node2").status != 0


def test_spared_node_does_not_take_a_returned_one_for_stopped():
    with service_on("node1", nodes=3) as cluster:
        two = cluster.machine("node2")
        assert stop(cluster, "node1")
        cluster.do("pcs node standby node2 node3", on="node2")
        cluster.wait(5)
        cluster.world.engine.cut([frozenset({3})])
        two.disk.is_failing = True
        start(cluster, "node1")
        cluster.wait(40)
        # After a reboot of node2, the state of node3 would win, in which node1 runs nothing.
        assert cluster.nodes_of("R") == []
        two.disk.is_failing = False
        cluster.wait(10)
        assert cluster.nodes_of("R") == ["node1"]
