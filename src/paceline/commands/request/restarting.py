"""The temporary stop by which `pcs resource restart` and `crm_resource --restart` work."""

import shlex
from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING

from paceline.cib.edit.constraints import LOCATION, add_constraint, iterate_constraints
from paceline.cib.edit.moves import ban_id
from paceline.cib.edit.resources import RESOURCE_TAGS, find_resource
from paceline.cib.nvsets import own_pairs, update_first_set
from paceline.cib.tree import Element, remove, unique_id
from paceline.commands.request.named_resources import unknown_resource
from paceline.commands.request.temporary_change import TemporaryChange
from paceline.model.identifiers import base_name
from paceline.model.values.node_name import is_same_name

if TYPE_CHECKING:
    from paceline.model.state import ResourceState

META = "meta_attributes"
TARGET_ROLE = "target-role"

Edit = Callable[[Callable[[Element], str]], object]
"""Changes the cluster's configuration by a function that edits its tree."""


def temporary_stop(root: Element, resource: str, node: str, edit: Edit) -> TemporaryChange:
    """Return the change that stops a resource, or with `node` only its instance there."""
    return _by_ban(root, resource, node, edit) if node else _by_role(root, resource, edit)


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


def _by_ban(root: Element, resource: str, node: str, edit: Edit) -> TemporaryChange:
    """The ban has an id of its own, so that an existing ban from the promoted role is kept."""
    ban = unique_id(root, ban_id(resource, node))

    def lift(root: Element) -> str:
        for each in list(iterate_constraints(root, (LOCATION,))):
            if each.get("id") == ban:
                remove(each)
        return ""

    def stop(root: Element) -> str:
        lift(root)
        pairs = (("id", ban), ("rsc", resource), ("node", node), ("score", "-INFINITY"))
        add_constraint(root, LOCATION, pairs)
        return ""

    return TemporaryChange(
        apply=lambda: edit(stop),
        undo=lambda: edit(lift),
        what=f"the temporary ban of {resource} from {node}",
        undo_command=f"pcs constraint delete {ban}",
    )


def _by_role(root: Element, resource: str, edit: Edit) -> TemporaryChange:
    """The target roles of the members are changed too, because they override the parent's."""
    first = _get(root, resource)
    before = {pair.get("id"): pair.get("value", "") for pair in _roles(first)}

    def stop(root: Element) -> str:
        element = _get(root, resource)
        for each in list(element.iter(*RESOURCE_TAGS)):
            own_pairs(each.findall(META), lambda name: name == TARGET_ROLE)
        before.update({pair.get("id"): pair.get("value", "") for pair in _roles(element)})
        update_first_set(root, element, META, {TARGET_ROLE: "Stopped"}, position=0)
        for pair in _roles(element):
            pair.set("value", "Stopped")
        return ""

    def restore(root: Element) -> str:
        element = _get(root, resource)
        for pair in _roles(element):
            if pair.get("id") in before:
                pair.set("value", before[pair.get("id")])
            elif _owner(pair) == resource:
                remove(pair)
        return ""

    roles = {resource: "", **{_owner(pair): pair.get("value", "") for pair in _roles(first)}}
    commands = (
        shlex.join(("pcs", "resource", "meta", name, f"{TARGET_ROLE}={role}"))
        for name, role in roles.items()
    )
    return TemporaryChange(
        apply=lambda: edit(stop),
        undo=lambda: edit(restore),
        what=f"the temporary stop of {resource}",
        undo_command="; ".join(commands),
    )


def _get(root: Element, resource: str) -> Element:
    element = find_resource(root, resource)
    if element is None:
        raise unknown_resource(resource)
    return element


def _roles(element: Element) -> list[Element]:
    """Return the `target-role` pairs of a resource and of all resources inside it."""
    path = f"{META}/nvpair[@name='{TARGET_ROLE}']"
    return [pair for each in element.iter(*RESOURCE_TAGS) for pair in each.iterfind(path)]


def _owner(pair: Element) -> str:
    return next(pair.iterancestors(*RESOURCE_TAGS)).get("id", "")
