"""Who is fenced, and when: with slow or busy devices, a pulled cable, and a node that stalls."""

from contextlib import contextmanager

import pytest
from calm_cluster import calm_cluster
from test_switch_outages import FAVOUR_NODE2, SETUPS, set_up

from paceline.sim.client_network import GATEWAY

DELAY_S = {"node1": 6, "node2": 0}
"""How long the fencing of each node waits in the set-up "base"."""
OVERHEAD_S = 7
"""The time to notice the loss and to plan, and the 2 s in which the BMC acts."""
FOR_GOOD_MS = 10_000_000
long = pytest.mark.long


@contextmanager
def cluster_with(setup="base", *, call_s=0, nodes=2, **more):
    with calm_cluster(nodes=nodes, is_empty=True, **more) as cluster:
        set_up(cluster, setup, call_s=call_s)
        yield cluster


def seconds_until_fenced(cluster):
    """Wait for a fencing, and then for any other command that is on its way."""
    for tenths in range(0, 8000, 5):
        if cluster.fenced():
            cluster.wait(5)
            return tenths / 10
        cluster.wait(0.5)
    pytest.fail("nobody was fenced")


def partition(cluster):
    cluster.world.engine.cut([frozenset({1})])


@pytest.mark.parametrize("hung", ["node1", "node2"])
@pytest.mark.parametrize("call_s", [25, *(pytest.param(x, marks=long) for x in (0, 3, 10, 60))])
def test_slow_device_costs_only_the_second_node_a_query_and_its_time_again(call_s, hung):
    with cluster_with(call_s=call_s) as cluster:
        cluster.change("pcs stonith update bmc pcmk_reboot_timeout=480 --force")
        cluster.machine(hung).freeze()
        query_s = 2 * call_s + 1 if DELAY_S[hung] else 0
        assert seconds_until_fenced(cluster) <= OVERHEAD_S + DELAY_S[hung] + query_s + call_s


@pytest.mark.parametrize(
    ("nodes", "hung", "wait_s"), [(2, "node2", 0), (2, "node1", 140), (3, "node3", 120)]
)
def test_device_whose_questions_hang_gets_the_command(nodes, hung, wait_s):
    with cluster_with(nodes=nodes) as cluster:
        cluster.world.devices.hanging = ("status", "monitor")
        cluster.machine(hung).freeze()
        assert seconds_until_fenced(cluster) <= OVERHEAD_S + wait_s


def test_device_whose_questions_hang_gets_the_command_once_the_gateway_is_back():
    with cluster_with() as cluster:
        cluster.world.devices.hanging = ("status", "monitor")
        cluster.world.network.disconnect(GATEWAY, 800_000)
        cluster.machine("node2").freeze()
        cluster.wait(800)
        assert cluster.fenced() == []
        assert "does not hear the gateway" in cluster.do("pcs stonith history")
        assert seconds_until_fenced(cluster) <= 360


def test_silent_gateway_holds_back_the_command_on_each_level():
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        set_up(cluster, "levels", is_local=True)
        cluster.world.devices.hanging = ("status", "monitor")
        cluster.world.network.disconnect(GATEWAY, FOR_GOOD_MS)
        cluster.machine("node2").freeze()
        cluster.wait(150)
        assert cluster.do("pcs stonith history").count("does not hear the gateway") == 2


def test_second_outage_of_one_incident_holds_back_the_command_too():
    with cluster_with() as cluster:
        cluster.world.devices.hanging = ("status", "monitor")
        cluster.world.network.disconnect(GATEWAY, 30_000)
        cluster.machine("node2").freeze()
        cluster.wait(120)
        cluster.world.network.disconnect(GATEWAY, FOR_GOOD_MS)
        cluster.wait(300)
        assert cluster.fenced() == []


def test_silent_gateway_does_not_delay_a_majority():
    with cluster_with("local", nodes=3) as cluster:
        cluster.world.network.disconnect(GATEWAY, FOR_GOOD_MS)
        cluster.machine("node3").freeze()
        assert seconds_until_fenced(cluster) <= OVERHEAD_S


@pytest.mark.parametrize("seed", [1, *(pytest.param(x, marks=long) for x in range(2, 21))])
def test_leader_wins_although_the_device_varies_by_more_than_the_delay(seed):
    with cluster_with(seed=seed) as cluster:
        cluster.world.devices.login_ms = (25_000, 50_000)
        partition(cluster)
        seconds_until_fenced(cluster)
        assert cluster.fenced() == ["node2"]


