"""Find the end of the local WAL in its files, for a server that cannot be asked.

An election loses commits if a node reports less WAL than it has confirmed, or a timeline that it
cannot reach. So there is no answer in case of doubt.

Only the last segments are read: PostgreSQL flushes a segment before it writes to the next. The
headers of pages and records (`xlog_internal.h`, `xlogrecord.h`) say where each record ends, and
`pg_waldump` verifies the checksums. Only its exit status is used, because its errors are
translated, and its output contains text that any client can choose.
"""

import bisect
import os
import re
import struct
import time
from collections.abc import Iterable, Iterator
from dataclasses import replace
from pathlib import Path

from paceline.adapters.postgresql.instance import LocalInstance
from paceline.adapters.postgresql.jobs import log
from paceline.model.postgresql.wal import Position, Server, lsn_text, parse_history
from paceline.ports.postgresql.server import Control
from paceline.ports.postgresql.settings import ERR_INSTALLED, AgentError
from paceline.ports.postgresql.storage import BACKUP_LABEL, STANDBY_SIGNAL

_SEGMENT_NAME = re.compile(r"[0-9A-F]{24}")
_PAGE_HEADER = struct.Struct("=2xH4xQI4x")
"""The flags, the page's own LSN, and the bytes that remain of a record from the page before."""
_SEGMENT_HEADER = struct.Struct("=8xQ8xQII")
"""The longer header of a first page: its LSN, the system, and the sizes of segments and pages."""
_CONTINUES_RECORD, _ABANDONS_RECORD = 0x1, 0x8
"""Flags of a page. A primary abandons the half record that a crash has left."""
_RECORD_START = struct.Struct("=I4xQ")
"""A record's length, and the LSN of the record before it."""
_RECORD_HEADER_BYTES = 24
_SWITCH = b"\x40\x00"
"""The type and the resource manager of a WAL switch, which begin its last aligned word."""
_ALIGNMENT = 8
_IDLE_SAMPLES, _SAMPLE_WAIT_S = 5, 0.005
"""A startup process that waits for WAL wakes briefly for each retry."""


class LocalWalReader:
    """The `WalReader` of a real node."""

    def __init__(self, instance: LocalInstance) -> None:
        """Read nothing yet."""
        self._instance = instance

    def check_installed(self) -> None:
        """Raise AgentError unless `pg_waldump` is there."""
        bindir = self._instance.settings.bindir
        if not (bindir / "pg_waldump").exists():
            raise AgentError(f"pg_waldump is not installed in {bindir}", ERR_INSTALLED)

    def find_state(self) -> Server | None:
        """Return the local server at the end of its WAL, or log why that is unknown."""
        try:
            return self._read_state()
        except (AgentError, OSError, ValueError) as error:
            log(f"The end of the local WAL is unknown: {error}")
            return None

    def _read_state(self) -> Server:
        instance = self._instance
        # Recovery notes the backup in the control file before it removes the label.
        has_label, control = (instance.path / BACKUP_LABEL).exists(), instance.control()
        if has_label or control.is_in_backup:
            raise AgentError("the data is a copy that is not consistent yet")
        is_standby = instance.is_in_recovery() and (instance.path / STANDBY_SIGNAL).exists()
        is_streaming = instance.is_streaming()
        title = self._find_idle_title(is_streaming=is_streaming) if is_standby else ""
        # The position is read last, so that it is not older than those answers.
        folder = _WalFolder(instance, control)
        end = folder.get_end()
        return Server(
            node=instance.settings.node,
            system=control.system,
            position=end,
            is_primary=not is_standby and instance.is_running(),
            has_replayed_all=_has_reached(title, folder.name_of(end.timeline, end.lsn - 1)),
            is_streaming=is_streaming,
            is_open=False,
            oldest_lsn=folder.oldest_lsn,
        )

    def _find_idle_title(self, *, is_streaming: bool) -> str:
        """Return the title of the startup process, or "" if it is known to be busy.

        A pause looks like a wait for WAL. That is harmless in the last segment: the position
        includes what is not replayed, and a promotion ends the pause. Open files would say nothing,
        because a standby that has streamed keeps its segment open while it waits.
        """
        titles = self._instance.titles("startup").items()
        return next((title for pid, title in titles if is_streaming or _is_asleep(pid)), "")


