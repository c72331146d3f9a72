"""What the page and the terminal are given. Times are milliseconds since 1970, 0 where unknown."""

from collections.abc import Iterable
from enum import StrEnum

from msgspec import Struct

from paceline.model.health.problem import Acknowledgement, Impact, Remedy
from paceline.model.health.problem import Kind as Kind
from paceline.model.health.problem import Subject as Subject

MOVE, STOP, START, CLEAN_UP, FENCE = "Move", "Stop", "Start", "Clean up", "Fence"
STANDBY, END_STANDBY = "Standby", "End standby"
MAINTENANCE, END_MAINTENANCE = "Maintenance", "End maintenance"
"""Labels of offers."""


class Level(StrEnum):
    """How something is, the worst first. `busy`: the cluster is at it; `off`: as it is wanted."""

    BROKEN = "broken"
    BUSY = "busy"
    WARNING = "warning"
    WELL = "well"
    OFF = "off"

    @property
    def rank(self) -> int:
        """Its place in the order, 0 for the worst."""
        return tuple(Level).index(self)


def worst(levels: Iterable[Level]) -> Level:
    """Return the worst of some levels; of none, well."""
    return min(levels, key=lambda level: level.rank, default=Level.WELL)


class Choice(Struct, frozen=True):
    """One way to do something, and the command line that does it."""

    label: str
    command: str


class Offer(Struct, frozen=True, kw_only=True):
    """Something that can be done; `is_harsh`: it takes a service or a machine away."""

    label: str
    choices: tuple[Choice, ...]
    is_harsh: bool = False


class Concern(Struct, frozen=True, kw_only=True):
    """A `model.health.problem.Problem`, laid out.

    `what` is `impact` ("shop is DOWN") and `title` in one sentence. `command` is that of the first
    safe remedy, and `offer` runs it, if it is one of the web UI's actions. `remedy_offers` has the
    same for each of the `remedies`. `root` is the id of the concern that has this one among its
    `consequences`, in the copy that `Overview.concerns` lists for scripts.
    """

    subject: Subject
    level: Level
    what: str
    why: str = ""
    since_ms: int = 0
    command: str = ""
    offer: Offer | None = None
    id: str = ""
    code: str = ""
    impact: str = ""
    title: str = ""
    down_since_ms: int = 0
    affected: tuple[Impact, ...] = ()
    evidence: tuple[str, ...] = ()
    remedies: tuple[Remedy, ...] = ()
    remedy_offers: tuple[Offer | None, ...] = ()
    consequences: tuple["Concern", ...] = ()
    acknowledged: Acknowledgement | None = None
    root: str = ""


class Item(Struct, frozen=True, kw_only=True):
    """A resource on a node, or on none. `parent` is its group, clone or bundle.

    It `is_folded` if its service's row says all about it. Then it is shown only on request.
    `label` names it as a part of its service, such as "web (server)", or is empty.
    """

    name: str
    state: str
    level: Level
    agent: str
    parent: str = ""
    fail_count: int = 0
    since_ms: int = 0
    is_folded: bool = False
    label: str = ""


class Column(Struct, frozen=True, kw_only=True):
    """A node and what runs there. `until_ms` is when its standby or maintenance ends by itself.

    It `is_responding` if it is online, and has not fallen silent.
    """

    name: str
    kind: str
    state: str
    level: Level
    is_coordinator: bool
    until_ms: int
    items: tuple[Item, ...]
    is_responding: bool = False


class Happening(Struct, frozen=True, kw_only=True):
    """An episode of the past: its cause, and what came of it."""

    name: str
    time_ms: int
    level: Level
    what: str
    outcome: str = ""


class History(Struct, frozen=True):
    """What happened, newest first; also what only other members saw."""

    happenings: tuple[Happening, ...]
    missing_nodes: tuple[str, ...] = ()
    """The members that could not be asked, and may have recorded more."""


class Outlook(Struct, frozen=True, kw_only=True):
    """Whether a service would survive the loss of its node, as a sentence.

    `caveat` is a further sentence that qualifies it, and does not change the level.
    """

    service: str
    level: Level
    text: str
    caveat: str = ""


class ServiceRow(Struct, frozen=True, kw_only=True):
    """A service at a glance. `resource` is its main resource.

    `state` and `check` are the words of `service list`. `failover` is the node that it can fail
    over to, "none" or "unknown". `check` and `failover` are "-" if there is nothing to say.
    """

    name: str
    resource: str
    level: Level
    state: str
    addresses: tuple[str, ...]
    nodes: tuple[str, ...]
    check: str
    failover: str


class Overview(Struct, frozen=True, kw_only=True):
    """The first look, as `node` sees it. Concerns come worst first, happenings newest first.

    `is_read_only` says that ACLs allow the user no change. `failover_warnings` and `caveats` are
    sentences: each is said once, and begins with the services that it concerns.
    """

    cluster: str
    node: str
    level: Level
    headline: str
    facts: tuple[str, ...] = ()
    concerns: tuple[Concern, ...] = ()
    columns: tuple[Column, ...] = ()
    inactive: tuple[Item, ...] = ()
    happenings: tuple[Happening, ...] = ()
    is_read_only: bool = False
    failovers: tuple[Outlook, ...] = ()
    services: tuple[ServiceRow, ...] = ()
    failover_warnings: tuple[str, ...] = ()
    caveats: tuple[str, ...] = ()

    @property
    def roots(self) -> list[Concern]:
        """The concerns that no other one explains. The consequences are listed after them."""
        return [each for each in self.concerns if not each.root]


class Row(Struct, frozen=True, kw_only=True):
    """Something that was done; `said` are an agent's own words, or the cause.

    An agent's operation has a `resource` and a `node`, and an event the `incident` it is part of.
    """

    time_ms: int
    level: Level
    what: str
    took_ms: int = 0
    said: str = ""
    resource: str = ""
    node: str = ""
    incident: str = ""


class Form(StrEnum):
    """How a section is laid out: sentences, lines whose blanks count, rows, rows drawn to scale."""

    PROSE = "prose"
    LISTING = "listing"
    ROWS = "rows"
    SCALE = "scale"


class Section(Struct, frozen=True, kw_only=True):
    """A part of a closer look. The web UI shows one that `is_folded` only on request."""

    title: str
    form: Form = Form.PROSE
    lines: tuple[str, ...] = ()
    rows: tuple[Row, ...] = ()
    is_folded: bool = False


class Detail(Struct, frozen=True, kw_only=True):
    """The closer look at one thing. Of an episode, `incident` is its name in the history."""

    title: str
    state: str
    level: Level
    sections: tuple[Section, ...]
    offers: tuple[Offer, ...] = ()
    incident: str = ""


class Neighbour(Struct, frozen=True, kw_only=True):
    """Another cluster, and where the host listens that told of it."""

    address: str
    port: int
    overview: Overview
