"""The file system of a service, on a shared disk or on DRBD: its options, checks and resources.

A disk is formatted only with `--format`, and only if it is blank and unused on every node.
"""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from posixpath import normpath
from shlex import quote

from paceline.commands.service.builtin.disk_identity import (
    check_same_disk,
    check_unclaimed,
    lasting_name,
)
from paceline.commands.service.drbd import ask_drbd, check_in_sync
from paceline.commands.service.lookup import configured_primitives, parameter_of
from paceline.commands.service.mounts import (
    Mount,
    check_disk_is_free,
    check_fstab,
    check_mount_point,
    inspect_mount,
)
from paceline.commands.service.parts import (
    Clone,
    Colocation,
    Operation,
    Order,
    Part,
    Resource,
)
from paceline.commands.service.recipe import Job, Option, OptionType, report_missing
from paceline.model.errors import refusal
from paceline.model.host.file_system import FILE_SYSTEM, record_of
from paceline.ports.host_calls import (
    DiskState,
    InspectHost,
    MakeDirectory,
    RunProgram,
)

FILE_SYSTEMS = ("ext2", "ext3", "ext4", "xfs", "btrfs")
FORMAT_MS_MAX = 1_800_000
_BLKID_NOTHING_FOUND = 2
_MKFS_PACKAGES = {"ext4": "e2fsprogs", "xfs": "xfsprogs"}
_DRBD_MONITORS = (
    Operation(name="monitor", interval="29s", timeout="20s", options={"role": "Promoted"}),
    Operation(name="monitor", interval="31s", timeout="20s", options={"role": "Unpromoted"}),
)
OPTIONS = (
    Option(
        name="device",
        label="Shared disk",
        help="Shared disk, preferably as /dev/disk/by-id/... It needs fencing: on virtual "
        "machines, the hypervisor or reservations on this disk",
        type=OptionType.PATH,
    ),
    Option(
        name="drbd",
        label="DRBD resource",
        is_advanced=True,
        help="DRBD resource to use instead of a shared disk",
    ),
    Option(
        name="format",
        label="Format a blank disk as",
        help="Create this file system if the disk is blank. A disk with data is never formatted",
        type=OptionType.CHOICE,
        choices=tuple(_MKFS_PACKAGES),
        is_saved=False,
    ),
)
DIRECTORY = Option(
    name="directory", label="Mount point", help="Mount point of the disk", type=OptionType.PATH
)


@dataclass(frozen=True, slots=True, kw_only=True)
class Disk:
    """A checked disk. `owner` owns the mount point, and will own a new file system."""

    device: str
    directory: str
    fstype: str = ""
    uuid: str = ""
    is_blank: bool = False
    drbd: str = ""
    owner: str = "root"
    unmade: tuple[str, ...] = ()
    """The nodes that lack the mount point."""


def has_disk(answers: Mapping[str, str]) -> bool:
    """Say whether any of the options for a disk is given."""
    return any(answers.get(each.name) for each in (*OPTIONS, DIRECTORY))


def check_optional_disk(job: Job) -> Disk | None:
    """Return the checked disk of a kind that can do without one. Raises InvalidRequestError."""
    if not has_disk(job.answers):
        return None
    if not job.answers["directory"]:
        raise refusal("disk-option", "a disk needs a mount point: add --directory PATH")
    return check_disk(job, job.answers["directory"])


def check_disk(job: Job, directory: str) -> Disk:
    """Check the disk and the mount point on every node. Raises InvalidRequestError."""
    device, drbd, wanted = job.answers["device"], job.answers["drbd"], job.answers["format"]
    if bool(device) == bool(drbd):
        raise refusal("disk-option", "give either --device DEVICE or --drbd RESOURCE")
    disk = Disk(device=device, directory=normpath(directory), drbd=drbd)
    if job.is_configured:
        return disk
    states: dict[str, DiskState] = {}
    if drbd:
        disk, states = _check_drbd(job, disk)
    hosts, how = {}, _moving_steps(disk, wanted or "ext4")
    for node in job.nodes:
        mount = Mount(disk.device, disk.directory, uuid=states[node].uuid if drbd else "")
        hosts[node] = host = inspect_mount(job, node, mount, reads_disk=not drbd)
        if not drbd:
            check_disk_is_free(job, node, device, host.disks.get(device))
            states[node] = host.disks.get(device, DiskState())
        check_mount_point(job, node, mount, host, how)
        check_fstab(job, node, mount, host)
        check_unclaimed(job, node, disk.device, states[node])
    _check_unused(job, disk)
    job.request.findings.stop_if_errors()
    disk, first = _check_content(job, disk, states), job.nodes[0]
    if disk.is_blank:
        host = job.on(first).inspect(InspectHost(programs=(f"mkfs.{wanted}",)))[first]
        if not host.programs:
            report_missing(job, first, host, f"mkfs.{wanted}", _MKFS_PACKAGES[wanted])
    mount_point = hosts[first].paths.get(disk.directory)
    return replace(
        disk,
        device=disk.device if drbd else lasting_name(job, device, states.values()),
        owner=mount_point.owner if mount_point else "root",
        unmade=tuple(node for node, each in hosts.items() if disk.directory not in each.paths),
    )


