"""Explain the stateless addresses: who succeeds their holder, or why nobody does."""

from paceline.model.explanation import NoSuccessor, Stateless
from paceline.model.identifiers import ResourceId
from paceline.model.stateless import find_address_waits, find_possible_holders
from paceline.scheduler.transition.plan import make_plan
from paceline.scheduler.transition.successors import changes_readiness, stateless_resources
from paceline.scheduler.work import Resource, Work


def explain_stateless(work: Work) -> dict[str, Stateless]:
    """Return how each stateless address stands, by its primitive. It takes a finished run."""
    tops = stateless_resources(work)
    named = {each.resource: each.successor for each in make_plan(work).successions} if tops else {}
    cut_off = {x.id for x in tops if x.id in named and _is_cut_off(work, x, named[x.id])}
    named = {name: node for name, node in named.items() if name not in cut_off}
    why_none = dict.fromkeys(cut_off, NoSuccessor.CUT_OFF)
    for name, wait in find_address_waits(work.snapshot).items():
        why_none[ResourceId(name)] = NoSuccessor.HELD if wait.is_answered else NoSuccessor.UNHEARD
    return {
        rsc.id: Stateless(
            successor=named.get(top.id, ""),
            why_none=None if top.id in named else why_none.get(top.id) or _why_none(work, top),
            taken_from=_find_taken_from(rsc),
            waits_on=_find_waiting_node(work, rsc),
        )
        for top in tops
        for rsc in top.primitives()
    }


def _is_cut_off(work: Work, top: Resource, node: str) -> bool:
    """The plan names it all the same, because its probe may work again by the time it is needed."""
    reports = (each for each in work.snapshot.status.reports if each.node == node)
    unreached = {address for each in reports for address, _ in each.unreached}
    return any(rsc.stateless_address in unreached for rsc in top.primitives())


def _why_none(work: Work, top: Resource) -> NoSuccessor:
    addresses = top.primitives()
    if not work.has_quorum:
        return NoSuccessor.NO_QUORUM
    if not all(rsc.is_managed for rsc in addresses):
        return NoSuccessor.UNMANAGED
    if any(rsc.assigned is None for rsc in addresses):
        return NoSuccessor.STOPPED
    if any(node.is_unclean for rsc in addresses for node in rsc.running_on):
        return NoSuccessor.HOLDER_LOST
    if any(
        x.running_on != [x.assigned] or any(map(changes_readiness, x.actions)) for x in addresses
    ):
        return NoSuccessor.CHANGING
    return NoSuccessor.NO_READY_NODE


def _find_taken_from(rsc: Resource) -> str:
    if rsc.assigned is None or rsc.assigned not in rsc.running_on:
        return ""
    rows = rsc.history.get(rsc.assigned.name, ())
    return next((row.taken_from for row in rows if row.taken_from and not row.rc), "")


def _find_waiting_node(work: Work, rsc: Resource) -> str:
    start = rsc.find_action("start", rsc.assigned) if rsc.assigned is not None else None
    if start is None or start.node is None or start.is_optional or not start.is_runnable:
        return ""
    return start.node.name if find_possible_holders(work.snapshot.status) else ""
