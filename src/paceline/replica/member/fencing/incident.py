"""What a member remembers from one attempt to fence a node to the next.

An incident is about one life of the target. It lasts while that is lost, or while one plan after
the other wants it fenced. Nothing here is replicated or stored, so it cannot delay a later one.
"""

from dataclasses import dataclass, field

from paceline.replica.member.fencing.steps import Life


@dataclass(slots=True, kw_only=True)
class Incident:
    """The attempts of this member to fence one life of a node."""

    life: Life
    began_ms: int
    failures: int = 0
    is_half_done: bool = False
    """A device has switched the target or cut it off, so its return does not end the fencing."""
    troubled: set[str] = field(default_factory=set)
    """The devices that were unreachable, and have not got a command since."""
    answered_before: set[str] = field(default_factory=set)
    """The devices that had passed their start or monitor when they were first asked."""
    without_status: set[str] = field(default_factory=set)
    """The devices that answer `monitor`, but not `status`."""
    rest_ms: int | None = None
    """What is left of the wait before the command; None if that has not begun."""
    restarts: int = 0
    """How often that wait began again."""

    def forget_devices(self) -> None:
        """The devices were reconfigured, so their failures say nothing about the next attempt."""
        self.failures, self.rest_ms, self.restarts = 0, None, 0
        self.troubled.clear()
        self.answered_before.clear()
        self.without_status.clear()
