"""Turn the durable state into journal writes, and track which of them are on disk (DESIGN 5).

The journal is an append-only file. A record holds either the whole durable state, or only the new
epoch (`log.journal_records`). Checkpoints limit its size. Writes are asynchronous: each has a
sequence number, and the driver confirms them in order. An entry that promises something is held
here until all earlier writes are confirmed, like a message in Raft that waits for its log.

The journal also keeps superseded states, which lost changes in a merge. They are never used
again, and are only there for an administrator.
"""

from collections.abc import Callable

from paceline.model.errors import InvariantError, check
from paceline.model.identifiers import NodeName
from paceline.replica.effects import WriteJournal
from paceline.replica.log.entries import ViewEntry
from paceline.replica.log.journal_records import (
    DurableState,
    EpochRecord,
    JournalRecord,
    SupersededState,
    decode_record,
    encode_record,
)

RETRY_MS = 1000
"""The pause after a failed write, before the whole state is written again."""
CHECKPOINT_RECORDS = 64
"""A write that would leave more records than this after the checkpoint makes a new checkpoint."""
CHECKPOINT_BYTES = 4 * 1024 * 1024
"""The same limit for their size, so that reading the journal takes well under a second."""
SUPERSEDED_MAX = 4
"""How many superseded states, the newest ones, a checkpoint keeps."""


class JournalKeeper:
    """Builds the `WriteJournal` effects, and remembers the newest state that is on disk."""

    def __init__(
        self, *, is_empty: bool, superseded: tuple[bytes, ...] = (), records: tuple[bytes, ...] = ()
    ) -> None:
        """Begin with the journal's superseded states, and all records after its checkpoint.

        An empty journal needs a checkpoint first.
        """
        self._superseded = list(superseded)
        """The encoded superseded states, oldest first. A checkpoint drops the oldest."""
        self._sequence = 0
        """The number of the last write."""
        self._unconfirmed: dict[int, DurableState] = {}
        """The state of each write by its number, until `written` confirms it or a later one."""
        self._held: list[tuple[int, ViewEntry]] = []
        """The entries that wait for the write with that number, oldest first."""
        self._record_count = len(records)
        """The records since the last checkpoint, including those of earlier daemons."""
        self._byte_count = sum(len(each) for each in records)
        """The size of those records."""
        self._needs_checkpoint = is_empty
        """Set by `force_checkpoint`, and cleared by the next write."""
        self._last: DurableState | None = None
        """The state of the last write, for `write_again`."""
        self.on_disk: DurableState | None = None
        """Set by `written`. None until the first write of this daemon is confirmed."""

    def write_state(
        self, state: DurableState, superseded: DurableState | None = None, why: str = ""
    ) -> WriteJournal:
        """Return the write of a whole state. A state that it supersedes is saved before it."""
        records: list[JournalRecord] = []
        if superseded is not None:
            records.append(SupersededState(state=superseded, why=why))
        records.append(state)
        return self._write(state, records)

    def write_epoch(self, state: DurableState, members: tuple[NodeName, ...]) -> WriteJournal:
        """Return the write of a promised or opened epoch, without the unchanged configuration."""
        if self._needs_checkpoint:
            return self._write(state, [state])
        record = EpochRecord(
            lineage=state.lineage,
            promised=state.promised,
            electorate=state.electorate,
            voters=state.voters,
            members=members,
            unedited=state.unedited,
            bare_metal=state.bare_metal,
        )
        return self._write(state, [record])

    def force_checkpoint(self) -> None:
        """Make the next write a checkpoint, which replaces all earlier records."""
        self._needs_checkpoint = True

    def write_again(self) -> WriteJournal | None:
        """Return a checkpoint of the last state, after a failed write; None if there was none."""
        self.force_checkpoint()
        return self._write(self._last, [self._last]) if self._last is not None else None

    def _write(self, state: DurableState, records: list[JournalRecord]) -> WriteJournal:
        """Return the next write: these records, or a checkpoint of `state` if one is due."""
        check(state.promised >= (self._last or state).promised, "no promised epoch is taken back")
        packed = tuple(encode_record(record) for record in records)
        self._sequence += 1
        self._last = state
        self._unconfirmed[self._sequence] = state
        self._record_count += len(packed)
        self._byte_count += sum(len(each) for each in packed)
        checkpoint: bytes | None = None
        is_full = self._record_count > CHECKPOINT_RECORDS or self._byte_count > CHECKPOINT_BYTES
        self._superseded.extend(
            piece
            for piece, record in zip(packed, records, strict=True)
            if isinstance(record, SupersededState)
        )
        if self._needs_checkpoint or is_full:
            checkpoint = encode_record(state)
            self._superseded = self._superseded[-SUPERSEDED_MAX:]
            packed = tuple(self._superseded)
            self._record_count, self._byte_count = len(packed), sum(len(each) for each in packed)
            self._needs_checkpoint = False
        return WriteJournal(sequence=self._sequence, records=packed, checkpoint=checkpoint)

    def written(self, sequence: int) -> None:
        """Confirm all writes up to `sequence`."""
        for number in [number for number in self._unconfirmed if number <= sequence]:
            self.on_disk = self._unconfirmed.pop(number)

    def hold(self, entry: ViewEntry) -> None:
        """Keep an entry until all writes so far are confirmed."""
        self._held.append((self._sequence, entry))

    def drop_held(self, is_meant: Callable[[ViewEntry], bool]) -> bool:
        """Drop these held entries. Return whether there was any."""
        count = len(self._held)
        self._held = [each for each in self._held if not is_meant(each[1])]
        return len(self._held) < count

    def release(self) -> list[ViewEntry]:
        """Remove and return the held entries whose writes are confirmed, oldest first."""
        pending = min(self._unconfirmed, default=self._sequence + 1)
        ready = [entry for sequence, entry in self._held if sequence < pending]
        del self._held[: len(ready)]
        return ready

    def describe_superseded(self) -> str:
        """Return, for display, how many superseded states are kept and why the newest one lost."""
        if not self._superseded:
            return ""
        count = len(self._superseded)
        newest = decode_record(self._superseded[-1])
        if not isinstance(newest, SupersededState):
            raise InvariantError("only superseded copies are kept here")
        return f"{count}, newest {newest.state.version}: {newest.why}"

    @property
    def is_writing(self) -> bool:
        """Whether a write has not been confirmed yet."""
        return bool(self._unconfirmed)
