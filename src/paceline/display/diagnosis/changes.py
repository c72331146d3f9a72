"""Connect a diagnosis to the configuration change just before the failure."""

from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from paceline.display.changes import change_sentence, change_summary, undo_remedies
from paceline.display.diagnosis.case import Case
from paceline.model.agents.diagnosis import Diagnosis, FailureKind
from paceline.model.config_change import ChangedValue, ConfigChange
from paceline.model.health.problem import Remedy
from paceline.model.secrecy.secret_names import MASK

_OF_THE_NODE = frozenset(
    {
        FailureKind.MISSING_AGENT, FailureKind.MISSING_PROGRAM, FailureKind.MISSING_FILE,
        FailureKind.MISSING_DEVICE, FailureKind.MISSING_ACCOUNT, FailureKind.PORT_IN_USE,
        FailureKind.PERMISSION_DENIED, FailureKind.READ_ONLY, FailureKind.SYNTAX_ERROR,
        FailureKind.BUSY_MOUNT, FailureKind.IO_ERROR, FailureKind.NO_SPACE, FailureKind.NO_MEMORY,
    }
)  # fmt: skip
"""Faults that may have been on the node before: the change only caused the restart."""


def with_change(
    found: Diagnosis, case: Case, change: ConfigChange | None, failed_ms: int
) -> Diagnosis:
    """Return the diagnosis with the change, and the command that undoes it."""
    if change is None:
        return found
    found = replace(found, change=change_sentence(change, failed_ms))
    if any((each.change, each.kind) == ("added", "resource") for each in change.things):
        return found  # Undoing that deletes a resource that may serve on another node by now.
    undo = list(undo_remedies(change))
    if undo and not all(each.undo for each in change.things):
        text = f"Undo the change ({change_summary(change)}) from this node's checkpoint"
        undo = [replace(undo[0], text=text)]
    parameters = [
        value
        for thing in change.things
        for value in thing.values
        if thing.kind != "operation defaults" and not value.path.startswith(("op ", "meta "))
    ]
    if undo and (not parameters or case.failure.task == "stop"):
        # The cluster tries again by itself only after a parameter has changed.
        is_default = any(each.kind == "operation defaults" for each in change.things)
        cleanup = "pcs resource cleanup" if is_default else case.command("cleanup")
        undo[-1] = replace(undo[-1], command=f"{undo[-1].command} && {cleanup}")
    if _is_the_cause(found, case, parameters):
        return replace(found, remedies=(*undo, *found.remedies))
    later = (replace(each, text=f"Or u{each.text[1:]}") for each in undo)
    return _with_alternatives(found, later)


def _with_alternatives(found: Diagnosis, more: Iterable[Remedy]) -> Diagnosis:
    """Add them after the fixes. The last remedy, usually a cleanup, stays last."""
    at = max(1, len(found.remedies) - 1)
    return replace(found, remedies=(*found.remedies[:at], *more, *found.remedies[at:]))


def _is_the_cause(found: Diagnosis, case: Case, parameters: Sequence[ChangedValue]) -> bool:
    """Say whether undoing the change is likely to cure the failure."""
    if not parameters:
        is_silent_device = case.is_device and found.kind is FailureKind.UNREACHABLE
        return is_silent_device or found.kind in (FailureKind.TIMEOUT, FailureKind.UNKNOWN)
    if case.failure.task == "stop":  # It was stopped with the old parameters.
        return False
    said = " ".join((found.cause, *found.evidence))
    return found.kind not in _OF_THE_NODE or any(
        each.after is None or each.after == MASK or each.after in said for each in parameters
    )
