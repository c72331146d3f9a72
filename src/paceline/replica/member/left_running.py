"""Whether a member that leaves with resources running may stop its watchdog and sbd.

The others take a node for off when its watchdog has had its time, or when `fence_sbd` has written
its message. Neither happens to a node that has stopped them. So it may stop them only if every
partition that could gain quorum without it knows of its records. Otherwise they stay armed, and
reset it (docs/internals/adr/0014).

A member knows if it has answered the leave, or is a *witness*: it left earlier, and its journal
keeps the records of this one.
"""

from collections.abc import Collection

from paceline.cib.fencing.devices import SELF_FENCING_AGENTS, read_devices
from paceline.model.identifiers import NodeId, NodeName
from paceline.replica.log.apply_nodes import WITH_ANSWERED_LEAVES
from paceline.replica.log.tables import NodeRow, Presence, State
from paceline.replica.log.views import View, votes_of
from paceline.replica.member.settings import SettingsReader


def uses_sbd(settings: SettingsReader) -> bool:
    """Say whether a fence device relies on a service on its target."""
    configuration = settings.whole()
    devices = read_devices(configuration) if configuration is not None else ()
    return any(each.agent_type in SELF_FENCING_AGENTS for each in devices)


def find_unanswered(state: State, view: View, answered: Collection[NodeId]) -> list[NodeName]:
    """Return the members of the view that have yet to answer a leave, and can."""
    present = {row.node_id for row in state.nodes.values() if row.presence is Presence.PRESENT}
    return [
        hello.node
        for hello in view.proposal.hellos
        if hello.node_id in present
        and hello.node_id not in answered
        and state.core.value.level >= WITH_ANSWERED_LEAVES
    ]


def find_unaware(
    state: State, view: View, me: NodeName, answered: Collection[NodeId], *, has_sbd: bool
) -> list[NodeName]:
    """Return the nodes that could take this one for off without knowing what it left running."""
    votes = dict(votes_of(view.proposal.hellos))
    unaware = [
        row
        for row in state.nodes.values()
        if row.name != me
        and row.node_id in votes
        and row.node_id not in answered
        and not _is_witness(state, row, me)
    ]
    # These may be running on, with a copy as new as any.
    if current := [row.name for row in unaware if row.node_id in state.core.value.electorate]:
        return current
    # The rest can only start cold. Then they do not count a watchdog, but they do count sbd.
    is_unsafe = has_sbd and _may_gain_quorum(state, unaware, view)
    return [row.name for row in unaware] if is_unsafe else []


def _is_witness(state: State, row: NodeRow, node: NodeName) -> bool:
    """Say whether a node has journaled another's records, or its own leave.

    An older release does not tell, and is relied on as it was then.
    """
    if row.presence is Presence.PRESENT:
        return state.core.value.level < WITH_ANSWERED_LEAVES
    witness_of = state.witnesses.get(row.name)
    return row.presence is Presence.LEFT and (witness_of is None or node in witness_of)


def _may_gain_quorum(state: State, rows: list[NodeRow], view: View) -> bool:
    """Say whether these nodes could go on by themselves, without an administrator's word."""
    votes, hello = dict(votes_of(view.proposal.hellos)), view.proposal.hellos[0]
    total = sum(votes.values())
    if 2 * sum(votes[row.node_id] for row in rows) > total:
        return True
    # Fewer need a quorum device, and a node that left cleanly does not start alone with sbd.
    held = sum(votes[row.node_id] for row in rows if not _is_witness(state, row, row.name))
    if not held or hello.is_two_node:
        return False
    return 2 * held == total or held + hello.device_votes >= hello.quorum_votes
