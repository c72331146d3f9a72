"""The examination of a server that runs on all nodes follows the record of the real watches."""

from types import SimpleNamespace

import pytest
from msgspec.structs import replace
from tests.api.test_readiness_watch import Clock
from tests.commands.service.pairs import ADDRESS, Pair
from tests.commands.service.test_add import NODES, WEB, Cluster
from tests.services.test_warm_server import NOT_FOUND, watch

from paceline.api import readiness_watch
from paceline.api.readiness_watch import ReadinessWatch
from paceline.commands.request.snapshots import cluster_of
from paceline.model.service.observation import OBSERVATION_PREFIX, Answer, Outcome
from paceline.runtime.overview_client import Said
from paceline.services.own_answers import read_own_answers

VERIFY = "paceline service verify"
PASSING = dict.fromkeys(NODES, Outcome.SERVED)


@pytest.fixture
def pair(tmp_path):
    pair = Pair(tmp_path)
    pair.run(f"{ADDRESS} --check http://192.168.222.30/")
    return pair


def publish_watched(cluster, name, own):
    still = watch(cluster_of(cluster.replicas.pcs.read(), 0), own)
    for node, values in still.attributes.items():
        text = values[OBSERVATION_PREFIX + name]
        cluster.run(f"attrd_updater -p -N {node} -n {OBSERVATION_PREFIX}{name} -U '{text}'")


def answer(pair, **problems):
    """Let each node's own address answer with a problem. Return the list of the asked nodes."""
    asked, nodes = [], {pair.system(x).addresses[0].partition("/")[0]: x for x in NODES}

    def answer_site(url, _name):
        asked.append(nodes[url.split("/")[2]])
        return problems.get(asked[-1], "")

    for system in pair.systems:
        system.answer_site = answer_site
    return asked


@pytest.mark.parametrize(
    ("line", "seen", "is_asked"),
    [
        ("--local --routine", Outcome.SERVED, False),
        ("--local --routine", Outcome.REFUSED, True),
        ("--local", Outcome.SERVED, True),
        ("vip --local", Outcome.SERVED, True),
        ("", Outcome.SERVED, True),
    ],
)
def test_only_the_routine_examination_relies_on_a_recorded_pass(pair, line, seen, is_asked):
    publish_watched(pair, "vip", PASSING | {"node1": seen})
    asked = answer(pair)
    pair.run(f"{VERIFY} {line}")
    assert ("node1" in asked) == is_asked


@pytest.mark.parametrize(
    ("active", "standby", "status"),
    [
        ("", "refused", 1),
        ("HTTP status 404", "refused", 1),
        ("", "HTTP status 404", 0),
        ("", "HTTP status 403", 0),
        ("", Answer(outcome=Outcome.CHECKER, text="HTTP status 429"), 0),
        ("refused", "refused", 0),
    ],
)
def test_standby_is_not_ready_only_if_it_is_silent_and_the_active_node_answers_it(
    pair, active, standby, status
):
    publish_watched(pair, "vip", PASSING)
    answer(pair, node1=active, node2=standby)
    assert ("on node2 does not answer" in pair.run(VERIFY, status)) == bool(status)
    pair.run("paceline service move vip node2", status)


def test_api_service_examines_by_the_record(pair):
    def run(words):
        return Said(is_ok=True, out=(pair.run(f"paceline {' '.join(words)}"),))

    publish_watched(pair, "vip", PASSING)
    asked = answer(pair)
    ReadinessWatch(pair, run).examine()
    assert not asked


@pytest.mark.parametrize(("seen", "is_serving"), [(Outcome.SERVED, True), (NOT_FOUND, False)])
def test_only_a_recorded_page_shows_that_a_warm_server_has_the_content(tmp_path, seen, is_serving):
    cluster = Cluster(tmp_path)
    cluster.run(f"{WEB} --warm")
    publish_watched(cluster, "web", PASSING | {"node1": seen})
    assert ("is_serving" in cluster.run(f"{VERIFY} --local --routine --json")) == is_serving


def test_record_of_a_watch_that_has_ended_does_not_count(pair):
    publish_watched(pair, "vip", PASSING)
    report = '{"node": "node1", "api_down_since_ms": 1}'
    pair.run(f"attrd_updater -p -N node1 -n paceline-report -U '{report}'")
    asked = answer(pair)
    pair.run(f"{VERIFY} --local --routine")
    assert asked == ["node1"]


def test_recorded_failure_is_examined_before_the_next_routine_run(pair, monkeypatch):
    clock, examined_s = Clock(until_s=20), []
    monkeypatch.setattr(readiness_watch, "time", clock)
    monkeypatch.setattr(readiness_watch, "watch", lambda *_: str(len(examined_s)))
    monkeypatch.setattr(readiness_watch, "count_default_routes", lambda: 1)

    def run(_words):
        examined_s.append(clock.now_s)
        if len(examined_s) == 1:
            publish_watched(pair, "vip", PASSING | {"node1": Outcome.REFUSED})
        return Said(is_ok=True, out=('{"results": []}',))

    with pytest.raises(TimeoutError):
        ReadinessWatch(pair, run).run(SimpleNamespace(exists=lambda: True))
    assert examined_s == [4, 12]


def test_standby_that_was_found_silent_is_asked_often(pair):
    answer(pair, node2="refused")
    pair.run(VERIFY, 1)
    own = PASSING | {"node2": Outcome.REFUSED}
    still = watch(cluster_of(pair.replicas.pcs.read(), 0), own)
    own["node2"] = Outcome.SERVED
    found = read_own_answers(still.wait(3).status.nodes)
    assert [x.outcome for x in found.values() if x.place == "node2"] == [Outcome.SERVED]


def test_change_of_the_record_calls_for_an_examination_within_20_seconds(pair):
    own = dict(PASSING)
    still = watch(cluster_of(pair.replicas.pcs.read(), 0), own)

    def situation():
        return ReadinessWatch.situation_in(replace(still.wait(17).status, local_node="node2"))

    healthy = situation()
    assert situation() == healthy
    for outcome in (Outcome.REFUSED, NOT_FOUND):
        own["node2"] = outcome
        assert situation() != healthy
        own["node2"] = Outcome.SERVED
        assert situation() == healthy
