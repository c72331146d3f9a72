"""Decide whether a member may disarm its watchdog and sbd beside release 0.7.0.

The next release deletes this module (`log.custody`). 0.7.0 has no set of disarmed nodes, so the
others must know the member's activation records instead. They do if they have answered its `Left`,
or if they are its custodians: they left earlier, and kept those records in their journals.
"""

from collections.abc import Set

from paceline.model.identifiers import NodeId, NodeName
from paceline.replica.log.disarmed import WITH_DISARMED
from paceline.replica.log.tables import Presence, State
from paceline.replica.log.views import View
from paceline.replica.member.shutdown.disarming import is_enough_for_sbd


def are_records_known(
    state: State, view: View, me: NodeName, answered: Set[NodeId], *, has_sbd: bool
) -> bool:
    """Return whether every partition that could count this node as off knows its records."""
    custodians = {
        row.node_id
        for row in state.nodes.values()
        if row.name != me
        and row.presence is Presence.LEFT
        and me in (state.witnesses.get(row.name) or ())
    }
    if state.core.value.level >= WITH_DISARMED and not custodians:
        return False
    informed = {*answered, *custodians, *(x.node_id for x in view.proposal.hellos if x.node == me)}
    has_electorate = informed.issuperset(state.core.value.electorate)
    return has_electorate and (not has_sbd or is_enough_for_sbd(state, view, informed))
