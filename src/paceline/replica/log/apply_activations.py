"""Keep the replicated activation records: begin them, apply proofs, and merge what nodes report.

Records only end here by proof, or in `end_activations` when a node is known to be empty. Clearing
the history, a restart of the daemon and a clean leave do not touch them.
"""

from collections.abc import Callable, Iterable, Sequence

from msgspec.structs import replace

from paceline.model.activation import Activation, ActiveRole
from paceline.model.identifiers import NodeName, base_name
from paceline.model.plan import Agent, PlannedAction
from paceline.model.status import HistoryEntry, Reach
from paceline.replica.activations import begun_by, is_recorded, record_of
from paceline.replica.log.entries import Hello
from paceline.replica.log.history_rows import is_promoted, is_stopped, rows_by_resource
from paceline.replica.log.tables import Presence, ShutdownLock, State

WITH_ACTIVATIONS = 4
"""From this feature level on there are activation records and shutdown locks."""


def has_activations(state: State) -> bool:
    """Say whether all members keep activation records."""
    return state.core.value.level >= WITH_ACTIVATIONS


def find_activation(state: State, node: NodeName, resource: str) -> Activation | None:
    """Return the record of a resource on a node."""
    records = state.activations.get(base_name(resource)) or ()
    return next((each for each in records if (each.node, each.resource) == (node, resource)), None)


def activations_on(state: State, node: NodeName) -> list[Activation]:
    """Return all records of a node's present machine."""
    return [each for each in records_of(state, node) if not each.is_stranded]


def records_of(state: State, node: NodeName) -> list[Activation]:
    """Return all records under a node's name, including the stranded ones."""
    return [each for records in state.activations.values() for each in records if each.node == node]


def is_lost(state: State, node: NodeName) -> bool:
    """Say whether the node vanished without leaving. With fencing off its records do not count."""
    row, remote = state.nodes.get(node), state.remotes.get(node)
    if remote is not None:
        return remote.reach is Reach.LOST
    return row is not None and row.presence is Presence.LOST


def is_reachable(state: State, node: NodeName) -> bool:
    """Say whether operations can run on the node."""
    row, remote = state.nodes.get(node), state.remotes.get(node)
    if remote is not None:
        return remote.reach is Reach.HELD
    return row is not None and row.presence is Presence.PRESENT


def put_activation(state: State, record: Activation) -> None:
    """Write a record, or end it if its role is Stopped."""
    if not has_activations(state):
        return
    name = base_name(record.resource)
    place = (record.node, record.resource)
    kept = [
        each for each in state.activations.get(name) or () if (each.node, each.resource) != place
    ]
    if record.role is not ActiveRole.STOPPED:
        owner = state.remotes.get(record.node) or state.nodes.get(record.node)
        kept.append(replace(record, boot_id=owner.boot_id if owner is not None else ""))
        state.locks.drop(record.resource)
    if kept:
        state.activations.put(name, tuple(kept))
    else:
        state.activations.drop(name)


def load_activation(state: State, record: Activation) -> None:
    """Add a record from the journal, with the boot and the machine that it names."""
    name = base_name(record.resource)
    _store(state, name, [*(state.activations.get(name) or ()), record])


def drop_activation(state: State, record: Activation) -> None:
    """End exactly this record, which may be a stranded one."""
    _exchange(state, record, None)


def _exchange(state: State, old: Activation, new: Activation | None) -> None:
    if new != old:
        name = base_name(old.resource)
        records = (new if each == old else each for each in state.activations.get(name) or ())
        _store(state, name, [each for each in records if each is not None])


def _store(state: State, name: str, records: list[Activation]) -> None:
    if records:
        state.activations.put(name, tuple(records))
    else:
        state.activations.drop(name)


