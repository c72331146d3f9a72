"""The remote node's side of the protocol: obey one member at a time, and record what was run.

    free --Take--> draining --the previous lease's operations have ended--> held
    held --Release--> free
    draining, held --Take with a newer lease--> draining
    held --the connection is lost, then Take resumes the same lease--> held

A newer lease replaces the current one at once, so the cluster need not fence a member that was cut
off before another takes over. The new holder gets its answer only when no operation is running, so
the results in that answer are final.

The node takes no action by itself. If connections or members fail, its resources keep running.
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
"""After this much silence from the holder, any lease is accepted, even an older one.

A cluster that has been set up again counts its epochs from the start.
"""
RESULTS_KEPT_MAX = 2000
"""How many results are kept for a repeated `Run`: twice what a plan has in flight."""
NO_DEEDS = ("notify", "reload", "reload-agent")
"""Tasks that are not recorded, because they do not show whether a resource is running."""


class Hands(Protocol):
    """The port through which `Outpost` does I/O. No method may block or call back synchronously."""

    def say(self, line: int, message: ToMember) -> None:
        """Send a message on a connection. If that is closed, the message is dropped."""
        ...

    def execute(self, run: Run) -> None:
        """Start an operation, and later pass its result to `Outpost.finished`."""
        ...

    def cancel(self, cancel: Cancel) -> None:
        """Cancel a recurring operation."""
        ...

    def cancel_all(self) -> None:
        """Cancel every recurring operation."""
        ...

    def keep(self, kept: Hold | Deed) -> None:
        """Store the lease or a resource's last operation, for later daemons of the same boot."""
        ...


class Outpost:
    """The state of a remote node's daemon, from its start until it exits."""

    def __init__(
        self,
        hands: Hands,
        boot_id: str,
        hold: Hold | None,
        deeds: Iterable[Deed],
        *,
        machine_id: str = "",
    ) -> None:
        """Start with the lease and the last operations that earlier daemons of this boot stored."""
        self._hands = hands
        self._boot_id = boot_id
        self._machine_id = machine_id
        self._hold = hold
        """The lease that was granted last. It stays after `Release`, until another replaces it."""
        self._deeds: dict[ResourceId, Deed] = {deed.action.resource: deed for deed in deeds}
        self._results = {deed.result.operation_id: deed.result for deed in self._deeds.values()}
        """Recent results by operation id, to answer a repeated `Run`. The oldest are dropped."""
        self._running: dict[OperationId, Operation] = {}
        """The non-recurring operations, from `Run` until `finished`."""
        self._is_draining = False
        """Set by a new lease, and cleared when `_running` is empty and `Taken` is sent."""
        self._heard_ms: int | None = None
        """When the holder last sent a message. None at first, and after a final `Release`."""
        self.line: int | None = None
        """The only connection that is obeyed. Set by an accepted `Take`, and cleared by `Release`.
        """
        self.is_leaving = False
        """The daemon sets this to ask the cluster to stop the resources here and release the node.
        """

    def is_held(self, now_ms: int) -> bool:
        """Return whether a member was heard recently, and holds the node or is handing it on."""
        return self._heard_ms is not None and now_ms - self._heard_ms < ABANDONED_MS

    def heard(self, line: int, message: ToNode, *, now_ms: int, wall_ms: int) -> None:
        """Handle a member's message. Any connection but the holder's only gets `Denied`."""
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
        """Accept a resumed lease if it is the current one, and a new one unless it is outdated."""
        if take.is_resumed:
            return take.hold == self._hold
        if self._hold is None or not self.is_held(now_ms):
            return True
        return take.hold.node == self._hold.node and take.hold >= self._hold

    def _take(self, take: Take) -> None:
        """Grant or resume a lease.

        All recurring operations are cancelled, because a `Cancel` may have been lost with the old
        connection. The member sends those that it still wants again.
        """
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
        """Start an operation, unless it has already run or is running.

        Except for a probe, it is first recorded as interrupted. If this daemon dies, that record
        stays, and the next lease holder learns that the resource's state is unknown.
        """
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
        """Record an operation's result, and send it. While draining, it goes into `Taken`."""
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
        """Store a resource's last operation, unless a later one is already stored."""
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
