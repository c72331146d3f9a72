"""The nodes that an administrator has confirmed to be off, and their fence devices."""

from collections.abc import Set

from paceline.cib.fencing.devices import read_devices
from paceline.model.configuration import Configuration
from paceline.model.status import ClusterStatus


def find_confirmed_off(status: ClusterStatus) -> frozenset[str]:
    """Return the nodes that have not been seen since they were confirmed to be off."""
    last = {each.target: each for each in status.fencing if each.state == "done"}
    fenced = (each.name for each in status.nodes if each.is_fenced and not each.is_member)
    return frozenset(name for name in fenced if name in last and last[name].is_confirmation)


def devices_only_for(configuration: Configuration, nodes: Set[str]) -> frozenset[str]:
    """Return the fence devices that fence no other node. A BMC is off together with its node."""
    every = read_devices(configuration) if nodes else ()
    return frozenset(each.id for each in every if each.hosts and nodes >= set(each.hosts))
