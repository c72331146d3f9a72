"""The networks on which clients reach the cluster, and whether a node is connected to them."""

from collections.abc import Mapping
from enum import StrEnum

from msgspec import Struct

from paceline.model.health.node_report import interface_of

ADDRESS_PARAMETERS = {"IPaddr2": "ip", "IPaddr": "ip", "IPv6addr": "ipv6addr"}


class VirtualAddress(Struct, frozen=True, gc=False, kw_only=True):
    """A virtual IP. `interface` is the one that it is configured for, if any."""

    ip: str
    interface: str = ""


class Connection(StrEnum):
    """The result of a node's test of carrier and gateway."""

    CONNECTED = "is connected"
    """It has a carrier, and hears the gateway if there is one."""
    NO_CARRIER = "has no carrier"
    NO_GATEWAY = "does not hear the gateway"

    @property
    def is_lost(self) -> bool:
        """Whether the node has failed the test."""
        return self is not Connection.CONNECTED


def find_virtual_address(agent_type: str, parameters: Mapping[str, str]) -> VirtualAddress | None:
    """Return the address that a resource adds; None if it is another kind of resource."""
    ip = parameters.get(ADDRESS_PARAMETERS.get(agent_type, ""))
    return VirtualAddress(ip=ip, interface=interface_of(parameters.get("nic", ""))) if ip else None
