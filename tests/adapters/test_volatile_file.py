"""The next daemon gets the newest complete state, and never an outdated one."""

import errno
import os

import pytest

from paceline.adapters.storage.volatile_file import RESERVED_BYTES_MIN, VolatileFile


def found(folder):
    return VolatileFile(folder, print).found


def test_each_daemon_finds_the_last_content_of_the_one_before(tmp_path):
    assert found(tmp_path) == b""
    for content in (b"a long first state", b"second", b"third", b""):
        VolatileFile(tmp_path, print).write(content)
        assert found(tmp_path) == content
    for status in (path.stat() for path in tmp_path.iterdir()):
        assert status.st_mode & 0o777 == 0o600
        assert status.st_blocks * 512 >= RESERVED_BYTES_MIN


def test_write_that_was_cut_short_leaves_the_one_before(tmp_path):
    file = VolatileFile(tmp_path, print)
    file.write(b"first")
    file.write(b"second")
    torn = tmp_path / "volatile.0"
    torn.write_bytes(torn.read_bytes().replace(b"second", b"sec\0\0\0"))
    assert found(tmp_path) == b"first"


def test_files_stay_open_and_are_created_again_if_deleted(tmp_path, monkeypatch):
    file = VolatileFile(tmp_path, print)
    file.write(b"a long first state")
    file.write(b"second")
    with monkeypatch.context() as patch:
        patch.setattr(os, "open", None)
        file.write(b"third")
    assert found(tmp_path) == b"third"
    for path in tmp_path.iterdir():
        path.unlink()
    file.write(b"fourth")
    assert found(tmp_path) == b"fourth"
    file.close()


def test_short_writes_are_continued(tmp_path, monkeypatch):
    pwrite = os.pwrite
    monkeypatch.setattr(os, "pwrite", lambda file, raw, at: pwrite(file, raw[:3], at))
    VolatileFile(tmp_path, print).write(b"in many parts")
    assert found(tmp_path) == b"in many parts"


@pytest.mark.parametrize("call", ["open", "pwrite"])
def test_failed_write_leaves_nothing_and_is_reported_once(tmp_path, monkeypatch, call):
    def refuse(*arguments):
        raise OSError(errno.ENOSPC, "No space left on device")

    problems = []
    file = VolatileFile(tmp_path, problems.append)
    file.write(b"first")
    with monkeypatch.context() as patch:
        patch.setattr(os, call, refuse)
        file.write(b"second")
        file.write(b"third")
    assert found(tmp_path) == b""
    assert len(problems) == 1
    file.write(b"again")
    assert found(tmp_path) == b"again"
