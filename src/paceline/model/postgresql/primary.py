"""One check of the primary: keep the recorded guarantee true, and as strong as the mode wants.

In the synchronous modes:

    synchronous --a premise is broken, the nodes change, or (adaptive) too few standbys--> alone
    alone --commits are seen to wait from position L on--> confirming
    confirming --enough standbys have flushed L--> synchronous

If a node that is not `verified` could count, it may have confirmed a position that the primary has
not reached. A standby streams from the start of its own WAL segment, which the primary must have.
So that position is not beyond the primary's current segment, and L is the end of that segment.
The same L follows any other broken premise: with `synchronous_commit = off`, a session can end
before its acknowledged commits are flushed.

The caller stores the decision's guarantee first, then its verified nodes, and only then applies its
`standby_names`. They are weakened one check later, when the guarantee is known to have reached
every node that could act.
"""

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, replace

from paceline.model.postgresql.guarantee import LAG_BYTES_DEFAULT, Guarantee, Mode, Policy, alone
from paceline.model.postgresql.report import STALLED, STREAMING, Report, Standby
from paceline.model.postgresql.verified import Verified, unrestricted
from paceline.model.postgresql.wal import Position

STALL_S = 3
"""A connected standby that lacks WAL and flushes nothing for this long does not count."""
_CONNECTED = (STREAMING, "catchup")


@dataclass(frozen=True, slots=True, kw_only=True)
class Primary:
    """What was observed on the running primary.

    Commits begin to wait only when the checkpointer has read `synchronous_standby_names`, which it
    has once it was seen idle. `is_undermined` means that commits can be acknowledged without a
    standby in some other way, such as a role's own `synchronous_commit`. The WAL up to
    `inserted_lsn` may still be in memory.
    """

    node: str
    position: Position
    flushed_lsn: int
    inserted_lsn: int = 0
    segment_bytes: int
    senders: tuple[Standby, ...]
    standby_names: str
    is_checkpointer_idle: bool = True
    is_undermined: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class Surroundings:
    """What the cluster knows.

    `present` are the nodes that may be running a standby. `is_settled` means that the
    configuration is durable, and that every absent node is known to be off. `verified` is from the
    last check or the promotion, and `positions` say how far the nodes' WAL goes at least.
    """

    policy: Policy
    recorded: Guarantee
    verified: Verified
    positions: Mapping[str, Position]
    present: Collection[str]
    is_settled: bool
    now_s: int


@dataclass(frozen=True, slots=True, kw_only=True)
class Decision:
    """What to record, what to set, and what to remember for the next check.

    `needs_wal_switch` means that commits are sure to wait only in the next WAL segment.
    """

    guarantee: Guarantee
    verified: Verified
    standby_names: str
    standbys: tuple[Standby, ...]
    waiting_from_lsn: int = 0
    needs_wal_switch: bool = False


def decide(seen: Primary, before: Report, around: Surroundings) -> Decision:
    """Return what follows from an observation. `before` is the report of the last check."""
    verified = around.verified.updated(seen.position, around.positions)
    # A node that is verified only now may have been connected before it was rewound.
    if not all(each.is_enforced_by(seen.standby_names) for each in (around.verified, verified)):
        seen = replace(seen, is_undermined=True)
    if seen.is_undermined:
        verified = replace(verified, is_suspect=True)
    around = replace(around, verified=verified)
    standbys = tuple(_follow_standbys(seen, before, around))
    if around.policy.mode is not Mode.ASYNCHRONOUS:
        return _decide_synchronous(seen, before, standbys, around)
    return Decision(
        guarantee=_within_limit(seen, standbys, around),
        verified=verified,
        standby_names=_names(seen, around, ""),
        standbys=standbys,
    )


def awaits_half_record(standby: Report, seen: Primary) -> bool:
    """Say whether a standby waits for the rest of a record that the former primary never wrote.

    A full disk stops a primary at the end of a WAL segment, usually within a record. The standby
    asks for the next segment, and learns that the record is void only once that exists.
    """
    return _is_stuck_at_fork(standby, seen) and standby.received_lsn > seen.flushed_lsn


def may_skip_segment(standby: Report, seen: Primary) -> bool:
    """Say whether a standby with half a record may stream from the next segment.

    It then confirms commits that it does not have, until it notices that the record is void.
    """
    is_beyond = standby.received_lsn // seen.segment_bytes > standby.lsn // seen.segment_bytes
    is_connected = any(each.node == standby.node for each in seen.senders)
    return is_connected and is_beyond and _is_stuck_at_fork(standby, seen)


