"""What a member remembers from one attempt to fence a node to the next.

An incident is about one life of the target. It lasts while that is lost, or while one plan after
the other wants it fenced. Nothing here is replicated or stored, so it cannot delay a later one.
"""

from dataclasses import dataclass, field

from paceline.cib.fencing.devices import FenceDevice
from paceline.replica.member.fencing.steps import Life

STALLS_TO_FENCE, STALL_WINDOW_MS = 3, 600_000
"""A node that is lost by so many stalls within this time is fenced, although it has returned.
A snapshot of a virtual machine pauses it twice."""

Level = tuple[FenceDevice, ...]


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
    """The target keeps stalling (`stalls`), so its return does not end the fencing."""
    has_device_acted: bool = False
    """A device has switched the target or cut it off, so its return does not end the fencing."""
    failures: int = 0
    was_cut_off: bool = False
    """This member has failed a test of the clients' network."""
    has_stalled: bool = False
    """This member was stalled just before the loss, and for long enough to cause it."""
    silences: dict[Level, Silence] = field(default_factory=dict)
    """By level. One ends when the level has answered and got its command."""
    repaired_ms: dict[Level, int | None] = field(default_factory=dict)
    """The levels whose test of the network has failed, and since when it passes again, if so."""

    @property
    def may_be_own_fault(self) -> bool:
        """Whether this member may have caused the loss itself."""
        return self.was_cut_off or self.has_stalled

    def note_test(self, level: Level, age_ms: int, *, has_passed: bool) -> None:
        """Note the result of a level's test of the network."""
        if not has_passed:
            self.repaired_ms[level] = None
        elif self.repaired_ms.get(level, 0) is None:
            self.repaired_ms[level] = age_ms

    def find_failed_test_ms(self, level: Level, age_ms: int) -> int | None:
        """Return until when a level's test has failed: `age_ms` if it still does."""
        if level not in self.repaired_ms:
            return None
        repaired_ms = self.repaired_ms[level]
        return age_ms if repaired_ms is None else repaired_ms

    def remarks(self, target: str) -> str:
        """Return what has made this fencing differ from the usual one, as text for the record."""
        remarks = []
        if self.was_cut_off:
            remarks.append("the fencing node waited longer, because it lost the clients' network")
        elif self.has_stalled:
            remarks.append("the fencing node waited longer, because it had stalled itself")
        if self.is_repeat:
            minutes = STALL_WINDOW_MS // 60_000
            remarks.append(f"{target} stalled {STALLS_TO_FENCE} times within {minutes} minutes")
        return "; ".join(remarks)
