"""The promotion of an election's winner: reserve a timeline, record the election, and promote.

A primary that was shut down cleanly and wins again is started as a primary, without recovery. Only
so does it keep its unlogged tables, and can lower limits such as `max_connections`.
"""

import contextlib
from collections.abc import Mapping
from dataclasses import replace

from paceline.agents.postgresql.candidate import Mandate
from paceline.agents.postgresql.cluster import SCORE
from paceline.agents.postgresql.node import Job, Node, Topic
from paceline.agents.postgresql.premises import recall_sessions
from paceline.agents.postgresql.replay import unblock_replay
from paceline.model.elections import Elected, find_rivals, next_election
from paceline.model.postgresql.attributes import ELECTION, GUARANTEE, MAY_BEGIN, MAY_LOSE
from paceline.model.postgresql.election import Election, keeps_guarantee, verify_voters
from paceline.model.postgresql.guarantee import alone
from paceline.model.postgresql.report import Phase, Standby
from paceline.model.postgresql.standby import PRIMARY_SCORE
from paceline.ports.postgresql.server import UnansweredError
from paceline.ports.postgresql.settings import AgentError
from paceline.ports.postgresql.storage import STANDBY_SIGNAL, Wiring

LOOK_S, HANG_TEST_S = 0.01, 2
"""How often a server that is being promoted is looked at, and tested for a hang."""
CHECKPOINT_DELAY_S = 2
"""The first checkpoint would compete with the start of the address, for which clients wait."""
_UNKNOWN_NAMES = "unknown"
"""No guarantee has this value of `synchronous_standby_names`, so the primary earns one again."""


