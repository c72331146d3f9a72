"""Judge a history by what its clients got, with failover and without.

The judge knows the troubles, where the address was, and what each node could have served. It never
sees an observation, a decision or a mark, and imports nothing from the decision. It does not ask
whether the nodes could have known better: the tests list the accepted harm, with its size.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import StrEnum
from itertools import groupby

from paceline.sim.failover.layout import Layout
from paceline.sim.failover.site import REQUESTS_PER_S, Sample
from paceline.sim.failover.troubles import EVERYWHERE, PATHS, Kind, Trouble

TICK_MS = 100
ALL = 100

NOTICE_MS = 8_000
"""A change may be unknown for this long: a check's interval and timeout, and publishing."""
RECOVERY_MS = 2_000
"""A server that recovers this shortly before a move cannot have been seen to do so."""
WARM_MOVE_MS, COLD_MOVE_MS = 3_000, 7_000
"""The stops and starts of one move. A slow server's own start is added."""
OUTAGE_MS_MAX = 60_000
"""No outage lasts longer while another node could serve, apart from a cold server's own start."""
ALONE_MS_MAX = {
    Kind.CABLE: 4_000,
    **dict.fromkeys((Kind.DEAF, Kind.PORT_DROPS, Kind.PORT_REJECTS, Kind.DEAD_PATH), 17_000),
}
"""Until a move begins, if nothing else has gone wrong."""
PAUSE_MS = 120_000
"""The least time between two rounds of moves for the same troubles. It doubles."""
WARM_GREEN_MS, COLD_GREEN_MS = 45_000, 135_000
"""Until the next examination, or until a node that cannot be asked is trusted again."""
FAILURE_TIMEOUT_MS = 75_000
"""The cluster's own memory of a failed monitor or start, from the crash."""


class Rule(StrEnum):
    """What clients can expect."""

    NEEDLESS_MOVE = "needless-move"
    WORSE_OFF = "worse-off"
    NOT_SERVED = "not-served"
    RESTLESS = "restless"
    NOT_GREEN = "not-green"


@dataclass(frozen=True, slots=True)
class Violation:
    """A rule that was broken."""

    rule: Rule
    at_ms: int
    text: str
    size_ms: int = 0
    """The downtime, for the rules that limit it."""

    def __str__(self) -> str:
        """Describe it in one line."""
        return f"{self.rule} at {self.at_ms / 1000:.1f} s: {self.text}"


@dataclass(frozen=True, slots=True, kw_only=True)
class Move:
    """The address left `source` at `at_ms`, and its next stay, on `target`, ended at `until_ms`."""

    source: str
    target: str
    at_ms: int
    until_ms: int


def find_moves(samples: Sequence[Sample]) -> list[Move]:
    """Return the moves in a sample for each tick. A restart of the address in place is one too."""
    moves, source, left_ms, now_ms = [], "", 0, 0
    for holder, stay in groupby(each.holder for each in samples):
        now_ms += TICK_MS * len(list(stay))
        if holder and source:
            moves.append(Move(source=source, target=holder, at_ms=left_ms, until_ms=now_ms))
        if holder:
            source, left_ms = holder, now_ms
    return moves


