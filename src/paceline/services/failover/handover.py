"""Whether a primary that its clients cannot reach may give up its role.

The election keeps the commits safe. But it runs after the demotion, and one that is refused leaves
the database without a primary for a while. So the primary stays unless a standby has all commits,
or can get them.
"""

from dataclasses import dataclass

from paceline.model.service.decision import Condition

MONITOR_MS = 10_000
"""By then the monitor has found a server that has crashed, which is restarted in place."""
STREAM_MS_MIN, STREAM_MS_MAX = 30_000, 40_000
"""By then the primary has reported a stream that broke: `wal_sender_timeout`, and two monitors.
One that appears later comes from a repair."""
LAST_WAL_MS = 2_000
"""Time for a stream that still works to carry the last WAL, which saves the primary a rebuild."""
CRASHES_MAX = 1
"""How often a primary is restarted in place, until its fail count expires."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Failures:
    """The failed monitors of a database on one node."""

    count: int = 0
    is_hang: bool = False
    """The last one found a hang. Its cause, such as a slow disk, usually outlasts a restart."""
    is_last_primary: bool = False

    def need_failover(self, count_before: int) -> bool:
        """Say whether a new failure should move the role, instead of restarting it in place."""
        is_new = self.is_last_primary and self.count > count_before
        return is_new and (self.is_hang or self.count > CRASHES_MAX)


@dataclass(frozen=True, slots=True, kw_only=True)
class Handover:
    """What is known about the standbys that could serve the clients. The default is for none."""

    can_fetch: bool = False
    """One of them reaches the server at its node's address, and can fetch the last WAL."""
    is_streaming: bool = False
    has_all_commits: bool = False
    """Commits wait for standbys, and enough of them are left to go on without the primary."""

    def needs_stream(self, lasts_ms: int) -> bool:
        """Say whether a demotion that has lasted so long should still wait for the standbys."""
        return not self.can_fetch and (not self.has_all_commits or lasts_ms < LAST_WAL_MS)

    def is_possible_after(self, trouble: Condition, lasts_ms: int) -> bool:
        """Say whether the role may move when a trouble has lasted so long."""
        if trouble is Condition.NO_ROUTE:
            return self.is_streaming
        may_have_crashed = trouble is Condition.REFUSING and lasts_ms < MONITOR_MS
        return (
            self.can_fetch
            or (self.has_all_commits and not may_have_crashed)
            or (self.is_streaming and STREAM_MS_MIN <= lasts_ms < STREAM_MS_MAX)
        )