def _check_drbd(job: Job, disk: Disk) -> tuple[Disk, dict[str, DiskState]]:
    """Return the disk with its device, and what its backing disks hold."""
    name, states = disk.drbd, dict[str, DiskState]()
    if name.startswith("-") or name == "all":
        raise refusal("invalid-answer", f"--drbd: '{name}' is not the name of a DRBD resource")
    for node, host in job.inspect(InspectHost(programs=("drbdadm",), units=("drbd",))).items():
        if not host.programs:
            report_missing(job, node, host, "drbdadm", "drbd-utils")
        elif len(devices := ask_drbd(job, node, "sh-dev", name).split()) != 1:
            job.error(
                "no-drbd",
                f"{node} has no DRBD resource '{name}' with one volume",
                "Define it in /etc/drbd.d, or name the nodes that have it with --nodes.",
            )
        elif states and devices[0] != disk.device:
            message = (
                f"DRBD resource '{name}' is {devices[0]} on {node}, and {disk.device} elsewhere"
            )
            job.error("no-drbd", message, "Give it the same device on all nodes in /etc/drbd.d.")
        elif not check_in_sync(job, node, name):
            continue
        elif not ask_drbd(job, node, "role", name).startswith("Secondary"):
            job.error(
                "drbd-primary",
                f"DRBD resource '{name}' is primary on {node}",
                f"Unmount it, then run on {node}: drbdadm secondary {name}",
            )
        elif host.units["drbd"].is_enabled:
            job.error(
                "unit-enabled",
                f"drbd starts at boot on {node}, outside the cluster",
                f"Run on {node}: systemctl disable drbd",
            )
        else:
            disk = replace(disk, device=devices[0])
            states[node] = _probe_backing_disk(job, node, ask_drbd(job, node, "sh-ll-dev", name))
    job.request.findings.stop_if_errors()
    return disk, states


def _probe_backing_disk(job: Job, node: str, path: str) -> DiskState:
    """A secondary cannot be read, so look at the disk below it, ignoring DRBD's own signature."""
    # DRBD writes past the kernel's cache of that disk, which may still show it as blank.
    done = job.hosts.query(node, RunProgram(argv=("blockdev", "--flushbufs", path)))
    if not done.status:
        argv = ("blkid", "--probe", "--match-types", "nodrbd", "--output", "export", path)
        done = job.hosts.query(node, RunProgram(argv=argv))
    if done.status not in (0, _BLKID_NOTHING_FOUND) or done.err:
        job.error("disk-unreadable", f"cannot read {path} on {node}: {done.err.strip()}")
    found = dict(line.split("=", 1) for line in done.out.splitlines() if "=" in line)
    below = job.on(node).inspect(InspectHost(disks=(path,)))[node].disks.get(path, DiskState())
    content = found.get("TYPE") or found.get("PTTYPE", "")
    return DiskState(
        content=below.content if below.content == "sbd" else content,
        uuid=found.get("UUID", ""),
        layers=below.layers,
    )


def _moving_steps(disk: Disk, fstype: str) -> str:
    """Return how the files of the mount point get onto the disk, which may still be blank."""
    device, path, old = map(quote, (disk.device, disk.directory, f"{disk.directory}.old"))
    primary = [f"drbdadm primary {quote(disk.drbd)}"] if disk.drbd else []
    secondary = [f"drbdadm secondary {quote(disk.drbd)}"] if disk.drbd else []
    copying = (
        *primary,
        f"# only if the disk is blank:  mkfs.{fstype} {device}",
        f"mount {device} /mnt && cp -a {path}/. /mnt && umount /mnt",
        *secondary,
    )
    lines = (
        "Choose another --directory, or move the files to the disk. Stop what uses them.",
        "On the one node whose files you want to keep, run:",
        *(f"  {each}" for each in copying),
        f"Then run this on each node, and repeat the command:  mv -T {path} {old}",
    )
    return "\n  ".join(lines)


def _check_unused(job: Job, disk: Disk) -> None:
    """Refuse a mount point or a DRBD resource that another resource names."""
    for primitive in configured_primitives(job):
        for name, value in (("directory", disk.directory), ("drbd_resource", disk.drbd)):
            if value and normpath(parameter_of(primitive, name)) == value:
                job.error("disk-in-use", f"{value} is already used by resource '{primitive.id}'")


