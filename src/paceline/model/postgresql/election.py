"""The election of a primary.

Why a failover loses no more than the mode allows
-------------------------------------------------

The primary records a `Guarantee`: each acknowledged commit is on at least C of the nodes S. An
election needs |S| - C + 1 voters from S, so at least one voter has each of those commits.

- In the synchronous modes, S is all N nodes and C is N // 2 + 1. With three nodes, a commit is on
  two, and an election needs two. This is the condition that Patroni's quorum mode keeps.
- In asynchronous mode, S is the primary and the standbys within the limit on lag, and any one of
  them is enough. So is any other voter within that limit of the primary's last known position.
  This does not limit what the primary has written since it could last update the record.
- While a premise is broken, or adaptive mode goes on without standbys, S is the primary alone.

The record rests on two premises:

- A standby that confirms a position has the primary's WAL up to there. That is false for one that
  has diverged, so a node counts only after its history is known to be part of the primary's
  (`verified`). For the same reason, an election needs a voter of which that is known.
- Only the primary changes the record, and `primary` keeps it true. Putting back an earlier
  configuration does not bring back an earlier record (`cib.edit.live_records`).

The rest shows that the voter with the highest (timeline, LSN) has all that any voter has. A node
with later WAL that the candidate cannot fetch is not counted as a voter.

1. An election runs inside the promote action. The cluster begins that action only after the former
   primary was demoted or fenced, and never two at once. So nothing is acknowledged while the votes
   are collected, and no vote becomes outdated. A primary that was only paused may run on, but the
   voters have then let go of it (`agents.postgresql.detachment`).
2. A node votes with the end of its WAL. By SQL it does so only once it has replayed all of that: a
   standby that was restarted accepts connections earlier, and would report too little. Otherwise
   its agent reads the WAL files (`votes`). A primary that has shut down cleanly votes with its last
   checkpoint, and no node on its timeline can have more.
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
   joined may have missed a change, also of the mode. And a node that an administrator has let go on
   alone begins a new era of the configuration, in which its old guarantee can replace a newer one.
   In both cases, an election needs the vote of every node that could have been the primary, and its
   winner does not take over the recorded guarantee.
8. No merge of configurations loses an election (`model.elections`). If an administrator has forced
   one that did not know of another, (3) is void: both may even have the same timeline. Then no
   positions are compared, until the administrator has chosen one copy to replace all others.

Otherwise nobody is promoted. An administrator can override that, and accept the loss.
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace

from paceline.model.elections import Elected, format_followed, parse_elections
from paceline.model.postgresql.guarantee import Guarantee, Mode, Policy, is_covered
from paceline.model.postgresql.report import DISK_STALLED, DISK_UNWRITABLE, Phase, Report
from paceline.model.postgresql.verified import Verified, reported_positions, unrestricted
from paceline.model.postgresql.votes import Vote
from paceline.model.postgresql.wal import Position, Server, format_ends, parse_ends

ANCESTORS_MAX = 4
"""An election records so many. A node on an even older timeline cannot be the only voter."""
_ELECTION = re.compile(
    r"timeline=\d+ system=(\d+) time=\d+ (?:ancestors=(\S+) )?(?:follows=\S+ )?(.*)", re.DOTALL
)


@dataclass(frozen=True, slots=True, kw_only=True)
class Election(Elected):
    """A promotion, recorded before it takes place."""

    system: str
    reason: str
    ancestors: tuple[tuple[int, int], ...] = ()
    """The timelines before this one, each with the LSN at which the winner's history leaves it."""

    def __str__(self) -> str:
        text = f"timeline={self.timeline} system={self.system} time={self.time_s}"
        if latest := self.ancestors[-ANCESTORS_MAX:]:
            text += f" ancestors={format_ends(latest)}"
        if self.followed is not None:
            text += f" {format_followed(self.followed)}"
        return f"{text} {self.reason}"


def find_last_election(values: Mapping[str, str]) -> Election | None:
    """Return the latest election, given each node's attribute `ELECTION`."""
    found = [
        Election(
            node=each.node,
            timeline=each.timeline,
            time_s=each.time_s,
            followed=each.followed,
            system=m[1],
            ancestors=parse_ends(m[2] or ""),
            reason=m[3],
        )
        for each in parse_elections(values)
        if (m := _ELECTION.fullmatch(values[each.node]))
    ]
    return max(found, key=lambda election: election.timeline, default=None)


