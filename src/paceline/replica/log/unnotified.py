"""Track the operations of clones whose post-notifications have not been sent.

A plan ends with its view, and the history does not show notifications. So the next plan would not
know that any are missing. Therefore an operation is listed in `State.unnotified` from its release
until the pseudo-action that confirms its notifications. The scheduler gets that list, and plans the
missing ones. A notification that was running when its view ended may be sent twice.
"""

from collections.abc import Iterable

from msgspec.structs import replace

from paceline.model.plan import ActionKind, NotifiedOperation, PlannedAction
from paceline.replica.log.tables import State


class Unnotified:
    """Updates `State.unnotified` as one plan proceeds. Its `PlanRun` calls these methods."""

    def __init__(self, state: State) -> None:
        """Start with a plan that has no notifications."""
        self._table = state.unnotified
        self._planned: dict[str, NotifiedOperation] = {}
        """The operations whose notifications this plan confirms. Filled by `add_planned`."""

    def add_planned(self, action: PlannedAction) -> None:
        """Note which operations an action of the plan confirms."""
        self._planned.update((_key(each), each) for each in action.confirms)

    def begin(self, actions: Iterable[PlannedAction], undecided: Iterable[PlannedAction]) -> None:
        """Update the list when the plan begins.

        A listed operation that the plan does not notify, such as a failed one, is dropped. It stays
        if it is `undecided`: the scheduler has not seen its result. A stop that a fencing implies
        has no action that could be released, so it is listed now.
        """
        if len(self._table):
            kept = self._planned.keys() | map(_key, undecided)
            for key in self._table.keys():  # noqa: SIM118  # A Table is not iterable.
                if key not in kept:
                    self._table.drop(key)
        if self._planned:
            real = {_key(each) for each in actions if each.kind is ActionKind.RESOURCE}
            for key, operation in self._planned.items():
                if key not in real and key not in self._table:
                    self._table.put(key, operation)

    def released(self, action: PlannedAction) -> None:
        """List a released operation, if post-notifications follow it."""
        if self._planned and (operation := self._planned.get(_key(action))) is not None:
            self._table.put(_key(action), operation)

    def finished(self, action: PlannedAction, followers: Iterable[PlannedAction]) -> None:
        """Update the list for an action that is done.

        A notification adds its instance to the recipients, so that it is not notified again. A
        confirming pseudo-action removes its operations from the list.
        """
        for step in followers if action.notify else ():
            for key in map(_key, step.confirms):
                if (listed := self._table.get(key)) is not None:
                    recipients = sorted({*listed.recipients, (action.resource, action.node)})
                    self._table.put(key, replace(listed, recipients=tuple(recipients)))
        for operation in action.confirms:
            self._table.drop(_key(operation))


def _key(operation: NotifiedOperation | PlannedAction) -> str:
    return f"{operation.resource} {operation.task} {operation.node}"
