"""A stateless address moves without fencing, and has two holders only behind a pause or a cable."""

from contextlib import contextmanager

import pytest
from calm_cluster import calm_cluster

from paceline.replica.events import LinksChanged
from paceline.replica.member.planning.copy_limits import read_limits
from paceline.sim.agents import Trouble
from paceline.sim.client_network import GATEWAY
from paceline.sim.faults import Fault

ADDRESS = "192.0.2.1"
START_S = 1.5
"""The longest that a simulated agent takes."""
TAKEN_S = 0.9 + START_S
"""Silence, a look and a probe, and then the agent."""


@contextmanager
def web(nodes=2, *more, seed=1):
    """Yield a cluster whose stateless address is on node1, beside a resource with data."""
    with calm_cluster(seed, nodes=nodes, is_empty=True, is_stateless=True) as cluster:
        cluster.push(
            "pcs resource create data ocf:heartbeat:Dummy",
            "pcs constraint location add home v node1 10",
            "pcs constraint location add data-home data node1 10",
            "pcs resource defaults update resource-stickiness=0",
            *more,
        )
        cluster.change()
        cluster.change("pcs resource defaults update resource-stickiness=100")
        assert holders(cluster) == ["node1"]
        yield cluster
        assert cluster.violations() == []


def holders(cluster):
    return sorted(cluster.world.network.holders(ADDRESS))


def clients_at(cluster):
    return cluster.world.network.learned[ADDRESS]


def unplug(cluster, node="node1"):
    cluster.world.unplug(Fault(0, "unplug", (), 600_000, "ipmitool"), cluster.machine(node))


def notes(cluster, code):
    return [node for _, node, text in cluster.world.trace.lines if text.startswith(f"{code}:")]


def report_silence(cluster, since_ms=None):
    """Tell node2 that node1 is silent, or heard again, while the ring goes on."""
    cluster.world.network.has_corosync_link = False
    daemon = cluster.machine("node2").daemon
    silent = () if since_ms is None else ((1, daemon._around.boot_ms() - since_ms),)
    daemon._post_local(LinksChanged(silent=silent))


def most_holders(cluster, seconds):
    most = 0
    for _ in range(seconds * 20):
        cluster.wait(0.05)
        most = max(most, len(holders(cluster)))
    return most


@pytest.mark.parametrize("nodes", [2, 3])
def test_successor_takes_the_address_of_an_unplugged_node_and_data_waits(nodes):
    with web(nodes) as cluster:
        unplug(cluster)
        cluster.wait(TAKEN_S)
        assert (holders(cluster), cluster.nodes_of("v2")) == (["node2"], ["node2"])
        assert notes(cluster, "address-taken-over") == ["node2", "node2"]
        cluster.wait(60)
        assert cluster.events("v1")[-2:] == ["power lost v1 node1", "start v1 node2"]
        assert (cluster.fenced(), cluster.nodes_of("data")) == ([], [])


@pytest.mark.parametrize("fencing", ["true", "false"])
def test_holder_that_loses_only_the_clients_network_loses_the_address(fencing):
    with web(2, f"pcs property set stonith-enabled={fencing}") as cluster:
        cluster.world.network.disconnect("node1", 10_000)
        cluster.wait(TAKEN_S)
        assert clients_at(cluster) == "node2"
        cluster.wait(20)
        for name in ("v1", "v2"):
            assert cluster.events(name)[-2:] == [f"start {name} node2", f"stop {name} node1"]
        assert cluster.fenced() == []


def test_successor_is_named_again_after_a_move():
    with web() as cluster:
        cluster.change("pcs resource move v node2")
        unplug(cluster, "node2")
        cluster.wait(TAKEN_S)
        assert notes(cluster, "address-taken-over") == ["node1", "node1"]


@pytest.mark.parametrize("pause_s", [1.5, 2.0])
def test_short_pause_reboots_nobody_and_the_new_holder_stays(pause_s):
    with web() as cluster:
        cluster.machine("node1").freeze()
        cluster.wait(pause_s)
        cluster.machine("node1").thaw()
        cluster.wait(4 * START_S)
        assert (holders(cluster), clients_at(cluster)) == (["node2"], "node2")
        assert (cluster.fenced(), cluster.nodes_of("data")) == ([], ["node1"])
        assert cluster.events("v1")[-2:] == ["start v1 node2", "stop v1 node1"]


def test_node_that_returns_before_a_device_answers_gives_the_address_up_and_is_not_fenced():
    with web() as cluster:
        cluster.world.devices.unplugged.add("node1")
        cluster.machine("node1").freeze()
        cluster.wait(15)
        cluster.world.devices.unplugged.add("node2")
        cluster.machine("node1").thaw()
        cluster.wait(20)
        cluster.world.devices.unplugged.clear()
        cluster.wait(60)
        assert (holders(cluster), clients_at(cluster), cluster.fenced()) == (["node2"], "node2", [])


