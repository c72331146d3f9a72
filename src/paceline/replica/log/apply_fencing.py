"""Who fences, and what a fencing does to the state once it ended (DESIGN 7)."""

from msgspec.structs import replace

from paceline.model.identifiers import NodeId, NodeName
from paceline.model.plan import PlannedAction
from paceline.model.status import (
    DIGESTS_ATTRIBUTE,
    SECURE_DIGESTS_ATTRIBUTE,
    UNFENCED_ATTRIBUTE,
    FencingRecord,
)
from paceline.replica.log.apply_nodes import client_of, mark_node_down
from paceline.replica.log.entries import FenceReported
from paceline.replica.log.happenings import FencingEnded, Happening, NodeChanged, RequestApplied
from paceline.replica.log.tables import Answered, NodeRow, Presence, State
from paceline.replica.log.views import View
from paceline.replica.requests import Outcome, RequestAnswer

OFF_TASKS = ("off", "reboot")
"""Fencings after which nothing runs on the node, as the others count."""
WITH_DEVICELESS = 4
"""From this feature level on, a client is told whether a fencing failed for lack of a device."""
WITH_CANCELLED_FENCING = 6
"""From this feature level on, a fencing that its target's return has ended stays on record."""
NO_NODE_ID = NodeId(0)
"""Of a node that Corosync does not know; its own begin with 1 (corosync.conf(5))."""


def find_present(state: State, view: View | None, node: NodeName) -> NodeRow | None:
    """Return a member's row if it can carry something out in this view."""
    row = state.nodes.get(node)
    if row is None or view is None or node not in view.nodes:
        return None
    return row if row.presence is Presence.PRESENT else None


def find_executor(state: State, view: View | None, action: PlannedAction) -> NodeRow | None:
    """Return who fences: the first of those who can, else the coordinator, or the next member.

    The target itself does so only alone.

    Unfencing (`on`) is done by the target itself: some devices can be freed only from there.
    """
    target, fencers = action.node, action.fencers
    if view is None:
        return None
    if action.task == "on" and (row := find_present(state, view, target)) is not None:
        return row
    rows = [row for name in view.nodes if (row := find_present(state, view, name)) is not None]
    return min(
        rows,
        key=lambda row: (
            row.name == target,
            fencers.index(row.name) if row.name in fencers else len(fencers),
            row.name != view.coordinator,
            row.node_id,
        ),
        default=None,
    )


def record_pending(
    state: State, view: View | None, action: PlannedAction, executor: NodeName
) -> None:
    """Put a fencing that is under way on record."""
    state.record_fencing(_record(state, view, action, executor, "pending"))


def _record(
    state: State, view: View | None, action: PlannedAction, executor: NodeName, progress: str
) -> FencingRecord:
    meta = dict(action.meta)
    return FencingRecord(
        target=action.node,
        action=action.task,
        executor=executor,
        origin=meta.get("origin", view.coordinator if view is not None else NodeName("")),
        client=client_of(state, action),
        state=progress,
    )


def is_cancelled(state: State, view: View, entry: FenceReported) -> bool:
    """Say whether a fencing goes on record as ended by its target's return, before any command."""
    is_back = find_present(state, view, entry.target) is not None
    return entry.is_needless and is_back and state.core.value.level >= WITH_CANCELLED_FENCING


def end_fencing(
    state: State, view: View, action: PlannedAction, executor: NodeName, entry: FenceReported
) -> list[Happening]:
    """Note how a fencing ended, and what that says of its target; return what happened by it."""
    happened: list[Happening] = []
    if is_cancelled(state, view, entry):
        record = _record(state, view, action, executor, "cancelled")
        state.record_fencing(
            replace(record, completed_ms=entry.time_ms, exit_reason=entry.exit_reason)
        )
    elif entry.is_needless:
        state.drop_pending_fencing(action.node, action.task)
    else:
        happened.append(_record_end(state, view, action, executor, entry))
    if entry.is_done:
        _note_unfencing(state, entry, is_unfenced=action.task not in OFF_TASKS)
    if entry.is_done and action.task in OFF_TASKS and entry.target not in state.remotes:
        happened.extend(_mark_fenced(state, view, entry))
    happened.extend(_answer_clients(state, entry))
    return happened


def _record_end(
    state: State, view: View, action: PlannedAction, executor: NodeName, entry: FenceReported
) -> FencingEnded:
    state.record_fencing(
        replace(
            _record(state, view, action, executor, "done" if entry.is_done else "failed"),
            device=entry.device,
            completed_ms=entry.time_ms,
            exit_reason=entry.exit_reason,
        )
    )
    return FencingEnded(
        target=entry.target,
        action=action.task,
        executor=executor,
        is_done=entry.is_done,
        device=entry.device,
        exit_reason=entry.exit_reason,
    )


def _note_unfencing(state: State, entry: FenceReported, *, is_unfenced: bool) -> None:
    """Note that the node was let in, so that it is not done again, or that it is shut out."""
    values = dict(state.attributes.get(entry.target) or ())
    for name in (UNFENCED_ATTRIBUTE, DIGESTS_ATTRIBUTE, SECURE_DIGESTS_ATTRIBUTE):
        values.pop(name, None)
    if is_unfenced:
        values[UNFENCED_ATTRIBUTE] = str(max(1, entry.time_ms // 1000))
    state.set_attributes(entry.target, values)


def _mark_fenced(state: State, view: View, entry: FenceReported) -> tuple[NodeChanged, ...]:
    """Clear the life that was fenced, and only that one.

    A node that only the configuration names had none that anybody knew of: it is known as
    fenced from now on, or it would be fenced for ever.
    """
    row = state.nodes.get(entry.target)
    if row is None and not entry.boot_id:
        row = NodeRow(name=entry.target, node_id=NO_NODE_ID)
        state.nodes.put(entry.target, row)
    if row is None or (row.boot_id, row.incarnation) != (entry.boot_id, entry.incarnation):
        state.want_plan(f"{entry.target} is a new life, and not barred any more")
        return ()
    is_awaited = row.node_id in view.proposal.awaited
    mark_node_down(state, entry.target, Presence.OFF, is_fenced=True, is_awaited=is_awaited)
    off = Presence.OFF.value
    return (NodeChanged(node=entry.target, before=row.presence.value, after=off),)


def _answer_clients(state: State, entry: FenceReported) -> list[Happening]:
    """Answer who asked for this fencing."""
    happened: list[Happening] = []
    is_deviceless = entry.is_deviceless and state.core.value.level >= WITH_DEVICELESS
    failure = "no-fence-device" if is_deviceless else "fencing-failed"
    for request_id, answered in state.answers.items():
        if answered.fence_ref != entry.ref:
            continue
        answer = RequestAnswer(
            outcome=Outcome.ACKNOWLEDGED if entry.is_done else Outcome.FAILED,
            code="" if entry.is_done else failure,
            detail=entry.exit_reason,
            version=state.core.value.version,
        )
        state.remember_answer(request_id, Answered(answer=answer))
        state.want_plan(f"{entry.target} was fenced by hand")
        happened.append(RequestApplied(request_id=request_id))
    return happened
