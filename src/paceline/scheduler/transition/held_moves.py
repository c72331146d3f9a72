"""Phase: a healthy resource is not touched for a change that may be needless, or cannot end yet.

Both rules need activation records, so they apply to a running cluster and not to a file. They
make an action wait only for those that cannot wait for it themselves, so no cycle arises.
"""

from collections.abc import Iterator

from paceline.scheduler.actions import is_in_flight, pseudo, tie
from paceline.scheduler.transition.propagate_flags import is_required
from paceline.scheduler.work import Action, Node, Resource, Role, Tie, Work


def hold_for_probes(work: Work) -> None:
    """Wait for the probes of what probably runs, after a refresh or a daemon's restart.

    Until then it looks stopped, and constraints can stop or start any other resource for that. A
    probe that finds it running ends the plan. Call this when it is known which actions will run.
    """
    recorded = _recorded(work)
    probes = [each for each in work.actions if recorded and _is_awaited_probe(each, recorded)]
    held = [
        action
        for rsc in (work.primitives() if probes else ())
        for action in rsc.actions
        if action.will_run and _can_wait(rsc, action)
    ]
    if held:
        probed = pseudo(work, "recorded-probed")
        probed.require("recorded resources are probed")
        for probe in probes:
            tie(probe, probed, Tie.ORDER)
        for action in held:
            tie(probed, action, Tie.ORDER)


def _recorded(work: Work) -> set[tuple[str, str]]:
    return {
        (record.resource, node.name)
        for node in (work.nodes if work.has_quorum else ())
        for record in (node.status.activations if node.status is not None else ())
    }


def _is_awaited_probe(action: Action, recorded: set[tuple[str, str]]) -> bool:
    """A probe that has to wait itself, such as for a connection, may take too long."""
    rsc, node = action.resource, action.node
    if action.task != "monitor" or action.interval_ms or rsc is None or node is None:
        return False
    # Fence devices have no records.
    may_run = (rsc.agent_id, node.name) in recorded or (rsc.is_fence_device and not rsc.running_on)
    return may_run and action.will_run and not any(is_required(first) for first, _ in action.after)


def _can_wait(rsc: Resource, action: Action) -> bool:
    """A recovery and a stop that is wanted anyway do not wait, nor do devices and connections."""
    if action.is_pseudo or is_in_flight(action) or rsc.failed:
        return False
    if action.task in ("stop", "demote", "migrate_to"):
        return rsc.base_role is not Role.STOPPED
    # A monitor for the stopped role would report the running resource as failed.
    is_new = action.task in ("start", "promote") or action.interval_ms > 0
    return is_new and not (rsc.is_fence_device or rsc.is_remote_connection)


def hold_for_fencing(work: Work) -> None:
    """Let a move begin after the fencing of lost members, which its start has to wait for.

    Otherwise a fencing that fails would take down services that the lost node never ran.
    """
    if not work.fences or any(map(_cannot_wait, work.nodes)):
        return
    recorded = _recorded(work)
    for rsc in filter(_is_plain_move, work.primitives()):
        for stop, node in _required(rsc, "stop"):
            for fence in work.fences.values() if (rsc.agent_id, node.name) in recorded else ():
                tie(fence, stop, Tie.ORDER)


def hold_last_stateless(work: Work) -> None:
    """Keep stateless services up while the last node's shutdown waits for a lost one's fencing.

    Another clone stops only after that fencing, because it may be a cluster file system.
    """
    online = [node for node in work.nodes if node.is_online and not node.is_remote]
    if len(online) != 1 or not online[0].is_shutting_down or online[0].is_unclean:
        return
    healthy = (rsc for rsc in work.primitives() if rsc.is_stateless and not rsc.failed)
    stops = [stop for rsc in healthy for stop, _ in _required(rsc, "stop")]
    for fence in work.fences.values() if stops else ():
        if fence.node is not None and not fence.node.is_remote and _delays_shutdown(fence):
            for stop in stops:
                tie(fence, stop, Tie.ORDER)


def _delays_shutdown(fence: Action) -> bool:
    seen, waiting = {fence}, [fence]
    while waiting:
        following = {x for x, _ in waiting.pop().before if is_required(x)} - seen
        seen |= following
        waiting += following
    return any(each.task == "do_shutdown" for each in seen)


def _required(rsc: Resource, task: str) -> Iterator[tuple[Action, Node]]:
    """Yield the actions that must be carried out on nodes that can do so."""
    for action in rsc.actions_of(task):
        node = action.node
        if not action.is_optional and node is not None and node.is_online and not node.is_unclean:
            yield action, node


def _cannot_wait(node: Node) -> bool:
    """Say whether the node's shutdown, recovery or fencing may depend on a move."""
    if node.is_unclean:
        return node.is_online or node.is_remote
    has_failure = any(rsc.failed and not rsc.is_fence_device for rsc in node.running)
    return node.is_online and (node.is_shutting_down or has_failure)


def _is_plain_move(rsc: Resource) -> bool:
    """Say whether it changes nodes, its start waits for fencing, and no node depends on it."""
    is_moving = rsc.next_role > Role.STOPPED and rsc.assigned not in rsc.running_on
    is_part = rsc.is_remote_connection or rsc.bundle is not None or bool(rsc.fillers)
    return is_moving and rsc.requires in ("fencing", "unfencing") and not is_part
