"""Hosts that serve a cluster without being its members. None of them may administer it."""

from enum import StrEnum


class Outsider(StrEnum):
    """The part that such a host plays; the value is the code with which its calls are refused."""

    REMOTE_NODE = "remote-node"
    WITNESS = "witness"
    ARBITRATOR = "booth-arbitrator"
    """It gets a token, with which it can only fetch booth's files."""


_PARTS = {
    Outsider.REMOTE_NODE: "a remote node, which may manage only its own resources and attributes",
    Outsider.WITNESS: "the witness of this cluster, or shares its address. A witness may only vote",
    Outsider.ARBITRATOR: "a booth arbitrator, which may only fetch booth's files",
}


def no_rights_for(host: str, part: Outsider | None = None) -> str:
    """Return why the host cannot administer the cluster."""
    what = "a remote node or a witness" if part is None else _PARTS[part]
    return f"'{host}' is {what}: run administrative commands on a cluster node"
