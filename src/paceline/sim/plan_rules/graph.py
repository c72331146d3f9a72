"""The plan as a graph: the ancestors of each action, and the rule *acyclic*."""

from collections.abc import Collection, Iterator, Mapping
from graphlib import CycleError, TopologicalSorter

from paceline.model.identifiers import ActionId
from paceline.model.plan import ActionKind, Plan, PlannedAction
from paceline.sim.plan_rules.violation import Rule, Violation, describe

Waits = Mapping[ActionId, Collection[ActionId]]
"""For each action, the actions that it waits for."""


def check_acyclic(plan: Plan) -> Iterator[Violation]:
    """Every action waits only for actions of the plan, and never for itself."""
    by_id = {action.id: action for action in plan.actions}
    for action in plan.actions:
        for missing in (each for each in action.after if each not in by_id):
            yield Violation(Rule.ACYCLIC, action, f"waits for action {missing}, which is missing")
    try:
        TopologicalSorter({each.id: _waits_of(each, plan) for each in plan.actions}).prepare()
    except CycleError as error:
        cycle = [by_id[each] for each in error.args[1]]
        path = ", ".join(describe(each) for each in cycle[1:-1])
        yield Violation(Rule.ACYCLIC, cycle[0], f"waits for itself, through: {path}")


def _waits_of(action: PlannedAction, plan: Plan) -> tuple[ActionId, ...]:
    """Return what an action waits for. The log shuts a node down after all its operations."""
    if action.task != "do_shutdown":
        return action.after
    operations = (each for each in plan.actions if each.kind is ActionKind.RESOURCE)
    return (*action.after, *(each.id for each in operations if each.node == action.node))


def reachable(waits: Waits, start: ActionId) -> frozenset[ActionId]:
    """Return all that an action waits for, directly or through others."""
    found: set[ActionId] = set()
    queue = list(waits[start])
    while queue:
        each = queue.pop()
        if each not in found:
            found.add(each)
            queue.extend(waits[each])
    return frozenset(found)


class Graph:
    """Answers which action has ended before another begins."""

    def __init__(self, plan: Plan, in_flight: Collection[ActionId]) -> None:
        """Take an acyclic plan. Its actions in flight have begun, so they wait for nothing."""
        self.waits: Waits = {
            each.id: () if each.id in in_flight else each.after for each in plan.actions
        }
        self._ancestors: dict[ActionId, frozenset[ActionId]] = {}

    def is_before(self, first: PlannedAction, then: PlannedAction) -> bool:
        """Say whether `first` has ended, as planned, whenever `then` begins."""
        if then.id not in self._ancestors:
            self._ancestors[then.id] = reachable(self.waits, then.id)
        return first.id in self._ancestors[then.id]