class Promotion:
    """The local server, which has won an election and has all the WAL that it needs."""

    def __init__(self, node: Node, mandate: Mandate, known: tuple[Elected, ...]) -> None:
        """Change nothing yet. `known` are the elections that were recorded when this one began."""
        self._node, self._cluster, self._ports = node, node.cluster, node.ports
        self._ballot, self._verdict, self._best = mandate
        self._known = known
        self._next = next_election(node.name, known, node.ports.clock.wall_s())

    def run(self) -> None:
        """Make it the primary. Raises AgentError."""
        if self._ports.instance.is_running():
            self._promote_standby()
        else:
            self._resume()

    def _promote_standby(self) -> None:
        ballot, verdict, best, files = self._ballot, self._verdict, self._best, self._ports.files
        if ballot.own is None or not ballot.own.is_open:
            self._ports.instance.responds()  # Its files have voted, and it may hang.
        servers = (*ballot.servers, *(each.server for each in ballot.posted))
        known = (each.position.timeline for each in servers)
        timeline = max(ballot.guarantee.timeline, files.newest_timeline(), *known) + 1
        timeline = max(timeline, self._next.timeline)
        names, election = self._running_standby_names(), self._election(timeline)
        verified = verify_voters(ballot, verdict, best, timeline)
        # The standby's sessions stay open, and can write from now on.
        verified = replace(verified, is_suspect=recall_sessions(self._node).may_skip_waiting)
        keeps = keeps_guarantee(ballot, verdict, names) and not verified.is_suspect
        wanted = verified.restrict(self._record(election, keeps=keeps))
        if wanted != names:
            files.configure(Wiring(standby_names=wanted))
            self._ports.instance.reload()
            # A server ignores a reload if one of its files has a syntax error.
            if self._cluster.guarantee().needs_waiting and self._running_standby_names() != wanted:
                self._cluster.store({GUARANTEE: str(alone(election.node, timeline))})
        files.skip_timelines(range(best.position.timeline + 1, timeline))
        reached = self._end_recovery()
        if reached < timeline:
            raise AgentError(f"PostgreSQL did not switch to timeline {timeline}")
        if reached > timeline:  # The archive knows of further timelines.
            self._record(replace(election, timeline=reached), keeps=True)
        self._node.store_verified(replace(verified, timeline=reached))
        self._announce(reached, wanted)
        self._node.start_job(Job.CHECKPOINT, _write_first_checkpoint)

    def _end_recovery(self) -> int:
        """Promote the server, and return its new timeline."""
        instance, files, clock = self._ports.instance, self._ports.files, self._ports.clock
        files.write(STANDBY_SIGNAL, "")
        self._ports.jobs.note(Topic.PROMOTING)
        instance.promote()
        asked_s = clock.now_s()
        while instance.is_in_recovery():
            clock.sleep(LOOK_S)
            if clock.now_s() - asked_s >= HANG_TEST_S:
                unblock_replay(self._node)
                instance.responds()
                asked_s = clock.now_s()
        if self._node.is_standby or not instance.is_running():
            raise AgentError("PostgreSQL has exited during the promotion")
        self._ports.jobs.forget(Topic.PROMOTING)
        return files.newest_timeline()

    def _running_standby_names(self) -> str:
        with contextlib.suppress(UnansweredError):
            if self._ballot.own is not None and self._ballot.own.is_open:
                return self._ports.queries.standby_names()
        return _UNKNOWN_NAMES

    def _resume(self) -> None:
        ballot, verdict, timeline = self._ballot, self._verdict, self._best.position.timeline
        if self._node.find_resumable() is None:
            raise AgentError("PostgreSQL has exited during the election")
        keeps = keeps_guarantee(ballot, verdict, ballot.guarantee.standby_names)
        names = self._record(self._election(timeline), keeps=keeps)
        verified = verify_voters(ballot, verdict, self._best, timeline)
        self._node.store_verified(verified)
        # From now on its last checkpoint is no longer the end of all WAL.
        self._cluster.publish(replace(self._cluster.own, is_final=False))
        self._ports.files.prepare_start(Wiring(standby_names=verified.restrict(names)))
        self._ports.files.remove(STANDBY_SIGNAL)
        self._ports.instance.start()
        self._announce(timeline, names)

    def _election(self, timeline: int) -> Election:
        best, reason = self._best, f"{self._occasion()}. {self._verdict.reason}."
        if best.node != self._node.name:
            reason += f" Fetched the missing WAL from {best.node}."
        return Election(
            node=self._node.name,
            timeline=timeline,
            system=best.system,
            time_s=self._next.time_s,
            followed=self._next.followed,
            reason="First start." if self._node.is_first else reason,
            ancestors=best.position.ancestors_of(timeline),
        )

    def _record(self, election: Election, *, keeps: bool) -> str:
        """Store the election, and return the `synchronous_standby_names` that must go with it."""
        ballot = self._ballot
        values: dict[str, str | None] = {}
        is_known = ballot.former and ballot.is_informed
        if not is_known or (ballot.guarantee.needs_waiting and not keeps):
            values[GUARANTEE] = str(alone(election.node, election.timeline))
        # A former primary still has this score, and would take the role back when it returns.
        values |= {ELECTION: str(election), MAY_LOSE: None, SCORE: str(PRIMARY_SCORE)}
        values |= {MAY_BEGIN: None} if self._cluster.has(MAY_BEGIN) else {}
        values |= self._cluster.era_change()
        self._ports.log(f"Election: {election}")
        self._store_unopposed(values)
        self._node.store_election(election)
        return ballot.policy.standby_names(self._cluster.guarantee())

    def _store_unopposed(self, values: Mapping[str, str | None]) -> None:
        """Store the values, but take them back and refuse if another node was elected meanwhile.

        This machine may have been paused at any moment, so only a look afterwards is sure.
        """
        cluster = self._cluster
        before = {name: cluster.find_own(name) for name in values if name != MAY_LOSE}
        cluster.store(values)
        cluster.refresh()
        for each in cluster.elections():
            if each.node != self._node.name and each not in self._known:
                cluster.store(before)
                raise AgentError(f"{each.node} has been elected meanwhile")

    def _announce(self, timeline: int, names: str) -> None:
        """Report the new role, and remember how far each voter is."""
        others = (each for each in self._verdict.voters if each.node != self._node.name)
        now_s, policy = self._ports.clock.wall_s(), self._ballot.policy
        rows = tuple(
            Standby(node=each.node, flushed_lsn=each.position.lsn, since_s=now_s)
            for each in others
            if self._best.position.contains(each.position)
        )
        self._cluster.publish(
            replace(
                self._cluster.own, phase=Phase.PRIMARY, progress="", faults=(), is_final=False,
                timeline=timeline, lsn=0, waiting_from_lsn=0, stuck_since_s=0, received_lsn=0,
                standbys_per_commit=policy.standbys_per_commit if names else 0, standbys=rows,
            )
        )  # fmt: skip

    def _occasion(self) -> str:
        former, notified = self._ballot.former, self._node.settings.notified
        if rivals := find_rivals(self._known):
            return f"Chosen after a split brain of {' and '.join(each.node for each in rivals)}"
        if not former:
            return "The configuration had no record of the last primary"
        if former == self._node.name:
            return f"Restart of the primary on {former}"
        report = self._cluster.view.reports.get(former)
        returns = report is not None and report.is_final and report.phase is not Phase.STOPPED
        if returns or former in notified["demote"] - notified["stop"]:
            return f"Switchover from {former}"
        return f"The primary on {former} failed or was stopped"


def _write_first_checkpoint(node: Node) -> None:
    """pg_rewind sees the new timeline only after a checkpoint."""
    node.ports.clock.sleep(CHECKPOINT_DELAY_S)
    node.ports.queries.checkpoint(node.settings.timeout_s)
