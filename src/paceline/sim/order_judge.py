"""Rule S11: check mandatory orders against what the agents really do, and when.

For an order "A before B", with the inverse that a symmetrical order implies, B's action must not
begin

- while A's action is still running;
- if B is to start or be promoted, and no agent has reported A started or promoted;
- if B is to stop or be demoted, and that leaves A, which depends on it, running without it.

The cluster acts on reports, so a service that died unnoticed still counts as up. An order can be
kept only among nodes that are in contact, and only if the orders do not contradict each other.
"""

from collections.abc import Callable, Iterator

from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.identifiers import NodeName, base_name
from paceline.model.plan import PlannedAction
from paceline.model.values.booleans import parse_flag
from paceline.sim.agents import OCF_OK, OCF_RUNNING_PROMOTED
from paceline.sim.plan_rules.copies import find_failed_nodes
from paceline.sim.plan_rules.order_pairs import INVERSE, RISING, Pair
from paceline.sim.services import Copy, Services
from paceline.sim.terms import Terms

Place = tuple[str, NodeName]
"""A resource and a node."""


class OrderJudge:
    """Checks every start, stop, promotion and demotion as it begins."""

    def __init__(
        self,
        services: Services,
        are_in_contact: Callable[[NodeName, NodeName], bool],
        accuse: Callable[[str, str, str], None],
    ) -> None:
        """Begin with nothing started; `accuse` takes a rule, a node and a message."""
        self._services = services
        self._are_in_contact = are_in_contact
        self._accuse = accuse
        self._planned_us: dict[Place, int] = {}
        """When the plan of the latest operation was computed."""
        self._reported: dict[str, set[Place]] = {task: set() for task in RISING}
        """By start and promote: where an agent reported that state, and nothing undid it since."""
        self._migrated: set[Place] = set()
        """The sources of migrations, until their next operation."""

    def saw_begin(self, action: PlannedAction, terms: Terms) -> None:
        """Check an operation that a node begins now."""
        if action.task not in INVERSE:
            return
        self._planned_us[action.resource, action.node] = terms.planned_us
        if terms.has_order_cycle or self._only_cleans_up(action):
            return
        for pair in self._find_pairs(action, terms):
            for problem in self._find_problems(pair, action, terms):
                what = f"{action.task} {action.resource} begins although {problem}"
                self._accuse("S11", action.node, f"{what} ({pair.source})")

    def saw_end(self, action: PlannedAction, rc: int | None) -> None:
        """Note what an agent's exit status lets the cluster believe; None: it is not known."""
        place, started, promoted = (action.resource, action.node), *self._reported.values()
        may_be_done = rc in (OCF_OK, None) or action.on_fail == "ignore"
        match action.task:
            case "start" | "migrate_from" if may_be_done:
                started.add(place)
            case "migrate_to" if may_be_done:
                started.add((action.resource, action.migrate_target))
                if rc == OCF_OK:
                    self._migrated.add(place)
            case "promote" if may_be_done:
                promoted.add(place)
            case "monitor" if rc not in (NOT_RUNNING, None):
                started.add(place)
                if rc == OCF_RUNNING_PROMOTED:
                    promoted.add(place)
            case "stop" | "demote" if rc == OCF_OK:
                promoted.discard(place)
                if action.task == "stop":
                    started.discard(place)
            case _:
                pass

    def _only_cleans_up(self, action: PlannedAction) -> bool:
        """Say whether it is the stop at the source of a migration, which takes nothing away."""
        place = (action.resource, action.node)
        has_left = place in self._migrated
        self._migrated.discard(place)
        return has_left and action.task == "stop"

    def _find_pairs(self, action: PlannedAction, terms: Terms) -> list[Pair]:
        """Return the orders that every configuration in force puts before an action."""
        first, *others = (
            rulebook.orders_before(action.resource, action.task) for rulebook in terms.rulebooks
        )
        return [pair for pair in first if all(pair in each for each in others)]

    def _find_problems(self, pair: Pair, action: PlannedAction, terms: Terms) -> Iterator[str]:
        def concerns(place: Place) -> bool:
            is_near = not pair.is_per_node or place[1] == action.node
            is_own = not pair.is_in_group or _number(place[0]) == _number(action.resource)
            return is_near and is_own and base_name(place[0]) == pair.first.name

        working = self._services.working
        for place, task in working.items():
            # An operation of a later plan may overtake one that waited on a slow node.
            is_earlier = self._planned_us.get(place, 0) <= terms.planned_us
            is_first = task == pair.first_task and concerns(place)
            if is_first and is_earlier and self._counts(place[1], action, terms):
                yield f"{task} {place[0]} still runs on {place[1]}"
                return
        if not pair.is_dependency:
            return
        if pair.first_task in RISING:
            cloning = pair.first.cloning
            can_rise = pair.first_task == "start" or (cloning and cloning.promoted_max is not None)
            is_up = any(
                concerns(place) and working.get(place) not in ("stop", INVERSE[pair.first_task])
                for place in self._reported[pair.first_task]
            )
            if can_rise and not is_up:
                yield f"{pair.first.name} has yet to {pair.first_task}"
        elif self._takes_last_copy(pair, action, terms):
            for copy in self._services.copies_of(pair.first.name):
                if concerns((copy.resource, copy.node)) and self._is_left(
                    pair, copy, action, terms
                ):
                    yield f"{copy.resource} on {copy.node} has yet to {pair.first_task}"

    def _takes_last_copy(self, pair: Pair, action: PlannedAction, terms: Terms) -> bool:
        """Say whether a stop or demotion takes away the only copy that dependents can rely on.

        Dependents of a whole clone may run on while its instances are replaced, and while one
        plan hands the promoted role over, as in Pacemaker.
        """
        is_replaced = action.task == "stop" or pair.then.name in terms.promoted
        if pair.then.cloning is not None and not pair.is_per_node and is_replaced:
            return False
        copies = [
            copy
            for copy in self._services.copies_of(pair.then.name)
            if (copy.is_promoted or action.task == "stop")
            and (not pair.is_per_node or copy.node == action.node)
        ]
        return [(copy.resource, copy.node) for copy in copies] == [(action.resource, action.node)]

    def _is_left(self, pair: Pair, copy: Copy, action: PlannedAction, terms: Terms) -> bool:
        """Say whether the cluster should have stopped or demoted a dependent copy by now."""
        if pair.first_task == "demote" and not copy.is_promoted:
            return False
        is_known = not copy.excuse and not copy.failed_tasks
        nodes: list[str] = [copy.node]
        if terms.status is not None and pair.first.cloning is None:
            nodes += find_failed_nodes(terms.status, copy.resource)
        is_managed = pair.first.is_managed and not any(_is_in_maintenance(x, terms) for x in nodes)
        return is_known and is_managed and self._counts(copy.node, action, terms)

    def _counts(self, node: NodeName, action: PlannedAction, terms: Terms) -> bool:
        """Say whether the node of an action can be expected to wait for another node."""
        if node == action.node:
            return True
        return node not in terms.unclean and self._are_in_contact(node, action.node)


def _number(name: str) -> str:
    """Return an instance's number. Each is a group of its own, also after the clone is removed."""
    return name.partition(":")[2]


def _is_in_maintenance(node: str, terms: Terms) -> bool:
    return any(
        parse_flag(rulebook.values(each.attributes).get("maintenance"), False)
        for rulebook in terms.rulebooks
        for each in rulebook.configuration.nodes
        if each.name == node
    )
