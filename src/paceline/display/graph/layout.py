"""Place one component's boxes and links in layers, with what is needed above what needs it.

The library (ADR 20) chooses the layers and the horizontal positions. A link's label is a vertex
like a box, so nothing covers it, and a link can join any number of boxes.
"""

from collections.abc import Callable, Mapping, Sequence
from itertools import pairwise
from typing import NamedTuple

from paceline.display.graph.records import (
    Box,
    Drawing,
    Entry,
    Frame,
    Leg,
    Link,
    Relation,
    RelationKind,
)
from paceline.display.problems import names_text

CHARACTER_WIDTH = 7
"""The average width of a character of the pictures' fonts, rounded up."""
WIDTH_MIN, WIDTH_MAX = 208, 320
"""The widest box still fits a phone."""
HEADING_HEIGHT, ROW_HEIGHT, LINE_HEIGHT = 28, 46, 16
COLUMN_GAP, LAYER_GAP, MARGIN = 20, 30, 6
ARROW_GAP = 14
"""Between the ends of neighbouring legs at a box."""

BlockedPairs = Callable[[Relation], set[tuple[str, str]]]


class _Ends(NamedTuple):
    """The boxes that a link joins."""

    subjects: tuple[str, ...]
    targets: tuple[str, ...]


class _Places(NamedTuple):
    """The library's result. A long edge has a vertex in each layer that it crosses."""

    x: Mapping[int, int]
    layer: Mapping[int, int]
    routes: Mapping[tuple[int, int], Sequence[int]]


def lay_out(
    entries: Mapping[str, Entry], relations: Sequence[Relation], blocked_pairs: BlockedPairs
) -> Drawing:
    """Return the drawing of connected entries. States have no influence on any coordinate."""
    rows: dict[str, list[Entry]] = {}
    for entry in entries.values():
        rows.setdefault(entry.box, []).append(entry)
    links = _links(entries, relations)
    lines = {ends: _lines(found, entries) for ends, found in links.items()}
    longest = max(len(each.id) + (0 if each.state else len(each.kind)) for each in entries.values())
    width = min(max(WIDTH_MIN, (longest + 8) * CHARACTER_WIDTH), WIDTH_MAX)
    sizes = [(width, sum(map(_row_height, found))) for found in rows.values()]
    sizes += [_label_size(found, width) for found in lines.values()]
    keys: list[str | _Ends] = [*rows, *links]
    vertex = {key: at for at, key in enumerate(keys)}
    places = _place(_edges(links, vertex), width + COLUMN_GAP)
    geometry = _Geometry(places, sizes)

    def link(ends: _Ends, found: Sequence[Relation]) -> Link:
        pairs = [pair for each in found for pair in blocked_pairs(each)]
        blocking = {entries[name].box for pair in pairs for name in pair}
        legs = (
            Leg(
                box=box,
                path=geometry.path(vertex[ends], vertex[box]),
                is_target=box in ends.targets,
                is_blocking=box in blocking,
            )
            for box in (*ends.subjects, *ends.targets)
        )
        return Link(
            frame=geometry.frames[vertex[ends]],
            relations=tuple(found),
            lines=lines[ends],
            legs=tuple(legs),
            is_mandatory=any(each.is_mandatory for each in found),
            is_apart=any(each.kind is RelationKind.APART for each in found),
            is_blocking=bool(pairs),
        )

    return Drawing(
        width=geometry.width,
        height=geometry.height,
        boxes=tuple(_box(geometry.frames[vertex[box]], found) for box, found in rows.items()),
        links=tuple(link(ends, found) for ends, found in links.items()),
    )


def _links(
    entries: Mapping[str, Entry], relations: Sequence[Relation]
) -> dict[_Ends, list[Relation]]:
    """Collect the relations between the same boxes. A group's own order is that of its rows."""
    found: dict[_Ends, list[Relation]] = {}
    for each in relations:
        if each.kind is not RelationKind.GROUP:
            targets = dict.fromkeys(entries[name].box for name in each.targets)
            boxes = dict.fromkeys(entries[name].box for name in each.subjects)
            subjects = tuple(box for box in boxes if box not in targets)
            found.setdefault(_Ends(subjects, tuple(targets)), []).append(each)
    return found


def _lines(relations: Sequence[Relation], entries: Mapping[str, Entry]) -> tuple[str, ...]:
    """Return a link's label. It names the resources only where a leg to their box would not."""

    def members(names: Sequence[str]) -> str:
        return names_text(names) if any(entries[name].parent for name in names) else ""

    found = []
    for each in relations:
        label, bracket, note = each.label.partition("(")
        words = (members(each.subjects), label.strip(), members(each.targets), bracket + note)
        found.append(" ".join(filter(None, words)))
    *others, last = dict.fromkeys(found)
    return (*(f"{line}," for line in others), last)


def _row_height(entry: Entry) -> int:
    return ROW_HEIGHT if entry.state else HEADING_HEIGHT


