"""What this node is called in its cluster: the name of corosync.conf whose address is ours."""

import contextlib
import socket

from paceline.adapters.clients.resolver import resolve_all
from paceline.model.corosync.corosync_conf import (
    ConfNode,
    is_package_example,
    parse_corosync_conf,
    read_nodes,
)
from paceline.model.values.node_name import is_address, is_same_name

_ANY_PORT = 9


def own_name(corosync_conf: bytes | None, host_name: str) -> str:
    """Return this node's name in the cluster of that file, else its host name.

    A node that the file gives no name is called as the host is, as by Pacemaker.
    """
    text = (corosync_conf or b"").decode(errors="replace")
    nodes: tuple[ConfNode, ...] = ()
    if not is_package_example(text):
        with contextlib.suppress(ValueError):
            nodes = tuple(node for node in read_nodes(parse_corosync_conf(text)) if node.is_named)
    called_so = next((node.name for node in nodes if is_same_name(node.name, host_name)), None)
    if called_so is not None:
        return called_so
    here = (node.name for node in nodes if any(map(_is_ours, node.addresses)))
    return next(here, host_name)


def _is_ours(address: str) -> bool:
    """Say whether an address, or a name's, is one of this machine's."""
    found = (address,) if is_address(address) else resolve_all(address)
    return any(map(_is_local, found))


def _is_local(address: str) -> bool:
    """Say whether datagrams to this address would come from it; none is sent."""
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    with contextlib.suppress(OSError), socket.socket(family, socket.SOCK_DGRAM) as link:
        link.connect((address, _ANY_PORT))
        return bool(link.getsockname()[0] == address)
    return False
