"""The election of a primary.

Why a failover loses no more than the mode allows
-------------------------------------------------

The primary records a `Guarantee`: each acknowledged commit is on at least C of the nodes S. An
election needs |S| - C + 1 voters from S, so at least one voter has each of those commits.

- In the synchronous modes, S is all N nodes and C is N // 2 + 1. With three nodes, a commit is on
  two, and an election needs two. This is the condition that Patroni's quorum mode keeps.
- In asynchronous mode, S is the primary and the standbys within the limit on lag, and any one of
  them is enough.
- While a premise is broken, or adaptive mode goes on without standbys, S is the primary alone.

The record rests on two premises:

- A standby that confirms a position has the primary's WAL up to there. That is false for one that
  has diverged, so a node counts only after its history is known to be part of the primary's
  (`verified`). For the same reason, an election needs a voter of which that is known.
- Only the primary changes the record, and `primary` keeps it true. Putting back an earlier
  configuration does not bring back an earlier record (`cib.edit.live_records`).

The rest shows that the voter with the highest (timeline, LSN) has all that any voter has.

1. An election runs inside the promote action. The cluster begins that action only after the former
   primary was demoted or fenced, and never two at once. So nothing is acknowledged while the votes
   are collected, and no vote becomes outdated.
2. A node votes only once it has replayed all the WAL that it has. A standby that was restarted
   accepts connections earlier than that, and would report too little. A primary that has shut down
   cleanly votes with its last checkpoint, which is the end of its WAL. A candidate that is the
   only voter may report too little, because the promotion replays the rest.
3. Timelines are unique and increasing. The winner records its timeline in the configuration before
   it is promoted, and the next winner takes a higher one, even if no standby ever saw the last.
   (PostgreSQL alone would use that number again.) Only a primary that has shut down cleanly and
   wins again goes on with its own. So a timeline has one writer, and of two nodes on one timeline,
   the one with the higher LSN has everything that the other has.
4. Take an acknowledged commit on timeline T, and a voter that has it. If the best voter is on T
   too, it has the commit by (3). If it is on a later timeline, that one began with an election
   after the commit, and contains it by induction. A former primary that returns may have a higher
   LSN than all others, but on an older timeline: what only it has was not guaranteed.
5. The node that the cluster chose is promoted only after it has fetched the best voter's WAL.
6. A node gives up WAL (pg_rewind, base backup) only for that of the primary of the latest
   timeline, which has every guaranteed commit. It does not vote until the copy is consistent.
7. The candidate must know the latest record. One that has not met a majority of the nodes since it
   joined may have missed a change. It goes on only in synchronous mode, where no commit is
   acknowledged without a majority, or if nobody else could have been promoted.

Otherwise nobody is promoted. An administrator can override that, and accept the loss.
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

from paceline.model.postgresql.guarantee import Guarantee, Mode, Policy
from paceline.model.postgresql.report import Phase, Report
from paceline.model.postgresql.verified import Verified, reported_positions, unrestricted
from paceline.model.postgresql.wal import Position, Server, lsn_text, parse_lsn

ANCESTORS_MAX = 4
"""An election records so many. A node on an even older timeline cannot be the only voter."""
_ELECTION = re.compile(
    r"timeline=(\d{1,10}) system=(\d+) time=(\d{1,11}) (?:ancestors=(\S+) )?(.*)", re.DOTALL
)
_ANCESTOR = re.compile(r"(\d{1,10}):([0-9A-F]{1,8}/[0-9A-F]{1,8})")


@dataclass(frozen=True, slots=True, kw_only=True)
class Election:
    """A promotion, recorded before it takes place."""

    node: str
    timeline: int
    system: str
    time_s: int
    reason: str
    ancestors: tuple[tuple[int, int], ...] = ()
    """The timelines before this one, each with the LSN at which the winner's history leaves it."""

    def __str__(self) -> str:
        text = f"timeline={self.timeline} system={self.system} time={self.time_s}"
        if latest := self.ancestors[-ANCESTORS_MAX:]:
            text += " ancestors=" + ",".join(f"{each}:{lsn_text(lsn)}" for each, lsn in latest)
        return f"{text} {self.reason}"


