"""Views: a membership that its members agreed on, in the log (DESIGN 3).

`Hellos` is what all members said, in delivery order, the same everywhere; when the last Hello with
one ring id and one member list is delivered, it yields a `Proposal`, and the view is established
there. What Corosync told one member is only ever *said* in its Hello, and never decides by itself.

forming --last Hello--> established;  any group change, or a Hello that differs--> forming
"""

import hashlib
from collections.abc import Sequence

from msgspec import Struct
from msgspec.structs import replace

from paceline.model.identifiers import NodeId, NodeName
from paceline.replica.events import MemberAddress, RingId
from paceline.replica.log.durability import pick_base
from paceline.replica.log.entries import Hello, Suspect, Vouched

VIEW_ID_LENGTH = 16
WITH_VIEWS_AT_REMOVAL = 4
"""From this level on, removing a node from the node list begins a new view without its vote."""
WITH_MINORITY_VIEWS = 4
"""The feature level from which a partition without quorum can leave a silent daemon out."""

WITH_LOST_ELECTORS = 4
"""From this feature level on, all voters are awaited if a copy that would name them is damaged."""


class Proposal(Struct, frozen=True, gc=False, kw_only=True):
    """A view that everybody's Hellos agree on; the same at every member.

    `hellos` are in order of node id. `is_quorate`: all say so and the daemons hold the votes.
    `awaited` are the absent nodes whose copies may be newer. `is_vouched`: it would wait for more
    of them, had a person not vouched that they are off.
    """

    view: str
    members: tuple[MemberAddress, ...]
    ring_id: RingId
    ring_nodes: tuple[NodeId, ...]
    is_quorate: bool
    hellos: tuple[Hello, ...]
    excluded: tuple[MemberAddress, ...] = ()
    awaited: tuple[NodeId, ...] = ()
    is_vouched: bool = False

    @property
    def is_majority(self) -> bool:
        """Whether the members have more than half of all configured votes."""
        return holds_majority(list(self.hellos), [member.node_id for member in self.members])

    @property
    def may_be_established(self) -> bool:
        """Whether it needs no absent copy, or may serve without. It is then not opened."""
        may_serve = all(hello.may_start_alone for hello in self.hellos)
        return not (self.is_quorate and self.awaited) or may_serve

    def fits(self, other: "Proposal") -> bool:
        """Say whether the other is the same view (its members merely said Hello again)."""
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
        """Say whether a node was removed from the cluster since. A view's votes never change."""
        if any(hello.level < WITH_VIEWS_AT_REMOVAL for hello in other.hellos):
            return False
        return bool(dict(votes_of(self.hellos)).keys() - dict(votes_of(other.hellos)).keys())


def _incarnations(proposal: Proposal) -> tuple[tuple[NodeId, str, int], ...]:
    """Return which life of each node is in the view."""
    return tuple((h.node_id, h.boot_id, h.incarnation) for h in proposal.hellos)


class Hellos:
    """Who said what since the group changed last, and who is suspected of being silent."""

    def __init__(self) -> None:
        """Begin without a group."""
        self.members: tuple[MemberAddress, ...] = ()
        self._latest: dict[MemberAddress, Hello] = {}
        self._suspicions: dict[MemberAddress, tuple[MemberAddress, ...]] = {}
        self._excluded: tuple[MemberAddress, ...] = ()
        self._is_excluded_by_minority = False
        self._vouched: tuple[NodeId, ...] = ()

    def begin(self, members: tuple[MemberAddress, ...]) -> None:
        """A new group: what was said before it does not count."""
        self.members = tuple(sorted(members))
        self._latest.clear()
        self._suspicions.clear()
        self._excluded, self._is_excluded_by_minority = (), False
        self._vouched = ()

    def take(self, sender: MemberAddress, hello: Hello) -> bool:
        """Note a Hello; False where that changes nothing.

        One that speaks of another group was said before the last change, and waited. So had what
        the sender said before it, though the group was the same then as it is now.
        """
        if sender not in self.members:
            return False
        if hello.members != self.members:
            return self._latest.pop(sender, None) is not None
        self._latest[sender] = hello
        self._suspicions.pop(sender, None)
        if hello.is_quorate and self._is_excluded_by_minority:
            # A view with quorum may leave a daemon out only by the stricter rule in `suspect`.
            self._excluded, self._is_excluded_by_minority = (), False
            self._suspicions.clear()
        return True

    def is_excluded(self, member: MemberAddress) -> bool:
        """Say whether a member was silent, and the others go on without it."""
        return member in self._excluded

    def find_hello(self, member: MemberAddress) -> Hello | None:
        """Return what a member said last."""
        return self._latest.get(member)

    def suspect(self, sender: MemberAddress, suspicion: Suspect) -> bool:
        """Note a suspicion; True where it leaves its target out from here on.

        That takes the votes for quorum among the suspecting daemons. Where quorum is less than a
        majority (two nodes, a quorum device), one of them must come from a quorate view: a daemon
        that has just started may not go on with an old copy while the other is only slow.

        Without quorum it takes all daemons that said Hello: they need a view to stop resources.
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
        """Say whether these are all others that said Hello, and none of them has quorum."""
        others = {member: hello for member, hello in self._latest.items() if member != target}
        return bool(others) and all(
            member in senders and not hello.is_quorate and hello.level >= WITH_MINORITY_VIEWS
            for member, hello in others.items()
        )

    def vouch(self, sender: MemberAddress, vouched: Vouched) -> bool:
        """Note that a person vouches for a node being off; True where that is news."""
        if vouched.members != self.members or sender not in self.members:
            return False
        if vouched.target in self._vouched:
            return False
        self._vouched = (*self._vouched, vouched.target)
        return True

    def find_node_id(self, node: NodeName) -> NodeId | None:
        """Return the id of a configured node, as the members know it."""
        for hello in self._latest.values():
            for node_id, name in hello.nodes:
                if name == node:
                    return node_id
        return None

    def holding_up(self, me: MemberAddress) -> tuple[MemberAddress, ...]:
        """Return the others of whom no Hello came, or one of another ring than ours."""
        mine = self._latest.get(me)
        found: list[MemberAddress] = []
        for member in self.members:
            hello = self._latest.get(member)
            if member == me or member in self._excluded:
                continue
            if hello is None or (mine is not None and hello.ring_id != mine.ring_id):
                found.append(member)
        return tuple(found)

    def find_proposal(self) -> Proposal | None:
        """Return the view that all considered members agree on, or None."""
        considered = tuple(m for m in self.members if m not in self._excluded)
        hellos = [self._latest.get(member) for member in considered]
        known = [hello for hello in hellos if hello is not None]
        if not known or len(known) != len(considered):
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
        if len(self.members) == 1 and first.may_waive_quorum and not proposal.may_be_established:
            return replace(proposal, is_quorate=False)
        return proposal

    def _find_awaited(
        self, hellos: list[Hello], members: tuple[MemberAddress, ...]
    ) -> tuple[NodeId, ...]:
        """Return the nodes without whose copies these may not go on, though they have quorum.

        A majority may: it has all that was acknowledged, where it is one also among those who had
        votes when their copy's view was opened (a node that was added since has nothing of its
        own). So may who took part in an opened view in this very boot: nobody can have counted it
        as gone since. Whose copy is damaged or lost counts to neither: it may lack what it had
        confirmed, as one of a majority that had no need of the others. Else these may have been
        left behind (a node that was fenced and boots, whose Corosync met the other's but whose
        daemon did not): all whose copies may be newer must be there. Who was removed from the
        cluster never comes.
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
        # A copy that never was in an opened view knows nothing at all. A member of its last view
        # may have gone on with any others, and with a damaged copy cannot say with whom.
        has_damaged_elector = any(
            each.node_id in electorate and each not in intact for each in hellos
        )
        is_strict = min(hello.level for hello in hellos) >= WITH_LOST_ELECTORS
        if not electorate or (has_damaged_elector and is_outvoted and is_strict):
            electorate = tuple(node_id for node_id, _ in votes_of(hellos))
        configured = {node_id for hello in hellos for node_id, _ in hello.nodes}
        if configured:  # Without a node list nobody knows who was removed.
            electorate = tuple(node_id for node_id in electorate if node_id in configured)
        return tuple(n for n in electorate if n not in present)


