"""Phase: what may run unknown behind a connection starts nowhere else until that is known.

Probes see to most of this. They do not where discovery is off, in a guest that is about to go, and
for a promotion that nobody heard of. Only a running cluster has such doubts (`NodeStatus.reach`).
"""

from paceline.model.status import Reach
from paceline.scheduler.actions import tie
from paceline.scheduler.state.discovery import is_known_sibling, is_unknown
from paceline.scheduler.state.remote import is_in_use, is_lost
from paceline.scheduler.transition.fencing import can_fence
from paceline.scheduler.work import Action, Node, Resource, Tie, Work

Doubts = list[tuple[Resource, Node]]


def find_doubts(work: Work) -> Doubts:
    """Return what a node may have begun while nobody listened: all that is not banned there.

    Asked before placement, which bans more.
    """
    unheard = {str(node.name): node for node in work.nodes if _is_unheard(node)}
    return [
        (rsc, unheard[name])
        for rsc in (work.primitives() if unheard else ())
        if not rsc.is_remote_connection
        for name, score in rsc.scores.items()
        if name in unheard and (score >= 0 or unheard[name] in rsc.running_on)
    ]


def _is_unheard(node: Node) -> bool:
    connection = node.remote_resource
    if connection is None:
        return False
    return is_lost(node) or (not connection.running_on and is_in_use(node))


def order_after_doubts(work: Work, doubts: Doubts) -> None:
    """Let starts and promotions wait for the new connection, or for the end of the guest."""
    for rsc, node in doubts:
        connection = node.remote_resource
        is_fenced = node.is_unclean or (node.is_guest and node.remote_needs_reset)
        if connection is None or (is_fenced and can_fence(work, node)):
            continue  # They wait for its fencing.
        siblings = rsc.clone.primitives() if rsc.clone and node in rsc.running_on else (rsc,)
        promotions = [action for each in siblings for action in each.actions_of("promote")]
        starts = rsc.actions_of("start") if _is_single(rsc) else []
        gates = [start for start in connection.actions_of("start") if not start.is_optional]
        _wait(gates, [*starts, *promotions])
        if not gates and is_lost(node) and (node.is_guest or work.options.fencing_enabled):
            for action in (*starts, *promotions):
                if not action.is_optional:
                    action.block("node-unclean")
    for node in work.nodes:
        if node.is_guest and node.reach not in (None, Reach.DOWN):
            _order_after_guest(work, node)


def _is_single(rsc: Resource) -> bool:
    """Say whether it matters if it runs elsewhere too."""
    return rsc.clone is None or rsc.clone.is_unique


def _order_after_guest(work: Work, node: Node) -> None:
    """A guest that goes is not probed: what is unknown there has ended when its container has."""
    container = node.remote_resource.container if node.remote_resource is not None else None
    if container is None or node.bundle is not None:
        return
    stops = [stop for stop in container.actions_of("stop") if not stop.is_optional]
    for rsc in work.primitives() if stops else ():
        if is_unknown(rsc, node, [rsc]) and not is_known_sibling(rsc, node):
            gates = stops
            if container.allow_migrate and node.remote_resource is not None:
                gates = [*stops, *node.remote_resource.actions_of("start")]
            starts = [] if rsc.running_on else rsc.actions_of("start")
            _wait(gates, [*starts, *rsc.actions_of("promote")])


def _wait(gates: list[Action], actions: list[Action]) -> None:
    for gate in gates:
        for action in actions:
            # A gate that cannot be passed keeps a resource from starting, but stops none.
            tie(gate, action, Tie.ORDER | (0 if action.is_optional else Tie.BLOCKS))
