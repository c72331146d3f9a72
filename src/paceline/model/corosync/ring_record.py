"""What a node saw of its ring, summed up by days. Stored and sent: see the page of formats."""

from collections import Counter
from functools import reduce

from msgspec import Struct

FORMAT = 1
DAYS_KEPT = 35
DAY_MS = 86_400_000
PAUSE_MS_MIN = 150
"""Shorter pauses cannot be told from the time between two looks, and are not counted."""


class LinkSeen(Struct, frozen=True, kw_only=True):
    """One link to one node while it was a member; `delay_us` is there and back, the worst mean."""

    node_id: int
    link: int
    pings: int = 0
    pongs: int = 0
    downs: int = 0
    delay_us: int = 0

    @property
    def lost(self) -> int:
        """How many pings got no answer; the last one may be under way."""
        return max(0, self.pings - self.pongs - 1)


class Seen(Struct, frozen=True, kw_only=True):
    """What was seen in some time. Pauses are counted by their length in milliseconds.

    In `standstills` this machine, its Corosync or its daemon did not go on; in `silences` nothing
    came from the next node on any link. `busy_ms` is how long the processors were under load,
    `stolen_ms` how long a host kept them. `round_ms` is the token's worst mean time around.
    """

    watched_ms: int = 0
    busy_ms: int = 0
    stolen_ms: int = 0
    round_ms: int = 0
    standstills: dict[int, int] = {}
    silences: dict[int, int] = {}
    links: tuple[LinkSeen, ...] = ()


class RingRecord(Struct, frozen=True, kw_only=True):
    """What was seen on each day; days are counted from 1970."""

    format: int = FORMAT
    days: dict[int, Seen] = {}

    def with_seen(self, seen: Seen, *, wall_ms: int) -> "RingRecord":
        """Return the record with this added to its day, and without days that are long ago."""
        today = wall_ms // DAY_MS
        days = {**self.days, today: added(self.days.get(today, Seen()), seen)}
        # By nearness: a clock that is wrong for a while takes one day away, not all.
        kept = sorted(days, key=lambda day: abs(day - today))[:DAYS_KEPT]
        return RingRecord(days={day: days[day] for day in sorted(kept)})

    def in_last(self, days: int, *, wall_ms: int) -> Seen:
        """Return the sum of so many days, of which today is one."""
        today = wall_ms // DAY_MS
        recent = (seen for day, seen in self.days.items() if today - days < day <= today)
        return reduce(added, recent, Seen())


def rounded_up(pause_ms: int) -> int:
    """Return the length under which a pause is counted: two digits keep a day small."""
    unit: int = 10 ** max(0, len(str(pause_ms)) - 2)
    return -(-pause_ms // unit) * unit


def added(one: Seen, other: Seen) -> Seen:
    """Return what was seen in both times together."""
    links: dict[tuple[int, int], list[LinkSeen]] = {}
    for link in (*one.links, *other.links):
        links.setdefault((link.node_id, link.link), []).append(link)
    return Seen(
        watched_ms=one.watched_ms + other.watched_ms,
        busy_ms=one.busy_ms + other.busy_ms,
        stolen_ms=one.stolen_ms + other.stolen_ms,
        round_ms=max(one.round_ms, other.round_ms),
        standstills=dict(Counter(one.standstills) + Counter(other.standstills)),
        silences=dict(Counter(one.silences) + Counter(other.silences)),
        links=tuple(
            LinkSeen(
                node_id=node_id,
                link=number,
                pings=sum(part.pings for part in parts),
                pongs=sum(part.pongs for part in parts),
                downs=sum(part.downs for part in parts),
                delay_us=max(part.delay_us for part in parts),
            )
            for (node_id, number), parts in sorted(links.items())
        ),
    )
