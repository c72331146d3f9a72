"""Say which standbys a service should avoid, and when a failed one is eligible again."""

from collections.abc import Mapping
from dataclasses import replace

from paceline.model.service.decision import Condition
from paceline.services.failover.evidence import Evidence
from paceline.services.failover.marks import FAILED_MARKS, NETWORK_MARKS, Mark
from paceline.services.failover.memory import (
    PAUSE_MS_MAX,
    PAUSE_MS_MIN,
    Failure,
    Memory,
    Phase,
    doubled_ms,
)
from paceline.services.failover.prospects import (
    is_last_seen_cut_off,
    is_telling,
    own_sightings,
)

RECOVERY_MS = 15_000
"""A server has recovered when it has answered for this long; one in a crash loop never does."""
DRAINED_MS = 10_000
"""By then a server has worked off its last clients, so load no longer explains its failures."""


def standby_marks(memory: Memory, evidence: Evidence, now_ms: int) -> dict[str, str]:
    """Return each member's mark while the service is to stay. The active node has none."""
    marks = {node: _mark_of(memory, evidence, node, now_ms) for node in evidence.standbys}
    marks |= dict.fromkeys(_avoided_for_files(evidence, marks), Mark.NOT_READY)
    return dict.fromkeys(evidence.standing.marks, "") | marks


def _avoided_for_files(evidence: Evidence, marks: Mapping[str, str]) -> set[str]:
    """All marks weigh the same, so the best standbys get none if a worse one has one."""
    allowed = evidence.watched.nodes or marks
    lacking = {node for node in evidence.standing.lacking if marks.get(node) == ""}
    others = [mark for node, mark in marks.items() if node in allowed and node not in lacking]
    return set() if others and all(others) else lacking


def command_marks(evidence: Evidence) -> dict[str, str]:
    """Return the marks while no check may move the service. They only rule out a successor."""
    failing = filter(evidence.fails_command, evidence.standbys)
    return dict.fromkeys(evidence.standing.marks, "") | dict.fromkeys(failing, Mark.CHECK_FAILS)


def _mark_of(memory: Memory, evidence: Evidence, node: str, now_ms: int) -> str:
    if is_last_seen_cut_off(evidence, node):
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
    if evidence.fails_command(node):
        return Mark.CHECK_FAILS
    if has_failed(memory, node):
        is_over = memory.stay.served_ms(now_ms) >= RECOVERY_MS
        was_over = evidence.standing.marks[node] == Mark.FAILED_EARLIER
        return Mark.FAILED_EARLIER if is_over or was_over else Mark.FAILED
    return Mark.NOT_READY if node in evidence.standing.not_ready else ""


def has_failed(memory: Memory, node: str) -> bool:
    """Say whether the service has failed on a node, and nothing has cleared the node since."""
    return node in memory.failures and memory.failures[node].phase is not Phase.CLEARED


def forgive(memory: Memory, evidence: Evidence, now_ms: int) -> Memory:
    """End the failures that are over, and let repaired nodes be tried without a pause."""
    failures = {}
    # A fault that can be seen keeps the service away for as long as it lasts, and no longer.
    excused = {node for node in evidence.standbys if evidence.lost_addresses(node)}
    for node, failure in memory.failures.items():
        mark = evidence.standing.marks.get(node)
        is_drained = now_ms - failure.left_ms >= DRAINED_MS
        has_obstacle = _has_obstacle(evidence, node, is_drained=is_drained)
        is_cleaned_up = failure.phase is Phase.MARKED and not mark and memory.move is None
        if node == evidence.holder:
            if failure.phase is Phase.CLEARED:
                failures[node] = failure  # It has drawn the service back, and may fail again.
        elif mark is None or is_cleaned_up or (failure.had_obstacle and not has_obstacle):
            excused.add(node)
        else:
            if memory.search and _has_recovered(evidence, node, memory.search.tried_ms):
                excused.add(node)
            phase = _next_phase(memory, evidence, node, now_ms)
            had_obstacle = has_obstacle and phase is not Phase.CLEARED
            failures[node] = replace(failure, phase=phase, had_obstacle=had_obstacle)
    search = memory.search.without(excused) if memory.search else None
    return replace(memory, failures=failures, search=search)


def _has_recovered(evidence: Evidence, node: str, moved_ms: int) -> bool:
    """Say whether a warm server began to pass so late after a move that the fault was its own."""
    passing = (each for each in own_sightings(evidence, node) if each.outcome.passes)
    return any(each.streak.first_ms - moved_ms >= DRAINED_MS for each in passing)


def _has_obstacle(evidence: Evidence, node: str, *, is_drained: bool) -> bool:
    """Say whether a node lacks its own address, or its cold server is not ready."""
    if node in evidence.observations and not evidence.observations[node].address:
        return True
    return is_drained and node in evidence.standing.not_ready and not evidence.watched.is_warm


def _next_phase(memory: Memory, evidence: Evidence, node: str, now_ms: int) -> Phase:
    failure = memory.failures[node]
    # A preference for a node draws the service there as soon as its mark is gone.
    must_stay = memory.stay.condition in (Condition.OVERLOADED, Condition.MAINTENANCE)
    may_end = not (must_stay or evidence.standing.down_needs)
    if failure.phase is Phase.CLEARED or (may_end and _is_over(failure, evidence, node, now_ms)):
        return Phase.CLEARED
    is_marked = evidence.standing.marks[node] in FAILED_MARKS and memory.move is None
    return Phase.MARKED if is_marked else Phase.LEFT


def _is_over(failure: Failure, evidence: Evidence, node: str, now_ms: int) -> bool:
    seen = own_sightings(evidence, node)
    if any(is_telling(evidence, each) for each in seen):
        return False
    if seen and all(each.outcome.passes for each in seen):
        since_ms = max(failure.left_ms, *(each.streak.first_ms for each in seen))
        return now_ms - since_ms >= doubled_ms(RECOVERY_MS, failure.repeats, PAUSE_MS_MAX)
    return now_ms - failure.left_ms >= doubled_ms(PAUSE_MS_MIN, failure.repeats, PAUSE_MS_MAX)
