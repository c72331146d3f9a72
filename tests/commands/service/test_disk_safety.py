"""A service's disk needs fencing that covers it, has an identity, and loses no write."""

import json
from functools import partial

import pytest
from msgspec.structs import replace
from tests.commands.service import test_postgresql
from tests.commands.service.hosts_with_drbd import FENCING, HANDLER, Drbd
from tests.commands.service.hosts_with_servers import DISK
from tests.commands.service.test_add import NODES, WEB, Cluster
from tests.commands.service.test_disks_on_guests import ENABLE, HOSTS, MOUNT, NFS, PLUGIN, SBD, UNIT
from tests.commands.service.test_recipe_plugins import built, folder, install  # noqa: F401

from paceline.ports.host_calls import DiskState, HostChanged, PathKind, PathState, UnitState
from paceline.replica.requests import SetAttributes

pytestmark = pytest.mark.safety("0.8.0")

POWER = f"pcs stonith create power fence_ipmilan ip=bmc {HOSTS}"
SCSI = f"pcs stonith create scsi fence_scsi {HOSTS} devices="
DISABLE = "pcs property set stonith-enabled=false --force"
ON_DRBD = "paceline service add unit cache --unit redis-server --drbd data --directory /srv/data"
VERIFY = "paceline service verify cache"
WWN = "/dev/disk/by-id/wwn-0x1"
OURS = DiskState(
    content="ext4", uuid="1", names=("/dev/sdb", DISK, WWN), layers=("wwn:1",), bases=("wwn:1",)
)
OTHER = DiskState(content="ext4", uuid="2", layers=("wwn:2",), bases=("wwn:2",))


def attach(cluster, disk, *paths, nodes=NODES):
    for system in map(cluster.system, nodes):
        system.disks |= dict.fromkeys(paths, disk)
        system.paths |= dict.fromkeys(paths, PathState(kind=PathKind.BLOCK_DEVICE))


def servers(place, *lines):
    cluster = Cluster(place)
    for node in cluster.network.nodes.values():
        node.platform = "bare-metal"
    attach(cluster, OURS, *OURS.names)
    attach(cluster, OTHER, "/dev/sdz")
    for line in lines:
        cluster.run(line)
    return cluster


@pytest.fixture
def fenced(tmp_path):
    return servers(tmp_path, POWER, ENABLE, "pcs constraint location power prefers node2")


def mirror(cluster, **settings):
    return [Drbd(cluster.system(name), **{"host_name": name, **settings}) for name in NODES]


@pytest.mark.parametrize("line", [f"{WEB} {MOUNT}", UNIT, NFS, ON_DRBD, f"own --disk {DISK}"])
def test_each_kind_needs_fencing_or_consent(tmp_path, folder, line):  # noqa: F811
    install(folder, PLUGIN)
    cluster, line = servers(tmp_path), line.replace("own", "paceline service add own")
    mirror(cluster)
    said = cluster.refused(line)
    assert "fencing is disabled" in said and "--without-fencing" in said
    assert "+ pcs resource create" in cluster.run(f"{line} --without-fencing --dry-run")


@pytest.mark.parametrize(
    ("lines", "why"),
    [
        ([f"{SCSI}/dev/sdz"], "by scsi cuts off only other disks"),
        ([POWER, f"{SCSI}/dev/sdz"], "by scsi cuts off only other disks"),
        ([POWER.replace("node1,node2", "node1")], "can fence node2"),
        ([POWER, SBD, "pcs stonith disable sbd", "pcs stonith level add 1 node2 sbd"], "e node2"),
    ],
)
def test_fencing_that_leaves_a_node_writing_is_refused(tmp_path, lines, why):
    assert why in servers(tmp_path, *lines, ENABLE).refused(UNIT)


def test_reservations_cover_their_disk_by_any_name_but_never_drbd(tmp_path):
    cluster = servers(tmp_path, f"{SCSI}/dev/sdz", ENABLE)
    assert f"stonith update-scsi-devices scsi add {DISK}" in cluster.refused(UNIT)
    cluster.run("pcs stonith update scsi devices=/dev/sdb --force")
    cluster.run(f"{UNIT} --dry-run")
    mirror(cluster)
    assert "cuts off only other disks" in cluster.refused(ON_DRBD)
    attach(cluster, OTHER, "/dev/sdb", nodes=("node2",))
    assert "fencing node2 by scsi" in cluster.refused(UNIT)
    for line in (POWER, *(f"pcs stonith level add 1 {x} scsi power" for x in NODES)):
        cluster.run(line)
    cluster.run(f"{ON_DRBD} --dry-run")


