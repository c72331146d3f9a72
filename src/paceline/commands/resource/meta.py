"""Change a resource's meta attributes."""

from paceline.cib.edit.resources import RESOURCE_TAGS
from paceline.cib.nvsets import own_pairs, update_first_set
from paceline.cib.tree import Element
from paceline.commands.request.contract import Request

META = "meta_attributes"
TARGET_ROLE = "target-role"


def set_meta(root: Element, owner: Element, changes: dict[str, str]) -> None:
    """Change a resource's meta attributes; a new set comes last."""
    update_first_set(root, owner, META, changes)


def switch_meta(root: Element, owner: Element, name: str, value: str) -> None:
    """Change one meta attribute; a new set comes first, where pcs puts it."""
    update_first_set(root, owner, META, {name: value}, position=0)


def inner_target_roles(element: Element) -> list[Element]:
    """Return the `target-role` pairs of the resources inside; they override the parent's.

    Borrowed ones are copied first, so that they can be changed.
    """
    for inner in list(element.iterdescendants(*RESOURCE_TAGS)):
        own_pairs(inner.findall(META), lambda name: name == TARGET_ROLE)
    return [
        pair
        for inner in element.iterdescendants(*RESOURCE_TAGS)
        for pair in inner.iterfind(f"{META}/nvpair[@name='{TARGET_ROLE}']")
    ]


def disable_wholly(root: Element, element: Element) -> None:
    """Disable a resource and everything inside it."""
    set_meta(root, element, {TARGET_ROLE: "Stopped"})
    for pair in inner_target_roles(element):
        pair.set("value", "Stopped")


def disable_one(request: Request, root: Element, element: Element) -> None:
    """Let a resource be stopped and stay so."""
    switch_meta(root, element, TARGET_ROLE, "Stopped")
