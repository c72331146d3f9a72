"""Choose the nodes that run an end-to-end check, and add up their results.

One node that does not run the resource checks it. While anyone reports a failure, all such nodes
do, so that one node's broken network is not taken for an outage.
"""

from collections.abc import Collection, Sequence

from paceline.model.service.check_result import CheckResult
from paceline.model.service.check_settings import (
    ServiceCheck,
)
from paceline.model.status import ClusterStatus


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
    return min(counted, key=lambda x: (bool(x.problem), x.is_outage, x.since_ms), default=None)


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
