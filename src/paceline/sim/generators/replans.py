"""Snapshots taken in the middle of a plan, as the replica would give them to the scheduler.

A random part of the plan is carried out, and some actions are left in flight. The history rows
are made by the replica's own functions. Then something may happen that calls for a new plan.
"""

import random
from dataclasses import dataclass, field

from msgspec.structs import replace

from paceline.model.configuration import AttributeSet
from paceline.model.identifiers import NodeName, OperationId
from paceline.model.operation import OperationResult
from paceline.model.plan import ActionKind, Plan, PlannedAction
from paceline.model.snapshot import Snapshot
from paceline.model.status import UNFENCED_ATTRIBUTE, HistoryEntry, NodeKind, NodeStatus
from paceline.replica.log.entries import Flight, Reported
from paceline.replica.log.history_rows import pending_row
from paceline.replica.member.operations.results import report_cancelled, report_result

FAILURE_PERCENT = 4
META_CHANGES = (
    ("target-role", "Stopped"), ("target-role", "Started"), ("target-role", "Unpromoted"),
    ("is-managed", "false"), ("is-managed", "true"),
)  # fmt: skip


@dataclass
class _Node:
    status: NodeStatus
    rows: dict[tuple[str, str], HistoryEntry] = field(default_factory=dict)


def interrupt(snapshot: Snapshot, plan: Plan, chance: random.Random) -> Snapshot:
    """Return the snapshot at a random moment of the plan, which must be acyclic."""
    run = _Run(snapshot, chance)
    done: set[int] = set()
    waiting = list(plan.actions)
    flights: list[PlannedAction] = []
    for _ in range(1 + chance.randrange(1 + sum(each.agent is not None for each in waiting))):
        while flights:
            action = flights.pop(chance.randrange(len(flights)))
            if run.finish(action):
                done.add(action.id)
            if action.agent is not None:
                break
        while ready := [each for each in waiting if done.issuperset(each.after)]:
            waiting = [each for each in waiting if not done.issuperset(each.after)]
            done.update(each.id for each in ready if each.kind is ActionKind.PSEUDO)
            flights += [each for each in ready if each.kind is not ActionKind.PSEUDO]
    return _change_something(run.snapshot(flights), chance)


class _Run:
    """The nodes' histories while a plan is carried out."""

    def __init__(self, snapshot: Snapshot, chance: random.Random) -> None:
        self._snapshot = snapshot
        self._chance = chance
        self._nodes = {
            node.name: _Node(node, {(row.resource, row.entry_id): row for row in node.history})
            for node in snapshot.status.nodes
        }
        rows = [row for node in snapshot.status.nodes for row in node.history]
        self._position = max((max(row.call_id, row.position) for row in rows), default=0)

    def finish(self, action: PlannedAction) -> bool:
        """Record the end of an action, and say whether it went as planned."""
        self._position += 1
        node = self._node(action.node)
        if action.kind is ActionKind.FENCE:
            self._fence(node, action.task)
        elif action.task in ("delete", "lrm_delete"):
            node.rows = {key: row for key, row in node.rows.items() if key[0] != action.resource}
        elif action.agent is not None:
            reported = self._report(node, action)
            for key in reported.forgets:
                node.rows.pop(key, None)
            for row in reported.rows:
                node.rows[row.resource, row.entry_id] = replace(row, position=self._position)
            return reported.is_expected
        return True

    def snapshot(self, flights: list[PlannedAction]) -> Snapshot:
        """Return the snapshot with these actions in flight."""
        for action in flights:
            row = pending_row(self._flight(action)) if action.task != "delete" else None
            if row is not None:
                self._node(action.node).rows[row.resource, row.entry_id] = row
        nodes = tuple(
            replace(node.status, history=tuple(node.rows.values()))
            for _, node in sorted(self._nodes.items())
        )
        return replace(self._snapshot, status=replace(self._snapshot.status, nodes=nodes))

    def _node(self, name: NodeName) -> _Node:
        unlisted = NodeStatus(name=name, kind=NodeKind.REMOTE, is_seen=True)
        return self._nodes.setdefault(name, _Node(unlisted))

    def _flight(self, action: PlannedAction) -> Flight:
        return Flight(
            ref=f"0/1/{action.id}", executor=action.node, action=action, boot_id="",
            incarnation=0, position=self._position,
        )  # fmt: skip

    def _fence(self, node: _Node, task: str) -> None:
        status = node.status
        if task == "on":
            node.status = _with_attribute(status, UNFENCED_ATTRIBUTE, "1")
        else:
            node.status = NodeStatus(
                name=status.name, kind=status.kind, is_seen=True, is_fenced=True
            )
            node.rows = {}

    def _report(self, node: _Node, action: PlannedAction) -> Reported:
        flight = self._flight(action)
        if action.cancels or action.agent is None:
            return report_cancelled(flight)
        entry = HistoryEntry(
            entry_id="",
            resource=action.resource,
            agent_class=action.agent.agent_class,
            provider=action.agent.provider,
            agent_type=action.agent.agent_type,
            task=action.task,
            call_id=self._position,
            rc=1 if self._chance.randrange(100) < FAILURE_PERCENT else action.target_rc,
            last_rc_change_ms=self._snapshot.status.now_ms,
        )
        own = [row for row in node.rows.values() if row.resource == action.resource]
        return report_result(
            flight,
            OperationResult(operation_id=OperationId(flight.ref), action_id=action.id, entry=entry),
            is_settling=True,
            is_start_failure_fatal=True,
            recurring=tuple(row.entry_id for row in own if row.interval_ms),
            standing=node.rows.get((action.resource, f"{action.resource}_last_0")),
        )


def _change_something(snapshot: Snapshot, chance: random.Random) -> Snapshot:
    """Half of the time, change a node's standby, lose a node, or change a meta attribute."""
    configuration, status = snapshot.configuration, snapshot.status
    members = [each for each in status.nodes if each.kind is NodeKind.MEMBER and each.is_online]
    if chance.randrange(2) or not members or not configuration.resources:
        return snapshot
    if chance.randrange(2):
        chosen = chance.choice(configuration.resources)
        change = AttributeSet(id="change", pairs=(chance.choice(META_CHANGES),))
        resources = tuple(
            replace(each, meta=(change, *each.meta)) if each is chosen else each
            for each in configuration.resources
        )
        return replace(snapshot, configuration=replace(configuration, resources=resources))
    node = chance.choice(members)
    if chance.randrange(3) or node.name == status.coordinator:
        is_standby = dict(node.attributes).get("standby") == "on"
        changed = _with_attribute(node, "standby", "off" if is_standby else "on")
    else:
        changed = replace(node, is_member=False, is_online=False)
    nodes = tuple(changed if each is node else each for each in status.nodes)
    return replace(snapshot, status=replace(status, nodes=nodes))


def _with_attribute(node: NodeStatus, name: str, value: str) -> NodeStatus:
    return replace(node, attributes=tuple(sorted((dict(node.attributes) | {name: value}).items())))
