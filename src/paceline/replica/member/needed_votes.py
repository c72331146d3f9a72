"""Decide whether a member that is ready to leave must stay, because others need its vote.

Quorum counts daemons. If the idle ones left first, a node that is still stopping a database would
lose its quorum: its watchdog would reset it in the middle of the stop, and nobody could fence it if
the stop failed. So when the members that stay lack the votes, those that leave go together, after
the last stop (docs/internals/adr/0014).

Each member decides this alone, and they cannot all overlook each other. A member announces its
shutdown in the log before it may leave, so the last one to announce it sees all earlier ones. Those
that leave without waiting have therefore left enough votes behind.

Staying longer takes nothing from safety: the member is an ordinary one until it sends `Left`.
Nobody waits for a member that only waits itself, because a plan has let that one go.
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
    """Say whether there is quorum, and the members that are shutting down will take it away.

    A daemon in its grace time counts as staying, so that its restart stops nothing.
    """
    state, view = log.state, log.view
    if view is None or not view.is_quorate:
        return False
    rows = [row for row in state.nodes.values() if _is_staying(state, row)]
    if {row.name for row in rows}.issuperset(view.nodes):
        return False
    # With `last_man_standing` the needed votes fall within a view, so the newest Hellos count.
    said = [hello for each in view.proposal.members if (hello := log.hellos.find_hello(each))]
    staying = tuple(MemberAddress(row.node_id, 0) for row in rows)
    return not holds_votes(said or list(view.proposal.hellos), staying)


def find_need_for_vote(log: Log, let_go: Container[NodeName], *, ignores_lost: bool = False) -> str:
    """Return what a member that the plan has let go must wait for; an empty text if nothing.

    `let_go` are the members whose shutdown the newest plan has reached. With `ignores_lost`, the
    fencing of a lost node is no reason to stay.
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
        if row.name not in let_go and _needs_quorum(state, row, is_working=bool(is_working))
    ]
    return f"resources are not yet stopped on {', '.join(busy)}" if busy else ""


def _needs_quorum(state: State, row: NodeRow, *, is_working: bool) -> bool:
    """Say whether a member with active resources is better off while quorum lasts."""
    has_watchdog = find_watchdog(state, row.name) is not None
    if _is_staying(state, row):
        # The scheduler empties it now. Without a watchdog, `no-quorum-policy` decides afterwards.
        return has_watchdog and is_working
    # A blocked stop waits for an administrator, which is only worth it if a reset would follow.
    return has_watchdog or is_working


def _is_staying(state: State, row: NodeRow) -> bool:
    is_leaving = asks_for_shutdown(dict(state.attributes.get(row.name) or ()))
    return row.presence is Presence.MISSING or (row.presence is Presence.PRESENT and not is_leaving)


def _find_active(state: State) -> list[NodeRow]:
    """Return the members that may run a resource, or hold a remote node."""
    places = {record.node for records in state.activations.values() for record in records}
    places |= {row.holder for row in state.remotes.values() if row.holder}
    places |= {flight.executor for flight in state.flights.values()}
    return [
        row
        for row in state.nodes.values()
        if row.name in places and row.presence is Presence.PRESENT
    ]
