"""Carry a plan out in a made-up world, where everything works but what is told to fail."""

from collections.abc import Sequence

from msgspec import Struct
from msgspec.structs import replace

from paceline.foresight.events import OperationResult, count_failure, is_fatal
from paceline.foresight.node_history import NodeHistory
from paceline.model.activation import ActiveRole
from paceline.model.identifiers import base_name
from paceline.model.plan import ActionKind, Plan, PlannedAction
from paceline.model.snapshot import Snapshot
from paceline.model.status import (
    DIGESTS_ATTRIBUTE,
    UNFENCED_ATTRIBUTE,
    UNFENCED_BY_ATTRIBUTE,
    HistoryEntry,
    NodeStatus,
)

_RECORDED = ("start", "stop", "promote", "demote", "monitor", "migrate_to", "migrate_from")


class Step(Struct, frozen=True, kw_only=True):
    """One action that was carried out. `lines` say more about a failed one."""

    action: PlannedAction
    lines: tuple[str, ...] = ()


class World(Struct, frozen=True, kw_only=True):
    """What became of the cluster, and the steps in their order."""

    snapshot: Snapshot
    steps: tuple[Step, ...]


def carry_out(snapshot: Snapshot, plan: Plan, failing: Sequence[OperationResult] = ()) -> World:
    """Return the world after the plan; what waits for a failed action is never begun."""
    nodes = {each.name: _Node(each) for each in snapshot.status.nodes}
    missing = [len(action.after) for action in plan.actions]
    followers: dict[int, list[int]] = {}
    for place, action in enumerate(plan.actions):
        for first in action.after:
            followers.setdefault(first, []).append(place)
    steps: list[Step] = []
    ready = [place for place, count in enumerate(missing) if not count]
    while ready:
        begun, ready = [plan.actions[place] for place in sorted(ready)], []
        for action in begun:
            if _leaves_trace(action):
                if action.node not in nodes:
                    # A remote or guest node need not be listed anywhere.
                    nodes[action.node] = _Node(NodeStatus(name=action.node))
                if (failure := _failure_of(action, failing)) is not None:
                    steps.append(nodes[action.node].fail(action, failure, snapshot))
                    continue
                nodes[action.node].succeed(action, snapshot.status.now_ms)
            steps.append(Step(action=action))
            for place in followers.get(action.id, ()):
                missing[place] -= 1
                if not missing[place]:
                    ready.append(place)
    status = replace(snapshot.status, nodes=tuple(nodes[name].status() for name in sorted(nodes)))
    return World(snapshot=replace(snapshot, status=status), steps=tuple(steps))


def without_fenced_guests(snapshot: Snapshot, plan: Plan) -> Snapshot:
    """Return the cluster without what ran in the guest nodes that a plan fences."""
    fenced = {action.node for action in plan.actions if action.task == "guest-fenced"}
    nodes = (replace(n, history=()) if n.name in fenced else n for n in snapshot.status.nodes)
    return replace(snapshot, status=replace(snapshot.status, nodes=tuple(nodes)))


def _leaves_trace(action: PlannedAction) -> bool:
    if action.kind is ActionKind.CLUSTER:
        return action.task in ("lrm_delete", "clear_failcount")
    return action.kind is not ActionKind.PSEUDO


def _failure_of(
    action: PlannedAction, failing: Sequence[OperationResult]
) -> OperationResult | None:
    if action.kind is not ActionKind.RESOURCE:
        return None
    plain = base_name(action.resource)
    for each in failing:
        is_same = (each.task, each.interval_ms, each.node) == (
            action.task, action.interval_ms, action.node,
        )  # fmt: skip
        if is_same and each.resource in (action.resource, plain):
            return each
        if is_same and base_name(each.resource) == action.resource:
            return each
    return None


