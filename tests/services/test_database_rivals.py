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