@dataclass(frozen=True, slots=True, kw_only=True)
class Ballot:
    """All that an election is decided on.

    `former` is the last primary, or "" if that is unknown, and `ancestors` are from its election.
    `servers` are the candidate and those that answered by SQL, `posted` are the votes that came
    through the cluster, and `reports` are from the nodes that are online. `written` is as for
    `is_covered`. Without `is_patient`, the election waits for no node that it can do without.
    """

    candidate: str
    policy: Policy
    guarantee: Guarantee
    former: str
    ancestors: tuple[tuple[int, int], ...] = ()
    servers: Sequence[Server]
    posted: Sequence[Vote] = ()
    reports: Sequence[Report] = ()
    written: Position | None = None
    is_informed: bool = True
    is_forced: bool = False
    is_patient: bool = True

    @property
    def own(self) -> Server | None:
        """The candidate's server."""
        return next((each for each in self.servers if each.node == self.candidate), None)


@dataclass(frozen=True, slots=True, kw_only=True)
class Verdict:
    """The result of an election: the voter whose WAL the new primary needs, or None to refuse."""

    best: Server | None
    reason: str
    voters: tuple[Server, ...] = ()


def elect(ballot: Ballot) -> Verdict:
    """Decide on the promotion of the candidate."""
    answered = [server for server in ballot.servers if server.node in ballot.policy.nodes]
    if primary := next((server for server in answered if server.is_primary), None):
        return Verdict(best=None, reason=f"PostgreSQL on {primary.node} still runs as a primary")
    ready = _find_ready(ballot, answered)
    may_wait = ballot.is_patient and not any(_is_complete(ballot, each) for each in answered)
    for node in (server.node for server in answered if server.node not in ready):
        if node == ballot.candidate or may_wait:
            return Verdict(best=None, reason=f"{node} is still replaying its WAL")
    own = ready.get(ballot.candidate)
    if own is None:
        return Verdict(best=None, reason=f"PostgreSQL on {ballot.candidate} is not ready")
    sources = [
        x for x in ready.values() if x.is_open and (not ballot.is_forced or can_follow(own, x))
    ]
    best = max([own, *sources], key=lambda each: each.position.rank)
    if not ballot.is_patient and (without := _count(ballot, ready, own)).best is not None:
        return without
    verdict = _count(ballot, ready, best)
    if verdict.best is not None and not can_follow(own, best):
        return Verdict(best=None, reason=cannot_follow(best))
    return verdict


def _find_ready(ballot: Ballot, answered: Sequence[Server]) -> dict[str, Server]:
    """Return the servers whose position is the end of their WAL."""
    reached, others = {x.node for x in answered}, set(ballot.policy.nodes) - {ballot.candidate}
    posted = (each.server for each in ballot.posted if each.server.node in others)
    ready = {each.node: replace(each, is_open=each.node in reached) for each in posted}
    ready |= {x.node: x for x in answered if x.has_replayed_all or _is_complete(ballot, x)}
    if ballot.is_forced and not ballot.is_patient and ballot.own is not None:
        ready[ballot.candidate] = ballot.own  # The promotion replays whatever it can.
    return ready


def _count(ballot: Ballot, ready: Mapping[str, Server], best: Server) -> Verdict:
    """Decide whether the WAL of `best` is enough for the new primary."""
    nodes, end = ballot.policy.nodes, _find_end(ballot)
    compared = {node: each.position for node, each in ready.items()}
    followers = {}
    if end is not None and best.position.contains(end):
        compared.setdefault(ballot.former, end)
        followers = {
            each.node: Server(node=each.node, system=best.system, position=each.position)
            for each in ballot.reports
            if each.node in nodes and each.node not in compared and _is_follower(ballot, each)
        }
    ends = compared | {node: each.position for node, each in followers.items()}
    votes = {node: each for node, each in ends.items() if each.rank <= best.position.rank}
    if not ballot.is_forced and (objection := _find_objection(ballot, best, votes, ends)):
        return Verdict(best=None, reason=objection)
    reason = "Compared " + ", ".join(f"{x} at {compared[x]}" for x in nodes if x in compared)
    if followers:
        reason += f"; {', '.join(sorted(followers))} cannot have more"
    if skipped := [node for node in nodes if node in ends and node not in votes]:
        reason += f"; the later WAL of {', '.join(skipped)} could not be fetched"
    if missing := [node for node in nodes if node not in ends]:
        reason += f"; no answer from {', '.join(missing)}"
    if ballot.is_forced:
        reason += ". An administrator accepted data loss"
    voters = (each for each in (*ready.values(), *followers.values()) if each.node in votes)
    return Verdict(best=best, reason=reason, voters=tuple(voters))


def _is_complete(ballot: Ballot, server: Server) -> bool:
    """Say whether it has replayed all WAL. The position of a closed server does not show that."""
    end = _find_end(ballot)
    return end is not None and server.is_open and server.position.contains(end)


