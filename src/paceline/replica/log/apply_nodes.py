"""Maintain the state of each cluster node, and end what a departed node was doing (DESIGN 6, 7).

`tables.Presence` draws the states. They change when a view is established (`enter_view`), when a
node leaves cleanly or its grace time ends (`apply_departure`), and when it is fenced
(`mark_node_down`). The rule throughout is that unknown counts as running: a node that vanishes
keeps its activation records and its history until it returns or is fenced. Where that history may
have become untrue, it is removed, which makes the node's resources unknown, and never stopped.

The module also stores the nodes' watchdog promises, and fails the fencings of a lost executor.
"""

from msgspec.structs import replace

from paceline.model.identifiers import NodeId, NodeName
from paceline.model.plan import ActionKind, PlannedAction
from paceline.model.status import FencingRecord, OperationOutcome, Reach
from paceline.replica.log.apply_activations import (
    activations_on,
    end_activations,
    end_locks,
    forget_inactive,
    note_interruption,
    put_custodian,
)
from paceline.replica.log.apply_remotes import forget_arrivals, lose_holders
from paceline.replica.log.entries import GraceOver, Guarded, Hello, Left
from paceline.replica.log.happenings import Happening, NodeChanged, NodeLeft
from paceline.replica.log.history_rows import pending_row
from paceline.replica.log.tables import Answered, NodeRow, Presence, State, Watchdog
from paceline.replica.log.views import Proposal, View, configured_nodes
from paceline.replica.log.volatile_state import is_unheard
from paceline.replica.requests import Outcome, RequestAnswer

WITH_WRITTEN_LEAVES = 9
"""From this feature level on, the electorate agrees with the journal of a member that leaves."""
SHUTDOWN_ATTRIBUTE = "shutdown"
"""The node attribute by which a daemon asks to leave. It does not apply to the next incarnation."""
EXECUTOR_RESTARTED = "the member that fenced began anew or was cut off"
"""This text is replicated, so it cannot change. `member.requests.answering` rewords it."""


def enter_view(state: State, proposal: Proposal, *, is_continuing: bool) -> list[Happening]:
    """Update all nodes for a new view, and return the changes of their states, sorted by name.

    Each member becomes present, and its Hello replaces its owned state. Each node that was present
    and is no longer a member becomes missing or lost.

    `is_continuing` means that no member's process group has changed: the view is new only because
    of the ring, quorum or an exclusion. Owned state is then not taken from the Hellos, because the
    log has applied newer results since those were sent.
    """
    before = {row.name: row for row in state.nodes.values()}
    _add_configured(state, proposal)
    for hello in proposal.hellos:
        row = state.nodes.get(hello.node) or NodeRow(name=hello.node, node_id=hello.node_id)
        is_new_incarnation = (row.boot_id, row.incarnation) != (hello.boot_id, hello.incarnation)
        if row.boot_id != hello.boot_id:
            _take_attributes(state, hello)
        state.witnesses.drop(hello.node)
        if is_new_incarnation:
            _drop_attribute(state, hello.node, SHUTDOWN_ATTRIBUTE)
        if is_continuing:
            pass
        elif hello.owned is not None:
            state.replace_owned(hello.node, hello.owned)
        elif is_new_incarnation:
            state.drop_flights(hello.node)
            state.history_of(hello.node).clear()
        was_present = row.presence is Presence.PRESENT and not is_new_incarnation
        state.nodes.put(
            hello.node,
            replace(
                row,
                node_id=hello.node_id,
                presence=Presence.PRESENT,
                boot_id=hello.boot_id,
                incarnation=hello.incarnation,
                is_fenced=False,
                since_ms=row.since_ms if was_present else state.core.value.time_ms,
                version=hello.version,
            ),
        )
    present = [hello.node for hello in proposal.hellos]
    away = {node_id for hello in proposal.hellos for node_id in hello.away}
    names = {hello.node_id: hello.node for hello in proposal.hellos}
    for row in state.nodes.values():
        # If a member now uses this id under another name, the old name is not in the ring.
        in_ring = (
            row.node_id in proposal.ring_nodes and names.get(row.node_id, row.name) == row.name
        )
        updated = _ring_membership(state, row, in_ring)
        if row.name not in present:
            if in_ring and row.node_id in away:
                _forget_finished_results(state, row.name)
            updated = _mark_absent(state, updated, in_ring)
        if updated != row:
            state.nodes.put(row.name, updated)
    if any(_is_unheard_and_gone(state, row) for row in before.values()):
        _mark_down_nodes_unseen(state)
    _end_forgotten_fencings(state)
    return [
        NodeChanged(
            node=row.name,
            before=before[row.name].presence.value if row.name in before else "",
            after=row.presence.value,
        )
        for row in state.nodes.values()
        if row.name not in before or before[row.name].presence is not row.presence
    ]


def _take_attributes(state: State, hello: Hello) -> None:
    """Replace the attributes of an earlier boot by those that the member reports."""
    state.forget_attributes(hello.node)
    state.set_attributes(hello.node, dict(hello.attributes))
    state.set_private_attributes(hello.node, dict(hello.private_attributes))


