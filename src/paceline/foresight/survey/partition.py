"""Nodes that see each other decide and act, round by round, until nothing more can be done."""

from typing import NamedTuple

from msgspec.structs import replace

from paceline.cib.fencing.paused_guests import find_exposure
from paceline.foresight.events import (
    Events,
    OperationResult,
    apply_events,
    change_node,
    count_failure,
    with_entry,
)
from paceline.foresight.known_failures import RC_ERROR
from paceline.foresight.rounds import Rounds, play_plan
from paceline.foresight.survey.decisions import Decisions
from paceline.foresight.survey.faults import Fault, FaultKind, Faults, dead_nodes, subjects
from paceline.foresight.survey.fencing import Fencing, fence
from paceline.foresight.survey.ring import Side
from paceline.foresight.survey.steady import Copy, Steady
from paceline.foresight.takeover import takeover_ms
from paceline.foresight.world import Step
from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.identifiers import NodeName
from paceline.model.plan import ActionKind, Plan, PlannedAction, Succession
from paceline.model.snapshot import Snapshot
from paceline.model.status import NodeStatus
from paceline.model.values.scores import INFINITY
from paceline.scheduler.reading import read_state

UNMEASURED_MS = 1000
"""What a fencing, or an operation that changes something, takes that was never measured."""
RISES = ("start", "promote", "migrate_from")
_CHANGES = (*RISES, "stop", "demote", "migrate_to")


class Turn(NamedTuple):
    """A copy begins or ceases to serve; without a resource, all on the node cease."""

    at_ms: int
    copy: Copy
    is_up: bool