def find_last_election(values: Mapping[str, str]) -> Election | None:
    """Return the latest election, given each node's attribute `ELECTION`."""
    found = [
        Election(
            node=node,
            timeline=int(m[1]),
            system=m[2],
            time_s=int(m[3]),
            ancestors=tuple((int(x), parse_lsn(lsn)) for x, lsn in _ANCESTOR.findall(m[4] or "")),
            reason=m[5],
        )
        for node, value in sorted(values.items())
        if (m := _ELECTION.fullmatch(value))
    ]
    return max(found, key=lambda election: election.timeline, default=None)


@dataclass(frozen=True, slots=True, kw_only=True)
class Ballot:
    """All that an election is decided on.

    `former` is the last primary, or "" if that is unknown, and `ancestors` are from its election.
    `servers` are those that answered, and `reports` are from the nodes that are online. Without
    `is_patient`, a server that is still replaying counts as absent.
    """

    candidate: str
    policy: Policy
    guarantee: Guarantee
    former: str
    ancestors: tuple[tuple[int, int], ...] = ()
    servers: Sequence[Server]
    reports: Sequence[Report] = ()
    is_informed: bool = True
    is_forced: bool = False
    is_patient: bool = True


@dataclass(frozen=True, slots=True, kw_only=True)
class Verdict:
    """The result of an election: the voter whose WAL the new primary needs, or None to refuse."""

    best: Server | None
    reason: str
    voters: tuple[Server, ...] = ()


def elect(ballot: Ballot) -> Verdict:
    """Decide on the promotion of the candidate."""
    nodes, end = ballot.policy.nodes, _find_end(ballot)
    answered = [server for server in ballot.servers if server.node in nodes]
    if primary := next((server for server in answered if server.is_primary), None):
        return Verdict(best=None, reason=f"PostgreSQL on {primary.node} still runs as a primary")
    complete = [x for x in answered if end is not None and x.position.contains(end)]
    ready = {x.node: x for x in answered if x.has_replayed_all or x in complete}
    for node in (server.node for server in answered if server.node not in ready):
        if node == ballot.candidate or (ballot.is_patient and not complete):
            return Verdict(best=None, reason=f"{node} is still replaying its WAL")
    if ballot.candidate not in ready:
        return Verdict(best=None, reason=f"PostgreSQL on {ballot.candidate} is not ready")
    own = ready[ballot.candidate].position
    eligible = (x for x in ready.values() if not ballot.is_forced or x.position.contains(own))
    best = max(eligible, key=lambda one: (one.position, one.node == ballot.candidate))
    votes = {node: server.position for node, server in ready.items()}
    if complete and end is not None:
        votes.setdefault(ballot.former, end)
    if not ballot.is_forced and (objection := _find_objection(ballot, best, votes)):
        return Verdict(best=None, reason=objection)
    reason = "Compared " + ", ".join(f"{node} at {votes[node]}" for node in nodes if node in votes)
    if missing := [node for node in nodes if node not in votes]:
        reason += f"; no answer from {', '.join(missing)}"
    reason += ". An administrator accepted data loss" * ballot.is_forced
    return Verdict(best=best, reason=reason, voters=tuple(ready.values()))


def _find_end(ballot: Ballot) -> Position | None:
    """Return the end of all WAL, if the last primary has shut down cleanly and is online."""
    wanted = (ballot.former, ballot.guarantee.timeline, True)
    found = (x for x in ballot.reports if (x.node, x.timeline, x.is_final) == wanted)
    return next((each.position for each in found), None)


def lacks_last_wal(ballot: Ballot, best: Server) -> bool:
    """Say whether the demoted primary has WAL that no voter has, and is about to vote itself.

    No guaranteed commit is in it. But without it, that node would diverge and need a rebuild.
    """
    end = _find_end_of_demoted(ballot)
    return end is not None and not best.position.contains(end)