def test_reservations_do_not_cover_a_database(tmp_path):
    cluster = test_postgresql.Cluster(tmp_path)
    cluster.run(f"{SCSI}/dev/sdz")
    assert "cuts off only other disks" in cluster.refused(test_postgresql.ADD)


def test_one_node_needs_no_fencing_until_it_gets_a_second(tmp_path):
    cluster = servers(tmp_path, f"{UNIT} --nodes node1", VERIFY)
    grow = "paceline service update cache --nodes node1,node2"
    assert "fencing is disabled" in cluster.refused(grow)
    cluster.run(f"{grow} --without-fencing")
    assert "disabled" in cluster.refused("paceline service update cache --without-fencing=no")
    assert "only for a service with a disk" in cluster.refused(f"{WEB} --without-fencing")


def test_service_is_not_ready_once_fencing_ends_but_still_moves(fenced):
    fenced.run(UNIT)
    fenced.run(DISABLE)
    assert "two nodes can write to" in fenced.run(VERIFY, 1)
    assert "can fail over" not in fenced.run("paceline service show cache")
    fenced.run("paceline service move cache node2")
    fenced.run("paceline service update cache --without-fencing")
    assert "warning: two nodes can write to" in fenced.run(VERIFY)


def test_applied_file_cannot_take_the_fencing_away(fenced):
    fenced.run(UNIT)
    text = fenced.run("paceline cluster export")
    assert "stonith-enabled=true" in text
    text = text.replace("stonith-enabled=true", "stonith-enabled=false")
    fenced.files.write("saved", text)
    assert "two nodes can write to" in fenced.refused("paceline cluster apply saved --force")
    fenced.files.write(
        "saved", text.replace("unit=redis-server", "unit=redis-server without-fencing=yes")
    )
    fenced.run("paceline cluster apply saved --force")


def test_disk_is_mounted_by_a_lasting_name_and_every_start_gets_its_uuid(fenced):
    starts, plain = [], fenced.replicas.agent
    fenced.replicas.agent = lambda x: (starts.append(x.action), plain(x))[1]
    line = UNIT.replace(DISK, "/dev/sdb")
    fenced.run(line)
    (start,) = (x for x in starts if (x.resource, x.task) == ("cache-fs", "start"))
    assert dict(start.parameters)["device"] == WWN
    assert dict(start.meta)["paceline_file_system"] == f"{WWN}=1"
    assert "Changes: none" in fenced.run(line)


@pytest.mark.parametrize(
    ("disk", "why"),
    [
        (OTHER, "is not the service's disk: it holds the file system 2, and not 1"),
        (DiskState(), "it holds nothing"),
        (replace(OURS, mounted_at=("/mnt",)), "is mounted on node2 at /mnt"),
        (DiskState(problem="Input/output error"), "cannot read"),
    ],
)
def test_node_with_another_disk_is_neither_added_nor_ready(fenced, disk, why):
    fenced.run(f"{UNIT} --nodes node1")
    grow = "paceline service update cache --nodes node1,node2"
    attach(fenced, disk, DISK, nodes=("node2",))
    assert why in fenced.refused(grow)
    attach(fenced, OURS, DISK)
    fenced.run(grow)
    attach(fenced, disk, DISK, nodes=("node2",))
    assert why in fenced.run(VERIFY, 1)


def test_new_node_is_checked_for_its_mount_point_fstab_and_timers(fenced):
    for system in map(fenced.system, NODES):
        system.units |= dict.fromkeys(("a.timer", "a.service"), UnitState(is_installed=True))
    fenced.run(f"{UNIT} --nodes node1 --timer a")
    system = fenced.system("node2")
    system.paths["/srv/data"] = PathState(kind=PathKind.DIRECTORY)
    system.write("/etc/fstab", 'UUID="1" /backup ext4 defaults 0 0\n')
    system.run = lambda _program: HostChanged(out="TimeoutStopUSec=10min\n")
    said = fenced.refused("paceline service update cache --nodes node1,node2")
    assert "/srv/data is not empty on node2" in said and "/etc/fstab on node2 mounts" in said
    assert "a.service on node2 may take too long to stop" in said


