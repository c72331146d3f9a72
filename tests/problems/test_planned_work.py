"""What a database and a starting cluster go through during planned work sends no alert."""

import json
from pathlib import Path

import pytest
from tests.commands.service.hosts_with_postgresql import publish
from tests.commands.service.test_postgresql import ADD, Cluster, as_primary

from paceline.commands.request.snapshots import cluster_of
from paceline.display.alerts.troubles import troubles_of
from paceline.history.entries import own_entries
from paceline.model.health.problem import Problem, Severity
from paceline.model.history import Episode, HistoryEvent
from paceline.model.postgresql.report import Phase
from paceline.problems.finder import known_from


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    made = Cluster(tmp_path)
    made.run(f"{ADD} --nodes node1,node2 --mode adaptive")
    made.replicas.tick(60_000)
    return made


def look(cluster: Cluster) -> dict:
    return json.loads(cluster.attempt("paceline monitoring troubles --json")[1])


def test_commits_may_wait_for_a_moment_only_after_planned_work(cluster: Cluster) -> None:
    as_primary(cluster, standbys_per_commit=1)
    found = look(cluster)
    assert found["broken"] and not found["settling"]
    cluster.run("paceline node standby node2")
    assert "node-standby:node2" in look(cluster)["settling"]
    cluster.replicas.tick(20_000)
    found = look(cluster)
    assert found["broken"] and not found["settling"]


def test_standby_that_has_just_started_gets_time_to_become_a_successor(cluster: Cluster) -> None:
    def severity() -> str:
        return next(x["severity"] for x in look(cluster)["problems"] if x["code"] == "no-successor")

    as_primary(cluster, "node2")
    publish(cluster, "node2", phase=Phase.STANDBY, since_s=cluster.replicas.wall_ms // 1000)
    cluster.replicas.settle()
    assert severity() == "busy"
    cluster.replicas.tick(30_000)
    assert severity() == "warning"


@pytest.mark.parametrize(("last", "is_settling"), [("node-leaving", True), ("configured", False)])
def test_nodes_get_time_to_join_after_a_stop_but_not_after_a_power_failure(
    cluster: Cluster, last: str, is_settling: bool
) -> None:
    known = known_from(cluster_of(cluster.replicas.pcs.read(), 0))
    episodes = [
        Episode(
            number=at,
            kind=kind,
            began_ms=at,
            ended_ms=at,
            causes=(HistoryEvent(time_ms=at, kind=kind, text=kind),),
        )
        for at, kind in enumerate((last, "began"), start=1)
    ]
    joining = Problem(code="node-joining", severity=Severity.OUTAGE, title="node2 is joining")
    found = troubles_of(known.view, known.snapshot.status, [joining], own_entries(episodes))
    assert (joining.id in found.settling) == is_settling
