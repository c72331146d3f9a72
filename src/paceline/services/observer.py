"""Choose what one node asks about one service and when, and keep the answers.

While all is well, one standby runs the checks, and the other questions are rare. As soon as any
node reports a failure, every node asks everything: often at first, and then less and less.
"""

import zlib
from collections.abc import Iterable, Iterator, Sequence, Set
from dataclasses import dataclass, replace
from ipaddress import IPv4Network, IPv6Network, ip_address, ip_interface, ip_network

from msgspec import structs

from paceline.model.health.node_report import DeadInterface
from paceline.model.service.check_settings import ServiceCheck, parse_target
from paceline.model.service.decision import Condition
from paceline.model.service.observation import (
    AT_SERVICE,
    LAST_RIGHT,
    Answer,
    Hearing,
    Link,
    Observation,
    Outcome,
    Passes,
    Sighting,
    Streak,
    Traffic,
)
from paceline.model.service.readiness import SERVER_SILENT
from paceline.services.failover.evidence import Evidence
from paceline.services.failover.marks import FAILED_MARKS, NETWORK_MARKS
from paceline.services.questions import (
    AskKernel,
    AskNetwork,
    AskServer,
    LateAnswer,
    Question,
    Reply,
    Resolve,
)
from paceline.services.survey import Watched

RETRY_MS = 250
"""After a first failure, and while requests are turned away, which costs a server little."""
PAUSES_MS = ((3_000, 1_000), (120_000, 2_000))
"""The pause between two questions, until an alarm has lasted so long. Later it is the check's
interval. That makes 8 requests in the first 10 seconds, well below the usual rate limits."""
TURNED_AWAY_MS = 12_000
"""The pause of a node that the server turns away. Rate limits often count over 10 seconds."""
NETWORK_MS, ROUTINE_MS = 5_000, 30_000
"""How often the network and the warm servers are asked while all is well."""
OWN_MS = 15_000
"""How often a node asks its own server. The examination that reads the answer takes time too."""
BEHIND_MS = 2_000
"""The pause while that server starts, is reported as silent, or another node's does better."""
OVERTIME_MS, OPEN_MAX = 55_000, 15
"""How long a request stays open after its timeout: few clients wait for more than a minute. A very
frequent check gets less, so that it has only about so many requests open."""
BEAT_MS = 1_000
"""While all is well, questions are asked at multiples of this, so that services share wake-ups."""
WEB_PORTS = (80, 443)
DESTINATIONS_MAX = 8

Network = IPv4Network | IPv6Network


@dataclass(frozen=True, slots=True, kw_only=True)
class Interfaces:
    """A node's interfaces without a carrier, and its addresses with their prefix lengths."""

    dead: tuple[DeadInterface, ...] = ()
    addresses: tuple[str, ...] = ()

    def has_carrier_for(self, address: str) -> bool:
        """Say whether the way to an address is not known to be dead."""
        networks = (ip_network(net) for each in self.dead for net in each.networks)
        return not any(ip_address(address) in each for each in networks)


@dataclass(frozen=True, slots=True, kw_only=True)
class Attention:
    """How closely a node looks. `alarm_ms` is when the alarm began; None while all is well."""

    is_checker: bool
    alarm_ms: int | None
    condition: Condition
    server_ms: int | None = None
    """The longest pause between two requests to this node's warm server, while that runs."""
    awaited: frozenset[str] = frozenset()
    """The checks that this server has to answer now."""


