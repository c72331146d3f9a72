"""What a daemon notes of its operations, and what the next one reads of it."""

from pathlib import Path

import pytest

from paceline.adapters.executor import operation_log
from paceline.adapters.executor.operation_log import (
    OpenOperation,
    OperationLog,
    read_open_operations,
)
from paceline.adapters.storage.boot_files import BootFiles


def operation(name: str) -> OpenOperation:
    return OpenOperation(operation_id=name, argv=("/bin/agent", "start"), task="start", until_ms=7)


def read(folder: Path) -> dict[str, tuple[int, int]]:
    """Return the process and its start of each operation that is open."""
    _, found = read_open_operations(BootFiles(folder))
    return {one.operation_id: (one.pid, one.start_time) for one in found}


def test_what_has_not_ended_is_found_with_its_process(tmp_path: Path) -> None:
    log = OperationLog(BootFiles(tmp_path / "operations"), 3)
    for name in ("a", "b", "c"):
        log.begun(operation(name))
    log.spawned("a", 11, 1100)
    log.spawned("b", 12, 1200)
    log.ended("b")
    log.close()
    (name,), (first, _) = read_open_operations(BootFiles(tmp_path / "operations"))
    path = tmp_path / "operations" / name
    assert path.name == "3.log"
    assert path.stat().st_mode & 0o777 == 0o600
    assert path.parent.stat().st_mode & 0o777 == 0o700
    assert (first.argv, first.task, first.until_ms) == (("/bin/agent", "start"), "start", 7)
    assert read(tmp_path / "operations") == {"a": (11, 1100), "c": (0, 0)}


def test_nothing_is_left_when_all_has_ended(tmp_path: Path) -> None:
    log = OperationLog(BootFiles(tmp_path), 1)
    log.begun(operation("a"))
    log.ended("a")
    log.close()
    assert list(tmp_path.iterdir()) == []
    assert read_open_operations(BootFiles(tmp_path / "absent")) == ((), ())


def test_torn_line_is_passed_over(tmp_path: Path) -> None:
    log = OperationLog(BootFiles(tmp_path), 1)
    log.begun(operation("a"))
    log.begun(operation("b"))
    log.close()
    path = tmp_path / "1.log"
    path.write_bytes(path.read_bytes()[:-5] + b"\n")
    (tmp_path / "notes.txt").write_text("not ours")
    assert read(tmp_path) == {"a": (0, 0)}


def test_large_log_is_written_anew_with_what_is_open(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(operation_log, "LOG_BYTES_MAX", 2000)
    log = OperationLog(BootFiles(tmp_path), 1)
    log.begun(operation("long"))
    log.spawned("long", 5, 500)
    sizes = []
    for number in range(100):
        log.begun(operation(f"short{number}"))
        log.ended(f"short{number}")
        sizes.append((tmp_path / "1.log").stat().st_size)
    assert max(sizes) <= 2000
    assert max(sizes[50:]) > min(sizes[50:]), "it goes on in the new file"
    assert [path.name for path in tmp_path.iterdir()] == ["1.log"]
    log.begun(operation("last"))
    log.close()
    assert read(tmp_path) == {"long": (5, 500), "last": (0, 0)}
