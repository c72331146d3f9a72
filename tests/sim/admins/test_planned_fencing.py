"""A fencing test is planned work: it sends no alert, unless it fails."""

import shlex

import msgspec
import pytest
from calm_cluster import CalmCluster, calm_cluster

from paceline.cib.features.fence_tests import TEST_CLIENT, is_fencing_a_test
from paceline.display.alerts.alarm import Alarm
from paceline.display.alerts.redundancy import RedundancyAlarm
from paceline.display.alerts.troubles import Troubles
from paceline.model.status import ClusterStatus, FencingRecord
from paceline.sim.admins.drawing import Line
from paceline.sim.agents import Trouble

TEST = "pcs stonith test node2 --yes"


def alerts_during(cluster: CalmCluster, line: str, seconds: int) -> str:
    """Start a command, and return the titles of the alerts that one look a second leads to."""
    clock, sent = cluster.world.clock, []
    alarm, redundancy = Alarm(clock.now_ms), RedundancyAlarm(clock.now_ms)
    for second in range(seconds):
        printed = cluster.do("pcs monitoring troubles --output-format=json")
        look = msgspec.json.decode(printed, type=Troubles)
        sent.append(alarm.handle(look, quiet_ms=0, now_ms=clock.now_ms))
        sent += redundancy.handle(look, quiet_ms=0, now_ms=clock.now_ms)
        if not second:
            typed = Line(argv=tuple(shlex.split(line)))
            cluster.world.operators.type(typed, cluster.machine("node1"))
        cluster.wait(1)
    return "\n".join(each.title for each in sent if each)


def test_passed_test_sends_no_alert_but_fencing_by_hand_does():
    with calm_cluster(is_empty=True, nodes=2) as cluster:
        assert alerts_during(cluster, TEST, 15) == ""
        assert cluster.fenced() == ["node2"]
        assert "node2 must be fenced" in alerts_during(cluster, "pcs stonith fence node2", 3)


def test_node_that_its_watchdog_resets_for_a_test_is_not_reported_as_lost():
    with calm_cluster(is_empty=True, has_watchdogs=True) as cluster:
        cluster.change("pcs property set stonith-watchdog-timeout=30s --force")
        cluster.world.operators.type(Line(argv=tuple(TEST.split())), cluster.machine("node1"))
        looks = []
        for _ in range(20):
            cluster.wait(1)
            printed = cluster.do("pcs monitoring troubles --output-format=json")
            looks.append(msgspec.json.decode(printed, type=Troubles))
        assert not any(each.mishaps or each.broken for each in looks)
        assert any(each.is_busy for each in looks) and not looks[-1].problems


def test_node_that_is_lost_after_its_test_has_failed_is_not_excused():
    record = FencingRecord(
        target="b", action="reboot", executor="a", origin="a", client=TEST_CLIENT, state="failed"
    )
    status = ClusterStatus(now_ms=0, is_quorate=True, fencing=(record,))
    assert not is_fencing_a_test(status, "b")


def test_crash_after_a_passed_test_is_reported():
    with calm_cluster(is_empty=True, nodes=2) as cluster:
        cluster.do(TEST, "pcs property set stonith-enabled=false --force")
        cluster.unplug("node2")
        assert "PROBLEM: node2 stopped responding" in alerts_during(cluster, "pcs status", 8)


@pytest.mark.long
def test_failed_test_is_reported():
    with calm_cluster(is_empty=True, nodes=2) as cluster:
        cluster.world.devices.unplugged.add("node2")
        assert "PROBLEM: node2 cannot be fenced" in alerts_during(cluster, f"{TEST} --force", 70)


def with_slow_service(cluster: CalmCluster) -> None:
    """Add `x`, which prefers node2 and takes 5 s to start."""
    cluster.push(
        "pcs resource create x ocf:heartbeat:Dummy op start timeout=6s",
        "pcs constraint location x prefers node2",
    )
    cluster.change()
    for name in ("node1", "node2"):
        cluster.machine(name).agents.troubles["x", "start"] = Trouble("linger", 1)


@pytest.mark.long
def test_service_that_returns_after_a_passed_test_sends_no_alert():
    with calm_cluster(is_empty=True, nodes=2) as cluster:
        with_slow_service(cluster)
        assert alerts_during(cluster, TEST, 25) == ""
        assert cluster.fenced() == ["node2"] and cluster.nodes_of("x") == ["node2"]


def test_failback_soon_after_a_fencing_is_no_second_outage():
    with calm_cluster(is_empty=True, nodes=2) as cluster:
        with_slow_service(cluster)
        cluster.change("pcs resource meta x resource-stickiness=INFINITY")
        cluster.do("pcs constraint location x prefers node2=10 --force", "pcs stonith fence node2")
        assert "x is DOWN" in cluster.do("pcs monitoring troubles")
        cluster.wait(20)
        assert cluster.nodes_of("x") == ["node1"]
        assert alerts_during(cluster, "pcs resource meta x resource-stickiness=0", 7) == ""
        assert cluster.nodes_of("x") == ["node2"]


def test_service_that_waited_for_its_fenced_node_is_down_until_it_has_started(monkeypatch):
    # The simulator keeps no history, which has the beginning of an outage.
    monkeypatch.setattr("paceline.problems.beginnings.find_down_since_ms", lambda *_, **__: 1)
    with calm_cluster(is_empty=True, nodes=2) as cluster:
        with_slow_service(cluster)
        cluster.do("pcs constraint location x avoids node1", "pcs stonith fence node2")
        for _ in range(50):
            if "Starting" in cluster.do("pcs status resources x"):
                break
            cluster.wait(1)
        assert "x is DOWN" in cluster.do("pcs monitoring troubles")


def test_node_is_not_reset_after_its_fencing_was_reported_as_impossible():
    """Its last daemon has promised a reset, and the new one has not done so yet."""
    with calm_cluster(is_empty=True, has_watchdogs=True) as cluster:
        cluster.do("pcs cluster stop node3")
        cluster.wait(10)
        cluster.machine("node3").start_stack()
        replica = cluster.machine("node1").daemon.replica
        while not all(node.is_online for node in replica.status().nodes):
            cluster.wait(0.01)
        assert "has not reported a usable watchdog" in cluster.run("pcs stonith fence node3").err
        cluster.wait(90)
        assert (cluster.machine("node3").boots, cluster.violations()) == (1, [])
