"""Whether clients would be better off if a primary that completes no commit gave up its role."""

from collections.abc import Collection
from dataclasses import dataclass, replace

from paceline.model.postgresql.guarantee import Guarantee, Mode, Policy, is_covered
from paceline.model.postgresql.report import DISK_UNWRITABLE, Report
from paceline.model.postgresql.standby import BACKLOG_BYTES_MIN
from paceline.model.postgresql.wal import Position


@dataclass(frozen=True, slots=True, kw_only=True)
class Succession:
    """What the primary knows of the others. `written` is as for `is_covered`.

    The cluster would promote none of the `barred` nodes. `is_vote_needed` means that it would lose
    quorum without the primary's node.
    """

    policy: Policy
    guarantee: Guarantee
    written: Position | None
    standbys: Collection[Report]
    barred: Collection[str]
    is_vote_needed: bool


def find_reason_to_stay(known: Succession, *, needs_fencing: bool) -> str:
    """Return why a failover would not help, or "".

    A server on a stalled disk probably cannot be stopped, and then its node `needs_fencing`.
    """
    fit, policy = [each for each in known.standbys if each.could_take_over], known.policy
    # A standby with a full disk still votes.
    full = (x for x in known.standbys if x.has_fault(DISK_UNWRITABLE) and x.timeline)
    voters = (*fit, *(full if known.guarantee.needs_waiting else ()))
    ends = {x.node: replace(x.position, lsn=max(x.lsn, x.received_lsn)) for x in voters}
    allowed = [each for each in fit if each.node not in known.barred]
    if not (allowed and is_covered(known.guarantee, policy, ends, known.written)):
        return "no standby could take over"
    if all(map(_is_replaying, allowed)):
        return "the standbys are still replaying its WAL"
    if policy.mode is Mode.SYNCHRONOUS and len(fit) <= policy.standbys_per_commit:
        return "a successor's commits would wait for this node"
    if needs_fencing and known.is_vote_needed:
        return "the cluster would lose quorum if its node were fenced"
    return ""


def _is_replaying(standby: Report) -> bool:
    """Say whether it works through a backlog. One that stands still goes on only in an election."""
    return not standby.stands_still and standby.received_lsn - standby.lsn > BACKLOG_BYTES_MIN
