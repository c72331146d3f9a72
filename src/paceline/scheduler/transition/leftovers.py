"""Phase: what a change of the configuration has left behind stops before its successor starts.

A leftover is an activation record whose resource was deleted, renamed or redefined, or whose
machine was replaced. Another resource may now stand for the same service. Its start is ordered
after the leftover's stop, and is blocked if there is no such stop.
"""

import re
import shlex
from collections.abc import Hashable, Iterator
from typing import NamedTuple

from paceline.model.activation import Activation, ActiveRole
from paceline.model.errors import InvariantError
from paceline.model.identifiers import base_name
from paceline.model.service_identity import Service, fingerprint_of, is_redefined
from paceline.model.stateless import ADDRESS_AGENT
from paceline.model.values.scores import MINUS_INFINITY
from paceline.scheduler.actions import pseudo, tie
from paceline.scheduler.state.parameters import resource_parameters
from paceline.scheduler.state.resources import wanted_role
from paceline.scheduler.work import Action, Node, Resource, Role, Tie, Work

_ACTIVATING = ("start", "promote", "migrate_to")
_ANY_ADDRESS = ("address",)
"""The trait of every leftover address, for a start that a checksum cannot tell from it."""
_IPV4 = re.compile(r"\d+(\.\d+){3}")


class Leftover(NamedTuple):
    """A record that no configured resource accounts for."""

    record: Activation
    node: Node
    is_deleted: bool

    def find_end(self) -> Action | None:
        """Return the action of this plan that ends or updates the record."""
        owners = () if self.record.is_stranded else self.node.running
        ends = (
            rsc.find_action(task, self.node)
            for rsc in owners
            if rsc.agent_id == self.record.resource
            for task in ("stop", "reload-agent")
        )
        return next((each for each in ends if each is not None and each.will_run), None)


def find_leftovers(work: Work) -> list[Leftover]:
    """Return the leftovers, if the plan activates anything that they could be in the way of."""
    records = list(_records(work))
    return _leftovers_among(work, records) if records and any(_activations(work)) else []


def find_waiting(work: Work) -> dict[Activation, tuple[str, ...]]:
    """For displays: return the stopped resources that wait for each leftover that cannot stop."""
    unmanaged = {
        (rsc.agent_id, node) for node in work.nodes for rsc in node.running if not rsc.is_managed
    }
    stuck = [
        (record, node)
        for record, node in _records(work)
        if record.is_stranded or (record.resource, node) in unmanaged
    ]
    stopped = [
        (rsc, _service_of(work, rsc, None))
        for rsc in (filter(_is_service, work.primitives()) if stuck else ())
        if rsc.is_managed and not rsc.running_on and not rsc.is_removed
        if wanted_role(rsc) is not Role.STOPPED
    ]
    waiting = {}
    for each in _leftovers_among(work, stuck) if stopped else ():
        names = {
            base_name(rsc.agent_id)
            for rsc, service in stopped
            if _is_in_the_way(work, each, rsc, service)
        }
        if names := names - {base_name(each.record.resource)}:
            waiting[each.record] = tuple(sorted(names))
    return waiting


def _records(work: Work) -> Iterator[tuple[Activation, Node]]:
    for node in work.nodes:
        if node.status is not None:
            yield from ((each, node) for each in (*node.status.activations, *node.status.stranded))


def _leftovers_among(work: Work, records: list[tuple[Activation, Node]]) -> list[Leftover]:
    configured = {
        base_name(rsc.agent_id): rsc for rsc in work.primitives() if rsc.clone or not rsc.is_removed
    }
    found: list[Leftover] = []
    for record, node in records:
        rsc = configured.get(base_name(record.resource))
        if (
            rsc is None
            or record.is_stranded
            or is_redefined(record.service, _service_of(work, rsc, node))
        ):
            found.append(Leftover(record, node, is_deleted=rsc is None))
    return found


def block_successors(work: Work, leftovers: list[Leftover]) -> bool:
    """Block what a leftover without an end is in the way of. Say whether there was anything."""
    stuck = [each for each in leftovers if each.find_end() is None]
    has_blocked = False
    for action, rsc in _activations(work) if stuck else ():
        service = _service_of(work, rsc, action.node)
        found = (each for each in stuck if _is_in_the_way(work, each, rsc, service, action))
        if (leftover := next(found, None)) is not None:
            has_blocked |= action.block(_reason(leftover.record))
    return has_blocked


def order_successors(work: Work, leftovers: list[Leftover]) -> None:
    """Order activations after the leftovers' stops. Call this when all flags are final.

    Waiting for a stop is short, so it needs no proof of sameness. A resource that is active nowhere
    waits for all that was deleted, because a successor may have another agent. So does its probe,
    which could otherwise find the service that is about to be stopped.
    """
    gates = _Gates(work)
    for each in leftovers:
        if (end := each.find_end()) is not None:
            is_reachable = _is_reachable(each.node)
            for trait in _awaited_traits(each):
                gates.add((trait, is_reachable), end, base_name(each.record.resource))
            if each.is_deleted and is_reachable:
                gates.add("deleted", end, "")
                gates.add(("deleted", each.node), end, "")
    if not gates:
        return
    recorded = {
        base_name(record.resource)
        for node in work.nodes
        for record in (node.status.activations if node.status is not None else ())
    }
    for action, rsc in _activations(work):
        name = base_name(rsc.agent_id)
        for trait in _awaiting_traits(work, rsc, action.node):
            gates.hold((trait, True), action, name)
            if needs_fencing(work, rsc):
                gates.hold((trait, False), action, name)
        if name not in recorded:
            gates.hold("deleted", action, name)
    for rsc in filter(_is_service, work.primitives()):
        for probe in () if base_name(rsc.agent_id) in recorded else rsc.actions_of("monitor"):
            gates.hold(("deleted", probe.node), probe, rsc.agent_id)


