"""Connect a diagnosis to the configuration change just before the failure."""

from msgspec.structs import replace

from paceline.display.changes import change_sentence, change_summary, undo_remedies
from paceline.display.diagnosis.case import Case
from paceline.model.config_change import ConfigChange
from paceline.model.diagnosis import Diagnosis


def with_change(
    found: Diagnosis, case: Case, change: ConfigChange | None, failed_ms: int
) -> Diagnosis:
    """Return the diagnosis with the change named, and the command that undoes it first."""
    if change is None:
        return found
    undo = list(undo_remedies(change))
    if undo and not all(each.undo for each in change.things):
        text = f"Undo the change ({change_summary(change)}) from this node's checkpoint"
        undo = [replace(undo[0], text=text)]
    values = (value for thing in change.things for value in thing.values)
    if undo and all(each.path.startswith("op ") for each in values):
        # The cluster tries again by itself only after a parameter has changed.
        undo[-1] = replace(undo[-1], command=f"{undo[-1].command} && {case.command('cleanup')}")
    return replace(
        found, change=change_sentence(change, failed_ms), remedies=(*undo, *found.remedies)
    )
