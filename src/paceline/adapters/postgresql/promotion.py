"""Promotion: hold an election, fetch the missing WAL, reserve a timeline, and promote.

`paceline.model.postgresql.election` explains why these steps lose nothing that was guaranteed.

A primary that was shut down cleanly and wins again is started as a primary, without recovery. Only
so does it keep its unlogged tables, and can lower limits such as `max_connections`.
"""

import time
from collections.abc import Callable
from dataclasses import replace

from paceline.adapters.postgresql.cluster import Cluster
from paceline.adapters.postgresql.files import Files, Wiring
from paceline.adapters.postgresql.instance import Instance
from paceline.adapters.postgresql.queries import Queries, UnansweredError
from paceline.adapters.postgresql.settings import AgentError, log
from paceline.model.postgresql.attributes import ELECTION, GUARANTEE, MAY_LOSE
from paceline.model.postgresql.election import (
    Ballot,
    Election,
    Verdict,
    can_follow,
    elect,
    keeps_guarantee,
    lacks_last_wal,
    verify_voters,
)
from paceline.model.postgresql.guarantee import alone
from paceline.model.postgresql.report import Phase, Standby
from paceline.model.postgresql.standby import PRIMARY_SCORE
from paceline.model.postgresql.wal import Position, Server

PATIENCE_S = 20
"""How long to wait without any progress. After that the monitor watches for a better moment."""
LAST_WAL_S = 5
"""How long an election that could end waits for the demoted primary to restart as a standby."""
PAUSE_S_MIN, PAUSE_S_MAX = 0.02, 1.0
"""Between two rounds of votes, doubled each time. Most voters are ready a moment later."""
CHECKPOINT_BYTES_MAX = 160
"""The length of a checkpoint record that crosses into a new WAL segment."""


