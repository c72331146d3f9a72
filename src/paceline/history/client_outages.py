"""Downtime as clients saw it: from a failed end-to-end check until it passes again."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from paceline.model.service.check_result import CheckResult
from paceline.model.service.observation import Outcome
from paceline.services.checks.results import verdict_of

UNCHECKED_MS_MAX = 60_000
"""A failing check may change hands. Without any result for longer, its end cannot be known."""
SAME_INCIDENT_MS_MAX = 10_000
"""A check that passes this soon after a failover has seen that failover."""
DOUBT_MS_MAX = 10_000
"""The active node's observations, which may explain a failure, arrive within this time."""


@dataclass(frozen=True, slots=True)
class Began:
    """Clients are no longer served."""

    failure: CheckResult


@dataclass(frozen=True, slots=True)
class Ended:
    """An outage is over, as `node` has seen."""

    failure: CheckResult
    node: str
    ended_ms: int


@dataclass(frozen=True, slots=True)
class Doubted:
    """A check fails without showing an outage. One that `Began` and has not `Ended` was none."""

    result: CheckResult


class ClientOutages:
    """Remembers which checks are failing."""

    def __init__(self) -> None:
        """Begin with none."""
        self._failing: dict[str, tuple[CheckResult, int]] = {}
        """The first result of its kind, and when that was seen here."""
        self._unchecked_ms: dict[str, int] = {}

    def follow(
        self, results: Sequence[CheckResult], now_ms: int
    ) -> Iterator[Began | Ended | Doubted]:
        """Yield what has changed for the clients."""
        for resource, since_ms in tuple(self._unchecked_ms.items()):
            if now_ms - since_ms > UNCHECKED_MS_MAX:
                del self._failing[resource], self._unchecked_ms[resource]
        for resource in sorted({*self._failing, *(each.resource for each in results)}):
            if verdict := verdict_of([each for each in results if each.resource == resource]):
                self._unchecked_ms.pop(resource, None)
                yield from self._take(verdict, now_ms)
            elif resource in self._failing:
                self._unchecked_ms.setdefault(resource, now_ms)

    def _take(self, verdict: CheckResult, now_ms: int) -> Iterator[Began | Ended | Doubted]:
        if verdict.resource in self._failing:
            first, seen_ms = self._failing[verdict.resource]
            if verdict.problem and verdict.doubt is first.doubt:
                return
            del self._failing[verdict.resource]
            if first.is_outage and not verdict.problem:
                yield Ended(first, verdict.node, verdict.since_ms)
            elif first.is_outage and not _explains(verdict, first, now_ms - seen_ms):
                yield Ended(first, verdict.node, now_ms)
        if verdict.problem:
            self._failing[verdict.resource] = verdict, now_ms
            yield Began(verdict) if verdict.is_outage else Doubted(verdict)


def _explains(doubted: CheckResult, failure: CheckResult, later_ms: int) -> bool:
    """A server that was really down is often overloaded when its clients return."""
    outcomes = {doubted.outcome, failure.outcome} - {None}
    is_alike = len(outcomes) <= 1 or outcomes == {Outcome.NO_ANSWER, Outcome.UNREACHABLE}
    return is_alike and later_ms <= DOUBT_MS_MAX
