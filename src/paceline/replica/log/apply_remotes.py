"""Track which member has the lease on each remote node, and whether the node's history is true.

A remote node has no daemon in the process group. One member at a time, the holder, has a lease on
it (a `Hold`) and runs its operations (ADR 16). The node's history is shared state, and only the
holder's results change it. The states are those of `model.status.Reach`:

    any --a member takes the lease--> held
    held --handed on, or closed while resources may run--> idle
    held --closed, and nothing runs there--> down
    held --its connection or its holder is lost--> lost
    held --closed while a migration to it is unconfirmed--> lost
    any --fenced--> down

A lost holder may have done anything on the node. So a result that says "stopped" no longer counts,
until the next holder has asked the node itself.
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

TAKING_TASKS = ("start", "migrate_from")
"""The operations of a connection resource by which a member takes the lease."""
GUEST_FENCED = "guest-fenced"
"""The pseudo-action of a plan that is reached when a guest node's machine has been stopped."""
LEAVING_ATTRIBUTE = "shutdown"


def is_taking(action: PlannedAction) -> bool:
    """Return whether the action makes its node take the lease on a remote node."""
    return action.agent == CONNECTION_AGENT and action.task in TAKING_TASKS


def note_connection(state: State, node: NodeName) -> None:
    """Add a remote node that a plan concerns, if it is new.

    The log does not read the configuration, so this is how it learns of remote nodes. The new node
    replaces a cluster node of the same name, unless that is in the ring.
    """
    member = state.nodes.get(node)
    if node not in state.remotes and (member is None or not member.is_ring_member):
        state.nodes.drop(node)
        state.reporters.drop(node)
        state.history_of(node).clear()
        state.remotes.put(node, RemoteRow())


def find_doer(state: State, action: PlannedAction) -> NodeName | None:
    """Return the member that has to run an operation, or None if no member may run it now.

    For an operation on a remote node, that is the holder. While a remote node is being fenced,
    nothing runs on it, and no member may connect to it.
    """
    row = state.remotes.get(action.node)
    if row is not None:
        return None if is_being_fenced(state, action.node) else row.holder
    if is_taking(action) and NodeName(action.resource) in state.remotes:
        return None if is_being_fenced(state, NodeName(action.resource)) else action.node
    return executor_of(action)


def is_being_fenced(state: State, node: NodeName) -> bool:
    """Return whether a fencing of the node is in flight.

    The short fencing history is checked first, which usually saves scanning all flights.
    """
    return any(each.target == node for each in state.fencing.value) and any(
        flight.action.kind is ActionKind.FENCE
        and flight.action.node == node
        and flight.action.task != "on"
        for flight in state.flights.values()
    )


def is_authoritative(state: State, sender: NodeName, reported: Reported) -> bool:
    """Return whether the sender has the authority to report this result.

    Only the holder may report results of a remote node. A new lease counts only if it is newer than
    the last one, and if the node is not being fenced.
    """
    change = reported.change
    if change is not None and change.step is HoldStep.TAKEN:
        row = state.remotes.get(change.hold.node)
        if row is None:
            return False
        is_newest = row.hold is None or row.hold < change.hold
        return is_newest and not is_being_fenced(state, change.hold.node)
    row = state.remotes.get(reported.node)
    return row is None or row.holder == sender


def forget_broken_connection(state: State, reported: Reported) -> None:
    """Remove the history of a connection resource whose connection has just broken.

    The caller then adds the failure. If the successful start stayed too, clearing that failure
    would make the connection appear to be running.
    """
    change = reported.change
    if change is None or change.step is not HoldStep.LOST or reported.ref:
        return
    if change.hold.node in state.remotes:
        state.forget_resource(change.hold.member, change.hold.node)


def apply_change(state: State, change: HoldChange) -> tuple[RemoteChanged, ...]:
    """Apply a change of a lease, and return the change of the remote node's state, if any.

    A new lease brings the node's own report, which updates its history and its activation records.
    Any other change counts only for the lease that is in force.
    """
    node = change.hold.node
    row = state.remotes.get(node)
    if row is None:
        return ()
    if change.step is HoldStep.TAKEN:
        if row.boot_id not in ("", change.boot_id):
            state.forget_attributes(node)
        machine = change.machine or UNSET
        taken = replace(row, hold=change.hold, boot_id=change.boot_id, machine=machine)
        state.remotes.put(node, taken)
        enter_boot(state, node, change.boot_id, change.machine)
        new_results = _merge_last_operations(state, change)
        record_history(state, node)
        for deed in new_results:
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
    """Return whether a remote node's connection is closed in an orderly way, or is being closed.

    The scheduler then trusts the node's history, and no probe can correct it. So rows must not
    simply be removed from it: the node would appear to be empty.
    """
    row = state.remotes.get(node)
    if row is None or row.reach is not Reach.HELD:
        return row is not None and row.reach is Reach.IDLE
    return any(
        flight.action.task == "stop" and NodeName(flight.action.resource) == node
        for flight in state.flights.values()
        if flight.executor == row.holder
    )


