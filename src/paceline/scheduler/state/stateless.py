"""Phase: stateless services do not wait for fencing, and a second address is merely stopped.

The daemon's probe of the network protects the addresses instead (`replica.member.stateless`).
"""

from paceline.model.address_probe import UNHEARD_PREFIX
from paceline.model.service.retries import STREAK_PREFIX, read_streak
from paceline.model.stateless import find_stateless, find_stateless_parts
from paceline.model.status import OperationOutcome
from paceline.scheduler.state.failures import FailCounts, on_fail_of
from paceline.scheduler.state.resources import regroup
from paceline.scheduler.work import Node, OnFail, Resource, Work


def settle_stateless(work: Work) -> None:
    """Give the stateless services their rules of recovery."""
    parts = find_stateless_parts(work.snapshot.configuration)
    for rsc in (each for top in work.resources if top.id in parts for each in top.walk()):
        rsc.requires = "nothing" if work.snapshot.status.is_pair else "quorum"
        rsc.is_stateless = True
    for name, addresses in find_stateless(work.snapshot.configuration).items():
        top = work.by_id.get(name)
        for rsc in top.walk() if top is not None else ():
            rsc.multiple_active = "stop_unexpected"
            rsc.is_ordered = False  # Or the stop of a surplus copy would restart those after it.
            rsc.stateless_address = addresses.get(rsc.id, "")


def hurry_failed_stops(work: Work, counts: FailCounts) -> None:
    """Let the failed stop of an address expire within seconds, so that it is tried again.

    Without fencing the address is blocked until then, and the others have moved without it.
    """
    for rsc in filter(counts.mentions, work.primitives()) if counts.is_any() else ():
        if not rsc.stateless_address or on_fail_of(work, rsc, "stop", 0) != (OnFail.BLOCK, False):
            continue
        for node in counts.nodes:
            if any(task == "stop" for task, _, _ in counts.operations(rsc, node)):
                streak = read_streak(node.attributes.get(STREAK_PREFIX + rsc.id, ""))
                rsc.failure_timeout_ms = min(rsc.failure_timeout_ms, 1000 * streak.pause_s)


def leave_blocked_behind(work: Work) -> None:
    """Place the other addresses of a group as if a blocked one were not in it.

    They would follow it to a node whose server may have failed, or stay down if that node cannot
    run them.
    """
    for top in work.resources:
        if top.children and top.children[0].stateless_address:
            free = [rsc for rsc in top.children if not rsc.blocked]
            if 0 < len(free) < len(top.children):
                regroup(work, top, free)


def needs_no_quorum(rsc: Resource) -> bool:
    """Say whether it belongs to a stateless service of a pair."""
    return rsc.is_stateless and rsc.requires == "nothing"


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


def find_staying_holder(top: Resource) -> Node | None:
    """If an address has two holders, return the one at which the whole group should stay.

    The clients have learned the MAC of the last one to start it, unless no host has heard that one.
    A start that has not ended does not count: its probe may be waiting for the other holder.
    """
    doubled = [rsc for rsc in top.primitives() if len(rsc.running_on) > 1]

    def rank(node: Node) -> tuple[bool, bool, bool, int]:
        active = [rsc for rsc in top.primitives() if node in rsc.running_on]
        held = [rsc for rsc in active if rsc.in_flight.get(node.name) != "start"]
        is_intact = not any(_is_ending(rsc, node) for rsc in active)
        is_heard = any(UNHEARD_PREFIX + rsc.id not in node.attributes for rsc in held)
        rows = (row for rsc in held for row in rsc.history.get(node.name, ()))
        starts = (row.position for row in rows if row.task == "start")
        return is_intact, bool(held), is_heard, max(starts, default=-1)

    holders = dict.fromkeys(node for rsc in doubled for node in rsc.running_on)
    return max((x for x in holders if x.is_online and not x.is_unclean), key=rank, default=None)


def find_unheard_nodes(work: Work, top: Resource, holder: Node) -> list[Node]:
    """Return the other nodes that clients may not reach, such as a holder that gives way."""
    addresses = [rsc for rsc in top.primitives() if rsc.stateless_address]
    if any(_is_ending(rsc, holder) for rsc in addresses):
        return []
    marks = {UNHEARD_PREFIX + rsc.id for rsc in addresses}
    doubled = {x for rsc in addresses if len(rsc.running_on) > 1 for x in rsc.running_on}
    others = (node for node in work.nodes if node is not holder)
    return [x for x in others if x in doubled or not marks.isdisjoint(x.attributes)]


def _is_ending(rsc: Resource, node: Node) -> bool:
    has_failed = rsc.failed_nodes.get(node.name, OnFail.IGNORE) is not OnFail.IGNORE
    return has_failed or rsc.in_flight.get(node.name) == "stop"
