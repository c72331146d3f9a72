"""What the agent has observed on one node. It is a private attribute, as JSON.

The commands show it. The agent reads the other nodes' reports, and its own as its memory, which
ends when the node leaves the cluster. Later releases may add fields; unknown ones are ignored.
"""

from dataclasses import dataclass
from enum import StrEnum

from paceline.model.postgresql.wal import Position

STREAMING, STALLED = "streaming", "stalled"
UNOBSERVED = "unobserved"
"""The code of the fault that the server could not be checked. The rest is then outdated."""
START_FAILED, NO_DATABASE = "start-failed", "no-database"
DISK_STALLED, CRASH_RECOVERY = "disk-stalled", "crash-recovery"
"""The codes of the faults with which a running primary completes no commit."""
DISK_UNWRITABLE = "disk-unwritable"
"""The code of the fault that a disk refuses writes: it is full, read-only or broken."""
DISK_FAULTS = (DISK_STALLED, DISK_UNWRITABLE)
NEEDS_REJOIN, NO_REPLAY = "needs-rejoin", "replay"
"""The codes of the faults with which a standby does not follow its primary."""
REPLAY_BLOCKED = "replay-blocked"
"""The code of the fault that queries hold up a standby's replay. Its promotion would end them."""
REFUSED_PROMOTION = "not promoted: "
"""The exit reason of a promotion that the agent refused begins so."""
HANGS = "PostgreSQL does not answer new connections"
"""The exit reason of a monitor that has found the server running, and of no use to new clients."""
DISK_STALLS = "PostgreSQL's disk completes no write"
CANNOT_WRITE = "PostgreSQL cannot write to its disk"
RECOVERS_TOO_LONG = "PostgreSQL's crash recovery takes too long"
FAILOVER_REASONS = (HANGS, DISK_STALLS, CANNOT_WRITE, RECOVERS_TOO_LONG)
"""After a monitor with such an exit reason, a restart in place would not help."""
DEPOSED = "PostgreSQL still runs as a primary, and another node has been elected since"


class Phase(StrEnum):
    """What a node's server does."""

    PRIMARY = "primary"
    STANDBY = "standby"
    RECOVERING = "recovering"
    REWINDING = "rewinding"
    COPYING = "copying"
    WAITING = "waiting"
    """It needs the database and cannot get it now, or its disk refuses writes."""
    STOPPED = "stopped"


AT_WORK = (Phase.RECOVERING, Phase.REWINDING, Phase.COPYING, Phase.WAITING)


@dataclass(frozen=True, slots=True, kw_only=True)
class Standby:
    """A standby as its primary sees it.

    `state` is that of `pg_stat_replication`, or `STALLED`, or "" if it is not connected or not
    verified. The lag is that of replay. `flushed_lsn` is the last known, or 0. `since_s` is since
    when it has been disconnected, or behind without progress.
    """

    node: str
    state: str = ""
    lag_bytes: int = 0
    lag_ms: int = 0
    flushed_lsn: int = 0
    since_s: int = 0


@dataclass(frozen=True, slots=True, kw_only=True)
class Slot:
    """A row of `pg_replication_slots`. `restart_lsn` is 0 if it reserves no WAL."""

    name: str
    restart_lsn: int = 0
    is_logical: bool = False
    is_active: bool = False
    is_lost: bool = False
    holds_rows: bool = False
    """It keeps VACUUM from removing old rows."""
    fails_over: bool = False
    is_synced: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class Fault:
    """Something wrong on a node: a clause that names the node, and the cure."""

    code: str
    text: str
    advice: str = ""
    command: str = ""
    is_error: bool = True


@dataclass(frozen=True, slots=True, kw_only=True)
class Report:
    """One node of one database. The node has at least the WAL up to `lsn` on `timeline`."""

    resource: str
    node: str
    phase: Phase = Phase.STOPPED
    since_s: int = 0
    progress: str = ""
    timeline: int = 0
    lsn: int = 0
    is_final: bool = False
    """It was the primary and shut down cleanly, so that position is the end of all WAL."""
    is_informed: bool = False
    """It has been with a majority of the nodes since it joined, so its configuration is current."""
    has_database: bool = False
    """When it was last found stopped, its data was from a primary that a cluster had elected."""
    faults: tuple[Fault, ...] = ()
    reports_full_disk: bool = False
    """Only the agent of 0.7.0 reads this. With a full disk, it hands over only to such a node."""
    has_tls: bool | None = None
    """Its server requires TLS for replication, or will when it starts. 0.7.0 does not say."""
    pending_restart: tuple[str, ...] = ()
    slots: tuple[Slot, ...] = ()
    wal_folder: str = ""
    """Where `pg_wal` leads, if it is a link."""

    standbys: tuple[Standby, ...] = ()
    standbys_per_commit: int = 0
    """How many standbys the primary's commits wait for now."""
    needs_apply: bool = False
    """Some of the primary's commits also wait until those standbys have replayed them."""
    waiting_from_lsn: int = 0
    """Since this position, the primary has been seen to make its commits wait."""

    stuck_since_s: int = 0
    """Since when a standby has neither replayed anything nor been up to date."""
    received_lsn: int = 0
    """What a standby had received, if it had not replayed all of that."""
    is_paused: bool = False
    """A standby's replay is paused. An election resumes it."""
    is_blocked: bool = False
    """Queries have held up a standby's replay since its check before this one."""
    may_confirm: bool = False
    """A standby among three or more nodes has not let go of the last primary."""

    @property
    def stands_still(self) -> bool:
        """Whether a standby replays nothing until a user or its agent steps in."""
        return self.is_paused or self.is_blocked

    @property
    def position(self) -> Position:
        """How far the node's WAL goes at least."""
        return Position(timeline=self.timeline, lsn=self.lsn)

    def has_fault(self, *codes: str) -> bool:
        """Say whether it has a fault with one of these codes."""
        return any(each.code in codes for each in self.faults)

    def find_fault(self, *codes: str) -> Fault | None:
        """Return its first fault with one of these codes."""
        return next((each for each in self.faults if each.code in codes), None)

    @property
    def disk_fault(self) -> Fault | None:
        """Its disk stalls or refuses writes. A standby's full tablespace is only a warning."""
        return next((x for x in self.faults if x.code in DISK_FAULTS and x.is_error), None)

    @property
    def could_take_over(self) -> bool:
        """Whether it is a standby of which nothing is known that would prevent its promotion."""
        is_unfit = self.has_fault(NEEDS_REJOIN) or self.disk_fault is not None
        is_unfit |= self.has_fault(NO_REPLAY) and not self.is_paused
        return self.phase is Phase.STANDBY and not is_unfit
