"""Lines in a window that is too small for them, and the one thing among them that is chosen."""

from collections.abc import Sequence
from typing import NamedTuple

from paceline.display.overview.records import Subject
from paceline.display.overview.text import Line, Span

_STEPS = {"down": 1, "j": 1, "up": -1, "k": -1}
_ALONG = {"right": 1, "tab": 1, "left": -1}
_PAGES = {"page-down": 1, " ": 1, "page-up": -1}


class _Spot(NamedTuple):
    row: int
    piece: int
    subject: Subject


class Pane:
    """The choice follows its thing when the lines change: a key never hits another by surprise."""

    def __init__(self) -> None:
        """Begin at the top, with nothing chosen."""
        self._top, self._height = 0, 1
        self._spots: list[_Spot] = []
        self._spot: _Spot | None = None

    @property
    def chosen(self) -> Subject | None:
        """What is marked."""
        return self._spot.subject if self._spot else None

    def frame(self, lines: Sequence[Line], height: int) -> list[Line]:
        """Return exactly `height` lines, at least two; the last says what is out of sight."""
        self._height = max(1, height - 1)
        self._top = max(0, min(self._top, len(lines) - self._height))
        self._spots = [
            _Spot(row, piece, span.subject)
            for row, line in enumerate(lines)
            for piece, span in enumerate(line)
            if span.subject is not None
        ]
        self._spot = self._nearest([each for each in self._spots if each.subject == self.chosen])
        shown = list(lines)
        if (spot := self._spot) is not None:
            spans = enumerate(lines[spot.row])
            shown[spot.row] = tuple(s._replace(is_marked=at == spot.piece) for at, s in spans)
        shown = shown[self._top : self._top + self._height]
        place = f"-- lines {self._top + 1} to {self._top + len(shown)} of {len(lines)} --"
        last = (Span(place),) if len(shown) < len(lines) else ()
        return [*shown, *[()] * (self._height - len(shown)), last]

    def press(self, key: str) -> None:
        """Move the choice, or the lines where there is nothing more to choose."""
        if key in _PAGES:
            self._top += _PAGES[key] * self._height
            self._spot = None
        elif (spot := self._find_next(key)) is not None:
            self._spot = spot
            self._top = max(min(self._top, spot.row), spot.row - self._height + 1)
        else:
            self._top += _STEPS.get(key, 0)

    def _find_next(self, key: str) -> _Spot | None:
        old = self._spot
        if key not in _STEPS and key not in _ALONG:
            return None
        if old is None:
            return next((each for each in self._spots if each.row >= self._top), None)
        if key in _ALONG:
            return self._spots[(self._spots.index(old) + _ALONG[key]) % len(self._spots)]
        return self._nearest([s for s in self._spots if (s.row - old.row) * _STEPS[key] > 0])

    def _nearest(self, spots: Sequence[_Spot]) -> _Spot | None:
        row, piece = self._spot[:2] if self._spot else (0, 0)
        return min(spots, key=lambda s: (abs(s.row - row), abs(s.piece - piece)), default=None)
