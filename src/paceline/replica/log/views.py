"""Agree on a view: a membership, and whether it has quorum (DESIGN 3).

Corosync's callbacks are not ordered with its messages, so members can see them at different points
of the log. Therefore a member never acts on a callback here. It reports the callback in a `Hello`
entry instead, and `Hellos` collects those entries, in the same order on every member.

Once all members have named the same ring and the same process group, `Hellos.find_proposal` returns
the same `Proposal` on each of them. `log.Log` then brings their states in sync, and establishes the
proposal as a `View`. Any change of the process group, or a `Hello` that disagrees, ends that view.

Two more entries keep one node from blocking the agreement. `Suspect` excludes a daemon that does
not respond. `Vouched` ends the wait for an absent node whose journal may be newer.
"""

import hashlib
from collections.abc import Sequence

from msgspec import Struct
from msgspec.structs import replace

from paceline.model.identifiers import NodeId, NodeName
from paceline.replica.events import MemberAddress, RingId
from paceline.replica.log.durability import pick_base
from paceline.replica.log.entries import Hello, Suspect, Vouched
from paceline.replica.log.stale_nodes import find_stale

VIEW_ID_LENGTH = 16
"""Hexadecimal digits of a view's id. With 64 bits, two views do not collide in practice."""


class Proposal(Struct, frozen=True, gc=False, kw_only=True):
    """A view on which all members' Hellos agree. Every member derives the same one."""

    view: str
    """The view's id, which later entries carry."""
    members: tuple[MemberAddress, ...]
    """The process group without the excluded daemons."""
    ring_id: RingId
    ring_nodes: tuple[NodeId, ...]
    """The nodes whose Corosync is in the ring, whether or not their daemon is a member."""
    is_quorate: bool
    """Every member reports quorum, and the members hold enough votes (`holds_votes`)."""
    hellos: tuple[Hello, ...]
    """The members' Hellos, sorted by node id."""
    excluded: tuple[MemberAddress, ...] = ()
    awaited: tuple[NodeId, ...] = ()
    """The absent nodes whose journals may have acknowledged changes that the members lack."""
    is_vouched: bool = False
    """More nodes would be awaited, had an administrator not confirmed that they are off."""

    @property
    def is_majority(self) -> bool:
        """Whether the members have more than half of all configured votes."""
        return holds_majority(list(self.hellos), [member.node_id for member in self.members])

    @property
    def may_be_established(self) -> bool:
        """Whether the view may be established, which awaited nodes normally prevent.

        A view without quorum always may, because it acknowledges nothing. So may one whose members
        can all serve on a quorum device's vote. It is not opened while nodes are awaited.
        """
        may_serve = all(hello.may_start_alone for hello in self.hellos)
        return not (self.is_quorate and self.awaited) or may_serve

    def fits(self, other: "Proposal") -> bool:
        """Return whether a later proposal is still this view, although Hellos were sent again."""
        return (
            self.members == other.members
            and self.ring_id == other.ring_id
            and self.ring_nodes == other.ring_nodes
            and self.is_quorate == other.is_quorate
            and (self.is_quorate or self.awaited == other.awaited)
            and _incarnations(self) == _incarnations(other)
            and not self._loses_a_voter_in(other)
        )

    def _loses_a_voter_in(self, other: "Proposal") -> bool:
        """Return whether a node has been removed from corosync.conf since this proposal.

        A view counts the votes that it began with, so dropping that node's needs a new view.
        """
        return bool(dict(votes_of(self.hellos)).keys() - dict(votes_of(other.hellos)).keys())


def _incarnations(proposal: Proposal) -> tuple[tuple[NodeId, str, int], ...]:
    """Return the node id, boot id and incarnation of each member."""
    return tuple((h.node_id, h.boot_id, h.incarnation) for h in proposal.hellos)