def forget_arrivals(state: State, gone: NodeName) -> None:
    """Have resources probed on the nodes to which the node `gone` may have migrated them."""
    for resource, target in find_arrivals(state, (gone,)):
        _require_probe(state, NodeName(target), resource)


def _require_probe(state: State, node: NodeName, resource: str) -> tuple[RemoteChanged, ...]:
    """Remove a resource's history on a node, so that it is probed there.

    A remote node that can no longer be probed is marked as lost, or it would appear to be empty.
    """
    state.forget_resource(node, resource)
    return _lose(state, node) if is_closed_or_closing(state, node) else ()


def _merge_last_operations(state: State, change: HoldChange) -> list[HistoryEntry]:
    """Update a remote node's history from the last operations that it has reported.

    Pending rows are dropped, and so are those of resources that the node does not report. Return
    the results that the log had not seen, such as those that a lost holder never sent.
    """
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
            failure = None if is_interrupted(deed.rows[-1]) else deed.failure
            put_result(
                state, change.hold.member, Reported(node=node, rows=deed.rows, failure=failure)
            )
            new_results.append(deed.rows[-1])
    return new_results


def _note_if_interrupted(state: State, node: NodeName, row: HistoryEntry) -> None:
    """Mark the activation record as interrupted if a reported operation did not finish.

    If the cause was the end of the remote node's own daemon, the resource has not failed. Its
    history is removed then, so that it is probed.
    """
    if row.task in CHANGES and row.outcome is not OperationOutcome.DONE:
        note_interruption(state, node, row.resource, row.task)
        if is_interrupted(row):
            state.forget_resource(node, row.resource)


def mark_remote_down(state: State, node: NodeName) -> tuple[RemoteChanged, ...]:
    """Mark a remote node as down, and drop its history, attributes and activation records.

    Call this only if it is certain that nothing runs there. A resource that it was migrating away
    may have arrived, so that is probed on its target.
    """
    _keep_starts_as_pending(state, node)
    forget_arrivals(state, node)
    state.history_of(node).clear()
    state.forget_attributes(node)
    end_activations(state, node)
    state.want_plan(f"{node} is down")
    return _set_reach(state, node, Reach.DOWN)


def forget_remote(state: State, node: NodeName) -> None:
    """Drop a deleted remote node, unless it still has a holder or activation records."""
    row = state.remotes.get(node)
    if row is not None and row.reach is not Reach.HELD and not records_of(state, node):
        state.remotes.drop(node)
        state.history_of(node).clear()
        state.forget_attributes(node)


def merge_remote_records(state: State, hellos: Sequence[Hello]) -> None:
    """Add the records of resources that members started on remote nodes without the base.

    A reported record is added if the base has never seen that remote node. Otherwise the base has
    connected to it or fenced it, and knows better. Then only a record of another machine is added,
    as stranded.
    """
    for record in (each for hello in hellos for each in hello.on_remotes):
        if record.node in state.nodes:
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
    """Mark remote nodes as lost if their holder is not among the members in `staying`.

    Such a member is gone, or was in another partition, and may have done anything there. This also
    applies to a node whose lease it was just taking. Remote nodes to which it was migrating a
    resource have that resource probed.
    """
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
    """Mark a remote node as lost, and drop the results that say that a resource is stopped."""
    _keep_starts_as_pending(state, node)
    table = state.history_of(node)
    for rows in _rows_by_resource(state, node).values():
        for row in rows if is_stopped(rows) else ():
            table.drop((row.resource, row.entry_id))
    state.want_plan(f"the connection to {node} is lost")
    return _set_reach(state, node, Reach.LOST)


def _keep_starts_as_pending(state: State, node: NodeName) -> None:
    """Add the starts, promotions and migrations in flight on a remote node to its history.

    They are added as pending, because they may take effect although no result will come.
    """
    for flight in state.flights.values():
        may_run = flight.action.node == node and flight.action.task in START_LIKE
        if may_run and (row := pending_row(flight)) is not None:
            state.history_of(node).put((row.resource, row.entry_id), row)


def _set_reach(state: State, node: NodeName, reach: Reach) -> tuple[RemoteChanged, ...]:
    """Set a remote node's state, and drop what belonged to the previous lease.

    That is its recurring monitors, and its request to shut down.
    """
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
