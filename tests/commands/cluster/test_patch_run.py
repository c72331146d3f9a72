"""Whole patch runs on real replicas. Only the node's command is replaced."""

from itertools import groupby
from pathlib import Path

import msgspec
import pytest
from tests.commands.examples.example_cluster import ExampleCluster

from paceline.commands.cluster.patch import command, cycle
from paceline.commands.cluster.patch.progress import Phase
from paceline.model.service.check_result import RESULT_PREFIX, CheckResult

PATCH = "paceline cluster patch --yes -- update"
NAMES = ("a", "b", "c")


class Cluster(ExampleCluster):
    """Three nodes, each with one resource that has no stickiness."""

    def __init__(self, folder: Path) -> None:
        lines = (f"resource create {name} ocf:pacemaker:Dummy" for name in NAMES)
        super().__init__(folder, resources=("property set stonith-enabled=false --force", *lines))
        for host in self.network.nodes.values():
            host.system.programs.add("update")
        self.broken: set[str] = set()
        self.places: list[tuple[str, ...]] = []

    def look(self) -> None:
        self.replicas.rest()
        self.places.append(tuple(self.run(f"crm_resource -Q --locate -r {x}") for x in NAMES))

    def update(self, _run: cycle.Run, node: str) -> None:
        self.look()
        if node in self.broken:
            raise cycle.PhaseFailedError("the command failed")


@pytest.fixture
def cluster(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Cluster:
    cluster = Cluster(tmp_path)
    cluster.look()
    monkeypatch.setitem(cycle._WORK, Phase.RUNNING, cluster.update)
    monkeypatch.setattr(command, "_find_heir", lambda *_: None)  # No node runs programs here.
    return cluster


def test_resources_without_stickiness_stay_until_the_last_node_is_back(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    def drain(run: cycle.Run, node: str) -> None:
        cluster.look()
        before = cluster.places[-1]
        cycle._drain(run, node)
        cluster.look()
        moves = zip(before, cluster.places[-1], strict=True)
        assert all(old == new or node in old for old, new in moves)

    monkeypatch.setitem(cycle._WORK, Phase.DRAINING, drain)
    said = cluster.run(PATCH)
    moves = [len(list(groupby(places))) - 1 for places in zip(*cluster.places, strict=True)]
    assert sorted(moves) == [1, 1, 2]
    assert "a, b, c may move once more" in said
    assert "Warning" not in said
    assert "paceline-patch" not in cluster.run("paceline cluster cib")


def test_stopped_run_is_explained_and_cancel_leaves_nothing(cluster: Cluster) -> None:
    cluster.broken = {"node2"}
    cluster.run(PATCH.replace("--yes", "--yes --nodes node2"), 1)
    assert "node2: stopped while running: the command failed" in cluster.run(
        "paceline cluster patch"
    )
    overview = cluster.replicas.pcs("overview --json")[1]
    assert "may be half patched" in overview
    assert "unstandby" not in overview
    cluster.run("paceline cluster patch --cancel")
    assert "unstandby node2" in cluster.replicas.pcs("overview --json")[1]
    assert "paceline-patch" not in cluster.run("paceline cluster cib")


def test_default_that_the_user_sets_during_a_run_is_kept(cluster: Cluster) -> None:
    cluster.broken = {"node1", "node2", "node3"}
    cluster.run(PATCH, 1)
    cluster.run("paceline resource defaults update resource-stickiness=100")
    cluster.broken = set()
    cluster.run(PATCH)
    assert "resource-stickiness=100" in cluster.run("paceline resource defaults")


def test_dry_run_shows_the_expected_outage_of_each_resource(cluster: Cluster) -> None:
    said = cluster.run(PATCH.replace("--yes", "--dry-run"))
    assert all(f"Expected outage:\n    {name}: " in said for name in NAMES)
    assert said.count("defaults set create") == said.count("defaults set delete") == 1


def test_each_objection_is_given_once_and_names_its_node(cluster: Cluster) -> None:
    cluster.run("paceline constraint location a avoids node2 node3")
    assert "a cannot run on any other node than node1" in cluster.run(PATCH, 1)
    cluster.run("paceline node maintenance node3")
    assert cluster.run(PATCH, 1).count("node3 is in maintenance mode") == 1


def test_program_that_a_node_cannot_start_is_named_before_anything_changes(cluster) -> None:
    for name in ("node1", "node3"):
        cluster.network.nodes[name].system.programs.add("/opt/update")
    fault = "node2: /opt/update is missing, or needs: chmod +x /opt/update"
    assert fault in cluster.run(PATCH.replace("update", "/opt/update"), 1)
    assert "No patch run" in cluster.run("paceline cluster patch")


def test_password_of_the_command_is_not_printed(cluster: Cluster) -> None:
    said = cluster.run(f"{PATCH.replace('--yes', '--dry-run')} --password=CANARY --token CANARY")
    assert "update --password=******** --token ********" in said
    assert "CANARY" not in said


def test_service_that_fails_its_check_on_the_new_node_moves_back(cluster, monkeypatch) -> None:
    url = "http://192.0.2.10/"
    cluster.run("paceline resource defaults update resource-stickiness=100")
    cluster.run(f"paceline service check add a {url}")
    watch_checks = cycle._watch_checks

    def fail_meanwhile(*arguments) -> str:
        result = CheckResult(node="node1", resource="a", url=url, since_ms=1, problem="no route")
        values = {f"{RESULT_PREFIX}a": msgspec.json.encode(result).decode()}
        assert cluster.set_attributes(values, node="node1", private=True).is_ok
        return watch_checks(*arguments)

    monkeypatch.setattr(cycle, "_watch_checks", fail_meanwhile)
    assert "does not answer clients" in cluster.run(
        PATCH.replace("--yes", "--yes --nodes node1"), 1
    )
    assert "node1" in cluster.run("crm_resource -Q --locate -r a")
    assert "a patch run has stopped at node1" in cluster.replicas.pcs("overview --json")[1]


def test_cluster_is_stopped_before_the_command(cluster: Cluster) -> None:
    said = cluster.run(PATCH.replace("--yes", "--dry-run"))
    assert (
        said.index("cluster stop node2")
        < said.index("node2: update")
        < said.index("cluster start node2")
    )
