"""A node that leaves resources running stops its watchdog and sbd only if the others know that."""

import pytest
from calm_cluster import calm_cluster

from paceline.replica.log.entries import FEATURE_LEVEL
from paceline.sim.admins.drawing import Line

USE_SBD = """cibadmin --modify --xml-text '<primitive id="power" type="fence_sbd"/>'"""
UNMANAGE = (
    "pcs node maintenance {node}",
    "pcs resource unmanage R",
    "pcs resource meta R maintenance=true",
)


@pytest.fixture
def _custody(monkeypatch):
    """Do without the set of disarmed nodes, as beside 0.7.0."""
    for module in ("log.log", "member.shutdown.leaving", "member.shutdown.left_running"):
        monkeypatch.setattr(f"paceline.replica.{module}.WITH_DISARMED", FEATURE_LEVEL + 1)


with_custody = pytest.mark.usefixtures("_custody")


def create(cluster, node):
    cluster.push(
        "pcs resource create R ocf:heartbeat:Dummy", f"pcs constraint location R prefers {node}=50"
    )
    cluster.change()
    assert cluster.nodes_of("R") == [node]


def stop(cluster, node):
    """Stop the cluster on a node; return whether it may stop its watchdog and sbd."""
    machine = cluster.machine(node)
    cluster.world.operators.type(Line(argv=("pcs", "cluster", "stop", "--force")), machine)
    for _ in range(3000):
        cluster.wait(0.02)
        if machine.leave is not None:
            is_clean = machine.leave.is_clean
            cluster.wait(2)
            return is_clean
    raise AssertionError(f"{node} does not leave")


@pytest.mark.parametrize("seconds", [0, 0.3, 4])
def test_node_that_is_cut_off_and_then_stopped_is_reset(seconds):
    with calm_cluster(is_empty=True, has_watchdogs=True) as cluster:
        create(cluster, "node3")
        cluster.change("pcs resource unmanage R")
        cluster.world.engine.cut([frozenset({3})])
        cluster.wait(seconds)
        assert not stop(cluster, "node3")
        cluster.do("pcs resource manage R")
        cluster.wait(40)
        assert cluster.machine("node3").boots == 2
        assert cluster.nodes_of("R") in (["node1"], ["node2"])
        assert cluster.violations() == []


def test_node_that_is_cut_off_keeps_its_sbd():
    with calm_cluster(is_empty=True) as cluster:
        create(cluster, "node3")
        cluster.change(USE_SBD, "pcs resource unmanage R")
        cluster.world.devices.trouble = "slow"
        cluster.world.engine.cut([frozenset({3})])
        assert not stop(cluster, "node3")


def test_node_that_the_others_heard_leave_is_not_reset():
    with calm_cluster(is_empty=True, has_watchdogs=True) as cluster:
        create(cluster, "node3")
        cluster.change("pcs resource unmanage R")
        assert stop(cluster, "node3")
        cluster.wait(60)
        assert cluster.events("R") == ["start R node3"]


@pytest.mark.parametrize("seed", [1, 2, 3])
@pytest.mark.parametrize("has_sbd", [False, True], ids=["watchdogs", "sbd"])
def test_whole_cluster_stops_in_maintenance_without_a_reset(has_sbd, seed):
    with calm_cluster(seed, is_empty=True, has_watchdogs=not has_sbd) as cluster:
        create(cluster, "node2")
        cluster.change(*[USE_SBD][:has_sbd], "pcs property set maintenance-mode=true")
        cluster.do("pcs cluster stop --all")
        assert [machine.leave.is_clean for machine in cluster.world.machines] == [True] * 3
        cluster.wait(30)
        assert cluster.events("R") == ["start R node2"]


@pytest.mark.parametrize("unmanage", UNMANAGE, ids=["node", "unmanaged", "resource"])
def test_nodes_that_left_first_wait_for_the_one_that_left_its_resources_running(unmanage):
    with calm_cluster(is_empty=True) as cluster:
        create(cluster, "node1")
        cluster.change(USE_SBD, unmanage.format(node="node1"))
        cluster.do("pcs cluster stop node2 node3 --force")
        assert stop(cluster, "node1")
        cluster.do("pcs cluster start node2 node3", on="node2")
        cluster.wait(60)
        assert cluster.fenced() == []
        assert cluster.events("R") == ["start R node1"]
        assert "paceline release R node1" in cluster.do("pcs status", on="node2")

        cluster.do("pcs cluster stop node2 node3 --force", "pcs cluster start node1", on="node2")
        cluster.wait(20)
        assert stop(cluster, "node1"), "nothing has changed since they last heard of it"


