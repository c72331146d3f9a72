"""The one place where the lab's processes inside the nodes are started. Never through a shell."""

import contextlib
import os
import signal
from collections.abc import Mapping, Sequence
from pathlib import Path

from paceline.lab.wire import Answer, Request


def spawn(
    argv: Sequence[str],
    *,
    environment: Mapping[str, str],
    files: tuple[int, int, int],
) -> int:
    """Start a process in a session of its own with these three open files; return its pid.

    Raises OSError if the program cannot be started.
    """
    stdin, stdout, stderr = files
    # Through high numbers first: one of the three may be 0, 1 or 2 itself.
    parked = [os.dup(number) for number in (stdin, stdout, stderr)]
    actions = [(os.POSIX_SPAWN_DUP2, number, target) for target, number in enumerate(parked)]
    try:
        return os.posix_spawnp(
            argv[0], list(argv), dict(environment), file_actions=actions, setsid=True,
            setsigdef=signal.valid_signals(),
        )  # fmt: skip
    finally:
        for number in parked:
            os.close(number)


def spawn_asked(
    request: Request, *, environment: Mapping[str, str], files: tuple[int, int, int]
) -> int | Answer:
    """Start the command of an `exec`; return its pid, or the answer that a shell would give."""
    argv = list(request.words)
    if request.folder:
        argv = ["env", "-C", request.folder, *argv]
    try:
        return spawn(argv, environment={**environment, **dict(request.environment)}, files=files)
    except OSError as error:
        code = 127 if isinstance(error, FileNotFoundError) else 126
        return Answer(code=code, err=f"{argv[0]}: {error.strerror}\n")


def answer_of_exit(code: int) -> Answer:
    """Return the answer for a command that ended so; below 0 is by a signal."""
    return Answer(code=code if code >= 0 else 128 - code)


def kill_session(pid: int) -> None:
    """Hang up on a command whose asker is gone, and end it: TERM is for those who wait."""
    for number in (signal.SIGHUP, signal.SIGTERM, signal.SIGKILL):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(pid, number)


def set_niceness(pid: int, niceness: int) -> None:
    """Set it for a process just started, among others and, by its session, on the whole machine.

    Where that is not allowed, nothing changes. Source: sched(7), "The autogroup feature".
    """
    with contextlib.suppress(OSError):
        os.setpriority(os.PRIO_PROCESS, pid, niceness)
        Path(f"/proc/{pid}/autogroup").write_text(str(niceness), encoding="ascii")
