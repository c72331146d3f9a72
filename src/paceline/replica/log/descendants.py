"""Keep a configuration from losing to its own ancestor (ADR 10).

Members that go on without a node whose disk they have not seen may have an outdated configuration.
Every view raises their epoch, so they soon outrank the absent node without having changed anything.
When that node returns, its newer configuration would lose.

So they remember the version that they began with (`Unedited`), until a client edits the
configuration or all nodes are present. A member that joins with a configuration that descends from
this version is a descendant. It sends its snapshot to the base, and the base adopts its
configuration as one more change (`member.views.adoption`).

This loses no acknowledged change. The base is chosen as always, so it has every change that was
acknowledged without an administrator's confirmation. The descendant has all of the base's changes
up to the remembered version. Since then, the base has only got what the daemons add by themselves,
which they add again, and node attributes, which it keeps. The rest of the base's state stays too,
because only the base knows what runs and which nodes were fenced.

The result continues the base's lineage, and reaches each disk in one write. After a crash, a disk
has either the result, which outranks both configurations, or its old state. In the second case, the
adoption is repeated.

A confirmation can also make a configuration lose that has acknowledged changes. Its elections must
not be lost with it, because they say which copy of some data is current (`model.elections`). So
each such member sends its snapshot too, and the base takes over the later elections in the same
change. All that happens before the view is established, and so before its first plan.
"""

from collections.abc import Sequence

from msgspec.structs import replace

from paceline.replica.log.ancestry import is_ancestor, is_blank, read_version
from paceline.replica.log.durability import ERA
from paceline.replica.log.entries import Hello, Unedited
from paceline.replica.log.tables import Presence, State
from paceline.replica.log.views import Proposal, votes_of

WITH_ELECTIONS = 9
"""From this feature level on, the base takes over the elections of configurations that lose."""


def find_contributors(hellos: Sequence[Hello], base: Hello) -> tuple[Hello, ...]:
    """Return the members whose snapshots the base needs, with a descendant as the first."""
    descendant = find_descendant(hellos, base)
    found = {} if descendant is None else {descendant.content: descendant}
    if all(hello.level >= WITH_ELECTIONS for hello in hellos):
        for hello in hellos:
            if _may_be_overruled(hello, base):
                found.setdefault(hello.content, hello)
    return tuple(found.values())


def _may_be_overruled(hello: Hello, base: Hello) -> bool:
    """Return whether a member may have acknowledged changes that the base lacks.

    That takes an era which the base has skipped since their last common version. Without one, what
    only the member has was never acknowledged, so no agent has acted on such an election.
    """
    if hello.is_blank or hello.content == base.content or is_ancestor(hello.content, base.ancestry):
        return False
    views = {each.epoch_id for each in map(read_version, base.ancestry) if each}
    shared = (x.epoch for x in map(read_version, hello.ancestry) if x and x.epoch_id in views)
    return base.promised // ERA > max(shared, default=0) // ERA


def find_descendant(hellos: Sequence[Hello], base: Hello) -> Hello | None:
    """Return the member whose configuration the base must adopt, or None if it keeps its own.

    A candidate's configuration descends from the remembered version, and has changes that the base
    lacks. If the base has changed node attributes, the candidate must have real edits. Among
    several candidates, an edited one wins, and then the highest lineage.
    """
    since = base.unedited
    if since is None:
        return None

    def is_edited(hello: Hello) -> bool:
        return hello.unedited is None or hello.unedited.version != since.version

    descendants = [
        hello
        for hello in hellos
        if hello.content not in (since.version, base.content)
        and is_ancestor(since.version, hello.ancestry)
        and not is_ancestor(hello.content, base.ancestry)
        and not _has_forced_in_partition(hello, since)
        and (is_edited(hello) or not since.has_node_changes)
    ]
    return max(descendants, key=lambda h: (is_edited(h), h.lineage, -h.node_id), default=None)


def _has_forced_in_partition(hello: Hello, since: Unedited) -> bool:
    """Return whether a member was cut off from these members, and has only forced changes since.

    Such changes must lose, as the administrator was warned when forcing them.
    """
    began, lineage = read_version(since.version), hello.lineage
    is_only_forced = began is not None and lineage.forced > 0 and lineage.number <= began.number
    return is_only_forced and hello.node_id in since.seen


def follow_view(state: State, proposal: Proposal) -> None:
    """Set or clear `State.unedited` when a view is established.

    It is set if a view with quorum lacks a node whose disk may be newer, and cleared once all nodes
    are present.
    """
    core = state.core.value
    if len(proposal.hellos) >= len(votes_of(proposal.hellos)):
        state.unedited.value = None
        return
    # A node that was lost from a running cluster has no newer acknowledged change. An unseen one
    # may.
    has_unseen = any(row.presence is Presence.UNSEEN for row in state.nodes.values())
    may_be_outdated = proposal.is_quorate and (
        has_unseen or proposal.awaited or proposal.is_vouched
    )
    if may_be_outdated and not is_blank(core.version, state.ancestry.value):
        state.unedited.value = state.unedited.value or Unedited(version=core.version)
    if (since := state.unedited.value) is not None:
        seen = {*since.seen, *(hello.node_id for hello in proposal.hellos)}
        state.unedited.value = replace(since, seen=tuple(sorted(seen)))


def follow_change(state: State, *, is_nodes_only: bool) -> None:
    """Clear `State.unedited` after a client's change, unless that changed only `<nodes>`."""
    since = state.unedited.value
    if since is not None:
        state.unedited.value = replace(since, has_node_changes=True) if is_nodes_only else None