class Hellos:
    """The `Hello`, `Suspect` and `Vouched` entries since the process group last changed.

    `begin` clears all fields. They are not part of a snapshot, and need not be: every member of a
    process group has received the same entries since that group was formed.
    """

    def __init__(self) -> None:
        """Start with an empty process group."""
        self.members: tuple[MemberAddress, ...] = ()
        """The process group, including excluded daemons. Set by `begin`."""
        self._latest: dict[MemberAddress, Hello] = {}
        """Each member's latest Hello. Set by `take`, and dropped if the member is excluded."""
        self._suspicions: dict[MemberAddress, tuple[MemberAddress, ...]] = {}
        """For each suspected member, the members that suspect it. Set by `suspect`, and dropped
        when the suspected member sends a Hello."""
        self._excluded: tuple[MemberAddress, ...] = ()
        """The members that the view is formed without. Set by `suspect`."""
        self._is_excluded_by_minority = False
        """A member was excluded by the rule for partitions without quorum. Then `take` cancels all
        exclusions as soon as a Hello reports quorum."""
        self._readmitted: set[MemberAddress] = set()
        """The members whose exclusion was cancelled that way. They may have missed a view."""
        self._vouched: tuple[NodeId, ...] = ()
        """The nodes that an administrator has confirmed to be off. Set by `vouch`."""

    def begin(self, members: tuple[MemberAddress, ...]) -> None:
        """Start over with this process group, and forget all earlier entries."""
        self.members = tuple(sorted(members))
        self.forget()
        self._suspicions.clear()
        self._excluded, self._is_excluded_by_minority = (), False
        self._vouched = ()

    def forget(self) -> None:
        """Drop all Hellos, but keep the exclusions."""
        self._latest.clear()
        self._readmitted.clear()

    def take(self, sender: MemberAddress, hello: Hello) -> bool:
        """Store a Hello, and return whether that changed anything.

        A Hello that names another process group was sent before the last change, and was delayed.
        Any earlier Hello of its sender is then outdated too, even if it names the present group,
        because the group has changed and changed back. So that one is dropped.
        """
        if sender not in self.members:
            return False
        if hello.members != self.members:
            return self._latest.pop(sender, None) is not None
        self._latest[sender] = hello
        self._suspicions.pop(sender, None)
        if hello.is_quorate and self._is_excluded_by_minority:
            # A view with quorum may exclude a daemon only by the stricter rule of `_may_exclude`.
            self._readmitted.update(self._excluded)
            self._excluded, self._is_excluded_by_minority = (), False
            self._suspicions.clear()
        return True

    def is_excluded(self, member: MemberAddress) -> bool:
        """Return whether the others have excluded this member because it did not respond."""
        return member in self._excluded

    def has_readmitted(self, proposal: Proposal) -> bool:
        """Return whether a proposal has a member whose exclusion was cancelled."""
        return not self._readmitted.isdisjoint(proposal.members)

    def find_hello(self, member: MemberAddress) -> Hello | None:
        """Return a member's latest Hello, if it has sent one."""
        return self._latest.get(member)

    def suspect(self, sender: MemberAddress, suspicion: Suspect) -> bool:
        """Count a suspicion, and return whether its target is excluded as a result.

        Normally the suspecting members must hold the votes for quorum (`_may_exclude`). A partition
        without quorum could never do that, yet it needs a view to stop its resources. There it is
        enough that all other members that have sent a Hello agree.
        """
        target = suspicion.target
        if suspicion.members != self.members or sender not in self.members:
            return False
        if target not in self.members or target in self._excluded or sender == target:
            return False
        senders = tuple(sorted({*self._suspicions.get(target, ()), sender}))
        self._suspicions[target] = senders
        hellos = [self._latest[member] for member in senders if member in self._latest]
        if self._is_unanimous_minority(senders, target):
            self._is_excluded_by_minority = True
        elif not _may_exclude(hellos, senders):
            return False
        self._excluded = tuple(sorted((*self._excluded, target)))
        self._latest.pop(target, None)
        return True

    def _is_unanimous_minority(
        self, senders: Sequence[MemberAddress], target: MemberAddress
    ) -> bool:
        """Return whether all other members with a Hello suspect the target, and lack quorum."""
        others = {member: hello for member, hello in self._latest.items() if member != target}
        return bool(others) and all(
            member in senders and not hello.is_quorate for member, hello in others.items()
        )

    def vouch(self, sender: MemberAddress, vouched: Vouched) -> bool:
        """Store an administrator's confirmation that a node is off. Return whether it is new."""
        if vouched.members != self.members or sender not in self.members:
            return False
        if vouched.target in self._vouched:
            return False
        self._vouched = (*self._vouched, vouched.target)
        return True

    def find_node_id(self, node: NodeName) -> NodeId | None:
        """Return the id that the members' corosync.conf gives a node, if any has that name."""
        for hello in self._latest.values():
            for node_id, name in hello.nodes:
                if name == node:
                    return node_id
        return None

    def holding_up(self, me: MemberAddress) -> tuple[MemberAddress, ...]:
        """Return the members that block the view: their Hello is missing, or names another ring.

        So does a stale member. The caller suspects them if this lasts too long.
        """
        mine, stale = self._latest.get(me), self.find_stale()
        found: list[MemberAddress] = []
        for member in self.members:
            hello = self._latest.get(member)
            if member == me or member in self._excluded:
                continue
            if hello is None or hello.node in stale or (mine and hello.ring_id != mine.ring_id):
                found.append(member)
        return tuple(found)

    def find_stale(self) -> dict[NodeName, NodeName]:
        """Return the members that must reset themselves, by the Hellos so far (`stale_nodes`)."""
        return find_stale([hello for _, hello in sorted(self._latest.items())])

    def find_proposal(self) -> Proposal | None:
        """Return the next view, or None until all members that are not excluded name one ring.

        There is none with a stale member. Its reset ends that within seconds.
        """
        considered = tuple(m for m in self.members if m not in self._excluded)
        hellos = [self._latest.get(member) for member in considered]
        known = [hello for hello in hellos if hello is not None]
        if not known or len(known) != len(considered) or self.find_stale():
            return None
        first = known[0]
        if any(
            hello.ring_id != first.ring_id or hello.ring_nodes != first.ring_nodes
            for hello in known
        ):
            return None
        is_quorate = all(hello.is_quorate for hello in known) and holds_votes(known, considered)
        awaited = self._find_awaited(known, considered) if is_quorate else ()
        proposal = Proposal(
            view=_view_id(known),
            members=considered,
            ring_id=first.ring_id,
            ring_nodes=first.ring_nodes,
            is_quorate=is_quorate,
            hellos=tuple(sorted(known, key=lambda hello: hello.node_id)),
            excluded=self._excluded,
            awaited=tuple(n for n in awaited if n not in self._vouched),
            is_vouched=any(n in self._vouched for n in awaited),
        )
        # A node that is alone may give up its quorum instead of waiting for an absent journal. It
        # can then run the stateless services of a pair, or stop what may be stale.
        if len(self.members) == 1 and first.may_waive_quorum and not proposal.may_be_established:
            return replace(proposal, is_quorate=False)
        return proposal

    def _find_awaited(
        self, hellos: list[Hello], members: tuple[MemberAddress, ...]
    ) -> tuple[NodeId, ...]:
        """Return the absent nodes that members with quorum must still wait for (ADR 10).

        Quorum does not prove that the members have every acknowledged change. For example, one of
        two nodes is fenced, and the other acknowledges changes alone. The first boots, and its
        Corosync meets the other's and gains quorum, but the other node dies before the daemons
        meet. Nothing is awaited in two cases:

        - The members with intact journals are a majority, both of the configured votes and of the
          base's voters. Then one of them has each acknowledged change. The second count keeps a
          newly added node, whose journal has nothing, from completing a majority.
        - A member with an intact journal is current: it was in an opened view during its present
          boot, so no other node can have counted it as off since. This is not enough if another
          member's journal is damaged and the nodes without an intact journal here are a majority.
          That majority may have acknowledged changes without the current member.

        Otherwise all nodes of the base's electorate must be present, except those that have been
        removed from the cluster.
        """
        base = pick_base(hellos)
        intact = [hello for hello in hellos if _is_journal_intact(hello, base)]
        ids = [hello.node_id for hello in intact]
        has_all_changes = holds_majority(hellos, ids) and holds_majority(hellos, ids, base.voters)
        others = [n for n, _ in votes_of(hellos) if n not in ids]
        is_outvoted = len(intact) < len(hellos) and holds_majority(hellos, others)
        if has_all_changes or (any(hello.is_current for hello in intact) and not is_outvoted):
            return ()
        present = [member.node_id for member in members]
        electorate = base.electorate
        # A journal that was never in an opened view has no electorate. And a node of the electorate
        # whose journal is damaged may have continued with any other nodes, and no longer knows
        # which. In both cases, every node with a vote is awaited.
        has_damaged_elector = any(
            each.node_id in electorate and each not in intact for each in hellos
        )
        if not electorate or (has_damaged_elector and is_outvoted):
            electorate = tuple(node_id for node_id, _ in votes_of(hellos))
        configured = {node_id for hello in hellos for node_id, _ in hello.nodes}
        # Without a node list, it is not known which nodes were removed.
        if configured:
            electorate = tuple(node_id for node_id in electorate if node_id in configured)
        return tuple(n for n in electorate if n not in present)


