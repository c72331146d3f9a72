"""What is saved of an agent's processes when its time is over."""

import os
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from paceline.adapters.process.diagnosis import (
    FILES_MAX,
    DiagnosisFolder,
    describe_tree,
    find_process,
)
from paceline.model.secrecy.masking import Secrets

SCRIPT = """sleep 1001 &
(setsid sleep 1002 &)
(sleep 1003 &)
echo; exec sleep 1004"""


@pytest.fixture
def agent() -> Iterator[int]:
    """Return the process id of an agent with a child, a stray in its session, and one outside."""
    process = subprocess.Popen(
        ("sh", "-c", SCRIPT), start_new_session=True, stdout=subprocess.PIPE, text=True
    )
    assert process.stdout is not None
    process.stdout.readline()
    yield process.pid
    os.killpg(process.pid, 9)
    process.wait()
    process.stdout.close()


def sleeper(seconds: int) -> int:
    """Return the process id of `sleep SECONDS`, as soon as it sleeps."""
    until = time.monotonic() + 60
    while time.monotonic() < until:
        for name in filter(str.isdigit, os.listdir("/proc")):
            try:
                is_it = Path(f"/proc/{name}/cmdline").read_bytes() == b"sleep\0%d\0" % seconds
                if is_it and "(sleep) S " in Path(f"/proc/{name}/stat").read_text():
                    return int(name)
            except OSError:
                continue
    raise AssertionError(f"no sleep {seconds}")


def test_children_and_the_session_are_described_and_nobody_else(agent: int) -> None:
    outside = sleeper(1002)
    for seconds in (1001, 1003, 1004):
        sleeper(seconds)
    try:
        text = describe_tree(agent)
    finally:
        os.kill(outside, 9)
    lines = text.splitlines()
    assert lines[0].startswith(f"pid {agent} parent {os.getpid()} state S waits in ")
    assert lines[0].endswith(": sleep 1004")
    assert sorted(line.rpartition(": ")[2] for line in lines if line.startswith("pid ")) == [
        "sleep 1001", "sleep 1003", "sleep 1004",
    ]  # fmt: skip
    assert [line.partition(":")[0] for line in lines[-4:]] == [
        "pressure cpu", "pressure io", "pressure memory", "load",
    ]  # fmt: skip


def test_newest_diagnoses_are_kept_and_files_of_others(tmp_path: Path) -> None:
    folder = tmp_path / "diagnosis"
    folder.mkdir()
    for number in range(FILES_MAX + 3):
        (folder / f"20200101T0000{number:02}-old.txt").touch()
    (folder / "0-notes").touch()
    saved = Path(DiagnosisFolder(folder).save("start of IP/../x", os.getpid(), Secrets()))
    names = sorted(path.name for path in folder.iterdir())
    assert len(names) == FILES_MAX + 1
    assert names[0] == "0-notes"
    assert names[1] == "20200101T000004-old.txt"
    assert saved.parent == folder
    assert saved.name.endswith(f"-start_of_IP_.._x-{os.getpid()}.txt")
    assert saved.stat().st_mode & 0o777 == 0o600
    assert saved.read_text().startswith("start of IP/../x: timed out at ")


def test_name_with_brackets_hides_no_facts(tmp_path: Path) -> None:
    program = tmp_path / "a) S (b"
    program.write_text("#!/bin/sh\necho; read line\n")
    program.chmod(0o755)
    process = subprocess.Popen((program,), stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    assert process.stdout is not None
    process.stdout.readline()
    facts = find_process(process.pid)
    assert facts is not None
    assert (facts.name, facts.parent) == ("a) S (b", os.getpid())
    assert facts.group == os.getpgid(process.pid)
    assert facts.session == os.getsid(process.pid)
    process.communicate()
    assert find_process(process.pid) is None
