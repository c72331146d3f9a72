"""Find in the history when a problem began, and which fault began an outage."""

from collections.abc import Iterator

from msgspec.structs import replace

from paceline.cib.features.fence_tests import TEST_CLIENT
from paceline.display.status.view import places, primitives
from paceline.history.lookup import find_down_since_ms
from paceline.model.health.problem import Problem, problem_id
from paceline.model.health.problem_kinds import PROBLEM_KINDS
from paceline.model.history import Episode, HistoryEvent
from paceline.model.identifiers import base_name
from paceline.model.state import ResourceState
from paceline.model.status import FencingRecord
from paceline.problems.known import Known
from paceline.problems.nodes import ABSENT, ids_of
from paceline.services.checks.results import verdict_of

RECOVERY_MS = 60_000
"""A start that follows a failure or a fencing within this time is taken to be its recovery."""
_GONE = ("node-lost", "node-left", "fence-asked")
_SETTINGS = {code: kind.setting for code, kind in PROBLEM_KINDS.items() if kind.setting}


def _newest_first(known: Known) -> Iterator[Episode]:
    """Yield the episodes since this node's history last had a gap."""
    for episode in reversed(known.episodes):
        yield episode
        if episode.kind == "began":
            return


def with_beginning(known: Known, problem: Problem) -> Problem:
    """Return the problem with the time of the event that began it, if the history has that."""
    if problem.code in (*ABSENT, *_SETTINGS, "no-quorum"):
        for episode in _newest_first(known):
            for cause in reversed(episode.causes):
                is_back = (cause.kind, cause.node) == ("node-joined", problem.subject.name)
                if is_back and problem.code in ABSENT:
                    return problem  # The history does not have the present absence yet.
                if _begins(cause, problem):  # A node is gone before that is noticed.
                    is_first = cause is episode.causes[0]
                    return replace(
                        problem, since_ms=episode.began_ms if is_first else cause.time_ms
                    )
    return problem


def _begins(cause: HistoryEvent, problem: Problem) -> bool:
    if problem.code in ABSENT:
        return cause.kind in _GONE and cause.node == problem.subject.name
    if problem.code == "no-quorum":
        return cause.kind == "quorum-lost"
    owner = f"node {problem.subject.name} " if problem.subject.name else ""
    return any(each.startswith(owner) and _SETTINGS[problem.code] in each for each in cause.changes)


def _names(service: ResourceState) -> set[str]:
    return {base_name(each.id) for each in primitives((service,))}


def down_since_ms(known: Known, service: ResourceState) -> int:
    """Return when a service that is down stopped serving; 0 if that is unknown."""
    names = _names(service)
    times = (find_down_since_ms(known.episodes, names, is_promotion=each) for each in (False, True))
    # A server that hangs has been down for its clients since before its monitor noticed.
    verdict = verdict_of([x for x in known.snapshot.status.checks if x.resource == service.id])
    checked_ms = verdict.since_ms if verdict and verdict.is_outage else 0
    if since_ms := min(filter(None, (*times, checked_ms)), default=0):
        return since_ms
    if not known.situation or any(places(each) for each in primitives((service,))):
        return 0
    changes = (at_ms for (name, _), at_ms in known.situation.changed_ms.items() if name in names)
    return max(changes, default=0)


def faults_behind(known: Known, service: ResourceState) -> tuple[str, ...]:
    """Return the ids of the problems from which a service may be recovering right now."""
    names, recent_ms = _names(service), known.now_ms - RECOVERY_MS
    ids = [
        problem_id("resource-failed", name)
        for name in sorted(names)
        for each in known.view.failures_by_name.get(name, ())
        if each.last_rc_change_ms + each.exec_ms > recent_ms
    ]
    ids += (i for n in known.view.nodes if n.is_unclean for i in ids_of(n.name, ABSENT))
    fenced = (one for one in known.view.fencing if one.is_real and one.completed_ms > recent_ms)
    targets = (one.target for one in fenced if _may_follow_from(known, service, one))
    ids += (i for name in targets for i in ids_of(name, ("node-fenced", "recently-fenced")))
    for episode in known.episodes[-1:]:
        if any(base_name(each.resource) in names and not each.ended_ms for each in episode.outages):
            lost = (each.node for each in episode.causes if each.kind == "node-lost")
            ids += (one for name in lost for one in ids_of(name, ABSENT))
    return tuple(ids)


def _may_follow_from(known: Known, service: ResourceState, fencing: FencingRecord) -> bool:
    """A test takes no service down. Nor has a fencing caused a move after the node's return."""
    if fencing.client == TEST_CLIENT:
        return False
    nodes = (x for x in known.snapshot.status.nodes if x.name == fencing.target and x.is_online)
    back_ms = max((each.online_since_ms for each in nodes), default=0)
    return not back_ms or 0 < down_since_ms(known, service) < back_ms
