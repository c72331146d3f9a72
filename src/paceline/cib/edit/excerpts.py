"""Cut the part that one edit concerns out of a large configuration, and put the result back.

An excerpt is a complete CIB with only some of the *items*, which are the children of `<resources>`
and `<constraints>`. An index finds them, so that the work does not depend on how many there are.

Some items turn out to matter only after the edit, such as one that has an id which the edit gave
away. `find_missed` names them, and the edit must then be repeated on an excerpt that has them too.
"""

import re
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from copy import deepcopy
from dataclasses import dataclass
from enum import Enum, auto
from itertools import combinations_with_replacement, count

from paceline.cib.edit.constraints import RESOURCE_ATTRIBUTES
from paceline.cib.edit.remote_nodes import GUEST_NAME, REMOTE_AGENT
from paceline.cib.edit.resources import agent_of
from paceline.cib.options.service_meta import SERVICE
from paceline.cib.tree import REFERENCE_TAGS, Element, find_section
from paceline.model.values.agent_name import AgentName

SECTIONS = ("resources", "constraints")
_NUMBERED_ID = re.compile(r"(.+)-[0-9]+")


class _By(Enum):
    """The ways in which the index finds an item."""

    ALWAYS = auto()
    """Fence devices, resources that are nodes, templates, and items that borrow from others."""
    ID = auto()
    NUMBERED_ID = auto()
    """By `web` for the id `web-2`, which `unique_id` makes if `web` is taken."""
    PARAMETER = auto()
    SERVICE = auto()
    REFERENCE = auto()
    """A constraint, by each resource and node that it names."""
    SUBJECTS = auto()
    """A constraint, by the first and the last name of its resources in alphabetical order."""