def _find_end_of_demoted(ballot: Ballot) -> Position | None:
    """Return the end of all WAL, if the last primary is about to return as a standby."""
    returns = any(x.node == ballot.former and x.phase is not Phase.STOPPED for x in ballot.reports)
    return _find_end(ballot) if returns else None


def verify_voters(ballot: Ballot, verdict: Verdict, best: Server, timeline: int) -> Verified:
    """Return the nodes that count from the moment at which the winner writes on `timeline`."""
    ends = {each.node: each.position for each in verdict.voters}
    if (end := _find_end_of_demoted(ballot)) is not None:
        ends.setdefault(ballot.former, end)
    nodes = frozenset(node for node, each in ends.items() if best.position.contains(each))
    verified = Verified(timeline=timeline, nodes=nodes)
    if best.position.timeline != timeline:
        return verified
    # A primary that goes on with its timeline also knows the standbys that are still starting.
    return verified.extended(reported_positions(ballot.reports))


def _has_verified_voter(ballot: Ballot, votes: Mapping[str, Position]) -> bool:
    """Say whether some voter's WAL is known to be part of the last primary's history."""
    start = Position(timeline=ballot.guarantee.timeline, lsn=0, ancestors=ballot.ancestors)
    return ballot.former in votes or any(
        each.timeline >= start.timeline or start.contains(each) for each in votes.values()
    )


def _find_objection(ballot: Ballot, best: Server, votes: Mapping[str, Position]) -> str:
    guarantee, policy = ballot.guarantee, ballot.policy
    if not guarantee.is_met_by(votes):
        missing = _either(node for node in guarantee.nodes if node not in votes)
        return f"the latest commits may be only on {missing}, where PostgreSQL is not ready"
    if not _has_verified_voter(ballot, votes):
        return (
            f"the WAL on {_either(votes)} is not known to match that of the last primary, "
            f"{ballot.former}, where PostgreSQL is not ready"
        )
    if ballot.former and best.position.timeline > guarantee.timeline:
        for node, position in votes.items():
            if not best.position.contains(position):
                return f"{best.node} was promoted outside the cluster, and lacks commits of {node}"
    needs_no_record = policy.is_unlimited or guarantee.nodes == (ballot.candidate,)
    needs_no_record |= policy.mode is Mode.SYNCHRONOUS and guarantee.needs_waiting
    if not ballot.is_informed and not needs_no_record:
        missing = _either(node for node in policy.nodes if node not in votes)
        return f"{missing} may have gone on while {ballot.candidate} was down"
    if guarantee.needs_waiting:
        return ""
    for report in (each for each in ballot.reports if each.node not in votes):
        if report.node in policy.nodes and report.position > best.position:
            return f"{report.node} has newer data, and PostgreSQL is not ready there"
        if report.node == ballot.former and report.phase is Phase.RECOVERING:
            return f"{report.node} was the primary, and is still recovering"
    return ""


def _either(nodes: Iterable[str]) -> str:
    return " or ".join(nodes) or "another node"


def find_objection_to_first_start(others: Iterable[str], reports: Mapping[str, Report]) -> str:
    """Return why a service without any election may not be new, or "".

    A restored configuration has no election either, and its first primary may have been replaced.
    """
    for node in sorted(others):
        if node not in reports:
            return f"{node} does not answer, and may have the database"
        if reports[node].has_database or reports[node].phase is not Phase.STOPPED:
            return f"{node} has the database, but no election is recorded"
    return ""


def can_follow(own: Server, best: Server) -> bool:
    """Say whether a candidate can get all of the best voter's WAL by streaming."""
    is_kept = own.position.lsn >= best.oldest_lsn
    return own.node == best.node or (best.position.contains(own.position) and is_kept)


def keeps_guarantee(ballot: Ballot, verdict: Verdict, standby_names: str) -> bool:
    """Say whether the winner, which runs with these names, takes over a guarantee that waits."""
    guarantee = ballot.guarantee
    if ballot.is_forced or unrestricted(standby_names) != guarantee.standby_names:
        return False
    return ballot.policy.mode is Mode.SYNCHRONOUS or len(verdict.voters) >= guarantee.copies
