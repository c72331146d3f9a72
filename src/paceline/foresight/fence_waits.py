"""The work that waits for a fencing, now or after the steps of a command.

A fencing that fails may need a person, and then so does all that a plan orders after it.
"""

from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

from paceline.cib.fencing.ability import find_unfenceable
from paceline.foresight.course import Change
from paceline.foresight.remaining import with_followers
from paceline.foresight.rounds import Rounds, is_fencing
from paceline.foresight.world import Step
from paceline.model.configuration import Configuration
from paceline.model.identifiers import NodeName, base_name
from paceline.model.plan import ActionKind, Plan, PlannedAction
from paceline.model.resource_tree import primitives_in, with_inner
from paceline.model.serving import serving_in
from paceline.model.snapshot import Snapshot
from paceline.model.status import OperationOutcome
from paceline.scheduler.run import run
from paceline.scheduler.transition.plan import make_plan

_VERBS = {
    "start": "start",
    "stop": "stop",
    "promote": "be promoted",
    "demote": "be demoted",
    "migrate_to": "migrate",
    "do_shutdown": "leave the cluster",
}
"""The tasks that users wait for."""


class Waiting(NamedTuple):
    """A task of a primitive or a node. If it `is_implied`, the fencing itself stands for it."""

    subject: str
    task: str
    is_implied: bool

    @property
    def text(self) -> str:
        """A clause that "until NODE is fenced" can follow."""
        verb = "count as stopped" if self.is_implied else _VERBS[self.task]
        return f"{self.subject} cannot {verb}"


class FenceWaits(NamedTuple):
    """The nodes that are to be fenced, and what waits for that.

    `failed` are the targets whose fencing was tried and is not expected to work. `busy` are the
    resources and nodes with other work, which runs or can begin.
    """

    targets: tuple[NodeName, ...]
    failed: tuple[NodeName, ...]
    waiting: tuple[Waiting, ...]
    busy: frozenset[str]


def find_fence_waits(cluster: Snapshot) -> FenceWaits:
    """Return what waits for a fencing now."""
    work = run(cluster)
    plan = make_plan(work)
    targets = tuple(each.node for each in plan.actions if is_fencing(each))
    behind = with_followers(plan, filter(is_fencing, plan.actions))
    waiting = (
        Waiting(_subject(each), each.task, each.kind is ActionKind.PSEUDO)
        for each in plan.actions
        if each.id in behind and each.node and each.task in _VERBS
    )
    # A notification only announces other work. While that waits, every plan repeats it.
    real = (x for x in plan.actions if x.kind is not ActionKind.PSEUDO and x.task != "notify")
    planned = (x for x in real if x.id not in behind)
    rows = (row for node in cluster.status.nodes if node.is_online for row in node.history)
    running = (row.resource for row in rows if row.outcome is OperationOutcome.PENDING)
    attributes = {node.name: tuple(node.attributes.items()) for node in work.nodes}
    return FenceWaits(
        targets=targets,
        failed=tuple(each for each in targets if _has_failed(cluster, each, attributes[each])),
        waiting=tuple(sorted(waiting, key=lambda each: each.is_implied)),
        busy=frozenset((*map(_subject, planned), *map(base_name, running))),
    )


def foresee_fence_waits(
    now: Snapshot, steps: Sequence[Change], resources: Collection[str]
) -> FenceWaits | None:
    """Return what a command would wait for if the present fencings never ended; None if nothing.

    That is the work for its `resources`, and any other work that its steps add.
    """
    before = find_fence_waits(now)
    if not before.targets:
        return None
    own: list[Waiting] = []
    for cluster in _WithoutFencing(now, ()).follow(steps):
        then, named = find_fence_waits(cluster), primitives_of(cluster.configuration, resources)
        if not then.targets:
            break
        own += (
            each
            for each in then.waiting
            if each.subject in named or not (each.is_implied or each in before.waiting)
        )
    return before._replace(waiting=tuple(own)) if own else None


def changes_fencing(old: Configuration, new: Configuration) -> bool:
    """Say whether the fence devices or levels differ, so that a failed fencing may now work."""
    before, after = (
        {
            (each.id, each.agent, each.parameters)
            for each in primitives_in(configuration.resources)
            if each.agent.agent_class == "stonith"
        }
        for configuration in (old, new)
    )
    return before != after or old.fencing_levels != new.fencing_levels


def interrupts_service(now: Snapshot, waits: FenceWaits) -> bool:
    """Say whether something that serves now would have to wait before it serves again."""
    serving = {base_name(each.resource) for each in serving_in(now.status)}
    return any(x.subject in serving and x.task in ("start", "promote") for x in waits.waiting)


def primitives_of(configuration: Configuration, resources: Collection[str]) -> set[str]:
    """Return the primitives among and inside these resources. Other names are ignored."""
    named = (each for each in with_inner(configuration.resources) if each.id in resources)
    return {each.id for each in primitives_in(named)}


def _subject(action: PlannedAction) -> str:
    return base_name(action.resource) or action.node


def _has_failed(cluster: Snapshot, node: NodeName, attributes: tuple[tuple[str, str], ...]) -> bool:
    ends = [x.state for x in cluster.status.fencing if x.target == node and x.state != "pending"]
    return ends[-1:] == ["failed"] and bool(
        find_unfenceable(cluster.configuration, cluster.status, node, attributes)
    )


class _WithoutFencing(Rounds):
    """A cluster in which no fencing succeeds."""

    def follow(self, steps: Sequence[Change]) -> Iterator[Snapshot]:
        """Yield the cluster after each step, when it has done all that it can."""
        for step in steps:
            self.snapshot = step(self.snapshot)
            self.settle()
            yield self.snapshot

    def _decide(self) -> Plan:
        return make_plan(run(self.snapshot))

    def _fence(self, action: PlannedAction) -> bool:
        return False

    def _note(self, before: Snapshot, steps: tuple[Step, ...]) -> bool:
        return False
