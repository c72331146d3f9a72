"""Around a node that was stopped or lost, no outage is invented, stretched or hidden."""

import json
import re

import pytest
from tests.commands.service import test_postgresql as postgresql
from tests.commands.service.test_add import WEB, Cluster
from tests.history.test_unseen_downtime import HOUR_MS, last_entry

from paceline.cib.access.history import Hidden
from paceline.display.history_entries import entry_line
from paceline.display.overview.happenings import AWAY, happening_of
from paceline.display.overview.records import Level
from paceline.replica.events import Departure
from paceline.replica.requests import Shutdown


@pytest.fixture
def pair(tmp_path):
    """Either node has quorum alone, and web runs on node1."""
    made = Cluster(tmp_path)
    made.replicas.quorum_votes = 1
    made.run(WEB)
    return made


def stop(cluster, *nodes):
    replicas = cluster.replicas
    for name in nodes:
        replicas.ask(name, Shutdown())
    for _ in nodes:
        replicas.rest()
        name = next(x for x in nodes if replicas[x].replica and replicas[x].left)
        assert replicas[name].left.is_clean
        replicas.keepers[name].store()
        replicas.crash(name, why=Departure.LEFT)
    replicas.rest()


def start(cluster, *nodes):
    cluster.replicas.start(*nodes)
    cluster.replicas.rest()


def totals_ms(cluster):
    (web,) = json.loads(cluster.run("paceline service availability --json"))["services"]
    return web["totals_ms"]


def happenings(cluster):
    return json.loads(cluster.run("paceline overview --json"))["happenings"]


@pytest.mark.parametrize("reader", ["node1", "node2"])
def test_service_in_maintenance_is_not_down_while_its_node_is_stopped(pair, reader):
    pair.run("paceline service move web node2")
    pair.run("paceline service maintenance web")
    before = totals_ms(pair)
    stop(pair, "node2")
    pair.replicas.tick(HOUR_MS)
    start(pair, "node2")
    pair.log_in(reader)
    told = pair.run("paceline history").partition("put web in maintenance")[2]
    assert "web was left running on node2" in told
    assert not re.search("Down|web started|was stopped", told)
    after = totals_ms(pair)
    assert [after[x] for x in ("planned", "unplanned")] == [before["planned"], 0]
    assert after["up"] < HOUR_MS


def test_service_that_was_left_running_is_not_called_down(pair):
    pair.run("paceline service move web node2")
    pair.run("paceline service maintenance web")
    stop(pair, "node2")
    shown, why = (" ".join(pair.run(f"paceline {x}").split()) for x in ("overview", "why web"))
    assert "web is in maintenance, and it is unknown whether it still runs on node2" in shown
    assert "web (address) left running, state unknown" in shown and "DOWN" not in shown
    assert why.startswith("web was left running on node2, where the cluster is stopped.")
    assert "last seen running on node2" in pair.run("paceline service show web")


def test_cluster_that_stops_in_maintenance_mode_has_not_stopped_its_service(pair):
    pair.run("paceline property set maintenance-mode=true")
    stop(pair, "node1", "node2")
    start(pair, "node1", "node2")
    for line in ("paceline history", "paceline why web"):
        said = pair.run(line)
        assert "web was left running on node1" in said and not re.search("Down|was stopped", said)


def test_reboot_during_a_maintenance_is_downtime_once_the_service_is_started(pair):
    pair.run("paceline service move web node2")
    pair.run("paceline service maintenance web")
    stop(pair, "node2")
    pair.replicas.states.clear()
    pair.replicas.tick(HOUR_MS)
    start(pair, "node2")
    pair.run("paceline service unmaintenance web")
    assert "Down for up to 60 min" in pair.run("paceline history").splitlines()[-1]
    assert totals_ms(pair)["unplanned"] == 0


def test_standby_server_that_is_left_running_holds_up_no_commits(tmp_path):
    cluster = postgresql.Cluster(tmp_path)
    cluster.run(f"{postgresql.ADD} --mode adaptive")
    cluster.run("paceline node standby node3")
    postgresql.as_primary(cluster, "node2", standbys_per_commit=1)
    cluster.run("paceline service maintenance pg")
    stop(cluster, "node2")
    assert "held up" not in cluster.run("paceline history")


