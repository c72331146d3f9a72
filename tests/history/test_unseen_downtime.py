"""Downtime that this node has not watched, or that no resource shows, is still told."""

import re

import pytest
from tests.commands.service import test_postgresql as postgresql
from tests.commands.service.test_add import WEB, Cluster
from tests.history.test_causes_of_services import WatchedPair

from paceline.display.history_entries import entry_line
from paceline.display.overview.happenings import happening_of
from paceline.display.overview.records import Level
from paceline.history.availability import State, state_caused_by
from paceline.history.entries import own_entries
from paceline.model.history import joined_spans
from paceline.sim.pair.history import Fault, Kind, Service

HOUR_MS = 3_600_000


@pytest.fixture
def cluster(tmp_path):
    made = Cluster(tmp_path)
    made.run(WEB)
    return made


def last_entry(cluster):
    cluster.replicas.rest()
    return own_entries(cluster.replicas.past("node1").episodes())[-1]


def reboot(cluster, *nodes):
    replicas = cluster.replicas
    for name in nodes:
        replicas.cut_power(name)
    replicas.tick(HOUR_MS)
    replicas.start(*nodes)


def test_outage_that_spans_a_reboot_is_counted_from_the_last_record(cluster):
    reboot(cluster, "node1", "node2")
    assert happening_of(last_entry(cluster)).level is Level.WARNING
    for line in ("paceline history", "paceline why web"):
        assert re.search(r"web started on node\d\. Down for up to 60 min", cluster.run(line))


def test_outage_that_began_before_two_reboots_keeps_its_beginning(cluster):
    cluster.run("paceline node standby --all")
    for _ in range(2):
        reboot(cluster, "node1", "node2")
        cluster.replicas.rest()
    cluster.run("paceline node unstandby --all")
    assert "Down for up to 2 h" in cluster.run("paceline history").splitlines()[-1]


def test_node_that_returns_to_a_running_service_reports_no_outage(tmp_path):
    cluster = Cluster(tmp_path, ("node1", "node2", "node3"))
    cluster.run(WEB)
    cluster.run("paceline service move web node2")
    reboot(cluster, "node1")
    assert not last_entry(cluster).whole.has_outage
    cluster.run("paceline service move web node1")
    assert re.search(r"Down for [\d.]+ m?s\.$", entry_line(last_entry(cluster)))


@pytest.mark.parametrize("service", list(Service))
def test_crash_of_corosync_is_counted_from_the_stop_that_it_causes(service):
    pair, down_ms = WatchedPair(service), 0
    pair._begin(Fault(kind=Kind.COROSYNC, node="node1", lasts_ms=1000))
    for _ in range(500):
        pair._run_ms(20)
        down_ms += 20 * (not pair._web.find_serving())
    pair.console.close()
    entry = pair.entries()[-1]
    spans = joined_spans((each.began_ms, each.ended_ms) for each in entry.whole.outages)
    assert 0 < down_ms - 40 <= sum(end - begin for begin, end in spans) <= down_ms + 1000
    assert entry_line(entry).startswith("node1 was briefly out of contact. web ")
    assert state_caused_by(entry.whole) is State.UNPLANNED


def test_node_whose_corosync_crashes_blames_no_other_node():
    pair = WatchedPair()
    crash = Fault(kind=Kind.COROSYNC, node="node2", lasts_ms=1000)
    before_ms = pair._site.machines[1].wall_ms()
    first, *_ = pair.play_out(lambda: pair._begin(crash), 5)
    assert entry_line(first).startswith("Corosync crashed or was stopped on node2")
    assert "was lost" not in entry_line(first) and first.whole.began_ms > before_ms


@pytest.fixture
def database(tmp_path):
    made = postgresql.Cluster(tmp_path)
    made.run(f"{postgresql.ADD} --mode adaptive")
    made.run("paceline node standby node3")
    postgresql.as_primary(made, "node2", standbys_per_commit=1)
    made.replicas.tick(HOUR_MS)
    return made


def test_commits_that_wait_for_a_drained_standby_are_in_the_entry_of_that_command(database):
    database.run("paceline node standby node2")
    assert "pg held up commits (waiting for a standby)" in entry_line(last_entry(database))
    postgresql.as_primary(database, standbys_per_commit=0)
    entry = last_entry(database)
    told = r"put node2 in standby mode\. pg held up commits for up to [\d.]+ s \(waiting"
    assert re.search(told, entry_line(entry)) and entry_line(entry).count("held up") == 1
    assert happening_of(entry).level is Level.OFF


def test_commits_that_wait_for_a_broken_stream_are_a_fault_of_their_own(database):
    postgresql.as_primary(database, standbys_per_commit=1)
    database.replicas.tick(5000)
    postgresql.as_primary(database, "node2", standbys_per_commit=1)
    entry = last_entry(database)
    assert entry_line(entry).startswith("pg held up commits for about 5.0 s")
    assert happening_of(entry).level is Level.WARNING


def test_new_primary_that_waits_for_its_first_standby_is_no_fault(tmp_path):
    cluster = postgresql.Cluster(tmp_path)
    cluster.run(f"{postgresql.ADD} --mode adaptive")
    postgresql.as_primary(cluster, standbys_per_commit=0)
    postgresql.as_primary(cluster, standbys_per_commit=1)
    postgresql.as_primary(cluster, "node2", standbys_per_commit=1)
    assert "held up" not in cluster.run("paceline history")
