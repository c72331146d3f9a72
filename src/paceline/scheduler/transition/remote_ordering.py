"""Phase: what happens on a remote or guest node is tied to the connection to that node.

Everything on such a node goes through its connection, so it needs the connection up. What is
stopped there is stopped before the connection is closed, if the connection works now; if it works
only after it was opened elsewhere, the stop waits for that; if it never will work again, only
fencing stops what runs there. A guest node adds its container: what ran inside comes back when the
container comes back, and counts as stopped when the container failed.
"""

from paceline.model.activation import Activation, address_of
from paceline.model.status import Reach
from paceline.scheduler.actions import tie
from paceline.scheduler.state.parameters import resource_parameters
from paceline.scheduler.state.remote import ConnectionState, connection_state, is_guest_to_dial
from paceline.scheduler.work import Action, Node, Resource, Role, Tie, Work


def order_remote_actions(work: Work) -> None:
    """Tie every action on a remote or guest node to the node's connection."""
    if not any(node.is_remote for node in work.nodes):
        return
    for remote in work.nodes:
        _stop_before_readdressing(work, remote)
    for rsc in work.primitives():
        for action in rsc.actions:
            node = action.node
            if action.task == "clear_failcount" and rsc.is_remote_connection:
                for start in rsc.actions_of("start"):
                    tie(action, start, Tie.ORDER)
                continue
            if node is None or node.remote_resource is None or node.remote_resource is rsc:
                continue
            if action.task == "start":
                _stay_until_connected(rsc, node)
            if node.is_guest:
                if action.task != "cancel":
                    _order_inside_guest(node, action)
            else:
                _order_on_remote(node, action, connection_state(node.remote_resource))


def _stop_before_readdressing(work: Work, node: Node) -> None:
    """A new address may lead to another machine: stop what runs through the old connection.

    What is unmanaged runs on. If it is another machine, the log then strands those records.
    """
    connection, state = node.remote_resource, node.status
    if connection is None or state is None or state.reach is not Reach.HELD or node.bundle:
        return
    if connection.failed or not connection.is_managed or not connection.running_on:
        return
    address = address_of(node.name, resource_parameters(work, connection, connection.assigned))

    def is_left_behind(record: Activation) -> bool:
        if record.machine is None:  # Release 0.3.1 or older has stored the record.
            return connection.changed_on is not None
        return record.machine.address != address

    names = {record.resource for record in state.activations if is_left_behind(record)}
    for rsc in node.running:
        stop = rsc.find_action("stop", node)
        if stop is not None and rsc.is_managed and rsc.agent_id in names:
            stop.require("the address of its node has changed")
            for action in (*rsc.actions, *connection.actions):
                action.is_migratable = False
            for closing in connection.actions_of("stop"):
                closing.require("parameters changed")
                tie(stop, closing, Tie.ORDER | Tie.BLOCKS)


def _stay_until_connected(rsc: Resource, node: Node) -> None:
    """What moves to the node leaves its old one only when the connection is there.

    Not where the connection has to wait for that: a guest that moves is emptied first.
    """
    connection = node.remote_resource
    if connection is None:
        return
    for stop in rsc.actions_of("stop"):
        if stop.node is not node:
            for start in connection.actions_of("start"):
                tie(start, stop, Tie.ORDER | Tie.IF_NO_LOOP)


def _after_start(of: Resource, action: Action, flags: int = 0) -> None:
    for start in of.actions_of("start"):
        # While it migrates it is not interrupted, so nothing has to be done again.
        kind = 0 if start.is_migratable else flags
        tie(start, action, Tie.ORDER | Tie.BLOCKS | kind)


def _before_stop(action: Action, connection: Resource, flags: int = 0) -> None:
    for stop in connection.actions_of("stop"):
        kind = 0 if stop.is_migratable else flags
        tie(action, stop, Tie.ORDER | kind)


def _order_inside_guest(node: Node, action: Action) -> None:
    connection = node.remote_resource
    if connection is None or connection.container is None:
        return
    container = connection.container
    match action.task:
        case "start" | "promote":
            _after_start(container, action, Tie.FIRST_REQUIRES_THEN)
            _after_start(connection, action)
        case "stop" | "demote":
            if is_guest_to_dial(node):
                _after_start(connection, action)
            elif not container.failed:
                _before_stop(action, connection)
        case _:
            _after_start(connection, action, Tie.FIRST_REQUIRES_THEN if action.interval_ms else 0)


def _order_on_remote(node: Node, action: Action, state: ConnectionState) -> None:
    connection = node.remote_resource
    if connection is None:
        return
    match action.task:
        case "start" | "promote":
            is_failed = state is ConnectionState.FAILED
            _after_start(connection, action, Tie.FIRST_REQUIRES_THEN if is_failed else 0)
        case "stop" if state is ConnectionState.FAILED:
            # Only fencing stops it, and fencing needs no connection.
            return
        case "stop":
            if connection.next_role is Role.STOPPED:
                _before_stop(action, connection, Tie.THEN_REQUIRES_FIRST)
            elif state is ConnectionState.ALIVE:
                # What runs there runs on while the connection is opened anew.
                _before_stop(action, connection)
            else:
                _after_start(connection, action)
        case "demote":
            if state in (ConnectionState.MIGRATING, ConnectionState.UNKNOWN):
                _after_start(connection, action)
        case _ if action.interval_ms and action.task != "cancel":
            _after_start(connection, action, Tie.FIRST_REQUIRES_THEN)
        case _:
            if state is ConnectionState.STOPPED and connection.running_on:
                _before_stop(action, connection, Tie.BLOCKS)
            else:
                _after_start(connection, action)


__all__ = ["order_remote_actions"]
