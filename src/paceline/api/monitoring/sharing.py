"""One answer for many askers, and for as long as nothing changes."""

import asyncio
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Generic, TypeVar

import msgspec

from paceline.ports.daemon import Daemon
from paceline.runtime.overview_client import AS_JSON, FRESH_S, Run, watch

T = TypeVar("T")
REST_S_MAX = 1.0


class Shared(Generic[T]):
    """What a blocking function returns: it runs once at a time, and only when somebody asks."""

    def __init__(self, make: Callable[[], T], *, keep_s: float) -> None:
        """An answer is kept for `keep_s`, or for as long as it took, up to `REST_S_MAX`."""
        self._make, self._keep_s = make, keep_s
        self._thread = ThreadPoolExecutor(1, thread_name_prefix="monitoring")
        self._answer: asyncio.Future[T] | None = None
        self._until_s = 0.0

    async def get(self) -> T:
        """Return the answer that is kept, or is being made. Raises as the function."""
        if self._answer is None or (self._answer.done() and time.monotonic() >= self._until_s):
            self._answer = asyncio.get_running_loop().run_in_executor(self._thread, self._timed)
        return await asyncio.shield(self._answer)

    def _timed(self) -> T:
        began_s = time.monotonic()
        try:
            return self._make()
        finally:
            ended_s = time.monotonic()
            self._until_s = ended_s + max(self._keep_s, min(ended_s - began_s, REST_S_MAX))


class Followed(Generic[T]):
    """What a command shows as JSON; it is run again when the daemon says that something changed."""

    def __init__(
        self,
        run: Run,
        daemon: Daemon,
        words: Sequence[str],
        kind: type[T],
        is_restarting: Callable[[], bool] = lambda: False,
    ) -> None:
        """Run nothing yet. While the daemon `is_restarting`, the command is run for each look."""
        self._is_restarting = is_restarting
        self._run, self._daemon, self._words, self._kind = run, daemon, words, kind
        self._mark, self._stale_s = "", 0.0
        self._value: T | None = None

    def look(self) -> T | None:
        """Return it as it is now; None where no daemon answers, or the command fails. Blocks."""
        was_restarting, mark = self._is_restarting(), watch(self._daemon, "", 0)
        if not (mark or was_restarting or self._is_restarting()):
            return None
        is_new = not mark or mark != self._mark
        if self._value is None or is_new or time.monotonic() >= self._stale_s:
            shown = "".join(self._run((*self._words, AS_JSON)).out)
            self._value = msgspec.json.decode(shown, type=self._kind) if shown else None
            self._mark, self._stale_s = mark, time.monotonic() + FRESH_S
        return self._value
