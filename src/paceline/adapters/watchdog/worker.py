"""The feeder of a watchdog: a small process that knows one number, until when it may feed.

closed --a time that is not over--> open, fed at each word and twice a second until that time
open --that time is over--> starving: it writes down why --a new time--> open
open --V--> disarmed, and the end
open --the input ends: the daemon is gone--> starving --> the end, with the device still held open

It reads lines: a moment of the boot-time clock in ms, `V`, `alive` or `leaves WHY`. It writes
`armed SECONDS` when it has opened its devices, `failed WHY`, and `starving`, which a daemon answers
with `alive`. It imports nothing that could take long or fail.
"""

import contextlib
import ctypes
import errno
import os
import select
import signal
import sys
import time
from pathlib import Path

from paceline.adapters.clock import read_boot_id
from paceline.adapters.host.platform import is_guest
from paceline.adapters.node_paths import node_paths
from paceline.adapters.watchdog.device import WatchdogDevice, open_device
from paceline.adapters.watchdog.holders import FEEDER_NAME, end_own_holders, find_other_holder
from paceline.adapters.watchdog.reset_record import BY_WATCHDOG, ResetRecord
from paceline.model.host.watchdog_feeding import FEED_MS, Feeding

DISARM = "V"
TAKE_OVER_MS = 20
"""A killed process closes its files a moment later."""
ASK_MS, RECORD_MS = 1000, 1500
"""So long after the last feeding the daemon is asked whether it is alive, and the reason recorded.
A healthy daemon has its device fed at least once a second."""
RECORD_SECONDS_MAX = 1.0
_LOCK_USED_PAGES = 1 | 4
"""MCL_CURRENT and MCL_ONFAULT of mlockall(2)."""

HUNG = "its Paceline daemon hung"
DIED = "its Paceline daemon crashed or was killed, and was not back in time"
NO_QUORUM = "it could not confirm that it had quorum, and resources may have been running on it"
CONDEMNED = "the cluster had decided to fence it"
MAY_BE_DEAD = (
    "a virtual machine's TCO chip may never reset it, and softdog cannot be used. Give the "
    "machine an i6300esb watchdog"
)


class Fed:
    """One device, and until when it is fed."""

    def __init__(self, path: Path, seconds: int) -> None:
        """Begin with the device closed: to open it is to feed it."""
        self.path, self._seconds, self._is_guest = path, seconds, is_guest()
        self.feeding = Feeding()
        self.device: WatchdogDevice | None = None
        self.why_unfit = ""
        self.is_taking_over = False
        self.fed_ms = 0
        self._holder: str | None = None

    def feed(self) -> None:
        """Feed, if that is still allowed. Raises OSError."""
        self.is_taking_over = False
        if self.device is None and self.feeding.may_feed(_now_ms()):
            self._open()
        if self.device is not None and self.feeding.may_feed(now_ms := _now_ms()):
            self.device.feed()
            self.fed_ms = now_ms

    def _open(self) -> None:
        try:
            device = self.device = open_device(self.path)
        except OSError as problem:
            if problem.errno != errno.EBUSY:
                raise
            self.is_taking_over = end_own_holders(self.path)
            if self.is_taking_over:
                return
            if self._holder is None:
                self._holder = find_other_holder(self.path)
                if not self._holder:  # It may just have been closed.
                    self.is_taking_over = True
                    return
            raise OSError(f"{self._holder or 'another program'} has it open") from None
        driver = device.driver
        self.why_unfit = device.why_unfit()
        if driver.may_be_dead_in_guest and self._is_guest:
            # Nobody counts on it, so it gets the whole timeout.
            driver, self.why_unfit = driver._replace(countdowns=1), MAY_BE_DEAD
        self.feeding.set_timer(device, driver, self._seconds)


