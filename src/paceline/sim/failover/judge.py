"""Judge a history by what its clients got, with failover and without.

The judge knows the troubles, where the address was, and what each node could have served. It never
sees an observation, a decision or a mark, and shares no constant with the decision.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import StrEnum
from itertools import groupby

from paceline.sim.failover.layout import Layout
from paceline.sim.failover.site import REQUESTS_PER_S, Sample
from paceline.sim.failover.troubles import EVERYWHERE, PATHS, SPIKES, Kind, Trouble

TICK_MS = 100
ALL = 100

NOTICE_MS = 8_000
"""A change may be unknown for this long: a check's interval and timeout, and publishing."""
RECOVERY_MS = 2_000
"""A server that recovers this shortly before a move cannot have been seen to do so."""
WARM_MOVE_MS, COLD_MOVE_MS = 3_000, 7_000
"""The stops and starts of one move. A slow server's own start is added."""
CABLE_MS, OUTAGE_MS = 4_000, 17_000
"""Until a move begins: after a lost carrier, and after any other trouble."""
LOAD_MS, LOAD_MEMORY_MS = 30_000, 90_000
"""Further patience if load may be the cause, and how long after a spike it may be."""
TRIAL_MS, LONG_TRIAL_MS = 30_000, 70_000
"""A cold server may need time for its first answer: more to open its port, or at a second try."""
PAUSE_MS = 30_000
"""Before a node is tried again. Pauses double, so the time since the first move is added."""
LONG_PAUSE_MS = 480_000
"""The same if every node serves some clients, so that each trial interrupts them."""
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
            lost_ms, allowed_ms = self._lost_ms(move, without), self._move_ms + self._trial_ms(move)
            if lost_ms > allowed_ms:
                text = f"{what} cost {_against(lost_ms, allowed_ms)}"
                yield Violation(Rule.WORSE_OFF, move.at_ms, text)

    def find_neglect(self) -> Iterator[Violation]:
        """Rule 2: clients are served if one node could serve them all for long enough."""
        for node in self._layout.nodes:
            is_wanted = (
                each.served < ALL == each.possible.get(node)
                and not (self._is_excused(each, node) or _is_busy(each))
                for each in self._samples
            )
            until_ms = 0
            for is_waiting, ticks in groupby(is_wanted):
                at_ms, until_ms = until_ms, until_ms + TICK_MS * len(list(ticks))
                if is_waiting and until_ms - at_ms > (ms := self._wait_ms(node, at_ms, until_ms)):
                    text = f"{node} could have served for {_against(until_ms - at_ms, ms)}"
                    yield Violation(Rule.NOT_SERVED, at_ms, text)

    def find_restlessness(self) -> Iterator[Violation]:
        """Limit the number of trials, and so their total cost, while the troubles stay the same."""
        until_ms = 0
        for _, ticks in groupby(self._samples, key=lambda each: each.troubles):
            same = list(ticks)
            at_ms, until_ms = until_ms, until_ms + TICK_MS * len(same)
            has_clients = any(min(each.possible.values(), default=0) > 0 for each in same)
            pause_ms = LONG_PAUSE_MS if has_clients else PAUSE_MS
            rounds = (1 + (until_ms - at_ms) // pause_ms).bit_length()  # The pauses double.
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
            if own.served < other.served and not self._is_excused(own, other.holder):
                lost += other.served - own.served
        return lost * TICK_MS // ALL + self._dropped_ms(move)

    def _dropped_ms(self, move: Move) -> int:
        """Return the server's time for the dropped requests, if it would have answered them."""
        first, last = self._before(move)[0], self._before(move)[-1]
        since = self._between(move.at_ms - RECOVERY_MS, move.at_ms)
        was_serving = all(move.source in each.intact for each in since)
        dropped = last.dropped - first.dropped if was_serving else 0
        return dropped * 1000 // REQUESTS_PER_S

    def _trial_ms(self, move: Move) -> int:
        """Return how long it may take to find that a move has not helped."""
        load_ms = self._load_ms(move.at_ms, move.until_ms)
        if self._layout.is_warm:
            # A warm server can be asked, unless the service has to leave at once, or the question
            # cannot cross the network.
            is_blind = any(
                move.source not in each.possible
                or _has(each, move.source, *PATHS, Kind.PORT_DROPS, Kind.PORT_REJECTS)
                or _has(each, move.target, Kind.API_DOWN)
                for each in self._before(move)
            )
            is_trial = is_blind or self._is_preferred(move) or self._is_untried(move)
            return OUTAGE_MS + load_ms if is_trial else 0
        stay = self._between(move.at_ms, move.until_ms)
        is_deaf = any(_has(each, move.target, Kind.DEAF) for each in stay)
        is_again = any(x.target == move.target and x.at_ms < move.at_ms for x in self._moves)
        return LONG_TRIAL_MS if is_deaf or is_again else TRIAL_MS + load_ms

    def _detour_ms(self, move: Move) -> int:
        """A target that fails as the service arrives is a second outage, with its own wait."""
        is_unlucky = any(
            each.node == move.target and each.at_ms > move.at_ms - RECOVERY_MS
            for each in self._before(move)[-1].troubles
        )
        outage_ms = OUTAGE_MS + self._load_ms(move.at_ms, move.until_ms) if is_unlucky else 0
        return max(self._trial_ms(move), outage_ms)

    def _is_untried(self, move: Move) -> bool:
        """Say whether no client is served, and the target has not served since it booted.

        Its server then looks like one that listens only at the virtual IP.
        """
        if any(each.served for each in self._before(move)):
            return False
        for each in reversed(self._between(0, move.at_ms)):
            if _has(each, move.target, Kind.POWER):
                return True
            if each.possible.get(move.target):
                break
        return False

    def _load_ms(self, at_ms: int, until_ms: int) -> int:
        """Requests that pile up behind a hung backend look like load too."""
        kinds = (*SPIKES, Kind.STUCK) if self._layout.is_busy else SPIKES
        recent = self._between(at_ms - LOAD_MEMORY_MS, until_ms)
        return LOAD_MS if any(x.kind in kinds for each in recent for x in each.troubles) else 0

    def _hangs_again(self, at_ms: int) -> bool:
        """Say whether the active server has answered between two hangs, as if it were busy."""
        now = self._samples[at_ms // TICK_MS]
        return _has(now, now.holder, Kind.FROZEN, Kind.STUCK) and any(
            (x.kind, x.node) == (Kind.FROZEN, now.holder) and x.until_ms <= at_ms
            for each in self._between(at_ms - NOTICE_MS, at_ms)
            for x in each.troubles
        )

    def _wait_ms(self, node: str, at_ms: int, until_ms: int) -> int:
        """Return how long clients may have to wait for a node that could serve them."""
        layout, waiting = self._layout, self._between(at_ms, until_ms - TICK_MS)
        is_cable = all(_has(each, waiting[0].holder, Kind.CABLE) for each in waiting)
        load_ms = LOAD_MS if self._hangs_again(at_ms) else self._load_ms(at_ms, until_ms)
        wait_ms = CABLE_MS if is_cable else OUTAGE_MS + load_ms
        if any(len(each.possible) < layout.size for each in waiting):
            wait_ms += NOTICE_MS  # The service may first be offered to a node that is forbidden.
        holder = waiting[0].holder
        has_crashed = any(_has(each, holder, Kind.CRASH) for each in waiting[: wait_ms // TICK_MS])
        if not layout.is_warm and has_crashed and any(_has(x, holder, Kind.DEAF) for x in waiting):
            wait_ms += LONG_TRIAL_MS  # After a restart, a closed port may be a slow start.
        detours = [
            each
            for each in self._moves
            if each.target not in (node, each.source) and each.at_ms < until_ms
            if each.until_ms > at_ms and each.at_ms + LONG_TRIAL_MS > at_ms
        ]
        wait_ms += sum(self._detour_ms(x) + self._move_ms for x in detours[: layout.size - 1])
        if any(each.target == node and each.until_ms < until_ms for each in self._moves):
            wait_ms += PAUSE_MS + max(0, at_ms - self._moves[0].at_ms)
        return wait_ms + self._move_ms

    def _was_last_seen_cut_off(self, sample: Sample, node: str) -> bool:
        """Say whether a node's API service failed while the node was off the network."""
        return any(
            _has(each, node, *PATHS)
            for down in sample.troubles
            if (down.kind, down.node) == (Kind.API_DOWN, node)
            for each in self._between(down.at_ms, down.at_ms)
        )

    def _is_excused(self, sample: Sample, node: str) -> bool:
        """Say whether the service should not go to a better node, or no node can know that."""
        holder, layout = sample.holder, self._layout
        if _has(sample, holder, Kind.UNMANAGED, Kind.API_DOWN):
            return True
        if not holder:
            return not sample.possible
        # A node without a route still serves its own network.
        has_clients = sample.served > 0 or _has(sample, holder, Kind.NO_ROUTE)
        if has_clients and not layout.is_warm and _has(sample, node, Kind.NOT_READY):
            return True  # By all that is known, a trial would break the first rule.
        if _has(sample, holder, Kind.CABLE):
            return self._was_last_seen_cut_off(sample, node)
        if _has(sample, node, Kind.API_DOWN):
            return True
        if _has(sample, holder, *PATHS, Kind.GATEWAY, Kind.NO_ROUTE):
            # Two nodes that hear nobody cannot tell which of them is cut off.
            heard = [x for x in layout.nodes if not _has(sample, x, *PATHS, Kind.POWER)]
            return not layout.has_gateway and len(heard) < 2
        if len(layout.wrong_checks) >= layout.checks:
            return True
        is_blocked = _has(sample, holder, Kind.PORT_DROPS, Kind.PORT_REJECTS)
        return _has(sample, holder, Kind.MAINTENANCE, Kind.DNS) or (
            is_blocked and _has(sample, node, Kind.DNS)
        )


def _is_busy(sample: Sample) -> bool:
    """A server that completes requests in a spike has to stay, also if one of its pages fails."""
    holder = sample.holder
    is_reached = bool(holder) and not _has(sample, holder, *PATHS, Kind.GATEWAY, Kind.NO_ROUTE)
    return sample.served > 0 and is_reached and _has(sample, holder, *SPIKES)


def _has(sample: Sample, node: str, *kinds: Kind) -> bool:
    return any(each.kind in kinds and each.node in (node, EVERYWHERE) for each in sample.troubles)


def _against(took_ms: int, allowed_ms: int) -> str:
    return f"{took_ms / 1000:.1f} s ({allowed_ms / 1000:.0f} s are allowed)"
