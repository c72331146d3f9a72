"""The local server's processes, and SQL to the servers of all nodes."""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from typing import Protocol

from paceline.model.postgresql.report import Slot, Standby
from paceline.model.postgresql.sessions import Activity
from paceline.model.postgresql.slots import SlotChanges
from paceline.model.postgresql.wal import Position, Server
from paceline.ports.postgresql.settings import AgentError

SWITCH_WAL_SQL = "SELECT pg_create_restore_point('paceline'), pg_switch_wal()"
"""PostgreSQL does not leave an empty segment, so this writes a harmless record first."""


class UnansweredError(AgentError):
    """A server could not be asked."""


class HangError(AgentError):
    """The local server runs, and is of no use to clients. Only a kill would stop it in time."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Control:
    """The control file. The data has at least the WAL up to `reached`.

    `is_clean` means that it was shut down cleanly as a primary. Then the last WAL record is the
    checkpoint, and `reached` lies inside it. `is_in_backup` means that the data is a copy, which is
    not consistent yet. A standby needs at least the `limits`.
    """

    system: str
    is_shut_down: bool
    is_clean: bool
    is_in_backup: bool
    reached: Position
    limits: Mapping[str, int]


@dataclass(frozen=True, slots=True, kw_only=True)
class Observation:
    """The local server at one moment.

    `lsn` is what a primary has flushed, or a standby has received. `is_writing_wal` means that a
    process waits for WAL to be written. `impostors` are other users that replicate under a node's
    name. A primary's WAL ends at `inserted_lsn`, and has all commits of the sessions that
    `activity` no longer lists. Archiving fails at the file `unarchived`. `needs_apply` means that
    the server, a role or a database has `synchronous_commit=remote_apply`.
    """

    server: Server
    lsn: int
    inserted_lsn: int
    settings: Mapping[str, str]
    pending_restart: tuple[str, ...]
    is_paused: bool
    is_checkpointer_idle: bool
    is_writing_wal: bool
    has_free_sender: bool
    senders: tuple[Standby, ...]
    impostors: tuple[str, ...]
    slots: tuple[Slot, ...]
    activity: Activity
    unarchived: str
    needs_apply: bool = False


class Instance(Protocol):
    """The local server, without SQL. All methods raise AgentError or OSError."""

    def check_installed(self) -> None:
        """Raise unless the programs are there. A server can outlive them."""

    def check_start(self, known: Mapping[str, str], slots: int) -> None:
        """Raise unless it could start again. `known` settings need not be read from its files."""

    def read_setting(self, name: str) -> str:
        """Return a setting as the files have it. Raises if they contain an error."""

    def control(self) -> Control:
        """Return the control file."""

    def has_processes(self) -> bool:
        """Say whether any process of the server is left. This does not use the data's disk."""

    def is_running(self) -> bool:
        """Say whether the postmaster runs."""

    def is_stopping(self) -> bool:
        """Say whether the postmaster has begun to shut down."""

    def is_in_recovery(self) -> bool:
        """Say whether it runs as a standby, or recovers from a crash."""

    def replayed_file(self) -> str:
        """Return the name of the WAL file that recovery has reached, or ""."""

    def is_streaming(self) -> bool:
        """Say whether its WAL receiver is connected."""

    def responds(self) -> bool:
        """Say whether a new connection gets any answer: a refused login, or a wait for a lock, too.

        Raises HangError if the connection is neither answered nor refused for 10 seconds. A server
        that cannot fork drops the connection, which is no answer.
        """

    def has_blocked_sessions(self) -> bool:
        """Say whether sessions wait for a lock. One on a system catalog blocks every login."""

    def waiting_commits(self) -> frozenset[int]:
        """Return the LSNs of the commits that wait for standbys."""

    def is_replay_blocked(self) -> bool:
        """Say whether replay waits for a session's snapshot, lock or pinned buffer."""

    def end_standby_transactions(self) -> None:
        """End the sessions of a standby that are in a transaction. Do nothing on a primary."""

    def start(
        self, options: Iterable[str] = (), is_enough: Callable[[], bool] | None = None
    ) -> None:
        """Start it, and wait until it accepts connections or `is_enough`, asked every second."""

    def promote(self) -> None:
        """Ask the standby to replay the WAL that it has, and to become a primary. Do not wait."""

    def shut_down(
        self, limit_s: float, *, is_returning: bool = False, is_cut_off: bool = False
    ) -> None:
        """Stop it, and kill it if it hangs or takes longer than `limit_s`.

        One that `is_returning` as a standby can send its last WAL then. So it waits only briefly
        for the standbys, and not for its archiver, which may still run afterwards.
        One that `is_cut_off` gives both only a moment: its watchdog may be running out.
        """

    def kill(self) -> None:
        """Kill what is left of it, without using its disk. Raises if a process does not die."""

    def reload(self) -> None:
        """Have it read its files again."""

    def reconnect(self) -> None:
        """Make a standby drop its connection to the primary, and open a new one at once."""


class WalReader(Protocol):
    """What a server would say about itself, found without a connection to it."""

    def check_installed(self) -> None:
        """Raise AgentError unless the WAL can be read here."""

    def find_state(self) -> Server | None:
        """Return the local server, running or not, at the end of the last whole record in its WAL.

        It `has_replayed_all` if it runs and waits for more WAL. `is_open` is false. The result is
        None if replaying that WAL would not make the data consistent, or if it cannot be read.
        """


class Queries(Protocol):
    """SQL, by default to the local server. All methods raise UnansweredError."""

    def ask(self, nodes: Iterable[str]) -> tuple[list[Server], dict[str, str]]:
        """Return the state of the servers that answer, and the error of each other one."""

    def observe(self) -> Observation:
        """Return all that a check needs. Also raises HangError."""

    def standby_names(self) -> str:
        """Return the value of `synchronous_standby_names` that is in effect."""

    def checkpoint(self, timeout_s: float) -> None:
        """Write a checkpoint."""

    def switch_wal(self) -> None:
        """Begin a new WAL segment."""

    def resume_replay(self) -> None:
        """End a pause of replay."""

    def change_slots(self, changes: SlotChanges) -> None:
        """Drop, create and advance replication slots."""

    def end_stopped_sender(self, node: str) -> bool:
        """End a standby's WAL sender if a signal has stopped it, and say whether it had."""

    def is_address_served(self, wait_s: float) -> bool:
        """Say whether a server accepts a TCP connection at the virtual IP. "No" takes `wait_s`."""
