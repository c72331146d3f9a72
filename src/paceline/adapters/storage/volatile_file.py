"""Store the daemon's volatile state in /run, for the next daemon of this boot.

Two files take turns, so a daemon that is killed while it writes one leaves the other. They are
written in place, in space that was reserved earlier, so this goes on when /run is full.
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
        self._number, self.found = max(map(_read, self._paths))

    def write(self, content: bytes) -> None:
        """Replace the content. If that fails none is left, because outdated content is unsafe."""
        self._number += 1
        header = _HEADER.pack(self._number, len(content), _checksum(self._number, content))
        path = self._paths[self._number % 2]
        try:
            _write(path, header + content)
        except OSError as problem:
            self._discard()
            if not self._is_failing:
                self._on_problem(
                    f"cannot write {path}: {problem.strerror}; if all daemons restart now, nodes "
                    "that are down will be fenced as at a cold start"
                )
            self._is_failing = True
        else:
            self._is_failing = False

    def _discard(self) -> None:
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


def _write(path: Path, raw: bytes) -> None:
    # The activation records in it have parameters, and those can be passwords.
    file = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_CLOEXEC, 0o600)
    try:
        if os.fstat(file).st_size < len(raw) * 3 // 2:
            with contextlib.suppress(OSError):  # The content itself may still fit.
                os.posix_fallocate(file, 0, max(RESERVED_BYTES_MIN, 2 * len(raw)))
        while raw:
            raw = raw[os.write(file, raw) :]
    finally:
        os.close(file)
