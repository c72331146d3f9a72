"""This node as a candidate: collect the votes, and fetch the missing WAL.

`paceline.model.postgresql.election` explains why that loses nothing that was guaranteed.
"""

from collections.abc import Callable, Mapping
from dataclasses import replace
from typing import NamedTuple

from paceline.agents.postgresql.detachment import awaits_detachment
from paceline.agents.postgresql.health import Health
from paceline.agents.postgresql.node import Node
from paceline.agents.postgresql.replay import unblock_replay
from paceline.model.postgresql.attributes import CALL, MAY_LOSE, VOTE
from paceline.model.postgresql.election import (
    Ballot,
    Verdict,
    cannot_follow,
    elect,
    lacks_last_wal,
    needs_other_voters,
)
from paceline.model.postgresql.guarantee import alone
from paceline.model.postgresql.report import Fault, Phase
from paceline.model.postgresql.standby import NO_SCORE, score_without_primary
from paceline.model.postgresql.votes import parse_vote
from paceline.model.postgresql.wal import Position, Server
from paceline.ports.postgresql.settings import AgentError
from paceline.ports.postgresql.storage import Wiring

LAST_WAL_S = 5
"""How long an election that could end waits for the demoted primary to restart as a standby."""
PAUSE_S_MIN, PAUSE_S_MAX = 0.02, 0.3
"""Between two rounds of votes, doubled each time. Most voters are ready a moment later."""


class Mandate(NamedTuple):
    """An election that allows the promotion, once the candidate has the WAL of `best`."""

    ballot: Ballot
    verdict: Verdict
    best: Server


class Candidate:
    """One election, or one trial."""

    def __init__(self, node: Node) -> None:
        """Change nothing yet."""
        self._node, self._cluster, self._ports = node, node.cluster, node.ports
        self._errors: Mapping[str, str] = {}
        self._source = ""

    def try_out(self) -> tuple[int, tuple[Fault, ...]]:
        """Return this node's score while there is no primary, and why it has none."""
        cluster, name, faults = self._cluster, self._node.name, list[Fault]()
        if cluster.rivals:
            return NO_SCORE, ()
        if cluster.score < 0:
            verdict = elect(replace(self._collect_votes(call=None), is_patient=False))
            if verdict.best is None:
                text = f"{name} is not promoted: {self._explain(verdict.reason)}"
                faults.append(Fault(code="not-promoted", text=text))
        last = cluster.last_election()
        was_primary = last is None or last.node == name
        score = score_without_primary(cluster.score, was_primary=was_primary, could_win=not faults)
        return Health(self._node).limit_score(score), tuple(faults)

    def win(self, start_standby: Callable[[], None]) -> Mandate:
        """Hold an election, and get the WAL that it asks for. Raises AgentError with the reason."""
        try:
            return self._hold_election(start_standby)
        finally:
            self._stream_from("")
            self._cluster.post(CALL, "")

    def _hold_election(self, start_standby: Callable[[], None]) -> Mandate:
        clock, name, pause_s = self._ports.clock, self._node.name, PAUSE_S_MIN
        call = f"{name}-{clock.wall_s()}-{int(clock.now_s() * 1000)}"
        patience = _Patience(self._node)
        mandate: Mandate | None = None
        while True:
            is_early = awaits_detachment(self._node)  # Only a vote after that is final.
            ballot = patience.applied_to(self._collect_votes(call))
            if mandate is not None and _has_wal(ballot.own, mandate.best):
                return mandate
            verdict = elect(ballot)
            is_due = not (is_early and ballot.is_patient)
            if (
                is_due
                and verdict.best is not None
                and not patience.awaits_last_wal(ballot, verdict.best)
            ):
                mandate = Mandate(ballot, verdict, verdict.best)
                if mandate.best.node == name:
                    return mandate
                if not self._ports.instance.is_running():
                    start_standby()
                if self._stream_from(mandate.best.node):
                    patience.note_progress()
            if patience.is_over(ballot, is_fetching=mandate is not None):
                raise AgentError(
                    cannot_follow(mandate.best) if mandate else self._explain(verdict.reason)
                )
            self._cluster.post(CALL, call)
            unblock_replay(self._node)
            clock.sleep(pause_s)
            pause_s = min(2 * pause_s, PAUSE_S_MAX)
            self._cluster.refresh()

    def _collect_votes(self, call: str | None) -> Ballot:
        """Ask the servers. A trial has no `call`, and takes posted votes of any age."""
        node, peers = self._node, self._cluster.peers
        own = None if self._ports.instance.is_running() else node.find_resumable()
        if own is None and any(each.is_final for each in self._cluster.view.reports.values()):
            own = node.ask_own_server()
            if own is not None:
                ballot = self._ballot([own], call)
                if not needs_other_voters(ballot, peers):
                    return ballot
        # Asking a node that has no power would only add a timeout to the downtime.
        servers, self._errors = self._ports.queries.ask(peers if own else [node.name, *peers])
        if node.name in self._errors and self._ports.instance.is_running():
            own = node.read_standby()
        if self._errors:
            self._cluster.refresh()  # That may have taken long, and votes came meanwhile.
        return self._ballot([*servers, own] if own else servers, call)

    def _ballot(self, servers: list[Server], call: str | None) -> Ballot:
        cluster, name = self._cluster, self._node.name
        last = cluster.last_election()
        known = last or self._node.find_election()
        votes = (parse_vote(node, text) for node, text in sorted(cluster.posted(VOTE).items()))
        fresh = (each for each in votes if each and (call is None or call in each.calls))
        if cluster.rivals:
            return self._ballot_among_rivals(servers)
        if self._node.lacks_database:  # Somebody else has started its server.
            servers = [each for each in servers if each.node != name]
        return Ballot(
            candidate=name,
            policy=self._node.settings.policy,
            guarantee=cluster.guarantee() if known else alone(name, 0),
            former=last.node if last else "",
            ancestors=last.ancestors if last else (),
            servers=[each for each in servers if known is None or each.system == known.system],
            posted=[each for each in fresh if known and each.server.system == known.system],
            reports=list(cluster.view.reports.values()),
            written=cluster.find_written(),
            is_informed=cluster.is_informed,
            is_forced=cluster.has(MAY_LOSE),
        )

    def _ballot_among_rivals(self, servers: list[Server]) -> Ballot:
        """Leave out the other copies, whose positions cannot be compared with this one's."""
        name = self._node.name
        if not self._cluster.has(MAY_LOSE):
            rivals = " and ".join(self._cluster.rivals)
            raise AgentError(f"an administrator must choose between the data of {rivals}")
        return Ballot(
            candidate=name,
            policy=self._node.settings.policy,
            guarantee=alone(name, 0),
            former="",
            servers=[each for each in servers if each.node == name or each.is_primary],
            is_informed=False,
            is_forced=True,
        )

    def _explain(self, reason: str) -> str:
        """Add the error of a server that runs and could not be asked."""
        reports = self._cluster.view.reports
        for node, error in sorted(self._errors.items()):
            if node in reports and reports[node].phase is Phase.STANDBY:
                return f"{reason} ({node}: {error.rpartition('FATAL: ')[2][:200]})"
        return reason

    def _stream_from(self, source: str) -> bool:
        """Stream from a voter, or with "" from the virtual IP. Say whether that is a change."""
        if source == self._source:
            return False
        settings, self._source = self._node.settings, source
        names = settings.policy.standby_names(self._cluster.guarantee())
        host = settings.nodes[source] if source else ""
        self._ports.files.configure(Wiring(standby_names=names, source=host))
        self._ports.instance.reload()
        return True


