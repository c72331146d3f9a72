"""The node list of corosync.conf, read from cmap."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Protocol

from paceline.model.corosync.votes import DEVICE_VOTES_KEY
from paceline.model.corosync.watchdog_times import device_timeout_ms, device_wait_ms, ring_ms
from paceline.model.identifiers import NodeId, NodeName
from paceline.replica.events import NodesConfigured

NODE_PREFIX = "nodelist.node."
RELOAD_KEY = "config.totemconfig_reload_in_progress"
NOTICE_KEYS = ("runtime.config.totem.token", "runtime.config.totem.consensus")
DEVICE_KEYS = ("quorum.device.model", "quorum.device.timeout", "quorum.device.sync_timeout")
LINKS_MAX = 8
"""Source: corosync.conf(5)."""
_NODE_FIELDS = ("nodeid", "name", "ring0_addr", "quorum_votes")
_GAP_MAX = 16
"""Corosync numbers the sections from 0, and only one without a node id leaves a gap."""
_ADDRESS = re.compile(r"[0-9.]+|[0-9a-fA-F:.%]*:[0-9a-fA-F:.%a-z]*")


class Keys(Protocol):
    """What is read of cmap."""

    def find(self, key: str) -> object:
        """Return a key's value, None where there is no such key."""
        ...


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeList:
    """The configured nodes with their votes, sorted by node id."""

    configured: NodesConfigured
    votes: tuple[tuple[NodeId, int], ...]
    device_votes: int
    is_two_node: bool
    token_ms: int = 0
    notice_ms: int = 0
    """How long Corosync takes to give a silent node up: its limits token and consensus."""
    ring_ms: int = 0
    """How long it may deliver nothing after a node is lost."""


def is_reloading(cmap: Keys) -> bool:
    """Say whether Corosync is in the midst of reading its configuration again."""
    return bool(cmap.find(RELOAD_KEY))


def read_node_list(cmap: Keys, local: NodeId, host_name: str) -> NodeList:
    """Return the node list. Raises CorosyncError.

    A node's name is its `name`, else its first address where that is a name, else the host's, as
    Pacemaker names them. Of another node that is known there only: here it has the name "".
    """
    nodes: dict[NodeId, NodeName] = {}
    votes: dict[NodeId, int] = {}
    for entry in _read_entries(cmap):
        node_id = NodeId(_whole(entry, "nodeid", 0))
        if node_id == 0:  # It is no node's.
            continue
        nodes[node_id] = _name(entry, host_name if node_id == local else "")
        votes[node_id] = _whole(entry, "quorum_votes", 1)
    token_ms, consensus_ms = (_number(cmap.find(key)) for key in NOTICE_KEYS)
    model, timeout, sync_timeout = (str(cmap.find(key) or "") for key in DEVICE_KEYS)
    return NodeList(
        configured=NodesConfigured(
            cluster_name=str(cmap.find("totem.cluster_name") or ""),
            nodes=tuple(sorted(nodes.items())),
            token_ms=token_ms,
            device_timeout_ms=device_timeout_ms(model, timeout),
        ),
        votes=tuple(sorted(votes.items())),
        device_votes=_number(cmap.find(DEVICE_VOTES_KEY)),
        is_two_node=_number(cmap.find("quorum.two_node")) == 1,
        token_ms=token_ms,
        notice_ms=token_ms + consensus_ms,
        ring_ms=ring_ms(
            token_ms,
            notice_ms=token_ms + consensus_ms,
            device_ms=device_wait_ms(model, sync_timeout),
        ),
    )


def read_link_addresses(cmap: Keys) -> dict[int, str]:
    """Return this node's address or host name on each link, by link number."""
    prefix = f"{NODE_PREFIX}{_number(cmap.find('nodelist.local_node_pos'))}"
    found = {number: cmap.find(f"{prefix}.ring{number}_addr") for number in range(LINKS_MAX)}
    return {number: str(address) for number, address in found.items() if address}


def _read_entries(cmap: Keys) -> Iterator[dict[str, str]]:
    """Yield each node's fields. They are read by name, because a reload deletes such keys."""
    position, end = 0, _GAP_MAX
    while position < end:
        prefix = f"{NODE_PREFIX}{position}."
        position += 1
        if cmap.find(f"{prefix}nodeid") is not None:
            end = position + _GAP_MAX
            values = {field: cmap.find(prefix + field) for field in _NODE_FIELDS}
            yield {field: str(value) for field, value in values.items() if value is not None}


def _name(entry: dict[str, str], host_name: str) -> NodeName:
    address = entry.get("ring0_addr", "")
    if entry.get("name"):
        return NodeName(entry["name"])
    if address and not _ADDRESS.fullmatch(address):
        return NodeName(address)
    return NodeName(host_name)


def _whole(entry: dict[str, str], key: str, default: int) -> int:
    """Return a node's number; 0 is one too: such a node has no vote."""
    text = entry.get(key, "")
    return int(text) if text.isdecimal() else default


def _number(value: object) -> int:
    return int(value) if isinstance(value, int | float) else 0
