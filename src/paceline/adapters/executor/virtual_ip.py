"""Help IPaddr2 with interfaces that are disabled or missing.

Without `nic` and `cidr_netmask` the agent takes both from the routing table. A disabled interface
has no route, and neither has one that lost its own address. The agent then reports the virtual IP
as stopped and leaves it, and two nodes have it once the interface works again. So a stop or a
probe is told where the address is.
"""

import ctypes
import os
import socket
from collections.abc import Mapping
from ipaddress import IPv4Address, IPv6Address, ip_address

from msgspec.structs import replace

from paceline.adapters.executor.results import GENERIC_ERROR, Answer
from paceline.adapters.interfaces import Interface, read_interfaces
from paceline.model.health.node_report import interface_of
from paceline.model.operation import Operation
from paceline.model.plan import Agent, PlannedAction
from paceline.model.status import OperationOutcome
from paceline.model.values.booleans import is_true

STOP_RUNS_MAX = 4
"""A repeated stop can miss its address again. One that still remains is on another interface."""
_NOT_CONFIGURED = 6
_ANY_PORT = 9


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


def may_miss_address(action: PlannedAction, agent: Agent) -> bool:
    """Say whether this is a stop or a probe in which IPaddr2 would depend on a route."""
    if (agent.provider, agent.agent_type) != ("heartbeat", "IPaddr2"):
        return False
    given = {name for name, value in action.parameters if value}
    return (
        action.task in ("stop", "monitor")
        and not action.interval_ms
        and not {"nic", "cidr_netmask"} <= given
        and "network_namespace" not in given
    )


def with_address_located(operation: Operation) -> Operation:
    """Return the operation with its address's interface, if the kernel has one. It may block."""
    try:
        found = locate(operation.action, read_interfaces(ctypes.CDLL(None)))
    except (OSError, ValueError):  # The agent must still run, and reports an invalid address.
        return operation
    parameters = dict(operation.action.parameters) | found
    action = replace(operation.action, parameters=tuple(parameters.items()))
    return replace(operation, action=action)


def locate(action: PlannedAction, interfaces: Mapping[str, Interface]) -> dict[str, str]:
    """Return `nic` and `cidr_netmask` if exactly one interface has the address. Given ones stay.

    Interfaces without ARP count only if they are named: the servers behind a load balancer keep
    its address on one. Raises ValueError for an invalid address.
    """
    given = dict(action.parameters)
    wanted = ip_address(given.get("ip", ""))
    if is_true(given.get("unique_clone_address", "")):
        wanted += int(dict(action.meta).get("clone", "0"))
    nic = interface_of(given.get("nic", ""))
    netmask = given.get("cidr_netmask") or given.get("netmask")
    places = [
        (name, int.from_bytes(mask).bit_count())
        for name, each in interfaces.items()
        if (name == nic if nic else each.has_arp)
        for address, mask in each.addresses
        if address == wanted.packed
    ]
    if len(places) != 1:
        return {}
    name, length = places[0]
    return {"nic": given.get("nic") or name, "cidr_netmask": netmask or str(length)}
