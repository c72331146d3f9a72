"""Edit the parts of the `<cib>` document that the daemon itself maintains.

Those are the version counters and the origin of the last change on the root element, the `<node>`
elements, a few cluster properties, and the elections that a merge takes over.

Paceline orders configurations by their lineage, and not by `admin_epoch`, `epoch` and
`num_updates`. It keeps those counters because other programs read them. Like Pacemaker, it refuses
a replacement whose counters are lower than the current ones.
"""

from collections.abc import Iterable, Mapping
from datetime import UTC, datetime
from io import BytesIO

from lxml import etree

from paceline.cib.tree import IdPool
from paceline.cib.xml_text import XmlTextError, parse_text
from paceline.model.elections import Place
from paceline.model.identifiers import NodeId, NodeName
from paceline.model.status import ChangeOrigin

FEATURE_SET = "3.20.0"
"""The `crm_feature_set` that Paceline implements, which is that of Pacemaker 3.0."""
SCHEMA = "pacemaker-3.9"
EMPTY_CIB = (
    f'<cib crm_feature_set="{FEATURE_SET}" validate-with="{SCHEMA}" epoch="0" num_updates="0"'
    ' admin_epoch="0">'
    "<configuration><crm_config/><nodes/><resources/><constraints/></configuration></cib>"
).encode()
"""The configuration of a node that has never stored one."""
BOOTSTRAP_SET = "cib-bootstrap-options"
BOOTSTRAP_USER, BOOTSTRAP_CLIENT = "hacluster", "crmd"
"""The origin of the daemon's own changes. Pacemaker's controller uses the same names."""


class EpochError(ValueError):
    """A document cannot replace the current one, because it is older or is not a CIB."""

    def __init__(self, code: str, message: str) -> None:
        """Keep `code`, the stable name of the reason, beside the message."""
        super().__init__(message)
        self.code = code


