"""The data directory, copies of the primary, and WAL that waits for the archive.

All methods raise AgentError or OSError.
"""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from enum import StrEnum
from typing import NamedTuple, Protocol

from paceline.model.postgresql.report import Fault
from paceline.model.postgresql.wal import Server

CONTROL_FILE, STANDBY_SIGNAL, BACKUP_LABEL = "global/pg_control", "standby.signal", "backup_label"
LOSS_FILE = "paceline.lost"
"""In old data that was kept: one line about the WAL in it that a failover has lost."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Wiring:
    """The settings that change with the state of the cluster. `source` replaces the virtual IP."""

    standby_names: str
    slot: str = ""
    syncs_slots: bool = False
    source: str = ""
    is_detour: bool = False
    """The `source` is only another way to the primary."""

    @property
    def needs_primary(self) -> bool:
        """Whether to refuse a standby's WAL. That of a former primary could make us diverge."""
        return self.is_detour or not self.source


class DiskTrouble(StrEnum):
    """Why a disk refuses writes. Each value ends a sentence about the disk."""

    FULL = "is full"
    NO_INODES = "is full (no free inodes)"
    QUOTA = "is full (disk quota exceeded)"
    READ_ONLY = "is read-only"
    ERRORS = "returns I/O errors"


class WriteFailure(NamedTuple):
    """A folder of the database that takes no writes, and the mount point of its file system."""

    folder: str
    mount: str
    trouble: DiskTrouble
    is_tablespace: bool = False
    """The disks of the data directory and the WAL work, so the rest of the database does."""


class Files(Protocol):
    """The local data directory. A copy of the primary brings all of its files along."""

    def has(self, name: str) -> bool:
        """Say whether it has a file."""

    def read(self, name: str) -> str:
        """Return the text of a file, or "" if there is none."""

    def write(self, name: str, text: str) -> None:
        """Replace a file durably, unless it has this text already."""

    def remove(self, name: str) -> None:
        """Remove a file, if it exists."""

    def is_empty(self) -> bool:
        """Say whether the directory is empty or missing."""

    def wal_folder(self) -> str:
        """Return where `pg_wal` leads if it is a link, or ""."""

    def try_write(self, *, may_recycle: bool) -> WriteFailure | None:
        """Flush a write to each disk of the database, however long that takes. No file is left.

        The WAL's disk also fails if it has no room for another segment. With `may_recycle`, an
        unused segment is enough.
        """

    def prepare_node(self) -> None:
        """Make the folders that the server needs, and the password file, which no backup holds."""

    def initialize(self) -> None:
        """Prepare the first primary: a new database, or the existing one. It can be repeated."""

    def configure(self, wiring: Wiring) -> None:
        """Write the settings that the cluster relies on, and those of `service set`."""

    def prepare_start(self, wiring: Wiring) -> None:
        """Configure the stopped server, and make the folder that a reboot may have removed."""

    def enforce(self, wiring: Wiring, running: Mapping[str, str]) -> bool:
        """Configure and reload if the files or the known `running` values differ; say if so."""

    def requires_tls(self) -> bool:
        """Say whether its rules insist on TLS for replication. A start and `enforce` try that."""

    def check_parameters(self) -> None:
        """Raise unless the running server accepts the settings and rules. Hold the lock."""

    def become_standby(self) -> None:
        """Make sure that the stopped server starts, and as a standby, even if it has diverged."""

    def ancestors(self, timeline: int) -> tuple[tuple[int, int], ...]:
        """Return a timeline's history."""

    def newest_timeline(self) -> int:
        """Return the highest timeline that has a history file here."""

    def skip_timelines(self, timelines: Iterable[int]) -> None:
        """Keep a promotion from using these numbers: it takes the first without a history file."""


class Copier(Protocol):
    """Makes the stopped local server a copy of the primary. `say` gets the progress."""

    def is_unfinished(self) -> bool:
        """Say whether a rewind or `discard` has begun, and has left the data unusable."""

    def keep_copy(self) -> str:
        """Copy the data aside, or only its WAL if room is scarce. Return the path."""

    def rewind(self, primary: Server, say: Callable[[str], None]) -> None:
        """Run pg_rewind. If it has changed the data, that has a `BACKUP_LABEL`."""

    def finish_rewind(self) -> None:
        """Declare the data usable again."""

    def check_room(self, primary: Server, *, is_discarding: bool) -> None:
        """Raise unless a base backup fits: beside the old data, or else in its place."""

    def discard(self) -> None:
        """Delete the data."""

    def clone(self, primary: Server, wal_folder: str, say: Callable[[str], None]) -> str:
        """Take a base backup, and only then move any old data aside. Return its path, or "".

        `wal_folder` is the primary's.
        """

    def record_loss(self, kept: str, text: str) -> None:
        """Write the `LOSS_FILE` of the old data at a path."""

    def read_losses(self) -> dict[str, str]:
        """Return the text of each `LOSS_FILE` that is still there, by the path of its data."""


class Archive(Protocol):
    """WAL that a former primary has not archived yet. No other node would."""

    def keep_pending(self) -> None:
        """Copy aside what the stopped server has left. A failure is only logged."""

    def has_work(self) -> bool:
        """Say whether such files wait."""

    def push(self) -> None:
        """Archive them in order, as the server would, until one fails."""

    def find_fault(self, *, is_stopped: bool) -> Fault | None:
        """Return a warning if the archive lacks files that only this node can give it."""
