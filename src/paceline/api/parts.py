"""Parts of the API service that have a process only while they are needed.

    stopped --a connection waits, or it is wanted--> running --it is done--> stopped
                                                     running --it fails--> the whole service ends

The main process keeps the listening sockets open, so a client waits while a part starts. A socket
pair joins the two processes. The part sends a byte when it is ready and another when it is done,
and each side notices from the closed socket that the other has ended.
"""

import contextlib
import logging
import os
import socket
from collections.abc import Callable, Collection, Sequence
from pathlib import Path
from typing import NoReturn

LOG = logging.getLogger("paceline.api")

READY, DONE = b"r", b"d"
STOP_S_MAX = 5.0


class PartFailedError(Exception):
    """A part's process has ended without being done. The argument is its name."""


class Lifeline:
    """A part's connection to the main process. It becomes readable when the part has to end."""

    def __init__(self, link: socket.socket) -> None:
        """Use the part's end of the socket pair."""
        self._link = link

    def fileno(self) -> int:
        """Return the descriptor to wait for."""
        return self._link.fileno()

    def report_ready(self) -> None:
        """Tell the main process that the part works."""
        self._link.send(READY)


class Part:
    """The main process's side of one part."""

    def __init__(
        self,
        name: str,
        run: Callable[[Lifeline], bool],
        *,
        listeners: Sequence[socket.socket] = (),
        is_wanted: Callable[[], bool],
    ) -> None:
        """`run` is called in a process of this name. It returns True when done, False if it failed.

        The kernel keeps 15 characters of the name.
        """
        self._name, self._run, self._is_wanted = name, run, is_wanted
        self._listeners = listeners
        self._link: socket.socket | None = None
        self._is_done = self._is_retired = False

    def retire(self) -> None:
        """Start no process any more. Connections wait for the service that comes next."""
        self._is_retired = True

    def sockets(self) -> Sequence[socket.socket]:
        """Return the sockets that `attend` wants to hear from."""
        if self._link is not None:
            return (self._link,)
        return () if self._is_retired else self._listeners

    def attend(self, ready: Collection[socket.socket], close_others: Callable[[], None]) -> None:
        """Start the process if it is needed, or notice its end. Raises PartFailedError."""
        if self._link is None:
            is_needed = any(each in ready for each in self._listeners) or self._is_wanted()
            if is_needed and not self._is_retired:
                self.start(close_others)
        elif self._link in ready:
            self.hear()

    def start(self, close_others: Callable[[], None]) -> None:
        """Fork the process. It calls `close_others` first, which spares this part's listeners."""
        ours, theirs = socket.socketpair()
        with theirs:
            if os.fork() == 0:
                ours.close()
                self._listeners = ()
                close_others()
                self._live(theirs)
        self._link, self._is_done = ours, False

    def hear(self) -> None:
        """Wait for the process's next report, or its end. Raises PartFailedError."""
        if self._link is None:
            return
        if report := self._link.recv(1):
            self._is_done = report == DONE
            return
        self._link.close()
        self._link = None
        if not self._is_done:
            raise PartFailedError(self._name)

    def stop(self) -> None:
        """Tell the process to end, and wait a few seconds for that."""
        if self._link is not None:
            with contextlib.suppress(OSError):
                self._link.shutdown(socket.SHUT_WR)
                self._link.settimeout(STOP_S_MAX)
                while self._link.recv(1):
                    pass

    def close(self) -> None:
        """Close all sockets, in a process that was forked for something else."""
        for each in (*self._listeners, *filter(None, [self._link])):
            each.close()

    def _live(self, link: socket.socket) -> NoReturn:
        try:
            with contextlib.suppress(OSError):
                Path("/proc/self/comm").write_text(self._name, encoding="ascii")
            if self._run(Lifeline(link)):
                link.send(DONE)
        except ConnectionError:
            pass  # The main process has ended.
        except Exception:
            LOG.exception("the process %s failed with an internal error", self._name)
        finally:
            os._exit(0)  # Without the main process's clean-up, and without waiting for threads.