def test_older_service_gets_the_uuid_of_the_active_node_without_a_restart(fenced):
    fenced.run(UNIT)
    fenced.run("pcs resource meta cache-fs paceline-file-system=")
    tasks, plain = [], fenced.replicas.agent
    fenced.replicas.agent = lambda x: (tasks.append(x.action.task), plain(x))[1]
    attach(fenced, OTHER, DISK, nodes=("node2",))
    active, standby = json.loads(fenced.run(f"{VERIFY} --json", 1))["results"]
    assert active["is_outdated"] and standby["obstacles"][0]["code"] == "other-disk"
    fenced.run("paceline service repair --local")
    assert f"{DISK}=1" in fenced.run("pcs resource config cache-fs")
    assert "stop" not in tasks


@pytest.mark.parametrize("differs", [{"bases": ("wwn:2",)}, {"head": "b"}])
def test_clone_of_a_disk_is_not_the_same_disk(fenced, differs):
    attach(fenced, replace(OURS, head="a"), DISK)
    attach(fenced, replace(OURS, **differs), DISK, nodes=("node2",))
    assert "one may be a clone" in fenced.refused(UNIT)


def test_clone_without_a_wwn_is_found_by_mounting_it(fenced):
    def run(program):
        if program.argv[0] == "unshare":
            attach(fenced, replace(OURS, head="mounted"), DISK, nodes=("node1",))
        return HostChanged()

    attach(fenced, replace(OURS, head="a"), DISK)
    fenced.system("node1").run = run
    assert "one may be a clone" in fenced.run(UNIT, 1)
    assert "cache-fs" not in fenced.run("pcs resource config")


@pytest.mark.parametrize(
    ("disk", "line", "why"),
    [
        (DiskState(content="sbd"), "", "holds data (sbd)"),
        (DiskState(holders=("mpatha",)), "", "mpatha is made of it"),
        (DiskState(layers=("wwn:2",)), SBD.replace("disk/by-id/scsi-sbd", "sdz"), "resource 'sbd'"),
        (DiskState(layers=("sdz1", "wwn:2")), "/etc/default/sbd", "used by sbd, as /dev/sdz"),
        (
            DiskState(layers=("dm-0", "wwn:2")),
            "pcs resource create old Filesystem device=/dev/sdz directory=/old fstype=xfs --force",
            "resource 'old', as /dev/sdz",
        ),
    ],
)
def test_disk_in_use_is_never_formatted(fenced, disk, line, why):
    attach(fenced, disk, DISK)
    if line.startswith("pcs"):
        fenced.run(line)
    elif line:
        fenced.system("node2").write(line, 'SBD_DEVICE="/dev/sdy;/dev/sdz"\n')
    assert why in fenced.refused(f"{UNIT} --format xfs")


def test_user_of_the_unit_needs_the_same_ids(fenced):
    ids = {"node1": 105, "node2": 106}
    for name in NODES:
        fenced.system(name).run = lambda program, name=name: HostChanged(
            out=f"redis:x:{ids[name]}:110::/:/bin/false"
            if "getent" in program.argv
            else "User=redis"
        )
    why = "the user redis has the id 106:110 on node2 and 105:110 on node1"
    assert why in fenced.refused(UNIT)
    ids["node2"] = 105
    fenced.run(UNIT)
    ids["node2"] = 106
    said = fenced.run(VERIFY, 1)
    assert why in said and "node1: ready" in said


def test_unit_that_starts_as_root_needs_the_same_ids_for_the_owners_of_its_files(fenced):
    def run(program, uid):
        answers = {"find": "root\nmosquitto\n", "getent": f"mosquitto:x:{uid}:110::/:/bin/false"}
        return HostChanged(out=answers.get(program.argv[0], ""))

    fenced.run(UNIT)
    fenced.system("node1").run = partial(run, uid=105)
    fenced.system("node2").run = partial(run, uid=106)
    assert "the user mosquitto has the id 106:110 on node2" in fenced.run(VERIFY, 1)
    fenced.system("node2").run = partial(run, uid=105)
    fenced.run(VERIFY)