def _may_exclude(hellos: list[Hello], senders: tuple[MemberAddress, ...]) -> bool:
    """Return whether the suspecting members may form a view with quorum without the suspect.

    They must hold the votes for quorum. If that is less than a majority (two nodes, or a quorum
    device), one of them must also come from a view with quorum. Otherwise a daemon that has just
    started could continue with an old configuration while the other is merely slow.
    """
    if not hellos or not holds_votes(hellos, senders):
        return False
    ids = [member.node_id for member in senders]
    return holds_majority(hellos, ids) or any(hello.was_quorate for hello in hellos)


def _is_journal_intact(hello: Hello, base: Hello) -> bool:
    """Return whether a member's journal still has everything that it reported as durable.

    It does not if it is damaged. Nor does it if it knows no opened view although the base counts
    the node as a voter, which is how a replaced disk looks.
    """
    return not hello.is_damaged and (bool(hello.voters) or hello.node_id not in base.voters)


def holds_votes(hellos: list[Hello], members: tuple[MemberAddress, ...]) -> bool:
    """Return whether these daemons, and not just their Corosyncs, hold the votes for quorum.

    The votes are taken from the Hello with the lowest node id, so that all members count alike. A
    quorum device's votes count if that Hello reports them.
    """
    lowest = min(hellos, key=lambda hello: hello.node_id)
    present = [member.node_id for member in members]
    held = sum(count for node_id, count in lowest.votes if node_id in present)
    if not lowest.votes:
        held = len(present)
    return held + lowest.device_votes >= max(1, lowest.quorum_votes)


