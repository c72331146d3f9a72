"""Phase: requirement and impossibility spread along the ties until nothing changes.

An action that is required may require others; one that is impossible may make others impossible.
Helper steps of collectives (*summaries*) have no flags of their own: they are as their parts are,
and hand on to the parts what is asked of them.
"""

from collections import deque

from paceline.model.values.scores import INFINITY
from paceline.scheduler.actions import DONE_TASK, INVERSE, NO_PARTNER, UNCONFIRMED, is_in_flight
from paceline.scheduler.work import Action, Kind, Node, Role, Tie, Work

VISITS_PER_ACTION_MAX = 200
"""A bound on the work: far more than any real configuration needs; a loop ends here."""
_DEMANDING = ~(Tie.ORDER | Tie.BLOCKS | Tie.PROBE)
"""A mask: a tie without any of these spreads nothing from a single action that is possible.

Most ties are such: in a clone, there is one from each probe to each start.
"""


def is_required(action: Action, node: Node | None = None) -> bool:
    """Say whether the action must be done; of a clone, with `node`, by its instances there."""
    if not action.is_summary:
        return not action.is_optional
    if action.always_in_graph:
        return True
    if node is not None and action.resource is not None and action.resource.kind is Kind.CLONE:
        return any(is_required(each) for each in action.children if _is_on(each, node))
    return any(is_required(each) for each in action.children)


def _is_on(action: Action, node: Node) -> bool:
    if not action.is_summary:
        return action.node is node
    return any(_is_on(each, node) for each in action.children)


def asks(action: Action, node: Node | None = None) -> bool:
    """Say whether the action asks something of those tied to it.

    A bundle starts and stops, in the eyes of others, when its containers do: that only what is
    inside starts again is none of their business. Nor is it news that a start goes on.
    """
    if not action.is_summary:
        return not action.is_optional and not action.is_repeated
    if action.always_in_graph:
        return True
    rsc, parts = action.resource, action.children
    kind = rsc.kind if rsc is not None else None
    if kind is Kind.BUNDLE and action.task in ("start", "running", "stop", "stopped"):
        parts = [each for each in parts if not each.is_summary]
    elif kind is Kind.CLONE and node is not None:
        parts = [each for each in parts if _is_on(each, node)]
    return any(asks(each) for each in parts)


def is_possible(action: Action) -> bool:
    """Say whether the action can be done."""
    if not action.is_summary:
        return action.is_runnable
    if not action.is_runnable:
        return False
    if action.min_first:
        return sum(1 for each in action.children if is_possible(each)) >= action.min_first
    if action.needs_all:
        return _all_members_possible(action)
    if not action.children:
        return action.task in ("stop", "stopped", "demote", "demoted") or (
            action.resource is not None
            and action.resource.is_active()
            and not any(c.is_managed for c in action.resource.primitives())
        )
    return any(is_possible(each) for each in action.children)


def _all_members_possible(action: Action) -> bool:
    if not all(is_possible(each) for each in action.children):
        return False
    rsc = action.resource
    if rsc is None or action.task not in ("start", "running", "promote", "promoted"):
        return True
    if action.task in ("promote", "promoted"):
        # Each member must have a promotion, be it only that of an instance that stays promoted.
        return 0 < len(action.children) == len(rsc.children)
    return all(child.assigned is not None or child.is_timer for child in rsc.children)


