"""Run one program to its end and wait for it: for callers that may block (the command line).

The program gets its own process group and a time limit; its outputs are kept up to a size. It is
over when its process exits, not at end of file: what it leaves behind may hold the pipes open.
"""

import contextlib
import os
import select
import signal
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import TypedDict

from paceline.adapters.process.background_jobs import relay_if_held
from paceline.adapters.process.requirements import find_unmet_requirement
from paceline.adapters.process.sched_priority import loading_first, make_ordinary
from paceline.ports.waits import SILENT, Waits

OUTPUT_BYTES_MAX = 4 * 1024 * 1024
TERM_GRACE_MS = 2_000
"""How long a program may take after TERM before it is killed."""
CHUNK_BYTES = 1 << 16
DRAIN_READS_MAX = 16
"""Enough for the largest pipe. A process that was left behind may write for ever."""
RC_NOT_STARTED = 127


@dataclass(frozen=True, slots=True, kw_only=True)
class Completed:
    """What came of a program: exit status (negative: the signal) and what it printed."""

    rc: int
    out: bytes = b""
    err: bytes = b""
    has_timed_out: bool = False


@dataclass(slots=True, kw_only=True)
class _Stream:
    """One output being collected."""

    descriptor: int
    size_max: int = OUTPUT_BYTES_MAX
    chunks: list[bytes] = field(default_factory=list)
    size: int = 0
    keeps_end: bool = False

    def take(self) -> bool:
        """Read what is there; False at end of file."""
        chunk = os.read(self.descriptor, CHUNK_BYTES)
        if self.keeps_end:
            self.chunks = [b"".join((*self.chunks, chunk))[-self.size_max :]]
        elif self.size < self.size_max:
            self.chunks.append(chunk[: self.size_max - self.size])
            self.size += len(chunk)
        return bool(chunk)


class _Group(TypedDict, total=False):
    """How `posix_spawn` gives a program its own process group. It takes only one of these."""

    setpgroup: int
    setsid: bool


def run_bounded(
    argv: Sequence[str],
    env: Mapping[str, str],
    timeout_ms: int,
    stdin: bytes = b"",
    *,
    output_bytes_max: int = OUTPUT_BYTES_MAX,
    waits: Waits = SILENT,
    is_probe: bool = False,
    job_label: str | None = None,
) -> Completed:
    """Run `argv` (the first word is a path) and return what came of it.

    What cannot be started at all ends with 127 and the reason in `err`. Input is limited to what a
    pipe holds (64 KB): raises ValueError beyond. `waits` is told the program's name, and none of
    its words: they may hold secrets.

    A program that `is_probe` only answers a question. Its whole group is killed when it exits or
    times out, and `out` has the end of both its outputs. It cannot reach the caller's terminal.

    With a `job_label`, what it leaves running can go on writing (`background_jobs`).
    """
    if len(stdin) >= CHUNK_BYTES:
        raise ValueError("the input is too large for a pipe")
    if unmet := find_unmet_requirement():
        return Completed(rc=RC_NOT_STARTED, err=f"cannot run {argv[0]}: {unmet}".encode())
    in_read, in_write = os.pipe2(os.O_CLOEXEC)
    out_read, out_write = os.pipe2(os.O_CLOEXEC)
    err_read, err_write = os.pipe2(os.O_CLOEXEC)
    group: _Group = {"setsid": True} if is_probe else {"setpgroup": 0}
    ours = [in_read, out_read, out_write, err_read, err_write]
    try:
        os.write(in_write, stdin)
        os.close(in_write)
        with loading_first() as loading:
            pid = os.posix_spawn(
                argv[0],
                list(argv),
                dict(env),
                file_actions=(
                    (os.POSIX_SPAWN_DUP2, in_read, 0),
                    (os.POSIX_SPAWN_DUP2, out_write, 1),
                    (os.POSIX_SPAWN_DUP2, out_write if is_probe else err_write, 2),
                ),
                setsigdef=(signal.SIGPIPE,) if is_probe else (),
                **group,
                **loading,
            )
            make_ordinary(pid)
        for descriptor in (out_write, err_write):
            os.close(descriptor)
            ours.remove(descriptor)
        out = _Stream(descriptor=out_read, size_max=output_bytes_max, keeps_end=is_probe)
        err = _Stream(descriptor=err_read)
        with waits.saying(f"`{os.path.basename(argv[0])}` is still running."):
            rc, has_timed_out = _wait(pid, (out, err), timeout_ms, is_probe=is_probe)
        if job_label is not None:
            for descriptor in (out_read, err_read):
                relay_if_held(descriptor, job_label)
        return Completed(
            rc=rc, out=b"".join(out.chunks), err=b"".join(err.chunks), has_timed_out=has_timed_out
        )
    except OSError as error:
        return Completed(rc=RC_NOT_STARTED, err=f"{argv[0]}: {error.strerror or error}".encode())
    finally:
        for descriptor in ours:
            os.close(descriptor)


def _wait(
    pid: int, streams: Sequence[_Stream], timeout_ms: int, *, is_probe: bool
) -> tuple[int, bool]:
    """Collect outputs until the process exits; return its status and whether it ran out of time."""
    pidfd = os.pidfd_open(pid)
    poller = select.poll()
    poller.register(pidfd, select.POLLIN)
    by_descriptor = {stream.descriptor: stream for stream in streams}
    for descriptor in by_descriptor:
        poller.register(descriptor, select.POLLIN)
    deadline = time.monotonic() + timeout_ms / 1000
    signals = [] if is_probe else [signal.SIGTERM]
    has_timed_out = False
    try:
        while True:
            left_ms = max(0, int((deadline - time.monotonic()) * 1000))
            ready = [descriptor for descriptor, _event in poller.poll(left_ms)]
            for descriptor in ready:
                if descriptor in by_descriptor and not by_descriptor[descriptor].take():
                    poller.unregister(descriptor)
            if pidfd in ready:
                if is_probe:
                    _signal_group(pid, signal.SIGKILL)
                _drain(streams)
                return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]), has_timed_out
            if time.monotonic() >= deadline:
                has_timed_out = True
                _signal_group(pid, signals.pop(0) if signals else signal.SIGKILL)
                deadline = time.monotonic() + TERM_GRACE_MS / 1000
    finally:
        os.close(pidfd)


def _drain(streams: Sequence[_Stream]) -> None:
    """Take what the process printed before it exited, without waiting for those it left behind."""
    for stream in streams:
        os.set_blocking(stream.descriptor, False)
        with contextlib.suppress(BlockingIOError):
            for _ in range(DRAIN_READS_MAX):
                if not stream.take():
                    break


def _signal_group(pid: int, number: signal.Signals) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.killpg(pid, number)


def run_on_terminal(argv: Sequence[str], env: Mapping[str, str]) -> int:
    """Run a program that talks to the user, with our own input and output; return its status.

    Raises OSError where it cannot be started.
    """
    pid = os.posix_spawnp(argv[0], list(argv), dict(env))
    return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
