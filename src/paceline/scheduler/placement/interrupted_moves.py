"""A connection that loses its destination while it moves is opened once more, to empty its node.

Between two members nobody holds the remote node, and its resources run on. If the connection is
then disabled, or the last member leaves or goes into standby, only fencing could stop them. So a
member connects anyway. The next plan finds an ordinary connection, and closes it in order.
"""

from collections.abc import Mapping

from paceline.model.status import Reach
from paceline.scheduler.placement.choose_node import assign
from paceline.scheduler.state.remote import serves_resources
from paceline.scheduler.work import Node, Resource, Role, Work


def is_between_members(work: Work, connection: Resource) -> bool:
    """Say whether resources run behind a connection that was closed in order, and may be opened."""
    node = connection.remote_node
    return (
        node is not None
        and node.reach is Reach.IDLE
        and serves_resources(connection)
        and (work.has_quorum or work.options.no_quorum_policy == "ignore")
    )


def reopen(work: Work, connection: Resource, scores: Mapping[str, int]) -> None:
    """Place a connection that got no node; `scores` are those of its location constraints."""
    members = [node for node in work.nodes if _can_connect(node) and scores.get(node.name, -1) >= 0]
    if not members or connection.remote_node is None:
        return
    host = max(members, key=lambda node: (node is connection.partial_target, scores[node.name]))
    connection.next_role = Role.STARTED
    assign(work, connection, host, force=True)
    connection.remote_node.is_shutting_down = True


def _can_connect(node: Node) -> bool:
    is_barred = node.is_remote or node.is_unclean or node.is_pending or node.in_maintenance
    return node.is_online and not is_barred
