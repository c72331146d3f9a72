"""Update a node's operation history and fail counts.

`apply_plans` calls these functions for each result, and for each action that needs no agent. The
sender of a result has already decided which rows and fail counts it changes
(`member.operations.results`).
"""

from msgspec.structs import replace

from paceline.model.identifiers import NodeName, ResourceId
from paceline.model.plan import PlannedAction
from paceline.replica.log.apply_activations import end_locks
from paceline.replica.log.entries import Reported
from paceline.replica.log.happenings import ResourceReported
from paceline.replica.log.history_rows import counted
from paceline.replica.log.tables import State


def put_result(state: State, sender: NodeName, reported: Reported) -> tuple[ResourceReported, ...]:
    """Add a result to the history, and count its failure. Return the happening for alerts."""
    table = state.history_of(reported.node)
    if reported.node != sender and reported.node not in state.remotes:
        state.reporters.put(reported.node, sender)
    for key in reported.forgets:
        table.drop(key)
    for row in reported.rows:
        placed = replace(row, position=state.core.value.position)
        table.put((row.resource, row.entry_id), placed)
    failure = reported.failure
    if failure is not None:
        values = dict(state.attributes.get(reported.node) or ())
        values[failure.name] = counted(values.get(failure.name), failure.value)
        values[failure.last_name] = failure.last_value
        state.set_attributes(reported.node, values)
    if not reported.rows:
        return ()
    return (ResourceReported(row=reported.rows[0], node=reported.node, executor=sender),)


def discard_late_result(state: State, reported: Reported) -> None:
    """Discard a result whose action is no longer in flight, and have its resource probed.

    The operation did run, so the existing history is no longer true either.
    """
    for row in reported.rows:
        state.forget_resource(reported.node, row.resource)
        state.want_plan(f"a late result of {row.resource} on {reported.node}")


def apply_without_agent(state: State, action: PlannedAction) -> None:
    """Apply an action that only removes history or fail counts. Ignore any other."""
    match action.task:
        case "lrm_delete" | "delete":
            state.forget_resource(action.node, action.resource)
            end_locks(state, action.node, lambda resource: resource == action.resource)
        case "clear_failcount":
            _clear_failcount(state, action.node, action.resource)
        case _:
            pass


def _clear_failcount(state: State, node: NodeName, resource: ResourceId) -> None:
    prefixes = (f"fail-count-{resource}#", f"last-failure-{resource}#")
    kept = {
        name: value
        for name, value in state.attributes.get(node) or ()
        if not name.startswith(prefixes)
    }
    state.set_attributes(node, kept)
    state.history_of(node).drop((resource, f"{resource}_last_failure_0"))
