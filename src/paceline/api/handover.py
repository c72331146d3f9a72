"""A restart of the API service during which port 2224 stays open, and health checks are answered.

    the old process forks, and exits or executes the new program
    its fork, the predecessor, goes on serving and listens on `handover.sock`
    the new process connects there, gets the port's sockets, and starts its parts
    the new process says DISMISSED, and the predecessor ends

If the new process fails to start, the predecessor waits for the next one, but not for ever: a
service that cannot start must be noticed. Later releases rely on this protocol.
"""

import contextlib
import logging
import os
import select
import socket
import subprocess
import time
from collections.abc import Mapping, Sequence
from pathlib import Path

LOG = logging.getLogger("paceline.api")

SOCKET_NAME = "handover.sock"
SOCKETS, DISMISSED = b"s", b"d"
SOCKETS_MAX = 8
SUCCESSOR_S_MAX = 60.0
ANSWER_S_MAX = 10.0
UNIT = "paceline-api.service"


class Handover:
    """The predecessor's side."""

    def __init__(self, folder: Path, listeners: Sequence[socket.socket]) -> None:
        """Listen for a successor, for root only. Raises OSError."""
        self._to_give = listeners
        self._until_s = time.monotonic() + SUCCESSOR_S_MAX
        self._successors: list[socket.socket] = []
        self._is_dismissed = False
        (folder / SOCKET_NAME).unlink(missing_ok=True)
        self._listener = socket.socket(socket.AF_UNIX)
        os.fchmod(self._listener.fileno(), 0o600)  # The file gets this mode.
        self._listener.bind(str(folder / SOCKET_NAME))
        self._listener.listen()

    def sockets(self) -> list[socket.socket]:
        """Return the sockets after whose events `is_over` wants to be asked."""
        return [self._listener, *self._successors]

    def is_over(self) -> bool:
        """Attend to successors; say whether one has taken over, or none has come in time."""
        for link in select.select(self.sockets(), [], [], 0)[0]:
            if link is self._listener:
                self._greet()
                continue
            self._successors.remove(link)
            with link, contextlib.suppress(OSError):
                self._is_dismissed |= link.recv(1) == DISMISSED
        if not self._is_dismissed and time.monotonic() >= self._until_s:
            LOG.error("the API service has not started again within %d s", SUCCESSOR_S_MAX)
            return True
        return self._is_dismissed

    def _greet(self) -> None:
        with contextlib.suppress(OSError):
            link = self._listener.accept()[0]
            self._successors.append(link)
            socket.send_fds(link, [SOCKETS], [each.fileno() for each in self._to_give])

    def close(self) -> None:
        """Close the sockets of the handover, but not those that it gives away."""
        for each in self.sockets():
            each.close()


class Predecessor:
    """The successor's side. Without a predecessor it has no sockets, and does nothing."""

    def __init__(self, folder: Path) -> None:
        """Get the port's sockets from the process that still serves them, if there is one."""
        self._link = socket.socket(socket.AF_UNIX)
        given: list[socket.socket] = []
        with contextlib.suppress(OSError):
            self._link.settimeout(ANSWER_S_MAX)
            self._link.connect(str(folder / SOCKET_NAME))
            descriptors = socket.recv_fds(self._link, 1, SOCKETS_MAX)[1]
            given = [socket.socket(fileno=each) for each in descriptors]
        for each in given:
            each.set_inheritable(False)
        self.port = [each for each in given if each.family != socket.AF_UNIX]
        self.tasks = next((each for each in given if each.family == socket.AF_UNIX), None)
        """pcsd's socket, unless a real pcsd has it."""
        self.is_serving = bool(self.port)

    def dismiss(self) -> None:
        """Tell it to finish its requests, and to end."""
        self.is_serving = False
        with self._link, contextlib.suppress(OSError):
            self._link.send(DISMISSED)


def is_being_restarted(environment: Mapping[str, str]) -> bool:
    """Say whether systemd stops this service in order to start it again."""
    if "INVOCATION_ID" not in environment:
        return False
    words = ("systemctl", "list-jobs", "--no-legend", UNIT)
    try:
        jobs = subprocess.run(words, capture_output=True, timeout=ANSWER_S_MAX, check=False).stdout
    except (OSError, subprocess.TimeoutExpired):
        return False
    return any(word.endswith(b"restart") for word in jobs.split())
