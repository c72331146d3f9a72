"""Ask the daemon of this node: one JSON line to its unix socket, one JSON line back.

Only what starts fast is imported here: the command line and the tools that agents call use it.
"""

import json
import os
import socket
import time
from collections.abc import Mapping

from paceline.adapters.clients.restart_file import RestartFile
from paceline.adapters.clients.runtime_folder import runtime_dir
from paceline.model.errors import UnreachableError, refusal
from paceline.model.values.json import JsonRecord
from paceline.ports.daemon import TIMEOUT_MS, AnswerLostError, Daemon

ANSWER_BYTES_MAX = 256 * 1024 * 1024
"""A state of 5000 resources on 16 nodes as JSON, with room."""
CHUNK_BYTES = 1 << 16
ANSWER_SLACK_MS = 5_000
"""What the socket waits longer than the daemon itself does."""
RESTART_LOOK_S = 0.05
READS = ("state", "internals", "watch", "wait", "identify", "hear")
"""These requests change nothing, so they may be sent again."""
DENIED = "permission denied: only root and members of the group haclient may use the cluster"


class DaemonClient(Daemon):
    """A client of the daemon's socket. Each question uses a connection of its own."""

    def __init__(
        self, environment: Mapping[str, str] | None = None, *, waits_for_restart: bool = True
    ) -> None:
        """Remember where the socket is; nothing is opened before the first question."""
        folder = runtime_dir(os.environ if environment is None else environment)
        self._path = f"{folder}/daemon.sock"
        self._restart = RestartFile(folder) if waits_for_restart else None

    def ask(self, request: JsonRecord, *, timeout_ms: int = TIMEOUT_MS) -> JsonRecord:
        """Send one request and return the answer. During a planned restart, wait for the daemon.

        Raises UnreachableError where nothing listens, AnswerLostError where the connection breaks
        or the time is over once something was sent, InvalidRequestError if this user may not ask.
        """
        line = json.dumps(request, separators=(",", ":")).encode() + b"\n"
        while True:
            was_restarting = self._is_restarting()  # It may be over by the time that this fails.
            try:
                return self._ask_once(line, timeout_ms)
            except UnreachableError as error:
                may_repeat = request.get("do") in READS or not isinstance(error, AnswerLostError)
                if not (may_repeat and (was_restarting or self._is_restarting())):
                    raise
            time.sleep(RESTART_LOOK_S)

    def _is_restarting(self) -> bool:
        return self._restart is not None and self._restart.is_current()

    def _ask_once(self, line: bytes, timeout_ms: int) -> JsonRecord:
        with socket.socket(socket.AF_UNIX) as link:
            link.settimeout((timeout_ms + ANSWER_SLACK_MS) / 1000)
            self._connect(link)
            return _exchange(link, line)

    def _connect(self, link: socket.socket) -> None:
        try:
            link.connect(self._path)
        except PermissionError as error:  # This says nothing about whether the cluster runs.
            raise refusal("not-permitted", DENIED) from error
        except OSError as error:
            raise UnreachableError(
                f"cannot connect to the daemon at {self._path}: {error}"
            ) from error


class ActingDaemon(Daemon):
    """A daemon that is asked for a user: his permissions count, not those of this process."""

    def __init__(self, daemon: Daemon, user: str) -> None:
        """Ask `daemon` for `user`."""
        self._daemon, self._user = daemon, user

    def ask(self, request: JsonRecord, *, timeout_ms: int = TIMEOUT_MS) -> JsonRecord:
        """Send one request, with the user's name, and return the answer. Raises as the daemon."""
        return self._daemon.ask({**request, "user": self._user}, timeout_ms=timeout_ms)


def _exchange(link: socket.socket, line: bytes) -> JsonRecord:
    """Send a line and return the answer. Raises AnswerLostError."""
    try:
        link.sendall(line)
        return _parse_answer(_read_line(link))
    except OSError as error:
        raise AnswerLostError(f"no response from the daemon: {error}") from error


def _read_line(link: socket.socket) -> bytes:
    """Return everything up to the first newline. Raises AnswerLostError where it ends early."""
    chunks: list[bytes] = []
    size = 0
    while True:
        chunk = link.recv(CHUNK_BYTES)
        if not chunk:
            raise AnswerLostError("the daemon closed the connection without a response")
        chunks.append(chunk)
        size += len(chunk)
        if chunk.endswith(b"\n"):
            return b"".join(chunks)
        if size > ANSWER_BYTES_MAX:
            raise AnswerLostError(f"the daemon's response is longer than {ANSWER_BYTES_MAX} bytes")


def _parse_answer(line: bytes) -> JsonRecord:
    """Return the answer as a record. Raises AnswerLostError where it is none."""
    try:
        answer = json.loads(line)
    except ValueError as error:
        raise AnswerLostError("the daemon's response is not valid JSON") from error
    if not isinstance(answer, dict):
        raise AnswerLostError("the daemon's response is not a JSON object")
    return answer
