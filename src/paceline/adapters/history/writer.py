"""Stores pages of the past, each whole or not at all, and lets the oldest go."""

import contextlib
import os
import shutil
import sqlite3
from itertools import pairwise
from pathlib import Path

from msgspec.structs import asdict, astuple, replace

from paceline.adapters.history.database import (
    DATABASE,
    PROBLEMS,
    TABLES,
    connected,
    create,
    find_remembered,
    find_value,
    is_damage,
    pack,
    pack_list,
)
from paceline.adapters.history.marks import DAMAGE_MARK, read_quiet_mark_ms, remove_quiet_mark
from paceline.adapters.history.messages import Limits
from paceline.adapters.storage.durable_files import make_folder, sync_folder
from paceline.history.builder import HistoryBuilder
from paceline.history.pages import Memory, Numbers, Pages
from paceline.history.secrets import KeptConfiguration, Secret, secrets_in, without_secrets
from paceline.model.history import Episode, Outage, Timings

MIB = 1024 * 1024
ROOM_BYTES = 128 * MIB
"""Left to the journal: twice two of the largest configurations. Of a small disk, a quarter."""
STRETCH_BYTES, STRETCH_MS = MIB // 4, 24 * 3600 * 1000
"""A stretch ends after so much or so long: it is read for one moment, and goes at once."""
GAP_MS_MAX = 14 * STRETCH_MS
"""A longer step in time does not age the history: the clock may be wrong."""
NUMBERS = "numbers"
"""A second copy of the numbers: no reader must be given one twice, also where the rest is lost."""


