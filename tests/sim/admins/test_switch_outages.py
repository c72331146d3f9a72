"""The switch between the nodes and their slow BMCs fails: a survivor is left, or nobody is hit."""

from itertools import cycle

import pytest
from calm_cluster import calm_cluster

from paceline.sim.faults import RETRY_GAPS_MS, Fault

DEVICE = "pcs stonith create {} fence_ipmilan pcmk_host_list='node1 node2 node3' {} --force"
SETUPS = {
    "base": [DEVICE.format("bmc", "pcmk_delay_base=node1:6s")],
    "local": [DEVICE.format("bmc", "pcmk_delay_base=node1:6s ip=192.0.2.9")],
    "default": [DEVICE.format("bmc", "")],
    "max": [DEVICE.format("bmc", "pcmk_delay_max=5s")],
    "agent": [
        "pcs stonith create bmc1 fence_ipmilan pcmk_host_list=node2 delay=6 --force",
        "pcs stonith create bmc2 fence_ipmilan pcmk_host_list=node1 --force",
    ],
    "priority": [
        DEVICE.format("bmc", ""),
        "pcs resource meta R priority=1",
        "pcs constraint location R prefers node2",
        "pcs property set priority-fencing-delay=10s",
    ],
    "levels": [
        DEVICE.format("bmc", "pcmk_delay_base=node1:6s"),
        DEVICE.format("pdu", ""),
        *(f"pcs stonith level add {n} regexp%node.* {x}" for n, x in ((1, "bmc"), (2, "pdu"))),
    ],
}
FAVOUR_NODE2 = ("agent", "priority")
NOTICED_S = 3
"""An outage that ends before both nodes have tested their network is an ordinary fence race."""
long = pytest.mark.long


def set_up(cluster, setup, *, call_s=0, has_gateway=True, is_local=False):
    """With `is_local`, the devices have an address in the nodes' own network."""
    lines = SETUPS[setup]
    if is_local:
        lines = [each.replace("fence_ipmilan", "fence_ipmilan ip=192.0.2.9") for each in lines]
    cluster.change("pcs resource create R ocf:heartbeat:Dummy", *lines)
    cluster.change("pcs stonith delete power", "pcs property set stonith-timeout=")
    cluster.world.devices.switching_ms = (2_000, 2_000)
    cluster.world.devices.login_ms = (call_s * 1000, call_s * 1000)
    cluster.world.network.has_gateway = has_gateway


def outage(cluster, seconds, agent="ipmitool", *, heals_nodes=True):
    """Play an outage to its end. Without `heals_nodes`, only the BMCs can be reached again."""
    world = cluster.world
    fault = Fault(0, "switch", (), int(seconds * 1000), agent)
    world.harm.saw_fault(fault)
    world.begin_switch_outage(fault)
    cluster.wait(seconds)
    if not heals_nodes:
        world.engine.cut([frozenset({1})])


def partition_after_outage(cluster, seconds, agent):
    """Return who was fenced when only the BMCs came back, and then repair the cluster."""
    before = len(cluster.fenced())
    outage(cluster, seconds, agent, heals_nodes=False)
    for _ in range(400):
        if cluster.fenced()[before:]:
            break
        cluster.wait(1)
    cluster.wait(8)
    cluster.world.engine.heal()
    cluster.wait(45)
    return cluster.fenced()[before:]


def lengths(*short):
    """Return a few lengths for the default suite, and all from 1 to 90 s in groups of ten."""
    return [short, *(pytest.param(range(n, 91, 9), marks=long) for n in range(1, 10))]


@pytest.mark.parametrize("agent", RETRY_GAPS_MS)
@pytest.mark.parametrize("outages", lengths(2, 18, 61), ids=str)
@pytest.mark.parametrize("setup", ["base", "local"])
def test_switch_that_restarts_reboots_nobody(setup, outages, agent):
    """The nodes miss either their gateway, or the BMCs in their local network."""
    for seconds in outages:
        with calm_cluster(seconds, nodes=2, is_empty=True) as cluster:
            set_up(cluster, setup, has_gateway=setup == "base")
            events = cluster.events("R")
            outage(cluster, seconds, agent)
            cluster.wait(45)
            if seconds <= NOTICED_S and cluster.fenced():
                assert cluster.fenced() == ["node2"], seconds
            else:
                assert (cluster.fenced(), cluster.events("R")) == ([], events), seconds
            assert (len(cluster.nodes_of("R")), cluster.violations()) == (1, [])


