"""Choose the addresses of links where the user named none, for a new cluster or a new node. Pure.

Link 0 has the addresses that the nodes' names lead to. A second link helps only on another cable,
so interfaces count, and not prefixes. If exactly one other interface of each node leads to all
nodes, it gets link 1. Anything less clear is left to the user, because a link over a wrong network
is worse than none.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from ipaddress import IPv4Network, IPv6Network, ip_address, ip_interface

from paceline.model.corosync.corosync_conf import ConfNode
from paceline.model.findings import Findings
from paceline.model.values.node_name import is_address
from paceline.ports.node_calls import Interface, NodeFacts

Network = IPv4Network | IPv6Network
_EXCLUDED_VERSION = {"ipv4": 6, "ipv6": 4}
"""By Corosync's `ip_version`. Its other values allow both."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Endpoint:
    """A node's end of a link."""

    interface: str
    network: Network
    address: str


def find_second_link(
    interfaces: Mapping[str, Sequence[Interface]], first: Mapping[str, str], ip_version: str = ""
) -> dict[str, str] | None:
    """Return each node's address on the second link; None unless there is just one choice."""
    choices = possible_links(interfaces, first, ip_version)
    return choices[0] if len(choices) == 1 else None


def possible_links(
    interfaces: Mapping[str, Sequence[Interface]], first: Mapping[str, str], ip_version: str = ""
) -> list[dict[str, str]]:
    """Return the nodes' addresses for each link that could use other interfaces than `first`.

    `first` is each node's address on link 0. Networks on the same interfaces are one choice: IPv4
    goes before IPv6, and then the lowest prefix.
    """
    if not all(map(is_address, first.values())):
        return []  # A name does not tell which interface is taken.
    free = {name: _free_endpoints(interfaces.get(name, ()), first[name]) for name in first}
    shared = [n for n in next(iter(free.values())) if all(n in own for own in free.values())]
    choices: dict[tuple[str, ...], dict[str, str]] = {}
    for network in sorted(shared, key=lambda each: (each.version, each)):
        addresses = {name: own[network].address for name, own in free.items()}
        is_distinct = len(set(addresses.values())) == len(first)
        if is_distinct and network.version != _EXCLUDED_VERSION.get(ip_version):
            choices.setdefault(tuple(own[network].interface for own in free.values()), addresses)
    return list(choices.values())


def find_endpoint(interfaces: Sequence[Interface], address: str) -> Endpoint | None:
    """Return where a node has this address; None also for a name."""
    for interface in interfaces if is_address(address) else ():
        for own in map(ip_interface, interface.addresses):
            if own.ip == ip_address(address):
                return Endpoint(interface=interface.name, network=own.network, address=str(own.ip))
    return None


def _free_endpoints(interfaces: Sequence[Interface], used: str) -> dict[Network, Endpoint]:
    """Return the endpoints that share neither interface nor network with the address in use."""
    taken = find_endpoint(interfaces, used)
    return {
        network: each
        for network, each in _endpoints(interfaces).items()
        if taken is None or (each.interface != taken.interface and network != taken.network)
    }


def _endpoints(interfaces: Sequence[Interface]) -> dict[Network, Endpoint]:
    """Return a node's endpoint in each network in which its own address is clear.

    A static address goes before an automatic one. Of two alike, one may be a virtual IP.
    """
    static: dict[Network, list[Endpoint]] = {}
    automatic: dict[Network, list[Endpoint]] = {}
    for interface in (each for each in interfaces if each.is_up):
        for text in interface.addresses:
            own = ip_interface(text)
            if own.network.num_addresses > 1 and text not in interface.temporary:
                kind = automatic if text in interface.automatic else static
                kind.setdefault(own.network, []).append(
                    Endpoint(interface=interface.name, network=own.network, address=str(own.ip))
                )
    return {network: own[0] for network, own in (automatic | static).items() if len(own) == 1}


def find_addresses_like(
    findings: Findings,
    nodes: Sequence[ConfNode],
    present: dict[str, NodeFacts],
    name: str,
    facts: NodeFacts,
) -> list[str]:
    """Return the new node's address in each link's network, or report where it is not clear."""
    chosen = []
    own = _endpoints(facts.interfaces)
    for link, address in enumerate(nodes[0].addresses):
        network = _find_network(address, present)
        if network is None or network not in own:
            findings.error(
                "no-address",
                f"'{name}' has no address, or more than one, in the network of link {link} "
                f"({network or address}); specify its addresses:  {name} addr=A addr=B",
            )
            return []
        chosen.append(own[network].address)
    return chosen


def _find_network(address: str, present: dict[str, NodeFacts]) -> Network | None:
    """Return the network in which a member has this address or name."""
    for facts in present.values():
        # If a name has addresses of both families, IPv4 goes first.
        resolved = sorted(dict(facts.resolved).get(address, ()), key=lambda each: ":" in each)
        for each in (address, *resolved):
            if found := find_endpoint(facts.interfaces, each):
                return found.network
    return None
