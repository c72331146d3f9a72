"""Postpone agents while the daemon itself is short of processes, memory or file descriptors.

That says nothing about a service. Reported as its failure, it would cause a stop, which fails in
the same way, and then the node is fenced.
"""

import asyncio
import errno
from collections.abc import Callable

RETRY_MS = 250
PATIENCE_MS = 600_000
"""After this long the node is broken, and its operations fail so that others can take over."""
SHORT_PATIENCE_MS = 2_000
"""For fencing, which another node may be able to do, and for what only gathers information."""
_SHORTAGES = frozenset({errno.EAGAIN, errno.EMFILE, errno.ENFILE, errno.ENOMEM})


class Shortage:
    """The runs that wait for another attempt."""

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        """Begin with none."""
        self._loop = loop
        self._waiting: set[object] = set()
        self.reason = ""
        """Why runs are waiting; empty if none is. Any thread may read it."""

    def postpone(
        self, error: BaseException | None, patience_ms: int, retry: Callable[[int], None]
    ) -> bool:
        """Call `retry` later with the patience that is left; return False if the run must fail."""
        if not isinstance(error, OSError) or error.errno not in _SHORTAGES or patience_ms <= 0:
            return False
        self.reason = error.strerror or str(error)
        self._waiting.add(run := object())
        self._loop.call_later(RETRY_MS / 1000, self._retry, run, retry, patience_ms - RETRY_MS)
        return True

    def cancel(self) -> None:
        """Try nothing again: the daemon is exiting."""
        self._waiting.clear()

    def _retry(self, run: object, retry: Callable[[int], None], patience_ms: int) -> None:
        if run in self._waiting:
            self._waiting.remove(run)
            retry(patience_ms)
        if not self._waiting:
            self.reason = ""
