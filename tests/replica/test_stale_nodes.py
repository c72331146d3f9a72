"""Which member of a merge must reset itself, because it was counted as off."""

import pytest

from paceline.replica.events import RingId
from paceline.replica.log.durability import ERA
from paceline.replica.log.entries import Hello, Lineage
from paceline.replica.log.stale_nodes import find_stale

pytestmark = pytest.mark.safety("0.8.0")


def hello(number, *, epoch=5, **fields):
    usual = {"promised": epoch, "electorate": (1, 2), "voters": (1, 2), "needs_fencing": True}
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


OFF = {"counted_off": ((1, "boot1"),)}
ALONE = {"electorate": (2,), "epoch": 6}


@pytest.mark.parametrize(
    ("own", "other"),
    [
        ({}, OFF),
        ({}, {"counted_off": ((1, ""),)}),
        ({}, ALONE),
        ({"counted_off": ((2, "an earlier boot"),)}, OFF),
        ({"epoch": 6}, OFF | {"promised": 5 + ERA}),
    ],
    ids=["fenced", "unseen", "by the journal", "later than its own", "confirmed"],
)
def test_node_is_stale(own, other):
    assert find_stale([hello(1, **own), hello(2, **other)]) == {"node1": "node2"}


@pytest.mark.parametrize(
    ("own", "other"),
    [
        ({}, {}),
        ({"needs_fencing": False}, OFF),
        ({}, {"counted_off": ((1, "an earlier boot"),)}),
        ({"counted_off": ((2, "boot2"),)}, OFF),
        ({"epoch": 6}, OFF),
        ({"level": 8}, OFF),
        ({"counted_off": ((2, "an earlier boot"),)}, ALONE),
        ({"electorate": (1,)}, ALONE | {"epoch": 5}),
        ({}, ALONE | {"is_damaged": True}),
        ({}, ALONE | {"voters": (1, 2, 3)}),
    ],
    ids=[
        "merely cut off",
        "runs nothing",
        "has booted",
        "both counted off",
        "has been in a later view",
        "older release",
        "has fenced the other since",
        "both went on alone",
        "damaged journal",
        "one of three",
    ],
)
def test_no_node_is_stale(own, other):
    assert find_stale([hello(1, **own), hello(2, **other)]) == {}
