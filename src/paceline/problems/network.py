"""Broken Corosync links, and virtual IP addresses that clients cannot reach."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from ipaddress import ip_address, ip_network
from itertools import combinations
from shlex import join
from typing import NamedTuple

from paceline.display.problems import names_text
from paceline.display.status.view import find_resources, places, primitives
from paceline.foresight.design.members import members_of
from paceline.model.client_network import find_virtual_address
from paceline.model.corosync.corosync_conf import UDP_PORT, read_link_ports, read_nodes
from paceline.model.health.node_report import DeadInterface, Link, NodeReport
from paceline.model.health.problem import (
    CLUSTER,
    Impact,
    Problem,
    Remedy,
    ServiceState,
    Severity,
    node,
    problem_id,
    resource,
)
from paceline.model.identifiers import base_name
from paceline.model.service.decision import Condition, State, find_decision
from paceline.problems.known import Known
from paceline.problems.moves import is_managed, what_follows
from paceline.services.databases import read_databases
from paceline.services.failover.rule import find_failover_rules, why_check_cannot_move

_LOST = (Condition.NO_CARRIER, Condition.CUT_OFF)

Pair = frozenset[str]


class _Address(NamedTuple):
    """A virtual IP address, its service, and the nodes on which it is active."""

    resource: str
    ip: str
    nic: str
    service: str
    nodes: frozenset[str]

    def is_on(self, interface: str, networks: Sequence[str]) -> bool:
        if self.nic:
            return self.nic == interface
        with suppress(ValueError):
            return any(ip_address(self.ip) in ip_network(each) for each in networks)
        return False


def network_problems(known: Known) -> Iterator[Problem]:
    """Yield the problems of the networks, as the members report them."""
    yield from _unreachable_services(known)
    reports = {each.node: each for each in known.snapshot.status.reports}
    if not any(each.broken_links or each.dead_interfaces for each in reports.values()):
        return
    addresses = tuple(_addresses(known))
    for report in reports.values():
        for dead in report.dead_interfaces:
            if used := [each for each in addresses if each.is_on(dead.name, dead.networks)]:
                yield _interface_down(known, report.node, dead, used)
    for number in sorted({link.number for each in reports.values() for link in each.broken_links}):
        yield from _link_problems(known, number, reports, addresses)


def network_remedy(name: str) -> Remedy:
    """Return what to look at if a node is cut off from a service's network."""
    return Remedy(text=f"Check the interface, cable, switch port, VLAN and routes of {name}")


def _unreachable_services(known: Known) -> Iterator[Problem]:
    """No check may ask the address, and a dead path can keep its carrier."""
    decisions = known.snapshot.status.decisions
    for name in sorted({each.resource for each in decisions}):
        decision = find_decision(decisions, name)
        if decision is None or decision.state is State.MOVING or decision.condition not in _LOST:
            continue
        holder = decision.holder
        dead = (dead_interfaces_under(known, x.resource, (holder,)) for x in _addresses(known))
        if decision.condition is Condition.NO_CARRIER and any(dead):
            continue  # `interface-down` says more.
        tops = (top.id for top in known.view.resources if find_resources((top,), name))
        follows, moves = what_follows(known, name)
        yield Problem(
            code="address-unreachable",
            severity=Severity.OUTAGE,
            subject=resource(name),
            title=f"{holder} is cut off from a network of {name}",
            cause=f"Clients probably cannot reach its address in that network. {follows}",
            remedies=(*moves, network_remedy(holder)),
            affected=tuple(Impact(service=top, state=ServiceState.UNKNOWN) for top in tops),
            caused_by=(problem_id("check-failed", name),),
        )


def dead_interfaces_under(known: Known, name: str, nodes: Collection[str]) -> tuple[str, ...]:
    """Return the ids of the problems that explain why an address has failed on these nodes."""
    reports = (each for each in known.snapshot.status.reports if each.node in nodes)
    return tuple(
        problem_id("interface-down", report.node, dead.name)
        for report in reports
        for dead in report.dead_interfaces
        for address in _addresses(known)
        if address.resource == name and address.is_on(dead.name, dead.networks)
    )


def dead_interfaces_towards(known: Known, host: str, nodes: Collection[str]) -> tuple[str, ...]:
    """Return the ids of the problems that explain why these nodes have no path to an address."""
    names = (each.resource for each in _addresses(known) if each.ip.lower() == host)
    return tuple(each for name in names for each in dead_interfaces_under(known, name, nodes))


def links_towards(known: Known, source: str, host: str) -> tuple[str, ...]:
    """Return the ids of the problems that would cut a node off from an address of Corosync's."""
    conf = known.corosync.conf
    return tuple(
        problem_id("link-down", end, str(number))
        for target in (read_nodes(conf) if conf else ())
        for number, address in target.linked()
        if address == host
        for end in (source, target.name, "")
    )


