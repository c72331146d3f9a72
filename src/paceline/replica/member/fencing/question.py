"""Ask the devices of one fencing level whether they are there, without switching anything.

A device is asked for the target's `status`. If its agent has no such action, or fails at once, it
is asked for `monitor`. That does not replace a `status` that hangs, because some agents answer
`monitor` without contacting their device.
"""

from collections.abc import Callable, Sequence
from enum import IntEnum

from paceline.cib.fencing.devices import FenceDevice
from paceline.model.identifiers import OperationId
from paceline.model.operation import FenceOperation, FenceResult
from paceline.model.status import OperationOutcome
from paceline.model.values.agent_name import is_fence_plugin
from paceline.replica.effects import Effect, ExecuteFence
from paceline.replica.member.fencing.summary import STATUS_OFF, answer_text, is_success

REFUSAL_MS_MAX = 5000
"""An agent that fails sooner has not waited for its device. This is the agents' `login_timeout`."""


class Response(IntEnum):
    """What came of a question. A level is as good as its worst device."""

    SILENT = 0
    """It timed out, or failed only after a while: a command would be retried inside the agent."""
    REFUSES = 1
    """Both `status` and `monitor` failed at once."""
    ANSWERS = 2
    REPORTS_OFF = 3


class Question:
    """One question to each of some devices, all at once."""

    def __init__(self, make_operation: Callable[[FenceDevice, str], FenceOperation]) -> None:
        """`make_operation` gets a device and the action to ask it for."""
        self.failures: dict[str, str] = {}
        """What each device said that did not answer, as text for the record."""
        self.took_ms = 0
        self._make_operation = make_operation
        self._open: dict[OperationId, tuple[FenceDevice, str]] = {}
        self._responses: list[Response] = []

    @property
    def is_open(self) -> bool:
        """Whether an agent still runs."""
        return bool(self._open)

    @property
    def response(self) -> Response:
        """The result, when the question is no longer open."""
        return min(self._responses, default=Response.ANSWERS)

    def ask(self, devices: Sequence[FenceDevice]) -> tuple[Effect, ...]:
        """Start the agents. A plug-in's `status` only lists its hosts, so it gets `monitor`."""
        return tuple(
            self._ask(each, "monitor" if is_fence_plugin(each.agent_type) else "status")
            for each in devices
        )

    def take(self, result: FenceResult) -> tuple[Effect, ...] | None:
        """Take an agent's result; None if it does not belong to this question."""
        if result.operation_id not in self._open:
            return None
        device, task = self._open.pop(result.operation_id)
        response = _response_of(task, result)
        if response >= Response.ANSWERS:
            self.failures.pop(device.id, None)
        elif result.outcome is not OperationOutcome.NOT_SUPPORTED:
            self.failures.setdefault(device.id, answer_text(device.id, task, result))
        if response is Response.REFUSES and task == "status":
            return (self._ask(device, "monitor"),)
        if response is Response.REFUSES and device.id not in self.failures:
            response = Response.ANSWERS  # The agent has neither action, so it cannot be asked.
        self._responses.append(response)
        self.took_ms = max(self.took_ms, result.exec_ms)
        return ()

    def _ask(self, device: FenceDevice, task: str) -> Effect:
        operation = self._make_operation(device, task)
        self._open[operation.operation_id] = (device, task)
        return ExecuteFence(operation=operation)


def _response_of(task: str, result: FenceResult) -> Response:
    if is_success(result):
        return Response.ANSWERS
    if task == "status" and result.outcome is OperationOutcome.DONE and result.rc == STATUS_OFF:
        return Response.REPORTS_OFF
    is_silent = result.outcome is OperationOutcome.TIMED_OUT or result.exec_ms >= REFUSAL_MS_MAX
    return Response.SILENT if is_silent else Response.REFUSES
