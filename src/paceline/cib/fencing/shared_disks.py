"""Find the resources that write to a disk which other nodes can write to as well.

Only the configuration is read. A block device counts as shared unless it is known to be DRBD, or
each node's own. So does a network file system that is meant to be written by one node at a time.
"""

import re
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from paceline.model.configuration import (
    Clone,
    ColocationConstraint,
    Configuration,
    ConfiguredResource,
    find_effective_primitive,
)
from paceline.model.plan import Agent
from paceline.model.resource_tree import own_meta, primitives_in, with_inner
from paceline.model.values.scores import INFINITY

_DEVICE_PARAMETERS: Mapping[str, str] = {
    "Filesystem": "device",
    "crypt": "encrypted_dev",
    "iSCSILogicalUnit": "path",
    "nvmet-namespace": "backing_path",
    "AoEtarget": "device",
    "sfex": "device",
    "LVM": "",
    "LVM-activate": "",
    "ZFS": "",
    "Raid1": "",
    "mdraid": "",
    "vdo-vol": "",
}
"""The OCF agents that write to block devices, each with the parameter that names one, if any."""
_WITHOUT_DISK = ("tmpfs", "overlay", "overlayfs", "none", "zfs")
"""File systems without storage of their own. The resource of its pool stands for ZFS."""
_NO_BLOCK_DEVICE = frozenset({"bind", "rbind", "loop"})
"""Without one of these options, a path outside `/dev` is a link to a block device."""
_CLUSTER_FILE_SYSTEMS = ("gfs2", "ocfs2", "cvfs")
_PLAIN_DISK = re.compile(
    r"/dev/((sd|vd|xvd|dasd)[a-z]+\d*|(nvme|rbd)\d\w*|mapper/(mpath[a-z]+|[0-9a-f]{17,})(-?\w+)?"
    r"|disk/by-(path/.+|id/(?!dm-name-|dm-uuid-(?!(part\d+-)?mpath)|md-|lvm-).+))"
)
"""A disk or its partition. Any other name, such as that of a logical volume, hides the disks."""


class SharedDisk(NamedTuple):
    """A resource on shared storage. `device` is "" if the configuration does not name the disk."""

    resource: str
    device: str = ""


def is_network_share(device: str) -> bool:
    """Say whether a file system's device is that of NFS, SMB or the like."""
    return ":/" in device or device.startswith("//")


def find_shared_disks(configuration: Configuration) -> Iterator[SharedDisk]:
    """Yield the configured resources that are on shared storage."""
    for top in configuration.resources:
        for each in (x for x in primitives_in((top,)) if may_use_disk(x.agent)):
            primitive = find_effective_primitive(configuration, each.id) or each
            # Each set may be the one in force, because of its rule.
            usual = {k: v for one in reversed(primitive.parameters) for k, v in one.pairs}
            variants = (usual, *(usual | dict(x.pairs) for x in primitive.parameters if x.rule))
            found = (find_disk(configuration, top, each.id, each.agent, x) for x in variants)
            yield from dict.fromkeys(filter(None, found))


def find_disk(
    configuration: Configuration,
    top: ConfiguredResource | None,
    resource: str,
    agent: Agent,
    parameters: Mapping[str, str],
) -> SharedDisk | None:
    """Return the shared disk of a resource with this definition. `top` is what it is a part of."""
    if not may_use_disk(agent):
        return None
    device = parameters.get(_DEVICE_PARAMETERS.get(agent.agent_type, ""), "").strip()
    is_mount = agent.agent_type == "Filesystem" or agent.agent_class != "ocf"
    is_path = device.startswith("/") and not device.startswith(("/dev/", "//"))
    options = (each.partition("=")[0] for each in parameters.get("options", "").split(","))
    if is_path and not (is_mount and _NO_BLOCK_DEVICE.isdisjoint(options)):
        return None  # The resource that mounts a file's or folder's disk stands for it.
    if device.startswith("/dev/drbd") or (is_mount and not _mounts_shared_disk(top, parameters)):
        return None
    if is_network_share(device) or _PLAIN_DISK.fullmatch(device):
        return SharedDisk(resource, device)
    return None if top and _follows_drbd(configuration, top) else SharedDisk(resource)


def may_use_disk(agent: Agent) -> bool:
    """Say whether it is an agent for block devices, or a mount unit."""
    if agent.agent_class == "ocf":
        return agent.agent_type in _DEVICE_PARAMETERS
    return agent.agent_type.endswith(".mount")


def _mounts_shared_disk(top: ConfiguredResource | None, parameters: Mapping[str, str]) -> bool:
    """A clone of another file system is each node's own, is only read, or has many writers."""
    fstype = parameters.get("fstype", "")
    is_cloned = isinstance(top, Clone) and own_meta(top).get("clone-max") != "1"
    return fstype in _CLUSTER_FILE_SYSTEMS or not (is_cloned or fstype in _WITHOUT_DISK)


def _follows_drbd(configuration: Configuration, top: ConfiguredResource) -> bool:
    """Say whether mandatory colocations keep a resource with DRBD, as for LVM on top of DRBD."""
    joined = primitives_in(colocated_with(configuration, top.id))
    return any(each.agent.agent_type == "drbd" for each in joined)


def colocated_with(configuration: Configuration, top_id: str) -> list[ConfiguredResource]:
    """Return a top-level resource, and those that mandatory colocations keep on the same node."""
    tops = {str(x.id): one for one in configuration.resources for x in with_inner((one,))}
    joined = [{str(tops[x].id) for x in names if x in tops} for names in _colocated(configuration)]
    reached = {top_id}
    while more := {name for each in joined if each & reached for name in each} - reached:
        reached |= more
    return [each for each in configuration.resources if each.id in reached]


def _colocated(configuration: Configuration) -> Iterator[tuple[str, ...]]:
    for each in configuration.constraints:
        if isinstance(each, ColocationConstraint) and each.score >= INFINITY:
            yield (each.dependent, each.primary, *(x for one in each.sets for x in one.resources))
