"""The doctor's checks of quorum and of the quorum device, from each node's own Corosync."""

from collections.abc import Iterator

from paceline.commands.corosync.witness_vote import explain_nodes
from paceline.commands.doctor.checks import Check, State
from paceline.commands.peers.running_votes import (
    device_warning,
    find_running,
    shortfall,
    votes_of,
)
from paceline.display.problems import remedy_text
from paceline.model.corosync.corosync_conf import Section
from paceline.model.values.node_name import find_name
from paceline.ports.node_calls import NodeFacts
from paceline.ports.peers import Peers


def check_quorum(name: str, facts: NodeFacts, conf: Section, peers: Peers) -> Iterator[Check]:
    """Report whether a node has quorum and the device's vote, and whether quorum depends on it."""
    votes = find_running(votes_of(conf), conf, facts.quorum)
    own = find_name(name, votes.members) if votes else None
    if votes is None or own is None:
        return
    held = votes.held(votes.members, has_device=True)
    count = f"{held} of {votes.expected_votes} votes, {votes.needed_votes} needed"
    if not votes.has_quorum:
        missing = [other for other in votes.votes if other not in votes.members]
        waits = (
            "; waiting until all nodes have been online once (wait_for_all)" * votes.waits_for_all
        )
        fix = (f"pcs cluster start {' '.join(missing)}",) if missing else ()
        yield Check(
            what="quorum", state=State.WARNING, detail=f"no quorum: {count}{waits}", fix=fix
        )
    elif votes.loses_quorum((own,)):
        detail = f"{count}; quorum is lost if {own} stops: {shortfall(votes, (own,))}"
        yield Check(what="quorum", state=State.NOTE, detail=detail)
    else:
        yield Check(what="quorum", detail=count)
    if own in votes.without_device:
        found = explain_nodes(peers, conf, votes, (own,))
        yield Check(
            what="quorum device",
            state=State.WARNING,
            detail=": ".join((device_warning(votes), *(each.cause for each in found))),
            fix=tuple(remedy_text(remedy) for each in found for remedy in each.remedies),
        )
    elif votes.device_votes:
        yield Check(what="quorum device", detail=f"provides {votes.device_votes} vote(s)")
