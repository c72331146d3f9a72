"""A service's preferred node, and what that node says about taking the service back."""

from enum import StrEnum
from typing import NamedTuple

PREFER, PREFER_AFTER = "prefer", "prefer-after"
"""The options of a service."""
FAILBACK_PREFIX = "paceline-failback-"
"""Followed by the resource's id, this names the attribute that has a `FailbackState`."""
AFTER_MS = 30_000
"""The default wait. A node that keeps crashing soon after its boot never gets the service."""


class Preference(NamedTuple):
    """The node, and for how long it must have been healthy."""

    node: str
    after_ms: int


class FailbackState(StrEnum):
    """Published by the preferred node while it does not run the service."""

    DUE = "due"
    WAITING = "waiting"
    BACKING_OFF = "backing-off"
    UNEXAMINED = "unexamined"
    AVOIDED = "avoided"
    FAILED = "failed"
    NEEDS_DOWN = "needs-down"
    NO_SERVER = "no-server"
    CHECK_FAILS = "check-fails"


def preference_ids(resource: str) -> tuple[str, str]:
    """Return the ids of the constraints that choose the node for a start, and for a failback."""
    return f"location-{resource}-preferred", f"location-{resource}-failback"
