"""How many durations were how long: kept by the daemon, given out as a line of text."""

from bisect import bisect_left
from itertools import accumulate
from typing import NamedTuple

BOUNDS_MS = (1, 2, 5, 10, 20, 50, 100, 250, 1000, 5000)


class Counted(NamedTuple):
    """For each bound how many took at most so long; how many there were, and their sum."""

    at_most: tuple[tuple[int, int], ...]
    total: int
    sum_ms: int


class Histogram:
    """Counts durations."""

    def __init__(self) -> None:
        """Begin with none."""
        self._counts = [0] * (len(BOUNDS_MS) + 1)
        self._sum_ms = 0

    def add(self, took_ms: int) -> None:
        """Count one."""
        self._counts[bisect_left(BOUNDS_MS, took_ms)] += 1
        self._sum_ms += took_ms

    def in_words(self) -> str:
        """Return `1:7 2:9 ... all:10 sum:31`: seven took 1 ms at most, nine 2 ms at most."""
        pairs = zip((*BOUNDS_MS, "all"), accumulate(self._counts), strict=True)
        return " ".join(f"{name}:{count}" for name, count in (*pairs, ("sum", self._sum_ms)))


def read_histogram(words: str) -> Counted:
    """Return what `in_words` says. Raises ValueError."""
    *pairs, (_, total), (_, sum_ms) = (word.split(":") for word in words.split())
    return Counted(
        tuple((int(bound), int(count)) for bound, count in pairs), int(total), int(sum_ms)
    )
