"""Decide whether a member that leaves with resources running may disarm its watchdog and sbd.

The others count a node as off when its watchdog's timeout has passed, or when `fence_sbd` has
written its message. Neither stops a node that has disarmed them, so the others would start a second
copy of its resources. A member may therefore disarm them only if every partition that could gain
quorum without it knows its activation records. Otherwise they stay armed, and reset the node (ADR
14).

Another node knows the records if it has answered this member's `Left`. It also does if it is this
member's custodian: it left earlier, and kept this member's records in its journal. The code's names
for that are `State.witnesses` and `Left.witness_of`.
"""

from collections.abc import Collection

from paceline.cib.fencing.devices import SELF_FENCING_AGENTS, read_devices
from paceline.model.identifiers import NodeId, NodeName
from paceline.replica.log.tables import NodeRow, Presence, State
from paceline.replica.log.views import View, votes_of
from paceline.replica.member.settings import SettingsReader


def uses_sbd(settings: SettingsReader) -> bool:
    """Return whether a fence device relies on a service on its target, as `fence_sbd` does."""
    configuration = settings.whole()
    devices = read_devices(configuration) if configuration is not None else ()
    return any(each.agent_type in SELF_FENCING_AGENTS for each in devices)


def find_unanswered(state: State, view: View, answered: Collection[NodeId]) -> list[NodeName]:
    """Return the members whose answer to this node's `Left` is still to come.

    Members that have left too do not answer.
    """
    present = {row.node_id for row in state.nodes.values() if row.presence is Presence.PRESENT}
    return [
        hello.node
        for hello in view.proposal.hellos
        if hello.node_id in present and hello.node_id not in answered
    ]


def find_unaware(
    state: State, view: View, me: NodeName, answered: Collection[NodeId], *, has_sbd: bool
) -> list[NodeName]:
    """Return the nodes that could count this one as off without knowing what it left running."""
    votes = dict(votes_of(view.proposal.hellos))
    unaware = [
        row
        for row in state.nodes.values()
        if row.name != me
        and row.node_id in votes
        and row.node_id not in answered
        and not _is_witness(state, row, me)
    ]
    # A node of the electorate may still be running in another partition, with a current journal.
    if current := [row.name for row in unaware if row.node_id in state.core.value.electorate]:
        return current
    # The rest do not rely on this node's watchdog (`log.custody`). But `fence_sbd` would seem to
    # succeed, if they could gain quorum to run it.
    is_unsafe = has_sbd and _may_gain_quorum(state, unaware, view)
    return [row.name for row in unaware] if is_unsafe else []


def _is_witness(state: State, row: NodeRow, node: NodeName) -> bool:
    """Return whether the node of `row` is a custodian of `node`: it has journaled its records.

    If both are the same, return whether it has journaled its own leave.
    """
    witness_of = state.witnesses.get(row.name)
    return row.presence is Presence.LEFT and (witness_of is None or node in witness_of)


def _may_gain_quorum(state: State, rows: list[NodeRow], view: View) -> bool:
    """Return whether these nodes could gain quorum by themselves, without an administrator."""
    votes, hello = dict(votes_of(view.proposal.hellos)), view.proposal.hellos[0]
    total = sum(votes.values())
    if 2 * sum(votes[row.node_id] for row in rows) > total:
        return True
    # Half of the votes or fewer need a tie-breaker or a quorum device. With sbd, a node that
    # journaled its leave does not start that way (`Disk.may_start_alone`), so it does not count.
    held = sum(votes[row.node_id] for row in rows if not _is_witness(state, row, row.name))
    if not held or hello.is_two_node:
        return False
    return 2 * held == total or held + hello.device_votes >= hello.quorum_votes
