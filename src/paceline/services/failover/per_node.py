"""Decide whether a node should be avoided by a service that has an end-to-end check.

Each node decides only about itself, and publishes the answer as a node attribute. A location rule
gives every node without that attribute the same bonus. So the scheduler moves the service to a
better node if there is one, and never stops it: no score gets lower.

    no mark --carrier lost, or its network does not answer--> no-carrier, cut-off --> no mark
    no mark --clients are not served here, and another node is left to try--> failed
    failed --served elsewhere--> failed-earlier --time, or the service needs this node--> no mark
    no mark --a standby could not run the service--> not-ready --it can, or is needed--> no mark
    no mark --it loses its default route while it has the service--> not-ready

Each node is tried once in an outage. The last one has no node left to try, and keeps the service.
For a database the bonus counts for the promoted role, and the holder is the primary.
"""

from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from ipaddress import ip_address, ip_network

from paceline.model.health.node_report import REPORT_ATTRIBUTE, DeadInterface, NodeReport
from paceline.model.service.check_result import NO_ANSWER, REFUSED, CheckResult
from paceline.model.status import NodeStatus
from paceline.model.values.stored_json import parse_stored
from paceline.services.failover.handover import Failures, Handover
from paceline.services.failover.marks import Mark

CARRIER_MS = 400
"""A carrier must be lost at two looks."""
ROUTE_MS = 5_000
"""Time for the other nodes to report that they have lost their default route too."""
OUTAGE_MS = 3_000
"""Long enough for a server's reload, and for a node that is cut off to notice it."""
FIRST_ANSWER_MS, FIRST_CONNECTION_MS = 8_000, 60_000
"""The same after a start. A slow server refuses connections for long, though its unit is active."""
CRASH_LOOP_MS = 60_000
"""Two outages within this time count as one long one."""
RECOVERY_MS = 15_000
"""A service has recovered when it has answered for this long; one in a crash loop never does."""
OTHERS_FIRST_MS = 2_000
"""How long a node that failed earlier leaves the service to those that have not."""
AVOID_MS = 600_000
"""How long a node is avoided after the service has recovered elsewhere."""
MOVES_MAX, MOVES_WINDOW_MS = 3, 300_000
"""How often one node gives a service away."""
WORTH_TRYING = ("", Mark.FAILED_EARLIER, Mark.NOT_READY)
"""When clients are not served, such a node is better than none, and gives up its mark."""


def is_unplugged(interfaces: Iterable[DeadInterface], host: str) -> bool:
    """Say whether one of these interfaces was the way to an address."""
    try:
        address = ip_address(host)
    except ValueError:
        return False
    return any(address in ip_network(net) for each in interfaces for net in each.networks)


def find_unplugged(nodes: Iterable[NodeStatus], host: str) -> set[str]:
    """Return the nodes that report no carrier on an address's network, in a private attribute."""
    found: set[str] = set()
    for node in nodes:
        with suppress(ValueError):
            report = parse_stored(dict(node.attributes).get(REPORT_ATTRIBUTE, ""), NodeReport)
            found.update([node.name] if is_unplugged(report.dead_interfaces, host) else ())
    return found


@dataclass(frozen=True, slots=True, kw_only=True)
class Evidence:
    """What one node knows about a service. `marks` has all nodes that are online."""

    node: str
    marks: Mapping[str, str]
    holder: str
    """The node on which any part of the service runs; "" if there is none."""
    is_up: bool
    """All parts run there, according to their agents."""
    is_managed: bool
    is_cut_off: bool
    verdict: CheckResult | None
    """What the check says, by `verdict_of`."""
    host: str
    addresses: tuple[str, ...]
    """The service's virtual IPs."""
    is_ready: bool = True
    """Nothing is known that would keep this node from running the service (`readiness`)."""
    routes: Mapping[str, bool | None]
    """Whether each examined node has a default route. The check passes without one."""
    dead_interfaces: tuple[DeadInterface, ...] = ()
    is_stopping: bool = False
    """A part is being stopped or demoted on this node."""
    handover: Handover | None = None
    """Only a database has one."""
    failures: Failures = field(default_factory=Failures)


