"""An episode while it goes on: its causes, its steps and what each waited for, its outages."""

from collections.abc import Iterator, Mapping, Sequence

from msgspec.structs import replace

from paceline.foresight.duration import task_of
from paceline.history.takeovers import Takeover
from paceline.model.history import (
    DECIDE,
    FENCE,
    LISTEN,
    NOTICE,
    UNFENCE,
    Episode,
    HistoryEvent,
    Outage,
    ServiceEffect,
    StandbyChange,
    Step,
)
from paceline.model.identifiers import ActionId
from paceline.model.plan import ActionKind, PlannedAction
from paceline.model.serving import Service
from paceline.replica.log.entries import Flight

STEPS_MAX, CAUSES_MAX = 10_000, 100
"""A cluster that never comes to rest begins another episode after so many."""
NAMES_MAX = 3
"""Resources that are named in a deed; the others are counted."""
CANCELLED = "cancelled: "
"""Begins the problem of a fencing step that ended because its target came back."""
DONE_WORDS = {
    FENCE: "fenced", UNFENCE: "unfenced", "start": "started", "stop": "stopped",
    "promote": "promoted", "demote": "demoted", "migrate_from": "migrated",
    "reload-agent": "reloaded",
}  # fmt: skip
"""The steps that are events when they end well, and the kinds of these."""


class OpenEpisode:
    """Collects one episode."""

    def __init__(self, number: int, key: str) -> None:
        """Begin empty; a cause must follow."""
        self.number, self._key = number, key
        self.causes: list[HistoryEvent] = []
        self.had_quorum = True
        self.client_outages: list[Outage] = []
        self.effects: dict[str, ServiceEffect] = {}
        self.standbys: dict[tuple[str, str], StandbyChange] = {}
        """The last change for each service and node."""
        self.left_running: list[str] = []
        self._steps: list[Step] = []
        self._flying: dict[str, int] = {}
        self._fencings: dict[str, int] = {}
        """The number of each node's last fencing step."""
        self._outages: dict[tuple[Service, int], Outage] = {}
        self._expected_ms: dict[Service, int | None] = {}
        self._decision = 0
        self._plan: dict[ActionId, PlannedAction] = {}
        self._newest: dict[tuple[str, str, str, str], int] = {}
        self._ends: list[int] = []
        """The numbers of the steps in the order in which they ended."""
        self._last_end: dict[ActionId, int] = {}

    @property
    def is_full(self) -> bool:
        """Say whether it is time for another one."""
        return len(self._steps) >= STEPS_MAX or len(self.causes) >= CAUSES_MAX

    def _add(self, step: Step) -> int:
        self._steps.append(replace(step, number=len(self._steps) + 1))
        return len(self._steps)

    def notice_loss(self, node: str, time_ms: int, notice_ms: int) -> int:
        """Add the time in which a node was gone and nobody knew; return when it went.

        That is known only as far as Corosync always takes `notice_ms`, and the node was still
        there when it last answered, or when it was to be fenced.
        """
        signs = [
            step.began_ms if step.task == FENCE else step.ended_ms
            for step in self._steps
            if step.node == node and (step.task == FENCE or not step.problem)
        ]
        gone_ms = max([time_ms - notice_ms, *signs])
        self._add(Step(number=0, task=NOTICE, node=node, began_ms=gone_ms, ended_ms=time_ms))
        return gone_ms

    def take_over(self, taken: Takeover) -> None:
        """Add a successor's steps. Its outage replaces the one that the holder's loss began."""
        step = Step(
            number=0,
            task=LISTEN,
            began_ms=taken.silent_ms,
            ended_ms=taken.began_ms,
            resource=taken.resource,
            node=taken.node,
            why=f"{taken.holder} is silent",
        )
        start = replace(step, task="start", began_ms=taken.began_ms, ended_ms=taken.ended_ms)
        self._add(replace(start, waited_for=self._add(step)))
        service = Service(taken.resource)
        self._expected_ms.pop(service, None)
        self._outages = {k: x for k, x in self._outages.items() if k[0] != service or x.ended_ms}

    def find_fencing_ms(self, node: str, time_ms: int) -> int | None:
        """Return when the fencing of a node began that goes on, or ends well at this time."""
        if node not in self._fencings:
            return None
        step = self._steps[self._fencings[node] - 1]
        return step.began_ms if step.ended_ms in (0, time_ms) and not step.problem else None

    def decide(
        self, actions: Sequence[PlannedAction], *, moment: int, wanted_ms: int, time_ms: int
    ) -> None:
        """Add a decision."""
        noticed = [step.number for step in self._steps[self._decision :] if step.task == NOTICE]
        self._plan, self._last_end = {action.id: action for action in actions}, {}
        self._newest, self._ends = {}, []
        self._decision = self._add(
            Step(
                number=0,
                task=DECIDE,
                began_ms=max([wanted_ms, *(self._steps[each - 1].ended_ms for each in noticed)]),
                ended_ms=time_ms,
                waited_for=max(noticed, default=0),
                moment=moment,
                actions=count_actions(actions),
            )
        )

    def expect(self, lengths_ms: Mapping[Service, int | None]) -> None:
        """Note how long outages are expected to be; the first word on each counts."""
        self._expected_ms = {**lengths_ms, **self._expected_ms}

    def begin(self, flight: Flight, time_ms: int) -> None:
        """Add the step of an action; to begin or end a recurring operation is none."""
        action = flight.action
        if not _is_step(action):
            return
        # The action may be of another plan than the last one seen; each plan counts its own ids.
        planned = self._plan.get(action.id)
        is_planned = planned is not None and _work_of(planned) == _work_of(action)
        end = self._find_last_end(self._plan[action.id].after) if is_planned else 0
        self._flying[flight.ref] = self._add(
            Step(
                number=0,
                task=task_of(action),
                began_ms=time_ms,
                resource=action.resource,
                node=action.node,
                why=dict(action.facts).get("why", action.reason_code),
                waited_for=self._ends[end - 1] if end else self._decision * is_planned,
            )
        )
        if task_of(action) == FENCE:
            self._fencings[action.node] = self._flying[flight.ref]

    def end(self, flight: Flight, time_ms: int, problem: str) -> None:
        """End the step of an action."""
        number = self._flying.pop(flight.ref, 0)
        if number:
            step = self._steps[number - 1]
            self._steps[number - 1] = replace(step, ended_ms=time_ms, problem=problem)
            self._ends.append(number)
            self._newest[_work_of(flight.action)] = len(self._ends)

    def _find_last_end(self, needed: Sequence[ActionId]) -> int:
        """Return the place in `_ends` (from 1) of the last step that these actions stand for.

        One that is no step stands for those that it waited for.
        """
        known, waiting = self._last_end, list(needed)
        while waiting:
            action = self._plan[waiting.pop()]
            if action.id in known:
                continue
            if _is_step(action):
                known[action.id] = self._newest.get(_work_of(action), 0)
            elif unknown := [each for each in action.after if each not in known]:
                waiting += [action.id, *unknown]
            else:
                known[action.id] = max((known[each] for each in action.after), default=0)
        return max((known[each] for each in needed), default=0)

    def note_outage(self, outage: Outage) -> None:
        """An outage began, or ended."""
        service = Service(outage.resource, outage.is_promotion)
        expected_ms = self._expected_ms.pop(service, None) if outage.ended_ms else None
        self._outages[service, outage.began_ms] = replace(outage, expected_ms=expected_ms)

    def withdraw_outage(self, outage: Outage) -> bool:
        """It has turned out that the service was up. Say whether this episode had the outage."""
        key = Service(outage.resource, outage.is_promotion), outage.began_ms
        return self._outages.pop(key, None) is not None

    def as_value(self, ended_ms: int = 0) -> Episode:
        """Return it as it is now."""
        return Episode(
            number=self.number,
            key=self._key,
            kind=self.causes[0].kind,
            began_ms=min([self.causes[0].time_ms, *(step.began_ms for step in self._steps)]),
            ended_ms=ended_ms,
            causes=tuple(self.causes),
            deeds=tuple(_deeds(self._steps)),
            outages=tuple(self._outages.values()),
            client_outages=tuple(self.client_outages),
            phases=_phases(self._steps),
            steps=tuple(self._steps),
            had_quorum=self.had_quorum,
            effects=tuple(self.effects.values()),
            standbys=tuple(self.standbys.values()),
            left_running=tuple(self.left_running),
        )


