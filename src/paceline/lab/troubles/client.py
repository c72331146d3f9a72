"""The outside client: `python -m paceline.lab.troubles.client URL` prints when it was served."""

import asyncio
import contextlib
import subprocess
import sys
import threading
import time
from collections.abc import Sequence
from itertools import pairwise

from paceline.lab.probe import Attempt, AttemptError, http_attempt
from paceline.lab.troubles.catalog import UNNOTICED_S

INTERVAL_S = 0.1
GAP_S_MIN = 0.5
"""A shorter pause between two answers may be this machine's own."""


def find_gaps(served: Sequence[float], since: float, until: float) -> list[tuple[float, float]]:
    """Return the spans in which the client was not served."""
    times = (since, *(each for each in served if since < each < until), until)
    return [(first, last) for first, last in pairwise(times) if last - first > GAP_S_MIN]


class Client:
    """The running client. Times are those of `time.monotonic`."""

    def __init__(self, entering: Sequence[str], url: str) -> None:
        """Start it behind the words `entering`, which put it into its network."""
        words = (*entering, sys.executable, "-m", "paceline.lab.troubles.client", url)
        self._process = subprocess.Popen(words, stdout=subprocess.PIPE, text=True)
        self._served: list[float] = []
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self) -> None:
        for line in self._process.stdout or ():
            self._served.append(float(line))

    def gaps(self, since: float) -> list[tuple[float, float]]:
        """Return the spans in which it has not been served, from a time until now."""
        return find_gaps(self._served, since, time.monotonic())

    def close(self) -> None:
        """End it."""
        self._process.terminate()
        self._process.wait()


async def _ask(attempt: Attempt) -> None:
    with contextlib.suppress(TimeoutError, AttemptError, OSError):
        await asyncio.wait_for(attempt(), UNNOTICED_S)
        print(time.monotonic(), flush=True)


async def _keep_asking(url: str) -> None:
    attempt = http_attempt(url)
    async with asyncio.TaskGroup() as requests:
        while True:
            requests.create_task(_ask(attempt))
            await asyncio.sleep(INTERVAL_S)


if __name__ == "__main__":
    asyncio.run(_keep_asking(sys.argv[1]))
