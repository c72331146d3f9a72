"""A node examines itself, repairs its files, and withdraws results that it cannot renew."""

from tests.commands.service.test_add import STATUS_PAGE, WEB, Cluster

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
