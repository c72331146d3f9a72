"""Count votes as Corosync does. Everything that predicts quorum uses `Votes.is_quorate`.

last_man_standing lowers the expected votes some seconds after a loss. It cannot help with the loss
that is predicted; its effect on earlier ones is in the figures of the running Corosync.

Source: votequorum(5), corosync-qdevice(8).
"""

from collections.abc import Collection, Mapping

from msgspec import Struct

from paceline.model.corosync.corosync_conf import (
    TWO_NODES,
    ConfNode,
    Section,
    is_tie_breaker_ignored,
)
from paceline.model.values.numbers import clamped_int

DEVICE_VOTES_KEY = "quorum.device.votes"
"""The quorum device's votes in the database of a running Corosync (cmap)."""

Side = tuple[str, ...]
"""Nodes that see each other, in the order of their ids."""


class Votes(Struct, frozen=True, kw_only=True):
    """The votes of a cluster, and the membership from which a prediction starts."""

    votes: Mapping[str, int]
    """The votes of each configured node, in the order of their ids."""
    expected_votes: int
    needed_votes: int
    members: Side
    """The nodes in Corosync's membership now."""
    has_quorum: bool = True
    """Whether Corosync gives the members quorum now."""
    waits_for_all: bool = False
    is_two_node: bool = False
    tie_breakers: Side = ()
    """With auto_tie_breaker, the first of these that is a member decides which half goes on."""
    device_votes: int = 0
    without_device: Side = ()
    """The members that do not get the vote of the configured quorum device."""
    without_daemon: Side = ()
    """The members on which only Corosync runs."""

    def held(self, side: Collection[str], *, has_device: bool = False) -> int:
        """Return the votes of these nodes. The device counts only if it votes for all of them."""
        counts = has_device and not any(name in self.without_device for name in side)
        return sum(self.votes[name] for name in side) + self.device_votes * counts

    def has_majority(self, side: Side, *, has_device: bool) -> bool:
        """Say whether these nodes hold more than half of the expected votes."""
        return 2 * self.held(side, has_device=has_device) > self.expected_votes

    def is_quorate(self, side: Side, *, has_device: bool = True) -> bool:
        """Say whether Corosync gives these nodes quorum if they become the membership.

        `has_device` is False for a partition that the quorum device does not choose.
        """
        held = self.held(side, has_device=has_device)
        if not side or (self.waits_for_all and not self.has_quorum and held < self.expected_votes):
            return False
        if held >= self.needed_votes:
            return True
        decider = next((name for name in self.tie_breakers if name in self.members), None)
        is_half = held == self.expected_votes // 2
        may_others_win = len(self.members) - len(side) >= self.needed_votes
        return self.has_quorum and is_half and not may_others_win and decider in side

    def keeps_quorum(self, gone: Collection[str] = (), idle: Collection[str] = ()) -> bool:
        """Say whether resources can run when nodes are `gone`, and the daemons of `idle` stop."""
        return self.may_run(tuple(name for name in self.members if name not in gone), idle)

    def may_run(self, side: Side, idle: Collection[str] = (), *, has_device: bool = True) -> bool:
        """Say whether resources can run if these nodes become the membership.

        Corosync must have quorum, and the nodes with a daemon must hold the votes for it.
        """
        active = [name for name in side if name not in idle and name not in self.without_daemon]
        needed = daemon_votes_needed(
            total=self.held(side, has_device=has_device),
            expected=self.expected_votes,
            needed=self.needed_votes,
            breaks_ties=bool(self.tie_breakers),
        )
        is_held = bool(active) and self.held(active, has_device=has_device) >= needed
        return self.is_quorate(side, has_device=has_device) and is_held

    def loses_quorum(self, gone: Collection[str] = (), idle: Collection[str] = ()) -> bool:
        """Say whether this takes quorum from nodes that have it and go on running."""
        staying = set(self.members).difference(gone, idle, self.without_daemon)
        return bool(staying) and self.keeps_quorum() and not self.keeps_quorum(gone, idle)


def daemon_votes_needed(*, total: int, expected: int, needed: int, breaks_ties: bool) -> int:
    """Return how many votes the nodes with a daemon must hold while Corosync has quorum.

    With auto_tie_breaker half can be enough, as it is for Corosync. A node's daemon stops before
    its Corosync, and the others must not stop their resources in between.
    """
    if breaks_ties:
        needed = min(needed, max(1, expected // 2, total - needed + 1))
    return min(needed, total)


def configured_votes(conf: Section, nodes: Mapping[str, ConfNode]) -> Votes:
    """Return the votes of a corosync.conf with all nodes up. `nodes` are its nodes by name."""
    names = tuple(sorted(nodes, key=lambda name: nodes[name].nodeid))
    votes = {name: _number(dict(nodes[name].options).get("quorum_votes"), 1) for name in names}
    quorum = conf.whole("quorum")
    device_votes = _device_votes(quorum.whole("device"), sum(votes.values()))
    expected = max(
        sum(votes.values()) + device_votes, _number(quorum.find_option("expected_votes"), 0)
    )
    breaks_ties = quorum.find_option("auto_tie_breaker") == "1" and not is_tie_breaker_ignored(conf)
    is_two_node = quorum.find_option("two_node") == "1" and len(names) == TWO_NODES
    is_two_node = is_two_node and not breaks_ties and not device_votes
    return Votes(
        votes=votes,
        expected_votes=expected,
        needed_votes=1 if is_two_node else expected // 2 + 1,
        members=names,
        waits_for_all=bool(_number(quorum.find_option("wait_for_all"), int(is_two_node))),
        is_two_node=is_two_node,
        tie_breakers=read_tie_breakers(conf, nodes) if breaks_ties else (),
        device_votes=device_votes,
    )


def read_tie_breakers(conf: Section, nodes: Mapping[str, ConfNode]) -> Side:
    """Return the nodes in the order in which auto_tie_breaker would prefer them."""
    return by_preference(conf.whole("quorum").find_option("auto_tie_breaker_node"), nodes)


def by_preference(choice: str | None, nodes: Mapping[str, ConfNode]) -> Side:
    """Return the nodes that `lowest` (the default), `highest` or a list of ids names, in order."""
    names = {str(nodes[name].nodeid): name for name in nodes}
    if choice in (None, "lowest", "highest"):
        return tuple(names[each] for each in sorted(names, key=int, reverse=choice == "highest"))
    return tuple(names[each] for each in (choice or "").split() if each in names)


def _device_votes(device: Section, node_votes: int) -> int:
    if device.find_option("model") is None:
        return 0
    is_last_man = device.whole("net").find_option("algorithm") == "lms"
    return _number(device.find_option("votes"), node_votes - 1 if is_last_man else 1)


def _number(text: str | None, default: int) -> int:
    return clamped_int(text) if text is not None and text.isdecimal() else default
