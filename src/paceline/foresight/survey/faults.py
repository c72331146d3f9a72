"""What can break in a cluster."""

from collections.abc import Iterator, Mapping, Sequence
from enum import StrEnum

from msgspec import Struct

from paceline.cib.fencing.devices import levels_for, read_devices
from paceline.cib.fencing.shared_power import needs_power_of_target
from paceline.foresight.survey.steady import Steady
from paceline.model.identifiers import NodeName
from paceline.model.values.node_name import find_name

RACK_ATTRIBUTES = ("rack", "room", "site", "zone", "datacenter")
"""Node attributes that are taken to say what fails together, where none is named."""
ADDRESS_PARAMETERS = ("ip", "ipaddr")


class FaultKind(StrEnum):
    """The kinds of faults."""

    CRASH = "node-crashes"
    POWER = "node-loses-power"
    CUT = "node-cut-off"
    RETURN = "node-returns"
    RACK = "rack-loses-power"
    RACK_CUT = "rack-cut-off"
    LINK = "link-fails"
    QUORUM_DEVICE = "quorum-device-lost"
    SERVICE = "service-breaks"
    """It dies, and does not start on that node again."""
    STOP = "stop-fails"
    DEVICE = "fence-device-fails"


DEATHS = (FaultKind.CRASH, FaultKind.POWER, FaultKind.RACK, FaultKind.RETURN)
CUTS = (FaultKind.CUT, FaultKind.RACK_CUT)
HIDDEN = (FaultKind.STOP, FaultKind.DEVICE)
"""What shows only when the thing is needed."""
_TEXTS = {
    FaultKind.CRASH: "{0} crashes",
    FaultKind.POWER: "{0} loses power",
    FaultKind.CUT: "{0} loses its network",
    FaultKind.RETURN: "{0} rejoins after a crash",
    FaultKind.RACK: "{0} ({1}) loses power",
    FaultKind.RACK_CUT: "{0} ({1}) loses its network",
    FaultKind.LINK: "link {0} fails",
    FaultKind.QUORUM_DEVICE: "the quorum device is lost",
    FaultKind.SERVICE: "{0} fails on {1}",
    FaultKind.STOP: "{0} fails to stop",
    FaultKind.DEVICE: "fence device {0} fails",
}


class Fault(Struct, frozen=True, kw_only=True):
    """One fault: of what, on which `nodes`, and which fence `devices` go with it."""

    kind: FaultKind
    subject: str = ""
    nodes: tuple[str, ...] = ()
    devices: tuple[str, ...] = ()

    @property
    def text(self) -> str:
        """The fault as a clause."""
        return _TEXTS[self.kind].format(self.subject, ", ".join(self.nodes))


Faults = tuple[Fault, ...]
"""What happens at the same time."""


def subjects(faults: Faults, kind: FaultKind) -> tuple[str, ...]:
    """Return what has a fault of a kind."""
    return tuple(each.subject for each in faults if each.kind is kind)


def dead_nodes(faults: Faults) -> tuple[str, ...]:
    """Return the nodes on which nothing runs any more."""
    return tuple(name for each in faults if each.kind in DEATHS for name in each.nodes)


def can_meet(first: Fault, second: Fault) -> bool:
    """Say whether two are a double fault: nothing more happens on a node that is dead."""
    return not any(
        one.kind is FaultKind.RETURN
        or (one.kind in DEATHS and other.nodes and set(other.nodes) <= set(one.nodes))
        for one, other in ((first, second), (second, first))
    )


def find_racks(steady: Steady, attributes: Sequence[str]) -> dict[str, tuple[str, ...]]:
    """Return nodes by `ATTRIBUTE=VALUE`. What holds all members is no part of the cluster."""
    racks: dict[str, list[str]] = {}
    for attribute in attributes:
        for name in (*steady.online, *steady.remotes):
            if (value := steady.attributes[name].get(attribute)) is not None:
                racks.setdefault(f"{attribute}={value}", []).append(name)
    return {rack: tuple(at) for rack, at in racks.items() if not set(steady.online) <= set(at)}


def all_faults(steady: Steady, racks: Mapping[str, tuple[str, ...]]) -> Faults:
    """Return every single fault."""
    running = [copy for copy in steady.copies if not copy.is_promoted]
    devices = read_devices(steady.snapshot.configuration)
    return (
        *_of_machines(steady, racks),
        *(Fault(kind=FaultKind.LINK, subject=str(link)) for link in steady.ring.links),
        *([Fault(kind=FaultKind.QUORUM_DEVICE)] if steady.ring.device_votes else []),
        *(Fault(kind=FaultKind.SERVICE, subject=c.resource, nodes=(c.node,)) for c in running),
        *dict.fromkeys(Fault(kind=FaultKind.STOP, subject=copy.resource) for copy in running),
        *(Fault(kind=FaultKind.DEVICE, subject=each.id, devices=(each.id,)) for each in devices),
    )


def _of_machines(steady: Steady, racks: Mapping[str, tuple[str, ...]]) -> Iterator[Fault]:
    powered: dict[str, tuple[str, ...]] = {}
    for name in (*steady.online, *steady.remotes):
        inside, boards = _served_by(steady, name), _boards_of(steady, name)
        powered[name] = (*inside, *boards)
        yield Fault(kind=FaultKind.CRASH, subject=name, nodes=(name,), devices=inside)
        if boards:  # without one it is the same as a crash
            yield Fault(kind=FaultKind.POWER, subject=name, nodes=(name,), devices=powered[name])
        if name in steady.online and len(steady.online) > 1:
            yield Fault(kind=FaultKind.CUT, subject=name, nodes=(name,))
            yield Fault(kind=FaultKind.RETURN, subject=name, nodes=(name,), devices=inside)
    for rack, names in racks.items():
        devices = tuple(device for name in names for device in powered[name])
        yield Fault(kind=FaultKind.RACK, subject=rack, nodes=names, devices=devices)
        yield Fault(kind=FaultKind.RACK_CUT, subject=rack, nodes=names)


def _served_by(steady: Steady, node: str) -> tuple[str, ...]:
    """Return the fence devices whose address is that of the node itself."""
    own = [node, *(address for address, owner in steady.ring.owners.items() if owner == node)]
    return tuple(
        device.id
        for device in read_devices(steady.snapshot.configuration)
        if any(key in ADDRESS_PARAMETERS and find_name(at, own) for key, at in device.parameters)
    )


def _boards_of(steady: Steady, node: str) -> tuple[str, ...]:
    """Return the fence devices of a node that need its power."""
    attributes = tuple(steady.attributes[node].items())
    levels = levels_for(steady.snapshot.configuration, NodeName(node), attributes)
    return tuple(each.id for level in levels for each in level if needs_power_of_target(each))
