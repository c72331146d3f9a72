"""The journal on disk: appended, one fdatasync a batch, begun anew with each checkpoint.

    idle --write--> writing (in a thread) --on disk--> JournalWritten --> idle
                    writing --disk refused--> JournalFailed --pause--> writing again

What was confirmed is on the disk. After a failed fdatasync the kernel may have dropped what it
could not write, so nothing of the file's unconfirmed end is trusted: the confirmed part is copied
to a new file with what follows.

A spare file holds blocks for the time when the disk is full. Of two nodes, both must store a
change, so without it a database whose data fills the disk could not record its successor.
"""

import asyncio
import contextlib
import ctypes
import errno
import os
import time
from collections import deque
from collections.abc import Callable
from pathlib import Path

import msgspec

from paceline.adapters.node_paths import CIB_NAME, OLDER_FOLDER
from paceline.adapters.storage.cib_mirror import (
    CibOnDisk,
    check_cib_files,
    has_cib,
    read_cib_copy,
)
from paceline.adapters.storage.durable_files import (
    make_folder,
    put_aside,
    read_at_most,
    sync_folder,
)
from paceline.adapters.storage.journal_format import (
    RecordKind,
    check_format,
    decode_journal,
    encode_journal,
    encode_record,
    first_digest,
    own_header,
)
from paceline.adapters.thread_pool import start_threads
from paceline.model.errors import InvariantError
from paceline.model.values.histogram import Histogram
from paceline.ports.journal import JournalEventHandler
from paceline.replica.effects import KeepCib, WriteCib, WriteJournal
from paceline.replica.events import JournalFailed, JournalWritten
from paceline.replica.identity import Stored

JOURNAL_NAME = "journal"
SPARE_NAME = "journal.spare"
SPARE_BYTES = 4 * 1024 * 1024
"""The room in the spare file beyond the length of the journal."""
_SPARE_STEP_BYTES = 128 * 1024
_FALLOC_FL_KEEP_SIZE = 1
RETRY_SECONDS = 1.0
QUEUE_BYTES_MAX = 512 * 1024 * 1024
"""What may wait for a disk that refuses; a checkpoint makes what waits before it void."""
JOURNAL_BYTES_MAX = 2 * 1024 * 1024 * 1024


class FileJournal:
    """The journal of one node in one folder; see `ports.journal.Journal`."""

    def __init__(
        self,
        handler: JournalEventHandler,
        folder: Path,
        *,
        on_problem: Callable[[str], None],
        loop: asyncio.AbstractEventLoop | None = None,
    ) -> None:
        """Keep the journal in `folder`; `on_problem` gets what is for the log only."""
        self._folder = folder
        self._handler = handler
        self._loop = loop or asyncio.get_running_loop()
        self._thread = start_threads("journal")
        self._file = JournalFile(folder)
        self._on_problem = on_problem
        self._cib = CibOnDisk(folder, on_problem=on_problem, loop=self._loop)
        self._queue: deque[WriteJournal] = deque()
        self._queue_bytes = 0
        self._is_writing = False
        self._idle = asyncio.Event()
        self._idle.set()
        self._last_error = ""
        self._is_closing = False
        self._writes = Histogram()
        self._began_s, self._bytes, self._failures = 0.0, 0, 0

    def read(self) -> Stored:
        """Return what is on the disk and open the journal for writing; once, at the start.

        A damaged cib.xml is put aside: the next one is written from the journal. A sound one is
        returned with the rest where the journal holds nothing. Raises OSError where the folder
        cannot be used at all.
        """
        problem = check_cib_files(self._folder)
        if problem:
            # This runs in a thread of the caller's choice.
            self._loop.call_soon_threadsafe(self._on_problem, problem)
        stored = self._file.open()
        if stored.checkpoint is None and not stored.records:
            stored = msgspec.structs.replace(stored, cib=read_cib_copy(self._folder))
        return stored

    def write(self, request: WriteJournal) -> None:
        """Append the records; `JournalWritten` follows, or `JournalFailed` and later attempts.

        Raises InvariantError where far too much waits for the disk.
        """
        if request.checkpoint is not None:
            self._queue.clear()
            self._queue_bytes = 0
        self._queue_bytes += _bytes_of(request)
        if self._queue_bytes > QUEUE_BYTES_MAX:
            raise InvariantError(
                f"{self._queue_bytes} bytes are waiting to be written to the journal"
            )
        self._queue.append(request)
        if not self._is_writing:
            self._begin()

    def write_cib(self, request: WriteCib) -> None:
        """Write cib.xml and its digest; a failure is told to the log only."""
        self._cib.write(request)

    def keep_cib(self, request: KeepCib) -> None:
        """Keep a configuration that lost; a failure is told to the log only."""
        self._cib.keep(request.configuration, request.version, request.winner)

    async def close(self) -> None:
        """Write what is queued, as far as the disk lets, and let the file go."""
        self._is_closing = True
        await self._idle.wait()
        await self._cib.close()
        self._thread.shutdown(wait=True)
        self._file.close()

    def internals(self) -> dict[str, str]:
        """Return how long writes took, how much they were, and how many the disk refused."""
        return {
            "journal-writes-ms": self._writes.in_words(),
            "journal-bytes": str(self._bytes),
            "journal-failures": str(self._failures),
        }

    def _begin(self) -> None:
        """Write all that waits as one batch."""
        batch = tuple(self._queue)
        self._queue.clear()
        self._queue_bytes = 0
        self._is_writing = True
        self._idle.clear()
        self._began_s = time.monotonic()
        writing = self._loop.run_in_executor(self._thread, self._file.append, batch)
        writing.add_done_callback(lambda done: self._written(batch, done))

    def _written(self, batch: tuple[WriteJournal, ...], done: "asyncio.Future[None]") -> None:
        error = done.exception()
        self._is_writing = False
        if error is None:
            self._writes.add(round((time.monotonic() - self._began_s) * 1000))
            self._bytes += sum(map(_bytes_of, batch))
            self._last_error = ""
            self._handler(JournalWritten(sequence=batch[-1].sequence))
            if self._queue:
                self._begin()
            else:
                self._idle.set()
            return
        if not isinstance(error, OSError):
            raise error
        self._failures += 1
        self._put_back(batch)
        if str(error) != self._last_error:
            self._last_error = str(error)
            self._handler(JournalFailed(sequence=batch[-1].sequence, error=str(error)))
        if self._is_closing:
            self._idle.set()
        else:
            self._is_writing = True
            self._loop.call_later(RETRY_SECONDS, self._begin)

    def _put_back(self, batch: tuple[WriteJournal, ...]) -> None:
        """Queue a batch again, before what came meanwhile, unless that makes it void."""
        if any(request.checkpoint is not None for request in self._queue):
            return
        self._queue.extendleft(reversed(batch))
        self._queue_bytes += sum(map(_bytes_of, batch))


