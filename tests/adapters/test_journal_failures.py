"""The journal and cib.xml on a disk that refuses, and what a long life leaves behind."""

import asyncio
import errno
import os
import threading
from pathlib import Path
from types import SimpleNamespace

import pytest

from paceline.adapters.storage import journal as journal_module
from paceline.adapters.storage.cib_mirror import (
    CIB_NAME,
    DIGEST_NAME,
    OLDER_FOLDER,
    CibOnDisk,
    read_cib_copy,
    write_cib_files,
)
from paceline.adapters.storage.journal import FileJournal, JournalFile
from paceline.adapters.storage.journal_format import (
    HEADER,
    RecordKind,
    decode_journal,
    encode_record,
    first_digest,
)
from paceline.model.errors import InvariantError
from paceline.model.values.histogram import Histogram
from paceline.replica.effects import KeepCib, WriteCib, WriteJournal
from paceline.replica.events import JournalFailed, JournalWritten
from paceline.replica.identity import Stored


def entry(sequence, *records, checkpoint=None):
    return WriteJournal(sequence=sequence, records=records, checkpoint=checkpoint)


class Drive:
    """Stands before `os.write` and `os.fdatasync` of the journal; each can be made to fail."""

    def __init__(self, monkeypatch):
        self.is_full = False
        """A write takes three bytes and fails."""
        self.sync_error = None
        write_all, sync = journal_module._write_all, os.fdatasync

        def write(file, raw):
            write_all(file, raw[:3] if self.is_full else raw)
            if self.is_full:
                raise OSError(errno.ENOSPC, "no room")

        def synced(file):
            if self.sync_error:
                raise self.sync_error
            sync(file)

        monkeypatch.setattr(journal_module, "_write_all", write)
        monkeypatch.setattr(os, "fdatasync", synced)
        monkeypatch.setattr(journal_module, "RETRY_SECONDS", 0.005)


@pytest.fixture
def drive(monkeypatch):
    return Drive(monkeypatch)


def play(folder, story):
    """Play a story with a journal; return its problems and the errors that reached the loop."""
    problems, errors = [], []

    async def run():
        events = asyncio.Queue()
        asyncio.get_running_loop().set_exception_handler(
            lambda _, told: errors.append(told["exception"])
        )
        journal = FileJournal(events.put_nowait, folder, on_problem=problems.append)
        journal.read()
        await story(journal, events, errors)
        await asyncio.sleep(0)

    asyncio.run(asyncio.wait_for(run(), 60))
    return problems, errors


async def until(condition):
    while not condition():  # noqa: ASYNC110  # another thread makes it true
        await asyncio.sleep(0.002)


def stored_in(folder):
    file = JournalFile(folder)
    stored = file.open()
    file.close()
    return stored


def test_journal_goes_on_after_it_was_idle_and_counts_what_it_wrote(tmp_path):
    async def story(journal, events, _):
        for request in (entry(1, b"one", checkpoint=b"state"), entry(2, b"two")):
            journal.write(request)
            assert await events.get() == JournalWritten(sequence=request.sequence)
        figures = journal.internals()
        assert (figures["journal-bytes"], figures["journal-failures"]) == ("11", "0")
        assert figures["journal-writes-ms"] != Histogram().in_words()
        await journal.close()

    assert play(tmp_path, story) == ([], [])
    assert stored_in(tmp_path) == Stored(checkpoint=b"state", records=(b"one", b"two"))


def test_write_time_is_measured_from_the_beginning_of_each_batch(tmp_path, monkeypatch):
    times = iter((100.0, 100.25))
    monkeypatch.setattr(journal_module, "time", SimpleNamespace(monotonic=lambda: next(times)))
    expected = Histogram()
    expected.add(250)

    async def story(journal, *_):
        journal.write(entry(1, b"one"))
        await journal.close()
        assert journal.internals()["journal-writes-ms"] == expected.in_words()

    play(tmp_path, story)


def test_each_outage_of_the_disk_is_reported_once(tmp_path, drive):
    async def story(journal, events, _):
        for sequence in (1, 2):
            drive.is_full = True
            failures = int(journal.internals()["journal-failures"])
            journal.write(entry(sequence, b"change"))
            await until(lambda n=failures: int(journal.internals()["journal-failures"]) >= n + 3)
            drive.is_full = False
            assert isinstance(await events.get(), JournalFailed)
            assert await events.get() == JournalWritten(sequence=sequence)
        await journal.close()

    assert play(tmp_path, story) == ([], [])
    assert stored_in(tmp_path) == Stored(records=(b"change", b"change"))


