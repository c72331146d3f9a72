"""Phase: stateless services do not wait for fencing, and a second address is merely stopped.

The daemon's probe of the network protects the addresses instead (`replica.member.stateless`).
"""

from paceline.model.stateless import find_stateless, find_stateless_parts
from paceline.model.status import OperationOutcome
from paceline.scheduler.work import Node, Resource, Work


def settle_stateless(work: Work) -> None:
    """Give the stateless services their rules of recovery."""
    parts = find_stateless_parts(work.snapshot.configuration)
    for rsc in (each for top in work.resources if top.id in parts for each in top.walk()):
        rsc.requires, rsc.is_stateless = "quorum", True
    for name, addresses in find_stateless(work.snapshot.configuration).items():
        top = work.by_id.get(name)
        for rsc in top.walk() if top is not None else ():
            rsc.multiple_active = "stop_unexpected"
            rsc.is_ordered = False  # Or the stop of a surplus copy would restart those after it.
            rsc.stateless_address = addresses.get(rsc.id, "")


def has_left(rsc: Resource, node: Node | None) -> bool:
    """Say whether a stateless address has left a lost node: it runs or starts on another."""
    if not rsc.stateless_address or node is None or node.is_online:
        return False
    return any(each.is_online for each in rsc.running_on)


def present_holders(rsc: Resource) -> list[Node]:
    """Return where a primitive is active, as users are told it."""
    return [node for node in rsc.running_on if not has_left(rsc, node)]


def is_staying(rsc: Resource, node: Node) -> bool:
    """Say whether a node keeps a stateless address while another holder stops it."""
    if not rsc.stateless_address or rsc.pending_task != "stop":
        return False
    return not any(x.outcome is OperationOutcome.PENDING for x in rsc.history.get(node.name, ()))


def find_newest_holder(top: Resource) -> Node | None:
    """If an address has two holders, return the healthy one that started it last.

    The clients have learned that node's MAC, so the whole group should stay there.
    """
    starts = [
        (row.position, node)
        for rsc in top.primitives()
        for node in (rsc.running_on if len(rsc.running_on) > 1 else ())
        for row in rsc.history.get(node.name, ())
        if row.task == "start" and node.is_online and not node.is_unclean
    ]
    return max(starts, key=lambda each: each[0])[1] if starts else None
