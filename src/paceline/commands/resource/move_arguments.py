"""Read and check the resource, node and role that `resource move`, `ban` and `clear` are given."""

from paceline.cib.edit.remote_nodes import find_node, node_names
from paceline.cib.edit.resources import (
    find_resource,
    is_promotable_clone,
    outer_clone,
    parent_resource,
)
from paceline.cib.tree import Element
from paceline.commands.node import unknown_node
from paceline.commands.request.contract import Ports, Request, UsageError
from paceline.commands.request.edit import read_cib
from paceline.commands.request.lifetime import read_lifetime_ms
from paceline.commands.request.named_resources import report_fence_device, unknown_text
from paceline.model.findings import ErrorsHaveOccurredError

_IN_BUNDLE = {
    "move": "Resources cannot be moved out of their bundles. If you want to move a bundle, use the "
    "bundle id ({1})",
    "ban": "Resource '{0}' is in a bundle and cannot be banned. If you want to ban the bundle, use "
    "the bundle id ({1})",
}


def find_named(request: Request, root: Element, wanted: str, node: str = "") -> Element:
    """Return the resource, or end the request, saying also if there is no such node."""
    element = find_resource(root, wanted)
    if element is None:
        message = unknown_text(root, wanted, "bundle/clone/group/resource")
        request.findings.error("id-unknown", message)
        check_node(request, root, node)
        raise ErrorsHaveOccurredError()
    report_fence_device(request, element)
    return element


def read_arguments(request: Request, ports: Ports) -> tuple[str, str, int | None]:
    """Return resource, node and lifetime in milliseconds. Raises UsageError.

    The node's name is as the configuration writes it, where it has one.
    """
    plain = [word for word in request.arguments if "=" not in word]
    pairs = dict(word.split("=", 1) for word in request.arguments if "=" in word)
    lifetime = pairs.pop("lifetime", request.value("lifetime"))
    if pairs or not 1 <= len(plain) <= 2:
        verb = {"ban": "ban", "clear": "clear"}.get(request.words[-1], "move")
        raise UsageError("" if plain else f"must specify a resource to {verb}")
    lifetime_ms = read_lifetime_ms(lifetime) if lifetime else None
    if request.has("master") and not request.is_classic:
        request.findings.deprecate(
            "option-deprecated",
            "Option '--master' is deprecated and has been replaced by option '--promoted'",
        )
    node = plain[1] if len(plain) == 2 else ""
    return plain[0], node and (find_node(read_cib(ports), node) or node), lifetime_ms


def role_of(request: Request) -> str:
    """Return the role that the constraint is for."""
    return "Promoted" if request.has("promoted") or request.has("master") else "Started"


def refuse_wrong_target(request: Request, element: Element, verb: str) -> None:
    """Refuse what cannot be moved or banned as it was named."""
    findings = request.findings
    clone = outer_clone(element)
    is_promotable = clone is not None and is_promotable_clone(clone)
    bundle = parent_resource(element)
    if bundle is not None and bundle.tag == "bundle" and verb != "clear":
        findings.error("in-bundle", _IN_BUNDLE[verb].format(element.get("id"), bundle.get("id")))
    if verb == "move" and clone is not None and not is_promotable:
        message = f"to move clone resources you must use the clone id ({clone.get('id')})"
        findings.error("cannot-move", message)
    elif role_of(request) == "Promoted" and not is_promotable_clone(element):
        hint = f" ({clone.get('id')})" if clone is not None and is_promotable else ""
        findings.error(
            "not-promotable",
            f"when specifying --promoted you must use the promotable clone id{hint}",
        )
    elif verb == "move" and clone is not None:
        findings.error(
            "cannot-move",
            "to move promotable clone resources you must use the promotable clone id "
            f"({clone.get('id')})",
        )


def check_node(request: Request, root: Element, name: str) -> None:
    """End the request if the configuration has nodes, but not this one."""
    if name and node_names(root) and find_node(root, name) is None:
        request.findings.add(unknown_node(name))
    request.findings.stop_if_errors()


def counted_role(request: Request) -> str:
    """Return the role that is moved; "" where any counts."""
    return "Promoted" if role_of(request) == "Promoted" else ""
