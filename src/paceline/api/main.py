"""`paceline-api`: the main process. It runs commands, and starts the other parts when needed.

It stays single-threaded, because it forks, and it imports the parts only in their own processes.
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
from paceline.api.listeners import is_served, listen_tcp, listen_unix
from paceline.api.parts import Lifeline, Part, PartFailedError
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


def main() -> int:
    """Run the API service until SIGTERM; return the exit status."""
    handler = logging.StreamHandler(sys.stderr)
    handler.setFormatter(_PlainFormatter(LOG_FORMAT))
    logging.basicConfig(level=logging.INFO, handlers=[handler])
    environment = dict(os.environ)
    paths, files = node_paths(environment), InstalledFiles()
    try:
        port = listen_tcp((), PORT)
    except OSError as error:
        LOG.error("cannot listen on port %d: %s", PORT, error.strerror or error)
        return 1
    try:
        for opened in LocalNodeFiles(paths).close_secrets():
            LOG.warning(
                "%s was accessible to other users: its contents may have been exposed", opened
            )
        listener = listen_unix(paths.command_socket)
    except OSError as error:
        LOG.error("the API service cannot start: %s", error)
        return 1
    parts = _make_parts(environment, port)
    _exit_on_signals()
    try:
        server = CommandServer(listener, environment, parts)
        server.start_parts()
        _tell_ready(environment)
        LOG.info("listening on port %d", PORT)
        server.serve(until=files.were_replaced)
    except PartFailedError as error:
        LOG.error("the process %s has exited", error)
        return 1
    finally:
        for part in parts:
            part.stop()
    # Modules are loaded on demand, and those of two releases must not meet in one process.
    LOG.info("Paceline's files were replaced: restarting")
    files.wait_until_settled(sys.executable, sys.argv[0])
    return os.execv(sys.executable, [sys.executable, *sys.orig_argv[1:]])


def _make_parts(environment: Mapping[str, str], port: Sequence[socket.socket]) -> list[Part]:
    paths = node_paths(environment)
    tasks, work = _listen_for_tasks(paths.pcsd_socket), WatchedWork(paths.state / CIB_NAME)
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


def _exit_on_signals() -> None:
    """Leave `main` through its clean-up, which no forked process may do."""
    service = os.getpid()

    def leave(_number: int, _frame: object) -> None:
        if os.getpid() != service:
            os._exit(1)
        sys.exit(0)

    def reset() -> None:
        for number in ENDING_SIGNALS:
            signal.signal(number, signal.SIG_DFL)

    for number in ENDING_SIGNALS:
        signal.signal(number, leave)
    os.register_at_fork(after_in_child=reset)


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
