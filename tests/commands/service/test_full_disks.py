"""The file system of a service is reported before it is full."""

import os
import threading

import pytest
from msgspec import structs
from tests.commands.service import test_postgresql as database
from tests.commands.service.test_add import Cluster

from paceline.adapters.host.disks import ResourceDisks, short_disks, shortage_of
from paceline.commands.request.snapshots import cluster_of
from paceline.commands.service.data_faults import with_data_faults
from paceline.model.health.node_report import MIB, Disk, NodeReport, WrittenFolder
from paceline.model.service.readiness import Readiness
from paceline.services.records import read_services
from paceline.services.written_folders import written_folders


def usage(free_percent, inodes_percent=50):
    """That of a disk of 1 TB."""
    free, inodes = free_percent * 10_000, inodes_percent * 10_000
    return os.statvfs_result((MIB, MIB, 10**6, free, free, 10**6, inodes, inodes, 0, 255))


def folders_of(cluster):
    configuration = cluster_of(cluster.replicas.pcs.read(), 0).configuration
    return [each.path for each in written_folders(configuration)]


@pytest.mark.parametrize(
    ("free", "inodes", "expected"),
    [
        (11, 11, None),
        (9, 50, ("space", False)),
        (50, 9, ("inodes", False)),
        (0, 9, ("space", True)),
    ],
)
def test_large_disk_with_data_is_short_below_a_tenth(free, inodes, expected):
    assert shortage_of(usage(free, inodes), has_data=True) == expected


def test_data_and_wal_of_a_database_are_watched(tmp_path):
    cluster = database.Cluster(tmp_path)
    cluster.run(database.ADD)
    data, wal = folders_of(cluster)
    assert wal == f"{data}/pg_wal"


def test_hung_disk_hides_no_other_and_an_unmounted_one_does_not_count(tmp_path, monkeypatch):
    thawed, asked = threading.Event(), []

    def statvfs(path):
        asked.append(path.name)
        if path.name == "hung":
            thawed.wait()
        return usage(5)

    monkeypatch.setattr(os, "statvfs", statvfs)
    folders = [
        WrittenFolder(resource="a", path=f"{tmp_path}/hung"),
        WrittenFolder(resource="b", path=str(tmp_path), is_mount_point=True),
        *(WrittenFolder(resource=each, path=str(tmp_path)) for each in "cd"),
    ]
    disks = ResourceDisks()
    try:
        while len(found := disks.look(folders)) < 2:
            pass
        disks.look(folders)
        assert asked.count("hung") == 1
    finally:
        thawed.set()
    assert [each.resources for each in short_disks([tmp_path], found)] == [("c", "d")]


@pytest.mark.parametrize(("is_full", "text"), [(False, "is nearly full"), (True, "is full")])
def test_verify_names_the_short_disks_of_its_own_service(tmp_path, is_full, text):
    cluster = Cluster(tmp_path)
    cluster.run("paceline service add unit app --unit redis-server")
    create = "paceline resource create {0} Filesystem device=/dev/{0} directory=/{0} fstype={1}"
    cluster.run(f"{create.format('own', 'xfs')} group app")
    cluster.run(create.format("other", "xfs"))
    cluster.run(create.format("cd", "iso9660"))
    assert sorted(folders_of(cluster)) == ["/other", "/own"]
    disks = (Disk(folder=f"/{x}", is_full=is_full, resources=(x,)) for x in ("own", "other"))
    now = cluster_of(cluster.replicas.pcs.read(), 0)
    status = structs.replace(now.status, reports=(NodeReport(node="node1", disks=(*disks,)),))
    service, result = (
        read_services(now.configuration)["app"],
        Readiness(resource="app", node="node1"),
    )
    (judged,) = with_data_faults(structs.replace(now, status=status), service, [result])
    (found,) = judged.obstacles if is_full else judged.hints
    assert found.text.startswith(f"the disk /own of node1 {text}")
