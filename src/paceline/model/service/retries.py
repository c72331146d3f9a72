"""How soon a part of a service is tried again where it failed, if no other node can serve.

A retry clears the fail count, so the length of a streak of failures is in a node attribute.
"""

from collections.abc import Iterable, Mapping
from typing import NamedTuple

from paceline.model.values.numbers import clamped_int

RETRIED = "no other node can run its service"
"""The reason of the action that clears the fail count for a retry."""
STREAK_PREFIX = "#failing-"
"""With a resource's id, the attribute that holds its `Streak` on a node."""
PAUSE_S_MIN, PAUSE_S_MAX = 2, 60
"""The pause doubles with each failed retry, up to the usual `failure-timeout` of a service."""
STREAK_ENDS_S = 2 * PAUSE_S_MAX
"""If an operation that fails has begun this long after the last failure, a new streak begins."""
_DOUBLINGS_MAX = 5


class Streak(NamedTuple):
    """How often a resource has failed again after its failures were cleared, and when last."""

    retries: int = 0
    last_failure_s: int = 0

    @property
    def text(self) -> str:
        """The value of the attribute."""
        return f"{self.retries} {self.last_failure_s}"

    @property
    def pause_s(self) -> int:
        """The time from the last failure to the next try."""
        return min(PAUSE_S_MAX, PAUSE_S_MIN << min(self.retries, _DOUBLINGS_MAX))

    def after_failure(self, now_s: int, *, was_cleared: bool, took_s: int = 0) -> "Streak":
        """Return the streak with one more failure. `was_cleared`: it had no fail count."""
        if not 0 <= now_s - self.last_failure_s < STREAK_ENDS_S + took_s:
            return Streak(0, now_s)
        return Streak(self.retries + was_cleared, now_s)


def read_streak(text: str) -> Streak:
    """Return the streak in an attribute's value.

    A node that has none gets the longest pause.
    """
    numbers = text.split()
    if len(numbers) != len(Streak._fields) or not all(map(str.isdecimal, numbers)):
        return Streak(retries=_DOUBLINGS_MAX)
    return Streak(*map(clamped_int, numbers))


def is_on_streak(attributes: Mapping[str, str], resources: Iterable[str], now_ms: int) -> bool:
    """Say whether one of some resources has just failed on a node, even if that was cleared."""
    texts = filter(None, (attributes.get(STREAK_PREFIX + each) for each in resources))
    return any(now_ms // 1000 - read_streak(each).last_failure_s < STREAK_ENDS_S for each in texts)


def streak_after_failure(
    attributes: Mapping[str, str], resource: str, now_ms: int, took_ms: int = 0
) -> Streak:
    """Return a resource's streak after a failure that a node's attributes do not count yet."""
    was_cleared = not any(name.startswith(f"fail-count-{resource}#") for name in attributes)
    streak = read_streak(attributes.get(STREAK_PREFIX + resource, ""))
    return streak.after_failure(now_ms // 1000, was_cleared=was_cleared, took_s=took_ms // 1000)
