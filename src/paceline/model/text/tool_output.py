"""What the tools of Corosync, sbd and booth print for people, read into values.

A line that is not understood is passed over: other releases print more. Source: the output of
Corosync 3.1, corosync-qdevice 3.0, sbd 1.5 and booth 1.0.
"""

import re
from collections.abc import Iterable
from typing import NamedTuple

from paceline.model.values.json import Json, JsonRecord

_FIELD = re.compile(r"^[ \t]*([A-Za-z][^:\n]*?)[ \t]*:[ \t]+(\S.*?)[ \t]*$", re.MULTILINE)
_MEMBER = re.compile(
    r"^ *(0x[0-9a-f]+|\d+) +(\d+) +(?:(NR|N?A,N?V,N?MW) +)?(\S+)( \(local\))?", re.MULTILINE
)


class Member(NamedTuple):
    """A line of corosync-quorumtool's members; a quorum device has the id 0."""

    node_id: int
    name: str
    votes: int
    is_local: bool
    qdevice: str | None

    @property
    def has_device_vote(self) -> bool:
        """Say whether the quorum device is alive on this member, and casts its vote there."""
        return (self.qdevice or "").startswith("A,V,")


class QuorumReport(NamedTuple):
    """The figures of `corosync-quorumtool -s` that decide quorum."""

    expected_votes: int
    needed_votes: int
    flags: tuple[str, ...]
    members: list[Member]


class Link(NamedTuple):
    """A link of this node, and to how many other nodes it is down."""

    number: int
    address: str
    disconnected: int
    is_faulty: bool


def read_fields(text: str) -> dict[str, Json]:
    """Return the lines `Some name: value` as `some_name`: numbers, truths and lists as such."""
    return _typed(_FIELD.findall(text))


def _typed(pairs: Iterable[tuple[str, str]]) -> dict[str, Json]:
    named = (("_".join(re.findall("[a-z0-9]+", name.lower())), text) for name, text in pairs)
    return {name: _value(name, text) for name, text in named}


def _value(name: str, text: str) -> Json:
    if name.endswith("node_list"):
        return [int(each) for each in re.findall(r"\d+", text)]
    if name.endswith("name"):
        return text
    return int(text) if text.isdecimal() else {"Yes": True, "No": False}.get(text, text)


def _blocks(heading: str, text: str) -> tuple[str, list[tuple[str, str]]]:
    """Return what stands before the first heading, and each heading's group with what follows."""
    head, *rest = re.split(heading, text, flags=re.MULTILINE)
    return head, list(zip(rest[::2], rest[1::2], strict=True))


# Corosync


def read_members(text: str) -> list[Member]:
    """Return the members that corosync-quorumtool lists."""
    return [
        Member(int(node_id, 0), name, int(votes), bool(local), device or None)
        for node_id, votes, device, name, local in _MEMBER.findall(text)
    ]


def quorum_record(text: str) -> JsonRecord:
    """Return what `corosync-quorumtool -s` says."""
    fields = read_fields(text.replace("Activity blocked", ""))
    fields["flags"] = str(fields.get("flags", "")).split()
    return {**fields, "members": [each._asdict() for each in read_members(text)]}


def read_quorum(text: str) -> QuorumReport | None:
    """Return the figures of `corosync-quorumtool -s`; None if the text does not have them."""
    fields = read_fields(text.replace("Activity blocked", ""))
    expected, needed = fields.get("highest_expected"), fields.get("quorum")
    if not isinstance(expected, int) or not isinstance(needed, int):
        return None
    return QuorumReport(
        expected, needed, tuple(str(fields.get("flags", "")).split()), read_members(text)
    )


def read_links(text: str) -> list[Link]:
    """Return the links of `corosync-cfgtool -s`."""
    return [
        Link(
            number=int(number),
            address="".join(re.findall(r"addr\s*= (\S+)", block)),
            disconnected=block.count("disconnected"),
            is_faulty="FAULTY" in block,
        )
        for number, block in _blocks(r"^LINK ID (\d+)", text)[1]
    ]


def device_record(text: str) -> JsonRecord:
    """Return what `corosync-qdevice-tool -s` says."""
    own, _, net = text.partition("Qdevice-net information")
    lists = [
        (name, " ".join(re.findall(r"Node ID = (\d+)", lines)))
        for name, lines in re.findall(r"(\w+ node list):\n((?: .*\n)+)", own)
    ]
    return {**read_fields(own), **_typed(lists), "net": read_fields(net)}


def arbiter_record(text: str) -> JsonRecord:
    """Return what `corosync-qnetd-tool -s` and `-l` say."""
    head, clusters = _blocks(r'^Cluster "(.*)":$', text)
    return {**read_fields(head), "clusters": [_served(name, block) for name, block in clusters]}


def read_arbiter_clients(text: str) -> dict[str, list[str]]:
    """Return the IP addresses of each cluster's nodes in `corosync-qnetd-tool -l`."""
    return {
        name: re.findall(r"Client address:\s+(?:::ffff:)?(\S+):\d+$", block, re.MULTILINE)
        for name, block in _blocks(r'^Cluster "(.*)":$', text)[1]
    }


def _served(name: str, text: str) -> JsonRecord:
    head, blocks = _blocks(r"^ +Node ID (\d+):$", text)
    nodes = [{"node_id": int(number), **read_fields(block)} for number, block in blocks]
    return {"name": name, **read_fields(head), "nodes": nodes}


# sbd and booth


def slot_records(text: str) -> list[Json]:
    """Return the slots of `sbd list`."""
    found = re.findall(r"^(\d+)\t(\S+)\t(\S+)\t?(\S*)", text, re.MULTILINE)
    return [
        {"slot": int(slot), "node": node, "message": message, "sender": sender or None}
        for slot, node, message, sender in found
    ]


def booth_record(tickets: str, peers: str, daemon: str) -> JsonRecord:
    """Return what `booth list`, `booth peers` and `booth status` say."""
    lines = [line for line in tickets.splitlines() if line.startswith("ticket: ")]
    settings = re.findall(r"""booth_(\w+)=("[^"]*"|'[^']*'|\S*)""", daemon)
    return {
        "tickets": [dict(re.findall(r"(\w+): ([^,]+)", line)) for line in lines],
        "peers": [_peer(*each) for each in _blocks(r"^(site|arbitrator) +", peers)[1]],
        "daemon": _typed((name, text.strip("'\"")) for name, text in settings),
    }


def _peer(kind: str, text: str) -> JsonRecord:
    address, _, last = text.partition("\n")[0].partition(", last recv: ")
    counts = {
        way.lower(): _typed(re.findall(r"(\w+):(\d+)", line))
        for way, line in re.findall(r"(Sent|Recv) (.*)", text)
    }
    return {"kind": kind, "address": address, "last_received": last, **counts}
