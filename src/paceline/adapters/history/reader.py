"""Read this node's history file (`ports.history.HistoryStore`), without any access check."""

import contextlib
import sqlite3
from collections.abc import Callable, Iterator, Mapping
from itertools import takewhile
from pathlib import Path
from typing import TypeVar

from msgspec.structs import replace

from paceline.adapters.history.database import (
    DATABASE,
    PROBLEMS,
    connected,
    find_remembered,
    find_value,
    is_damage,
)
from paceline.adapters.history.marks import DAMAGE_MARK, read_quiet_mark_ms
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.history import Episode, HistoryEvent, Moment, Span, Step, Timings, Version
from paceline.model.text.plain_text import as_plain_record
from paceline.ports.history import RECORDS_MAX

T = TypeVar("T")


class HistoryFileReader:
    """Where there is no file, nothing has happened. Damaged events and episodes are left out."""

    def __init__(self, folder: Path) -> None:
        """Nothing is opened, and nothing stays open between two questions."""
        self._path = folder / DATABASE

    def events(self, *, after: int = 0, limit: int = RECORDS_MAX) -> tuple[HistoryEvent, ...]:
        """Return the first events with a higher number."""
        query = "SELECT record FROM events WHERE number > ? ORDER BY number LIMIT ?"
        return self._values(HistoryEvent, query, after, limit)

    def newest_event(self) -> int:
        """Return the number of the newest event."""
        numbers = self._read(lambda file: find_remembered(file, "numbers", dict[str, int]))
        return numbers["event"] if numbers else 0

    def episodes(self, *, since_ms: int = 0, limit: int = RECORDS_MAX) -> tuple[Episode, ...]:
        """Return the newest episodes, newest last, without their steps."""
        query = "SELECT head FROM episodes WHERE began_ms >= ? ORDER BY number DESC LIMIT ?"
        return self._values(Episode, query, since_ms, limit)[::-1]

    def episode(self, number: int) -> Episode | None:
        """Return one episode with its steps."""
        query = "SELECT head, steps FROM episodes WHERE number = ?"
        row = self._read(lambda file: file.execute(query, (number,)).fetchone())
        if row is None:
            return None
        head, steps = find_value(row[0], Episode), find_value(row[1], tuple[Step, ...])
        if head is None or steps is None:
            raise _damaged(f"incident {number}")
        return replace(head, steps=steps)

    def spans(self) -> tuple[Span, ...]:
        """Return the times that are kept."""
        query = "SELECT min(began_ms), max(ended_ms) FROM moments GROUP BY span ORDER BY span"
        quiet_ms = read_quiet_mark_ms(self._path.parent)
        rows = self._read(lambda file: file.execute(query).fetchall()) or ()
        spans = [Span(began_ms=began_ms, ended_ms=ended_ms) for began_ms, ended_ms in rows]
        if spans and quiet_ms > spans[-1].ended_ms:
            spans[-1] = replace(spans[-1], ended_ms=quiet_ms)
        return tuple(spans)

    def moment(self, at_ms: int) -> Moment | None:
        """Return the last that this node knew until then."""
        return self._read(lambda file: _find_moment(file, at_ms=at_ms))

    def decided_on(self, moment: int) -> Moment | None:
        """Return the input of a decision."""
        return self._read(lambda file: _find_moment(file, number=moment))

    def versions(self) -> Iterator[Version]:
        """Yield the configurations that are kept, newest first."""
        query = "SELECT moment FROM configurations ORDER BY moment DESC"
        for (moment,) in self._read(lambda file: file.execute(query).fetchall()) or ():
            yield from self._values(
                Version, "SELECT record FROM configurations WHERE moment = ?", moment
            )

    def timings(self) -> Timings:
        """Return what operations and fencings took."""
        return self._read(lambda file: find_remembered(file, "timings", Timings)) or Timings()

    def last_fenced(self) -> Mapping[str, int]:
        """Return when each node was last really fenced."""
        return self._read(lambda file: find_remembered(file, "last_fenced", dict[str, int])) or {}

    def _values(self, kind: type[T], query: str, *given: int) -> tuple[T, ...]:
        rows = self._read(lambda file: file.execute(query, given).fetchall()) or ()
        return tuple(value for (packed,) in rows if (value := find_value(packed, kind)) is not None)

    def _read(self, read: Callable[[sqlite3.Connection], T]) -> T | None:
        try:
            if not self._path.exists():
                return None
            with connected(self._path) as database:
                return read(database)
        except OverflowError as problem:
            raise refusal("bad-number", "the number is too large") from problem
        except PROBLEMS as problem:
            text = f"the history in {self._path} cannot be read: {problem}"
            if is_damage(problem):
                text += "; a running daemon salvages what it can within two minutes"
                with contextlib.suppress(OSError):
                    self._path.with_name(DAMAGE_MARK).touch(mode=0o600)
            raise refusal("history-unreadable", text) from problem


def _damaged(what: str) -> InvalidRequestError:
    return refusal("history-damaged", f"this node's record of {what} is damaged; try another node")


def _find_moment(
    database: sqlite3.Connection, *, at_ms: int = 0, number: int | None = None
) -> Moment | None:
    """Make the status again, from the beginning of its stretch on."""
    # These bring the replica, which who reads events or times has no need of.
    from paceline.history.picture import Change, Picture
    from paceline.history.secrets import KeptConfiguration, with_digests

    column, bound = ("began_ms", at_ms) if number is None else ("moment", number)
    query = f"SELECT stretch, moment FROM moments WHERE {column} <= ? ORDER BY moment DESC LIMIT 1"
    place = database.execute(query, (bound,)).fetchone()
    if place is None:
        return None
    query = "SELECT changes FROM moments WHERE moment BETWEEN ? AND ? ORDER BY moment"
    rows = [find_value(packed, list[Change]) or [] for (packed,) in database.execute(query, place)]
    if not rows or not all(rows):
        raise _damaged("that point in time")
    wanted = takewhile(
        lambda each: (each.time_ms if number is None else each.moment) <= bound, rows.pop()
    )
    changes = [*(change for row in rows for change in row), *wanted]
    if not changes or changes[-1].moment - place[0] + 1 != len(changes):
        raise _damaged("that point in time")
    last = changes[-1]
    if number not in (None, last.moment):
        return None
    query = "SELECT record FROM configurations WHERE moment = ?"
    row = database.execute(query, (last.configuration,)).fetchone()
    kept = None if row is None else find_value(row[0], KeptConfiguration)
    if kept is None:
        raise _damaged("that point in time")
    picture = Picture()
    for change in changes:
        picture.apply(change)
    status = as_plain_record(picture.status(at_ms or last.time_ms))
    return Moment(configuration=kept.document, status=with_digests(status, kept.digests))
