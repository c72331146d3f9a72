"""The executor: this node's operations in turn, and what is said of them."""

import asyncio
import os
from collections import deque
from collections.abc import Callable
from functools import partial

from paceline.adapters.executor.address_repair import AddressRepair
from paceline.adapters.executor.agent_log import AgentLog, without_times
from paceline.adapters.executor.device_turns import DeviceTurns
from paceline.adapters.executor.environment import AgentFolders
from paceline.adapters.executor.lanes import Lanes, Turn
from paceline.adapters.executor.recurring import Recurring, RecurringKey, wait_ms
from paceline.adapters.executor.results import Answer, not_run, operation_result
from paceline.adapters.executor.runner import AgentRunner
from paceline.adapters.process.loop_turns import LoopTurns
from paceline.model.identifiers import NodeId, ResourceId
from paceline.model.operation import FenceOperation, FenceResult, Operation
from paceline.model.status import OperationOutcome
from paceline.ports.clock import Clock
from paceline.ports.executor import ExecutorEventHandler
from paceline.replica.events import FenceDelayOver, FenceFinished, OperationFinished
from paceline.replica.identity import Started

SLOTS_PER_CORE = 4
SLOTS_MIN = 8
BEGIN_SECONDS_MAX = 0.001
"""How long processes are started before the loop turns: each start waits until its program is
loaded, some milliseconds where the processors are busy."""