def test_others_wait_although_they_left_before_its_resources_were_unmanaged():
    with calm_cluster(is_empty=True) as cluster:
        create(cluster, "node1")
        cluster.change(USE_SBD, "pcs property set no-quorum-policy=ignore")
        cluster.do("pcs cluster stop node2 node3 --force")
        cluster.wait(5)
        cluster.do("pcs resource unmanage R")
        assert stop(cluster, "node1")
        start(cluster, "node2", "node3")
        cluster.wait(60)
        assert (cluster.fenced(), cluster.events("R")) == ([], ["start R node1"])


@pytest.mark.parametrize("device", ["none", "ffsplit"])
def test_last_of_two_nodes_may_enter_maintenance_and_stop(device):
    with calm_cluster(nodes=2, is_empty=True, quorum_device=device) as cluster:
        create(cluster, "node1")
        cluster.change(USE_SBD, "pcs cluster stop node2")
        cluster.change("pcs node maintenance node1")
        assert stop(cluster, "node1")
        cluster.do("pcs cluster start node2", on="node2")
        cluster.wait(120)
        assert cluster.fenced() == []
        assert cluster.events("R") == ["start R node1"]


@pytest.mark.safety("0.7.0")
def test_second_stop_does_not_disarm_what_the_first_one_kept_armed():
    with calm_cluster(is_empty=True) as cluster:
        create(cluster, "node1")
        cluster.change(USE_SBD, "pcs resource unmanage R")
        cluster.machine("node2").disk.is_failing = cluster.machine("node3").disk.is_failing = True
        assert not stop(cluster, "node1")
        for other in ("node2", "node3"):
            cluster.machine(other).power_off("a power cut")
        cluster.do("pcs cluster start node1", on="node1")
        cluster.wait(20)
        assert not stop(cluster, "node1"), "the others still do not know what runs here"


def test_known_leave_no_longer_counts_after_the_node_has_rejoined():
    with calm_cluster(is_empty=True) as cluster:
        create(cluster, "node1")
        cluster.change(USE_SBD, "pcs property set no-quorum-policy=ignore")
        cluster.change("pcs resource unmanage R")
        assert stop(cluster, "node1")
        cluster.change("pcs cluster start node1 --wait")
        cluster.world.devices.trouble = "slow"
        cluster.world.engine.cut([frozenset({1})])
        assert not stop(cluster, "node1")


def start(cluster, *nodes):
    for node in nodes:
        cluster.do("pcs cluster start", on=node)
    cluster.wait(10)


def cut_off(cluster, node):
    cluster.world.engine.cut([frozenset({cluster.machine(node).node_id})])
    cluster.wait(5)


@pytest.mark.safety("0.7.0")
@with_custody
def test_custodians_records_count_although_the_view_continues_from_another_nodes_state():
    with calm_cluster(nodes=4, is_empty=True) as cluster:
        create(cluster, "node2")
        cluster.change(USE_SBD, "pcs cluster stop node3")
        cluster.change("pcs node maintenance node2")
        cut_off(cluster, "node2")
        stop(cluster, "node1")
        cluster.world.engine.heal()
        cluster.wait(10)
        stop(cluster, "node4")
        assert stop(cluster, "node2")
        start(cluster, "node1", "node3", "node4")
        cluster.wait(60)
        assert cluster.fenced() == []
        start(cluster, "node2")
        cluster.change("pcs node unmaintenance node2")
        assert cluster.events("R") == ["start R node2"], "it is neither moved nor restarted"


@pytest.mark.safety("0.7.0")
@with_custody
def test_custodians_records_count_although_another_node_has_seen_their_owner_lost():
    with calm_cluster(nodes=4, is_empty=True) as cluster:
        create(cluster, "node2")
        cluster.change(USE_SBD, "pcs cluster stop node4")
        cluster.change("pcs node maintenance node2")
        cluster.do("pcs cluster stop node1 node3 --force", on="node2")
        start(cluster, "node4")
        cut_off(cluster, "node2")
        assert stop(cluster, "node2")
        start(cluster, "node1", "node3")
        cluster.wait(60)
        assert cluster.fenced() == []
        assert cluster.events("R") == ["start R node2"]


