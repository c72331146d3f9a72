"""Notice that Corosync hangs. It then reports nothing, not even that the others have dropped it."""

import asyncio
from collections.abc import Callable

BEAT_MS = 1000
SILENT_MS_MIN = 5000
"""With very short timers, a busy machine must not look hung."""


class Pulse:
    """Asks one question at a time, and counts the beats that pass without its answer.

    Beats are counted, and not the time: a daemon that has stood still itself blames nobody.
    """

    def __init__(
        self,
        loop: asyncio.AbstractEventLoop,
        *,
        ask: Callable[[Callable[[object], None]], None],
        is_paused: Callable[[], bool],
        limit_ms: Callable[[bool], int],
        on_hung: Callable[[bool], None],
    ) -> None:
        """Begin to beat. None of the functions may block.

        `limit_ms` says how long Corosync may be silent, given whether it has announced a pause.
        """
        self._loop, self._ask, self._is_paused = loop, ask, is_paused
        self._limit_ms, self._on_hung = limit_ms, on_hung
        self._silent_ms = 0
        self._is_asking = self._has_paused = self.is_hung = False
        self._timer = loop.call_later(BEAT_MS / 1000, self._beat)

    def close(self) -> None:
        """Stop. A Corosync that is gone does not hang."""
        self._timer.cancel()
        self._set(is_hung=False)

    def _beat(self) -> None:
        self._timer = self._loop.call_later(BEAT_MS / 1000, self._beat)
        is_paused = self._is_paused()
        if is_paused or self._is_asking:
            self._silent_ms += BEAT_MS
            self._has_paused |= is_paused
            if self._silent_ms >= max(self._limit_ms(self._has_paused), SILENT_MS_MIN):
                self._set(is_hung=True)
        else:
            self._is_asking = True
            self._ask(self._answered)

    def _answered(self, _answer: object) -> None:
        self._silent_ms, self._is_asking, self._has_paused = 0, False, False
        self._set(is_hung=False)

    def _set(self, *, is_hung: bool) -> None:
        if is_hung != self.is_hung:
            self.is_hung = is_hung
            self._on_hung(is_hung)
