"""The rule *ordered*: mandatory orders, sets and groups hold, and so do their inverses.

For an order "A before B" and an action of B, three things are checked:

- it waits for A's action, where the plan has one;
- it waits for A's action in flight, also where the plan does not have that;
- A is in the state that the order asks for: B does not start while A is stopped, and A is not
  stopped while B keeps running.
"""

from collections.abc import Iterator
from itertools import combinations

from paceline.model.identifiers import ActionId
from paceline.model.plan import ActionKind, PlannedAction
from paceline.sim.plan_rules.copies import Copy
from paceline.sim.plan_rules.facts import Facts
from paceline.sim.plan_rules.graph import reachable
from paceline.sim.plan_rules.order_pairs import INVERSE, RISING, Pair, find_pairs
from paceline.sim.plan_rules.resources import Resource
from paceline.sim.plan_rules.violation import Rule, Violation, describe

BEGINS = {"start": ("start", "migrate_to", "migrate_from")}
ENDS = {"start": ("start", "migrate_from")}
"""A live migration stands for the start on its target."""
FALLING = ("stop", "demote")


def check_ordered(facts: Facts) -> Iterator[Violation]:
    """Check every action that an order puts second.

    Exemption: like a deleted resource, an instance whose name is no longer configured is in no
    group and under no constraint.
    """
    pairs = [
        (pair, then)
        for pair in find_pairs(facts.snapshot, facts.resources)
        for then in facts.operations(pair.then, *BEGINS.get(pair.then_task, (pair.then_task,)))
        if facts.resources.is_configured(then.resource)
    ]
    excused = _contradictory(facts, pairs)
    for pair, then in pairs:
        if pair.source not in excused and _is_bound(facts, pair, then):
            for problem in _problems(facts, pair, then):
                yield Violation(Rule.ORDERED, then, f"{problem} ({pair.source})")


def _is_bound(facts: Facts, pair: Pair, then: PlannedAction) -> bool:
    """Say whether the order can be held against this action."""
    here = [each for each in facts.copies(pair.then) if facts.is_about(then, each)]
    if then.task == "stop" and not here:
        # Exemption: this stop only cleans up, as after a migration. It takes nothing away.
        return False
    partners = [each for each in facts.copies(pair.first) if each.node == then.node]
    has_twins = len(here) > 1 or any(
        facts.is_same_instance(one.name, other.name) for one, other in combinations(partners, 2)
    )
    # Exemption: a plan has one name for two anonymous instances on a node, so it cannot be told
    # which of them belong together.
    return not (pair.is_per_node and has_twins) and not facts.is_in_flight(then)


def _problems(facts: Facts, pair: Pair, then: PlannedAction) -> Iterator[str]:
    for first in _firsts(facts, pair, then):
        if not facts.graph.is_before(first, then):
            yield f"does not wait for {describe(first)}"
    copies = [
        each
        for each in facts.copies(pair.first)
        if _applies(facts, pair, each.name, each.node, then)
    ]
    for copy in copies:
        if copy.in_flight == pair.first_task and not _awaits(facts, copy, then):
            yield f"does not wait for {copy}"
    if not pair.is_dependency:
        return
    if pair.first_task in RISING:
        if not _is_up(facts, pair, copies, then):
            yield f"may begin although {pair.first.name} does not {pair.first_task}"
    else:
        for copy in copies:
            if _is_left_up(facts, pair, copy, then):
                yield f"may begin although {copy} does not {pair.first_task}"


def _firsts(facts: Facts, pair: Pair, then: PlannedAction) -> list[PlannedAction]:
    """Return the actions of the plan that the order puts before this one."""
    tasks = ENDS.get(pair.first_task, (pair.first_task,))
    if then.migrate_target and pair.first_task == "start":
        # Exemption: where both migrate live, both are up all the time.
        tasks = ("start",)
    return [
        each
        for each in facts.operations(pair.first, *tasks)
        if _applies(facts, pair, each.resource, each.node, then)
    ]


def _applies(facts: Facts, pair: Pair, name: str, node: str, then: PlannedAction) -> bool:
    """Say whether the order holds between that instance of its first resource and the action."""
    cloning = pair.first.cloning
    is_numbered = pair.is_in_group and cloning is not None and cloning.is_unique
    if is_numbered and name.partition(":")[2] != then.resource.partition(":")[2]:
        # Two instances of a unique cloned group are two groups, also where they share a node.
        return False
    return facts.resources.is_configured(name) and _is_near(pair, node, then)


def _is_near(pair: Pair, node: str, then: PlannedAction) -> bool:
    if pair.is_per_node and (pair.first.bundle or pair.then.bundle):
        # Exemption: an interleaved bundle is ordered by its containers, which pairs do not name.
        return False
    return not pair.is_per_node or node == (then.migrate_target or then.node)


def _awaits(facts: Facts, copy: Copy, then: PlannedAction) -> bool:
    """Say whether the action begins only after the copy's operation in flight has ended.

    Any operation on that copy will do, because a node runs one at a time for each resource.
    """
    if copy.in_flight in RISING and (
        copy.node in facts.fencings or facts.operations_on(copy, "stop", INVERSE[copy.in_flight])
    ):
        # Exemption: the plan takes this copy down again, so nothing is to be built on it.
        return True
    if copy.in_flight in RISING and copy.node in facts.members.being_fenced:
        # Exemption: the same holds if that fencing is already under way.
        return True
    if then.task in FALLING and facts.is_out_of_reach(copy.node):
        # Exemption: no result will come from there, and a stop, as for lack of quorum, cannot wait.
        return True
    operations = facts.operations_on(copy, "start", "stop", "promote", "demote", "migrate_to")
    return facts.has_ended(copy, then) or any(
        facts.graph.is_before(each, then) for each in operations
    )