@pytest.mark.parametrize("has_sbd", [False, True], ids=["watchdogs", "sbd"])
def test_outdated_custody_does_not_hold_up_a_recovery_beside_a_node_that_has_stayed(has_sbd):
    with calm_cluster(is_empty=True, has_watchdogs=not has_sbd) as cluster:
        create(cluster, "node2")
        cluster.change(*[USE_SBD][:has_sbd], "pcs resource unmanage R")
        cluster.change("pcs cluster stop node3")
        cluster.change("pcs resource manage R")
        cluster.machine("node2").power_off("it has crashed")
        cluster.wait(30)
        start(cluster, "node3")
        cluster.wait(60)
        assert {"start R node1", "start R node3"} & {*cluster.events("R")}
        assert cluster.violations() == []


@pytest.mark.safety("0.7.0")
def test_known_leave_no_longer_counts_after_the_node_has_met_another_without_quorum():
    with calm_cluster(nodes=5, is_empty=True) as cluster:
        create(cluster, "node2")
        cluster.change(USE_SBD, "pcs node maintenance node2")
        assert stop(cluster, "node2")
        cluster.do("pcs cluster stop node3 node4 node5 --force")
        start(cluster, "node2")
        cut_off(cluster, "node2")
        assert not stop(cluster, "node2")


@pytest.mark.safety("0.7.0")
@with_custody
def test_custodians_records_count_beside_a_node_that_was_confirmed_off_without_quorum():
    with calm_cluster(is_empty=True) as cluster:
        create(cluster, "node2")
        cluster.change(USE_SBD, "pcs property set no-quorum-policy=ignore")
        cluster.change("pcs node maintenance node2", "pcs cluster stop node3")
        cluster.unplug("node1")
        cluster.wait(10)
        cluster.do("pcs stonith confirm node1 --force", on="node2")
        assert stop(cluster, "node2")
        cluster.machine("node1").power_on()
        start(cluster, "node3")
        cluster.wait(90)
        assert cluster.events("R") == ["start R node2"]


def test_outdated_custody_is_not_reported_with_a_power_switch():
    with calm_cluster(is_empty=True) as cluster:
        create(cluster, "node2")
        cluster.change("pcs resource unmanage R")
        cluster.do("pcs cluster stop node3", "pcs cluster stop node1 node2 --force")
        start(cluster, "node3")
        disk = cluster.machine("node3").daemon.replica._disk
        assert disk._left_running[0] and disk.find_custody() == ()


def test_dependent_waits_for_a_resource_that_only_a_custodian_has_a_record_of():
    with calm_cluster(nodes=5, is_empty=True) as cluster:
        create(cluster, "node2")
        cluster.change(USE_SBD, "pcs resource unmanage R", "pcs cluster stop node5")
        cluster.push(
            "pcs resource create user ocf:heartbeat:Dummy", "pcs constraint order R then user"
        )
        cluster.change("pcs resource manage R")
        cluster.do("pcs cluster stop node1 node2 node3 node4 --force")
        start(cluster, "node1", "node3", "node5")
        cluster.wait(60)
        assert cluster.nodes_of("R") == cluster.nodes_of("user") == []
        start(cluster, "node2", "node4")
        assert len(cluster.nodes_of("R")) == len(cluster.nodes_of("user")) == 1
        assert cluster.violations() == []


def test_outdated_custody_ends_when_the_node_returns_in_the_same_boot():
    with calm_cluster(is_empty=True) as cluster:
        create(cluster, "node2")
        cluster.change(USE_SBD, "pcs resource unmanage R", "pcs cluster stop node3")
        cluster.change("pcs resource manage R")
        cluster.change("pcs constraint location R prefers node1=500")
        cluster.change("pcs node maintenance node2")
        cluster.do("pcs cluster stop node1 node2 --force")
        for node in ("node3", "node1", "node2"):
            cluster.do("pcs cluster start", on=node)
            cluster.wait(0.5)
        cluster.wait(60)
        assert cluster.nodes_of("R") == ["node1"]


@pytest.mark.safety("0.7.0")
@with_custody
def test_promotion_counts_although_another_custodian_has_an_older_record():
    promote_on = "pcs constraint location P-clone rule role=Promoted score={} #uname eq {}".format
    with calm_cluster(nodes=4, is_empty=True) as cluster:
        cluster.change("pcs resource create P ocf:heartbeat:Stateful promotable")
        cluster.change(promote_on(1000, "node1"), USE_SBD, "pcs node standby node3")
        cluster.change("pcs resource unmanage P-clone")
        cluster.change("pcs cluster stop node3")
        cluster.change("pcs resource manage P-clone")
        cluster.change(promote_on(5000, "node2"))
        cluster.change("pcs node maintenance node2")
        cut_off(cluster, "node2")
        stop(cluster, "node1")
        cluster.world.engine.heal()
        cluster.wait(10)
        stop(cluster, "node4")
        assert stop(cluster, "node2")
        start(cluster, "node1", "node3", "node4")
        cluster.wait(60)
        assert cluster.nodes_of("P", is_promoted=True) == ["node2"]


