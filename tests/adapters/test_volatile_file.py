"""The next daemon gets the newest complete state, and never an outdated one."""

import errno
import os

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


def test_failed_write_leaves_nothing_and_is_reported_once(tmp_path, monkeypatch):
    def refuse(*arguments):
        raise OSError(errno.ENOSPC, "No space left on device")

    problems = []
    file = VolatileFile(tmp_path, problems.append)
    file.write(b"first")
    with monkeypatch.context() as patch:
        patch.setattr(os, "open", refuse)
        file.write(b"second")
        file.write(b"third")
    assert found(tmp_path) == b""
    assert len(problems) == 1
    file.write(b"again")
    assert found(tmp_path) == b"again"
