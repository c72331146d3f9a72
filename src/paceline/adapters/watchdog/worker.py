"""The feeder of a watchdog: a small process that knows one number, until when it may feed.

closed --a time that is not over--> open, fed at each word and twice a second until that time
open --V--> disarmed, and the end;  any --the input ends: the daemon is dead--> the end, still armed

It reads lines: a moment of the boot-time clock in ms, or V. It writes `armed SECONDS` when it has
opened the device, and `failed WHY`. It imports nothing that could take long or fail.
"""

import contextlib
import os
import select
import signal
import sys
import time
from pathlib import Path

from paceline.adapters.watchdog.device import WatchdogDevice

FEED_MS = 500
LAST_FEED_MS = 50
"""How long before its deadline the device is fed for the last time."""
DISARM = b"V"


class Feeder:
    """The device, and until when it is fed."""

    def __init__(self, path: Path, seconds: int) -> None:
        """Begin with the device closed: to open it is to feed it."""
        self._path = path
        self._seconds = seconds
        self._device: WatchdogDevice | None = None
        self._until_ms = 0
        self._told = ""

    def take(self, lines: list[bytes]) -> bool:
        """Take what the daemon says; False where it wants the device disarmed."""
        if DISARM in lines:
            if self._device is not None:
                self._device.close(is_clean=True)
            return False
        for line in lines:
            self._until_ms = int(line)
        return True

    def pause_ms(self, now_ms: int) -> int:
        """Return the time until the next feeding. All of the allowed time is used."""
        left_ms = self._until_ms - LAST_FEED_MS - now_ms
        return left_ms if 0 < left_ms < FEED_MS else FEED_MS

    def feed(self) -> None:
        """Feed, if that is still allowed."""
        if _now_ms() > self._until_ms:
            return
        try:
            if self._device is None:
                self._device = WatchdogDevice(self._path)
                self._say(f"armed {self._device.set_reset_seconds(self._seconds)}")
            self._device.feed()
        except OSError as problem:
            if str(problem) != self._told:
                self._told = str(problem)
                self._say(f"failed {problem}")

    def _say(self, line: str) -> None:
        os.write(1, f"{line}\n".encode())


def _now_ms() -> int:
    return time.clock_gettime_ns(time.CLOCK_BOOTTIME) // 1_000_000


def main(words: list[str]) -> int:
    """Feed until the input ends."""
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(number, signal.SIG_IGN)  # It ends with the daemon, and not before.
    with contextlib.suppress(OSError):  # It sleeps nearly always; a busy machine is no reason.
        os.sched_setscheduler(0, os.SCHED_RR, os.sched_param(1))
    feeder = Feeder(Path(words[0]), int(words[1]))
    rest = b""
    while True:
        if select.select([0], [], [], feeder.pause_ms(_now_ms()) / 1000)[0]:
            part = os.read(0, 4096)
            *lines, rest = (rest + part).split(b"\n")
            if not feeder.take(lines) or not part:
                return 0
        feeder.feed()


if __name__ == "__main__":
    raise SystemExit(main(sys.argv[1:]))