def _is_asleep(pid: int) -> bool:
    """Say whether a process mostly waits for an event, and not for a processor or a disk."""
    states = []
    for _ in range(_IDLE_SAMPLES):
        states.append(Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0])
        time.sleep(_SAMPLE_WAIT_S)
    return states.count("S") > _IDLE_SAMPLES // 2


def _has_reached(title: str, segment: str) -> bool:
    """Say whether the startup process has opened a segment, or asks for a later one."""
    found = re.search(rf"(recovering|waiting for) ({_SEGMENT_NAME.pattern})", title)
    if found is None or found[2][:8] < segment[:8]:
        return False
    own, wanted = found[2][8:], segment[8:]
    return own >= wanted if found[1] == "recovering" else own > wanted


def is_unused(segment: Path) -> bool:
    """Say whether a segment is for later use. Raises OSError."""
    return _find_header(segment) is None


def _find_header(segment: Path) -> tuple[int, int, int, int] | None:
    """Return its `_SEGMENT_HEADER`. A segment for later use has zeros, or its former LSN."""
    with segment.open("rb", buffering=0) as file:
        header = file.read(_SEGMENT_HEADER.size).ljust(_SEGMENT_HEADER.size, b"\0")
    lsn, system, segment_bytes, page_bytes = _SEGMENT_HEADER.unpack(header)
    named_lsn = (int(segment.name[8:16], 16) << 32) + int(segment.name[16:], 16) * segment_bytes
    is_used = lsn == named_lsn and 0 < page_bytes < segment_bytes
    return (lsn, system, segment_bytes, page_bytes) if is_used else None


