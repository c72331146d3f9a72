"""A stored value that is unreadable, ambiguous or secret costs only its own feature."""

import json
import shlex

import pytest
from calm_cluster import calm_cluster

DUMMY = "ocf:heartbeat:Dummy"
DEEP = '{"a":{"z":' + "[" * 1500 + "]" * 1500 + "}}"
FOR_EVER = json.dumps({"node-standby:node3": {"until_ms": 200_000_000_000_000, "user": "root"}})


@pytest.fixture
def cluster():
    with calm_cluster(is_empty=True) as cluster:
        cluster.change(f"pcs resource create web {DUMMY}")
        yield cluster
        assert cluster.violations() == []


@pytest.mark.parametrize("value", [DEEP, FOR_EVER], ids=["nested", "for-ever"])
def test_unacceptable_acknowledgement_acknowledges_nothing(cluster, value):
    cluster.do(f"pcs property set paceline-acknowledged={shlex.quote(value)} --force")
    cluster.change("pcs node standby node3")
    assert json.loads(cluster.do("paceline overview --json"))["headline"] == "node3 is in standby"
    assert "Started" in cluster.do("pcs status")


@pytest.mark.parametrize("pattern", ["backup{202612290000}", "(" * 600 + ")" * 600], ids=len)
def test_pattern_that_cannot_be_compiled_does_not_prevent_a_recovery(cluster, pattern):
    location = f'<rsc_location id="bad" rsc-pattern="{pattern}" node="node1" score="-INFINITY"/>'
    cluster.do(f"cibadmin --create -o constraints --xml-text '{location}'")
    (before,) = cluster.nodes_of("web")
    cluster.change(f"pcs node standby {before}")
    assert cluster.nodes_of("web") not in ([], [before])


def test_service_with_two_records_is_not_acted_on(cluster):
    cluster.do("pcs resource meta web paceline-service=shop paceline-service-kind=unit")
    cluster.do(f"pcs resource create app {DUMMY} meta paceline-service=shop --force")
    for line in ("remove shop", "add unit shop --dry-run", "check add shop tcp://192.0.2.1:80"):
        assert "several resources: app, web" in cluster.run(f"paceline service {line}").err


def test_secret_in_the_url_of_a_check_is_in_no_output(cluster):
    url = "http://192.0.2.1/health?token=CANARY&deep=1"
    cluster.do(f"paceline service check add web '{url}'")
    # A node of an earlier release may mask less.
    result = {"resource": "web", "node": "node1", "url": url, "since_ms": 1, "problem": "503"}
    cluster.change(f"attrd_updater -p -n paceline-check-web -U '{json.dumps(result)}'")
    for line in ("service show web", "service list", "problem list", "monitoring troubles"):
        for option in ("", "--json"):
            said = cluster.do(f"paceline {line} {option}")
            assert "token=********&deep=1" in said, line
            assert "CANARY" not in said, line


def test_script_finds_a_resource_that_is_down_because_another_is(cluster):
    cluster.change(
        f"pcs resource create app {DUMMY}",
        "pcs constraint colocation add app with web",
        "pcs constraint location web avoids node1 node2 node3",
    )
    concerns = json.loads(cluster.do("paceline overview --json"))["concerns"]
    broken = {each["subject"]["name"]: each for each in concerns if each["level"] == "broken"}
    assert broken["app"]["root"] == broken["web"]["id"]
    assert [each["id"] for each in broken["web"]["consequences"]] == [broken["app"]["id"]]
    troubles = json.loads(cluster.do("paceline monitoring troubles --json"))
    assert troubles["broken"].keys() == {"resource web", "resource app"}


def test_status_says_why_if_the_scheduler_fails(cluster, monkeypatch):
    def fail(_snapshot):
        raise OverflowError("too large")

    monkeypatch.setattr("paceline.commands.problems.gather.situation_of", fail)
    said = cluster.do("paceline overview")
    assert "cannot compute a plan (OverflowError: too large)" in said
    assert "web" in said


@pytest.mark.parametrize("value", ["9" * 30, "9" * 5000, "-5", "²", "nan"], ids=lambda x: x[:40:9])
def test_odd_transient_attributes_do_not_prevent_a_recovery(cluster, value):
    (node,) = cluster.nodes_of("web")
    counts = ("fail-count-web", "fail-count-web#monitor_10000", "last-failure-web#monitor_10000")
    cluster.do("pcs resource meta web failure-timeout=60s")
    for name in (*counts, "master-web", "count"):
        cluster.do(f"attrd_updater -N {node} -n '{name}' --update={value}")
    cluster.run(f"attrd_updater -N {node} -n count --update=value++")
    cluster.change(f"crm_resource --fail -r web -N {node}")
    assert cluster.nodes_of("web")
    assert "Started" in cluster.do("pcs status --full")
    cluster.do("paceline overview", "pcs resource failcount show")
    other = next(each for each in ("node2", "node3") if [each] != cluster.nodes_of("web"))
    cluster.run(f"attrd_updater -N {other} -n shutdown --update={value}")
    cluster.change("pcs resource disable web")
    assert cluster.nodes_of("web") == []
