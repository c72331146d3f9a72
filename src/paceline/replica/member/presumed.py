"""The status for people, load balancers and checks: what has not been probed yet is not an outage.

After a daemon's restart or a refresh, a node has no history until its probes have answered. The
scheduler must not guess, and waits for them. Everybody else is told what the activation records
say, which is what ran a moment ago. A connection to a remote node has no record, and is presumed
only during a planned restart of its holder (`planned_restarts`). Nothing is presumed on a node
that waits for unfencing: it has no access to its disks, and its probes may wait for a long time.
"""

from collections.abc import Callable, Container, Sequence

from msgspec.structs import replace

from paceline.cib.fencing.devices import unfencing_level
from paceline.cib.rule_evaluation import Moment
from paceline.model.activation import Activation, ActiveRole
from paceline.model.configuration import Configuration
from paceline.model.identifiers import NodeName, ResourceId
from paceline.model.status import UNFENCED_ATTRIBUTE, ClusterStatus, HistoryEntry, NodeStatus, Reach
from paceline.replica.member.results import RC_OK, RC_PROMOTED
from paceline.replica.remote.messages import CONNECTION_AGENT, Hold
from paceline.scheduler.options import options_at


def as_connected(status: ClusterStatus, holds: Sequence[Hold]) -> ClusterStatus:
    """Return the status as if these connections to remote nodes had not ended."""
    remotes = {hold.node for hold in holds}
    nodes = (replace(x, reach=Reach.HELD) if x.name in remotes else x for x in status.nodes)
    return replace(status, nodes=tuple(nodes)) if remotes else status


def with_presumed_rows(
    status: ClusterStatus,
    holds: Sequence[Hold],
    read_configuration: Callable[[], Configuration | None],
    failed: Container[tuple[NodeName, str]] = (),
) -> ClusterStatus:
    """Return the status with rows for what waits for its probe, and for these connections.

    `read_configuration` can be slow, so it is called only if something waits for its probe.
    `failed` are the copies, by node and resource, that did not serve when their history ended.
    """
    nodes = []
    for node in (_with_connections(each, holds) for each in status.nodes):
        rows = [each for each in _presumed_rows(node) if (node.name, each.resource) not in failed]
        is_shown = rows and not _waits_for_unfencing(node, read_configuration(), status.now_ms)
        nodes.append(replace(node, history=(*node.history, *rows)) if is_shown else node)
    return replace(status, nodes=tuple(nodes))


def _with_connections(node: NodeStatus, holds: Sequence[Hold]) -> NodeStatus:
    if not holds:
        return node
    names = {str(hold.node) for hold in holds}
    others = (row for row in node.history if row.resource not in names)
    own = (ResourceId(hold.node) for hold in holds if hold.member == node.name)
    rows = (_as_found(Activation(resource=each, agent=CONNECTION_AGENT)) for each in own)
    return replace(node, history=(*others, *rows))


def _presumed_rows(node: NodeStatus) -> tuple[HistoryEntry, ...]:
    if not node.activations or not (node.is_online or node.reach is Reach.HELD):
        return ()
    known = {row.resource for row in node.history}
    unprobed = (x for x in node.activations if x.resource not in known and _is_settled(x))
    return tuple(map(_as_found, unprobed))


def _waits_for_unfencing(
    node: NodeStatus, configuration: Configuration | None, now_ms: int
) -> bool:
    if configuration is None or UNFENCED_ATTRIBUTE in dict(node.attributes):
        return False
    is_fencing_on = options_at(configuration.options, Moment(now_ms)).fencing_enabled
    return is_fencing_on and bool(unfencing_level(configuration, node.name))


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