class _WalFolder:
    """The segments in `pg_wal` that have been written to. Methods raise AgentError or OSError."""

    def __init__(self, instance: LocalInstance, control: Control) -> None:
        self._instance, self._reached = instance, control.reached
        self._path = instance.path / "pg_wal"
        self._segments: dict[int, set[int]] = {}  # The first LSN of each, by timeline.
        self._segment_bytes = self._page_bytes = 0
        with instance.as_owner():
            for name in filter(_SEGMENT_NAME.fullmatch, os.listdir(self._path)):
                self._add(name, int(control.system))

    def _add(self, name: str, own_system: int) -> None:
        """Note a segment, unless it is for later use."""
        try:
            header = _find_header(self._path / name)
        except FileNotFoundError:
            return  # A checkpoint has just removed it.
        if header is not None and header[1] == own_system:
            lsn, _, segment_bytes, page_bytes = header
            self._segments.setdefault(int(name[:8], 16), set()).add(lsn)
            self._segment_bytes, self._page_bytes = segment_bytes, page_bytes

    @property
    def oldest_lsn(self) -> int:
        """Where the first segment begins."""
        return min(map(min, self._segments.values()))

    def name_of(self, timeline: int, lsn: int) -> str:
        """Return the name of the segment that has a byte."""
        return f"{timeline:08X}{lsn >> 32:08X}{(lsn & 0xFFFFFFFF) // self._segment_bytes:08X}"

    def get_end(self) -> Position:
        """Return where replay would end."""
        later = (each for each in self._segments if each >= self._reached.timeline)
        ends = [end for timeline in later if (end := self._find_end_of(timeline))]
        if not ends or not (newest := max(ends)).contains(self._reached):
            raise AgentError(f"it ends before {self._reached}, which the data has reached")
        for end in ends:
            # The control file lags behind replay, which may have passed the fork on either side.
            if not newest.contains(end):
                raise AgentError(f"it branches, to {end} and to {newest}")
        self._check_no_gap(newest)
        return newest

    def _check_no_gap(self, end: Position) -> None:
        size = self._segment_bytes
        for lsn in range(self._reached.lsn // size * size, end.lsn, size):
            # The segment with a fork is read from the later timeline.
            timeline = next((x for x, fork in end.ancestors if fork >= lsn + size), end.timeline)
            if lsn not in self._segments.get(timeline, ()):
                raise AgentError(f"segment {self.name_of(timeline, lsn)} is missing")

    def _find_end_of(self, timeline: int) -> Position | None:
        """Return the end of a timeline, if it has a record of its own and the data can follow it.

        `restore_command` also fetches files of a timeline from which this node has diverged.
        """
        history, segments = self._path / f"{timeline:08X}.history", self._segments[timeline]
        with self._instance.as_owner():
            text = history.read_text(errors="replace") if history.exists() else ""
        bound = Position(timeline=timeline, lsn=self._reached.lsn, ancestors=parse_history(text))
        if not bound.contains(self._reached):
            return None
        fork = bound.ancestors[-1][1] if bound.ancestors else 0
        for first_lsn in sorted(segments, reverse=True):
            if lsn := self._find_last_end(timeline, first_lsn):
                return replace(bound, lsn=lsn) if lsn > fork else None
        return None

    def _find_last_end(self, timeline: int, first_lsn: int) -> int | None:
        """Return the end of the last whole record that begins in a segment, or after it."""
        with self._instance.as_owner():
            ends = list(_record_ends(self._pages(timeline, first_lsn), self._segment_bytes))
        if not ends:
            return None
        files = [self._path / self.name_of(timeline, lsn) for lsn in (first_lsn, ends[-1] - 1)]

        def is_damaged(index: int) -> bool:
            process = self._instance.spawn("pg_waldump", "--quiet", f"--limit={index + 1}", *files)
            _, errors = process.communicate()
            if process.returncode not in (0, 1):
                raise AgentError(f"pg_waldump failed with status {process.returncode}: {errors}")
            return process.returncode == 1

        if not is_damaged(len(ends) - 1):
            return ends[-1]
        if len(ends) == 1:
            return None
        if not is_damaged(len(ends) - 2):
            return ends[-2]
        # A power cut can tear any of the records that were not flushed.
        whole = bisect.bisect_left(range(len(ends) - 2), True, key=is_damaged)
        if not whole:
            raise AgentError(f"pg_waldump accepts no record after {lsn_text(first_lsn)}")
        return ends[whole - 1]

    def _pages(self, timeline: int, first_lsn: int) -> Iterator[tuple[int, bytes]]:
        """Yield each page with its LSN, from the start of a segment until one is missing."""
        while first_lsn in self._segments[timeline]:
            with (self._path / self.name_of(timeline, first_lsn)).open("rb") as file:
                for lsn in range(first_lsn, first_lsn + self._segment_bytes, self._page_bytes):
                    if len(page := file.read(self._page_bytes)) < self._page_bytes:
                        raise AgentError(f"{file.name} is truncated")
                    yield lsn, page
            first_lsn += self._segment_bytes


def _record_ends(pages: Iterable[tuple[int, bytes]], segment_bytes: int) -> Iterator[int]:
    """Yield the end of each record that begins in the pages, while the headers fit together.

    A WAL switch is the last one, and ends with its segment.
    """
    previous = start = length = remaining = 0
    for lsn, page in pages:
        flags, own_lsn, announced = _PAGE_HEADER.unpack_from(page)
        continued = announced if flags & _CONTINUES_RECORD else 0
        if own_lsn != lsn or (start and continued != remaining and not flags & _ABANDONS_RECORD):
            return
        offset = _PAGE_HEADER.size if lsn % segment_bytes else _SEGMENT_HEADER.size
        remaining, size = continued, len(page)
        while offset < size:
            if not remaining:
                start, (length, link) = lsn + offset, _read_record_start(page, offset, previous)
                if length < _RECORD_HEADER_BYTES or previous not in (0, link):
                    return
                remaining = length
            if offset + remaining > size:
                remaining -= size - offset
                break
            offset += remaining + -remaining % _ALIGNMENT
            previous, remaining, end = start, 0, lsn + offset
            if length == _RECORD_HEADER_BYTES and page.startswith(_SWITCH, offset - _ALIGNMENT):
                yield end + -end % segment_bytes
                return
            if start:
                yield end


def _read_record_start(page: bytes, offset: int, previous: int) -> tuple[int, ...]:
    """Return a record's length and its link, which is taken as `previous` if on the next page."""
    if offset + _RECORD_START.size > len(page):
        return struct.unpack_from("=I", page, offset)[0], previous
    return _RECORD_START.unpack_from(page, offset)
