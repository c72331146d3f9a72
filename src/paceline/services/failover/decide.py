"""Decide whether a service moves. One node does that for all, from everybody's observations.

    STAYING --a trouble that a move can end--> WAITING --it ends--> STAYING
    WAITING --it is certain, and a node is better or worth a trial--> LEAVING
    LEAVING --that no longer holds, and nothing has stopped yet--> STAYING or WAITING
    LEAVING --the cluster begins to stop the service--> MOVING --it runs again--> STAYING

The result is a mark for each node. While the service is to stay, its node has none. While it is to
leave, only the targets have none, and during the move the marks do not change.

Moves belong to a `Search` until the service has settled. It tries each node once, returns to where
it began, and pauses before the next round. So a trouble that follows the service costs few moves.
"""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import NamedTuple

from msgspec import structs

from paceline.model.service.decision import (
    NETWORK_TROUBLES,
    TROUBLES,
    Condition,
    Decision,
    Prospect,
    Reason,
    State,
)
from paceline.model.service.observation import Streak
from paceline.services.failover.avoidance import forgive, has_failed, standby_marks
from paceline.services.failover.diagnosis import Finding, diagnose_network, diagnose_server
from paceline.services.failover.evidence import Evidence
from paceline.services.failover.marks import FAILED_MARKS, Mark
from paceline.services.failover.memory import (
    AVOID_MS_MAX,
    HARMLESS_FACTOR,
    SETTLED_MS,
    Failure,
    Lack,
    Memory,
    Move,
    Search,
    Stay,
)
from paceline.services.failover.policies import policy_for
from paceline.services.failover.prospects import assess

SCHEDULER_MS = 4_000
"""A move that has not begun by then is forbidden, as by a ban. The next best nodes are added."""
STUCK_MS = 30_000
"""A move is over if the cluster has done nothing about it for this long."""

_MARKS = {
    Condition.NO_CARRIER: Mark.NO_CARRIER,
    Condition.CUT_OFF: Mark.CUT_OFF,
    Condition.NO_ROUTE: Mark.NOT_READY,
}
"""The active node's mark for a trouble, unless it is `FAILED`."""


class Verdict(NamedTuple):
    """The memory for the next decision, the explanation, and each member's mark or ""."""

    memory: Memory
    decision: Decision
    marks: Mapping[str, str]


def recall(evidence: Evidence, last: Decision | None, now_ms: int) -> Memory:
    """Return the memory with which a node goes on from another's `last` decision."""
    marks, search, move = evidence.standing.marks, None, None
    if last is not None and last.trouble is not None:
        search = Search(home=last.home, trouble=last.trouble, rounds=max(last.rounds, 0))
        search = search.with_tried(*last.tried, now_ms=now_ms)
    if last is not None and last.state in (State.LEAVING, State.MOVING):
        move = Move(decision=last, marks=marks, decided_ms=now_ms, active_ms=now_ms)
    stay = Stay()
    if last is not None:
        stay = Stay(holder=last.holder, condition_ms=now_ms, excused_ms=now_ms)
        stay = replace(stay, had_route=last.had_route, has_served=last.has_served)
    return Memory(
        stay=stay,
        lack=Lack(needs=last.needs if last else ()),
        search=search,
        move=move,
        failures={x: Failure(left_ms=now_ms) for x, mark in marks.items() if mark in FAILED_MARKS},
        crashes=_count_crashes(evidence),
    )


def decide(memory: Memory, evidence: Evidence, *, node: str, now_ms: int) -> Verdict:
    """Return what is to happen to a service now. `node` is the one that decides."""
    memory = replace(memory, lack=memory.lack.follow(evidence.standing.down_needs, now_ms))
    memory = _follow_move(memory, evidence, now_ms)
    if (move := memory.move) and move.decision.state is State.MOVING:
        decision = move.decision
    else:
        server = diagnose_server(evidence)
        # A further check that cannot tell anything does not take back what the others show.
        is_mute = server.condition in (Condition.NEVER_PASSED, Condition.CHECKER_FAILS)
        condition = Condition.SERVING if is_mute and server.is_partial else server.condition
        memory = replace(memory, stay=memory.stay.follow(evidence, condition, now_ms))
        memory = forgive(_end_search(memory, evidence, now_ms), evidence, now_ms)
        memory, decision = _choose(memory, evidence, server, now_ms)
    marks = memory.move.marks if memory.move else standby_marks(memory, evidence, now_ms)
    return Verdict(
        replace(memory, crashes=_count_crashes(evidence)),
        _explain(memory, structs.replace(decision, node=node), now_ms),
        marks if evidence.watched.may_move else dict.fromkeys(marks, ""),
    )


