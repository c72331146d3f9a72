"""The graph as text: the root causes, then each component's resources and relations."""

from collections.abc import Iterator

from paceline.display.graph.entries import state_text
from paceline.display.graph.records import Blockage, Component, Graph
from paceline.display.problems import names_text

NO_REASONS = "You may read only part of the configuration, so what blocks a resource is not shown."


def graph_text(graph: Graph) -> str:
    """Return the whole graph."""
    blocks = [] if graph.has_reasons else [[NO_REASONS]]
    for each in graph.blockages:
        paths = (f"  Blocked: {' -> '.join(path)}" for path in each.paths)
        blocks.append([reason_text(each), *paths])
    alone = [each for each in graph.components if not each.relations]
    blocks += [[f"{e.title}:", *_lines(e)] for e in graph.components if e.relations]
    if alone:
        blocks.append(["Without dependencies:", *(line for e in alone for line in _lines(e))])
    return "\n\n".join(map("\n".join, blocks)) or "There are no resources."


def reason_text(blockage: Blockage) -> str:
    """Return a root cause in sentences."""
    others = f" The same goes for {names_text(blockage.alike)}." if blockage.alike else ""
    return blockage.reason + others


def _lines(component: Component) -> Iterator[str]:
    depth = {"": 0}
    for entry in component.entries:
        depth[entry.id] = depth[entry.parent] + 1
        yield f"{'  ' * depth[entry.id]}{entry.id}: {state_text(entry)}"
    for each in component.relations:
        yield f"  * {each.text} [{each.source}]" + " (blocking)" * each.is_blocking
