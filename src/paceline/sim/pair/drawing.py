"""Draw the history of a seed: a set-up, and a few incidents that repeat and overlap.

Playing a day takes minutes, and the clock cannot jump: to the product that would be a stall. So
each seed draws for how long it plays a stretch in which no fault begins or ends, and the rest is
cut from the history. One seed in n plays n times `QUIET_MS_MIN`. Thus each doubling of the length
costs about the same processor time, and some seeds outlast any timer without knowing it.
"""

from collections.abc import Iterator, Sequence

from paceline.sim.chance import Chance
from paceline.sim.pair.history import (
    NODES,
    Fault,
    Fencing,
    History,
    Kind,
    Service,
    Setup,
    cut_quiet_time,
)

FAULT_MS_MIN, FAULT_MS_MAX = 100, 86_400_000
GAP_MS_MIN, GAP_MS_MAX = 1_000, 900_000
QUIET_MS_MIN = 180_000
_FENCINGS = {Fencing.NONE: 3, Fencing.BMC: 3, Fencing.WATCHDOG: 1, Fencing.FALLBACK: 1}
_REPEATS = [(1, 60), (2, 20), (3, 12), (4, 8)]
_COMMON = (Kind.UNPLUG, Kind.PAUSE, Kind.CABLE, Kind.RACK, Kind.SWITCH)
"""These are drawn twice as often: to the other node they look alike, but need different answers."""


def draw_history(
    seed: int,
    *,
    fencings: Sequence[Fencing] = tuple(Fencing),
    services: Sequence[Service] = tuple(Service),
    incidents: int | None = None,
    is_uncut: bool = False,
) -> History:
    """Return the history of a seed, with one of the given set-ups."""
    setup, chance = _draw_setup(Chance(seed, "setup"), fencings, services), Chance(seed, "faults")
    faults: list[Fault] = []
    at_ms = chance.between(0, 30_000)
    for _ in range(chance.between(1, 3) if incidents is None else incidents):
        faults += _draw_incident(chance, setup, at_ms)
        at_ms = _draw_next_ms(chance, chance.pick(faults))
    history = History(setup=setup, faults=tuple(sorted(faults, key=lambda x: x.at_ms)), timing=seed)
    quiet_ms = QUIET_MS_MIN * 1_000_000 // chance.between(1, 1_000_000)
    return history if is_uncut else cut_quiet_time(history, quiet_ms)


def _draw_setup(chance: Chance, fencings: Sequence[Fencing], services: Sequence[Service]) -> Setup:
    supported = [
        ((fencing, service), _FENCINGS[fencing])
        for fencing in fencings
        for service in services
        if fencing is not Fencing.NONE or service is Service.STATELESS
    ]
    fencing, service = chance.weighted(supported)
    is_virtual = chance.percent(50)
    if is_virtual and (fencing, service) == (Fencing.WATCHDOG, Service.DATA):
        service = Service.WARM  # `service add` refuses a shared disk there.
    return Setup(
        fencing=fencing,
        service=service,
        is_virtual=is_virtual,
        has_direct_link=chance.percent(25),
        has_commands=chance.percent(35),
        preferred=chance.pick(list(NODES)) if chance.percent(30) else "",
        boot_ms=chance.pick([5_000, 20_000, 20_000, 90_000]),
    )


def _draw_incident(chance: Chance, setup: Setup, at_ms: int) -> Iterator[Fault]:
    """Yield one fault and its repeats. A power cut may hit both nodes, and end for each alone."""
    exists = {Kind.BMC: setup.fencing.has_bmcs, Kind.WITNESS: setup.fencing.has_witness}
    kind = chance.pick([each for each in (*Kind, *_COMMON) if exists.get(each, True)])
    nodes = [chance.pick(list(NODES)) if kind.has_node else ""]
    if kind is Kind.UNPLUG and chance.percent(30):
        nodes = list(NODES)
    for _ in range(chance.weighted(_REPEATS)):
        faults = [
            Fault(kind=kind, node=node, at_ms=at_ms, lasts_ms=_draw_duration_ms(chance, kind))
            for node in nodes
        ]
        yield from faults
        at_ms = max(each.end_ms for each in faults) + _spread(chance, GAP_MS_MIN, GAP_MS_MAX)


def _draw_duration_ms(chance: Chance, kind: Kind) -> int:
    return _spread(chance, FAULT_MS_MIN, FAULT_MS_MAX) if kind.has_duration else 0


def _draw_next_ms(chance: Chance, earlier: Fault) -> int:
    """Return when the next incident begins: during an earlier fault, or after it."""
    if earlier.lasts_ms and chance.percent(60):
        return earlier.at_ms + _spread(chance, FAULT_MS_MIN, earlier.lasts_ms)
    return earlier.end_ms + _spread(chance, GAP_MS_MIN, GAP_MS_MAX)


def _spread(chance: Chance, low: int, high: int) -> int:
    """Draw evenly on a logarithmic scale. Floats could differ between machines."""
    while True:
        octave = low << chance.between(0, (high // low).bit_length() - 1)
        drawn = chance.between(octave, 2 * octave - 1)
        if drawn <= high and chance.between(1, drawn) <= octave:
            return drawn