def _follow_move(memory: Memory, evidence: Evidence, now_ms: int) -> Memory:
    """Note that a move has begun, or has ended."""
    if (move := memory.move) is None:
        return memory
    standing, source = evidence.standing, move.decision.holder
    is_at_rest = standing.is_up and evidence.holder not in standing.stopping
    if move.decision.state is State.LEAVING:
        if is_at_rest and evidence.holder == source:
            return memory
        memory = _depart(memory, evidence, move.decision, now_ms)
        moving = structs.replace(move.decision, state=State.MOVING)
        move = replace(move, decision=moving, active_ms=now_ms)
    if standing.is_changing:
        move = replace(move, active_ms=now_ms)
    if not is_at_rest and now_ms - move.active_ms < STUCK_MS:
        return replace(memory, move=move)
    # A restart in place that had begun earlier ends first. A new primary must not keep a mark.
    may_still_leave = evidence.holder == source and standing.database is None
    if may_still_leave and now_ms - move.active_ms < SCHEDULER_MS:
        return replace(memory, move=move)
    search = memory.search
    if search and evidence.holder == source and evidence.is_managed:
        # It could not start anywhere else. A target that was lost meanwhile has not been tried,
        # and neither has any if maintenance has stopped the move.
        members = (each for each in move.decision.targets if each in standing.marks)
        search = search.with_tried(*members, now_ms=now_ms)
    # Only an administrator's move shows that the service can do without a default route.
    had_route = memory.stay.had_route
    stay = Stay(holder=evidence.holder, condition_ms=now_ms, excused_ms=now_ms, had_route=had_route)
    return replace(memory, move=None, search=search, stay=stay)


def _depart(memory: Memory, evidence: Evidence, decision: Decision, now_ms: int) -> Memory:
    source, trouble = decision.holder, decision.condition
    search = memory.search or Search(home=source, trouble=trouble)
    if source != search.home or not policy_for(evidence).takes_trials_back:
        search = search.with_tried(source, now_ms=now_ms)
    failures = {
        node: replace(each, is_cleared=False) if node in decision.targets else each
        for node, each in memory.failures.items()
    }
    if trouble not in NETWORK_TROUBLES:
        repeats, earlier = 0, failures.get(source)
        if earlier and earlier.is_cleared and now_ms - earlier.left_ms < 2 * AVOID_MS_MAX:
            repeats = earlier.repeats + 1  # It drew the service back, as by a preference.
        failures[source] = Failure(left_ms=now_ms, trouble=trouble, repeats=repeats)
    return replace(memory, search=search, failures=failures)


def _end_search(memory: Memory, evidence: Evidence, now_ms: int) -> Memory:
    search, stay = memory.search, memory.stay
    if search is None or stay.served_ms(now_ms) < SETTLED_MS + search.pause_ms:
        return memory
    # The check passes while only the clients of other networks are cut off.
    is_cut_off = stay.unrouted_ms is not None or evidence.lost_addresses(evidence.holder)
    return memory if is_cut_off else replace(memory, search=None)


def _choose(
    memory: Memory, evidence: Evidence, server: Finding, now_ms: int
) -> tuple[Memory, Decision]:
    """Leave for the first trouble that justifies it. Otherwise explain the first trouble."""
    waiting = []
    for source, finding in _find_troubles(memory, evidence, server, now_ms):
        searching, decision = _weigh(memory, evidence, source, finding, now_ms)
        if decision.targets:
            return _leave(searching, evidence, finding, decision, now_ms), decision
        waiting.append(decision)
    staying = Decision(
        resource=evidence.watched.resource,
        node="",
        state=State.STAYING,
        condition=server.condition,
        reason=_find_veto(evidence, evidence.holder) or Reason.NO_TROUBLE,
        holder=evidence.holder,
    )
    if (move := memory.move) and now_ms - move.decided_ms < SCHEDULER_MS:
        return memory, move.decision  # The stop may have begun, and not be known here yet.
    return replace(memory, move=None), next(iter(waiting), staying)


def _find_troubles(
    memory: Memory, evidence: Evidence, server: Finding, now_ms: int
) -> Iterator[tuple[str, Finding]]:
    """Yield each trouble with the node that has it."""
    if crashed := policy_for(evidence).find_crashed(memory):
        yield crashed, Finding(condition=Condition.CRASHED)
    if not (holder := evidence.holder):
        return
    yield from ((holder, each) for each in diagnose_network(evidence, now_ms))
    # Connections that do not arrive are explained by the network, if that has failed.
    is_explained = server.condition is Condition.BLOCKED and (
        evidence.lost_addresses(holder) == set(evidence.watched.addresses) != set()
    )
    if server.condition in TROUBLES and not is_explained:
        yield holder, server
    if (since_ms := memory.stay.unrouted_ms) is not None:
        streak = Streak(first_ms=since_ms, last_ms=now_ms, ended_ms=now_ms)
        yield holder, Finding(condition=Condition.NO_ROUTE, streak=streak, is_partial=True)


def _find_veto(evidence: Evidence, source: str) -> Reason | None:
    if not evidence.watched.may_move:
        return Reason.TURNED_OFF
    if not evidence.is_managed:
        return Reason.UNMANAGED
    return Reason.UNOBSERVED if source and source not in evidence.observations else None


