"""A remote node's share of the cluster: what its agents may read, and may change."""

from collections.abc import Container, Iterator
from dataclasses import dataclass

from lxml import etree
from msgspec.structs import replace

from paceline.cib.access.masking import find_secrets, mask_document, masked_attribute
from paceline.cib.edit.remote_nodes import find_node
from paceline.cib.options.node_attributes import find_sharing_clone, is_internal
from paceline.cib.tree import Element, get_section, parse_cib, remove, serialize
from paceline.model.secrecy.masking import Secrets
from paceline.model.status import ClusterStatus
from paceline.model.values.node_name import is_same_name

_HIDDEN = ("alerts", "acls", "resources//instance_attributes")
"""Left out: an agent gets its own parameters with each operation. Other secrets are masked."""
_CHANGED = ("crm_config", "nodes")


@dataclass(frozen=True, slots=True)
class OwnWork:
    """A remote node, and the cloned resources that it runs: their instances write to each other."""

    node: str
    cloned: tuple[str, ...] = ()
    foreign: tuple[str, ...] = ()
    """The cloned resources that it does not run."""

    def has_attribute(self, node: str, name: str) -> bool:
        """Say whether it may set a node's attribute: its own, or one named after such a resource.

        What begins with `#` says what a node is called, and whether it is let in.
        """
        if is_same_name(node, self.node):
            return not is_internal(name)
        return find_sharing_clone(name, (*self.cloned, *self.foreign)) in self.cloned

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
    own = tuple(name for name in names if name in active)
    return OwnWork(node, own, tuple(name for name in names if name not in active))


def readable_share(running: bytes, work: OwnWork) -> bytes:
    """Return the configuration without alerts, permissions, resource parameters and secrets."""
    return serialize(_share(running, work))


def readable_status(status: ClusterStatus, work: OwnWork) -> ClusterStatus:
    """Return the status without secrets in the attributes that are not the node's own work."""
    secrets = Secrets()

    def shown(node: str, name: str, value: str) -> tuple[str, str]:
        is_own = work.has_attribute(node, name)
        return name, value if is_own else masked_attribute(name, value, secrets)

    nodes = (
        replace(node, attributes=tuple(shown(node.name, *pair) for pair in node.attributes))
        for node in status.nodes
    )
    return replace(status, nodes=tuple(nodes), checks=(), readiness=(), databases=())


def with_own_change(running: bytes, submitted: bytes, work: OwnWork) -> bytes | None:
    """Return the configuration with what was changed in the node's share of it.

    None where that is more than its own work. Raises InvalidRequestError for no configuration.
    """
    root = parse_cib(running)
    if _of_others(_share(running, work), work) != _of_others(parse_cib(submitted), work):
        return None
    changed = parse_cib(submitted)
    if any(not find_node(root, each.get("uname", "")) for each in changed.iterfind("*/nodes/node")):
        return None
    _unmask(changed, root, work)
    for section in _CHANGED:
        get_section(root, section)[:] = list(get_section(changed, section))
    return serialize(root)


def _share(document: bytes, work: OwnWork) -> Element:
    root = parse_cib(document)
    secrets = find_secrets(root)
    for path in _HIDDEN:
        for element in root.findall(f"configuration/{path}"):
            remove(element)
    own = {pair: pair.get("value") for pair in _own_pairs(root, work)}
    for element in mask_document(root, secrets):
        if value := own.get(element):
            element.set("value", value)
    return root


def _unmask(changed: Element, running: Element, work: OwnWork) -> None:
    """Put back the real values, which the node saw masked. Only its own work may differ."""
    for new, old in zip(_not_own(changed, work), _not_own(running, work), strict=True):
        for name, value in old.items():
            new.set(name, value)


def _not_own(root: Element, work: OwnWork) -> list[Element]:
    """Return the elements that are the same in a node's change and in the running configuration."""
    own = {each for pair in _own_pairs(root, work) for each in pair.iter()}
    return [
        each
        for section in _CHANGED
        for each in get_section(root, section).iter(etree.Element)
        if each not in own and any(each.get(name) for name in ("value", "description"))
    ]


def _own_pairs(root: Element, work: OwnWork) -> Iterator[Element]:
    for node in root.findall("configuration/nodes/node"):
        for pair in node.findall("*/nvpair[@name]"):
            if work.has_attribute(node.get("uname", ""), pair.get("name", "")):
                yield pair
    for pair in root.findall("configuration/crm_config/*/nvpair"):
        if work.has_property(pair.get("name", "")):
            yield pair


def _of_others(root: Element, work: OwnWork) -> list[object]:
    """Return what a configuration says apart from the node's own work, however it is laid out."""
    references: list[object] = [
        each.get("id-ref") for each in root.iterfind("configuration//*[@id-ref]")
    ]
    for pair in list(_own_pairs(root, work)):
        remove(pair)
    for node in root.findall("configuration/nodes/node"):
        name = node.get("uname", "")
        _drop_empty_sets(node)
        if not len(node) and dict(node.items()) == {"id": name, "type": "remote", "uname": name}:
            remove(node)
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