@dataclass(frozen=True, slots=True, kw_only=True)
class Memory:
    """What a node remembers between two decisions. Times are by its monotonic clock."""

    mark: str = ""
    """`FAILED`, `FAILED_EARLIER` or none. A mark for the network comes before it."""
    marked_ms: int = 0
    was_published: bool = False
    handover: Handover | None = None
    """As it was when this node got its mark."""
    unplugged_ms: int | None = None
    """Since when this node has had no carrier."""
    routed_ms: int | None = None
    """When no node last had a better route; None unless this one had both route and service."""
    is_cut_off: bool = False
    """As it was when the service was last up. Otherwise its address cannot answer anyway."""
    phase: tuple[str, bool, str] = ("", False, "")
    """The holder, whether its mark stands for an outage, and "passing", "failing" or ""."""
    phase_ms: int = 0
    has_answered: bool = False
    """The service has answered since it came to this node."""
    outages_ms: tuple[int, ...] = ()
    """When the last two outages on this node began."""
    moves_ms: tuple[int, ...] = ()
    failure_count: int = 0


def decide(memory: Memory, evidence: Evidence, now_ms: int) -> tuple[Memory, str]:
    """Return the new memory, and the mark that this node is to have now; "" for none."""
    if memory.mark and memory.was_published and not evidence.marks.get(evidence.node):
        memory = replace(memory, mark="", moves_ms=())  # An administrator has removed it.
    unplugged_ms = None
    if is_unplugged(evidence.dead_interfaces, evidence.host):
        unplugged_ms = now_ms if memory.unplugged_ms is None else memory.unplugged_ms
    was_published = bool(evidence.marks.get(evidence.node))
    memory = replace(memory, was_published=was_published, unplugged_ms=unplugged_ms)
    memory = _follow(_follow_route(memory, evidence, now_ms), evidence, now_ms)
    if evidence.holder == evidence.node:
        mark = _as_holder(memory, evidence, now_ms)
    elif not evidence.holder and evidence.failures.need_failover(memory.failure_count):
        # `migration-threshold` would ban a node that the election needs.
        mark = Mark.FAILED if _may_move(memory, now_ms) else memory.mark
    else:
        mark = _as_standby(memory, evidence, now_ms)
    memory = replace(memory, failure_count=evidence.failures.count)
    if mark != memory.mark:
        moves_ms = (*memory.moves_ms, now_ms) if mark == Mark.FAILED else memory.moves_ms
        memory = replace(
            memory,
            mark=mark,
            marked_ms=now_ms,
            moves_ms=moves_ms[-MOVES_MAX:],
            handover=evidence.handover,
        )
    if evidence.is_up:
        memory = replace(memory, is_cut_off=evidence.is_cut_off)
    mark = _choose_mark(memory, evidence, now_ms)
    return memory, mark if _may_have(mark, evidence) else memory.mark


def find_dead_addresses(memory: Memory, evidence: Evidence, now_ms: int) -> set[str]:
    """Return the addresses on which a server that is stopping would wait in vain for clients."""
    if not evidence.is_stopping:
        return set()
    handover = memory.handover if memory.mark == Mark.FAILED else None
    if handover is not None and not handover.needs_stream(now_ms - memory.marked_ms):
        return set(evidence.addresses)
    return {each for each in evidence.addresses if is_unplugged(evidence.dead_interfaces, each)}


def _choose_mark(memory: Memory, evidence: Evidence, now_ms: int) -> str:
    if memory.unplugged_ms is not None and now_ms - memory.unplugged_ms >= CARRIER_MS:
        return Mark.NO_CARRIER
    if memory.is_cut_off:
        return Mark.CUT_OFF
    is_spared = (
        not evidence.is_ready
        and evidence.holder != evidence.node
        and not _is_needed(memory, now_ms)
    )
    has_lost_route = memory.routed_ms is not None and now_ms - memory.routed_ms >= ROUTE_MS
    return memory.mark or (Mark.NOT_READY if is_spared or has_lost_route else "")


def _may_have(mark: str, evidence: Evidence) -> bool:
    """A primary is marked for its network only if a standby can take over with all commits."""
    handover = evidence.handover
    if handover is None or evidence.holder != evidence.node:
        return True
    if mark != Mark.NO_CARRIER:
        return mark == Mark.NOT_READY and handover.is_streaming
    with suppress(ValueError):  # A host name says nothing about the network.
        if not is_unplugged(evidence.dead_interfaces, str(ip_address(handover.primary_host))):
            return True
    return handover.can_fetch or handover.has_all_commits


def _is_needed(memory: Memory, now_ms: int) -> bool:
    """Say whether the service wants to leave its node, and no better node has taken it."""
    _, is_holder_marked, _ = memory.phase
    return is_holder_marked and now_ms - memory.phase_ms >= OTHERS_FIRST_MS


