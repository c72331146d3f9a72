"""What votequorum says of votes."""

from dataclasses import replace

from paceline.adapters.corosync.votequorum import Votes


def _votes(*, total: int, is_quorate: bool) -> Votes:
    return Votes(
        node_votes=1,
        expected=4,
        total=total,
        quorum=3,
        is_quorate=is_quorate,
        is_two_node=False,
        has_wait_for_all=False,
        device_votes=0,
        is_device_voting=False,
    )


def test_half_of_the_votes_is_enough_where_the_tie_breaker_gives_quorum() -> None:
    assert _votes(total=2, is_quorate=True).needed == 2
    assert _votes(total=2, is_quorate=False).needed == 3
    assert _votes(total=4, is_quorate=True).needed == 3


def test_tie_breaker_needs_half_while_the_corosync_of_a_leaving_node_still_runs() -> None:
    three_of_four = replace(_votes(total=3, is_quorate=True), breaks_ties=True)
    assert three_of_four.needed == 2
    assert replace(three_of_four, total=2, expected=2, quorum=2).needed == 1
    assert replace(three_of_four, total=3, expected=3, quorum=2).needed == 2