def _check_content(job: Job, disk: Disk, states: Mapping[str, DiskState]) -> Disk:
    """Return the disk with its file system. Raises InvalidRequestError."""
    check_same_disk(disk.device, states)
    first, wanted = states[job.nodes[0]], job.answers["format"]
    content = first.content
    if not content and not wanted:
        advice = "  To create one, repeat the command with --format ext4 or --format xfs"
        raise refusal("disk-blank", f"{disk.device} has no file system", advice=advice)
    if content and (content not in FILE_SYSTEMS or wanted not in ("", content)):
        raise refusal(
            "disk-has-data",
            f"{disk.device} holds data ({content}), and is never formatted by this command",
            advice="  Leave out --format to use it as it is."
            if content in FILE_SYSTEMS
            else "  Choose a blank disk, or one with an ext4, XFS or Btrfs file system.",
        )
    if content and wanted:
        job.request.progress(f"{disk.device} already has an {content} file system, which is kept.")
    return replace(disk, fstype=content or wanted, is_blank=not content, uuid=first.uuid)


def prepare_disk(job: Job, disk: Disk, folder: str = "") -> None:
    """Create the mount points, a missing file system, and a `folder` in it."""
    first, change = job.nodes[0], job.hosts.change
    for node in disk.unmade:
        change(node, MakeDirectory(path=disk.directory))
    is_shared = not disk.drbd and len(job.nodes) > 1
    if not (disk.is_blank or folder or is_shared):
        return
    if disk.drbd:
        change(first, RunProgram(argv=("drbdadm", "primary", disk.drbd)))
    try:
        if disk.is_blank:
            argv = (f"mkfs.{disk.fstype}", "-q", disk.device)
            change(first, RunProgram(argv=argv, timeout_ms=FORMAT_MS_MAX))
        if disk.is_blank and disk.owner != "root":
            _run_mounted(job, disk, "chown", f"{disk.owner}:", disk.directory)
        if folder:
            _run_mounted(job, disk, "mkdir", "-p", f"{disk.directory}/{folder}")
        elif is_shared and not disk.is_blank:
            _run_mounted(job, disk, "true")
    finally:
        if disk.drbd:
            change(first, RunProgram(argv=("drbdadm", "secondary", disk.drbd)))
    if is_shared and not job.steps.is_dry_run:
        # Blank disks look alike, and so do clones. But mkfs or a mount has changed the superblock.
        hosts = job.inspect(InspectHost(disks=(disk.device,)))
        states = {node: host.disks.get(disk.device, DiskState()) for node, host in hosts.items()}
        check_same_disk(disk.device, states)


def _run_mounted(job: Job, disk: Disk, *argv: str) -> None:
    """Run a program with the disk mounted in a private namespace, so no mount is left behind."""
    script = 'mount "$1" "$2" && shift 2 && "$@"'
    words = ("unshare", "--mount", "sh", "-c", script, "sh", disk.device, disk.directory, *argv)
    job.hosts.change(job.nodes[0], RunProgram(argv=words))


def disk_parts(job: Job, disk: Disk) -> tuple[Part, ...]:
    """Return the file system as the first member of the service's group, and DRBD below it."""
    name = job.name
    file_system = Resource(
        id=f"{name}-fs",
        agent="ocf:heartbeat:Filesystem",
        parameters={"device": disk.device, "directory": disk.directory, "fstype": disk.fstype},
        meta={FILE_SYSTEM: record_of(disk.device, disk.uuid)},
        group=name,
    )
    if not disk.drbd:
        return (file_system,)
    drbd = Resource(
        id=f"{name}-drbd",
        agent="ocf:linbit:drbd",
        parameters={"drbd_resource": disk.drbd},
        operations=_DRBD_MONITORS,
        clone=Clone(
            is_promotable=True, meta={"notify": "true", "clone-max": str(len(job.members))}
        ),
    )
    return (
        drbd,
        file_system,
        Colocation(resource=name, with_resource=drbd.top_id, with_role="Promoted"),
        Order(first=drbd.top_id, first_action="promote", then=name),
    )


def fixed_options(answers: Mapping[str, str]) -> tuple[str, ...]:
    """DRBD's own configuration names its nodes, so `service update` cannot change them."""
    return ("nodes",) if answers.get("drbd") else ()


def kept_data(job: Job) -> tuple[str, ...]:
    """Say where the data of a removed service is."""
    drbd = job.answers["drbd"]
    place = f"DRBD resource '{drbd}'" if drbd else job.answers["device"]
    return (f"The data on {place} was kept.",) if place else ()
