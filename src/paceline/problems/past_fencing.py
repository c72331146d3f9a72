"""Nodes that were fenced or reset recently and have rejoined: nothing else shows that."""

from collections.abc import Iterator
from shlex import join

from paceline.cib.features.fence_tests import TEST_CLIENT
from paceline.display.dates import date_text
from paceline.display.reasons.fencing import reset_text
from paceline.model.health.problem import Problem, Remedy, Severity, node
from paceline.model.health.reset import Reset
from paceline.model.status import ClusterStatus, FencingRecord
from paceline.problems.known import SAME_FENCING_MS, Known
from paceline.problems.nodes import ABSENT, ids_of

RECENT_MS = 86_400_000
"""Long enough for a fencing at night to be seen during the day."""


def recent_fencings(status: ClusterStatus, now_ms: int) -> dict[str, FencingRecord]:
    """Return the last recent fencing of each node, apart from tests."""
    records = sorted(status.fencing, key=lambda each: each.completed_ms)
    return {
        each.target: each
        for each in records
        if each.is_real and each.client != TEST_CLIENT
        if abs(now_ms - each.completed_ms) < RECENT_MS  # A wrong clock may have dated it ahead.
    }


def past_fencing_problems(known: Known) -> Iterator[Problem]:
    """Yield a problem for each such node, until its fencing history is cleaned up."""
    status = known.snapshot.status
    fencings = recent_fencings(status, known.now_ms)
    resets = {
        each.node: each.reset
        for each in status.reports
        if each.reset and abs(known.now_ms - each.reset.time_ms) < RECENT_MS
    }
    for name, reset in resets.items():
        if name not in fencings and not _was_fenced_for(status, name, reset):
            yield _reset_problem(name, reset)
    for name, record in fencings.items():
        state = known.view.node(name)
        if state is None or not state.is_online or name in known.view.replicas:
            continue
        told = known.find_fencing(name, record.completed_ms)
        causes = [f"It was fenced because {told.reason}."] if told else []
        causes += [f"{reset_text(name, resets[name])}."] if name in resets else []
        why = Remedy(text="See why", command=join(("paceline", "why", name)))
        yield Problem(
            code="recently-fenced",
            severity=Severity.WARNING,
            subject=node(name),
            title=f"{name} was fenced on {date_text(record.completed_ms)}, and has rejoined",
            cause=" ".join(causes),
            remedies=(*(() if told else (why,)), _cleanup_remedy(name)),
            since_ms=record.completed_ms,
            caused_by=ids_of(name, ABSENT),
        )


def _was_fenced_for(status: ClusterStatus, name: str, reset: Reset) -> bool:
    """Say whether a reset belongs to a fencing that is not shown, such as a test."""
    records = (each for each in status.fencing if each.target == name and each.is_real)
    return any(each.completed_ms > reset.time_ms - SAME_FENCING_MS for each in records)


def _cleanup_remedy(name: str) -> Remedy:
    cleanup = join(("pcs", "stonith", "history", "cleanup", name))
    return Remedy(text="Once the cause is fixed, clear this warning", command=cleanup)


def _reset_problem(name: str, reset: Reset) -> Problem:
    """A node that is back before the others' wait has ended is not fenced at all."""
    return Problem(
        code="recently-reset",
        severity=Severity.WARNING,
        subject=node(name),
        title=f"{name} was reset on {date_text(reset.time_ms)}, and has rejoined",
        cause=f"{reset_text(name, reset)}. Its log from before that may say more.",
        remedies=(_cleanup_remedy(name),),
        since_ms=reset.time_ms,
    )
