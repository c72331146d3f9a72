"""Differences from Pacemaker that are no fault of Paceline. Pure.

Each has its row in docs/reference/differences-from-pcs.md.
"""

from dataclasses import dataclass

from paceline.lab.comparison.judge import Difference, Harm


@dataclass(frozen=True, slots=True, kw_only=True)
class Known:
    """This harm to these subjects, in a step that begins with `step`."""

    step: str
    harm: Harm
    subjects: frozenset[str]
    reason: str


KNOWN = (
    Known(
        step="pcs resource update Store home=",
        harm=Harm.STOPPED,
        subjects=frozenset({"Store"}),
        reason="Pacemaker can forget to restart a demoted instance, which keeps its old parameters",
    ),
    Known(
        step="kill the controlling daemon",
        harm=Harm.ELSEWHERE,
        subjects=frozenset({"promoted Store", "Data", "Database"}),
        reason="Pacemaker moves the promoted role away from a node whose controller restarts",
    ),
)


def find_reason(step: str, found: Difference) -> str | None:
    """Return why this difference is expected."""
    for known in KNOWN:
        is_alike = known.harm is found.harm and known.subjects.issuperset(found.subjects)
        if is_alike and step.startswith(known.step):
            return known.reason
    return None
