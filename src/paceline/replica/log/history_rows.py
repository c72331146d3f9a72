"""Name, build and interpret the rows of a node's operation history.

The names follow Pacemaker's status section. For a resource R, `R_last_0` is the last one-time
operation, `R_monitor_10000` a recurring one, and `R_last_failure_0` the last failure. The two steps
of a migration have rows of their own.
"""

from collections.abc import Iterable

from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.plan import PlannedAction
from paceline.model.status import HistoryEntry, OperationOutcome
from paceline.model.values.scores import INFINITY, format_score, parse_score
from paceline.replica.log.entries import Flight
from paceline.replica.log.plan_run import MIGRATIONS

MONITORS = ("monitor", "status")
_STOPPED_STATUSES = (2, 5, NOT_RUNNING)
"""A probe's exit statuses that mean stopped: invalid arguments, not installed, and not running."""
RUNNING_PROMOTED = (8, 9, 191)
"""A monitor's exit statuses that mean promoted: healthy, failed, and degraded."""


def operation_key(resource: str, task: str, interval_ms: int) -> str:
    """Return Pacemaker's name of an operation: `R_monitor_10000`."""
    return f"{resource}_{task}_{interval_ms}"


def is_probe(action: PlannedAction) -> bool:
    """Return whether the action is a probe: a monitor that runs only once."""
    return action.task in MONITORS and action.interval_ms == 0


def pending_row(flight: Flight) -> HistoryEntry | None:
    """Return the row that shows a flight as pending, or None if it is not shown in the history.

    Fencings, cancellations and notifications are not shown. Nor is a probe: the missing row already
    says that the resource's state on that node is unknown.
    """
    action = flight.action
    if action.agent is None or action.cancels or is_probe(action) or action.task == "notify":
        return None
    return HistoryEntry(
        entry_id=entry_id_of(action),
        resource=action.resource,
        agent_class=action.agent.agent_class,
        provider=action.agent.provider,
        agent_type=action.agent.agent_type,
        task=action.task,
        interval_ms=action.interval_ms,
        call_id=-1,
        outcome=OperationOutcome.PENDING,
        rc=193,
        target_rc=action.target_rc,
        digest=action.digest,
        secure_digest=action.secure_digest,
        secure_parameters=action.secure_parameters,
        migrate_source=action.migrate_source,
        migrate_target=action.migrate_target,
        transition_key=transition_key(flight),
        position=flight.position,
    )


def rows_by_resource(rows: Iterable[HistoryEntry]) -> dict[str, list[HistoryEntry]]:
    """Return the rows of a history, grouped by resource."""
    found: dict[str, list[HistoryEntry]] = {}
    for row in rows:
        found.setdefault(row.resource, []).append(row)
    return found


def is_stopped(rows: Iterable[HistoryEntry]) -> bool:
    """Return whether the latest of a resource's rows shows it as stopped.

    A recurring monitor that unexpectedly finds it stopped does not count: that is a failure, and a
    stop must follow.
    """
    last = _last(rows)
    if last.task in MONITORS:
        return last.rc in _STOPPED_STATUSES and (not last.interval_ms or last.rc == last.target_rc)
    return (last.task, last.outcome, last.rc) == ("stop", OperationOutcome.DONE, 0)


def is_promoted(rows: Iterable[HistoryEntry]) -> bool:
    """Return whether the latest of a resource's rows shows it as promoted, or being promoted."""
    last = _last(rows)
    return last.task == "promote" or (last.task in MONITORS and last.rc in RUNNING_PROMOTED)


def _last(rows: Iterable[HistoryEntry]) -> HistoryEntry:
    """Return the latest row. A pending one has no call id yet, and is later than all others."""
    return max(rows, key=lambda row: (row.outcome is OperationOutcome.PENDING, row.call_id))


def transition_key(flight: Flight) -> str:
    """Return Pacemaker's `ACTION:PLAN:TARGET_RC:UUID` for the history."""
    view, number, action = (*flight.ref.split("/"), "0", "0")[:3]
    code = (view + "0" * 32)[:32]
    uuid = f"{code[:8]}-{code[8:12]}-{code[12:16]}-{code[16:20]}-{code[20:]}"
    return f"{action}:{number}:{flight.action.target_rc}:{uuid}"


def counted(value: str | None, change: str) -> str:
    """Return an attribute's value after a change: `++` and `+=N` add to the present number.

    Any other change is the new value itself. INFINITY stays INFINITY, and a value that is not a
    number counts as 0.
    """
    if change == "++":
        step = 1
    elif change.startswith("+=") and change[2:].strip().lstrip("-").isdecimal():
        step = int(change[2:])
    else:
        return change
    try:
        now = parse_score(value) if value else 0
    except ValueError:
        now = 0
    return format_score(INFINITY if now >= INFINITY else min(INFINITY, now + step))


def entry_id_of(action: PlannedAction) -> str:
    """Return the name of the row in which an operation's result is stored."""
    if action.interval_ms > 0:
        return operation_key(action.resource, action.task, action.interval_ms)
    if action.task in MIGRATIONS:
        return operation_key(action.resource, action.task, 0)
    return f"{action.resource}_last_0"