def _awaited_traits(leftover: Leftover) -> tuple[Hashable, ...]:
    """Other IPv4 addresses do not wait for a changed one, which stops only after its service."""
    service = leftover.record.service
    is_address = service.agent == ADDRESS_AGENT and "ip" in service.identifying
    return (_ANY_ADDRESS, *service.identifying.items()) if is_address else service.traits


def _awaiting_traits(work: Work, rsc: Resource, node: Node | None) -> tuple[Hashable, ...]:
    """A record has only a checksum of its address, and an IPv6 address has many spellings."""
    service = _service_of(work, rsc, node)
    is_address = service.agent.agent_type == ADDRESS_AGENT.agent_type
    if is_address and not _IPV4.fullmatch(resource_parameters(work, rsc, node).get("ip", "")):
        return (_ANY_ADDRESS, *service.traits)
    return service.traits


class _Gates:
    """Points of the plan that stand for many stops, so that the ties do not multiply."""

    def __init__(self, work: Work) -> None:
        self._work = work
        self._ends: dict[Hashable, list[Action]] = {}
        self._names: dict[Hashable, set[str]] = {}
        self._points: dict[Hashable, Action] = {}

    def __bool__(self) -> bool:
        return bool(self._ends)

    def add(self, key: Hashable, end: Action, name: str) -> None:
        self._ends.setdefault(key, []).append(end)
        self._names.setdefault(key, set()).add(name)

    def hold(self, key: Hashable, action: Action, name: str) -> None:
        """Order an action after the stops of a gate, unless they are all its resource's own."""
        if key not in self._ends or self._names[key] == {name}:
            return
        if key not in self._points:
            self._points[key] = pseudo(self._work, "leftovers-stopped")
            self._points[key].require("removed or redefined resources stop first")
            for end in self._ends[key]:
                tie(end, self._points[key], Tie.ORDER)
        # A stop on a remote node may itself wait for a start that the connection depends on.
        tie(self._points[key], action, Tie.ORDER | Tie.IF_NO_LOOP)


def _is_service(rsc: Resource) -> bool:
    return rsc.agent is not None and not (rsc.is_fence_device or rsc.is_remote_connection)


def _activations(work: Work) -> Iterator[tuple[Action, Resource]]:
    for rsc in filter(_is_service, work.primitives()):
        for action in rsc.actions:
            if action.task in _ACTIVATING and action.will_run and not action.is_repeated:
                yield action, rsc


def _service_of(work: Work, rsc: Resource, node: Node | None) -> Service:
    if rsc.agent is None:
        raise InvariantError("a primitive has an agent")
    return Service(rsc.agent, fingerprint_of(resource_parameters(work, rsc, node).items()))


def _is_reachable(node: Node) -> bool:
    return node.is_online and not node.is_unclean


def needs_fencing(work: Work, rsc: Resource) -> bool:
    """With fencing off, `requires` says nothing, and the records of lost nodes are left out."""
    return rsc.requires not in ("nothing", "quorum") or not work.options.fencing_enabled


def counts_leftovers(work: Work, clone: Resource) -> bool:
    """Say whether a clone has a configured `clone-max`, and may use a remote node.

    For any other, a limit of at least the number of members means "once on each member". A leftover
    must not take the place of such an instance, which may be the only one that can be promoted.
    """
    remotes = {node.name for node in work.nodes if node.is_remote and node.bundle is None}
    if not work.options.is_symmetric:
        remotes &= {name for rsc in clone.walk() for x in rsc.location_list for name in x.scores}
    if clone.exclusive_discovery:
        remotes &= {name for name, mode in clone.discovery.items() if mode == "exclusive"}
    remotes -= {
        name
        for location in clone.location_list
        for name, score in location.scores.items()
        if location.role is Role.UNKNOWN and score <= MINUS_INFINITY
    }
    return clone.has_clone_max and bool(remotes)


def _is_in_the_way(
    work: Work, leftover: Leftover, rsc: Resource, service: Service, action: Action | None = None
) -> bool:
    """Say whether the action has to wait; without one, whether a start on any node has to."""
    record, clone = leftover.record, rsc.clone
    if not needs_fencing(work, rsc) and (record.is_stranded or not _is_reachable(leftover.node)):
        return False
    is_promotion = action is not None and action.task == "promote"
    is_own = base_name(record.resource) == base_name(rsc.agent_id)
    if is_own:
        if not record.is_stranded:
            return False  # The other phases count a resource's own copies.
    elif not record.may_be(rsc.agent_id, service, is_promotion=is_promotion):
        return False
    if is_promotion:
        return record.role is ActiveRole.PROMOTED
    if clone is not None and not is_own and counts_leftovers(work, clone):
        # `limits` counts only a clone's own copies, so every machine must fit into `clone-max`.
        machines = sum(node.bundle is None for node in work.nodes) + record.is_stranded
        if clone.clone_max < machines:
            return True
    members = sum(not node.is_remote for node in work.nodes)
    is_everywhere = clone is not None and not clone.is_unique and clone.clone_max >= max(2, members)
    is_here = action is not None and action.node is leftover.node and not record.is_stranded
    return is_here or not is_everywhere


def _reason(record: Activation) -> str:
    command = shlex.join(("paceline", "release", record.resource, record.node))
    if record.is_stranded:
        what = f"{record.resource} may still be active on the machine that was {record.node} before"
    else:
        what = f"{record.resource} may be the same service, and is still active on {record.node}"
    return f"{what} (once it has stopped there, run `{command}`)"
