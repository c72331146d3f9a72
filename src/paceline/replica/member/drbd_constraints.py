"""Keep a merge of configurations from choosing between the copies of a DRBD device.

DRBD's fence handler records which copy is current as a constraint that keeps every other node from
the promoted role. A returning node may bring such a constraint after its partner has gone on
without it. The two copies then do not follow from each other, and only an administrator can choose.
"""

from collections.abc import Mapping

from lxml import etree

from paceline.cib.tree import parse_cib

_PERMITTED_NODES = (
    "configuration/constraints/rsc_location[starts-with(@id, 'drbd-fence-by-handler-')]"
    "/rule/expression[@attribute='#uname'][@operation='ne']"
)


def keep_drbd_primaries(document: bytes, promoted: Mapping[str, frozenset[str]]) -> bytes:
    """Return a document whose fence constraints name the node that serves, if there is just one.

    `promoted` has the nodes of each promoted primitive. The handler removes the constraint as
    usual, once the copies are in sync again.
    """
    root = parse_cib(document)
    is_changed = False
    for expression in root.xpath(_PERMITTED_NODES):
        clone = expression.getparent().getparent().get("rsc")
        primitives = root.xpath("configuration/resources/*[@id=$id]//primitive/@id", id=clone)
        nodes = {node for each in primitives for node in promoted.get(each, ())}
        if len(nodes) == 1 and expression.get("value") not in nodes:
            expression.set("value", *nodes)
            is_changed = True
    return etree.tostring(root) if is_changed else document
