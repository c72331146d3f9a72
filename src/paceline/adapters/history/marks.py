"""Empty files beside the database.

The time of the *quiet mark* says until when nothing happened after the last stored moment. The
history process creates it before it rests, and removes it after its next write. In between,
the daemon moves its time forward.
"""

import contextlib
import os
from pathlib import Path

QUIET_MARK = "quiet"
DAMAGE_MARK = "damaged"
"""A reader that met damage leaves this file; the writer then saves what can be read."""


def create_quiet_mark(folder: Path) -> None:
    """Create the mark with no time yet, if that is possible."""
    with contextlib.suppress(OSError):
        (folder / QUIET_MARK).touch(mode=0o600)
        os.utime(folder / QUIET_MARK, ns=(0, 0))


def advance_quiet_mark(folder: Path, time_ms: int) -> bool:
    """Set the mark's time durably. Return False if the history process has to look at the files."""
    try:
        with (folder / QUIET_MARK).open("rb") as mark:
            os.utime(mark.fileno(), ns=(time_ms * 1_000_000,) * 2)
            os.fsync(mark)
        return not (folder / DAMAGE_MARK).exists()
    except OSError:
        return False


def read_quiet_mark_ms(folder: Path) -> int:
    """Return the mark's time, or 0."""
    try:
        return (folder / QUIET_MARK).stat().st_mtime_ns // 1_000_000
    except OSError:
        return 0


def remove_quiet_mark(folder: Path) -> None:
    """Remove the mark, if that is possible."""
    with contextlib.suppress(OSError):
        (folder / QUIET_MARK).unlink()