class _Node:
    """One node while the plan goes on. Its status is put together once, at the end."""

    def __init__(self, status: NodeStatus) -> None:
        self._status = status
        self._history = NodeHistory(status.history)
        self._cleared: set[str] = set()
        """Attributes that are gone, by their names up to and with the `#`."""

    def status(self) -> NodeStatus:
        """Return the node as it is now."""
        kept = tuple(
            (name, value)
            for name, value in self._status.attributes
            if name[: name.find("#") + 1] not in self._cleared
        )
        return replace(self._status, history=self._history.entries(), attributes=kept)

    def fail(self, action: PlannedAction, failure: OperationResult, snapshot: Snapshot) -> Step:
        """Record a failure, and count it."""
        now_ms = snapshot.status.now_ms
        self._history.write(_entry(self._history, action, now_ms, rc=failure.rc))
        self._status, counted = count_failure(
            self.status(),
            action.resource,
            failure,
            now_ms,
            is_fatal=is_fatal(snapshot, failure.task),
        )
        self._cleared.clear()
        told = f"Pretending action {action.id} failed with rc={failure.rc}"
        return Step(action=action, lines=(told, *(f"  * {line}" for line in counted)))

    def succeed(self, action: PlannedAction, now_ms: int) -> None:
        """Record an action that went well."""
        if action.kind is ActionKind.FENCE:
            self._status = _fenced(self.status(), action.task, now_ms)
            self._history = NodeHistory(self._status.history)
        elif action.task == "clear_failcount":
            for name in (action.resource, base_name(action.resource)):
                self._cleared |= {f"fail-count-{name}#", f"last-failure-{name}#"}
        elif action.task == "lrm_delete":
            self._history.forget(action.resource)
        else:
            _record(self._history, action, now_ms)
            self._follow_records(action)
            if action.lock_ms:
                locks = (*self._status.shutdown_locks, (action.resource, action.lock_ms))
                self._status = replace(self._status, shutdown_locks=locks)

    def _follow_records(self, action: PlannedAction) -> None:
        """A stop ends the resource's activation record, and a demotion lowers it."""
        records = self._status.activations
        if action.task not in ("stop", "demote") or not records:
            return
        own = [each for each in records if each.resource == action.resource]
        lowered = (replace(r, role=ActiveRole.STARTED) for r in own if action.task == "demote")
        kept = (*(each for each in records if each not in own), *lowered)
        self._status = replace(self._status, activations=kept)


def _fenced(node: NodeStatus, task: str, now_ms: int) -> NodeStatus:
    if task == "on":
        let_in = {**dict(node.attributes), UNFENCED_ATTRIBUTE: str(now_ms // 1000)}
        for outdated in (UNFENCED_BY_ATTRIBUTE, DIGESTS_ATTRIBUTE):
            let_in.pop(outdated, None)
        return replace(node, attributes=tuple(sorted(let_in.items())))
    return replace(
        node, is_member=False, is_online=False, is_expected=False, is_unclean=False, is_seen=True,
        is_pending=False, is_left_banned=False, is_fenced=True, history=(), attributes=(),
        activations=(), is_lost=False,
    )  # fmt: skip


def _record(history: NodeHistory, action: PlannedAction, now_ms: int) -> None:
    name = history.name_of(action.resource)
    if action.task == "delete":
        history.forget(name)
    elif action.task == "cancel":
        ended = (action.cancels, action.interval_ms)
        history.drop(name, lambda each: (each.task, each.interval_ms) == ended)
    elif action.task in _RECORDED and action.agent is not None:
        entry = _entry(history, action, now_ms, rc=action.target_rc)
        if action.task == "stop":
            # Its monitors end. Its last failure stays on record: `on-fail` still applies.
            history.drop(name, lambda each: each.entry_id != f"{name}_last_failure_0")
        history.write(entry)


def _entry(history: NodeHistory, action: PlannedAction, now_ms: int, *, rc: int) -> HistoryEntry:
    name = history.name_of(action.resource)
    row = f"{name}_monitor_{action.interval_ms}" if action.interval_ms else f"{name}_last_0"
    if rc != action.target_rc:
        row = f"{name}_last_failure_0"
    agent = action.agent
    return HistoryEntry(
        entry_id=row,
        resource=name,
        agent_class=agent.agent_class if agent else "",
        provider=agent.provider if agent else "",
        agent_type=agent.agent_type if agent else "",
        task=action.task,
        interval_ms=action.interval_ms,
        call_id=history.next_call_id,
        rc=rc,
        target_rc=action.target_rc,
        last_rc_change_ms=now_ms,
        last_run_ms=now_ms,
        digest=action.digest,
        secure_digest=action.secure_digest,
        secure_parameters=action.secure_parameters,
        migrate_source=str(action.migrate_source),
        migrate_target=str(action.migrate_target),
    )
