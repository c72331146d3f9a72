"""The finder's problems as metrics."""

from collections import Counter
from collections.abc import Iterator, Sequence

from paceline.display.metrics.families import Family, gauge
from paceline.model.health.problem import Problem, Severity


def problem_families(problems: Sequence[Problem]) -> Iterator[Family]:
    """Yield the root causes by severity and by code, and the services that they take down."""
    counts = Counter(each.severity for each in problems if not each.acknowledged)
    yield gauge(
        "paceline_problems",
        "Number of problems that are not acknowledged, by severity.",
        (({"severity": each.value}, counts[each]) for each in Severity),
    )
    kinds = Counter(
        (each.code, each.severity.value, each.subject.name, bool(each.acknowledged))
        for each in problems
    )
    yield gauge(
        "paceline_problem",
        "Number of problems with this code and severity on this node or resource.",
        (
            (
                {"code": code, "severity": level, "subject": name, "acknowledged": f"{acked:d}"},
                count,
            )
            for (code, level, name, acked), count in kinds.items()
        ),
    )
    yield gauge(
        "paceline_service_down",
        "1 for each service that is down or out of reach.",
        (
            ({"service": impact.service}, 1)
            for each in problems
            for impact in each.affected
            if impact.is_down
        ),
    )