def _is_up(facts: Facts, pair: Pair, copies: list[Copy], then: PlannedAction) -> bool:
    """Say whether the first resource is started, or promoted, somewhere when the action begins."""
    if _firsts(facts, pair, then) or (pair.is_per_node and (pair.first.bundle or pair.then.bundle)):
        return True
    if pair.first_task == "start" and _has_container(facts, pair.first):
        return True
    behind = facts.reconnected(pair.first)
    copies = [*copies, *(one for one in behind if _applies(facts, pair, one.name, one.node, then))]
    copies = [each for each in copies if each.node not in facts.fencings]
    if pair.first_task == "start" and not pair.first.is_managed:
        # With another agent or parameters its monitor misses the copy that the record shows.
        copies = [
            *copies,
            *(each for each in facts.recorded(pair.first) if _is_near(pair, each.node, then)),
        ]
    if pair.first_task == "start":
        is_migrating = bool(facts.operations(pair.first, "migrate_from"))
        return is_migrating or any(not facts.operations_on(each, "stop") for each in copies)
    return any(each.is_promoted and not facts.operations_on(each, "demote") for each in copies)


def _has_container(facts: Facts, inside: Resource) -> bool:
    """Say whether the resource is in a bundle that has a running container after the plan.

    Exemption: as in Pacemaker, a bundle counts as started while one of its containers is, whether
    or not the resource inside runs.
    """
    return any(
        facts.operations(container, "start")
        or any(not facts.operations_on(each, "stop") for each in facts.copies(container))
        for container in facts.resources.bundle_containers.get(inside.bundle, ())
    )


def _is_left_up(facts: Facts, pair: Pair, copy: Copy, then: PlannedAction) -> bool:
    """Say whether a copy that had to stop, or be demoted, first loses what it depends on."""
    if facts.operations_on(copy, pair.first_task) or facts.has_ended(copy, then):
        return False
    if facts.is_guest_fenced_by(copy.node, then):
        # Exemption: this stop is how the copy ends, because its guest cannot be asked.
        return False
    # Exemption: a failed demotion is recovered by a stop, which follows the clone's demotions.
    if pair.first_task == "demote" and (not copy.is_promoted or copy.has_failed_demotion):
        return False
    # Exemption: the cluster may not stop an unmanaged resource; the user has taken charge of it.
    return facts.is_managed(copy) and _takes_last_copy(facts, pair, copy, then)


def _takes_last_copy(facts: Facts, pair: Pair, dependant: Copy, then: PlannedAction) -> bool:
    """Say whether a stop, or a demotion, leaves the dependant without the resource."""
    copies = [
        each
        for each in facts.copies(pair.then)
        if _is_near(pair, each.node, then) and (each.is_promoted or then.task == "stop")
    ]
    if not copies or any(not facts.operations_on(each, then.task) for each in copies):
        return False
    if len(facts.operations(pair.then, then.task)) < len(copies):
        # Two anonymous instances on a node have one name, but one operation ends only one of them.
        return False
    # Exemption: a resource that migrates live is up all the time.
    if facts.operations(pair.then, "migrate_from"):
        return False
    if then.task == "stop" and _has_container(facts, pair.then):
        return False
    cloning = pair.then.cloning
    replacements = facts.operations(pair.then, INVERSE[then.task])
    if cloning is None or pair.is_per_node or not replacements:
        return True
    # Exemption: unless it is interleaved, an order is about the clone as a whole. As in Pacemaker,
    # a dependant keeps running while one plan takes instances down and brings others up. It only
    # has to restart with an instance on its own node, and not even then with clone-min.
    is_local = all(each.node == dependant.node for each in replacements)
    return is_local and then.node == dependant.node and not cloning.instances_min


def _contradictory(facts: Facts, pairs: list[tuple[Pair, PlannedAction]]) -> set[str]:
    """Return the orders that no plan with these actions could satisfy together.

    Exemption: the scheduler breaks such a cycle between two resources and reports it (ADR 0012).
    """
    if not any(each.code == "order-loop" for each in facts.plan.findings):
        return set()
    waits: dict[ActionId, set[ActionId]] = {each.id: set(each.after) for each in facts.plan.actions}
    wanted = [
        (pair, step, then)
        for pair, then in pairs
        for first in (*_firsts(facts, pair, then), *_implied_firsts(facts, pair, then))
        for step in (first, *_stops_at_source(facts, first))
    ]
    for _, first, then in wanted:
        waits[then.id].add(first.id)
    return {pair.source for pair, first, then in wanted if then.id in reachable(waits, first.id)}


def _implied_firsts(facts: Facts, pair: Pair, then: PlannedAction) -> list[PlannedAction]:
    """Return the stops or demotions that the order puts first, and that a fencing stands for."""
    return [
        each
        for each in facts.plan.actions
        if each.kind is ActionKind.PSEUDO and each.task == pair.first_task in FALLING
        if facts.resources.get(each.resource).name == pair.first.name
        and _applies(facts, pair, each.resource, each.node, then)
    ]


def _stops_at_source(facts: Facts, action: PlannedAction) -> list[PlannedAction]:
    """Return the stop that completes a live migration. A start would come after it, too."""
    stops = facts.operations(facts.resources.get(action.resource), "stop")
    return [each for each in stops if each.node == action.migrate_source]
