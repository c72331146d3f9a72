"""The graph as a self-contained SVG picture: the components side by side, and a legend."""

from collections.abc import Iterator, Sequence
from textwrap import wrap

from lxml import etree

from paceline.cib.parse.attributes import Element
from paceline.display.graph.entries import state_text
from paceline.display.graph.layout import CHARACTER_WIDTH, LINE_HEIGHT
from paceline.display.graph.looks import BLOCKING, BORDER, HEADING, LOOKS, PAPER, QUIET, TEXT
from paceline.display.graph.records import Component, Entry, Frame, Graph, Link
from paceline.display.graph.text import graph_text, reason_text

PAGE_WIDTH, GAP = 1000, 24
_NAMESPACE = "http://www.w3.org/2000/svg"
_HEADS = {"arrow": "M0 0L10 5L0 10z", "bar": "M1 0h3v10h-3z"}
LEGEND = (
    "An arrow points to what a resource needs, and a bar to what it must stay apart from. "
    f"Dashed: optional. Thick, with {BLOCKING.sign}: blocks a resource now."
)


def graph_svg(graph: Graph) -> str:
    """Return the picture. Its description is the graph as text."""
    root = etree.Element(f"{{{_NAMESPACE}}}svg", nsmap={None: _NAMESPACE})  # type: ignore[dict-item]  # The stubs lack the default namespace.
    _add(root, "title", "Dependencies of the cluster's resources")
    _add(root, "desc", graph_text(graph))
    _add(root, "rect", width="100%", height="100%", fill=PAPER)
    _markers(_add(root, "defs"))
    width, y = PAGE_WIDTH // 2, GAP
    ordered = sorted(graph.components, key=lambda each: not each.relations)
    for shelf in _shelves(ordered):
        x = GAP
        for component in shelf:
            _component(_add(root, "g", transform=f"translate({x} {y})"), component)
            x += component.drawing.width + GAP
        width, y = max(width, x), y + max(each.drawing.height for each in shelf) + GAP
    notes = [(reason_text(each), TEXT) for each in graph.blockages] + [(LEGEND, QUIET)]
    for note, colour in notes:
        for line in wrap(note, (min(width, PAGE_WIDTH) - 2 * GAP) // CHARACTER_WIDTH):
            y += LINE_HEIGHT
            _add(root, "text", line, x=GAP, y=y, fill=colour)
        y += LINE_HEIGHT // 2
    root.attrib.update({
        "width": str(width), "height": str(y + GAP), "viewBox": f"0 0 {width} {y + GAP}",
        "role": "img", "font-family": "sans-serif", "font-size": "12",
    })  # fmt: skip
    return etree.tostring(root, encoding="unicode", pretty_print=True).rstrip()


def _shelves(components: Sequence[Component]) -> Iterator[list[Component]]:
    shelf: list[Component] = []
    for each in components:
        if shelf and sum(one.drawing.width + GAP for one in (*shelf, each)) > PAGE_WIDTH:
            yield shelf
            shelf = []
        shelf.append(each)
    if shelf:
        yield shelf


def _markers(parent: Element) -> None:
    for name, path in _HEADS.items():
        for suffix, colour, size in (("", QUIET, 10), ("-blocking", BLOCKING.colour, 13)):
            marker = _add(
                parent, "marker", id=name + suffix, viewBox="0 0 10 10", refX=9, refY=5,
                markerWidth=size, markerHeight=size, markerUnits="userSpaceOnUse", orient="auto",
            )  # fmt: skip
            _add(marker, "path", d=path, fill=colour)


def _component(parent: Element, component: Component) -> None:
    entries = {each.id: each for each in component.entries}
    for link in component.drawing.links:
        _link(_add(parent, "g"), link)
    for box in component.drawing.boxes:
        for name, frame in box.rows.items():
            _row(_add(parent, "g"), entries[name], frame)


def _link(parent: Element, link: Link) -> None:
    _add(parent, "title", "\n".join(f"{each.text} [{each.source}]" for each in link.relations))
    for leg in link.legs:
        colour, width = (BLOCKING.colour, 3) if leg.is_blocking else (QUIET, 1.5)
        path = _add(parent, "path", d=leg.path, fill="none", stroke=colour, stroke_width=width)
        if not link.is_mandatory:
            path.set("stroke-dasharray", "5 4")
        if leg.is_target:
            head = ("bar" if link.is_apart else "arrow") + "-blocking" * leg.is_blocking
            path.set("marker-end", f"url(#{head})")
    frame, colour = link.frame, BLOCKING.colour if link.is_blocking else QUIET
    _rectangle(parent, frame, fill=PAPER, stroke=colour, rx=10)
    for at, line in enumerate(link.lines):
        text = _cut(f"{BLOCKING.sign} {line}" if link.is_blocking and not at else line, frame.width)
        x, y = frame.x + frame.width // 2, frame.y + (at + 1) * LINE_HEIGHT - 1
        _add(parent, "text", text, x=x, y=y, fill=colour, text_anchor="middle")


def _row(parent: Element, entry: Entry, frame: Frame) -> None:
    look, state, x, y = LOOKS[entry.level], state_text(entry), frame.x + 10, frame.y + 19
    _add(parent, "title", f"{entry.id}: {state}")
    _rectangle(parent, frame, fill=look.background if entry.state else HEADING, stroke=BORDER)
    name = _add(parent, "text", _cut(entry.id, frame.width), x=x, y=y, font_weight="bold")
    if entry.state:
        text = _cut(f"{look.sign} {state}", frame.width)
        _add(parent, "text", text, x=x, y=y + 17, fill=look.colour)
    else:
        _add(name, "tspan", state, dx=8, font_weight="normal", fill=QUIET)


def _cut(text: str, width: int) -> str:
    length = width // CHARACTER_WIDTH - 1
    return text if len(text) <= length else f"{text[: length - 1]}…"


def _rectangle(parent: Element, frame: Frame, **looks: object) -> None:
    _add(
        parent, "rect", None, x=frame.x, y=frame.y, width=frame.width, height=frame.height, **looks
    )


def _add(parent: Element, tag: str, text: str | None = None, /, **attributes: object) -> Element:
    values = {name.replace("_", "-"): str(value) for name, value in attributes.items()}
    element = etree.SubElement(parent, f"{{{_NAMESPACE}}}{tag}", values)
    element.text = text
    return element
