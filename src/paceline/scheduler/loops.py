"""Orders that go in a circle are cut, so that the plan can be carried out, and reported.

A circle is cut between two resources. The ties within one, and those of a fencing, are what keeps a
service from running twice.
"""

from itertools import pairwise

from paceline.scheduler.spread import describe
from paceline.scheduler.work import Action, Tie, Work

Edges = dict[int, list[int]]
"""For the number of each action, those that it waits for."""


def cut_loops(work: Work, chosen: list[Action], edges: Edges) -> None:
    """Take ties out of `edges` until no circle is left: a configuration may ask for one."""
    _drop_ties_of_loops(chosen, edges)
    actions = {action.number: action for action in chosen}
    clear: set[int] = set()
    for root in edges:
        while circle := _find_circle(root, edges, clear):
            ties = [(actions[first], actions[then]) for first, then in circle]
            first, then = min(ties, key=lambda each: _harm_of_cutting(*each))
            edges[then.number].remove(first.number)
            work.note(
                "warning",
                "order-loop",
                f"The orders go in a circle: {describe(then)} would have to wait for"
                f" {describe(first)}, which waits for it, and does not wait",
            )


def _harm_of_cutting(first: Action, then: Action) -> int:
    """Rank a tie: between strangers, between members of a group or clone, all others."""
    one, other = first.resource, then.resource
    if one is None or other is None or one is other:
        return 2
    if one.top is not other.top:
        return 0
    return 2 if first.is_summary or then.is_summary else 1


def _find_circle(root: int, edges: Edges, clear: set[int]) -> list[tuple[int, int]]:
    """Return the ties (first, then) of a circle before `root`, from where it closes backwards.

    `clear` has the actions before which there is none, and is kept up.
    """
    path = {} if root in clear else {root: iter(edges[root])}
    while path:
        then = next(reversed(path))
        first = next((each for each in path[then] if each not in clear), None)
        if first is None:
            clear.add(then)
            path.popitem()
        elif first in path:
            numbers = list(path)
            backwards = [first, *reversed(numbers[numbers.index(first) :])]
            return list(pairwise(backwards))
        else:
            path[first] = iter(edges[first])
    return []


def _drop_ties_of_loops(chosen: list[Action], edges: Edges) -> None:
    """Drop, the last one first, the ties that hold only where they close no loop."""
    for action in reversed(chosen):
        for first, kind in action.after:
            if (
                kind & Tie.IF_NO_LOOP
                and first.in_graph
                and first.number in edges[action.number]
                and _waits_for(first.number, action.number, edges)
            ):
                edges[action.number].remove(first.number)


def _waits_for(number: int, other: int, edges: Edges) -> bool:
    """Say whether a step waits for another, through any number of steps."""
    seen: set[int] = set()
    queue = [number]
    while queue:
        each = queue.pop()
        if each == other:
            return True
        if each not in seen:
            seen.add(each)
            queue.extend(edges[each])
    return False
