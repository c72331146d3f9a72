"""The virtual IPs of a service: whether the nodes can have them, and on which interface."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import lru_cache
from ipaddress import ip_interface

from paceline.commands.service.lookup import configured_primitives, parameter_of
from paceline.commands.service.recipe import Job
from paceline.ports.host_calls import HostInspected, InspectHost, Listener

NEIGHBORS_MAX = 32
"""How many addresses a node is asked about at once."""
_ADVICE = "Choose another address."
_parse_own = lru_cache(maxsize=1024)(ip_interface)
"""A node has an address for each service, and each service's examination reads them all."""


def with_interfaces(job: Job, addresses: Sequence[str]) -> Job:
    """Check these new addresses, and return the job with the interface of each.

    Without `nic` and `cidr_netmask`, the monitor of IPaddr2 fails on a disabled interface. That
    would stop the service even if no other node could take it.
    """
    hosts = job.inspect(InspectHost(with_network=True)) if addresses else {}
    found = {}
    for address in _keep_unanswered(job, _keep_possible(job, addresses, hosts)):
        places = {find_interface(address, host) for host in hosts.values()}
        if len({name for name, _ in places}) == 1:
            found[address] = min(places)
    return replace(job, interfaces=found)


def find_interface(address: str, host: HostInspected) -> tuple[str, int]:
    """Return the name and the prefix length of the interface in an address's network."""
    wanted = ip_interface(address).ip
    own = ((_parse_own(text).network, name) for text, name in host.interfaces.items())
    found = [(name, net.prefixlen) for net, name in own if wanted in net and net.num_addresses > 1]
    return max(found, key=lambda each: each[1], default=("", 0))


def find_own_address(job: Job, host: HostInspected) -> str:
    """Return a node's fixed address in the network of the service's virtual IP, or ""."""
    if not job.answers["address"]:
        return ""
    wanted = ip_interface(job.answers["address"]).ip
    agents = (x for x in configured_primitives(job) if x.agent.agent_type.startswith("IPaddr"))
    moving = {str(wanted), *(parameter_of(each, "ip").lower() for each in agents)}
    fixed = (_parse_own(each) for each in host.addresses if each.partition("/")[0] not in moving)
    return next((str(each.ip) for each in fixed if wanted in each.network), "")


def is_reached_at(socket: Listener, address: str) -> bool:
    """Say whether a socket takes connections to this address."""
    is_any = socket.address == "*" and socket.version in (0, 6 if ":" in address else 4)
    return is_any or socket.address == address


def _keep_possible(
    job: Job, texts: Sequence[str], hosts: Mapping[str, HostInspected]
) -> dict[str, str]:
    """Report the addresses that the cluster has or cannot have. Return the others, normalized."""
    agents = (x for x in configured_primitives(job) if x.agent.agent_type.startswith("IPaddr"))
    users = {parameter_of(x, "ip").lower(): x.id for x in reversed([*agents])} if texts else {}
    possible = {}
    for text in texts:
        address = str(ip_interface(text).ip)
        if address in users:
            message = f"{address} is already used by resource '{users[address]}'"
            job.error("address-in-use", message, _ADVICE)
            continue
        found = [x for node, host in hosts.items() if (x := find_network_problem(text, node, host))]
        for problem in dict.fromkeys(found):
            job.error("bad-address", problem, _ADVICE)
        if not found:
            possible[text] = address
    return possible


def _keep_unanswered(job: Job, addresses: Mapping[str, str]) -> list[str]:
    """Report the addresses that a host in the network has. Return the others, as given."""
    asked, node, answers = tuple(addresses.values()), job.nodes[0], dict[str, str]()
    for start in range(0, len(asked), NEIGHBORS_MAX):
        wanted = InspectHost(neighbors=asked[start : start + NEIGHBORS_MAX])
        answers |= job.hosts.inspect((node,), wanted)[node].neighbors
    for address, hardware in answers.items():
        message = f"{address} is already in use: {node} gets an answer from the host {hardware}"
        job.error("address-in-use", message, _ADVICE)
    return [text for text, address in addresses.items() if address not in answers]


def find_network_problem(text: str, node: str, host: HostInspected) -> str:
    """Return why a node that does not run the service could not take an address, or ""."""
    wanted, own = ip_interface(text), [_parse_own(each) for each in host.addresses]
    if any(each.ip == wanted.ip for each in own):
        return f"{wanted.ip} is already an address of {node}"
    networks = [each.network for each in own if wanted.ip in each.network]
    if not networks:
        known = ", ".join(dict.fromkeys(str(each.network) for each in own)) or "none"
        return f"{node} has no interface in the network of {wanted.ip} (its networks: {known})"
    network = networks[0]
    if wanted.network.prefixlen < network.prefixlen:
        return f"the network of {wanted.ip} is {network}, so use {wanted.ip}/{network.prefixlen}"
    if network.num_addresses > 2 and wanted.ip in (network[0], network[-1]):
        return f"{wanted.ip} is the network or broadcast address of {network}"
    return ""
