"""Help IPaddr2 with interfaces that are disabled or missing.

Without `nic` and `cidr_netmask` the agent takes both from the routing table. A disabled interface
has no route, and neither has one that lost its own address. The agent then reports the virtual IP
as stopped and leaves it, and two nodes have it once the interface works again. So a stop or a
probe is told where the address is.
"""

import os
import socket
from collections.abc import Iterable, Mapping
from ipaddress import IPv4Address, IPv6Address, ip_address
from typing import NamedTuple

from msgspec.structs import replace

from paceline.adapters.executor.results import GENERIC_ERROR, Answer
from paceline.adapters.interfaces import Interface
from paceline.model.client_network import ADDRESS_PARAMETERS
from paceline.model.health.node_report import interface_of
from paceline.model.plan import PlannedAction
from paceline.model.status import OperationOutcome
from paceline.model.values.booleans import is_true

STOP_RUNS_MAX = 4
"""A repeated stop can miss its address again, and each run removes only one copy."""
_NOT_CONFIGURED = 6
_ANY_PORT = 9


class Place(NamedTuple):
    """An interface that has an address, and the address's prefix length there."""

    nic: str
    length: int


def _local_parameters(action: PlannedAction) -> dict[str, str]:
    """Return the parameters of a virtual IP in this network namespace; none for anything else."""
    agent = action.agent
    if not agent or agent.provider != "heartbeat" or agent.agent_type not in ("IPaddr", "IPaddr2"):
        return {}
    given = dict(action.parameters)
    return {} if given.get("network_namespace") else given


def find_address(monitor: PlannedAction) -> IPv4Address | IPv6Address | None:
    """Return the virtual IP that a monitor expects on this node, unless it is cloned."""
    text = _local_parameters(monitor).get("ip")
    if not text or monitor.target_rc or "clone" in dict(monitor.meta):
        return None
    try:
        return ip_address(text)
    except ValueError:
        return None


def find_idle_place(monitor: PlannedAction) -> tuple[str, str] | None:
    """Return the interface and prefix length, if the monitor does nothing but look for them.

    Without either of them it also depends on a route, and with `arp_count_refresh` it sends ARP.
    """
    given = _local_parameters(monitor)
    nic, length = interface_of(given.get("nic", "")), given.get("cidr_netmask", "")
    is_silent = given.get("arp_count_refresh", "") in ("", "0")
    return (nic, length) if nic and length and is_silent else None


def find_missing_interface(action: PlannedAction) -> str:
    """Return the `nic` of a virtual IP if this node has no such interface; otherwise ""."""
    nic = interface_of(_local_parameters(action).get("nic", ""))
    return nic if nic and not os.path.exists(f"/proc/sys/net/ipv4/conf/{nic}") else ""


def as_local_failure(answer: Answer, action: PlannedAction, missing_before: str) -> Answer:
    """Blame a missing interface on this node. "Not configured" bans an address on all nodes."""
    if answer.rc == _NOT_CONFIGURED and (nic := missing_before or find_missing_interface(action)):
        reason = f"network interface {nic} does not exist on this node"
        return replace(answer, rc=GENERIC_ERROR, exit_reason=reason)
    return answer


def is_stop_in_doubt(answer: Answer, action: PlannedAction) -> bool:
    """Say whether the kernel contradicts the result of a stop, which is then worth repeating.

    Addresses that stop together disturb each other. The agent can miss its own in a long list that
    changes while it is read. And the first address of a subnet may take the others with it.
    """
    if action.task != "stop" or answer.outcome is not OperationOutcome.DONE:
        return False
    address = find_address(action)
    return address is not None and _is_local(address) == (answer.rc == 0)


def _is_local(address: IPv4Address | IPv6Address) -> bool:
    """Ask for a route from the address to itself. That sends nothing, and reads no list."""
    family, text = socket.AF_INET if address.version == 4 else socket.AF_INET6, str(address)
    try:
        with socket.socket(family, socket.SOCK_DGRAM) as link:
            if address.version == 4:  # For IPv6 the kernel chooses that source if it can.
                link.bind((text, 0))
            link.connect((text, _ANY_PORT))
            return ip_address(link.getsockname()[0]) == address
    except OSError:
        return False


