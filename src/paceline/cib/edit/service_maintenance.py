"""Tell the maintenance that `service maintenance` has begun from one that a file or pcs has set.

Only the id of the attribute differs, so the mark ends with the maintenance, whoever ends that.
"""

from paceline.cib.edit.resources import find_resource
from paceline.cib.tree import Element, unique_id

_PREFIX = "paceline-maintenance-"


def mark_commanded(root: Element, resource_id: str) -> None:
    """Mark the `maintenance` attribute of a service's main resource."""
    for pair in [] if is_commanded(root, resource_id) else _pairs(root, resource_id)[:1]:
        pair.set("id", unique_id(root, _PREFIX + resource_id))


def is_commanded(root: Element, resource_id: str) -> bool:
    """Say whether it has that mark."""
    return any(each.get("id", "").startswith(_PREFIX) for each in _pairs(root, resource_id))


def _pairs(root: Element, resource_id: str) -> list[Element]:
    found = find_resource(root, resource_id)
    return [] if found is None else found.findall("meta_attributes/nvpair[@name='maintenance']")
