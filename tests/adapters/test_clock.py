"""The clocks, and the right to be this node's daemon."""

import fcntl
import os
from pathlib import Path

import pytest

from paceline.adapters.clock import (
    BOOT_ID_FILE_VARIABLE,
    FIRST_PROCESS_STAT,
    KERNEL_BOOT_ID,
    DaemonLife,
    SystemClock,
    read_boot_id,
)
from paceline.model.errors import UnreachableError
from paceline.model.identifiers import NodeId, NodeName


def test_boot_clock_does_not_go_back() -> None:
    clock = SystemClock()
    first = clock.now_ms()
    assert clock.now_ms() >= first
    assert clock.wall_ms() > 1_700_000_000_000


def test_boot_id_is_the_kernels_and_that_of_the_first_process(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.delenv(BOOT_ID_FILE_VARIABLE, raising=False)
    kernels, _, first = read_boot_id().partition(".")
    assert kernels == KERNEL_BOOT_ID.read_text().strip()
    assert int(first) == int(FIRST_PROCESS_STAT.read_text().rpartition(")")[2].split()[19])


def test_boot_id_may_stand_in_a_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    path = tmp_path / "boot"
    monkeypatch.setenv(BOOT_ID_FILE_VARIABLE, str(path))
    with pytest.raises(UnreachableError, match="cannot read the boot id"):
        read_boot_id()
    path.write_bytes(b"\xff")
    with pytest.raises(UnreachableError, match="cannot read the boot id"):
        read_boot_id()
    path.write_text("\n")
    with pytest.raises(UnreachableError, match="is empty"):
        read_boot_id()
    path.write_text("third\n")
    assert read_boot_id() == "third"


def test_folder_that_cannot_be_used_is_named(tmp_path: Path) -> None:
    (tmp_path / "run").write_text("")
    with pytest.raises(UnreachableError, match=f"cannot use {tmp_path}/run"):
        DaemonLife(tmp_path / "run", "a")


def test_lives_of_one_boot_are_counted(tmp_path: Path) -> None:
    numbers = []
    for boot in ("a", "a", "b"):
        life = DaemonLife(tmp_path / "run", boot)
        numbers.append(life.incarnation)
        life.close()
    assert numbers == [1, 2, 1]


def test_second_daemon_is_refused_while_one_lives(tmp_path: Path) -> None:
    life = DaemonLife(tmp_path, "a")
    with pytest.raises(UnreachableError, match="another daemon"):
        DaemonLife(tmp_path, "a")
    life.close()
    assert (tmp_path / "daemon.lock").read_text() == f"{os.getpid()}\n"
    DaemonLife(tmp_path, "a").close()


def test_lock_is_not_inherited(tmp_path: Path) -> None:
    life = DaemonLife(tmp_path, "a")
    held = [
        int(name)
        for name in os.listdir("/proc/self/fd")
        if os.path.realpath(f"/proc/self/fd/{name}") == str((tmp_path / "daemon.lock").resolve())
    ]
    assert held
    assert all(fcntl.fcntl(fd, fcntl.F_GETFD) & fcntl.FD_CLOEXEC for fd in held)
    life.close()


def test_damaged_counter_begins_anew(tmp_path: Path) -> None:
    (tmp_path / "incarnation").write_text("nonsense")
    life = DaemonLife(tmp_path, "a")
    assert life.incarnation == 1
    life.close()


def test_standing_is_remembered_within_the_boot_until_it_is_given_up(tmp_path: Path) -> None:
    def begin(boot: str) -> tuple[DaemonLife, tuple[bool, int]]:
        life = DaemonLife(tmp_path, boot)
        return life, (life.was_current, life.promised)

    life, found = begin("a")
    assert found == (False, 0)
    life.keep_standing(is_current=True, promised=7)
    life.close()
    life, found = begin("a")
    assert found == (True, 7)
    life.close()
    life, found = begin("b")
    assert found == (False, 0), "a boot has its own"
    life.close()
    life, _ = begin("a")
    life.keep_standing(is_current=False, promised=0)
    life.close()
    life, found = begin("a")
    assert found == (False, 0)
    life.close()


def test_connection_to_the_quorum_device_is_remembered_within_the_boot(tmp_path: Path) -> None:
    found = []
    for boot in "aab":
        life = DaemonLife(tmp_path, boot)
        found.append(life.connection)
        life.keep_standing(is_current=True, promised=7, connection="2027-01-09T10:00:01")
        life.close()
    assert found == ["", "2027-01-09T10:00:01", ""]


def test_node_is_remembered_within_the_boot_until_a_clean_leave(tmp_path: Path) -> None:
    life = DaemonLife(tmp_path, "a")
    assert life.find_node() is None
    life.keep_node(NodeId(2), NodeName("worker2"))
    life.close()
    life = DaemonLife(tmp_path, "a")
    assert life.find_node() == (2, "worker2")
    life.close()
    (tmp_path / "node").rename(tmp_path / "kept")
    (tmp_path / "node").write_text("a two worker2")
    life = DaemonLife(tmp_path, "a")
    assert life.find_node() is None
    life.close()
    (tmp_path / "kept").rename(tmp_path / "node")
    life = DaemonLife(tmp_path, "b")
    assert life.find_node() is None, "in a new boot nothing runs"
    life.close()
    life = DaemonLife(tmp_path, "a")
    life.forget_node()
    assert life.find_node() is None
    life.close()
