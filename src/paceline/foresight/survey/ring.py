"""What Corosync does when nodes are lost: how soon it notices, and who has quorum then.

Source: corosync.conf(5), votequorum(5), corosync-qdevice(8). Faults come at once here, so
last_man_standing has no time to act.
"""

from collections.abc import Mapping, Sequence

from msgspec import Struct

from paceline.cib.read_attributes import number_or
from paceline.model.corosync_conf import (
    Section,
    is_tie_breaker_ignored,
    read_link_numbers,
    read_nodes,
)
from paceline.model.node_name import find_name

TOKEN_MS = 3000
TOKEN_COEFFICIENT_MS = 650
CONSENSUS_PERCENT = 120
"""Corosync's defaults."""

Side = tuple[str, ...]
"""Members that see each other, in the order of their ids."""


class Ring(Struct, frozen=True, kw_only=True):
    """The members with their `votes`, in the order of their ids.

    `links` is empty where corosync.conf is not known. `owners` are members by their addresses.
    `tie_breaker` is the member whose half goes on, `device_favourite` that of the quorum device.
    """

    votes: Mapping[str, int]
    expected_votes: int
    token_ms: int
    notice_ms: int
    is_two_node: bool
    links: tuple[int, ...] = ()
    owners: Mapping[str, str] = {}
    tie_breaker: str = ""
    device_votes: int = 0
    device_favourite: str = ""

    def held(self, side: Side) -> int:
        """Return the votes of these members."""
        return sum(self.votes[name] for name in side)

    def has_majority(self, side: Side, *, has_device: bool) -> bool:
        """Say whether they hold more than half of all votes."""
        return 2 * (self.held(side) + self.device_votes * has_device) > self.expected_votes

    def is_quorate(self, side: Side, *, has_device: bool) -> bool:
        """Say whether they may go on; `has_device`: the quorum device votes for them."""
        if self.has_majority(side, has_device=has_device) or (self.is_two_node and side):
            return True
        return 2 * self.held(side) == self.expected_votes and self.tie_breaker in side

    def device_side(self, sides: Sequence[Side]) -> Side:
        """Return the side that a quorum device votes for."""
        return max(sides, key=lambda side: (len(side), self.device_favourite in side), default=())


def assumed_ring(members: Sequence[str]) -> Ring:
    """Return what `pcs cluster setup` makes of these nodes."""
    token_ms, notice_ms = _times_ms(Section(), len(members))
    return Ring(
        votes=dict.fromkeys(members, 1),
        expected_votes=len(members),
        token_ms=token_ms,
        notice_ms=notice_ms,
        is_two_node=len(members) == 2,
    )


def find_ring(conf: Section, members: Sequence[str], ids: Mapping[str, str]) -> Ring | None:
    """Return what a corosync.conf says; None where it is not about these members.

    `ids` are the members by their ids, for a file that has no names.
    """
    nodes = {}
    for node in sorted(read_nodes(conf), key=lambda each: each.nodeid):
        by_id = None if node.is_named else ids.get(str(node.nodeid))
        nodes[find_name(node.name, members) or by_id or node.name] = node
    if not nodes or not set(members) <= set(nodes):
        return None
    votes = {name: number_or(dict(n.options).get("quorum_votes"), 1) for name, n in nodes.items()}
    quorum = conf.whole("quorum")
    device = quorum.whole("device")
    device_votes = _device_votes(device, len(nodes))

    def favourite(word: str | None) -> str:
        names, first = list(nodes), (word or "").split()[:1]
        named = (name for name, node in nodes.items() if [str(node.nodeid)] == first)
        return next(named, names[-1] if word == "highest" else names[0])

    breaks_ties = quorum.find_option("auto_tie_breaker") == "1" and not is_tie_breaker_ignored(conf)
    is_two_node = quorum.find_option("two_node") == "1" and len(nodes) == 2
    token_ms, notice_ms = _times_ms(conf.whole("totem"), len(nodes))
    all_votes = sum(votes.values()) + device_votes
    return Ring(
        votes=votes,
        expected_votes=max(all_votes, number_or(quorum.find_option("expected_votes"), 0)),
        token_ms=token_ms,
        notice_ms=notice_ms,
        is_two_node=is_two_node and not breaks_ties and not device_votes,
        links=read_link_numbers(conf),
        owners={address: name for name, node in nodes.items() for address in node.addresses},
        tie_breaker=favourite(quorum.find_option("auto_tie_breaker_node")) if breaks_ties else "",
        device_votes=device_votes,
        device_favourite=favourite(device.whole("net").find_option("tie_breaker")),
    )


def _device_votes(device: Section, members: int) -> int:
    if device.find_option("model") is None:
        return 0
    is_last_man = device.whole("net").find_option("algorithm") == "lms"
    return number_or(device.find_option("votes"), members - 1 if is_last_man else 1)


def _times_ms(totem: Section, members: int) -> tuple[int, int]:
    """Return the token's time with so many members, and the time until a new ring stands."""
    step_ms = number_or(totem.find_option("token_coefficient"), TOKEN_COEFFICIENT_MS)
    token_ms = number_or(totem.find_option("token"), TOKEN_MS) + step_ms * max(0, members - 2)
    consensus_ms = number_or(totem.find_option("consensus"), token_ms * CONSENSUS_PERCENT // 100)
    return token_ms, token_ms + consensus_ms
