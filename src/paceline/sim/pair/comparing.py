"""Find the stories in which one release does more harm than another.

Two releases send different messages, so the same history has different small delays in each, and a
race can end either way. A story therefore counts only if it is also worse with other delays.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass

from msgspec.structs import replace

from paceline.sim.pair.history import History
from paceline.sim.pair.judge import Harm, Harms
from paceline.sim.pair.shrinking import shrink

PlayBoth = Callable[[History], tuple[Harms, Harms]]
"""Returns the harms of the new release, and those of the control."""

MARGIN_S, MARGIN_PERCENT = 1, 10
"""A time is worse only by more than both: it is rounded, and small delays add up."""
QUICK_TIMINGS, TIMINGS = 2, 5
"""A story is replayed so often before it is shrunk, and afterwards."""
LEAD_MIN = 2
"""The new release must lose so many more replays than it wins."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Regression:
    """A smallest story that became worse. `counts` has each replay's harm, new and old."""

    harm: Harm
    history: History
    counts: tuple[tuple[int, int], ...]

    @property
    def kind(self) -> object:
        """What two findings of the same cause are likely to share."""
        faults = frozenset(each.kind for each in self.history.faults)
        return self.harm, self.history.setup.fencing, faults


def is_worse(harm: Harm, new: int, old: int) -> bool:
    """Say whether a count has grown by more than the timing of one story explains."""
    margin = max(MARGIN_S, old * MARGIN_PERCENT // 100) if harm.is_time else 0
    return new > old + margin


def find_worse_harms(new: Harms, old: Harms) -> list[Harm]:
    """Return the harms that have grown, the worst first."""
    return [each for each in Harm if is_worse(each, new[each], old[each])]


def find_regression(history: History, play_both: PlayBoth) -> Regression | None:
    """Return the smallest story with the worst harm that has grown, unless chance explains all."""
    for harm in find_worse_harms(*play_both(history)):
        if found := _confirm(harm, history, play_both):
            return found
    return None


def _confirm(harm: Harm, history: History, play_both: PlayBoth) -> Regression | None:
    def count(story: History) -> tuple[int, int]:
        new, old = play_both(story)
        return new[harm], old[harm]

    def shows(story: History) -> bool:
        return is_worse(harm, *count(story))

    if not any(map(shows, _retime(history, QUICK_TIMINGS))):
        return None
    smallest = shrink(history, shows)
    counts = tuple(map(count, _retime(smallest, TIMINGS)))
    lead = sum(is_worse(harm, new, old) - is_worse(harm, old, new) for new, old in counts)
    return Regression(harm=harm, history=smallest, counts=counts) if lead >= LEAD_MIN else None


def _retime(history: History, times: int) -> Iterator[History]:
    return (replace(history, timing=history.timing + each) for each in range(1, times + 1))
