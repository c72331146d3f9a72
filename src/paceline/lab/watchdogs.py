"""The watchdogs of plain nodes: a FIFO that a node sees as /dev/watchdog, and the keeper reads.

disarmed --a write--> counting --a write--> counting from the beginning
counting --V, or the node goes off--> disarmed;  counting --its time is over--> the node is reset

It counts outside of the node, so it also resets one that is frozen or hangs.
"""

import asyncio
import contextlib
import os
from collections.abc import Callable
from pathlib import Path

from paceline.adapters.host.settings_file import read_settings_file

SECONDS_DEFAULT = 60
"""As most drivers have it."""
_DISARM = b"V"
_READ_BYTES = 1 << 16


class Watchdog:
    """One node's watchdog. A FIFO has no ioctl, so its timeout is that in the node's settings."""

    def __init__(self, fifo: Path, settings: Path, reset: Callable[[], None]) -> None:
        """Make the FIFO, and read it in the running loop."""
        self._settings, self._reset = settings, reset
        self._timer: asyncio.TimerHandle | None = None
        self._loop = asyncio.get_running_loop()
        os.mkfifo(fifo, 0o600)
        # Open for writing too, or it would report its end whenever no feeder has it open.
        self._file = os.open(fifo, os.O_RDWR | os.O_NONBLOCK | os.O_CLOEXEC)
        self._loop.add_reader(self._file, self._take_writes)

    def power_off(self) -> None:
        """Stop counting, and forget what the node wrote last."""
        self._read()
        self._disarm()

    def _read(self) -> bytes:
        with contextlib.suppress(BlockingIOError):
            return os.read(self._file, _READ_BYTES)
        return b""

    def _take_writes(self) -> None:
        if not (written := self._read()):
            return
        # A daemon that restarts in place may set another timeout without disarming the device.
        wanted = read_settings_file(self._settings).get("PACELINE_WATCHDOG_TIMEOUT", "")
        wanted = wanted.removesuffix("s")
        seconds = (int(wanted) if wanted.isdecimal() else 0) or SECONDS_DEFAULT
        self._disarm()
        if not written.rstrip().endswith(_DISARM):
            self._timer = self._loop.call_later(seconds, self._reset)

    def _disarm(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        self._timer = None
