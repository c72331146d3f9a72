"""Keep a merge of configurations from choosing between the copies of a DRBD device.

DRBD's fence handler records which copy is current as a constraint that keeps every other node from
the promoted role. A returning node may bring such a constraint after its partner has gone on
without it. The two copies then do not follow from each other, and only an administrator can choose.
"""

from collections.abc import Mapping

from lxml import etree

from paceline.cib.tree import find_by_id, parse_cib

_HANDLER_PREFIX = "drbd-fence-by-handler-"
_PERMITTED_NODE = "rule/expression[@attribute='#uname'][@operation='ne']"


def keep_drbd_primaries(document: bytes, promoted: Mapping[str, frozenset[str]]) -> bytes:
    """Return a document whose fence constraints name the node that serves, if there is just one.

    `promoted` has the nodes of each promoted primitive. The handler removes the constraint as
    usual, once the copies are in sync again.
    """
    root = parse_cib(document)
    is_changed = False
    for constraint in root.iterfind("configuration/constraints/rsc_location"):
        if not constraint.get("id", "").startswith(_HANDLER_PREFIX):
            continue
        clone = find_by_id(root, constraint.get("rsc", ""))
        primitives = () if clone is None else clone.iter("primitive")
        nodes = {node for each in primitives for node in promoted.get(each.get("id", ""), ())}
        for expression in constraint.iterfind(_PERMITTED_NODE):
            if len(nodes) == 1 and expression.get("value") not in nodes:
                expression.set("value", *nodes)
                is_changed = True
    return etree.tostring(root) if is_changed else document