@pytest.mark.parametrize("has_gateway", [True, False])
@pytest.mark.parametrize("call_s", [3, *(pytest.param(x, marks=long) for x in (0, 25, 55))])
@pytest.mark.parametrize("outages", lengths(11, 24, 75), ids=str)
def test_outage_after_outage_leaves_a_survivor_with_any_device(outages, call_s, has_gateway):
    with calm_cluster(outages[0], nodes=2, is_empty=True) as cluster:
        set_up(cluster, "base", call_s=call_s, has_gateway=has_gateway)
        for seconds, agent in zip(outages, cycle(RETRY_GAPS_MS)):
            before = len(cluster.fenced())
            outage(cluster, seconds, agent)
            cluster.wait(120 + 4 * call_s)
            assert len(set(cluster.fenced()[before:])) <= 1, seconds
            assert len(cluster.nodes_of("R")) == 1, seconds


@pytest.mark.parametrize("outages", lengths(14, 18), ids=str)
def test_favoured_node_survives_if_only_the_bmcs_come_back(outages):
    with calm_cluster(outages[0], nodes=2, is_empty=True) as cluster:
        set_up(cluster, "base")
        for seconds, agent in zip(outages, cycle(RETRY_GAPS_MS)):
            assert partition_after_outage(cluster, seconds, agent) == ["node2"], seconds
        assert (len(cluster.nodes_of("R")), cluster.violations()) == (1, [])


@pytest.mark.parametrize("setup", sorted(SETUPS.keys() - {"base"}))
@pytest.mark.parametrize(
    "outages", [(19,), pytest.param((2.2, 2.4, 3, 5, 10, 23, 33, 47, 74), marks=long)], ids=str
)
def test_every_kind_of_delay_keeps_its_lead(setup, outages):
    loser = "node1" if setup in FAVOUR_NODE2 else "node2"
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        set_up(cluster, setup)
        for seconds, agent in zip(outages, cycle(RETRY_GAPS_MS)):
            fenced = partition_after_outage(cluster, seconds, agent)
            # If only the favoured node notices a short outage, the other one goes first.
            assert fenced == [loser] or (seconds <= NOTICED_S and len(fenced) == 1), seconds
        assert (len(cluster.nodes_of("R")), cluster.violations()) == (1, [])


@pytest.mark.parametrize("setup", ["base", pytest.param("default", marks=long)])
@pytest.mark.parametrize("tenths", [(24,), pytest.param(range(20, 32), marks=long)], ids=str)
def test_outage_that_begins_during_the_race_leaves_a_survivor(setup, tenths):
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        set_up(cluster, setup)
        for tenth in tenths:
            before = len(cluster.fenced())
            cluster.world.engine.cut([frozenset({1})])
            cluster.wait(tenth / 10)
            partition_after_outage(cluster, 12, "ipmitool")
            assert (len(cluster.fenced()), len(cluster.nodes_of("R"))) == (before + 1, 1), tenth


@pytest.mark.parametrize("gaps", [(13,), pytest.param(range(1, 17), marks=long)], ids=str)
def test_second_outage_leaves_a_survivor(gaps):
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        set_up(cluster, "base")
        for gap_s in gaps:
            before = cluster.fenced()
            outage(cluster, 10, heals_nodes=False)
            cluster.wait(gap_s)
            partition_after_outage(cluster, 25, "ipmitool")
            assert cluster.fenced() == [*before, "node2"], gap_s


@pytest.mark.parametrize("seconds", [8.5, 12.5, 17.5])
def test_survivor_is_left_if_the_bmcs_return_between_the_retries_of_two_agents(seconds):
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        set_up(cluster, "local", has_gateway=False)
        cluster.world.devices.late_ms["node2"] = 1800
        assert partition_after_outage(cluster, seconds, "ipmitool") == ["node2"]


def test_three_nodes_that_return_one_by_one_are_not_fenced():
    with calm_cluster(nodes=3, is_empty=True) as cluster:
        set_up(cluster, "default")
        outage(cluster, 20, heals_nodes=False)
        cluster.wait(4)
        cluster.world.engine.heal()
        cluster.wait(60)
        assert (cluster.fenced(), len(cluster.nodes_of("R"))) == ([], 1)


@pytest.mark.parametrize("seconds", [45, 70])
def test_nodes_that_ignore_quorum_and_start_during_an_outage_are_not_fenced(seconds):
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        set_up(cluster, "local")
        cluster.change("pcs property set no-quorum-policy=ignore")
        cluster.do("pcs cluster stop --all")
        cluster.wait(10)
        for name in ("node1", "node2"):
            cluster.machine(name).after(3_000_000, cluster.machine(name).start_stack)
        outage(cluster, seconds)
        cluster.wait(60)
        assert (cluster.fenced(), len(cluster.nodes_of("R")), cluster.violations()) == ([], 1, [])


def test_three_nodes_that_ignore_quorum_are_not_fenced_after_a_long_outage():
    with calm_cluster(is_empty=True) as cluster:
        set_up(cluster, "default")
        cluster.change("pcs property set no-quorum-policy=ignore")
        outage(cluster, 80, "tcp")
        cluster.wait(60)
        assert (cluster.fenced(), len(cluster.nodes_of("R")), cluster.violations()) == ([], 1, [])
