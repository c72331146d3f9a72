"""The processes that have a watchdog device open.

The kernel feeds a device once more when it is closed, and systemd gives a free one ten minutes at
a reboot. So a `sleep` shares the feeder's open file. It outlives the feeder and the daemon, until
the device is disarmed or the next feeder is allowed to feed it.
"""

import contextlib
import os
import signal
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

FEEDER_NAME = "paceline-feeder"
_SLEEP = ("/bin/sleep", "2147483647")
"""It does not name Paceline, so that `pkill -f paceline` spares it. The number tells it apart."""
_OWN_NAMES = (FEEDER_NAME, "sleep")
_FIRST_NAMES = ("/dev/watchdog", "/dev/watchdog0")
"""Two names of one device."""


class Holder(NamedTuple):
    """A process that has the device open."""

    pid: int
    name: str
    is_ours: bool


def start_holder(descriptor: int) -> int:
    """Start the process that keeps this file open, and return its pid. Raises OSError.

    It ignores the signals that this process ignores.
    """
    actions = [
        (os.POSIX_SPAWN_DUP2, descriptor, 0),
        *((os.POSIX_SPAWN_OPEN, number, os.devnull, os.O_WRONLY, 0) for number in (1, 2)),
    ]
    return os.posix_spawn(_SLEEP[0], _SLEEP, {}, file_actions=actions)


def end_own_holders(path: Path) -> bool:
    """Kill what an earlier daemon has left on the device, which feeds it. Say if there was any."""
    found = [each for each in _find(path, _OWN_NAMES) if each.is_ours]
    for each in found:
        with contextlib.suppress(ProcessLookupError):
            os.kill(each.pid, signal.SIGKILL)
    return bool(found)


def find_other_holder(path: Path) -> str:
    """Return the name and the pid of another program that has the device open; "" if none has."""
    if any(each.is_ours for each in _find(path, _OWN_NAMES)):
        return ""  # A busy server has too many open files to read them all without need.
    return next((f"{each.name} (pid {each.pid})" for each in _find(path, ())), "")


def _find(path: Path, only: tuple[str, ...]) -> Iterator[Holder]:
    real = os.path.realpath(path)
    names = _FIRST_NAMES if real in _FIRST_NAMES else (real,)
    for pid in sorted(int(each) for each in os.listdir("/proc") if each.isdecimal()):
        with contextlib.suppress(OSError):  # It has ended, or belongs to another user.
            name = Path(f"/proc/{pid}/comm").read_text("utf-8", "replace").strip()
            if pid != os.getpid() and (not only or name in only) and _has_open(pid, names):
                words = Path(f"/proc/{pid}/cmdline").read_bytes().split(b"\0")
                yield Holder(pid, name, name == FEEDER_NAME or _SLEEP[1].encode() in words)


def _has_open(pid: int, names: tuple[str, ...]) -> bool:
    for link in Path(f"/proc/{pid}/fd").iterdir():
        # The name comes first: another file may be on a dead server. In a container, the same name
        # may be another file.
        with contextlib.suppress(OSError):
            if (target := os.readlink(link)) in names and link.samefile(target):
                return True
    return False
