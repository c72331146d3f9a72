"""Track each member's last heartbeat, and detect a state digest that differs (DESIGN 2, 3).

Corosync notices when a daemon exits, but not when it hangs. So every delivered entry counts as a
heartbeat of its sender, and an idle member sends a `Ping`. A hung daemon is normally restarted by
systemd. If it is not, the other members send `Suspect`, and exclude it from the view until it sends
a new `Hello` (`log.views`).

The members also exchange digests of their state at regular positions. A member whose digest differs
from the most common one has diverged, and restarts.

This module only keeps the books. `membership` sets the timers and sends the entries.
"""

from collections import Counter

from paceline.replica.events import MemberAddress

HEARTBEAT_MS = 5000
"""A member that has sent no entry for this long sends a heartbeat."""
SILENT_MS = 20_000
"""A member is suspected after this long without an entry. That leaves systemd the time to restart a
hung daemon first."""
DIGESTS_MAX = 8
"""The number of positions whose digests are kept. Nothing else removes one within a view, and only
the newest are still being compared.
"""


class Liveness:
    """The heartbeats and digests that this member has received in the current view."""

    def __init__(self) -> None:
        """Begin without a view."""
        self._heard_ms: dict[MemberAddress, int] = {}
        """When the last entry of each member of the view, including this one, was delivered.
        Updated by `heard`, and reset by `begin_view` and `reset_after_stall`."""
        self._sent_ms = 0
        """When this member last sent an entry. Set by `sent`."""
        self._digests: dict[int, dict[MemberAddress, str]] = {}
        """By position and sender. Added by `note_digest`, and cleared by `begin_view`."""

    def begin_view(self, members: tuple[MemberAddress, ...], now_ms: int) -> None:
        """Start a new view, in which every member counts as just heard."""
        self._heard_ms = dict.fromkeys(members, now_ms)
        self._digests.clear()

    def heard(self, member: MemberAddress, now_ms: int) -> None:
        """Record that an entry of a member was delivered."""
        if member in self._heard_ms:
            self._heard_ms[member] = now_ms

    def sent(self, now_ms: int) -> None:
        """Record that this member sent an entry."""
        self._sent_ms = now_ms

    def reset_after_stall(self, now_ms: int) -> None:
        """Count all members as just heard, since this daemon could not receive while it stalled."""
        self._heard_ms = dict.fromkeys(self._heard_ms, now_ms)

    def is_heartbeat_due(self, now_ms: int) -> bool:
        """Return whether this member has sent nothing for `HEARTBEAT_MS`."""
        return now_ms - self._sent_ms >= HEARTBEAT_MS

    def silent(self, me: MemberAddress | None, now_ms: int) -> tuple[MemberAddress, ...]:
        """Return the other members from which nothing was delivered for `SILENT_MS`.

        Return none if this member's own heartbeats are not delivered either. Then Corosync is
        delivering nothing, and the silence is no evidence against the others.
        """
        if me is not None and now_ms - self._heard_ms.get(me, now_ms) > 2 * HEARTBEAT_MS:
            return ()
        return tuple(
            member
            for member, heard_ms in sorted(self._heard_ms.items())
            if member != me and now_ms - heard_ms >= SILENT_MS
        )

    def note_digest(self, member: MemberAddress, position: int, digest: str) -> None:
        """Store a member's state digest at a position."""
        self._digests.setdefault(position, {})[member] = digest
        for old in sorted(self._digests)[:-DIGESTS_MAX]:
            del self._digests[old]

    def has_diverged(
        self, me: MemberAddress | None, position: int, coordinator: MemberAddress
    ) -> bool:
        """Return whether this member's digest at a position differs from the most common one.

        The answer is False until all members have sent theirs. The coordinator's digest wins a tie.
        """
        digests = self._digests.get(position, {})
        if (
            me is None
            or me not in digests
            or len(digests) < len(self._heard_ms)
            or coordinator not in digests
        ):
            return False
        counts = Counter(digests.values())
        accepted = max(
            sorted(counts), key=lambda digest: (counts[digest], digest == digests[coordinator])
        )
        return digests[me] != accepted
