"""What the cluster would do after the steps of a command: for `--dry-run` and `cluster plan`.

Actions that are pending in any case are told apart from those that the command causes. Where the
outage depends on something that cannot be known, each case is forecast with its condition.
"""

from collections.abc import Collection, Iterator, Sequence
from functools import partial
from typing import NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from paceline.cib.fencing.ability import Obstacle, Unfenceable
from paceline.display.dates import length_text
from paceline.display.reasons.explanation import is_hindered, short_reason
from paceline.foresight.course import Change, Course
from paceline.foresight.databases import without_unfit_successors
from paceline.foresight.design.members import members_of
from paceline.foresight.design.settings import find_unstartable
from paceline.foresight.duration import Estimate, estimate_line
from paceline.foresight.events import Events, OperationResult, apply_events
from paceline.foresight.known_failures import RC_ERROR, known_failures
from paceline.foresight.outage import ExpectedOutage, outage_lines
from paceline.foresight.promotion_scores import gets_score
from paceline.foresight.report import summary_lines
from paceline.foresight.summary import Change as Action
from paceline.foresight.summary import changes
from paceline.foresight.survey.ring import present_ring
from paceline.model.configuration import Configuration
from paceline.model.corosync.votes import Votes
from paceline.model.history import Timings
from paceline.model.identifiers import base_name
from paceline.model.plan import PlannedAction
from paceline.model.serving import Service, serving_in
from paceline.model.snapshot import Snapshot
from paceline.model.text.previews import ANYWAY, WHY
from paceline.scheduler.explain.explanation import explanations
from paceline.scheduler.run import run
from paceline.scheduler.transition.plan import make_plan
from paceline.scheduler.work import Work

NO_STATUS = (
    "The configuration has no status section with an online node, so the effect cannot be"
    " predicted."
)
NOTHING = "This change would cause no cluster actions."
THEN = "The cluster would then:"
REASONS_MAX = 10
"""For so many resources it is said why; `paceline why` has all."""
SCORES = {"the highest": "999999", "a low": "1"}
_DOOMED = "Its start would fail on every node, because of a mistake in its configuration."
_OBSTACLES = {
    Obstacle.PAUSABLE: "no fence device keeps a paused virtual machine off the shared disk",
    Obstacle.NO_DEVICE: "no enabled fence device can fence it",
    Obstacle.BANNED: "no remaining node is allowed to use {}",
    Obstacle.FAILED: "fence device {} has failed",
}


class Risk(NamedTuple):
    """The outages under a `condition`, which begins with "if" or "when"."""

    condition: str
    outages: tuple[ExpectedOutage, ...]


class Forecast(Struct, frozen=True, kw_only=True):
    """What a command would lead to. `pending` are the actions that are due without it."""

    actions: tuple[Action, ...]
    pending: tuple[Action, ...]
    estimate: Estimate
    outages: tuple[ExpectedOutage, ...]
    risks: tuple[Risk, ...]
    unfenced: tuple[tuple[str, Unfenceable], ...]
    reasons: tuple[str, ...]
    starts_stateless: bool = False


def configure(configuration: Configuration) -> Change:
    """Return the step that replaces the configuration."""
    return lambda cluster: replace(cluster, configuration=configuration)


def foresee(
    before: Snapshot,
    after: Snapshot,
    timings: Timings | None = None,
    *,
    then: Sequence[Change] = (),
    votes: Votes | None = None,
) -> list[str]:
    """Return the forecast as lines, for a command that makes `after` and `then` goes on."""
    return forecast_lines(forecast(before, (lambda _: after, *then), timings, votes))


