"""Phase: remote and guest nodes are as their connection is.

A guest's connection lives in a container resource; the node is online while the connection runs
and neither it nor its container failed.
"""

from enum import Enum, auto

from paceline.model.status import OperationOutcome, Reach
from paceline.model.values.scores import MINUS_INFINITY
from paceline.scheduler.state.discovery import is_known_empty
from paceline.scheduler.state.failures import reconnect_interval_ms
from paceline.scheduler.state.nodes import counts_as_unclean_unseen, read_wishes, wants_shutdown
from paceline.scheduler.work import Node, OnFail, Resource, Role, Work


def is_connected(node: Node) -> bool:
    """Say whether the node's connection is known to be active, and the container if it has one."""
    connection = node.remote_resource
    if connection is None or connection.role <= Role.STOPPED:
        return False
    return connection.container is None or connection.container.role > Role.STOPPED


def settle_remote_node(work: Work, node: Node) -> None:
    """Set a remote or guest node's state from the history of its connection."""
    rsc = node.remote_resource
    state = node.status
    if state is not None:
        node.is_remote_fenced = state.is_fenced
    node.is_unseen = False
    if rsc is None:
        node.is_online = False
        return
    container = rsc.container
    is_active = bool(rsc.running_on) and rsc.role > Role.STOPPED
    node.is_online = is_active
    if is_lost(node) and not (rsc.running_on or rsc.failed) and _is_all_in_maintenance(work):
        # Its holder's daemon has restarted, and nobody may connect: as in `maintenance-mode`.
        rsc.is_managed = False
    if wants_shutdown(node):
        # It leaves when its connection is closed, after all on it was stopped.
        node.is_shutting_down = True
        rsc.next_role = Role.STOPPED
    is_unknown = state is None or state.reach is Reach.UNSEEN
    if is_unknown and container is None and counts_as_unclean_unseen(work):
        # It may run anything: unless a connection finds out, it is fenced.
        node.is_unclean = True
        node.is_unseen = not rsc.failed
        node.fence_reason = "node has not been seen by the cluster"
    elif is_active:
        if not node.remote_needs_reset:
            node.is_unclean = False
        host = rsc.running_on[0]
        if not host.is_online and not host.is_unclean:
            node.is_online = False
    if rsc.next_role is Role.STOPPED and is_active:
        node.is_shutting_down = True
    if rsc.failed or (container is not None and container.failed):
        node.is_online = False
        if container is not None and container.failed:
            node.remote_needs_reset = True
    elif not is_active and not rsc.start_pending:
        node.is_online = False
    elif container is not None and container.role is Role.STOPPED:
        node.is_online = False
        node.remote_needs_reset = False
    elif rsc.running_on and rsc.running_on[0].is_unclean and len(rsc.running_on) == 1:
        node.is_online = False
        node.remote_needs_reset = True
    node.is_down = container is None and node.reach is Reach.DOWN
    if node.is_down:
        node.is_online = False
    elif is_guest_to_dial(node):
        node.is_online = True
    read_wishes(node)


def _is_all_in_maintenance(work: Work) -> bool:
    """Say whether all members that could hold a connection are. One in standby could not."""
    online = (node for node in work.nodes if node.is_online and not node.is_remote)
    members = [node for node in online if node.in_maintenance or not node.is_standby]
    return bool(members) and all(node.in_maintenance for node in members)


def is_lost(node: Node) -> bool:
    """Say whether a remote or guest node may run more than its history says."""
    return node.reach is Reach.LOST


def is_line_broken(node: Node) -> bool:
    """Say whether only a new connection reaches a remote node that is not to be fenced."""
    connection = node.remote_resource
    is_failed = connection is not None and connection.failed
    return is_failed and is_lost(node) and not (node.is_guest or node.is_unclean)


def is_in_use(node: Node) -> bool:
    """Say whether a running cluster had hold of the node, and has not seen it empty since."""
    return node.reach in (Reach.HELD, Reach.IDLE, Reach.LOST)


def is_never_reached(work: Work, node: Node) -> bool:
    """Say whether a running cluster has not been connected to a remote or guest node yet."""
    if node.status is not None:
        return node.reach is Reach.UNSEEN
    # It has no status before the first attempt. In a file, the DC has no boot id.
    dc = work.dc
    return node.is_remote and dc is not None and dc.status is not None and bool(dc.status.boot_id)


def serves_resources(connection: Resource) -> bool:
    """Say whether it is the healthy connection of a remote node on which resources run."""
    node = connection.remote_node
    return (
        node is not None
        and node.reach in (Reach.HELD, Reach.IDLE)
        and not node.is_guest
        and connection.is_managed
        and not (connection.failed or connection.is_removed)
        and any(rsc.is_managed for rsc in node.running)
    )


def is_closing(connection: Resource) -> bool:
    """Say whether its member has begun to release the node, which cannot be called off."""
    node = connection.remote_node
    return (
        node is not None
        and node.reach is Reach.HELD
        and any(
            row.outcome is OperationOutcome.PENDING and row.task in ("stop", "migrate_to")
            for host in connection.running_on
            for row in connection.history.get(host.name, ())
        )
    )


