"""The journal on a real disk."""

import asyncio
import errno
import itertools
import os
import tracemalloc
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st
from tests.forgetful_disk import ForgetfulDisk
from tests.full_disk import small_disk

from paceline.adapters.storage.cib_mirror import (
    OLDER_FOLDER,
    OLDER_MAX,
    SUPERSEDED_FOLDER,
    SUPERSEDED_MAX,
    check_cib_files,
    keep_superseded,
    read_cib_copy,
    write_cib_files,
)
from paceline.adapters.storage.journal import FileJournal, JournalFile
from paceline.adapters.storage.journal_format import (
    HEADER,
    OtherFormatError,
    RecordKind,
    decode_journal,
    encode_record,
    first_digest,
)
from paceline.replica.effects import KeepCib, WriteCib, WriteJournal
from paceline.replica.events import JournalFailed, JournalWritten
from paceline.replica.identity import CibCopy, Stored


def entry(sequence: int, *records: bytes, checkpoint: bytes | None = None) -> WriteJournal:
    return WriteJournal(sequence=sequence, records=records, checkpoint=checkpoint)


def written(folder: Path, *batches: WriteJournal) -> None:
    file = JournalFile(folder)
    file.open()
    for batch in batches:
        file.append((batch,))
    file.close()


def test_records_come_back_after_the_last_checkpoint(tmp_path: Path) -> None:
    written(
        tmp_path, entry(1, b"old"), entry(2, b"one", b"two", checkpoint=b"all"), entry(3, b"three")
    )
    stored = JournalFile(tmp_path).open()
    assert (stored.checkpoint, stored.records) == (b"all", (b"one", b"two", b"three"))
    assert not stored.was_damaged


def test_journal_of_a_newer_release_is_refused_and_left_as_it_is(tmp_path: Path) -> None:
    written(tmp_path, entry(1, checkpoint=b"all"))
    journal = tmp_path / "journal"
    newer = journal.read_bytes().replace(b"journal 1\n", b"journal 2\n")
    journal.write_bytes(newer)
    with pytest.raises(OtherFormatError, match=r"format 2.*paceline upgrade undo"):
        JournalFile(tmp_path).open()
    assert {path.name for path in tmp_path.iterdir()} == {"journal", "journal.spare"}
    assert journal.read_bytes() == newer


def test_what_was_confirmed_is_there_after_a_power_loss(
    tmp_path: Path, disk: ForgetfulDisk
) -> None:
    folder = tmp_path / "state"
    file = JournalFile(folder)
    file.open()
    for batch in (entry(1, b"one"), entry(2, b"two", checkpoint=b"all"), entry(3, b"three")):
        file.append((batch,))
        disk.lose_power(tmp_path)
        file = JournalFile(folder)
        stored = file.open()
        assert not stored.was_damaged
        assert stored.records[-1] == batch.records[-1]
    assert (stored.checkpoint, stored.records) == (b"all", (b"two", b"three"))