class HistoryFileWriter:
    """The one writer of a folder. No trouble with the disk or the file is raised."""

    def __init__(self, folder: Path, limits: Limits) -> None:
        """Nothing is opened yet."""
        self._folder, self._path, self._limits = folder, folder / DATABASE, limits
        self._span = self._stretch = 0
        self._stretch_bytes_left = self._stretch_began_ms = 0
        self._is_damaged = False

    def recall(self) -> Memory:
        """Return what earlier lives left, and mark an episode whose end they did not see."""
        memory = Memory()
        with contextlib.suppress(OSError):
            memory.numbers = find_value((self._folder / NUMBERS).read_bytes(), Numbers) or Numbers()
        with contextlib.suppress(*PROBLEMS), connected(self._path) as database:
            stored = find_remembered(database, "numbers", Numbers) or Numbers()
            memory.numbers = max(memory.numbers, stored, key=astuple)
            memory.timings = find_remembered(database, "timings", Timings) or Timings()
            memory.last_fenced = find_remembered(database, "last_fenced", dict[str, int]) or {}
            _mark_cut(database, stored.episode)
            database.execute(
                "UPDATE moments SET ended_ms = max(ended_ms, ?)"
                " WHERE moment = (SELECT max(moment) FROM moments)",
                (read_quiet_mark_ms(self._folder),),
            )
            memory.last_served = _recall_last_served(database)
        remove_quiet_mark(self._folder)
        return memory

    def write(self, chronicler: HistoryBuilder) -> str:
        """Store what the chronicler has; return what went wrong, "" for nothing."""
        pages = chronicler.pages()
        if not pages.changes:
            return ""
        try:
            problem = self._prepare(pages)
            if not problem:
                with connected(self._path) as database:
                    self._store(database, pages, chronicler.memory)
                    self._let_go(database)
        except PROBLEMS as error:
            self._is_damaged = self._is_damaged or is_damage(error)
            problem = f"{self._path}: {error}"
        if problem:
            chronicler.miss_page()
            return problem
        remove_quiet_mark(self._folder)
        with contextlib.suppress(OSError):
            (self._folder / NUMBERS).write_bytes(pack(chronicler.memory.numbers))
        length_ms = abs(pages.changes[-1].time_ms - self._stretch_began_ms)
        is_over = self._stretch_bytes_left < 0 or length_ms > STRETCH_MS
        chronicler.turn_page(is_whole=is_over)
        return ""

    def _prepare(self, pages: Pages) -> str:
        """Have a sound file without secrets; return why the pages cannot go into it."""
        make_folder(self._folder)
        exists = self._path.exists()
        is_damaged = exists and (self._is_damaged or (self._folder / DAMAGE_MARK).exists())
        disk = shutil.disk_usage(self._folder)
        room = min(ROOM_BYTES, disk.total // 4)
        has_room = disk.free > room + (self._path.stat().st_size if is_damaged else 0)
        is_new = has_room and (is_damaged or not exists)
        if is_new:
            self._begin_file()
        if pages.configurations and self._path.exists():
            with connected(self._path) as database:
                _hide_secrets(database, pages)
        if not has_room:
            return (
                f"the disk of {self._folder} is nearly full; its last {room // MIB} MiB are "
                "reserved for the journal"
            )
        if is_new and not pages.is_after_gap:
            return f"{self._path} was damaged or missing; the readable part was kept"
        return ""

    def _begin_file(self) -> None:
        """Make a new file with what can be read of the old one, from both ends of each table."""
        new = self._path.with_suffix(".new")
        create(new)
        with connected(new) as target:
            for table, order in ((table, order) for table in TABLES for order in ("ASC", "DESC")):
                with contextlib.suppress(*PROBLEMS), connected(self._path) as source:
                    for row in source.execute(f"SELECT * FROM {table} ORDER BY rowid {order}"):
                        _put(target, table, *row)
        Path(f"{self._path}-journal").unlink(missing_ok=True)
        with new.open("rb") as file:
            os.fsync(file.fileno())
        new.replace(self._path)
        sync_folder(self._folder)
        (self._folder / DAMAGE_MARK).unlink(missing_ok=True)
        self._is_damaged = False

    def _store(self, database: sqlite3.Connection, pages: Pages, memory: Memory) -> None:
        first, last = pages.changes[0], pages.changes[-1]
        bytes_before = _used_bytes(database)
        self._span = first.moment if pages.is_after_gap else self._span
        self._stretch = first.moment if pages.is_whole else self._stretch
        place = (first.moment, self._span, self._stretch, first.time_ms, last.time_ms)
        changes = pack_list(pages.changes)
        _put(database, "moments", *place, first.configuration, changes)
        for moment, kept in pages.configurations.items():
            _put(database, "configurations", moment, pack(kept))
        for event in pages.events:
            _put(database, "events", event.number, last.moment, pack(event))
        for number, episode in pages.episodes.items():
            head, steps = pack(replace(episode, steps=())), pack(episode.steps)
            _put(database, "episodes", number, last.moment, episode.began_ms, head, steps)
        has_news = pages.is_whole or any(each.rows or each.outline for each in pages.changes)
        for name, value in asdict(memory).items():
            if has_news or name == "numbers":
                _put(database, "memory", name, pack(value))
        if pages.is_whole:  # Whole ones are to be the smaller part of the file.
            self._stretch_bytes_left = STRETCH_BYTES + 3 * len(changes)
            self._stretch_began_ms = first.time_ms
        self._stretch_bytes_left -= _used_bytes(database) - bytes_before

    def _let_go(self, database: sqlite3.Connection) -> None:
        """Delete the oldest stretches while they are too old or too much; never the newest."""
        while second := database.execute(
            "SELECT moment, configuration FROM moments"
            " WHERE stretch > (SELECT min(stretch) FROM moments) ORDER BY stretch, moment LIMIT 1"
        ).fetchone():
            moment, configuration = second
            is_young = _age_of_first_stretch_ms(database) <= self._limits.age_ms_max
            if is_young and _used_bytes(database) <= self._limits.bytes_max:
                return
            if not database.execute("DELETE FROM moments WHERE moment < ?", (moment,)).rowcount:
                return
            database.execute("DELETE FROM events WHERE moment < ?", (moment,))
            database.execute("DELETE FROM episodes WHERE moment < ?", (moment,))
            database.execute("DELETE FROM configurations WHERE moment < ?", (configuration,))


def _age_of_first_stretch_ms(database: sqlite3.Connection) -> int:
    """Return how much time has passed since its end, without the jumps of a clock that was set."""
    rows = database.execute(
        "SELECT ended_ms FROM moments"
        " WHERE moment IN (SELECT max(moment) FROM moments GROUP BY stretch) ORDER BY moment"
    )
    steps_ms = (later - earlier for (earlier,), (later,) in pairwise(rows))
    return sum(each for each in steps_ms if 0 < each <= GAP_MS_MAX)


def _put(database: sqlite3.Connection, table: str, *row: object) -> None:
    database.execute(f"INSERT OR REPLACE INTO {table} VALUES ({', '.join('?' * len(row))})", row)


def _used_bytes(database: sqlite3.Connection) -> int:
    pages, free, size = (
        int(database.execute(f"PRAGMA {name}").fetchone()[0])
        for name in ("page_count", "freelist_count", "page_size")
    )
    return (pages - free) * size


def _recall_last_served(database: sqlite3.Connection) -> tuple[Outage, ...]:
    """What still served is known to have done so until the record ends."""
    last = database.execute("SELECT ended_ms FROM moments ORDER BY moment DESC LIMIT 1").fetchone()
    found = find_remembered(database, "last_served", tuple[Outage, ...]) if last else None
    return tuple(replace(each, began_ms=each.began_ms or last[0]) for each in found or ())


def _mark_cut(database: sqlite3.Connection, number: int) -> None:
    row = database.execute("SELECT head FROM episodes WHERE number = ?", (number,)).fetchone()
    episode = None if row is None else find_value(row[0], Episode)
    if episode is not None and not episode.ended_ms:
        head = pack(replace(episode, is_cut=True))
        database.execute("UPDATE episodes SET head = ? WHERE number = ?", (head, number))


def _hide_secrets(database: sqlite3.Connection, pages: Pages) -> None:
    """Take what became secret out of all configurations before, stored or not."""
    known = find_remembered(database, "secrets", frozenset[Secret]) or frozenset()
    for newest, kept in pages.configurations.items():
        secrets = secrets_in(kept.document)
        if new := secrets - known:
            _hide_in_stored(database, new)
            for moment in (each for each in pages.configurations if each < newest):
                pages.configurations[moment] = without_secrets(pages.configurations[moment], new)
        if secrets != known:
            _put(database, "memory", "secrets", pack(secrets))
        known = secrets


def _hide_in_stored(database: sqlite3.Connection, secrets: frozenset[Secret]) -> None:
    """Each in a transaction of its own: that needs little room, and lets readers in."""
    for key in database.execute("SELECT moment FROM configurations").fetchall():
        row = database.execute("SELECT record FROM configurations WHERE moment = ?", key).fetchone()
        kept = find_value(row[0], KeptConfiguration)
        if kept is None:
            database.execute("DELETE FROM configurations WHERE moment = ?", key)
        elif (hidden := without_secrets(kept, secrets)) is not kept:
            _put(database, "configurations", *key, pack(hidden))
        database.commit()