class Spreader:
    """Carries out the spreading; the queue holds actions whose flags changed."""

    def __init__(self, work: Work) -> None:
        """Begin with every action, in the order of creation."""
        self._queue: deque[Action] = deque(work.actions)
        for action in work.actions:
            action.is_queued = True
        self._deferred: deque[tuple[Action, Action]] = deque()
        """Starts that require another action, but only if they turn out to be possible."""
        self._visits_left = VISITS_PER_ACTION_MAX * max(1, len(work.actions))

    def run(self) -> None:
        """Spread until nothing changes."""
        queue = self._queue
        for action in list(queue):
            # Impossible from the beginning: for lack of quorum, on a node that is not there.
            if not action.is_runnable and not action.is_summary:
                self._block_companions(action)
        while (queue or self._deferred) and self._visits_left > 0:
            self._visits_left -= 1
            if not queue:
                first, then = self._deferred.popleft()
                if _takes_effect(first, then):
                    self.require(then, f"after {describe(first)}")
                continue
            action = queue.popleft()
            action.is_queued = False
            for then, kind in action.before:
                if kind & _DEMANDING or (
                    (action.is_summary or not action.is_runnable) and kind & Tie.BLOCKS
                ):
                    self._update(action, then, kind)
            for first, kind in action.after:
                if kind & _DEMANDING or (
                    (first.is_summary or not first.is_runnable) and kind & Tie.BLOCKS
                ):
                    self._update(first, action, kind)

    def _changed(self, action: Action) -> None:
        if not action.is_queued:
            action.is_queued = True
            self._queue.append(action)
        for parent in action.parents:
            self._changed(parent)

    def require(self, action: Action, reason: str) -> None:
        """Require an action, or all parts of a summary."""
        if action.is_summary:
            for each in action.children:
                self.require(each, reason)
        elif action.is_optional:
            rsc = action.resource
            if (
                rsc is not None
                and not rsc.is_managed
                and not rsc.blocked
                and action.task in ("start", "stop", "promote", "demote")
            ):
                return
            action.require(reason)
            self._changed(action)
        elif action.is_repeated:
            # It is starting already, without what should have been there first: so it starts anew.
            action.is_repeated = False
            self._changed(action)

    def block(self, action: Action, reason: str) -> None:
        """Make an action impossible, or all parts of a summary."""
        if action.is_summary:
            if not action.children and action.is_runnable:
                action.is_runnable = False
                self._changed(action)
            for each in action.children:
                self.block(each, reason)
        elif action.task in ("stop", "demote") and is_in_flight(action):
            # It happens whatever is decided now, and others have to wait for it.
            return
        elif action.is_runnable:
            action.block(reason)
            self._changed(action)
            self._block_companions(action)

    def _block_companions(self, action: Action) -> None:
        """What must be with a resource cannot start (or be promoted) where that cannot."""
        rsc = action.resource
        if rsc is None or action.task not in ("start", "promote"):
            return
        group = rsc.parent if rsc.parent is not None and rsc.parent.kind is Kind.GROUP else None
        if rsc.blocked and (group is None or group.children[0] is not rsc):
            # It stays as it is, and who is with it may come; but not to a group that cannot begin.
            return
        role = Role.PROMOTED if action.task == "promote" else Role.UNKNOWN
        holders = [rsc]
        if group is not None:
            holders.append(group)
        clone = rsc.clone
        if clone is not None:
            begin = clone.find_action(action.task)
            if begin is not None and not is_possible(begin):
                holders.append(clone)
        for holder in holders:
            for c in holder.with_this:
                if c.score < INFINITY or c.primary_role is not role:
                    continue
                if c.dependent.parent is not None and c.dependent.parent is rsc.parent:
                    continue
                task = "promote" if c.dependent_role is Role.PROMOTED else "start"
                for dependent in c.dependent.primitives():
                    for other in dependent.actions_of(task):
                        self.block(other, f"colocation with {describe(action)}")

    def _update(self, first: Action, then: Action, kind: int) -> None:
        if _are_at_rest(first, then):
            return
        if kind & (Tie.SAME_NODE | Tie.SAME_NODE_IF_REQUIRED) and first.node is not then.node:
            return
        if (first.is_migratable or then.is_migratable) and first.resource is not then.resource:
            kind &= _kept_by_migration(first, then)
        if kind & Tie.FIRST_REQUIRES_THEN and asks(first, _place_of(then)):
            is_rising = first.task in ("start", "running", "promote", "promoted")
            if is_rising and (then.task in ("stop", "demote") or _is_of_clone(first)):
                self._deferred.append((first, then))
            else:
                self.require(then, f"after {describe(first)}")
            if _is_stuck(first):
                self.block(then, f"after {describe(first)}")
        if kind & Tie.THEN_REQUIRES_FIRST and asks(then, first.node) and not then.is_dangle:
            if not first.is_summary and not _is_of_clone(then):
                # Parts of a collective stop because their start is required or impossible; so does
                # who needs a clone: that one of its instances leaves is no reason.
                self.require(first, f"before {describe(then)}")
            if _is_stuck(first):
                self.block(then, f"after {describe(first)}")
        elif kind & Tie.THEN_REQUIRES_FIRST and _is_last_of_clone(then) and _is_stuck(first):
            self.block(then, f"after {describe(first)}")
        if kind & Tie.THEN_REQUIRES_FIRST_IF_PROMOTED and is_required(then):
            self.require(first, f"before {describe(then)}")
            if _is_stuck(first):
                self.block(then, f"after {describe(first)}")
        if kind & Tie.STUCK_BLOCKS and asks(then) and _is_stuck(first):
            self.block(then, f"after {describe(first)}")
        if kind & Tie.RESTART:
            self._restart(first, then)
        if kind & Tie.BLOCKS and not is_possible(first) and not _is_harmless(first):
            self.block(then, f"after {describe(first)}")
        if kind & (Tie.BLOCKS | Tie.ASYMMETRIC) and first.task == "promoted" and not first.children:
            # An unmanaged clone without a promoted instance stops nobody, but lets nobody start.
            for each in filter(asks, leaves(then)):
                self.block(each, f"after {describe(first)}")
        if kind & Tie.ASYMMETRIC:
            self._asymmetric(first, then)

    def _restart(self, stop: Action, start: Action) -> None:
        rsc = start.resource
        is_repeated = start.is_repeated and start.node is stop.node
        is_interrupted = stop.task == "stop" or _loses_dependency(stop)
        if not start.is_optional and not is_repeated and is_interrupted:
            self.require(stop, start.reason or "restart")
        if not start.is_runnable and rsc is not None and rsc.is_managed:
            self.require(stop, start.reason or "cannot stay")
        if not stop.is_optional and not stop.is_runnable:
            self.block(start, f"after {describe(stop)}")

    def _asymmetric(self, first: Action, then: Action) -> None:
        """Who runs already stays where it is; to start anew it needs the first."""
        rsc = then.resource
        if rsc is None or is_possible(first):
            return
        if then.task in ("start", "promote") and rsc.is_active() and not is_required(then):
            return
        is_reason = first.task in (NO_PARTNER, UNCONFIRMED)
        self.block(then, first.task if is_reason else f"after {describe(first)}")


