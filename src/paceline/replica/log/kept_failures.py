"""Select the part of a node's history that survives a restart of its daemon.

A probe can find out again what runs, but not what has failed. Yet `on-fail`, the bans after hard
and fatal errors, and `failure-timeout` all depend on the row of the failure. So a resource with a
failure keeps its rows, and is not probed. Only the rows of its recurring monitors are dropped,
because those have ended. `volatile_state` stores the result.
"""

from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from paceline.model.identifiers import NodeName
from paceline.model.plan import Agent
from paceline.model.status import HistoryEntry, OperationOutcome
from paceline.replica.activations import is_recorded
from paceline.replica.log.entries import Flight
from paceline.replica.log.history_rows import MONITORS, is_promoted, is_stopped, rows_by_resource
from paceline.replica.log.tables import State

Kept = tuple[tuple[NodeName, tuple[HistoryEntry, ...]], ...]
"""The kept rows, by node."""
_RECOVERY = ("demote", "stop")
_CHANGES_NOTHING = (*MONITORS, "notify")


def is_failure_row(row: HistoryEntry) -> bool:
    """Return whether this is the row of a resource's last failure."""
    return row.entry_id.endswith("_last_failure_0")


def has_fail_count(state: State, node: NodeName, resource: str) -> bool:
    """Return whether a resource has a fail count on a node."""
    prefix = f"fail-count-{resource}#"
    return any(name.startswith(prefix) for name, _ in state.attributes.get(node) or ())


def rows_to_keep(
    history: Sequence[HistoryEntry], flights: Iterable[Flight] = ()
) -> tuple[HistoryEntry, ...]:
    """Return the rows of one node that are still true for its next daemon.

    `flights` are the actions on that node whose results the next daemon will not get.
    """
    failures = {str(row.resource): row for row in history if is_failure_row(row)}
    if not failures:
        return ()
    tasks = {str(x.action.resource): x.action.task for x in flights if _changes_state(x)}
    by_resource = rows_by_resource(row for row in history if row.resource in failures)
    return tuple(
        row
        for resource, rows in by_resource.items()
        if _stay_true(rows, failures[resource], tasks.get(resource, ""))
        for row in _without_monitors(rows, failures[resource])
    )


def _changes_state(flight: Flight) -> bool:
    action = flight.action
    return action.task not in _CHANGES_NOTHING and not action.cancels


def _stay_true(rows: Sequence[HistoryEntry], failure: HistoryEntry, task_in_flight: str) -> bool:
    """Return whether the scheduler can continue from a failed resource's rows without a probe."""
    if any(row.outcome is OperationOutcome.PENDING for row in rows):
        return False
    since = [x.task for x in rows if not x.interval_ms and x.call_id > failure.call_id]
    is_recovering = all(task == "demote" for task in since)
    agent = Agent(
        agent_class=failure.agent_class, provider=failure.provider, agent_type=failure.agent_type
    )
    if not is_recorded(agent):  # A fence device or a connection ends with the daemon.
        return not task_in_flight and is_stopped(rows)
    # The scheduler repeats a stop or demotion that recovers from the failure. The effect of any
    # other operation in flight is unknown until a probe has run.
    return not task_in_flight or (is_recovering and task_in_flight in _RECOVERY)


def _without_monitors(rows: Sequence[HistoryEntry], failure: HistoryEntry) -> list[HistoryEntry]:
    """Return a resource's rows without its recurring monitors, but showing the same state."""
    kept = [row for row in rows if not row.interval_ms or row is failure]
    # The failure has the same call id as its monitor, so only `newest` tells the state.
    own = (x for x in rows if (x.task, x.interval_ms) == (failure.task, failure.interval_ms))
    newest = max((*kept, *own), key=lambda row: (row.call_id, row.last_rc_change_ms))
    if newest in kept or is_stopped([newest]):
        return kept
    # The failed monitor has succeeded since, which ended the failure. Its row is dropped, so a
    # successful start or promotion with its call id takes its place.
    last_id = f"{failure.resource}_last_0"
    task = "promote" if is_promoted([newest]) else "start"
    when = {"call_id": newest.call_id, "last_rc_change_ms": newest.last_rc_change_ms}
    return [
        replace(row, task=task, rc=0, target_rc=0, **when) if row.entry_id == last_id else row
        for row in kept
    ]
