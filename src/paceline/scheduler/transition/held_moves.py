"""Phase: a healthy resource is not stopped for a move that may be needless, or cannot end yet.

Both rules need activation records, so they apply to a running cluster and not to a file. They
make a stop wait only for actions that cannot wait for a stop themselves, so no cycle arises.
"""

from collections.abc import Iterator

from paceline.scheduler.actions import pseudo, tie
from paceline.scheduler.work import Action, Node, Resource, Role, Tie, Work


def hold_moves(work: Work) -> None:
    """Order stops after pending probes and fencings. Call this when those have their order."""
    recorded: set[tuple[str, str]] = {
        (record.resource, node.name)
        for node in work.nodes
        for record in (node.status.activations if node.status is not None else ())
    }
    if recorded and work.has_quorum:
        _hold_for_probes(work, recorded)
        _hold_for_fencing(work, recorded)


def _hold_for_probes(work: Work, recorded: set[tuple[str, str]]) -> None:
    """Wait for the probes of what probably runs, such as after a refresh.

    Until then it looks stopped: its dependents cannot run, and placing it again can push others
    off their nodes. Fence devices have no records. A stop that is wanted anyway does not wait.
    """
    probes = [
        probe
        for rsc in work.primitives()
        for probe, node in _required(rsc, "monitor")
        if not (probe.interval_ms or probe.after or node.is_remote or node in rsc.running_on)
        if (rsc.agent_id, node.name) in recorded or (rsc.is_fence_device and not rsc.running_on)
    ]
    held = [
        action
        for rsc in (work.primitives() if probes else ())
        if not rsc.failed and rsc.base_role is not Role.STOPPED
        for task in ("stop", "demote")
        for action, _ in _required(rsc, task)
    ]
    if held:
        probed = pseudo(work, "recorded-probed")
        probed.require("recorded resources are probed")
        for probe in probes:
            tie(probe, probed, Tie.ORDER)
        for action in held:
            tie(probed, action, Tie.ORDER)


def _hold_for_fencing(work: Work, recorded: set[tuple[str, str]]) -> None:
    """Let a move begin after the fencing of lost members, which its start has to wait for.

    Otherwise a fencing that fails would take down services that the lost node never ran.
    """
    if not work.fences or any(map(_cannot_wait, work.nodes)):
        return
    for rsc in filter(_is_plain_move, work.primitives()):
        for stop, node in _required(rsc, "stop"):
            for fence in work.fences.values() if (rsc.agent_id, node.name) in recorded else ():
                tie(fence, stop, Tie.ORDER)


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
