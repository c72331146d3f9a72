"""Migrations whose end nobody heard: the resource may have come to where it was sent (DESIGN 6).

The agent that sent it outlives its daemon, and a node may lose its power just after. What was known
at the target before does not count then: it is looked at anew there.
"""

from collections.abc import Container, Iterable
from typing import NamedTuple

from msgspec.structs import replace

from paceline.model.identifiers import NodeName, ResourceId
from paceline.model.status import OperationOutcome
from paceline.replica.log.entries import Owned
from paceline.replica.log.plan_run import Subject
from paceline.replica.log.tables import State


class Migration(NamedTuple):
    """A resource that was sent to another node, by an order of this position."""

    resource: ResourceId
    source: NodeName
    target: NodeName
    position: int
    has_ended: bool


def find_arrivals(state: State, gone: Container[NodeName]) -> tuple[Subject, ...]:
    """Return what these nodes were sending away when they were lost, and where to."""
    return tuple((each.resource, each.target) for each in _find_unconfirmed(state, gone))


def expects_arrival(state: State, node: NodeName) -> bool:
    """Say whether a resource is on its way to a node, or has come, and its history does not say so.

    A sending that its source has left behind is over where the node has no word of the resource.
    """
    if any(flight.action.migrate_target == node for flight in state.flights.values()):
        return True
    sent = [each for each in _find_unconfirmed(state, state.history) if each.target == node]
    changed, seen = _last_positions(state, {node, *(each.source for each in sent)})
    return any(
        (each.resource, node) in seen
        or changed.get((each.resource, each.source), 0) <= each.position
        for each in sent
    )


def _find_unconfirmed(state: State, senders: Container[NodeName]) -> list[Migration]:
    """What was started or stopped there since is known; once the sending ended, what was seen."""
    sent = [
        Migration(action.resource, action.node, action.migrate_target, flight.position, False)
        for flight in state.flights.values()
        if flight.executor in senders and (action := flight.action).task == "migrate_to"
    ]
    sent += [
        Migration(
            row.resource,
            node,
            NodeName(row.migrate_target),
            row.position,
            row.outcome is not OperationOutcome.PENDING,
        )
        for node, table in state.history.items()
        if node in senders
        for row in table.values()
        if row.task == "migrate_to"
    ]
    changed, seen = _last_positions(state, {each.target for each in sent})
    return [
        each
        for each in sent
        if (seen if each.has_ended else changed).get((each.resource, each.target), 0)
        <= each.position
    ]


def _last_positions(
    state: State, nodes: Iterable[NodeName]
) -> tuple[dict[Subject, int], dict[Subject, int]]:
    """Return when each resource was last changed on these nodes, and last heard of at all."""
    changed: dict[Subject, int] = {}
    seen: dict[Subject, int] = {}
    for node in nodes:
        table = state.history.get(node)
        for row in table.values() if table is not None else ():
            subject = (row.resource, node)
            seen[subject] = max(seen.get(subject, 0), row.position)
            if row.task != "monitor":
                changed[subject] = max(changed.get(subject, 0), row.position)
    return changed, seen


def without_arrivals(owned: Owned, arrivals: Container[Subject]) -> Owned:
    """Return what a member says of itself without what it cannot know any more."""
    return replace(
        owned,
        history=tuple(
            (node, tuple(row for row in rows if (row.resource, node) not in arrivals))
            for node, rows in owned.history
        ),
    )
