"""Decide whether a service moves. One node does that for all, from everybody's observations.

    STAYING --a trouble that a move can end--> WAITING --it ends--> STAYING
    WAITING --it is certain, and a node is better or worth a trial--> LEAVING
    LEAVING --that no longer holds, and nothing has stopped yet--> STAYING or WAITING
    LEAVING --the cluster begins to stop the service--> MOVING --it runs again--> STAYING

The result is a mark for each node. While the service is to stay, its node has none. While it is to
leave, only the targets have none, and during the move the marks do not change.

Moves belong to a `Search` until the service has settled. It remembers where the service has failed,
so a trouble that follows the service costs few moves.
"""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import NamedTuple

from msgspec import structs

from paceline.model.errors import check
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
from paceline.services.failover.avoidance import command_marks, forgive, has_failed, standby_marks
from paceline.services.failover.diagnosis import Finding, diagnose_network, diagnose_server
from paceline.services.failover.evidence import Evidence
from paceline.services.failover.marks import FAILED_MARKS, Mark
from paceline.services.failover.memory import (
    PAUSE_MS_MAX,
    Failure,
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
_USABLE = (Prospect.ANSWERS, Prospect.READY)


class Verdict(NamedTuple):
    """The memory for the next decision, the explanation, and each member's mark or ""."""

    memory: Memory
    decision: Decision
    marks: Mapping[str, str]


def recall(evidence: Evidence, last: Decision | None, now_ms: int) -> Memory:
    """Return the memory with which a node goes on from another's `last` decision."""
    marks, search, move = evidence.standing.marks, None, None
    if last is not None and last.trouble in TROUBLES:
        search = Search(trouble=last.trouble, rounds=max(last.rounds, 0))
        search = search.with_tried(*last.tried, now_ms=now_ms)
    if last and last.state in (State.LEAVING, State.MOVING) and last.condition in TROUBLES:
        move = Move(decision=last, marks=marks, decided_ms=now_ms, active_ms=now_ms)
    stay = Stay()
    if last is not None:
        # A wait that has begun goes on: the standbys know for how long the check has failed.
        excused_ms = 0 if last.has_served else now_ms
        stay = Stay(holder=last.holder, condition_ms=now_ms, excused_ms=excused_ms)
        stay = replace(stay, had_route=last.had_route, has_served=last.has_served)
    return Memory(
        stay=stay,
        search=search,
        move=move,
        failures={x: Failure(left_ms=now_ms) for x, mark in marks.items() if mark in FAILED_MARKS},
        crashes=_count_crashes(evidence),
    )


def decide(memory: Memory, evidence: Evidence, *, node: str, now_ms: int) -> Verdict:
    """Return what is to happen to a service now. `node` is the one that decides."""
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
        marks if evidence.watched.may_move else command_marks(evidence),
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
        memory = _depart(memory, move.decision, now_ms)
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
    search = memory.search.without({evidence.holder}) if memory.search else None
    if search and evidence.holder == source and evidence.is_managed:
        # It could not start anywhere else. A target that was lost meanwhile has not been tried,
        # and neither has any if maintenance has stopped the move.
        members = (each for each in move.decision.targets if each in standing.marks)
        search = search.with_tried(*members, now_ms=now_ms)
    # Only an administrator's move shows that the service can do without a default route.
    had_route = memory.stay.had_route
    stay = Stay(holder=evidence.holder, condition_ms=now_ms, excused_ms=now_ms, had_route=had_route)
    return replace(memory, move=None, search=search, stay=stay)


def _depart(memory: Memory, decision: Decision, now_ms: int) -> Memory:
    source, trouble = decision.holder, decision.condition
    search = Search(trouble=trouble, was_partial=decision.is_partial)
    if memory.search and memory.search.tried:
        search = replace(search, tried=memory.search.tried, rounds=memory.search.rounds + 1)
    search = search.with_tried(source, now_ms=now_ms)
    # A node to which the service is sent has not drawn it back.
    failures = {
        node: each
        for node, each in memory.failures.items()
        if has_failed(memory, node) or node not in decision.targets
    }
    if trouble not in NETWORK_TROUBLES:
        repeats, earlier = 0, failures.get(source)
        if earlier and now_ms - earlier.left_ms < 2 * PAUSE_MS_MAX:
            repeats = earlier.repeats + 1  # It drew the service back, as by a preference.
        failures[source] = Failure(left_ms=now_ms, repeats=repeats)
    return replace(memory, search=search, failures=failures)


def _end_search(memory: Memory, evidence: Evidence, now_ms: int) -> Memory:
    search = memory.search
    if search and memory.stay.served_ms(now_ms) >= policy_for(evidence).settled_ms(search):
        return replace(memory, search=None)
    return memory


def _choose(
    memory: Memory, evidence: Evidence, server: Finding, now_ms: int
) -> tuple[Memory, Decision]:
    """Leave for the first trouble that justifies it. Otherwise explain the first trouble."""
    waiting = []
    for source, finding in _find_troubles(memory, evidence, server, now_ms):
        decision = _weigh(memory, evidence, source, finding, now_ms)
        if decision.targets:
            return _leave(memory, evidence, finding, decision, now_ms), decision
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
    # The standbys alone can move a plain service.
    if evidence.standing.database and source and source not in evidence.observations:
        return Reason.UNOBSERVED
    return None


def _weigh(
    memory: Memory, evidence: Evidence, source: str, finding: Finding, now_ms: int
) -> Decision:
    """Return the decision about one trouble."""
    prospects = {
        node: assess(evidence, finding, node, now_ms)
        for node in policy_for(evidence).candidates
        if node != source
    }
    targets: tuple[str, ...] = ()
    # The network's troubles have no failing checks: they are not explained by a needed service.
    needs = evidence.standing.down_needs if finding.failing else ()
    reason = Reason.NEEDS_DOWN if needs else _find_veto(evidence, source)
    if reason is None:
        targets, reason = _find_targets(memory, evidence, finding, prospects, now_ms)
    return Decision(
        resource=evidence.watched.resource,
        node="",
        state=State.LEAVING if targets else State.WAITING,
        condition=finding.condition,
        reason=reason,
        holder=source,
        prospects=tuple(prospects.items()),
        targets=targets,
        needs=needs,
        is_partial=finding.is_partial,
        may_be_load=finding.may_be_load,
    )


def _find_targets(
    memory: Memory,
    evidence: Evidence,
    finding: Finding,
    prospects: Mapping[str, Prospect],
    now_ms: int,
) -> tuple[tuple[str, ...], Reason]:
    """Return the best nodes to which the policy lets the service go, and why; or why none."""
    policy, tried = policy_for(evidence), memory.search.tried if memory.search else ()
    # While some clients are served, a node that is not ready is not worth the risk.
    usable = _USABLE if finding.is_partial else (*_USABLE, Prospect.DOUBTFUL)
    ranks = {
        node: (
            prospect is not Prospect.ANSWERS,
            _turn_of(node, tried),
            usable.index(prospect),
            node in evidence.standing.lacking,
        )
        for node, prospect in prospects.items()
        if prospect in usable
    }
    best_first = sorted(ranks, key=ranks.__getitem__)
    objections = {node: policy.objection(memory, finding, node, now_ms) for node in best_first}
    if not (allowed := [node for node in best_first if objections[node] is None]):
        return (), next(filter(None, objections.values()), Reason.NO_BETTER_NODE)
    refused = (now_ms - memory.move.decided_ms) // SCHEDULER_MS if memory.move else 0
    offered = sorted({ranks[node] for node in allowed})[: refused + 1]
    targets = tuple(node for node in allowed if ranks[node] in offered)
    if prospects[targets[-1]] is Prospect.ANSWERS or finding.condition in NETWORK_TROUBLES:
        return targets, Reason.TARGET_IS_BETTER
    return targets, Reason.TAKING_BACK if targets[-1] in tried else Reason.TRIAL


def _turn_of(node: str, tried: tuple[str, ...]) -> int:
    """Untried nodes come first, and then the one that was tried longest ago."""
    return tried.index(node) if node in tried else -1


def _leave(
    memory: Memory, evidence: Evidence, finding: Finding, decision: Decision, now_ms: int
) -> Memory:
    marks = {x: own or Mark.NOT_READY for x, own in standby_marks(memory, evidence, now_ms).items()}
    marks |= dict.fromkeys(decision.targets, "")
    marks[decision.holder] = _MARKS.get(finding.condition, Mark.FAILED)
    unmarked = {node for node, mark in marks.items() if not mark}
    check(unmarked == set(decision.targets), "a service that leaves can go only to its targets")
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
    return structs.replace(
        decision,
        home=next(iter(search.tried), ""),
        trouble=search.trouble,
        tried=search.tried,
        rounds=search.rounds,
    )


def _count_crashes(evidence: Evidence) -> dict[str, int]:
    return {node: each.count for node, each in evidence.standing.failures.items()}
