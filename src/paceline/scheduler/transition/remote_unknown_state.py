"""Phase: what may run unknown behind a connection starts nowhere else until that is known.

Probes see to most of this. They do not where discovery is off, in a guest that is about to go, and
for a promotion that nobody heard of. Only a running cluster has such doubts (`NodeStatus.reach`).
"""

from typing import NamedTuple

from paceline.model.status import Reach
from paceline.scheduler.actions import is_in_flight, tie
from paceline.scheduler.state.discovery import is_known_sibling, is_unknown
from paceline.scheduler.state.remote import is_in_use, is_lost, is_never_reached
from paceline.scheduler.transition.fencing import can_fence
from paceline.scheduler.transition.ordering import then_actions
from paceline.scheduler.transition.propagate_flags import leaves
from paceline.scheduler.work import Action, Node, Resource, Role, Tie, Work

RISING = ("start", "promote")


class Doubt(NamedTuple):
    """A resource that may run unknown on a node, and whether one more start could be too many."""

    rsc: Resource
    node: Node
    is_limited: bool


def find_doubts(work: Work) -> list[Doubt]:
    """Return what a node may have begun while nobody listened: all that is not banned there.

    Asked before placement, which bans more.
    """
    unheard = {str(node.name): node for node in work.nodes if _is_unheard(work, node)}
    doubts: list[Doubt] = []
    for rsc in work.primitives() if unheard else ():
        if not rsc.is_remote_connection:
            possible = {name for name, score in rsc.scores.items() if score >= 0}
            possible.update(str(node.name) for node in rsc.running_on)
            is_limited = _is_limited(rsc, len(possible))
            names = (name for name in rsc.scores if name in unheard and name in possible)
            doubts += (Doubt(rsc, unheard[name], is_limited) for name in names)
    return doubts


def _is_limited(rsc: Resource, nodes: int) -> bool:
    """Say whether it may not run on all of its possible nodes at once."""
    return rsc.clone is None or rsc.clone.is_unique or rsc.clone.clone_max < nodes


def _is_unheard(work: Work, node: Node) -> bool:
    connection = node.remote_resource
    if connection is None:
        return False
    if is_never_reached(work, node):
        return connection.container is None or bool(connection.container.running_on)
    return is_lost(node) or (not connection.running_on and is_in_use(node))


def order_after_doubts(work: Work, doubts: list[Doubt]) -> None:
    """Let starts and promotions wait for the new connection, or for the end of the guest."""
    for rsc, node, is_limited in doubts:
        connection = node.remote_resource
        is_fenced = node.is_unclean or (node.is_guest and node.remote_needs_reset)
        if connection is None or (is_fenced and can_fence(work, node)):
            continue  # They wait for its fencing.
        siblings = rsc.clone.primitives() if rsc.clone and node in rsc.running_on else (rsc,)
        promotions = [action for each in siblings for action in each.actions_of("promote")]
        starts = rsc.actions_of("start") if is_limited else []
        gates = [start for start in connection.actions_of("start") if not start.is_optional]
        if not is_never_reached(work, node):
            _wait(gates, [*starts, *promotions])
        elif rsc.find_action("monitor", node) is None:
            # The first connection brings the node's records. It may itself depend on the resource.
            _wait(gates, [*starts, *promotions], Tie.IF_NO_LOOP)
        is_unsafe = is_lost(node) and (node.is_guest or work.options.fencing_enabled)
        if not gates and (is_unsafe or _is_left_alone(work, node)):
            for action in (*starts, *promotions):
                if not action.is_optional:
                    action.block("node-unclean" if is_lost(node) else "remote-unseen")
    for node in work.nodes:
        if node.is_guest and node.reach not in (None, Reach.DOWN):
            _order_after_guest(work, node)


def hold_dependents_of_lost(work: Work) -> None:
    """Start what needs a resource on a lost node only after the new connection to that node.

    Another partition may have stopped it there. Call this when it is known which actions will run.
    """
    for first, first_task, then, then_task in work.orders if any(map(is_lost, work.nodes)) else ():
        if first_task not in RISING or then_task not in RISING:
            continue
        copies = (x for x in first.primitives() if first_task == "start" or x.role is Role.PROMOTED)
        hosts = [node for rsc in copies for node in rsc.running_on]
        if not all(map(is_lost, hosts)):
            continue
        connections = (node.remote_resource for node in hosts if node.remote_resource is not None)
        gates = [x for rsc in connections for x in rsc.actions_of("start") if x.will_run]
        for action in then_actions(then, then_task) if gates else ():
            if not any(x.resource is first and kind & Tie.MANDATORY for x, kind in action.after):
                continue
            for follower in (x for x in leaves(action) if x.will_run and not is_in_flight(x)):
                for gate in gates:
                    tie(gate, follower, Tie.ORDER | Tie.IF_NO_LOOP)


def _is_left_alone(work: Work, node: Node) -> bool:
    """Say whether a node ran before the cluster started, and may be neither asked nor stopped."""
    connection = node.remote_resource
    if connection is None or not is_never_reached(work, node):
        return False
    container = connection.container
    if container is None:
        return not connection.is_managed
    return bool(container.running_on) and not (container.is_managed and connection.is_managed)


def _order_after_guest(work: Work, node: Node) -> None:
    """A guest that goes is not probed: what is unknown there has ended when its container has."""
    container = node.remote_resource.container if node.remote_resource is not None else None
    if container is None or node.bundle is not None:
        return
    stops = [stop for stop in container.actions_of("stop") if not stop.is_optional]
    recorded = {each.resource for each in (node.status.activations if node.status else ())}
    recorded -= {rsc.agent_id for rsc in node.running}
    for rsc in work.primitives() if stops else ():
        is_unprobed = is_unknown(rsc, node, [rsc]) and not is_known_sibling(rsc, node)
        if is_unprobed or rsc.agent_id in recorded:
            gates = stops
            if container.allow_migrate and node.remote_resource is not None:
                gates = [*stops, *node.remote_resource.actions_of("start")]
            starts = [] if rsc.running_on else rsc.actions_of("start")
            _wait(gates, [*starts, *rsc.actions_of("promote")])


def _wait(gates: list[Action], actions: list[Action], flags: int = 0) -> None:
    for gate in gates:
        for action in actions:
            # A gate that cannot be passed keeps a resource from starting, but stops none.
            tie(gate, action, Tie.ORDER | flags | (0 if action.is_optional else Tie.BLOCKS))
