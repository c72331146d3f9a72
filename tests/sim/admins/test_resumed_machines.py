"""A machine that is paused with its watchdog does no harm when it resumes."""

from contextlib import contextmanager

import pytest
from calm_cluster import calm_cluster
from test_unheard_leaves import create, stop

from paceline.sim.agents import Trouble

pytestmark = pytest.mark.safety("0.8.0")

FAILOVER_S = 70
either_node = pytest.mark.parametrize(("one", "other"), [("node1", "node2"), ("node2", "node1")])
either_clock = pytest.mark.parametrize("jumps", [True, False], ids=["jumps", "stands"])


@contextmanager
def service_on(node, nodes=2):
    device = "ffsplit" if nodes == 2 else "none"
    with calm_cluster(
        nodes=nodes, is_empty=True, has_watchdogs=True, quorum_device=device
    ) as cluster:
        cluster.do("pcs resource defaults update resource-stickiness=100")
        create(cluster, node)
        yield cluster
        assert cluster.violations() == []


def pause(cluster, node, *, jumps=False, seconds=FAILOVER_S):
    cluster.machine(node).pause(does_clock_jump=jumps)
    cluster.wait(seconds)


def resume(cluster, node, seconds=60):
    cluster.machine(node).thaw()
    cluster.wait(seconds)


def boots(cluster):
    return {each.name: each.boots for each in cluster.world.machines}


def confirm(cluster, node, on):
    cluster.world.judge.saw_confirmed_off(node)
    cluster.do(f"pcs stonith confirm {node} --force", on=on)
    cluster.wait(10)


def reboot(cluster, node):
    cluster.machine(node).power_off("a reboot")
    cluster.machine(node).power_on()
    cluster.wait(FAILOVER_S)


def awaited(cluster, on):
    return cluster.machine(on).daemon.replica.status().awaited


def store_score(cluster):
    """Keep a promotion score in the configuration, as the PostgreSQL agent does."""
    cluster.change("pcs node attribute node1 master-R=1001")


# The active node is paused


@either_node
@either_clock
def test_active_node_resets_itself_and_the_healthy_copy_stays(one, other, jumps):
    with service_on(one) as cluster:
        pause(cluster, one, jumps=jumps)
        resume(cluster, one)
        assert cluster.events("R") == [f"start R {one}", f"start R {other}", f"power lost R {one}"]
        assert boots(cluster) == {one: 2, other: 1}


@either_clock
def test_one_of_three_nodes_resets_itself(jumps):
    with service_on("node1", nodes=3) as cluster:
        pause(cluster, "node1", jumps=jumps)
        resume(cluster, "node1")
        assert cluster.events("R")[2:] == ["power lost R node1"]
        assert boots(cluster) == {"node1": 2, "node2": 1, "node3": 1}


def test_healthy_node_need_not_lose_the_stale_one_a_second_time():
    """While it waited for that, the witness could vote for the stale node's next boot."""
    with service_on("node1") as cluster:
        pause(cluster, "node1")
        resume(cluster, "node1", seconds=0)
        while boots(cluster)["node1"] == 1:
            cluster.wait(0.05)
        cluster.wait(0.5)
        assert cluster.world.engine.nodes[2].ring.members == {2}


def test_node_whose_clock_jumps_is_reset_before_it_meets_anybody():
    with service_on("node1") as cluster:
        pause(cluster, "node1", jumps=True)
        resume(cluster, "node1", seconds=0.1)
        assert cluster.nodes_of("R") == ["node2"]


@pytest.mark.parametrize("restarted", ["node1", "node2"])
def test_restart_of_either_daemon_changes_nothing(restarted):
    with service_on("node1") as cluster:
        pause(cluster, "node1")
        if restarted == "node1":
            cluster.machine("node1").thaw()
        cluster.machine(restarted).kill_daemon()
        cluster.wait(10)
        resume(cluster, "node1")
        assert cluster.events("R")[2:] == ["power lost R node1"]


@pytest.mark.parametrize("is_confirmed", [False, True])
def test_partner_that_has_rebooted_meanwhile_still_knows(is_confirmed):
    with service_on("node1") as cluster:
        pause(cluster, "node1")
        reboot(cluster, "node2")
        if is_confirmed:
            confirm(cluster, "node1", on="node2")
        resume(cluster, "node1")
        assert "power lost R node1" in cluster.events("R")
        assert not [each for each in cluster.events("R") if each.startswith("stop")]
        assert len(cluster.nodes_of("R")) == 1


