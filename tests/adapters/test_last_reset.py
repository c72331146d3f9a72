"""After its boot, a node knows why it was reset."""

import os
from pathlib import Path

import pytest

from paceline.adapters.watchdog.last_reset import UNRECORDED, keep_reset, take_last_reset
from paceline.adapters.watchdog.reset_record import BY_DAEMON, BY_WATCHDOG, ResetRecord
from paceline.model.health.reset import Reset


def record(folder: Path, name: str, why: str) -> None:
    written = ResetRecord(folder / name, "first")
    written.write(why, 5000)
    written.wait(60)


def take(folder: Path, boot_id: str) -> Reset | None:
    (folder / boot_id).mkdir(exist_ok=True)
    return take_last_reset(folder, folder / boot_id, boot_id, booted_ms=9000, root=folder)


def test_reset_is_known_to_all_daemons_of_the_next_boot_and_to_no_other(tmp_path: Path) -> None:
    record(tmp_path, BY_WATCHDOG, "it hung")
    reset = Reset(time_ms=5000, why="it hung")
    found = [take(tmp_path, each) for each in ("first", "second", "second", "third")]
    assert found == [None, reset, reset, None]


def test_reset_without_a_time_is_dated_by_the_boot(tmp_path: Path) -> None:
    written = ResetRecord(tmp_path / BY_DAEMON, "first")
    written.write("its clock stood still", 0)
    written.wait(60)
    assert take(tmp_path, "second").time_ms == 9000


def test_daemons_own_reset_comes_before_that_of_the_watchdog(tmp_path: Path) -> None:
    record(tmp_path, BY_DAEMON, "it was counted as off")
    record(tmp_path, BY_WATCHDOG, "it hung")
    reset = Reset(time_ms=5000, why="it was counted as off", is_by_watchdog=False)
    assert (take(tmp_path, "second"), take(tmp_path, "third")) == (reset, None)


@pytest.mark.parametrize(
    ("status", "reset"), [("32", Reset(time_ms=9000, why=UNRECORDED)), ("0", None), ("1", None)]
)
def test_boot_status_counts_without_a_readable_record(tmp_path, status, reset) -> None:
    (tmp_path / BY_WATCHDOG).write_bytes(b"\0\0")
    (folder := tmp_path / "sys/class/watchdog/watchdog0").mkdir(parents=True)
    (folder / "bootstatus").write_text(f"{status}\n")
    assert take(tmp_path, "second") == reset


def test_reset_that_was_cleaned_up_does_not_return_with_the_next_daemon(tmp_path: Path) -> None:
    (folder := tmp_path / "sys/class/watchdog/watchdog0").mkdir(parents=True)
    (folder / "bootstatus").write_text("32\n")
    assert take(tmp_path, "second") is not None
    keep_reset(tmp_path / "second", None)
    assert take(tmp_path, "second") is None


def test_disk_that_hangs_holds_up_nobody(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    blocked, release = os.pipe()
    fsync = os.fsync
    monkeypatch.setattr(os, "fsync", lambda file: (os.read(blocked, 1), fsync(file)))
    written = ResetRecord(tmp_path / BY_DAEMON, "first")
    written.write("it was counted as off", 5000)
    written.wait(0.05)
    assert take(tmp_path, "second") is None
    os.close(release)
    written.wait(60)
    os.close(blocked)
