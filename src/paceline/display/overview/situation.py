"""The cluster with the scheduler's reasons, worked out once; how each node and resource is."""

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass

from msgspec.structs import replace

from paceline.display.overview.records import Level
from paceline.display.problems import HELD
from paceline.display.status.confirmed_off import devices_only_for, find_confirmed_off
from paceline.display.status.view import StatusView, places, primitives, view_of_current
from paceline.model.configuration import DateExpression
from paceline.model.explanation import Explanation, NodeExplanation
from paceline.model.identifiers import NodeName, base_name
from paceline.model.serving import why_not_serving
from paceline.model.snapshot import Snapshot
from paceline.model.state import ActiveOn, NodeState, ResourceState
from paceline.scheduler.explain.explanation import explanations
from paceline.scheduler.explain.node_causes import node_explanations
from paceline.scheduler.query.current import current_before_decision
from paceline.scheduler.reading import read_state
from paceline.scheduler.run import decide

CHANGING_TASKS = frozenset({"start", "stop", "promote", "demote", "migrate_to", "migrate_from"})


@dataclass(frozen=True, slots=True, kw_only=True)
class Part:
    """A primitive or an instance, the outermost resource around it, and its reasons."""

    state: ResourceState
    top: ResourceState
    reasons: Explanation
    is_held_elsewhere: bool = False
    """It is a stateless address that answers from a node that is out of contact."""
    awaited_node: str = ""
    """A lost node that must be fenced, or confirmed to be off, before it can start."""
    is_unneeded: bool = False
    """It is the fence device of a node that is confirmed to be off."""
    left_on: Collection[str] = ()
    """The stopped nodes that have left it running."""

    @property
    def name(self) -> str:
        """Its name in the configuration: an instance's has no number."""
        return base_name(self.state.id)

    @property
    def area(self) -> str:
        """The first word of the commands for it."""
        return "stonith" if self.state.agent_class == "stonith" else "resource"

    @property
    def next_tasks(self) -> frozenset[str]:
        """What the cluster is about to do that changes its role or place."""
        return CHANGING_TASKS & {step.task for step in self.reasons.steps if step.is_possible}

    def has_cause(self, *codes: str) -> bool:
        """Say whether one of these is among its causes."""
        return any(cause.code in codes for cause in self.reasons.causes)


@dataclass(frozen=True, slots=True, kw_only=True)
class Situation:
    """All that an overview is made of. `changed_ms`: when a resource last changed on a node."""

    snapshot: Snapshot
    view: StatusView
    parts: tuple[Part, ...]
    node_reasons: Mapping[str, NodeExplanation]
    changed_ms: Mapping[tuple[str, str], int]
    has_reasons: bool = True


def situation_of(snapshot: Snapshot) -> Situation:
    """Return the situation; it costs one decision of the scheduler."""
    work, reader = read_state(snapshot, with_reasons=True)
    now = current_before_decision(snapshot, work)
    view = view_of_current(snapshot, now, updated_ms=snapshot.status.now_ms)
    work = decide(work, reader)
    reasons = {each.resource: each for each in explanations(work)}
    # Of several reasons of one node the first is the gravest.
    node_reasons: dict[str, NodeExplanation] = {
        each.node: each for each in reversed(node_explanations(work))
    }
    work.discard()
    offline = {each.name for each in view.nodes if not each.is_online}
    off = find_confirmed_off(snapshot.status) & offline
    unneeded = devices_only_for(snapshot.configuration, off)
    return Situation(
        snapshot=snapshot,
        view=view,
        parts=tuple(
            Part(
                state=each,
                top=top,
                reasons=reasons[each.id],
                is_held_elsewhere=view.is_held_elsewhere(top.id),
                awaited_node=_find_awaited_node(view, top, reasons[each.id]),
                is_unneeded=each.id in unneeded,
                left_on=view.left_running.get(base_name(each.id), ()),
            )
            for top in view.resources
            for each in _shown_primitives(top)
            if each.id in reasons
        ),
        node_reasons=node_reasons,
        changed_ms={
            (base_name(entry.resource), node): entry.last_rc_change_ms
            for node, history in view.history
            for entry in sorted(history, key=lambda each: each.last_rc_change_ms)
            if entry.task in CHANGING_TASKS
        },
    )


def _find_awaited_node(view: StatusView, top: ResourceState, reasons: Explanation) -> str:
    if wait := view.address_waits.get(top.id):
        return wait.holders[0]
    causes = (each for each in reasons.causes if each.code == "waits-for-fencing")
    return next((dict(each.facts)["node"] for each in causes), "")


