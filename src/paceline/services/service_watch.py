"""One node's part in watching one service: it observes, reports, and may decide."""

from dataclasses import dataclass, replace

import msgspec

from paceline.model.service.check_result import RESULT_PREFIX, CheckResult
from paceline.model.service.decision import (
    DECISION_PREFIX,
    TROUBLES,
    Condition,
    Decision,
    State,
)
from paceline.model.service.observation import (
    AT_SERVICE,
    OBSERVATION_PREFIX,
    Answer,
    Observation,
    Outcome,
    Passes,
)
from paceline.services.checks.reporter import Reporter
from paceline.services.checks.results import choose_checkers, verdict_of
from paceline.services.failback import LOOK_MS, Failback
from paceline.services.failover.decide import Verdict, decide, recall
from paceline.services.failover.diagnosis import address_of, diagnose_check, diagnose_server
from paceline.services.failover.evidence import Evidence
from paceline.services.inbox import Inbox
from paceline.services.observer import Attention, Observer
from paceline.services.questions import AskServer, Question, Reply
from paceline.services.survey import Survey, Watched
from paceline.services.warm_server import WarmServer

TICK_MS, ALARM_TICK_MS, CALM_TICK_MS = 200, 2_000, 10_000
"""How often a service is looked at without news: early in a trouble, later, and if all is well."""
URGENT_MS = 15_000
"""For this long after an alarm has begun, every new answer is published."""
REPEAT_MS = 1_500
"""Later, answers that are as before are published this often, and only if a move may need them."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Wanted:
    """What one look at a service has found necessary."""

    attributes: dict[str, str | None]
    """This node's private attributes."""
    marks: dict[str, str]
    """By node, in the order in which to set them."""
    dead_addresses: set[str]
    silent: list[str]
    """The nodes whose result and decision are outdated, and are to be removed."""
    failback: str | None
    """This node's `FailbackState`."""


