"""One process: its end, its time limit, its input."""

import asyncio
import os
from pathlib import Path

import pytest
from stuck_disk import StuckDisk

from paceline.adapters.process import spawn as processes
from paceline.adapters.process.diagnosis import DiagnosisFolder, find_process
from paceline.adapters.process.spawn import Command, Ended, RunningProcess


def run(
    folder: Path,
    script: str,
    *,
    timeout_ms: int = 10_000,
    content: bytes = b"",
    is_seen_late: bool = False,
) -> Ended:
    """Run a shell script to its end; `is_seen_late`: nobody looks before it has ended."""

    async def play() -> Ended:
        loop = asyncio.get_running_loop()
        ended: asyncio.Future[Ended] = loop.create_future()
        command = Command(
            argv=("/bin/sh", "-c", script),
            environment={"PATH": "/usr/bin:/bin"},
            timeout_ms=timeout_ms,
            name="test",
            input=content,
        )
        process = RunningProcess(
            command,
            ended.set_result,
            loop=loop,
            diagnosis=DiagnosisFolder(folder),
        )
        if is_seen_late:
            os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)  # noqa: ASYNC222  # the loop stands
        return await ended

    return asyncio.run(play())


def test_exit_status_and_output_are_told(tmp_path: Path) -> None:
    ended = run(tmp_path, "echo out; echo err >&2; exit 3")
    assert (ended.status, ended.signal, ended.output) == (3, 0, b"out\nerr\n")
    assert not ended.has_timed_out


def test_output_of_a_short_run_does_not_wake_the_loop(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    watched: list[int] = []
    add_reader = asyncio.SelectorEventLoop.add_reader

    def counted(loop: asyncio.SelectorEventLoop, descriptor: int, callback: object) -> None:
        watched.append(descriptor)
        add_reader(loop, descriptor, callback)

    monkeypatch.setattr(asyncio.SelectorEventLoop, "add_reader", counted)
    monkeypatch.setattr(processes, "READ_AFTER_SECONDS", 600.0)
    assert run(tmp_path, "echo a; echo b", timeout_ms=600_000).output == b"a\nb\n"
    assert len(watched) == 1, "only the end of the process is watched"


def test_last_words_are_told_of_an_agent_that_has_ended_meanwhile(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(processes, "READ_BYTES", 4)
    ended = run(tmp_path, "echo ocf-exit-reason:no room", is_seen_late=True)
    assert ended.output == b"ocf-exit-reason:no room\n"


def test_signal_is_told_when_one_ended_it(tmp_path: Path) -> None:
    ended = run(tmp_path, "kill -9 $$")
    assert (ended.status, ended.signal) == (-1, 9)


def test_input_is_read_to_its_end(tmp_path: Path) -> None:
    assert run(tmp_path, "cat", content=b"a=1\nb=2\n").output == b"a=1\nb=2\n"


def test_group_is_killed_when_term_is_ignored(tmp_path: Path) -> None:
    ended = run(tmp_path, "trap '' TERM; sleep 1000; sleep 1000", timeout_ms=100)
    assert ended.has_timed_out
    assert ended.is_gone


def test_agent_that_survives_kill_is_not_counted_as_gone(
    tmp_path: Path, stuck_disk: StuckDisk
) -> None:
    ended = run(tmp_path, "trap '' TERM; sleep 1000; sleep 1000", timeout_ms=100)
    assert ended.has_timed_out
    assert not ended.is_gone
    assert stuck_disk.waiting


def test_what_an_agent_leaves_behind_at_its_time_limit_is_ended_too(tmp_path: Path) -> None:
    child = tmp_path / "child"
    script = f"(trap '' TERM; sleep 1000; sleep 1000) & echo $! > {child}; sleep 1000"
    ended = run(tmp_path, script, timeout_ms=300)
    assert (ended.signal, ended.has_timed_out, ended.is_gone) == (15, True, True)
    facts = find_process(int(child.read_text()))
    assert facts is None or facts.state == "Z"


def test_sigpipe_ends_a_writer(tmp_path: Path) -> None:
    """Python ignores SIGPIPE; an agent must not inherit that."""
    assert run(tmp_path, "yes | head -1; echo done").output == b"y\ndone\n"


def test_command_keeps_secrets_out_of_its_repr() -> None:
    command = Command(
        argv=("/bin/true",), environment={"PASSWORD": "x"}, timeout_ms=1, name="n", input=b"secret"
    )
    assert "secret" not in repr(command)
    assert "PASSWORD" not in repr(command)


def test_input_is_refused_when_it_is_too_large(tmp_path: Path) -> None:
    with pytest.raises(OSError, match="input"):
        run(tmp_path, "cat", content=b"x" * 70_000)