def situation_without_reasons(snapshot: Snapshot, view: StatusView) -> Situation:
    """Return what runs where, for a user who may read too little to know why."""
    parts = (
        Part(
            state=replace(each, is_managed=True),
            top=top,
            reasons=Explanation(
                resource=each.id,
                role_now=each.role,
                nodes_now=(nodes := tuple(on.node for on in places(each))),
                role_next=each.role,
                node_next=nodes[0] if nodes else NodeName(""),
            ),
        )
        for top in view.resources
        for each in _shown_primitives(top)
    )
    return Situation(
        snapshot=snapshot,
        view=view,
        parts=tuple(parts),
        node_reasons={},
        changed_ms={},
        has_reasons=False,
    )


def _shown_primitives(top: ResourceState) -> Iterator[ResourceState]:
    """Yield all but the spare instances of a clone that runs, and what is gone."""
    every = tuple(primitives((top,)))
    running = {base_name(each.id) for each in every if places(each)}
    for each in every:
        is_spare = base_name(each.id) in running and not each.is_unique
        if places(each) or not (each.is_removed or is_spare):
            yield each


def judge_node(node: NodeState, view: StatusView) -> tuple[str, Level]:
    """Return how a node is, in words that follow "is"."""
    states = (
        (node.is_unclean, "unclean", Level.BROKEN),
        (not node.is_online and node.name in view.disarmed, "offline and disarmed", Level.WARNING),
        (node.is_pending, "joining", Level.BUSY),
        (not node.is_online, "offline", Level.WARNING),
        (node.name in view.restarting, "being upgraded", Level.BUSY),
        (node.name in view.silent, "not responding", Level.WARNING),
        (node.is_shutting_down, "shutting down", Level.BUSY),
        (node.in_maintenance, "in maintenance", Level.WARNING),
        (node.is_standby or node.is_standby_by_failure, "in standby", Level.WARNING),
    )
    return next(((word, level) for is_so, word, level in states if is_so), ("online", Level.WELL))


def judge_part(part: Part, on: ActiveOn | None) -> tuple[str, Level]:
    """Return how a resource is on a node where it is active; with None, one that is nowhere."""
    state = part.state
    if part.is_held_elsewhere and not state.is_disabled:
        return HELD, Level.WARNING
    if part.is_unneeded and (on is None or why_not_serving(state, on)):
        return "not needed while its node is off", Level.OFF
    if on is None:
        if "start" in part.next_tasks and part.awaited_node:
            return f"waiting until {part.awaited_node} is off", Level.BROKEN
        if "start" in part.next_tasks:
            return "about to start", Level.BUSY
        if state.is_disabled or part.has_cause("target-role", "stop-all-resources"):
            return "disabled", Level.OFF
        # At the second site of two it is usual to have no ticket.
        return "stopped", Level.WARNING if part.has_cause("ticket") else Level.BROKEN
    role, why = on.role.lower(), why_not_serving(state, on)
    # A fence device starts elsewhere before its lost node is fenced, on purpose.
    is_twice = part.has_cause("several") and state.agent_class != "stonith"
    is_pending = state.pending_task not in ("", "Monitoring") and not on.is_staying
    states = (
        (state.is_blocked and on.is_node_online, "blocked", Level.BROKEN),
        (on.node in part.left_on, "left running, state unknown", Level.WARNING),
        (why == "unknown", "DOWN (node lost)", Level.BROKEN),
        (why == "failed", why, Level.BROKEN),
        (is_pending, state.pending_task.lower(), Level.BUSY),
        (is_twice, f"{role}, also active on another node", Level.BROKEN),
        (not state.is_managed, f"{role}, unmanaged", Level.WARNING),
        (bool(part.next_tasks), role, Level.BUSY),
    )
    return next(((word, level) for is_so, word, level in states if is_so), (role, Level.WELL))


def pause_end_ms(snapshot: Snapshot, node: NodeState) -> int:
    """Return when a node's maintenance, or else its standby, ends by itself; 0 for never."""
    attribute = "maintenance" if node.in_maintenance else "standby"
    ends = (
        condition.end_ms
        for configured in snapshot.configuration.nodes
        if configured.name == node.name and (node.in_maintenance or node.is_standby)
        for each in configured.attributes
        if each.rule is not None and attribute in dict(each.pairs)
        for condition in each.rule.expressions
        if isinstance(condition, DateExpression) and condition.end_ms
    )
    return min((end_ms for end_ms in ends if end_ms > snapshot.status.now_ms), default=0)
