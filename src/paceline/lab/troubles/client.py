"""The outside clients: `python -m paceline.lab.troubles.client URL [VISITORS]`.

One client prints when it was served. A crowd of visitors prints how many requests were served,
and how many were lost.
"""

import asyncio
import contextlib
import ssl
import subprocess
import sys
import threading
import time
from collections import Counter
from collections.abc import Sequence
from itertools import pairwise
from urllib.parse import urlsplit

from paceline.lab.troubles.catalog import UNNOTICED_S

INTERVAL_S = 0.1
GAP_S_MIN = 0.5
"""A shorter pause between two answers may be this machine's own."""
SPIKE_S, VISITOR_PATIENCE_S = 40.0, 30.0
"""A spike outlasts the time for which the cluster puts up with a crowded server that is silent."""
_PROGRAM = (sys.executable, "-m", "paceline.lab.troubles.client")


def start_crowd(entering: Sequence[str], url: str, visitors: int) -> subprocess.Popen[str]:
    """Start a spike, which ends by itself."""
    words = (*entering, *_PROGRAM, url, str(visitors))
    return subprocess.Popen(words, stdout=subprocess.PIPE, text=True)


def find_gaps(served: Sequence[float], since: float, until: float) -> list[tuple[float, float]]:
    """Return the spans in which the client was not served."""
    times = (since, *(each for each in served if since < each < until), until)
    return [(first, last) for first, last in pairwise(times) if last - first > GAP_S_MIN]


class Client:
    """The running client. Times are those of `time.monotonic`."""

    def __init__(self, entering: Sequence[str], url: str) -> None:
        """Start it behind the words `entering`, which put it into its network."""
        words = (*entering, *_PROGRAM, url)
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


async def _get(url: str, tls: ssl.SSLContext | None) -> bytes:
    """Return the status of a page, which is asked for on port 443 if `tls` is given."""
    parts = urlsplit(url)
    reader, writer = await asyncio.open_connection(parts.hostname, 443 if tls else 80, ssl=tls)
    try:
        writer.write(f"GET {parts.path} HTTP/1.0\r\nHost: {parts.hostname}\r\n\r\n".encode())
        return (await reader.read()).partition(b" ")[2][:3]
    finally:
        writer.transport.abort()


async def _is_served(url: str, tls: ssl.SSLContext, patience_s: float) -> bool:
    with contextlib.suppress(OSError):
        async with asyncio.timeout(patience_s):
            status = await _get(url, None)
            return (await _get(url, tls) if status == b"301" else status) == b"200"
    return False


async def _keep_asking(url: str, tls: ssl.SSLContext) -> None:
    async def ask() -> None:
        if await _is_served(url, tls, UNNOTICED_S):
            print(time.monotonic(), flush=True)

    async with asyncio.TaskGroup() as requests:
        while True:
            requests.create_task(ask())
            await asyncio.sleep(INTERVAL_S)


async def _throng(url: str, tls: ssl.SSLContext, visitors: int) -> None:
    end, results = time.monotonic() + SPIKE_S, Counter[bool]()

    async def visit(delay_s: float) -> None:
        await asyncio.sleep(delay_s)
        while time.monotonic() < end:
            results.update([await _is_served(url, tls, VISITOR_PATIENCE_S)])
            await asyncio.sleep(INTERVAL_S)

    await asyncio.gather(*(visit(each / visitors) for each in range(visitors)))
    print(results[True], results[False])


def _main(url: str, visitors: str = "") -> None:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
    asyncio.run(_throng(url, tls, int(visitors)) if visitors else _keep_asking(url, tls))


if __name__ == "__main__":
    _main(*sys.argv[1:])