def test_service_can_be_moved_off_a_node_whose_disk_does_not_answer(fenced, monkeypatch):
    """A read of such a disk may never end."""
    fenced.run(UNIT)
    active = fenced.system("node1")
    asked, plain = [], type(active).inspect

    def inspect(system, wanted):
        asked.extend([wanted] * (system is active))
        return plain(system, wanted)

    monkeypatch.setattr(type(active), "inspect", inspect)
    fenced.run("paceline service move cache node2 --dry-run")
    assert asked
    assert not [x for x in asked if x.disks or "/srv/data" in x.paths]


def test_file_from_before_the_uuid_still_matches_the_cluster(fenced):
    fenced.run(UNIT)
    record = f"paceline-file-system={DISK}=1"
    fenced.run("pcs resource meta cache-fs paceline-file-system=")
    fenced.files.write("saved", fenced.run("paceline cluster export"))
    fenced.run(f"pcs resource meta cache-fs {record}")
    assert "nothing to do" in fenced.run("paceline cluster apply saved")


DRBD_FAULTS = [
    ({"options": "--protocol=C"}, "without a fencing policy"),
    ({"options": "--fencing=resource-only"}, "'fencing resource-only' acknowledges"),
    ({"options": f"{FENCING} --protocol=B"}, "'protocol B'"),
    ({"options": f"{FENCING} --on-congestion=pull-ahead"}, "'on-congestion pull-ahead'"),
    ({"options": f"{FENCING} --allow-two-primaries"}, "lets two nodes mount"),
    ({"options": f"{FENCING} --after-sb-1pri=discard-secondary"}, "discards one node's writes"),
    ({"shown": "ping-timeout 50;"}, "runs with other settings than its file has"),
    ({"handler": ""}, "no fence-peer handler"),
    ({"handler": "/opt/fence --now", "common_handler": HANDLER}, "/opt/fence is missing"),
    ({"version": "0x090200"}, "does not work with the kernel's DRBD 9"),
    ({"host_name": "node2.example.com"}, "the host name of node2 is node2.example.com"),
    ({"cstate": "StandAlone", "dstate": "UpToDate/DUnknown"}, "split brain"),
    ({"cstate": "WFConnection", "dstate": "UpToDate/DUnknown"}, "not connected to its peer"),
]


def test_drbd_that_can_lose_writes_is_refused_and_never_ready(fenced):
    for settings, why in DRBD_FAULTS:
        mirror(fenced, **settings)
        assert why in fenced.refused(ON_DRBD)
    mirror(fenced, handler="")
    assert f"handlers {{ fence-peer {HANDLER};" in fenced.refused(ON_DRBD)
    mirror(fenced)
    plain = fenced.replicas.agent

    def agent(operation):
        node, task = operation.node, operation.action.task
        if operation.action.resource.startswith("cache-drbd") and task == "start":
            score = ("master-cache-drbd", "1000")
            fenced.replicas.ask(node, SetAttributes(node=node, values=(score,)))
        return 0 if task == "notify" else plain(operation)

    fenced.replicas.agent = agent
    assert "can fail over to" in fenced.run(ON_DRBD)
    for settings, why in DRBD_FAULTS:
        mirror(fenced, **settings)
        said = fenced.run(VERIFY, 1)
        assert why in said and "node2: NOT READY" in said
    assert "can fail over" not in fenced.run("paceline service show cache")
    fenced.run("paceline service restart cache")  # As it must while the other node is down.
    assert "not connected" in fenced.refused("paceline service move cache")
    fenced.files.write("saved", fenced.run("paceline cluster export"))
    fenced.run("paceline service remove cache --yes")
    mirror(fenced, handler="")
    assert "no fence-peer handler" in fenced.refused("paceline cluster apply saved")


@pytest.mark.parametrize(
    "settings",
    [
        {"handler": "", "common_handler": f"{HANDLER} --timeout 20", "cstate": "VerifyS"},
        {"options": f"{FENCING} --after-sb-0pri=discard-zero-changes --allow-two-primaries=no"},
        {"version": "0x090200", "handler": "", "options": "--quorum=all", "shown": "quorum all;"},
    ],
)
def test_safe_drbd_is_accepted(fenced, settings):
    mirror(fenced, **settings)
    assert "+ pcs resource create cache-drbd" in fenced.run(f"{ON_DRBD} --dry-run")
