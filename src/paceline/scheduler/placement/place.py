"""Phase: where each resource goes.

Resources are placed one after the other: what a resource must be with is placed before it, and the
wishes of those who want to be with it are added before it chooses. Once placed, a resource stays
placed; only clones try tentatively (`clones`).
"""

from paceline.scheduler.placement.choose_node import place_primitive
from paceline.scheduler.placement.interrupted_moves import is_between_members, reopen
from paceline.scheduler.placement.long_groups import sum_followers
from paceline.scheduler.work import Kind, Node, Resource, Role, Work


def place_all(work: Work) -> None:
    """Place every resource; connections to remote nodes first."""
    for rsc in work.resources:
        if rsc.is_remote_connection and rsc.parent is None:
            _place_connection(work, rsc)
    for rsc in work.resources:
        place(work, rsc)


def _place_connection(work: Work, connection: Resource) -> None:
    # Placement overwrites the scores of a resource that is to stop.
    scores = dict(connection.scores) if is_between_members(work, connection) else None
    if place(work, connection) is None and scores is not None:
        reopen(work, connection, scores)


def place(
    work: Work, rsc: Resource, prefer: Node | None = None, *, is_tentative: bool = False
) -> Node | None:
    """Place a resource and return its node, None where it gets none (a collective: the first's)."""
    match rsc.kind:
        case Kind.PRIMITIVE:
            return place_primitive(work, rsc, place, prefer, is_tentative=is_tentative)
        case Kind.GROUP:
            return _place_group(work, rsc, prefer, is_tentative=is_tentative)
        case Kind.CLONE:
            from paceline.scheduler.placement.clones import place_clone

            place_clone(work, rsc, place)
        case Kind.BUNDLE:
            from paceline.scheduler.placement.bundle_placement import place_bundle

            place_bundle(work, rsc, place)
    return None


def _place_group(
    work: Work, rsc: Resource, prefer: Node | None, *, is_tentative: bool
) -> Node | None:
    if not rsc.is_provisional:
        return rsc.children[0].assigned
    if rsc.is_allocating:
        return None
    rsc.is_allocating = True
    sum_followers(work, rsc)
    first: Node | None = None
    for index, child in enumerate(rsc.children):
        node = place(work, child, prefer, is_tentative=is_tentative)
        if index == 0:
            first = node
    rsc.is_allocating = False
    rsc.is_provisional = False
    _group_role(rsc)
    return first


def _group_role(rsc: Resource) -> None:
    rsc.next_role = max((child.next_role for child in rsc.children), default=Role.STOPPED)
