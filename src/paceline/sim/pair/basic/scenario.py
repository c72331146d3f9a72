"""Draw long periods in which a node is gone or cut off, and further faults during them."""

from collections.abc import Iterator
from dataclasses import replace

from paceline.sim.chance import Chance
from paceline.sim.faults import Fault
from paceline.sim.options import RunOptions
from paceline.sim.world import FAULTS_FROM_MS

PERIODS = 2
_PERIOD_KINDS = [
    ("unplug", 30), ("blackout", 25), ("cut", 25), ("cable", 8), ("freeze", 6), ("shutdown", 6),
]  # fmt: skip
_FURTHER_KINDS = [
    ("server-dies", 25), ("crash", 25), ("kill-daemon", 15), ("shutdown", 8), ("kill-corosync", 7),
    ("change", 12), ("unplug", 8),
]  # fmt: skip
_GAPS_MS = [((35_000, 50_000), 70), ((0, 12_000), 30)]
"""Most faults are far enough apart for the judge to demand a recovery between them."""


def draw_pair(seed: int, given: RunOptions) -> RunOptions:
    """Return the options of one run. The seed decides whatever `given` leaves open."""
    chance = Chance(seed, "pair")
    has_fencing, devices = chance.percent(50), chance.pick(["bmc", "ipmi", "plain"])
    return replace(
        given,
        fencing=has_fencing if given.fencing is None else given.fencing,
        devices=given.devices or devices,
    )


def draw_periods(chance: Chance, count: int) -> tuple[Fault, ...]:
    """Return the faults of so many periods, in the order of time."""
    faults: list[Fault] = []
    at_ms = FAULTS_FROM_MS
    for _ in range(count):
        faults += _draw_period(chance, at_ms)
        at_ms = max(each.at_ms + each.lasts_ms for each in faults) + _gap_ms(chance)
    return tuple(sorted(faults, key=lambda each: each.at_ms))


def _draw_period(chance: Chance, from_ms: int) -> Iterator[Fault]:
    kind, (away, left) = chance.weighted(_PERIOD_KINDS), chance.shuffled([1, 2])
    at_ms = from_ms + _gap_ms(chance)
    for _ in range(chance.between(0, 3)):
        further = chance.weighted(_FURTHER_KINDS)
        node = chance.pick([away, left]) if kind == "cut" else left
        lasts_ms = _gap_ms(chance) if further == "unplug" else chance.between(500, 8_000)
        yield _fault(at_ms, further, node, lasts_ms)
        at_ms += _gap_ms(chance)
    if kind == "blackout":
        yield _fault(from_ms, "unplug", left, chance.between(500, 8_000))
    yield _fault(from_ms, "unplug" if kind == "blackout" else kind, away, at_ms - from_ms)


def _fault(at_ms: int, kind: str, node: int, lasts_ms: int) -> Fault:
    return Fault(at_ms, kind, (node,), lasts_ms, "ipmitool" if kind == "unplug" else "")


def _gap_ms(chance: Chance) -> int:
    return chance.between(*chance.weighted(_GAPS_MS))
