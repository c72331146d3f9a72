"""Time and time limits."""

import contextlib
import signal
import time
from collections.abc import Iterator

from paceline.ports.postgresql.settings import AgentError


class SystemClock:
    """The port `Clock`."""

    def now_s(self) -> float:
        """Return the time since the boot."""
        return time.monotonic()

    def wall_s(self) -> int:
        """Return the time since 1970."""
        return int(time.time())

    def local_time(self) -> str:
        """Return the date and the time in this node's zone."""
        return time.strftime("%Y-%m-%d %H:%M:%S")

    def sleep(self, wait_s: float) -> None:
        """Wait."""
        time.sleep(wait_s)

    @contextlib.contextmanager
    def limit(self, limit_s: float) -> Iterator[None]:
        """Raise AgentError inside the block if it takes longer. Blocks cannot be nested."""

        def give_up(_number: int, _frame: object) -> None:
            raise AgentError("the check took too long")

        signal.signal(signal.SIGALRM, give_up)
        signal.setitimer(signal.ITIMER_REAL, limit_s)
        try:
            yield
        finally:
            signal.setitimer(signal.ITIMER_REAL, 0)
