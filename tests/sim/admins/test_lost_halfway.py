"""A node is unplugged just before a command or during it, and its fencing fails only later."""

import shlex

import pytest
from calm_cluster import calm_cluster

from paceline.sim.admins.drawing import Line

CONFIRM = "stonith confirm node2"


@pytest.fixture
def with_data():
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        cluster.push(
            "pcs resource create data ocf:heartbeat:Dummy",
            "pcs constraint location data prefers node1=10",
        )
        cluster.change()
        yield cluster
        assert cluster.violations() == []


@pytest.fixture
def stateless():
    with calm_cluster(nodes=2, is_empty=True, is_stateless=True) as cluster:
        cluster.change("pcs resource meta v resource-stickiness=100")
        if cluster.nodes_of("v1") != ["node1"]:
            cluster.change("pcs resource move v node1")
        yield cluster
        assert cluster.violations() == []


def unplug_during(cluster, line):
    """Start a command, and unplug node2 as soon as the cluster has its temporary change."""
    machine = cluster.machine("node1")
    before = machine.daemon.replica.configuration
    job = cluster.world.operators.type(Line(argv=tuple(shlex.split(line))), machine)
    while job.process.is_alive and machine.daemon.replica.configuration == before:
        cluster.wait(0.005)
    cluster.unplug("node2")
    return job


@pytest.mark.parametrize("line", ["pcs resource restart data", "crm_resource --restart -r data"])
def test_restart_awaits_the_first_attempt_and_is_then_refused(with_data, line):
    with_data.unplug("node2")
    with_data.wait(10)
    end = with_data.run(line)
    assert end.status and CONFIRM in end.err
    assert with_data.events("data") == ["start data node1"]


def test_restart_goes_on_if_the_fencing_succeeds(with_data):
    with_data.unplug("node2")
    with_data.wait(10)
    argv = ("pcs", "resource", "restart", "data")
    job = with_data.world.operators.type(Line(argv=argv), with_data.machine("node1"))
    with_data.wait(3)
    assert with_data.events("data") == ["start data node1"]
    with_data.world.devices.unplugged.clear()
    with_data.wait(60)
    assert job.end.status == 0, job.end.err


def test_wait_outlasts_one_failed_attempt(with_data):
    job = unplug_during(with_data, "pcs resource restart data")
    replica = with_data.machine("node1").daemon.replica
    while not any(each.state == "failed" for each in replica.status().fencing):
        with_data.wait(0.5)
    with_data.wait(3)
    with_data.world.devices.unplugged.clear()
    with_data.wait(60)
    assert job.end.status == 0, job.end.err


def test_restart_ends_and_names_the_next_command(with_data):
    job = unplug_during(with_data, "pcs resource restart data")
    with_data.wait(90)
    assert job.end.status == 1 and CONFIRM in job.end.err
    with_data.world.devices.unplugged.clear()
    with_data.change()
    assert with_data.nodes_of("data") == ["node1"]


@pytest.mark.parametrize("line", ["move v", "move v node2", "restart w-clone node1"])
def test_stateless_service_is_back_before_the_fencing_has_failed(stateless, line):
    job = unplug_during(stateless, f"pcs resource {line}")
    stateless.wait(20)
    assert job.end is not None
    assert stateless.nodes_of("v1") == stateless.nodes_of("w") == ["node1"]


def test_failed_server_is_restarted_and_the_survivor_can_shut_down(stateless):
    stateless.unplug("node2")
    stateless.wait(40)
    stateless.do("crm_resource --fail -r w -N node1")
    stateless.wait(15)
    assert stateless.events("w")[-2:] == ["stop w node1", "start w node1"]
    assert stateless.nodes_of("v1") == ["node1"]
    stateless.do("pcs cluster stop --force")
    assert stateless.nodes_of("v1") == stateless.nodes_of("w") == []


def test_command_that_adds_a_working_fence_device_waits_for_the_next_attempt(with_data):
    with_data.unplug("node2")
    with_data.wait(90)
    argv = ("pcs", "stonith", "create", "pdu", "fence_sim", "pcmk_host_list=node2", "--wait")
    job = with_data.world.operators.type(Line(argv=argv), with_data.machine("node1"))
    with_data.wait(5)
    with_data.world.devices.unplugged.clear()
    with_data.wait(90)
    assert (job.end.status, with_data.fenced()) == (0, ["node2"]), job.end.err
