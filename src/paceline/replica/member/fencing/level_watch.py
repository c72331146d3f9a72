"""Find out whether the devices of one fencing level answer, with questions that switch nothing.

    due --ask each device--> asking --all have ended--> judged --pause--> due

A device is asked for the target's `status`. If its agent has no such action, or fails at once, it
is asked for `monitor`, as when the cluster starts it.
"""

from collections.abc import Callable, Sequence
from enum import IntEnum

from paceline.cib.fencing.device_checks import TIMEOUT_MS
from paceline.cib.fencing.devices import FenceDevice
from paceline.model.identifiers import OperationId
from paceline.model.operation import FenceOperation, FenceResult
from paceline.model.status import OperationOutcome
from paceline.model.values.agent_name import is_fence_plugin
from paceline.replica.effects import Effect, ExecuteFence
from paceline.replica.member.fencing.delays import PROMPT_MS
from paceline.replica.member.fencing.incident import Incident
from paceline.replica.member.fencing.summary import STATUS_OFF, answer_text, is_success

FAILURES_BEFORE_GUESSING = 4
"""After so many attempts, `monitor` also stands in for a `status` that hangs. Not earlier, because
some agents answer it without asking their device."""


class Response(IntEnum):
    """What came of a question. A level is as good as its worst device."""

    SILENT = 0
    """It timed out, or failed only after a while: a command would be retried inside the agent."""
    REFUSES = 1
    """Both questions failed at once."""
    ANSWERS = 2
    REPORTS_OFF = 3


def question_timeout_ms(device: FenceDevice, usual_ms: int, command_ms: int) -> int:
    """Return how long a question may take; `pcmk_status_timeout` replaces the default."""
    return device.timeout_ms("status", min(command_ms, max(TIMEOUT_MS, 3 * usual_ms)))


class LevelWatch:
    """The questions to the devices of one level, in rounds."""

    def __init__(
        self,
        level: Sequence[FenceDevice],
        incident: Incident,
        question: Callable[[FenceDevice, str], FenceOperation],
        usual_ms: Callable[[FenceDevice], int],
        grace_ms: int,
    ) -> None:
        """`question` makes an operation, and `usual_ms` says how long a device's monitor takes.

        Late answers are no outage while twice their time adds up to at most `grace_ms`.
        """
        self.devices = [device for device in level if device.switches_power]
        self.response: Response | None = None
        """The result of the last round."""
        self.took_ms = 0
        self.was_late = False
        """The last round had a late answer that is within the grace."""
        self.has_news = False
        """A round has ended since the gate last looked."""
        self.was_disturbed = False
        """A device was slow, or its answer has changed, since the gate last looked."""
        self.is_due = True
        self.pause = OperationId("")
        """The wait after which the next round is due."""
        self.failures: dict[str, str] = {}
        """What each device said that did not answer in the last round, as text for the record."""
        self._incident, self._question, self._usual_ms = incident, question, usual_ms
        incident.answered_before.update(each.id for each in self.devices if usual_ms(each))
        self._grace_ms = 0 if incident.failures else grace_ms
        self._asked: dict[OperationId, tuple[FenceDevice, str]] = {}
        self._answers: list[tuple[Response, int]] = []
        self._failures: dict[str, str] = {}

    @property
    def is_asking(self) -> bool:
        """Whether a round is under way."""
        return bool(self._asked)

    @property
    def is_back(self) -> bool:
        """Whether the level answers after an outage."""
        was_troubled = any(device.id in self._incident.troubled for device in self.devices)
        return was_troubled and self.response is not None and self.response >= Response.ANSWERS

    @property
    def may_only_fence(self) -> bool:
        """Whether a device that fails its questions is not known to have ever answered one."""
        return not self._incident.answered_before.issuperset(self.failures)

    def ask_if_due(self) -> list[Effect]:
        """Begin the next round, if its time has come."""
        if not self.is_due or self._asked:
            return []
        self.is_due, self.pause, self._answers, self._failures = False, OperationId(""), [], {}
        self.was_late = False
        if not self.devices:
            self._end_round()
        return [self._ask(device, self._first_question(device)) for device in self.devices]

    def has_asked(self, operation_id: str) -> bool:
        """Say whether this is a question that waits for its answer."""
        return operation_id in self._asked

    def take(self, result: FenceResult) -> tuple[Effect, ...]:
        """Take an answer; return the question that replaces a failed one, if there is one."""
        device, task = self._asked.pop(result.operation_id)
        incident = self._incident
        is_late = result.exec_ms > PROMPT_MS + self._usual_ms(device) * 3 // 2
        response = _response_of(task, result, is_late=is_late)
        if response < Response.ANSWERS:
            if result.outcome is not OperationOutcome.NOT_SUPPORTED:
                self._failures.setdefault(device.id, answer_text(device.id, task, result))
            may_fall_back = (
                response is Response.REFUSES or incident.failures >= FAILURES_BEFORE_GUESSING
            )
            if task == "status" and may_fall_back:
                return (self._ask(device, "monitor"),)
            incident.without_status.discard(device.id)
        elif task == "monitor":
            incident.without_status.add(device.id)
            self._failures.pop(device.id, None)
        if is_late and response >= Response.ANSWERS and 2 * result.exec_ms <= self._grace_ms:
            self._grace_ms -= 2 * result.exec_ms
            self.was_late, is_late = True, False
        if response < Response.ANSWERS or is_late:
            incident.troubled.add(device.id)
        self.was_disturbed |= is_late
        self._answers.append((response, result.exec_ms))
        if not self._asked:
            self._end_round()
        return ()

    def _first_question(self, device: FenceDevice) -> str:
        """A plug-in's `status` only lists its hosts, and need not contact the device."""
        has_none = device.id in self._incident.without_status or is_fence_plugin(device.agent_type)
        return "monitor" if has_none else "status"

    def _ask(self, device: FenceDevice, task: str) -> Effect:
        operation = self._question(device, task)
        self._asked[operation.operation_id] = (device, task)
        return ExecuteFence(operation=operation)

    def _end_round(self) -> None:
        response = min((each for each, _ in self._answers), default=Response.ANSWERS)
        self.was_disturbed |= response is not self.response
        self.response, self.has_news, self.failures = response, True, self._failures
        self.took_ms = max((took_ms for _, took_ms in self._answers), default=0)


def _response_of(task: str, result: FenceResult, *, is_late: bool) -> Response:
    if is_success(result):
        return Response.ANSWERS
    if task == "status" and result.outcome is OperationOutcome.DONE and result.rc == STATUS_OFF:
        return Response.REPORTS_OFF
    is_silent = is_late or result.outcome is OperationOutcome.TIMED_OUT
    return Response.SILENT if is_silent else Response.REFUSES
