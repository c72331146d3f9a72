"""What passes between the chronicler and the store."""

from dataclasses import dataclass, field

from msgspec import Struct
from msgspec import field as struct_field

from paceline.history.picture import Change
from paceline.history.secrets import KeptConfiguration
from paceline.model.history import Episode, HistoryEvent, Outage, Timings


class Numbers(Struct, kw_only=True):
    """The highest numbers that were given out."""

    event: int = 0
    episode: int = 0
    moment: int = 0


class Memory(Struct, kw_only=True):
    """What goes on from one life of a daemon to the next, and never grows old."""

    numbers: Numbers = struct_field(default_factory=Numbers)
    timings: Timings = struct_field(default_factory=Timings)
    last_fenced: dict[str, int] = {}
    last_served: tuple[Outage, ...] = ()
    """Each resource's outage if this life ended now; `began_ms` is 0 for one that serves."""


@dataclass(slots=True, kw_only=True)
class Pages:
    """What is not stored yet. Episodes stand under their numbers, configurations under moments."""

    events: list[HistoryEvent] = field(default_factory=list)
    episodes: dict[int, Episode] = field(default_factory=dict)
    configurations: dict[int, KeptConfiguration] = field(default_factory=dict)
    changes: list[Change] = field(default_factory=list)
    is_whole: bool = False
    """The first of the changes needs none before it."""
    is_after_gap: bool = False
    """The moments right before it are not kept."""
