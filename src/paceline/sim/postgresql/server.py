"""A machine and its PostgreSQL server.

start --standby.signal--> standby --promote, and all WAL replayed--> primary
start --after a crash--> crash recovery --all WAL replayed--> primary --a backend dies--> (again)
start --after a clean shutdown--> primary
"""

import errno
import math
import re
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from enum import Enum, auto

from paceline.model.postgresql.sessions import Session
from paceline.ports.postgresql.settings import AgentError
from paceline.ports.postgresql.storage import BACKUP_LABEL, STANDBY_SIGNAL
from paceline.sim.postgresql.directory import (
    RECORD_BYTES,
    SEGMENT_BYTES,
    Directory,
    Kind,
    Record,
    State,
)
from paceline.sim.postgresql.processes import Kernel

REPLAY_BYTES_PER_S, FLUSH_S = 100e6, 0.005
CHECKPOINT_S = 300
"""PostgreSQL's `checkpoint_timeout`."""
FIRST_CHECKPOINT_S = 10
"""The checkpoint that a promotion requests is spread over some time."""
APP_ROLE, APP_DATABASE = 16384, 5
"""The OIDs with which the application logs in."""
_CHUNK_BYTES = 256 << 10
"""A large transaction is cut into records of this size, so that a standby can have a part of it."""


class Role(Enum):
    """What a running server does."""

    STANDBY = auto()
    CRASH_RECOVERY = auto()
    PRIMARY = auto()


class Full(Enum):
    """Which disk of a machine is full."""

    DATA = auto()
    """No file can be written, so no server starts, and a primary's checkpoint crashes it."""
    WAL = auto()
    """A primary crashes when it needs the next WAL segment. A standby still starts."""
    TABLESPACE = auto()


@dataclass(slots=True, eq=False)
class Commit:
    """A client's transaction. Its last record is `wal[index]` on `server`."""

    server: "Postmaster"
    record: Record
    index: int
    is_lowered: bool = False
    """Its session does not wait for standbys."""
    is_acknowledged: bool = False

    def is_in(self, directory: Directory | None) -> bool:
        """Say whether a copy of the database has it in its WAL."""
        return directory is not None and self.record in directory.wal[self.index : self.index + 1]


@dataclass(slots=True, kw_only=True, eq=False)
class Stream:
    """A WAL sender and its receiver. Either end may outlive the other.

    The positions are those that the standby last reported. `is_stopped` is SIGSTOP to the sender.
    """

    upstream: "Postmaster"
    standby: "Postmaster"
    slot: str
    uses_address: bool
    heard_s: float
    flushed_lsn: int = 0
    replayed_lsn: int = 0
    has_caught_up: bool = False
    is_stopped: bool = False


@dataclass(slots=True, kw_only=True, eq=False)
class Host:
    """A machine. Tests and faults set its conditions directly."""

    name: str
    kernel: Kernel
    directory: Directory | None = None
    server: "Postmaster | None" = None
    is_on: bool = True
    is_suspended: bool = False
    """The virtual machine is paused, together with its watchdog."""
    has_address: bool = False
    is_copy_unfinished: bool = False
    losses: dict[str, str] = field(default_factory=dict)
    """The records in its old data, by path."""
    is_isolated: bool = False
    """It reaches no other machine. Clients still reach it."""
    is_frozen: bool = False
    """Writes to the database's disk block, and the processes that wait for them cannot die."""
    has_stuck_processes: bool = False
    full: Full | None = None
    is_receiver_stalled: bool = False
    refuses_logins: bool = False
    """SQL from other nodes is refused. Physical replication logs in to no database, and works."""
    cannot_fork: bool = False
    """Its server drops new connections, and serves those that it has."""
    lacks_client_network: bool = False
    """It reaches the other machines only at their own addresses."""
    runs_reports: bool = False
    """A client keeps a query open on its standby, and comes back at once if that is ended."""
    ended_queries: int = 0
    flush_s: float = FLUSH_S
    replay_bytes_per_s: float = REPLAY_BYTES_PER_S
    on_writable: list[Callable[["Postmaster"], None]] = field(default_factory=list)
    on_acknowledged: list[Callable[[Commit], None]] = field(default_factory=list)

    def get_directory(self) -> Directory:
        """Return the data directory. Raises AgentError if there is none."""
        if self.directory is None:
            raise AgentError("the data directory does not exist")
        return self.directory

    def flush(self) -> None:
        """Wait for one write to the database's disk."""
        self.kernel.sleep(self.flush_s)
        self.kernel.wait_for(lambda: not self.is_frozen)

    def write_file(self) -> None:
        """Wait for the write of a file in the data directory. Raises OSError."""
        self.flush()
        if self.full is Full.DATA:
            raise OSError(errno.ENOSPC, "No space left on device")

    def has_room_for(self, start: int, end: int) -> bool:
        """Say whether the WAL can grow from one position to another."""
        is_full = self.full in (Full.DATA, Full.WAL)
        return not is_full or start // SEGMENT_BYTES == end // SEGMENT_BYTES

    def thaw(self) -> None:
        """Let the disk complete its writes again."""
        self.is_frozen = self.has_stuck_processes = False

    def kill_server(self) -> None:
        """Send SIGKILL to all processes of the server."""
        if self.server is not None:
            self.has_stuck_processes = self.is_frozen
            self.server.disconnect()
            self.server = None

    def power_off(self) -> None:
        """Cut the power. That also ends a freeze."""
        self.is_on = self.has_address = self.is_suspended = False
        self.kill_server()
        self.thaw()
        self.kernel.kill_all(self.name)
        self.kernel.resume_all(self.name)


