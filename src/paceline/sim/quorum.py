"""What votequorum says on one node: its own word, which may differ from another node's."""

from collections.abc import Iterable

from paceline.model.identifiers import NodeId
from paceline.replica.events import QuorumChanged, RingId


class Voter:
    """The votequorum of one Corosync, each node with one vote.

    With two nodes one vote is enough (`two_node`), and then `wait_for_all` holds: after a start,
    and whenever quorum was lost, all must be met once (or someone quorate who met all).
    A quorum device adds its votes to the expected ones, and turns `two_node` off.
    """

    def __init__(
        self, node_ids: tuple[NodeId, ...], *, waits_for_all: bool, device_votes: int = 0
    ) -> None:
        """Know the node list; nothing is quorate yet."""
        self._always_waits = waits_for_all
        self._present = 0
        self.configure(node_ids, device_votes)
        self.must_wait = self._waits
        self.is_quorate = False
        self.is_vetoed = False
        self.ring_id = RingId(0, 0)

    def configure(self, node_ids: tuple[NodeId, ...], device_votes: int = 0) -> None:
        """Take another node list, as a reload of corosync.conf brings it."""
        self._node_ids = node_ids
        self._device_votes = device_votes
        self._is_two_node = len(node_ids) == 2 and not device_votes
        self._expected = self._votes = len(node_ids) + device_votes
        self._waits = self._always_waits or self._is_two_node
        if self._present == len(node_ids):
            self.must_wait = False

    def expect(self, votes: int) -> None:
        """Expect so many votes, but never fewer than the members and the quorum device have.

        The device counts even if it does not vote. Source: `recalculate_quorum` in votequorum.c.
        """
        self._expected = max(votes, self._present + self._device_votes)

    @property
    def expected(self) -> int:
        """The votes that it expects."""
        return self._expected

    def suspend_device(self) -> None:
        """Count no votes for the quorum device, until a node is met that does."""
        self._device_votes = 0

    def meet(self, ring_id: RingId, present: Iterable["Voter"]) -> None:
        """Take in a new membership; `present` are the voters in it, this one too."""
        voters = list(present)
        self.ring_id = ring_id
        self._present = len(voters)
        self._device_votes = max(voter._device_votes for voter in voters)
        # A node that joins takes over what the quorate ones expect, even if that is less.
        quorate = [voter._expected for voter in voters if voter.is_quorate]
        self.expect(min(max(quorate, default=self._expected), self._votes))
        if self._present == len(self._node_ids) or any(
            voter.is_quorate and not voter.must_wait for voter in voters if voter is not self
        ):
            self.must_wait = False

    def judge(self, *, has_device: bool = False) -> QuorumChanged:
        """Decide anew and return the callback; who loses quorum waits for all again."""
        was_quorate = self.is_quorate
        votes = self._present + (self._device_votes if has_device else 0)
        quorum = 1 if self._is_two_node else self._expected // 2 + 1
        self.is_quorate = votes >= quorum and not self.must_wait and not self.is_vetoed
        if was_quorate and not self.is_quorate and not self.is_vetoed:
            self.must_wait = self._waits
        return QuorumChanged(
            ring_id=self.ring_id,
            is_quorate=self.is_quorate,
            quorum_votes=quorum,
            votes=tuple((node_id, 1) for node_id in self._node_ids),
            device_votes=self._device_votes,
            is_two_node=self._is_two_node,
        )