def count_actions(actions: Sequence[PlannedAction]) -> int:
    """Return how many of a plan's actions will be steps."""
    return sum(map(_is_step, actions))


def _is_step(action: PlannedAction) -> bool:
    is_run = action.kind in (ActionKind.RESOURCE, ActionKind.FENCE) and action.task != "delete"
    return is_run and not action.interval_ms


def _work_of(action: PlannedAction) -> tuple[str, str, str, str]:
    """A plan takes over what an older one has in flight, under another number."""
    return action.task, action.resource, action.node, action.notify


def _phases(steps: Sequence[Step]) -> tuple[tuple[str, int], ...]:
    lengths: dict[str, int] = {}
    counted_until: dict[str, int] = {}
    for step in sorted(steps, key=lambda step: step.began_ms):
        since_ms = max(step.began_ms, counted_until.get(step.task, 0))
        lengths[step.task] = lengths.get(step.task, 0) + max(0, step.ended_ms - since_ms)
        counted_until[step.task] = max(since_ms, step.ended_ms)
    return tuple(lengths.items())


def _deeds(steps: Sequence[Step]) -> Iterator[str]:
    """Yield the last that was done to each node and resource; a move is told as its start."""
    last: dict[tuple[str, str, bool], Step] = {}
    for step in steps:
        if step.ended_ms and step.task in DONE_WORDS and not (step.problem and step.resource):
            last[step.resource, step.node, step.task == UNFENCE] = step
    running = {step.resource for step in last.values() if step.task != "stop"}
    together: dict[tuple[str, str], list[str]] = {}
    for step in last.values():
        word = DONE_WORDS[step.task]
        if not step.resource and step.problem.startswith(CANCELLED):
            yield f"cancelled the fencing of {step.node}"
        elif not step.resource:
            yield f"could not {step.task} {step.node}" if step.problem else f"{word} {step.node}"
        elif step.task != "stop" or step.resource not in running:
            together.setdefault((word, step.node), []).append(step.resource)
    for (word, node), names in together.items():
        more = f" and {len(names) - NAMES_MAX} more" if len(names) > NAMES_MAX else ""
        way = "to" if word == "migrated" else "on"
        yield f"{word} {', '.join(names[:NAMES_MAX])}{more} {way} {node}"