def _is_unheard_and_gone(state: State, before: NodeRow) -> bool:
    """Return whether a member that was unheard before this view is now lost or has rebooted.

    What it saw while this daemon was restarting can then never be learned (`volatile_state`).
    """
    now = state.nodes.get(before.name)
    if now is None or not is_unheard(before):
        return False
    return now.presence is Presence.LOST or before.boot_id not in ("", now.boot_id)


def _mark_down_nodes_unseen(state: State) -> None:
    """Stop trusting that the nodes which had left or were off are still down: they are unseen.

    For example, C has left, and the daemon of A restarts. Meanwhile C rejoins B and starts a
    resource, and then both are cut off. A never heard of that, and B cannot tell it. So C must be
    treated as after a cold start.
    """
    for row in state.nodes.values():
        if row.presence in (Presence.LEFT, Presence.OFF):
            state.nodes.put(row.name, replace(row, presence=Presence.UNSEEN, is_fenced=False))
    for name, remote in state.remotes.items():
        if remote.reach is Reach.DOWN:
            state.remotes.put(name, replace(remote, reach=Reach.UNSEEN))


def mark_node_down(
    state: State, node: NodeName, presence: Presence, *, is_fenced: bool, is_awaited: bool = False
) -> None:
    """Mark a node as left or off, and drop its flights, leases and attributes.

    A fencing also ends its activation records, and its entry as a disarmed node. A clean leave does
    not, because unmanaged resources and those in maintenance keep running. The history is dropped
    for all resources without a record. A resource that the node was migrating away may have
    arrived, so it is probed on its target.

    The node can no longer acknowledge changes by itself, so it is removed from the electorate, and
    the others need not wait for it. It stays there if it `is_awaited`: switching it off says
    nothing about changes that it acknowledged earlier. The last node stays too, because an empty
    electorate means that no view was ever opened.
    """
    row = state.nodes.get(node)
    if row is None:
        return
    others = tuple(n for n in state.core.value.electorate if n != row.node_id)
    if others and not is_awaited:
        state.update_core(electorate=others)
    forget_arrivals(state, node)
    # All other nodes count as staying, so only this one loses its leases.
    lose_holders(state, [other.name for other in state.nodes.values() if other.name != node])
    state.drop_flights(node)
    if is_fenced:
        end_activations(state, node)
        end_locks(state, node)
        state.disarmed.value = tuple(each for each in state.disarmed.value if each != node)
    elif activations_on(state, node):
        # The watchdog is disarmed now, so it will not end what was left running.
        state.watchdogs.drop(node)
    forget_inactive(state, node)
    for place, via in state.reporters.items():
        if via == node:
            state.reporters.drop(place)
    state.forget_attributes(node)
    state.nodes.put(
        node,
        replace(row, presence=presence, is_fenced=is_fenced, since_ms=state.core.value.time_ms),
    )


def apply_departure(
    state: State, view: View, sender: NodeName, entry: Left | GraceOver, happened: list[Happening]
) -> str:
    """Apply a clean leave, or the end of a missing daemon's grace time.

    Return the code of the refusal, or "" if the entry is accepted. `old-life` means that the entry
    is about an earlier incarnation. A grace time ends without quorum only under
    `no-quorum-policy=ignore`.
    """
    row = state.nodes.get(entry.node)
    if row is None or (row.boot_id, row.incarnation) != (entry.boot_id, entry.incarnation):
        return "old-life"
    if isinstance(entry, Left):
        if sender != entry.node:
            return "not-yours"
        # A journal that lacks the leave may also lack these members, and let it go on alone.
        is_awaited = (
            sender not in entry.witness_of and state.core.value.level >= WITH_WRITTEN_LEAVES
        )
        mark_node_down(state, entry.node, Presence.LEFT, is_fenced=False, is_awaited=is_awaited)
        put_custodian(state, entry)
        happened.append(
            NodeChanged(node=entry.node, before=row.presence.value, after=Presence.LEFT.value)
        )
        happened.append(
            NodeLeft(node=entry.node, boot_id=entry.boot_id, incarnation=entry.incarnation)
        )
        return ""
    if sender != view.coordinator or row.presence is not Presence.MISSING:
        return "moot"
    if not view.is_quorate and not entry.is_allowed_without_quorum:
        return "no-quorum"
    state.nodes.put(
        entry.node,
        replace(row, presence=Presence.FAILED, since_ms=state.core.value.time_ms),
    )
    happened.append(
        NodeChanged(node=entry.node, before=row.presence.value, after=Presence.FAILED.value)
    )
    state.want_plan(f"the daemon of {entry.node} did not come back")
    return ""


def find_electorate(state: State, view: View) -> tuple[NodeId, ...]:
    """Return the electorate of a view that is opened: its members, except those that have left.

    A member that leaves next may have journaled that it need not wait for those.
    """
    members = {member.node_id for member in view.proposal.members}
    if state.core.value.level >= WITH_WRITTEN_LEAVES:
        members = members.intersection(state.core.value.electorate) or members
    return tuple(sorted(members))