@pytest.mark.parametrize(
    ("setup", "call_s"),
    [("base", 3), ("priority", 3), *(pytest.param("base", x, marks=long) for x in (1, 2, 10, 25))],
)
def test_leader_wins_although_the_other_node_gets_the_only_session_first(call_s, setup):
    leader, loser = ("node2", "node1") if setup in FAVOUR_NODE2 else ("node1", "node2")
    with cluster_with(setup, call_s=call_s) as cluster:
        devices = cluster.world.devices
        devices.has_one_session, devices.late_ms[leader] = True, 500
        partition(cluster)
        seconds_until_fenced(cluster)
        assert cluster.fenced() == [loser]


@pytest.mark.parametrize("cut_off", ["node1", "node2"])
@pytest.mark.parametrize(
    ("setup", "call_s"),
    [("base", 0), *(pytest.param(x, s, marks=long) for x in SETUPS for s in (1, 25))],
)
def test_node_that_has_the_clients_network_wins(setup, call_s, cut_off):
    with cluster_with(setup, call_s=call_s) as cluster:
        cluster.world.network.disconnect(cut_off, FOR_GOOD_MS)
        partition(cluster)
        seconds_until_fenced(cluster)
        assert cluster.fenced() == [cut_off]


def test_node_that_has_the_clients_network_wins_with_a_device_that_cannot_be_asked():
    with cluster_with() as cluster:
        cluster.change(
            "pcs stonith create sbd fence_sbd pcmk_host_list='node1 node2' --force",
            "pcs stonith delete bmc",
        )
        cluster.world.network.disconnect("node1", FOR_GOOD_MS)
        partition(cluster)
        seconds_until_fenced(cluster)
        assert cluster.fenced() == ["node1"]


@pytest.mark.parametrize(("setup", "loser"), [("base", "node2"), ("priority", "node1")])
def test_usual_order_decides_if_neither_node_hears_the_gateway(setup, loser):
    with cluster_with(setup) as cluster:
        cluster.world.network.disconnect(GATEWAY, FOR_GOOD_MS)
        partition(cluster)
        seconds_until_fenced(cluster)
        assert cluster.fenced() == [loser]
        (winner,) = {"node1", "node2"} - {loser}
        assert "lost the clients' network" in cluster.do("pcs stonith history", on=winner)


def test_node_with_the_vote_of_a_quorum_device_gives_way_to_nobody():
    with cluster_with(quorum_device="ffsplit") as cluster:
        cluster.world.network.disconnect(GATEWAY, FOR_GOOD_MS)
        cluster.machine("node2").freeze()
        seconds_until_fenced(cluster)
        history = cluster.do("pcs stonith history")
        assert "was able to reboot" in history and "waited longer" not in history


def test_device_that_lost_power_with_its_node_is_recorded_as_silent():
    with cluster_with() as cluster:
        cluster.unplug("node2")
        cluster.wait(50)
        history = cluster.do("pcs stonith history")
        assert "off failed" in history and "no device had answered" in history


def test_node_gets_time_to_rejoin_if_its_bmc_returns_just_after_the_command_has_failed():
    with cluster_with() as cluster:
        cluster.world.devices.unplugged.add("node2")
        cluster.machine("node2").freeze()
        cluster.wait(46)
        cluster.world.devices.unplugged.clear()
        cluster.wait(6)
        cluster.machine("node2").thaw()
        cluster.wait(30)
        assert cluster.fenced() == []


def test_node_that_boots_faster_than_its_device_acts_is_not_rebooted_for_ever():
    with cluster_with() as cluster:
        cluster.change(
            "pcs stonith create vm fence_vmware_rest pcmk_host_list='node1 node2' --force",
            "pcs stonith delete bmc",
        )
        cluster.world.devices.login_ms = (50_000, 50_000)
        cluster.machine("node2").power_off("panic")
        cluster.machine("node2").power_on()
        cluster.wait(300)
        assert (cluster.fenced(), len(cluster.nodes_of("R"))) == (["node2"], 1)


@pytest.mark.parametrize("hung", ["node1", "node2"])
@pytest.mark.parametrize("dead", ["bmc", "pdu"])
def test_dead_level_does_not_take_all_turns_from_one_whose_questions_hang(dead, hung):
    with cluster_with("levels") as cluster:
        cluster.world.devices.hanging = (dead, "status", "monitor")
        cluster.machine(hung).freeze()
        assert seconds_until_fenced(cluster) <= OVERHEAD_S + 420


@pytest.mark.parametrize("setup", ["local", "base"])
def test_confirmation_waits_only_for_a_command_that_may_still_arrive(setup):
    with cluster_with(setup) as cluster:
        cluster.change("pcs constraint location R prefers node2=10")
        cluster.unplug("node2")
        cluster.wait(8)
        cluster.do("pcs stonith confirm node2 --force")
        cluster.wait(3)
        is_explained = "confirmed off, but" in cluster.run("paceline overview").out
        expected = (["node1"], False) if setup == "local" else ([], True)
        assert (cluster.nodes_of("R"), is_explained) == expected
