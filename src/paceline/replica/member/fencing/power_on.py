"""The second half of a reboot: power a node on again after it has been confirmed off.

`steps` splits some reboots into `off` and `on`, so that the failover can begin after the `off`.
This module waits for `OFF_MS`, and then runs `on` with each device in turn, with retries.

Nothing depends on the result. If `on` fails, or this daemon exits first, the node stays off. When
the log releases an `off` of the node, for any executor, the remaining calls are cancelled.
"""

from msgspec import Struct
from msgspec.structs import replace

from paceline.model.identifiers import NodeName, OperationId
from paceline.model.operation import FenceOperation
from paceline.model.status import OperationOutcome
from paceline.replica.effects import Effect, ExecuteFence, Note, WaitFenceDelay
from paceline.replica.events import FenceDelayOver, FenceFinished
from paceline.replica.member.fencing.summary import answer_text, is_success

OFF_MS = 2000
"""How long the power stays off. `fence_ipmilan` waits as long, because some BMCs need a pause."""


class Owed(Struct, frozen=True, gc=False, kw_only=True):
    """An `on` call that is still to be made, and how many tries it has left."""

    operation: FenceOperation
    tries: int


class PowerReturns:
    """The nodes that this member still has to power on."""

    def __init__(self) -> None:
        """Start with nothing to power on."""
        self._by_awaited: dict[str, tuple[Owed, ...]] = {}
        """Each node's remaining calls, keyed by the id of the delay or call that is in progress."""

    @property
    def is_busy(self) -> bool:
        """Whether a node has yet to be powered on."""
        return bool(self._by_awaited)

    def begin(self, owed: tuple[Owed, ...]) -> tuple[Effect, ...]:
        """Wait for `OFF_MS`, and then make these calls, which all have the same target."""
        if not owed:
            return ()
        rest = OperationId(f"{owed[0].operation.operation_id}-rest")
        self._by_awaited[rest] = owed
        return (WaitFenceDelay(operation_id=rest, delay_ms=OFF_MS),)

    def forget(self, target: NodeName) -> None:
        """Cancel the calls for this node that have not started."""
        for awaited, owed in list(self._by_awaited.items()):
            if owed[0].operation.target == target:
                del self._by_awaited[awaited]

    def handle(self, event: FenceDelayOver | FenceFinished) -> tuple[Effect, ...]:
        """Make the next call if the event ends one of our delays or calls; otherwise ignore it."""
        if isinstance(event, FenceDelayOver):
            return self._switch_on(self._by_awaited.pop(event.operation_id, ()))
        owed = self._by_awaited.pop(event.result.operation_id, ())
        if not owed or is_success(event.result):
            return self._switch_on(owed[1:])
        is_skipped = event.result.outcome is OperationOutcome.NOT_SUPPORTED
        if owed[0].tries > 1 and not is_skipped:
            return self._switch_on((replace(owed[0], tries=owed[0].tries - 1), *owed[1:]))
        failed = owed[0].operation
        text = (
            f"{failed.target} may stay powered off: "
            f"{answer_text(failed.device, 'on', event.result)}"
        )
        return (
            Note(level="warning", code="not-switched-on", message=text),
            *self._switch_on(owed[1:]),
        )

    def _switch_on(self, owed: tuple[Owed, ...]) -> tuple[Effect, ...]:
        if not owed:
            return ()
        name = OperationId(f"{owed[0].operation.operation_id}-{owed[0].tries}")
        self._by_awaited[name] = owed
        return (ExecuteFence(operation=replace(owed[0].operation, operation_id=name)),)
