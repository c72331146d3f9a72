"""Who holds each remote node, and how much its history is worth (docs/guide/remote-nodes.md).

    any --taken--> held --released--> idle, or down where it was closed and nothing runs
    held --its line, or its holder, is lost--> lost;      any --fenced--> down
    held --closed before a migration to it was heard of--> lost

The history of a remote node is shared state, and only its holder's results change it. A holder that
is lost may have done anything there: "stopped" counts no more until the node itself was asked.
"""

from collections.abc import Container, Sequence

from msgspec import UNSET
from msgspec.structs import replace

from paceline.model.identifiers import NodeName
from paceline.model.plan import ActionKind, PlannedAction
from paceline.model.status import HistoryEntry, OperationOutcome, Reach
from paceline.replica.activations import CHANGES
from paceline.replica.log.apply_activations import (
    activations_on,
    end_activations,
    enter_boot,
    has_strict_proofs,
    load_activation,
    note_interruption,
    record_history,
    records_of,
)
from paceline.replica.log.apply_results import put_result
from paceline.replica.log.entries import Hello, HoldChange, HoldStep, Reported
from paceline.replica.log.happenings import RemoteChanged
from paceline.replica.log.history_rows import is_stopped, pending_row, rows_by_resource
from paceline.replica.log.plan_run import START_LIKE, executor_of
from paceline.replica.log.tables import RemoteRow, State
from paceline.replica.log.unheard_migrations import expects_arrival, find_arrivals
from paceline.replica.remote.messages import CONNECTION_AGENT, is_interrupted

WITH_REMOTES = 3
"""From this feature level on there are remote nodes; below it their table is empty."""
TAKING_TASKS = ("start", "migrate_from")
GUEST_FENCED = "guest-fenced"
"""The point of a plan at which a guest's machine has been stopped."""
LEAVING_ATTRIBUTE = "shutdown"


def is_taking(action: PlannedAction) -> bool:
    """Say whether a member gets hold of a remote node by this."""
    return action.agent == CONNECTION_AGENT and action.task in TAKING_TASKS


def note_connection(state: State, node: NodeName) -> None:
    """The log reads no configuration: it learns of a remote node from a plan that concerns it."""
    if state.core.value.level < WITH_REMOTES:
        return
    member = state.nodes.get(node)
    if node not in state.remotes and (member is None or not member.is_ring_member):
        state.nodes.drop(node)
        state.reporters.drop(node)
        state.history_of(node).clear()
        state.remotes.put(node, RemoteRow())


def find_doer(state: State, action: PlannedAction) -> NodeName | None:
    """Return the member that carries out an agent's operation; None where none may now."""
    row = state.remotes.get(action.node)
    if row is not None:
        return None if is_being_fenced(state, action.node) else row.holder
    if is_taking(action) and NodeName(action.resource) in state.remotes:
        return None if is_being_fenced(state, NodeName(action.resource)) else action.node
    return executor_of(action)


def is_being_fenced(state: State, node: NodeName) -> bool:
    """Say whether a fencing of the node is in flight. Most have none on record: that is cheap."""
    return any(each.target == node for each in state.fencing.value) and any(
        flight.action.kind is ActionKind.FENCE
        and flight.action.node == node
        and flight.action.task != "on"
        for flight in state.flights.values()
    )


def is_authoritative(state: State, sender: NodeName, reported: Reported) -> bool:
    """Say whether a result counts: not of another's remote node, nor an overtaken take."""
    change = reported.change
    if change is not None and change.step is HoldStep.TAKEN:
        row = state.remotes.get(change.hold.node)
        if row is None:
            return state.core.value.level < WITH_REMOTES
        is_newest = row.hold is None or row.hold < change.hold
        return is_newest and not is_being_fenced(state, change.hold.node)
    row = state.remotes.get(reported.node)
    return row is None or row.holder == sender


def forget_broken_connection(state: State, reported: Reported) -> None:
    """Of a connection that broke only its failure stays: cleared, it must not seem to run."""
    change = reported.change
    if change is None or change.step is not HoldStep.LOST or reported.ref:
        return
    if change.hold.node in state.remotes:
        state.forget_resource(change.hold.member, change.hold.node)


