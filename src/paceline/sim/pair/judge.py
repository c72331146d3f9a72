"""Count the harm in a run, from its faults and from what machines and clients have shown.

The judge does not ask whether the cluster could have known better, so some harm is unavoidable.
Apart from `FORBIDDEN`, a count means something only beside that of another release.
"""

from bisect import bisect_right
from collections.abc import Callable, Collection, Iterator, Mapping
from enum import StrEnum
from itertools import groupby, pairwise

from paceline.sim.pair.history import NETWORK_FAULTS, NODES, POWER_FAULTS, History, Kind, Service
from paceline.sim.pair.record import Record, Scene


class Harm(StrEnum):
    """What is counted, the worst first."""

    SECOND_COPIES = "second copies"
    LOST_CHANGES = "lost changes"
    EXCEPTIONS = "exceptions"
    RESETS = "healthy nodes reset"
    CALLS = "outages that needed a person"
    LEFT_OUT = "nodes that did not return"
    DOWN_S = "seconds down while a node could serve"
    MOVES = "needless moves"
    TWO_HOLDERS_S = "seconds with two holders of the address"
    WRONG_HOOK_S = "seconds with the wrong last hook"
    NO_FAILBACK = "missed failbacks"

    @property
    def is_time(self) -> bool:
        """Whether it counts seconds, and not events."""
        return self in (Harm.DOWN_S, Harm.TWO_HOLDERS_S, Harm.WRONG_HOOK_S)


Harms = Mapping[Harm, int]
FORBIDDEN = (Harm.SECOND_COPIES, Harm.LOST_CHANGES, Harm.EXCEPTIONS)

CALL_MS = 170_000
"""Somebody is called when clients have waited for nearly three minutes. Any seed can show that."""
BLIP_MS = 1_000
"""Clients would rather sit out a shorter fault than lose their connections."""
BLAME_MS = 45_000
"""For this long after its repair, a fault explains why its node stops serving."""

_PASSING = NETWORK_FAULTS | {Kind.PAUSE, Kind.HANG, Kind.ERRORS, Kind.FIREWALL}
"""When these end, the node serves as before."""
_DISABLING = _PASSING | POWER_FAULTS | {Kind.NO_START}
_UNHEALTHY = POWER_FAULTS | {Kind.PAUSE, Kind.COROSYNC, Kind.CABLE, Kind.RACK}
_REASONS_TO_MOVE = _DISABLING | {Kind.SERVER_DIES, Kind.COROSYNC}


def judge(history: History, record: Record) -> Harms:
    """Return the count of each harm."""
    setup = history.setup

    def spans_ms(is_wrong: Callable[[int, Scene], bool]) -> list[int]:
        return list(_find_spans_ms(history, record, is_wrong))

    def runs_twice(_: int, scene: Scene) -> bool:
        may_share = setup.service is Service.STATELESS
        return len(scene.writing) > 1 or (len(scene.holding) > 1 and not may_share)

    def is_down(at_ms: int, scene: Scene) -> bool:
        return not scene.serving and not all(_has(history, x, _DISABLING, at_ms) for x in NODES)

    def has_two_holders(_: int, scene: Scene) -> bool:
        return len(scene.holding & scene.connected) > 1

    def has_wrong_hook(_: int, scene: Scene) -> bool:
        return setup.has_commands and bool((scene.holding ^ scene.hooked) & scene.connected)

    outages_ms, (_, last) = spans_ms(is_down), record.scenes[-1]
    has_late_copy = any(runs_twice(record.end_ms, each) for each in record.last_scenes)
    return {
        Harm.SECOND_COPIES: len(spans_ms(runs_twice)) or int(has_late_copy),
        Harm.LOST_CHANGES: len(record.acknowledged - record.kept),
        Harm.EXCEPTIONS: len(record.exceptions),
        Harm.RESETS: sum(not _has(history, x, _UNHEALTHY, at_ms) for at_ms, x in record.resets),
        Harm.CALLS: sum(each >= CALL_MS for each in outages_ms),
        Harm.LEFT_OUT: len(record.left_out),
        Harm.DOWN_S: _seconds(outages_ms),
        Harm.MOVES: sum(not _has_reason(history, *each) for each in _find_moves(record)),
        Harm.TWO_HOLDERS_S: _seconds(spans_ms(has_two_holders)),
        Harm.WRONG_HOOK_S: _seconds(spans_ms(has_wrong_hook)),
        Harm.NO_FAILBACK: int(setup.preferred not in ("", last.serving)),
    }


def _seconds(spans_ms: list[int]) -> int:
    return (sum(spans_ms) + 500) // 1000


def _has(history: History, node: str, kinds: Collection[Kind], at_ms: int) -> bool:
    """Say whether a node suffers from such a fault."""
    return any(
        fault.kind in kinds and fault.concerns(node) and fault.at_ms <= at_ms < end_ms
        for fault, end_ms in zip(history.faults, _find_ends_ms(history), strict=True)
    )


def _find_ends_ms(history: History) -> Iterator[int]:
    """Yield when each fault's node has recovered. After a loss of power, it must boot first."""
    for fault in history.faults:
        yield fault.end_ms + (history.setup.boot_ms if fault.kind in POWER_FAULTS else 0)


def _find_spans_ms(
    history: History, record: Record, is_wrong: Callable[[int, Scene], bool]
) -> Iterator[int]:
    """Yield the length of each unbroken time in which something was wrong."""
    changes = [at_ms for at_ms, _ in record.scenes]
    moments = {*changes, *(x.at_ms for x in history.faults), *_find_ends_ms(history), record.end_ms}

    def is_wrong_during(step: tuple[int, int]) -> bool:
        _, scene = record.scenes[bisect_right(changes, step[0]) - 1]
        return is_wrong(step[0], scene)

    steps = pairwise(sorted(each for each in moments if each <= record.end_ms))
    for was_wrong, span in groupby(steps, is_wrong_during):
        if was_wrong:
            yield sum(until_ms - from_ms for from_ms, until_ms in span)


def _find_moves(record: Record) -> Iterator[tuple[str, int, int]]:
    """Yield the node that clients left, when it last served, and when the other began to."""
    source, left_ms = "", 0
    for (_, before), (at_ms, scene) in pairwise(record.scenes):
        if before.serving:
            source, left_ms = before.serving, at_ms
        if source and scene.serving not in ("", source):
            yield source, left_ms, at_ms


def _has_reason(history: History, source: str, left_ms: int, arrived_ms: int) -> bool:
    recent = [x for x in history.faults if x.at_ms <= arrived_ms and left_ms <= x.end_ms + BLAME_MS]
    is_failback = history.setup.preferred not in ("", source)
    was_asked = any(each.kind is Kind.MOVE and each.node != source for each in recent)
    was_faulty = any(
        each.kind in _REASONS_TO_MOVE and each.concerns(source)
        for each in recent
        if each.kind not in _PASSING or each.lasts_ms >= BLIP_MS
    )
    return is_failback or was_asked or was_faulty