class Feeder:
    """The devices, and the record of why they are no longer fed."""

    def __init__(self, devices: list[Fed], record: ResetRecord) -> None:
        """Begin without a deadline."""
        self._devices, self._record = devices, record
        self._problems: dict[Path, str] = {}
        self._is_armed = False
        self._why = HUNG
        self._has_asked = self._is_alone = False
        self.has_recorded = False

    @property
    def _fed_ms(self) -> int:
        return max(each.fed_ms for each in self._devices)

    @property
    def has_fed(self) -> bool:
        """Whether any device is counting because of this process."""
        return self._fed_ms > 0

    def take(self, line: str) -> None:
        """Take what the daemon says."""
        word, _, rest = line.partition(" ")
        if word == "leaves":
            self._why = f"its Paceline daemon ended, and was not back in time ({rest})"
            return
        if word != "alive":
            self._why = HUNG if int(word) else CONDEMNED
            for each in self._devices:
                each.feeding.allow(int(word))
        if self._has_asked and self._why == HUNG:
            self._why = NO_QUORUM

    def lose_daemon(self) -> None:
        """The input has ended."""
        self._is_alone = True
        self._why = DIED if self._why == HUNG else self._why
        for each in self._devices:
            each.feeding.end(_now_ms())

    def disarm(self) -> None:
        """Stop the devices that are open."""
        for each in self._devices:
            if each.device is not None:
                each.device.disarm()
                self._record.withdraw()

    def pause_ms(self) -> int:
        """Return the time until there is something to do."""
        if any(each.is_taking_over for each in self._devices):
            return TAKE_OVER_MS
        return min((each.feeding.pause_ms(_now_ms()) for each in self._devices), default=FEED_MS)

    def feed(self) -> None:
        """Feed what may still be fed, or else record why not."""
        before_ms = self._fed_ms
        for each in self._devices:
            try:
                each.feed()
            except OSError as problem:
                self._fail(each, problem.strerror or str(problem))
        if not self._is_armed and all(each.fed_ms for each in self._devices):
            self._announce()
        if self._fed_ms > before_ms:
            if self.has_recorded or not before_ms:  # An earlier feeder may have left one.
                self._record.withdraw()
            self._has_asked = self.has_recorded = False
            self._why = HUNG if self._why == NO_QUORUM else self._why
        elif before_ms and not self.has_recorded:
            self._starve(_now_ms() - before_ms)

    def _announce(self) -> None:
        self._is_armed = True
        fit = [each.feeding.reset_ms for each in self._devices if not each.why_unfit]
        if not fit:
            self._fail(self._devices[0], self._devices[0].why_unfit)
        _say(f"armed {min(filter(None, fit), default=0) // 1000}")

    def _starve(self, unfed_ms: int) -> None:
        if self._has_asked and unfed_ms >= RECORD_MS:
            self.has_recorded = True
            # A write to a slow disk cannot be killed, and would lock the successor out.
            for each in self._devices if self._is_alone else ():
                if each.device is not None:
                    each.device.leave_to_holder()
            due_ms = min(each.fed_ms + each.feeding.latest_ms for each in self._open_devices())
            self._record.write(self._why, time.time_ns() // 1_000_000 + max(0, due_ms - _now_ms()))
        elif not self._has_asked and unfed_ms >= ASK_MS:
            self._has_asked = True
            _say("starving")

    def _open_devices(self) -> list[Fed]:
        return [each for each in self._devices if each.fed_ms]

    def _fail(self, fed: Fed, why: str) -> None:
        if self._problems.get(fed.path) != why:
            self._problems[fed.path] = why
            _say(f"failed the watchdog {fed.path} cannot fence this node: {why}")


def _say(line: str) -> None:
    with contextlib.suppress(BrokenPipeError):  # The daemon is gone.
        os.write(1, f"{line}\n".encode())


def _now_ms() -> int:
    return time.clock_gettime_ns(time.CLOCK_BOOTTIME) // 1_000_000


def _stay_responsive() -> None:
    """It sleeps nearly always. A machine that is busy or short of memory is no reason to reset."""
    with contextlib.suppress(OSError):
        os.sched_setscheduler(0, os.SCHED_RR, os.sched_param(1))
    with contextlib.suppress(OSError):
        Path("/proc/self/oom_score_adj").write_text("-1000", "ascii")
    ctypes.CDLL(None).mlockall(_LOCK_USED_PAGES)


def _serve(feeder: Feeder) -> bool:
    """Feed until the daemon has the devices disarmed (True) or is gone."""
    rest = b""
    while True:
        if select.select([0], [], [], feeder.pause_ms() / 1000)[0]:
            if not (part := os.read(0, 4096)):
                return False
            *lines, rest = (rest + part).split(b"\n")
            if DISARM.encode() in lines:
                return True
            for line in lines:
                feeder.take(line.decode(errors="replace"))
        feeder.feed()


def main(words: list[str]) -> int:
    """Run as `worker DEVICE SECONDS [SECOND_DEVICE]`."""
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(number, signal.SIG_IGN)  # It ends after the daemon, and not before.
    Path("/proc/self/comm").write_text(FEEDER_NAME, "ascii")
    first, seconds, *others = words
    record = ResetRecord(node_paths(os.environ).state / BY_WATCHDOG, read_boot_id())
    feeder = Feeder([Fed(Path(each), int(seconds)) for each in (first, *others)], record)
    _stay_responsive()
    if _serve(feeder):
        feeder.disarm()
    else:
        feeder.lose_daemon()
        while feeder.has_fed and not feeder.has_recorded:
            feeder.feed()
            time.sleep(feeder.pause_ms() / 1000)
    record.wait(RECORD_SECONDS_MAX)
    return 0


if __name__ == "__main__":
    raise SystemExit(main(sys.argv[1:]))
