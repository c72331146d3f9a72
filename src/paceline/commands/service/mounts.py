"""The file systems that the cluster mounts for a service, and whether a node could mount them.

The resources are judged, and not the options. So this holds for the kinds of other packages too.
"""

from collections.abc import Collection, Iterator
from posixpath import normpath
from typing import NamedTuple

from paceline.cib.fencing.shared_disks import may_use_disk
from paceline.commands.request.snapshots import view_of_snapshot
from paceline.commands.service.lookup import parameter_of, read_configured
from paceline.commands.service.recipe import Job
from paceline.display.services import serving_nodes
from paceline.display.status.view import StatusView
from paceline.foresight.fence_waits import primitives_of
from paceline.model.configuration import Clone, Configuration
from paceline.model.host.file_system import FILE_SYSTEM, record_of, recorded_uuid
from paceline.model.resource_tree import own_meta, primitives_in
from paceline.ports.host_calls import DiskState, HostInspected, InspectHost, PathKind

MOUNTED = "disk-mounted"
_LIST_DISKS = "To list the disks, run on {}: lsblk --fs"
_FSTAB = "/etc/fstab"


class Mount(NamedTuple):
    """A file system on a block device, for one node at a time. `uuid` is "" until it is known."""

    device: str
    directory: str
    resource: str = ""
    uuid: str = ""
    is_always_there: bool = True
    """A standby can read the device too: no other resource, such as DRBD, has to provide it."""


def find_mounts(configuration: Configuration, resources: Collection[str]) -> list[Mount]:
    """Return the mounts among these primitives."""
    agents = (x.agent for x in primitives_in(configuration.resources) if x.id in resources)
    has_volumes = any(x.agent_type != "Filesystem" and may_use_disk(x) for x in agents)
    found = []
    for top in (each for each in configuration.resources if not isinstance(each, Clone)):
        is_first = True
        for each in primitives_in((top,)):
            device, is_mount = parameter_of(each, "device"), each.agent.agent_type == "Filesystem"
            if is_mount and each.id in resources and device.startswith("/dev/"):
                uuid = recorded_uuid(own_meta(each).get(FILE_SYSTEM, ""), device)
                is_there = is_first and not (has_volumes or device.startswith("/dev/drbd"))
                folder = normpath(parameter_of(each, "directory"))
                found.append(Mount(device, folder, each.id, uuid, is_there))
            is_first &= is_mount
    return found


def inspect_mount(job: Job, node: str, mount: Mount, *, reads_disk: bool = True) -> HostInspected:
    """Look at the device, the mount point and /etc/fstab of a node."""
    wanted = InspectHost(
        paths=(mount.device, mount.directory), files=(_FSTAB,), disks=(mount.device,) * reads_disk
    )
    return job.hosts.inspect((node,), wanted)[node]


def check_disk_is_free(job: Job, node: str, device: str, disk: DiskState | None) -> None:
    """Record that a node lacks a disk, cannot read it, or uses it."""
    if disk is None:
        advice = f"To list the disks, run on {node}: ls -l /dev/disk/by-id"
        job.error("no-disk", f"{device} is not a block device on {node}", advice)
    elif disk.problem:
        job.error("disk-unreadable", f"cannot read {device} on {node}: {disk.problem}")
    elif places := disk.mounted_at:
        message = f"{device} is mounted on {node} at {places[0]}"
        job.error(MOUNTED, message, f"Run on {node}: umount {places[0]}")
    elif disk.holders:
        job.error(
            "disk-in-use",
            f"{device} is in use on {node}: {disk.holders[0]} is made of it",
            f"Name that device, or another disk. To see them, run on {node}: lsblk {device}",
        )


def check_mount_point(job: Job, node: str, mount: Mount, host: HostInspected, how: str) -> None:
    """Record that the disk would hide files. `how` says what to do with them."""
    directory, state = mount.directory, host.paths.get(mount.directory)
    if state is not None and state.kind is not PathKind.DIRECTORY:
        job.error("bad-mount-point", f"{directory} is not a directory on {node}")
    elif state is not None and (state.is_mount_point or not state.is_empty):
        job.error(
            "bad-mount-point",
            f"{directory} is {'a mount point' if state.is_mount_point else 'not empty'} on {node}, "
            "and the disk would hide its files",
            f"Unmount it on {node}." if state.is_mount_point else how,
        )