def test_lone_survivor_that_was_confirmed_off_during_its_pause_resets_itself():
    with service_on("node1") as cluster:
        cluster.machine("node2").power_off("a power cut")
        cluster.wait(FAILOVER_S)
        pause(cluster, "node1", seconds=5)
        cluster.machine("node2").power_on()
        cluster.wait(FAILOVER_S)
        confirm(cluster, "node1", on="node2")
        # It loses the vote before it meets node2, and begins to stop.
        cluster.machine("node1").agents.troubles["R", "stop"] = Trouble("hang", 1)
        resume(cluster, "node1", seconds=4)
        assert cluster.events("R") == ["start R node1", "start R node2", "power lost R node1"]


def test_three_nodes_still_know_after_the_survivors_have_rebooted():
    with service_on("node1", nodes=3) as cluster:
        pause(cluster, "node1")
        cluster.machine("node3").power_off("a reboot")
        cluster.machine("node3").power_on()
        reboot(cluster, "node2")
        resume(cluster, "node1")
        assert "power lost R node1" in cluster.events("R")
        assert len(cluster.nodes_of("R")) == 1


@either_node
def test_confirmation_decides_between_nodes_that_have_counted_each_other_off(one, other):
    with service_on(one) as cluster:
        cluster.world.engine.cut([frozenset({cluster.machine(other).node_id})])
        pause(cluster, other)
        resume(cluster, other, seconds=30)
        pause(cluster, one)
        cluster.world.engine.heal()
        cluster.wait(40)
        confirm(cluster, one, on=other)
        cluster.machine(one).agents.troubles["R", "stop"] = Trouble("hang", 1)
        resume(cluster, one, seconds=4)
        assert cluster.events("R") == [f"start R {one}", f"start R {other}", f"power lost R {one}"]


def test_stop_that_ends_just_as_the_nodes_meet_does_not_stop_the_healthy_copy():
    with service_on("node1", nodes=3) as cluster:
        pause(cluster, "node1")
        cluster.world.engine.cut([frozenset({1})])
        resume(cluster, "node1", seconds=0)
        while ("R", "node1") not in cluster.world.services.working:
            cluster.wait(0.01)
        cluster.machine("node1").daemon.is_engine_busy = True  # The result is not delivered.
        cluster.world.engine.heal()
        cluster.wait(2)
        cluster.world._end_busy(cluster.machine("node1"))
        cluster.wait(30)
        assert "stop R node1" in cluster.events("R")
        assert [each for each in cluster.events("R")[2:] if "node1" not in each] == []


# No needless reset


@either_clock
@pytest.mark.parametrize("seconds", [0.5, 1.5, 8])
def test_node_that_is_back_in_time_is_not_reset(seconds, jumps):
    with service_on("node1") as cluster:
        pause(cluster, "node1", jumps=jumps, seconds=seconds)
        resume(cluster, "node1")
        assert cluster.events("R") == ["start R node1"]
        assert boots(cluster) == {"node1": 1, "node2": 1}


@either_clock
def test_node_that_ran_nothing_just_rejoins(jumps):
    with service_on("node1") as cluster:
        pause(cluster, "node2", jumps=jumps)
        resume(cluster, "node2")
        assert "Online: [ node1 node2 ]" in cluster.do("crm_mon -1")
        assert boots(cluster) == {"node1": 1, "node2": 1}


def test_node_that_ran_only_what_needs_no_fencing_just_rejoins():
    with service_on("node1") as cluster:
        cluster.change("pcs resource meta R requires=quorum")
        pause(cluster, "node1")
        resume(cluster, "node1")
        assert len(cluster.nodes_of("R")) == 1
        assert boots(cluster) == {"node1": 1, "node2": 1}


def test_lone_survivor_is_not_reset_after_a_pause():
    with service_on("node1") as cluster:
        cluster.machine("node2").power_off("a power cut")
        cluster.wait(FAILOVER_S)
        pause(cluster, "node1", jumps=True)
        resume(cluster, "node1")
        assert cluster.nodes_of("R") == ["node1"]
        assert boots(cluster)["node1"] == 1


