"""Positions in the write-ahead log (WAL), and what a server says about its own."""

import re
from collections.abc import Iterable
from dataclasses import dataclass

_END = re.compile(r"(\d{1,10}):([0-9A-F]{1,8}/[0-9A-F]{1,8})")


def parse_lsn(text: str) -> int:
    """Return the number of an LSN such as `0/3000148`. Raises ValueError."""
    high, low = text.split("/")
    return int(high, 16) << 32 | int(low, 16)


def lsn_text(lsn: int) -> str:
    """Return an LSN as PostgreSQL writes it."""
    return f"{lsn >> 32:X}/{lsn & 0xFFFFFFFF:X}"


def parse_history(text: str) -> tuple[tuple[int, int], ...]:
    """Return each ancestor in a timeline history file, with the LSN at which it was left."""
    rows = (line.split() for line in text.splitlines())
    return tuple((int(row[0]), parse_lsn(row[1])) for row in rows if row and row[0].isdigit())


def format_ends(ends: Iterable[tuple[int, int]]) -> str:
    """Return timelines, each with an LSN, as one word such as `1:0/3000148,2:0/5000000`."""
    return ",".join(f"{timeline}:{lsn_text(lsn)}" for timeline, lsn in ends)


def parse_ends(text: str) -> tuple[tuple[int, int], ...]:
    """Return the timelines and LSNs in a text of `format_ends`."""
    return tuple((int(timeline), parse_lsn(lsn)) for timeline, lsn in _END.findall(text))


@dataclass(frozen=True, slots=True, kw_only=True, order=True)
class Position:
    """The end of a node's WAL. A later timeline is higher, whatever the LSN."""

    timeline: int
    lsn: int
    ancestors: tuple[tuple[int, int], ...] = ()

    def __str__(self) -> str:
        return f"{lsn_text(self.lsn)} on timeline {self.timeline}"

    @property
    def rank(self) -> tuple[int, int]:
        """What positions are compared by, however much of their history is known."""
        return self.timeline, self.lsn

    def contains(self, other: "Position") -> bool:
        """Say whether all WAL up to `other` is part of the WAL up to here."""
        return other.lsn <= self._ends().get(other.timeline, -1)

    def find_fork(self, other: "Position") -> int:
        """Return the LSN up to which both have the same WAL."""
        own, others = self._ends(), other._ends()
        return max((min(own[one], others[one]) for one in own.keys() & others.keys()), default=0)

    def ancestors_of(self, timeline: int) -> tuple[tuple[int, int], ...]:
        """Return the history of a timeline that goes on from here: this one, or a new one."""
        return tuple((each, lsn) for each, lsn in self._ends().items() if each < timeline)

    def _ends(self) -> dict[int, int]:
        return dict(self.ancestors) | {self.timeline: self.lsn}


@dataclass(frozen=True, slots=True, kw_only=True)
class Server:
    """What a running PostgreSQL server says about itself."""

    node: str
    system: str
    """The system identifier, which all copies of one database cluster share."""
    position: Position
    is_primary: bool = False
    has_replayed_all: bool = True
    is_streaming: bool = False
    is_open: bool = True
    """It accepts connections, so it can send its WAL to another node."""
    oldest_lsn: int = 0
    """Where the WAL begins that it can still send."""


def describe_surplus(own: Position, primary: Server) -> str:
    """Return how much WAL a node has that the primary lacks, and where that begins; or ""."""
    if primary.position.contains(own):
        return ""
    fork = primary.position.find_fork(own)
    size = own.lsn - fork
    amount = f"{size / (1 << 20):.1f} MB" if size >= 1 << 20 else f"{size} bytes"
    return f"{amount} of WAL that {primary.node} lacks ({lsn_text(fork)} to {own})"
