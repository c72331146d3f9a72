"""Work that outlasts an action, and the lock that lets one process at a time check the server.

A job is a process group that holds a lock on a file in /run, so it is found also after a restart of
the daemon. Its messages reach the agents' log with those of the next action.
"""

import contextlib
import fcntl
import os
import signal
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from paceline.adapters.storage.durable_files import write_private
from paceline.ports.postgresql.node import Note
from paceline.ports.postgresql.settings import AgentError, Settings

KILL_WAIT_S = 10
"""A process that outlives SIGKILL for so long is stuck in the kernel. Only fencing ends it."""
_LOOK_S = 0.01


def log(text: str) -> None:
    """Write a line to the agents' log."""
    sys.stderr.write(f"{text}\n")
    sys.stderr.flush()


class ForkedJobs:
    """The background jobs and the notes of one database on this node: the port `Jobs`."""

    def __init__(self, settings: Settings) -> None:
        """Start nothing yet."""
        self._folder = settings.run_folder / f"paceline-{settings.resource}"

    def _open(self, name: str, flags: int = os.O_RDWR) -> int:
        self._folder.mkdir(parents=True, exist_ok=True)
        return os.open(self._folder / name, flags | os.O_CREAT, 0o600)

    def note(self, name: str, text: str = "") -> None:
        """Write a file with the time since the boot, and the text."""
        self._folder.mkdir(parents=True, exist_ok=True)
        write_private(self._folder / name, f"{time.monotonic()}\n{text}".encode(), syncs=False)

    def find_note(self, name: str) -> Note | None:
        """Return a note. Those of release 0.4.0 are empty, and count as old."""
        with contextlib.suppress(FileNotFoundError):
            written, _, text = (self._folder / name).read_text(encoding="utf-8").partition("\n")
            return Note(text, time.monotonic() - float(written or 0))
        return None

    def forget(self, name: str) -> None:
        """Remove a note."""
        (self._folder / name).unlink(missing_ok=True)

    @contextlib.contextmanager
    def lock(self, wait_s: float) -> Iterator[None]:
        """Keep other checks out. Raises AgentError if one does not end in time."""
        descriptor, deadline = self._open("lock"), time.monotonic() + wait_s
        try:
            while not _try_lock(descriptor, fcntl.LOCK_EX):
                if time.monotonic() > deadline:
                    raise AgentError("an earlier check has not ended")
                time.sleep(_LOOK_S)
            yield
        finally:
            os.close(descriptor)

    def is_running(self, name: str) -> bool:
        """Say whether a job runs."""
        with contextlib.suppress(FileNotFoundError), (self._folder / name).open() as file:
            return not _try_lock(file.fileno(), fcntl.LOCK_SH)
        return False

    def wait(self, name: str, limit_s: float) -> bool:
        """Wait for the end of a job, and say whether it came in time."""
        deadline, pause_s = time.monotonic() + limit_s, _LOOK_S / 10
        while self.is_running(name):
            if time.monotonic() > deadline:
                return False
            time.sleep(pause_s)
            pause_s = min(2 * pause_s, 2 * _LOOK_S)
        return True

    def start(self, name: str, work: Callable[[], None]) -> None:
        """Do work in the background, unless that job runs already."""
        if self.is_running(name):
            return
        descriptor = self._open(name)
        while not _try_lock(descriptor, fcntl.LOCK_EX):
            if self.is_running(name):  # Another process has just started it.
                os.close(descriptor)
                return
        if pid := os.fork():
            os.close(descriptor)
            while self.is_running(name) and _read_pid(self._folder / name) != pid:
                time.sleep(_LOOK_S / 10)
            return
        try:
            os.setsid()
            os.write(descriptor, f"{os.getpid():<20}".encode())
            self.keep_log()
            os.closerange(3, descriptor)
            os.closerange(descriptor + 1, os.sysconf("SC_OPEN_MAX"))
            work()
        except Exception:  # The next monitor passes it on.
            sys.excepthook(*sys.exc_info())
        finally:
            os._exit(0)

    def kill(self, name: str) -> None:
        """End a job and the programs that it runs, except a server. Raises AgentError."""
        deadline = time.monotonic() + KILL_WAIT_S
        while self.is_running(name):
            if time.monotonic() > deadline:
                raise AgentError(f"the job {name} cannot be killed; it probably waits for a disk")
            if pid := _read_pid(self._folder / name):
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(pid, signal.SIGKILL)
            time.sleep(_LOOK_S)

    def keep_log(self) -> None:
        """Send this process's messages to the next action."""
        output = self._open("log", os.O_WRONLY | os.O_APPEND)
        for number, source in enumerate((os.open(os.devnull, os.O_RDONLY), output, output)):
            os.dup2(source, number)

    def pass_on_log(self) -> None:
        """Print what the jobs have logged since the last call."""
        with contextlib.suppress(OSError), (self._folder / "log").open("r+") as file:
            if text := file.read():
                file.truncate(0)
                sys.stderr.write(text)


def _try_lock(descriptor: int, kind: int) -> bool:
    try:
        fcntl.flock(descriptor, kind | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


def _read_pid(path: Path) -> int:
    text = path.read_text().strip()
    return int(text) if text.isdigit() else 0
