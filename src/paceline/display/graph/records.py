"""The graph as values; this is also its JSON. Coordinates are pixels from the top left corner."""

from enum import StrEnum

from msgspec import Struct

from paceline.display.overview.records import Level


class RelationKind(StrEnum):
    """What a relation demands. `group`: a member follows the one before it."""

    WITH = "with"
    APART = "apart"
    AFTER = "after"
    SERIALIZE = "serialize"
    TICKET = "ticket"
    GROUP = "group"


class Relation(Struct, frozen=True, kw_only=True):
    """`subjects` depend on `targets`; without targets, the relation is among the subjects.

    `source` is the id of the constraint or group. `label` is short for `text`.
    """

    kind: RelationKind
    source: str
    subjects: tuple[str, ...]
    targets: tuple[str, ...] = ()
    is_mandatory: bool = True
    label: str
    text: str
    is_blocking: bool = False


class Entry(Struct, frozen=True, kw_only=True):
    """A primitive, group, clone, bundle or ticket. A ticket's id is `ticket NAME`.

    `box` is the outermost resource around it, or itself. A group or clone has no `state` of its
    own, and the worst level of its members.
    """

    id: str
    kind: str
    box: str
    parent: str = ""
    state: str = ""
    level: Level = Level.WELL
    blocked_by: tuple[str, ...] = ()


class Blockage(Struct, frozen=True, kw_only=True):
    """A root cause. Each path leads from a blocked resource, over what it needs, to `cause`.

    `alike` are other resources that block nothing, and are down for the same reason.
    """

    cause: str
    reason: str
    paths: tuple[tuple[str, ...], ...] = ()
    alike: tuple[str, ...] = ()


class Frame(Struct, frozen=True, kw_only=True):
    """A rectangle."""

    x: int
    y: int
    width: int
    height: int


class Box(Struct, frozen=True, kw_only=True):
    """An outermost resource or a ticket, with a row for each of its entries, by id."""

    frame: Frame
    rows: dict[str, Frame]


class Leg(Struct, frozen=True, kw_only=True):
    """A line from a link's label to a box, as an SVG path. It has an arrow at a target."""

    box: str
    path: str
    is_target: bool
    is_blocking: bool


class Link(Struct, frozen=True, kw_only=True):
    """The relations between the same boxes: one label with a line for each, and its legs."""

    frame: Frame
    relations: tuple[Relation, ...]
    lines: tuple[str, ...]
    legs: tuple[Leg, ...]
    is_mandatory: bool
    is_apart: bool
    is_blocking: bool


class Drawing(Struct, frozen=True, kw_only=True):
    """A component, laid out. Its coordinates depend on the configuration alone."""

    width: int
    height: int
    boxes: tuple[Box, ...]
    links: tuple[Link, ...]


class Component(Struct, frozen=True, kw_only=True):
    """Resources that are connected by relations. `id` is that of its first box."""

    id: str
    title: str
    level: Level
    entries: tuple[Entry, ...]
    relations: tuple[Relation, ...]
    drawing: Drawing


class Graph(Struct, frozen=True, kw_only=True):
    """The components, the worst first. One without relations is a resource that stands alone.

    `has_reasons` is false for a user who may read too little to know what blocks a resource.
    """

    focus: tuple[str, ...]
    has_reasons: bool
    blockages: tuple[Blockage, ...]
    components: tuple[Component, ...]
