"""Store the daemon's volatile state in /run, for the next daemon of this boot.

Two files take turns, so a daemon that is killed while it writes one leaves the other. They are
written in place, in space that was reserved earlier, so this goes on when /run is full. They stay
open, because every change of a node attribute is a write.
"""

import contextlib
import os
import struct
import zlib
from collections.abc import Callable
from pathlib import Path

_HEADER = struct.Struct(">QII")
"""The number of the write, the length of its content, and the CRC-32 of number and content."""
RESERVED_BYTES_MIN = 256 * 1024
"""Enough for hundreds of resources. A larger state reserves twice its size."""


class VolatileFile:
    """The newest content that was written completely."""

    def __init__(self, folder: Path, on_problem: Callable[[str], None]) -> None:
        """Read what an earlier daemon left in `folder`. `on_problem` is told when writing fails."""
        self._paths = (folder / "volatile.0", folder / "volatile.1")
        self._on_problem = on_problem
        self._is_failing = False
        self._files: dict[int, int] = {}
        """The descriptors of the open files, by their index in `_paths`."""
        self._number, self.found = max(map(_read, self._paths))

    def write(self, content: bytes) -> None:
        """Replace the content. If that fails none is left, because outdated content is unsafe."""
        self._number += 1
        header = _HEADER.pack(self._number, len(content), _checksum(self._number, content))
        turn = self._number % 2
        try:
            self._write(turn, header + content)
        except OSError as problem:
            self._discard()
            if not self._is_failing:
                self._on_problem(
                    f"cannot write {self._paths[turn]}: {problem.strerror}; if all daemons restart "
                    "now, nodes that are down will be fenced as at a cold start, and if this one "
                    "restarts without quorum, a watchdog may reset its node"
                )
            self._is_failing = True
        else:
            self._is_failing = False

    def close(self) -> None:
        """Close the files. A later write opens them again."""
        while self._files:
            os.close(self._files.popitem()[1])

    def _write(self, turn: int, raw: bytes) -> None:
        file, size = self._open(turn)
        if size < len(raw) * 3 // 2:
            with contextlib.suppress(OSError):  # The content itself may still fit.
                os.posix_fallocate(file, 0, max(RESERVED_BYTES_MIN, 2 * len(raw)))
        written = 0
        while written < len(raw):
            written += os.pwrite(file, raw[written:], written)

    def _open(self, turn: int) -> tuple[int, int]:
        """Return a file's descriptor and size. A file that someone has deleted is created again."""
        if (file := self._files.get(turn)) is not None:
            if (status := os.fstat(file)).st_nlink:
                return file, status.st_size
            os.close(self._files.pop(turn))
        # The activation records in it have parameters, and those can be passwords.
        file = os.open(self._paths[turn], os.O_WRONLY | os.O_CREAT | os.O_CLOEXEC, 0o600)
        self._files[turn] = file
        return file, os.fstat(file).st_size

    def _discard(self) -> None:
        self.close()
        for path in self._paths:
            with contextlib.suppress(OSError):
                path.unlink()


def _checksum(number: int, content: bytes) -> int:
    return zlib.crc32(content, number & 0xFFFFFFFF)


def _read(path: Path) -> tuple[int, bytes]:
    """Return the number and content of a file; (0, b"") if it is missing or torn."""
    try:
        raw = path.read_bytes()
        number, length, checksum = _HEADER.unpack_from(raw)
    except (OSError, struct.error):
        return 0, b""
    content = raw[_HEADER.size : _HEADER.size + length]
    return (number, content) if _checksum(number, content) == checksum else (0, b"")
