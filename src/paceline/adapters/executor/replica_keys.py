"""A bundle's container gets the key of its own node, where its parameters mount the cluster's.

With the cluster's key, root in a container could give orders to every remote node. The plan's
parameters stay word for word as Pacemaker has them, and so does their digest.
"""

import re

from msgspec.structs import replace

from paceline.adapters.executor.environment import AgentFolders
from paceline.adapters.storage.durable_files import replace_file
from paceline.model.operation import Operation

KEYS_FOLDER = "replica-keys"
_OPTIONS = "run_opts"
_CLUSTER_KEY = re.compile(
    r"(?<= -v )/etc/pacemaker/authkey"
    r"(?=:/etc/pacemaker/authkey -v /var/log/pacemaker/bundles/(?P<replica>[^/\s]+-\d+):/var/log )"
)
"""As `scheduler.state.bundles` writes it; the log folder is named after the replica's node."""


def find_replica(operation: Operation) -> str | None:
    """Return the node whose container the operation starts, if it is a bundle's."""
    action = operation.action
    if action.task != "start" or "bundle" not in dict(action.meta):
        return None
    found = _CLUSTER_KEY.search(dict(action.parameters).get(_OPTIONS, ""))
    return found["replica"] if found else None


def with_own_key(operation: Operation, replica: str, folders: AgentFolders) -> Operation:
    """Write the replica's key, and return the start that mounts it. It blocks.

    Raises OSError, and ValueError where this node does not have the cluster's key.
    """
    from paceline.model.secrecy.remote_keys import node_key_file  # `cryptography` loads slowly

    path = folders.runtime / KEYS_FOLDER / replica
    replace_file(path, node_key_file(folders.remote_key.read_bytes(), replica), mode=0o400)
    parameters = tuple(
        (name, _CLUSTER_KEY.sub(lambda _: str(path), value) if name == _OPTIONS else value)
        for name, value in operation.action.parameters
    )
    return replace(operation, action=replace(operation.action, parameters=parameters))
