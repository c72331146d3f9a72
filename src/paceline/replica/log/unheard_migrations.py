"""Find the live migrations that may have arrived without the log knowing it (DESIGN 6).

The agent that sends a resource can outlive its daemon, and the source can lose power just after it
has sent one. The resource may then be running on the target, although the target's history says
that it is stopped. The callers remove that history, so that the resource is probed there.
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
    """A `migrate_to` that was released or has finished.

    `position` is that of its release or, if it `has_ended`, of its result.
    """

    resource: ResourceId
    source: NodeName
    target: NodeName
    position: int
    has_ended: bool


def find_arrivals(state: State, gone: Container[NodeName]) -> tuple[Subject, ...]:
    """Return the resource and the target of each unconfirmed migration from the nodes `gone`."""
    return tuple((each.resource, each.target) for each in _find_unconfirmed(state, gone))


def expects_arrival(state: State, node: NodeName) -> bool:
    """Return whether a resource may be migrating to a node, or may have arrived unrecorded.

    An unconfirmed migration no longer counts if the source has acted on the resource again since,
    and the node has no history of it.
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
    """Return the migrations from `senders` whose effect the target's history does not show.

    A migration is confirmed by a later result on the target. While it is still running, that must
    not be a monitor's, because the resource can arrive after the monitor has looked.
    """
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
    """Return the position of the last result of each resource on each of these nodes.

    The first mapping leaves out monitors and probes. The second has all results.
    """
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
    """Return a member's owned state without the history that a migration may have made untrue."""
    return replace(
        owned,
        history=tuple(
            (node, tuple(row for row in rows if (row.resource, node) not in arrivals))
            for node, rows in owned.history
        ),
    )
