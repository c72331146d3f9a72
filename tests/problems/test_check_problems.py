"""The overview, `service list`, `why`, metrics and history follow the typed results."""

import json

import msgspec
import pytest
from tests.commands.service.test_add import WEB, Cluster

from paceline.commands.request.service_failures import FAILED_MS_MAX, publish_readiness
from paceline.model.service.check_result import RESULT_PREFIX, CheckResult
from paceline.model.service.decision import AVOID_PREFIX, DECISION_PREFIX, Decision
from paceline.model.service.readiness import SERVER_SILENT, Obstacle, Readiness

URL = "http://192.168.222.30:80/"


@pytest.fixture
def cluster(tmp_path):
    cluster = Cluster(tmp_path)
    cluster.run(WEB)
    cluster.replicas.rest()
    return cluster


def publish(cluster, prefix, value):
    values = {f"{prefix}web": msgspec.json.encode(value).decode()}
    assert cluster.set_attributes(values, node="node2", private=True).is_ok


def see(cluster, problem="it fails", **fields):
    fields |= {"problem": problem, "since_ms": cluster.replicas.wall_ms}
    publish(cluster, RESULT_PREFIX, CheckResult(resource="web", node="node2", url=URL, **fields))


def decide(cluster, condition, reason, state="waiting", **fields):
    fields |= {"condition": condition, "reason": reason, "state": state, "holder": "node1"}
    publish(cluster, DECISION_PREFIX, Decision(resource="web", node="node2", **fields))


def concerns(cluster):
    found = json.loads(cluster.replicas.pcs("overview --json")[1])["concerns"]
    return [each for each in found if each["subject"]["name"].startswith("web")]


def test_overload_is_no_outage_even_if_it_is_recognized_late(cluster):
    see(cluster, outcome="no-answer")
    decide(cluster, "overloaded", "no-trouble", "staying")
    assert "is DOWN" in concerns(cluster)[0]["what"]  # Only the check's result counts.
    see(cluster, outcome="no-answer", doubt="overloaded")
    silent = (Obstacle(code=SERVER_SILENT, text="the server on node1 does not answer"),)
    assert publish_readiness(cluster, Readiness(resource="web", node="node1", obstacles=silent))
    (found,) = concerns(cluster)
    assert found["what"] == "web is overloaded on node1."
    assert not any(each["command"] for each in found["remedies"])
    cluster.replicas.tick(5_000)
    assert " overloaded " in cluster.run("paceline service list")
    assert 'paceline_check_up{resource="web"} 0' in cluster.run("paceline monitoring metrics")
    (service,) = json.loads(cluster.run("paceline service availability web --json"))["services"]
    assert service["totals_ms"]["unplanned"] == 0
    see(cluster, "")
    assert "could not reach" not in cluster.run("paceline history")


def test_first_advice_fits_the_result(cluster):
    for outcome, doubt, title, advice in (
        ("refused", None, "is DOWN", "firewall"),
        ("no-answer", None, "is DOWN", "restart it"),
        ("error", None, "is DOWN", "backend"),
        ("missing", None, "is DOWN", "may read it"),
        ("maintenance", None, "a maintenance page", "work is done"),
        ("error", "never-passed", "has never passed", "--host"),
        ("checker", "checker-fails", "node2 cannot check", "resolve"),
    ):
        see(cluster, outcome=outcome, doubt=doubt)
        (found,) = concerns(cluster)
        assert title in found["what"]
        assert ("DOWN" in found["what"]) is (doubt is None)
        assert advice in found["remedies"][0]["text"]
    shown = json.loads(cluster.run("paceline service show web --json"))["check"]
    assert (shown["state"], shown["finding"]) == ("failing", "checker-fails")
    assert 'paceline_check_up{resource="web"} 0' in cluster.run("paceline monitoring metrics")


def test_failure_names_its_check_and_quotes_the_decision(cluster):
    cluster.run(f"paceline service check add web {URL}blog --name blog")
    see(cluster, outcome="error", check="blog")
    decide(cluster, "errors", "no-better-node", prospects=(("node2", "fails"),))
    (found,) = concerns(cluster)
    assert found["title"].startswith(f"{URL}blog ")
    assert found["why"].endswith("The server on node2 fails the check too.")
    assert f"blog: {URL}blog" in cluster.run("paceline service show web")


def test_passing_check_hides_neither_its_caveat_nor_a_lost_network(cluster):
    see(cluster, "", outcome="shallow", caveat="HTTP status 401")
    assert "only HTTP status 401, which does not prove" in cluster.run("paceline service list")
    assert concerns(cluster) == []
    decide(cluster, "cut-off", "no-better-node")
    assert [each["code"] for each in concerns(cluster)] == ["address-unreachable"]
    assert "node1 does not reach" in cluster.run("paceline service list")


def test_refused_move_and_why_name_the_mark(cluster):
    assert cluster.set_attributes({f"{AVOID_PREFIX}web": "not-ready"}, node="node2").is_ok
    for line in ("paceline service move web node2", "pcs resource move web-ip"):
        assert "avoids node2, because it was not ready" in cluster.run(line, 1)
    assert "node2 is marked 'not-ready'" in cluster.run("paceline why web --full")


def test_planned_move_warns_of_an_expired_certificate(cluster):
    for node, days in (("node1", 60), ("node2", -1)):
        system = cluster.system(node)
        system.write("/etc/apache2/sites-enabled/site.conf", "SSLCertificateFile /a.pem\n")
        system.certificates = {"/a.pem": cluster.replicas.wall_ms + days * 86_400_000}
    said = cluster.run("paceline resource move web --dry-run")
    assert "moves to node2, which is not ready" in said
    assert "/a.pem" in said


def test_disabled_part_is_a_problem_unless_the_whole_service_is_stopped(cluster):
    cluster.run("pcs resource disable web-server --wait")
    overview = json.loads(cluster.replicas.pcs("overview --json")[1])
    assert overview["headline"] == "a part of web is disabled: web-server"
    cluster.run("paceline service stop web")
    assert concerns(cluster) == []


def test_failed_start_is_forgotten_without_a_cleanup(cluster):
    cluster.replicas.failing = {("start", "node2")}
    cluster.run("paceline node standby node1")
    cluster.run("paceline node unstandby node1")
    cluster.replicas.failing = set()
    cluster.replicas.rest()
    assert "needs no cleanup" in concerns(cluster)[0]["why"]
    assert "resource delete" not in str(concerns(cluster))
    cluster.run("paceline service verify")
    for wait_ms, codes in ((70_000, ["failed-earlier"]), (FAILED_MS_MAX, [])):
        cluster.replicas.tick(wait_ms)
        cluster.replicas.rest()
        cluster.run("paceline service verify")
        assert [each["code"] for each in concerns(cluster)] == codes
