"""The examination of a server that runs on all nodes follows the record of the real watches."""

import pytest
from msgspec.structs import replace
from tests.commands.service.pairs import ADDRESS, Pair
from tests.commands.service.test_add import NODES
from tests.services.test_warm_server import NOT_FOUND, watch

from paceline.api.readiness_watch import ReadinessWatch
from paceline.commands.request.snapshots import cluster_of
from paceline.model.service.observation import OBSERVATION_PREFIX, Outcome
from paceline.runtime.overview_client import Said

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