def find_wanted(
    state: State, action: PlannedAction, plan: Iterable[PlannedAction]
) -> Activation | None:
    """Return the record that an action needs before it is released, None if it activates nothing.

    A migration can bring the resource to its target from the moment `migrate_to` begins. It
    arrives with the definition that this plan gives it there, even if that changes meanwhile.
    """
    if not has_activations(state) or not is_recorded(action.agent):
        return None
    if action.task == "migrate_to":
        wanted = ("migrate_from", action.resource, action.migrate_target)
        arrival = next((a for a in plan if (a.task, a.resource, a.node) == wanted), None)
        sent = record_of(arrival or action)
        if sent is None:
            return None
        return replace(
            sent,
            node=action.migrate_target,
            parameters=sent.parameters if arrival is not None else None,
            migrates_from=action.node,
        )
    return begun_by(action, find_activation(state, action.node, action.resource))


def begin_activation(state: State, wanted: Activation) -> bool:
    """Write the record of an action that is released. Return whether it is new or promoted."""
    known = find_activation(state, wanted.node, wanted.resource)
    put_activation(state, wanted)
    return known is None or known.role is not wanted.role


def take_back(state: State, action: PlannedAction) -> None:
    """Undo `begin_activation` for an action that its node dropped before the agent ran."""
    node = action.migrate_target if action.task == "migrate_to" else action.node
    known = find_activation(state, node, action.resource)
    if known is not None:
        role = ActiveRole.STARTED if action.task == "promote" else ActiveRole.STOPPED
        put_activation(state, replace(known, role=role))


def end_activations(state: State, node: NodeName, *, except_of_boot: str | None = None) -> None:
    """End the records of a node that was fenced, is confirmed off, or has booted again."""
    for record in activations_on(state, node):
        if record.boot_id != except_of_boot:
            put_activation(state, replace(record, role=ActiveRole.STOPPED))


def merge_activations(state: State, hellos: Sequence[Hello], *, had_activations: bool) -> None:
    """Add the records that members kept of themselves, when a view is established.

    A record that only the table has is kept too: its node may not know of it yet, and a probe
    settles it. When the last old release has gone, nodes that cannot report get records from their
    history.
    """
    if not (had_activations and has_activations(state)):
        state.activations.clear()
        state.locks.clear()
        state.refusals.value = ()
    present = [hello.node for hello in hellos]
    for hello in hellos:
        end_activations(state, hello.node, except_of_boot=hello.boot_id)
        for record in hello.activations:
            known = find_activation(state, hello.node, record.resource)
            is_promoted_here = known is not None and known.role is ActiveRole.PROMOTED
            role = ActiveRole.PROMOTED if is_promoted_here else record.role
            put_activation(state, replace(record, node=hello.node, role=role))
    if not had_activations:
        for node in sorted(state.history):
            if node not in present:
                record_history(state, node)


def record_history(state: State, node: NodeName) -> None:
    """Give a record to each resource that is active by the node's history and has none."""
    for resource, rows in rows_by_resource(state.history_of(node).values()).items():
        if not is_stopped(rows) and find_activation(state, node, resource) is None:
            _record_rows(state, node, rows)


def _record_rows(state: State, node: NodeName, rows: list[HistoryEntry]) -> None:
    row = max(rows, key=lambda each: each.call_id)
    agent = Agent(agent_class=row.agent_class, provider=row.provider, agent_type=row.agent_type)
    if is_recorded(agent):
        role = ActiveRole.PROMOTED if is_promoted(rows) else ActiveRole.STARTED
        put_activation(state, Activation(resource=row.resource, agent=agent, node=node, role=role))


def forget_inactive(state: State, node: NodeName) -> None:
    """Clear the history of a node that left, except for what it left running. Monitors end."""
    active = {record.resource for record in activations_on(state, node)}
    table = state.history_of(node)
    for key, row in table.items():
        if row.resource not in active or row.interval_ms:
            table.drop(key)


def begin_lock(state: State, stop: PlannedAction) -> None:
    """Keep a resource for its node, if the stop is one of a shutdown under `shutdown-lock`."""
    if stop.lock_ms and has_activations(state):
        state.locks.put(stop.resource, ShutdownLock(node=stop.node, since_ms=stop.lock_ms))


def end_locks(
    state: State, node: NodeName, is_meant: Callable[[str], bool] = lambda _: True
) -> None:
    """End shutdown locks of a node. A resource's lock also ends when it becomes active anywhere."""
    for resource, lock in state.locks.items():
        if lock.node == node and is_meant(resource):
            state.locks.drop(resource)
