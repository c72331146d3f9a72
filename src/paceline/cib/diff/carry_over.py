"""Repeat or revert a change on a configuration that others have changed since.

Unlike `merge`, it loses nothing that others added inside an element that the change removes.
"""

from collections.abc import Iterator, Mapping
from copy import deepcopy
from typing import NamedTuple

from lxml import etree

from paceline.cib.diff.compare import SECTIONS, Facts, Thing, things_of
from paceline.cib.diff.merge import merge_changes
from paceline.cib.tree import Element, get_configuration, remove

_CONTAINERS = (
    *SECTIONS, "cluster_property_set", "instance_attributes", "meta_attributes", "utilization",
    "operations",
)  # fmt: skip
"""Elements that are made for the first setting in them, and then shared by unrelated ones."""


class Setting(NamedTuple):
    """One value of a configured thing. The path "" stands for the thing's existence."""

    thing: Thing
    path: str


Settings = Mapping[Setting, str]


def settings_of(root: Element) -> Settings:
    """Return all settings of a configuration."""
    return {
        Setting(thing, path): value
        for thing, facts in things_of(root).items()
        for path, value in _with_existence(thing, facts)
    }


def _with_existence(thing: Thing, facts: Facts) -> Iterator[tuple[str, str]]:
    if thing.name and thing.kind != "node" and not thing.kind.endswith(" defaults"):
        yield "", ""
    yield from facts.items()


def differing(one: Settings, other: Settings) -> frozenset[Setting]:
    """Return the settings that are not the same in both."""
    return frozenset(each for each in {*one, *other} if one.get(each) != other.get(each))


def carry_over(current: Element, old: Element, new: Element) -> tuple[Element, frozenset[Setting]]:
    """Return `current` with the change from `old` to `new`, and the settings that prevent it.

    If there are any such settings, the configuration must not be used.
    """
    now, before, after = map(settings_of, (current, old, new))
    changed = differing(before, after)
    if both := changed & differing(before, now) & differing(after, now):
        return current, both
    current, old, new = map(deepcopy, (current, old, new))
    in_old, in_new = _containers(old), _containers(new)
    for place in sorted(in_old.keys() ^ in_new.keys(), key=len):
        for root in (current, old, new):
            _add_container(root, place)
    merged, _ = merge_changes(current, old, new)
    for place, element in reversed(_containers(merged).items()):
        if place in in_old and place not in in_new and not len(element):
            remove(element)
    wanted = {each: value for each, value in now.items() if each not in changed}
    wanted |= {each: after[each] for each in changed if each in after}
    return merged, differing(wanted, settings_of(merged))


_Place = tuple[tuple[str, str | None], ...]
"""The tags and ids from `<configuration>` down to an element."""


def _containers(root: Element) -> dict[_Place, Element]:
    found = {}
    for element in get_configuration(root).iter(*_CONTAINERS):
        way = (*reversed(list(element.iterancestors())), element)[2:]
        if "id-ref" not in element.attrib and "score" not in element.attrib:
            found[tuple((str(each.tag), each.get("id")) for each in way)] = element
    return found


def _add_container(root: Element, place: _Place) -> None:
    """Add an empty container if it is missing and its parent is there."""
    parent = get_configuration(root)
    for depth, (tag, name) in enumerate(place, start=1):
        child = next((each for each in parent.iterfind(tag) if each.get("id") == name), None)
        if child is None:
            if depth == len(place):
                etree.SubElement(parent, tag, {} if name is None else {"id": name})
            return
        parent = child
