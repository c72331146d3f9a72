"""Which member of a merge must reset itself, because it was counted as off."""

import pytest

from paceline.replica.events import RingId
from paceline.replica.log.durability import ERA
from paceline.replica.log.entries import CountedOff, Hello, Lineage
from paceline.replica.log.stale_nodes import find_stale, follow_counted_off
from paceline.replica.log.tables import NodeRow, Presence, State

pytestmark = pytest.mark.safety("0.8.0")


def hello(number, *, epoch=5, **fields):
    usual = {"promised": epoch, "needs_fencing": True}
    return Hello(
        node=f"node{number}",
        node_id=number,
        boot_id=f"boot{number}",
        incarnation=1,
        number=1,
        version="",
        members=(),
        ring_id=RingId(1, 1),
        ring_nodes=(1, 2),
        is_quorate=True,
        quorum_votes=2,
        lineage=Lineage(epoch=epoch),
        **usual | fields,
    )


def off(number, boot=None, *, since=None):
    """Return that the other node has counted this one as off: by default in their present boots."""
    counted = CountedOff(
        node=f"node{number}",
        boot_id=f"boot{number}" if boot is None else boot,
        own_boot_id=since or f"boot{3 - number}",
    )
    return {"counted_off": (counted,)}


CONFIRMED = {"promised": 5 + ERA}
STALE = {
    "fenced": ({}, off(1)),
    "unseen": ({}, off(1, "")),
    "by a current node whose journal lags": ({"epoch": 6}, off(1) | {"is_current": True}),
    "by a later majority": (off(2), off(1) | {"epoch": 6, "electorate": (2, 3)}),
    "before a reboot": ({}, off(1, since="old")),
    "later than its own count": (off(2, "old"), off(1)),
    "confirmed": ({"epoch": 6}, off(1) | CONFIRMED),
    "confirmed in return": (off(2), off(1) | CONFIRMED),
}
NOT_STALE = {
    "merely cut off": ({}, {}),
    "runs nothing": ({"needs_fencing": False}, off(1)),
    "has booted": ({}, off(1, "old")),
    "unseen before a reboot": ({}, off(1, "", since="old") | CONFIRMED),
    "both counted off": (off(2), off(1)),
    "both, and the other was alone": (off(2), off(1) | {"epoch": 6, "electorate": (2,)}),
    "has been in a later view": ({"epoch": 6}, off(1)),
    "has confirmed another node since": (CONFIRMED, off(1)),
    "older release": ({"level": 8}, off(1)),
    "has fenced the other since": (off(2, "old"), off(1, since="old")),
}


@pytest.mark.parametrize(("own", "other"), STALE.values(), ids=STALE)
def test_node_is_stale(own, other):
    assert find_stale([hello(1, **own), hello(2, **other)]) == {"node1": "node2"}


@pytest.mark.parametrize(("own", "other"), NOT_STALE.values(), ids=NOT_STALE)
def test_no_node_is_stale(own, other):
    assert find_stale([hello(1, **own), hello(2, **other)]) == {}


@pytest.mark.parametrize(
    ("presence", "boot_id", "members", "is_kept"),
    [
        (Presence.UNSEEN, "", (), True),
        (Presence.OFF, "", (), True),
        (Presence.OFF, "boot1", ("node1",), False),
        (Presence.LOST, "boot1", (), False),
    ],
)
def test_count_is_kept_until_the_node_has_taken_part(presence, boot_id, members, is_kept):
    state, known = State(b""), off(1)["counted_off"]
    state.nodes.put("node1", NodeRow(name="node1", node_id=1, presence=presence, boot_id=boot_id))
    assert (known[0] in follow_counted_off(known, state, members, "boot2")) == is_kept