def test_time_in_which_the_partner_served_is_no_downtime(pair):
    stop(pair, "node1")
    pair.replicas.tick(HOUR_MS)
    stop(pair, "node2")
    start(pair, "node1", "node2")
    assert "Down for an unknown time" in happenings(pair)[0]["outcome"]
    number = last_entry(pair).name
    for line in ("history", "why web", f"history show {number}"):
        said = pair.run(f"paceline {line}")
        assert re.search(r"Down for up to [\d.]+ s", said) and " min" not in said, said


def test_time_in_which_the_partner_served_after_a_crash_is_no_downtime(pair):
    pair.replicas.cut_power("node1")
    pair.replicas.rest()
    pair.replicas.tick(HOUR_MS)
    stop(pair, "node2")
    start(pair, "node1", "node2")
    assert " min" not in entry_line(last_entry(pair)) + pair.run("paceline history")


def test_node_that_returns_does_not_hide_the_outage_of_its_loss(pair):
    pair.replicas.cut_power("node1")
    pair.replicas.rest()
    start(pair, "node1")
    assert "node1 was lost. web moved from node1 to node2. Down" in pair.run("paceline why web")
    newest = happenings(pair)[0]
    assert AWAY in newest["outcome"] and newest["level"] != Level.WELL


def test_start_after_a_planned_stop_of_the_cluster_is_no_warning(pair):
    stop(pair, "node1", "node2")
    start(pair, "node1", "node2")
    entry = last_entry(pair)
    assert "Down for up to" in entry_line(entry)
    assert happening_of(entry).level is Level.OFF


def test_node_that_was_stopped_last_has_missed_nothing(pair):
    stop(pair, "node2")
    stop(pair, "node1")
    start(pair, "node1", "node2")
    assert AWAY not in happenings(pair)[0]["outcome"]


def test_start_that_was_under_way_when_this_node_joined_has_no_tick(pair):
    replicas = pair.replicas
    replicas.takes_ms["start"] = 4000
    replicas.ask("node1", Shutdown())
    replicas.settle()
    while not any(x.action.resource == "web-server" for x in replicas["node2"].running.values()):
        replicas.step()
    replicas.keepers["node1"].store()
    replicas.crash("node1", why=Departure.LEFT)
    replicas.settle()
    start(pair, "node1")
    entry = last_entry(pair)
    assert "web started on node2. Down" in entry_line(entry)
    assert happening_of(entry).level is not Level.WELL
    told = pair.run("paceline history")
    assert "up to" not in told
    assert told.count("Down for") == 1, "one outage is one entry"


def test_resource_that_was_left_running_is_hidden_from_who_may_not_read_it(pair):
    pair.run("paceline service maintenance web")
    stop(pair, "node1")
    (episode,) = (each for each in pair.replicas.past("node2").episodes() if each.left_running)
    assert Hidden(names=frozenset({"web-ip"})).episode(episode).left_running == ("web-server",)


def test_figures_say_when_they_lack_the_records_of_a_node(pair):
    def missing(command):
        said = pair.run(f"paceline {command} --json")
        return json.loads(said[said.index("{") :].partition("\nWarning")[0])["missing_nodes"]

    commands = ("service availability", "history", "overview history")
    pair.replicas.tick(HOUR_MS)
    stop(pair, "node2")
    assert not any(map(missing, commands)), "node1 has seen everything"
    start(pair, "node2")
    stop(pair, "node1")
    pair.replicas.tick(HOUR_MS)
    start(pair, "node1")
    assert not any(map(missing, commands)), "node2 answers"
    stop(pair, "node2")
    assert [missing(each) for each in commands] == [["node2"]] * 3
    assert "without the records of node2" in pair.run("paceline service availability web")
    assert "records of node2 are missing" in pair.run("paceline history")
    pair.replicas.tick(HOUR_MS)
    assert not missing("service availability --since '10m ago'")
