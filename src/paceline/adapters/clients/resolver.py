"""Look up host names, with a time limit."""

import queue
import socket
import threading

RESOLVE_MS_MAX = 4_000


def resolve_all(name: str, wait_ms_max: int = RESOLVE_MS_MAX) -> tuple[str, ...]:
    """Return the addresses of a name in the resolver's order, each once; empty if it has none.

    A resolver that hangs is left behind after the time limit.
    """
    answers: queue.SimpleQueue[tuple[str, ...]] = queue.SimpleQueue()
    thread = threading.Thread(target=lambda: answers.put(_look_up(name)), daemon=True)
    thread.start()
    try:
        return answers.get(timeout=wait_ms_max / 1000)
    except queue.Empty:
        return ()


def _look_up(name: str) -> tuple[str, ...]:
    try:
        rows = socket.getaddrinfo(name, None, type=socket.SOCK_STREAM)
    except (OSError, UnicodeError):
        return ()
    return tuple(dict.fromkeys(str(row[4][0]) for row in rows))
