"""Remote nodes and guest nodes in the tree: which there are, and the names that they take."""

from collections.abc import Iterator
from dataclasses import dataclass

from paceline.cib.edit.resources import agent_of, iterate_resources
from paceline.cib.nvsets import set_values
from paceline.cib.parse.attributes import number_or
from paceline.cib.tree import Element, add_element, get_section, has_id, nodes
from paceline.model.reports import Report
from paceline.model.values.agent_name import AgentName
from paceline.model.values.node_name import NAME_WORDS, find_name, is_node_name

REMOTE_AGENT = AgentName(standard="ocf", provider="pacemaker", type="remote")
GUEST_OPTIONS = ("remote-addr", "remote-connect-timeout", "remote-port")
GUEST_NAME, GUEST_ADDRESS = "remote-node", "remote-addr"


@dataclass(frozen=True, slots=True)
class RemoteNode:
    """A node without a daemon of its own: its name, its address, the resource that makes it."""

    name: str
    address: str
    resource: Element


def remote_nodes(root: Element) -> Iterator[RemoteNode]:
    """Yield the nodes that are connections of `ocf:pacemaker:remote`."""
    for element in iterate_resources(root):
        if element.tag == "primitive" and agent_of(element) == REMOTE_AGENT:
            name = element.get("id", "")
            address = set_values(element, "instance_attributes").get("server") or name
            yield RemoteNode(name, address, element)


def guest_nodes(root: Element) -> Iterator[RemoteNode]:
    """Yield the nodes that are resources with the meta attribute `remote-node`."""
    for element in iterate_resources(root):
        if element.tag == "primitive":
            meta = set_values(element, "meta_attributes")
            if name := meta.get(GUEST_NAME):
                yield RemoteNode(name, meta.get("remote-addr") or name, element)


def node_names(root: Element) -> frozenset[str]:
    """Return the names of all nodes, of whatever kind."""
    names = {node.get("uname", "") for node in nodes(root)}
    names.update(one.name for one in (*remote_nodes(root), *guest_nodes(root)))
    return frozenset(names)


def find_node(root: Element, name: str) -> str | None:
    """Return a node's name as it is written there; None where there is no such node."""
    return find_name(name, (*sorted(node_names(root)), *bundle_replicas(root)))


def find_entry(root: Element, name: str) -> Element | None:
    """Return a node's entry in `<nodes>`; a remote one gets it where it has none yet."""
    found = find_node(root, name)
    if found is None:
        return None
    for node in nodes(root):
        if node.get("uname") == found:
            return node
    pairs = (("id", found), ("type", "remote"), ("uname", found))
    return add_element(get_section(root, "nodes"), "node", pairs)


def bundle_replicas(root: Element) -> Iterator[str]:
    """Yield the names of the nodes that bundles' replicas are: of those with a resource inside."""
    for bundle in iterate_resources(root):
        inside = bundle.find("primitive") if bundle.tag == "bundle" else None
        container = next((one for one in bundle if one.get("image")), None)
        if inside is None or container is None:
            continue
        count = container.get("replicas") or container.get("promoted-max") or "1"
        for number in range(number_or(count, 1)):
            yield f"{bundle.get('id')}-{number}"


def taken_names(root: Element) -> frozenset[str]:
    """Return what no new node may be called or addressed by: ids, nodes' names and addresses."""
    known = (*remote_nodes(root), *guest_nodes(root))
    return node_names(root) | {one.address for one in known}


def check_names(*names: str) -> tuple[Report, ...]:
    """Return a report for each text that cannot be a node's name or address; "" is skipped."""
    return tuple(
        Report(
            code="bad-node-name",
            message=f"{name!a} is not a valid node name or address, use {NAME_WORDS}",
        )
        for name in dict.fromkeys(names)
        if name and not is_node_name(name)
    )


def check_guest(root: Element, name: str, address: str) -> tuple[Report, ...]:
    """Return what speaks against a guest node of this name and address; "" is not looked at."""
    if malformed := check_names(name, address):
        return malformed
    if name and (has_id(root, name) or find_name(name, node_names(root))):
        message = (
            f"Cannot set name of the guest node to '{name}' because that ID already exists in the "
            "cluster configuration."
        )
        return (Report(code="name-taken", message=message),)
    return check_address(root, address or name)


def check_address(root: Element, address: str) -> tuple[Report, ...]:
    """Return a report if a remote or guest node has this address."""
    if address not in {one.address for one in (*remote_nodes(root), *guest_nodes(root))}:
        return ()
    message = (
        f"Node address '{address}' is already used by existing nodes; please, use other address"
    )
    return (Report(code="address-taken", message=message),)
