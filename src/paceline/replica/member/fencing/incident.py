"""State that a member keeps from one attempt to fence a node to the next.

An incident concerns one incarnation of the target. It lasts until an attempt succeeds or is
cancelled, as long as the target is lost or every new plan wants it fenced. It is neither replicated
nor stored, so the backoff of an old incident cannot delay a later fencing.
"""

from dataclasses import dataclass, field

from paceline.cib.fencing.devices import FenceDevice
from paceline.replica.member.fencing.steps import Life

STALLS_TO_FENCE, STALL_WINDOW_MS = 3, 600_000
"""A node that is lost by this many stalls within the window is fenced even if it has returned.

Two must be tolerated, because taking a snapshot of a virtual machine pauses it twice.
"""

Level = tuple[FenceDevice, ...]


@dataclass(slots=True, kw_only=True)
class Silence:
    """A period in which a level's devices have not answered. Times are since the incident began."""

    began_ms: int
    """When the first failed query began."""
    failed_ms: int
    """When the latest failure was recorded."""
    was_unreachable: bool = False
    """A device's address has failed the network test."""
    commanded_ms: int | None = None
    """When the devices last got the command without having answered; None if they never have."""


@dataclass(slots=True, kw_only=True)
class Incident:
    """This member's attempts to fence one incarnation of a node. No flag is ever cleared."""

    life: Life
    began_ms: int
    is_repeat: bool = False
    """Set by `stalls` if the target keeps stalling. Its return then does not cancel the fencing."""
    has_device_acted: bool = False
    """Set by `run` when a device has switched the target or cut it off. Its return then does not
    cancel the fencing.
    """
    failures: int = 0
    """The failed attempts, for the backoff. `orders` counts them, and resets the count when the
    devices are reconfigured.
    """
    was_cut_off: bool = False
    """Set by `gate` when this member fails a test of the clients' network."""
    has_stalled: bool = False
    """Set at the start if this member has just stalled for long enough to have caused the loss."""
    silences: dict[Level, Silence] = field(default_factory=dict)
    """The levels that do not answer. `gate` removes one when it has answered and gets its command.
    """
    repaired_ms: dict[Level, int | None] = field(default_factory=dict)
    """The levels that have ever failed the network test. The value is the age since which the test
    has been passing again, or None while it still fails.
    """

    @property
    def may_be_own_fault(self) -> bool:
        """Whether this member may have caused the loss itself."""
        return self.was_cut_off or self.has_stalled

    def note_test(self, level: Level, age_ms: int, *, has_passed: bool) -> None:
        """Record the result of a level's network test."""
        if not has_passed:
            self.repaired_ms[level] = None
        elif self.repaired_ms.get(level, 0) is None:
            self.repaired_ms[level] = age_ms

    def find_failed_test_ms(self, level: Level, age_ms: int) -> int | None:
        """Return the age until which a level's test failed: `age_ms` if it still does.

        Returns None if it has never failed.
        """
        if level not in self.repaired_ms:
            return None
        repaired_ms = self.repaired_ms[level]
        return age_ms if repaired_ms is None else repaired_ms

    def remarks(self, target: str) -> str:
        """Return what made this fencing unusual, as text for the fencing history."""
        remarks = []
        if self.was_cut_off:
            remarks.append("the fencing node waited longer, because it lost the clients' network")
        elif self.has_stalled:
            remarks.append("the fencing node waited longer, because it had stalled itself")
        if self.is_repeat:
            minutes = STALL_WINDOW_MS // 60_000
            remarks.append(f"{target} stalled {STALLS_TO_FENCE} times within {minutes} minutes")
        return "; ".join(remarks)
