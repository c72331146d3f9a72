"""Decide which fencing counts for a node that may be a paused virtual machine (ADR 14).

A paused guest's watchdog and sbd are paused with it. When it resumes, its kernel writes to its
disks before anything can reset it. So if it may have a shared disk in use, that disk is *exposed*,
and only a device outside the guest fences it: a power switch, or reservations on that disk.

This is the one rule behind the fencing itself, `service add`, the problems and the forecasts.
"""

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import NamedTuple

from paceline.cib.fencing.agents import Levels
from paceline.cib.fencing.devices import KDUMP, SELF_FENCING_AGENTS, FenceDevice
from paceline.cib.fencing.shared_disks import SharedDisk, find_disk, find_shared_disks, may_use_disk
from paceline.cib.fencing.unfencing_marks import DISKS
from paceline.model.activation import Activation
from paceline.model.configuration import (
    Clone,
    Configuration,
    ConfiguredResource,
    LocationConstraint,
    find_with_parents,
)
from paceline.model.identifiers import NodeName, base_name
from paceline.model.resource_tree import own_meta
from paceline.model.serving import serving_in
from paceline.model.status import ClusterStatus
from paceline.model.values.node_name import is_same_name
from paceline.model.values.scores import MINUS_INFINITY

RESERVATION_AGENTS = ("fence_mpath", "fence_scsi")
_INSIDE_AGENTS = (*SELF_FENCING_AGENTS, "fence_ssh", "external/ssh", "ssh")
"""These need the target's own kernel to run."""
_PARTITION = r"(-part\d+|(?<=\d)p\d+|(?<=[a-z])\d+)?"


class Exposure(NamedTuple):
    """The shared disks that one node may have in use. Without any, all fencing counts."""

    disks: tuple[SharedDisk, ...] = ()
    named: tuple[str, ...] = ()
    """The devices that any resource of the cluster names."""

    @property
    def text(self) -> str:
        """The disks in a sentence."""
        names = (each.device or f"the disk of {each.resource}" for each in self.disks)
        return ", ".join(dict.fromkeys(names))

    def safe_levels(self, levels: Levels) -> Levels:
        """Return the levels whose success proves that the node no longer writes to these disks.

        kdump's does: the message that it waits for comes from a kernel that has replaced the old.
        """
        return tuple(x for x in levels if self._is_reached(x) or KDUMP in _agents(x))

    def reaching_levels(self, levels: Levels) -> Levels:
        """Return the levels that fence the node even while it is paused."""
        return tuple(filter(self._is_reached, levels))

    def uncovered(self, devices: Iterable[FenceDevice]) -> tuple[SharedDisk, ...]:
        """Return the disks on which none of these devices has reservations.

        The disks below a volume group or a pool are unknown. They count as covered if a device
        lists a disk that no resource names, or lists none and so finds them by itself.
        """
        lists = [listed_disks(each) for each in devices if each.agent_type in RESERVATION_AGENTS]
        listed = [disk for each in lists for disk in each]
        spare = [x for x in listed if not any(is_on(device, x) for device in self.named)]
        has_spare = bool(spare) or not all(lists)
        return tuple(
            each
            for each in self.disks
            if not (any(is_on(each.device, x) for x in listed) if each.device else has_spare)
        )

    def _is_reached(self, level: Sequence[FenceDevice]) -> bool:
        return not self.uncovered(level) or any(map(cuts_off_all_disks, level))


NOTHING_EXPOSED = Exposure()


def cuts_off_all_disks(device: FenceDevice) -> bool:
    """Say whether a device switches a node's power or its port off, without the node's help."""
    is_limited = device.agent_type in (*_INSIDE_AGENTS, *RESERVATION_AGENTS)
    return not (is_limited or device.only_observes)


def exposure_of(
    configuration: Configuration,
    target: NodeName,
    records: Iterable[Activation],
    held_elsewhere: Collection[str],
    *,
    is_seen: bool = True,
) -> Exposure:
    """Return the disks that a virtual machine may have in use.

    `records` are its activation records. They may be incomplete, because a lost node may have acted
    on entries that the others never got. But it cannot have started a resource that is
    `held_elsewhere`, which is one with a record on a node that still takes part. Unless it
    `is_seen` since the cluster started, it may have run with any earlier configuration.
    """
    configured = tuple(find_shared_disks(configuration))
    active = tuple(x for each in records for x in _disks_of(configuration, configured, each))
    starting = (
        each
        for each in configured
        if not _is_taken(configuration, each, held_elsewhere)
        and (not is_seen or _may_start(configuration, each, target))
    )
    return Exposure(
        disks=tuple(dict.fromkeys((*active, *starting))),
        named=tuple(each.device for each in (*configured, *active) if each.device),
    )