def forecast(
    now: Snapshot,
    steps: Sequence[Change],
    timings: Timings | None = None,
    votes: Votes | None = None,
) -> Forecast | None:
    """Return what the steps would lead to; None if no node is online.

    Without `votes`, quorum is counted as `cluster setup` configures it.
    """
    if not any(node.is_online for node in now.status.nodes):
        return None
    timings, votes = timings or Timings(), votes or present_ring(now)
    course = Course(now, timings, votes, with_reasons=True).follow(steps)
    if course.fenced:
        steps = (*steps[:-1], partial(_electing, steps[-1], now, course.fenced))
    if (doomed := _doomed_starts(course)) or course.fenced:
        course = Course(now, timings, votes, failing=doomed, with_reasons=True).follow(steps)
    remaining = {each.id for each in members_of(course.snapshot.configuration)}
    deleted = {each.id for each in members_of(now.configuration)} - remaining
    untouched = run(now, with_reasons=True)
    due = frozenset(_actions(untouched))
    rounds = [(each.work, _actions(each.work, deleted)) for each in course.rounds]
    actions = dict.fromkeys(action for _, found in rounds for action in found)
    deciding = {
        base_name(action.resource): work
        for work, found in rounds
        for action in found
        if action not in due
    }
    risks = (
        *_if_failures_recur(now, steps, course, timings, votes, doomed),
        *_if_scores_change(now, steps, course, timings, votes),
        *_later(untouched, course, timings, votes),
        *_if_devices_work(now, steps, course, untouched, timings, votes),
    )
    hopeless = dict.fromkeys(each.resource for each in doomed)
    unexplained = {*hopeless, *deleted.intersection(deciding)}
    reasons = _reasons(untouched, course.rounds[-1].work, deciding, unexplained)
    return Forecast(
        actions=tuple(each for each in actions if each not in due),
        pending=tuple(each for each in actions if each in due),
        estimate=course.estimate,
        outages=course.outages(),
        risks=tuple(each for each in risks if each.outages),
        unfenced=tuple(course.unfenced.items()),
        reasons=(*(f"{name}: {_DOOMED}" for name in hopeless), *reasons),
        starts_stateless=any(x.action.probed_address for one in course.rounds for x in one.steps),
    )


def forecast_lines(found: Forecast | None) -> list[str]:
    """Return a forecast as people read it."""
    if found is None:
        return [NO_STATUS]
    lines = [THEN, *_bullets(found.actions)] if found.actions else [NOTHING]
    for node, (obstacle, devices, _) in found.unfenced:
        why = _OBSTACLES[obstacle].format(", ".join(devices))
        what = "resources" + ", except for stateless addresses," * found.starts_stateless
        lines.append(f"But {node} cannot be fenced, so its {what} are not recovered: {why}.")
    if found.actions and not found.unfenced:
        lines.append(estimate_line(found.estimate))
    if found.outages or (found.actions and not found.risks):
        lines += outage_lines(found.outages)
    for risk in found.risks:
        lines += outage_lines(risk.outages, risk.condition)
    if found.risks and not found.outages:
        lines.append("Otherwise no outage is expected.")
    if found.reasons:
        lines += [WHY, *(f"  {each}" for each in found.reasons)]
    if found.pending:
        lines += [ANYWAY, *_bullets(found.pending)]
    return lines


def _electing(step: Change, now: Snapshot, lost: Sequence[str], cluster: Snapshot) -> Snapshot:
    return without_unfit_successors(now, step(cluster), lost)


def _doomed_starts(hoped: Course) -> list[OperationResult]:
    """Return the failures of those resources that would be started, but cannot work anywhere."""
    end = hoped.snapshot
    actions = (step.action for each in hoped.rounds for step in each.steps)
    started = {base_name(each.resource) for each in actions if each.task == "start"}
    return [
        OperationResult(resource=name, task="start", interval_ms=0, node=node.name, rc=RC_ERROR)
        for name in find_unstartable(members_of(end.configuration))
        if name in started
        for node in end.status.nodes
    ]


def _actions(work: Work, going: Collection[str] = ()) -> tuple[Action, ...]:
    """`crm_simulate` blames the stop of a deleted resource on "node availability"; we need not."""
    deleted = {*going, *(e.id for e in work.primitives() if e.is_removed and e.clone is None)}
    return tuple(
        replace(each, reason="its deletion")
        if base_name(each.resource) in deleted and each.reason == "node availability"
        else each
        for each in changes(work)
    )


def _bullets(actions: Sequence[Action]) -> list[str]:
    return [f"  * {line}" for line in summary_lines(actions)]


