"""Maintain the replicated table of activation records, and the shutdown locks.

The interlock counts these records, so each copy that may be active must have one. A record is
written when a start, promotion or migration is released (`begin_activation`), when a probe finds
the resource (`apply_proof`), and when a member reports it in its Hello (`merge_activations`).

A record ends only with a proof:

- a result that shows that the copy has stopped (`apply_proof`), or that its agent never ran
  (`undo_activation`);
- the fencing of its node (`end_activations`), or a new boot of the same machine (`enter_boot`);
- an administrator's confirmation (`drop_activation`).

A cleanup, a restart of the daemon and a clean leave end no record. If another machine takes a
node's name, the old machine's records are stranded: they stay, and nothing that happens on the node
affects them.
"""

from collections.abc import Callable, Iterable, Sequence

from msgspec import UNSET
from msgspec.structs import replace

from paceline.model.activation import Activation, ActiveRole, Machine
from paceline.model.identifiers import NodeName, base_name
from paceline.model.plan import Agent, PlannedAction
from paceline.model.service_identity import fingerprint_of, may_be_same
from paceline.model.status import HistoryEntry, Reach
from paceline.replica.activations import activated_by, is_recorded, record_of
from paceline.replica.log.entries import Hello, Left
from paceline.replica.log.history_rows import is_promoted, is_stopped, rows_by_resource
from paceline.replica.log.interlock import Limits
from paceline.replica.log.tables import Presence, ShutdownLock, State


def find_activation(state: State, node: NodeName, resource: str) -> Activation | None:
    """Return the record of a resource on a node's present machine."""
    records = state.activations.get(base_name(resource)) or ()
    return next((each for each in records if _is_at(each, node, resource)), None)


def _is_at(record: Activation, node: NodeName, resource: str) -> bool:
    return record.node == node and record.resource == resource and not record.is_stranded


def activations_on(state: State, node: NodeName) -> list[Activation]:
    """Return all records of a node's present machine."""
    return [each for each in records_of(state, node) if not each.is_stranded]


def records_of(state: State, node: NodeName) -> list[Activation]:
    """Return all records under a node's name, including the stranded ones."""
    return [each for records in state.activations.values() for each in records if each.node == node]


def is_lost(state: State, node: NodeName) -> bool:
    """Return whether a cluster node or remote node is lost.

    With fencing off, the records of such a node do not count.
    """
    row, remote = state.nodes.get(node), state.remotes.get(node)
    if remote is not None:
        return remote.reach is Reach.LOST
    return row is not None and row.presence is Presence.LOST


def is_reachable(state: State, node: NodeName) -> bool:
    """Return whether operations can run on a cluster node or remote node."""
    row, remote = state.nodes.get(node), state.remotes.get(node)
    if remote is not None:
        return remote.reach is Reach.HELD
    return row is not None and row.presence is Presence.PRESENT


def put_activation(state: State, record: Activation) -> None:
    """Write a record for the node's present boot, or end the record if the role is Stopped.

    Writing a record also ends the resource's shutdown lock.
    """
    name = base_name(record.resource)
    known = state.activations.get(name) or ()
    kept = [each for each in known if not _is_at(each, record.node, record.resource)]
    if record.role is not ActiveRole.STOPPED:
        owner = state.remotes.get(record.node) or state.nodes.get(record.node)
        machine = owner.machine if owner is not None and owner.machine is not UNSET else None
        record = replace(record, boot_id=owner.boot_id if owner else "", machine=machine)
        if record.parameters is not None and record.fingerprint is None:
            record = replace(record, fingerprint=fingerprint_of(record.parameters))
        old = find_activation(state, record.node, record.resource)
        # Nodes report their records without `beside`. It stays valid while the service is the same.
        is_same = old is not None and old.service == record.service
        kept.append(replace(record, beside=old.beside if old and is_same else ()))
        state.locks.drop(record.resource)
        if _activates_more(record, old):
            _dismiss_custodians(state, record.node)
    _store(state, name, kept)


def _activates_more(record: Activation, old: Activation | None) -> bool:
    """Return whether a record has another service or a higher role than an older one."""
    if old is None or old.service != record.service:
        return True
    return record.role is ActiveRole.PROMOTED and old.role is not ActiveRole.PROMOTED


def put_custodian(state: State, entry: Left) -> None:
    """Store whose custodian a member is, without those that activated more while it left."""
    nodes = entry.witness_of
    if entry.journaled is not None:
        known = {(x.node, x.resource): x for x in entry.journaled if not x.is_stranded}
        nodes = tuple(
            node
            for node in nodes
            if node == entry.node
            or node in state.remotes
            or not any(
                _activates_more(record, known.get((node, record.resource)))
                for record in activations_on(state, node)
            )
        )
    state.witnesses.put(entry.node, nodes)


