"""What this node has begun and not ended, in /run: so that the next daemon can settle it.

One file for each life of the daemon, one JSON line for each step of an operation: begun (before
the spawn), its process (right after), ended. /run is gone after a boot, and so are the processes.
"""

import contextlib
import os

import msgspec

from paceline.adapters.storage.boot_files import BootFiles

LOG_BYTES_MAX = 256 * 1024
"""When the file is larger, it is written anew with what is open only."""
OPEN_MAX = 10_000


class OpenOperation(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """An operation that was begun: what would run, and by when (boot-time clock) it should end.

    `pid` and `start_time` (clock ticks since boot) are 0 until its process is known. `unit` names
    the systemd unit whose job it is, where there is no process.
    """

    operation_id: str
    argv: tuple[str, ...] = ()
    unit: str = ""
    task: str = ""
    until_ms: int = 0
    pid: int = 0
    start_time: int = 0


class _Line(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """One step: `begun` the first time, later steps name the operation only."""

    operation_id: str
    begun: OpenOperation | None = None
    pid: int = 0
    start_time: int = 0
    is_ended: bool = False


class OperationLog:
    """The log of this life. Its steps cost a few microseconds: /run is memory."""

    def __init__(self, files: BootFiles, incarnation: int) -> None:
        """Begin a log in `files`; it is written with the first operation."""
        self._files = files
        self._name = f"{incarnation}.log"
        self._encoder = msgspec.json.Encoder()
        self._open: dict[str, OpenOperation] = {}
        self._bytes = 0
        self._file: int | None = None

    def begun(self, operation: OpenOperation) -> None:
        """Note what will run, before it does.

        Raises OSError if that cannot be stored now. It is stored with the next step that can be.
        """
        self._open[operation.operation_id] = operation
        self._write(_Line(operation_id=operation.operation_id, begun=operation))

    def spawned(self, operation_id: str, pid: int, start_time: int) -> None:
        """Note the process of a begun operation."""
        known = self._open[operation_id]
        self._open[operation_id] = msgspec.structs.replace(known, pid=pid, start_time=start_time)
        with contextlib.suppress(OSError):  # the operation can be found by its words too
            self._write(_Line(operation_id=operation_id, pid=pid, start_time=start_time))

    def ended(self, operation_id: str) -> None:
        """Note that nothing of the operation is left."""
        self._open.pop(operation_id, None)
        with contextlib.suppress(OSError):  # then the next daemon finds its process gone
            self._write(_Line(operation_id=operation_id, is_ended=True))

    def close(self) -> None:
        """Let the file go; it stays where operations are open."""
        self._close_file()
        if not self._open:
            with contextlib.suppress(OSError):
                self._files.remove(self._name)

    def _write(self, line: _Line) -> None:
        """Append a step. If the file is too large or has no room, replace it with what is open."""
        encoded = self._encoder.encode(line) + b"\n"
        self._bytes += len(encoded)
        if self._file is not None and self._bytes <= LOG_BYTES_MAX:
            with contextlib.suppress(OSError):
                if os.write(self._file, encoded) == len(encoded):
                    return
        self._close_file()
        lines = b"".join(
            self._encoder.encode(_Line(operation_id=one.operation_id, begun=one)) + b"\n"
            for one in self._open.values()
        )
        path = self._files.write(self._name, lines)
        self._file = os.open(path, os.O_WRONLY | os.O_APPEND | os.O_CLOEXEC)
        self._bytes = len(lines)

    def _close_file(self) -> None:
        if self._file is not None:
            os.close(self._file)
            self._file = None


def read_open_operations(files: BootFiles) -> tuple[tuple[str, ...], tuple[OpenOperation, ...]]:
    """Return the names of the logs of earlier daemons, and what they say is open, oldest first.

    A last line that is torn (the daemon was killed in it) is skipped.
    """
    names = tuple(name for name in files.names() if name.endswith((".log", ".new")))
    found: dict[str, OpenOperation] = {}
    decoder = msgspec.json.Decoder(_Line)
    for name in names:
        for text in (files.read(name) or b"").splitlines():
            try:
                line = decoder.decode(text)
            except msgspec.DecodeError:
                continue
            _apply(found, line)
    return names, tuple(found.values())[:OPEN_MAX]


def _apply(found: dict[str, OpenOperation], line: _Line) -> None:
    if line.begun is not None:
        found[line.operation_id] = line.begun
    elif line.is_ended:
        found.pop(line.operation_id, None)
    elif line.operation_id in found:
        found[line.operation_id] = msgspec.structs.replace(
            found[line.operation_id], pid=line.pid, start_time=line.start_time
        )
