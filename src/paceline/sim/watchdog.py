"""A machine's watchdog, and the feeder beside the daemon that knows until when it may feed.

closed --first feeding--> armed --fed in time--> armed --not fed in time--> the machine is reset
armed --the daemon ends--> it counts on, until the next daemon's feeder feeds
armed --clean leave--> closed

The device counts on while its machine stands still.
"""

from collections.abc import Callable

from paceline.model.corosync.watchdog_times import ring_ms
from paceline.replica.events import WatchdogArmed
from paceline.sim.clock import MS, Act, Clock, Moment
from paceline.sim.quorum_device import SYNC_TIMEOUT_MS

RESET_MS = 5_000
FEED_EVERY_MS, LAST_FEED_MS = 500, 50


def watchdog_times(token_ms: int, *, has_quorum_device: bool) -> WatchdogArmed:
    """Return a watchdog's times; with a quorum device the shortest that the product accepts."""
    if not has_quorum_device:
        return WatchdogArmed(reset_ms=RESET_MS, token_ms=token_ms)
    stall_ms = ring_ms(token_ms, device_ms=SYNC_TIMEOUT_MS)
    return WatchdogArmed(reset_ms=-(-stall_ms // 2000) * 1000, token_ms=token_ms, ring_ms=stall_ms)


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
        self._clock = clock
        self.times = times
        self._now_ms = now_ms
        self._after = after
        self._reset = reset
        self._is_starved = is_starved
        self._until_ms = 0
        self._feeder = 0
        self._moment: Moment | None = None
        self.is_open = False

    def feed(self, until_ms: int) -> bool:
        """Take the daemon's word until when to feed; say whether that opened the device."""
        self._until_ms = until_ms
        if self._now_ms() > until_ms:
            return False
        was_open, self.is_open = self.is_open, True
        self._feeder += 1
        self._go_on(self._feeder)
        return not was_open

    def let_go(self) -> None:
        """The daemon ended, and its feeder with it: the device counts on."""
        self.is_open = False
        self._feeder += 1

    def disarm(self) -> None:
        """Nothing is left to guard, or there is no power."""
        self.let_go()
        if self._moment is not None:
            self._moment.cancel()
            self._moment = None

    def _go_on(self, feeder: int) -> None:
        if feeder != self._feeder:
            return
        if self._now_ms() <= self._until_ms or not self._is_starved:
            if self._moment is not None:
                self._moment.cancel()
            self._moment = self._clock.after_ms(self.times.reset_ms, self._reset)
        left_ms = self._until_ms - LAST_FEED_MS - self._now_ms()
        pause_ms = left_ms if 0 < left_ms < FEED_EVERY_MS else FEED_EVERY_MS
        self._after(pause_ms * MS, lambda: self._go_on(feeder))