def is_guest_to_dial(node: Node) -> bool:
    """Say whether a guest lacks nothing but its connection: that is no reason to recover it."""
    connection = node.remote_resource
    if connection is None or connection.container is None or not is_in_use(node):
        return False
    hosts = connection.container.running_on
    if connection.running_on or connection.on_fail > OnFail.IGNORE or connection.container.failed:
        return False
    return bool(hosts) and all(host.is_online and not host.is_unclean for host in hosts)


def suspect_lost_guests(work: Work) -> None:
    """A guest without a connection that gets none while it runs ends with its container."""
    for node in work.nodes:
        connection = node.remote_resource
        if connection is None or connection.container is None:
            continue
        container = connection.container
        if is_guest_to_dial(node):
            runs_on = container.assigned in container.running_on or container.allow_migrate
            is_dialled = runs_on and connection.assigned is not None
            if container.is_managed and connection.is_managed and not is_dialled:
                want_fencing(node, "no cluster node can connect to it")
        elif is_lost(node) and (connection.failed or not connection.running_on):
            node.remote_needs_reset = True


def want_fencing(node: Node, reason: str) -> None:
    """Note that the node must be fenced; of a guest, that its container must restart."""
    node.is_unclean = True
    node.fence_reason = node.fence_reason or reason
    connection = node.remote_resource
    container = connection.container if connection is not None else None
    if container is not None:
        node.remote_needs_reset = True
        if container.is_managed:
            container.failed = True


def goes_with_container(rsc: Resource) -> bool:
    """Say whether it is beside its container: a connection, or a filler of what is no guest node.

    What fills a guest node is inside it instead; the parts of a bundle have rules of their own.
    """
    if rsc.container is None or rsc.bundle is not None:
        return False
    return rsc.is_remote_connection or guest_of(rsc.container) is None


def keep_fillers_inside(work: Work) -> None:
    """What says that its `container` is a guest node's runs inside that guest and nowhere else."""
    for rsc in work.walk():
        guest = None if rsc.is_remote_connection else guest_of(rsc.container)
        if guest is None:
            continue
        for name in rsc.scores:
            if name != guest.name:
                work.score(rsc, name, MINUS_INFINITY, "container", guest.name)


def guest_of(container: Resource | None) -> Node | None:
    """Return the guest node that a container is, None where it is none."""
    if container is None:
        return None
    for filler in container.fillers:
        if filler.is_remote_connection and filler.remote_node is not None:
            return filler.remote_node
    return None


def expect_connected(node: Node) -> None:
    """The node's connection was placed: from here on it counts as online.

    What is active there can be asked then, so that alone is no reason to fence it.
    """
    node.is_online = not node.is_down
    if node.is_unseen:
        node.is_unclean = False


class ConnectionState(Enum):
    """What can be done over the connection to a remote node, now that it is placed.

    ALIVE      it works, and goes on or moves
    MIGRATING  it is half-way through a migration
    UNKNOWN    it is not up, but will be
    STOPPED    it is closed for good
    FAILED     it, or the node it runs on, failed, and nobody can open it again
    """

    ALIVE = auto()
    MIGRATING = auto()
    UNKNOWN = auto()
    STOPPED = auto()
    FAILED = auto()


def connection_state(connection: Resource) -> ConnectionState:
    """Return what can be done over a connection."""
    host = connection.running_on[0] if connection.running_on else None
    if connection.next_role is Role.STOPPED or connection.assigned is None:
        if host is not None and host.is_unclean:
            return ConnectionState.FAILED
        if not connection.failed:
            return ConnectionState.STOPPED
        if _awaits_reconnection(connection):
            return ConnectionState.UNKNOWN
        return ConnectionState.FAILED
    if host is None or host.is_unclean or not host.is_online:
        return ConnectionState.UNKNOWN
    if connection.remote_node is not None and is_line_broken(connection.remote_node):
        return ConnectionState.UNKNOWN
    if connection.partial_target is not None and len(connection.running_on) > 1:
        return ConnectionState.MIGRATING
    return ConnectionState.ALIVE


def _awaits_reconnection(connection: Resource) -> bool:
    """Say whether its node was fenced and the time of the next attempt has not come yet."""
    node = connection.remote_node
    return (
        node is not None
        and node.is_remote_fenced
        and not wants_shutdown(node)
        and reconnect_interval_ms(connection) > 0
    )


def suspect_lost_remotes(work: Work) -> None:
    """A remote node that nobody can connect to any more may still run things: it needs fencing."""
    if not work.options.fencing_enabled:
        return
    for node in work.nodes:
        connection = node.remote_resource
        if node.is_guest or connection is None or not node.is_remote or node.is_down:
            continue
        is_out_of_reach = connection.is_managed and (connection.failed or not connection.assigned)
        is_failed = connection_state(connection) is ConnectionState.FAILED
        if not is_failed and not (is_lost(node) and is_out_of_reach):
            continue
        if not connection.failed and is_known_empty(work, node):
            # Only the connection's host is lost, and nothing is left behind it.
            continue
        node.remote_needs_reset = connection.is_managed
        if not node.is_unclean:
            node.is_unclean = True
            node.fence_reason = "the connection is unrecoverable"
