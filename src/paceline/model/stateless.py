"""Stateless services: virtual IPs and their servers, which never wait for fencing (ADR 26).

The meta attribute is only a request. It counts while nothing else relies on the address having one
holder, so a constraint that is added later brings the wait for fencing back.

A server is stateless if the service record of such an address names it, it may run on all nodes at
once, and no constraint connects it to anything else. A clone that the address merely follows is
not: it may be a cluster file system.
"""

from collections.abc import Iterator, Sequence
from ipaddress import ip_address
from typing import NamedTuple

from paceline.model.configuration import (
    Bundle,
    Clone,
    ColocationConstraint,
    Configuration,
    ConfiguredResource,
    Constraint,
    Group,
    LocationConstraint,
    OrderConstraint,
    Primitive,
    TicketConstraint,
)
from paceline.model.health.node_report import ANSWERED, UNHEARD
from paceline.model.identifiers import NodeName, ResourceId
from paceline.model.plan import Agent
from paceline.model.resource_tree import own_meta, primitives_in, with_inner
from paceline.model.service.services import OTHER_RESOURCES
from paceline.model.serving import serving_in
from paceline.model.snapshot import Snapshot
from paceline.model.status import ClusterStatus, FencingRecord, NodeKind
from paceline.model.values.booleans import is_true

STATELESS = "paceline-stateless"
"""The meta attribute, on an address or on a group of addresses."""
ADDRESS_AGENT = Agent(agent_class="ocf", provider="heartbeat", agent_type="IPaddr2")
DLM_AGENT = "controld"
"""DLM blocks all locks until a member that it has lost is fenced, even if that member returns."""
_REPLACED_META = ("requires", "multiple-active", "ordered")
_UNPROBED_PARAMETERS = ("network_namespace", "lvs_support", "lvs_ipv6_addrlabel")
"""With these, the address is not on an interface that the daemon can ask on, or does not answer."""
_SERVER_META = {
    "requires": ("quorum",),
    "promotable": ("false",),
    "globally-unique": ("false",),
    "clone-node-max": ("1",),
    "clone-max": (),
    "remote-node": (),
}
"""The only values that a stateless server may have for these meta attributes, if it has any."""


def is_marked(resource: ConfiguredResource) -> bool:
    """Say whether a resource asks to be stateless."""
    return bool(resource.meta) and is_true(own_meta(resource).get(STATELESS, ""))


def find_stateless(configuration: Configuration) -> dict[ResourceId, dict[ResourceId, str]]:
    """Return each top-level resource that is stateless, with the address of each primitive."""
    return {
        top.id: {each.id: _parameters(each)["ip"] for each in _members(top)}
        for top in configuration.resources
        if is_marked(top) and not why_not_stateless(configuration, top)
    }


def find_stateless_parts(configuration: Configuration) -> frozenset[ResourceId]:
    """Return all resources of stateless services: addresses, servers, their groups and clones."""
    names = find_stateless(configuration)
    mains = [top for top in configuration.resources if top.id in names]
    addresses = frozenset(each.id for each in with_inner(mains))
    recorded = {x for top in mains for x in own_meta(top).get(OTHER_RESOURCES, "").split(",")}
    servers = (
        top
        for top in configuration.resources
        if top.id in recorded and _is_stateless_server(configuration, top, addresses)
    )
    return addresses | {each.id for each in with_inner(servers)}


def find_needing_fencing(configuration: Configuration) -> tuple[ResourceId, ...]:
    """Return the top-level resources that are neither stateless nor fence devices."""
    parts = find_stateless_parts(configuration)
    return tuple(
        top.id
        for top in configuration.resources
        if top.id not in parts
        and (
            isinstance(top, Bundle)
            or any(each.agent.agent_class != "stonith" for each in primitives_in((top,)))
        )
    )


def find_without_quorum(snapshot: Snapshot) -> frozenset[ResourceId]:
    """Return what a pair runs although it has no quorum; nothing while it has quorum."""
    is_alone = snapshot.status.is_pair and not snapshot.status.is_quorate
    return find_stateless_parts(snapshot.configuration) if is_alone else frozenset()


def find_possible_holders(status: ClusterStatus) -> tuple[NodeName, ...]:
    """Return the absent nodes that may hold an address. One of a pair may have booted alone."""
    return tuple(
        node.name
        for node in status.nodes
        if node.kind is NodeKind.MEMBER and not node.is_online
        if node.is_lost or not node.is_seen or status.is_pair
    )


class AddressWait(NamedTuple):
    """Why `node` does not have a stateless address that one of the absent `holders` may have.

    With `is_answered`, the address answers. Otherwise no host at all answers that node.
    """

    node: str
    holders: tuple[NodeName, ...]
    is_answered: bool


def find_address_waits(snapshot: Snapshot) -> dict[str, AddressWait]:
    """Return what the members' probes have found, by the top-level resource of the addresses."""
    status, found = snapshot.status, dict[str, AddressWait]()
    reports = [each for each in status.reports if each.obstacles]
    if not reports or not (holders := find_possible_holders(status)):
        return found
    active = {each.resource for each in serving_in(status)}
    for top, addresses in find_stateless(snapshot.configuration).items():
        for report in reports if active.isdisjoint(addresses) else ():
            words = {dict(report.obstacles).get(each) for each in addresses.values()}
            if words == {ANSWERED} or (UNHEARD in words and top not in found):
                found[top] = AddressWait(report.node, holders, is_answered=words == {ANSWERED})
    return found


def is_all_stateless(configuration: Configuration) -> bool:
    """Say whether the cluster has stateless services, and nothing that needs fencing."""
    return bool(find_stateless(configuration)) and not find_needing_fencing(configuration)


