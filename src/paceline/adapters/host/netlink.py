"""Ask the kernel for its tables, without starting a program. Source: netlink(7)."""

import os
import socket
import struct
from collections.abc import Iterator

ROWS_MAX = 5_000
"""A longer table is cut off: all routes of a router would take seconds to read."""
DATAGRAM_BYTES = 65_536
_HEADER, _ATTRIBUTE = struct.Struct("IHH8x"), struct.Struct("HH")
REPLACE, CREATE = 0x100, 0x400
_REQUEST, _ACKNOWLEDGE, _DUMP = 0x1, 0x4, 0x300
_ERROR, _DONE = 2, 3
_TYPE_BITS = 0x3FFF
_INTERRUPTED, _FLAGS = 0x10, struct.Struct("6xH")
"""NLM_F_DUMP_INTR, and where a message has its flags."""
READINGS_MAX = 5
"""How often a table is read if it keeps changing meanwhile. The last reading may lack a row."""


def query(protocol: int, kind: int, request: bytes, *, is_dump: bool = True) -> list[bytes]:
    """Return the rows of a table, or the one that the request names. Raises OSError."""
    flags = _REQUEST | _DUMP if is_dump else _REQUEST
    message = _HEADER.pack(_HEADER.size + len(request), kind, flags) + request
    for _ in range(READINGS_MAX):
        rows, is_consistent = _read(protocol, message, ROWS_MAX if is_dump else 1)
        if is_consistent:
            break
    return rows


def _read(protocol: int, message: bytes, rows_max: int) -> tuple[list[bytes], bool]:
    """A long table comes in parts. If a row goes between two parts, the kernel skips another."""
    rows: list[bytes] = []
    is_consistent = True
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, protocol) as kernel:
        kernel.send(message)
        while len(rows) < rows_max:
            datagram = kernel.recv(DATAGRAM_BYTES)
            is_consistent &= not _FLAGS.unpack_from(datagram)[0] & _INTERRUPTED
            for found, body in split_messages(datagram):
                if found not in (_ERROR, _DONE):
                    rows.append(body)
                elif code := -number(body):
                    raise OSError(code, os.strerror(code))
                else:
                    return rows, is_consistent
    return rows, is_consistent


def change(protocol: int, kind: int, request: bytes, *, flags: int = 0) -> None:
    """Change a row of a table. Raises OSError."""
    header = _HEADER.pack(_HEADER.size + len(request), kind, _REQUEST | _ACKNOWLEDGE | flags)
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, protocol) as kernel:
        kernel.send(header + request)
        _, body = next(split_messages(kernel.recv(DATAGRAM_BYTES)))
    if code := -number(body):
        raise OSError(code, os.strerror(code))


def pack_attributes(values: dict[int, bytes]) -> bytes:
    """Return the inverse of `attributes`."""
    packed = (_ATTRIBUTE.pack(_ATTRIBUTE.size + len(x), kind) + x for kind, x in values.items())
    return b"".join(each.ljust(_aligned(len(each)), b"\0") for each in packed)


def split_messages(datagram: bytes) -> Iterator[tuple[int, bytes]]:
    """Yield the type and the body of each message."""
    start = 0
    while start + _HEADER.size <= len(datagram):
        length, kind, _ = _HEADER.unpack_from(datagram, start)
        yield kind, datagram[start + _HEADER.size : start + length]
        start += _aligned(length)


def attributes(body: bytes, start: int = 0) -> dict[int, bytes]:
    """Return the attributes that follow a row's fixed part, by type."""
    found = {}
    while start + _ATTRIBUTE.size <= len(body):
        length, kind = _ATTRIBUTE.unpack_from(body, start)
        found[kind & _TYPE_BITS] = body[start + _ATTRIBUTE.size : start + length]
        start += _aligned(length)
    return found


def number(value: bytes | None) -> int:
    """Return a 32-bit attribute; 0 for one that is missing."""
    return int(struct.unpack_from("i", value)[0]) if value else 0


def _aligned(length: int) -> int:
    return max((length + 3) & ~3, 4)
