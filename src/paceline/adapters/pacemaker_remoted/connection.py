"""A line to `pacemaker-remoted`: the node's outpost runs in the member, with that as its hands.

Each line has an outpost of its own, made of what is kept over there. An operation whose end went
with an earlier line is run again for the same holder, behind its first run; the next holder is told
that nobody knows how it ended.
"""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from contextlib import AsyncExitStack, suppress

from msgspec.structs import replace

from paceline.adapters.clock import SystemClock
from paceline.adapters.executor.executor import SLOTS_MIN
from paceline.adapters.executor.recurring import Recurring, RecurringKey, wait_ms
from paceline.adapters.executor.results import operation_result
from paceline.adapters.pacemaker_remoted.memory import Memory
from paceline.adapters.pacemaker_remoted.operations import Operations
from paceline.adapters.pacemaker_remoted.psk import HandshakeError, PskStream, open_stream
from paceline.adapters.pacemaker_remoted.tool_sessions import ToolSessions
from paceline.adapters.pacemaker_remoted.tools import Tools
from paceline.adapters.pacemaker_remoted.wire import TLS_USER, Wire
from paceline.cib.tree import Element
from paceline.model.operation import OperationResult
from paceline.model.status import OperationOutcome
from paceline.replica.remote.messages import Beat, Cancel, Deed, Hold, Run, Take, ToMember, ToNode
from paceline.replica.remote.outpost import Outpost

_THE_LINE = 1


async def serve_line(
    place: tuple[str, int],
    keys: Sequence[bytes],
    *,
    next_order: Callable[[], Awaitable[ToNode]],
    on_message: Callable[[ToMember], None],
    tools: Tools,
) -> None:
    """Serve the line to an address and port until it is cancelled. Raises OSError at its end.

    `keys` are tried in their order: the service does not say which it has.
    """
    take = await next_order()
    if not isinstance(take, Take):
        raise ConnectionError("a connection begins by taking the node")
    async with AsyncExitStack() as opened:
        stream = await _open(place, keys, opened)
        try:
            async with asyncio.TaskGroup() as tasks:
                await _Hands(Wire(stream), tasks, tools, on_message).obey(take, next_order)
        except ExceptionGroup as problems:
            raise problems.exceptions[0] from None


async def _open(place: tuple[str, int], keys: Sequence[bytes], opened: AsyncExitStack) -> PskStream:
    *first, last = keys
    for key in first:
        with suppress(HandshakeError):
            return await opened.enter_async_context(open_stream(*place, TLS_USER, key))
    return await opened.enter_async_context(open_stream(*place, TLS_USER, last))


class _Hands:
    """An outpost's `Hands`; what has to wait does so in a task that ends with the line."""

    _outpost: Outpost

    def __init__(
        self,
        wire: Wire,
        tasks: asyncio.TaskGroup,
        tools: Tools,
        on_message: Callable[[ToMember], None],
    ) -> None:
        self._wire = wire
        self._tasks = tasks
        self._on_message = on_message
        self._clock = SystemClock()
        self._memory = Memory(wire)
        self._operations = Operations(wire)
        self._sessions = ToolSessions(wire, tasks, tools)
        self._recurring: dict[RecurringKey, asyncio.Task[None]] = {}
        self._slots: dict[tuple[bool, int], asyncio.Semaphore] = {}
        self._hold: Hold | None = None
        self._is_leaving = False

    async def obey(self, take: Take, next_order: Callable[[], Awaitable[ToNode]]) -> None:
        self._tasks.create_task(self._wire.send())
        self._tasks.create_task(self._wire.listen(self._hear))
        await self._wire.sign_on(f"paceline-{take.hold.member}")
        if not take.is_resumed:
            # The one before keeps a deed, looks at the hold, then runs: one of us sees the other.
            self._memory.keep(take.hold)
        life, deeds = await self._memory.read_life(), await self._memory.read_deeds()
        unheard = {
            deed.result.operation_id
            for deed in deeds
            if take.is_resumed and deed.result.entry.outcome is OperationOutcome.UNKNOWN
        }
        deeds = [deed for deed in deeds if deed.result.operation_id not in unheard]
        self._hold = await self._memory.read_hold()
        self._outpost = Outpost(self, life, self._hold, deeds)
        order: ToNode = take
        while True:
            self._outpost.is_leaving = self._is_leaving
            now_ms, wall_ms = self._clock.now_ms(), self._clock.wall_ms()
            self._outpost.heard(_THE_LINE, order, now_ms=now_ms, wall_ms=wall_ms)
            order = await next_order()
            if isinstance(order, Beat | Run):
                await self._check_hold()
            if isinstance(order, Run) and order.operation.operation_id in unheard:
                order = replace(order, only_if_begun=False)

    async def _check_hold(self) -> None:
        """It obeys all who have the key: we have to look ourselves. The answer shows it lives."""
        if await self._memory.read_hold() != self._hold:
            raise ConnectionError("another cluster node has connected to it")

    def _hear(self, notice: Element) -> None:
        if notice.get("lrmd_ipc_op") == "shutdown_req":
            self._is_leaving = True
            self._wire.forward("shutdown_ack")
        elif notice.tag == "lrmd_ipc_proxy":
            self._sessions.hear(notice)
        else:
            self._operations.hear(notice)

    def say(self, line: int, message: ToMember) -> None:
        self._on_message(message)

    def keep(self, kept: Hold | Deed) -> None:
        if isinstance(kept, Hold):
            self._hold = kept
        self._memory.keep(kept)

    def execute(self, run: Run) -> None:
        task = self._tasks.create_task(self._carry_out(run))
        if run.operation.action.interval_ms:
            key = Recurring(run.operation).key
            self._cancel(key)
            self._recurring[key] = task

    def cancel(self, cancel: Cancel) -> None:
        self._cancel((cancel.resource, cancel.task, cancel.interval_ms))

    def cancel_all(self) -> None:
        for key in tuple(self._recurring):
            self._cancel(key)

    def _cancel(self, key: RecurringKey) -> None:
        if key in self._recurring:
            self._recurring.pop(key).cancel()

    async def _carry_out(self, run: Run) -> None:
        """Run it; a recurring one again and again, and tell of its changes."""
        operation, action = run.operation, run.operation.action
        told = Recurring(operation)
        await asyncio.sleep(operation.first_after_ms / 1000)
        while True:
            result = await self._run_once(run)
            if told.take(result.entry.outcome, result.entry.rc, run_ms=result.entry.last_run_ms):
                self._outpost.finished(result)
            if not action.interval_ms:
                return
            await asyncio.sleep(wait_ms(told.key, self._clock.now_ms()) / 1000)

    async def _run_once(self, run: Run) -> OperationResult:
        """Monitors have slots of their own: those that hang keep no stop waiting."""
        operation, at_once = run.operation, run.at_once or SLOTS_MIN
        asked_ms, is_recurring = self._clock.now_ms(), bool(operation.action.interval_ms)
        async with self._slots.setdefault((is_recurring, at_once), asyncio.Semaphore(at_once)):
            queue_ms, began_ms = self._clock.now_ms() - asked_ms, self._clock.wall_ms()
            if not is_recurring:
                await self._check_hold()
            answer = await self._operations.run(operation, run.secrets)
        return operation_result(
            operation, answer, last_run_ms=began_ms, last_rc_change_ms=began_ms, queue_ms=queue_ms
        )
