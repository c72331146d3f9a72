"""The second half of a reboot: a node that is confirmed off gets its power back.

    owed --it was off for a while--> each device in turn is asked, again where it fails

Recovery does not wait for this, and nothing rests on it: where it fails, or this daemon ends
before, the node stays off. An `off` of the node, by any member, ends what is owed.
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
"""How long the power stays off: as `fence_ipmilan` leaves it, for boards that need a rest."""


class Owed(Struct, frozen=True, gc=False, kw_only=True):
    """An `on` that a device is to be asked for, up to `tries` times."""

    operation: FenceOperation
    tries: int


class PowerReturns:
    """What this member still has to switch on."""

    def __init__(self) -> None:
        """Begin without any."""
        self._by_awaited: dict[str, tuple[Owed, ...]] = {}

    @property
    def is_busy(self) -> bool:
        """Say whether a node waits for its power."""
        return bool(self._by_awaited)

    def begin(self, owed: tuple[Owed, ...]) -> tuple[Effect, ...]:
        """Wait, and then ask for these, which are of one node."""
        if not owed:
            return ()
        rest = OperationId(f"{owed[0].operation.operation_id}-rest")
        self._by_awaited[rest] = owed
        return (WaitFenceDelay(operation_id=rest, delay_ms=OFF_MS),)

    def forget(self, target: NodeName) -> None:
        """Ask for nothing more for this node."""
        for awaited, owed in list(self._by_awaited.items()):
            if owed[0].operation.target == target:
                del self._by_awaited[awaited]

    def handle(self, event: FenceDelayOver | FenceFinished) -> tuple[Effect, ...]:
        """Go on where this was awaited."""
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