class Observer:
    """One node's questions about one service. At most one of each is open at a time."""

    def __init__(self, node: str, watched: Watched, passes: Passes) -> None:
        """`passes` may have those of other services too."""
        self._node, self._watched = node, watched
        self._checks = {each.key: each for each in watched.checks}
        self.passes = Passes()
        self.learn(passes)
        self._requests: dict[tuple[str, str], AskServer] = {}
        self._pauses_ms: dict[Question, int] = {}
        self._is_calm = self._is_alone = False
        self._asked_ms: dict[Question, int] = {}
        self._answered_ms: dict[Question, int] = {}
        self._sightings: dict[tuple[str, str], Sighting] = {}
        self._right: dict[str, Sighting] = {}
        """Each check's last right answer from the service on its present node, early or late."""
        self._passed: set[tuple[str, str]] = set()
        self._failed_once_ms: dict[Question, int] = {}
        """When a failed run of the check command began that no second run has confirmed yet."""
        self._destination_ports: dict[str, int] = {}
        self._links = {each: Link(address=each) for each in watched.addresses}
        self._alike = {each: [each] for each in watched.addresses}
        """The addresses for which the network is asked, each with all that its answer counts for.

        The answer shows whether the nodes and their neighbors reach each other, and that is the
        same for all addresses of a network. Whether an address is in place is up to its monitor.
        """
        self._traffic: tuple[Traffic | None, int] = None, 0
        self._crowded_ms = 0
        """When the kernel last showed many requests in progress."""
        self._holder, self._holder_ms = "", 0
        self._interfaces, self._election_address = Interfaces(), ""
        self.address = ""
        """This node's own address in the network of the service."""

    def learn(self, more: Passes) -> None:
        """Take over what another node, or an earlier process, knows of passed checks."""
        if more == self.passes or not more.passed:
            return
        served = (*self.passes.served, *more.served)
        own = sorted(
            {each for each in served if each.partition(">")[0] in self._checks},
            key=lambda each: (len(each), each),
        )
        self.passes = Passes(
            passed=tuple(x for x in self._checks if x in (*self.passes.passed, *more.passed)),
            served=tuple(own[: DESTINATIONS_MAX * len(self._checks)]),
        )

    def follow_holder(self, holder: str, now_ms: int) -> None:
        """Take the node that runs all of the service, or "". After a change, ask it again."""
        if holder != self._holder:
            self._holder, self._holder_ms = holder, now_ms
            self._right = {}
            self._sightings = {
                key: seen
                for key, seen in self._sightings.items()
                if seen.place not in (AT_SERVICE, LAST_RIGHT)
            }
            self._answered_ms = {
                each: at_ms
                for each, at_ms in self._answered_ms.items()
                if isinstance(each, AskServer) and each.place == self._node
            }

    def follow_interfaces(self, interfaces: Interfaces, now_ms: int) -> None:
        """Take this node's interfaces. Their addresses must not include virtual IPs."""
        self._interfaces = interfaces
        for address, link in self._links.items():
            if (has_carrier := interfaces.has_carrier_for(address)) != link.has_carrier:
                self._links[address] = Link(
                    address=address, has_carrier=has_carrier, carrier_changed_ms=now_ms
                )
                self._answered_ms.clear()
        own = [*map(ip_interface, interfaces.addresses if self._links else ())]
        connected = [each.address for each in self._links.values() if each.has_carrier]
        self._alike = _group_by_network(connected, {each.network for each in own})
        near = (each.ip for each in own if ip_address(self._watched.addresses[0]) in each.network)
        self.address = str(next(near, ""))

    def observation(self, now_ms: int) -> Observation:
        """Return all that this node has found."""
        election = self._election_address
        return Observation(
            sent_ms=now_ms,
            holder=self._holder,
            address=self.address,
            sightings=tuple(self._sightings[each] for each in sorted(self._sightings)),
            links=tuple(self._links.values()),
            traffic=self._traffic[0],
            traffic_ms=self._traffic[1],
            passes=self.passes,
            has_election_link=bool(election) and self._interfaces.has_carrier_for(election),
        )

    def plan(self, evidence: Evidence, attention: Attention, now_ms: int) -> None:
        """Choose the questions to ask from now on, and forget the answers to all others."""
        pauses_ms: dict[Question, int] = {}
        for question, pause_ms in self._questions(evidence, attention, now_ms):
            pauses_ms[question] = min(pause_ms, pauses_ms.get(question, pause_ms))
        wanted = {(each.check, each.place) for each in pauses_ms if isinstance(each, AskServer)}
        wanted |= {(check, LAST_RIGHT) for check, place in wanted if place == AT_SERVICE}
        self._sightings = {key: each for key, each in self._sightings.items() if key in wanted}
        self._answered_ms = {x: at for x, at in self._answered_ms.items() if x in pauses_ms}
        self._failed_once_ms = {x: at for x, at in self._failed_once_ms.items() if x in pauses_ms}
        if not any(isinstance(each, AskKernel) for each in pauses_ms):
            self._traffic = None, 0
        self._pauses_ms, self._is_calm = pauses_ms, attention.alarm_ms is None
        self._is_alone = len(evidence.standing.published) == 1 or not evidence.standbys

    def ask(self, now_ms: int) -> tuple[list[Question], int]:
        """Return the questions that are due, and when the next one will be."""
        due_ms = {x: self._due_ms(x, now_ms) for x in self._pauses_ms if x not in self._asked_ms}
        questions = [each for each, at_ms in due_ms.items() if at_ms <= now_ms]
        self._asked_ms.update(dict.fromkeys(questions, now_ms))
        later = (each for each in due_ms.values() if each > now_ms)
        return questions, min(later, default=now_ms + ROUTINE_MS)

    def _due_ms(self, question: Question, now_ms: int) -> int:
        if (answered_ms := self._answered_ms.get(question)) is None:
            return now_ms
        pause_ms = self._pauses_ms[question]
        if question in self._failed_once_ms:
            return self._failed_once_ms[question] + min(RETRY_MS, pause_ms)
        if self._is_calm and pause_ms >= 2 * BEAT_MS:
            return (answered_ms + pause_ms + BEAT_MS // 2) // BEAT_MS * BEAT_MS
        return answered_ms + pause_ms

    def _questions(
        self, evidence: Evidence, attention: Attention, now_ms: int
    ) -> Iterator[tuple[Question, int]]:
        """Yield each question that this node has to ask now and then, with the pause after it."""
        watched, name, standing = self._watched, self._watched.resource, evidence.standing
        is_alarm, is_holder = attention.alarm_ms is not None, self._node == evidence.holder
        lasts_ms = 0 if attention.alarm_ms is None else now_ms - attention.alarm_ms
        urgent_ms = [ms for until_ms, ms in PAUSES_MS if is_alarm and lasts_ms < until_ms]
        matters = bool(standing.holders) or standing.marks.get(self._node) in NETWORK_MARKS
        # A check that passes shows that this node's network works, but not a gateway's return.
        is_shown = attention.is_checker and not (is_alarm or is_holder) and len(self._links) == 1
        for link in (self._links[each] for each in self._alike):
            is_rare = (
                is_shown
                and watched.requests
                and not (link.hearing and link.hearing.gateway is False)
            )
            network_ms = ROUTINE_MS if is_rare else min([NETWORK_MS, *urgent_ms])
            if is_alarm or (watched.may_move and matters):
                yield AskNetwork(resource=name, address=link.address), network_ms
        if (command := watched.command) and self._node in standing.running:
            # A move waits for a standby to pass after the active node has failed.
            is_new = is_alarm and lasts_ms < PAUSES_MS[0][0]
            pause_ms = min([command.interval_ms, *urgent_ms, *([RETRY_MS] if is_new else [])])
            yield self._request(command, self._node, ""), pause_ms
        for check in watched.requests:
            pause_ms = min([check.interval_ms, *(len(watched.requests) * x for x in urgent_ms)])
            if attention.is_checker or (is_alarm and standing.is_up):
                retry_ms = self._find_retry_ms(check, attention, now_ms)
                yield self._request(check, AT_SERVICE, ""), retry_ms or pause_ms
            elif is_holder and standing.is_up and watched.may_move:  # The checker may hang.
                yield self._request(check, AT_SERVICE, ""), max(ROUTINE_MS, pause_ms)
            for place, host in self._other_places(evidence, is_alarm=is_alarm):
                is_needed = is_alarm or standing.marks.get(place) in FAILED_MARKS
                is_needed |= watched.preference is not None and place == watched.preference.node
                is_routine = not is_needed or (is_holder and place == self._node)
                own_ms = max(ROUTINE_MS, pause_ms) if is_routine else pause_ms
                yield self._request(check, place, host), own_ms
        if watched.is_warm and self.address and self._node in standing.running:
            yield from self._own_questions(evidence, attention)
        if is_holder and watched.requests and attention.condition is not Condition.SERVING:
            question = AskKernel(
                resource=name,
                addresses=watched.addresses,
                ports=_ports_of(watched.requests, self._destination_ports.values()),
                ignored=tuple(x.address for x in evidence.observations.values() if x.address),
            )
            yield question, PAUSES_MS[0][1]
        # Ahead of time: without a carrier, DNS may not work.
        if standing.database and (host := standing.database.hosts.get(self._node, "")):
            yield Resolve(resource=name, name=host), ROUTINE_MS

    def _own_questions(
        self, evidence: Evidence, attention: Attention
    ) -> Iterator[tuple[Question, int]]:
        """Yield the questions for this node's own server, if that runs on all nodes."""
        node, obstacles = self._node, evidence.standing.not_ready.get(self._node, ())
        # An examination that a user has asked for may have seen a failure first.
        is_silent = SERVER_SILENT in obstacles and node != evidence.holder
        for check in self._watched.requests:
            yield self._request(check, node, self.address), BEHIND_MS if is_silent else OWN_MS
        if attention.server_ms:
            for check in self._watched.checks:
                pause_ms = RETRY_MS if check.key in attention.awaited else attention.server_ms
                yield self._request(check, node, "" if check.command else self.address), pause_ms

    def _other_places(self, evidence: Evidence, *, is_alarm: bool) -> list[tuple[str, str]]:
        """Return the nodes whose server is asked at their own address, each with that address."""
        holder, database = evidence.holder, evidence.standing.database
        if not (self._watched.may_move or self._watched.preference):
            return []
        if database and is_alarm and holder != self._node and holder in database.hosts:
            return [(holder, database.hosts[holder])]
        return [
            (node, seen.address)
            for node, seen in evidence.observations.items()
            if self._watched.is_warm and seen.address and self._node in (node, holder)
        ]

    def _request(self, check: ServiceCheck, place: str, host: str) -> AskServer:
        known = self._requests.get((check.name, place))
        if known is None or known.target.via != host:
            known = self._requests[check.name, place] = AskServer(
                resource=check.resource,
                check=check.key,
                place=place,
                target=replace(check.target, via=host),
                timeout_ms=check.timeout_ms,
                overtime_ms=self._overtime_ms(check) if place == AT_SERVICE else 0,
            )
        return known

    def _overtime_ms(self, check: ServiceCheck) -> int:
        if self._watched.is_promotable:
            return 0  # A database has few connections to spare, and timeouts do not move it.
        return min(OVERTIME_MS, OPEN_MAX * (check.timeout_ms + check.interval_ms))

    def _find_retry_ms(self, check: ServiceCheck, attention: Attention, now_ms: int) -> int | None:
        seen = self._sightings.get((check.key, AT_SERVICE))
        if seen is None or seen.outcome.passes:
            return None
        lasts_ms = now_ms - seen.streak.first_ms
        if attention.condition is Condition.CHECKER_FAILS and lasts_ms >= PAUSES_MS[0][0]:
            return max(TURNED_AWAY_MS, check.interval_ms)
        # A full queue admits few requests. The active node asks often, so that one of them gets in.
        traffic, _ = self._traffic
        may_be_full = seen.outcome is Outcome.ERROR and traffic is not None and traffic.is_crowded
        is_free = may_be_full or seen.outcome in (Outcome.REFUSED, Outcome.UNREACHABLE)
        if seen.streak.first_ms == seen.streak.last_ms or (is_free and lasts_ms < PAUSES_MS[-1][0]):
            return min(RETRY_MS, check.interval_ms)
        return None

    def as_judged(self, check: str, answer: Answer) -> Answer:
        """Return an answer as it counts for a check, by its strictness and by what it once got."""
        own = self._checks[check]
        if answer.suspected and _with_destination(check, answer) in self.passes.served:
            answer = structs.replace(answer, outcome=answer.suspected)
        is_strict = own.is_strict or (own.becomes_strict and check in self.passes.served)
        if answer.outcome is Outcome.MISSING and not is_strict:
            return structs.replace(answer, outcome=Outcome.SHALLOW)
        return answer

    def take(self, question: Question, reply: Reply, now_ms: int) -> int | None:
        """Take a reply. Return when the question was asked, or None if it is not open."""
        if isinstance(question, AskServer) and isinstance(reply, LateAnswer):
            self._take_late_answer(question.check, reply, now_ms)
            return None
        if (asked_ms := self._asked_ms.pop(question, None)) is None:
            return None
        if asked_ms < self._holder_ms:
            return asked_ms
        self._answered_ms[question] = now_ms
        streak = Streak(first_ms=asked_ms, last_ms=asked_ms, ended_ms=now_ms)
        if isinstance(question, AskServer) and isinstance(reply, Answer):
            take = self._take_run if question.target.command else self._take_answer
            take(question, self.as_judged(question.check, reply), streak)
        elif isinstance(question, AskNetwork):
            hearing = reply if isinstance(reply, Hearing) else None
            for address in self._alike.get(question.address, ()):
                self._take_hearing(self._links[address], hearing, streak)
        elif isinstance(question, AskKernel):
            traffic = self._as_published(reply, now_ms) if isinstance(reply, Traffic) else None
            self._traffic = traffic, now_ms
        elif isinstance(reply, str):
            self._election_address = reply
        return asked_ms

    def _as_published(self, traffic: Traffic, now_ms: int) -> Traffic:
        """A crowd counts until the check is repeated without it: it also ends at a recovery."""
        before, _ = self._traffic
        own = (each for each in self._sightings.values() if each.place == AT_SERVICE)
        if traffic.is_crowded:
            self._crowded_ms = now_ms
        elif before and any(each.streak.last_ms <= self._crowded_ms for each in own):
            return structs.replace(traffic, working=before.working)
        return traffic

    def _take_late_answer(self, check: str, late: LateAnswer, now_ms: int) -> None:
        asked_ms = now_ms - late.took_ms
        if check not in self._checks or asked_ms < self._holder_ms:
            return  # The check has been replaced, or the service has moved.
        if (outcome := self.as_judged(check, late.answer).outcome).passes:
            streak = Streak(first_ms=asked_ms, last_ms=asked_ms, ended_ms=now_ms)
            self._note_right_answer(check, outcome, streak)

    def _note_right_answer(self, check: str, outcome: Outcome, streak: Streak) -> None:
        self._right[check] = Sighting(check=check, place=LAST_RIGHT, outcome=outcome, streak=streak)

    def _follow_right_answers(self, check: str, outcome: Outcome, streak: Streak) -> None:
        """Publish a right answer only with the next failure.

        A server that wakes up from a hang answers late too, and that is no overload.
        """
        if outcome.passes:
            self._note_right_answer(check, outcome, streak)
            self._sightings.pop((check, LAST_RIGHT), None)
        elif check in self._right:
            self._sightings[check, LAST_RIGHT] = self._right[check]

    def _take_run(self, question: AskServer, answer: Answer, streak: Streak) -> None:
        """Publish a failure of the check command only when the next run has failed too."""
        first_ms = self._failed_once_ms.pop(question, None)
        before = self._sightings.get((question.check, question.place))
        if answer.outcome.passes or (before and not before.outcome.passes):
            self._take_answer(question, answer, streak)
        elif first_ms is None:
            self._failed_once_ms[question] = streak.first_ms
        else:
            self._take_answer(question, answer, structs.replace(streak, first_ms=first_ms))

    def _take_answer(self, question: AskServer, answer: Answer, streak: Streak) -> None:
        key, outcome = (question.check, question.place), answer.outcome
        if outcome.passes:
            self._passed.add(key)
        if question.place == AT_SERVICE:
            self._follow_right_answers(question.check, outcome, streak)
        # A node's request to itself passes also if no client could ever connect.
        asks_as_client = self._is_alone or self._holder not in ("", self._node)
        is_command = question.target.command is not None
        if outcome.passes and (is_command or (question.place == AT_SERVICE and asks_as_client)):
            reached = question.check, _with_destination(question.check, answer)
            served = reached if outcome is Outcome.SERVED else ()
            self.learn(Passes(passed=(question.check,), served=served))
        port = (parse_target(answer.destination) if answer.destination else question.target).port
        if answer.destination:
            self._destination_ports[question.check] = port
        changed_ms = streak.first_ms
        if (before := self._sightings.get(key)) and before.outcome.passes == outcome.passes:
            if before.outcome.is_timeout == outcome.is_timeout:
                changed_ms = before.changed_ms
            streak = structs.replace(streak, first_ms=before.streak.first_ms)
        self._sightings[key] = Sighting(
            check=question.check,
            place=question.place,
            outcome=outcome,
            status=answer.status,
            port=port,
            streak=streak,
            changed_after_ms=changed_ms - streak.first_ms,
            has_passed=key in self._passed,
            text=answer.text if is_command else "",
        )

    def _take_hearing(self, link: Link, hearing: Hearing | None, streak: Streak) -> None:
        if link.carrier_changed_ms is not None and streak.first_ms < link.carrier_changed_ms:
            return
        if link.streak and link.hearing == hearing:
            streak = structs.replace(streak, first_ms=link.streak.first_ms)
        self._links[link.address] = structs.replace(link, hearing=hearing, streak=streak)


def _group_by_network(addresses: Sequence[str], networks: Set[Network]) -> dict[str, list[str]]:
    """Return the addresses of each network by the first one there. Any other stands alone."""
    groups: dict[frozenset[Network] | str, list[str]] = {}
    for text in addresses:
        address = ip_address(text)
        near = frozenset(each for each in networks if address in each)
        groups.setdefault(near or text, []).append(text)
    return {each[0]: each for each in groups.values()}


def _with_destination(check: str, answer: Answer) -> str:
    return f"{check}>{zlib.crc32(answer.destination.encode()):08x}" if answer.destination else check


def _ports_of(checks: Sequence[ServiceCheck], destinations: Iterable[int]) -> tuple[int, ...]:
    """A site's clients may be redirected from the port that is checked, or never use it."""
    ports = {parse_target(each.url).port for each in checks}.union(destinations)
    return tuple(sorted(ports if ports.isdisjoint(WEB_PORTS) else ports.union(WEB_PORTS)))
