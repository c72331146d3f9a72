"""Know which of the kernel's copies of an address belong to a virtual IP, so that a stop ends them.

An agent looks only where its parameters point. After its link was renamed, or the address was moved
to a bridge, it reports a stop as done and leaves the address. But the node may also have the same
address for itself, or for another resource, and that copy must neither be removed nor fail a stop.
So the place of each running address is noted in /run.
"""

import ctypes
import socket
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import NamedTuple

import msgspec
from msgspec import Struct

from paceline.adapters.executor.virtual_ip import (
    Place,
    address_of,
    find_configured,
    locate,
    places_of,
)
from paceline.adapters.interfaces import Interface, read_interfaces
from paceline.adapters.storage.boot_files import BootFiles
from paceline.model.activation import Activation
from paceline.model.client_network import ADDRESS_PARAMETERS
from paceline.model.plan import PlannedAction


class Holding(Struct, frozen=True, kw_only=True):
    """Where an address was when its agent first reported it as running."""

    index: int
    """The kernel's number of the interface, which outlasts a renaming."""
    length: int
    is_only: bool
    """The node had no other copy then, so any later one is this address too."""


class Sighting(NamedTuple):
    """`parameters` lead the agent to the address. `own` is the copy that a stop has to remove."""

    parameters: dict[str, str]
    own: Place | None = None


class AddressPlaces:
    """The notes, one file for each. All methods but `is_noted` may block: use one thread."""

    def __init__(self, files: BootFiles) -> None:
        """Read what earlier daemons of this boot left in `files`. Raises OSError."""
        self._files = files
        self._holdings: dict[str, Holding] = {}
        for name in files.names():
            with suppress(msgspec.DecodeError):  # It is torn, and the next monitor writes it again.
                self._holdings[name] = msgspec.json.decode(files.read(name) or b"", type=Holding)

    def is_noted(self, action: PlannedAction) -> bool:
        """Say whether the address's place is known."""
        return _file_name(action) in self._holdings

    def note(self, action: PlannedAction) -> None:
        """Remember where an address is that its agent has just reported as running."""
        with suppress(OSError):  # The next monitor tries again.
            interfaces = read_interfaces(ctypes.CDLL(None))
            if place := find_configured(action, interfaces):
                index = socket.if_nametoindex(place.nic)
                is_only = places_of(action, interfaces) == [place]
                holding = Holding(index=index, length=place.length, is_only=is_only)
                self._holdings[_file_name(action)] = holding
                self._files.write(_file_name(action), msgspec.json.encode(holding))

    def forget(self, action: PlannedAction) -> None:
        """Forget an address that is gone."""
        if self._holdings.pop(_file_name(action), None):
            with suppress(OSError):
                self._files.remove(_file_name(action))

    def look(self, action: PlannedAction, started: Sequence[Activation]) -> Sighting:
        """Find an address for a stop or a probe. `started` is all that may run on this node."""
        try:
            interfaces = read_interfaces(ctypes.CDLL(None))
        except OSError:  # The agent must still run.
            return Sighting({})
        holding = self._holdings.get(_file_name(action))
        configured = find_configured(action, interfaces)
        if holding and not configured and (stray := _find(action, holding, interfaces, started)):
            # With the interface's new name, the label could be too long for the agent.
            moved = {"nic": stray.nic, "cidr_netmask": str(stray.length), "iflabel": ""}
            return Sighting(moved, stray)
        if action.agent and action.agent.agent_type == "IPaddr2":
            return Sighting(locate(action, interfaces), configured)
        # IPaddr ignores an address without an alias, such as the node's own.
        return Sighting({}, configured if holding else None)


def _find(
    action: PlannedAction,
    holding: Holding,
    interfaces: Mapping[str, Interface],
    started: Sequence[Activation],
) -> Place | None:
    """Return a copy that belongs to the resource, although its parameters point elsewhere."""
    places = places_of(action, interfaces)
    with suppress(OSError):  # The interface was deleted.
        if (noted := Place(socket.if_indextoname(holding.index), holding.length)) in places:
            return noted
    others = [each for each in places if holding.is_only and interfaces[each.nic].has_arp]
    return others[0] if others and not _is_shared(action, started) else None


def _is_shared(action: PlannedAction, started: Sequence[Activation]) -> bool:
    """Say whether another resource has the same address, as a router has in several VLANs."""
    wanted = address_of(action.parameters, action.meta)
    return any(
        address_of(each.parameters or (), ()) == wanted
        for each in started
        if each.resource != action.resource and each.agent.agent_type in ADDRESS_PARAMETERS
    )


def _file_name(action: PlannedAction) -> str:
    return f"{action.resource}@{address_of(action.parameters, action.meta)}".replace("/", "_")