def _are_at_rest(first: Action, then: Action) -> bool:
    """Say whether both are single actions that are possible and not required: nothing spreads."""
    return (
        first.is_optional
        and then.is_optional
        and first.is_runnable
        and then.is_runnable
        and not (first.is_summary or then.is_summary)
    )


def _takes_effect(first: Action, then: Action) -> bool:
    """Say whether a required start or promotion requires the action that is ordered after it.

    Instances of a clone that can neither start nor stop change nothing for its dependents. If they
    counted, every plan would restart those.
    """
    if not is_possible(first):
        return then.task not in ("stop", "demote")
    if not _is_of_clone(first):
        return True
    node = _place_of(then)
    parts = [each for each in leaves(first) if asks(each) and node in (None, each.node)]
    return any(each.is_runnable or _goes_down(each) for each in parts)


def _goes_down(start: Action) -> bool:
    """Say whether an instance is stopped before its start, or demoted before its promotion."""
    actions = start.resource.actions_of(INVERSE[start.task]) if start.resource is not None else ()
    return any(each.will_run for each in actions)


def _loses_dependency(demote: Action) -> bool:
    """Say whether something that the promoted role depends on is stopped or demoted."""
    return any(
        kind & Tie.THEN_REQUIRES_FIRST and asks(then) for then, kind in demote.before
    ) or any(_loses_dependency(each) for each in demote.parents)


def _kept_by_migration(first: Action, then: Action) -> int:
    """Return what of a tie holds where one side migrates: who depends on that does not restart."""
    dropped = 0
    if first.is_migratable and first.task == "start":
        dropped |= Tie.FIRST_REQUIRES_THEN
    if then.is_migratable and then.task == "stop":
        dropped |= Tie.THEN_REQUIRES_FIRST
    return ~dropped


def _place_of(action: Action) -> Node | None:
    """Return where an action is done; a group starts where all its members were placed."""
    rsc = action.resource
    if action.node is None and action.task == "start" and rsc and rsc.kind is Kind.GROUP:
        nodes = [child.assigned for child in rsc.children]
        return nodes[0] if all(node is nodes[0] for node in nodes) else None
    return action.node


def _is_of_clone(action: Action) -> bool:
    return action.resource is not None and action.resource.kind is Kind.CLONE


def _is_last_of_clone(action: Action) -> bool:
    """Say whether a clone's stop, or demotion, leaves no instance up on any node."""
    rsc = action.resource
    if rsc is None or rsc.kind is not Kind.CLONE or action.task not in ("stop", "demote"):
        return False
    up = rsc.find_action(DONE_TASK[INVERSE[action.task]])
    return up is not None and asks(action) and not is_possible(up)


def _is_harmless(first: Action) -> bool:
    """An optional stop that cannot be done hinders nobody, nor a start of what runs unmanaged."""
    if first.resource is None and first.min_first:  # Any one of a set will do.
        return any(map(_is_harmless, first.children))
    if first.task in ("start", "promote") and not first.is_summary:
        rsc = first.resource
        if rsc is None or rsc.is_managed or rsc.blocked or first.node is None:
            return False
        name = first.node.name
        is_down = name in rsc.dead_on or rsc.in_flight.get(name) == INVERSE[first.task]
        is_down |= first.task == "promote" and rsc.may_be_demoted_on(first.node)
        stop = rsc.find_action("stop", first.node)
        is_fenced = stop is not None and stop.is_pseudo
        return first.node in rsc.running_on and not (is_down or is_fenced)
    return first.task in ("stop", "demote", "stopped", "demoted") and not is_required(first)


def _is_stuck(first: Action) -> bool:
    """Say whether it is a required stop or demote that cannot happen."""
    return (
        first.task in ("stop", "demote", "stopped", "demoted")
        and is_required(first)
        and (not all(each.is_runnable for each in leaves(first) if not each.is_optional))
    )


def leaves(action: Action) -> list[Action]:
    """Return the real actions of a summary, or the action itself."""
    if not action.is_summary:
        return [action]
    return [leaf for child in action.children for leaf in leaves(child)]


def describe(action: Action) -> str:
    """Name an action in a reason: resource and task."""
    who = action.resource.id if action.resource is not None else ""
    if action.kind == "fence" and action.node is not None:
        who = action.node.name
    return f"{who} {action.task}".strip()


def spread(work: Work) -> None:
    """Spread flags along the ties."""
    Spreader(work).run()


__all__ = ["Kind", "is_possible", "is_required", "spread"]
