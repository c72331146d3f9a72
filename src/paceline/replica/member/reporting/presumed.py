"""Fill the gaps in the displayed status, so that a resource that awaits its probe is no outage.

After a daemon's restart or a refresh, a node has no operation history until its probes have
answered. The scheduler must not guess, and waits for them. But administrators, load balancers and
health checks would see the resources as stopped. So their status gets *presumed* rows, made from
the activation records, which say what was running a moment ago.

A connection to a remote node has no record, and is presumed only during a planned restart of its
holder (`planned_restarts`). Nothing is presumed on a node that waits for unfencing: it has no
access to its disks, and its probes may wait for a long time.
"""

from collections.abc import Callable, Container, Sequence

from msgspec.structs import replace

from paceline.cib.fencing.devices import unfencing_level
from paceline.cib.rule_evaluation import Moment
from paceline.model.activation import Activation, ActiveRole
from paceline.model.configuration import Configuration
from paceline.model.identifiers import NodeName, ResourceId
from paceline.model.status import UNFENCED_ATTRIBUTE, ClusterStatus, HistoryEntry, NodeStatus, Reach
from paceline.replica.member.operations.results import RC_OK, RC_PROMOTED
from paceline.replica.remote.messages import CONNECTION_AGENT, Hold
from paceline.scheduler.options import options_at


def as_connected(status: ClusterStatus, holds: Sequence[Hold]) -> ClusterStatus:
    """Return the status with the remote nodes of these leases shown as still connected."""
    if not holds:
        return status
    remotes = {hold.node for hold in holds}
    nodes = (replace(x, reach=Reach.HELD) if x.name in remotes else x for x in status.nodes)
    return replace(status, nodes=tuple(nodes))


def with_presumed_rows(
    status: ClusterStatus,
    holds: Sequence[Hold],
    read_configuration: Callable[[], Configuration | None],
    failed: Container[tuple[NodeName, str]] = (),
) -> ClusterStatus:
    """Return the status with presumed rows for unprobed resources, and for these leases.

    `read_configuration` can be slow, so it is called only if a resource awaits its probe. `failed`
    are the (node, resource) pairs that were not working when their history was cleared
    (`log.cleared_failures`). They are not presumed to be running.
    """
    nodes = []
    for node in (_with_connections(each, holds) for each in status.nodes):
        rows = [each for each in _presumed_rows(node) if (node.name, each.resource) not in failed]
        is_shown = rows and not _waits_for_unfencing(node, read_configuration(), status.now_ms)
        nodes.append(replace(node, history=(*node.history, *rows)) if is_shown else node)
    return replace(status, nodes=tuple(nodes))


def _with_connections(node: NodeStatus, holds: Sequence[Hold]) -> NodeStatus:
    """Return the node with the connection of each lease shown as running only on its holder."""
    if not holds:
        return node
    names = {str(hold.node) for hold in holds}
    others = (row for row in node.history if row.resource not in names)
    own = (ResourceId(hold.node) for hold in holds if hold.member == node.name)
    rows = (_as_found(Activation(resource=each, agent=CONNECTION_AGENT)) for each in own)
    return replace(node, history=(*others, *rows))


def _presumed_rows(node: NodeStatus) -> tuple[HistoryEntry, ...]:
    """Return a row for each settled record that has no history, if the node is online."""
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
    """Return whether the record's state is clear: no interrupted operation, and no migration."""
    return not (record.interrupted or record.migrates_from)


def _as_found(record: Activation) -> HistoryEntry:
    """Return the row of a probe that has found the resource in its recorded role."""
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