class Promotion:
    """The local server as a candidate."""

    def __init__(self, instance: Instance, cluster: Cluster) -> None:
        """Change nothing yet."""
        self._instance, self._cluster, self._settings = instance, cluster, instance.settings
        self._queries = Queries(instance)
        self._files = Files(instance, self._queries)

    @property
    def is_first(self) -> bool:
        """Whether the service has never had a primary."""
        return self._cluster.last_election() is None and self._files.find_election() is None

    def find_resumable(self) -> Server | None:
        """Return the stopped server, if it is the last primary and was shut down cleanly."""
        last, node = self._cluster.last_election(), self._settings.node
        if self._files.is_standby or not self._files.has("global/pg_control"):
            return None
        control = self._instance.control()
        timeline, lsn = control.reached.timeline, control.reached.lsn + CHECKPOINT_BYTES_MAX
        is_last = last and (last.node, last.system, last.timeline) == (
            node,
            control.system,
            timeline,
        )
        if not control.is_clean or not (is_last or self.is_first):
            return None
        position = Position(timeline=timeline, lsn=lsn, ancestors=self._files.ancestors(timeline))
        return Server(node=node, system=control.system, position=position)

    def _find_locked(self) -> Server | None:
        """Return the local standby, if a lock that the lost primary held keeps it from voting.

        Only a promotion releases that lock. The position is a lower bound, which will do for the
        only voter: a standby replays all its WAL before it is promoted.
        """
        own, last = self._cluster.own, self._cluster.last_election()
        if last is None or not self._files.is_standby or not self._instance.blocked_sessions():
            return None
        control = self._instance.control()
        reached = max(control.reached, own.position)
        if reached.timeline != last.timeline:
            return None
        position = replace(reached, ancestors=self._files.ancestors(last.timeline))
        return Server(node=self._settings.node, system=control.system, position=position)

    def try_out(self) -> str:
        """Return why this node would not be promoted now, or ""."""
        ballot, _ = self._collect_votes(is_patient=False)
        verdict = elect(ballot)
        if verdict.best is not None and not can_follow(_own(ballot), verdict.best):
            return _cannot_follow(verdict.best)
        return "" if verdict.best else verdict.reason

    def promote(self, start_standby: Callable[[], None]) -> None:
        """Make the local server the primary if that is safe. Raises AgentError with the reason."""
        ballot, verdict, best = self._hold_election()
        if not self._instance.is_running() and best.node != ballot.candidate:
            start_standby()
            ballot, verdict, best = self._hold_election()
        reason = f"{self._occasion()}. {verdict.reason}"
        if best.node != ballot.candidate:
            if not (can_follow(_own(ballot), best) and self._catch_up(best, ballot)):
                raise AgentError(_cannot_follow(best))
            reason += f". Fetched the missing WAL from {best.node}"
        reason = "First start." if self.is_first else f"{reason}."
        if self._instance.is_running():
            self._promote_standby(ballot, verdict, best, reason)
        else:
            self._resume(ballot, verdict, best, reason)
        # A former primary still has this score, and would take the role back when it returns.
        self._cluster.set_score(PRIMARY_SCORE)

    def _collect_votes(self, *, is_patient: bool) -> tuple[Ballot, dict[str, str]]:
        cluster, settings = self._cluster, self._settings
        last = cluster.last_election()
        known = last or self._files.find_election()
        resumable = None if self._instance.is_running() else self.find_resumable()
        # Asking a node that has no power would only add a timeout to the downtime.
        asked = settings.nodes.keys() & cluster.view.online
        servers, errors = self._queries.ask(asked - {settings.node} if resumable else asked)
        servers += filter(None, [resumable])
        servers = servers or list(filter(None, [self._find_locked()]))
        ballot = Ballot(
            candidate=settings.node,
            policy=settings.policy,
            guarantee=cluster.guarantee() if known else alone(settings.node, 0),
            former=last.node if last else "",
            ancestors=last.ancestors if last else (),
            servers=[each for each in servers if known is None or each.system == known.system],
            reports=list(cluster.view.reports.values()),
            is_informed=cluster.own.is_informed,
            is_forced=cluster.has(MAY_LOSE),
            is_patient=is_patient,
        )
        return ballot, errors

    def _hold_election(self) -> tuple[Ballot, Verdict, Server]:
        """Collect votes until they are enough. The result's server has the latest WAL."""
        seen, deadline, pause_s = None, 0.0, PAUSE_S_MIN
        last_wal_deadline = time.monotonic() + LAST_WAL_S
        while True:
            ballot, errors = self._collect_votes(is_patient=True)
            positions = {one.position for one in ballot.servers if not one.is_primary}
            if positions != seen:
                seen, deadline = positions, time.monotonic() + PATIENCE_S
            # A node whose replay is stuck counts as absent in the end; the others may be enough.
            ballot = replace(ballot, is_patient=time.monotonic() < deadline)
            verdict = elect(ballot)
            may_wait = time.monotonic() < last_wal_deadline
            if verdict.best is not None and not (may_wait and lacks_last_wal(ballot, verdict.best)):
                return ballot, verdict, verdict.best
            if not ballot.is_patient:
                for node, error in errors.items():
                    log(f"{node}: {error}")
                raise AgentError(verdict.reason)
            time.sleep(pause_s)
            pause_s = min(2 * pause_s, PAUSE_S_MAX)
            self._cluster.refresh()

    def _catch_up(self, best: Server, ballot: Ballot) -> bool:
        """Stream from the best voter until all of its WAL is replayed; say whether that worked."""
        wiring = Wiring(standby_names=ballot.policy.standby_names(ballot.guarantee))
        self._rewire(replace(wiring, source=self._settings.nodes[best.node]))
        try:
            seen, deadline = None, time.monotonic() + PATIENCE_S
            while time.monotonic() < deadline:
                own = self._queries.find_own_state()
                if own is not None and own.position.contains(best.position):
                    return True
                if own is not None and own.position != seen:
                    seen, deadline = own.position, time.monotonic() + PATIENCE_S
                time.sleep(0.05)
        finally:
            self._rewire(wiring)
        return False

    def _rewire(self, wiring: Wiring) -> None:
        self._files.configure(wiring)
        self._instance.reload()

    def _promote_standby(self, ballot: Ballot, verdict: Verdict, best: Server, reason: str) -> None:
        files, queries = self._files, self._queries
        known = (x.position.timeline for x in ballot.servers)
        timeline = max(ballot.guarantee.timeline, files.newest_timeline(), *known) + 1
        names = self._running_standby_names()
        election = self._election(best, timeline, reason)
        wanted = self._record(election, ballot, keeps=keeps_guarantee(ballot, verdict, names))
        verified = verify_voters(ballot, verdict, best, timeline)
        wanted = verified.restrict(wanted)
        if wanted != names:
            self._rewire(Wiring(standby_names=wanted))
            # A server ignores a reload if one of its files has a syntax error.
            if self._cluster.guarantee().needs_waiting and self._running_standby_names() != wanted:
                self._cluster.store(GUARANTEE, str(alone(election.node, timeline)))
        files.skip_timelines(range(best.position.timeline + 1, timeline))
        files.write("standby.signal", "")
        self._instance.run("pg_ctl", "promote", "--no-wait", "--pgdata", self._instance.path)
        while files.is_standby and self._instance.is_running():
            time.sleep(0.01)
        while (own := queries.find_own_state()) is None or not own.is_primary:
            if not self._instance.is_running():
                raise AgentError("PostgreSQL has exited during the promotion")
            time.sleep(0.01)
        if own.position.timeline < timeline:
            raise AgentError(f"PostgreSQL did not switch to timeline {timeline}")
        if own.position.timeline > timeline:  # The archive knows of further timelines.
            self._record(replace(election, timeline=own.position.timeline), ballot, keeps=True)
        files.store_verified(replace(verified, timeline=own.position.timeline))
        self._announce(own.position, verdict, wanted)
        # pg_rewind sees the new timeline only after a checkpoint.
        queries.begin_checkpoint()

    def _running_standby_names(self) -> str:
        try:
            return self._queries.run("show synchronous_standby_names").removesuffix("\n")
        except UnansweredError:
            if not self._instance.blocked_sessions():
                raise
            return "unknown"  # No guarantee has this value, so the new primary earns one again.

    def _resume(self, ballot: Ballot, verdict: Verdict, own: Server, reason: str) -> None:
        keeps = keeps_guarantee(ballot, verdict, ballot.guarantee.standby_names)
        names = self._record(
            self._election(own, own.position.timeline, reason), ballot, keeps=keeps
        )
        verified = verify_voters(ballot, verdict, own, own.position.timeline)
        self._files.store_verified(verified)
        # From now on its last checkpoint is no longer the end of all WAL.
        self._cluster.publish(replace(self._cluster.own, is_final=False))
        self._files.prepare_start(Wiring(standby_names=verified.restrict(names)))
        self._instance.start()
        self._announce(own.position, verdict, names)

    def _election(self, best: Server, timeline: int, reason: str) -> Election:
        return Election(
            node=self._settings.node,
            timeline=timeline,
            system=best.system,
            time_s=int(time.time()),
            reason=reason,
            ancestors=best.position.ancestors_of(timeline),
        )

    def _record(self, election: Election, ballot: Ballot, *, keeps: bool) -> str:
        """Store the election, and return the `synchronous_standby_names` that must go with it."""
        cluster = self._cluster
        if not ballot.former or (ballot.guarantee.needs_waiting and not keeps):
            cluster.store(GUARANTEE, str(alone(election.node, election.timeline)))
        log(f"Election: {election}")
        cluster.store(ELECTION, str(election))
        self._files.store_election(election)
        cluster.use_up(MAY_LOSE)
        return ballot.policy.standby_names(cluster.guarantee())

    def _announce(self, position: Position, verdict: Verdict, names: str) -> None:
        """Report the new role, and remember how far each voter is."""
        node, now_s = self._settings.node, int(time.time())
        followers = (x for x in verdict.voters if x.node != node and position.contains(x.position))
        rows = (Standby(node=x.node, flushed_lsn=x.position.lsn, since_s=now_s) for x in followers)
        self._cluster.publish(
            replace(
                self._cluster.own, phase=Phase.PRIMARY, progress="", faults=(), is_final=False,
                timeline=position.timeline, lsn=0, waiting_from_lsn=0, stuck_since_s=0,
                standbys_per_commit=self._settings.policy.standbys_per_commit * bool(names),
                standbys=tuple(rows),
            )
        )  # fmt: skip

    def _occasion(self) -> str:
        last, cluster = self._cluster.last_election(), self._cluster
        if last is None:
            return "The configuration had no record of the last primary"
        if last.node == self._settings.node:
            return f"Restart of the primary on {last.node}"
        report = cluster.view.reports.get(last.node)
        is_demoted = last.node in cluster.notified("demote") - cluster.notified("stop")
        if is_demoted or (
            report is not None and report.is_final and report.phase is not Phase.STOPPED
        ):
            return f"Switchover from {last.node}"
        return f"The primary on {last.node} failed or was stopped"


def _own(ballot: Ballot) -> Server:
    return next(each for each in ballot.servers if each.node == ballot.candidate)


def _cannot_follow(best: Server) -> str:
    return f"{best.node} has later commits, and this node cannot follow it"