class Judge:
    """Applies the rules to the samples of one play, which has one for each tick."""

    def __init__(self, layout: Layout, samples: Sequence[Sample]) -> None:
        """`samples` are from the play with failover."""
        self._layout, self._samples, self._moves = layout, samples, find_moves(samples)
        self._move_ms = WARM_MOVE_MS if layout.is_warm else COLD_MOVE_MS + layout.start_ms

    def find_harm(self, without: Sequence[Sample]) -> Iterator[Violation]:
        """Rule 1: no move leaves clients worse off than they are without failover."""
        for move in self._moves:
            what = f"the move from {move.source} to {move.target}"
            if self._is_needless(move):
                yield Violation(Rule.NEEDLESS_MOVE, move.at_ms, f"nothing was wrong before {what}")
                continue
            if (lost_ms := self._lost_ms(move, without)) > self._move_ms:
                text = f"{what} cost {_against(lost_ms, self._move_ms)}"
                yield Violation(Rule.WORSE_OFF, move.at_ms, text, lost_ms)

    def find_neglect(self) -> Iterator[Violation]:
        """Rule 2: clients are served if one node could serve them all for long enough."""
        for node, at_ms, until_ms in self._find_waits():
            if (waited_ms := until_ms - at_ms) > (allowed_ms := self._wait_ms_max(until_ms)):
                text = f"{node} could have served for {_against(waited_ms, allowed_ms)}"
                yield Violation(Rule.NOT_SERVED, at_ms, text, waited_ms)

    def longest_wait_ms(self) -> int:
        """Return the longest outage during which one node could have served all clients."""
        return max((until_ms - at_ms for _, at_ms, until_ms in self._find_waits()), default=0)

    def find_restlessness(self) -> Iterator[Violation]:
        """Limit the number of trials, and so their total cost, while the troubles stay the same."""
        until_ms = 0
        for _, ticks in groupby(self._samples, key=lambda each: each.troubles):
            same = list(ticks)
            at_ms, until_ms = until_ms, until_ms + TICK_MS * len(same)
            rounds = (1 + (until_ms - at_ms) // PAUSE_MS).bit_length()  # The pauses double.
            moves = [x for x in self._moves if at_ms <= x.at_ms < until_ms]
            count = sum(not self._is_preferred(each) for each in moves)
            # After a failed start, the scheduler moves the service on by itself.
            count -= sum(_has(same[0], node, Kind.BROKEN) for node in self._layout.nodes)
            if count > (allowed := rounds * self._layout.size):
                text = f"{count} moves for the same troubles ({allowed} are allowed)"
                yield Violation(Rule.RESTLESS, at_ms, text)

    def green_by_ms(self, troubles: Sequence[Trouble]) -> int:
        """Rule 3: return by when all must be well, and the overview must say so."""
        layout, repaired_ms = self._layout, max(each.until_ms for each in troubles)
        wait_ms = WARM_GREEN_MS if layout.is_warm and not layout.needs_address else COLD_GREEN_MS
        if layout.prefers_first:  # Each return that has failed doubles the distrust.
            wait_ms <<= sum(x.target == layout.first and x.at_ms < repaired_ms for x in self._moves)
        if any(each.kind in (Kind.CRASH, Kind.BROKEN) for each in troubles):
            wait_ms += FAILURE_TIMEOUT_MS
        return repaired_ms + wait_ms + 2 * layout.start_ms

    def _between(self, at_ms: int, until_ms: int) -> Sequence[Sample]:
        return self._samples[max(at_ms, 0) // TICK_MS : until_ms // TICK_MS + 1]

    def _before(self, move: Move) -> Sequence[Sample]:
        """A cold server is stopped before its address."""
        stop_ms = 0 if self._layout.is_warm else COLD_MOVE_MS - WARM_MOVE_MS
        return self._between(move.at_ms - NOTICE_MS - stop_ms, move.at_ms)

    def _is_preferred(self, move: Move) -> bool:
        return self._layout.prefers_first and move.source != move.target == self._layout.first

    def _is_needless(self, move: Move) -> bool:
        """Neither a spike nor a maintenance page is a reason to move."""
        first = self._layout.first
        is_called_off = first != move.source == move.target and any(
            _has(each, first, Kind.CABLE, Kind.BROKEN) for each in self._before(move)
        )
        if self._layout.prefers_first and is_called_off:
            return False  # The preference has called the service to a node that is broken.
        return not self._is_preferred(move) and all(
            move.source in each.intact for each in self._before(move)
        )

    def _lost_ms(self, move: Move, without: Sequence[Sample]) -> int:
        """Return the downtime that a move has added. A later trouble of its target is bad luck."""
        lost = 0
        for tick in range(move.at_ms // TICK_MS, move.until_ms // TICK_MS):
            own, other = self._samples[tick], without[tick]
            is_unlucky = any(
                each.node == move.target and each.at_ms > move.at_ms - NOTICE_MS
                for each in own.troubles
            )
            if is_unlucky and own.possible.get(move.target) != ALL:
                break
            if own.served < other.served and self._is_failover_wanted(own):
                lost += other.served - own.served
        return lost * TICK_MS // ALL + self._dropped_ms(move)

    def _dropped_ms(self, move: Move) -> int:
        """Return the server's time for the dropped requests, if it would have answered them."""
        first, last = self._before(move)[0], self._before(move)[-1]
        since = self._between(move.at_ms - RECOVERY_MS, move.at_ms)
        was_serving = all(move.source in each.intact for each in since)
        dropped = last.dropped - first.dropped if was_serving else 0
        return dropped * 1000 // REQUESTS_PER_S

    def _find_waits(self) -> Iterator[tuple[str, int, int]]:
        """Yield each node that could have ended an outage, with the time from and until when."""
        for node in self._layout.nodes:
            is_wanted = (
                each.served < ALL == each.possible.get(node) and self._is_failover_wanted(each)
                for each in self._samples
            )
            until_ms = 0
            for is_waiting, ticks in groupby(is_wanted):
                at_ms, until_ms = until_ms, until_ms + TICK_MS * len(list(ticks))
                if is_waiting:
                    yield node, at_ms, until_ms

    def _wait_ms_max(self, until_ms: int) -> int:
        """Return how long an outage that ends at this time may have lasted."""
        so_far = [*{x for each in self._between(0, until_ms) for x in each.troubles}]
        if len(so_far) == 1 and so_far[0].kind in ALONE_MS_MAX:
            return ALONE_MS_MAX[so_far[0].kind] + self._move_ms
        return OUTAGE_MS_MAX + (0 if self._layout.is_warm else self._layout.start_ms)

    def _is_failover_wanted(self, sample: Sample) -> bool:
        """The administrator can hold a service in place, or leave its server without a check."""
        holder, layout = sample.holder, self._layout
        if _has(sample, holder, Kind.UNMANAGED):
            return False
        if not holder or _has(sample, holder, *PATHS, Kind.GATEWAY, Kind.NO_ROUTE):
            return True
        is_checked = layout.checks > len(layout.wrong_checks)
        return is_checked and not _has(sample, holder, Kind.MAINTENANCE)


def _has(sample: Sample, node: str, *kinds: Kind) -> bool:
    return any(each.kind in kinds and each.node in (node, EVERYWHERE) for each in sample.troubles)


def _against(took_ms: int, allowed_ms: int) -> str:
    return f"{took_ms / 1000:.1f} s ({allowed_ms / 1000:.0f} s are allowed)"