def _has_wal(own: Server | None, best: Server) -> bool:
    """The position of a server that takes no connections may not be replayed yet."""
    if own is None or not (own.is_open or own.has_replayed_all):
        return False
    return own.position.contains(best.position)


class _Patience:
    """The limits of one election. Only the candidate's own progress extends it."""

    def __init__(self, node: Node) -> None:
        self._clock, self._limit_s = node.ports.clock, node.settings.timeouts.vote_s
        self._began_s = self._moved_s = self._now_s = self._clock.now_s()
        self._position: Position | None = None
        self._rounds = 0

    def note_progress(self) -> None:
        self._moved_s = self._clock.now_s()

    def applied_to(self, ballot: Ballot) -> Ballot:
        self._now_s, self._rounds = self._clock.now_s(), self._rounds + 1
        if ballot.own is not None and ballot.own.position != self._position:
            self._position = ballot.own.position
            self.note_progress()
        # A forced promotion can do without any node, but should lose no more than it must.
        since_s = self._moved_s if ballot.is_forced else self._began_s
        # The call is posted only after the first round, which may use up all the time.
        return replace(ballot, is_patient=self._rounds == 1 or not self._has_passed(since_s))

    def awaits_last_wal(self, ballot: Ballot, best: Server) -> bool:
        is_early = ballot.is_patient and self._now_s - self._began_s < LAST_WAL_S
        return is_early and lacks_last_wal(ballot, best)

    def is_over(self, ballot: Ballot, *, is_fetching: bool) -> bool:
        """Say whether to refuse: this node makes no progress, or another one would be quicker."""
        servers = (*ballot.servers, *(each.server for each in ballot.posted))
        others = (each for each in servers if each.node != ballot.candidate)
        has_rival = not is_fetching and any(each.has_replayed_all for each in others)
        # A paused primary may have returned. Following it is no progress towards a promotion.
        has_rival |= any(each.is_primary for each in ballot.servers)
        return not ballot.is_patient and (has_rival or self._has_passed(self._moved_s))

    def _has_passed(self, since_s: float) -> bool:
        return self._now_s - since_s >= self._limit_s
