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
        self.identity = _identity()

    def were_replaced(self) -> bool:
        """Say whether other files are there now. Missing ones do not count: they cannot start."""
        return _identity() not in (self.identity, None)

    def wait_until_settled(self, *programs: str) -> None:
        """Wait until the files have not changed for a moment, and these programs exist.

        A downgrade removes the links to our programs, and the older package makes them again.
        """
        seen = self.identity
        while seen != (seen := _identity()) or not all(map(os.path.exists, programs)):
            time.sleep(SETTLE_S)


def _identity() -> tuple[int, int] | None:
    try:
        status = os.stat(paceline.__file__)
    except OSError:
        return None
    return status.st_ino, status.st_mtime_ns