def test_changes_during_the_pause_after_a_failure_wait_for_the_next_attempt(tmp_path, drive):
    async def story(journal, events, _):
        drive.is_full = True
        journal_module.RETRY_SECONDS = 0.05
        journal.write(entry(1, b"one"))
        await events.get()
        drive.is_full = False
        journal.write(entry(2, b"two"))
        journal.write(entry(3, b"three"))
        assert await events.get() == JournalWritten(sequence=3)
        await journal.close()

    assert play(tmp_path, story) == ([], [])


def test_backlog_for_a_full_disk_is_bounded_and_a_checkpoint_replaces_it(
    tmp_path, drive, monkeypatch
):
    monkeypatch.setattr(journal_module, "QUEUE_BYTES_MAX", 10)

    async def story(journal, events, _):
        drive.is_full = True
        journal.write(entry(1, b"123456"))
        journal.write(entry(2, b"7890"))
        await events.get()
        with pytest.raises(InvariantError, match="11 bytes are waiting"):
            journal.write(entry(3, b"1"))
        journal.write(entry(4, checkpoint=b"1234567890"))
        drive.is_full = False
        assert await events.get() == JournalWritten(sequence=4)
        assert journal.internals()["journal-bytes"] == "10"
        await journal.close()

    assert play(tmp_path, story) == ([], [])
    assert stored_in(tmp_path) == Stored(checkpoint=b"1234567890")


def test_refused_batch_is_dropped_when_a_checkpoint_came_meanwhile(tmp_path, drive):
    async def story(journal, events, _):
        drive.is_full = True
        journal.write(entry(1, b"void"))
        journal.write(entry(2, checkpoint=b"all"))
        await events.get()
        drive.is_full = False
        await events.get()
        assert journal.internals()["journal-bytes"] == "3"
        await journal.close()

    assert play(tmp_path, story) == ([], [])


def test_bug_in_the_writing_thread_is_not_taken_for_a_full_disk(tmp_path, drive):
    async def story(journal, events, errors):
        drive.sync_error = KeyError("bug")
        journal.write(entry(1, b"one"))
        await until(lambda: errors or not events.empty())
        assert events.empty()

    assert play(tmp_path, story) == ([], [drive.sync_error])


@pytest.mark.parametrize("failure", ["write", "sync", "truncate"])
def test_confirmed_records_of_an_earlier_daemon_survive_a_failed_write(
    tmp_path, drive, monkeypatch, failure
):
    path = tmp_path / "journal"
    file = JournalFile(tmp_path)
    file.open()
    file.append((entry(1, b"one"),))
    file.close()
    file.open()
    inode = path.stat().st_ino
    with monkeypatch.context() as broken, pytest.raises(OSError):
        broken.setattr(drive, "is_full", failure != "sync")
        broken.setattr(drive, "sync_error", OSError(errno.EIO, "lost"))
        if failure == "truncate":
            broken.setattr(os, "ftruncate", lambda *_: os.close(-1))
        file.append((entry(2, b"two"),))
    file.append((entry(2, b"two"),))
    # A copy needs as much room again: it is made only where the file's end cannot be trusted.
    assert (path.stat().st_ino == inode) is (failure == "write")
    inode = path.stat().st_ino
    for sequence in (3, 4):
        file.append((entry(sequence, b"more"),))
        assert path.stat().st_ino == inode
    file.close()
    assert stored_in(tmp_path) == Stored(records=(b"one", b"two", b"more", b"more"))


def test_only_what_follows_the_last_checkpoint_of_a_batch_is_written(tmp_path):
    file = JournalFile(tmp_path)
    file.open()
    file.append(
        (entry(1, b"void"), entry(2, checkpoint=b"void"), entry(3, b"one", checkpoint=b"all"))
    )
    file.close()
    assert b"void" not in (tmp_path / "journal").read_bytes()


def test_new_journal_is_not_damaged_when_it_is_opened_again(tmp_path):
    assert stored_in(tmp_path) == stored_in(tmp_path) == Stored()