def note_guarded(state: State, entry: Guarded) -> None:
    """Store a node's watchdog promise. From now on, its reset can count as a fencing."""
    watchdog = Watchdog(
        boot_id=entry.boot_id, incarnation=entry.incarnation, reset_ms=entry.reset_ms
    )
    state.watchdogs.put(entry.node, watchdog)
    state.want_plan(f"{entry.node} resets itself when it is lost")


def client_of(fencing: PlannedAction) -> str:
    """Return who asked for a fencing: a client, whoever set `terminate`, or the cluster itself.

    A client's request puts its name into `meta`. The scheduler puts the other into `facts`.
    """
    asker = dict(fencing.facts).get("asker")
    return dict(fencing.meta).get("client", asker or "paceline")


def abandon_fencings(state: State, executor: NodeName) -> None:
    """Record the fencings of a lost executor as failed, because their results will never come.

    A client that asked for one is told that the outcome is unknown.
    """
    for flight in state.flights.values():
        if flight.executor != executor or flight.action.kind is not ActionKind.FENCE:
            continue
        reason = f"{executor} was lost while it fenced"
        meta = dict(flight.action.meta)
        state.record_fencing(
            FencingRecord(
                target=flight.action.node,
                action=flight.action.task,
                executor=executor,
                origin=meta.get("origin", executor),
                client=client_of(flight.action),
                state="failed",
                completed_ms=state.core.value.time_ms,
                exit_reason=reason,
            )
        )
        for request_id, answered in state.answers.items():
            if answered.fence_ref == flight.ref:
                answer = RequestAnswer(outcome=Outcome.UNKNOWN, code="executor-lost", detail=reason)
                state.remember_answer(request_id, Answered(answer=answer))


def _end_forgotten_fencings(state: State) -> None:
    """Answer "unknown" to each request whose fencing is no longer in flight.

    That happens if the executor's Hello has no such flight, as after a restart of its daemon.
    """
    for request_id, answered in state.answers.items():
        if answered.fence_ref and answered.fence_ref not in state.flights:
            answer = RequestAnswer(
                outcome=Outcome.UNKNOWN,
                code="executor-lost",
                detail=EXECUTOR_RESTARTED,
            )
            state.remember_answer(request_id, Answered(answer=answer))


def _keep_flights_as_pending(state: State, executor: NodeName) -> None:
    """Add the operations in flight on a lost member to its history, as pending.

    They may have taken effect, so the scheduler must count their resources as running. A demotion
    is left out, because it may equally not have: its resource must still count as promoted. Its
    record is marked instead, so that nothing starts on that promotion.
    """
    for flight in state.flights.values():
        action = flight.action
        if flight.executor != executor or action.node in state.remotes:
            continue
        if action.task == "demote":
            note_interruption(state, action.node, action.resource, action.task)
        elif (row := pending_row(flight)) is not None:
            state.history_of(action.node).put((row.resource, row.entry_id), row)


def _forget_finished_results(state: State, node: NodeName) -> None:
    """Remove all but the pending rows from the history of a node that was out of the ring.

    Its Corosync is back, but its daemon has not reported. It may have started or stopped anything
    meanwhile, so the old results no longer say what runs there. Without them its resources are
    unknown. Its activation records stay.
    """
    table = state.history_of(node)
    for key, row in table.items():
        if row.outcome is not OperationOutcome.PENDING:
            table.drop(key)


def _add_configured(state: State, proposal: Proposal) -> None:
    """Add each node of corosync.conf that has no row yet, as unseen."""
    for node_id, name in configured_nodes(proposal.hellos):
        if state.nodes.get(name) is None:
            state.nodes.put(name, NodeRow(name=name, node_id=node_id))


def _ring_membership(state: State, row: NodeRow, in_ring: bool) -> NodeRow:
    """Return the row, updated for whether the node's Corosync is in the ring."""
    if row.is_ring_member == in_ring:
        return row
    since_ms = state.core.value.time_ms if in_ring else 0
    return replace(row, is_ring_member=in_ring, ring_since_ms=since_ms)


def _mark_absent(state: State, row: NodeRow, in_ring: bool) -> NodeRow:
    """Return the new row of a node that is not in the view, and end its flights.

    A node that was present is now missing if its Corosync is still in the ring, and lost otherwise.
    """
    now_ms = state.core.value.time_ms
    match row.presence:
        case Presence.PRESENT:
            abandon_fencings(state, row.name)
            _keep_flights_as_pending(state, row.name)
            state.drop_flights(row.name)
            lost = Presence.MISSING if in_ring else Presence.LOST
            return replace(row, presence=lost, since_ms=now_ms)
        case Presence.MISSING | Presence.FAILED if not in_ring:
            return replace(row, presence=Presence.LOST, since_ms=now_ms)
        case _:
            return row


def _drop_attribute(state: State, node: NodeName, name: str) -> None:
    values = dict(state.attributes.get(node) or ())
    if values.pop(name, None) is not None:
        state.set_attributes(node, values)
