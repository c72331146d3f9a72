"""The result of a check: which rule is broken, and by which action."""

from dataclasses import dataclass
from enum import StrEnum

from paceline.model.plan import PlannedAction


class Rule(StrEnum):
    """The rules that every plan must satisfy."""

    ONCE = "once"
    PROBED = "probed"
    PROMOTED = "promoted"
    FENCED = "fenced"
    ORDERED = "ordered"
    ACYCLIC = "acyclic"


@dataclass(frozen=True, slots=True)
class Violation:
    """One broken rule. `problem` continues a sentence that begins with the action's name."""

    rule: Rule
    action: PlannedAction
    problem: str

    def __str__(self) -> str:
        """Return one line for a report."""
        return f"{self.rule}: {describe(self.action)} {self.problem}"


def describe(action: PlannedAction) -> str:
    """Name an action: `start web on n1`."""
    task = "probe" if action.task == "monitor" and not action.interval_ms else action.task
    words = (task, action.resource, f"on {action.node}" if action.node else "")
    return " ".join(word for word in words if word)
