"""Apply clients' requests: changes, tickets, cleanups and confirmations (DESIGN 2, 5).

The sender has already validated a request and checked the client's rights. Here it is accepted or
refused by the replicated state and the view alone, so that all members decide alike. The answer is
stored in the state, and the sender passes it to the client once the change is durable
(`member.requests.answering`).

Each handler returns the code of a refusal, or "" if it has applied the entry.
`member.requests.pending_requests.REFUSALS` has the messages for those codes.
"""

from collections.abc import Iterable

from msgspec.structs import replace

from paceline.model.failures import DECLARED_TASK, Failures
from paceline.model.identifiers import base_name
from paceline.model.status import ADMINISTRATOR, FencingRecord, HistoryEntry, Reach, TicketStatus
from paceline.replica.log.ancestry import descend, is_blank, say_version
from paceline.replica.log.apply_activations import (
    activations_on,
    drop_activation,
    end_activations,
    end_locks,
    is_lost,
    records_of,
)
from paceline.replica.log.apply_attributes import set_attributes
from paceline.replica.log.apply_nodes import mark_node_down
from paceline.replica.log.apply_remotes import is_closed_or_closing, mark_remote_down
from paceline.replica.log.descendants import follow_change
from paceline.replica.log.durability import ERA
from paceline.replica.log.entries import (
    ActivationReleased,
    AttributesSet,
    Changed,
    ConfirmedOff,
    FailureDeclared,
    FencingForgotten,
    HistoryCleared,
    NodeForgotten,
    TicketSet,
)
from paceline.replica.log.happenings import (
    FencingCleared,
    Happening,
    NodeChanged,
    RecordReleased,
    RequestApplied,
)
from paceline.replica.log.history_rows import counted, operation_key
from paceline.replica.log.tables import Answered, Presence, State
from paceline.replica.log.views import View, votes_of
from paceline.replica.requests import Outcome, RequestAnswer

TRUE_WORDS = ("true", "1")
"""The values that grant a ticket or put it in standby. They are not taken from
`model.values.booleans`, because every release must apply a ticket's entry in the same way."""
UNCLEAN = (Presence.LOST, Presence.MISSING, Presence.FAILED)
"""The states in which a node may still run resources, because it neither left nor was fenced."""

ClientEntry = (
    Changed
    | AttributesSet
    | HistoryCleared
    | FailureDeclared
    | TicketSet
    | FencingForgotten
    | NodeForgotten
    | ActivationReleased
    | ConfirmedOff
)


def apply_request(state: State, view: View, entry: ClientEntry, happened: list[Happening]) -> str:
    """Apply a client's entry and store its answer. Return the code of its refusal, or "".

    A request that has been applied before changes nothing, and keeps its first answer.
    """
    if entry.request_id and entry.request_id in state.answers:
        happened.append(RequestApplied(request_id=entry.request_id))
        return ""
    match entry:
        case Changed():
            code, lineage_moves = _change(state, view, entry), True
        case TicketSet():
            code, lineage_moves = _set_ticket(state, view, entry), True
        case AttributesSet():
            set_attributes(state, entry, happened)
            code, lineage_moves = "", False
        case HistoryCleared():
            code, lineage_moves = _clear_history(state, entry), False
        case FailureDeclared():
            code, lineage_moves = _declare_failed(state, entry), False
        case FencingForgotten():
            state.forget_fencing(entry.target)
            happened.append(FencingCleared(target=entry.target))
            code, lineage_moves = "", False
        case NodeForgotten():
            code, lineage_moves = _forget_node(state, view, entry), False
        case ActivationReleased():
            code, lineage_moves = _release(state, view, entry, happened), False
        case ConfirmedOff():
            code, lineage_moves = _confirm_off(state, view, entry, happened), False
    if not code:
        core = state.core.value
        answer = RequestAnswer(outcome=Outcome.ACKNOWLEDGED, version=core.version)
        state.remember_answer(
            entry.request_id,
            Answered(answer=answer, lineage=core.lineage if lineage_moves else None),
        )
        happened.append(RequestApplied(request_id=entry.request_id))
    return code


def advance_lineage(state: State, view: View, *, is_forced: bool) -> str:
    """Count one more durable change in the lineage, or return why no change is allowed.

    In an opened view, the change gets the next number in the view's epoch. Otherwise it is only
    counted as forced. That view may never be opened, and its changes must not outrank those that
    another partition acknowledges.
    """
    core = state.core.value
    if view.awaited_of(core.electorate) and not is_forced:
        return "copy-awaited"
    if view.is_quorate and core.lineage.epoch_id == view.id:
        lineage = replace(core.lineage, epoch=core.promised, number=core.lineage.number + 1)
    elif view.is_quorate or is_forced:
        lineage = replace(core.lineage, forced=core.lineage.forced + 1)
    else:
        return "no-quorum"
    state.update_core(lineage=lineage)
    return ""


