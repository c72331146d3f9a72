"""Which failures somebody means: those of resources, of an operation, or all.

Counts and times of failures are transient attributes of the node that saw them, named
`fail-count-RESOURCE#OPERATION_INTERVAL` and `last-failure-RESOURCE#OPERATION_INTERVAL`.
"""

from msgspec import Struct

from paceline.model.identifiers import base_name
from paceline.model.values.numbers import clamped_int

COUNTS = ("fail-count-", "last-failure-")
DECLARED_TASK = "asyncmon"
"""What Pacemaker calls a failure that no operation of its own found."""


class Failures(Struct, frozen=True, kw_only=True):
    """What to forget: nothing given means all. `interval_ms` is that of the operation `task`."""

    resources: tuple[str, ...] = ()
    task: str = ""
    interval_ms: int | None = None

    def include(self, resource: str, task: str, interval_ms: int) -> bool:
        """Say whether an operation's failures are meant; a clone's name means its instances."""
        if self.resources and not {resource, base_name(resource)} & set(self.resources):
            return False
        if self.task and task != self.task:
            return False
        return self.interval_ms is None or interval_ms == self.interval_ms

    def include_attribute(self, name: str) -> bool:
        """Say whether a transient attribute is a count or a time that is meant."""
        if not name.startswith(COUNTS):
            return False
        resource, _, operation = name.split("-", 2)[2].partition("#")
        task, _, interval = operation.rpartition("_")
        return self.include(resource, task, clamped_int(interval) if interval.isdecimal() else 0)
