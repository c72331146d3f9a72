"""The warning about files that the server has written on one node only."""

import json
import os
import shutil

import pytest
from tests.commands.service.hosts_with_servers import DISK
from tests.commands.service.test_add import NODES, WEB, Cluster
from tests.commands.service.test_verify import SITE, titles

from paceline.commands.service.builtin.web.servers import read_aliases
from paceline.ports.host_calls import DiskState, PathKind, PathState

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root can give a file away")
WRITTEN = "that the server has written in /srv/content/uploads on node1"


@pytest.fixture
def cluster(tmp_path):
    cluster = Cluster(tmp_path)
    for name in NODES:
        cluster.system(name).folder = tmp_path / name
        text = "User nobody\nDocumentRoot /srv/www\nAlias /content /srv/content\n"
        cluster.system(name).write(SITE, text)
        write(cluster, "srv/www/index.php", name, "root")
        write(cluster, "srv/content/index.php", name, "root")
    return cluster


def write(cluster, path, node="node1", user="nobody"):
    file = cluster.system(node).folder / "root" / path
    for each in reversed([x for x in file.parents if not x.exists()]):
        each.mkdir()
        shutil.chown(each, user)
    file.write_text("text")
    shutil.chown(file, user)
    return file


def found(cluster):
    cluster.run("paceline service files show web")
    return titles(cluster)


def test_uploads_are_reported_until_they_are_synced_or_excluded(cluster):
    cluster.run(WEB)
    write(cluster, "srv/content/uploads/a.png")
    write(cluster, "srv/content/uploads/2027/b.png")
    assert found(cluster) == {
        "files-written": f"2 files {WRITTEN} would be missing after a failover"
    }
    lack = "node2 lacks 2 files that the server has written"
    listed = cluster.run("paceline service list")
    assert f"web would fail over to node2 without its data: {lack}" in listed
    assert lack in cluster.refused("paceline service move web")
    cluster.run("paceline resource move web node2")
    assert found(cluster)["files-written"].endswith("are missing on node2, the active node")
    cluster.run("paceline service sync web --from node1")
    assert found(cluster) == {}
    write(cluster, "srv/content/uploads/c.png")
    write(cluster, "srv/www/new.php", user="root")
    both = found(cluster)
    assert both["files-written"].startswith(f"1 file {WRITTEN}")
    assert both["files-differ"].startswith("/srv/www/new.php")
    cluster.run("paceline service files exclude web /srv/content/uploads")
    assert found(cluster).keys() == {"files-differ"}


def test_foresee_expects_a_failover_to_a_standby_that_only_lacks_files(cluster):
    cluster.run(WEB)
    before = cluster.run("paceline foresee table --json")
    write(cluster, "srv/content/uploads/a.png")
    assert "files-written" in found(cluster)
    after = cluster.run("paceline foresee table --json")
    assert json.loads(after)["findings"] == json.loads(before)["findings"]


@pytest.mark.safety("0.8.0")
def test_uploads_from_before_and_after_a_failover_are_all_kept(cluster):
    cluster.run(WEB)
    cluster.run("paceline service sync web")
    write(cluster, "srv/content/uploads/before.png")
    cluster.run("paceline resource move web node2")
    write(cluster, "srv/content/uploads/after.png", "node2")
    assert "node1 lacks 1 file" in cluster.refused("paceline service move web node1")
    for node in ("node2", "node1"):
        cluster.run(f"paceline service sync web --from {node}")
    cluster.run("paceline service move web node1")
    for system in map(cluster.system, NODES):
        names = os.listdir(system.folder / "root/srv/content/uploads")
        assert sorted(names) == ["after.png", "before.png"]


def test_site_that_was_given_to_the_servers_user_only_differs(cluster):
    os.utime(write(cluster, "srv/www/old.php"), (0, 0))
    cluster.run(WEB)
    write(cluster, "srv/www/index.php")
    assert found(cluster).keys() == {"files-differ"}


@pytest.mark.long
def test_disk_of_the_service_is_neither_reported_nor_synced(cluster):
    for system in map(cluster.system, NODES):
        system.disks[DISK] = DiskState(size_bytes=1 << 30, content="ext4", uuid="1")
        system.paths[DISK] = PathState(kind=PathKind.BLOCK_DEVICE)
    cluster.run(f"{WEB} --device {DISK} --without-fencing --directory /srv/content/uploads")
    write(cluster, "srv/content/uploads/a.png")
    assert found(cluster) == {}
    cluster.run("paceline service sync web")
    assert not list(cluster.system("node2").folder.rglob("a.png"))


@pytest.mark.long
def test_network_file_system_is_not_compared(cluster):
    for name in NODES:
        mounts = write(cluster, "proc/self/mounts", name, "root")
        mounts.write_text("nas:/site /srv/content nfs4 rw 0 0\n")
    cluster.run(WEB)
    write(cluster, "srv/content/uploads/a.png")  # The other node has not scanned it yet.
    assert found(cluster) == {}


def test_aliases_of_both_servers_are_read():
    text = 'Alias /a "/srv/a b/"\nAlias /icons/ /usr/share/icons/\nlocation /c { alias /srv/c/; }'
    assert read_aliases(f"{text}\nServerAlias /x\nalias /srv/$1;") == ["/srv/a b", "/srv/c"]
