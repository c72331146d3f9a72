"""The calculated false alarms, beside a link that is played ping by ping."""

import random

import pytest

from paceline.foresight.false_alarms import YEAR_MS, by_loss_a_year
from paceline.model.corosync.ring_timers import Timers

PINGS = 200_000


def played_a_year(timers: Timers, loss: float) -> float:
    """Return how often one link stays down for too long, by knet's rules without its backoff."""
    chance, is_up = random.Random(1), True
    alarms = pongs = heard_ms = down_ms = 0
    for now_ms in range(0, PINGS * timers.ping_ms, timers.ping_ms):
        if is_up and now_ms - heard_ms >= timers.ping_timeout_ms:
            is_up, pongs, down_ms = False, 0, now_ms
        if chance.random() >= loss:
            heard_ms, pongs = now_ms, pongs + 1
            if not is_up and pongs > timers.pong_count:
                is_up = True
                alarms += now_ms - down_ms > timers.room_ms
    return alarms * YEAR_MS / (PINGS * timers.ping_ms)


@pytest.mark.parametrize(
    ("token", "consensus", "timeout", "loss"), [(500, 200, 400, 0.1), (600, 300, 600, 0.2)]
)
def test_calculation_is_near_the_played_link_and_not_below_it(
    token: int, consensus: int, timeout: int, loss: float
) -> None:
    timers = Timers(
        token_ms=token, consensus_ms=consensus, ping_ms=200, ping_timeout_ms=timeout, pong_count=1
    )
    assert 1 <= by_loss_a_year(timers, [loss]) / played_a_year(timers, loss) <= 2