_Key = tuple[_By, *tuple[str, ...]]
UniqueGroups = Callable[[AgentName], Iterable[Sequence[str]]]
"""Returns the groups of an agent's parameters whose values no two resources may share."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Excerpt:
    """A CIB with some of the items. These are numbered, in the order of the configuration."""

    root: Element
    items: frozenset[int]
    anchors: frozenset[int]
    """In each section, the last item that the edit does not concern. What follows it is last."""


class IndexedCib:
    """A configuration that is edited through excerpts."""

    def __init__(self, root: Element) -> None:
        """Take the tree apart; the caller must not use it again."""
        self._sections: dict[str, dict[int, Element]] = {name: {} for name in SECTIONS}
        self._index: dict[_Key, set[int]] = {}
        self._numbers = count()
        for name in SECTIONS:
            for element in _take_items(root, name):
                self._store(name, next(self._numbers), element)
        self._frame = root

    def whole(self) -> Element:
        """Return a copy of the whole configuration."""
        return self._assemble({number for each in self._sections.values() for number in each})

    def find_named(self, names: Collection[str], *, with_all_constraints: bool) -> set[int]:
        """Return the items that have one of these ids, and the constraints between them.

        `with_all_constraints` adds the constraints that tie them to any other resource.
        """
        tags = (x for x in self._frame.iterfind("configuration/tags/tag") if x.get("id") in names)
        named = {*names, *(member.get("id", "") for tag in tags for member in tag)}
        found = self._find((_By.ID, name) for name in named)
        if with_all_constraints:
            inner = (name for number in found for name in _ids(self._item(number)))
            found |= self._find((_By.REFERENCE, name) for name in (*named, *inner))
        subjects = sorted(name for name in named if (_By.REFERENCE, name) in self._index)
        pairs = combinations_with_replacement(subjects, 2)
        return found | self._find([(_By.ALWAYS,), *((_By.SUBJECTS, *pair) for pair in pairs)])

    def cut(self, wanted: Collection[int]) -> Excerpt:
        """Return an excerpt with these items, and with those that they borrow from."""
        holders = (self._frame, *map(self._item, wanted))
        borrowed = (x.get("id-ref", "") for one in holders for x in one.iterfind(".//*[@id-ref]"))
        items = {*wanted, *self._find((_By.ID, name) for name in borrowed)}
        last = (
            next((number for number in reversed(section) if number not in items), None)
            for section in self._sections.values()
        )
        anchors = frozenset(number for number in last if number is not None)
        items |= anchors
        return Excerpt(root=self._assemble(items), items=frozenset(items), anchors=anchors)

    def find_missed(
        self, excerpt: Excerpt, edited: Element, words: Collection[str], unique_groups: UniqueGroups
    ) -> set[int]:
        """Return the items outside an excerpt that could have changed the outcome of its edit.

        `words` has the parameters that the edit sets, as `NAME=VALUE`.
        """
        old, new = set(_ids(excerpt.root)), set(_ids(edited))
        taken = [name for name in new - old if (_By.ID, name) in self._index]
        keys: list[_Key] = [(by, name) for name in taken for by in (_By.ID, _By.NUMBERED_ID)]
        keys += ((_By.REFERENCE, name) for name in old - new)
        keys += (key for root in (excerpt.root, edited) for key in _service_keys(root))
        for primitive in edited.iterfind("configuration/resources//primitive"):
            keys += self._rival_keys(primitive, words, unique_groups)
        return self._find(keys) - excerpt.items

    def put_back(self, excerpt: Excerpt, edited: Element) -> bool:
        """Replace an excerpt with its edited form, and say whether that was possible.

        It is not if the edit upgraded the schema, or put an item anywhere but in its old place or
        at the end. Then nothing is changed.
        """
        if edited.get("validate-with") != excerpt.root.get("validate-with"):
            return False
        frame, placed = deepcopy(edited), []
        for name, section in self._sections.items():
            old = {number: section[number] for number in sorted(excerpt.items) if number in section}
            new = _take_items(frame, name)
            if (kept := _kept_places(old, new, excerpt.anchors)) is None:
                return False
            placed.append((name, old, new, kept))
        for name, old, new, kept in placed:
            for number, element in old.items():
                self._forget(number, element)
            for number in old.keys() - kept:
                del self._sections[name][number]
            for position, element in enumerate(new):
                number = kept[position] if position < len(kept) else next(self._numbers)
                self._store(name, number, element)
        self._frame = frame
        return True

    def _rival_keys(
        self, primitive: Element, words: Collection[str], unique_groups: UniqueGroups
    ) -> Iterator[_Key]:
        """Yield keys that find all resources with the same values of unique parameters."""
        given = {
            key[2]: key
            for key in _parameter_keys(primitive)
            if f"{key[2]}={key[3]}" in words and key in self._index
        }
        for group in unique_groups(agent_of(primitive)) if given else ():
            if all(name in given for name in group):
                yield min((given[name] for name in group), key=lambda key: len(self._index[key]))

    def _find(self, keys: Iterable[_Key]) -> set[int]:
        return {number for key in keys for number in self._index.get(key, ())}

    def _item(self, number: int) -> Element:
        return next(each[number] for each in self._sections.values() if number in each)

    def _store(self, section: str, number: int, element: Element) -> None:
        self._sections[section][number] = element
        for key in _keys(element):
            self._index.setdefault(key, set()).add(number)

    def _forget(self, number: int, element: Element) -> None:
        for key in set(_keys(element)):
            self._index[key].remove(number)
            if not self._index[key]:
                del self._index[key]

    def _assemble(self, items: Collection[int]) -> Element:
        root, numbers = deepcopy(self._frame), sorted(items)
        for name, section in self._sections.items():
            if (holder := find_section(root, name)) is not None:
                holder.extend(deepcopy(section[each]) for each in numbers if each in section)
        return root


def _take_items(root: Element, name: str) -> list[Element]:
    """Empty a section, and return what was in it."""
    section = find_section(root, name)
    if section is None:
        return []
    items = list(section)
    del section[:]
    return items


def _kept_places(
    old: dict[int, Element], new: Sequence[Element], anchors: frozenset[int]
) -> list[int] | None:
    """Return the numbers of the new items up to the anchor; None if they have moved."""
    if anchors.isdisjoint(old):
        return []  # The excerpt has the whole section.
    numbers = {element.get("id"): number for number, element in old.items()}
    kept: list[int] = []
    for element in new if len(numbers) == len(old) else ():
        number = numbers.get(element.get("id"))
        if number is None or (kept and number <= kept[-1]):
            break
        kept.append(number)
        if number in anchors:
            return kept
    return None


def _ids(holder: Element) -> Iterator[str]:
    """Yield the ids in an element. The name of a guest node counts as one."""
    for element in holder.iter():
        if element.tag not in REFERENCE_TAGS and (name := element.get("id")):
            yield name
        if element.get("name") == GUEST_NAME:
            yield element.get("value", "")


def _keys(item: Element) -> Iterator[_Key]:
    for name in _ids(item):
        yield _By.ID, name
        if numbered := _NUMBERED_ID.fullmatch(name):
            yield _By.NUMBERED_ID, numbered[1]
    if any(map(_concerns_all, item.iter())):
        yield (_By.ALWAYS,)
    yield from _service_keys(item)
    for primitive in item.iter("primitive"):
        yield from _parameter_keys(primitive)
    subjects = list(filter(None, map(item.get, (*RESOURCE_ATTRIBUTES, "rsc-pattern"))))
    subjects += (each.get("id", "") for each in item.iter("resource_ref"))
    if subjects:
        yield _By.SUBJECTS, min(subjects), max(subjects)
        yield from ((_By.REFERENCE, name) for name in (*subjects, item.get("node")) if name)


def _concerns_all(element: Element) -> bool:
    if element.tag == "primitive":
        return element.get("class") == "stonith" or agent_of(element) == REMOTE_AGENT
    is_guest = element.get("name") == GUEST_NAME
    return is_guest or element.tag in ("bundle", "template") or "id-ref" in element.attrib


def _service_keys(holder: Element) -> Iterator[_Key]:
    for pair in holder.iter("nvpair"):
        if pair.get("name") == SERVICE:
            yield _By.SERVICE, pair.get("value", "")


def _parameter_keys(primitive: Element) -> Iterator[tuple[_By, str, str, str]]:
    for pair in primitive.iterfind("instance_attributes/nvpair"):
        yield _By.PARAMETER, primitive.get("type", ""), pair.get("name", ""), pair.get("value", "")