def test_what_a_disk_refused_to_keep_is_written_again_whole(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """After a failed fdatasync the kernel has dropped what it could not write."""
    file = JournalFile(tmp_path)
    file.open()
    file.append((entry(1, b"one"),))
    size = (tmp_path / "journal").stat().st_size
    sync = os.fdatasync

    def fail(descriptor: int) -> None:
        os.truncate(tmp_path / "journal", size + 3)
        monkeypatch.setattr(os, "fdatasync", sync)
        raise OSError(errno.EIO, "Input/output error")

    monkeypatch.setattr(os, "fdatasync", fail)
    with pytest.raises(OSError, match="Input/output"):
        file.append((entry(2, b"two"),))
    file.append((entry(2, b"two"),))
    file.append((entry(3, b"three"),))
    file.close()
    stored = JournalFile(tmp_path).open()
    assert (stored.records, stored.was_damaged) == ((b"one", b"two", b"three"), False)


def test_configuration_is_there_after_a_power_loss(tmp_path: Path, disk: ForgetfulDisk) -> None:
    write_cib_files(tmp_path / "state", b"<cib one/>", "1")
    write_cib_files(tmp_path / "state", b"<cib two/>", "2")
    disk.lose_power(tmp_path)
    assert read_whole(tmp_path / "state").cib == CibCopy(configuration=b"<cib two/>", version="2")


def test_torn_end_is_put_aside_and_the_rest_kept(tmp_path: Path) -> None:
    written(tmp_path, entry(1, b"one"), entry(2, b"two"))
    path = tmp_path / "journal"
    os.truncate(path, path.stat().st_size - 1)
    file = JournalFile(tmp_path)
    stored = file.open()
    assert stored.records == (b"one",)
    assert stored.was_damaged
    assert "torn" in stored.detail
    file.append((entry(3, b"three"),))
    file.close()
    assert JournalFile(tmp_path).open().records == (b"one", b"three")
    assert len(list(tmp_path.glob("journal.damaged-*"))) == 1


def test_nothing_after_an_altered_place_is_believed(tmp_path: Path) -> None:
    written(tmp_path, entry(1, b"one"), entry(2, b"two"), entry(3, b"three"))
    path = tmp_path / "journal"
    path.write_bytes(path.read_bytes().replace(b"two", b"tvo"))
    stored = JournalFile(tmp_path).open()
    assert stored.records == (b"one",)
    assert "altered" in stored.detail


def test_file_that_is_no_journal_is_put_aside(tmp_path: Path) -> None:
    (tmp_path / "journal").write_bytes(b"something else")
    stored = JournalFile(tmp_path).open()
    assert (stored.records, stored.was_damaged) == ((), True)


@pytest.mark.parametrize("kept", [0, 40, -1], ids=["lost", "altered", "torn"])
def test_journal_is_damaged_until_something_is_written_after_it(tmp_path: Path, kept: int) -> None:
    """A daemon that never was in step with the others begins again, and knows no more."""
    written(tmp_path, entry(1, b"one"), entry(2, b"two"))
    write_cib_files(tmp_path, b"<cib/>", "3.7.abcd")
    path = tmp_path / "journal"
    path.write_bytes(path.read_bytes()[:kept])
    first = JournalFile(tmp_path).open()
    file = JournalFile(tmp_path)
    second = file.open()
    assert (first.was_damaged, second.was_damaged) == (True, True)
    assert (first.records, "nothing has been written to it since" in second.detail) == (
        second.records,
        True,
    )
    file.append((entry(3, b"three"),))
    third = JournalFile(tmp_path).open()
    assert (third.records, third.was_damaged) == ((*first.records, b"three"), False)


@pytest.mark.parametrize("is_there", [True, False])
def test_lost_journal_is_noticed_when_a_configuration_was_written(
    tmp_path: Path, is_there: bool
) -> None:
    written(tmp_path, entry(1, b"one"))
    write_cib_files(tmp_path, b"<cib/>", "3.7.abcd")
    path = tmp_path / "journal"
    path.unlink()
    if is_there:
        path.touch()
    stored = JournalFile(tmp_path).open()
    assert stored.was_damaged
    assert "empty or missing" in stored.detail


@pytest.mark.parametrize(
    ("name", "content"),
    [("cib.xml", b""), ("cib.xml", b"<ci"), ("cib.xml.sha256", b"0000  cib.xml\n")],
)
def test_damaged_cib_is_put_aside_and_told(tmp_path: Path, name: str, content: bytes) -> None:
    write_cib_files(tmp_path, b"<cib/>", "3.7.abcd")
    assert check_cib_files(tmp_path) == ""
    (tmp_path / name).write_bytes(content)
    told = check_cib_files(tmp_path)
    [aside] = tmp_path.glob("cib.xml.damaged-*")
    assert aside.name in told
    write_cib_files(tmp_path, b"<cib/>", "3.7.abcd")
    assert list((tmp_path / "cib.older").iterdir()) == []
    assert check_cib_files(tmp_path) == ""


def test_files_are_private(tmp_path: Path) -> None:
    folder = tmp_path / "state"
    written(folder, entry(1, b"one"))
    assert folder.stat().st_mode & 0o777 == 0o700
    assert (folder / "journal").stat().st_mode & 0o777 == 0o600


@given(st.lists(st.binary(max_size=50), max_size=8), st.data())
def test_a_cut_or_changed_file_gives_a_beginning_of_what_was_written(
    records: list[bytes], data: st.DataObject
) -> None:
    raw, digest = HEADER, first_digest()
    for record in records:
        encoded, digest = encode_record(RecordKind.ENTRY, record, digest)
        raw += encoded
    assert decode_journal(raw).records == tuple(records)
    at = data.draw(st.integers(0, len(raw) - 1))
    cut = decode_journal(raw[:at])
    assert cut.records == tuple(records[: len(cut.records)])
    changed = decode_journal(raw[:at] + bytes((raw[at] ^ 0x41,)) + raw[at + 1 :])
    assert changed.fault
    assert changed.records == tuple(records[: len(changed.records)])


def read_whole(folder: Path) -> Stored:
    """Read the folder as a starting daemon does."""

    async def play() -> Stored:
        journal = FileJournal(lambda event: None, folder, on_problem=lambda problem: None)
        stored = journal.read()
        await journal.close()
        return stored

    return asyncio.run(play())


def test_cib_is_returned_only_where_the_journal_holds_nothing(tmp_path: Path) -> None:
    written(tmp_path, entry(1, b"one"))
    write_cib_files(tmp_path, b"<cib/>", "3.7.abcd")
    assert read_whole(tmp_path).cib is None
    (tmp_path / "journal").unlink()
    copy = CibCopy(configuration=b"<cib/>", version="3.7.abcd")
    assert read_whole(tmp_path).cib == copy
    assert read_whole(tmp_path).cib == copy, "nothing was written yet: it is looked at again"


def test_cib_that_is_not_what_was_written_is_not_returned(tmp_path: Path) -> None:
    write_cib_files(tmp_path, b"<cib/>", "3.7.abcd")
    (tmp_path / "cib.xml").write_bytes(b"<cib />")
    assert read_whole(tmp_path).cib is None


def test_batch_is_confirmed_with_its_last_sequence(tmp_path: Path) -> None:
    async def play() -> None:
        events: list[JournalWritten | JournalFailed] = []
        journal = FileJournal(events.append, tmp_path, on_problem=pytest.fail)
        journal.read()
        for number in range(1, 6):
            journal.write(entry(number, b"x%d" % number))
        await journal.close()
        assert events[-1] == JournalWritten(sequence=5)
        assert len(events) == 2  # the first alone, the rest as one batch

    asyncio.run(play())
    assert JournalFile(tmp_path).open().records == (b"x1", b"x2", b"x3", b"x4", b"x5")


def test_full_disk_is_told_and_written_again_later(tmp_path: Path) -> None:
    """A file size limit refuses as a full disk does; it is lifted after the failure."""
    import resource
    import signal

    async def play() -> None:
        arrived = asyncio.Event()
        events: list[JournalWritten | JournalFailed] = []

        def take(event: JournalWritten | JournalFailed) -> None:
            events.append(event)
            arrived.set()

        journal = FileJournal(take, tmp_path, on_problem=pytest.fail)
        journal.read()
        limits = resource.getrlimit(resource.RLIMIT_FSIZE)
        resource.setrlimit(resource.RLIMIT_FSIZE, (100, limits[1]))
        try:
            journal.write(entry(1, b"x" * 200))
            await arrived.wait()
        finally:
            resource.setrlimit(resource.RLIMIT_FSIZE, limits)
        assert isinstance(events[0], JournalFailed)
        arrived.clear()
        await arrived.wait()
        assert events[1] == JournalWritten(sequence=1)
        await journal.close()

    before = signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
    try:
        asyncio.run(play())
    finally:
        signal.signal(signal.SIGXFSZ, before)
    assert JournalFile(tmp_path).open().records == (b"x" * 200,)


def test_cib_is_replaced_and_older_versions_kept(tmp_path: Path) -> None:
    async def play() -> None:
        journal = FileJournal(lambda _event: None, tmp_path, on_problem=pytest.fail)
        journal.read()
        journal.write_cib(WriteCib(configuration=b"<cib one/>", version="1"))
        await journal.close()
        journal = FileJournal(lambda _event: None, tmp_path, on_problem=pytest.fail)
        journal.read()
        journal.write_cib(WriteCib(configuration=b"<cib two/>", version="2"))
        await journal.close()

    asyncio.run(play())
    assert (tmp_path / "cib.xml").read_bytes() == b"<cib two/>"
    assert (tmp_path / "cib.xml.sha256").read_text().endswith("  cib.xml\n# version 2\n")
    older = sorted((tmp_path / "cib.older").iterdir())
    assert [path.read_bytes() for path in older] == [b"<cib one/>"]


def test_of_versions_that_come_fast_only_the_newest_is_written(tmp_path: Path) -> None:
    async def play() -> None:
        journal = FileJournal(lambda _event: None, tmp_path, on_problem=pytest.fail)
        journal.read()
        for number in range(1, 5):
            content = b"<cib n='%d'/>" % number
            journal.write_cib(WriteCib(configuration=content, version=str(number)))
        await journal.close()

    asyncio.run(play())
    assert (tmp_path / "cib.xml").read_bytes() == b"<cib n='4'/>"
    older = sorted((tmp_path / "cib.older").iterdir())
    assert [path.read_bytes() for path in older] == [b"<cib n='1'/>"]


def test_copy_that_is_not_what_was_written_is_none(tmp_path: Path) -> None:
    write_cib_files(tmp_path, b"<cib/>", "1")
    assert read_cib_copy(tmp_path) == CibCopy(configuration=b"<cib/>", version="1")
    (tmp_path / "cib.xml").write_bytes(b"<cib />")
    assert read_cib_copy(tmp_path) is None


def test_configuration_that_lost_has_a_file_of_its_own_and_the_oldest_go(tmp_path: Path) -> None:
    async def play() -> None:
        journal = FileJournal(lambda _event: None, tmp_path, on_problem=pytest.fail)
        journal.read()
        for number in range(SUPERSEDED_MAX + 2):
            content = f"<cib n='{number}'/>".encode()
            journal.keep_cib(KeepCib(configuration=content, version=f"6.{number}.ab/c"))
        await journal.close()

    asyncio.run(play())
    kept = sorted((tmp_path / "cib.superseded").iterdir())
    assert len(kept) == SUPERSEDED_MAX
    assert (tmp_path / "cib.superseded" / "cib-6.9.ab_c.xml").read_bytes() == b"<cib n='9'/>"


def test_oldest_versions_are_pruned_when_there_are_too_many(tmp_path: Path) -> None:
    last = OLDER_MAX + 3
    for number in range(1, last + 1):
        write_cib_files(tmp_path, b"%d" % number, str(number))
    kept = [int(path.read_bytes()) for path in sorted((tmp_path / OLDER_FOLDER).iterdir())]
    assert kept == list(range(last - OLDER_MAX, last))


def test_oldest_superseded_configurations_are_pruned_whatever_their_names(tmp_path: Path) -> None:
    versions = [str(number) for number in range(SUPERSEDED_MAX + 2, 0, -1)]
    for age, version in enumerate(versions):
        keep_superseded(tmp_path, version.encode(), version)
        os.utime(tmp_path / SUPERSEDED_FOLDER / f"cib-{version}.xml", (age, age))
    kept = {path.read_text() for path in (tmp_path / SUPERSEDED_FOLDER).iterdir()}
    assert kept == set(versions[2:])


def test_small_journal_is_read_with_little_memory(tmp_path: Path) -> None:
    written(tmp_path, entry(1, b"one"))
    tracemalloc.start()
    try:
        JournalFile(tmp_path).open()
        _, peak = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert peak < 16 * 1024 * 1024


def no_room(_file: int) -> None:
    raise OSError(errno.ENOSPC, "no room")


@pytest.mark.parametrize(("checkpoint", "records"), [(None, (b"one", b"two")), (b"all", (b"two",))])
def test_refused_batch_keeps_its_place_before_what_came_meanwhile(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    checkpoint: bytes | None,
    records: tuple[bytes, ...],
) -> None:
    monkeypatch.setattr("paceline.adapters.storage.journal.RETRY_SECONDS", 0.01)

    async def play() -> None:
        events: asyncio.Queue[JournalWritten | JournalFailed] = asyncio.Queue()
        journal = FileJournal(events.put_nowait, tmp_path, on_problem=pytest.fail)
        journal.read()
        with monkeypatch.context() as full:
            full.setattr(os, "fdatasync", no_room)
            journal.write(entry(1, b"one"))
            journal.write(entry(2, b"two", checkpoint=checkpoint))
            assert isinstance(await events.get(), JournalFailed)
        assert await events.get() == JournalWritten(sequence=2)
        await journal.close()

    asyncio.run(asyncio.wait_for(play(), 20))
    assert JournalFile(tmp_path).open().records == records


def test_changes_keep_their_order_when_the_disk_refuses_several_attempts(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("paceline.adapters.storage.journal.RETRY_SECONDS", 0.01)
    records = tuple(b"change %d" % number for number in range(6))

    async def play() -> None:
        events: asyncio.Queue[JournalWritten | JournalFailed] = asyncio.Queue()
        journal = FileJournal(events.put_nowait, tmp_path, on_problem=pytest.fail)
        journal.read()
        attempts = itertools.count(1)

        def refuse(_file: int) -> None:
            # The journal reports only a new error, and the test waits for each attempt.
            raise OSError(errno.ENOSPC, f"no room at attempt {next(attempts)}")

        with monkeypatch.context() as full:
            full.setattr(os, "fdatasync", refuse)
            for sequence, record in enumerate(records, start=1):
                journal.write(entry(sequence, record))
                while (await events.get()).sequence != sequence:
                    pass
        while not isinstance(event := await events.get(), JournalWritten):
            pass
        assert event.sequence == len(records)
        await journal.close()

    asyncio.run(asyncio.wait_for(play(), 20))
    assert JournalFile(tmp_path).open().records == records


def test_daemon_can_end_on_a_full_disk_and_the_journal_is_as_it_was(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    written(tmp_path, entry(1, b"one"))
    events: list[JournalWritten | JournalFailed] = []

    async def play() -> None:
        journal = FileJournal(events.append, tmp_path, on_problem=pytest.fail)
        journal.read()
        monkeypatch.setattr(os, "fdatasync", no_room)
        journal.write(entry(2, checkpoint=b"all"))
        await journal.close()

    asyncio.run(asyncio.wait_for(play(), 20))
    assert [type(each) for each in events] == [JournalFailed]
    assert [path.name for path in tmp_path.iterdir()] == ["journal"]
    assert JournalFile(tmp_path).open().records == (b"one",)


def test_what_a_crash_left_of_a_checkpoint_is_not_in_the_next_one(tmp_path: Path) -> None:
    written(tmp_path, entry(1, b"one"))
    (tmp_path / "journal.new").write_bytes(b"half of it")
    written(tmp_path, entry(2, checkpoint=b"all"))
    stored = JournalFile(tmp_path).open()
    assert (stored.checkpoint, stored.was_damaged) == (b"all", False)


def test_configuration_that_lost_and_cannot_be_kept_is_told(tmp_path: Path) -> None:
    (tmp_path / SUPERSEDED_FOLDER).touch()

    async def play() -> None:
        problems: asyncio.Queue[str] = asyncio.Queue()
        journal = FileJournal(print, tmp_path, on_problem=problems.put_nowait)
        journal.keep_cib(KeepCib(configuration=b"<cib/>", version="1"))
        assert "cannot keep a copy" in await problems.get()
        await journal.close()

    asyncio.run(asyncio.wait_for(play(), 20))


def test_journal_is_written_through_checkpoints_on_a_disk_that_stays_full(tmp_path: Path) -> None:
    with small_disk(tmp_path / "disk") as disk:
        file = JournalFile(disk.folder)
        file.open()
        file.append((entry(0, checkpoint=b"first"),))
        for number in range(1, 30):
            disk.fill()
            checkpoint = bytes([number]) * 50_000 if number % 5 == 0 else None
            file.append((entry(number, bytes([number]) * 9000, checkpoint=checkpoint),))
        file.close()
        stored = JournalFile(disk.folder).open()
    assert stored.checkpoint == bytes([25]) * 50_000
    assert [each[0] for each in stored.records] == [25, 26, 27, 28, 29]


def test_no_write_goes_to_the_replaced_journal_after_a_failed_move_into_the_spare_file(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def refuse(_: Path) -> None:
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    with small_disk(tmp_path / "disk") as disk:
        file = JournalFile(disk.folder)
        file.open()
        file.append((entry(0, checkpoint=b"first"),))
        disk.fill()
        with monkeypatch.context() as patched, pytest.raises(OSError, match="No space"):
            patched.setattr("paceline.adapters.storage.journal.sync_folder", refuse)
            file.append((entry(1, b"1" * 9000),))
        disk.empty()
        file.append((entry(1, b"1" * 9000), entry(2, b"2")))
        file.close()
        assert JournalFile(disk.folder).open().records == (b"1" * 9000, b"2")


def test_spare_file_that_was_opened_to_others_becomes_a_private_journal(tmp_path: Path) -> None:
    with small_disk(tmp_path / "disk") as disk:
        written(disk.folder, entry(0, checkpoint=b"first"))
        (disk.folder / "journal.spare").chmod(0o644)
        disk.fill()
        written(disk.folder, entry(1, b"1" * 9000))
        assert (disk.folder / "journal").stat().st_mode & 0o777 == 0o600
