"""A node examines itself, repairs its files, and withdraws results that it cannot renew."""

from types import SimpleNamespace

import pytest
from tests.commands.service.test_add import STATUS_PAGE, WEB, Cluster

from paceline.api import readiness_watch
from paceline.api.readiness_watch import ReadinessWatch
from paceline.runtime.overview_client import Said


def results(cluster):
    return {x["node"]: x.get("obstacles") for x in cluster.state("status").status["readiness"]}


def test_missing_file_is_written_again(tmp_path):
    cluster = Cluster(tmp_path)
    cluster.run(WEB)
    del cluster.system("node1").paths[STATUS_PAGE]
    statuses = iter((1, 0, 0))

    def run(words):
        return Said(is_ok=True, out=(cluster.run(f"paceline {' '.join(words)}", next(statuses)),))

    ReadinessWatch(cluster, run).examine()
    assert STATUS_PAGE in cluster.system("node1").paths
    assert results(cluster) == {"node1": None, "node2": None}


class Clock:
    """Stands for the module `time`, and ends the watch after a while."""

    def __init__(self, until_s):
        self.now_s, self._until_s = 0, until_s

    def monotonic(self):
        return self.now_s

    def sleep(self, seconds):
        self.now_s += seconds
        if self.now_s > self._until_s:
            raise TimeoutError


def test_lost_route_is_examined_at_once_and_a_flapping_one_after_a_pause(tmp_path, monkeypatch):
    cluster, clock, examined_s = Cluster(tmp_path), Clock(until_s=16), []
    cluster.run(WEB)
    monkeypatch.setattr(readiness_watch, "time", clock)
    monkeypatch.setattr(readiness_watch, "watch", lambda *_: "unchanged")
    monkeypatch.setattr(readiness_watch, "count_default_routes", lambda: clock.now_s != 6)

    def run(_words):
        examined_s.append(clock.now_s)
        return Said(is_ok=True, out=('{"results": []}',))

    with pytest.raises(TimeoutError):
        ReadinessWatch(cluster, run).run(SimpleNamespace(exists=lambda: True))
    assert examined_s == [4, 6, 14]


def test_result_is_withdrawn_when_the_examination_fails(tmp_path):
    cluster = Cluster(tmp_path)
    cluster.run(WEB)
    ReadinessWatch(cluster, lambda _: Said(is_ok=False, err=("Error: a bug",))).examine()
    assert list(results(cluster)) == ["node2"]


def test_result_goes_with_its_service(tmp_path):
    cluster = Cluster(tmp_path)
    cluster.run(WEB)
    cluster.run("paceline service remove web")
    cluster.run("paceline service verify --local")
    assert "node1" not in results(cluster)