class Postmaster:
    """A running server: all that is lost when its processes end."""

    def __init__(self, host: Host, *, is_pinned: bool = False) -> None:
        """Start it. Raises AgentError if PostgreSQL would exit at once."""
        self.host, self.directory, self.is_pinned = host, host.get_directory(), is_pinned
        self.wiring = self.directory.wiring
        self.senders: list[Stream] = []
        self.receiver: Stream | None = None
        self.is_hung = self.is_paused = self.is_promoting = self.is_stopping = False
        self.was_stopped_by_agent = self.has_query = self.has_run_out_of_room = False
        self.received_lsn, self.retry_s, self.observed_s = 0, 0.0, -math.inf
        self._checkpoint_s = host.kernel.now_s + CHECKPOINT_S
        self._waiting: list[Commit] = []
        self.sessions: dict[Session, bool] = {}
        """The application's sessions, and whether each has a lower `synchronous_commit`."""
        self.timeline = self.directory.wal[-1].timeline
        """The timeline that it writes, or the target of its recovery."""
        is_standby = STANDBY_SIGNAL in self.directory.files
        if is_standby:
            self._choose_timeline()
        self._begin_recovery(Role.STANDBY if is_standby else Role.CRASH_RECOVERY)

    # ---- recovery ----

    def _choose_timeline(self) -> None:
        directory = self.directory
        needed = directory.wal[: max(directory.consistent_count, directory.checkpoint + 1)][-1]
        latest = directory.latest_timeline(needed.timeline)
        self.timeline = needed.timeline if self.is_pinned else latest
        if not directory.leads_to(needed, self.timeline):
            reason = f"requested timeline {self.timeline} is not a child of this server's history"
            raise AgentError(f"PostgreSQL did not start: {reason}")
        while not directory.leads_to(directory.wal[-1], self.timeline):
            directory.wal.pop()

    def _begin_recovery(self, role: Role) -> None:
        directory = self.directory
        self.role, self.replayed_count = role, directory.checkpoint + 1
        self._has_snapshot = not directory.wal[directory.checkpoint].is_overflowed
        self._is_overflowed = self._holds_lock = False
        self._confirmed_lsn, self._replay_bytes = 0, 0.0
        directory.files.pop(BACKUP_LABEL, None)
        if directory.state is State.IN_PRODUCTION:
            directory.consistent_count = len(directory.wal)
        if role is Role.STANDBY:
            directory.state = State.IN_ARCHIVE_RECOVERY
        elif directory.state is State.SHUT_DOWN:
            self._become_primary()

    @property
    def is_consistent(self) -> bool:
        """Whether recovery could end here."""
        return self.replayed_count >= self.directory.consistent_count

    @property
    def has_replayed_all(self) -> bool:
        """Whether its own WAL has no further record."""
        return self.replayed_count == len(self.directory.wal)

    @property
    def replayed(self) -> Record:
        """The last record that it has replayed or written."""
        return self.directory.wal[self.replayed_count - 1]

    @property
    def is_open(self) -> bool:
        """Whether it accepts connections. A standby first needs a snapshot that is complete."""
        if self.role is Role.STANDBY:
            return self._has_snapshot and self.is_consistent and not self.is_stopping
        return self.role is Role.PRIMARY and not self.is_stopping

    @property
    def is_locked(self) -> bool:
        """Whether logins to a database wait for a lock on a catalog."""
        return self.is_open and self.replayed.is_locked

    @property
    def is_replay_blocked(self) -> bool:
        """Whether replay waits for a query, as with `max_standby_streaming_delay = -1`."""
        is_paused = self.is_paused and not self.is_promoting
        if not self.has_query or self.has_replayed_all or is_paused:
            return False
        return self.directory.wal[self.replayed_count].is_conflicting

    def advance(self, passed_s: float, now_s: float) -> None:
        """Do the work of the startup process and the checkpointer."""
        if self.is_hung or self.host.is_frozen or self.is_stopping:
            return
        if now_s >= self._checkpoint_s and self.role is not Role.CRASH_RECOVERY:
            self.has_run_out_of_room |= self.host.full is Full.DATA
            self.checkpoint()
        if self.role is Role.PRIMARY or (self.is_paused and not self.is_promoting):
            return
        if not self.has_replayed_all:
            self._replay(passed_s)
        self.has_query = self.host.runs_reports and self.is_open
        if self.directory.is_in_backup and self.is_consistent:
            self.directory.is_in_backup = False
        if (self.is_promoting or self.role is Role.CRASH_RECOVERY) and self.has_replayed_all:
            self._end_recovery()

    def _replay(self, passed_s: float) -> None:
        self._replay_bytes += passed_s * self.host.replay_bytes_per_s
        while not (self.has_replayed_all or self.is_replay_blocked):
            record = self.directory.wal[self.replayed_count]
            cost = min(record.end - record.start, _CHUNK_BYTES)
            if cost > self._replay_bytes:
                return
            self._replay_bytes -= cost
            self.replayed_count += 1
            self._has_snapshot |= record.kind is not Kind.CHANGE and not record.is_overflowed
        self._replay_bytes = 0

    def _end_recovery(self) -> None:
        directory, last = self.directory, self.replayed
        # "WAL ends before consistent recovery point", or "No space left on device"
        if not self.is_consistent or self.host.full in (Full.DATA, Full.WAL):
            self.host.kill_server()
        elif self.role is Role.CRASH_RECOVERY:
            self._become_primary()
            self.checkpoint()
        else:
            self.timeline = directory.latest_timeline(self.timeline) + 1
            before = directory.histories.get(last.timeline, ())
            directory.histories[self.timeline] = (*before, (last.timeline, last.end))
            directory.files.pop(STANDBY_SIGNAL, None)
            self.write(Kind.CHANGE)
            directory.consistent_count = len(directory.wal)
            self._checkpoint_s = self.host.kernel.now_s + FIRST_CHECKPOINT_S
            self._become_primary()

    def _become_primary(self) -> None:
        self.role, self.directory.state = Role.PRIMARY, State.IN_PRODUCTION
        self.receiver, self.is_promoting, self.is_paused = None, False, False
        for observer in self.host.on_writable:
            observer(self)

    def crash_backend(self) -> None:
        """Kill one backend. The postmaster ends the others, and recovers in place."""
        self.disconnect()
        self.received_lsn, self.is_paused = 0, False
        if self.is_stopping or not self.is_open:
            self.host.kill_server()
        else:
            self._begin_recovery(Role.STANDBY if self.role is Role.STANDBY else Role.CRASH_RECOVERY)

    # ---- writing ----

    @property
    def can_write(self) -> bool:
        """Whether a client's statement would reach the WAL now."""
        is_stuck = self.is_hung or self.is_stopping or self.host.is_frozen or self.host.is_suspended
        return self.role is Role.PRIMARY and not is_stuck and self.host.server is self

    def write(self, kind: Kind, size: int = RECORD_BYTES) -> None:
        """Append and flush a record."""
        wal = self.directory.wal
        record = Record(
            timeline=self.timeline, start=wal[-1].end, end=wal[-1].end + size, kind=kind,
            is_overflowed=self._is_overflowed, is_locked=self._holds_lock,
            is_lowered=wal[-1].is_lowered,
        )  # fmt: skip
        wal.append(record)
        self.replayed_count = len(wal)

    def commit(self, size: int = 200, session: Session | None = None) -> Commit | None:
        """Write a transaction of so many bytes, if it can. It may be acknowledged only later."""
        if not self.can_write:
            return None
        for offset in range(0, size, _CHUNK_BYTES):
            end = self.replayed.end
            if not self.host.has_room_for(end, end + min(_CHUNK_BYTES, size - offset)):
                self.has_run_out_of_room = True
                self.crash_backend()
                return None
            self.write(Kind.CHANGE, min(_CHUNK_BYTES, size - offset))
        is_lowered = session is not None and self.sessions[session]
        commit = Commit(self, self.replayed, self.replayed_count - 1, is_lowered)
        self._waiting.insert(0 if is_lowered else len(self._waiting), commit)
        self._acknowledge()
        return commit

    @property
    def waiting_lsns(self) -> frozenset[int]:
        """The ends of the commits that wait for standbys."""
        return frozenset(each.record.end for each in self._waiting)

    def alter_table(self) -> None:
        """Change the table that queries on the standbys read."""
        if self.can_write:
            self.write(Kind.CHANGE)
            self.directory.wal[-1] = replace(self.replayed, is_conflicting=True)

    def alter_role(self, *, is_lowered: bool) -> None:
        """Lower or reset `synchronous_commit` for the application's later logins."""
        if self.can_write:
            self.write(Kind.CHANGE)
            self.directory.wal[-1] = replace(self.replayed, is_lowered=is_lowered)

    def open_session(self) -> Session:
        """Log in as the application, and stay connected."""
        began_us = int(self.host.kernel.now_s * 1e6)
        session = Session(len(self.sessions), began_us, APP_ROLE, APP_DATABASE, "app")
        self.sessions[session] = self.replayed.is_lowered
        return session

    def begin_transaction(self, *, overflows: bool = False, locks: bool = False) -> None:
        """Leave a transaction open: with over 64 subtransactions, or with a lock on a catalog."""
        if self.can_write:
            self._is_overflowed |= overflows
            self._holds_lock |= locks
            self.write(Kind.CHANGE)

    def end_transactions(self) -> None:
        """Roll back the open transactions."""
        if self.can_write and (self._is_overflowed or self._holds_lock):
            self._is_overflowed = self._holds_lock = False
            self.write(Kind.SNAPSHOT)

    def checkpoint(self) -> None:
        """Write a checkpoint, or on a standby a restartpoint."""
        directory = self.directory
        if self.host.full is Full.DATA:
            self.crash_backend()
            return
        if self.role is Role.PRIMARY:
            self.write(Kind.CHECKPOINT)
        directory.checkpoint = directory.last_checkpoint(self.replayed_count)
        directory.consistent_count = max(directory.consistent_count, self.replayed_count)
        self._checkpoint_s = self.host.kernel.now_s + CHECKPOINT_S

    def count_confirmations(self) -> None:
        """Handle a standby's reply. The highest position is kept, without its timeline."""
        names = self.wiring.standby_names
        if self.role is not Role.PRIMARY or not (found := re.match(r"ANY (\d+)", names)):
            return
        listed = (x for x in self.senders if f'"{x.standby.host.name}"' in names)
        positions = sorted(each.flushed_lsn for each in listed if each.has_caught_up)
        if len(positions) >= int(found[1]):
            self._confirmed_lsn = max(self._confirmed_lsn, positions[-int(found[1])])
            self._acknowledge()

    def _acknowledge(self) -> None:
        limit = self._confirmed_lsn if self.wiring.standby_names else math.inf
        waiting = self._waiting
        while waiting and (waiting[0].is_lowered or waiting[0].record.end <= limit):
            commit = waiting.pop(0)
            commit.is_acknowledged = True
            for observer in self.host.on_acknowledged:
                observer(commit)

    # ---- signals ----

    def reload(self) -> None:
        """Read the configuration. That also ends the wait before the next connection attempt."""
        if self.is_hung:
            return
        old, self.wiring, self.retry_s = self.wiring, self.directory.wiring, 0.0
        if (old.source, old.slot) != (self.wiring.source, self.wiring.slot):
            self.receiver = None
        self._acknowledge()
        self.count_confirmations()

    def begin_shutdown(self) -> None:
        """End the sessions, as a fast shutdown does. Commits that wait are not acknowledged."""
        self.is_stopping, self.receiver = True, None
        self._is_overflowed = self._holds_lock = False
        self._waiting.clear()

    def write_shutdown_checkpoint(self) -> None:
        """Make the shutdown a clean one. The WAL senders still run afterwards."""
        if self.host.full is Full.DATA:
            self.host.kill_server()
        elif self.role is not Role.CRASH_RECOVERY and self.directory.state is not State.SHUT_DOWN:
            self.checkpoint()
            is_primary = self.role is Role.PRIMARY
            self.directory.state = State.SHUT_DOWN if is_primary else State.SHUT_DOWN_IN_RECOVERY

    def disconnect(self) -> None:
        """End all sessions, WAL senders and the WAL receiver."""
        self.senders, self.receiver, self.sessions = [], None, {}
        self.has_query = False
        self._waiting.clear()