def _may_exclude(hellos: list[Hello], senders: tuple[MemberAddress, ...]) -> bool:
    """Say whether these daemons may form a view with quorum without one that they suspect."""
    if not hellos or not holds_votes(hellos, senders):
        return False
    ids = [member.node_id for member in senders]
    return holds_majority(hellos, ids) or any(hello.was_quorate for hello in hellos)


def _is_journal_intact(hello: Hello, base: Hello) -> bool:
    """Say whether it has all that it confirmed: not after a damage, nor on another disk."""
    return not hello.is_damaged and (bool(hello.voters) or hello.node_id not in base.voters)


def holds_votes(hellos: list[Hello], members: tuple[MemberAddress, ...]) -> bool:
    """Say whether these daemons, and not only their Corosyncs, hold the votes for quorum.

    The votes are as the lowest node says them; a quorum device's own count as Corosync gave them.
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
    """Say whether these nodes have more than half of all configured votes, or of the voters'."""
    votes = [(n, count) for n, count in votes_of(hellos) if not voters or n in voters]
    held = sum(count for node_id, count in votes if node_id in nodes)
    return held * 2 > sum(count for _, count in votes)


def configured_nodes(hellos: Sequence[Hello]) -> tuple[tuple[NodeId, NodeName], ...]:
    """Return the nodes of corosync.conf that have a name, by id.

    Where the file has none for a node, only the node itself knows it: one that never came has none.
    """
    return tuple(sorted({pair for hello in hellos for pair in hello.nodes if pair[1]}))


def votes_of(hellos: Sequence[Hello]) -> tuple[tuple[NodeId, int], ...]:
    """Return each configured node's votes, as the lowest of these knows them."""
    lowest = min(hellos, key=lambda hello: hello.node_id)
    return lowest.votes or tuple((node_id, 1) for node_id, _ in lowest.nodes)


def _view_id(hellos: list[Hello]) -> str:
    """Return an id that no other view has: made of lives and their Hello numbers only."""
    text = ";".join(
        f"{h.node_id}/{h.boot_id}/{h.incarnation}/{h.number}"
        for h in sorted(hellos, key=lambda hello: hello.node_id)
    )
    return hashlib.sha256(text.encode()).hexdigest()[:VIEW_ID_LENGTH]


class View(Struct, frozen=True, gc=False, kw_only=True):
    """The established view. `coordinator` plans; `position` is where it was established."""

    proposal: Proposal
    coordinator: NodeName
    nodes: tuple[NodeName, ...]
    position: int

    @property
    def id(self) -> str:
        """The name that entries carry."""
        return self.proposal.view

    def awaited_of(self, electorate: Sequence[NodeId]) -> tuple[NodeId, ...]:
        """Return the nodes whose copies may be newer, unless a person has confirmed them off."""
        return tuple(node_id for node_id in self.proposal.awaited if node_id in electorate)

    @property
    def is_quorate(self) -> bool:
        """Whether everybody said so and the daemons hold the votes."""
        return self.proposal.is_quorate
