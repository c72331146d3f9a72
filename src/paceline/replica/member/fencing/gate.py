"""Hold back the command to one fencing level of a lost node, until it is safe to send.

The gate has two purposes: one of two nodes must survive a fence race, and a node that was only
briefly cut off should get the chance to rejoin. `delays` explains the waits, and ADR 23 has a table
of the resulting times. The usual path is:

    test the network --> query the devices --> wait for the delay --> test again --> go

- A node that has lost the clients' network, or has just stalled, gives way before it queries.
- If the devices report the target as off, it cannot fence anybody, so the delay is skipped.
- A level that does not answer is skipped. The last level is queried until the backoff is over.
- If the test fails after the delay, the gate gives way and queries again.
- In three cases the command is sent without an answer: this node leads a race and has no delay; it
  is this node's turn at a silent level (`delays`, rule 5); or, once, the agent rejects all queries
  immediately.
- No command is sent without an answer while the network test fails.

In a race, or if quorum is ignored, the network test covers the carrier and gateway of the clients'
networks, and the devices' addresses. Otherwise quorum already shows that this node is not cut off,
and only the devices' addresses are tested.

Before "go", the level's devices have received only queries, so the fencing can still be cancelled.
"""

from collections.abc import Callable
from enum import Enum, auto

from msgspec.structs import replace

from paceline.cib.fencing.devices import FenceDevice
from paceline.model.client_network import Connection
from paceline.model.identifiers import NodeName, OperationId
from paceline.model.operation import FenceOperation
from paceline.replica.effects import Effect, HoldDeviceChecks, Note, ProbeNetwork, WaitFenceDelay
from paceline.replica.events import FenceEvent, FenceFinished, NetworkProbed
from paceline.replica.member.fencing.delays import BUSY_PAUSE_MS, OUTAGE_PAUSE_MS, Delays
from paceline.replica.member.fencing.incident import Incident, Level, Silence
from paceline.replica.member.fencing.question import Question, Response

HOLD_MS_MIN, HOLD_MS_MAX = 1000, 30_000
"""Limits for how long the fence devices' own monitors are postponed.

A monitor could occupy a device's only session when it is needed for the fencing. The minimum covers
the time from a network test until the agent has started. In a race, monitors also wait during a
delay. That has a maximum, because cancelling the fencing does not end the postponement.
"""

Effects = tuple[Effect, ...]
Step = Callable[[], Effects]


class Verdict(Enum):
    """What the run must do with the level: keep waiting, send the command, or try the next.

    `GO_UNANSWERED` also sends the command, but the devices have not answered a query.
    """

    WAIT = auto()
    GO = auto()
    GO_UNANSWERED = auto()
    SKIP = auto()


