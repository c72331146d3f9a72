"""Decide whether a member that is ready to leave must stay, because others need its vote.

Quorum counts daemons. If the idle ones left first, a node that is still stopping a database would
lose its quorum. Its watchdog would reset it in the middle of the stop, and no member could fence it
if the stop failed. So if the members that stay lack the votes for quorum, those that are shutting
down leave together, after the last stop (ADR 14).

Each member decides this by itself, and yet they cannot all overlook each other. A member announces
its shutdown in the log before it may leave, so the last one to announce it sees all earlier
announcements. Those that leave without waiting have therefore left enough votes behind.

Staying longer is safe, because the member is an ordinary one until it sends `Left`. There is no
deadlock either: a member waits only for members that the plan has not yet allowed to leave, and
those are not waiting themselves.
"""

from collections.abc import Container

from paceline.model.identifiers import NodeName
from paceline.model.plan import ActionKind
from paceline.replica.events import MemberAddress
from paceline.replica.log.log import Log
from paceline.replica.log.tables import NodeRow, Presence, State
from paceline.replica.log.views import holds_votes
from paceline.replica.member.fencing.watchdog_fencing import find_watchdog
from paceline.scheduler.state.nodes import asks_for_shutdown


def is_losing_quorum(log: Log) -> bool:
    """Return whether the view has quorum, but will lose it when the announced shutdowns end.

    A daemon in its grace time counts as staying, so that its restart stops no resource.
    """
    state, view = log.state, log.view
    if view is None or not view.is_quorate:
        return False
    rows = [row for row in state.nodes.values() if is_staying(state, row)]
    if {row.name for row in rows}.issuperset(view.nodes):
        return False
    # With `last_man_standing` the needed votes fall within a view, so the newest Hellos count.
    hellos = [hello for each in view.proposal.members if (hello := log.hellos.find_hello(each))]
    staying = tuple(MemberAddress(row.node_id, 0) for row in rows)
    return not holds_votes(hellos or list(view.proposal.hellos), staying)


def find_need_for_vote(
    log: Log, allowed_to_leave: Container[NodeName], *, ignores_lost: bool = False
) -> str:
    """Return what a member that may leave must still wait for; an empty text if nothing.

    It waits only if the cluster is losing its quorum, and then for fencing and for the resources of
    other members. `allowed_to_leave` are the members whose shutdown the newest plan has reached.
    With `ignores_lost`, the fencing of a lost node is no reason to stay.
    """
    state, run = log.state, log.plans.run
    if not is_losing_quorum(log):
        return ""
    for flight in state.flights.values():
        is_member = log.view is not None and flight.action.node in log.view.nodes
        if flight.action.kind is ActionKind.FENCE and (is_member or not ignores_lost):
            return f"{flight.action.node} is being fenced"
    has_lost = any(row.presence is Presence.LOST for row in state.nodes.values())
    if run is None and has_lost and not ignores_lost:
        return "a lost node may have to be fenced"
    is_working = log.plans.is_wanted or len(state.flights) or run is None or not run.is_complete
    busy = [
        row.name
        for row in _find_active(state)
        if row.name not in allowed_to_leave
        and _needs_quorum(state, row, is_working=bool(is_working))
    ]
    return f"resources are not yet stopped on {', '.join(busy)}" if busy else ""


def _needs_quorum(state: State, row: NodeRow, *, is_working: bool) -> bool:
    """Return whether a member with active resources needs quorum to last.

    `is_working` says that a plan is needed or running, or that an action is in flight.
    """
    has_watchdog = find_watchdog(state, row.name) is not None
    if is_staying(state, row):
        # With a watchdog it would be reset, so the scheduler is stopping its resources now.
        # Without one, `no-quorum-policy` decides after the others have left.
        return has_watchdog and is_working
    # A blocked stop needs an administrator. Waiting for one is right only if it prevents a reset.
    return has_watchdog or is_working


def is_staying(state: State, row: NodeRow) -> bool:
    """Return whether a node's daemon is in its grace time, or present and not shutting down."""
    is_leaving = asks_for_shutdown(dict(state.attributes.get(row.name) or ()))
    return row.presence is Presence.MISSING or (row.presence is Presence.PRESENT and not is_leaving)


def _find_active(state: State) -> list[NodeRow]:
    """Return the members that may run a resource, hold a lease, or have an action in flight."""
    nodes = {record.node for records in state.activations.values() for record in records}
    nodes |= {row.holder for row in state.remotes.values() if row.holder}
    nodes |= {flight.executor for flight in state.flights.values()}
    return [
        row
        for row in state.nodes.values()
        if row.name in nodes and row.presence is Presence.PRESENT
    ]