def _follow_route(memory: Memory, evidence: Evidence, now_ms: int) -> Memory:
    """Only a loss counts: a service that came to a node without a route may not need one."""
    has_route = evidence.routes.get(evidence.node)
    if evidence.holder != evidence.node or (memory.routed_ms is None and not has_route):
        return replace(memory, routed_ms=None)
    is_worse = has_route is False and any(evidence.routes.values())
    return memory if is_worse else replace(memory, routed_ms=now_ms)


def _follow(memory: Memory, evidence: Evidence, now_ms: int) -> Memory:
    """Note since when the service has been as it is now."""
    verdict, state = evidence.verdict, ""
    if verdict is not None and evidence.is_up and evidence.is_managed:
        state = "failing" if verdict.problem else "passing"
    # A holder without a route still serves its own network, so it needs no last resort.
    is_marked = evidence.marks.get(evidence.holder, "") not in ("", Mark.NOT_READY)
    phase = (evidence.holder, is_marked, state)
    if phase == memory.phase:
        return memory
    is_here = evidence.holder == evidence.node
    # A restart by the cluster is known before the check fails, so it is not counted.
    is_new_outage = memory.phase[2] == "passing" and state == "failing"
    outages_ms = (*memory.outages_ms, now_ms)[-2:] if is_new_outage else memory.outages_ms
    # An old mark would demote a new primary without a look at its standbys.
    is_promoted = evidence.handover is not None and is_here and memory.phase[0] != evidence.node
    return replace(
        memory,
        mark="" if is_promoted else memory.mark,
        phase=phase,
        phase_ms=now_ms,
        has_answered=is_here and bool(state) and (memory.has_answered or state == "passing"),
        outages_ms=outages_ms if is_here else (),
    )


def _as_holder(memory: Memory, evidence: Evidence, now_ms: int) -> str:
    state, lasts_ms = memory.phase[2], now_ms - memory.phase_ms
    if memory.mark:
        return "" if state == "passing" and lasts_ms >= RECOVERY_MS else memory.mark
    verdict = evidence.verdict
    if state != "failing" or verdict is None or memory.unplugged_ms is not None:
        return ""
    others = (mark for node, mark in evidence.marks.items() if node != evidence.node)
    has_target = any(mark in WORTH_TRYING for mark in others)
    is_due = lasts_ms >= _patience_ms(memory, verdict, now_ms)
    if evidence.handover is not None:
        is_due &= evidence.handover.is_possible_after(verdict.problem, lasts_ms)
    return Mark.FAILED if is_due and has_target and _may_move(memory, now_ms) else ""


def _may_move(memory: Memory, now_ms: int) -> bool:
    return sum(now_ms - each < MOVES_WINDOW_MS for each in memory.moves_ms) < MOVES_MAX


def _patience_ms(memory: Memory, verdict: CheckResult, now_ms: int) -> int:
    if not memory.has_answered:
        return FIRST_CONNECTION_MS if verdict.problem == REFUSED else FIRST_ANSWER_MS
    is_loop = sum(now_ms - each < CRASH_LOOP_MS for each in memory.outages_ms) > 1
    # A server that took the connection and hangs has had two whole timeouts already.
    return 0 if is_loop or verdict.problem.startswith(NO_ANSWER) else OUTAGE_MS


def _as_standby(memory: Memory, evidence: Evidence, now_ms: int) -> str:
    state, lasts_ms = memory.phase[2], now_ms - memory.phase_ms
    if memory.mark == Mark.FAILED:
        has_recovered = state == "passing" and lasts_ms >= RECOVERY_MS
        # A holder without a carrier serves nobody, so any node is better.
        is_needed = evidence.marks.get(evidence.holder) == Mark.NO_CARRIER
        return Mark.FAILED_EARLIER if has_recovered or is_needed else Mark.FAILED
    if memory.mark == Mark.FAILED_EARLIER:
        is_needed = _is_needed(memory, now_ms) or _needs_successor(evidence)
        return "" if is_needed or now_ms - memory.marked_ms >= AVOID_MS else memory.mark
    return ""


def _needs_successor(evidence: Evidence) -> bool:
    """Say whether a failed primary would be restarted in place, because all nodes have a mark."""
    marks = evidence.marks.values()
    has_failed = evidence.handover is not None and not evidence.holder and Mark.FAILED in marks
    return has_failed and all(marks)
