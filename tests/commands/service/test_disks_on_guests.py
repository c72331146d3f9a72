"""On virtual machines, a service gets a shared disk only with fencing that reaches a paused one."""

import pytest
from tests.commands.service.hosts_with_servers import DISK
from tests.commands.service.test_add import NODES, WEB, Cluster
from tests.commands.service.test_recipe_plugins import built, folder, install  # noqa: F401

from paceline.ports.host_calls import DiskState, PathKind, PathState

pytestmark = pytest.mark.safety("0.8.0")

MOUNT = f"--device {DISK} --directory /srv/data"
UNIT = f"paceline service add unit cache --unit redis-server {MOUNT}"
NFS = f"paceline service add nfs --address 192.168.222.50/24 --device {DISK}"
HOSTS = "pcmk_host_list=node1,node2 --force"
SBD = f"pcs stonith create sbd fence_sbd devices=/dev/disk/by-id/scsi-sbd {HOSTS}"
HYPERVISOR = f"pcs stonith create kvm fence_virsh ip=host username=root {HOSTS}"
ENABLE = "pcs property set stonith-enabled=true"
REFUSAL = f"cannot use {DISK}: no fence device can stop"
PLUGIN = """
def plan(job):
    disk = {"device": job.answers["disk"], "directory": "/srv", "fstype": "xfs"}
    return Plan(parts=(Resource(id=job.name, agent="ocf:heartbeat:Filesystem", parameters=disk),))
RECIPE = recipe(Option(name="disk", help="Disk"), plan=plan)
"""


def guests(folder, *lines, virtual=NODES, nodes=NODES):  # noqa: F811
    cluster = Cluster(folder, nodes)
    for name in nodes:
        cluster.network.nodes[name].platform = "virtual" if name in virtual else "bare-metal"
        system = cluster.system(name)
        system.disks[DISK] = DiskState(size_bytes=1 << 30, content="ext4", uuid="1")
        system.paths[DISK] = PathState(kind=PathKind.BLOCK_DEVICE)
    for line in lines:
        cluster.run(line)
    return cluster


@pytest.mark.parametrize("line", [f"{WEB} {MOUNT}", UNIT, NFS], ids=["web", "unit", "nfs"])
def test_each_kind_needs_the_hypervisor(tmp_path, line):
    cluster = guests(tmp_path, SBD, ENABLE)
    for more in ("", " --dry-run"):
        said = cluster.refused(line + more)
        assert f"{REFUSAL} node1, node2" in said.replace(" and ", ", ")
        assert "paceline init node1 node2 --fencing HYPERVISOR" in said
    cluster.run(HYPERVISOR)
    assert "cannot be fenced" not in cluster.run(line)


def test_blank_disk_is_not_formatted_before_the_refusal(tmp_path):
    cluster = guests(tmp_path, SBD, ENABLE)
    for name in NODES:
        cluster.system(name).disks[DISK] = DiskState()
        cluster.system(name).programs |= {"mkfs.ext4"}
    assert REFUSAL in cluster.refused(f"{UNIT} --format ext4")


def test_one_virtual_machine_among_bare_metal_is_named(tmp_path):
    cluster = guests(tmp_path, SBD, ENABLE, virtual=("node2",))
    assert f"{REFUSAL} node2 during" in cluster.refused(UNIT)


def test_device_does_not_count_while_fencing_is_disabled_or_it_is_banned(tmp_path):
    cluster = guests(tmp_path, HYPERVISOR)
    assert "fencing is disabled" in cluster.refused(UNIT)
    cluster.run(ENABLE)
    cluster.run("pcs constraint location kvm avoids node1")
    said = cluster.refused(UNIT)
    assert f"{REFUSAL} node2 during" in said and "Allow the other nodes to use kvm" in said


@pytest.mark.parametrize(
    ("lines", "advice"),
    [
        ([f"pcs stonith create scsi fence_scsi devices=/dev/sdz {HOSTS}"], "update-scsi-devices"),
        ([SBD, HYPERVISOR, *(f"pcs stonith level add 1 {x} sbd" for x in NODES)], "level add"),
        ([SBD], "create scsi"),
    ],
)
def test_advice_of_the_refusal_ends_it(tmp_path, lines, advice):
    cluster = guests(tmp_path, *lines, ENABLE, virtual=("node2",))
    (step,) = (x for x in cluster.refused(UNIT).splitlines() if f"stonith {advice}" in x)
    cluster.run(step.rpartition(":  ")[2])
    assert "Service 'cache' is running" in cluster.run(UNIT)


def test_update_adds_no_virtual_machine(tmp_path):
    cluster = guests(tmp_path, SBD, ENABLE, virtual=("node2",))
    cluster.run(f"{UNIT} --nodes node1")
    assert REFUSAL in cluster.refused("paceline service update cache --nodes node1,node2")


def test_kind_of_another_package_is_judged_by_its_resources(tmp_path, folder):  # noqa: F811
    install(folder, PLUGIN)
    cluster = guests(tmp_path, SBD, ENABLE)
    assert REFUSAL in cluster.refused(f"paceline service add own --disk {DISK}")
    refusal = cluster.refused("paceline service add own --disk nas:/export")
    assert "cannot use nas:/export" in refusal and "fence_scsi" not in refusal
    cluster.run("paceline service add own --disk /dev/drbd0")
    assert REFUSAL in cluster.refused(f"paceline service update own --disk {DISK}")


def test_existing_service_is_told_that_it_cannot_fail_over(tmp_path):
    cluster = guests(tmp_path, SBD, HYPERVISOR, ENABLE, f"{WEB} {MOUNT}")
    assert "stonith confirm" not in cluster.run("paceline service verify web")
    assert "cannot be fenced: a paused virtual machine" in cluster.run("pcs stonith delete kvm")
    assert "waits for 'stonith confirm'" in cluster.run("paceline service verify web")
    assert "cannot be fenced while it is paused" in cluster.run("paceline service show web")
    cluster.run("paceline service update web --address 192.168.222.29")


def test_resource_made_by_hand_is_accepted_with_a_warning(tmp_path):
    cluster = guests(tmp_path, SBD, ENABLE)
    said = cluster.run("pcs resource create vg LVM-activate vgname=data vg_access_mode=system_id")
    assert "a paused virtual machine can write to the disk of vg" in said
    assert "off the shared disk" in cluster.run("paceline stonith coverage")
