"""The `cibsecret` values on the nodes, and which of them a running resource may depend on.

An activation record holds the mark of a secret, not its value. If the value changes, the agent may
no longer find the copy that it started, report it as stopped, and let a second one start.
"""

from collections.abc import Iterable

from paceline.model.secrecy.secret_names import is_password
from paceline.ports.node import NodeFiles
from paceline.ports.node_calls import File, FileName, FilesRead, GetFiles, NodeRequest
from paceline.ports.peers import PeerProblem, Peers


def own_secrets(files: NodeFiles) -> list[File]:
    """Return the values that this node has."""
    kind = FileName.RESOURCE_SECRET
    return [
        File(name=kind, content=content, instance=instance)
        for instance in files.instances(kind)
        if (content := files.read(kind, instance)) is not None
    ]


def may_lose_copy(peers: Peers, nodes: Iterable[str], instance: str, new: bytes | None) -> bool:
    """Say whether one of the nodes has another value than `new` that may identify a copy.

    A password does not say which copy is meant, so it can change at any time.
    """
    parameter = instance.partition(":")[2]
    request = GetFiles(names=(FileName.RESOURCE_SECRET,), instance=instance)
    asked: list[tuple[str, NodeRequest]] = [(name, request) for name in nodes]
    others = [
        file.content.decode(errors="replace")
        for _, answer in peers.ask(asked, FilesRead)
        if not isinstance(answer, PeerProblem)
        for file in answer.files
        if file.content != new
    ]
    return not all(is_password(parameter, value) for value in others)
