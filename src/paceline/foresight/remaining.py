"""The work that the cluster still has to do, by resource or node.

A command that waits uses it to tell its own work from work that was under way before it.
"""

from collections.abc import Collection, Iterable, Mapping
from typing import NamedTuple

from paceline.model.identifiers import ActionId, base_name
from paceline.model.plan import ActionKind, Plan, PlannedAction
from paceline.model.snapshot import Snapshot
from paceline.model.status import OperationOutcome
from paceline.scheduler import schedule

UNDECIDED = "the next plan"
"""The subject of work that is not known yet. No resource can have this name."""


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
    status, plan = cluster.status, schedule(cluster)
    found: dict[str, set[Step]] = {}

    def add(resource: str, step: Step) -> None:
        found.setdefault(base_name(resource) or f"node {step.node}", set()).add(step)

    # A stop on a lost node that need not wait for the fencing is in every plan, and is no work.
    due = with_followers(plan, (x for x in plan.actions if x.kind is not ActionKind.PSEUDO))
    for action in plan.actions:
        if action.id in due and (action.resource or action.kind is not ActionKind.PSEUDO):
            add(action.resource, Step(action.task, action.node, action.interval_ms, action.digest))
    for node in status.nodes:
        for entry in node.history:
            if entry.outcome is OperationOutcome.PENDING:
                add(entry.resource, Step(entry.task, node.name, entry.interval_ms))
    for record in status.fencing:
        if record.state == "pending":
            add("", Step(record.action, record.target))
    is_forming = not status.coordinator or any(node.is_pending for node in status.nodes)
    if is_forming or plan.has_more:
        found[UNDECIDED] = set()
    return {subject: frozenset(steps) for subject, steps in found.items()}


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
