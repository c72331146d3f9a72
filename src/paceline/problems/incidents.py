"""Group problems into incidents: a root cause, with its consequences and their impact."""

from collections.abc import Iterable, Mapping, Sequence

from msgspec.structs import replace

from paceline.model.health.problem import Acknowledgement, Impact, Problem, ServiceState, Severity
from paceline.model.health.problem_kinds import kind_of

_STATES = tuple(ServiceState)


def group_by_cause(
    problems: Iterable[Problem], acknowledgements: Mapping[str, Acknowledgement], now_ms: int
) -> tuple[Problem, ...]:
    """Return the root causes, the worst first and the acknowledged ones last.

    A root takes the severity and the affected services of its consequences, which it lists flat.
    """
    by_id: dict[str, Problem] = {}
    for each in problems:
        by_id.setdefault(each.id, each)
    paths = {name: _path_to_root(name, by_id) for name in by_id}
    consequences: dict[str, list[Problem]] = {path[-1]: [] for path in paths.values()}
    for path in sorted(paths.values(), key=len):  # Direct consequences come first.
        if len(path) > 1:
            consequences[path[-1]].append(by_id[path[0]])
    incidents = (_incident(by_id[name], found) for name, found in consequences.items())
    marked = (_marked(each, acknowledgements.get(each.id), now_ms) for each in incidents)
    return tuple(sorted(marked, key=_order))


def _path_to_root(name: str, by_id: Mapping[str, Problem]) -> list[str]:
    """Follow the causes. Of problems that cause each other, the one with the least id is root."""
    path = [name]
    while cause := next((each for each in by_id[path[-1]].caused_by if each in by_id), None):
        if cause in path:
            return path[: path.index(min(path[path.index(cause) :])) + 1]
        path.append(cause)
    return path


def _incident(root: Problem, consequences: Sequence[Problem]) -> Problem:
    ordered = sorted(map(_with_ordered_remedies, consequences), key=_order)
    every = (root, *ordered)
    return replace(
        _with_ordered_remedies(root),
        severity=min((each.severity for each in every), key=lambda each: each.rank),
        affected=_worst_impacts(impact for each in every for impact in each.affected),
        consequences=tuple(ordered),
    )


def _with_ordered_remedies(problem: Problem) -> Problem:
    remedies = sorted(
        dict.fromkeys(problem.remedies), key=lambda x: (not x.is_first, bool(x.warning))
    )
    return replace(problem, remedies=tuple(remedies))


def _worst_impacts(impacts: Iterable[Impact]) -> tuple[Impact, ...]:
    """Return one impact for each service: its worst state, with the earliest known beginning."""
    by_service: dict[str, list[Impact]] = {}
    for each in impacts:
        by_service.setdefault(each.service, []).append(each)
    worst = (
        min(own, key=lambda each: (_STATES.index(each.state), not each.since_ms, each.since_ms))
        for own in by_service.values()
    )
    return tuple(sorted(worst, key=lambda each: _STATES.index(each.state)))


def _marked(incident: Problem, acknowledgement: Acknowledgement | None, now_ms: int) -> Problem:
    """An acknowledgement never hides an outage, or a problem that has become worse."""
    if acknowledgement is None or acknowledgement.until_ms <= now_ms:
        return incident
    is_worse = incident.severity is Severity.ERROR and acknowledgement.severity is Severity.WARNING
    if incident.severity is Severity.OUTAGE or is_worse:
        return incident
    return replace(incident, acknowledged=acknowledgement)


def _order(problem: Problem) -> tuple[bool, int, int, bool]:
    """Problems of equal weight keep the order of the checks."""
    down = sum(each.is_down for each in problem.affected)
    is_over = kind_of(problem.code).is_reminder and not problem.consequences
    return problem.acknowledged is not None, problem.severity.rank, -down, is_over
