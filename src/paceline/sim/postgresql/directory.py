"""A data directory: its WAL, timelines, control file and other files. It survives a power cut."""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from enum import Enum, auto

from paceline.model.postgresql.wal import Position
from paceline.ports.postgresql.storage import BACKUP_LABEL, Wiring

SEGMENT_BYTES = 16 << 20
RECORD_BYTES = 120
"""The length of a checkpoint record, and here of every record without a user's data."""


class Kind(Enum):
    """The WAL records that recovery distinguishes."""

    CHANGE = auto()
    SNAPSHOT = auto()
    """The list of running transactions. Each checkpoint has one too."""
    CHECKPOINT = auto()


@dataclass(frozen=True, slots=True, kw_only=True, eq=False)
class Record:
    """A WAL record. It is compared by identity: two servers may write at the same position.

    The flags say whether an open transaction had too many subtransactions for a snapshot, or a lock
    on a system catalog, when it was written; and whether the application's role had a lower
    `synchronous_commit` then. Replay of one that `is_conflicting` waits for a standby's query.
    """

    timeline: int
    start: int
    end: int
    kind: Kind
    is_overflowed: bool = False
    is_locked: bool = False
    is_lowered: bool = False
    is_conflicting: bool = False


class State(Enum):
    """The "Database cluster state" of `pg_controldata`."""

    SHUT_DOWN = auto()
    SHUT_DOWN_IN_RECOVERY = auto()
    IN_PRODUCTION = auto()
    IN_ARCHIVE_RECOVERY = auto()


@dataclass(slots=True, kw_only=True)
class Directory:
    """One copy of a database. No WAL is ever recycled.

    Recovery begins at `wal[checkpoint]`, and the data is consistent after `consistent_count`
    records. `histories` are the history files, and `slots` have each slot's restart position.
    """

    system: str
    wal: list[Record]
    state: State = State.SHUT_DOWN
    checkpoint: int = 0
    consistent_count: int = 1
    is_in_backup: bool = False
    histories: dict[int, tuple[tuple[int, int], ...]] = field(default_factory=dict)
    slots: dict[str, int] = field(default_factory=dict)
    files: dict[str, str] = field(default_factory=dict)
    wiring: Wiring = field(default_factory=lambda: Wiring(standby_names=""))

    def position(self, count: int) -> Position:
        """Return the position after so many records."""
        last = self.wal[count - 1]
        ancestors = self.histories.get(last.timeline, ())
        return Position(timeline=last.timeline, lsn=last.end, ancestors=ancestors)

    def latest_timeline(self, timeline: int) -> int:
        """Return what "latest" means from a timeline on: PostgreSQL stops at the first gap."""
        while timeline + 1 in self.histories:
            timeline += 1
        return timeline

    def leads_to(self, record: Record, timeline: int) -> bool:
        """Say whether the history files make a record part of a timeline."""
        ends = dict(self.histories.get(timeline, ()))
        return record.timeline == timeline or record.end <= ends.get(record.timeline, 0)

    def last_checkpoint(self, count: int) -> int:
        """Return the index of the last checkpoint among the first `count` records."""
        return next(x for x in reversed(range(count)) if self.wal[x].kind is Kind.CHECKPOINT)

    def backup(self, checkpoint: int) -> "Directory":
        """Return a copy whose recovery begins at a checkpoint. Slots are not copied."""
        return replace(
            self, wal=list(self.wal), state=State.IN_ARCHIVE_RECOVERY, checkpoint=checkpoint,
            consistent_count=len(self.wal), is_in_backup=True, histories=dict(self.histories),
            slots={}, files=self.files | {BACKUP_LABEL: "START WAL LOCATION"},
        )  # fmt: skip


def new_directory(system: str) -> Directory:
    """Return what `initdb` makes."""
    start = SEGMENT_BYTES + SEGMENT_BYTES // 2
    first = Record(timeline=1, start=start, end=start + RECORD_BYTES, kind=Kind.CHECKPOINT)
    return Directory(system=system, wal=[first], files={"PG_VERSION": "15\n"})


def common_count(one: Sequence[Record], other: Sequence[Record]) -> int:
    """Return how many records two WALs share."""
    count = min(len(one), len(other))
    while count and one[count - 1] is not other[count - 1]:
        count -= 1
    return count
