"""A finished `service sync` survives a power cut on each node."""

import pytest
from tests.commands.service.synced_nodes import FolderCluster
from tests.harness.disks import power_cycle

from paceline.adapters.service_files.store import FSYNCS_MAX


@pytest.fixture
def cluster(disks, tmp_path, monkeypatch):
    made = FolderCluster(tmp_path, monkeypatch, names="ab")
    for name in ("edited", "deleted"):
        made.nodes["a"].write(f"srv/www/{name}", "old")
    made.sync("a")
    for disk in disks:
        disk.flush()
    return made


@pytest.mark.parametrize("count", [1, FSYNCS_MAX + 5])
@pytest.mark.parametrize("victim", ["source", "receiver"])
@pytest.mark.safety("0.6.0")
def test_synced_files_survive_and_the_next_sync_spreads_no_damage(cluster, disks, victim, count):
    source = cluster.nodes["a"]
    for name in ("edited", *(f"new/{number}" for number in range(count))):
        source.write(f"srv/www/{name}", "new")
    (source.root / "srv/www/deleted").unlink()
    (source.root / "srv/www/link").symlink_to("edited")
    wanted = source.tree()
    assert not cluster.sync("a").failures

    disk = disks[victim == "receiver"]
    power_cycle(disk)
    cluster.nodes[disk.root.name].boot()
    assert cluster.nodes[disk.root.name].tree() == wanted
    source.write("srv/www/other", "later")
    cluster.sync("a")
    assert cluster.nodes["b"].tree() == wanted | {"srv/www/other": "later"}


def test_file_that_the_receiver_already_had_survives(cluster, disks):
    for node in cluster.nodes.values():
        node.write("srv/www/copied", "by hand")
    assert not cluster.sync("a").failures
    power_cycle(disks[1])
    assert cluster.nodes["b"].tree()["srv/www/copied"] == "by hand"


@pytest.mark.parametrize("count", [1, FSYNCS_MAX + 5])
def test_files_that_a_deploy_has_written_again_unchanged_survive(cluster, disks, count):
    source = cluster.nodes["a"]
    for _ in range(2):
        for number in range(count):
            (source.root / f"srv/www/{number}").unlink(missing_ok=True)
            source.write(f"srv/www/{number}", "same")
        source.write("srv/www/edited", str(cluster.current.number))
        cluster.sync("a")
    power_cycle(disks[0])
    assert source.tree() == cluster.nodes["b"].tree()


def test_received_file_that_is_written_again_unchanged_survives(cluster, disks):
    node = cluster.nodes["b"]
    (node.root / "srv/www/edited").unlink()
    node.write("srv/www/edited", "old")
    node.write("srv/www/other", "new")
    cluster.sync("b")
    power_cycle(disks[1])
    assert node.tree()["srv/www/edited"] == "old"
