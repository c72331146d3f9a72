"""A remote node's share of the cluster: what its agents may read, and may change."""

from collections.abc import Container
from dataclasses import dataclass

from lxml import etree

from paceline.cib.remote_nodes import find_node
from paceline.cib.tree import Element, get_section, parse_cib, remove, serialize
from paceline.model.node_name import is_same_name

_HIDDEN = ("alerts", "acls", "resources//instance_attributes")
"""Where passwords are. An agent gets its own parameters with each operation."""
_CHANGED = ("crm_config", "nodes")


@dataclass(frozen=True, slots=True)
class OwnWork:
    """A remote node, and the cloned resources that it runs: their instances write to each other."""

    node: str
    cloned: tuple[str, ...] = ()

    def has_attribute(self, node: str, name: str) -> bool:
        """Say whether it may set a node's attribute: its own, or one named after such a resource.

        What begins with `#` says what a node is called, and whether it is let in.
        """
        if is_same_name(node, self.node):
            return not name.startswith("#") or name.startswith("#health")
        return not name.startswith("#") and any(
            name.startswith((f"{each}-", f"{each}_")) or name.endswith(f"-{each}")
            for each in self.cloned
        )

    def has_property(self, name: str) -> bool:
        """Say whether this is where the agents of MySQL and Redis note who is promoted."""
        return any(name == f"{each}_REPL_INFO" for each in self.cloned)


def find_own_work(running: bytes, node: str, active: Container[str]) -> OwnWork:
    """Return the work of a node on which these resources are active."""
    resources = get_section(parse_cib(running), "resources")
    names = [
        primitive.get("id", "")
        for each in resources.iterchildren("clone", "master", "bundle")
        for primitive in each.iter("primitive")
    ]
    return OwnWork(node, tuple(name for name in names if name in active))


def readable_share(running: bytes) -> bytes:
    """Return the configuration without alerts, permissions, and the parameters of resources."""
    return serialize(_share(running))


def with_own_change(running: bytes, submitted: bytes, work: OwnWork) -> bytes | None:
    """Return the configuration with what was changed in the node's share of it.

    None where that is more than its own work. Raises InvalidRequestError for no configuration.
    """
    root = parse_cib(running)
    if _of_others(_share(running), work) != _of_others(parse_cib(submitted), work):
        return None
    changed = parse_cib(submitted)
    if any(not find_node(root, each.get("uname", "")) for each in changed.iterfind("*/nodes/node")):
        return None
    for section in _CHANGED:
        get_section(root, section)[:] = list(get_section(changed, section))
    return serialize(root)


def _share(document: bytes) -> Element:
    root = parse_cib(document)
    for path in _HIDDEN:
        for element in root.findall(f"configuration/{path}"):
            remove(element)
    return root


def _of_others(root: Element, work: OwnWork) -> list[object]:
    """Return what a configuration says apart from the node's own work, however it is laid out."""
    references: list[object] = [
        each.get("id-ref") for each in root.iterfind("configuration//*[@id-ref]")
    ]
    for node in root.findall("configuration/nodes/node"):
        name = node.get("uname", "")
        for pair in node.findall("*/nvpair[@name]"):
            if work.has_attribute(name, pair.get("name", "")):
                remove(pair)
        _drop_empty_sets(node)
        if not len(node) and dict(node.items()) == {"id": name, "type": "remote", "uname": name}:
            remove(node)
    for pair in root.findall("configuration/crm_config/*/nvpair"):
        if work.has_property(pair.get("name", "")):
            remove(pair)
    _drop_empty_sets(get_section(root, "crm_config"))
    return references + [
        (str(each.tag), sorted(each.items()), len(each))
        for configuration in root.iterfind("configuration")
        for each in configuration.iter(etree.Element)
    ]


def _drop_empty_sets(owner: Element) -> None:
    for each in list(owner):
        if not len(each) and each.keys() == ["id"]:
            remove(each)
