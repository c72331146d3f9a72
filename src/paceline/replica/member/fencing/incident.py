"""What a member remembers from one attempt to fence a node to the next.

An incident is about one life of the target. It lasts while that is lost, or while one plan after
the other wants it fenced. Nothing here is replicated or stored, so it cannot delay a later one.
"""

from dataclasses import dataclass, field

from paceline.cib.fencing.devices import FenceDevice
from paceline.replica.member.fencing.steps import Life

PROBATION_MS = 600_000
"""After a node's return has cancelled its fencing, another return does not for so long."""


@dataclass(slots=True, kw_only=True)
class Silence:
    """The devices of a level have not answered. Times count from the start of the incident."""

    began_ms: int
    """When they were first tried in vain."""
    failed_ms: int
    """When that last happened."""
    was_unreachable: bool = False
    """One of them has not even answered the test of the network."""
    commanded_ms: int | None = None
    """When they last got the command anyway."""


@dataclass(slots=True, kw_only=True)
class Incident:
    """The attempts of this member to fence one life of a node."""

    life: Life
    began_ms: int
    is_repeat: bool = False
    """The target was forgiven a loss minutes ago, so its return does not end the fencing."""
    is_half_done: bool = False
    """A device has switched the target or cut it off, so its return does not end the fencing."""
    failures: int = 0
    was_cut_off: bool = False
    """This member has failed a test of the clients' network."""
    silences: dict[tuple[FenceDevice, ...], Silence] = field(default_factory=dict)
    """By level. One ends when the level has answered and got its command."""

    def remarks(self, target: str) -> str:
        """Return what has made this fencing differ from the usual one, as text for the record."""
        remarks = []
        if self.was_cut_off:
            remarks.append("the fencing node waited longer, because it lost the clients' network")
        if self.is_repeat:
            remarks.append(f"{target} was lost twice within {PROBATION_MS // 60_000} minutes")
        return "; ".join(remarks)
