"""Find, set and delete the `<nvpair>` that a tool's options name: by name, by set, by id."""

import re
from collections.abc import Callable, Iterable, Sequence
from typing import NamedTuple

from paceline.cib.nvsets import own_pairs
from paceline.cib.parse.attributes import score_or
from paceline.cib.tree import Element, add_element, unique_id
from paceline.commands.tools.exit_statuses import EXIT_MULTIPLE
from paceline.commands.tools.options import ToolError
from paceline.model.values.scores import add_scores

_NOT_IN_ID = re.compile(r"[^A-Za-z0-9_.-]")


class Wanted(NamedTuple):
    """Which pair is meant. `tag` is the kind of set; an empty field matches everything."""

    tag: str
    name: str = ""
    set_id: str = ""
    pair_id: str = ""


def find_pairs(owner: Element | None, wanted: Wanted) -> list[Element]:
    """Return the matching pairs in the owner's own sets, in the order of the document."""
    return [
        pair
        for nvset in (() if owner is None else owner.iterfind(wanted.tag))
        if wanted.set_id in ("", nvset.get("id"))
        for pair in nvset.iterfind("nvpair")
        if wanted.name in ("", pair.get("name")) and wanted.pair_id in ("", pair.get("id"))
    ]


def own_wanted(owner: Element | None, wanted: Wanted, has_name: Callable[[str], bool]) -> None:
    """Copy the matching pairs that the owner borrows by `id-ref`, so that they can be changed."""
    if owner is not None and not wanted.pair_id:
        sets = owner.findall(wanted.tag)
        own_pairs([each for each in sets if wanted.set_id in ("", each.get("id"))], has_name)


def only_pair(pairs: Sequence[Element]) -> Element | None:
    """Return the pair to change, if there is one. Raises ToolError if there are several."""
    if len(pairs) > 1:
        ids = ", ".join(pair.get("id", "") for pair in pairs)
        raise ToolError(
            f"Multiple attributes match name={pairs[0].get('name')}: {ids}. "
            "Nothing was changed. Choose one with -i ID, or its set with -s ID.",
            EXIT_MULTIPLE,
        )
    return pairs[0] if pairs else None


def add_pair(owner: Element, wanted: Wanted, default_set_id: str) -> Element:
    """Add a pair without a value. Its set is created if it is missing."""
    root = owner.getroottree().getroot()
    set_id = wanted.set_id or default_set_id
    nvset = next((each for each in owner.iterfind(wanted.tag) if each.get("id") == set_id), None)
    if nvset is None:
        nvset = add_element(owner, wanted.tag, (("id", set_id),))
    pair_id = wanted.pair_id or unique_id(root, _NOT_IN_ID.sub(".", f"{set_id}-{wanted.name}"))
    return add_element(nvset, "nvpair", (("id", pair_id), ("name", wanted.name)))


def set_attributes(element: Element, attributes: Iterable[tuple[str, str]]) -> None:
    """Set XML attributes; for an attribute NAME, `NAME++` and `NAME+=SCORE` add to its value.

    A missing value, or one that is no score, counts as 0.
    """
    for name, value in attributes:
        if value == f"{name}++" or value.startswith(f"{name}+="):
            step = 1 if value == f"{name}++" else score_or(value.removeprefix(f"{name}+="), 0)
            total = add_scores(score_or(element.get(name), 0), step)
            element.set(name, str(total))
        else:
            element.set(name, value)
