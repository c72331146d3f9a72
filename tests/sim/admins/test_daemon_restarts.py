"""A daemon that is killed and comes back stops no healthy service, and fences nobody."""

from contextlib import contextmanager

import pytest
from calm_cluster import calm_cluster

from paceline.sim.agents import Trouble

SERVICE = "ocf:heartbeat:Dummy"
PROMOTABLE = (
    "ocf:heartbeat:Stateful op monitor interval=10s role=Unpromoted"
    " monitor interval=9s role=Promoted promotable"
)


def create(cluster, node, name="R"):
    cluster.push(
        f"pcs resource create {name} {SERVICE}",
        f"pcs constraint location {name} prefers {node}=50",
    )
    cluster.change()
    assert cluster.nodes_of(name) == [node]


def restart(cluster, **seconds_down):
    """Kill these daemons at once, and let each come back after its time."""
    for name, seconds in seconds_down.items():
        machine = cluster.machine(name)
        machine.is_stack_wanted = False
        machine.kill_daemon()
        machine.after(int(seconds * 1_000_000), machine.start_stack)


@contextmanager
def nothing_happens(cluster):
    logged = cluster.world.services.logged
    before, fenced = len(logged), cluster.fenced()
    yield
    cluster.wait(90)
    assert [each for each in logged[before:] if "device:" not in each.resource] == []
    assert cluster.fenced() == fenced
    assert cluster.violations() == []


def test_partner_that_was_stopped_is_not_fenced():
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        create(cluster, "node1")
        cluster.change("pcs cluster stop node2")
        for _ in range(2):
            with nothing_happens(cluster):
                restart(cluster, node1=1)


def test_partner_that_was_switched_off_is_not_fenced_again():
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        create(cluster, "node1")
        cluster.change("pcs stonith fence node2 --off")
        with nothing_happens(cluster):
            restart(cluster, node1=1)


def test_partner_that_stops_while_the_daemon_is_down_is_not_fenced():
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        create(cluster, "node1")
        with nothing_happens(cluster):
            restart(cluster, node1=10)
            cluster.do("pcs cluster stop node2", on="node2")


@pytest.mark.parametrize("down", [(1, 1, 1), (1, 8, 20), (20, 8, 1), (8, 1, 20)], ids=str)
@pytest.mark.parametrize("nodes", [2, 3])
def test_primary_and_its_dependents_stay_when_all_daemons_restart(nodes, down):
    with calm_cluster(nodes=nodes, is_empty=True) as cluster:
        create(cluster, "node2", "base")
        create(cluster, "node1")
        cluster.change(
            f"pcs resource create P {PROMOTABLE}",
            "pcs constraint order base then R",
            "pcs constraint order promote P-clone then start R",
        )
        cluster.wait(20)
        assert cluster.nodes_of("P", is_promoted=True)
        cluster.do("attrd_updater --name colour --update blue", on="node2")
        with nothing_happens(cluster):
            restart(cluster, **{f"node{n + 1}": down[n] for n in range(nodes)})
        assert "blue" in cluster.do("attrd_updater --name colour --query", on="node2")


def test_fail_count_keeps_a_service_away_after_all_daemons_restart():
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        create(cluster, "node1")
        cluster.machine("node1").agents.troubles["R", "start"] = Trouble("refuse", 1)
        cluster.change("pcs resource disable R")
        cluster.change("pcs resource enable R")
        assert cluster.nodes_of("R") == ["node2"]
        with nothing_happens(cluster):
            restart(cluster, node1=1, node2=1)


@pytest.mark.parametrize("policy", ["stop", "demote", "suicide"])
def test_services_run_on_while_only_a_daemon_is_missing_for_quorum(policy):
    with calm_cluster(is_empty=True) as cluster:
        create(cluster, "node1")
        cluster.change(f"pcs property set no-quorum-policy={policy}", "pcs cluster stop node3")
        with nothing_happens(cluster):
            restart(cluster, node2=20)


def test_services_stop_when_the_daemon_needed_for_quorum_stays_away():
    with calm_cluster(is_empty=True) as cluster:
        create(cluster, "node1")
        cluster.change("pcs cluster stop node3")
        restart(cluster, node2=600)
        cluster.wait(40)
        assert cluster.nodes_of("R") == []


def test_services_stop_at_once_when_the_node_of_the_awaited_daemon_is_lost():
    with calm_cluster(is_empty=True) as cluster:
        create(cluster, "node1")
        cluster.change("pcs cluster stop node3")
        restart(cluster, node2=600)
        cluster.wait(2)
        cluster.machine("node2").power_off("a power cut")
        cluster.wait(10)
        assert cluster.nodes_of("R") == []