def test_holder_announces_itself_if_its_successor_died_before_the_log_heard_of_it():
    with web() as cluster:
        cluster.machine("node1").freeze()
        cluster.wait(TAKEN_S)
        assert clients_at(cluster) == "node2"
        unplug(cluster, "node2")
        cluster.machine("node1").thaw()
        cluster.wait(10)
        assert (holders(cluster), clients_at(cluster)) == (["node1"], "node1")


def test_old_holder_without_quorum_does_not_draw_the_clients_before_it_stops():
    with web(3) as cluster:
        cluster.world.devices.unplugged.add("node1")
        cluster.machine("node1").freeze()
        cluster.world.engine.cut([frozenset({1})])
        cluster.wait(10)
        cluster.machine("node1").thaw()
        cluster.wait(15)
        assert (holders(cluster), clients_at(cluster)) == (["node2"], "node2")


def test_new_daemon_announces_the_addresses_that_it_inherits():
    with web() as cluster:
        cluster.machine("node1").freeze()
        cluster.wait(TAKEN_S)
        unplug(cluster, "node2")
        cluster.machine("node1").thaw()
        cluster.machine("node1").kill_daemon()
        cluster.wait(15)
        assert (holders(cluster), clients_at(cluster)) == (["node1"], "node1")


def test_clients_learn_of_a_move_that_they_have_missed():
    with web() as cluster:
        cluster.world.network.disconnect("node2", 10_000)
        cluster.change("pcs node standby node1")
        assert (holders(cluster), clients_at(cluster)) == (["node2"], "node1")
        cluster.wait(30)
        assert clients_at(cluster) == "node2"


def test_failed_takeover_does_not_ban_the_successor():
    """An IPv6 address fails its duplicate address detection if a paused holder returns in time."""
    with web() as cluster:
        cluster.machine("node2").agents.troubles["v1", "start"] = Trouble("refuse", 1)
        cluster.machine("node1").freeze()
        cluster.wait(2)
        cluster.machine("node1").thaw()
        cluster.wait(10)
        (holder,) = holders(cluster)
        assert (clients_at(cluster), notes(cluster, "takeover-failed")) == (holder, ["node2"])
        if holder == "node1":
            unplug(cluster)
            cluster.wait(TAKEN_S)
        assert holders(cluster) == ["node2"]


def test_cut_links_never_give_two_holders_without_fencing():
    with web(2, "pcs property set stonith-enabled=false") as cluster:
        cluster.world.engine.cut([frozenset({1})])
        assert (most_holders(cluster, 40), holders(cluster)) == (1, ["node1"])
        cluster.machine("node1").power_off("test")
        cluster.wait(2 + 2 * START_S)
        assert holders(cluster) == ["node2"]


@pytest.mark.parametrize("tenths", [0, 3, pytest.param(range(1, 20), marks=pytest.mark.long)])
def test_two_partitions_that_both_start_the_address_do_not_both_get_it(tenths):
    with web(2, "pcs property set stonith-enabled=false") as cluster:
        for tenth in [tenths] if isinstance(tenths, int) else tenths:
            cluster.change("pcs resource disable v")
            cluster.do("pcs resource enable v")
            cluster.wait(tenth / 100)
            cluster.world.engine.cut([frozenset({1})])
            assert most_holders(cluster, 10) == 1
            cluster.world.engine.heal()
            cluster.wait(15)


@pytest.mark.parametrize("fencing", ["true", "false"])
def test_unplugged_standby_does_not_take_the_address(fencing):
    with web(2, f"pcs property set stonith-enabled={fencing}") as cluster:
        cluster.world.devices.unplugged.update(("node1", "node2"))
        cluster.world.network.disconnect("node2", 30_000)
        cluster.world.engine.cut([frozenset({2})])
        assert (most_holders(cluster, 40), holders(cluster)) == (1, ["node1"])


def test_any_host_stands_in_for_a_gateway_that_is_lost_with_the_holder():
    with web() as cluster:
        cluster.world.network.has_local_clients = True
        cluster.world.network.disconnect(GATEWAY, 600_000)
        unplug(cluster)
        cluster.wait(2 + START_S)
        assert holders(cluster) == ["node2"]


def test_address_waits_for_fencing_if_no_host_answers():
    with web() as cluster:
        cluster.world.network.disconnect(GATEWAY, 600_000)
        unplug(cluster)
        cluster.wait(30)
        assert holders(cluster) == []
        cluster.world.judge.saw_confirmed_off("node1")
        cluster.do("pcs stonith confirm node1 --force", on="node2")
        cluster.wait(2 + START_S)
        assert holders(cluster) == ["node2"]


