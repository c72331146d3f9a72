"""Say which standbys a service should avoid, and when a failed one is eligible again."""

from dataclasses import replace

from paceline.model.service.decision import Condition
from paceline.services.failover.evidence import Evidence
from paceline.services.failover.marks import FAILED_MARKS, NETWORK_MARKS, Mark
from paceline.services.failover.memory import (
    AVOID_MS_MAX,
    AVOID_MS_MIN,
    Failure,
    Memory,
    doubled_ms,
)
from paceline.services.failover.prospects import is_telling, own_sightings

RECOVERY_MS = 15_000
"""A server has recovered when it has answered for this long; one in a crash loop never does."""
DRAINED_MS = 10_000
"""By then a server has worked off its last clients, so load no longer explains its failures."""


def standby_marks(memory: Memory, evidence: Evidence, now_ms: int) -> dict[str, str]:
    """Return each member's mark while the service is to stay. The active node has none."""
    marks = {node: _mark_of(memory, evidence, node, now_ms) for node in evidence.standbys}
    holder = evidence.holder
    if evidence.is_older_release(holder) and evidence.standing.marks[holder]:
        # It has decided by itself to give the service away.
        usable = [node for node, mark in marks.items() if mark not in NETWORK_MARKS]
        marks |= dict.fromkeys(usable if all(marks.values()) else (), "")
    return dict.fromkeys(evidence.standing.marks, "") | marks


def _mark_of(memory: Memory, evidence: Evidence, node: str, now_ms: int) -> str:
    if node not in evidence.observations and evidence.standing.marks[node] in NETWORK_MARKS:
        return evidence.standing.marks[node]  # Nothing newer is known.
    lost = [evidence.link(node, each) for each in evidence.lost_addresses(node)]
    if not all(each.has_carrier for each in lost):
        return Mark.NO_CARRIER
    if any(each.streak and each.streak.last_ms > each.streak.first_ms for each in lost):
        return Mark.CUT_OFF
    links = (evidence.link(node, each) for each in evidence.watched.addresses)
    is_unproved = any(x.carrier_changed_ms is not None and x.streak is None for x in links)
    if (lost or is_unproved) and evidence.standing.marks[node] in NETWORK_MARKS:
        return Mark.CUT_OFF  # A switch may forward nothing for a while after the carrier is back.
    if has_failed(memory, node):
        is_over = memory.stay.served_ms(now_ms) >= RECOVERY_MS
        was_over = evidence.standing.marks[node] == Mark.FAILED_EARLIER
        return Mark.FAILED_EARLIER if is_over or was_over else Mark.FAILED
    return Mark.NOT_READY if node in evidence.standing.not_ready else ""


def has_failed(memory: Memory, node: str) -> bool:
    """Say whether the service has failed on a node, and nothing has cleared the node since."""
    return node in memory.failures and memory.failures[node].is_open


def forgive(memory: Memory, evidence: Evidence, now_ms: int) -> Memory:
    """End the failures that are over, and let repaired nodes be tried without a pause."""
    failures = {}
    # A preference for a node draws the service there as soon as its mark is gone.
    must_stay = memory.stay.condition in (Condition.OVERLOADED, Condition.MAINTENANCE)
    must_stay = must_stay or bool(memory.lack.needs)
    # A fault that can be seen keeps the service away for as long as it lasts, and no longer.
    excused = {node for node in evidence.standbys if evidence.lost_addresses(node)}
    for node, failure in memory.failures.items():
        mark, is_ready = evidence.standing.marks.get(node), node not in evidence.standing.not_ready
        own = evidence.observations.get(node)
        if node == evidence.holder:
            failures[node] = replace(failure, is_open=False, was_marked=False)
        elif mark is None or (failure.was_marked and not mark and memory.move is None):
            excused.add(node)  # It has left the cluster, or an administrator has cleaned up.
        elif _is_repaired(failure, evidence, node):
            excused.add(node)
        else:
            is_drained = now_ms - failure.left_ms >= DRAINED_MS
            seen = own_sightings(evidence, node, with_holders=not _may_be_blocked(memory))
            if is_drained and any(is_telling(evidence, each) for each in seen):
                excused.add(node)
            is_open = failure.is_open and (
                must_stay or not _is_over(failure, evidence, node, now_ms)
            )
            failures[node] = replace(
                failure,
                is_open=is_open,
                is_cleared=not is_open and memory.move is None,
                was_marked=is_open and mark in FAILED_MARKS and memory.move is None,
                was_not_ready=is_open and is_drained and not is_ready,
                lacked_address=is_open and own is not None and not own.address,
            )
    search = memory.search and replace(memory.search, tried=memory.search.tried - excused)
    return replace(memory, failures=failures, search=search)


def _is_repaired(failure: Failure, evidence: Evidence, node: str) -> bool:
    """Say whether a fault that explained the failure has been seen to end."""
    own = evidence.observations.get(node)
    if failure.lacked_address and own is not None and own.address:
        return True
    is_ready = node not in evidence.standing.not_ready
    return failure.was_not_ready and is_ready and not evidence.watched.is_warm


def _may_be_blocked(memory: Memory) -> bool:
    """While the active node is blocked, its own requests prove nothing. A new one may be, too."""
    condition = memory.stay.condition
    if condition is Condition.UNCONFIRMED and memory.search:
        condition = memory.search.trouble
    return condition is Condition.BLOCKED


def _is_over(failure: Failure, evidence: Evidence, node: str, now_ms: int) -> bool:
    seen = own_sightings(evidence, node)
    if any(is_telling(evidence, each) for each in seen):
        return False
    passing = [each.streak.first_ms for each in seen if each.outcome.passes]
    # A node's request to itself says nothing about its firewall.
    if passing and (len(passing) == len(seen) or failure.trouble is not Condition.BLOCKED):
        wait_ms = doubled_ms(RECOVERY_MS, failure.repeats, AVOID_MS_MAX)
        return now_ms - max(failure.left_ms, *passing) >= wait_ms
    return now_ms - failure.left_ms >= doubled_ms(AVOID_MS_MIN, failure.repeats, AVOID_MS_MAX)