def test_dependent_does_not_start_on_a_crashed_node_that_a_custodian_reports():
    with calm_cluster(nodes=5, is_empty=True) as cluster:
        create(cluster, "node2")
        cluster.push(
            "pcs resource create user ocf:heartbeat:Dummy",
            "pcs constraint location user prefers node1=50",
            "pcs constraint order R then user",
        )
        cluster.change(USE_SBD, "pcs resource unmanage R", "pcs cluster stop node5")
        cluster.change("pcs resource manage R")
        for node in ("node2", "node3", "node4"):
            cluster.machine(node).power_off("it has crashed")
        cluster.wait(30)
        start(cluster, "node5")
        cluster.machine("node3").power_on()
        cluster.wait(120)
        assert cluster.nodes_of("R") or not cluster.nodes_of("user")
        cluster.do("pcs stonith confirm node2 --force")
        cluster.wait(60)
        assert len(cluster.nodes_of("R")) == len(cluster.nodes_of("user")) == 1


@pytest.mark.safety("0.7.0")
@pytest.mark.parametrize(
    ("change", "is_clean"),
    [
        ("pcs resource enable S", False),
        ("pcs resource meta P-clone promoted-max=1", False),
        ("pcs resource meta S priority=1", True),
    ],
    ids=["start", "promotion", "nothing new"],
)
@with_custody
def test_custodian_counts_only_until_the_node_activates_something_else(change, is_clean):
    with calm_cluster(is_empty=True) as cluster:
        create(cluster, "node2")
        cluster.push(
            "pcs resource create S ocf:heartbeat:Dummy key=s --disabled",
            "pcs constraint location S prefers node2=50",
            "pcs resource create P ocf:heartbeat:Stateful promotable promoted-max=0",
            "pcs constraint location P-clone rule role=Promoted score=1000 #uname eq node2",
            "pcs constraint location P-clone avoids node1 node3",
        )
        cluster.change(USE_SBD, "pcs property set no-quorum-policy=ignore")
        cluster.change("pcs resource unmanage R")
        cluster.change("pcs cluster stop node3")
        cluster.change("pcs resource manage R", change)
        cluster.do("pcs cluster stop node1 --force", on="node2")
        cluster.wait(10)
        cluster.do("pcs node maintenance node2", on="node2")
        assert stop(cluster, "node2") is is_clean


def test_node_has_stayed_across_a_restart_of_its_daemon_but_not_once_it_leaves():
    with calm_cluster(is_empty=True) as cluster:
        machine = cluster.machine("node3")
        machine.kill_daemon()
        machine.start_daemon()
        disk = machine.daemon.replica._disk
        assert disk.has_stayed
        cluster.wait(10)
        stop(cluster, "node3")
        assert not disk.has_stayed


@pytest.mark.safety("0.7.0")
@pytest.mark.parametrize(
    ("change", "is_clean"),
    [
        ("pcs resource enable S", False),
        ("pcs resource meta P-clone promoted-max=1", False),
        ("pcs resource disable T", True),
    ],
    ids=["start", "promotion", "stop"],
)
@with_custody
def test_custodian_does_not_count_for_what_is_activated_while_it_leaves(change, is_clean):
    with calm_cluster(is_empty=True) as cluster:
        create(cluster, "node2")
        cluster.push(
            "pcs resource create S ocf:heartbeat:Dummy key=s --disabled",
            "pcs resource create T ocf:heartbeat:Dummy key=t",
            "pcs resource create P ocf:heartbeat:Stateful promotable promoted-max=0",
            "pcs constraint location P-clone rule role=Promoted score=1000 #uname eq node2",
            *(f"pcs constraint location {x} avoids node1 node3" for x in ("S", "T", "P-clone")),
        )
        cluster.change(USE_SBD, "pcs property set no-quorum-policy=ignore")
        cluster.change("pcs resource unmanage R")
        custodian = cluster.machine("node3")
        custodian.disk.slow_us = 500_000
        cluster.world.operators.type(Line(argv=("pcs", "cluster", "stop", "--force")), custodian)
        while not custodian.daemon.replica._disk._has_left:
            cluster.wait(0.01)
        cluster.world.operators.type(Line(argv=tuple(change.split())), cluster.machine("node2"))
        while custodian.leave is None:
            cluster.wait(0.01)
        custodian.power_off("its last write is lost")
        cluster.wait(10)
        cluster.change("pcs resource manage R")
        cluster.do("pcs cluster stop node1 --force", on="node2")
        cluster.wait(10)
        cluster.do("pcs node maintenance node2", on="node2")
        assert stop(cluster, "node2") is is_clean


