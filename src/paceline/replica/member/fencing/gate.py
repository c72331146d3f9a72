"""Hold back the command to one fencing level, so that one of two nodes survives (`delays`).

    test the network --> ask the devices --> wait out the delay --> go

- A node that lacks the clients' network, or has just stalled, gives way before it asks.
- A target that is reported as off cannot fence anybody, so it gets no delay.
- A level that does not answer is skipped. The last one is asked again until the backoff is over.
- If the network fails during the delay, all begins again.
- The command needs no answer if this node leads a race, in a silent level's turn,
  and once for an agent that refuses all questions.
- No such command is sent while the test of the network fails.

In a race, that test covers the clients' carrier and gateway, and the devices' addresses. Otherwise
quorum shows that this node is not cut off, and only the devices' addresses are tested.
Until "go", no device has received anything that could switch the target, so the fencing can still
be cancelled.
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
"""How long the devices' own monitors wait in a race: from a test of the network until the agent has
started, and during a delay. The hold outlasts a cancelled fencing, so it has a limit."""

Effects = tuple[Effect, ...]
Step = Callable[[], Effects]


class Verdict(Enum):
    """What to do with the level now."""

    WAIT = auto()
    GO = auto()
    GO_UNANSWERED = auto()
    SKIP = auto()


class Gate:
    """One attempt to pass. Each step starts something, and names the step that follows its end."""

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
        """Prepare; `advance` takes the first step. `next_level` is empty for the last one."""
        self.verdict = Verdict.WAIT
        self._level, self._next_level, self._target = level, next_level, target
        self._tested = level
        self._devices = [each for each in level if each.switches_power]
        self._delays, self._incident = delays, incident
        self._make_question, self._next_id, self._now_ms = make_question, next_id, now_ms
        self._patient_until_ms = self._age_ms() + (0 if next_level else delays.patience_ms)
        self._connection = Connection.CONNECTED
        self._has_passed_test = True
        """The last test of the network has found neither clients nor devices unreachable."""
        self._question = Question(self._operation)
        self._asked_ms = self._age_ms()
        self._awaited = ""
        self._next_step: Step = self._begin
        if level in incident.silences:
            self._note_silence(level)  # An unanswered command may have failed only now.

    @property
    def failures(self) -> tuple[str, ...]:
        """Why the level was skipped, as text for the record."""
        failures = tuple(self._question.failures.values())
        if not self._connection.is_lost:
            return failures
        return *failures, f"no command is sent without an answer while this node {self._connection}"

    @property
    def lacks_answer(self) -> bool:
        """Whether a device was asked, and has not answered."""
        return self._question.is_open or self._question.response < Response.ANSWERS

    def handle(self, event: FenceEvent) -> Effects | None:
        """Take the end of what a step has started; None if the event is not the gate's."""
        if isinstance(event, FenceFinished):
            return self._question.take(event.result)
        if event.operation_id != self._awaited:
            return None
        self._awaited = ""
        return self._take_test(event) if isinstance(event, NetworkProbed) else ()

    def advance(self) -> Effects:
        """Take the next step if it is due. That may decide the `verdict`."""
        return self._next_step() if self._is_due() else ()

    def hold(self) -> None:
        """This member may not fence now. What it has found out would be stale when it may again."""
        if self._is_due():
            self._next_step = self._begin

    # The steps, in their order

    def _begin(self) -> Effects:
        return self._test_network(then=self._test_next_level)

    def _test_next_level(self) -> Effects:
        """An outage may be over when the next level is reached, which must still know of it."""
        level = self._next_level
        if self._has_passed_test or level in self._incident.repaired_ms or not _addresses_of(level):
            return self._give_way()
        return (self._probe(level, is_for_clients=False, then=self._give_way),)

    def _give_way(self) -> Effects:
        delays = self._delays
        until_ms = delays.give_way_ms if self._must_give_way() else 0
        if delays.race is not None and self._incident.failures:
            until_ms = max(until_ms, delays.usual_ms)  # The leader may need the only session.
        return self._delay(until_ms - self._age_ms(), then=self._ask)

    def _ask(self) -> Effects:
        self._asked_ms = self._age_ms()
        if not self._devices:
            return self._wait()
        is_silent = self._level in self._incident.silences
        if self._is_leading() or (is_silent and self._next_turn_ms() <= self._age_ms()):
            return self._go_unanswered()
        self._question, self._next_step = Question(self._operation), self._judge
        return self._question.ask(self._devices)

    def _judge(self) -> Effects:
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
        """Say whether this node is to win a race without a delay, and nothing has failed so far."""
        has_wait = self._delays.place or self._delays.usual_ms
        has_trouble = self._incident.failures or self._is_in_doubt()
        return self._delays.race is not None and not has_wait and not has_trouble

    def _has_device_outage(self) -> bool:
        silence = self._incident.silences.get(self._level)
        if silence is None:
            return False
        lasted_ms = silence.failed_ms - silence.began_ms
        return silence.was_unreachable or lasted_ms >= self._delays.longest_ms

    def _is_in_doubt(self) -> bool:
        """Say whether something else than a failure of the target can explain its loss."""
        return self._incident.may_be_own_fault or self._level in self._incident.repaired_ms

    def _is_owed_a_turn(self) -> bool:
        """Say whether to stay for the next turn, because other levels have used up the last one."""
        silence, round_ms = self._incident.silences[self._level], self._delays.round_ms
        is_overdue = self._age_ms() >= (silence.commanded_ms or 0) + round_ms
        is_near = self._next_turn_ms() <= self._age_ms() + round_ms
        return self._has_passed_test and is_overdue and is_near

    def _note_silence(self, level: Level) -> Silence:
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
        """Return a question. One that is repeated ends in time for this node's next turn."""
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
        """Pause, and leave the devices to the other node meanwhile."""
        effects = self._pause(delay_ms, then=then)
        if delay_ms <= 0 or self._delays.race is None:
            return effects
        return (HoldDeviceChecks(lasts_ms=min(delay_ms, HOLD_MS_MAX)), *effects)

    def _test_network(self, *, then: Step) -> Effects:
        is_race = self._delays.race is not None
        if not is_race and not _addresses_of(self._level):
            return then()
        probe = self._probe(self._level, is_for_clients=is_race, then=then)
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
