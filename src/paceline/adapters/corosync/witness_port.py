"""Try the port of a witness, without speaking its protocol."""

import socket
import threading
from collections.abc import Callable

from paceline.model.corosync.missing_vote import NoVote

CONNECT_S_MAX = 3
RETRY_MS = 5_000


def try_port(host: str, port: int) -> NoVote:
    """Return what comes of a connection. Blocks for some seconds if the host is down."""
    try:
        socket.create_connection((host, port), timeout=CONNECT_S_MAX).close()
    except (socket.gaierror, UnicodeError):
        return NoVote.UNKNOWN_NAME
    except ConnectionRefusedError:
        return NoVote.PORT_CLOSED
    except (OSError, OverflowError):
        return NoVote.UNREACHED
    return NoVote.ANSWERS


class PortWatch:
    """Tries the port again and again while a vote is missing, and never makes its caller wait."""

    def __init__(self, attempt: Callable[[str, int], NoVote] = try_port) -> None:
        """Know nothing yet."""
        self._attempt = attempt
        self._thread: threading.Thread | None = None
        self._due_ms = 0
        self._last: NoVote | None = None
        self._found: NoVote | None = None

    def look(self, host: str, port: int, now_ms: int) -> NoVote | None:
        """Return what is known so far, and begin another attempt if one is due."""
        if now_ms >= self._due_ms and not (self._thread and self._thread.is_alive()):
            self._due_ms = now_ms + RETRY_MS
            self._thread = threading.Thread(target=self._try, args=(host, port), daemon=True)
            self._thread.start()
        return self._found

    def _try(self, host: str, port: int) -> None:
        """An open port counts only the second time: a witness that has just returned soon votes."""
        found = self._attempt(host, port)
        if found is not NoVote.ANSWERS or self._last is NoVote.ANSWERS:
            self._found = found
        self._last = found
