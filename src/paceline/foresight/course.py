"""Follow a cluster through the steps of a command: every plan, until it is at rest again.

A command that stops resources first, or lifts a constraint afterwards, has several steps. One step
can take several plans: the cluster decides again after a failure, a fencing or a new attribute.
"""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from paceline.cib.fencing.ability import Obstacle, Unfenceable, find_unfenceable
from paceline.foresight.databases import STOP_PAUSE_MS, find_waiting_commits
from paceline.foresight.duration import Estimate, estimate, times_of
from paceline.foresight.events import Events, OperationResult, apply_events
from paceline.foresight.outage import ExpectedOutage, Turn, find_outages, turns_of
from paceline.foresight.promotion_scores import gets_score
from paceline.foresight.rounds import Rounds, is_fencing
from paceline.foresight.world import Step
from paceline.model.activation import ActiveRole
from paceline.model.corosync.votes import Votes
from paceline.model.history import Timings
from paceline.model.identifiers import NodeName
from paceline.model.plan import Plan, PlannedAction
from paceline.model.serving import Service, serving_in
from paceline.model.snapshot import Snapshot
from paceline.model.status import ClusterStatus, NodeKind
from paceline.scheduler.run import run
from paceline.scheduler.transition.plan import make_plan
from paceline.scheduler.work import Work

Change = Callable[[Snapshot], Snapshot]
"""One step of a command: what it does to the configuration or the status."""


class Round(NamedTuple):
    """One decision, and the actions of it that were carried out."""

    work: Work
    plan: Plan
    steps: tuple[Step, ...]