@pytest.mark.parametrize(
    "change",
    [
        "pcs node standby node2",
        "pcs node maintenance node2",
        "pcs node maintenance node1",
        "pcs property set maintenance-mode=true",
        "pcs resource ban v node2",
        "pcs resource ban v2 node2",
        "pcs resource ban w-clone node2",
        "pcs resource disable v",
        "pcs constraint colocation add data with v",
        "pcs constraint order v then data",
    ],
)
def test_change_withdraws_the_successor_before_it_is_acknowledged(change):
    with web() as cluster:
        cluster.do(change)
        unplug(cluster)
        cluster.wait(20)
        assert (notes(cluster, "address-taken-over"), cluster.nodes_of("v2")) == ([], [])


def test_acknowledgement_waits_for_a_successor_that_lags():
    with web(3) as cluster:
        cluster.machine("node2").daemon.freeze()
        began_ms = cluster.world.clock.now_ms
        cluster.do("pcs resource ban v node2")
        assert 1000 <= cluster.world.clock.now_ms - began_ms < 3000
        cluster.machine("node2").daemon.thaw()


def test_successor_that_would_have_no_quorum_stays_out():
    with web(3) as cluster:
        cluster.change("pcs cluster stop node3")
        unplug(cluster)
        assert most_holders(cluster, 10) == 0


def test_successor_does_not_act_after_the_token_timeout():
    with web(3) as cluster:
        cluster.world.network.disconnect("node1", 5000)
        for since_ms, expected in ((60_000, []), (500, ["node2", "node2"])):
            report_silence(cluster, since_ms)
            cluster.wait(0.4)
            assert notes(cluster, "address-taken-over") == expected


def test_change_withdraws_the_successor_before_the_next_plan_is_there():
    with web(3) as cluster:
        cluster.machine("node1").daemon.freeze()
        cluster.do("pcs resource ban v node2", on="node2")
        cluster.world.network.disconnect("node1", 1000)
        report_silence(cluster, 500)
        cluster.wait(0.4)
        assert notes(cluster, "address-taken-over") == []


def test_answer_of_a_probe_that_was_not_used_expires():
    with web() as cluster:
        cluster.world.network.disconnect("node1", 400)
        report_silence(cluster, 500)
        cluster.wait(0.1)
        report_silence(cluster)
        cluster.wait(2)
        report_silence(cluster, 500)
        cluster.wait(0.4)
        assert notes(cluster, "address-taken-over") == []


def test_address_stays_claimed_while_a_slow_agent_adds_it():
    with web(2, "pcs property set stonith-enabled=false") as cluster:
        cluster.change("pcs resource disable v")
        cluster.machine("node1").agents.troubles["v1", "start"] = Trouble("linger", 1)
        cluster.do("pcs resource enable v")
        cluster.wait(1)
        cluster.world.engine.cut([frozenset({1})])
        assert (most_holders(cluster, 25), holders(cluster)) == (1, ["node1"])


def test_lost_node_without_a_record_may_hold_the_address_too():
    with web() as cluster:
        cluster.change("pcs resource disable v")
        cluster.world.network.disconnect(GATEWAY, 600_000)
        unplug(cluster, "node2")
        cluster.wait(10)
        cluster.do("pcs resource enable v")
        assert most_holders(cluster, 5) == 0


def test_node_whose_server_is_still_starting_is_no_successor():
    with web() as cluster:
        cluster.change("pcs resource ban w-clone node2")
        cluster.machine("node2").agents.troubles["w", "start"] = Trouble("linger", 1)
        cluster.do("pcs resource clear w-clone")
        cluster.wait(1)
        unplug(cluster)
        cluster.wait(TAKEN_S)
        assert notes(cluster, "address-taken-over") == []


def test_probe_names_the_configured_interface(monkeypatch):
    with web() as cluster:
        network, asked = cluster.world.network, set()
        probe = network.probe
        monkeypatch.setattr(network, "probe", lambda *x: asked.add(x[1].interface) or probe(*x))
        cluster.change("pcs resource update v1 nic=eth1:web --force")
        assert asked == {"eth1"}


def test_start_fails_with_the_reason_if_a_foreign_host_has_the_address():
    with web() as cluster:
        cluster.change("pcs resource disable v")
        cluster.world.services.start("printer", "printer", "1", f"printer ip={ADDRESS}")
        cluster.change("pcs resource enable v")
        assert cluster.nodes_of("v1") == []
        assert f"{ADDRESS} cannot start here: another host answers" in cluster.do("pcs status")


def test_interlock_makes_no_exception_for_an_address_that_something_depends_on():
    with web() as cluster:
        replica = cluster.machine("node1").daemon.replica
        assert read_limits(replica.configuration).stateless == ("v1", "v2")
        cluster.do("pcs constraint order v then data")
        limits = read_limits(replica.configuration)
        assert (limits.stateless, limits.allowance_of("v1").needs_fencing) == ((), True)
