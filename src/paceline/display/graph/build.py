"""Make the graph of a cluster: choose what is in focus, and split it into components."""

from collections.abc import Iterable, Iterator, Mapping, Sequence

from msgspec.structs import replace

from paceline.display.graph.blocking import Blocking
from paceline.display.graph.entries import entries_of, parts_by_entry
from paceline.display.graph.layout import lay_out
from paceline.display.graph.records import Component, Entry, Graph, Relation, RelationKind
from paceline.display.graph.relations import relations_of
from paceline.display.overview.records import worst
from paceline.display.overview.situation import Situation
from paceline.display.problems import names_text
from paceline.model.errors import refusal

Entries = Mapping[str, Entry]
Neighbours = Mapping[str | int, Sequence[str | int]]
"""Boxes by id and relations by number, each with those that it leads to."""


def graph_of(now: Situation, focus: Sequence[str] = ()) -> Graph:
    """Return the whole graph, or what the resources in `focus` need and what needs them.

    Raises InvalidRequestError for an unknown resource.
    """
    parts = parts_by_entry(now)
    entries = entries_of(now, parts)
    for name in focus:
        if name not in entries:
            raise refusal("no-such-resource", f"there is no resource '{name}'")
    relations = list(relations_of(now.snapshot.configuration, entries))
    blocking = Blocking(entries, parts, relations)
    if focus:
        boxes = _in_focus([entries[name].box for name in focus], entries, relations)
        relations = list(_within(boxes, entries, relations))
        entries = {name: each for name, each in entries.items() if each.box in boxes}
    entries = {k: replace(each, blocked_by=blocking.blocked_by(k)) for k, each in entries.items()}
    relations = [replace(e, is_blocking=bool(blocking.blocked_pairs(e))) for e in relations]
    components = (
        Component(
            id=next(iter(own)),
            title=names_text(each.box for each in own.values()),
            level=worst(each.level for each in own.values()),
            entries=tuple(own.values()),
            relations=tuple(between),
            drawing=lay_out(own, between, blocking.blocked_pairs),
        )
        for own, between in _components(entries, relations)
    )
    return Graph(
        focus=tuple(focus),
        has_reasons=now.has_reasons,
        blockages=tuple(blocking.blockages(list(entries))) if now.has_reasons else (),
        components=tuple(sorted(components, key=lambda each: each.level.rank)),
    )


def _in_focus(start: Sequence[str], entries: Entries, relations: Sequence[Relation]) -> set[str]:
    """Follow the dependencies upwards and downwards, and add what must keep away from `start`."""
    up: dict[str | int, list[str | int]] = {}
    down: dict[str | int, list[str | int]] = {}
    found: set[str | int] = set()
    for number, each in enumerate(relations):
        subjects = [entries[name].box for name in each.subjects]
        targets = [entries[name].box for name in each.targets]
        if each.kind not in (RelationKind.APART, RelationKind.SERIALIZE):
            up[number], down[number] = [*targets], [*subjects]
            for neighbours, boxes in ((up, subjects), (down, targets)):
                for box in boxes:
                    neighbours.setdefault(box, []).append(number)
        elif not set(start).isdisjoint((*subjects, *targets)):
            found.update(subjects, targets)
    found |= _reachable(start, up) | _reachable(start, down)
    return {each for each in found if isinstance(each, str)}


def _within(boxes: set[str], entries: Entries, relations: Iterable[Relation]) -> Iterator[Relation]:
    """Yield the relations between these boxes, without their other resources."""
    for each in relations:
        subjects = tuple(name for name in each.subjects if entries[name].box in boxes)
        targets = tuple(name for name in each.targets if entries[name].box in boxes)
        if (subjects and targets) if each.targets else len(subjects) > 1:
            yield replace(each, subjects=subjects, targets=targets)


def _components(
    entries: Entries, relations: Sequence[Relation]
) -> Iterable[tuple[dict[str, Entry], list[Relation]]]:
    neighbours: dict[str | int, list[str | int]] = {}
    for number, relation in enumerate(relations):
        for name in (*relation.subjects, *relation.targets):
            neighbours.setdefault(number, []).append(entries[name].box)
            neighbours.setdefault(entries[name].box, []).append(number)
    first: dict[str | int, str] = {}
    found: dict[str, tuple[dict[str, Entry], list[Relation]]] = {}
    for name, entry in entries.items():
        if entry.box not in first:
            first |= dict.fromkeys(_reachable([entry.box], neighbours), entry.box)
        found.setdefault(first[entry.box], ({}, []))[0][name] = entry
    for number, relation in enumerate(relations):
        found[first[number]][1].append(relation)
    return found.values()


def _reachable(start: Sequence[str], neighbours: Neighbours) -> set[str | int]:
    found: set[str | int] = set(start)
    waiting: list[str | int] = list(start)
    while waiting:
        new = set(neighbours.get(waiting.pop(), ())) - found
        found |= new
        waiting += new
    return found
