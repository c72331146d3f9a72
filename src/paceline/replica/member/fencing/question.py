"""Query the devices of one fencing level, to find out whether they are reachable.

Each device is asked for the target's `status`, which switches nothing. If its agent has no such
action or fails immediately, `monitor` is tried instead. It is not tried after a `status` that
hangs, because some agents answer `monitor` without contacting their device.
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
"""An agent that fails sooner has not waited for its device: this is their `login_timeout`."""


class Response(IntEnum):
    """The result of a query, from worst to best. A level's result is that of its worst device."""

    SILENT = 0
    """The query timed out or failed slowly. A command would probably be retried inside the agent.
    """
    REFUSES = 1
    """Both `status` and `monitor` failed immediately."""
    ANSWERS = 2
    REPORTS_OFF = 3


class Question:
    """One query to each device of a level, all in parallel."""

    def __init__(self, make_operation: Callable[[FenceDevice, str], FenceOperation]) -> None:
        """`make_operation` returns the agent call for a device and an action."""
        self.failures: dict[str, str] = {}
        """The first error of each device that has not answered, as text for the fencing history."""
        self.took_ms = 0
        """How long the slowest device's last call took."""
        self._make_operation = make_operation
        self._open: dict[OperationId, tuple[FenceDevice, str]] = {}
        self._responses: list[Response] = []

    @property
    def is_open(self) -> bool:
        """Whether an agent is still running."""
        return bool(self._open)

    @property
    def response(self) -> Response:
        """The level's result. It is final once the query is no longer open."""
        return min(self._responses, default=Response.ANSWERS)

    def ask(self, devices: Sequence[FenceDevice]) -> tuple[Effect, ...]:
        """Start the agents. A plug-in's `status` only lists its hosts, so it gets `monitor`."""
        return tuple(
            self._ask(each, "monitor" if is_fence_plugin(each.agent_type) else "status")
            for each in devices
        )

    def take(self, result: FenceResult) -> tuple[Effect, ...] | None:
        """Take an agent's result. Return None if it does not belong to this query."""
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