def _change(state: State, view: View, entry: Changed) -> str:
    """Replace the configuration, if it still has the version that the entry was based on."""
    if not view.is_quorate and not entry.is_forced:
        return "no-quorum"
    if entry.based_on != state.core.value.version:
        return "version-moved"
    core, is_by_client = state.core.value, bool(entry.request_id)
    if is_by_client and _begins_history(state, view):
        state.update_core(promised=core.promised + ERA)
    refused = advance_lineage(state, view, is_forced=entry.is_forced)
    if refused:
        return refused
    version = say_version(state.core.value.lineage, view.id)
    state.configuration.value = entry.configuration
    state.update_core(version=version, last_change=entry.origin)
    ancestry = state.ancestry.value
    state.ancestry.value = descend(ancestry, core.version, version, is_by_client=is_by_client)
    if is_by_client:
        follow_change(state, is_nodes_only=entry.is_nodes_only)
    state.want_plan("the configuration changed")
    return ""


def _begins_history(state: State, view: View) -> bool:
    """Return whether a blank configuration gets its first change while a node is absent.

    The absent node may still have a configuration from before the cluster was rebuilt, with a
    higher epoch. The caller skips an era, so that the old one does not win.
    """
    core, hellos = state.core.value, view.proposal.hellos
    return (
        view.is_quorate
        and not view.proposal.awaited
        and is_blank(core.version, state.ancestry.value)
        and len(hellos) < len(votes_of(hellos))
    )


def _set_ticket(state: State, view: View, entry: TicketSet) -> str:
    refused = advance_lineage(state, view, is_forced=entry.is_forced)
    if refused:
        return refused
    if entry.is_removed:
        state.tickets.drop(entry.ticket)
    else:
        old = state.tickets.get(entry.ticket) or TicketStatus(ticket=entry.ticket)
        state.tickets.put(entry.ticket, changed_ticket(old, entry.values, entry.time_ms))
    state.want_plan(f"ticket {entry.ticket} changed")
    return ""


def changed_ticket(
    old: TicketStatus, values: Iterable[tuple[str, str | None]], time_ms: int
) -> TicketStatus:
    """Return the ticket with these values set at the given time. None deletes a value."""
    attributes = dict(old.attributes)
    granted, standby, last_ms = old.is_granted, old.is_standby, old.last_granted_ms
    for name, value in values:
        if name == "granted":
            granted = (value or "").lower() in TRUE_WORDS
            last_ms = time_ms if granted else last_ms
        elif name == "standby":
            standby = (value or "").lower() in TRUE_WORDS
        elif value is None:
            attributes.pop(name, None)
        else:
            attributes[name] = value
    return TicketStatus(
        ticket=old.ticket,
        is_granted=granted,
        is_standby=standby,
        last_granted_ms=last_ms,
        attributes=tuple(sorted(attributes.items())),
    )


def _clear_history(state: State, entry: HistoryCleared) -> str:
    """Remove the selected history, fail counts and refusals, so that resources are probed again.

    A cleanup (`only_failed`) affects only resources that have failed. A refresh affects all that
    are selected, and also ends their shutdown locks. Neither ends an activation record.
    """
    selected = Failures(resources=entry.resources, task=entry.task, interval_ms=entry.interval_ms)
    nodes = entry.nodes or tuple(sorted({*state.history, *state.nodes.keys()}))
    for node in nodes:
        table = state.history_of(node)
        # A disconnected remote node keeps its history, because no probe could rebuild it.
        is_kept = is_closed_or_closing(state, node)
        for (resource, entry_id), row in () if is_kept else table.items():
            if not selected.include(resource, row.task, row.interval_ms):
                continue
            if not entry.only_failed or entry_id == f"{resource}_last_failure_0":
                table.drop((resource, entry_id))
                if entry.only_failed and not entry.task:
                    # Remove all rows of the resource on this node, so that it is probed again.
                    state.forget_resource(node, resource)
        kept = {
            name: value
            for name, value in state.attributes.get(node) or ()
            if not selected.include_attribute(name)
        }
        state.set_attributes(node, kept)
        if not entry.only_failed:
            end_locks(state, node, lambda resource: selected.include(resource, "stop", 0))
    state.refusals.value = tuple(
        each for each in state.refusals.value if not selected.include(each.resource, each.task, 0)
    )
    state.want_plan("history was cleared")
    return ""


