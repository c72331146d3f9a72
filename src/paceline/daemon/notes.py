"""The log: one line per decision, with its reason; and the same as a stream for subscribers.

A thread of its own writes, from a bounded queue: a full or slow disk loses lines (counted), it
never stalls the loop. The thread gets text, many lines at a time: while it holds the interpreter
and has no processor, the loop waits for both.

    2026-11-23T06:12:55.123+00:00 worker1 notice: plan-made: 3 actions (position=41)
"""

import contextlib
import logging
import os
import sys
import threading
import time
from collections import deque
from datetime import UTC, datetime
from io import TextIOWrapper
from logging.handlers import RotatingFileHandler
from typing import NamedTuple

from paceline.daemon.settings import LEVELS, Settings
from paceline.model.agents.resource_log import DAEMON_LOG_FILE
from paceline.model.text.plain_text import as_plain_text
from paceline.ports.clock import Clock
from paceline.replica.effects import Note

QUEUE_MAX = 20_000
"""Lines that may wait for the disk."""
GATHER_SECONDS = 0.02
"""How long lines wait for others that come at once: a plan is thousands of them. Who reads the log
after a command's answer must find what came of it: a tenth of a second was too long."""
BATCH_LINES = 1000
"""Lines that are written at a time."""
SUBSCRIBER_NOTES_MAX = 1000
"""Notes that may wait for one reader."""
SUBSCRIBERS_MAX = 32
NOTICE = 25
"""Between info and warning, as syslog has it."""
FILE_MODE = 0o640

_NUMBERS = {
    "debug": logging.DEBUG,
    "info": logging.INFO,
    "notice": NOTICE,
    "warning": logging.WARNING,
    "error": logging.ERROR,
}
_SYSLOG_PRIORITIES = {"debug": 7, "info": 6, "notice": 5, "warning": 4, "error": 3}


def format_note(note: Note) -> str:
    """Return the note as one line."""
    facts = [f"{name}={value}" for name, value in note.facts]
    if note.position:
        facts.append(f"position={note.position}")
    tail = f" ({', '.join(facts)})" if facts else ""
    line = f"{note.code}: {note.message}{tail}"
    return as_plain_text(line.replace("\r\n", "\n").replace("\n", " | "))


class _Line(NamedTuple):
    """A line that waits for the thread; `head` is what the journal adds by itself."""

    priority: int
    head: str
    text: str


class _Stamps:
    """Makes times of day: all of one second share their first part, which takes the longest."""

    def __init__(self) -> None:
        self._second = -1
        self._parts = ("", "")

    def make(self, wall_ms: int) -> str:
        second, rest_ms = divmod(wall_ms, 1000)
        if second != self._second:
            text = datetime.fromtimestamp(second, UTC).astimezone().isoformat(timespec="seconds")
            self._second, self._parts = second, (text[:19], text[19:])
        return f"{self._parts[0]}.{rest_ms:03}{self._parts[1]}"


class _LogFile(RotatingFileHandler):
    """The log's files, none of them for strangers: agents may print secrets."""

    lost = 0
    """How many lines the disk did not take."""

    def handleError(self, record: logging.LogRecord) -> None:  # logging's name
        """Count the lines. The next write opens the file again."""
        self.lost += str(record.msg).count("\n") + 1
        with contextlib.suppress(OSError):
            stream, self.stream = self.stream, None
            if stream is not None:
                stream.close()

    def _open(self) -> TextIOWrapper:
        os.makedirs(os.path.dirname(self.baseFilename), mode=0o755, exist_ok=True)
        os.close(os.open(self.baseFilename, os.O_WRONLY | os.O_CREAT, FILE_MODE))
        file = super()._open()
        os.fchmod(file.fileno(), FILE_MODE)
        return file


class Subscription:
    """The notes that wait for one reader; what does not fit is counted."""

    def __init__(self, level: str) -> None:
        """Take notes of `level` and above."""
        self.lowest = _NUMBERS.get(level, NOTICE)
        self.waiting: deque[tuple[int, Note]] = deque()
        self.lost = 0

    def put(self, time_ms: int, note: Note) -> None:
        """Keep a note for the reader."""
        if _NUMBERS.get(note.level, NOTICE) < self.lowest:
            return
        if len(self.waiting) >= SUBSCRIBER_NOTES_MAX:
            self.lost += 1
            return
        self.waiting.append((time_ms, note))


