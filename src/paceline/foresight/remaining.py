"""The work that the cluster still has to do, by resource or node.

A command that waits uses it to tell its own work from work that was under way before it.
"""

from collections.abc import Collection, Iterable, Mapping
from typing import NamedTuple

from paceline.foresight.rounds import play_plan
from paceline.model.identifiers import ActionId, base_name
from paceline.model.plan import AWAIT_ANSWER, ActionKind, Plan, PlannedAction
from paceline.model.snapshot import Snapshot
from paceline.model.status import OperationOutcome
from paceline.scheduler import schedule

UNDECIDED = "the next plan"
"""The subject of work that is not known yet. No resource can have this name."""
PLANS_MAX = 3
"""How many plans are foreseen. What may follow them is `UNDECIDED`."""


class Step(NamedTuple):
    """One operation that runs or is planned. `digest` stands for its parameters."""

    task: str
    node: str
    interval_ms: int = 0
    digest: str = ""


Remaining = Mapping[str, frozenset[Step]]
"""Steps by subject: a resource as it is configured, `node NAME`, or `UNDECIDED`."""


def remaining_work(cluster: Snapshot) -> Remaining:
    """Return the operations and fencings that run, and those that the scheduler wants next."""
    status, plans = cluster.status, _next_plans(cluster)
    found: dict[str, set[Step]] = {}

    def add(resource: str, step: Step) -> None:
        found.setdefault(base_name(resource) or f"node {step.node}", set()).add(step)

    for plan in plans:
        # A stop on a lost node that need not wait for the fencing is in every plan, and is no work.
        due = with_followers(plan, (x for x in plan.actions if x.kind is not ActionKind.PSEUDO))
        for each in plan.actions:
            if each.id in due and (each.resource or each.kind is not ActionKind.PSEUDO):
                add(each.resource, Step(each.task, each.node, each.interval_ms, each.digest))
    for node in status.nodes:
        for entry in node.history:
            if entry.outcome is OperationOutcome.PENDING:
                add(entry.resource, Step(entry.task, node.name, entry.interval_ms))
    for record in status.fencing:
        if record.state == "pending":
            add("", Step(record.action, record.target))
    is_forming = not status.coordinator or any(node.is_pending for node in status.nodes)
    if is_forming or plans[-1].has_more:
        found[UNDECIDED] = set()
    return {subject: frozenset(steps) for subject, steps in found.items()}


def _next_plans(cluster: Snapshot) -> list[Plan]:
    """Return the next plan, and those that are known to follow it.

    They begin only when it has ended. A slow stop would otherwise keep every command waiting.
    """
    plans = [schedule(cluster)]
    while plans[-1].has_more and len(plans) < PLANS_MAX and all(map(_is_plain, plans[-1].actions)):
        cluster = play_plan(cluster, plans[-1], ()).snapshot
        plans.append(schedule(cluster))
    return plans


def _is_plain(action: PlannedAction) -> bool:
    """Say whether its success reveals nothing new, as a probe or a promotion score would."""
    if action.kind is ActionKind.PSEUDO:
        return action.task != AWAIT_ANSWER
    is_known = action.task in ("start", "stop") or action.interval_ms > 0
    return is_known and "promoted_max" not in dict(action.meta)


def with_followers(plan: Plan, firsts: Iterable[PlannedAction]) -> set[ActionId]:
    """Return these actions and all that wait for them, directly or through others."""
    followers: dict[ActionId, list[ActionId]] = {}
    for action in plan.actions:
        for first in action.after:
            followers.setdefault(first, []).append(action.id)
    found: set[ActionId] = set()
    left = [each.id for each in firsts]
    while left:
        found.add(number := left.pop())
        left += followers.pop(number, ())
    return found


def unrelated_work(
    before: Snapshot, after: Snapshot, resources: Collection[str], nodes: Collection[str]
) -> frozenset[str]:
    """Return the subjects whose work was due before a change, and is not the change's concern.

    A change that names `resources` or `nodes` concerns the work for those. Any other concerns all
    work that it alters; that would be too much for the first, as nearly every start or stop alters
    where the scheduler balances other resources.
    """
    old, new, named = remaining_work(before), remaining_work(after), {n.lower() for n in nodes}

    def is_concerned(subject: str) -> bool:
        if not resources and not nodes:
            return new.get(subject) != old[subject]
        steps = new.get(subject, ())
        return subject in resources or any(step.node.lower() in named for step in steps)

    return frozenset(each for each in old if each != UNDECIDED and not is_concerned(each))