def stamp(
    new: bytes, current: bytes, origin: ChangeOrigin, wall_ms: int, continues: int = 0
) -> bytes:
    """Return the new document with its epoch raised, its origin set, and its status removed.

    `continues` is the epoch of the same command's previous change, or 0. `num_updates` is set to
    how many epochs ago that was, so that `config undo` can undo the command as a whole. Pacemaker's
    schema allows no attribute of our own for that.

    Raises EpochError if the document is not a CIB, or has lower counters than the current one.
    """
    root, old = _parse(new), _root_of(current)
    admin, epoch = _number(root, "admin_epoch"), _number(root, "epoch")
    old_admin, old_epoch = _number(old, "admin_epoch"), _number(old, "epoch")
    if (admin, epoch) < (old_admin, old_epoch):
        raise EpochError(
            "epoch-lower",
            f"its version {admin}.{epoch} is lower than the cluster's {old_admin}.{old_epoch}",
        )
    root.set("admin_epoch", str(admin))
    root.set("epoch", str(epoch + 1 if admin == old_admin else epoch))
    is_continued = admin == old_admin and 0 < continues <= epoch
    root.set("num_updates", str(epoch + 1 - continues if is_continued else 0))
    written = datetime.fromtimestamp((origin.time_ms or wall_ms) // 1000, UTC)
    root.set("cib-last-written", written.strftime("%a %b %e %H:%M:%S %Y"))
    root.set("update-origin", origin.node)
    root.set("update-client", origin.client)
    root.set("update-user", origin.user)
    for status in root.findall("status"):
        root.remove(status)
    return etree.tostring(root)


def counted_from(document: bytes, other: bytes) -> bytes:
    """Return a document with the `admin_epoch` and `epoch` of another, if those are higher."""
    root, names = _parse(document), ("admin_epoch", "epoch")
    counts = max([_number(each, name) for name in names] for each in (root, _root_of(other)))
    for name, count in zip(names, counts, strict=True):
        root.set(name, str(count))
    return etree.tostring(root)


def with_nodes_of(document: bytes, other: bytes) -> bytes:
    """Return a document with the `<nodes>` section of another, and otherwise unchanged."""
    root = _parse(document)
    nodes = _child(_section(root), "nodes")
    del nodes[:]
    nodes.extend(list(_child(_section(_parse(other)), "nodes")))
    return etree.tostring(root)


def node_attributes(document: bytes) -> dict[Place, str]:
    """Return the permanent attributes of all nodes."""
    return {
        (node.get("uname", ""), pair.get("name", "")): pair.get("value", "")
        for node in _parse(document).iterfind("configuration/nodes/node")
        for pair in node.iterfind("instance_attributes/nvpair")
    }


def with_node_attributes(document: bytes, values: Mapping[Place, str | None]) -> bytes:
    """Return a document with these attributes, for the nodes that it has. None removes one."""
    root = _parse(document)
    ids = IdPool(root)
    for node in root.findall("configuration/nodes/node"):
        own = {name: value for (x, name), value in values.items() if x == node.get("uname")}
        for nvset in node.findall("instance_attributes"):
            for pair in nvset.findall("nvpair"):
                if (name := pair.get("name", "")) not in own:
                    continue
                if (value := own.pop(name)) is None:
                    nvset.remove(pair)
                else:
                    pair.set("value", value)
        for name, value in own.items():
            if value is not None:
                nvset = _plain_set(node, ids)
                pair_id = ids.take(f"{nvset.get('id')}-{name}")
                etree.SubElement(nvset, "nvpair", id=pair_id, name=name, value=value)
    return etree.tostring(root)


def _plain_set(node: etree._Element, ids: IdPool) -> etree._Element:
    """Return a node's first set of attributes that has no rule. Add one if need be."""
    for nvset in node.iterfind("instance_attributes[@id]"):
        if nvset.find("rule") is None:
            return nvset
    return etree.SubElement(node, "instance_attributes", id=ids.take(f"nodes-{node.get('id')}"))


def bootstrap(
    configuration: bytes,
    *,
    nodes: tuple[tuple[NodeId, NodeName], ...],
    cluster_name: str,
    version: str,
) -> bytes | None:
    """Return the document with what a new cluster or release needs; None if nothing is missing.

    That is a `<node>` for each of Corosync's nodes, and the properties that the cluster sets
    itself.
    """
    root = _parse(configuration)
    parent = _section(root)
    changed = _add_nodes(_child(parent, "nodes"), nodes)
    wanted = [
        ("have-watchdog", "false"),
        ("dc-version", version),
        ("cluster-infrastructure", "corosync"),
        ("cluster-name", cluster_name),
    ]
    options = _child(parent, "crm_config")
    for name, value in wanted:
        changed = _set_option(options, name, value) or changed
    return etree.tostring(root) if changed else None


def has_nodes(configuration: bytes, names: Iterable[NodeName]) -> bool:
    """Return whether each node has its `<node>`. This runs often, so it only searches the text."""
    return all(f'uname="{name}"'.encode() in configuration for name in names)


def _parse(document: bytes) -> etree._Element:
    try:
        root = parse_text(document, keeps_blanks=True)
    except XmlTextError as problem:
        raise EpochError("not-xml", f"it is not well-formed XML: {problem}") from problem
    if root.tag != "cib":
        raise EpochError("not-a-cib", f"its root is <{root.tag}>, not <cib>")
    return root


def _root_of(document: bytes) -> etree._Element:
    """Return the root element for its attributes, without parsing the whole document."""
    for _, element in etree.iterparse(BytesIO(document), events=("start",), resolve_entities=False):
        root: etree._Element = element
        return root
    raise EpochError("not-xml", "it is empty")


def _number(root: etree._Element, name: str) -> int:
    text = root.get(name, "0")
    return int(text) if text.isdecimal() else 0


def _child(parent: etree._Element, tag: str) -> etree._Element:
    found = parent.find(tag)
    return etree.SubElement(parent, tag) if found is None else found


def _section(root: etree._Element) -> etree._Element:
    return _child(root, "configuration")


def _add_nodes(section: etree._Element, nodes: tuple[tuple[NodeId, NodeName], ...]) -> bool:
    """Add the missing `<node>` elements, and return whether there were any."""
    known = {node.get("uname"): node for node in section.findall("node")}
    missing = [(node_id, name) for node_id, name in nodes if name not in known]
    for node_id, name in missing:
        node = etree.SubElement(section, "node")
        node.set("id", str(node_id))
        node.set("uname", name)
    return bool(missing)


def _set_option(section: etree._Element, name: str, value: str) -> bool:
    """Set a cluster property unless the value is empty, and return whether it has changed."""
    if not value:
        return False
    for pair in section.iter("nvpair"):
        if pair.get("name") == name:
            if pair.get("value") == value:
                return False
            pair.set("value", value)
            return True
    first = section.find(f"cluster_property_set[@id='{BOOTSTRAP_SET}']")
    if first is None:
        first = etree.Element("cluster_property_set")
        first.set("id", BOOTSTRAP_SET)
        section.insert(0, first)
    pair = etree.SubElement(first, "nvpair")
    pair.set("id", f"{BOOTSTRAP_SET}-{name}")
    pair.set("name", name)
    pair.set("value", value)
    return True