def may_leave_unfenced(
    configuration: Configuration, *, is_pair: bool, has_startup_fencing: bool
) -> bool:
    """Say whether a node shuts down without waiting for the fencing of a lost one.

    The wait would keep a stateless service down in a reboot. The last node of a pair leaves nobody
    who needs the result, and starts nothing with data before it has met or fenced its partner.
    That relies on `startup-fencing`, because the next daemon does not know that the node was lost.
    """
    if is_pair and has_startup_fencing:
        return bool(find_stateless(configuration))
    return is_all_stateless(configuration)


def may_give_up_fencing(
    configuration: Configuration, records: Sequence[FencingRecord], partner: str
) -> bool:
    """Say whether the last node of a pair shuts down although it has failed to fence its partner.

    As in `may_leave_unfenced`, that relies on `startup-fencing`. With DLM it has to wait, because
    a cluster file system cannot be unmounted before the fencing.
    """
    ended = [each.state for each in records if each.target == partner and each.state != "pending"]
    return ended[-1:] == ["failed"] and all(
        each.agent.agent_type != DLM_AGENT for each in primitives_in(configuration.resources)
    )


def why_not_stateless(configuration: Configuration, resource: ConfiguredResource) -> str:
    """Return why a resource has to wait for fencing even if it is marked; "" if it need not."""
    if not isinstance(resource, Primitive | Group) or resource not in configuration.resources:
        return f"{resource.id} is not a top-level address or group of addresses"
    ids = {each.id for each in with_inner((resource,))}
    ids |= {tag.id for tag in configuration.tags if ids.intersection(tag.references)}  # type: ignore[misc]  # a tag stands for resources
    obstacles = (
        *_replaced_settings(resource),
        *(why for each in _members(resource) if (why := _why_not_address(each))),
        *(why for x in configuration.constraints if (why := _why_tied(configuration, x, ids))),
    )
    return next(iter(obstacles), "")


def _is_stateless_server(
    configuration: Configuration, top: ConfiguredResource, addresses: frozenset[ResourceId]
) -> bool:
    if not isinstance(top, Clone) or top.is_master_element or not isinstance(top.child, Primitive):
        return False
    sets = (*top.meta, *top.child.meta, *configuration.resource_defaults)
    settings = (pair for each in sets for pair in each.pairs if pair[0] in _SERVER_META)
    if any(value.lower() not in _SERVER_META[name] for name, value in settings):
        return False
    ids = {top.id, top.child.id, top.child.template} - {""}
    tags = {tag.id for tag in configuration.tags if ids.intersection(tag.references)}
    return all(
        names <= ids | addresses and not isinstance(each, TicketConstraint)
        for each in configuration.constraints
        if (names := _connected_by(each)) & (ids | tags)
    )


def _connected_by(constraint: Constraint) -> set[str]:
    """Return what a constraint connects to other resources or to a ticket."""
    match constraint:
        case LocationConstraint():
            return set()
        case ColocationConstraint():
            named = {constraint.dependent, constraint.primary}
        case OrderConstraint():
            named = {constraint.first, constraint.then}
        case TicketConstraint():
            named = {constraint.resource}
    return {name for name in named.union(*(x.resources for x in constraint.sets)) if name}


def _members(resource: ConfiguredResource) -> list[Primitive]:
    return [each for each in with_inner((resource,)) if isinstance(each, Primitive)]


def _parameters(primitive: Primitive) -> dict[str, str]:
    return {name: value for each in reversed(primitive.parameters) for name, value in each.pairs}


def _replaced_settings(resource: Primitive | Group) -> Iterator[str]:
    for each in with_inner((resource,)):
        names = {name for one in each.meta for name, _ in one.pairs}
        yield from (f"{each.id} sets {name}" for name in _REPLACED_META if name in names)


def _why_not_address(primitive: Primitive) -> str:
    if primitive.agent != ADDRESS_AGENT:
        return f"{primitive.id} is not an IPaddr2 address"
    given = _parameters(primitive)
    if any(each.rule is not None for each in primitive.parameters):
        return f"the parameters of {primitive.id} depend on a rule"
    for name in _UNPROBED_PARAMETERS:
        if given.get(name, "").lower() not in ("", "false", "no", "0"):
            return f"{primitive.id} sets {name}"
    try:
        address = ip_address(given.get("ip", ""))
    except ValueError:
        return f"{primitive.id} has no valid address"
    if address.version == 6 and is_true(given.get("nodad", "")):
        # Only duplicate address detection keeps two nodes from adding it at the same moment.
        return f"{primitive.id} sets nodad"
    return ""


def _why_tied(configuration: Configuration, constraint: Constraint, ids: set[ResourceId]) -> str:
    """The address may follow a clone, and take part in advisory orders. Nothing else."""
    if isinstance(constraint, LocationConstraint):
        return ""
    is_advisory = isinstance(constraint, OrderConstraint) and (
        constraint.kind.lower() == "optional" or (not constraint.kind and constraint.score == "0")
    )
    if is_advisory:
        return ""
    others = {name for each in constraint.sets for name in each.resources}
    if isinstance(constraint, ColocationConstraint):
        others.add(constraint.primary)
        if not _is_plain_clone(configuration, constraint.primary):
            others.add(constraint.dependent)
    elif isinstance(constraint, OrderConstraint):
        others.update((constraint.first, constraint.then))
    else:
        others.add(constraint.resource)
    return f"the constraint {constraint.id} ties it to other resources" if ids & others else ""


def _is_plain_clone(configuration: Configuration, name: str) -> bool:
    clone = next((each for each in configuration.resources if each.id == name), None)
    if not isinstance(clone, Clone) or clone.is_master_element:
        return False
    return not any(is_true(own_meta(each).get("promotable", "")) for each in (clone, clone.child))
