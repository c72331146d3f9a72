"""A fencing ends with its incident, and leaves nothing behind that delays the next one."""

import pytest
from calm_cluster import calm_cluster

from paceline.sim.agents import Trouble
from paceline.sim.faults import Fault


@pytest.fixture
def cluster():
    """Two nodes. R runs on node1, whose fencing waits for 15 s."""
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        cluster.change(
            "pcs stonith update power pcmk_delay_base=node1:15s",
            "pcs resource create R ocf:heartbeat:Dummy meta resource-stickiness=100",
            "pcs resource move R node1",
            "pcs resource clear R",
        )
        yield cluster
        assert cluster.violations() == []


def pause(cluster, seconds, meanwhile=()):
    """Pause node1, run commands on node2 once that has lost it, and wait for what follows."""
    cluster.world.harm.saw_fault(Fault(0, "freeze", (1,), 1000 * seconds))
    cluster.machine("node1").freeze()
    cluster.world.clock.after_ms(1000 * seconds, cluster.machine("node1").thaw)
    cluster.wait(4)
    cluster.do(*meanwhile, on="node2")
    cluster.wait(90)


def test_node_that_was_paused_for_less_than_the_delay_keeps_running(cluster):
    before = cluster.events("R")
    pause(cluster, 9)
    assert (cluster.fenced(), cluster.events("R")) == ([], before)
    history = cluster.do("pcs stonith history")
    assert "node2 cancelled the reboot of node node1" in history
    assert "node1 rejoined the cluster" in history and "able to" not in history
    assert "cancelled the reboot" in cluster.do("paceline why node1")
    assert "Fencing Actions" not in cluster.do("pcs status")
    assert "fence_event" not in cluster.do("crm_mon --output-as=xml")
    assert "unable" not in cluster.do("stonith_admin --history '*' --verbose")


def test_node_that_is_paused_for_longer_is_fenced(cluster):
    pause(cluster, 25)
    assert (cluster.fenced(), cluster.nodes_of("R")) == (["node1"], ["node2"])


@pytest.mark.parametrize(
    "request_", ["pcs stonith fence node1", "crm_attribute -N node1 -l reboot -n terminate -v true"]
)
def test_request_of_an_administrator_outlasts_the_return(cluster, request_):
    pause(cluster, 9, [request_])
    assert cluster.fenced() == ["node1"]


def test_node_is_fenced_after_its_return_if_a_resource_now_runs_twice(cluster):
    cluster.change("pcs resource meta R requires=quorum")
    pause(cluster, 9)
    assert (cluster.fenced(), len(cluster.nodes_of("R"))) == (["node1"], 1)


def test_node_that_runs_dlm_is_fenced_after_its_return(cluster):
    cluster.change("pcs resource create dlm ocf:pacemaker:controld clone --force")
    pause(cluster, 9)
    assert cluster.fenced() == ["node1"]


def test_failed_stop_is_fenced_although_the_node_was_lost_and_returned(cluster):
    cluster.machine("node1").agents.troubles[("R", "stop")] = Trouble("fail", 1)
    cluster.do("pcs resource disable R")
    cluster.wait(3)
    pause(cluster, 9)
    assert cluster.fenced() == ["node1"]


def seconds_to_recover(cluster, name):
    """Crash a node that runs R, and return when R ran again."""
    began_ms = cluster.world.clock.now_ms
    cluster.machine(name).power_off("crash")
    while not cluster.nodes_of("R") and cluster.world.clock.now_ms < began_ms + 120_000:
        cluster.wait(0.5)
    return (cluster.world.clock.now_ms - began_ms) / 1000


def test_failures_of_an_earlier_incident_do_not_delay_a_failover(cluster):
    cluster.world.devices.switching_ms = (200, 200)
    cluster.world.unplug(Fault(0, "unplug", (1,), 90_000, "no-route"), cluster.machine("node1"))
    cluster.wait(150)
    cluster.change("pcs resource cleanup", "pcs resource move R node1", "pcs resource clear R")
    assert cluster.do("pcs stonith history").count("NOT able") >= 5
    assert seconds_to_recover(cluster, "node1") < 7


def test_failover_does_not_wait_for_the_backoff_when_the_device_is_back(cluster):
    cluster.world.devices.unplugged.add("node1")
    cluster.machine("node1").power_off("unplugged")
    cluster.wait(240)
    assert cluster.nodes_of("R") == []
    cluster.world.devices.unplugged.clear()
    assert seconds_to_recover(cluster, "node1") < 15
