"""Decide whether fencing keeps a lost node from writing to a service's data.

A node counts as fenced as soon as any of its levels succeeds. So it needs a level that stops its
writes, and must have none that lets them go on. Reservations stop only the writes to their own
disks. Data that each node has on a disk of its own, as with DRBD or PostgreSQL, needs a reset.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from enum import Enum, auto
from typing import NamedTuple

from paceline.cib.fencing.devices import FenceDevice, levels_for
from paceline.cib.fencing.paused_guests import (
    RESERVATION_AGENTS,
    Exposure,
    attributes_of,
    exposure_with,
    listed_disks,
)
from paceline.cib.fencing.shared_disks import SharedDisk
from paceline.model.configuration import Configuration, Primitive
from paceline.model.identifiers import NodeName
from paceline.model.resource_tree import primitives_in
from paceline.model.status import ClusterStatus

Bases = Mapping[str, frozenset[str]]
"""The physical disks that a node has below a resource's id, or below a fence device's path."""
_REPLICATING = ("drbd", "postgresql")


class Gap(Enum):
    """Why fencing does not protect the data from a node."""

    DISABLED = auto()
    MISSES = auto()
    """A level can succeed while the node goes on writing."""
    PAUSABLE = auto()
    """No device reaches it while it is a paused virtual machine."""
    NO_DEVICE = auto()

    @property
    def allows_two_writers(self) -> bool:
        """Whether a failover goes ahead. Otherwise it waits for the administrator."""
        return self in (Gap.DISABLED, Gap.MISSES)


class Data(NamedTuple):
    """The data of a service: its shared disks, and the resources that replicate the rest."""

    shared: Exposure
    replicated: tuple[str, ...]

    @property
    def exists(self) -> bool:
        """Whether there is anything to protect."""
        return bool(self.shared.disks or self.replicated)

    @property
    def text(self) -> str:
        """The data in a sentence."""
        copies = (f"the data of {each}" for each in self.replicated[:1])
        return ", ".join(filter(None, (self.shared.text, *copies)))


class Uncovered(NamedTuple):
    """The gap of one node. With `MISSES`, the level, and the shared disks that it leaves open."""

    gap: Gap
    level: tuple[FenceDevice, ...] = ()
    disks: tuple[SharedDisk, ...] = ()


def find_data(configuration: Configuration, resources: Collection[str]) -> Data:
    """Return the data of these primitives."""
    own = (each for each in primitives_in(configuration.resources) if each.id in resources)
    replicated = tuple(str(each.id) for each in own if _is_replicated(each))
    return Data(exposure_with(configuration, resources), replicated)


def find_uncovered(
    configuration: Configuration, status: ClusterStatus, data: Data, node: NodeName, bases: Bases
) -> Uncovered | None:
    """Return the gap of a node while fencing is enabled. Disks without `bases` go by name."""
    attributes = attributes_of(configuration, status, node)
    others = (each.name for each in configuration.nodes if each.name != node)
    ways = (levels_for(configuration, node, attributes, executor=each) for each in others)
    levels = tuple(level for each in ways for level in each)
    if data.shared.disks and node in status.pausable:
        # The cluster itself then uses no other level.
        levels = data.shared.reaching_levels(levels)
        if not levels:
            return Uncovered(Gap.PAUSABLE)
    acting = [level for level in levels if not all(each.only_observes for each in level)]
    for level in acting:
        disks = tuple(_left_open(data.shared, level, bases))
        if disks or (data.replicated and not any(map(_resets, level))):
            return Uncovered(Gap.MISSES, level, disks)
    return None if acting or status.has_watchdog_fencing else Uncovered(Gap.NO_DEVICE)


def _is_replicated(primitive: Primitive) -> bool:
    devices = (value for each in primitive.parameters for k, value in each.pairs if k == "device")
    is_replicating = primitive.agent.agent_type in _REPLICATING
    is_on_drbd = any(each.startswith("/dev/drbd") for each in devices)
    return primitive.agent.agent_class == "ocf" and (is_replicating or is_on_drbd)


def _stops_all_disks(device: FenceDevice) -> bool:
    return not (device.only_observes or device.agent_type in RESERVATION_AGENTS)


def _resets(device: FenceDevice) -> bool:
    return _stops_all_disks(device) and not device.is_unfencing


def _left_open(
    shared: Exposure, level: Sequence[FenceDevice], bases: Bases
) -> Iterator[SharedDisk]:
    if any(map(_stops_all_disks, level)):
        return
    listed = [path for each in level for path in listed_disks(each)]
    reserved = {base for path in listed for base in bases.get(path, ())}
    by_name = shared.uncovered(level)
    for disk in shared.disks:
        own = bases.get(disk.resource) if listed else None
        if (not own <= reserved) if own else disk in by_name:
            yield disk
