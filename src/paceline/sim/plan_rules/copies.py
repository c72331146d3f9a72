"""The copies of resources that may be running, according to histories and activation records."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from enum import IntEnum

from paceline.model.activation import ActiveRole
from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.status import ClusterStatus, HistoryEntry, OperationOutcome
from paceline.sim.plan_rules.resources import Resource, Resources

OK, INVALID_PARAMETER, NOT_INSTALLED = 0, 2, 5
PROMOTED_CODES = (8, 9, 191)
"""The exit statuses promoted, failed while promoted, and degraded while promoted."""
CHANGES = ("start", "stop", "promote", "demote", "migrate_to", "migrate_from")

Histories = Mapping[tuple[str, str], Sequence[HistoryEntry]]
"""By node and resource name: the rows, oldest first."""


class State(IntEnum):
    """The most that a resource may be doing on a node."""

    STOPPED = 0
    RUNNING = 1
    PROMOTED = 2


@dataclass(frozen=True, slots=True, kw_only=True)
class Copy:
    """A resource that may be running on a node. `name` is the name in the history."""

    name: str
    node: str
    is_promoted: bool
    has_failed_demotion: bool
    in_flight: str
    """The task of the operation that is changing it now, if any."""
    has_migrated: bool = False
    """It has arrived at another node; the stop in flight here only cleans up."""
    is_unconfirmed: bool = False
    """Only probes that gave no answer speak for it, and the node has no record of it."""

    def __str__(self) -> str:
        """Name it in a report."""
        doing = f" ({self.in_flight} in flight)" if self.in_flight else ""
        return f"{self.name} on {self.node}{doing}"


def find_copies(status: ClusterStatus, resources: Resources) -> Iterator[Copy]:
    """Yield every copy that no operation has proven to be stopped."""
    histories: dict[tuple[str, str], list[HistoryEntry]] = {}
    for each in status.nodes:
        for row in sorted(each.history, key=_age):
            histories.setdefault((each.name, row.resource), []).append(row)
    recorded = {(node.name, each.resource) for node in status.nodes for each in node.activations}
    promoted = {
        (node.name, each.resource)
        for node in status.nodes
        for each in node.activations
        if each.role is ActiveRole.PROMOTED
    }
    for (node, name), rows in histories.items():
        resource = resources.get(name)
        state, in_flight, has_migrated = State.STOPPED, "", False
        for row in rows:
            if _is_pending(row):
                state = _while_pending(state, row)
                in_flight = row.task if row.task in CHANGES else in_flight
            elif _has_migrated_away(row, histories):
                state, has_migrated = State.STOPPED, True
            else:
                state = _after(state, row, resource)
                has_migrated = has_migrated and state is State.STOPPED
        if state is State.RUNNING and (node, name) in promoted and all(map(_is_failed_probe, rows)):
            # A probe without an answer leaves the role as it was recorded.
            state = State.PROMOTED
        if state is not State.STOPPED:
            yield Copy(
                name=name,
                node=node,
                is_promoted=state is State.PROMOTED,
                in_flight=in_flight,
                has_migrated=has_migrated and in_flight == "stop",
                is_unconfirmed=(node, name) not in recorded and all(map(_is_failed_probe, rows)),
                has_failed_demotion=rows[-1].task == "demote"
                and not in_flight
                and state is State.PROMOTED,
            )


def find_recorded(status: ClusterStatus, nodes: Collection[str]) -> Iterator[Copy]:
    """Yield the copies that activation records show on nodes that cannot be probed."""
    for node in (each for each in status.nodes if each.name in nodes):
        for record in node.activations:
            yield Copy(
                name=record.resource,
                node=node.name,
                is_promoted=record.role is ActiveRole.PROMOTED,
                has_failed_demotion=False,
                in_flight="",
            )


def find_failed_nodes(status: ClusterStatus, resource: str) -> list[str]:
    """Return the nodes where a resource has failed, also by hand, and so may count as active."""
    return [
        node.name
        for node in status.nodes
        if any(row.entry_id == f"{resource}_last_failure_0" for row in node.history)
    ]


def _is_pending(row: HistoryEntry) -> bool:
    return row.outcome is OperationOutcome.PENDING


def _is_failed_probe(row: HistoryEntry) -> bool:
    is_probe = row.task == "monitor" and not row.interval_ms
    return is_probe and not _has_succeeded(row) and row.rc not in PROMOTED_CODES


def _age(row: HistoryEntry) -> tuple[bool, int, int]:
    return _is_pending(row), row.call_id, row.last_rc_change_ms


def _while_pending(state: State, row: HistoryEntry) -> State:
    """An operation in flight may have had its effect, or none yet: the more active state counts."""
    if row.task in ("promote", "demote"):
        return State.PROMOTED
    if row.task == "stop":
        # A stop is planned after the demotion, whose row it has replaced.
        return State.RUNNING
    return max(state, State.RUNNING) if row.task in CHANGES else state


def _has_migrated_away(row: HistoryEntry, histories: Histories) -> bool:
    """Say whether the row is a successful departure whose target reports a successful arrival."""
    if row.task != "migrate_to" or not _has_succeeded(row):
        return False
    return any(
        each.task == "migrate_from" and _has_succeeded(each) and each.position >= row.position
        for each in histories.get((row.migrate_target, row.resource), ())
    )


def _has_succeeded(row: HistoryEntry) -> bool:
    return row.outcome is OperationOutcome.DONE and row.rc == OK


def _after(state: State, row: HistoryEntry, resource: Resource) -> State:
    """Return the state after an operation that has ended."""
    if row.outcome is OperationOutcome.CANCELLED or row.task not in (*CHANGES, "monitor"):
        return state
    # Exemption: with on-fail=ignore the user asks to treat a failed operation as if it had ended
    # as expected. A probe is expected to find nothing.
    is_ignored = row.task in resource.ignores_failures_of and not row.interval_ms
    if row.interval_ms and row.target_rc == NOT_RUNNING and resource.ignores_stopped_monitors:
        # Exemption: so is a monitor for the role Stopped.
        return State.STOPPED
    if row.task == "monitor":
        has_failed = row.rc not in (OK, *PROMOTED_CODES) or row.outcome is not OperationOutcome.DONE
        return State.STOPPED if is_ignored and has_failed else _after_monitor(state, row)
    is_done = _has_succeeded(row) or is_ignored
    match row.task:
        case "stop" if is_done:
            return State.STOPPED
        case "demote" if row.rc == NOT_RUNNING and row.outcome is OperationOutcome.DONE:
            return State.STOPPED
        case "start" | "demote" if is_done:
            return State.RUNNING
        case "promote" | "demote":
            return State.PROMOTED
    return State.PROMOTED if row.rc in PROMOTED_CODES else max(state, State.RUNNING)


def _after_monitor(state: State, row: HistoryEntry) -> State:
    if row.outcome is not OperationOutcome.TIMED_OUT:
        if row.rc == NOT_RUNNING:
            return State.STOPPED
        # Exemption: where a probe finds no usable agent or software, nothing can be running.
        if not row.interval_ms and row.rc in (INVALID_PARAMETER, NOT_INSTALLED):
            return State.STOPPED
    return State.PROMOTED if row.rc in PROMOTED_CODES else max(state, State.RUNNING)