def test_node_that_has_taken_over_since_it_was_counted_as_off_is_not_reset():
    with service_on("node1") as cluster:
        pause(cluster, "node2")
        cluster.machine("node1").power_off("a power cut")
        resume(cluster, "node2")
        confirm(cluster, "node1", on="node2")
        cluster.machine("node1").power_on()
        cluster.wait(60)
        assert cluster.nodes_of("R") == ["node2"]
        assert boots(cluster)["node2"] == 1


def test_node_that_left_cleanly_is_not_reset_when_it_is_started_again():
    with service_on("node1") as cluster:
        cluster.change("pcs resource unmanage R")
        assert stop(cluster, "node1")
        confirm(cluster, "node1", on="node2")
        cluster.do("pcs cluster start", on="node1")
        cluster.wait(30)
        assert boots(cluster)["node1"] == 1


# The partner dies during the pause


@either_node
@either_clock
def test_node_that_missed_its_partners_going_on_alone_is_not_up_to_date(one, other, jumps):
    with service_on(one) as cluster:
        pause(cluster, other, jumps=jumps)
        cluster.do("pcs resource meta R note=alone", on=one)
        cluster.machine(one).power_off("a power cut")
        resume(cluster, other, seconds=120)
        assert awaited(cluster, other) == (one,)
        assert cluster.run("pcs resource meta R stale=yes", on=other).status != 0
        cluster.machine(one).power_on()
        cluster.wait(60)
        assert "note=alone" in cluster.do("pcs resource config R", on=other)


@pytest.mark.parametrize("agent", ["sbd", "scsi meta provides=unfencing", "ipmilan"])
def test_only_a_power_switch_rules_out_that_the_partner_has_gone_on_alone(agent):
    with calm_cluster(nodes=2, is_empty=True, quorum_device="ffsplit") as cluster:
        kind, _, meta = agent.partition(" ")
        cluster.do(f"pcs stonith create other fence_{kind} pcmk_host_list=node2 {meta} --force")
        cluster.wait(5)
        cluster.machine("node2").pause(does_clock_jump=False)
        cluster.unplug("node1")
        cluster.wait(FAILOVER_S)
        resume(cluster, "node2", seconds=20)
        assert awaited(cluster, "node2") == (() if kind == "ipmilan" else ("node1",))


def test_new_connection_does_not_count_while_the_partner_is_absent():
    with service_on("node1") as cluster:
        pause(cluster, "node2")
        cluster.machine("node1").power_off("a power cut")
        resume(cluster, "node2")
        cluster.machine("node2").kill_daemon()
        cluster.wait(20)
        assert awaited(cluster, "node2") == ("node1",)


def test_restarted_daemon_is_not_up_to_date_either():
    with service_on("node1") as cluster:
        pause(cluster, "node2")
        cluster.machine("node1").power_off("a power cut")
        cluster.machine("node2").thaw()
        cluster.machine("node2").kill_daemon()
        cluster.wait(120)
        assert awaited(cluster, "node2") == ("node1",)


def test_stale_primary_without_a_partner_stops_serving():
    with service_on("node1") as cluster:
        store_score(cluster)
        pause(cluster, "node1")
        cluster.machine("node2").power_off("a power cut")
        resume(cluster, "node1", seconds=15)
        assert cluster.nodes_of("R") == []
        assert awaited(cluster, "node1") == ("node2",)
        confirm(cluster, "node2", on="node1")
        assert cluster.nodes_of("R") == ["node1"]


@pytest.mark.parametrize("has_restarted", [False, True])
def test_survivor_is_up_to_date_although_the_witness_had_restarted_before(has_restarted):
    with service_on("node1") as cluster:
        store_score(cluster)
        cluster.world.engine.device.cut_off(frozenset({1, 2}))
        cluster.wait(5)
        cluster.world.engine.device.repair()
        cluster.wait(2)
        cluster.machine("node1").power_off("a power cut")
        if has_restarted:
            cluster.machine("node2").kill_daemon()
        cluster.wait(2 * FAILOVER_S)
        assert cluster.nodes_of("R") == ["node2"]
        cluster.do("pcs resource meta R note=alone", on="node2")
