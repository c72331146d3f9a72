"""Sets of name and value pairs: attributes of resources and nodes, properties, defaults."""

from collections.abc import Callable, Iterable, Mapping, Sequence

from lxml import etree

from paceline.cib.names import clean_id
from paceline.cib.parse.attributes import References, ranked_sets
from paceline.cib.shared import make_own, resolved
from paceline.cib.tree import Element, IdPool, add_element, unique_id

SHORT_NAME_CHARACTERS = 20
"""How much of a name is in the ids of cluster options and defaults, as pcs has it."""


def find_set(owner: Element, tag: str) -> Element | None:
    """Return the first set of this kind, or None."""
    return owner.find(tag)


def first_set_values(owner: Element, tag: str) -> dict[str, str]:
    """Return the pairs of the first set of this kind, in order."""
    found = find_set(owner, tag)
    return {} if found is None else pairs_of(found)


def set_values(owner: Element, tag: str) -> dict[str, str]:
    """Return the pairs of the first set of this kind, and of the sets that always override it."""
    first = find_set(owner, tag)
    if first is None:
        return {}
    values = pairs_of(first)
    for each in reversed(_overriding_sets(owner, first)):
        values.update(pairs_of(each))
    return values


def _overriding_sets(owner: Element, nvset: Element) -> list[Element]:
    """Return the sets without a rule that take precedence over `nvset`, the strongest first."""
    if len(owner.findall(nvset.tag)) == 1:
        return []
    references = References(owner.getroottree().getroot())
    ranked = ranked_sets(owner, nvset.tag, references)
    stronger = ranked[: ranked.index(references.resolve(nvset))]
    own = {references.resolve(each): each for each in owner.iterfind(nvset.tag)}
    return [own[each] for each in stronger if each.find("rule") is None]


def pairs_of(nvset: Element) -> dict[str, str]:
    """Return the pairs of a set, in order."""
    pairs = resolved(nvset).iterfind("nvpair")
    return {pair_name(pair): resolved(pair).get("value", "") for pair in pairs}


def pair_name(pair: Element) -> str:
    """Return a pair's name. One that borrows its value may have a name of its own."""
    return pair.get("name") or resolved(pair).get("name", "")


def own_pairs(sets: Iterable[Element], is_wanted: Callable[[str], bool]) -> None:
    """Copy what these sets borrow under the wanted names, so that it can be edited."""
    for nvset in sets:
        if any(map(is_wanted, pairs_of(nvset))):
            make_own(nvset)
            for pair in nvset.findall("nvpair[@id-ref]"):
                if is_wanted(pair_name(pair)):
                    make_own(pair)


def add_set(
    root: Element,
    owner: Element,
    tag: str,
    pairs: Iterable[tuple[str, str]],
    *,
    set_id: str = "",
    position: int | None = None,
) -> Element:
    """Add a set with these pairs (empty values left out) and return it.

    Its id is `OWNER-TAG` unless `set_id` says otherwise; `position` is a place among the owner's
    children, its end by default.
    """
    wanted = set_id or unique_id(root, f"{owner.get('id')}-{tag}")
    nvset = etree.Element(tag)
    nvset.set("id", wanted)
    if position is None:
        owner.append(nvset)
    else:
        owner.insert(position, nvset)
    add_pairs(root, nvset, [(name, value) for name, value in pairs if value != ""])
    return nvset


def add_pair(root: Element, nvset: Element, name: str, value: str) -> None:
    """Add one pair to a set."""
    add_pairs(root, nvset, [(name, value)])


def add_pairs(
    root: Element, nvset: Element, pairs: Sequence[tuple[str, str]], *, has_short_ids: bool = False
) -> None:
    """Add pairs to a set; with `has_short_ids` only a name's beginning is in its id."""
    if not pairs:
        return
    make_own(nvset)
    ids = IdPool(root)
    for name, value in pairs:
        shown = name[:SHORT_NAME_CHARACTERS] if has_short_ids else name
        pair_id = ids.take(clean_id(f"{nvset.get('id')}-{shown}"))
        add_element(nvset, "nvpair", (("id", pair_id), ("name", name), ("value", value)))


def update_set(
    root: Element, nvset: Element, changes: Mapping[str, str], *, has_short_ids: bool = False
) -> None:
    """Change, add, or (with an empty value) remove pairs."""
    present = pairs_of(nvset)
    differing = {name for name, value in changes.items() if not value or present.get(name) != value}
    own_pairs([nvset], differing.__contains__)
    is_borrowing = bool(nvset.get("id-ref")) or nvset.find("nvpair[@id-ref]") is not None
    existing: dict[str, list[Element]] = {}
    for pair in nvset.iterfind("nvpair"):
        existing.setdefault(pair.get("name", ""), []).append(pair)
    new = []
    for name, value in changes.items():
        if is_borrowing and name not in differing:
            continue  # The value is already right, so what is borrowed stays shared.
        same = existing.get(name, [])
        if value and same:
            same.pop(0).set("value", value)
        elif value:
            new.append((name, value))
        for pair in same:
            nvset.remove(pair)
    add_pairs(root, nvset, new, has_short_ids=has_short_ids)


def _update_with_overriding_sets(
    root: Element, owner: Element, nvset: Element, changes: Mapping[str, str]
) -> None:
    """Change a set, and the same names in the owner's sets that would hide the change."""
    update_set(root, nvset, changes)
    for each in _overriding_sets(owner, nvset):
        present = pairs_of(each)
        update_set(root, each, {name: changes[name] for name in changes if name in present})


def update_first_set(
    root: Element,
    owner: Element,
    tag: str,
    changes: Mapping[str, str],
    *,
    set_id: str = "",
    position: int | None = None,
) -> None:
    """Change the first set of this kind; one is made where there is none and something to set."""
    nvset = find_set(owner, tag)
    if nvset is None:
        if any(changes.values()):
            add_set(root, owner, tag, changes.items(), set_id=set_id, position=position)
        return
    _update_with_overriding_sets(root, owner, nvset, changes)


def set_plain_attributes(root: Element, node: Element, changes: Mapping[str, str]) -> None:
    """Change a node's permanent attributes, in its first set without a rule; empty ones go."""
    tag = "instance_attributes"
    plain = next((one for one in node.iterfind(tag) if resolved(one).find("rule") is None), None)
    if plain is not None:
        _update_with_overriding_sets(root, node, plain, changes)
    elif any(changes.values()):
        add_set(root, node, tag, changes.items(), set_id=unique_id(root, f"nodes-{node.get('id')}"))
