"""Which resources are on shared disks, and which devices keep a paused guest off them."""

import pytest

from paceline.cib.fencing.devices import FenceDevice
from paceline.cib.fencing.paused_guests import exposure_of
from paceline.model.activation import Activation
from paceline.model.configuration import (
    AttributeSet,
    Clone,
    ColocationConstraint,
    Configuration,
    Group,
    LocationConstraint,
    Primitive,
)
from paceline.model.plan import Agent
from paceline.model.values.scores import INFINITY

pytestmark = pytest.mark.safety("0.8.0")

WWN = "/dev/disk/by-id/wwn-0x1a"


def agent(name):
    return Agent(agent_class="ocf", provider="heartbeat", agent_type=name)


def resource(name, kind="Filesystem", **values):
    parameters = (AttributeSet(id=name, pairs=tuple(values.items())),)
    return Primitive(id=name, agent=agent(kind), parameters=parameters)


def exposure(*resources, constraints=(), records=(), held=()):
    configuration = Configuration(resources=resources, constraints=constraints)
    return exposure_of(configuration, "n1", records, held)


def exposed(*resources, **more):
    return [each.resource for each in exposure(*resources, **more).disks]


def device(kind, disks=""):
    parameters = (("devices", disks),) if disks else ()
    return FenceDevice(id=kind, agent_type=f"fence_{kind}", parameters=parameters, special=())


@pytest.mark.parametrize(
    ("kind", "values", "is_shared"),
    [
        ("Filesystem", {"device": WWN, "fstype": "xfs"}, True),
        ("Filesystem", {"device": "/dev/disk/by-path/ip-10.0.0.1:3260-iscsi-x:y-lun-0"}, True),
        ("Filesystem", {"device": "UUID=1234", "fstype": "ext4"}, True),
        ("Filesystem", {"device": "-L data", "fstype": "ext4"}, True),
        ("Filesystem", {"device": "/dev/vg/lv", "fstype": "ext4"}, True),
        ("Filesystem", {"device": "/dev/rbd0", "fstype": "xfs"}, True),
        ("LVM-activate", {"vgname": "vg"}, True),
        ("ZFS", {"pool": "tank"}, True),
        ("iSCSILogicalUnit", {"path": "/dev/sdb"}, True),
        ("Filesystem", {"device": "/dev/drbd/by-res/r0/0", "fstype": "ext4"}, False),
        ("Filesystem", {"device": "nas:/export"}, True),
        ("Filesystem", {"device": "//nas/share", "fstype": "cifs"}, True),
        ("Filesystem", {"device": "host:volume", "fstype": "glusterfs"}, True),
        ("Filesystem", {"device": "/dev/mapper/mpatha", "fstype": "lustre"}, True),
        ("Filesystem", {"device": "/dev/sdb1", "fstype": "fuseblk"}, True),
        ("Filesystem", {"device": "/srv/a", "fstype": "none", "options": "bind"}, False),
        ("Filesystem", {"device": "/srv/image", "fstype": "xfs", "options": "ro,loop=0"}, False),
        ("Filesystem", {"device": "/srv/a", "fstype": "xfs", "options": "bind"}, False),
        ("iSCSILogicalUnit", {"path": "/srv/image"}, False),
        ("Filesystem", {"device": "/srv/link-to-disk", "fstype": "xfs"}, True),
        ("pgsql", {"pgdata": "/var/lib/pgsql"}, False),
    ],
)
def test_block_devices_are_shared_unless_they_are_known_not_to_be(kind, values, is_shared):
    assert exposed(resource("r", kind, **values)) == ["r"] * is_shared


@pytest.mark.parametrize(("fstype", "expected"), [("gfs2", ["r"]), ("ext4", [])])
def test_clone_shares_only_a_cluster_file_system_and_may_start_beside_others(fstype, expected):
    clone = Clone(id="c", child=resource("r", device="/dev/sdb", fstype=fstype))
    assert exposed(clone, held={"r"}) == expected


@pytest.mark.parametrize(("score", "expected"), [(INFINITY, ["san"]), (100, ["vg", "fs", "san"])])
def test_volumes_that_must_run_with_drbd_are_on_it_but_a_plain_disk_is_not(score, expected):
    drbd = Clone(id="c", child=resource("d", "drbd"))
    volumes = Group(id="g", members=(resource("vg", "LVM-activate", vgname="vg"),))
    mounts = resource("fs", device="/dev/vg/lv"), resource("san", device=WWN)
    constraints = (
        ColocationConstraint(id="1", dependent="g", primary="c", score=score),
        ColocationConstraint(id="2", dependent="mounts", primary="vg", score=INFINITY),
    )
    resources = drbd, volumes, Group(id="mounts", members=mounts)
    assert exposed(*resources, constraints=constraints) == expected


@pytest.mark.parametrize(("unit", "expected"), [("srv.mount", ["r"]), ("nginx", [])])
def test_mount_unit_hides_its_disk(unit, expected):
    mount = Primitive(id="r", agent=Agent(agent_class="systemd", agent_type=unit))
    assert exposed(mount) == expected
    assert exposed(records=[Activation(resource="r", agent=mount.agent)]) == expected
    assert exposed(Clone(id="c", child=mount)) == []


def test_ban_spares_a_node_only_without_a_record():
    disk = resource("r", device=WWN)
    ban = (LocationConstraint(id="b", resources=("r",), node="n1", score=-INFINITY),)
    assert exposed(disk, constraints=ban) == []
    record = Activation(resource="r", agent=disk.agent)
    assert exposed(disk, constraints=ban, records=[record], held={"r"}) == ["r"]


def test_record_counts_with_the_definition_that_was_started():
    record = Activation(resource="r", agent=agent("Filesystem"), parameters=(("device", WWN),))
    assert exposed(resource("r", device="/dev/drbd0"), records=[record]) == ["r"]


@pytest.mark.parametrize(
    ("level", "reaches", "is_safe"),
    [
        ([device("vmware_rest")], True, True),
        ([device("brocade")], True, True),
        ([device("sbd")], False, False),
        ([device("watchdog")], False, False),
        ([device("ssh")], False, False),
        ([device("heuristics_ping"), device("sbd")], False, False),
        ([device("heuristics_ping"), device("virsh")], True, True),
        ([device("kdump")], False, True),
        ([device("scsi", f"{WWN},/dev/sdb")], True, True),
        ([device("scsi", WWN), device("mpath", "/dev/sdb")], True, True),
        ([device("scsi", WWN)], False, False),
        ([device("scsi", f"{WWN[:-1]},/dev/sdb")], False, False),
        ([device("scsi", f"{WWN},/dev/sd")], False, False),
    ],
)
def test_level_counts_if_it_keeps_the_guest_off_every_disk(level, reaches, is_safe):
    found = exposure(resource("a", device=f"{WWN}-part1"), resource("b", device="/dev/sdb2"))
    levels = (tuple(level),)
    assert found.reaching_levels(levels) == levels * reaches
    assert found.safe_levels(levels) == levels * is_safe


@pytest.mark.parametrize(("disks", "uncovered"), [(WWN, ["vg"]), (f"{WWN},/dev/sdc", [])])
def test_volume_group_needs_a_reserved_disk_that_no_other_resource_names(disks, uncovered):
    found = exposure(resource("a", device=WWN), resource("vg", "LVM-activate", vgname="vg"))
    assert [each.resource for each in found.uncovered([device("scsi", disks)])] == uncovered