class NoteLog:
    """Takes notes: to the file, to the journal where systemd collects it, to subscribers."""

    def __init__(self, settings: Settings, *, node: str, clock: Clock, is_journal: bool) -> None:
        """Begin to write. Lines are lost while the folder cannot be used."""
        self._file = _LogFile(
            settings.log_dir / DAEMON_LOG_FILE,
            maxBytes=settings.log_bytes_max,
            backupCount=settings.log_files_max,
            encoding="utf-8",
            delay=True,
        )
        self._journal = logging.StreamHandler(sys.stderr) if is_journal else None
        self._node = node
        self._stamps = _Stamps()
        self._waiting: deque[_Line] = deque()
        self._lowest = _NUMBERS[settings.log_level]
        self._clock = clock
        self._dropped = 0
        self._subscriptions: list[Subscription] = []
        self._has_more = threading.Event()
        self._is_over = False
        self._is_written = threading.Event()
        self._thread = threading.Thread(target=self._keep_writing, name="notes", daemon=True)
        self._thread.start()

    @property
    def lost(self) -> int:
        """How many lines were lost to a slow, full or read-only disk."""
        return self._dropped + self._file.lost

    def set_level(self, level: str) -> None:
        """From now on take notes of this level and graver ones."""
        self._lowest = _NUMBERS[level]

    def write(self, note: Note) -> None:
        """Take a note."""
        if _NUMBERS.get(note.level, NOTICE) >= self._lowest:
            self._put(note)
        for each in self._subscriptions:
            each.put(self._clock.wall_ms(), note)

    def _put(self, note: Note) -> None:
        if len(self._waiting) >= QUEUE_MAX:
            self._dropped += 1
            return
        head = f"{self._stamps.make(self._clock.wall_ms())} {self._node} {note.level}: "
        priority = _SYSLOG_PRIORITIES.get(note.level, 6)
        self._waiting.append(_Line(priority, head, format_note(note)))
        if not self._has_more.is_set():
            self._has_more.set()

    def say(self, level: str, code: str, message: str, **facts: str) -> None:
        """Take a note of the daemon's own."""
        self.write(Note(level=level, code=code, message=message, facts=tuple(facts.items())))

    def subscribe(self, level: str) -> Subscription | None:
        """Return a new subscription, None where there are too many or the level is unknown."""
        if level not in LEVELS or len(self._subscriptions) >= SUBSCRIBERS_MAX:
            return None
        self._subscriptions.append(Subscription(level))
        return self._subscriptions[-1]

    def unsubscribe(self, subscription: Subscription) -> None:
        """Forget a subscription."""
        self._subscriptions.remove(subscription)

    def wait_until_written(self, seconds_max: float) -> None:
        """Block until the notes so far are written, or the time is over."""
        self._is_written.clear()
        self._has_more.set()
        self._is_written.wait(seconds_max)

    def close(self) -> None:
        """Write what waits and end the thread."""
        self._is_over = True
        self._has_more.set()
        self._thread.join()

    def _keep_writing(self) -> None:
        """Write what waits, in the thread, until the log is closed and nothing is left."""
        while not self._is_over or self._waiting:
            self._has_more.wait()
            time.sleep(GATHER_SECONDS)
            self._has_more.clear()
            while count := min(len(self._waiting), BATCH_LINES):
                self._write_out([self._waiting.popleft() for _ in range(count)])
            self._is_written.set()

    def _write_out(self, lines: list[_Line]) -> None:
        _emit(self._file, "\n".join([line.head + line.text for line in lines]))
        if self._journal is not None:
            _emit(self._journal, "\n".join([f"<{line.priority}>{line.text}" for line in lines]))


def _emit(handler: logging.Handler, text: str) -> None:
    handler.handle(logging.makeLogRecord({"msg": text}))
