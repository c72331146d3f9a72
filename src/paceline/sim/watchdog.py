"""A machine's watchdog, and the feeder beside the daemon that knows until when it may feed.

closed --first feeding--> armed --fed in time--> armed --not fed in time--> the machine is reset
armed --the daemon ends--> it stays open and counts on, until the next daemon's feeder feeds
armed --clean leave--> closed

The device counts on while its machine stands still. The feeder's times are the product's.
"""

from collections.abc import Callable

from paceline.model.corosync.watchdog_times import ring_ms
from paceline.model.errors import check
from paceline.model.host.watchdog_drivers import SOFTDOG, Driver
from paceline.model.host.watchdog_feeding import Feeding
from paceline.replica.events import WatchdogArmed
from paceline.sim.clock import MS, Act, Clock, Moment
from paceline.sim.quorum_device import SYNC_TIMEOUT_MS

RESET_MS = 5_000
DEFAULT_TIMEOUT_S = 60


def watchdog_times(token_ms: int, *, has_quorum_device: bool) -> WatchdogArmed:
    """Return a watchdog's times; with a quorum device the shortest that the product accepts."""
    if not has_quorum_device:
        return WatchdogArmed(reset_ms=RESET_MS, token_ms=token_ms)
    stall_ms = ring_ms(token_ms, device_ms=SYNC_TIMEOUT_MS)
    return WatchdogArmed(reset_ms=-(-stall_ms // 2000) * 1000, token_ms=token_ms, ring_ms=stall_ms)


class Device:
    """The kernel's device: one process can open it, and both that and its close feed it."""

    def __init__(self, clock: Clock, reset: Act) -> None:
        """Begin closed and disarmed."""
        self._clock, self._reset = clock, reset
        self.countdowns = 1
        """How often its timeout runs out before the reset."""
        self.is_open = False
        self._seconds = DEFAULT_TIMEOUT_S
        self._moment: Moment | None = None

    def open(self) -> None:
        """Arm it."""
        check(not self.is_open, "a watchdog device has one owner")
        self.is_open = True
        self.feed()

    def close(self) -> None:
        """Let it go without disarming it."""
        self.is_open = False
        self.feed()

    def set_timeout(self, seconds: int) -> bool:
        """Take any timeout, and count from the beginning."""
        self._seconds = seconds
        self.feed()
        return True

    def timeout_s(self) -> int:
        """Return the timeout."""
        return self._seconds

    def feed(self) -> None:
        """Count from the beginning."""
        if self._moment is not None:
            self._moment.cancel()
        self._moment = self._clock.after_ms(1000 * self.countdowns * self._seconds, self._reset)

    def disarm(self) -> None:
        """Stop it, and close it."""
        self.is_open = False
        if self._moment is not None:
            self._moment.cancel()
            self._moment = None


class Watchdog:
    """The device and its feeder."""

    def __init__(
        self,
        clock: Clock,
        times: WatchdogArmed,
        *,
        now_ms: Callable[[], int],
        after: Callable[[int, Act], None],
        reset: Act,
        is_starved: bool = True,
    ) -> None:
        """Begin closed. `after` and `now_ms` are the machine's; `is_starved` False is a plant."""
        self.device = Device(clock, reset)
        self.driver: Driver = SOFTDOG
        """What the feeder takes the device for."""
        self.times = times
        self._now_ms = now_ms
        self._after = after
        self._is_starved = is_starved
        self._feeding = Feeding()
        self._feeder = 0
        self.is_open = False
        """The running daemon's feeder has the device."""

    def feed(self, until_ms: int) -> bool:
        """Take the daemon's word until when to feed; say whether that opened the device."""
        feeding = self._feeding if self.is_open else Feeding()
        feeding.allow(until_ms)
        if not feeding.may_feed(self._now_ms()):
            return False
        was_open, self.is_open, self._feeding = self.is_open, True, feeding
        if not was_open:
            if self.device.is_open:  # An earlier feeder's holder is killed.
                self.device.close()
            self.device.open()
            feeding.set_timer(self.device, self.driver, self.times.reset_ms // 1000)
        self._feeder += 1
        self._go_on(self._feeder)
        return not was_open

    def let_go(self) -> None:
        """The daemon ended. Its feeder soon follows, and leaves the device open."""
        if self.is_open:
            self.is_open = False
            self._feeding.end(self._now_ms())
            self._feeder += 1
            self._go_on(self._feeder)

    def disarm(self) -> None:
        """Nothing is left to guard, or there is no power."""
        self.is_open = False
        self._feeder += 1
        self.device.disarm()

    def _go_on(self, feeder: int) -> None:
        if feeder != self._feeder:
            return
        if self._feeding.may_feed(self._now_ms()) or (self.is_open and not self._is_starved):
            self.device.feed()
        elif not self.is_open:
            return
        self._after(self._feeding.pause_ms(self._now_ms()) * MS, lambda: self._go_on(feeder))
