"""One check of the primary: keep the recorded guarantee true, and as strong as the mode wants.

In the synchronous modes:

    synchronous --a premise is broken, the nodes change, or (adaptive) too few standbys--> alone
    alone --commits are seen to wait from position L on--> confirming
    confirming --enough standbys have flushed L--> synchronous

The caller stores the decision's guarantee first, and only then applies its `standby_names`. They
are weakened one check later, when that record is known to have reached every node that could act.
"""

from collections.abc import Collection, Iterator
from dataclasses import dataclass, replace

from paceline.model.postgresql.guarantee import LAG_BYTES_DEFAULT, Guarantee, Mode, Policy, alone
from paceline.model.postgresql.report import STALLED, STREAMING, Report, Standby

STALL_S = 3
"""A connected standby that lacks WAL and flushes nothing for this long does not count."""
_CONNECTED = (STREAMING, "catchup")
"""A standby that has diverged is connected too, but never gets past the state `startup`."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Primary:
    """What was observed on the running primary.

    Commits begin to wait only when the checkpointer has read `synchronous_standby_names`, which it
    has once it was seen idle. `is_undermined` means that commits can be acknowledged without a
    standby in some other way, such as a role's own `synchronous_commit`.
    """

    node: str
    flushed_lsn: int
    senders: tuple[Standby, ...]
    standby_names: str
    is_checkpointer_idle: bool = True
    is_undermined: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class Surroundings:
    """What the cluster knows.

    `present` are the nodes that may be running a standby. `is_settled` means that the
    configuration is durable, and that every absent node is known to be off.
    """

    policy: Policy
    recorded: Guarantee
    present: Collection[str]
    is_settled: bool
    now_s: int


@dataclass(frozen=True, slots=True, kw_only=True)
class Decision:
    """What to record, what to set, and what to remember for the next check."""

    guarantee: Guarantee
    standby_names: str
    standbys: tuple[Standby, ...]
    waiting_from_lsn: int = 0


def decide(seen: Primary, before: Report, around: Surroundings) -> Decision:
    """Return what follows from an observation. `before` is the report of the last check."""
    policy, recorded = around.policy, around.recorded
    standbys = tuple(_follow_standbys(seen, before, around))
    if policy.mode is Mode.ASYNCHRONOUS:
        guarantee = _within_limit(seen, standbys, around)
        return Decision(
            guarantee=guarantee, standby_names=_names(seen, around, ""), standbys=standbys
        )
    wanted, needed = policy.synchronous(recorded.timeline), policy.standbys_per_commit
    streaming = [each for each in standbys if each.state == STREAMING]
    should_wait = policy.mode is Mode.SYNCHRONOUS or len(streaming) >= needed
    does_wait = should_wait and seen.standby_names == wanted.standby_names
    does_wait &= not seen.is_undermined
    from_lsn = 0
    if does_wait and not recorded.needs_waiting:
        from_lsn = before.waiting_from_lsn or seen.flushed_lsn * seen.is_checkpointer_idle
    is_confirmed = from_lsn and sum(x.flushed_lsn >= from_lsn for x in streaming) >= needed
    holds = does_wait and (recorded == wanted or is_confirmed)
    return Decision(
        guarantee=wanted if holds else alone(seen.node, recorded.timeline),
        standby_names=_names(seen, around, wanted.standby_names * should_wait),
        standbys=standbys,
        waiting_from_lsn=0 if holds else from_lsn,
    )


def _names(seen: Primary, around: Surroundings, wanted: str) -> str:
    if around.recorded.needs_waiting:
        return around.recorded.standby_names
    return wanted if around.is_settled else seen.standby_names or wanted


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
        if not rows or node not in around.present:
            since_s = now_s if old.state else old.since_s or now_s
            yield Standby(node=node, flushed_lsn=old.flushed_lsn, since_s=since_s)
            continue
        row = max(rows, key=lambda each: each.flushed_lsn)
        if row.flushed_lsn >= seen.flushed_lsn:
            yield row
        elif not (old.state and old.since_s and old.flushed_lsn == row.flushed_lsn):
            yield replace(row, since_s=now_s)
        else:
            is_stalled = abs(now_s - old.since_s) >= STALL_S
            yield replace(row, since_s=old.since_s, state=STALLED if is_stalled else row.state)
