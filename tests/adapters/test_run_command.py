"""A program that is waited for: it ends in time, whatever it prints or leaves behind."""

import os
import signal
from pathlib import Path

import pytest

from paceline.adapters.process import run_command
from paceline.adapters.process.run_command import (
    CHUNK_BYTES,
    Completed,
    run_bounded,
    run_on_terminal,
)
from paceline.cli.installing import install

ENVIRONMENT = {"PATH": "/usr/bin:/bin"}
PATIENCE_MS = 20_000


def shell(line: str, timeout_ms: int = PATIENCE_MS, stdin: bytes = b"") -> Completed:
    return run_bounded(("/bin/sh", "-c", line), ENVIRONMENT, timeout_ms, stdin)


def test_input_outputs_and_status_come_through_and_nothing_stays_open() -> None:
    before = set(os.listdir("/proc/self/fd"))
    done = shell("cat; echo bad >&2; exit 3", stdin=b"good")
    assert done == Completed(rc=3, out=b"good", err=b"bad\n", has_timed_out=False)
    assert len(os.listdir("/proc/self/fd")) <= len(before)


def test_more_than_a_pipe_holds_is_read_and_kept_up_to_the_limit() -> None:
    words = ("/bin/sh", "-c", "head -c 500000 /dev/zero")
    done = run_bounded(words, ENVIRONMENT, PATIENCE_MS, output_bytes_max=100_001)
    assert (done.rc, len(done.out)) == (0, 100_001)


def test_input_that_would_block_is_refused() -> None:
    with pytest.raises(ValueError, match="the input is too large for a pipe"):
        shell("true", stdin=bytes(CHUNK_BYTES))


def test_program_that_is_not_there_is_named(tmp_path: Path) -> None:
    done = run_bounded((f"{tmp_path}/none",), ENVIRONMENT, PATIENCE_MS)
    assert done == Completed(rc=127, err=f"{tmp_path}/none: No such file or directory".encode())


def test_who_is_left_behind_with_the_output_is_not_waited_for() -> None:
    done = shell("sleep 60 & echo $!")
    os.kill(int(done.out), signal.SIGKILL)
    assert (done.rc, done.has_timed_out) == (0, False)


def test_time_limit_holds_for_who_prints_faster_than_it_is_read(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(run_command, "CHUNK_BYTES", 4)
    done = shell("exec head -c 2000000 /dev/zero", timeout_ms=50)
    assert (done.rc, done.has_timed_out) == (-signal.SIGTERM, True)


def test_who_does_not_listen_is_killed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(run_command, "TERM_GRACE_MS", 10)
    before = signal.signal(signal.SIGTERM, signal.SIG_IGN)  # inherited: deaf from the first moment
    try:
        done = shell("sleep 20", timeout_ms=10)
    finally:
        signal.signal(signal.SIGTERM, before)
    assert (done.rc, done.has_timed_out) == (-signal.SIGKILL, True)


def test_program_on_the_terminal_gives_its_status() -> None:
    assert run_on_terminal(("sh", "-c", "exit $WANTED"), {"WANTED": "4"}) == 4


def test_python_without_pidfd_open_is_named_and_starts_nothing(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    monkeypatch.delattr(os, "pidfd_open")
    done = shell(f"touch {tmp_path}/ran")
    assert done.rc == 127 and b"was built without os.pidfd_open" in done.err
    assert not (tmp_path / "ran").exists()
    monkeypatch.setattr(os, "geteuid", lambda: 1)  # Whatever happens, nothing is installed.
    assert install([]) == 1
    assert "your distribution's python3" in capsys.readouterr().err
