"""How long a plan would take: by what its operations took before, and at most by their limits.

Actions that do not wait for each other run side by side, so the longest chain counts.
"""

from collections.abc import Callable
from typing import NamedTuple

from paceline.model.history import FENCE, PROBE, UNFENCE, Timings
from paceline.model.identifiers import ActionId, base_name
from paceline.model.plan import ActionKind, Plan, PlannedAction
from paceline.model.status import ClusterStatus
from paceline.model.text.previews import ESTIMATE

OWN_ACTIONS = frozenset({ActionKind.PSEUDO, ActionKind.CLUSTER})
"""Kinds of actions that take no time of their own."""


class Estimate(NamedTuple):
    """Times in milliseconds; `unknown` counts operations that never ran before."""

    likely_ms: int
    limit_ms: int
    unknown: int


class Times(NamedTuple):
    """When an action begins and ends, in ms from the beginning of its plan.

    `unknown` counts the operations never measured in a chain up to its end, `unknown_before` up to
    its beginning.
    """

    begins_ms: int
    ends_ms: int
    unknown_before: int
    unknown: int


Length = Callable[[PlannedAction], int | None]
"""How long an action takes, in ms; None where that is not known."""


def estimate(plan: Plan, status: ClusterStatus, timings: Timings | None = None) -> Estimate:
    """Return how long a plan would take."""
    measured = measured_lengths(status, timings or Timings())
    likely = _chain(plan, measured)
    limits = _chain(plan, lambda action: 0 if action.kind in OWN_ACTIONS else action.timeout_ms)
    return Estimate(
        likely_ms=max((each.ends_ms for each in likely.values()), default=0),
        limit_ms=max((each.ends_ms for each in limits.values()), default=0),
        unknown=sum(measured(action) is None for action in plan.actions),
    )


def times_of(plan: Plan, status: ClusterStatus, timings: Timings) -> dict[ActionId, Times]:
    """Return when each action would begin and end."""
    return _chain(plan, measured_lengths(status, timings))


def task_of(action: PlannedAction) -> str:
    """Return the task under which an action's times are kept."""
    if action.kind is ActionKind.FENCE:
        return UNFENCE if action.task == "on" else FENCE
    return PROBE if action.task == "monitor" and not action.interval_ms else action.task


def agent_of(action: PlannedAction) -> str:
    """Return the agent under which an action's times are kept; all fencings have the empty one."""
    agent = action.agent
    if agent is None:
        return ""
    return ":".join(filter(None, (agent.agent_class, agent.provider, agent.agent_type)))


def measured_lengths(status: ClusterStatus, timings: Timings) -> Length:
    """The resource's own times count first, kept or in the status; then those of its agent."""
    last = _durations(status)

    def length(action: PlannedAction) -> int | None:
        if action.kind in OWN_ACTIONS or action.cancels:
            return 0
        task = task_of(action)
        own = timings.find_ms(task, resource=action.resource or action.node)
        if own is not None:
            return own
        return last.get(_key(action)) or timings.find_ms(task, agent=agent_of(action))

    return length


def _key(action: PlannedAction) -> tuple[str, str]:
    return base_name(action.resource), action.task


def _durations(status: ClusterStatus) -> dict[tuple[str, str], int]:
    """Return what each resource's operations took, the longest of all nodes."""
    found: dict[tuple[str, str], int] = {}
    for node in status.nodes:
        for entry in node.history:
            if entry.exec_ms:
                key = (base_name(entry.resource), entry.task)
                found[key] = max(found.get(key, 0), entry.exec_ms)
    return found


def _chain(plan: Plan, length_of: Length) -> dict[ActionId, Times]:
    """Return the times of all actions: each begins when the last that it waits for has ended."""
    by_id = {action.id: action for action in plan.actions}
    times: dict[ActionId, Times] = {}
    waiting = list(plan.actions)
    while waiting:
        action = waiting.pop()
        if action.id in times:
            continue
        before = [by_id[one] for one in action.after if one in by_id]
        open_ones = [one for one in before if one.id not in times]
        if open_ones:
            waiting += [action, *open_ones]
            continue
        begins = max((times[one.id].ends_ms for one in before), default=0)
        unknown = max((times[one.id].unknown for one in before), default=0)
        length = length_of(action)
        times[action.id] = Times(
            begins, begins + (length or 0), unknown, unknown + (length is None)
        )
    return times


def estimate_line(found: Estimate) -> str:
    """Return the estimate as people read it."""
    likely, limit = _seconds(found.likely_ms), _seconds(found.limit_ms)
    if not found.limit_ms:
        return f"{ESTIMATE} negligible."
    if found.unknown and not found.likely_ms:
        return f"{ESTIMATE} unknown; at most {limit} (operation timeouts)."
    text = (
        f"{ESTIMATE} about {likely}, based on earlier runs; at most {limit} (operation timeouts)."
    )
    if found.unknown:
        text += f" ({found.unknown} of the operations never ran before.)"
    return text


def _seconds(duration_ms: int) -> str:
    if duration_ms < 1000:
        return f"{duration_ms} ms"
    seconds = -(-duration_ms // 1000)
    return f"{seconds} s" if seconds < 120 else f"{seconds // 60} min {seconds % 60} s"
