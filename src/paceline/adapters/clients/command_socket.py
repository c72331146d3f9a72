"""The client of the API service's command socket, `api.sock`.

`api.command_server` describes the protocol. Every `pcs` call loads this module, so it imports only
what starts fast.
"""

import json
import os
import socket
import time
from collections.abc import Callable, Iterator, Mapping

from paceline.adapters.clients.runtime_folder import runtime_dir
from paceline.model.text.command_size import BYTES_MAX, TOO_LONG

CHUNK_BYTES = 1 << 16
LAST_LOOK_S = 0.1
LINE_BYTES_MAX = BYTES_MAX
NOT_SERVED = "  Use sudo, or have your user added to the group haclient:  usermod -aG haclient USER"
UNDO_S_MAX = 30
"""After Ctrl-C: how long to wait for the service to undo a temporary change."""
ALIVE_EVERY_S, SILENCE_S_MAX = 5, 70
"""While it runs a tool, the service says that it is alive. Silence then means that it hangs."""
PING, PONG = b'{"ping":true}\n', b'{"pong":true}\n'


def socket_path(environment: Mapping[str, str]) -> str:
    """Return the path of the socket."""
    return f"{runtime_dir(environment)}/api.sock"


def is_shut_out(environment: Mapping[str, str]) -> bool:
    """Say whether the API service or the daemon runs, and this user may not connect to it."""
    paths = socket_path(environment), f"{runtime_dir(environment)}/daemon.sock"
    present = [each for each in paths if os.path.exists(each)]
    return bool(present) and not any(os.access(x, os.W_OK, effective_ids=True) for x in present)


def connect(environment: Mapping[str, str], timeout_s: float | None) -> socket.socket:
    """Connect for one command, which may take `timeout_s` in total. Raises OSError."""
    link = socket.socket(socket.AF_UNIX)
    try:
        link.settimeout(timeout_s)
        link.connect(socket_path(environment))
    except OSError:
        link.close()
        raise
    return link


def ping(link: socket.socket) -> bool:
    """Say whether a process of the service answers, and waits for the command."""
    try:
        link.sendall(PING)
        return link.recv(len(PONG)) == PONG
    except OSError:
        return False


def run_command(
    link: socket.socket,
    request: dict[str, object],
    *,
    out: Callable[[str], object],
    err: Callable[[str], object],
    ask: Callable[[str, bool], str | None],
) -> int | None:
    """Send a command, pass on its output as it comes, close the link, and return the exit status.

    `ask` gets a prompt and whether the answer is secret. None means that the service did nothing
    because the command must run in its user's own process. Raises TimeoutError, and EOFError if the
    service closes the connection before the command ends.
    """
    try:
        if len(_line_of(request)) > LINE_BYTES_MAX:  # The service would hang up on it.
            err(f"Error: {TOO_LONG}\n")
            return 1
        _send(link, request)
        for answer in map(json.loads, _lines(link)):
            if "out" in answer:
                out(answer["out"])
            elif "err" in answer:
                err(answer["err"])
            elif "ask" in answer:
                try:
                    typed = ask(answer["ask"], bool(answer.get("secret")))
                except KeyboardInterrupt:
                    link.close()  # The service could only complain that no answer came.
                    raise
                _send(link, {"answer": typed})
            elif "alive" in answer:
                link.settimeout(SILENCE_S_MAX)
            elif "exit" in answer:
                return int(answer["exit"])
            elif "in_place" in answer:
                return None
    except KeyboardInterrupt:
        _cancel(link, err)
        raise
    finally:
        link.close()
    raise EOFError


def _cancel(link: socket.socket, err: Callable[[str], object]) -> None:
    """End the command in the service, and show what it reports while it undoes its changes."""
    try:
        link.shutdown(socket.SHUT_WR)
        link.settimeout(UNDO_S_MAX)
        for line in _lines(link):
            err(json.loads(line).get("err", ""))
    except (OSError, ValueError):  # The interrupt may have cut a line in two.
        return


def _line_of(record: dict[str, object]) -> bytes:
    return json.dumps(record, separators=(",", ":")).encode() + b"\n"


def _send(link: socket.socket, record: dict[str, object]) -> None:
    try:
        link.sendall(_line_of(record))
    except ConnectionError:  # reading tells of it, after what the service has still said
        return


def _lines(link: socket.socket) -> Iterator[bytes]:
    """Yield complete lines as they come, until the service closes the connection.

    The socket's timeout applies to all reads together. Raises TimeoutError.
    """
    rest = b""
    while True:
        began_s = time.monotonic()
        try:
            chunk = link.recv(CHUNK_BYTES)
        except ConnectionError:  # it died before it had read all
            return
        if left_s := link.gettimeout():
            link.settimeout(max(left_s - (time.monotonic() - began_s), LAST_LOOK_S))
        if not chunk:
            return
        *lines, rest = (rest + chunk).split(b"\n")
        yield from lines