def _weigh(
    memory: Memory, evidence: Evidence, source: str, finding: Finding, now_ms: int
) -> tuple[Memory, Decision]:
    """Return the decision about one trouble, and the memory for the case that it is a move."""
    if memory.search and not memory.search.is_about(finding.condition, memory.stay):
        memory = replace(memory, search=None)
    prospects = {
        node: assess(evidence, finding, node, has_failed=has_failed(memory, node), now_ms=now_ms)
        for node in policy_for(evidence).candidates
        if node != source
    }
    targets: tuple[str, ...] = ()
    # The network's troubles have no failing checks: they are not explained by a needed service.
    needs = memory.lack.needs if finding.failing else ()
    reason = Reason.NEEDS_DOWN if needs else _find_veto(evidence, source)
    reason = reason or policy_for(evidence).objection(memory, finding)
    if reason is None:
        search, targets, reason = _find_targets(memory, finding, prospects, now_ms)
        memory = replace(memory, search=search)
    return memory, Decision(
        resource=evidence.watched.resource,
        node="",
        state=State.LEAVING if targets else State.WAITING,
        condition=finding.condition,
        reason=reason,
        holder=source,
        prospects=tuple(prospects.items()),
        targets=targets,
        needs=needs,
    )


def _find_targets(
    memory: Memory, finding: Finding, prospects: Mapping[str, Prospect], now_ms: int
) -> tuple[Search | None, tuple[str, ...], Reason]:
    search = memory.search
    ranks = _rank(search, finding, prospects)
    refused = (now_ms - memory.move.decided_ms) // SCHEDULER_MS if memory.move else 0
    if len(ranks) <= refused and search and search.tried:
        next_round = replace(search, tried=frozenset(), rounds=search.rounds + 1)
        # Without a route, the node's own network is served, but most clients are elsewhere.
        is_partial = finding.is_partial and finding.condition is not Condition.NO_ROUTE
        factor = HARMLESS_FACTOR if is_partial or finding.may_be_harmless else 1
        if now_ms - search.tried_ms >= factor * search.pause_ms:
            search, ranks = next_round, _rank(next_round, finding, prospects)
        elif not ranks and _rank(next_round, finding, prospects):
            return search, (), Reason.BACKING_OFF
    if not ranks:
        return search, (), Reason.NO_BETTER_NODE
    offered = ranks[: refused + 1]
    return search, tuple(node for _, nodes in offered for node in nodes), offered[-1][0]


def _rank(
    search: Search | None, finding: Finding, prospects: Mapping[str, Prospect]
) -> list[tuple[Reason, list[str]]]:
    """Return the groups of nodes to which the service may go, best first."""
    tried, home = (search.tried, search.home) if search else (frozenset(), "")
    left = {node: prospect for node, prospect in prospects.items() if node not in tried}
    doubts: tuple[Prospect, ...] = (Prospect.FAILED_EARLIER, Prospect.DOUBTFUL)
    back = [home] if left.get(home) in (Prospect.READY, *doubts) else []

    def having(*wanted: Prospect) -> list[str]:
        return [node for node, prospect in left.items() if prospect in wanted and node not in back]

    is_network = finding.condition in NETWORK_TROUBLES
    if finding.is_partial:  # Only a better network is worth a risk for the clients still served.
        doubts = (Prospect.FAILED_EARLIER,) if is_network else ()
    ranks = (
        (Reason.TARGET_IS_BETTER, having(Prospect.ANSWERS)),
        (Reason.TARGET_IS_BETTER if is_network else Reason.TRIAL, having(Prospect.READY)),
        (Reason.TRIAL, having(*doubts)),
        (Reason.TAKING_BACK, back),
    )
    return [(reason, nodes) for reason, nodes in ranks if nodes]


def _leave(
    memory: Memory, evidence: Evidence, finding: Finding, decision: Decision, now_ms: int
) -> Memory:
    marks = {x: own or Mark.NOT_READY for x, own in standby_marks(memory, evidence, now_ms).items()}
    marks |= dict.fromkeys(decision.targets, "")
    marks[decision.holder] = _MARKS.get(finding.condition, Mark.FAILED)
    move = Move(
        decision=decision,
        marks=marks,
        decided_ms=memory.move.decided_ms if memory.move else now_ms,
        active_ms=now_ms,
        handover=policy_for(evidence).handover(finding),
    )
    return replace(memory, move=move)


def _explain(memory: Memory, decision: Decision, now_ms: int) -> Decision:
    """Add what the active node and the next deciding node need to know."""
    stay = memory.stay
    decision = structs.replace(decision, had_route=stay.had_route, has_served=stay.has_served)
    if (move := memory.move) and move.handover and decision.condition is not Condition.NO_ROUTE:
        may_abort = not move.handover.needs_stream(now_ms - move.decided_ms)
        decision = structs.replace(decision, may_abort=may_abort)
    if (search := memory.search) is None:
        return decision
    tried = tuple(sorted(search.tried))
    return structs.replace(
        decision, home=search.home, trouble=search.trouble, tried=tried, rounds=search.rounds
    )


def _count_crashes(evidence: Evidence) -> dict[str, int]:
    return {node: each.count for node, each in evidence.standing.failures.items()}
