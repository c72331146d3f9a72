"""Which addresses links get where the user named none: a new cluster's, and a new node's. Pure.

Link 0 has the addresses that the nodes' names lead to. If there is exactly one other network in
which every node has exactly one address, all different, it becomes link 1. Anything less clear is
left to the user, because a link over a wrong network is worse than none.
"""

from collections.abc import Mapping, Sequence
from ipaddress import (
    IPv4Interface,
    IPv4Network,
    IPv6Interface,
    IPv6Network,
    ip_address,
    ip_interface,
)

from paceline.model.corosync.corosync_conf import ConfNode
from paceline.model.findings import Findings
from paceline.ports.node_calls import Interface, NodeFacts

Network = IPv4Network | IPv6Network
Address = IPv4Interface | IPv6Interface


def find_second_link(
    interfaces: Mapping[str, Sequence[Interface]], first: Mapping[str, str]
) -> dict[str, str] | None:
    """Return the second link's address of each node; None where no network is the obvious one.

    `first` is each node's address on link 0.
    """
    candidates = []
    found = {name: _addresses(interfaces[name]) for name in first}
    networks = sorted({str(a.network) for addresses in found.values() for a in addresses})
    for text in networks:
        addresses = {
            name: [str(a.ip) for a in found[name] if str(a.network) == text] for name in first
        }
        if any(len(own) != 1 or own[0] == first[name] for name, own in addresses.items()):
            continue
        chosen = {name: own[0] for name, own in addresses.items()}
        if len(set(chosen.values())) == len(first):
            candidates.append(chosen)
    return candidates[0] if len(candidates) == 1 else None


def _addresses(interfaces: Sequence[Interface]) -> tuple[Address, ...]:
    """Return the addresses of interfaces that are up, in networks that hold more than one host."""
    return tuple(
        address
        for interface in interfaces
        if interface.is_up
        for address in map(ip_interface, interface.addresses)
        if address.network.num_addresses > 1
    )


def find_addresses_like(
    findings: Findings,
    nodes: Sequence[ConfNode],
    present: dict[str, NodeFacts],
    name: str,
    facts: NodeFacts,
) -> list[str]:
    """Return the new node's address in each link's network, where it has exactly one there."""
    chosen = []
    own = [
        ip_interface(address)
        for interface in facts.interfaces
        if interface.is_up
        for address in interface.addresses
    ]
    for link, address in enumerate(nodes[0].addresses):
        network = _network_of(address, present)
        fitting = [str(found.ip) for found in own if str(found.network) == network]
        if len(fitting) != 1:
            findings.error(
                "no-address",
                f"'{name}' has no address, or more than one, in the network of link {link} "
                f"({network or address}); specify its addresses:  {name} addr=A addr=B",
            )
            return []
        chosen += fitting
    return chosen


def _network_of(address: str, present: dict[str, NodeFacts]) -> str:
    """Return the network in which a member has this address (or this name), or ""."""
    for facts in present.values():
        names = dict(facts.resolved)
        wanted = {address, *names.get(address, ())}
        for interface in facts.interfaces:
            for text in interface.addresses:
                found = ip_interface(text)
                if str(ip_address(found.ip)) in wanted:
                    return str(found.network)
    return ""
