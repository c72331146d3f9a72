"""Phase: where two may never be together, the one leaving stops before the one coming starts.

A colocation of minus INFINITY decides where they go (`colocation`). It says nothing of the moment
in between, when one has not left yet and the other could already come: that is tied here.
"""

import itertools

from paceline.model.values.scores import MINUS_INFINITY
from paceline.scheduler.actions import tie
from paceline.scheduler.work import Action, Kind, Resource, Role, Tie, Work

_ENTERS = {Role.PROMOTED: ("promote",), Role.UNPROMOTED: ("start", "demote")}
_LEAVES = {Role.PROMOTED: ("demote",), Role.UNPROMOTED: ("stop", "promote")}
"""The actions by which an instance comes to a role, and leaves it; else start and stop."""
_LEFT = {"stop": "stopped", "demote": "demoted", "promote": "promoted"}
"""What a collective's actions end with."""


def order_anti_colocations(work: Work) -> None:
    """Where two may never be together, the one leaving stops before the one coming starts.

    If only a role is unwanted, what counts is coming to that role and leaving it. A probe may find
    one of them, so it comes before the other's start there too.
    """
    for c in work.colocations:
        if c.score <= MINUS_INFINITY:
            sides = ((c.dependent, c.dependent_role), (c.primary, c.primary_role))
            for (one, one_role), (other, other_role) in itertools.permutations(sides):
                for leave in _LEAVES.get(one_role, ("stop",)):
                    for enter in _ENTERS.get(other_role, ("start",)):
                        _leave_before_coming(one, leave, other, enter)


def _leave_before_coming(one: Resource, leave: str, other: Resource, enter: str) -> None:
    comings = [
        action
        for coming in other.primitives()
        for action in coming.actions_of(enter)
        if action.node is not None
    ]
    begin = other.find_action(enter) if other.kind is not Kind.PRIMITIVE else None
    # Where the parts of a collective are is not looked at: all have left before the other comes,
    # and it begins when it is known where a primitive runs, and that has stopped.
    left = one.find_action(_LEFT[leave]) if one.kind is not Kind.PRIMITIVE else None
    whole = [left] if left is not None else []
    if begin is not None and one.kind is Kind.PRIMITIVE and leave == "stop":
        whole = [*one.actions_of("monitor"), *one.actions_of("stop")]
    for action in whole:
        for come in [begin] if begin is not None else comings:
            tie(action, come, Tie.ORDER)
    is_plain = one.kind is Kind.PRIMITIVE and other.kind is Kind.PRIMITIVE and leave == "stop"
    _leave_nodes_before_coming(one, leave, comings, is_known_first=is_plain)


def _leave_nodes_before_coming(
    one: Resource, leave: str, comings: list[Action], *, is_known_first: bool
) -> None:
    """On each node, let `one` leave before the other comes (and ask first where it is)."""
    by_node: dict[str, list[Action]] = {}
    for come in comings:
        if come.node is not None:
            by_node.setdefault(come.node.name, []).append(come)
    for leaving in one.primitives():
        for action in leaving.actions:
            if action.node is None or action.interval_ms or action.node.name not in by_node:
                continue
            if action.task == leave or (action.task == "monitor" and is_known_first):
                for come in by_node[action.node.name]:
                    tie(action, come, Tie.ORDER | Tie.SAME_NODE_IF_REQUIRED)
