"""Phase: a healthy resource is not stopped for a move that may be needless, or cannot end yet.

Both rules need activation records, so they apply to a running cluster and not to a file.
"""

from collections.abc import Iterator

from paceline.scheduler.actions import pseudo, tie
from paceline.scheduler.work import Action, Node, Resource, Role, Tie, Work


def hold_for_probes(work: Work, probes: list[Action]) -> None:
    """Wait for the probes of recorded resources, such as after a refresh.

    Until then those look stopped: their dependents cannot run, and placing them again can push
    others off their nodes. A stop that is wanted anyway does not wait.
    """
    held = [
        action
        for rsc in (work.primitives() if probes and work.has_quorum else ())
        if not rsc.failed and rsc.base_role is not Role.STOPPED
        for task in ("stop", "demote", "migrate_to")
        for action in _required(rsc, task)
    ]
    if held:
        probed = pseudo(work, "recorded-probed")
        probed.require("recorded resources are probed")
        for probe in probes:
            tie(probe, probed, Tie.ORDER)
        for action in held:
            tie(probed, action, Tie.ORDER)


def hold_for_fencing(work: Work) -> None:
    """Let a move begin after the fencing of lost members, which its start has to wait for.

    Otherwise a fencing that fails would take down services that the lost node never ran.
    """
    fences = [each for each in work.fences.values() if _is_lost_member(each.node)]
    # A shutdown or a recovery may have to wait for the move, and a fencing for those.
    if not fences or any(map(_is_urgent, work.nodes)):
        return
    for rsc in work.primitives():
        if _is_moving(rsc) and not rsc.failed and _is_plain_service(rsc):
            for stop in _required(rsc, "stop"):
                for fence in fences:
                    tie(fence, stop, Tie.ORDER)


def _is_moving(rsc: Resource) -> bool:
    is_wanted = rsc.next_role > Role.STOPPED
    return bool(rsc.running_on) and is_wanted and rsc.assigned not in rsc.running_on


def _required(rsc: Resource, task: str) -> Iterator[Action]:
    for action in rsc.actions_of(task):
        node = action.node
        if not action.is_optional and node is not None and node.is_online and not node.is_unclean:
            yield action


def _is_lost_member(node: Node | None) -> bool:
    return node is not None and not node.is_remote and not node.is_online


def _is_urgent(node: Node) -> bool:
    has_failure = any(rsc.failed and not rsc.is_fence_device for rsc in node.running)
    return node.is_online and (node.is_shutting_down or node.is_unclean or has_failure)


def _is_plain_service(rsc: Resource) -> bool:
    """Say whether it has a record, its start waits for fencing, and no fencing depends on it."""
    status = rsc.running_on[0].status
    is_recorded = status is not None and any(r.resource == rsc.agent_id for r in status.activations)
    is_part = rsc.is_remote_connection or rsc.bundle is not None or bool(rsc.fillers)
    return is_recorded and rsc.requires in ("fencing", "unfencing") and not is_part
