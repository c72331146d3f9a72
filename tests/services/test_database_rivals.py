"""An absent node can replace a primary only if it is unfenced, and may have quorum."""

import pytest

from paceline.model.status import ClusterStatus, NodeStatus
from paceline.services.databases import _find_rivals


@pytest.mark.parametrize(
    ("members", "is_unclean", "is_rival"),
    [("a", True, True), ("a", False, False), ("ab", True, False)],
)
def test_only_an_unfenced_half_is_a_rival_of_a_quorate_partition(members, is_unclean, is_rival):
    present = (NodeStatus(name=name, is_member=True) for name in members)
    nodes = (*present, NodeStatus(name="z", is_unclean=is_unclean))
    assert ("z" in _find_rivals(ClusterStatus(now_ms=0, is_quorate=True, nodes=nodes))) == is_rival


@pytest.mark.parametrize("is_quorate", [False, True])
def test_the_half_that_a_quorum_device_has_chosen_has_no_rival(is_quorate):
    nodes = (NodeStatus(name="a", is_member=True), NodeStatus(name="z", is_unclean=True))
    status = ClusterStatus(now_ms=0, is_quorate=is_quorate, is_quorum_exclusive=True, nodes=nodes)
    assert bool(_find_rivals(status)) != is_quorate
