"""What a changed configuration keeps of the file that it was read from, and how it counts on."""

import copy
from collections.abc import Iterable
from typing import NamedTuple

from lxml import etree

from paceline.cib.tree import Element, parse_cib, serialize
from paceline.cib.xml_text import parse_text
from paceline.model.values.numbers import clamped_int

VERSION_NAMES = ("admin_epoch", "epoch", "num_updates")
COMMENT_BEGINS = b"<!--"


def count_up(root: Element, before: bytes) -> None:
    """Give a file its next version, as the cluster does: by what was changed since `before`."""
    is_same = _configuration(root) == _configuration(parse_cib(before))
    name = "num_updates" if is_same else "epoch"
    number = root.get(name, "0")
    root.set(name, str(clamped_int(number) + 1 if number.isdecimal() else 1))
    if not is_same:
        root.set("num_updates", "0")


def _configuration(root: Element) -> tuple[list[tuple[str, str]], list[bytes]]:
    """Return what a new epoch is for: all but the status and the version itself."""
    return (
        [(str(name), str(value)) for name, value in root.items() if name not in VERSION_NAMES],
        [serialize(part).strip() for part in root if part.tag != "status"],
    )


class Brought(NamedTuple):
    """XML that a user puts into a configuration, as it was written: its comments come along."""

    text: bytes = b""
    replaces: bool = False
    """Its elements take the place of those that are there, whose comments go."""


NOTHING_BROUGHT = Brought()


def with_comments(root: Element, document: bytes, brought: Brought = NOTHING_BROUGHT) -> bytes:
    """Return the text of a tree, with the comments of the document that it was read from."""
    if COMMENT_BEGINS not in document and COMMENT_BEGINS not in brought.text:
        return serialize(root)
    root = copy.deepcopy(root)
    keep_comments(root, document)
    if brought.replaces:
        replaced = {_place(element) for element in parse_text(brought.text).iter()}
        for comment in list(root.iter(etree.Comment)):
            holder = comment.getparent()
            if holder is not None and _place(holder) in replaced:
                holder.remove(comment)
    keep_comments(root, brought.text)
    old = parse_text(document, keeps_blanks=True)
    above = reversed(list(old.itersiblings(preceding=True)))
    return _lines(above) + serialize(root) + _lines(old.itersiblings())


def _lines(comments: Iterable[Element]) -> bytes:
    return b"".join(etree.tostring(each, encoding="utf-8") + b"\n" for each in comments)


def changes_comments(root: Element, document: bytes, brought: Brought) -> bool:
    """Say whether what is brought has other comments than there are."""
    if not brought.text:
        return False
    return with_comments(root, document, brought) != with_comments(root, document)


def keep_comments(root: Element, document: bytes) -> None:
    """Put the comments of a document back to where they stood, as far as that is still there.

    Commands work on a tree without them; people and crmsh keep notes there. One that is in its
    element already does not come twice.
    """
    if COMMENT_BEGINS not in document:
        return
    places: dict[str, Element] = {}
    for element in root.iter(etree.Element):
        places.setdefault(_place(element), element)
    there = {(comment.getparent(), comment.text) for comment in root.iter(etree.Comment)}
    original = parse_text(document, keeps_blanks=True)
    for comment in list(original.iter(etree.Comment)):
        holder = comment.getparent()
        target = None if holder is None else places.get(_place(holder))
        if target is None or (target, comment.text) in there:
            continue
        kept = etree.Comment(comment.text)
        after = _nearest(comment.itersiblings(), places, target)
        before = _nearest(comment.itersiblings(preceding=True), places, target)
        if after is not None:
            after.addprevious(kept)
        elif before is not None:
            _last_comment_after(before).addnext(kept)
        else:
            target.append(kept)


def _nearest(
    siblings: Iterable[Element], places: dict[str, Element], target: Element
) -> Element | None:
    """Return the first of a comment's neighbours that is still in the same element."""
    for sibling in siblings:
        same = places.get(_place(sibling)) if isinstance(sibling.tag, str) else None
        if same is not None and same.getparent() is target:
            return same
    return None


def _last_comment_after(element: Element) -> Element:
    """Return the last of the comments right behind an element, or itself: they keep their order."""
    following = element.getnext()
    while following is not None and not isinstance(following.tag, str):
        element, following = following, following.getnext()
    return element


def _place(element: Element) -> str:
    """Return what tells an element from all others: its id, else the way to it from `<cib>`."""
    wanted = element.get("id")
    if wanted and element.tag not in ("resource_ref", "obj_ref", "role"):
        return f"{element.tag} {wanted}"
    holder = element.getparent()
    if holder is None or holder.tag in ("cib", "configuration"):
        return f"/{element.tag}"
    return f"{_place(holder)}/{element.tag} {wanted or ''}"