class Course(Rounds):
    """A cluster that is followed from its present state. Times are milliseconds since then."""

    def __init__(
        self,
        now: Snapshot,
        timings: Timings,
        votes: Votes,
        *,
        failing: Sequence[OperationResult] = (),
        promotion_score: str = "",
        do_devices_work: bool = False,
        with_reasons: bool = False,
    ) -> None:
        """The `failing` operations fail. A new promotable instance gets `promotion_score`.

        With `do_devices_work`, fence devices that have failed before succeed now.
        """
        super().__init__(now, failing, promotion_score)
        self.rounds: list[Round] = []
        self.estimate = Estimate(0, 0, 0)
        self.fenced: list[str] = []
        """The nodes that were rebooted by fencing."""
        self.unfenced: dict[str, Unfenceable] = {}
        self._now, self._timings, self._votes = now, timings, votes
        self._at_first = _serving(now.status)
        self._turns: dict[Service, list[Turn]] = {}
        self._handed_over: set[Service] = set()
        self._pauses: dict[tuple[str, bool], ExpectedOutage] = {}
        self._unknown = 0
        self._do_devices_work, self._with_reasons = do_devices_work, with_reasons

    def follow(self, changes: Sequence[Change]) -> "Course":
        """Make each change when the cluster has come to rest after the one before."""
        for change in changes:
            self._take(change(self.snapshot))
            self.settle()
            self._note_pauses()
        return self

    def outages(self) -> tuple[ExpectedOutage, ...]:
        """Return the outages of the services that were up at first, the longest first."""
        found = find_outages(self._turns, self._at_first, at_least=self._handed_over)
        down = {each[:2] for each in found if each.away_ms is None}
        waiting = {x[:2]: x for x in self._find_waits() if x.away_ms is None and x[:2] not in down}
        told = {*waiting, *(each[:2] for each in found)}
        pauses = (each for key, each in self._pauses.items() if key not in told)
        return (*waiting.values(), *(each for each in found if each[:2] not in waiting), *pauses)

    def _find_waits(self) -> list[ExpectedOutage]:
        return list(find_waiting_commits(self._now, self.snapshot, self.unfenced))

    def _note_pauses(self) -> None:
        """Commits that wait for a standby may go on later, as at the end of its restart."""
        for each in self._find_waits():
            pause_ms = (each.away_ms or STOP_PAUSE_MS) + self.estimate.likely_ms * bool(self.fenced)
            self._pauses[each[:2]] = each._replace(away_ms=pause_ms, why="")

    def _take(self, changed: Snapshot) -> None:
        """Go on from a state that no action has led to."""
        before, after = _serving(self.snapshot.status), _serving(changed.status)
        self.snapshot = changed
        for service in sorted(before.keys() | after.keys()):
            old, new = before.get(service, set()), after.get(service, set())
            self._turns.setdefault(service, []).extend(
                Turn(self.estimate.likely_ms, node in new, node, self._unknown)
                for node in (*sorted(new - old), *sorted(old - new))
            )

    def _decide(self) -> Plan:
        now = self.snapshot
        work = run(now, with_reasons=self._with_reasons)
        plan = make_plan(work)
        self.rounds.append(Round(work, plan, ()))
        # A new promotion score halts the plan: what waits for that start is decided again.
        scoring = {a.id for a in plan.actions if self._promotion_score and gets_score(now, a)}
        return replace(plan, actions=tuple(a for a in plan.actions if scoring.isdisjoint(a.after)))

    def _note(self, before: Snapshot, steps: tuple[Step, ...]) -> bool:
        self.rounds[-1] = self.rounds[-1]._replace(steps=steps)
        self._note_steps(before, steps)
        return self._note_departures(steps)

    def _fence(self, action: PlannedAction) -> bool:
        work = self.rounds[-1].work
        found = find_unfenceable(
            self.snapshot.configuration,
            self.snapshot.status,
            action.node,
            next((tuple(n.attributes.items()) for n in work.nodes if n.name == action.node), ()),
        )
        if found is None or (self._do_devices_work and found.obstacle is Obstacle.FAILED):
            return True
        self.unfenced[action.node] = found
        return False

    def _note_steps(self, before: Snapshot, steps: Sequence[Step]) -> None:
        """Record when services begin and cease, and advance the clock."""
        done = Plan(actions=tuple(step.action for step in steps))
        times = times_of(done, self._now.status, self._timings)
        serving, turns = _serving(before.status), dict[Service, list[Turn]]()
        for step in steps:
            action, at = step.action, times[step.action.id]
            found = list(turns_of(action, at))
            if is_fencing(action) or action.task == "guest-fenced":
                ceases = Turn(at.begins_ms, False, action.node, at.unknown_before)
                found = [(each, ceases) for each in serving if action.node in serving[each]]
            for service, turn in found:
                if not (step.lines and turn.is_offered):
                    turns.setdefault(service, []).append(turn)
        migrated = {Service(each.resource) for each in done.actions if each.task == "migrate_from"}
        for service, own in turns.items():
            ended = {turn.node for turn in own if not turn.is_offered}
            if service in serving and serving[service] <= ended and service not in migrated:
                self._handed_over.add(service)  # Nothing makes the stops wait for a start.
            self._turns.setdefault(service, []).extend(
                t._replace(
                    at_ms=t.at_ms + self.estimate.likely_ms, unknown=t.unknown + self._unknown
                )
                for t in sorted(own)
            )
        self._unknown += max((each.unknown for each in times.values()), default=0)
        more = estimate(done, self._now.status, self._timings)
        self.estimate = Estimate(*(a + b for a, b in zip(self.estimate, more, strict=True)))

    def _note_departures(self, steps: Sequence[Step]) -> bool:
        """Count the votes after nodes have left; say whether that leads to another decision."""
        fencings = [step.action for step in steps if is_fencing(step.action)]
        self.fenced += [each.node for each in fencings if each.task == "reboot"]
        left = tuple(step.action.node for step in steps if step.action.task == "do_shutdown")
        if not fencings and not left:
            return False
        self.snapshot, _ = apply_events(self.snapshot, Events(nodes_down=left))
        status = self.snapshot.status
        online = {node.name for node in status.nodes if node.is_online}
        gone = [name for name in self._votes.members if NodeName(name) not in online]
        if status.is_quorate and not self._votes.keeps_quorum(gone):
            self.snapshot = replace(self.snapshot, status=replace(status, is_quorate=False))
        return bool(online)


def _serving(status: ClusterStatus) -> dict[Service, set[str]]:
    """Return where each service may be offered.

    If no copy is known to serve, those count that have an activation record: one that has failed
    and was not stopped, or that a node left running when it left.
    """
    recorded: dict[Service, set[str]] = {}
    for node in status.nodes:
        if node.kind is NodeKind.MEMBER and (node.is_online or not node.is_expected):
            for record in node.activations:
                for is_promotion in {False, record.role is ActiveRole.PROMOTED}:
                    service = Service(record.resource, is_promotion)
                    recorded.setdefault(service, set()).add(node.name)
    return recorded | serving_in(status)
