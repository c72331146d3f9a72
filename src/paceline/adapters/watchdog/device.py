"""A hardware watchdog: it resets the machine unless it hears something in time.

Opening it arms it, and only one process can. The letter V before it is closed disarms it again.
Closed without that, it is fed once more and goes on counting.

Source: the kernel's Documentation/watchdog/watchdog-api.rst, linux/watchdog.h, watchdog_dev.c.
"""

import contextlib
import errno
import fcntl
import os
import signal
import stat
import struct
from pathlib import Path

from paceline.adapters.watchdog.holders import start_holder
from paceline.model.host.watchdog_drivers import DRIVERS, IPMI, SOFTDOG, Driver, driver_of

_ANYTHING, _MAGIC_CLOSE = b".", b"V"
_GET_SUPPORT, _SET_TIMEOUT, _GET_TIMEOUT = 0x80285700, 0xC0045706, 0x80045707
_SET_PRETIMEOUT, _GET_PRETIMEOUT = 0xC0045708, 0x80045709
_SUPPORT = struct.Struct("II32s")
_SECONDS = struct.Struct("i")
_NEEDS_MAGIC_CLOSE = 0x0100
"""WDIOF_MAGICCLOSE: without it the device stops counting as soon as its owner is dead."""
IPMI_PARAMETERS = "sys/module/ipmi_watchdog/parameters"


def read_value(path: Path) -> str:
    """Return a value of sysfs; "" if the kernel does not tell."""
    try:
        return path.read_text("ascii", "replace").strip()
    except OSError:
        return ""


def why_never_resets(driver: Driver, root: Path) -> str:
    """Return why the driver was told to reset nothing; "" if it was not."""
    if driver == IPMI and read_value(root / IPMI_PARAMETERS / "action") == "none":
        return "ipmi_watchdog is loaded with action=none; load it with action=reset"
    return ""


class WatchdogDevice:
    """The device while it is open."""

    def __init__(self, descriptor: int, root: Path = Path("/")) -> None:
        """Take over the open file."""
        self._file, self._root = descriptor, root
        self._holder = 0
        self._options, self.driver = 0, Driver()
        with contextlib.suppress(OSError):
            support = fcntl.ioctl(self._file, _GET_SUPPORT, bytes(_SUPPORT.size))
            self._options, _, identity = _SUPPORT.unpack(support)
            self.driver = driver_of(identity.partition(b"\0")[0].decode(errors="replace"))
        # With a pretimeout, hpwdt panics 9 s early. The BMC refuses a timeout below its own.
        self._ask(_SET_PRETIMEOUT, 0)

    def why_unfit(self) -> str:
        """Return why nobody may rely on its reset; "" if they may."""
        if not (self._options & _NEEDS_MAGIC_CLOSE or self.driver.hides_magic_close):
            return "it stops counting when the process that feeds it dies"
        if seconds := self._ask(_GET_PRETIMEOUT, 0):
            return f"it acts {seconds} s before its timeout, and that cannot be turned off"
        return why_never_resets(self.driver, self._root)

    def set_timeout(self, seconds: int) -> bool:
        """Ask for a timeout, and say whether the device took it. It may round."""
        return self._ask(_SET_TIMEOUT, seconds) is not None

    def timeout_s(self) -> int:
        """Return the timeout; 0 if the device does not say."""
        return self._ask(_GET_TIMEOUT, 0) or 0

    def _ask(self, request: int, seconds: int) -> int | None:
        try:
            answer = fcntl.ioctl(self._file, request, _SECONDS.pack(seconds))
        except OSError:
            return None
        return int(_SECONDS.unpack(answer)[0])

    def feed(self) -> None:
        """Let it count from the beginning, and see to it that it stays open. Raises OSError."""
        os.write(self._file, _ANYTHING)
        if not self._holder or os.waitpid(self._holder, os.WNOHANG)[0]:
            self._holder = 0  # The next line may fail.
            self._holder = start_holder(self._file)

    def leave_to_holder(self) -> None:
        """Close this process's share of the file, which does not feed the device."""
        os.close(self._file)

    def disarm(self) -> None:
        """Stop it. That is only for a node on which nothing is left that it should guard."""
        if self._holder:
            os.kill(self._holder, signal.SIGKILL)
            os.waitpid(self._holder, 0)
        try:
            os.write(self._file, _MAGIC_CLOSE)
        finally:
            os.close(self._file)


class _LabDevice(WatchdogDevice):
    """A lab's watchdog (`lab.watchdogs`): a FIFO, which opens only while its keeper reads it.

    It has no ioctl. So it is named after the driver that it imitates, and gets its timeout as text.
    """

    def __init__(self, descriptor: int, name: str) -> None:
        super().__init__(descriptor)
        self._options, self.driver = _NEEDS_MAGIC_CLOSE, DRIVERS.get(name, SOFTDOG)
        self._seconds = 0

    def set_timeout(self, seconds: int) -> bool:
        os.write(self._file, f"<{seconds}>".encode())
        self._seconds = seconds
        return True

    def timeout_s(self) -> int:
        return self._seconds


def open_device(path: Path) -> WatchdogDevice:
    """Open, and so arm it. Raises OSError, with EBUSY if another process has it."""
    descriptor = os.open(path, os.O_WRONLY | os.O_CLOEXEC | os.O_NONBLOCK)
    if not stat.S_ISFIFO(os.fstat(descriptor).st_mode):
        return WatchdogDevice(descriptor)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        os.close(descriptor)
        raise OSError(errno.EBUSY, os.strerror(errno.EBUSY), str(path)) from None
    return _LabDevice(descriptor, path.name)
