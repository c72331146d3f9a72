"""Who has quorum, by votequorum(5)."""

import pytest
from designs import ARBITER, TWO, Design

from paceline.foresight.survey.ring import find_ring
from paceline.model.corosync.corosync_conf import parse_corosync_conf


@pytest.mark.parametrize(
    ("nodes", "quorum", "side", "is_quorate"),
    [
        (2, "", "n1", False),
        (2, TWO, "n2", True),
        (3, TWO, "n2", False),
        (3, "expected_votes: 5", "n1 n2", False),
        (4, "auto_tie_breaker: 1", "n1 n3", True),
        (4, "auto_tie_breaker: 1", "n2 n4", False),
        (4, "auto_tie_breaker: 1\nauto_tie_breaker_node: highest", "n2 n4", True),
        (4, ARBITER, "n3 n4", True),
        (4, ARBITER, "n4", False),
        (4, ARBITER.replace("ffsplit", "lms"), "n4", True),
    ],
)
def test_side_has_quorum(nodes: int, quorum: str, side: str, is_quorate: bool) -> None:
    conf = parse_corosync_conf(Design(nodes, (), quorum).made().files.texts["corosync.conf"])
    ring = find_ring(conf, (), {})
    assert ring is not None
    assert ring.is_quorate(tuple(side.split()), has_device=True) is is_quorate
