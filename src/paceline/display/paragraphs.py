"""Paragraphs and columns for a terminal."""

import re
import textwrap
from collections.abc import Sequence

COMMAND = re.compile(r"`([^`]*)`")


def paragraph(lead: str, text: str, width: int) -> str:
    """Return lines that hang behind `lead`; a command stays on one line, to be copied."""
    joined = COMMAND.sub(lambda found: found[0].replace(" ", "\0"), text)
    return textwrap.fill(
        joined, width, initial_indent=lead, subsequent_indent=" " * len(lead),
        break_long_words=False, break_on_hyphens=False,
    ).replace("\0", " ")  # fmt: skip


def columns(rows: Sequence[Sequence[str]]) -> list[str]:
    """Return rows of equal length as lines, with their cells aligned."""
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    return ["  ".join(map(str.ljust, row, widths)).rstrip() for row in rows]