def _dismiss_custodians(state: State, node: NodeName) -> None:
    """Stop counting on the members that left with a node's records: theirs are now incomplete."""
    for custodian, nodes in state.witnesses.items():
        if custodian != node and node in nodes:
            state.witnesses.put(custodian, tuple(each for each in nodes if each != node))


def apply_proof(state: State, proof: Activation) -> None:
    """Write or end a record as a result has proved it.

    If that resolves an interrupted operation, request a new plan, which no longer has to allow for
    it.
    """
    known = find_activation(state, proof.node, proof.resource)
    put_activation(state, proof)
    mark_arrival_interrupted(state, proof)
    if known is not None and known.interrupted and not proof.interrupted:
        state.want_plan(f"the interrupted {known.interrupted} of {known.resource} is settled")


def reprobe_successors(state: State, proof: Activation, leftovers: Sequence[Activation]) -> None:
    """If the proof ends a leftover, have each resource probed that may be the same service.

    Call this before the proof is applied. After a rename, a probe may have found the old copy
    running under the new name. Once the old name is stopped, that result is no longer true.
    """
    if not leftovers or proof.role is not ActiveRole.STOPPED:
        return
    here = {each.resource for each in leftovers if each.node == proof.node}
    ended = find_activation(state, proof.node, proof.resource)
    if ended is not None and ended.resource in here:
        for each in activations_on(state, proof.node):
            if each.resource not in here and may_be_same(ended.service, each.service):
                state.forget_resource(each.node, each.resource)
                state.want_plan(f"{each.resource} may have stopped with {ended.resource}")


def note_neighbours(state: State, limits: Limits) -> None:
    """Store which resources the coordinator has found running side by side.

    They are different services, so the record of one does not block the other once it is a leftover
    (`member.planning.side_by_side`).
    """
    for found in limits.side_by_side:
        known = find_activation(state, found.node, found.resource)
        if known is not None and known.service == found.service:
            _replace_record(state, known, replace(known, beside=found.beside))
            if any(_is_at(each, known.node, known.resource) for each in limits.leftovers):
                state.want_plan(f"other resources need not wait for {known.resource}")


def load_activation(state: State, record: Activation) -> None:
    """Add a record from a journal unchanged, with the boot and the machine that it names."""
    name = base_name(record.resource)
    _store(state, name, [*(state.activations.get(name) or ()), record])


def drop_activation(state: State, record: Activation) -> None:
    """End exactly this record, which may be a stranded one."""
    _replace_record(state, record, None)


def _replace_record(state: State, old: Activation, new: Activation | None) -> None:
    """Replace exactly the record `old`, or remove it if `new` is None."""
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
    """Return the record that an action needs before it is released, or None if it needs none.

    A migration can activate the resource on its target as soon as `migrate_to` begins, so that step
    needs a record for the target. It has the definition that the plan's `migrate_from` uses, even
    if the configuration changes meanwhile.
    """
    if not is_recorded(action.agent):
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
    return activated_by(action, find_activation(state, action.node, action.resource))


def find_leftovers(
    state: State, named: Sequence[Activation], wanted: Activation
) -> list[Activation]:
    """Return the leftovers that the plan has `named` and that still exist.

    Return none if the node already has a record with the wanted role, because the action then
    activates nothing new.
    """
    known = find_activation(state, wanted.node, wanted.resource)
    if known is not None and known.role is wanted.role:
        return []
    return [
        record
        for each in named
        for record in state.activations.get(base_name(each.resource)) or ()
        if (record.node, record.resource, record.service, record.is_stranded)
        == (each.node, each.resource, each.service, each.is_stranded)
    ]


def begin_activation(state: State, wanted: Activation) -> bool:
    """Write the record of a released action. Return whether it is new, or has a new role."""
    known = find_activation(state, wanted.node, wanted.resource)
    put_activation(state, wanted)
    return known is None or known.role is not wanted.role


def undo_activation(state: State, action: PlannedAction) -> None:
    """Undo `begin_activation` for an action that its executor dropped before the agent ran."""
    node = action.migrate_target if action.task == "migrate_to" else action.node
    known = find_activation(state, node, action.resource)
    if known is not None:
        role = ActiveRole.STARTED if action.task == "promote" else ActiveRole.STOPPED
        put_activation(state, replace(known, role=role))


def end_activations(state: State, node: NodeName) -> None:
    """End the records of a node that is known to run nothing. Stranded records stay."""
    for record in activations_on(state, node):
        drop_activation(state, record)


def enter_boot(state: State, node: NodeName, boot_id: str, machine: Machine | None) -> None:
    """Update a node's records now that it has reported its boot id and machine.

    Records of an earlier boot of the same machine end, because no process survives a boot. Those of
    another machine are stranded, and those of this boot are no longer stranded. If a remote node
    does not identify its machine, its records stay until probes end them, because
    `pacemaker-remoted` reports each of its restarts as a new boot.
    """
    is_boot_sure = machine is None or bool(machine.id) or node not in state.remotes
    for record in records_of(state, node):
        here = replace(record, boot_id=boot_id, machine=machine, is_stranded=False)
        if record.boot_id == boot_id:
            _replace_record(state, record, here)
        elif record.machine and machine and record.machine.differs_from(machine):
            _replace_record(state, record, replace(record, is_stranded=True))
        else:
            _replace_record(state, record, None if is_boot_sure else here)


