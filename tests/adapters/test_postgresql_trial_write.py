"""The PostgreSQL agent's trial write, on file systems that really refuse it."""

import errno
import os
import struct
from pathlib import Path

import pytest
from tests.full_disk import small_disk

from paceline.adapters.postgresql.trial_write import find_write_failure
from paceline.ports.postgresql.storage import DiskTrouble, WriteFailure

SEGMENT = "000000010000000000000001"


def make_data(data: Path, wal: Path | None = None) -> Path:
    for name in ("base", "pg_tblspc"):
        (data / name).mkdir(parents=True)
    (data / "pg_wal").symlink_to(wal) if wal else (data / "pg_wal").mkdir()
    (data / "pg_wal" / SEGMENT).write_bytes(bytes(1 << 20))
    return data


@pytest.mark.parametrize(
    "trouble", [DiskTrouble.FULL, DiskTrouble.NO_INODES, DiskTrouble.READ_ONLY]
)
def test_failure_names_the_file_system_and_what_it_lacks(
    tmp_path: Path, trouble: DiskTrouble
) -> None:
    with small_disk(tmp_path / "disk") as disk:
        data = make_data(disk.folder / "data")
        assert find_write_failure(data, is_stopped=True, may_recycle=False) is None
        if trouble is DiskTrouble.READ_ONLY:
            disk.make_read_only()
        else:
            disk.fill(inodes=trouble is DiskTrouble.NO_INODES)
        found = find_write_failure(data, is_stopped=False, may_recycle=False)
        assert found == WriteFailure(str(data / "pg_wal"), str(disk.folder), trouble)


def test_wal_disk_is_full_without_room_for_a_segment(tmp_path: Path) -> None:
    with small_disk(tmp_path / "wal") as disk:
        data = make_data(tmp_path / "data", disk.folder)
        (disk.folder / "other").write_bytes(bytes(5 << 19))
        found = find_write_failure(data, is_stopped=False, may_recycle=False)
        assert found == WriteFailure(str(disk.folder), str(disk.folder), DiskTrouble.FULL)


def test_full_tablespace_is_told_apart(tmp_path: Path) -> None:
    with small_disk(tmp_path / "space") as disk:
        data, own = make_data(tmp_path / "data"), disk.folder / "PG_15_1"
        own.mkdir()
        (data / "pg_tblspc/16400").symlink_to(disk.folder)
        disk.fill()
        found = find_write_failure(data, is_stopped=False, may_recycle=False)
        assert found == WriteFailure(str(own), str(disk.folder), DiskTrouble.FULL, True)


@pytest.mark.parametrize(
    ("code", "trouble"), [(errno.EDQUOT, DiskTrouble.QUOTA), (errno.ENOMEM, None)]
)
def test_stopped_server_must_be_able_to_allocate_a_segment(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, code: int, trouble: DiskTrouble | None
) -> None:
    def refuse(*_: int) -> None:
        raise OSError(code, os.strerror(code))

    monkeypatch.setattr(os, "posix_fallocate", refuse)
    found = find_write_failure(make_data(tmp_path), is_stopped=True, may_recycle=False)
    assert (found and found.trouble) == trouble


@pytest.mark.parametrize("is_stopped", [False, True])
def test_primary_needs_no_room_while_it_has_a_recycled_segment(
    tmp_path: Path, is_stopped: bool
) -> None:
    def write_header(segment: str, number: int) -> None:
        with (data / "pg_wal" / segment).open("wb") as file:
            file.write(struct.pack("=8xQ8xQII", number << 20, 7, 1 << 20, 8192).ljust(1 << 20))

    with small_disk(tmp_path / "wal") as disk:
        data, last = make_data(tmp_path / "data", disk.folder), SEGMENT[:-1] + "2"
        (disk.folder / "other").write_bytes(bytes(3 << 19))
        write_header(SEGMENT, 1)
        write_header(last, 0)
        assert find_write_failure(data, is_stopped=is_stopped, may_recycle=True) is None
        assert find_write_failure(data, is_stopped=is_stopped, may_recycle=False)
        write_header(last, 2)
        assert find_write_failure(data, is_stopped=is_stopped, may_recycle=True)
