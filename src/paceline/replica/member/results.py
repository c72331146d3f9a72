"""What an operation's result becomes: history rows and fail counts, by Pacemaker's habits.

The member that ran the operation decides this and sends it, so that the log needs no meaning of
its own (DESIGN 2).
"""

from collections.abc import Iterable

import msgspec

from paceline.model.operation import Operation, OperationResult
from paceline.model.plan import Agent, PlannedAction
from paceline.model.status import HistoryEntry, OperationOutcome
from paceline.replica.log.entries import FailureCount, Flight, Reported
from paceline.replica.log.history_rows import entry_id_of, is_probe, operation_key, transition_key

RC_OK, RC_ERROR, RC_NOT_RUNNING, RC_PROMOTED = 0, 1, 7, 8
RC_DEGRADED, RC_DEGRADED_PROMOTED = 190, 191
_SAME_AS = {RC_DEGRADED: RC_OK, RC_DEGRADED_PROMOTED: RC_PROMOTED}
"""A degraded service runs: the agent only says that it is not at its best."""
RC_ANY = -1
RELOAD = "reload-agent"


def is_expected(action: PlannedAction, outcome: OperationOutcome, rc: int) -> bool:
    """Say whether the result is what the plan counted on."""
    if outcome is not OperationOutcome.DONE:
        return False
    return action.target_rc == RC_ANY or _SAME_AS.get(rc, rc) == action.target_rc


def is_failure(action: PlannedAction, outcome: OperationOutcome, rc: int) -> bool:
    """Say whether it failed; a probe that finds the resource active did not."""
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
    """Return what to tell the others of a result.

    `is_settling` is false for a later run of a recurring operation. `recurring` are the entry ids
    of the resource's recurring rows on the node, which a stop makes void. `standing` is the row of
    its last one-time operation there: after a reload it stands, with the new parameters.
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
    # A later run is reported only if its result has changed, which no plan has counted on.
    is_news = action.interval_ms > 0 and not is_settling
    return Reported(
        node=action.node,
        ref=ref,
        rows=_rows(action, row, has_failed=has_failed, is_first_run=is_settling),
        forgets=tuple((action.resource, entry_id) for entry_id in recurring) if is_stop else (),
        failure=_count(action, entry, is_start_failure_fatal) if has_failed else None,
        is_expected=(expected and not is_news) or action.task == "notify",
    )


def report_cancelled(flight: Flight) -> Reported:
    """Return the result of ending a recurring operation: its row goes."""
    action = flight.action
    entry_id = operation_key(action.resource, action.cancels or "monitor", action.interval_ms)
    return Reported(node=action.node, ref=flight.ref, forgets=((action.resource, entry_id),))


def report_dropped(flight: Flight) -> Reported:
    """Return the result of an action that was not begun."""
    return Reported(node=flight.action.node, ref=flight.ref, is_expected=False, was_begun=False)


def report_takeover(
    report: Reported, result: HistoryEntry, holder: str, known: Iterable[tuple[str, str]]
) -> tuple[Reported, str]:
    """Return the report of a successor's start, and a message if it has failed.

    A failure only forgets the address's rows among the node's `known` ones, so it is probed again.
    It must not ban the node: an IPv6 address fails if a paused holder returns during its duplicate
    address detection. A fault of the node shows again in the start of a plan.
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
    """Return the failure of an operation that this member has refused to give to its agent."""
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
    """Return the row of what runs on, as if it had been started with the new parameters."""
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
    """Return the rows of a result. A monitor has its own row while it runs, whatever it finds."""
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
    return (failure, _as_begun(row)) if is_first_run else (failure,)


def _as_begun(row: HistoryEntry) -> HistoryEntry:
    """Return the row of a monitor from just before its failure, with the result that it expects.

    Only the failure's row may hold a failure: a cleanup or `failure-timeout` removes no other.
    """
    return msgspec.structs.replace(
        row,
        outcome=OperationOutcome.DONE,
        rc=row.target_rc,
        exit_reason="",
        evidence=(),
        last_rc_change_ms=row.last_rc_change_ms - 1,
    )


def _count(action: PlannedAction, entry: HistoryEntry, is_fatal: bool) -> FailureCount | None:
    """Return the fail count that a failure calls for; probes count none, nor do migrations.

    A resource that cannot arrive alive is started there instead: the node is good for it.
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