@pytest.mark.safety("0.7.0")
@pytest.mark.parametrize("has_watchdogs", [False, True], ids=["sbd", "watchdogs"])
def test_outdated_record_of_a_custodian_does_not_vouch_for_other_resources(has_watchdogs):
    with calm_cluster(is_empty=True, has_watchdogs=has_watchdogs) as cluster:
        create(cluster, "node2")
        cluster.push(
            "pcs resource create S ocf:heartbeat:Dummy key=s --disabled",
            "pcs constraint location S prefers node2=50",
            "pcs property set no-quorum-policy=freeze",
        )
        cluster.change(*[USE_SBD] * (not has_watchdogs), "pcs resource unmanage R")
        cluster.change("pcs cluster stop node3")
        cluster.change("pcs resource enable S")
        cluster.world.engine.cut([frozenset({2})])
        cluster.machine("node1").power_off("it has crashed")
        cluster.wait(1)
        cluster.machine("node1").power_on()
        cluster.do("pcs cluster start", on="node3")
        cluster.wait(90)
        assert cluster.violations() == []
        cluster.machine("node2").power_off("as the overview asks")
        cluster.do("pcs stonith confirm node2 --force")
        cluster.wait(10)
        assert cluster.nodes_of("S") in (["node1"], ["node3"])


@pytest.mark.parametrize("has_watchdogs", [False, True], ids=["sbd", "watchdogs"])
def test_node_that_left_resources_running_may_start_late_after_a_full_stop(has_watchdogs):
    with calm_cluster(is_empty=True, has_watchdogs=has_watchdogs) as cluster:
        create(cluster, "node2")
        cluster.change("pcs resource create S ocf:heartbeat:Dummy key=s")
        cluster.change(*[USE_SBD] * (not has_watchdogs), "pcs resource unmanage R")
        cluster.do("pcs cluster stop --all")
        cluster.wait(5)
        start(cluster, "node1", "node3")
        cluster.wait(120)
        assert "stonith confirm node2" in cluster.run("paceline overview").out
        start(cluster, "node2")
        cluster.wait(60)
        assert cluster.events("R") == ["start R node2"]
        assert len(cluster.nodes_of("S")) == 1
        assert (cluster.fenced(), cluster.violations()) == ([], [])


def stop_beside_bad_disks(cluster, spoil):
    """Stop node3 with R running while the others' disks are bad, then cut the others' power."""
    create(cluster, "node3")
    cluster.change(USE_SBD, "pcs resource unmanage R")
    cluster.world.devices.runs_sbd = lambda name: cluster.machine(name).runs_sbd
    others = [cluster.machine("node1"), cluster.machine("node2")]
    for machine in others:
        spoil(machine.disk)
    leaver = cluster.machine("node3")
    cluster.world.operators.type(Line(argv=("pcs", "cluster", "stop", "--force")), leaver)
    while leaver.leave is None:
        cluster.wait(0.02)
    is_clean = leaver.leave.is_clean
    for machine in others:
        machine.power_off("a power cut")
        machine.disk.is_failing, machine.disk.slow_us = False, 0
        machine.power_on()
    cluster.wait(90)
    cluster.do("pcs resource manage R")
    cluster.wait(60)
    assert cluster.violations() == []
    return is_clean


@pytest.mark.safety("0.8.0")
def test_leave_is_not_answered_by_a_member_that_cannot_write_it():
    with calm_cluster(is_empty=True) as cluster:
        assert not stop_beside_bad_disks(cluster, lambda disk: setattr(disk, "is_failing", True))
        assert cluster.nodes_of("R") in (["node1"], ["node2"], ["node3"])


@pytest.mark.safety("0.8.0")
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_leave_waits_for_slow_disks(seed):
    with calm_cluster(seed, is_empty=True) as cluster:
        assert stop_beside_bad_disks(cluster, lambda disk: setattr(disk, "slow_us", 2_000_000))
        assert cluster.events("R") == ["start R node3"]