class JournalFile:
    """The file itself; `append` runs in one thread at a time."""

    def __init__(self, folder: Path) -> None:
        """Name the file; `open` comes first."""
        self._folder = folder
        self._path = folder / JOURNAL_NAME
        self._file = -1
        self._confirmed_bytes = 0
        self._header = own_header()
        self._digest = first_digest(self._header)
        self._is_suspect = False
        self._spare, self._spare_bytes = folder / SPARE_NAME, 0

    def open(self) -> Stored:
        """Read what is there; put a damaged file aside and go on with its good part.

        A journal from before FIPS mode was switched on or off is rewritten with this node's digest.
        Raises OSError, also for a journal of another format: that is left as it is.
        """
        make_folder(self._folder)
        try:
            with self._path.open("rb") as file:
                raw = read_at_most(file, JOURNAL_BYTES_MAX)
        except FileNotFoundError:
            raw = b""
        check_format(raw)
        content = decode_journal(raw)
        fault = content.fault
        detail = ""
        if fault:
            aside = put_aside(self._path)
            detail = f"{self._path}: {fault}; saved as {aside.name}"
        elif not raw and has_cib(self._folder):
            # It is written before the first cib.xml: somebody or something took it away.
            fault = "lost"
            detail = (
                f"{self._path} is empty or missing; the last {CIB_NAME} is saved in {OLDER_FOLDER}"
            )
        elif content.lacks_end:
            detail = f"{self._path} was damaged, and nothing has been written to it since"
        self._digest = content.digest
        if fault or not raw or content.header != self._header:
            good = raw[: content.good_bytes] or content.header
            if content.header != self._header:
                good = encode_journal(content, self._header)
                self._digest = decode_journal(good).digest
            if fault:
                loss, self._digest = encode_record(RecordKind.LOSS, b"", self._digest, self._header)
                good += loss
            self._begin_anew(good)
        else:
            # `append` opens it: the daemon must be able to restart on a read-only disk.
            self._confirmed_bytes = content.good_bytes
        return Stored(
            checkpoint=content.checkpoint,
            records=content.records,
            was_damaged=bool(fault) or content.lacks_end,
            detail=detail,
        )

    def append(self, batch: tuple[WriteJournal, ...]) -> None:
        """Put a batch on the disk, whole, before this returns. Raises OSError."""
        checkpoints = [i for i, request in enumerate(batch) if request.checkpoint is not None]
        if checkpoints:
            batch = batch[checkpoints[-1] :]
        digest = first_digest(self._header) if checkpoints else self._digest
        encoded = []
        for request in batch:
            contents = [(RecordKind.ENTRY, record) for record in request.records]
            if request.checkpoint is not None:
                contents.insert(0, (RecordKind.CHECKPOINT, request.checkpoint))
            for kind, content in contents:
                record, digest = encode_record(kind, content, digest, self._header)
                encoded.append(record)
        raw = b"".join(encoded)
        if self._file < 0 and not checkpoints:
            self._file = os.open(self._path, os.O_RDWR | os.O_APPEND | os.O_CLOEXEC)

        def whole() -> bytes:
            before = self._header if checkpoints else os.pread(self._file, self._confirmed_bytes, 0)
            return before + raw

        try:
            if checkpoints or self._is_suspect:
                self._begin_anew(whole())
            else:
                self._append(raw)
        except OSError as error:
            if error.errno not in (errno.ENOSPC, errno.EDQUOT):
                raise
            self._write_into_spare(whole())
        self._digest = digest
        self._fill_spare(self._confirmed_bytes)

    def _write_into_spare(self, raw: bytes) -> None:
        """Make the spare file the journal. A former spare file first hands on its unused blocks."""
        if self._file >= 0:
            os.ftruncate(self._file, self._confirmed_bytes)
        self._spare_bytes = 0
        self._fill_spare(len(raw))
        self._spare_bytes = 0
        self._begin_anew(raw, is_in_spare=True)

    def _fill_spare(self, journal_bytes: int) -> None:
        """Allocate blocks to the empty spare file, as far as the file system can."""
        wanted = journal_bytes + SPARE_BYTES
        if self._spare_bytes >= wanted:
            return
        with contextlib.suppress(OSError), open(self._spare, "ab", opener=_open_private) as file:
            if file.tell():  # A crash has left a part of a journal in it.
                file.truncate(0)
            while self._spare_bytes < wanted and _allocate(file.fileno(), self._spare_bytes):
                self._spare_bytes += _SPARE_STEP_BYTES

    def close(self) -> None:
        """Let the file go."""
        if self._file >= 0:
            os.close(self._file)
            self._file = -1

    def _append(self, raw: bytes) -> None:
        try:
            _write_all(self._file, raw)
        except OSError:
            # A full disk took a part: cut it off, so that the next attempt begins where this did.
            self._is_suspect = True
            os.ftruncate(self._file, self._confirmed_bytes)
            self._is_suspect = False
            raise
        self._is_suspect = True
        os.fdatasync(self._file)
        self._is_suspect = False
        self._confirmed_bytes += len(raw)

    def _begin_anew(self, raw: bytes, *, is_in_spare: bool = False) -> None:
        """Write a whole journal aside and rename it into its place. Raises OSError."""
        aside = self._spare if is_in_spare else self._path.with_suffix(".new")
        # Truncating the spare file would free its blocks.
        flags = 0 if is_in_spare and _is_empty(aside) else os.O_CREAT | os.O_TRUNC
        file = os.open(aside, flags | os.O_RDWR | os.O_APPEND | os.O_CLOEXEC, 0o600)
        try:
            os.fchmod(file, 0o600)  # A `chmod -R` may have opened the spare file.
            _write_all(file, raw)
            os.fdatasync(file)
            aside.rename(self._path)
            self._is_suspect = True  # The open file has lost its name, and must not be appended to.
            sync_folder(self._folder)
        except OSError:
            os.close(file)
            with contextlib.suppress(OSError):
                aside.unlink()
            raise
        self.close()
        self._file = file
        self._confirmed_bytes = len(raw)
        self._is_suspect = False


def _open_private(path: str, flags: int) -> int:
    return os.open(path, flags, 0o600)


def _is_empty(path: Path) -> bool:
    return path.exists() and not path.stat().st_size


def _allocate(file: int, offset: int) -> bool:
    """Allocate blocks without making the file longer, which `os.posix_fallocate` cannot."""
    span = ctypes.c_int64(offset), ctypes.c_int64(_SPARE_STEP_BYTES)
    return bool(ctypes.CDLL(None).fallocate64(file, _FALLOC_FL_KEEP_SIZE, *span) == 0)


def _write_all(file: int, raw: bytes) -> None:
    view = memoryview(raw)
    while view:
        view = view[os.write(file, view) :]


def _bytes_of(request: WriteJournal) -> int:
    return sum(map(len, request.records)) + len(request.checkpoint or b"")
