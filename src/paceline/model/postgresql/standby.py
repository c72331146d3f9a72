"""One check of a standby: what keeps it from following the primary, and its promotion score.

A score only says which node is tried first. The election decides whether it may be promoted.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from enum import Enum

from paceline.model.postgresql.report import STREAMING, Report
from paceline.model.postgresql.wal import Server, describe_surplus

PRIMARY_SCORE, STANDBY_SCORE, SLOW_SCORE, BEHIND_SCORE = 1001, 1000, 500, 10
NO_SCORE = -1_000_000
"""Pacemaker's -INFINITY."""
FORCED_SCORE = 1002
BEHIND_S = 15
"""After a failover every standby is without a primary for a few seconds."""
ARCHIVE_WAIT_S = 30
"""How long `restore_command` gets to bring WAL that the primary no longer has."""
REPLAY_WAIT_S = 60
"""Twice the default time for which a query on the standby may hold up replay."""
BACKLOG_BYTES_MIN, BACKLOG_BYTES_MAX = 1 << 20, 64 << 20
"""Unreplayed WAL below the first size delays no promotion, and above the second it always does."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Follower:
    """What was observed on a running standby.

    `has_low_limits`: a limit such as `max_connections` is below the primary's, which stops replay.
    `is_pinned`: it was started on its own timeline, and cannot follow a later one.
    `is_blocked`: its replay has not moved since the last check, and waits for queries.
    `seems_paused`: a lock keeps the agent out, replay stands still, and commits wait for it.
    """

    server: Server
    received_lsn: int = 0
    is_paused: bool = False
    is_blocked: bool = False
    seems_paused: bool = False
    has_low_limits: bool = False
    is_pinned: bool = False
    has_restore_command: bool = False


class Cure(Enum):
    """What a standby needs."""

    RESUME = "resume"
    END_QUERIES = "end-queries"
    RESTART = "restart"
    REWIND = "rewind"
    COPY = "copy"
    UNKNOWN = "unknown"


@dataclass(frozen=True, slots=True, kw_only=True)
class Obstacle:
    """Why a standby does not catch up by itself."""

    text: str
    cure: Cure

    @property
    def needs_rebuild(self) -> bool:
        """Whether the cure replaces data, which the user must have allowed."""
        return self.cure in (Cure.REWIND, Cure.COPY)


def find_stuck_since(seen: Follower, before: Report, now_s: int) -> int:
    """Return since when the standby has neither replayed anything nor been up to date, or 0."""
    own = seen.server
    if own.is_streaming and own.position.lsn >= seen.received_lsn:
        return 0
    has_moved = (before.timeline, before.lsn) != (own.position.timeline, own.position.lsn)
    return now_s if has_moved else before.stuck_since_s or now_s


def find_obstacle(seen: Follower, primary: Server | None, stuck_s: int) -> Obstacle | None:
    """Return what stops the standby, if anything. Ask the primary after the standby."""
    own = seen.server
    if primary is not None and (surplus := describe_surplus(own.position, primary)):
        text = f"it has diverged, and its data directory holds {surplus}"
        # After pg_rewind the standby needs all of the primary's WAL since the two parted.
        can_rewind = primary.position.find_fork(own.position) >= primary.oldest_lsn
        return Obstacle(text=text, cure=Cure.REWIND if can_rewind else Cure.COPY)
    if seen.is_paused and seen.has_low_limits:
        return Obstacle(text="the primary has raised a limit", cure=Cure.RESTART)
    if seen.is_paused:
        return Obstacle(text="its replay is paused", cure=Cure.RESUME)
    if primary is not None and seen.is_pinned:
        return Obstacle(text="it was started on its own timeline", cure=Cure.RESTART)
    if seen.is_blocked and (stuck_s >= REPLAY_WAIT_S or not own.is_streaming):
        return Obstacle(text="queries on it hold up its replay", cure=Cure.END_QUERIES)
    is_waiting = own.has_replayed_all and not own.is_streaming
    is_waiting &= not seen.has_restore_command or stuck_s >= ARCHIVE_WAIT_S
    if primary is not None and is_waiting and own.position.lsn < primary.oldest_lsn:
        return Obstacle(text=f"{primary.node} no longer has the WAL it needs", cure=Cure.COPY)
    if primary is not None and seen.seems_paused and stuck_s >= BEHIND_S:
        return Obstacle(text="it takes no logins, and its replay seems paused", cure=Cure.RESTART)
    if stuck_s >= REPLAY_WAIT_S and not own.has_replayed_all and own.is_streaming:
        return Obstacle(text="it receives WAL and does not replay it", cure=Cure.UNKNOWN)
    return None


def is_slow(seen: Follower, before: Report) -> bool:
    """Say whether it would take this standby seconds to replay what it has received."""
    replayed = seen.server.position.lsn
    is_old = replayed < before.received_lsn
    limit = BACKLOG_BYTES_MIN if is_old else BACKLOG_BYTES_MAX
    return seen.is_blocked or seen.received_lsn - replayed > limit


def is_awaited(
    own: Report, primary: Report, peers: Iterable[Report], *, is_streaming: bool, must_apply: bool
) -> bool:
    """Say whether commits wait for a standby whose replay stands still.

    It goes on confirming WAL over the connection that it has, which is enough unless it
    `must_apply` each commit. But it opens no new connection, and follows no new timeline.
    """
    streaming = {each.node for each in primary.standbys if each.state == STREAMING}
    is_connected = is_streaming and (own.node in streaming or own.timeline == primary.timeline)
    if is_connected and not must_apply:
        return False
    able = {x.node for x in peers if not (must_apply and x.stands_still)}
    return len(streaming & able) < primary.standbys_per_commit


def score_beside_primary(
    obstacle: Obstacle | None, stuck_s: int, *, needs_time: bool = False
) -> int:
    """Return a standby's promotion score while a primary runs."""
    if obstacle is not None and obstacle.cure is Cure.REWIND:
        return NO_SCORE
    if obstacle is not None or stuck_s >= BEHIND_S:
        return BEHIND_SCORE
    return SLOW_SCORE if needs_time else STANDBY_SCORE


def score_without_primary(score: int, *, was_primary: bool, could_win: bool) -> int:
    """Return a standby's score while no primary runs.

    Votes change from moment to moment during a failover, so a trial election only raises a score.
    """
    highest = PRIMARY_SCORE if was_primary else STANDBY_SCORE
    if score < 0:
        return highest if could_win else score
    return min(score, highest)
