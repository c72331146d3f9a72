"""Read text properties of systemd units over the system bus.

`systemctl show` takes as long as all the rest of a small `pcs status`, and a D-Bus library would
have to stay in memory. This writes one kind of message, and reads one kind of reply.

Source: the D-Bus specification, and org.freedesktop.systemd1(5).
"""

import os
import re
import socket
import struct
from collections.abc import Sequence
from io import BufferedReader
from itertools import product

SYSTEM_BUS = "/run/dbus/system_bus_socket"
_METHOD_CALL, _METHOD_RETURN, _SIGNAL = 1, 2, 4
_NO_AUTO_START = 2
_HEAD = struct.Struct("<cBBBIII")
"""Byte order, kind, flags, version, the body's size, serial, and the size of the header fields."""
_TEXT_VARIANT = b"\x01s\0\0"
_BUS, _SYSTEMD = "org.freedesktop.DBus", "org.freedesktop.systemd1"
_UNIT = f"{_SYSTEMD}.Unit"


def read_unit_properties(
    units: Sequence[str], names: Sequence[str], timeout_s: float, bus: str = SYSTEM_BUS
) -> list[dict[str, str]]:
    """Return the named properties of each unit. Raises OSError, also if a reply takes too long."""
    calls = [_call(1, _BUS, "/org/freedesktop/DBus", _BUS, "Hello")]
    for unit, name in product(units, names):
        escaped = re.sub(r"[^A-Za-z0-9]", lambda found: f"_{ord(found[0]):02x}", unit)
        path, arguments = f"/org/freedesktop/systemd1/unit/{escaped}", (_UNIT, name)
        calls.append(_call(len(calls) + 1, _SYSTEMD, path, f"{_BUS}.Properties", "Get", arguments))
    with socket.socket(socket.AF_UNIX) as link, link.makefile("rb") as replies:
        link.settimeout(timeout_s)
        link.connect(bus)
        link.sendall(f"\0AUTH EXTERNAL {str(os.geteuid()).encode().hex()}\r\n".encode())
        if not replies.readline().startswith(b"OK "):
            raise ConnectionError("the system bus refused the connection")
        link.sendall(b"BEGIN\r\n" + b"".join(calls))
        _next_reply(replies)  # That of Hello.
        # systemd answers these calls at once, and the bus keeps their order.
        return [{name: _text_in(_next_reply(replies)) for name in names} for _ in units]


def _call(
    serial: int, service: str, path: str, interface: str, method: str, texts: Sequence[str] = ()
) -> bytes:
    fields = body = b""
    for code, value in ((1, path), (2, interface), (3, method), (6, service)):
        signature = b"\x01o\0" if code == 1 else b"\x01s\0"
        fields = _padded(fields, 8) + bytes([code]) + signature + _text(value)
    fields = _padded(fields, 8) + b"\x08\x01g\0" + bytes([len(texts)]) + b"s" * len(texts) + b"\0"
    for text in texts:
        body = _padded(body, 4) + _text(text)
    head = _HEAD.pack(b"l", _METHOD_CALL, _NO_AUTO_START, 1, len(body), serial, len(fields))
    return head + _padded(fields, 8) + body


def _text(value: str) -> bytes:
    return struct.pack("<I", len(value.encode())) + value.encode() + b"\0"


def _padded(content: bytes, alignment: int) -> bytes:
    return content + bytes(-len(content) % alignment)


def _next_reply(replies: BufferedReader) -> bytes:
    """Return the body of the next message that is no signal. Raises OSError for an error."""
    while True:
        head = replies.read(_HEAD.size)
        if len(head) < _HEAD.size or not head.startswith(b"l"):
            raise ConnectionError("the system bus sent no little-endian message")
        _, kind, _, _, body_size, _, fields_size = _HEAD.unpack(head)
        replies.read(fields_size + -fields_size % 8)
        body = replies.read(body_size)
        if kind == _METHOD_RETURN and len(body) == body_size:
            return body
        if kind != _SIGNAL:
            raise ConnectionError("the call failed")


def _text_in(body: bytes) -> str:
    if not body.startswith(_TEXT_VARIANT):
        raise ConnectionError("the property is no text")
    return body[len(_TEXT_VARIANT) + 4 : -1].decode(errors="replace")
