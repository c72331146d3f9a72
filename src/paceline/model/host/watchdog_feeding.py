"""Decide when a watchdog device is fed, so that it resets within T of the daemon's deadline.

T is the time that the node has promised (ADR 14). A device that may count twice gets a shorter
timeout, and is fed for what that leaves of T:

    counts once:   deadline |------------- timeout -------------| reset
    counts twice:  deadline |-- fed --|-- timeout --|-- timeout --| reset

The feeder process and the simulator both run this.
"""

from typing import Protocol

from paceline.model.host.watchdog_drivers import Driver, reset_s, timeouts_to_try_s

FEED_MS = 500
LAST_FEED_MS = 50
"""How long before its deadline the device is fed for the last time."""


class Timer(Protocol):
    """The timeout of an open device."""

    def set_timeout(self, seconds: int) -> bool:
        """Ask for a timeout, and say whether the device took it. It may round."""
        ...

    def timeout_s(self) -> int:
        """Return the timeout; 0 if the device does not say."""
        ...


class Feeding:
    """The times of one device. They are on the boot-time clock."""

    def __init__(self) -> None:
        """Begin without a deadline, and with the device closed."""
        self.reset_ms = 0
        """T, once the device is set; 0 if that is not known."""
        self.timeout_ms = 0
        """The earliest time after a feeding at which the device may reset the machine."""
        self.latest_ms = 0
        """The latest such time."""
        self._until_ms = 0

    def set_timer(self, timer: Timer, driver: Driver, promised_s: int) -> None:
        """Give the device that was just opened its timeout."""
        for seconds in timeouts_to_try_s(driver, promised_s):
            if timer.set_timeout(seconds):
                break
        timeout_s = timer.timeout_s()
        self.timeout_ms, self.latest_ms = 1000 * timeout_s, 1000 * driver.countdowns * timeout_s
        self.reset_ms = 1000 * reset_s(driver, promised_s, timeout_s) if timeout_s else 0

    def allow(self, until_ms: int) -> None:
        """Take the daemon's deadline. With 0 the feeding ends at once."""
        self._until_ms = until_ms

    def end(self, now_ms: int) -> None:
        """The daemon has ended. Feed on only so that its successor has T, as on any device."""
        self._until_ms = min(self._until_ms, now_ms + self.latest_ms - self.timeout_ms)

    def may_feed(self, now_ms: int) -> bool:
        """Say whether the device may be fed. To open it, or to close it, feeds it too."""
        return now_ms <= self._last_ms

    def pause_ms(self, now_ms: int) -> int:
        """Return the time until the next feeding. All of the allowed time is used."""
        left_ms = self._last_ms - LAST_FEED_MS - now_ms
        return left_ms if 0 < left_ms < FEED_MS else FEED_MS

    @property
    def _last_ms(self) -> int:
        return self._until_ms and self._until_ms + self.reset_ms - self.latest_ms
