"""The file system of a service, on a shared disk or on DRBD: its options, checks and resources.

A disk is formatted only with `--format`, and only if blkid finds no signature on it on any node.
"""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from posixpath import normpath
from shlex import quote

from paceline.commands.request.edit import read_cib
from paceline.commands.request.snapshots import options_of
from paceline.commands.service.lookup import configured_primitives, parameter_of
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
from paceline.ports.host_calls import (
    DiskState,
    HostInspected,
    InspectHost,
    MakeDirectory,
    PathKind,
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
        help="Shared disk, preferably as /dev/disk/by-id/... Virtual machines need the "
        "hypervisor as a fence device, or reservations on this disk",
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
    if drbd:
        disk, states = _check_drbd(job, disk)
    programs = (f"mkfs.{wanted}",) if wanted else ()
    hosts = job.inspect(
        InspectHost(
            programs=programs, paths=(disk.directory,), files=("/etc/fstab",), disks=(disk.device,)
        )
    )
    if not drbd:
        states = _check_shared(job, disk, hosts)
    for node, host in hosts.items():
        _check_mount_point(job, disk, node, host, states.get(node, DiskState()).uuid)
    _check_unused(job, disk)
    job.request.findings.stop_if_errors()
    disk = _check_content(job, disk, states)
    first, host = next(iter(hosts.items()))
    if disk.is_blank and not host.programs:
        report_missing(job, first, host, f"mkfs.{wanted}", _MKFS_PACKAGES[wanted])
    if not options_of(read_cib(job.ports), job.ports.now_ms()).fencing_enabled:
        job.request.findings.warn(
            "fencing-disabled",
            f"fencing is disabled: after a network failure two nodes can mount {disk.device} at "
            "once, which destroys the file system",
        )
    return replace(
        disk,
        owner=host.paths[disk.directory].owner if disk.directory in host.paths else "root",
        unmade=tuple(node for node, each in hosts.items() if disk.directory not in each.paths),
    )


def examine_disk(job: Job, node: str) -> None:
    """Record why a node could not mount the disk of a configured service. It is not read."""
    device, drbd = job.answers["device"], job.answers["drbd"]
    if device and not job.hosts.inspect((node,), InspectHost(paths=(device,)))[node].paths:
        advice = f"To list the disks, run on {node}: ls -l /dev/disk/by-id"
        job.error("no-disk", f"the disk {device} is missing on {node}", advice)
    if drbd:
        state = job.hosts.query(node, RunProgram(argv=("drbdadm", "dstate", drbd))).out.strip()
        if not state.startswith("UpToDate"):
            message = f"DRBD resource '{drbd}' is {state or 'down'} on {node}, not UpToDate"
            job.error("drbd-not-ready", message, f"To see why, run on {node}: drbdadm status")


def _check_shared(job: Job, disk: Disk, hosts: Mapping[str, HostInspected]) -> dict[str, DiskState]:
    states = {node: host.disks[disk.device] for node, host in hosts.items() if host.disks}
    for node in hosts:
        if node not in states:
            job.error(
                "no-disk",
                f"{disk.device} is not a block device on {node}",
                f"To list the disks, run on {node}: ls -l /dev/disk/by-id",
            )
        elif problem := states[node].problem:
            job.error("disk-unreadable", f"cannot read {disk.device} on {node}: {problem}")
        elif places := states[node].mounted_at:
            job.error(
                "disk-mounted",
                f"{disk.device} is mounted on {node} at {places[0]}",
                f"Run on {node}: umount {places[0]}",
            )
    return states


def _check_drbd(job: Job, disk: Disk) -> tuple[Disk, dict[str, DiskState]]:
    """Return the disk with its device, and what its backing disks hold."""
    name, states = disk.drbd, {}
    if name.startswith("-") or name == "all":
        raise refusal("invalid-answer", f"--drbd: '{name}' is not the name of a DRBD resource")
    for node, host in job.inspect(InspectHost(programs=("drbdadm",), units=("drbd",))).items():

        def drbdadm(verb: str, node: str = node) -> str:
            done = job.hosts.query(node, RunProgram(argv=("drbdadm", verb, name)))
            return "" if done.status else done.out.strip()

        if not host.programs:
            report_missing(job, node, host, "drbdadm", "drbd-utils")
        elif len(devices := drbdadm("sh-dev").split()) != 1:
            job.error(
                "no-drbd",
                f"{node} has no DRBD resource '{name}' with one volume",
                "Define it in /etc/drbd.d, or name the nodes that have it with --nodes.",
            )
        elif not (state := drbdadm("dstate")).startswith("UpToDate"):
            job.error(
                "drbd-not-ready",
                f"DRBD resource '{name}' is {state or 'down'} on {node}, not UpToDate",
                f"Bring it up with 'drbdadm up {name}', and let its first sync finish.",
            )
        elif not drbdadm("role").startswith("Secondary"):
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
            states[node] = _probe_backing_disk(job, node, drbdadm("sh-ll-dev"))
            if "fence-peer" not in drbdadm("dump"):
                job.request.findings.warn(
                    "drbd-unfenced",
                    f"DRBD resource '{name}' has no fence-peer handler on {node}: "
                    "outdated data could be promoted",
                )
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
    return DiskState(
        content=found.get("TYPE") or found.get("PTTYPE", ""), uuid=found.get("UUID", "")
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


def _check_mount_point(job: Job, disk: Disk, node: str, host: HostInspected, uuid: str) -> None:
    directory, state = disk.directory, host.paths.get(disk.directory)
    if state is not None and state.kind is not PathKind.DIRECTORY:
        job.error("bad-mount-point", f"{directory} is not a directory on {node}")
    elif state is not None and (state.is_mount_point or not state.is_empty):
        job.error(
            "bad-mount-point",
            f"{directory} is {'a mount point' if state.is_mount_point else 'not empty'} on {node}, "
            "and the disk would hide its files",
            f"On {node}, unmount it. Or choose another --directory."
            if state.is_mount_point
            else _moving_steps(disk, job.answers["format"] or "ext4"),
        )
    fstab = host.paths["/etc/fstab"].text if "/etc/fstab" in host.paths else ""
    for words in (line.partition("#")[0].split() for line in fstab.splitlines()):
        is_ours = len(words) > 3 and (
            words[0] in (disk.device, f"UUID={uuid}") or normpath(words[1]) == directory
        )
        if is_ours and "noauto" not in words[3].split(","):
            job.error(
                "in-fstab",
                f"/etc/fstab on {node} mounts {words[0]} at {words[1]} at boot",
                "Remove that line: only the cluster may mount it.",
            )


def _check_unused(job: Job, disk: Disk) -> None:
    """Refuse a disk that another resource names, such as a stopped file system."""
    for primitive in configured_primitives(job):
        values = {parameter_of(primitive, name) for name in ("device", "devices", "directory")}
        used = (
            {disk.device, disk.directory} & values
            if primitive.agent.agent_class != "stonith"
            else set()
        )
        if disk.drbd and parameter_of(primitive, "drbd_resource") == disk.drbd:
            used.add(disk.drbd)
        if used:
            job.error("disk-in-use", f"{min(used)} is already used by resource '{primitive.id}'")


def _check_content(job: Job, disk: Disk, states: Mapping[str, DiskState]) -> Disk:
    """Return the disk with its file system. Raises InvalidRequestError."""
    _check_same_disk(disk, states)
    content, wanted = states[job.nodes[0]].content, job.answers["format"]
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
    return replace(disk, fstype=content or wanted, is_blank=not content)


def _check_same_disk(disk: Disk, states: Mapping[str, DiskState]) -> None:
    if len({(each.content, each.uuid, each.size_bytes) for each in states.values()}) > 1:
        seen = "".join(
            f"\n  {node}: {each.content or 'blank'} {each.uuid}".rstrip()
            + (f", {each.size_bytes} bytes" if each.size_bytes else "")
            for node, each in states.items()
        )
        raise refusal(
            "different-disks",
            f"{disk.device} is not the same disk on all nodes:{seen}",
            advice="  Name a disk that all nodes share, by its path in /dev/disk/by-id.",
        )


def prepare_disk(job: Job, disk: Disk, folder: str = "") -> None:
    """Create the mount points, a missing file system, and a `folder` in it."""
    first, change = job.nodes[0], job.hosts.change
    for node in disk.unmade:
        change(node, MakeDirectory(path=disk.directory))
    if not disk.is_blank and not folder:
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
    finally:
        if disk.drbd:
            change(first, RunProgram(argv=("drbdadm", "secondary", disk.drbd)))
    if disk.is_blank and not disk.drbd and not job.steps.is_dry_run:
        # Blank disks of one size look alike. Only now can it be seen whether they are one disk.
        hosts = job.inspect(InspectHost(disks=(disk.device,)))
        _check_same_disk(
            disk, {node: host.disks.get(disk.device, DiskState()) for node, host in hosts.items()}
        )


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
