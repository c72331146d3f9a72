"""Measure the processor time of a process and all its descendants.

`getrusage` cannot: a lab ends by killing its PID namespace, and nobody waits for those processes.
"""

import bisect
import os
from pathlib import Path

TICKS_PER_S = os.sysconf("SC_CLK_TCK")
# Fields of /proc/PID/stat after the command: utime, stime, cutime and cstime.
_TIMES = slice(11, 15)


def tree_cpu_s(pid: int) -> float:
    """Return the time used by the living processes of the tree, and by those they waited for."""
    ticks, todo = 0, [str(pid)]
    while todo:
        process = Path("/proc", todo.pop())
        try:
            fields = (process / "stat").read_bytes().rpartition(b")")[2].split()
            ticks += sum(map(int, fields[_TIMES]))
            for task in (process / "task").iterdir():
                todo += (task / "children").read_text().split()
        except OSError:
            continue  # It has just ended.
    return ticks / TICKS_PER_S


class CpuMeter:
    """Samples of a tree's processor time. The time of killed processes stays in the sum."""

    def __init__(self, began: float) -> None:
        self._times = [began]
        self._sums = [0.0]
        self._last_s = 0.0

    def add(self, now: float, tree_s: float) -> None:
        """Take a sample; `tree_s` falls when processes were killed."""
        self._times.append(now)
        self._sums.append(self._sums[-1] + max(0.0, tree_s - self._last_s))
        self._last_s = tree_s

    def between(self, start: float, stop: float) -> float:
        """Return the processor time used between two moments, interpolated between samples."""
        return self._until(stop) - self._until(start)

    def _until(self, moment: float) -> float:
        after = bisect.bisect_right(self._times, moment)
        if after == 0:
            return 0.0
        if after == len(self._times):
            return self._sums[-1]
        before = after - 1
        share = (moment - self._times[before]) / (self._times[after] - self._times[before])
        return self._sums[before] + share * (self._sums[after] - self._sums[before])
