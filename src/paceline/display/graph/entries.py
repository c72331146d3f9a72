"""The resources and tickets of the graph, each with its state as the overview gives it."""

from collections.abc import Iterator, Mapping, Sequence

from paceline.display.graph.records import Entry
from paceline.display.graph.relations import ticket_id
from paceline.display.overview.records import Level, worst
from paceline.display.overview.situation import Part, Situation, judge_part
from paceline.display.problems import names_text
from paceline.display.status.view import places
from paceline.model.configuration import (
    Bundle,
    Clone,
    ConfiguredResource,
    Group,
    Primitive,
    TicketConstraint,
)
from paceline.model.status import TicketStatus

Parts = Mapping[str, Sequence[Part]]
"""The instances of each primitive. A bundle has its containers, addresses and connections."""


def parts_by_entry(now: Situation) -> Parts:
    """Return the parts that each entry stands for."""
    inside = {
        each.id: each.child.id if each.child else ""
        for each in now.snapshot.configuration.resources
        if isinstance(each, Bundle)
    }
    found: dict[str, list[Part]] = {}
    for part in now.parts:
        is_of_bundle = inside.get(part.top.id, part.name) != part.name
        found.setdefault(part.top.id if is_of_bundle else part.name, []).append(part)
    return found


def entries_of(now: Situation, parts: Parts) -> dict[str, Entry]:
    """Return the entries by id, in the order of the configuration, parents before members."""
    configuration = now.snapshot.configuration
    promotable = {each.id for each in now.view.resources if each.is_promotable}

    def walk(resource: ConfiguredResource, box: str, parent: str) -> Iterator[Entry]:
        inner = [one for each in _members(resource) for one in walk(each, box, resource.id)]
        state, level = "", worst(each.level for each in inner)
        kind = type(resource).__name__.lower()
        if isinstance(resource, Primitive | Bundle):
            state, level = _judge(parts.get(resource.id, ()))
        elif resource.id in promotable:
            kind = f"promotable {kind}"
        yield Entry(id=resource.id, kind=kind, box=box, parent=parent, state=state, level=level)
        yield from inner

    found = {one.id: one for top in configuration.resources for one in walk(top, top.id, "")}
    tickets = {each.ticket: each for each in now.snapshot.status.tickets}
    for each in configuration.constraints:
        if isinstance(each, TicketConstraint):
            entry = _ticket(tickets.get(each.ticket) or TicketStatus(ticket=each.ticket))
            found[entry.id] = entry
    return found


def _members(resource: ConfiguredResource) -> Sequence[ConfiguredResource]:
    if isinstance(resource, Group):
        return resource.members
    return (resource.child,) if isinstance(resource, Clone | Bundle) and resource.child else ()


def _judge(parts: Sequence[Part]) -> tuple[str, Level]:
    """Return the states of all instances in one line, the worst first."""
    judged = [
        (*judge_part(part, on), on.node if on else "")
        for part in parts
        for on in places(part.state) or (None,)
    ]
    nodes: dict[str, list[str]] = {}
    for state, _, node in sorted(judged, key=lambda each: (each[1].rank, each)):
        nodes.setdefault(state, []).extend([node] if node else [])
    texts = (f"{state} on {names_text(on)}" if on else state for state, on in nodes.items())
    return (
        ("; ".join(texts), worst(each[1] for each in judged)) if parts else ("stopped", Level.OFF)
    )


def _ticket(status: TicketStatus) -> Entry:
    state = (
        "not granted" if not status.is_granted else "standby" if status.is_standby else "granted"
    )
    level, name = Level.WELL if state == "granted" else Level.WARNING, ticket_id(status.ticket)
    return Entry(id=name, kind="ticket", box=name, state=state, level=level)


def lineage(name: str, entries: Mapping[str, Entry]) -> list[str]:
    """Return an entry's id, and those of the resources around it."""
    return [name, *lineage(entries[name].parent, entries)] if name else []


def state_text(entry: Entry) -> str:
    """Return what a picture says beside an entry's name."""
    if entry.blocked_by:
        state = "" if entry.state == "stopped" else f"{entry.state}, "
        return f"{state}blocked by {names_text(entry.blocked_by)}"
    return entry.state or entry.kind