def find_exposure(
    configuration: Configuration, status: ClusterStatus, target: NodeName
) -> Exposure:
    """Return the disks that would be exposed if a node were lost now."""
    if target not in status.pausable:
        return NOTHING_EXPOSED
    records = [each for node in status.nodes if node.name == target for each in node.activations]
    is_seen = any(node.name == target and node.is_seen for node in status.nodes)
    if not exposure_of(configuration, target, records, (), is_seen=is_seen).disks:
        return NOTHING_EXPOSED  # The usual case needs no look at the operations' history.
    others = {x.name: x for x in status.nodes if x.name != target and x.has_joined}
    held = {each.resource for node in others.values() for each in node.activations}
    # A forecast plays its starts without writing records.
    served = {x.resource for x, nodes in serving_in(status).items() if nodes & others.keys()}
    return exposure_of(configuration, target, records, held | served, is_seen=is_seen)


def exposure_with(configuration: Configuration, resources: Collection[str]) -> Exposure:
    """Return the disks that a node has in use if it runs these primitives."""
    configured = tuple(find_shared_disks(configuration))
    return Exposure(
        disks=tuple(each for each in configured if each.resource in resources),
        named=tuple(each.device for each in configured if each.device),
    )


def attributes_of(
    configuration: Configuration, status: ClusterStatus, node: NodeName
) -> tuple[tuple[str, str], ...]:
    """Return the node attributes that fencing levels may refer to."""
    sets = (one for each in configuration.nodes if each.name == node for one in each.attributes)
    transient = (pair for each in status.nodes if each.name == node for pair in each.attributes)
    return (*(pair for one in sets for pair in one.pairs), *transient)


def _disks_of(
    configuration: Configuration, configured: Sequence[SharedDisk], record: Activation
) -> Iterator[SharedDisk]:
    """A record's own definition counts, because the resource may since be changed or deleted."""
    name = base_name(record.resource)
    if not may_use_disk(record.agent):
        return
    top = (find_with_parents(configuration.resources, name) or (None,))[-1]
    if record.parameters is None and top is not None:
        yield from (each for each in configured if each.resource == name)
    elif disk := find_disk(configuration, top, name, record.agent, dict(record.parameters or ())):
        yield disk


def _is_taken(configuration: Configuration, disk: SharedDisk, held: Collection[str]) -> bool:
    top = find_with_parents(configuration.resources, disk.resource)[-1]
    return disk.resource in held and not isinstance(top, Clone)


def _may_start(configuration: Configuration, disk: SharedDisk, node: NodeName) -> bool:
    parents = find_with_parents(configuration.resources, disk.resource)
    roles = (own_meta(each).get("target-role", "").lower() for each in parents)
    is_disabled = next(filter(None, roles), "") == "stopped"
    return not (is_disabled or _is_banned(configuration, parents, node))


def _is_banned(
    configuration: Configuration, parents: Sequence[ConfiguredResource], node: NodeName
) -> bool:
    """Only a ban that always holds counts: one without a role, a rule or a lifetime."""
    temporary = dict(configuration.lifetimes)
    return any(
        each.score <= MINUS_INFINITY and not (each.role or each.rules or each.id in temporary)
        for each in configuration.constraints
        if isinstance(each, LocationConstraint) and is_same_name(each.node, node)
        if any(one.id in each.resources for one in parents)
    )


def _agents(level: Sequence[FenceDevice]) -> list[str]:
    return [each.agent_type for each in level]


def listed_disks(device: FenceDevice) -> list[str]:
    """Return the disks on which a device has reservations, as far as it names them."""
    listed = dict(device.parameters).get(DISKS, "").replace(",", " ").split()
    return listed if device.agent_type in RESERVATION_AGENTS else []


def is_on(device: str, disk: str) -> bool:
    """Say whether a device is this disk or a partition of it, by their names."""
    partition = r"(-part\d+)?" if disk.startswith("/dev/disk/") else _PARTITION
    return bool(re.fullmatch(re.escape(disk) + partition, device))
