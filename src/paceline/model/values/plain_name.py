"""Names that become a part of a path: one name in one folder, whatever was typed or stored."""

import re

LENGTH_MAX = 255
"""What file systems take."""
_UNFIT = r"/\x00-\x1f\x7f-\x9f\u2028\u2029"
"""Slashes, and what ends a line or steers a terminal."""
_PLAIN = re.compile(rf"(?!\.)[^{_UNFIT}]{{1,{LENGTH_MAX}}}")
_REPLACED = re.compile(rf"\A\.|[{_UNFIT}]")


def is_plain_name(text: str) -> bool:
    """Say whether the text names a file in a folder, and neither the folder nor one elsewhere."""
    return _PLAIN.fullmatch(text) is not None


def as_plain_name(text: str) -> str:
    """Return the text with `?` for what no plain name can have: nothing is called so."""
    return _REPLACED.sub("?", text)[:LENGTH_MAX]