def as_failed_stop(answer: Answer, action: PlannedAction, left: Place) -> Answer:
    """Return the result of a stop that its agent has reported as done, and that left a copy."""
    address = address_of(action.parameters, action.meta)
    reason = f"{address}/{left.length} is still on the network interface {left.nic} after the stop"
    return replace(answer, rc=GENERIC_ERROR, exit_reason=reason)


def is_virtual_ip(action: PlannedAction) -> bool:
    """Say whether the action's agent keeps a valid address in this network namespace."""
    agent = action.agent
    if not agent or agent.provider != "heartbeat" or agent.agent_type not in ADDRESS_PARAMETERS:
        return False
    is_here = not dict(action.parameters).get("network_namespace")
    return is_here and address_of(action.parameters, action.meta) is not None


def is_shared_by_instances(action: PlannedAction) -> bool:
    """Say whether this is an instance of a clone whose address stays until the last one stops."""
    is_own = is_true(dict(action.parameters).get("unique_clone_address", ""))
    return not is_own and dict(action.meta).get("clone_max", "1") != "1"


def may_miss_address(action: PlannedAction) -> bool:
    """Say whether IPaddr2 would depend on a route to find its address."""
    given = {name for name, value in action.parameters if value}
    return not {"nic", "cidr_netmask"} <= given


def address_of(
    parameters: Iterable[tuple[str, str]], meta: Iterable[tuple[str, str]]
) -> IPv4Address | IPv6Address | None:
    """Return the address of a virtual IP, or None if it is invalid. The agent reports that."""
    given = dict(parameters)
    try:
        address = ip_address(given.get("ip") or given.get("ipv6addr", ""))
        is_numbered = is_true(given.get("unique_clone_address", ""))
        return address + int(dict(meta).get("clone", "0")) if is_numbered else address
    except ValueError:
        return None


def places_of(action: PlannedAction, interfaces: Mapping[str, Interface]) -> list[Place]:
    """Return all places that have the action's address."""
    wanted = address_of(action.parameters, action.meta)
    packed = wanted.packed if wanted else b""
    return sorted(
        Place(name, int.from_bytes(mask).bit_count())
        for name, each in interfaces.items()
        for address, mask in each.addresses
        if address == packed
    )


def find_configured(action: PlannedAction, interfaces: Mapping[str, Interface]) -> Place | None:
    """Return the place of the address, if exactly one fits its `nic` and its netmask."""
    netmask = _netmask_of(action)
    places = [
        each
        for each in _places_on_nic(action, interfaces)
        if netmask in ("", str(each.length), _dotted(each.length))
    ]
    return places[0] if len(places) == 1 else None


def locate(action: PlannedAction, interfaces: Mapping[str, Interface]) -> dict[str, str]:
    """Return `nic` and `cidr_netmask` if exactly one interface has the address. Given ones stay."""
    places = _places_on_nic(action, interfaces)
    if len(places) != 1:
        return {}
    nic = dict(action.parameters).get("nic") or places[0].nic
    return {"nic": nic, "cidr_netmask": _netmask_of(action) or str(places[0].length)}


def _places_on_nic(action: PlannedAction, interfaces: Mapping[str, Interface]) -> list[Place]:
    """Return the places on the action's `nic`, or on any interface if it names none.

    Interfaces without ARP count only if they are named: the servers behind a load balancer keep
    its address on one.
    """
    nic = interface_of(dict(action.parameters).get("nic", ""))
    places = places_of(action, interfaces)
    return [x for x in places if (x.nic == nic if nic else interfaces[x.nic].has_arp)]


def _netmask_of(action: PlannedAction) -> str:
    given = dict(action.parameters)
    return given.get("cidr_netmask") or given.get("netmask", "")


def _dotted(length: int) -> str:
    return str(IPv4Address(2**32 - 2 ** (32 - length))) if length <= 32 else ""