def _is_stuck_at_fork(standby: Report, seen: Primary) -> bool:
    is_at_fork = (standby.timeline, standby.lsn) in seen.position.ancestors
    return is_at_fork and bool(standby.stuck_since_s) and not standby.stands_still


def _decide_synchronous(
    seen: Primary, before: Report, standbys: tuple[Standby, ...], around: Surroundings
) -> Decision:
    policy, recorded, verified = around.policy, around.recorded, around.verified
    wanted, needed = policy.synchronous(recorded.timeline), policy.standbys_per_commit
    streaming = [each for each in standbys if each.state == STREAMING]
    should_wait = policy.mode is Mode.SYNCHRONOUS or len(streaming) >= needed
    does_wait = should_wait and unrestricted(seen.standby_names) == wanted.standby_names
    does_wait &= not seen.is_undermined
    from_lsn = 0
    if does_wait and not recorded.needs_waiting:
        from_lsn = before.waiting_from_lsn or _find_start_of_waiting(seen, verified)
    is_confirmed = from_lsn and sum(x.flushed_lsn >= from_lsn for x in streaming) >= needed
    holds = does_wait and (is_confirmed or (recorded == wanted and not verified.is_suspect))
    return Decision(
        guarantee=wanted if holds else alone(seen.node, recorded.timeline),
        verified=replace(verified, is_suspect=False) if holds else verified,
        standby_names=_names(seen, around, wanted.standby_names if should_wait else ""),
        standbys=standbys,
        waiting_from_lsn=0 if holds else from_lsn,
        needs_wal_switch=from_lsn > seen.flushed_lsn,
    )


def _find_start_of_waiting(seen: Primary, verified: Verified) -> int:
    """Return the position after which every commit waits, or 0 if that is not known yet."""
    if not seen.is_checkpointer_idle:
        return 0
    if verified.is_suspect:
        end = max(seen.flushed_lsn, seen.inserted_lsn)
        return (end // seen.segment_bytes + 1) * seen.segment_bytes
    return seen.flushed_lsn


def _names(seen: Primary, around: Surroundings, wanted: str) -> str:
    if around.recorded.needs_waiting:
        wanted = around.recorded.standby_names
    elif not around.is_settled:
        wanted = unrestricted(seen.standby_names) or wanted
    return around.verified.restrict(wanted)


def _within_limit(seen: Primary, standbys: Collection[Standby], around: Surroundings) -> Guarantee:
    policy, recorded = around.policy, around.recorded
    limit = LAG_BYTES_DEFAULT if policy.lag_bytes_max is None else policy.lag_bytes_max

    def is_within(one: Standby) -> bool:
        is_near = one.flushed_lsn > 0 and seen.flushed_lsn - one.flushed_lsn <= limit
        if one.state == STREAMING:
            return is_near or policy.is_unlimited
        return is_near and one.node in recorded.nodes

    within = {seen.node, *(each.node for each in standbys if is_within(each))}
    nodes = tuple(node for node in policy.nodes if node in within) or (seen.node,)
    return Guarantee(timeline=recorded.timeline, nodes=nodes, copies=len(nodes), is_exact=False)


def _follow_standbys(seen: Primary, before: Report, around: Surroundings) -> Iterator[Standby]:
    known, now_s = {each.node: each for each in before.standbys}, around.now_s
    for node in (each for each in around.policy.nodes if each != seen.node):
        old = known.get(node, Standby(node=node))
        # A node that has lost power stays in the list until `wal_sender_timeout`.
        rows = [x for x in seen.senders if x.node == node and x.state in _CONNECTED]
        is_verified = node in around.verified.nodes
        if not (rows and is_verified and node in around.present):
            since_s = now_s if old.state else old.since_s or now_s
            flushed_lsn = old.flushed_lsn if is_verified else 0
            yield Standby(node=node, flushed_lsn=flushed_lsn, since_s=since_s)
            continue
        row = max(rows, key=lambda each: each.flushed_lsn)
        if row.flushed_lsn >= seen.flushed_lsn:
            yield row
        elif not (old.state and old.since_s and old.flushed_lsn == row.flushed_lsn):
            yield replace(row, since_s=now_s)
        else:
            is_stalled = abs(now_s - old.since_s) >= STALL_S
            yield replace(row, since_s=old.since_s, state=STALLED if is_stalled else row.state)
