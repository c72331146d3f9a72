"""Stop a process of PostgreSQL in the middle of its work, so that a power cut falls inside it.

It runs in a node: `python -m paceline.lab.postgresql.tripwire MOMENT DATA_DIRECTORY`. It prints a
line when it is ready, and exits with status 0 only if it has seen the process stand still with its
work begun and not finished. These moments last milliseconds, so it polls fast.
"""

import os
import re
import signal
import sys
import time
from collections.abc import Callable
from contextlib import suppress
from enum import StrEnum
from pathlib import Path

from paceline.lab.spawning import set_niceness

_LOOK_S, _SEARCH_S = 0.001, 0.01
_COPIED_BYTES = 2 << 20
"""Either program copies at least one WAL segment, which has 16 MB."""


class Moment(StrEnum):
    """When to stop."""

    ELECTED = "elected"
    """The election is recorded, and the server is still a standby."""
    NEW_TIMELINE = "new-timeline"
    """The server has removed `standby.signal`, and has not ended its recovery."""
    REWIND = "pg_rewind"
    BASE_BACKUP = "pg_basebackup"


def catch(moment: Moment, pgdata: Path) -> bool:
    """Wait for the moment, and say whether the process was stopped in it."""
    if moment in (Moment.REWIND, Moment.BASE_BACKUP):
        pid = _wait_for_process(rf"[^\0]*/{moment}\0")
        return _stop_when(pid, lambda: _written_bytes(pid) >= _COPIED_BYTES)
    pid, is_standby = _wait_for_process("postgres: startup"), (pgdata / "standby.signal").exists
    if moment is Moment.NEW_TIMELINE:
        return _stop_when(pid, lambda: not is_standby())
    note = Path(f"/run/resource-agents/paceline-{pgdata.name}/promoting")
    return _stop_when(pid, lambda: note.exists() and is_standby())


def _wait_for_process(pattern: str) -> int:
    while True:
        for pid in sorted(map(int, filter(str.isdigit, os.listdir("/proc")))):
            if re.match(pattern, _read(pid, "cmdline")):
                return pid
        time.sleep(_SEARCH_S)


def _stop_when(pid: int, is_due: Callable[[], bool]) -> bool:
    with suppress(ProcessLookupError):
        while not is_due():
            os.kill(pid, 0)
            time.sleep(_LOOK_S)
        while "\nState:\tT" not in _read(pid, "status"):
            os.kill(pid, signal.SIGSTOP)
            time.sleep(_LOOK_S)
        if is_due():
            return True
        os.kill(pid, signal.SIGCONT)
    return False


def _written_bytes(pid: int) -> int:
    found = re.search(r"wchar: (\d+)", _read(pid, "io"))
    return int(found[1]) if found else 0


def _read(pid: int, name: str) -> str:
    with suppress(OSError), open(f"/proc/{pid}/{name}", "rb") as file:
        return file.read().decode(errors="replace")
    return ""


if __name__ == "__main__":
    set_niceness(os.getpid(), -20)
    print("ready", flush=True)
    sys.exit(0 if catch(Moment(sys.argv[1]), Path(sys.argv[2])) else 1)
