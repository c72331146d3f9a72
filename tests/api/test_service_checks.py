"""End-to-end checks: who runs them, and what their results become."""

import json
from pathlib import Path

import msgspec
import pytest
from tests.commands.examples.example_cluster import ExampleCluster

from paceline.model.service.check_result import RESULT_PREFIX, CheckResult
from paceline.services.checks.results import choose_checkers

URL = "http://192.0.2.10/"
NODES = ("a", "b", "c")


def test_strict_is_stored_with_an_http_check_only(cluster):
    add = "paceline service check add website --strict"
    assert "only for HTTP" in cluster.run(f"{add} tcp://192.0.2.1:80", 1)
    cluster.run(f"{add} http://192.0.2.1/")
    assert ", strict" in cluster.run("paceline service show website")


def result(node: str, problem: str = "", since_ms: int = 1) -> CheckResult:
    return CheckResult(resource="website", node=node, url=URL, since_ms=since_ms, problem=problem)


@pytest.mark.parametrize(
    ("nodes", "holders", "results", "checkers"),
    [
        (NODES, "a", [], "b"),
        (("a",), "a", [], "a"),
        (NODES, "", [], ""),
        (NODES, "", [result("a")], "a"),
        (NODES, "a", [result("b", "refused")], "bc"),
        (NODES, "b", [result("b", "refused")], "abc"),
        (NODES, "b", [result("b")], "ab"),
        (NODES, "b", [result("a"), result("b")], "a"),
    ],
)
def test_one_other_node_checks_and_all_do_after_a_failure(
    nodes, holders, results, checkers
) -> None:
    assert choose_checkers(nodes, set(holders), results, is_up=bool(holders)) == set(checkers)


@pytest.fixture
def cluster(tmp_path: Path) -> ExampleCluster:
    cluster = ExampleCluster(tmp_path)
    cluster.run(f"paceline service check add website {URL}")
    return cluster


def publish(cluster: ExampleCluster, node: str, problem: str = "") -> None:
    text = msgspec.json.encode(result(node, problem, cluster.replicas.wall_ms)).decode()
    assert cluster.set_attributes({f"{RESULT_PREFIX}website": text}, node=node, private=True).is_ok


def concerns(cluster: ExampleCluster) -> dict[str, str]:
    found = cluster.replicas.pcs("overview --json")[1]
    return {x["code"]: x["what"] for x in json.loads(found)["concerns"] if "check" in x["code"]}


def test_failure_is_an_outage_that_moves_nothing_and_enters_the_history(
    cluster: ExampleCluster,
) -> None:
    before = cluster.run("paceline status resources")
    began_ms = cluster.replicas.wall_ms
    publish(cluster, "node2", "HTTP status 503")
    assert concerns(cluster)["check-failed"].startswith("website is DOWN")
    assert 'paceline_check_up{resource="website"} 0' in cluster.run("paceline monitoring metrics")
    cluster.replicas.tick(30_000)
    length_ms = cluster.replicas.wall_ms - began_ms
    publish(cluster, "node2")
    assert concerns(cluster) == {}
    assert cluster.run("paceline status resources") == before
    assert "clients could not reach website for" in cluster.run("paceline history")
    metric = f'paceline_check_last_outage_seconds{{resource="website"}} {length_ms / 1000:g}'
    assert metric in cluster.run("paceline monitoring metrics")


def test_downtime_of_a_failover_is_added_to_that_incident(cluster: ExampleCluster) -> None:
    publish(cluster, "node2", "connection refused")
    cluster.run("paceline resource move website")
    publish(cluster, "node2")
    episodes = cluster.replicas.past("node1").episodes(limit=10)
    (episode,) = (each for each in episodes if each.client_outages)
    assert {each.resource for each in episode.outages} == {"vip", "web"}


def test_failure_from_one_node_only_is_a_warning(cluster: ExampleCluster) -> None:
    publish(cluster, "node2", "no route to host")
    publish(cluster, "node3")
    cluster.replicas.tick(11_000)
    assert list(concerns(cluster)) == ["check-partly-failed"]


def test_result_of_a_lost_node_does_not_count(cluster: ExampleCluster) -> None:
    publish(cluster, "node3", "no route to host")
    cluster.lose("node3")
    assert cluster.state("status").status["checks"] == []


def test_check_that_was_broken_by_hand_is_reported(cluster: ExampleCluster) -> None:
    line = "paceline resource meta website paceline-check=ftp://192.0.2.10"
    assert "--force" in cluster.run(line, 1)
    assert "Warning: the meta attribute 'paceline-check'" in cluster.run(f"{line} --force")
    assert list(concerns(cluster)) == ["check-invalid"]


def test_metrics_of_outages_end_with_their_resource(cluster):
    def outage_metrics():
        lines = cluster.run("paceline monitoring metrics").splitlines()
        return {line.partition("{")[0] for line in lines if "last_outage_seconds{" in line}

    publish(cluster, "node2", "connection refused")
    cluster.run("paceline resource move website")
    publish(cluster, "node2")
    both = {"paceline_last_outage_seconds", "paceline_check_last_outage_seconds"}
    assert outage_metrics() == both
    cluster.run("paceline resource delete website")
    assert outage_metrics() == set()


def advice(cluster: ExampleCluster) -> str:
    return " ".join(cluster.replicas.pcs("overview")[1].split())


def test_node_that_is_cut_off_raises_no_alarm_about_the_service(cluster: ExampleCluster) -> None:
    lone = msgspec.structs.replace(result("node2", "no route to host"), is_cut_off=True)
    local = msgspec.structs.replace(result("node1"), is_local=True)
    for each in (lone, local):
        values = {f"{RESULT_PREFIX}website": msgspec.json.encode(each).decode()}
        assert cluster.set_attributes(values, node=each.node, private=True).is_ok
    assert list(concerns(cluster)) == ["check-partly-failed"]
    assert choose_checkers(NODES, {"a"}, [lone], is_up=True) >= {"a"}


def test_failover_is_offered_and_switched_on(cluster: ExampleCluster):
    command = "paceline service check failover website"
    publish(cluster, "node2", "HTTP status 503")
    assert "pcs resource move website" in advice(cluster)
    assert f"{command} on" in advice(cluster)
    cluster.run(f"{command} on")
    assert "already on" in cluster.run(f"{command} on")
    assert "The cluster moves it if this lasts" in advice(cluster)
    for node in ("node2", "node3"):
        assert cluster.set_attributes({"paceline-avoid-website": "failed"}, node=node).is_ok
    publish(cluster, "node2")
    assert "website avoids node3" in advice(cluster)
