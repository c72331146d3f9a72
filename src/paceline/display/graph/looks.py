"""The colours and signs that SVG and DOT share. A sign says the same as its colour."""

from typing import NamedTuple

from paceline.display.overview.records import Level

TEXT, QUIET, BORDER, PAPER = "#161a23", "#596173", "#b9bfcc", "#ffffff"


class Look(NamedTuple):
    """How a level is shown."""

    sign: str
    colour: str
    background: str


LOOKS = {
    Level.BROKEN: Look("✕", "#bb2130", "#fde9ea"),
    Level.BUSY: Look("…", "#1f5cc4", "#e5eefd"),
    Level.WARNING: Look("!", "#8d5600", "#fdf1d7"),
    Level.WELL: Look("✓", "#0e7545", PAPER),
    Level.OFF: Look("–", QUIET, "#f4f5f8"),
}
BLOCKING = LOOKS[Level.BROKEN]._replace(sign="⚠")
HEADING = "#eceef3"
"""The background of a group's or clone's name."""
