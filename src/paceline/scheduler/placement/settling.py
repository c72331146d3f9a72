"""Look ahead, so that a running cluster goes straight to a placement that lasts.

A placement depends on what runs where: through stickiness, ties and the order in which resources
are placed. So carrying it out can change the next one, and two placements can even follow each
other for ever. This module places again as if the last placement had been carried out, until one
repeats. The cluster goes to that one, or stays if it is there already.

Looking ahead assumes that all starts succeed. So if it would only add to the healthy resources that
are stopped or moved, the first placement is carried out, and another plan follows at once.
"""

from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from graphlib import CycleError, TopologicalSorter
from typing import NamedTuple

from paceline.scheduler.work import Resource, Role, Work

PLACEMENTS_MAX = 6
"""Limits the cost to a constant factor. Nearly all clusters repeat a placement by the third."""


class Position(NamedTuple):
    """Where a primitive runs."""

    node: str
    is_promoted: bool


Layout = Mapping[str, Position | None]
"""By primitive, for all that the cluster can move. None: it is stopped."""


class Settled(NamedTuple):
    """The layout to assume while placing, if any, and whether a later plan has more to do."""

    assumed: Layout | None = None
    has_more: bool = False


def settle(work: Work, place_from: Callable[[Layout], Work]) -> Settled:
    """Return how to get a lasting placement.

    `work` is placed from the real state. `place_from` places a new one from an assumed layout.
    """
    if not work.is_live or not work.has_quorum:
        return Settled()
    now, first = _current(work), _placed(work)
    # Moving a fence device interrupts nothing.
    services: Layout = {rsc.id: now[rsc.id] for rsc in _movable(work) if not rsc.is_fence_device}
    if now == first or not (_disturbed(services, first) or _is_sensitive(work)):
        return Settled()
    layouts = [now, first]
    while len(layouts) <= PLACEMENTS_MAX:
        trial = place_from(layouts[-1])
        following = _placed(trial)
        trial.discard()
        if following in layouts:
            # In a cycle the layout that runs most wins, and in a tie the one that is nearest.
            lasting = max(layouts[layouts.index(following) :], key=_count_running)
            return _head_for(lasting, layouts, services)
        layouts.append(following)
    return Settled()


def _count_running(layout: Layout) -> int:
    return sum(1 + position.is_promoted for position in layout.values() if position is not None)


def _head_for(lasting: Layout, layouts: list[Layout], services: Layout) -> Settled:
    """Decide how to reach one of `layouts`, which begin with the present and follow each other."""
    first = layouts[1]
    if lasting == first:
        return Settled()
    if _disturbed(services, first) < _disturbed(services, lasting):
        return Settled(has_more=True)
    # If the present layout repeats, it follows from the last one.
    return Settled(assumed=layouts[layouts.index(lasting) - 1])


@contextmanager
def assuming(work: Work, layout: Layout | None) -> Iterator[None]:
    """Let the resources seem to run, healthy, as the layout says."""
    if layout is None:
        yield
        return
    real = [(rsc, rsc.running_on, rsc.role, rsc.failed) for rsc in _movable(work)]
    for rsc, *_ in real:
        position = layout[rsc.id]
        rsc.running_on = [work.node_by_name[position.node]] if position is not None else []
        rsc.role, rsc.failed = _role_at(rsc, position), False
    yield
    for rsc, running_on, role, failed in real:
        rsc.running_on, rsc.role, rsc.failed = running_on, role, failed


def _role_at(rsc: Resource, position: Position | None) -> Role:
    if position is None:
        return Role.STOPPED
    if position.is_promoted:
        return Role.PROMOTED
    return Role.UNPROMOTED if rsc.is_promotable else Role.STARTED


def _movable(work: Work) -> Iterator[Resource]:
    """Yield the managed primitives, except those on which a node's state depends."""
    for rsc in work.primitives():
        is_part_of_node = rsc.is_remote_connection or rsc.bundle is not None or rsc.fillers
        if rsc.is_managed and not is_part_of_node and rsc.partial_target is None:
            yield rsc


def _current(work: Work) -> Layout:
    """Return where the resources run; one that needs recovery counts as stopped."""
    return {
        rsc.id: Position(rsc.running_on[0].name, rsc.role is Role.PROMOTED)
        if len(rsc.running_on) == 1 and not rsc.failed and rsc.running_on[0].can_run()
        else None
        for rsc in _movable(work)
    }


def _placed(work: Work) -> Layout:
    return {
        rsc.id: Position(rsc.assigned.name, rsc.next_role is Role.PROMOTED)
        if rsc.assigned is not None
        else None
        for rsc in _movable(work)
    }


def _disturbed(now: Layout, then: Layout) -> set[str]:
    """Return the healthy resources that are stopped, moved or demoted on the way."""
    return {
        name
        for name, position in now.items()
        if position is not None and then[name] not in (position, Position(position.node, True))
    }


def _is_sensitive(work: Work) -> bool:
    """Say whether a mere start can change the next placement. If not, a failover saves the time."""
    if work.options.placement != "default":
        return True
    primaries: dict[str, set[str]] = {}
    for each in work.colocations:
        if not each.is_mandatory:
            return True
        if each.dependent.top is not each.primary.top:
            primaries.setdefault(each.dependent.top.id, set()).add(each.primary.top.id)
    try:
        TopologicalSorter(primaries).prepare()
    except CycleError:
        return True
    return False
