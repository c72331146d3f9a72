"""How long a program takes: the least CPU (user and system) and the least wall of several runs.

    best_of.py RUNS PROGRAM [WORDS]     prints both and an empty Python's wall, in milliseconds

The empty Python runs in turn with the program: a machine that is slow for a moment is so for both.

Standard library only: it is also run inside of a lab's node.
"""

import os
import sys
import time
from collections.abc import Mapping, Sequence

ON_TERMINAL = "<tty"
"""Among the words, this makes the program's input a terminal."""
NEW_VALUE = "NEW"
"""Among the words, this stands for a number that differs in each run."""

Cell = tuple[float, float]
"""CPU and wall, in milliseconds."""


def once(
    words: Sequence[str], environment: Mapping[str, str] | None = None, source: str = os.devnull
) -> Cell:
    """Run a program once, with `source` as its input and its outputs thrown away."""
    paths = enumerate((source, os.devnull, os.devnull))
    nowhere = [(os.POSIX_SPAWN_OPEN, number, path, os.O_RDWR, 0) for number, path in paths]
    begin = time.perf_counter()
    pid = os.posix_spawnp(words[0], words, environment or os.environ, file_actions=nowhere)
    _, _, used = os.wait4(pid, 0)
    return (used.ru_utime + used.ru_stime) * 1000, (time.perf_counter() - begin) * 1000


def least(cells: Sequence[Cell]) -> Cell:
    """Return the least CPU and the least wall; zeros where nothing was run."""
    return (
        min((cpu for cpu, _ in cells), default=0.0),
        min((wall for _, wall in cells), default=0.0),
    )


def with_new_value(words: Sequence[str]) -> list[str]:
    """Return the words with a new number for NEW_VALUE."""
    return [str(time.monotonic_ns() // 1000 % 10**6) if w == NEW_VALUE else w for w in words]


if __name__ == "__main__":
    empty = (sys.executable, "-c", "pass")
    program = [word for word in sys.argv[2:] if word != ON_TERMINAL]
    given = os.ttyname(os.openpty()[1]) if ON_TERMINAL in sys.argv else os.devnull
    turns = [
        (once(with_new_value(program), source=given), once(empty)) for _ in range(int(sys.argv[1]))
    ]
    print(*least([cell for cell, _ in turns]), least([python for _, python in turns])[1])
