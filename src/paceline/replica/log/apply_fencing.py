"""Choose the member that executes a fencing, and apply the fencing's result (DESIGN 7).

`apply_plans` calls these functions when a fencing is released and when `FenceReported` is
delivered. In between, the executor talks to the devices (`member.fencing`). A successful fencing
marks its target as off, which ends the target's activation records, and so allows its resources to
start elsewhere.
"""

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
"""The fencing actions after which nothing runs on the node. The other one, `on`, is unfencing."""
NO_NODE_ID = NodeId(0)
"""The id of a node that Corosync does not know. Real ids begin at 1 (corosync.conf(5))."""


def find_present(state: State, view: View | None, node: NodeName) -> NodeRow | None:
    """Return a node's row if it is in this view and has not left, so that it can run actions."""
    row = state.nodes.get(node)
    if row is None or view is None or node not in view.nodes:
        return None
    return row if row.presence is Presence.PRESENT else None


def find_executor(state: State, view: View | None, action: PlannedAction) -> NodeRow | None:
    """Return the member that executes a fencing, or None if no member is present.

    The members in `action.fencers` come first, in that order, then the coordinator, then the lowest
    node id. A node fences itself only if it is the only member. Unfencing (`on`) is the exception:
    a present target does that itself, because some devices allow it only from there.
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
    """Add a fencing that has begun to the fencing history."""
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
        client=client_of(action),
        state=progress,
    )


def is_cancelled(state: State, view: View, entry: FenceReported) -> bool:
    """Return whether to record a fencing as cancelled: its target returned before any command."""
    is_back = find_present(state, view, entry.target) is not None
    return entry.is_needless and is_back


def end_fencing(
    state: State, view: View, action: PlannedAction, executor: NodeName, entry: FenceReported
) -> list[Happening]:
    """Apply the result of a fencing, and return the happenings.

    This updates the fencing history, marks a fenced cluster node as off, and answers the clients
    that asked for the fencing. The caller deals with a fenced remote node.
    """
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
    """Add a fencing that has succeeded or failed to the fencing history."""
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
    """Update the attributes by which the scheduler knows whether a node needs unfencing.

    An unfencing sets its time, so that it is not repeated. A fencing removes them all.
    """
    values = dict(state.attributes.get(entry.target) or ())
    for name in (UNFENCED_ATTRIBUTE, DIGESTS_ATTRIBUTE, SECURE_DIGESTS_ATTRIBUTE):
        values.pop(name, None)
    if is_unfenced:
        values[UNFENCED_ATTRIBUTE] = str(max(1, entry.time_ms // 1000))
    state.set_attributes(entry.target, values)


def _mark_fenced(state: State, view: View, entry: FenceReported) -> tuple[NodeChanged, ...]:
    """Mark the target as off, unless it has returned with another incarnation since.

    A node that is only in the CIB has no row yet. It gets one here, or it would be fenced forever.
    """
    row = state.nodes.get(entry.target)
    if row is None and not entry.boot_id:
        row = NodeRow(name=entry.target, node_id=NO_NODE_ID)
        state.nodes.put(entry.target, row)
    if row is None or (row.boot_id, row.incarnation) != (entry.boot_id, entry.incarnation):
        state.want_plan(f"{entry.target} is a new life, and not barred any more")
        return ()
    # A view without quorum has not examined whether that node's journal is newer.
    is_awaited = row.node_id in view.proposal.awaited or not view.is_quorate
    mark_node_down(state, entry.target, Presence.OFF, is_fenced=True, is_awaited=is_awaited)
    off = Presence.OFF.value
    return (NodeChanged(node=entry.target, before=row.presence.value, after=off),)


def _answer_clients(state: State, entry: FenceReported) -> list[Happening]:
    """Store the final answer for each request that was waiting for this fencing."""
    happened: list[Happening] = []
    failure = "no-fence-device" if entry.is_deviceless else "fencing-failed"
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
