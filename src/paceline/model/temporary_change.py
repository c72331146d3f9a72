"""A change of the configuration that must not outlive the command that made it.

Such a change only adds elements, and the id of each names its purpose and its owner:

    paceline-temporary-restart-web.pid4711-9f3a1c22.worker1

So a change and its owner are stored in one step, and need no permission of their own.
"""

import re
from collections.abc import Iterator
from enum import StrEnum
from typing import NamedTuple

from paceline.model.configuration import Configuration, LocationConstraint
from paceline.model.resource_tree import with_inner

PREFIX = "paceline-temporary-"
UNKNOWN_STAMP = "00000000"


class Purpose(StrEnum):
    """Why a command has made a temporary change."""

    RESTART = "restart"
    HOLD = "hold"
    MOVE = "move"
    DELETE = "delete"
    COLD = "cold"
    PERMIT = "permit"
    TEST = "test"
    RESUME = "resume"


_DOINGS = {
    Purpose.RESTART: "is being restarted",
    Purpose.HOLD: "is held on its node during a restart",
    Purpose.MOVE: "is being moved",
    Purpose.DELETE: "is being stopped before it is deleted",
    Purpose.COLD: "is being stopped on its standby nodes",
    Purpose.PERMIT: "has a permission for its agent",
    Purpose.TEST: "is in standby for a fencing test",
    Purpose.RESUME: "is being taken out of maintenance",
}
_ID = re.compile(rf"{PREFIX}({'|'.join(Purpose)})-(.+)\.pid(\d{{1,10}})-([0-9a-f]{{8}})\.(.+)")


class Owner(NamedTuple):
    """The process of a command. `stamp` differs for any other process that gets its pid."""

    node: str
    pid: int = 0
    stamp: str = UNKNOWN_STAMP

    def describe(self) -> str:
        """Return such as "a command on worker1 (process 4711)"."""
        if self == DRY_RUN:
            return "this command"
        return f"a command on {self.node}" + (f" (process {self.pid})" if self.pid else "")


DRY_RUN = Owner("dry-run")
"""The owner of a change that is only foreseen."""


class TemporaryChange(NamedTuple):
    """What the id of a temporary element says."""

    purpose: Purpose
    subject: str
    owner: Owner

    @property
    def id(self) -> str:
        """The id of the element."""
        node, pid, stamp = self.owner
        return f"{PREFIX}{self.purpose}-{spelled(self.subject)}.pid{pid}-{stamp}.{spelled(node)}"

    @property
    def is_stop(self) -> bool:
        """Whether it stops its subject."""
        return self.purpose in (Purpose.RESTART, Purpose.DELETE)

    def describe(self) -> str:
        """Return such as "web is being restarted by a command on worker1 (process 4711)"."""
        return f"{self.subject} {_DOINGS[self.purpose]} by {self.owner.describe()}"


def spelled(name: str) -> str:
    """Return a name as it is written in an id: a node's name may be an IPv6 address."""
    return re.sub(r"[^\w.\-]", "_", name)


def parse_temporary_id(element_id: str) -> TemporaryChange | None:
    """Return the change that an id stands for; None for an ordinary id."""
    if found := _ID.fullmatch(element_id):
        purpose, subject, pid, stamp, node = found.groups()
        return TemporaryChange(Purpose(purpose), subject, Owner(node, int(pid), stamp))
    return None


def temporary_changes(configuration: Configuration) -> Iterator[tuple[str, TemporaryChange]]:
    """Yield each resource that a temporary change stops or places, with that change."""
    for resource in with_inner(configuration.resources):
        for each in resource.meta:
            if change := parse_temporary_id(each.id):
                yield resource.id, change
    for one in configuration.constraints:
        if isinstance(one, LocationConstraint) and (change := parse_temporary_id(one.id)):
            yield from ((resource_id, change) for resource_id in one.resources)