class ServiceWatch:
    """Joins this node's observer, the other nodes' observations and the decision."""

    def __init__(self, watched: Watched, survey: Survey, passes: Passes) -> None:
        """Call `follow` before the first `look`."""
        self.watched, self._survey, self._node = watched, survey, survey.node
        self.observer = Observer(self._node, watched, passes)
        self.look_ms = self.ask_ms = 0
        """When `look` and `ask` are due."""
        self._standing = survey.standing_of(watched)
        self._inbox = Inbox(self._node)
        self._alarms: frozenset[object] = frozenset()
        self._alarm_ms: int | None = None
        self._reporter: Reporter | None = None
        self._sent: Observation | None = None
        self._verdict: Verdict | None = None
        self._decision: Decision | None = None
        """The last one by any node. It is no longer published once that node is lost."""
        self._failback: Failback | None = None
        if watched.preference and watched.preference.node == self._node:
            self._failback = Failback(watched.preference.after_ms)
        self._server = WarmServer(watched, self._node)

    @property
    def server_answer(self) -> dict[str, str]:
        """The attribute of this node's warm server, if that can be asked."""
        can_be_asked = self.watched.server and self.watched.checks and self.observer.address
        return {self._server.attribute: self._server.value} if can_be_asked else {}

    def follow(self, survey: Survey, now_ms: int) -> None:
        """Take a new state of the cluster."""
        urgent_since_ms = self._alarm_ms if self._is_urgent(now_ms) else None
        standing = self._inbox.receive(survey.standing_of(self.watched), urgent_since_ms, now_ms)
        if now_ms - self.look_ms > ALARM_TICK_MS:
            self._sent = None  # This process has stood still, and may count as silent.
        self._server.follow(survey, standing, now_ms)
        if standing != self._standing or self._server.awaited:
            self.look_ms = now_ms
        self._survey, self._standing = survey, standing
        self._decision = standing.decision or self._decision
        self.observer.follow_holder(standing.holder if standing.is_up else "", now_ms)
        for seen in self._inbox.observations.values():
            self.observer.learn(seen.passes)

    def ask(self, now_ms: int) -> list[Question]:
        """Return the questions that are due."""
        questions, self.ask_ms = self.observer.ask(now_ms)
        return questions

    def take(self, question: Question, reply: Reply, now_ms: int, wall_ms: int) -> None:
        """Take the reply to one of this service's questions."""
        before = _essence(self.observer.observation(now_ms))
        asked_ms, self.ask_ms = self.observer.take(question, reply, now_ms), now_ms
        is_reported = not self._reporter or any(
            each.node == self._node and not each.problem for each in self._standing.results
        )
        is_awaited = self._alarms or not is_reported or self._server.awaited
        if is_awaited or before != _essence(self.observer.observation(now_ms)):
            self.look_ms = now_ms
        if asked_ms is None or not isinstance(question, AskServer):
            return
        if self._reporter and question.place == AT_SERVICE and isinstance(reply, Answer):
            answer = self.observer.as_judged(question.check, reply)
            database = self._standing.database
            if database and database.disk_outage:
                # The check cannot log in and write. A move is left to the database's agent.
                answer = Answer(outcome=Outcome.ERROR, text=database.disk_outage)
            self._reporter.see(question.check, answer, wall_ms - (now_ms - asked_ms))

    def look(self, now_ms: int, wall_ms: int) -> Wanted:
        """Weigh all that is known, choose the questions, and return what is to be published."""
        evidence = self._gather(now_ms)
        condition = diagnose_server(evidence).condition if self._alarms else Condition.SERVING
        result = self._report(evidence, now_ms, wall_ms)
        marks = self._decide(evidence, condition, now_ms)
        server_ms = self._server.score(evidence, now_ms)
        attention = Attention(
            is_checker=self._reporter is not None,
            alarm_ms=self._alarm_ms,
            condition=condition,
            server_ms=server_ms,
            awaited=self._server.awaited,
        )
        self.observer.plan(evidence, attention, now_ms)
        self.ask_ms, self.look_ms = now_ms, now_ms + self._tick_ms(now_ms)
        failback = self._failback and self._failback.follow(evidence, self._survey, now_ms)
        if failback:
            self.look_ms = min(self.look_ms, now_ms + LOOK_MS)
        observation = self._choose_observation(evidence, condition, now_ms)
        values = {
            OBSERVATION_PREFIX: observation,
            RESULT_PREFIX: result,
            DECISION_PREFIX: self._verdict.decision if self._verdict else None,
        }
        return Wanted(
            attributes={
                prefix + self.watched.resource: msgspec.json.encode(each).decode() if each else None
                for prefix, each in values.items()
            },
            marks=marks,
            failback=str(failback) if failback else None,
            silent=sorted(self._inbox.silent) if self._verdict else [],
            dead_addresses=self._find_dead_addresses(evidence),
        )

    def _gather(self, now_ms: int) -> Evidence:
        """Return the evidence, and note when the newest reason for an alarm appeared."""
        observations = self._inbox.observations | {self._node: self.observer.observation(now_ms)}
        evidence = Evidence(
            watched=self.watched,
            standing=self._standing,
            observations=dict(sorted(observations.items())),
        )
        alarms = _find_failing(evidence) | _find_lost_networks(evidence)
        if (decision := self._standing.decision) and decision.state is not State.STAYING:
            alarms |= {decision.condition}
        if not alarms <= self._alarms or not alarms:
            self._alarm_ms = now_ms if alarms else None
        self._alarms = alarms
        return evidence

    def _tick_ms(self, now_ms: int) -> int:
        is_timed = self._verdict is not None and self._verdict.decision.state is not State.STAYING
        if is_timed and self._is_urgent(now_ms):
            return TICK_MS
        is_calm = not (is_timed or self._alarms or any(self._standing.marks.values()))
        return CALM_TICK_MS if is_calm and self._standing.decision else ALARM_TICK_MS

    def _is_urgent(self, now_ms: int) -> bool:
        return self._alarm_ms is not None and now_ms - self._alarm_ms < URGENT_MS

    def _report(self, evidence: Evidence, now_ms: int, wall_ms: int) -> CheckResult | None:
        standing, checks, node = self._standing, self.watched.checks, self._node
        checkers = choose_checkers(
            list(standing.published), standing.holders, standing.results, is_up=standing.is_up
        )
        if not checks or node not in checkers:
            self._reporter = None
            return None
        self._reporter = self._reporter or Reporter(node, checks, verdict_of(standing.results))
        published = next((each for each in standing.results if each.node == node), None)
        if command := self.watched.command:
            run = evidence.find_command_run(evidence.holder) if standing.is_up else None
            self._reporter.see_command(command.key, run, wall_ms - now_ms)
        is_local = node in standing.holders
        is_cut_off = False if is_local or not self._alarms else _is_cut_off(evidence, node)
        if is_cut_off is None:
            return published
        result = self._reporter.result(
            lambda check: diagnose_check(evidence, check).condition,
            is_local=is_local,
            is_cut_off=is_cut_off,
            now_ms=wall_ms,
        )
        return (result or published) if self.watched.requests else result

    def _decide(self, evidence: Evidence, condition: Condition, now_ms: int) -> dict[str, str]:
        """Decide if this is the first node by name that observes, and return the marks to set."""
        standing = self._standing
        is_heard = bool(standing.published.get(self._node)) and not self._survey.is_left_out
        if self._node != min(evidence.observations) or not is_heard:
            self._verdict = None
            return {}
        has_crashed = not standing.holder and any(x.count for x in standing.failures.values())
        is_failing = standing.is_up and condition is not Condition.SERVING
        last = self._verdict
        is_stalled = last and last.memory.move and not (standing.is_up or standing.is_changing)
        if self.watched.may_move and (has_crashed or is_failing or is_stalled):
            is_managed = self._survey.is_managed(self.watched, standing.holder)
            evidence = replace(evidence, is_managed=is_managed)
        memory = last.memory if last else recall(evidence, self._decision, now_ms)
        self._verdict = decide(memory, evidence, node=self._node, now_ms=now_ms)
        self._decision, marks = self._verdict.decision, self._verdict.marks
        source = self._decision.holder

        def turn(node: str) -> int:
            """Between two changes, no node but the source and the targets may be the best."""
            if node == source:
                return 3 if marks[node] else 0
            return 1 if marks[node] else 2

        own = (each for each in marks if each in standing.marks)
        return {node: marks[node] for node in sorted(own, key=turn)}

    def _choose_observation(
        self, evidence: Evidence, condition: Condition, now_ms: int
    ) -> Observation:
        """Return the observation to publish. Every change wakes all that follow the cluster."""
        is_urgent, sent = self._is_urgent(now_ms), self._sent
        seen = msgspec.structs.replace(self.observer.observation(now_ms), is_urgent=is_urgent)
        if sent is not None and _essence(seen) == _essence(sent):
            is_same = msgspec.structs.replace(seen, sent_ms=sent.sent_ms) == sent
            has_news = not is_same and evidence.standing.is_up
            is_open = condition in (*TROUBLES, Condition.UNCONFIRMED, Condition.OVERLOADED) or (
                self._decision is not None and self._decision.state is not State.STAYING
            )
            is_wanted = is_urgent or self._inbox.is_called(sent.sent_ms) or (has_news and is_open)
            pause_ms = 0 if is_urgent and has_news else REPEAT_MS
            if not is_wanted or now_ms - sent.sent_ms < pause_ms:
                return sent
        self._sent = seen
        return seen

    def _find_dead_addresses(self, evidence: Evidence) -> set[str]:
        """Return the addresses on which a stopping server would wait in vain for clients."""
        watched, decision, node = self.watched, self._decision, self._node
        if node not in self._standing.stopping or not watched.may_move:
            return set()
        database = self._standing.database
        own = watched.addresses if watched.has_own_addresses else ()
        may_abort = decision is not None and decision.may_abort and decision.holder == node
        return {
            each
            for each in ((database.address,) if database else own)
            if may_abort or not evidence.link(node, each).has_carrier
        }


