"""Turn the result of an operation into its report: history rows and a change of the fail count.

The member that ran the operation computes the report and sends it, so the log only has to store
rows and never interprets an exit status (DESIGN 2). The rows follow Pacemaker's conventions, which
the scheduler and the status tools expect (`log.history_rows`).

A report with `is_expected=False` makes the log request a new plan, and the actions that depend on
this one are not released.
"""

from collections.abc import Iterable

import msgspec

from paceline.model.operation import Operation, OperationResult
from paceline.model.plan import Agent, PlannedAction
from paceline.model.status import HistoryEntry, OperationOutcome
from paceline.replica.log.entries import FailureCount, Flight, Reported
from paceline.replica.log.history_rows import entry_id_of, is_probe, operation_key, transition_key

RC_OK, RC_ERROR, RC_PROMOTED = 0, 1, 8
RC_DEGRADED, RC_DEGRADED_PROMOTED = 190, 191
_SAME_AS = {RC_DEGRADED: RC_OK, RC_DEGRADED_PROMOTED: RC_PROMOTED}
"""A degraded resource is running, so these exit statuses count as the healthy ones."""
RC_ANY = -1
"""The `target_rc` of an action for which every exit status is expected."""
RELOAD = "reload-agent"


def is_expected(action: PlannedAction, outcome: OperationOutcome, rc: int) -> bool:
    """Return whether the agent gave the exit status that the plan expects."""
    if outcome is not OperationOutcome.DONE:
        return False
    return action.target_rc == RC_ANY or _SAME_AS.get(rc, rc) == action.target_rc


def is_failure(action: PlannedAction, outcome: OperationOutcome, rc: int) -> bool:
    """Return whether a result is a failure.

    Every unexpected result is, except that of a notification, or of a probe that finds the resource
    active.
    """
    if is_expected(action, outcome, rc) or action.task == "notify":
        return False
    found = outcome is OperationOutcome.DONE and _SAME_AS.get(rc, rc) in (RC_OK, RC_PROMOTED)
    return not (is_probe(action) and found)


def report_result(
    flight: Flight,
    result: OperationResult,
    *,
    is_settling: bool,
    is_start_failure_fatal: bool,
    recurring: tuple[str, ...],
    standing: HistoryEntry | None = None,
) -> Reported:
    """Return the report of an operation's result.

    `is_settling` says that this result completes the action. It is False for the later results of a
    recurring operation. `recurring` are the ids of the resource's monitor rows on the node, which a
    successful stop removes. `standing` is the row of the resource's last one-time operation there,
    which a reload updates instead of replacing it.
    """
    action = flight.action
    ref = flight.ref if is_settling else ""
    if not result.was_begun:
        return Reported(node=action.node, ref=ref, is_expected=False, was_begun=False)
    entry = result.entry
    if entry.outcome is OperationOutcome.CANCELLED:
        return Reported(node=action.node, ref=ref, is_expected=False)
    expected = is_expected(action, entry.outcome, entry.rc)
    has_failed = is_failure(action, entry.outcome, entry.rc)
    row = _row(flight, entry, standing)
    if action.task == RELOAD and expected:
        row = _reloaded(row, standing)
    is_stop = action.task == "stop" and expected
    # A later run is reported only if its result has changed, so it always needs a new plan.
    is_changed_result = action.interval_ms > 0 and not is_settling
    return Reported(
        node=action.node,
        ref=ref,
        rows=_rows(action, row, has_failed=has_failed, is_first_run=is_settling),
        forgets=tuple((action.resource, entry_id) for entry_id in recurring) if is_stop else (),
        failure=_fail_count(action, entry, is_start_failure_fatal) if has_failed else None,
        is_expected=(expected and not is_changed_result) or action.task == "notify",
    )


def report_cancelled(flight: Flight) -> Reported:
    """Return the report of a cancelled recurring operation, which removes its row."""
    action = flight.action
    entry_id = operation_key(action.resource, action.cancels or "monitor", action.interval_ms)
    return Reported(node=action.node, ref=flight.ref, forgets=((action.resource, entry_id),))


def report_dropped(flight: Flight) -> Reported:
    """Return the report of an action whose agent never ran. It requests a new plan."""
    return Reported(node=flight.action.node, ref=flight.ref, is_expected=False, was_begun=False)