def _addresses(known: Known) -> Iterator[_Address]:
    where: dict[str, set[str]] = {}
    for each in primitives(known.view.resources):
        where.setdefault(base_name(each.id), set()).update(on.node for on in places(each))
    for member in members_of(known.snapshot.configuration):
        if address := find_virtual_address(member.ocf_type, member.parameters):
            nodes = frozenset(where.get(member.id, ()))
            yield _Address(member.id, address.ip, address.interface, member.top, nodes)


def _impacts(used: Sequence[_Address], state: ServiceState, since_ms: int) -> tuple[Impact, ...]:
    names = dict.fromkeys(each.service for each in used)
    return tuple(Impact(service=name, state=state, since_ms=since_ms) for name in names)


def _state_text(dead: DeadInterface) -> str:
    if dead.is_missing:
        return "does not exist"
    return "is disabled" if dead.is_disabled else "has no carrier"


def _repair(name: str, interface: str, dead: DeadInterface | None) -> Remedy:
    if dead is not None and dead.is_missing:
        return Remedy(text=f"On {name}, bring {interface} back with ifup or 'nmcli connection up'")
    if dead is not None and dead.is_disabled:
        command = join(("ip", "link", "set", interface, "up"))
        return Remedy(text=f"On {name}, enable the interface", command=command)
    return Remedy(text=f"Check the cable, switch port and VLAN of {interface} on {name}")


def _firewall(known: Known, number: int) -> Remedy:
    """Each link has a port of its own, and that of the second one is easily forgotten."""
    conf = known.corosync.conf
    port = (read_link_ports(conf) if conf else {}).get(number, UDP_PORT + number)
    return Remedy(text=f"If this link has never worked, check that port {port}/udp is open")


def _evacuation(known: Known, name: str, networks: Sequence[str]) -> tuple[Remedy, ...]:
    """Return the step that moves a node's services, if another node still has that network."""
    cut_off = {
        report.node
        for report in known.snapshot.status.reports
        if any(set(networks) & set(each.networks) for each in report.dead_interfaces)
    }
    has_room = any(
        each.kind == "member" and each.is_online and not each.is_standby
        for each in known.view.nodes
        if each.name != name and each.name not in cut_off
    )
    text = "Move its services to another node until that is repaired"
    return (Remedy(text=text, command=join(("pcs", "node", "standby", name))),) * has_room


def _what_follows(
    known: Known, name: str, dead: DeadInterface, addresses: Sequence[_Address]
) -> tuple[str, tuple[Remedy, ...]]:
    """Return what the cluster does about these addresses, and how the user can move them."""
    configuration, ips = known.snapshot.configuration, {each.ip.lower() for each in addresses}
    moved = find_failover_rules(configuration)
    found = read_databases(configuration, known.snapshot.status)
    databases = {each.address: each.top for each in found if each.address in ips}
    services = {databases.get(each.ip.lower(), each.service) for each in addresses}
    switches = tuple(
        Remedy(
            text="Let the cluster move it by itself",
            command=f"paceline service check failover {top} on",
        )
        for top in sorted(services)
        if top not in moved and not why_check_cannot_move(configuration, top)
    )
    # Standby mode would stop a primary before another node has fetched its last WAL.
    remedies = switches if databases else (*_evacuation(known, name, dead.networks), *switches)
    if not services <= moved.keys():
        return "Its agent does not notice that, so nothing fails over.", remedies
    follows = {each: what_follows(known, each) for each in sorted(services)}
    texts = {text for text, _ in follows.values()}
    said = texts if len(texts) == 1 else [f"{x}: {text}" for x, (text, _) in follows.items()]
    steps = tuple(step for _, own in follows.values() for step in own)
    can_leave = all(is_managed(known, each) for each in services)
    return " ".join(said), (*remedies, *steps) if can_leave else steps


def _interface_down(known: Known, name: str, dead: DeadInterface, used: list[_Address]) -> Problem:
    here = [each for each in used if each.nodes == {name}]
    ips = names_text(each.ip for each in here or used)
    repair = _repair(name, dead.name, dead)
    if not here:
        cause = f"After a failover to {name}, clients could not reach {ips}."
        state, remedies = ServiceState.AT_RISK, [repair]
    else:
        follows, moves = _what_follows(known, name, dead, here)
        cause = f"Clients cannot reach {ips}. {follows}"
        state, remedies = ServiceState.DOWN, [repair, *moves]
    return Problem(
        code="interface-down",
        severity=Severity.OUTAGE if here else Severity.WARNING,
        subject=node(name),
        key=dead.name,
        title=f"network interface {dead.name} of {name} {_state_text(dead)}",
        cause=cause,
        # A command that ends the outage comes before a walk to the server room.
        remedies=tuple(sorted(remedies, key=lambda each: not each.command)),
        affected=_impacts(here or used, state, dead.since_ms),
        since_ms=dead.since_ms,
    )