class AgentExecutor:
    """Runs agents of all classes on one asyncio loop; see `ports.executor.Executor`.

    one-time:  asked --turn--> running --answer--> said
    recurring: asked --turn--> running --answer--> said if new --next place--> asked ...
               an address's monitor leaves out the places at which it rests
               any --cancelled--> a run under way ends unsaid
    """

    def __init__(
        self,
        handler: ExecutorEventHandler,
        *,
        folders: AgentFolders,
        clock: Clock,
        incarnation: int,
        node_id: NodeId = NodeId(0),  # noqa: B008  # a number, by another name
        loop: asyncio.AbstractEventLoop | None = None,
        turns: LoopTurns | None = None,
        slots: int = 0,
    ) -> None:
        """Give events to `handler`. `slots` operations run at once (0: by the number of cores).

        Raises OSError where the runtime folder cannot be used.
        """
        self._handler = handler
        self._clock = clock
        self._loop = loop or asyncio.get_running_loop()
        self._turns = turns or LoopTurns(self._loop)
        slots = slots or max(SLOTS_MIN, SLOTS_PER_CORE * (os.cpu_count() or 1))
        self._lanes = Lanes(slots=slots, reserved=max(1, slots // 4))
        self._runner = AgentRunner(
            folders=folders, clock=clock, incarnation=incarnation, node_id=node_id, loop=self._loop
        )
        self.addresses = AddressRepair(self._runner.run, self._hurry)
        self.find_start_obstacle: Callable[[ResourceId], str] = lambda _resource: ""
        """Returns why a start must fail without running its agent, or ""."""
        self._agent_log = AgentLog(folders.diagnosis.parent)
        self._devices = DeviceTurns(self._loop)
        self._recurring: dict[RecurringKey, Recurring] = {}
        self._is_closing = self._is_paused = False
        self._single_operations = 0
        self._beginning: deque[Callable[[], None]] = deque()

    async def settle_orphans(self) -> tuple[str, ...]:
        """End or wait for everything that an earlier daemon of this boot began; once."""
        return await self._runner.settle_orphans()

    def started(self) -> tuple[Started, ...]:
        """Return what this boot has started and not stopped since."""
        return self._runner.started()

    def execute(self, operation: Operation, *, at_once: int = 0) -> None:
        """Begin an operation as soon as its resource and the limit of concurrent ones allow."""
        self._lanes.limit(at_once)
        action = operation.action
        wait = operation.first_after_ms
        if action.task == "cancel":
            self.cancel_recurring(action.resource, action.cancels, action.interval_ms)
            self._loop.call_soon(self._say_cancelled, operation)
        elif action.interval_ms:
            recurring = Recurring(operation)
            self.cancel_recurring(*recurring.key)
            self._recurring[recurring.key] = recurring
            recurring.timer = self._loop.call_later(wait / 1000, self._ask_recurring, recurring)
        elif wait:
            self._loop.call_later(wait / 1000, self._ask_once, operation)
        else:
            self._ask_once(operation)

    def cancel_recurring(self, resource: ResourceId, task: str, interval_ms: int) -> None:
        """End a recurring operation; a run under way is let finish and not reported."""
        recurring = self._recurring.pop((resource, task, interval_ms), None)
        if recurring is not None:
            recurring.is_cancelled = True
            if recurring.timer is not None:  # It would keep the operation for a whole interval.
                recurring.timer.cancel()

    def cancel_all_recurring(self) -> None:
        """End every recurring operation (a daemon that leaves)."""
        for key in tuple(self._recurring):
            self.cancel_recurring(*key)

    def hold_device_checks(self, lasts_ms: int) -> None:
        """Let the starts, monitors and checks of fence devices wait for so long."""
        self._devices.hold_checks(lasts_ms / 1000)

    def wait_fence_delay(self, operation_id: str, delay_ms: int) -> None:
        """Say `FenceDelayOver` after the delay."""
        event = FenceDelayOver(operation_id=operation_id)
        self._loop.call_later(delay_ms / 1000, self._handler, event)

    def fence(self, operation: FenceOperation) -> None:
        """Run a fence agent as soon as its device may; `FenceFinished` follows."""

        def answered(answer: Answer) -> None:
            self._devices.done(operation.device)
            task = f"{operation.task} {operation.target}".strip()
            self._agent_log.add(operation.device, task, answer, wall_ms=self._clock.wall_ms())
            result = FenceResult(
                operation_id=operation.operation_id,
                outcome=answer.outcome,
                rc=answer.rc,
                output=answer.output,
                exit_reason=answer.exit_reason,
                exec_ms=answer.exec_ms,
            )
            self._handler(FenceFinished(result=result))

        self._devices.ask(
            operation.device,
            operation.at_once,
            lambda: self._runner.fence(operation, answered),
        )

    async def check_device(self, operation: FenceOperation) -> Answer:
        """Ask a fence device a question, after any fencing that is under way."""
        answered: asyncio.Future[Answer] = self._loop.create_future()

        def on_answer(answer: Answer) -> None:
            if not answered.cancelled():
                answered.set_result(answer)

        self._devices.ask_to_check(lambda: self._runner.fence(operation, on_answer))
        return await answered

    def set_paused(self, is_paused: bool) -> None:
        """Hold back, or release, all operations of resources. Fencing goes on."""
        self._is_paused = is_paused
        if self._beginning and not is_paused:
            self._turns.call(self._begin_some)

    def has_single_operations(self) -> bool:
        """Say whether an operation that is not recurring runs, or waits for its turn."""
        return self._single_operations > 0

    def is_quiet(self) -> bool:
        """Say whether no agent runs."""
        return self._runner.is_quiet()

    def shortage(self) -> str:
        """Return why agents cannot be started at the moment; empty if they can. Any thread."""
        return self._runner.shortage.reason

    def internals(self) -> dict[str, str]:
        """Return figures for people."""
        return {
            "operations-running": str(self._lanes.running),
            "recurring-operations": str(len(self._recurring)),
        }

    async def close(self, *, wait_ms_max: int) -> None:
        """Begin nothing more and wait for what runs, at most this long; agents are not ended."""
        self._is_closing = True
        self.cancel_all_recurring()
        await self._runner.close(wait_ms_max=wait_ms_max)
        await asyncio.to_thread(self._agent_log.flush)

    def _begin_soon(self, begin: Callable[[], None]) -> None:
        """Begin what has its turn, after what had it before."""
        self._beginning.append(begin)
        if len(self._beginning) == 1:
            self._turns.call(self._begin_some)

    def _begin_some(self) -> None:
        if self._is_paused:
            return
        until = self._loop.time() + BEGIN_SECONDS_MAX
        while self._beginning:
            self._beginning[0]()
            self._beginning.popleft()
            if self._loop.time() >= until:
                break
        if self._beginning:
            self._turns.call(self._begin_some)

    def _ask_once(self, operation: Operation) -> None:
        asked_ms = self._clock.now_ms()
        self._single_operations += 1
        self.addresses.give_up(operation.action.resource)

        def begin(turn: Turn) -> None:
            self.addresses.give_up(operation.action.resource)  # A monitor may have ended since.
            queue_ms, began_ms = self._clock.now_ms() - asked_ms, self._clock.wall_ms()

            def ended(answer: Answer) -> None:
                self._single_operations -= 1
                self.addresses.take_result(operation.action, answer)
                self._lanes.done(turn)
                self._keep_output(operation, answer)
                self._say(operation, answer, began_ms, began_ms, queue_ms)

            action = operation.action
            if action.task == "start" and (why := self.find_start_obstacle(action.resource)):
                self._loop.call_soon(ended, not_run(why))
            else:
                self._runner.run(operation, ended)

        self._ask(operation, begin, is_recurring=False)

    def _hurry(self, recurring: Recurring) -> None:
        recurring.is_hurried = True
        if recurring.timer is not None:
            recurring.timer.cancel()
            self._ask_recurring(recurring)

    def _wait_for_place(self, recurring: Recurring) -> None:
        wait = 0 if recurring.is_hurried else wait_ms(recurring.key, self._clock.now_ms())
        recurring.timer = self._loop.call_later(wait / 1000, self._reach_place, recurring)

    def _reach_place(self, recurring: Recurring) -> None:
        may_rest = not recurring.is_hurried and self._clock.now_ms() < recurring.rests_until_ms
        if may_rest and self.addresses.is_in_place(recurring):
            self._wait_for_place(recurring)
        else:
            self._ask_recurring(recurring)

    def _ask_recurring(self, recurring: Recurring) -> None:
        recurring.timer, recurring.is_hurried = None, False
        operation, asked_ms = recurring.operation, self._clock.now_ms()
        if recurring.is_cancelled or self._is_closing:
            return

        def begin(turn: Turn) -> None:
            if recurring.is_cancelled or self._is_closing:
                self._lanes.done(turn)
                return
            queue_ms, began_ms = self._clock.now_ms() - asked_ms, self._clock.wall_ms()

            def ended(answer: Answer) -> None:
                self._lanes.done(turn)
                if recurring.take_output(answer.rc, without_times(answer.output)):
                    self._keep_output(operation, answer)
                if recurring.is_cancelled:
                    return
                if recurring.take(answer.outcome, answer.rc, run_ms=began_ms):
                    changed_ms = recurring.last_rc_change_ms
                    self._say(operation, answer, began_ms, changed_ms, queue_ms)
                recurring.begin_rest(self._clock.now_ms())
                self._wait_for_place(recurring)

            self.addresses.run(recurring, ended)

        self._ask(operation, begin, is_recurring=True)

    def _ask(
        self, operation: Operation, begin: Callable[[Turn], None], *, is_recurring: bool
    ) -> None:
        """Queue a run; `begin` is called with its turn, and not before others that have theirs."""
        action = operation.action
        # An address sends ARP requests for as long as its start waits. It must not delay a stop.
        is_urgent = bool(action.probed_address) or action.task in ("stop", "demote")
        turn = Turn(
            action.resource,
            is_recurring,
            action.priority + is_urgent,
            lambda turn: self._begin_soon(partial(begin, turn)),
        )
        is_device = action.agent is not None and action.agent.agent_class == "stonith"
        if is_device and (is_recurring or action.task == "start"):
            self._devices.ask_to_check(partial(self._lanes.ask, turn))
        else:
            self._lanes.ask(turn)

    def _keep_output(self, operation: Operation, answer: Answer) -> None:
        action = operation.action
        is_probe = action.task == "monitor" and not action.interval_ms
        task = "probe" if is_probe else f"{action.task} {action.notify}".strip()
        self._agent_log.add(action.resource, task, answer, wall_ms=self._clock.wall_ms())

    def _say_cancelled(self, operation: Operation) -> None:
        now_ms = self._clock.wall_ms()
        self._say(operation, Answer(outcome=OperationOutcome.DONE, rc=0), now_ms, now_ms, 0)

    def _say(
        self,
        operation: Operation,
        answer: Answer,
        last_run_ms: int,
        last_rc_change_ms: int,
        queue_ms: int,
    ) -> None:
        result = operation_result(
            operation,
            answer,
            last_run_ms=last_run_ms,
            last_rc_change_ms=last_rc_change_ms,
            queue_ms=queue_ms,
        )
        self._handler(OperationFinished(result=result))
