"""Why a node was fenced and since when a service is down, from what real replicas recorded."""

from pathlib import Path

import pytest
from tests.history.kept_cluster import NOTICE_MS, KeptCluster

from paceline.commands.request.history import Source
from paceline.commands.request.recent_past import find_last_fencing
from paceline.history.lookup import find_down_since_ms, find_episode_at
from paceline.model.history import Episode, HistoryEvent
from paceline.replica.requests import FenceNode


@pytest.fixture
def cluster(tmp_path: Path) -> KeptCluster:
    return KeptCluster(tmp_path)


def reason(cluster: KeptCluster) -> str:
    past = cluster.past("a")
    assert find_last_fencing(Source("", past), past.episodes(), "c") is None
    return find_last_fencing(Source("", past), past.episodes(), "b").reason


def test_crashed_node_was_fenced_because_it_stopped_responding(cluster: KeptCluster) -> None:
    cluster.cut_power("b")
    cluster.rest()
    assert reason(cluster).startswith("it stopped responding")


def test_failed_stop_is_the_reason_and_not_the_loss_that_follows(cluster: KeptCluster) -> None:
    cluster.failing.add(("stop", "b"))
    cluster.pcs.ok("resource disable web")
    assert reason(cluster).startswith("web failed to stop on b")


def test_requested_fencing_names_who_asked(cluster: KeptCluster) -> None:
    cluster.ask("a", FenceNode(target="b", task="reboot", client="pcs"))
    cluster.rest()
    assert reason(cluster) == "pcs on a asked for it"


def test_service_is_down_since_its_node_went_until_it_is_back(cluster: KeptCluster) -> None:
    cluster.failing.add(("reboot", "b"))
    cluster.cut_power("b")
    gone_ms = cluster.wall_ms - NOTICE_MS
    cluster.rest()
    assert find_down_since_ms(cluster.past().episodes(), ("ip", "web")) == gone_ms
    cluster.failing.clear()
    for _ in range(70):
        cluster.rest()
    assert find_down_since_ms(cluster.past().episodes(), ("ip", "web")) == 0


def test_new_resource_does_not_inherit_the_downtime_of_a_deleted_one(cluster: KeptCluster) -> None:
    cluster.pcs.ok("resource disable web")
    cluster.rest()
    cluster.pcs.ok("resource delete web")
    cluster.rest()
    cluster.pcs.ok("resource create web ocf:pacemaker:Dummy --disabled")
    cluster.rest()
    assert find_down_since_ms(cluster.past().episodes(), ("web",)) == 0


@pytest.mark.parametrize(
    ("at_s", "number"), [(50, None), (101, 1), (199, 2), (212, 2), (230, 3), (300, None), (900, 4)]
)
def test_time_finds_the_episode_near_it_and_prefers_a_fault(at_s: int, number: int | None) -> None:
    def episode(number: int, kind: str, began_s: int, ended_s: int) -> Episode:
        causes = (HistoryEvent(time_ms=began_s * 1000, kind=kind, text=""),)
        times = {"began_ms": began_s * 1000, "ended_ms": ended_s * 1000}
        return Episode(number=number, kind=kind, causes=causes, **times)

    episodes = (
        episode(1, "configured", 100, 100),
        episode(2, "node-lost", 200, 210),
        episode(3, "node-joined", 211, 225),
        episode(4, "resource-failed", 400, 0),
    )
    found = find_episode_at(episodes, at_s * 1000, now_ms=1_000_000)
    assert (found and found.number) == number
