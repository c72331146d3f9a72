"""The outside clients: `python -m paceline.lab.troubles.client URL [VISITORS SECONDS]`.

One client prints when it was served. A crowd of visitors prints how many requests were served,
and how many were lost.
"""

import contextlib
import socket
import ssl
import subprocess
import sys
import threading
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from itertools import pairwise
from urllib.parse import urlsplit

from paceline.lab.troubles.catalog import UNNOTICED_S

INTERVAL_S = 0.1
GAP_S_MIN = 0.5
"""A shorter pause between two answers may be this machine's own."""
SPIKE_S, VISITOR_PATIENCE_S = 40.0, 30.0
"""A spike outlasts the time for which the cluster puts up with a crowded server that is silent."""
_PROGRAM = (sys.executable, "-m", "paceline.lab.troubles.client")


def start_crowd(
    entering: Sequence[str], url: str, visitors: int, lasts_s: float = SPIKE_S
) -> subprocess.Popen[str]:
    """Start a spike, which ends by itself."""
    words = (*entering, *_PROGRAM, url, str(visitors), str(lasts_s))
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


def _get(url: str, tls: ssl.SSLContext | None, patience_s: float) -> bytes:
    """Return the status of a page, which is asked for on port 443 if `tls` is given."""
    parts = urlsplit(url)
    with (
        socket.create_connection((parts.hostname, 443 if tls else 80), patience_s) as plain,
        tls.wrap_socket(plain) if tls else plain as link,
        link.makefile("rb") as answer,
    ):
        link.sendall(f"GET {parts.path} HTTP/1.0\r\nHost: {parts.hostname}\r\n\r\n".encode())
        return answer.read().partition(b" ")[2][:3]


def _is_served(url: str, tls: ssl.SSLContext, patience_s: float) -> bool:
    end = time.monotonic() + patience_s
    with contextlib.suppress(OSError):
        if (status := _get(url, None, patience_s)) == b"301":
            status = _get(url, tls, patience_s)
        return status == b"200" and time.monotonic() < end
    return False


def _keep_asking(url: str, tls: ssl.SSLContext) -> None:
    printing = threading.Lock()

    def ask() -> None:
        if _is_served(url, tls, UNNOTICED_S):
            with printing:
                print(time.monotonic(), flush=True)

    while True:
        threading.Thread(target=ask, daemon=True).start()
        time.sleep(INTERVAL_S)


def _throng(url: str, tls: ssl.SSLContext, visitors: int, lasts_s: float) -> None:
    end, results = time.monotonic() + lasts_s, list[bool]()

    def visit(number: int) -> None:
        time.sleep(number / visitors)
        while time.monotonic() < end:
            results.append(_is_served(url, tls, VISITOR_PATIENCE_S))
            time.sleep(INTERVAL_S)

    with ThreadPoolExecutor(visitors) as pool:
        list(pool.map(visit, range(visitors)))
    print(results.count(True), results.count(False))


def _main(url: str, visitors: str = "", lasts_s: str = "") -> None:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
    if visitors:
        _throng(url, tls, int(visitors), float(lasts_s))
    else:
        _keep_asking(url, tls)


if __name__ == "__main__":
    _main(*sys.argv[1:])
