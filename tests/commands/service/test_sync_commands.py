"""`service sync` and `service files` as the user sees them, and the warnings that lead to them."""

import os
import shlex
from pathlib import Path

import pytest
from tests.commands.service.test_add import NODES, WEB, Cluster
from tests.commands.service.test_verify import SITE, overview, titles

from paceline.api.web.commands import find_action

SYNC, VERIFY = "paceline service sync web", "paceline service verify web"


def page(cluster: Cluster, node: str, name: str = "index.html") -> Path:
    return cluster.system(node).folder / "root/srv/www" / name


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    cluster = Cluster(tmp_path)
    for name in NODES:
        cluster.system(name).folder = tmp_path / name
        cluster.system(name).write(SITE, "DocumentRoot /srv/www\n")
        page(cluster, name).parent.mkdir(parents=True)
        page(cluster, name).write_text("first")
    assert SYNC in cluster.run(WEB)
    return cluster


def test_warning_names_the_file_and_offers_the_sync_from_the_changed_node(cluster):
    cluster.run(SYNC)
    page(cluster, "node2").write_text("second")
    assert "/srv/www/index.html is not as on node1" in cluster.run(VERIFY)
    assert titles(cluster) == {
        "files-differ": "/srv/www/index.html differs between node1 and node2"
    }
    assert "can fail over to node2" in cluster.run("paceline service list")
    (concern,) = (each for each in overview(cluster)["concerns"] if each["code"] == "files-differ")
    command = concern["offer"]["choices"][0]["command"]
    assert find_action(shlex.split(command)[1:])
    assert "replace  /srv/www/index.html" in cluster.run(f"{command} --dry-run")
    assert page(cluster, "node1").read_text() == "first"
    cluster.run(command)
    assert page(cluster, "node1").read_text() == "second"
    assert titles(cluster) == {}


def test_first_sync_asks_and_undo_keeps_its_record(cluster):
    page(cluster, "node2").write_text("older")
    os.utime(page(cluster, "node2"), (0, 0))
    assert cluster.run(f"{SYNC} --dry-run").count("/srv/www/index.html") == 1
    assert page(cluster, "node2").read_text() == "older"
    cluster.run("paceline service files exclude web '*.log'")
    assert "never synced, and node2 has older" in cluster.run(SYNC)
    cluster.run("paceline config undo")
    shown = cluster.run("paceline service files show web")
    assert "generation 1, from node1" in shown
    assert "*.log" not in shown
    cluster.run("paceline service remove web")
    assert "paceline-synced" not in cluster.run("paceline cluster cib")


def test_empty_source_needs_force(cluster):
    cluster.run(SYNC)
    page(cluster, "node1").unlink()
    assert "/srv/www is empty or missing on node1" in cluster.run(SYNC, 1)
    assert page(cluster, "node2").exists()
    cluster.run(f"{SYNC} --force")
    assert not page(cluster, "node2").exists()


def test_bad_requests_and_an_older_node_are_refused(cluster):
    for line, error in {
        f"{SYNC} /srv/other": "/srv/other is not one of the service's files",
        f"{SYNC} --from node9": "node9 is not a node of service 'web'",
        f"{SYNC} --catch-up --overwrite": "--overwrite cannot be used with --catch-up",
        "paceline service files add web /etc": "/etc contains /etc/corosync",
        "paceline service files exclude web a/b": "neither an absolute path nor a file name",
        "paceline service files remove web /srv/www": "was neither added nor excluded",
        "paceline service files restore web 7": "it has no backup 7",
    }.items():
        assert error in cluster.run(line, 1)
    cluster.system("node2").folder = None
    assert "node2 runs an older release" in cluster.run(SYNC, 1)
