"""The status for people, load balancers and checks: what has not been probed yet is not an outage.

After a daemon's restart or a refresh, a node has no history until its probes have answered. The
scheduler must not guess, and waits for them. Everybody else is told what the activation records
say, which is what ran a moment ago. A connection to a remote node has no record, and is presumed
only during a planned restart of its holder (`planned_restarts`). Nothing is presumed on a node
that waits for unfencing: it has no access to its disks, and its probes may wait for a long time.
"""

from collections.abc import Sequence

from msgspec.structs import replace

from paceline.model.activation import Activation, ActiveRole
from paceline.model.identifiers import NodeName, ResourceId
from paceline.model.status import ClusterStatus, HistoryEntry, NodeStatus, Reach
from paceline.replica.member.results import RC_OK, RC_PROMOTED
from paceline.replica.remote.messages import CONNECTION_AGENT, Hold


def as_connected(status: ClusterStatus, holds: Sequence[Hold]) -> ClusterStatus:
    """Return the status as if these connections to remote nodes had not ended."""
    remotes = {hold.node for hold in holds}
    nodes = (replace(x, reach=Reach.HELD) if x.name in remotes else x for x in status.nodes)
    return replace(status, nodes=tuple(nodes)) if remotes else status


def with_presumed_rows(status: ClusterStatus, holds: Sequence[Hold]) -> ClusterStatus:
    """Return the status with rows for what waits for its probe, and for these connections."""
    shut_out = _waiting_for_unfencing(status)
    connected = (_with_connections(node, holds) for node in status.nodes)
    nodes = (node if node.name in shut_out else _with_rows(node) for node in connected)
    return replace(status, nodes=tuple(nodes))


def _waiting_for_unfencing(status: ClusterStatus) -> set[NodeName]:
    latest = {each.target: each for each in status.fencing}
    return {name for name, each in latest.items() if each.action == "on" and each.state != "done"}


def _with_connections(node: NodeStatus, holds: Sequence[Hold]) -> NodeStatus:
    if not holds:
        return node
    names = {str(hold.node) for hold in holds}
    others = (row for row in node.history if row.resource not in names)
    own = (ResourceId(hold.node) for hold in holds if hold.member == node.name)
    rows = (_as_found(Activation(resource=each, agent=CONNECTION_AGENT)) for each in own)
    return replace(node, history=(*others, *rows))


def _with_rows(node: NodeStatus) -> NodeStatus:
    if not node.activations or not (node.is_online or node.reach is Reach.HELD):
        return node
    known = {row.resource for row in node.history}
    unprobed = (x for x in node.activations if x.resource not in known and _is_settled(x))
    rows = tuple(map(_as_found, unprobed))
    return replace(node, history=(*node.history, *rows)) if rows else node


def _is_settled(record: Activation) -> bool:
    return not (record.interrupted or record.migrates_from)


def _as_found(record: Activation) -> HistoryEntry:
    rc = RC_PROMOTED if record.role is ActiveRole.PROMOTED else RC_OK
    return HistoryEntry(
        entry_id=f"{record.resource}_last_0",
        resource=record.resource,
        agent_class=record.agent.agent_class,
        provider=record.agent.provider,
        agent_type=record.agent.agent_type,
        task="monitor",
        rc=rc,
        target_rc=rc,
    )
