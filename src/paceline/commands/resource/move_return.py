"""Foresee whether a move finds a node, and whether the resource stays there afterwards."""

from msgspec.structs import replace

from paceline.cib.edit.resources import is_promotable_clone, primitives_of
from paceline.cib.tree import Element
from paceline.foresight.events import Events
from paceline.foresight.simulation import simulate
from paceline.foresight.summary import Change
from paceline.model.identifiers import base_name
from paceline.model.snapshot import Snapshot

PROMOTED = "Promoted"


def foresee_stop(constrained: Snapshot, element: Element | None) -> bool:
    """Say whether the constraint would stop a resource without starting any part elsewhere."""
    if element is None or is_promotable_clone(element):
        return False
    own = _own_changes(constrained, element)
    return bool(own) and not any(each.target for each in own)


def foresee_return(now: Snapshot, constrained: Snapshot, element: Element | None) -> str:
    """Return the node that a resource would go to after its move; "" if it would stay.

    Not of a promotable clone: who is promoted is up to scores that change with the promotion.
    """
    if element is None or is_promotable_clone(element):
        return ""
    world = simulate(constrained, Events(), is_decided=True, is_carried_out=True).world
    return "" if world is None else _next_place(replace(now, status=world.snapshot.status), element)


def find_return_of_role(free: Snapshot, element: Element | None) -> str:
    """Return the node that the promoted role will go to without the constraint; "" if it stays."""
    if element is None or not is_promotable_clone(element):
        return ""
    return _next_place(free, element)


def _next_place(snapshot: Snapshot, element: Element) -> str:
    """Return where the cluster would take a resource, or its promoted role, by itself."""
    is_next = _is_promotion if is_promotable_clone(element) else _is_move
    return next((each.target for each in _own_changes(snapshot, element) if is_next(each)), "")


def _own_changes(snapshot: Snapshot, element: Element) -> list[Change]:
    names = {one.get("id", "") for one in primitives_of(element)}
    decision = simulate(snapshot, Events(), is_decided=True, is_carried_out=False).decision
    changes = () if decision is None else decision.changes
    return [each for each in changes if base_name(each.resource) in names]


def _is_move(change: Change) -> bool:
    return bool(change.source and change.target) and change.source != change.target


def _is_promotion(change: Change) -> bool:
    was_there = change.source == change.target and change.role_now == PROMOTED
    return change.role_next == PROMOTED and not was_there
