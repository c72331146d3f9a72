"""The temporary stop by which `pcs resource restart` and `crm_resource --restart` work."""

from collections.abc import Iterable
from typing import TYPE_CHECKING

from paceline.cib.edit.resources import find_resource
from paceline.cib.edit.temporary import add_location, add_stop
from paceline.cib.tree import Element
from paceline.commands.request.named_resources import unknown_resource
from paceline.commands.request.temporary_change import Naming, Temporary
from paceline.model.identifiers import base_name
from paceline.model.temporary_change import Purpose
from paceline.model.values.node_name import is_same_name

if TYPE_CHECKING:
    from paceline.model.state import ResourceState


def temporary_stop(resource: str, node: str) -> Temporary:
    """Return the change that stops a resource, or with `node` only its instance there."""

    def add(root: Element, naming: Naming) -> None:
        element = find_resource(root, resource)
        if element is None:
            raise unknown_resource(resource)
        if node:
            add_location(root, naming(resource), resource, node, "-INFINITY")
        else:
            add_stop(root, element, naming(resource))

    what = f"ban of {resource} from {node}" if node else f"stop of {resource}"
    return Temporary(Purpose.RESTART, f"the temporary {what}", add)


def find_obstacle(resource: str, node: str, primitives: "Iterable[ResourceState]") -> str:
    """Return why the cluster would not stop the resource and what to do; "" if it would."""
    for each in primitives:
        if each.is_managed or not any(
            not node or is_same_name(on.node, node) for on in each.active
        ):
            continue
        name = base_name(each.id)
        state, advice = "unmanaged", f"Run 'pcs resource manage {name}' first."
        if each.is_in_maintenance:
            state, advice = "in maintenance mode", "End maintenance mode first."
        elif each.is_blocked:
            state, advice = "blocked", f"Run 'pcs why {name}' to see the cause."
        subject = "it" if name == resource else name
        return f"Cannot restart {resource} because {subject} is {state}. {advice}"
    return ""