def _label_size(lines: Sequence[str], width_max: int) -> tuple[int, int]:
    width = (max(map(len, lines)) + 5) * CHARACTER_WIDTH  # With room for the sign of a blockage.
    return min(width, width_max), len(lines) * LINE_HEIGHT + 6


def _box(frame: Frame, entries: Sequence[Entry]) -> Box:
    rows, y = {}, frame.y
    for entry in entries:
        rows[entry.id] = Frame(x=frame.x, y=y, width=frame.width, height=_row_height(entry))
        y += _row_height(entry)
    return Box(frame=frame, rows=rows)


def _edges(
    links: Mapping[_Ends, Sequence[Relation]], vertex: Mapping[str | _Ends, int]
) -> list[tuple[int, int]]:
    """Return the edges, each from above to below. Of two opposite links, an order decides."""

    def weight(ends: _Ends) -> tuple[bool, _Ends]:
        return any(each.kind is RelationKind.AFTER for each in links[ends]), ends

    found = []
    for ends in links:
        opposite = _Ends(ends.targets, ends.subjects)
        below, above = max(ends, opposite, key=weight) if opposite in links else ends
        found += [(vertex[box], vertex[ends]) for box in above]
        found += [(vertex[ends], vertex[box]) for box in below]
    return found


def _place(edges: Sequence[tuple[int, int]], spacing: int) -> _Places:
    """Call the library. The vertices are numbered from 0, and no edge is a loop."""
    if not edges:
        return _Places({0: 0}, {0: 0}, {})
    from fast_sugiyama import from_edges

    ((positions, _, _, pieces),) = from_edges(edges, vertex_spacing=spacing, dummy_size=0.2)
    count = max(map(max, edges)) + 1
    heights = sorted({y for _, (_, y) in positions}, reverse=True)
    layers = {y: at for at, y in enumerate(heights)}
    following = {int(one): int(other) for one, other in pieces or ()}
    routes = {}
    for one, other in pieces or ():
        route = [int(one), int(other)]
        if route[0] < count:
            while route[-1] >= count:
                route.append(following[route[-1]])
            routes[route[0], route[-1]], routes[route[-1], route[0]] = route, route[::-1]
    return _Places(
        # Mirrored: the library puts earlier resources to the right.
        x={int(name): -round(x) for name, (x, _) in positions},
        layer={int(name): layers[y] for name, (_, y) in positions},
        routes=routes,
    )


class _Geometry:
    """Pixels for the library's places: each layer is as high as its highest vertex."""

    def __init__(self, places: _Places, sizes: Sequence[tuple[int, int]]) -> None:
        self._places = places
        size = dict.fromkeys(places.x, (0, 0)) | dict(enumerate(sizes))
        self._heights = [0] * (max(places.layer.values()) + 1)
        for name, layer in places.layer.items():
            self._heights[layer] = max(self._heights[layer], size[name][1])
        self._tops = [MARGIN]
        for height in self._heights:
            self._tops.append(self._tops[-1] + height + LAYER_GAP)
        left = min(x - size[name][0] // 2 for name, x in places.x.items()) - MARGIN
        self.frames = {
            name: Frame(
                x=places.x[name] - width // 2 - left,
                y=self._tops[places.layer[name]],
                width=width,
                height=height,
            )
            for name, (width, height) in size.items()
        }
        self.width = max(each.x + each.width for each in self.frames.values()) + MARGIN
        self.height = self._tops[-1] - LAYER_GAP + MARGIN
        self._neighbours: dict[tuple[int, int], list[int]] = {}
        for first, second, *_ in sorted(places.routes.values(), key=lambda r: places.x[r[1]]):
            self._neighbours.setdefault((first, places.layer[second]), []).append(second)

    def path(self, label: int, box: int) -> str:
        """Return the SVG path from a label to a box: straight in layers, curved between them."""
        route, layer = self._places.routes[label, box], self._places.layer
        is_down = layer[box] > layer[label]
        xs = [self.frames[each].x + self.frames[each].width // 2 for each in route]
        xs[-1] += self._offset(box, route[-2])
        start, end = self.frames[label], self.frames[box]
        steps = [f"M{xs[0]} {start.y + start.height * is_down}"]
        for (one, other), (x, next_x) in zip(pairwise(route), pairwise(xs), strict=True):
            y = self._tops[layer[one]] + self._heights[layer[one]] * is_down
            next_y = self._tops[layer[other]] + self._heights[layer[other]] * (not is_down)
            next_y -= MARGIN if is_down else -MARGIN  # An arrow needs a straight end.
            middle = (y + next_y) // 2
            steps.append(f"V{y}C{x} {middle} {next_x} {middle} {next_x} {next_y}")
        return "".join((*steps, f"V{end.y + end.height * (not is_down)}"))

    def _offset(self, box: int, neighbour: int) -> int:
        """Spread the legs that end at the same side of a box."""
        every = self._neighbours[box, self._places.layer[neighbour]]
        gap = min(ARROW_GAP, (self.frames[box].width - 2 * ARROW_GAP) / len(every))
        return round((every.index(neighbour) - (len(every) - 1) / 2) * gap)
