"""How often timers would lose a node that lives, by what the nodes saw.

Pauses are counted as they were. Packets that are lost by chance do harm too seldom to be waited
for, so that is calculated, as if each were lost by itself; a burst shows as a silence.
"""

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from itertools import groupby
from math import comb, prod

from paceline.model.corosync.ring_record import DAY_MS, PAUSE_MS_MIN, LinkSeen, Seen
from paceline.model.corosync.ring_timers import JOIN_MS, RETRANSMITS, Timers

YEAR_MS = 365 * DAY_MS
MARGIN = 2
"""Timers have to bear so many times the longest pause that was seen."""
A_YEAR_MAX = 0.1
LINK_FAILURES_A_YEAR = 1
"""Assumed: how often the link in use fails for good, and the next one has to take over."""
BACKOFF_MS = 9000
"""So long after a link was down knet is up to ten times as slow to give it up again."""
ROUND_TRIPS = 4
"""So many have to fit into the consensus, and into a ping's time limit."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Verdict:
    """`by_pauses` is how many pauses were too long; `by_loss_a_year` is an expectation."""

    timers: Timers
    by_pauses: int
    by_loss_a_year: float
    has_margin: bool

    @property
    def is_safe(self) -> bool:
        """Say whether these timers can be advised."""
        return self.has_margin and self.by_loss_a_year <= A_YEAR_MAX


def judge(timers: Timers, nodes: Collection[Seen]) -> Verdict:
    """Return what would have come of these timers."""
    delay_ms = max((link.delay_us for seen in nodes for link in seen.links), default=0) // 1000
    borne_ms = timers.borne_ms - delay_ms
    standstills = [pause for seen in nodes for pause in seen.standstills.items()]
    silences = [pause for seen in nodes for pause in seen.silences.items()]
    longest_ms = max((length for length, _ in (*standstills, *silences)), default=PAUSE_MS_MIN)
    is_near = ROUND_TRIPS * delay_ms <= min(timers.consensus_ms, timers.ping_timeout_ms)
    return Verdict(
        timers=timers,
        # Not their sum: one node's standstill is another one's silence.
        by_pauses=max(
            sum(count for length, count in pauses if length > borne_ms)
            for pauses in (standstills, silences)
        ),
        by_loss_a_year=sum(
            by_loss_a_year(timers, [loss_of(link) for link in links])
            for seen in nodes
            for _, links in groupby(seen.links, key=lambda link: link.node_id)
        ),
        has_margin=is_near and MARGIN * longest_ms <= borne_ms,
    )


def loss_of(link: LinkSeen) -> float:
    """Return the chance that a ping gets no answer."""
    return link.lost / max(1, link.pings)


def by_loss_a_year(timers: Timers, losses: Sequence[float]) -> float:
    """Return how often one node is cut off from another, by the loss on each link between them."""
    misses = max(1, -(-timers.ping_timeout_ms // timers.ping_ms) - 1)
    worst = max(losses)
    all_down = prod(loss**misses * _stays_down(timers, loss) for loss in losses)
    token_and_joins = worst ** (RETRANSMITS + timers.consensus_ms // JOIN_MS)
    slow_to_switch = min(1.0, worst**misses * BACKOFF_MS / timers.ping_ms)
    return (
        all_down * YEAR_MS / timers.ping_ms
        + token_and_joins * YEAR_MS / max(1, timers.hold_ms)
        + (slow_to_switch * LINK_FAILURES_A_YEAR if len(losses) > 1 else 0)
    )


def _stays_down(timers: Timers, loss: float) -> float:
    """Return the chance that a link is not up again in time; it takes one pong above the count."""
    pings = max(0, -(-timers.room_ms // timers.ping_ms))
    return sum(
        comb(pings, pongs) * (1 - loss) ** pongs * loss ** (pings - pongs)
        for pongs in range(min(pings, timers.pong_count) + 1)
    )
