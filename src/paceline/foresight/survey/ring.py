"""What Corosync does when nodes are lost: how soon it notices, and who has quorum then."""

from collections.abc import Mapping, Sequence

from msgspec.structs import asdict, replace

from paceline.model.corosync.corosync_conf import (
    ConfNode,
    Section,
    read_link_numbers,
    read_nodes,
    with_nodes,
)
from paceline.model.corosync.ring_timers import AS_SET_UP, read_timers, with_step
from paceline.model.corosync.votes import Side, Votes, by_preference, configured_votes
from paceline.model.snapshot import Snapshot
from paceline.model.values.node_name import find_name

__all__ = ["Ring", "Side", "assumed_ring", "find_ring", "present_ring"]


class Ring(Votes, frozen=True, kw_only=True):
    """The votes of a cluster, with its timers and links.

    `links` is empty where corosync.conf is not known. `owners` are members by their addresses.
    `device_favourite` is the member whose half gets the quorum device's vote in a tie.
    """

    token_ms: int
    notice_ms: int
    links: tuple[int, ...] = ()
    owners: Mapping[str, str] = {}
    device_favourite: str = ""

    def device_side(self, sides: Sequence[Side]) -> Side:
        """Return the side that a quorum device votes for."""
        return max(sides, key=lambda side: (len(side), self.device_favourite in side), default=())


def assumed_ring(members: Sequence[str]) -> Ring:
    """Return what `pcs cluster setup` makes of these nodes on bare metal."""
    nodes = {
        name: ConfNode(name=name, nodeid=number, addresses=())
        for number, name in enumerate(members, start=1)
    }
    conf = with_nodes(Section(), tuple(nodes.values()))
    return _ring(with_step(conf, AS_SET_UP) if len(nodes) > 1 else conf, nodes, links=())


def present_ring(now: Snapshot, configured: Ring | None = None) -> Ring:
    """Return the ring with the members that a status shows, where Corosync cannot be asked."""
    names = [str(each.name) for each in now.configuration.nodes if each.kind == "member"]
    ring = configured or assumed_ring(names)
    present = [str(each.name) for each in now.status.nodes if each.is_member]
    side = tuple(name for name in ring.votes if name in present)
    return replace(ring, members=side, has_quorum=now.status.is_quorate)


def find_ring(conf: Section, members: Sequence[str], ids: Mapping[str, str]) -> Ring | None:
    """Return what a corosync.conf says; None where it is not about these members.

    `ids` are the members by their ids, for a file that has no names.
    """
    nodes = {}
    for node in read_nodes(conf):
        by_id = None if node.is_named else ids.get(str(node.nodeid))
        nodes[find_name(node.name, members) or by_id or node.name] = node
    if not nodes or not set(members) <= set(nodes):
        return None
    return _ring(conf, nodes, links=read_link_numbers(conf))


def _ring(conf: Section, nodes: Mapping[str, ConfNode], *, links: tuple[int, ...]) -> Ring:
    timers = read_timers(conf)
    choice = conf.whole("quorum").whole("device").whole("net").find_option("tie_breaker")
    return Ring(
        **asdict(configured_votes(conf, nodes)),
        token_ms=timers.token_ms,
        notice_ms=timers.noticed_ms,
        links=links,
        owners={address: name for name, node in nodes.items() for address in node.addresses},
        device_favourite=next(iter(by_preference(choice, nodes)), ""),
    )
