"""Choose the nodes that run an end-to-end check, and add up their results.

One node that does not run the resource checks it. While anyone reports a failure, all such nodes
do, so that one node's broken network is not taken for an outage.
"""

from collections.abc import Collection, Sequence

from paceline.model.health.node_report import CLOCK_APART_MS
from paceline.model.service.check_result import CheckResult
from paceline.model.service.check_settings import (
    ServiceCheck,
)
from paceline.model.status import ClusterStatus

RETRY_MS, RETRYING_MS_MAX = 250, 120_000
"""A failing service is asked more often, for as long as a slow failover takes."""


def results_of(status: ClusterStatus, check: ServiceCheck) -> list[CheckResult]:
    """Return the nodes' results of a check. Those for an earlier URL do not count."""
    wanted = check.resource, check.shown_url
    return [each for each in status.checks if (each.resource, each.url) == wanted]


def verdict_of(results: Sequence[CheckResult]) -> CheckResult | None:
    """Return the result that counts: the service is up if it answers any other node.

    A node that is cut off knows nothing about the service.
    """
    connected = [each for each in results if not each.is_cut_off]
    counted = [each for each in connected if not each.is_local] or connected
    return min(counted, key=lambda each: (bool(each.problem), each.since_ms), default=None)


def choose_checkers(
    nodes: Sequence[str], holders: Collection[str], results: Sequence[CheckResult], *, is_up: bool
) -> set[str]:
    """Return the nodes that run a check now. `holders` run the resource, or part of it.

    A check begins once the resource `is_up`: the wait for its first start is no downtime. A node
    that reports a failure goes on until it sees the recovery, even if the resource moves there.
    """
    if not is_up and not results:
        return set()
    others = [node for node in nodes if node not in holders] or list(nodes)
    failing = {each.node for each in results if each.problem}
    if failing:
        # If the others are cut off, only the service's own node can say that it works.
        needs_holders = any(each.is_cut_off for each in results)
        return {*others, *failing, *(node for node in nodes if needs_holders)}
    # Whoever has a result stays until the first choice has one too, so that there is no gap.
    reporting = {each.node for each in results}
    return set(others[:1]) if reporting.issuperset(others[:1]) else {*others[:1], *reporting}


class Observer:
    """Turns one node's requests into its result. Only two failures in a row are a failure."""

    def __init__(
        self, *, node: str, check: ServiceCheck, before: CheckResult | None = None
    ) -> None:
        """`before` is what another node has seen so far: the same result keeps its time."""
        self._node, self._check, self._before = node, check, before
        self._result: CheckResult | None = None
        self._failing_since_ms = 0

    def see(
        self, problem: str, *, is_local: bool, began_ms: int, now_ms: int, is_cut_off: bool = False
    ) -> CheckResult | None:
        """Take the outcome of a request, and return the result so far."""
        is_first_failure = bool(problem) and not self._failing_since_ms
        self._failing_since_ms = (self._failing_since_ms or began_ms) if problem else 0
        if not is_first_failure:
            last = self._result or self._before
            since_ms = self._failing_since_ms or now_ms
            if last is not None and last.is_cut_off and problem and not is_cut_off:
                since_ms = began_ms  # Until now, this node knew nothing about the service.
            elif last is not None and bool(last.problem) == bool(problem):
                is_ahead = last.since_ms > now_ms + CLOCK_APART_MS  # The clock was corrected.
                since_ms = now_ms if is_ahead else last.since_ms
            self._result = CheckResult(
                node=self._node,
                resource=self._check.resource,
                url=self._check.shown_url,
                since_ms=since_ms,
                problem=problem,
                is_local=is_local,
                is_cut_off=is_cut_off,
            )
        return self._result

    def pause_ms(self, interval_ms: int, now_ms: int) -> int:
        """Return how long to wait: briefly in a new outage, so that its end is timed well."""
        is_new = self._failing_since_ms and abs(now_ms - self._failing_since_ms) < RETRYING_MS_MAX
        return min(interval_ms, RETRY_MS) if is_new else interval_ms