def _is_follower(ballot: Ballot, report: Report) -> bool:
    return report.phase is Phase.STANDBY and report.timeline == ballot.guarantee.timeline


def needs_other_voters(ballot: Ballot, online: Iterable[str]) -> bool:
    """Say whether to ask the other nodes. In a switchover the candidate usually has all WAL."""
    known = {x.node for x in ballot.reports if x.phase is Phase.STOPPED or _is_follower(ballot, x)}
    is_complete = ballot.own is not None and _is_complete(ballot, ballot.own)
    return not (is_complete and known.issuperset(online))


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


def _find_objection(
    ballot: Ballot, best: Server, votes: Mapping[str, Position], ends: Mapping[str, Position]
) -> str:
    """`ends` are the `votes`, and the positions of the nodes that have more than `best`."""
    guarantee, policy = ballot.guarantee, ballot.policy
    if not is_covered(guarantee, policy, votes, ballot.written):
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
                return (
                    f"{best.node} is on timeline {best.position.timeline}, for which no election "
                    f"is recorded, and lacks commits of {node}"
                )
    needs_no_record = policy.is_unlimited or guarantee.nodes == (ballot.candidate,)
    needs_no_record |= _has_heard_every_writer(ballot, votes)
    if not ballot.is_informed and not needs_no_record:
        missing = _either(node for node in policy.nodes if node not in votes)
        return f"{missing} may have gone on while {ballot.candidate} was down"
    if guarantee.needs_waiting:
        return _find_needed_former(ballot, votes)
    return _find_newer_data(ballot, best, ends)


def _find_needed_former(ballot: Ballot, votes: Mapping[str, Position]) -> str:
    """Object to leaving WAL behind on a returning primary that must confirm the next commits.

    It would diverge, and commits would wait until it is rebuilt.
    """
    former, policy = ballot.former, ballot.policy
    is_needed = policy.mode is Mode.SYNCHRONOUS and len(votes) <= policy.standbys_per_commit
    report = next((each for each in ballot.reports if each.node == former), None)
    if not is_needed or report is None or former in votes:
        return ""
    if report.has_fault(DISK_UNWRITABLE):
        return f"commits would wait for {former}, which was the primary and cannot write"
    if report.phase is Phase.RECOVERING and not report.has_fault(DISK_STALLED):
        return f"commits would wait for {former}, which was the primary and is still recovering"
    return ""


def _has_heard_every_writer(ballot: Ballot, votes: Mapping[str, Position]) -> bool:
    """Say whether all nodes vote, except standbys whose data shows no later promotion."""
    reported = reported_positions(ballot.reports).items()
    standbys = {node for node, each in reported if each.timeline <= ballot.guarantee.timeline}
    return all(node in votes or node in standbys - {ballot.former} for node in ballot.policy.nodes)


def _find_newer_data(ballot: Ballot, best: Server, ends: Mapping[str, Position]) -> str:
    """Object to a loss that the mode allows, but that a little patience would avoid."""
    given_up = {each.server.node for each in ballot.posted if each.is_overdue}
    given_up |= {each.node for each in ballot.reports if each.has_fault(DISK_STALLED)}
    recovering = {each.node for each in ballot.reports if each.phase is Phase.RECOVERING}
    known = {**reported_positions(ballot.reports), **ends}
    for node in (each for each in ballot.policy.nodes if each not in given_up):
        if node in known and known[node].rank > best.position.rank:
            return f"{node} has newer data, and PostgreSQL is not ready there"
        if node == ballot.former and node in recovering and node not in ends:
            return f"{node} was the primary, and is still recovering"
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
        if reports[node].has_database or reports[node].phase not in (Phase.STOPPED, Phase.WAITING):
            return f"{node} has the database, but no election is recorded"
    return ""


def can_follow(own: Server, best: Server) -> bool:
    """Say whether a candidate can get all of the best voter's WAL by streaming."""
    is_kept = own.position.lsn >= best.oldest_lsn
    return own.node == best.node or (best.position.contains(own.position) and is_kept)


def cannot_follow(best: Server) -> str:
    """Return the reason for a refusal if it cannot."""
    return f"{best.node} has later commits, and this node cannot follow it"


def keeps_guarantee(ballot: Ballot, verdict: Verdict, standby_names: str) -> bool:
    """Say whether the winner, which runs with these names, takes over a guarantee that waits."""
    guarantee = ballot.guarantee
    if ballot.is_forced or unrestricted(standby_names) != guarantee.standby_names:
        return False
    return ballot.policy.mode is Mode.SYNCHRONOUS or len(verdict.voters) >= guarantee.copies
