"""On a bad day, a user of `service add` reads of services and machines."""

import re
from dataclasses import replace

import pytest
from tests.commands.service.test_add import WEB, Cluster
from tests.problems.advice.simulated_pair import simulated_pair

from paceline.cib.parse.document import read_configuration
from paceline.model.health.problem import Problem, Severity
from paceline.model.health.problem import node as of_node
from paceline.model.history import Episode, HistoryEvent
from paceline.model.snapshot import Snapshot
from paceline.problems.beginnings import with_beginning
from paceline.problems.finder import find_problems, known_from
from paceline.problems.known import Known
from paceline.problems.obstacles import obstacles
from paceline.replica.requests import Shutdown
from paceline.sim.pair.history import Kind, Service

INTERNAL = re.compile(r"(?i)web-(ip|server|fs)|successor|unclean|score|clone|its resources")


def prose(pair, line, on):
    """Return what a command says, without its tables, commands and changed settings."""
    said = pair.type(line, on)[1].partition(" nodes online")[0]
    said = re.sub(r"(?m)(paceline|journalctl|systemctl) .*$", "", said)
    return " ".join(said.split()).replace("resource web-server added", "")


@pytest.mark.parametrize(
    ("service", "kind", "node", "expected"),
    [
        (Service.STATELESS, Kind.UNPLUG, "node2", "Services cannot start or move until node2"),
        (Service.DATA, Kind.UNPLUG, "node1", "parts of web may still be running on node1"),
        (Service.DATA, Kind.NO_START, "", "the server of web failed to start"),
    ],
)
def test_outage_is_told_without_resource_names(service, kind, node, expected):
    with simulated_pair(service) as pair:
        pair.fault(kind, node)
        pair.wait(50)
        on = "node1" if node == "node2" else "node2"
        said = " ".join(prose(pair, f"paceline {x}", on) for x in ("overview", "why web"))
    assert expected in said and not INTERNAL.findall(said), said


def test_fence_device_of_a_node_that_is_confirmed_off_is_not_shown_as_broken():
    with simulated_pair() as pair:
        pair.fault(Kind.UNPLUG, "node2")
        pair.wait(30)
        pair.type("pcs stonith confirm node2 --force", "node1")
        pair.type("pcs constraint location fence-node2 avoids node1", "node1")
        pair.wait(30)
        said = pair.type("paceline overview", "node1")[1]
    assert re.search(r"(?m)^- fence-node2 +not needed while its node is off", said), said


def test_why_does_not_announce_a_move_whose_start_has_failed():
    with simulated_pair(Service.DATA) as pair:
        pair.fault(Kind.NO_START, "")
        pair.wait(50)
        assert "is moving it" not in pair.type("paceline why web", "node1")[1]


def test_wait_names_the_service_on_request(tmp_path):
    cluster = Cluster(tmp_path)
    cluster.run(WEB)
    replicas = cluster.replicas
    replicas.takes_ms["start"] = 4000
    replicas.ask("node1", Shutdown())
    replicas.settle()
    while not any(x.action.resource == "web-server" for x in replicas["node2"].running.values()):
        replicas.step()
    replicas.settle()
    replica = replicas["node2"].replica
    now = Snapshot(configuration=read_configuration(replica.configuration), status=replica.status())
    assert "web-server: its start on node2 is in progress." in obstacles(now)
    named = obstacles(now, names_services=True)
    assert "web (server): its start on node2 is in progress." in named


def test_absence_of_a_node_is_not_dated_by_an_earlier_one():
    lost, back = (
        HistoryEvent(time_ms=1000, kind=kind, text="", node="a")
        for kind in ("node-lost", "node-joined")
    )
    problem = Problem(code="node-lost", severity=Severity.ERROR, subject=of_node("a"), title="")
    for causes, since_ms in (((lost,), 1000), ((lost, back), 0)):
        past = [Episode(number=1, kind="node-lost", began_ms=1000, causes=causes)]
        known = Known(snapshot=None, view=None, episodes=past)
        assert with_beginning(known, problem).since_ms == since_ms


def test_failed_fencing_is_not_told_again_after_its_node_was_back():
    with simulated_pair(Service.DATA) as pair:
        pair.fault(Kind.UNPLUG, "node1")
        pair.wait(50)
        replica = pair.machine("node2").daemon.replica
        status = replica.status()
        known = known_from(
            Snapshot(configuration=read_configuration(replica.configuration), status=status)
        )
    for at_ms, is_told in ((1, True), (status.now_ms + 1, False)):
        joined = HistoryEvent(time_ms=at_ms, kind="node-joined", text="", node="node1")
        past = [Episode(number=1, kind=joined.kind, began_ms=at_ms, causes=(joined,))]
        title = find_problems(replace(known, episodes=past))[0].title
        assert ("fencing it fails" in title) == is_told
