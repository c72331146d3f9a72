"""The graph in the DOT language, for Graphviz to lay out."""

from collections.abc import Iterator, Sequence
from html import escape

from paceline.display.graph.entries import state_text
from paceline.display.graph.looks import BLOCKING, BORDER, HEADING, LOOKS, QUIET
from paceline.display.graph.records import Component, Entry, Graph, Link


def graph_dot(graph: Graph) -> str:
    """Return a node for each box and for each link's label, and an edge for each leg."""
    lines = [
        "rankdir=BT; ranksep=0.25; pack=true",
        'node [shape=plain, fontname="sans-serif", fontsize=11]',
        *(line for each in graph.components for line in _component(each)),
    ]
    return "\n".join(("digraph dependencies {", *(f"  {line};" for line in lines), "}"))


def _component(component: Component) -> Iterator[str]:
    entries = {each.id: each for each in component.entries}
    for box in component.drawing.boxes:
        rows = [entries[name] for name in box.rows]
        yield f"{_quoted(rows[0].id)} [label=<{_table(rows)}>]"
    for number, link in enumerate(component.drawing.links):
        yield from _link(_quoted(f"{component.id} link {number}"), link)


def _table(entries: Sequence[Entry]) -> str:
    rows = "".join(f"<tr>{_cell(each)}</tr>" for each in entries)
    return f'<table border="0" cellborder="1" cellspacing="0" color="{BORDER}">{rows}</table>'


def _cell(entry: Entry) -> str:
    look, name, state = LOOKS[entry.level], _html(entry.id), _html(state_text(entry))
    if not entry.state:
        return f'<td cellpadding="4" bgcolor="{HEADING}"><b>{name}</b> ({state})</td>'
    state = f'<font color="{look.colour}">{look.sign} {state}</font>'
    return f'<td cellpadding="6" bgcolor="{look.background}"><b>{name}</b><br/>{state}</td>'


def _link(name: str, link: Link) -> Iterator[str]:
    sign = f"{BLOCKING.sign} " if link.is_blocking else ""
    label = sign + "<br/>".join(map(_html, link.lines))
    yield f'{name} [label=<{label}>, fontcolor="{BLOCKING.colour if sign else QUIET}"]'
    for leg in link.legs:
        ends = (name, _quoted(leg.box)) if leg.is_target else (_quoted(leg.box), name)
        head = "none" if not leg.is_target else "tee" if link.is_apart else "normal"
        colour, width = (BLOCKING.colour, 3) if leg.is_blocking else (QUIET, 1)
        style = "solid" if link.is_mandatory else "dashed"
        looks = f'arrowhead={head}, style={style}, color="{colour}", penwidth={width}'
        yield f"{' -> '.join(ends)} [{looks}]"


def _html(text: str) -> str:
    # Graphviz reads a backslash as the start of an escape, also in HTML labels.
    return escape(text).replace("\\", "\\\\")


def _quoted(name: str) -> str:
    return '"' + name.replace("\\", "\\\\").replace('"', '\\"') + '"'
