"""Text that others wrote (agents, users, other nodes), so that it only says something.

A control character steers a terminal, and XML cannot hold it: it is shown as `\\x1b`. Line breaks
and tabs are text.
"""

import re
from typing import TypeVar

import msgspec
from msgspec import Struct

from paceline.model.text.safe_output import LAYOUT_CONTROLS

_UNFIT = re.compile("[\0-\x08\x0b-\x1f\x7f-\x9f\ud800-\udfff\ufffe\uffff]")
_COLOUR = re.compile("\x1b\\[[0-9;?]*[ -/]*[@-~]")
"""ECMA-48's control sequences: what programs that take a pipe for a terminal colour with."""
_JSON_ESCAPE = re.compile(rb"\\(?:u00(?!09|0a)([01][0-9a-fA-F]|7[fF])|([bfr])|\\)")
"""It also matches an escaped backslash, whose second half would otherwise begin an escape."""
_JSON_SHORT = {b"b": b"08", b"f": b"0c", b"r": b"0d"}
_JSON_RAW = re.compile(rb"\x7f|\xc2[\x80-\x9f]|\xef\xbf[\xbe\xbf]")
_LINE_ESCAPES = {0x09: "\\x09", 0x0A: "\\x0a"} | {
    x: f"\\u{x:04x}" for x in map(ord, LAYOUT_CONTROLS)
}
StructT = TypeVar("StructT", bound=Struct)


def is_plain_text(text: str) -> bool:
    """Say whether the text holds nothing but what can be shown."""
    return text.isprintable() or _UNFIT.search(text) is None


def as_plain_text(text: str) -> str:
    """Return the text with `\\x1b` for a control character."""
    return text if text.isprintable() else _UNFIT.sub(_shown, text)


def without_colours(text: str) -> str:
    """Return what a program printed as plain text, without the colours it chose."""
    return as_plain_text(_COLOUR.sub("", text))


def one_line(text: str) -> str:
    """Return plain text in which tabs, all line breaks and changes of direction are escaped too."""
    return text if text.isprintable() else as_plain_text(text).translate(_LINE_ESCAPES)


def as_plain_json(encoded: bytes) -> bytes:
    """Return JSON in which every text is plain text; quick where there is nothing to do."""
    encoded = _JSON_ESCAPE.sub(_shown_escape, encoded)
    if encoded.isascii() and b"\x7f" not in encoded:
        return encoded
    return _JSON_RAW.sub(_shown_raw, encoded)


def as_plain_record(record: StructT) -> StructT:
    """Return the record with plain text in all of it."""
    encoded = msgspec.json.encode(record)
    plain = as_plain_json(encoded)
    return record if plain == encoded else msgspec.json.decode(plain, type=type(record))


def _shown(match: re.Match[str]) -> str:
    return f"\\x{ord(match[0]):02x}"


def _shown_escape(match: re.Match[bytes]) -> bytes:
    number = match[1] or _JSON_SHORT.get(match[2] or b"")
    return match[0] if number is None else rb"\\x" + number.lower()


def _shown_raw(match: re.Match[bytes]) -> bytes:
    return f"\\\\x{ord(match[0].decode()):02x}".encode()
