"""Tell disks by what they are and not by their paths, before a service gets one."""

import re
from collections.abc import Collection, Iterator, Mapping

from paceline.cib.fencing.devices import read_devices
from paceline.cib.fencing.paused_guests import RESERVATION_AGENTS, is_on, listed_disks
from paceline.commands.service.lookup import configured_primitives, read_configured
from paceline.commands.service.mounts import path_of
from paceline.commands.service.recipe import Job
from paceline.model.errors import refusal
from paceline.model.host import sbd_devices
from paceline.ports.host_calls import ITEMS_MAX, DiskState, InspectHost

_SBD_FILES = ("/etc/default/sbd", "/etc/sysconfig/sbd")
_BY_ID = "/dev/disk/by-id/"
_BEST_IDS = ("dm-uuid-", "wwn-", "nvme-eui.", "scsi-", "virtio-")
"""The names that do not change with the order in which a node finds its disks, the best first."""


def check_same_disk(device: str, states: Mapping[str, DiskState]) -> None:
    """Raise InvalidRequestError unless all nodes see one disk, which none has mounted."""
    contents = {(each.content, each.uuid, each.size_bytes) for each in states.values()}
    wwns = {frozenset(x for x in each.bases if x.startswith("wwn:")) for each in states.values()}
    heads = {each.head for each in states.values()}
    if max(len(contents), len(wwns - {frozenset()}), len(heads - {""})) > 1:
        seen = "".join(
            f"\n  {node}: {each.content or 'blank'} {each.uuid}".rstrip()
            + (f", {each.size_bytes} bytes" if each.size_bytes else "")
            for node, each in states.items()
        )
        alike = "\n  They look alike, but are separate disks: one may be a clone of the other."
        raise refusal(
            "different-disks",
            f"{device} is not the same disk on all nodes:{seen}{alike * (len(contents) == 1)}",
            advice="  Name a disk that all nodes share, by its path in /dev/disk/by-id.",
        )


def check_unclaimed(job: Job, node: str, device: str, disk: DiskState) -> None:
    """Record that sbd or a resource, even a stopped one, has this disk or a part of it."""
    users = dict(_find_users(job, node))
    disks = job.on(node).inspect(InspectHost(disks=tuple(users)[:ITEMS_MAX]))[node].disks
    own = {device, *disk.names, path_of(f"UUID={disk.uuid}")}
    for path, user in users.items():
        layers = disks.get(path, DiskState()).layers
        if path in own or {*layers[:1]} & {*disk.layers} or {*disk.layers[:1]} & {*layers}:
            name = f", as {path}" * (path != device)
            job.error("disk-in-use", f"{device} on {node} is already used by {user}{name}")
            return


def _find_users(job: Job, node: str) -> Iterator[tuple[str, str]]:
    files = job.on(node).inspect(InspectHost(files=_SBD_FILES))[node].paths
    for each in files.values():
        paths = sbd_devices.devices_in(sbd_devices.parse(each.text))
        yield from ((path, "sbd") for path in paths if path.startswith("/"))
    for primitive in configured_primitives(job):
        is_reserving = primitive.agent.agent_type in RESERVATION_AGENTS
        values = (value for each in primitive.parameters for _, value in each.pairs)
        for value in () if is_reserving else values:
            tagged = re.sub(r"^-U\s*|^--uuid[= ]", "UUID=", value)
            paths = tuple(map(path_of, re.split(r"[\s,;]+", tagged)))
            yield from ((x, f"resource '{primitive.id}'") for x in paths if x.startswith("/dev/"))


def lasting_name(job: Job, device: str, states: Collection[DiskState]) -> str:
    """Return the name by which to mount a disk. /dev/sdb can be another one after a boot.

    The name that a fence device has for it comes first: fencing a paused guest goes by names.
    """
    common = sorted(set.intersection(*({*each.names} for each in states)))
    ids = [x for prefix in _BEST_IDS for x in common if x.startswith(_BY_ID + prefix)]
    names = [*[device] * device.startswith(_BY_ID), *ids, device]
    listed = [x for each in read_devices(read_configured(job)) for x in listed_disks(each)]
    others = (x for x in common if x.startswith((_BY_ID, "/dev/mapper/")))
    reserved = (x for x in (*names, *others) if any(is_on(x, each) for each in listed))
    return next(reserved, names[0])
