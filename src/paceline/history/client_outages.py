"""Downtime as clients saw it: from a failed end-to-end check until it passes again."""

from collections.abc import Iterator, Sequence

from paceline.model.service.check_result import CheckResult
from paceline.services.checks.results import verdict_of

UNCHECKED_MS_MAX = 60_000
"""A failing check may change hands. Without any result for longer, its end cannot be known."""
SAME_INCIDENT_MS_MAX = 10_000
"""A check that passes this soon after a failover has seen that failover."""


class ClientOutages:
    """Remembers which checks are failing."""

    def __init__(self) -> None:
        """Begin with none."""
        self._failing: dict[str, CheckResult] = {}
        self._unchecked_ms: dict[str, int] = {}

    def follow(
        self, results: Sequence[CheckResult], now_ms: int
    ) -> Iterator[tuple[CheckResult, CheckResult | None]]:
        """Yield (failure, None) for each outage that begins, and (failure, success) at its end."""
        for resource, since_ms in tuple(self._unchecked_ms.items()):
            if now_ms - since_ms > UNCHECKED_MS_MAX:
                del self._failing[resource], self._unchecked_ms[resource]
        for resource in sorted({*self._failing, *(each.resource for each in results)}):
            verdict = verdict_of([each for each in results if each.resource == resource])
            if verdict is None:
                self._unchecked_ms.setdefault(resource, now_ms)
                continue
            self._unchecked_ms.pop(resource, None)
            if verdict.problem and resource not in self._failing:
                self._failing[resource] = verdict
                yield verdict, None
            elif not verdict.problem and resource in self._failing:
                yield self._failing.pop(resource), verdict