def _if_failures_recur(
    now: Snapshot,
    steps: Sequence[Change],
    hoped: Course,
    timings: Timings,
    votes: Votes,
    doomed: Sequence[OperationResult],
) -> Iterator[Risk]:
    """Nobody knows whether the cause of a failure was fixed before the operation is tried again."""
    failing = known_failures(now.status)
    tried = {_key(step.action) for each in hoped.rounds for step in each.steps}
    if not tried.intersection(map(_key, failing)):
        return
    course = Course(now, timings, votes, failing=(*failing, *doomed)).follow(steps)
    places: dict[str, dict[str, None]] = {}
    for action in (step.action for each in course.rounds for step in each.steps if step.lines):
        places.setdefault(f"{action.resource} fails to {action.task}", {})[action.node] = None
    failures = (f"{what} again on {', '.join(nodes)}" for what, nodes in places.items())
    condition = f"if {' and '.join(failures)}"
    gained = serving_in(hoped.snapshot.status).keys() - serving_in(now.status).keys()
    missed = sorted(gained - serving_in(course.snapshot.status).keys())
    still_down = (ExpectedOutage(*each, None) for each in missed)
    if (outages := (*still_down, *course.outages())) != hoped.outages():
        yield Risk(condition, outages)


def _key(operation: PlannedAction | OperationResult) -> tuple[str, str, str]:
    return operation.resource, operation.task, operation.node


def _if_scores_change(
    now: Snapshot, steps: Sequence[Change], hoped: Course, timings: Timings, votes: Votes
) -> Iterator[Risk]:
    """Only its agent knows the promotion score of an instance that has not run yet."""
    new = dict.fromkeys(
        f"{action.resource} on {action.node}"
        for action in (step.action for each in hoped.rounds for step in each.steps)
        if gets_score(now, action)
    )
    told = _harm(hoped.outages())
    for which, score in SCORES.items() if new else ():
        outages = Course(now, timings, votes, promotion_score=score).follow(steps).outages()
        if _harm(outages) - told:
            told |= _harm(outages)
            yield Risk(f"if {', '.join(new)} gets {which} promotion score", outages)


def _harm(outages: Sequence[ExpectedOutage]) -> set[tuple[Service, bool]]:
    """Return the services that are interrupted, and once more with True if they stay down."""
    return {
        (Service(each.resource, each.is_promotion), stays_down)
        for each in outages
        for stays_down in (False, each.away_ms is None)
    }


def _later(untouched: Work, course: Course, timings: Timings, votes: Votes) -> Iterator[Risk]:
    """Yield the outages of what the command leaves to happen: a node's return, an expiry."""
    end = course.snapshot
    events: list[tuple[str, Change]] = []
    if back := tuple(name for name in dict.fromkeys(course.fenced) if name in votes.votes):
        rejoin = Events(nodes_up=back, quorum=votes.keeps_quorum())
        events.append((f"when {', '.join(back)} rejoins", lambda c: apply_events(c, rejoin)[0]))
    at_ms = course.rounds[-1].plan.recheck_at_ms
    if at_ms > end.status.now_ms and at_ms != make_plan(untouched).recheck_at_ms:
        wait = length_text(at_ms - end.status.now_ms)
        when = f"when a lifetime or date rule ends, in {wait}"
        events.append((when, lambda c: replace(c, status=replace(c.status, now_ms=at_ms))))
    for when, step in events:
        hoped = Course(end, timings, votes).follow((step,))
        yield Risk(when, hoped.outages())
        for risk in _if_scores_change(end, (step,), hoped, timings, votes):
            yield Risk(f"{when}, {risk.condition}", risk.outages)


def _if_devices_work(
    now: Snapshot,
    steps: Sequence[Change],
    feared: Course,
    untouched: Work,
    timings: Timings,
    votes: Votes,
) -> Iterator[Risk]:
    """A fence device that has failed may have been repaired. Then more can move."""
    if any(each.obstacle is Obstacle.FAILED for each in feared.unfenced.values()):
        course = Course(now, timings, votes, do_devices_work=True).follow(steps)
        condition = "if the fence device works again"
        if _harm(course.outages()) - _harm(feared.outages()):
            yield Risk(condition, course.outages())
        for risk in _later(untouched, course, timings, votes):
            yield Risk(f"{condition}, {risk.condition}", risk.outages)


def _reasons(
    before: Work, last: Work, deciding: dict[str, Work], skipped: Collection[str]
) -> tuple[str, ...]:
    """Return why something happens to resources, and what newly hinders others.

    `deciding` has the last decision that acts on each resource.
    """
    known = {each.resource: each for each in explanations(before)}
    told = [
        f"{each.resource}: {short_reason(each)}"
        for work in {id(work): work for work in (*deciding.values(), last)}.values()
        for each in explanations(work)
        if deciding.get(name := base_name(each.resource), last) is work
        and name not in skipped
        and (name in deciding or is_hindered(each, known.get(each.resource)))
    ]
    return tuple(told[:REASONS_MAX])