def check_fstab(job: Job, node: str, mount: Mount, host: HostInspected) -> None:
    """Record that a node mounts the disk, or something at its mount point, when it boots."""
    disk = host.disks.get(mount.device, DiskState())
    names = {mount.device, *disk.names, *map(path_of, (f"UUID={mount.uuid}", f"UUID={disk.uuid}"))}
    fstab = host.paths[_FSTAB].text if _FSTAB in host.paths else ""
    for words in (line.partition("#")[0].split() for line in fstab.splitlines()):
        is_ours = len(words) > 2 and (
            path_of(words[0]) in names or normpath(words[1]) == mount.directory
        )
        if is_ours and "noauto" not in "".join(words[3:4]).split(","):
            job.error(
                "in-fstab",
                f"/etc/fstab on {node} mounts {words[0]} at {words[1]} at boot",
                "Remove that line: only the cluster may mount it.",
            )


def path_of(source: str) -> str:
    """Return udev's link for a tag of mount(8), such as `UUID=...`; anything else as it is."""
    tag, _, value = source.replace('"', "").partition("=")
    is_tag = tag in ("UUID", "LABEL", "PARTUUID", "PARTLABEL", "ID")
    return f"/dev/disk/by-{tag.lower()}/{value}" if is_tag else source


def check_new_node(job: Job, node: str, resources: Collection[str]) -> None:
    """Record why a node that is new to a service must not mount its file systems."""
    view = view_of_snapshot(job.ports.cib.read(), job.ports.now_ms())
    for mount in find_mounts(read_configured(job), resources):
        host = examine_mount(job, node, with_uuid(job, mount, view), is_standby=True)
        how = f"Set them aside. Run on {node}: mv -T {mount.directory} {mount.directory}.old"
        check_mount_point(job, node, mount, host, how)


def examine_mount(job: Job, node: str, mount: Mount, *, is_standby: bool) -> HostInspected:
    """Record why a node could not mount the service's file system, and return what was seen."""
    device = mount.device
    host = inspect_mount(job, node, mount, reads_disk=mount.is_always_there)
    check_fstab(job, node, mount, host)
    if not mount.is_always_there:
        return host
    disk = host.disks.get(device)
    if device not in host.paths:
        _report_missing(job, node, device)
    elif disk and not disk.problem and mount.uuid not in ("", disk.uuid):
        what = f"the file system {disk.uuid}" if disk.uuid else disk.content or "nothing"
        job.error(
            "other-disk",
            f"{device} on {node} is not the service's disk: it holds {what}, and not {mount.uuid}\n"
            f"  If you have replaced the file system on all nodes: "
            f"pcs resource meta {mount.resource} {FILE_SYSTEM}=",
            _LIST_DISKS.format(node),
        )
    elif is_standby or disk is None or disk.problem:
        check_disk_is_free(job, node, device, disk)
    return host


def examine_mounted(job: Job, node: str, mount: Mount) -> None:
    """Examine the active node. Its disk is not read: if that hangs, the service must still move."""
    paths = (mount.device,) if mount.is_always_there else ()
    host = job.hosts.inspect((node,), InspectHost(files=(_FSTAB,), paths=paths))[node]
    check_fstab(job, node, mount, host)
    if paths and mount.device not in host.paths:
        _report_missing(job, node, mount.device)


def _report_missing(job: Job, node: str, device: str) -> None:
    job.error("no-disk", f"the disk {device} is missing on {node}", _LIST_DISKS.format(node))


def with_uuid(job: Job, mount: Mount, view: StatusView) -> Mount:
    """Return the mount with the UUID that the active node has mounted, if none is recorded."""
    for node in () if mount.uuid else serving_nodes(view, (mount.resource,))[:1]:
        disks = job.hosts.inspect((node,), InspectHost(disks=(mount.device,)))[node].disks
        return mount._replace(uuid=disks.get(mount.device, DiskState()).uuid)
    return mount


def record_file_systems(job: Job, resources: Collection[str]) -> None:
    """Tie each mounted file system of these resources to its UUID. That restarts nothing."""
    if commands := [*_record_commands(job, resources)]:
        job.steps.configure(commands)


def _record_commands(job: Job, resources: Collection[str]) -> Iterator[tuple[str, ...]]:
    configuration = read_configured(job)
    for mount in find_mounts(configuration, primitives_of(configuration, resources)):
        view = None if mount.uuid else view_of_snapshot(job.ports.cib.read(), job.ports.now_ms())
        if view and (record := record_of(mount.device, with_uuid(job, mount, view).uuid)):
            yield ("resource", "meta", mount.resource, f"{FILE_SYSTEM}={record}")