def report_takeover(
    report: Reported, result: HistoryEntry, holder: str, known: Iterable[tuple[str, str]]
) -> tuple[Reported, str]:
    """Return the report of a successor's start, and a message for the log if it has failed.

    A failure is not recorded. It only removes the address's rows from `known`, the keys of the
    node's history, so that the address is probed again. It must not ban the node: an IPv6 address
    also fails if a paused holder returns during duplicate address detection. If the node is really
    at fault, the start of the next plan fails too, and that one counts.
    """
    if result.outcome is OperationOutcome.DONE and result.rc == RC_OK:
        rows = tuple(msgspec.structs.replace(row, taken_from=holder) for row in report.rows)
        return msgspec.structs.replace(report, rows=rows, is_expected=False), ""
    forgets = tuple(key for key in known if key[0] == result.resource)
    why = f" ({result.exit_reason})" if result.exit_reason else ""
    return (
        msgspec.structs.replace(report, rows=(), forgets=forgets, failure=None, is_expected=False),
        f"could not take over {result.resource} from {holder}: its start failed{why}",
    )


def failure_without_agent(operation: Operation, why: str, wall_ms: int) -> OperationResult:
    """Return a failed result for an operation that this member has refused to run."""
    action = operation.action
    agent = action.agent or Agent(agent_class="", agent_type="")
    entry = HistoryEntry(
        entry_id=entry_id_of(action),
        resource=action.resource,
        agent_class=agent.agent_class,
        provider=agent.provider,
        agent_type=agent.agent_type,
        task=action.task,
        call_id=operation.call_id,
        rc=RC_ERROR,
        exit_reason=why,
        last_run_ms=wall_ms,
        last_rc_change_ms=wall_ms,
    )
    return OperationResult(operation_id=operation.operation_id, action_id=action.id, entry=entry)


def _row(flight: Flight, entry: HistoryEntry, standing: HistoryEntry | None) -> HistoryEntry:
    """Return the history row of a result, completed with what the planned action says."""
    action = flight.action
    begun_call_id = standing.begun_call_id if standing is not None else 0
    return msgspec.structs.replace(
        entry,
        entry_id=entry_id_of(action),
        resource=action.resource,
        task=action.task,
        interval_ms=action.interval_ms,
        target_rc=action.target_rc,
        digest=action.digest,
        secure_digest=action.secure_digest,
        secure_parameters=action.secure_parameters,
        migrate_source=action.migrate_source,
        migrate_target=action.migrate_target,
        transition_key=transition_key(flight),
        begun_call_id=entry.call_id if action.task == "start" else begun_call_id,
    )


def _reloaded(row: HistoryEntry, standing: HistoryEntry | None) -> HistoryEntry:
    """Return the row after a reload: as if the resource had started with the new parameters."""
    if standing is None:
        return msgspec.structs.replace(row, task="start")
    return msgspec.structs.replace(
        standing,
        digest=row.digest,
        restart_digest=row.restart_digest,
        restart_parameters=row.restart_parameters,
    )


def _rows(
    action: PlannedAction, row: HistoryEntry, *, has_failed: bool, is_first_run: bool
) -> tuple[HistoryEntry, ...]:
    """Return the rows that a result puts into the history; a failure's row comes first.

    A running monitor must have its own row, so one whose first run fails gets both.
    """
    if action.task == "notify":
        return ()
    if not has_failed:
        return (row,)
    failure = msgspec.structs.replace(
        row,
        entry_id=f"{action.resource}_last_failure_0",
        operation_key=operation_key(action.resource, action.task, action.interval_ms),
    )
    if not action.interval_ms:
        return (failure, row)
    return (failure, _before_failure(row)) if is_first_run else (failure,)


def _before_failure(row: HistoryEntry) -> HistoryEntry:
    """Return a monitor's own row: with the expected result, and dated just before its failure.

    Only the failure's row may hold a failure, as a cleanup or `failure-timeout` removes no other.
    """
    return msgspec.structs.replace(
        row,
        outcome=OperationOutcome.DONE,
        rc=row.target_rc,
        exit_reason="",
        evidence=(),
        last_rc_change_ms=row.last_rc_change_ms - 1,
    )


def _fail_count(action: PlannedAction, entry: HistoryEntry, is_fatal: bool) -> FailureCount | None:
    """Return how a failure changes the fail count; None for a probe or a migration.

    A failed migration is no reason to avoid the target: the resource is started there instead. A
    failed stop sets the count to INFINITY, and so does a failed start if `is_fatal`.
    """
    if is_probe(action) or action.task in ("migrate_to", "migrate_from"):
        return None
    name = f"{action.resource}#{action.task}_{action.interval_ms}"
    is_infinite = action.task == "stop" or (action.task == "start" and is_fatal)
    ended_ms = entry.last_rc_change_ms + entry.exec_ms
    return FailureCount(
        name=f"fail-count-{name}",
        last_name=f"last-failure-{name}",
        value="INFINITY" if is_infinite else "++",
        last_value=str(ended_ms // 1000),
    )