class Gate:
    """One run's attempt to get past the checks for one level.

    Each step starts a network test, a query or a pause, and sets `_next_step`. `handle` takes the
    result, and `advance` then runs that next step.
    """

    def __init__(
        self,
        level: Level,
        delays: Delays,
        incident: Incident,
        *,
        target: NodeName,
        next_level: Level,
        make_question: Callable[[FenceDevice, str], FenceOperation],
        next_id: Callable[[], OperationId],
        now_ms: Callable[[], int],
    ) -> None:
        """Create the gate; `advance` takes the first step. The last level has no `next_level`."""
        self.verdict = Verdict.WAIT
        self._level, self._next_level, self._target = level, next_level, target
        self._tested = level
        """The level whose addresses the latest network test covers: this one or the next."""
        self._devices = [each for each in level if each.switches_power]
        """The devices to query. Others, such as sbd and kdump, cannot be asked for a power status.
        """
        self._delays, self._incident = delays, incident
        self._make_question, self._next_id, self._now_ms = make_question, next_id, now_ms
        self._patient_until_ms = self._age_ms() + (0 if next_level else delays.patience_ms)
        """Until this age, a failed query is repeated. After it, the level is skipped."""
        self._connection = Connection.CONNECTED
        """The state of the clients' network, from this level's latest test."""
        self._has_passed_test = True
        """False if this level's latest test found the clients' network or a device unreachable."""
        self._question = Question(self._operation)
        self._asked_ms = self._age_ms()
        """The age at which the latest query began."""
        self._awaited = ""
        """The id of the pause or network test in progress; "" if there is none."""
        self._next_step: Step = self._begin
        if level in incident.silences:
            self._note_silence(level)  # An earlier attempt's command may have just failed.

    @property
    def failures(self) -> tuple[str, ...]:
        """The reasons why the level was skipped, as text for the fencing history."""
        failures = tuple(self._question.failures.values())
        if not self._connection.is_lost:
            return failures
        return *failures, f"no command is sent without an answer while this node {self._connection}"

    @property
    def query_ms(self) -> int:
        """How long the latest query took."""
        return self._question.took_ms

    @property
    def lacks_answer(self) -> bool:
        """Whether the latest query is still running or has failed."""
        return self._question.is_open or self._question.response < Response.ANSWERS

    def handle(self, event: FenceEvent) -> Effects | None:
        """Take the result of a test, query or pause. Return None if it is not this gate's."""
        if isinstance(event, FenceFinished):
            return self._question.take(event.result)
        if event.operation_id != self._awaited:
            return None
        self._awaited = ""
        return self._take_test(event) if isinstance(event, NetworkProbed) else ()

    def advance(self) -> Effects:
        """Take the next step, unless one is still in progress. This may set `verdict`."""
        return self._next_step() if self._is_due() else ()

    def hold(self) -> None:
        """Start over at the next `advance`, unless a step is still in progress.

        This member may not fence now, and its findings will be stale by the time it may.
        """
        if self._is_due():
            self._next_step = self._begin

    # The steps, in their order

    def _begin(self) -> Effects:
        return self._test_network(then=self._test_next_level)

    def _test_next_level(self) -> Effects:
        """If this level's test has failed, test the next level's devices too.

        The outage may be over by the time that level is reached. Its gate must still know of it, to
        wait for the target to rejoin.
        """
        level = self._next_level
        if self._has_passed_test or level in self._incident.repaired_ms or not _addresses_of(level):
            return self._give_way()
        return (self._probe(level, is_for_clients=False, then=self._give_way),)

    def _give_way(self) -> Effects:
        """Wait before the query if the other node should go first, or if this is a retry."""
        delays = self._delays
        until_ms = delays.give_way_ms if self._must_give_way() else 0
        if delays.race is not None and self._incident.failures:
            # A device may allow only one session, so leave it to the leader.
            until_ms = max(until_ms, delays.usual_ms)
        return self._delay(until_ms - self._age_ms(), then=self._ask)

    def _ask(self) -> Effects:
        """Query the devices, unless this node leads the race or it is its turn to go unanswered."""
        self._asked_ms = self._age_ms()
        if not self._devices:
            return self._wait()
        is_silent = self._level in self._incident.silences
        if self._is_leading() or (is_silent and self._next_turn_ms() <= self._age_ms()):
            return self._go_unanswered()
        self._question, self._next_step = Question(self._operation), self._judge
        return self._question.ask(self._devices)

    def _judge(self) -> Effects:
        """Decide from the query's result: go, wait for the delay, try again, or skip the level."""
        response = self._question.response
        if response is Response.REPORTS_OFF:
            return self._go()
        if response is Response.ANSWERS:
            return self._wait() if self._has_passed_test else self._test_network(then=self._wait)
        silence = self._note_silence(self._level)
        is_untried = silence.commanded_ms is None and not self._is_in_doubt()
        if response is Response.REFUSES and is_untried and self._age_ms() >= self._delays.trial_ms:
            return self._go_unanswered()
        if self._next_turn_ms() <= self._age_ms():
            return self._begin()
        if self._age_ms() >= self._patient_until_ms and not self._is_owed_a_turn():
            self.verdict = Verdict.SKIP
            return ()
        is_outage = self._has_device_outage()
        return self._pause(OUTAGE_PAUSE_MS if is_outage else BUSY_PAUSE_MS, then=self._begin)

    def _wait(self) -> Effects:
        """Wait for the delay that counts from the devices' answer, then test the network again."""
        silence = self._incident.silences.get(self._level)
        wait_ms = self._delays.after_answer_ms(
            age_ms=self._age_ms(),
            asking_ms=self._age_ms() - (silence.began_ms if silence else self._asked_ms),
            call_ms=self._question.took_ms,
            has_device_outage=self._has_device_outage(),
            was_cut_off=self._incident.may_be_own_fault,
            is_cut_off=self._must_give_way(),
        )
        if not wait_ms or not self._has_passed_test:
            return self._delay(wait_ms, then=self._go)
        return self._delay(wait_ms, then=lambda: self._test_network(then=self._go_if_connected))

    def _go_if_connected(self) -> Effects:
        return self._go() if self._has_passed_test else self._give_way()

    def _go(self) -> Effects:
        self._incident.silences.pop(self._level, None)
        self.verdict = Verdict.GO
        return ()

    def _go_unanswered(self) -> Effects:
        self._note_silence(self._level).commanded_ms = self._age_ms()
        self.verdict = Verdict.GO_UNANSWERED
        return ()

    # What the steps use

    def _age_ms(self) -> int:
        return self._now_ms() - self._incident.began_ms

    def _is_due(self) -> bool:
        return not self._awaited and not self._question.is_open

    def _must_give_way(self) -> bool:
        return self._connection.is_lost or self._incident.has_stalled

    def _is_leading(self) -> bool:
        """Return whether this node is to win a race without a delay, and nothing has failed yet."""
        has_wait = self._delays.place or self._delays.usual_ms
        has_trouble = self._incident.failures or self._is_in_doubt()
        return self._delays.race is not None and not has_wait and not has_trouble

    def _has_device_outage(self) -> bool:
        """Return whether the devices were unreachable, and not merely busy.

        Queries that fail for less than the longest delay do not count, because the other node may
        have been using the device's only session.
        """
        silence = self._incident.silences.get(self._level)
        if silence is None:
            return False
        lasted_ms = silence.failed_ms - silence.began_ms
        return silence.was_unreachable or lasted_ms >= self._delays.longest_ms

    def _is_in_doubt(self) -> bool:
        """Return whether a stall or a network outage here could explain the target's loss."""
        return self._incident.may_be_own_fault or self._level in self._incident.repaired_ms

    def _is_owed_a_turn(self) -> bool:
        """Return whether to wait for this node's next turn instead of skipping the level.

        That is so if the level has had no command for a whole round, because other levels were
        being tried during its turn. Otherwise it might never get one.
        """
        silence, round_ms = self._incident.silences[self._level], self._delays.round_ms
        is_overdue = self._age_ms() >= (silence.commanded_ms or 0) + round_ms
        is_near = self._next_turn_ms() <= self._age_ms() + round_ms
        return self._has_passed_test and is_overdue and is_near

    def _note_silence(self, level: Level) -> Silence:
        """Record in the incident that the level's devices have just failed to answer."""
        fresh = Silence(began_ms=self._asked_ms, failed_ms=0)
        silence = self._incident.silences.setdefault(level, fresh)
        silence.failed_ms = self._age_ms()
        return silence

    def _next_turn_ms(self) -> int:
        age_ms = self._age_ms()
        return self._delays.next_turn_ms(
            age_ms,
            used_ms=self._incident.silences[self._level].commanded_ms or 0,
            failed_test_ms=self._incident.find_failed_test_ms(self._level, age_ms),
        )

    def _operation(self, device: FenceDevice, task: str) -> FenceOperation:
        """Return a query. At a silent level, its timeout is cut to end by this node's next turn."""
        operation = self._make_question(device, task)
        if self._level not in self._incident.silences:
            return operation
        rest_ms = max(OUTAGE_PAUSE_MS, self._next_turn_ms() - self._age_ms())
        return replace(operation, timeout_ms=min(operation.timeout_ms, rest_ms))

    def _pause(self, pause_ms: int, *, then: Step) -> Effects:
        if pause_ms <= 0:
            return then()
        self._awaited, self._next_step = self._next_id(), then
        return (WaitFenceDelay(operation_id=self._awaited, delay_ms=pause_ms),)

    def _delay(self, delay_ms: int, *, then: Step) -> Effects:
        """Pause. In a race, postpone our device monitors, to keep the devices free meanwhile."""
        effects = self._pause(delay_ms, then=then)
        if delay_ms <= 0 or self._delays.race is None:
            return effects
        return (HoldDeviceChecks(lasts_ms=min(delay_ms, HOLD_MS_MAX)), *effects)

    def _test_network(self, *, then: Step) -> Effects:
        may_be_cut_off = self._delays.race is not None or self._delays.ignores_quorum
        if not may_be_cut_off and not _addresses_of(self._level):
            return then()
        probe = self._probe(self._level, is_for_clients=may_be_cut_off, then=then)
        return HoldDeviceChecks(lasts_ms=HOLD_MS_MIN), probe

    def _probe(self, level: Level, *, is_for_clients: bool, then: Step) -> ProbeNetwork:
        self._awaited, self._next_step, self._tested = self._next_id(), then, level
        return ProbeNetwork(
            operation_id=self._awaited,
            addresses=self._delays.addresses,
            target=self._target,
            devices=_addresses_of(level),
            is_for_clients=is_for_clients,
        )

    def _take_test(self, event: NetworkProbed) -> Effects:
        """Record a network test's result, and warn once if the clients' network is lost."""
        connection, level = event.connection, self._tested
        has_passed = not connection.is_lost and not event.is_device_unreachable
        self._incident.note_test(level, self._age_ms(), has_passed=has_passed)
        if event.is_device_unreachable:
            self._note_silence(level).was_unreachable = True
        if level == self._level:
            self._connection, self._has_passed_test = connection, has_passed
        if not connection.is_lost or self._incident.was_cut_off:
            return ()
        self._incident.was_cut_off = True
        text = f"this node {connection} on the clients' network, so the other node may fence first"
        return (Note(level="warning", code="fencing-gives-way", message=text),)


def _addresses_of(level: Level) -> tuple[str, ...]:
    return tuple(each.address for each in level if each.switches_power and each.address)
