"""A command that starts or reboots a node ends when the node is ready, and not before."""

import pytest
from calm_cluster import calm_cluster

from paceline.ports.node_calls import ReadServices
from paceline.ports.peers import PeerProblem, Trouble
from paceline.sim.admins.network import Peers


def counted_watchdogs(cluster):
    return cluster.machine("node1").daemon.replica.internals()["watchdogs-that-count"]


def test_start_does_not_take_a_running_corosync_for_a_daemon():
    with calm_cluster(is_empty=True) as cluster:
        node2 = cluster.machine("node2")
        node2.kill_daemon()
        node2.is_stack_wanted = False
        cluster.wait(1)
        node2.is_stack_wanted = True
        node2.start_daemon()
        node2.daemon.is_engine_busy = True
        assert "not ready after 3 s" in cluster.run("pcs cluster start node2 --wait=3").err
        node2.daemon.is_engine_busy = False
        node2.daemon.empty_outbox()
        assert cluster.run("pcs cluster start node2 --wait=30").status == 0


def test_started_node_can_be_fenced_by_its_watchdog_at_once():
    with calm_cluster(is_empty=True, has_watchdogs=True) as cluster:
        cluster.do("pcs cluster stop --all", "pcs cluster start --all --wait")
        assert counted_watchdogs(cluster) == "node1, node2, node3"


def test_watchdog_of_an_earlier_daemon_does_not_count_and_start_says_so():
    with calm_cluster(is_empty=True, has_watchdogs=True) as cluster:
        cluster.do("pcs cluster stop node2")
        cluster.machine("node2")._has_watchdog = False
        end = cluster.run("pcs cluster start node2 --wait")
        assert counted_watchdogs(cluster) == "node1, node3"
        assert end.status == 0
        assert "node2 cannot be fenced" in end.err


@pytest.mark.parametrize(("listens_after_s", "warning"), [(50, ""), (9999, "API service of node2")])
def test_fencing_test_waits_for_the_api_service(monkeypatch, listens_after_s, warning):
    with calm_cluster(is_empty=True) as cluster:
        node2, ask = cluster.machine("node2"), Peers.ask

        def is_listening():
            return node2.boots == 1 or node2.boot_ms() > listens_after_s * 1000

        def ask_late_service(peers, requests, answer, **options):
            if requests == [("node2", ReadServices())] and not is_listening():
                return iter([("node2", PeerProblem(trouble=Trouble.REFUSED))])
            return ask(peers, requests, answer, **options)

        monkeypatch.setattr(Peers, "ask", ask_late_service)
        end = cluster.run("pcs stonith test node2 --yes")
        assert "fencing works" in end.out
        assert warning in end.err if warning else is_listening() and "Warning" not in end.err


def test_live_node_is_not_replaced_while_its_daemon_is_down():
    """Replacing it would stop the units of the services that still run there."""
    with calm_cluster(is_empty=True) as cluster:
        node2 = cluster.machine("node2")
        node2.kill_daemon()
        node2.is_stack_wanted = False
        cluster.wait(1)
        assert "nothing to replace" in cluster.do("paceline cluster node replace node2")
