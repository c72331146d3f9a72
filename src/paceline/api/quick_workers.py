"""The workers that answer the launcher's calls (`quick_calls`), one call after another.

A fresh fork of the command server spends about 10 ms copying the pages that it touches, several
times as long as a small call takes. So a worker is kept while calls keep coming. The command server
accepts each connection and passes it to an idle worker, which sends a byte when it is idle again.
"""

import contextlib
import gc
import logging
import os
import resource
import signal
import socket
import time
from collections.abc import Callable, Collection, Mapping
from typing import NoReturn

from paceline.api.quick_calls import answer_call

LOG = logging.getLogger("paceline.api")

SOCKET_NAME = "calls.sock"
BACKLOG = 128
WORKERS_MAX = 4
"""While all are busy, calls wait; a launcher that waits too long runs the tool itself."""
LAST_IDLE_S_MAX, OTHERS_IDLE_S_MAX = 90.0, 1.0
"""One worker outlasts monitor intervals of up to a minute. The others free their memory soon."""
AGE_S_MAX = 300.0
GROWTH_KIB_MAX = 32 * 1024
"""A worker ends after a call at that age, or when a large cluster has made it grow by that much.
Otherwise agents' small calls would keep the memory of a single `pcs status` in use for ever."""
GARBAGE_THRESHOLD = 100_000
"""Garbage is collected after each call. Within one, that would take a quarter of its time."""


class QuickWorkers:
    """The socket for launchers, and the command server's connection to each worker."""

    def __init__(
        self, folder: str, environment: Mapping[str, str], close_others: Callable[[], None]
    ) -> None:
        """Listen in `folder`, for root only. A new worker calls `close_others` first.

        If the socket cannot be made, launchers run the tools themselves.
        """
        self._environment, self._close_others = environment, close_others
        self._listeners = _listen(os.path.join(folder, SOCKET_NAME))
        self._busy: list[socket.socket] = []
        self._idle_since_s: dict[socket.socket, float] = {}
        """The worker that became idle last is last."""

    def sockets(self) -> list[socket.socket]:
        """Return the sockets that `attend` wants to hear from."""
        return [*self._busy, *(self._listeners if len(self._busy) < WORKERS_MAX else ())]

    def attend(self, ready: Collection[socket.socket]) -> None:
        """Note which workers have finished, pass on a new call, and end idle workers."""
        now_s = time.monotonic()
        for worker in [each for each in self._busy if each in ready]:
            self._busy.remove(worker)
            if _has_reported(worker):
                self._idle_since_s[worker] = now_s
            else:
                worker.close()
        for listener in self._listeners:
            if listener in ready:
                # A launcher whose connection is closed runs the tool itself.
                with contextlib.suppress(OSError), listener.accept()[0] as link:
                    self._pass_on(link)
        for index, (worker, since_s) in enumerate(reversed(list(self._idle_since_s.items()))):
            if now_s - since_s > (OTHERS_IDLE_S_MAX if index else LAST_IDLE_S_MAX):
                del self._idle_since_s[worker]
                worker.close()

    def close(self) -> None:
        """Close all sockets: a worker ends when its connection is closed in every process."""
        for each in (*self._listeners, *self._busy, *self._idle_since_s):
            each.close()
        self._listeners, self._busy, self._idle_since_s = (), [], {}

    def _pass_on(self, link: socket.socket) -> None:
        worker = self._idle_since_s.popitem()[0] if self._idle_since_s else self._start(link)
        self._busy.append(worker)  # If it has died, `attend` learns that next.
        socket.send_fds(worker, [b"."], [link.fileno()])

    def _start(self, link: socket.socket) -> socket.socket:
        ours, theirs = socket.socketpair()
        with theirs:
            if os.fork() == 0:
                for each in (ours, link, self):
                    each.close()
                self._close_others()
                _work(theirs, self._environment)
        return ours


def _listen(path: str) -> tuple[socket.socket, ...]:
    listener = socket.socket(socket.AF_UNIX)
    try:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(path)
        os.fchmod(listener.fileno(), 0o600)  # The file gets this mode.
        listener.bind(path)
        listener.listen(BACKLOG)
    except OSError as error:
        LOG.warning("cannot listen on %s, so tool calls are slower: %s", path, error)
        listener.close()
        return ()
    return (listener,)


def _has_reported(worker: socket.socket) -> bool:
    try:
        return bool(worker.recv(1))
    except OSError:
        return False


def _work(server: socket.socket, environment: Mapping[str, str]) -> NoReturn:
    """Answer calls until the command server closes the connection, and end the process."""
    # A restart of the service must not fail an agent's call that is under way.
    signal.signal(signal.SIGTERM, lambda _number, _frame: None)
    limit_kib, limit_s = _peak_kib() + GROWTH_KIB_MAX, time.monotonic() + AGE_S_MAX
    gc.set_threshold(GARBAGE_THRESHOLD)
    try:
        while True:
            _, links, _, _ = socket.recv_fds(server, 1, 1)
            if not links:
                break
            with socket.socket(fileno=links[0]) as link:
                link.set_inheritable(False)
                last_frame = answer_call(link, environment)
                goes_on = time.monotonic() < limit_s and _peak_kib() <= limit_kib
                # Report first, or the caller's next call may come sooner and cost a new worker.
                with contextlib.suppress(OSError):
                    server.send(b"." if goes_on else b"")
                with contextlib.suppress(OSError):
                    link.sendall(last_frame)
            if not goes_on:
                break
            gc.collect(0)
    except ConnectionError:
        pass  # The command server has ended.
    except Exception:
        LOG.exception("a tool call failed with an internal error")
    finally:
        os._exit(0)


def _peak_kib() -> int:
    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