def _link_problems(
    known: Known, number: int, reports: Mapping[str, NodeReport], addresses: Sequence[_Address]
) -> Iterator[Problem]:
    """Blame the nodes whose interface is dead, then a node that all broken paths end at."""
    names = {int(n.node_id): str(n.name) for n in known.snapshot.status.nodes if n.is_online}
    ends = {
        name: link
        for name, report in reports.items()
        for link in report.broken_links
        if link.number == number
    }
    pairs = {
        Pair((name, names[other]))
        for name, link in ends.items()
        for other in link.unreachable
        if names.get(other, name) != name
    }
    spare = max(each.link_count for each in reports.values()) - 1
    for name, link in ends.items():
        dead = next((x for x in reports[name].dead_interfaces if x.name == link.interface), None)
        if dead is not None:
            yield _link_down_at(known, name, link, dead, (), spare)
            pairs = {each for each in pairs if name not in each}
    if not pairs:
        return
    common = Pair.intersection(*pairs)
    if len(common) == 1 and len(pairs) == len(names) - 1:
        (name,) = common
        link = ends.get(name) or Link(number=number)
        yield _link_down_at(known, name, link, None, addresses, spare)
    else:
        is_everywhere = len(pairs) > 1 and pairs == set(map(Pair, combinations(names.values(), 2)))
        yield _link_down_between(known, number, pairs, ends, addresses, spare, is_everywhere)


def _redundancy_text(spare: int) -> str:
    if spare > 1:
        return "Corosync uses its other links."
    return "Corosync has only one link left: if that fails too, the cluster splits."


def _link_down_at(
    known: Known,
    name: str,
    link: Link,
    dead: DeadInterface | None,
    addresses: Sequence[_Address],
    spare: int,
) -> Problem:
    interface = link.interface or "its interface"
    used = [each for each in addresses if each.is_on(link.interface, link.networks)]
    here = [each for each in used if each.nodes == {name}]
    why = f"{interface} {_state_text(dead)}" if dead else f"{interface} reaches no other node"
    cause = _redundancy_text(spare)
    if here:
        ips = names_text(each.ip for each in here)
        cause = f"Clients use the same network, so they probably cannot reach {ips}. {cause}"
    evacuation = _evacuation(known, name, link.networks) if here else ()
    firewall = () if dead else (_firewall(known, link.number),)
    state = ServiceState.UNKNOWN if here else ServiceState.AT_RISK
    return Problem(
        code="link-down",
        severity=Severity.OUTAGE if here else Severity.WARNING,
        subject=node(name),
        key=str(link.number),
        title=f"Corosync link {link.number} of {name} is down: {why}",
        cause=cause,
        remedies=(*evacuation, _repair(name, interface, dead), *firewall),
        affected=_impacts(here or used, state, link.since_ms),
        since_ms=link.since_ms,
        caused_by=(problem_id("interface-down", name, link.interface),),
    )


def _link_down_between(
    known: Known,
    number: int,
    pairs: set[Pair],
    ends: Mapping[str, Link],
    addresses: Sequence[_Address],
    spare: int,
    is_everywhere: bool,
) -> Problem:
    """Return the problem of a link whose broken end cannot be told, as with two nodes."""
    involved = sorted(Pair.union(*pairs))
    own = {name: ends[name] for name in involved if name in ends}
    used = [
        each
        for each in addresses
        if any(x in each.nodes and each.is_on(e.interface, e.networks) for x, e in own.items())
    ]
    paths = names_text(sorted(" and ".join(sorted(each)) for each in pairs))
    where = names_text(  # The other end may not have reported yet.
        f"{own[x].interface or own[x].address} on {x}" if x in own else x for x in involved
    )
    title = f"Corosync link {number} is down between {'all nodes' if is_everywhere else paths}"
    if used:
        title += f", and clients may not reach {names_text(each.ip for each in used)}"
    since_ms = min(each.since_ms for each in own.values())
    return Problem(
        code="link-down",
        severity=Severity.ERROR if used else Severity.WARNING,
        subject=CLUSTER,
        key=str(number),
        title=title,
        cause=f"The interfaces are up, but no packets pass. {_redundancy_text(spare)}",
        remedies=(
            Remedy(text=f"Check the cables, switch and VLAN of {where}"),
            _firewall(known, number),
        ),
        affected=_impacts(used, ServiceState.AT_RISK, since_ms),
        since_ms=since_ms,
    )
