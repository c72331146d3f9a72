"""A hardware watchdog: it resets the machine unless it hears something in time.

Opening it arms it. The letter V before it is closed disarms it again; closed without, or with its
owner dead, it goes on counting, and only who opens it anew in time keeps the machine alive.

Source: the kernel's Documentation/watchdog/watchdog-api.rst, linux/watchdog.h.
"""

import contextlib
import fcntl
import os
import stat
import struct
from pathlib import Path

_ANYTHING, _MAGIC_CLOSE = b".", b"V"
_GET_SUPPORT, _SET_TIMEOUT, _GET_TIMEOUT = 0x80285700, 0xC0045706, 0x80045707
_SUPPORT = struct.Struct("II32s")
_SECONDS = struct.Struct("i")
_NEEDS_MAGIC_CLOSE = 0x0100
"""WDIOF_MAGICCLOSE: without it the device stops counting as soon as its owner is dead."""


def can_be_disarmed(path: Path, system: Path = Path("/sys/class/watchdog")) -> bool:
    """Say whether the device heeds the V; a driver loaded with `nowayout` counts on for ever."""
    name = path.resolve().name
    try:
        # The plain name is an older one of the first device.
        told = (system / ("watchdog0" if name == "watchdog" else name) / "nowayout").read_text()
    except OSError:
        return True  # A kernel that does not tell, or a stand-in of a lab.
    return told.strip() != "1"


class WatchdogDevice:
    """The device while it is open."""

    def __init__(self, path: Path) -> None:
        """Open, and so arm it. Raises OSError: it is not there, or another has it."""
        self._file = os.open(path, os.O_WRONLY | os.O_CLOEXEC | os.O_NONBLOCK)

    def set_reset_seconds(self, wanted: int) -> int:
        """Return how long after a feeding it resets the machine, 0 where that is not certain.

        It is asked to take `wanted` (0: what it has), and may round it. A lab's watchdog is a
        FIFO, which opens only while its keeper reads it; there `wanted` is believed.
        """
        if stat.S_ISFIFO(os.fstat(self._file).st_mode):
            return wanted
        try:
            support = fcntl.ioctl(self._file, _GET_SUPPORT, bytes(_SUPPORT.size))
        except OSError:
            return 0
        options, _, _ = _SUPPORT.unpack(support)
        if not options & _NEEDS_MAGIC_CLOSE:
            return 0
        if wanted:
            with contextlib.suppress(OSError):  # Some have one time only: it says which.
                fcntl.ioctl(self._file, _SET_TIMEOUT, _SECONDS.pack(wanted))
        try:
            answer = fcntl.ioctl(self._file, _GET_TIMEOUT, bytes(_SECONDS.size))
        except OSError:
            return 0
        seconds: int = _SECONDS.unpack(answer)[0]
        return seconds

    def feed(self) -> None:
        """Let it count from the beginning. Raises OSError."""
        os.write(self._file, _ANYTHING)

    def close(self, *, is_clean: bool) -> None:
        """Let it go; disarm it only where nothing is left here that it should guard."""
        try:
            if is_clean:
                os.write(self._file, _MAGIC_CLOSE)
        finally:
            os.close(self._file)