class Partition(Rounds):
    """One side of the cluster after faults. Times are milliseconds since these."""

    def __init__(
        self, steady: Steady, faults: Faults, side: Side, decisions: Decisions, *, has_device: bool
    ) -> None:
        """Notice the faults. `has_device`: the quorum device votes for this side."""
        self._steady, self._faults, self._has_device = steady, faults, has_device
        self._decisions = decisions
        self.first_plan: Plan | None = None
        self.side = side
        self.left = side
        """Those of the side that it has not fenced itself."""
        self.turns: list[Turn] = []
        self.fenced: dict[str, int] = {}
        """When nodes were confirmed off."""
        self.fencing_ms = 0
        """The longest time that a fence device was measured to take, without any delay."""
        self.unfenced: dict[str, Fencing] = {}
        self.needed: set[str] = set()
        """The fence devices that were asked, and the resources that were stopped."""
        self.retried: Copy | None = None
        """What is started again and again where it cannot run."""
        self.has_order_cycle = False
        """The recovery is caught in a cycle of orders."""
        self._failed_starts: set[Copy] = set()
        self._last_failed_starts: list[Copy] = []
        self._fencings: dict[int, Fencing] = {}
        """Those of the plan that is being carried out, by action."""
        lost = tuple(name for name in steady.online if name not in side)
        self.now_ms = steady.ring.notice_ms if lost else 0
        snapshot, _ = apply_events(steady.snapshot, Events(nodes_failed=lost))
        super().__init__(snapshot, steady.failing)
        if lost or subjects(faults, FaultKind.QUORUM_DEVICE):
            self._count_votes()
        self.taken_over: list[str] = []
        """The stateless addresses that their successors have started."""
        for succession in steady.successions:
            self._take_over(succession)
        for fault in faults:
            self._take(fault)
        noticed_ms = ended_ms = self.now_ms
        for plan in decisions.restarts(faults, side):  # side by side
            self.now_ms = noticed_ms
            self._carry_out(plan)
            ended_ms = max(ended_ms, self.now_ms)
        self.now_ms = ended_ms
        # A restart counts as a retry only among the plans for both faults together.
        self._failed_starts.clear()
        self.retried = None

    def settle(self, *, is_thorough: bool = False) -> bool:
        """Decide and act. A start that still fails in the last round is `retried` for ever."""
        is_at_rest = super().settle(is_thorough=is_thorough)
        if not is_at_rest:
            self.retried = next(iter(self._last_failed_starts), None)
        return is_at_rest

    def take_back(self, name: str) -> None:
        """Let a node join that has booted."""
        before = next(node for node in self._steady.snapshot.status.nodes if node.name == name)
        self.snapshot = change_node(
            self.snapshot, name, lambda _: replace(before, history=(), activations=())
        )
        self.left = (*self.left, name)
        self._count_votes()

    def _count_votes(self) -> None:
        is_quorate = self._steady.ring.may_run(self.left, has_device=self._has_device)
        status = replace(self.snapshot.status, is_quorate=is_quorate)
        if self.left and status.coordinator not in self.left:
            status = replace(status, coordinator=self.left[0])
        self.snapshot = replace(self.snapshot, status=status)

    def _take_over(self, succession: Succession) -> None:
        """Only a dead holder is sure not to answer. Otherwise the next plan moves the address."""
        node, faults = succession.successor, self._faults
        is_sound = node in self.side and not any(
            node in each.nodes for each in faults if each.kind is FaultKind.SERVICE
        )
        failing = {(x.resource, x.task) for x in self._failing if x.node == node}
        is_sound &= not any((each.resource, each.task) in failing for each in succession.starts)
        dead = dead_nodes(faults)
        has_quorum = self.snapshot.status.is_quorate and self._steady.ring.keeps_quorum(dead)
        if succession.holder in dead and is_sound and has_quorum:
            self.snapshot = play_plan(self.snapshot, Plan(actions=succession.starts), ()).snapshot
            at_ms = takeover_ms(succession, self._steady.length_of)
            self.taken_over += [each.resource for each in succession.starts]
            self.turns += [
                Turn(at_ms, Copy(x.resource, node), is_up=True) for x in succession.starts
            ]

    def _take(self, fault: Fault) -> None:
        steady = self._steady
        if fault.kind is FaultKind.SERVICE:
            self._let_fail(fault.subject, RISES, fault.nodes)
            self._notice(Copy(fault.subject, fault.nodes[0]))
        elif fault.kind is FaultKind.STOP:
            there = tuple(copy.node for copy in steady.copies if copy.resource == fault.subject)
            self._let_fail(fault.subject, ("stop",), there)
        for remote in (name for name in dead_nodes((fault,)) if name in steady.remotes):
            self._let_fail(remote, RISES, self.side)
            for member in self.side:
                self._notice(Copy(remote, member))

    def _let_fail(self, resource: str, tasks: tuple[str, ...], nodes: tuple[str, ...]) -> None:
        self._failing += [
            OperationResult(
                resource=resource, task=task, interval_ms=0, node=NodeName(node), rc=RC_ERROR
            )
            for task in tasks
            for node in nodes
        ]

    def _notice(self, copy: Copy) -> None:
        """Let the monitor of a copy fail, if there is one that this side hears of."""
        steady = self._steady
        monitor = steady.monitors.get(copy)
        if monitor is None or steady.machine_of(copy.node) not in (*self.side, *steady.remotes):
            return
        now_ms = self.snapshot.status.now_ms
        result = OperationResult(
            resource=copy.resource, task=monitor.task, interval_ms=monitor.interval_ms,
            node=NodeName(copy.node), rc=NOT_RUNNING,
        )  # fmt: skip

        def fail(node: NodeStatus) -> NodeStatus:
            entry = replace(
                monitor, entry_id=f"{monitor.resource}_last_failure_0", rc=result.rc,
                call_id=1 + max(each.call_id for each in node.history), last_rc_change_ms=now_ms,
            )  # fmt: skip
            records = tuple(each for each in node.activations if each.resource != copy.resource)
            node = replace(node, history=with_entry(node.history, entry), activations=records)
            return count_failure(node, copy.resource, result, now_ms, is_fatal=False)[0]

        self.snapshot = change_node(self.snapshot, copy.node, fail)
        self.now_ms = max(self.now_ms, monitor.interval_ms // (2 if steady.is_typical else 1))

    def _decide(self) -> Plan | None:
        if not self.left or self.retried is not None or self.has_order_cycle:
            return None
        plan = self._decisions.plan_for(self.snapshot)
        self.first_plan = self.first_plan or plan
        if _promotes_in_cycle(plan):
            self.has_order_cycle = True
            return replace(plan, actions=tuple(a for a in plan.actions if a.task not in RISES))
        return plan

    def _fence(self, action: PlannedAction) -> bool:
        has_majority = self._steady.ring.has_majority(self.left, has_device=self._has_device)
        exposure = find_exposure(self.snapshot.configuration, self.snapshot.status, action.node)
        fencing = fence(
            self._steady, self._faults, action, self.left,
            has_majority=has_majority, exposure=exposure,
        )  # fmt: skip
        self.needed.update(fencing.tried)
        self._fencings[action.id] = fencing
        return fencing.is_done

    def _note(self, before: Snapshot, steps: tuple[Step, ...]) -> bool:
        fencings, self._fencings, left = self._fencings, {}, self.left
        self.unfenced = {each.target: each for each in fencings.values() if not each.is_done}
        ends: dict[int, int] = {}
        for step in steps:
            action = step.action
            begins_ms = max((ends[first] for first in action.after), default=self.now_ms)
            ends[action.id] = begins_ms + self._took_ms(step, fencings.get(action.id))
            if action.id in fencings:
                self._note_fenced(action.node, ends[action.id])
            else:
                self._note_turns(step, begins_ms, ends[action.id])
        self.now_ms = max(ends.values(), default=self.now_ms)
        self._note_retries([step.action for step in steps if step.lines])
        return left != self.left

    def _took_ms(self, step: Step, fencing: Fencing | None) -> int:
        action = step.action
        if fencing is not None and fencing.is_by_watchdog:
            return fencing.wait_ms
        if action.kind is ActionKind.PSEUDO or action.interval_ms:
            return 0
        if step.lines and action.task == "stop" and not self._steady.is_typical:
            return action.timeout_ms
        took_ms = self._steady.length_of(action)
        if fencing is not None:
            self.fencing_ms = max(self.fencing_ms, took_ms or 0)
        if took_ms is None and (fencing is not None or action.task in _CHANGES):
            took_ms = UNMEASURED_MS
        return (took_ms or 0) + (fencing.wait_ms if fencing else action.start_delay_ms)

    def _note_fenced(self, node: str, at_ms: int) -> None:
        self.fenced.setdefault(node, at_ms)
        self.turns.append(Turn(at_ms, Copy("", node), is_up=False))
        if node in self.left:
            self.left = tuple(name for name in self.left if name != node)
            self._count_votes()

    def _note_turns(self, step: Step, begins_ms: int, ends_ms: int) -> None:
        action, task = step.action, step.action.task
        if task == "guest-fenced":
            self.turns.append(Turn(begins_ms, Copy("", action.node), is_up=False))
        if action.kind is not ActionKind.RESOURCE or action.resource not in self._steady.services:
            return
        copy = Copy(action.resource, action.node, task in ("promote", "demote"))
        if task in RISES and not step.lines:
            self.turns.append(Turn(ends_ms, copy, is_up=True))
        elif task in ("stop", "demote"):
            self.needed.add(action.resource)
            for each in dict.fromkeys((copy, copy._replace(is_promoted=True))):
                self.turns.append(Turn(begins_ms, each, is_up=False))

    def _note_retries(self, failed: list[PlannedAction]) -> None:
        """A start that fails twice in one place, with no threshold in sight, goes on so."""
        self._last_failed_starts = [Copy(x.resource, x.node) for x in failed if x.task == "start"]
        for copy in self._last_failed_starts:
            if copy in self._failed_starts and copy.resource in self._steady.services:
                work, _ = read_state(self.snapshot)
                rsc = next(each for each in work.primitives() if each.agent_id == copy.resource)
                if not 0 < rsc.migration_threshold < INFINITY:
                    self.retried = copy
            self._failed_starts.add(copy)


def _promotes_in_cycle(plan: Plan) -> bool:
    """The scheduler breaks a cycle, but an instance gets its promotion score only once it runs."""
    has_cycle = any(each.code == "order-loop" for each in plan.findings)
    return has_cycle and any(each.task == "promote" for each in plan.actions)
