"""The watchdogs of plain nodes: a FIFO that a node sees as /dev/watchdog, and the keeper reads.

disarmed --opened--> counting --a write, or the last close--> counting from the beginning
counting --V and the last close, or the node goes off--> disarmed
counting --its time is over--> the node is reset

That is how the kernel's devices behave. It counts outside of the node, so it also resets one that
is frozen or hangs. It stands still only while the node is paused. A FIFO has no ioctl and admits
any number of writers, so the feeder writes its timeout as `<SECONDS>`, and locks the file.
"""

import asyncio
import os
import re
from collections.abc import Callable
from pathlib import Path

from paceline.adapters.host.settings_file import read_settings_file

SECONDS_DEFAULT = 60
"""As most drivers have it."""
TWICE = "wdat_wdt"
"""A second FIFO, in /run/paceline-lab: a chip that resets only at the second expiry."""
LOOK_SECONDS = 0.25
"""A FIFO does not report that it was opened, unless something is written."""
_DISARM = b"V"
_READ_BYTES = 1 << 16


class Watchdog:
    """One node's devices: `fifo`, and the chip that counts twice beside it."""

    def __init__(self, fifo: Path, settings: Path, reset: Callable[[], None]) -> None:
        """Make the FIFOs, and read them in the running loop."""
        self._devices = (
            _Device(fifo, settings, reset, countdowns=1),
            _Device(fifo.with_name(TWICE), settings, reset, countdowns=2),
        )

    def pause(self) -> None:
        """Stand still until `resume`, as the watchdog of a paused guest does."""
        for each in self._devices:
            each.pause()

    def resume(self) -> None:
        """Count on from where `pause` has stopped."""
        for each in self._devices:
            each.resume()

    def power_off(self) -> None:
        """Stop counting, and forget what the node did last."""
        for each in self._devices:
            each.power_off()


class _Device:
    """One FIFO. Until it is given a timeout, it has that of the node's settings."""

    def __init__(
        self, fifo: Path, settings: Path, reset: Callable[[], None], *, countdowns: int
    ) -> None:
        self._fifo, self._settings, self._reset = fifo, settings, reset
        self._countdowns = countdowns
        self._timer: asyncio.TimerHandle | None = None
        self._loop = asyncio.get_running_loop()
        self._seconds = 0
        self._left_s: float | None = None
        self._is_open = self._may_stop = False
        os.mkfifo(fifo, 0o600)
        self._file = self._listen()
        self._keep_looking()

    def pause(self) -> None:
        self._look()
        if self._timer is not None:
            self._left_s = self._timer.when() - self._loop.time()
        self._disarm()

    def resume(self) -> None:
        if self._left_s is not None:
            self._timer, self._left_s = self._loop.call_later(self._left_s, self._reset), None

    def power_off(self) -> None:
        self._look()
        self._disarm()
        self._seconds, self._left_s, self._is_open = 0, None, False

    def _listen(self) -> int:
        file = os.open(self._fifo, os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC)
        self._loop.add_reader(file, self._look, True)
        return file

    def _keep_looking(self) -> None:
        self._loop.call_later(LOOK_SECONDS, self._keep_looking)
        self._look()

    def _look(self, was_opened: bool = False) -> None:
        try:
            while written := os.read(self._file, _READ_BYTES):
                self._is_open, self._may_stop = True, written.rstrip().endswith(_DISARM)
                for seconds in re.findall(rb"<(\d+)>", written):
                    self._seconds = int(seconds)
                self._feed()
        except BlockingIOError:  # There is a writer.
            if not self._is_open:
                self._is_open = True
                self._feed()
            return
        if self._is_open or was_opened:
            self._release()

    def _release(self) -> None:
        if self._may_stop:
            self._disarm()
        else:
            self._feed()
        self._is_open = self._may_stop = False
        # The old file would report its end for ever. A writer must find a reader at any time.
        old, self._file = self._file, self._listen()
        self._loop.remove_reader(old)
        os.close(old)

    def _feed(self) -> None:
        self._disarm()
        self._left_s = None
        self._timer = self._loop.call_later(self._countdowns * self._timeout_s(), self._reset)

    def _timeout_s(self) -> int:
        if self._seconds:
            return self._seconds
        wanted = read_settings_file(self._settings).get("PACELINE_WATCHDOG_TIMEOUT", "")
        wanted = wanted.removesuffix("s")
        return (int(wanted) if wanted.isdecimal() else 0) or SECONDS_DEFAULT

    def _disarm(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        self._timer = None