def _declare_failed(state: State, entry: FailureDeclared) -> str:
    """Add a failure to the history as if an agent had reported it, and raise the fail count."""
    rows = [row for _key, row in state.history_of(entry.node).items()]
    known = [row for row in rows if row.resource == entry.resource]
    if not known:
        return "not-active"
    failure = HistoryEntry(
        entry_id=f"{entry.resource}_last_failure_0",
        resource=known[0].resource,
        agent_class=known[0].agent_class,
        provider=known[0].provider,
        agent_type=known[0].agent_type,
        task=DECLARED_TASK,
        call_id=max(row.call_id for row in rows),
        rc=1,
        exit_reason="declared as failed",
        last_run_ms=entry.time_ms,
        last_rc_change_ms=entry.time_ms,
        operation_key=operation_key(entry.resource, DECLARED_TASK, 0),
        position=state.core.value.position,
    )
    state.history_of(entry.node).put((failure.resource, failure.entry_id), failure)
    name = f"{entry.resource}#{DECLARED_TASK}_0"
    values = dict(state.attributes.get(entry.node) or ())
    values[f"fail-count-{name}"] = counted(values.get(f"fail-count-{name}"), "++")
    values[f"last-failure-{name}"] = str(entry.time_ms // 1000)
    state.set_attributes(entry.node, values)
    state.want_plan(f"{entry.resource} was declared failed on {entry.node}")
    return ""


def _forget_node(state: State, view: View, entry: NodeForgotten) -> str:
    """Drop all state of a removed node, unless it is still present or may be running resources."""
    row = state.nodes.get(entry.node)
    if entry.node in view.nodes or (row is not None and row.is_ring_member):
        return "node-present"
    if row is not None and row.presence in UNCLEAN and not entry.is_off:
        return "node-unclean"
    remote = state.remotes.get(entry.node)
    if remote is not None and remote.reach is Reach.HELD:
        return "node-present"
    if remote is not None and remote.reach in (Reach.LOST, Reach.IDLE) and not entry.is_off:
        return "node-unclean"
    is_written_off = not entry.is_fencing_on and is_lost(state, entry.node)
    written_off = activations_on(state, entry.node) if is_written_off else []
    if records_of(state, entry.node) != written_off:
        return "node-active"
    end_activations(state, entry.node)
    end_locks(state, entry.node)
    state.remotes.drop(entry.node)
    state.nodes.drop(entry.node)
    state.forget_attributes(entry.node)
    state.history_of(entry.node).clear()
    state.want_plan(f"node {entry.node} was forgotten")
    return ""


def _release(state: State, view: View, entry: ActivationReleased, happened: list[Happening]) -> str:
    """End a resource's records on a node, because an administrator says that it has stopped.

    A name without an instance number means all instances. The request is refused while an operation
    is in flight there, which could activate the resource again.
    """
    if not view.is_quorate and not entry.is_allowed_without_quorum:
        return "no-quorum"
    records = [
        record
        for record in records_of(state, entry.node)
        if entry.resource in (record.resource, base_name(record.resource))
    ]
    if not records:
        return "no-record"
    # A release for the previous machine must not also end the record of the present one.
    records = [record for record in records if record.is_stranded] or records
    if any(
        base_name(flight.action.resource) == base_name(entry.resource)
        and entry.node in (flight.action.node, flight.action.migrate_target)
        for flight in state.flights.values()
    ):
        return "operation-running"
    for record in records:
        drop_activation(state, record)
        if not record.is_stranded:
            state.forget_resource(entry.node, record.resource)
        happened.append(RecordReleased(record=record, user=entry.user))
    is_emptied = not records[0].is_stranded and not activations_on(state, entry.node)
    if is_emptied and entry.node not in view.nodes:
        state.disarmed.value = tuple(each for each in state.disarmed.value if each != entry.node)
    state.want_plan(f"{entry.user} released {entry.resource} on {entry.node}")
    return ""


def _confirm_off(state: State, view: View, entry: ConfirmedOff, happened: list[Happening]) -> str:
    """Treat an absent node as fenced, because an administrator confirms that it is off.

    If the node was awaited, this also gives up the changes that only its journal may have. The
    promised epoch skips an era, so that later changes outrank them (`durability.ERA`).
    """
    row = state.nodes.get(entry.target)
    remote = state.remotes.get(entry.target)
    if row is None and remote is None:
        return "unknown-node"
    if entry.target in view.nodes or (remote is not None and remote.reach is Reach.HELD):
        return "node-present"
    if not view.is_quorate and not entry.is_allowed_without_quorum:
        return "no-quorum"
    if row is None:
        happened.extend(mark_remote_down(state, entry.target))
    else:
        core = state.core.value
        if row.node_id in view.awaited_of(core.electorate):
            state.update_core(promised=core.promised + ERA)
        mark_node_down(state, entry.target, Presence.OFF, is_fenced=True)
        happened.append(
            NodeChanged(node=entry.target, before=row.presence.value, after=Presence.OFF.value)
        )
    state.record_fencing(
        FencingRecord(
            target=entry.target,
            action="off",
            executor=ADMINISTRATOR,
            origin=entry.origin,
            client=f"confirmed by {entry.user}",
            state="done",
            completed_ms=entry.time_ms,
        )
    )
    state.want_plan(f"{entry.target} was confirmed off by {entry.user}")
    return ""