def apply_change(state: State, change: HoldChange) -> tuple[RemoteChanged, ...]:
    """Apply what a member says of its hold."""
    node = change.hold.node
    row = state.remotes.get(node)
    if row is None:
        return ()
    if change.step is HoldStep.TAKEN:
        if row.boot_id not in ("", change.boot_id):
            state.forget_attributes(node)
        machine = change.machine if change.machine and has_strict_proofs(state) else UNSET
        taken = replace(row, hold=change.hold, boot_id=change.boot_id, machine=machine)
        state.remotes.put(node, taken)
        enter_boot(state, node, change.boot_id, change.machine)
        new_results = _merge_last_operations(state, change)
        record_history(state, node)
        for deed in new_results if has_strict_proofs(state) else ():
            _note_if_interrupted(state, node, deed)
        return _set_reach(state, node, Reach.HELD)
    if row.reach is not Reach.HELD or row.hold != change.hold:
        return ()
    if change.step is HoldStep.LEAVING:
        values = dict(state.attributes.get(node) or ())
        values[LEAVING_ATTRIBUTE] = str(max(1, state.core.value.time_ms // 1000))
        state.set_attributes(node, values)
        state.want_plan(f"{node} wants to leave")
        return ()
    if change.step is HoldStep.LOST:
        return _lose(state, node)
    if change.step is HoldStep.CLOSED:
        if expects_arrival(state, node):
            return _lose(state, node)
        if activations_on(state, node):
            state.want_plan(f"resources were left running on {node}")
        elif all(map(is_stopped, _rows_by_resource(state, node).values())):
            return mark_remote_down(state, node)
    return _set_reach(state, node, Reach.IDLE)


def is_closed_or_closing(state: State, node: NodeName) -> bool:
    """Say whether a remote node's history is relied on, while no probe will come to mend it."""
    row = state.remotes.get(node)
    if row is None or row.reach is not Reach.HELD:
        return row is not None and row.reach is Reach.IDLE
    return any(
        flight.action.task == "stop" and NodeName(flight.action.resource) == node
        for flight in state.flights.values()
        if flight.executor == row.holder
    )


def forget_arrivals(state: State, gone: NodeName) -> None:
    """Forget what was known of a resource where a node may have sent it before it ended."""
    for resource, target in find_arrivals(state, (gone,)):
        _require_probe(state, NodeName(target), resource)


def _require_probe(state: State, node: NodeName, resource: str) -> tuple[RemoteChanged, ...]:
    """Have a resource probed on a node; one that cannot be asked must not seem empty for that."""
    state.forget_resource(node, resource)
    return _lose(state, node) if is_closed_or_closing(state, node) else ()


def _merge_last_operations(state: State, change: HoldChange) -> list[HistoryEntry]:
    """Bring the history to what the node says of itself; return the results that are new."""
    node, new_results = change.hold.node, []
    table, known = state.history_of(node), _rows_by_resource(state, node)
    deeds = {deed.rows[-1].resource: deed for deed in change.deeds if deed.rows}
    for key, row in table.items():
        if row.outcome is OperationOutcome.PENDING and row.task == "migrate_to":
            forget_arrivals(state, node)
        if row.resource not in deeds or row.outcome is OperationOutcome.PENDING:
            table.drop(key)
    for resource, deed in deeds.items():
        rows = known.get(resource, [])
        is_known = any(row.call_id == deed.rows[-1].call_id for row in rows)
        if not is_known and (rows or not is_stopped(deed.rows)):
            was_interrupted = has_strict_proofs(state) and is_interrupted(deed.rows[-1])
            failure = None if was_interrupted else deed.failure
            put_result(
                state, change.hold.member, Reported(node=node, rows=deed.rows, failure=failure)
            )
            new_results.append(deed.rows[-1])
    return new_results


def _note_if_interrupted(state: State, node: NodeName, row: HistoryEntry) -> None:
    """The end of the node's own daemon is no failure of the resource: the record keeps it."""
    if row.task in CHANGES and row.outcome is not OperationOutcome.DONE:
        note_interruption(state, node, row.resource, row.task)
        if is_interrupted(row):
            state.forget_resource(node, row.resource)


def mark_remote_down(state: State, node: NodeName) -> tuple[RemoteChanged, ...]:
    """Nothing runs on the node for certain: its history and its attributes go."""
    _keep_starts_as_pending(state, node)
    forget_arrivals(state, node)
    state.history_of(node).clear()
    state.forget_attributes(node)
    end_activations(state, node)
    state.want_plan(f"{node} is down")
    return _set_reach(state, node, Reach.DOWN)


def forget_remote(state: State, node: NodeName) -> None:
    """Drop a remote node that was removed; not while a member holds it, or it has records."""
    row = state.remotes.get(node)
    if row is not None and row.reach is not Reach.HELD and not records_of(state, node):
        state.remotes.drop(node)
        state.history_of(node).clear()
        state.forget_attributes(node)


def merge_remote_records(state: State, hellos: Sequence[Hello]) -> None:
    """Add what members started on remote nodes while the base's copy was absent.

    If the base has reached or fenced such a node since, only another machine's records are news.
    """
    for record in (each for hello in hellos for each in hello.on_remotes):
        if not has_strict_proofs(state) or record.node in state.nodes:
            continue
        row = state.remotes.get(record.node) or RemoteRow()
        is_elsewhere = row.machine and record.machine and record.machine.differs_from(row.machine)
        is_known = any(
            (each.resource, each.machine) == (record.resource, record.machine)
            for each in records_of(state, record.node)
        )
        if not is_known and (is_elsewhere or row.reach is Reach.UNSEEN):
            state.remotes.put(record.node, row)
            load_activation(state, replace(record, is_stranded=True) if is_elsewhere else record)


def lose_holders(state: State, staying: Container[NodeName]) -> list[RemoteChanged]:
    """All other members are gone, or went on without us: so is what they held or were taking."""
    if state.core.value.level < WITH_REMOTES:
        state.remotes.clear()
    if not len(state.remotes):
        return []
    gone = [row.name for row in state.nodes.values() if row.name not in staying]
    changes = [
        change
        for resource, target in find_arrivals(state, gone)
        if NodeName(target) in state.remotes
        for change in _require_probe(state, NodeName(target), resource)
    ]
    taken = {
        NodeName(flight.action.resource)
        for flight in state.flights.values()
        if flight.executor in gone and is_taking(flight.action)
    }
    return changes + [
        change
        for node, row in state.remotes.items()
        if row.holder in gone or node in taken
        for change in _lose(state, node)
    ]


def _lose(state: State, node: NodeName) -> tuple[RemoteChanged, ...]:
    _keep_starts_as_pending(state, node)
    table = state.history_of(node)
    for rows in _rows_by_resource(state, node).values():
        for row in rows if is_stopped(rows) else ():
            table.drop((row.resource, row.entry_id))
    state.want_plan(f"the connection to {node} is lost")
    return _set_reach(state, node, Reach.LOST)


def _keep_starts_as_pending(state: State, node: NodeName) -> None:
    """What was being started there, or sent away, may come to run, and nobody will hear of it."""
    for flight in state.flights.values():
        may_run = flight.action.node == node and flight.action.task in START_LIKE
        if may_run and (row := pending_row(flight)) is not None:
            state.history_of(node).put((row.resource, row.entry_id), row)


def _set_reach(state: State, node: NodeName, reach: Reach) -> tuple[RemoteChanged, ...]:
    """A hold begins or ends; monitors and the wish to leave were those of the one before."""
    before = state.remotes.get(node) or RemoteRow()
    state.remotes.put(node, replace(before, reach=reach))
    table = state.history_of(node)
    for key, row in table.items():
        if row.interval_ms and row.entry_id != f"{row.resource}_last_failure_0":
            table.drop(key)
    values = dict(state.attributes.get(node) or ())
    values.pop(LEAVING_ATTRIBUTE, None)
    state.set_attributes(node, values)
    return (RemoteChanged(node=node, before=before.reach, after=reach),)


def _rows_by_resource(state: State, node: NodeName) -> dict[str, list[HistoryEntry]]:
    return rows_by_resource(state.history_of(node).values())
