"""`paceline-api`: the main process. It runs commands, and starts the other parts when needed.

It stays single-threaded, because it forks, and it imports the parts only in their own processes.
When it restarts, a fork of it serves until its successor is ready (`handover`).
"""

import contextlib
import logging
import os
import signal
import socket
import sys
from collections.abc import Mapping, Sequence
from functools import partial
from pathlib import Path

from paceline.adapters.host.node_files import LocalNodeFiles
from paceline.adapters.node_paths import CIB_NAME, node_paths
from paceline.adapters.storage.own_files import InstalledFiles
from paceline.api.command_server import CommandServer
from paceline.api.handover import Handover, Predecessor, is_being_restarted
from paceline.api.listeners import is_served, listen_tcp, listen_unix
from paceline.api.parts import Lifeline, Part, PartFailedError
from paceline.api.unit_processes import end_other_processes
from paceline.api.watched_work import WatchedWork
from paceline.model.text.plain_text import as_plain_text
from paceline.ports.peers import PORT

LOG = logging.getLogger("paceline.api")

LOG_FORMAT = "%(levelname)s %(message)s"
HTTPS_PROCESS, WATCH_PROCESS = "paceline-https", "paceline-watch"
ENDING_SIGNALS = (signal.SIGTERM, signal.SIGINT)


class _PlainFormatter(logging.Formatter):
    """Escapes control characters: log lines quote the configuration and other hosts."""

    def format(self, record: logging.LogRecord) -> str:
        """Return the line."""
        return as_plain_text(super().format(record))


class _StopSignal:
    """Notes SIGTERM and SIGINT, and wakes the main loop. They still end a forked process."""

    def __init__(self) -> None:
        self.is_received = False
        self._service = os.getpid()
        self._readable, self._writable = socket.socketpair()
        for number in ENDING_SIGNALS:
            signal.signal(number, self._note)
        os.register_at_fork(after_in_child=self._reset)

    def sockets(self) -> list[socket.socket]:
        return [self._readable]

    def _note(self, _number: int, _frame: object) -> None:
        if os.getpid() != self._service:
            os._exit(1)
        self.is_received = True
        self._writable.send(b".")

    def _reset(self) -> None:
        for number in ENDING_SIGNALS:
            signal.signal(number, signal.SIG_DFL)


def main() -> int:
    """Run the API service until SIGTERM; return the exit status."""
    handler = logging.StreamHandler(sys.stderr)
    handler.setFormatter(_PlainFormatter(LOG_FORMAT))
    logging.basicConfig(level=logging.INFO, handlers=[handler])
    environment = dict(os.environ)
    paths, files = node_paths(environment), InstalledFiles()
    stop, predecessor = _StopSignal(), Predecessor(paths.runtime)
    if not predecessor.is_serving:
        end_other_processes()  # A crash may have left some.
    try:
        port = predecessor.port or listen_tcp((), PORT)
    except OSError as error:
        LOG.error("cannot listen on port %d: %s", PORT, error.strerror or error)
        return 1
    # The predecessor runs the commands, also those of health checks, until this service is ready.
    command_socket = paths.command_socket.with_suffix(
        ".next" if predecessor.is_serving else ".sock"
    )
    try:
        for opened in LocalNodeFiles(paths).close_secrets():
            LOG.warning(
                "%s was accessible to other users: its contents may have been exposed", opened
            )
        listener = listen_unix(command_socket)
    except OSError as error:
        LOG.error("the API service cannot start: %s", error)
        return 1
    tasks = predecessor.tasks or _listen_for_tasks(paths.pcsd_socket)
    parts = _make_parts(environment, port, tasks)
    server = CommandServer(listener, environment, parts)
    try:
        server.start_parts()
        command_socket.rename(paths.command_socket)
        predecessor.dismiss()
        _tell_ready(environment)
        LOG.info("listening on port %d", PORT)
        _serve_until_restart_or_stop(server, files, stop)
        if not stop.is_received or is_being_restarted(environment):
            _leave_predecessor(server, parts, paths.runtime, [*port, *filter(None, [tasks])])
            if stop.is_received:
                return 0
            os.execv(sys.executable, [sys.executable, *sys.orig_argv[1:]])
        status = 0
    except PartFailedError as error:
        LOG.error("the process %s has exited", error)
        status = 1
    except OSError as error:
        LOG.error("the API service has failed: %s", error)
        status = 1
    for part in parts:
        part.stop()
    server.retire()
    if not predecessor.is_serving:
        end_other_processes()
    return status


def _serve_until_restart_or_stop(
    server: CommandServer, files: InstalledFiles, stop: _StopSignal
) -> None:
    """Serve until SIGTERM, or until other files are completely installed."""
    server.serve(until=lambda: stop.is_received or files.were_replaced(), news=stop.sockets)
    if not stop.is_received:
        LOG.info("Paceline's files were replaced: restarting")
        server.retire()
        server.serve(
            until=lambda: stop.is_received or files.are_settled(sys.executable, sys.argv[0]),
            news=stop.sockets,
        )


def _leave_predecessor(
    server: CommandServer, parts: Sequence[Part], folder: Path, sockets: Sequence[socket.socket]
) -> None:
    """Fork a process that goes on serving until the next service is ready. Raises OSError."""
    server.retire()
    handover = Handover(folder, sockets)
    if os.fork():
        handover.close()
        return
    try:
        with contextlib.suppress(PartFailedError):
            server.serve(until=handover.is_over, news=handover.sockets)
            handover.close()
            server.serve_waiting()
        for part in parts:
            part.stop()
    finally:
        os._exit(0)


def _make_parts(
    environment: Mapping[str, str], port: Sequence[socket.socket], tasks: socket.socket | None
) -> list[Part]:
    paths = node_paths(environment)
    work = WatchedWork(paths.state / CIB_NAME)
    return [
        Part(
            HTTPS_PROCESS,
            partial(_run_https, environment, port, tasks),
            listeners=[*port, *filter(None, [tasks])],
            is_wanted=paths.web_certificate.exists,  # The server opens the web port for it.
        ),
        Part(WATCH_PROCESS, partial(_run_watch, environment, work), is_wanted=work.exists),
    ]


def _run_https(
    environment: Mapping[str, str],
    port: Sequence[socket.socket],
    tasks: socket.socket | None,
    lifeline: Lifeline,
) -> bool:
    from paceline.api.https import serve_https

    return serve_https(environment, port, tasks, lifeline)


def _run_watch(environment: Mapping[str, str], work: WatchedWork, lifeline: Lifeline) -> bool:
    from paceline.api.watching import watch_cluster

    return watch_cluster(environment, work.exists, lifeline)


def _listen_for_tasks(path: Path) -> socket.socket | None:
    """Listen on pcsd's socket, unless a real pcsd does. Nothing of ours needs it."""
    try:
        if not is_served(path):
            return listen_unix(path)
        LOG.warning("%s is in use by another program", path)
    except OSError as error:
        LOG.warning("cannot listen on %s: %s", path, error.strerror or error)
    return None


def _tell_ready(environment: Mapping[str, str]) -> None:
    """Tell systemd (sd_notify) that we serve; nothing where nobody wants to know."""
    address = environment.get("NOTIFY_SOCKET", "").replace("@", "\0", 1)
    if not address:
        return
    flags = socket.SOCK_DGRAM | socket.SOCK_CLOEXEC | socket.SOCK_NONBLOCK
    with socket.socket(socket.AF_UNIX, flags) as link, contextlib.suppress(OSError):
        link.sendto(b"READY=1", address)


if __name__ == "__main__":
    sys.exit(main())