@pytest.mark.parametrize("left", [CIB_NAME, DIGEST_NAME])
def test_either_file_of_the_configuration_shows_that_the_journal_is_lost(tmp_path, left):
    (tmp_path / left).touch()
    assert stored_in(tmp_path).was_damaged


def test_record_whose_kind_or_length_was_altered_is_not_believed():
    record, _ = encode_record(RecordKind.ENTRY, b"one", first_digest())
    as_checkpoint = decode_journal(HEADER + bytes([RecordKind.CHECKPOINT]) + record[1:])
    assert (as_checkpoint.checkpoint, "checksum" in as_checkpoint.fault) == (None, True)
    assert "corrupt" in decode_journal(HEADER + record[:1] + b"\xff" + record[2:]).fault


def test_no_file_or_thread_is_left_after_checkpoints_that_failed_or_succeeded(tmp_path, drive):
    threads = set(threading.enumerate())
    opened = []

    async def story(journal, events, _):
        for is_full in (True, False):
            drive.is_full = is_full
            journal.write(entry(1, checkpoint=b"all"))
            await events.get()
        journal.write_cib(WriteCib(configuration=b"<cib/>", version="1"))
        await journal.close()
        assert set(threading.enumerate()) <= threads
        for link in Path("/proc/self/fd").iterdir():  # noqa: ASYNC240  # memory
            # The forgetful disk holds synced files open, for reading only.
            if link.exists() and link.lstat().st_mode & 0o200:
                opened.append(link.readlink())

    play(tmp_path, story)
    assert [path for path in opened if path.is_relative_to(tmp_path)] == []


def test_closing_twice_closes_no_other_file(tmp_path):
    file = JournalFile(tmp_path)
    file.open()
    file.close()
    with (tmp_path / "other").open("w") as other:
        file.close()
        other.write("still open")


# cib.xml


def test_damaged_cib_is_reported_at_the_start(tmp_path):
    write_cib_files(tmp_path, b"<cib/>", "1")
    (tmp_path / CIB_NAME).write_bytes(b"<ci")
    (problem,), _ = play(tmp_path, lambda journal, *_: journal.close())
    assert "was modified outside Paceline" in problem


def test_cib_is_not_used_beside_a_checkpoint_or_without_a_version(tmp_path):
    async def story(journal, *_):
        journal.write(entry(1, checkpoint=b"all"))
        journal.write_cib(WriteCib(configuration=b"<cib/>", version="1"))
        await journal.close()
        again = FileJournal(print, tmp_path, on_problem=pytest.fail)
        assert again.read().cib is None
        await again.close()

    assert play(tmp_path, story) == ([], [])
    digest = tmp_path / DIGEST_NAME
    digest.write_text(digest.read_text().splitlines()[0])
    assert read_cib_copy(tmp_path) is None


def test_cib_is_written_again_after_a_write_that_failed(tmp_path):
    obstacle = tmp_path / OLDER_FOLDER
    obstacle.touch()

    async def run():
        problems = asyncio.Queue()
        cib = CibOnDisk(tmp_path, on_problem=problems.put_nowait, loop=asyncio.get_running_loop())
        cib.write(WriteCib(configuration=b"<one/>", version="1"))
        assert "cannot write" in await problems.get()
        obstacle.unlink()
        cib.write(WriteCib(configuration=b"<two/>", version="2"))
        await cib.close()

    asyncio.run(asyncio.wait_for(run(), 60))
    assert (tmp_path / CIB_NAME).read_bytes() == b"<two/>"


def test_configuration_that_lost_is_kept_without_complaint(tmp_path):
    async def story(journal, *_):
        journal.keep_cib(KeepCib(configuration=b"<cib/>", version="1"))
        await journal.close()
        await asyncio.sleep(0)

    assert play(tmp_path, story) == ([], [])


@pytest.mark.parametrize(("method", "effect"), [("write_cib", WriteCib), ("keep_cib", KeepCib)])
def test_bug_while_a_configuration_is_written_reaches_the_daemon(tmp_path, method, effect):
    async def story(journal, _, errors):
        getattr(journal, method)(effect(configuration="not bytes", version="1"))
        await until(lambda: errors)

    problems, (error,) = play(tmp_path, story)
    assert (problems, type(error)) == ([], TypeError)
