"""Keep what any member knows of resources that an absent node has left running (ADR 14).

Release 0.7.0 has no set of disarmed nodes. A node disarms there if every partition that could gain
quorum has a member that knows its activation records. That member need not be the base of the view,
so it reports the records in its Hello, and they are merged here. That is done at every feature
level, because a cluster may have been stopped that way before its upgrade.

The next release deletes this module, `member.shutdown.left_running`, the custodians in
`apply_activations`, `Hello.left_running`, `Left.journaled` and the `Pong` that answers a `Left`.
Of `Left.witness_of` and `State.witnesses`, it keeps only whether a leave was journaled.

A report may be outdated, and then holds up a recovery until an administrator confirms that the node
is off. So it is ignored where that is known to be safe: in a majority with an elector, a member
that has been in the newest view with quorum, and has neither left nor booted since. No node disarms
without the answer of every elector, so theirs are the only reports that matter.
"""

from collections.abc import Sequence

from msgspec.structs import replace

from paceline.model.activation import Activation, ActiveRole
from paceline.model.identifiers import NodeName
from paceline.replica.log.apply_activations import (
    activations_on,
    drop_activation,
    find_activation,
    load_activation,
    note_interruption,
)
from paceline.replica.log.entries import Hello
from paceline.replica.log.tables import Presence, State
from paceline.replica.log.views import Proposal

_KNOWN = (Presence.PRESENT, Presence.LEFT, Presence.OFF)


def merge_custody(state: State, proposal: Proposal) -> None:
    """Add the reported records of absent nodes, and count those nodes as unseen.

    As after a cold start, neither a watchdog nor sbd then proves that they are off. A majority
    without an elector relies on no absent node's watchdog at all: that node takes such members for
    stopped, and does not know that one of them has been told of its promise.
    """
    electors = _find_electors(proposal.hellos) if proposal.is_majority else []
    for record in (each for hello in electors or proposal.hellos for each in hello.left_running):
        row = state.nodes.get(record.node)
        if row is None or row.presence in _KNOWN:
            continue
        if row.presence is not Presence.UNSEEN:
            _doubt_resources(state, row.name)
        boot_id = row.boot_id or record.boot_id
        state.nodes.put(row.name, replace(row, presence=Presence.UNSEEN, boot_id=boot_id))
        state.watchdogs.drop(row.name)
        _add_record(state, record)
    if proposal.is_majority and not electors:
        for row in state.nodes.values():
            if row.presence is not Presence.PRESENT:
                state.watchdogs.drop(row.name)


def _doubt_resources(state: State, node: NodeName) -> None:
    """Keep dependents from starting on what a lost node ran: it may have crashed."""
    state.history_of(node).clear()
    for record in activations_on(state, node):
        note_interruption(state, node, record.resource, "stop")


def _add_record(state: State, reported: Activation) -> None:
    """Add a reported record. Of two for the same copy, a promoted one counts."""
    known = find_activation(state, reported.node, reported.resource)
    if known is not None:
        if known.role is ActiveRole.PROMOTED or reported.role is not ActiveRole.PROMOTED:
            return
        drop_activation(state, known)
    # It may have been stopped since. The mark keeps its dependents from starting.
    load_activation(state, replace(reported, interrupted="stop"))


def _find_electors(hellos: Sequence[Hello]) -> list[Hello]:
    """Return the members that were in the newest view with quorum, and have stayed up since."""
    newest = max(hello.promised for hello in hellos)
    return [
        hello
        for hello in hellos
        if hello.has_stayed and hello.promised == newest and hello.node_id in hello.electorate
    ]
