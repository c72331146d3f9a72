"""Notice that an upgrade has replaced Paceline's files under a running process."""

import os
import time

import paceline

SETTLE_S = 3.0
"""Time for the installer to write the remaining files."""


class InstalledFiles:
    """Paceline's files as they were when this was created. One file stands for all."""

    def __init__(self) -> None:
        """Look at the files."""
        self.identity = self._seen = _identity()
        self._seen_s = time.monotonic()

    def were_replaced(self) -> bool:
        """Say whether other files are there now. Missing ones do not count: they cannot start."""
        return _identity() not in (self.identity, None)

    def are_settled(self, *programs: str) -> bool:
        """Say whether the files have not changed for a moment, and these programs exist.

        A downgrade removes the links to our programs, and the older package makes them again.
        """
        if (found := _identity()) != self._seen or not all(map(os.path.exists, programs)):
            self._seen, self._seen_s = found, time.monotonic()
        return time.monotonic() - self._seen_s >= SETTLE_S


def _identity() -> tuple[int, int] | None:
    try:
        status = os.stat(paceline.__file__)
    except OSError:
        return None
    return status.st_ino, status.st_mtime_ns
