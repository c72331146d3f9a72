"""Simplify a history for as long as it still shows what was found."""

from collections.abc import Callable, Iterator

from msgspec.structs import replace

from paceline.sim.pair.history import History, Setup, cut_quiet_time

_QUIET_MS = (30_000, 120_000, 480_000, 1_920_000)


def shrink(history: History, still_shows: Callable[[History], bool]) -> History:
    """Return a history that one more step cannot simplify."""
    tried = {history}
    while True:
        for simpler in _simplify(history):
            if simpler not in tried and still_shows(simpler):
                history = simpler
                tried.add(simpler)
                break
            tried.add(simpler)
        else:
            return history


def _simplify(history: History) -> Iterator[History]:
    """Yield the histories that are one step simpler, beginning with the quickest to play."""
    faults, setup = history.faults, history.setup
    for quiet_ms in _QUIET_MS:
        yield cut_quiet_time(history, quiet_ms)
    for kind in dict.fromkeys(each.kind for each in faults):
        yield replace(history, faults=tuple(each for each in faults if each.kind is not kind))
    for place in reversed(range(len(faults))):
        yield replace(history, faults=faults[:place] + faults[place + 1 :])
    plain = Setup(fencing=setup.fencing, service=setup.service)
    yield replace(history, setup=plain)
    for name in Setup.__struct_fields__:
        yield replace(history, setup=replace(setup, **{name: getattr(plain, name)}))