def holds_majority(
    hellos: list[Hello], nodes: Sequence[NodeId], voters: tuple[NodeId, ...] = ()
) -> bool:
    """Return whether `nodes` hold more than half of all votes, or of the votes of `voters`.

    A quorum device has no disk, so its votes are not counted.
    """
    votes = [(n, count) for n, count in votes_of(hellos) if not voters or n in voters]
    held = sum(count for node_id, count in votes if node_id in nodes)
    return held * 2 > sum(count for _, count in votes)


def configured_nodes(hellos: Sequence[Hello]) -> tuple[tuple[NodeId, NodeName], ...]:
    """Return the id and name of each node in the members' corosync.conf, sorted by id.

    If the file gives a node no name, only that node knows it. Such a node is left out unless it is
    a member.
    """
    return tuple(sorted({pair for hello in hellos for pair in hello.nodes if pair[1]}))


def votes_of(hellos: Sequence[Hello]) -> tuple[tuple[NodeId, int], ...]:
    """Return the votes of each configured node, as the Hello with the lowest node id has them."""
    lowest = min(hellos, key=lambda hello: hello.node_id)
    return lowest.votes or tuple((node_id, 1) for node_id, _ in lowest.nodes)


def _view_id(hellos: list[Hello]) -> str:
    """Return a unique id for the view: a hash of each member's incarnation and Hello number."""
    text = ";".join(
        f"{h.node_id}/{h.boot_id}/{h.incarnation}/{h.number}"
        for h in sorted(hellos, key=lambda hello: hello.node_id)
    )
    return hashlib.sha256(text.encode()).hexdigest()[:VIEW_ID_LENGTH]


class View(Struct, frozen=True, gc=False, kw_only=True):
    """An established view: a proposal whose members all have the same state."""

    proposal: Proposal
    coordinator: NodeName
    """The member that runs the scheduler. It has the lowest feature level, so that every member
    understands its plans."""
    nodes: tuple[NodeName, ...]
    """The members' names, sorted."""
    position: int
    """The position at which the view was established."""

    @property
    def id(self) -> str:
        """The id that all entries of this view carry."""
        return self.proposal.view

    def awaited_of(self, electorate: Sequence[NodeId]) -> tuple[NodeId, ...]:
        """Return the nodes that are still awaited, given the present electorate.

        A node leaves the electorate when an administrator confirms that it is off.
        """
        return tuple(node_id for node_id in self.proposal.awaited if node_id in electorate)

    @property
    def is_quorate(self) -> bool:
        """Whether every member reported quorum, and the members hold enough votes."""
        return self.proposal.is_quorate
