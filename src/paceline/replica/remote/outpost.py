"""The outpost: a remote node obeys one member at a time, and is the truth about itself.

    free --Take--> draining --older operations ended--> held --Release--> free
    draining, held --a later Take--> draining;   held --line lost, Take resumed--> held

It decides nothing: whatever becomes of lines and members, services run on.
"""

from collections.abc import Iterable
from typing import Protocol, assert_never

from msgspec.structs import replace

from paceline.model.identifiers import NodeName, OperationId, ResourceId
from paceline.model.operation import Operation, OperationResult
from paceline.model.status import OperationOutcome
from paceline.replica.remote.messages import (
    INTERRUPTED,
    Beat,
    Cancel,
    Deed,
    Denied,
    Ended,
    Hold,
    Release,
    Released,
    Run,
    Take,
    Taken,
    ToMember,
    ToNode,
    plain_result,
)

ABANDONED_MS = 20_000
"""After this silence any hold may follow: a cluster that was set up anew counts from 1 again."""
RESULTS_KEPT_MAX = 2000
"""Results that can be said again: twice what a plan has in flight."""
NO_DEEDS = ("notify", "reload", "reload-agent")
"""Tasks that say nothing of whether a resource runs."""


class Hands(Protocol):
    """What an outpost reaches. Nothing here waits, or calls the outpost back at once."""

    def say(self, line: int, message: ToMember) -> None:
        """Send on a line; on one that is closed it is lost."""
        ...

    def execute(self, run: Run) -> None:
        """Begin an operation; `Outpost.finished` follows."""
        ...

    def cancel(self, cancel: Cancel) -> None:
        """End a recurring operation."""
        ...

    def cancel_all(self) -> None:
        """End every recurring operation."""
        ...

    def keep(self, kept: Hold | Deed) -> None:
        """Keep the hold, or a resource's deed, until this boot ends."""
        ...


class Outpost:
    """One life of a remote node's service."""

    def __init__(
        self,
        hands: Hands,
        boot_id: str,
        hold: Hold | None,
        deeds: Iterable[Deed],
        *,
        machine_id: str = "",
    ) -> None:
        """Begin with what earlier lives of this boot kept."""
        self._hands = hands
        self._boot_id = boot_id
        self._machine_id = machine_id
        self._hold = hold
        self._deeds: dict[ResourceId, Deed] = {deed.action.resource: deed for deed in deeds}
        self._results = {deed.result.operation_id: deed.result for deed in self._deeds.values()}
        self._running: dict[OperationId, Operation] = {}
        self._is_draining = False
        self._heard_ms: int | None = None
        self.line: int | None = None
        """The holder's newest line."""
        self.is_leaving = False
        """Set it to have the cluster stop what runs here, and let the node go."""

    def is_held(self, now_ms: int) -> bool:
        """Say whether a member has the node, or is about to."""
        return self._heard_ms is not None and now_ms - self._heard_ms < ABANDONED_MS

    def heard(self, line: int, message: ToNode, *, now_ms: int, wall_ms: int) -> None:
        """A member said something; who is not the holder is told so, and nothing else happens."""
        if isinstance(message, Take) and self._may_take(message, now_ms):
            self.line = line
        if line != self.line:
            holder = self._hold.member if self._hold is not None else NodeName("")
            self._hands.say(line, Denied(holder=holder))
            return
        self._heard_ms = now_ms
        match message:
            case Take():
                self._take(message)
            case Run():
                self._run(message, wall_ms)
            case Cancel():
                self._hands.cancel(message)
            case Beat():
                self._send(Beat(is_leaving=self.is_leaving))
            case Release():
                self._hands.cancel_all()
                self._send(Released())
                self.line = None
                self._heard_ms = now_ms if message.is_moving else None
            case _:
                assert_never(message)

    def _may_take(self, take: Take, now_ms: int) -> bool:
        if take.is_resumed:
            return take.hold == self._hold
        if self._hold is None or not self.is_held(now_ms):
            return True
        return take.hold.node == self._hold.node and take.hold >= self._hold

    def _take(self, take: Take) -> None:
        """The member says anew what recurs: a `Cancel` may have been lost with a line."""
        self._hands.cancel_all()
        self._is_draining = not take.is_resumed
        if take.is_resumed:
            self._send(Taken(boot_id=self._boot_id))
            return
        self._hold = take.hold
        self._hands.keep(take.hold)
        self._end_draining()

    def _end_draining(self) -> None:
        if self._is_draining and not self._running:
            self._is_draining = False
            deeds = tuple(deed for _, deed in sorted(self._deeds.items()))
            self._send(Taken(boot_id=self._boot_id, deeds=deeds, machine_id=self._machine_id))

    def _run(self, run: Run, wall_ms: int) -> None:
        operation = run.operation
        name = operation.operation_id
        if name in self._results:
            self._send(Ended(result=self._results[name]))
        elif operation.action.interval_ms:
            self._hands.execute(run)
        elif name not in self._running and run.only_if_begun:
            result = plain_result(operation, OperationOutcome.CANCELLED, 1, wall_ms=wall_ms)
            self._send(Ended(result=replace(result, was_begun=False)))
        elif name not in self._running:
            self._running[name] = operation
            if operation.action.task != "monitor":
                unknown = OperationOutcome.UNKNOWN
                self._record_deed(
                    operation,
                    plain_result(operation, unknown, 1, wall_ms=wall_ms, reason=INTERRUPTED),
                )
            self._hands.execute(run)

    def finished(self, result: OperationResult) -> None:
        """An operation ended, or a recurring one changed its result."""
        operation = self._running.pop(result.operation_id, None)
        if operation is not None:
            self._record_deed(operation, result)
            self._results[result.operation_id] = result
            if len(self._results) > RESULTS_KEPT_MAX:
                del self._results[next(iter(self._results))]
        if self._is_draining:
            self._end_draining()
        else:
            self._send(Ended(result=result))

    def _record_deed(self, operation: Operation, result: OperationResult) -> None:
        action = operation.action
        last = self._deeds.get(action.resource)
        if action.task in NO_DEEDS or (last and last.result.entry.call_id > operation.call_id):
            return
        deed = self._deeds[action.resource] = Deed(
            action=replace(action, parameters=(), meta=(), facts=(), after=()),
            result=replace(result, output=""),
        )
        self._hands.keep(deed)

    def _send(self, message: ToMember) -> None:
        if self.line is not None:
            self._hands.say(self.line, message)
