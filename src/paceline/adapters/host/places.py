"""Find where this machine is connected to a network, and ask hosts there by ARP or NDP.

Unlike ping, every host must answer that.
"""

import time
from collections.abc import Iterable, Iterator, Sequence, Set
from contextlib import closing
from dataclasses import dataclass
from ipaddress import IPv4Address, ip_network

from paceline.adapters.host import network_tables as tables
from paceline.adapters.host.network_tables import Address, Device, LocalAddress, Network
from paceline.adapters.host.solicitation import Solicitor

WAITS_S = (0.3, 0.4, 0.5)
"""How long an answer is awaited after each request."""
KNOWN_MAX = 4
"""How many gateways, and how many other hosts, are asked."""
NO_SENDER = IPv4Address(0)
"""It makes a request an ARP probe (RFC 5227), from which no host learns anything."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Place:
    """Where this machine is connected to the network of an address."""

    device: Device
    network: Network
    local: frozenset[Address]
    senders: tuple[LocalAddress, ...]

    def sender_for(self, target: Address) -> Address:
        """Some routers ignore an ARP request that comes from another network."""
        best = min(
            self.senders,
            key=lambda x: x.is_global if target.version == 6 else target not in x.network,
            default=None,
        )
        return best.address if best else NO_SENDER


def find_place(address: Address, virtual: Set[Address], *, index: int = 0) -> Place | None:
    """Return where this machine is connected to an address's network. Raises OSError.

    `index` names the interface, which then needs no address of its own in that network.
    """
    local = tables.read_addresses(address.version)
    near = [x for x in local if address in x.network and x.network.num_addresses > 1]
    if index:
        alone = LocalAddress(
            address=address,
            network=ip_network(address),
            device=index,
            is_global=True,
            is_preferred=False,
        )
        near = [each for each in near if each.device == index] or [alone]
    devices = {index: tables.read_device(index) for index in {x.device for x in near}}
    holding = {each.device for each in local if each.address == address}
    best = max(
        (each for each in near if devices[each.device].has_arp),
        key=lambda x: (x.device in holding, devices[x.device].has_carrier, x.network.prefixlen),
        default=None,
    )
    if best is None:
        return None
    # A request in the name of a virtual IP that has just moved would draw its clients back.
    senders = tuple(
        each
        for each in local
        if each.device == best.device and each.is_preferred and each.network.num_addresses > 1
        if each.address not in virtual
    )
    if address.version == 6 and not senders:
        return None
    return Place(
        device=devices[best.device],
        network=best.network,
        local=frozenset(each.address for each in local),
        senders=senders,
    )


def group_by_place(
    addresses: Iterable[Address], virtual: Set[Address], *, index: int = 0
) -> list[tuple[Place | None, list[Address]]]:
    """Do `find_place` for many addresses, in a time that grows only with their number."""
    wanted = list(addresses)
    local = [x for version in {x.version for x in wanted} for x in tables.read_addresses(version)]
    networks = {each.network for each in local if each.network.num_addresses > 1}
    holding: dict[Address, set[int]] = {}
    for each in local:
        holding.setdefault(each.address, set()).add(each.device)
    alike: dict[object, list[Address]] = {}
    for address in wanted:
        near = frozenset(each for each in networks if address in each)
        key = address.version, near, frozenset(holding.get(address, ()))
        alike.setdefault(key, []).append(address)
    return [(find_place(each[0], virtual, index=index), each) for each in alike.values()]


def find_gateways(place: Place, virtual: Set[Address]) -> dict[Address, bool]:
    """Return the default gateways in a place's network, with True, or else its other gateways."""
    routes = [
        each
        for each in tables.read_gateways(place.network.version)
        if each.device == place.device.index or each.address in place.network
        if each.address not in place.local and each.address not in virtual
    ]
    defaults = [each for each in routes if each.is_default]
    found = list(dict.fromkeys(each.address for each in defaults or routes))
    return dict.fromkeys(found[:KNOWN_MAX], bool(defaults))


def find_answers(place: Place, targets: Sequence[Address]) -> dict[Address, bytes]:
    """Return the hardware addresses of the first targets that answer. Raises OSError."""
    with closing(Solicitor(place.device, place.network.version)) as link:
        for wait_s in WAITS_S:
            for answers in ask_hosts(link, place, targets, wait_s):
                if found := {each: answers[each] for each in targets if each in answers}:
                    return found
    return {}


def find_all_answers(place: Place, targets: Sequence[Address]) -> dict[Address, bytes]:
    """Return the hardware address of each target that answers. Raises OSError."""
    found: dict[Address, bytes] = {}
    silent = dict.fromkeys(targets)
    with closing(Solicitor(place.device, place.network.version)) as link:
        for wait_s in WAITS_S:
            for answers in ask_hosts(link, place, list(silent), wait_s):
                for target in silent.keys() & answers.keys():
                    found[target] = answers[target]
                    del silent[target]
                if not silent:
                    return found
    return found


def ask_hosts(
    link: Solicitor, place: Place, targets: Sequence[Address], wait_s: float
) -> Iterator[dict[Address, bytes]]:
    """Ask each target once, and yield answers as they come, until the time is over."""
    for target in targets:
        link.ask(target, place.sender_for(target))
    end_s = time.monotonic() + wait_s
    yield link.receive(0)
    while wait_s > 0:
        wait_s = end_s - time.monotonic()
        yield link.receive(wait_s)
