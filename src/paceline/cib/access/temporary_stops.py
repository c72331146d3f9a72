"""Let a user who may disable a resource also stop it temporarily, as a restart does.

The stop is a set of its own. Adding a set would need write permission on the whole resource, while
a role for operators often has it only on the meta attributes, or on `target-role`.
"""

from collections.abc import Collection
from copy import deepcopy

from paceline.cib.access.acl import Access, Permission, View
from paceline.cib.edit.resources import find_resource
from paceline.cib.edit.temporary import META, TARGET_ROLE, find_temporary, is_marker, is_plain_stop
from paceline.cib.tree import Element, remove


def without_permitted_stops(
    old: Element, new: Element, permissions: Collection[Permission]
) -> tuple[Element, Element]:
    """Return both configurations without the temporary stops that the user may make and end."""
    if not find_temporary(old) and not find_temporary(new):
        return old, new
    view, copies = View(old, permissions), (deepcopy(old), deepcopy(new))
    for root in copies:
        for element, _ in find_temporary(root):
            holder = find_resource(old, next(element.iterancestors()).get("id", ""))
            is_plain = is_plain_stop(element) or is_marker(element)
            if holder is not None and is_plain and _may_disable(view, holder):
                remove(element)
    return copies


def _may_disable(view: View, resource: Element) -> bool:
    places = (resource.find(f"{META}[1]/nvpair[@name='{TARGET_ROLE}']"), resource.find(META))
    return view.may(next((each for each in places if each is not None), resource), Access.WRITE)