def write_off_lost_machines(state: State) -> None:
    """Remove the machine from the records of lost nodes. Call this only with fencing off.

    A lost node then counts as empty. So the next boot under its name should end these records
    instead of stranding them, whichever machine it is.
    """
    names = (*state.nodes.keys(), *state.remotes.keys())
    for node in filter(lambda name: is_lost(state, name), names):
        for record in activations_on(state, node):
            _replace_record(state, record, replace(record, machine=None))


def note_interruption(state: State, node: NodeName, resource: str, task: str) -> None:
    """Mark a record as interrupted: an operation was killed, or its result is unknown."""
    known = find_activation(state, node, resource)
    if known is not None:
        _replace_record(state, known, replace(known, interrupted=known.interrupted or task))


def mark_arrival_interrupted(state: State, source: Activation) -> None:
    """If a migration was interrupted at its source, mark the record at its target too.

    The resource may still arrive there, so a probe's "not running" must not end that record.
    """
    if source.interrupted == "migrate_to":
        for each in state.activations.get(base_name(source.resource)) or ():
            if (each.migrates_from, each.resource) == (source.node, source.resource):
                note_interruption(state, each.node, each.resource, "migrate_from")


def merge_activations(state: State, hellos: Sequence[Hello]) -> None:
    """Add the records that the members have reported about themselves, for a new view.

    A Hello only adds to the table. A record that its node does not report stays, because the node
    may not have begun the action yet, and a probe will decide. For the same reason, a promoted
    record stays promoted. Only a new boot ends records here.
    """
    for hello in hellos:
        machine, row = Machine(id=hello.machine_id), state.nodes.get(hello.node)
        if row is not None:
            state.nodes.put(hello.node, replace(row, machine=machine))
        enter_boot(state, hello.node, hello.boot_id, machine)
        if hello.owned is not None:  # Otherwise it reports no records.
            _unmark_guesses(state, hello.node)
        for record in hello.activations:
            known = find_activation(state, hello.node, record.resource)
            is_promoted_here = known is not None and known.role is ActiveRole.PROMOTED
            role = ActiveRole.PROMOTED if is_promoted_here else record.role
            put_activation(state, replace(record, node=hello.node, role=role))
    for hello in hellos:
        for record in hello.activations:
            mark_arrival_interrupted(state, replace(record, node=hello.node))


def _unmark_guesses(state: State, node: NodeName) -> None:
    """Take back the guess that a member's demotions or stops were interrupted. Its Hello knows.

    It may have finished them and stopped the resources. No probe could then end a marked record.
    """
    for record in activations_on(state, node):
        if record.interrupted in ("demote", "stop"):
            _replace_record(state, record, replace(record, interrupted=""))


def record_history(state: State, node: NodeName) -> None:
    """Write a record for each resource that has none, but is active by the node's history."""
    for resource, rows in rows_by_resource(state.history_of(node).values()).items():
        if not is_stopped(rows) and find_activation(state, node, resource) is None:
            _record_rows(state, node, rows)


def _record_rows(state: State, node: NodeName, rows: list[HistoryEntry]) -> None:
    """Write a record from a resource's history. Its parameters are unknown."""
    row = max(rows, key=lambda each: each.call_id)
    agent = Agent(agent_class=row.agent_class, provider=row.provider, agent_type=row.agent_type)
    if is_recorded(agent):
        role = ActiveRole.PROMOTED if is_promoted(rows) else ActiveRole.STARTED
        put_activation(state, Activation(resource=row.resource, agent=agent, node=node, role=role))


def forget_inactive(state: State, node: NodeName) -> None:
    """Clear the history of a node that is down, except for resources that still have a record.

    The rows of recurring monitors are always removed, because those have ended.
    """
    active = {record.resource for record in activations_on(state, node)}
    table = state.history_of(node)
    for key, row in table.items():
        if row.resource not in active or row.interval_ms:
            table.drop(key)


def begin_lock(state: State, stop: PlannedAction) -> None:
    """Reserve a resource for its node, if this is a stop for a shutdown under `shutdown-lock`."""
    if stop.lock_ms:
        state.locks.put(stop.resource, ShutdownLock(node=stop.node, since_ms=stop.lock_ms))


def end_locks(
    state: State, node: NodeName, is_meant: Callable[[str], bool] = lambda _: True
) -> None:
    """End a node's shutdown locks, or only those whose resource `is_meant` accepts."""
    for resource, lock in state.locks.items():
        if lock.node == node and is_meant(resource):
            state.locks.drop(resource)
