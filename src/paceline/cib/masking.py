"""Mask the values that are named like secrets, in a CIB and a status that leave the cluster."""

from msgspec.structs import replace

from paceline.cib.tree import Element
from paceline.model.secret_names import MASK, is_secret_name
from paceline.model.status import ClusterStatus


def mask_document(root: Element) -> None:
    """Mask the values of all name and value pairs that are called a secret."""
    for pair in root.iter("nvpair"):
        if is_secret_name(pair.get("name", "")) and pair.get("value"):
            pair.set("value", MASK)


def masked_status(status: ClusterStatus) -> ClusterStatus:
    """Return the status without the values of attributes that are called a secret."""
    nodes = tuple(
        replace(
            node,
            attributes=tuple(
                (name, MASK if is_secret_name(name) else value) for name, value in node.attributes
            ),
        )
        for node in status.nodes
    )
    return replace(status, nodes=nodes)
