"""Virtual time: a queue of moments, in microseconds, that only the run itself moves on."""

import heapq
from collections.abc import Callable

Act = Callable[[], None]

MS = 1000
"""Microseconds in a millisecond."""


class Moment:
    """Something that will happen at a moment, unless it is cancelled before."""

    __slots__ = ("act",)

    def __init__(self, act: Act) -> None:
        """Keep what happens."""
        self.act: Act | None = act

    def cancel(self) -> None:
        """Make sure that it does not happen; harmless when it did already."""
        self.act = None


class Clock:
    """The world's time. Machines see it as milliseconds; inside it counts microseconds."""

    def __init__(self) -> None:
        """Begin at zero with nothing to do."""
        self.now_us = 0
        self.steps = 0
        self._moments: list[tuple[int, int, Moment]] = []
        """Earliest first; of one microsecond, the one that was asked for first."""

    @property
    def now_ms(self) -> int:
        """Return the time in whole milliseconds."""
        return self.now_us // MS

    def at_us(self, at_us: int, act: Act) -> Moment:
        """Let `act` happen at a moment; one that is past happens next."""
        self.steps += 1
        moment = Moment(act)
        heapq.heappush(self._moments, (max(at_us, self.now_us), self.steps, moment))
        return moment

    def after_us(self, delay_us: int, act: Act) -> Moment:
        """Let `act` happen after a delay in microseconds."""
        return self.at_us(self.now_us + delay_us, act)

    def after_ms(self, delay_ms: int, act: Act) -> Moment:
        """Let `act` happen after a delay in milliseconds."""
        return self.at_us(self.now_us + delay_ms * MS, act)

    def run_until_us(self, end_us: int) -> None:
        """Let everything happen that falls before or on `end_us`, then stand there."""
        while self._moments and self._moments[0][0] <= end_us:
            at_us, _, moment = heapq.heappop(self._moments)
            if moment.act is None:
                continue
            self.now_us = at_us
            act, moment.act = moment.act, None
            act()
        self.now_us = max(self.now_us, end_us)


class PausableClock(Clock):
    """The time of one machine or device, which stands still while it is paused."""

    def __init__(self, world: Clock) -> None:
        """Begin in step with the world. Unlike a `Clock`, it needs nobody to run it."""
        self._world = world
        self._lost_us = 0
        self._paused_at_us: int | None = None
        self._held: list[Act] = []

    @property
    def now_us(self) -> int:  # type: ignore[override]  # Only the world's time can be set.
        """Return the world's time, less all pauses."""
        paused_at_us = self._paused_at_us
        return (self._world.now_us if paused_at_us is None else paused_at_us) - self._lost_us

    def pause(self) -> None:
        """Stand still."""
        if self._paused_at_us is None:
            self._paused_at_us = self._world.now_us

    def resume(self) -> None:
        """Go on from where it stood."""
        if self._paused_at_us is not None:
            self._lost_us += self._world.now_us - self._paused_at_us
            self._paused_at_us = None
            held, self._held = self._held, []
            for act in held:
                self._world.after_us(0, act)

    def at_us(self, at_us: int, act: Act) -> Moment:
        """Let `act` happen at a moment of this clock."""
        moment = Moment(act)

        def act_if_due() -> None:
            if moment.act is None:
                return
            if self._paused_at_us is not None:
                self._held.append(act_if_due)
            elif self.now_us < at_us:
                self._world.at_us(at_us + self._lost_us, act_if_due)
            else:
                moment.act = None
                act()

        self._world.at_us(at_us + self._lost_us, act_if_due)
        return moment
