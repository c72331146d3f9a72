"""Two nodes lose contact and both reach the fence devices: exactly one of them survives."""

import pytest
from calm_cluster import calm_cluster
from test_switch_outages import outage

from paceline.commands.init.fencing.testing import race_delay_ms
from paceline.sim.faults import RETRY_GAPS_MS

DEVICE = "pcs stonith create {} fence_ipmilan pcmk_host_list='node1 node2' {} --force"
PRIORITY = (
    "pcs resource meta R priority=1",
    "pcs constraint location R prefers node2",
    "pcs property set priority-fencing-delay=15s",
)
LEVELS = tuple(f"pcs stonith level add {x}" for x in ("1 regexp%node.* bmc", "2 regexp%node.* pdu"))
SETUPS = {
    "default": (DEVICE.format("bmc", ""),),
    "init": (DEVICE.format("fence-node1", "pcmk_delay_base=node1:12s"),),
    "init of 0.7.0": (DEVICE.format("fence-node1", "pcmk_delay_base=node1:5s"),),
    "same delay for both": (DEVICE.format("bmc", "pcmk_delay_base=5s"),),
    "random delay": (DEVICE.format("bmc", "pcmk_delay_max=5s"),),
    "priority": (DEVICE.format("bmc", ""), *PRIORITY),
    "init and priority": (DEVICE.format("fence-node1", "pcmk_delay_base=node1:12s"), *PRIORITY),
    "first level is silent": (DEVICE.format("bmc", ""), DEVICE.format("pdu", ""), *LEVELS),
}
pytestmark = pytest.mark.safety("0.8.0")
long = pytest.mark.long


def set_up(cluster, lines):
    """The devices are behind a router: no test of the network shows that they are unreachable."""
    cluster.change("pcs resource create R ocf:heartbeat:Dummy", *lines)
    cluster.change("pcs stonith delete power", "pcs property set stonith-timeout=")
    cluster.world.network.has_gateway = False


def race(cluster, acts_ms, *, outage_s=0, agent="ipmitool"):
    """Return who is fenced in a partition that begins with an outage of the devices; repair it."""
    before = len(cluster.fenced())
    cluster.world.devices.switching_ms = (acts_ms, acts_ms)
    if outage_s:
        outage(cluster, outage_s, agent, heals_nodes=False)
    else:
        cluster.world.engine.cut([frozenset({1})])
    for _ in range(400):
        if cluster.fenced()[before:]:
            break
        cluster.wait(1)
    cluster.wait(acts_ms / 1000 + 2)
    cluster.world.engine.heal()
    cluster.wait(20)
    for _ in range(30):  # The time of a boot varies.
        if "Online: [ node1 node2 ]" in (end.out if (end := cluster.run("crm_mon -1")) else ""):
            break
        cluster.wait(10)
    cluster.wait(15)
    return cluster.fenced()[before:]


@pytest.mark.parametrize("setup", SETUPS)
@pytest.mark.parametrize("seconds", [(0, 10), pytest.param(range(11), marks=long)], ids=str)
def test_favoured_node_survives_a_cut_link_with_a_device_of_up_to_10_s(setup, seconds):
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        set_up(cluster, SETUPS[setup])
        loser = "node1" if "priority" in setup else "node2"
        cluster.world.devices.unreachable = ("bmc",) if "level" in setup else ()
        cluster.world.devices.late_ms["node2" if loser == "node1" else "node1"] = 500
        assert {each: race(cluster, each * 1000) for each in seconds} == {
            each: [loser] for each in seconds
        }


RETRIES_S = {"ipmitool": (2, 5, 9, 14, 20), "tcp": (1, 7, 15, 31), "no-route": (3, 12)}
"""When the agents try again. Without a route, those are the new attempts of the fencing."""
NOTICED_S = 2.75
"""By then both nodes have noticed an outage, and only node1's agent has made its first try."""
MEASURED = (DEVICE.format("fence-node1", f"pcmk_delay_base=node1:{race_delay_ms(2000)}ms"),)


@pytest.mark.parametrize("agent", RETRY_GAPS_MS)
@pytest.mark.parametrize("is_every_second", [False, pytest.param(True, marks=long)])
@pytest.mark.parametrize(
    ("lines", "acts_s"),
    [
        pytest.param(SETUPS["default"], 10, id="default"),
        pytest.param(MEASURED, 2, id="measured"),
        pytest.param(SETUPS["default"], 0, id="quick device", marks=long),
        pytest.param(SETUPS["priority"], 10, id="priority", marks=long),
    ],
)
def test_one_node_survives_if_devices_behind_a_router_return_first(
    lines, acts_s, is_every_second, agent
):
    """They return just after a try of node1's agent, and just before that of node2's."""
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        set_up(cluster, lines)
        cluster.world.devices.late_ms["node2"] = 1000
        found = {
            each: race(cluster, acts_s * 1000, outage_s=NOTICED_S + each, agent=agent)
            for each in (range(66) if is_every_second else RETRIES_S[agent])
        }
        assert {each: fenced for each, fenced in found.items() if len(fenced) != 1} == {}


@pytest.mark.parametrize("took_ms", [200, 2_000, 8_000])
def test_only_the_first_node_survives_although_the_device_is_slower_than_measured(took_ms):
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        set_up(cluster, [DEVICE.format("bmc", f"pcmk_delay_base=node1:{race_delay_ms(took_ms)}ms")])
        assert race(cluster, took_ms * 5 // 4 + 1_000) == ["node2"]
        assert (cluster.nodes_of("R"), cluster.violations()) == (["node1"], [])


def test_both_are_fenced_if_a_configured_delay_is_shorter_than_the_device_needs():
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        set_up(cluster, [DEVICE.format("bmc", "pcmk_delay_base=node1:2s")])
        assert sorted(race(cluster, 5_000)) == ["node1", "node2"]
