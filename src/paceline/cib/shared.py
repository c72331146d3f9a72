"""Attribute sets, pairs and operations that an element borrows from another by `id-ref`.

Commands show what is borrowed. Before they change it, they replace the reference by a copy, so
that the change affects only the element that the user named.
"""

from copy import deepcopy

from paceline.cib.names import clean_id
from paceline.cib.tree import Element, IdPool
from paceline.model.errors import refusal


def resolved(element: Element) -> Element:
    """Return what an element refers to; the element itself if it refers to nothing."""
    name = element.get("id-ref")
    if name is None:
        return element
    candidates = element.getroottree().getroot().iter(element.tag)
    return next((each for each in candidates if each.get("id") == name), element)


def make_own(element: Element) -> None:
    """Turn a reference into a copy with new ids. Raises InvalidRequestError if it is dangling."""
    if (name := element.get("id-ref")) is None:
        return
    source = resolved(element)
    if source is element:
        raise refusal(
            "no-such-id",
            f"this setting refers to '{name}' (id-ref), which does not exist or which you may "
            "not read; correct the reference with 'pcs cluster edit'",
        )
    holder = next((each.get("id") for each in element.iterancestors() if each.get("id")), None)
    prefix = holder or next(element.iterancestors()).tag
    own_name = element.get("name")  # A pair may borrow a value under another name.
    element.clear()
    element.attrib.update(dict(source.items()))
    if own_name:
        element.set("name", own_name)
    element.extend(deepcopy(child) for child in source.iterfind("*"))
    ids = IdPool(element.getroottree().getroot())
    element.set("id", ids.take(clean_id(f"{prefix}-{element.get('name') or element.tag}")))
    for each in element.iterfind(".//*[@id]"):
        each.set("id", ids.take(clean_id(f"{element.get('id')}-{each.get('name') or each.tag}")))


def operations_of(resource: Element) -> list[Element]:
    """Return a resource's operations for reading, including borrowed ones."""
    blocks = map(resolved, resource.iterfind("operations"))
    return [resolved(each) for block in blocks for each in block.iterfind("op")]


def own_operations(resource: Element) -> list[Element]:
    """Return a resource's operations for editing: borrowed ones are copied first."""
    for path in ("operations", "operations/op"):
        for each in resource.findall(path):
            make_own(each)
    return resource.findall("operations/op")