def test_lost_partner_is_still_fenced_first_without_startup_fencing():
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        create(cluster, "node2")
        cluster.change("pcs property set startup-fencing=false")
        cluster.world.devices.trouble = "fail"
        cluster.machine("node2").freeze()
        cluster.wait(20)
        restart(cluster, node1=1)
        cluster.wait(60)
        assert cluster.nodes_of("R") == ["node2"]
        cluster.world.devices.trouble = ""
        cluster.do("pcs stonith fence node2 --off")
        cluster.wait(20)
        assert cluster.nodes_of("R") == ["node1"]


def test_partner_that_is_lost_while_the_daemon_is_down_is_fenced():
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        create(cluster, "node2")
        cluster.change("pcs property set startup-fencing=false")
        restart(cluster, node1=10)
        cluster.machine("node2").freeze()
        cluster.wait(25)
        assert cluster.fenced() == ["node2"]
        assert "stop R node2" not in cluster.events("R")
        assert "start R node1" in cluster.events("R")


def test_partner_whose_daemon_never_returns_is_fenced_after_the_grace_time():
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        create(cluster, "node2")
        restart(cluster, node1=1, node2=600)
        cluster.wait(25)
        assert cluster.fenced() == []
        cluster.wait(20)
        assert cluster.fenced() == ["node2"]


def test_watchdog_still_counts_after_the_survivors_restart():
    with calm_cluster(is_empty=True, has_watchdogs=True) as cluster:
        create(cluster, "node3")
        cluster.machine("node3").power_off("a power cut")
        cluster.wait(5)
        restart(cluster, node1=0.2, node2=0.2)
        cluster.wait(30)
        assert cluster.nodes_of("R") in (["node1"], ["node2"])
        assert [cluster.machine(name).boots for name in ("node1", "node2")] == [1, 1]


def test_stopped_node_is_doubted_when_the_only_one_who_could_have_seen_it_return_is_gone():
    with calm_cluster(is_empty=True) as cluster:
        create(cluster, "node3")
        cluster.change("pcs cluster stop node3")
        restart(cluster, node1=600)
        cluster.machine("node2").disk.is_failing = True  # Its journal will not know of the return.
        cluster.machine("node3").start_stack()
        cluster.wait(15)
        cluster.machine("node3").freeze()
        cluster.machine("node2").power_off("a power cut")
        cluster.machine("node2").disk.is_failing = False
        cluster.machine("node2").power_on()
        cluster.machine("node1").start_stack()
        cluster.wait(90)
        assert "node3" in cluster.fenced()


@pytest.mark.parametrize("is_enabled", [True, False], ids=["in-use", "disabled"])
def test_remote_node_is_left_alone_when_all_daemons_restart(is_enabled):
    with calm_cluster(nodes=2, is_empty=True, remotes=1) as cluster:
        create(cluster, "remote1", "base")
        create(cluster, "node1")
        cluster.change("pcs constraint order base then R")
        if not is_enabled:
            cluster.change("pcs resource disable remote1")
        with nothing_happens(cluster):
            restart(cluster, node1=1, node2=3)


def test_remote_node_is_not_fenced_because_all_its_possible_holders_are_in_maintenance():
    with calm_cluster(nodes=2, is_empty=True, remotes=1) as cluster:
        create(cluster, "remote1")
        cluster.change("pcs node maintenance node1 node2")
        with nothing_happens(cluster):
            restart(cluster, node1=1, node2=1)
            cluster.wait(30)
            cluster.change("pcs node unmaintenance node1 node2")


def test_remote_node_is_not_fenced_if_the_only_node_outside_maintenance_is_in_standby():
    with calm_cluster(nodes=2, is_empty=True, remotes=1) as cluster:
        create(cluster, "remote1")
        cluster.change("pcs node standby node2")
        cluster.change("pcs node maintenance node1")
        with nothing_happens(cluster):
            restart(cluster, node1=1)
            cluster.wait(30)
            cluster.change("pcs node unmaintenance node1")


def test_remote_node_is_connected_again_by_a_node_outside_maintenance():
    with calm_cluster(nodes=2, is_empty=True, remotes=1) as cluster:
        create(cluster, "remote1")
        cluster.change("pcs constraint location remote1 prefers node1")
        cluster.change("pcs node maintenance node2")
        restart(cluster, node1=1)
        cluster.wait(30)
        cluster.change("pcs resource disable R")
        assert (cluster.nodes_of("R"), cluster.fenced()) == ([], [])
