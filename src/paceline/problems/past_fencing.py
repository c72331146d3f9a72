"""Nodes that were fenced recently and have rejoined: nothing else shows that it happened."""

from collections.abc import Iterator
from shlex import join

from paceline.cib.features.fence_tests import TEST_CLIENT
from paceline.display.dates import date_text
from paceline.model.health.problem import Problem, Remedy, Severity, node
from paceline.model.status import ClusterStatus, FencingRecord
from paceline.problems.known import Known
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
    for name, record in recent_fencings(known.snapshot.status, known.now_ms).items():
        state = known.view.node(name)
        if state is None or not state.is_online or name in known.view.replicas:
            continue
        told = known.find_fencing(name, record.completed_ms)
        why = Remedy(text="See why", command=join(("paceline", "why", name)))
        cleanup = join(("pcs", "stonith", "history", "cleanup", name))
        yield Problem(
            code="recently-fenced",
            severity=Severity.WARNING,
            subject=node(name),
            title=f"{name} was fenced on {date_text(record.completed_ms)}, and has rejoined",
            cause=f"It was fenced because {told.reason}." if told else "",
            remedies=(
                *(() if told else (why,)),
                Remedy(text="Once the cause is fixed, clear this warning", command=cleanup),
            ),
            since_ms=record.completed_ms,
            caused_by=ids_of(name, ABSENT),
        )