def _find_failing(evidence: Evidence) -> frozenset[object]:
    command = evidence.find_command_run(evidence.holder)
    return frozenset(
        (node, each.check)
        for node, seen in evidence.observations.items()
        for each in seen.sightings
        if (each.place == AT_SERVICE or each is command) and not each.outcome.passes
    )


def _find_lost_networks(evidence: Evidence) -> frozenset[object]:
    nodes = evidence.observations if evidence.holder else ()
    return frozenset((node, each) for node in nodes for each in evidence.lost_addresses(node))


def _is_cut_off(evidence: Evidence, node: str) -> bool | None:
    """Say whether a standby's own network explains its failed requests; None while it is asked."""
    check = evidence.watched.checks[0]
    address, seen = address_of(evidence, check), evidence.find_sighting(node, check.key)
    if check.command or not address or not evidence.link(evidence.holder, address).has_carrier:
        return False
    link = evidence.link(node, address)
    if not link.has_carrier:
        return True
    if seen is None or seen.outcome is not Outcome.UNREACHABLE or not evidence.standing.is_up:
        return False
    if address in evidence.lost_addresses(node):
        return True
    # The network may have failed after it was last asked, or come back after the last request.
    asked, failed = link.streak, seen.streak
    is_known = asked and asked.last_ms >= failed.first_ms and failed.last_ms >= asked.first_ms
    return False if is_known else None


def _essence(seen: Observation) -> object:
    """Return an observation without what changes at every question."""
    return (
        (seen.holder, seen.address, seen.passes, seen.has_election_link),
        [(each.check, each.place, each.outcome, each.streak.first_ms) for each in seen.sightings],
        [(each.has_carrier, each.hearing) for each in seen.links],
    )
