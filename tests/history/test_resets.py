"""What a node says about its reset after the boot joins the incident of its loss."""

import pytest
from tests.history.kept_cluster import KeptCluster

from paceline.display.history import episode_line
from paceline.model.health.reset import Reset
from paceline.replica.events import Departure

SAID = "b was reset by its watchdog at"


@pytest.fixture
def cluster(tmp_path):
    return KeptCluster(tmp_path)


def report_reset(cluster, to="a"):
    reset = Reset(time_ms=cluster.wall_ms - 5000, why="its Paceline daemon hung")
    cluster.keepers[to]._chronicler.hear_reset("b", reset)


def incidents_with_reset(cluster, node="a"):
    episodes = cluster.past(node).episodes()
    return [each for each in episodes for cause in each.causes if cause.kind == "node-reset"]


def test_reset_is_told_once_with_the_failover_and_replaces_the_guess(cluster):
    cluster.cut_power("b")
    cluster.rest()
    assert "a power loss" in cluster.pcs.ok("why b")
    cluster.start("b")
    cluster.rest()
    for node in ("a", "a", "b"):
        report_reset(cluster, node)
    (incident,) = incidents_with_reset(cluster)
    assert incident.kind == "node-lost" and all(each.ended_ms for each in incident.outages)
    assert len(incidents_with_reset(cluster, "b")) == 1
    why = cluster.pcs.ok("why b")
    assert SAID in why and "daemon hung" in why and "a power loss" not in why
    assert SAID in cluster.pcs.ok(f"history show {incident.number}")
    assert episode_line(incident).startswith(SAID)


def test_node_that_was_back_before_it_was_missed_says_why_too(cluster):
    cluster.reboot_unseen("b")
    cluster.rest()
    report_reset(cluster)
    assert len(incidents_with_reset(cluster)) == 1


def test_reset_of_an_earlier_boot_is_not_blamed_for_a_daemons_restart(cluster):
    cluster.crash("b", why=Departure.PROCESS_DOWN)
    cluster.start("b")
    cluster.rest()
    report_reset(cluster)
    assert incidents_with_reset(cluster) == []
