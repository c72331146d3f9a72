"""Phase: stateless addresses do not wait for fencing, and a second copy is merely stopped.

The daemon's probe of the network protects them instead (`replica.member.stateless`).
"""

from paceline.model.stateless import find_stateless
from paceline.scheduler.work import Node, Resource, Work


def settle_stateless(work: Work) -> None:
    """Give the stateless addresses their rules of recovery."""
    for name, addresses in find_stateless(work.snapshot.configuration).items():
        top = work.by_id.get(name)
        for rsc in top.walk() if top is not None else ():
            rsc.requires, rsc.multiple_active = "quorum", "stop_unexpected"
            rsc.is_ordered = False  # Or the stop of a surplus copy would restart those after it.
            rsc.stateless_address = addresses.get(rsc.id, "")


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
