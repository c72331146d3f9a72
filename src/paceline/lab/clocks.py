"""Clocks of plain nodes that can stand still during a pause, as many hypervisors let them.

A plain node has the host's kernel, whose clocks never stop. So the keeper adds up the node's pauses
in a file, and the programs that decide about membership and fencing subtract that time:

    Corosync, its quorum device, the daemon's workers  through libfaketime
    the daemon, and init, which watches it             through `follow`

libfaketime 0.9.10 does not adjust sem_clockwait(3). Under it, each timed wait of a Python thread
would end too early, which is why the daemon does without. Other programs and the kernel's timers
see the jump. The standard library only: a node's init imports this.

Source: libfaketime's README, and `ftpl_init` and `clock_nanosleep` in its src/libfaketime.c.
"""

import ctypes
import mmap
import os
import time
from collections.abc import Callable
from pathlib import Path

from paceline.lab.layout import CLOCK_OFFSET, NODE_RUN

STOP_S_MIN = 1.0
"""libfaketime reads its file at most once in each second."""
_LIBRARY_PATTERNS = ("lib/*/faketime/libfaketimeMT.so.1", "lib*/faketime/libfaketimeMT.so.1")
_SHARED = "/paceline-lab-clock"
_STOPPING_CLOCKS = (time.CLOCK_MONOTONIC, time.CLOCK_BOOTTIME)
_NS_PER_S = 1_000_000_000


def find_library() -> Path | None:
    """Return libfaketime, in the version for programs with threads."""
    return next((x for pattern in _LIBRARY_PATTERNS for x in Path("/usr").glob(pattern)), None)


def write_offset(file: Path, stopped_s: float) -> None:
    """Write how long the clock has stood still: in place and in a fixed width, for `follow`."""
    with open(os.open(file, os.O_WRONLY | os.O_CREAT, 0o644), "w", encoding="ascii") as opened:
        opened.write(f"-{stopped_s:016.6f}\n")


def environment() -> dict[str, str]:
    """Return the variables that give a program this node's clock; none if that cannot stop."""
    if not (NODE_RUN / CLOCK_OFFSET).exists():
        return {}
    return {
        "LD_PRELOAD": str(find_library()),
        "FAKETIME_TIMESTAMP_FILE": str(NODE_RUN / CLOCK_OFFSET),
        "FAKETIME_CACHE_DURATION": "0",
        "FAKETIME_SHARED": f"{_SHARED} {_SHARED}",
        "FAKETIME_FORCE_MONOTONIC_FIX": "1",
        "NO_FAKE_STAT": "1",
    }


def prepare() -> None:
    """Make the semaphore and the memory that libfaketime's programs share, at a node's boot.

    The memory holds the origin of each clock. Only if those are zero does a monotonic clock keep
    its value, and a sleep until an absolute time work.
    """
    if environment():
        Path(f"/dev/shm{_SHARED}").write_bytes(bytes(mmap.PAGESIZE))
        ctypes.CDLL(None).sem_open(_SHARED.encode(), os.O_CREAT, 0o600, 1)


def follow(*, with_children: bool = True) -> None:
    """Give this Python process, and the programs that inherit its environment, the node's clock.

    Its date stays right, as if a guest agent had set it at the resumption.
    """
    with open(NODE_RUN / CLOCK_OFFSET, "rb") as file:
        offset = mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ)
    read_real_ns = time.clock_gettime_ns

    def read_ns(clock: int) -> int:
        while clock in _STOPPING_CLOCKS:
            before, real_ns = offset[:], read_real_ns(clock)
            if offset[:] == before:  # Else the pause fell between the two readings.
                return real_ns + int(float(before) * _NS_PER_S)
        return read_real_ns(clock)

    replaced: dict[str, Callable[..., float]] = {
        "clock_gettime_ns": read_ns,
        "clock_gettime": lambda clock: read_ns(clock) / _NS_PER_S,
        "monotonic_ns": lambda: read_ns(time.CLOCK_MONOTONIC),
        "monotonic": lambda: read_ns(time.CLOCK_MONOTONIC) / _NS_PER_S,
    }
    vars(time).update(replaced)
    if with_children:
        os.environ.update(environment())
