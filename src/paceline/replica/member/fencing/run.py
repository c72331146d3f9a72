"""Fence one node: devices in order until a level's all have confirmed (DESIGN 7).

new --delay--> delayed --over--> paused
new --no delay--> paused
paused --it is to switch on, and an agent's metadata is not known--> learning --answer--> paused
paused --inbox empty, a view and its own Corosync quorate--> asking --can fence--> acting
acting --ok--> next step;  only late steps are left--> done
for a lost node, before each level: at the gate --go--> asking;  --skip--> next level
asking --cannot--> next device;  acting --failed--> again (in its time), else next level
asking, acting --a device with a delay of its own is next--> delayed
asking, acting --failed, and no view or the target's life is over by then--> failed
last step ok--> done;  no level left--> failed, or, where the target's own watchdog counts:
no level left--> resetting --the watchdog's time is over, the target not seen meanwhile--> done
for a lost node, that time runs from the start: over while a question is unanswered--> done

A request that was sent to a device is never taken back: only its result ends it.
"""

from collections.abc import Callable, Sequence

from msgspec import Struct
from msgspec.structs import replace

from paceline.cib.agents.metadata import AgentMetadata
from paceline.cib.fencing.ability import UNANSWERED
from paceline.cib.fencing.agents import Levels, read_fence_agent
from paceline.cib.fencing.devices import FenceDevice, HostCheck
from paceline.model.identifiers import NodeId, NodeName, OperationId
from paceline.model.operation import FenceOperation, FenceResult
from paceline.model.status import WATCHDOG, OperationOutcome
from paceline.model.values.node_name import find_name
from paceline.replica.effects import Effect, ExecuteFence, Note, WaitFenceDelay
from paceline.replica.events import FenceEvent
from paceline.replica.log.apply_fencing import OFF_TASKS
from paceline.replica.log.entries import Flight
from paceline.replica.member.fencing.delays import Delays, agent_delay_ms
from paceline.replica.member.fencing.gate import Gate, Verdict
from paceline.replica.member.fencing.incident import Incident
from paceline.replica.member.fencing.power_on import Owed
from paceline.replica.member.fencing.steps import Life, Step, steps_of, together
from paceline.replica.member.fencing.summary import (
    STATUS_OFF,
    STATUS_ON,
    account,
    answer_text,
    is_success,
)

_NOT_RUN = (OperationOutcome.NOT_INSTALLED, OperationOutcome.NOT_SUPPORTED)


class FenceOutcome(Struct, frozen=True, gc=False, kw_only=True):
    """How the run ended; `exit_reason` tells what the devices did, also where it is done."""

    is_done: bool
    is_needless: bool = False
    is_deviceless: bool = False
    """It failed because no device could be used for the target."""
    device: str = ""
    exit_reason: str = ""


class FenceRun:
    """The fencing of one node by this member."""

    def __init__(
        self,
        flight: Flight,
        life: Life,
        *,
        number: int,
        timeout_ms: int,
        target_id: NodeId | None = None,
        is_urgent: bool = False,
        incident: Incident | None = None,
        is_for_loss: bool = False,
        reset_ms: int = 0,
        why_no_reset: str = "",
        delay_of: Callable[[FenceDevice], int] = lambda _device: 0,
        now_ms: Callable[[], int] = lambda: 0,
    ) -> None:
        """Prepare; `begin` says what to do first.

        `is_urgent`: services wait for it, not a person (`steps_of`).
        `is_for_loss`: a plan wants it because the target is lost.
        `delay_of` gives how long a device waits before it switches the target off, in ms.
        `reset_ms`: after this time the target's own watchdog has reset it; 0 where that does not
        count, and `why_no_reset` says why, where people might expect it.
        """
        self.flight = flight
        self.life = life
        self.target: NodeName = flight.action.node
        self.incident = incident or Incident(life=life, began_ms=0)
        self.is_for_loss = is_for_loss
        self.has_sent_command = False
        """An agent was started with a command, so a device may have received that."""
        self.is_waiting = True
        """It can still begin again: no device was asked for more than whether it answers."""
        self.is_delayed = False
        """A later device waits for its own delay; none is being asked."""
        self.is_paused = False
        self.is_resetting = False
        """No device is left: only the watchdog's time is awaited."""
        self.is_reset_due = False
        self.reset_ms = reset_ms
        self.outcome: FenceOutcome | None = None
        self.owed: tuple[Owed, ...] = ()
        """What is left to switch on, once it is done."""
        self.may_switch_on = True
        self.agents: dict[str, AgentMetadata] = {}
        """The metadata that was asked for, by agent type."""
        self.learning = ""
        """The agent type whose metadata is awaited."""
        self._target_id = target_id
        self._has_run_agent = self._has_answer = False
        self._is_urgent = is_urgent
        self._together: dict[OperationId, FenceResult | None] = {}
        self._task = flight.action.task
        self.levels: Levels = ()
        self._levels: list[tuple[FenceDevice, ...]] = []
        self._gate: Gate | None = None
        self._gate_delays: Delays | None = None
        self._now_ms = now_ms
        self._number = number
        self._timeout_ms = timeout_ms
        self._reset_timer = OperationId("")
        self._why_no_reset = why_no_reset and f"nor does its watchdog count: {why_no_reset}"
        self._delay_of = delay_of
        self._delay_served: set[str] = set()
        self._id_count = 0
        self._steps: list[Step] = []
        self._tries = self._spent_ms = 0
        self._able_devices: set[str] = set()
        self._host_query = ""
        self._query_tries = 0
        self._current = OperationId("")
        self._used: list[str] = []
        self._answers: list[str] = []

    def begin(
        self, levels: Levels, *, delay_ms: int, gate_delays: Delays | None = None
    ) -> tuple[Effect, ...]:
        """Wait for the delay, if there is one, and then for `resume`; it holds the first device's.

        While it waits it can begin again, with other devices and another delay.
        With `gate_delays`, each level gets its command only when its gate allows that.
        """
        self.levels, self.learning = levels, ""
        self._gate, self._gate_delays = None, gate_delays
        self._levels = [level for level in levels if level]
        self._delay_served = {device.id for level in levels[:1] for device in level[:1]}
        self.is_paused = delay_ms <= 0
        self._current = self._next_id()
        if self.is_paused:
            return ()
        return (WaitFenceDelay(operation_id=self._current, delay_ms=delay_ms),)

    def take_for_gate(self, event: FenceEvent) -> tuple[Effect, ...] | None:
        """Pass an event to the gate; None if it is not the gate's."""
        effects = self._gate.handle(event) if self._gate and self.outcome is None else None
        self.is_paused |= effects is not None
        return effects

    def hold(self) -> None:
        """This member may not fence now."""
        if self._gate is not None:
            self._gate.hold()

    def is_waiting_for(self, operation_id: str) -> bool:
        """Say whether this answer is the one awaited; late ones are passed over."""
        unanswered = (name for name, result in self._together.items() if result is None)
        return self.outcome is None and operation_id in (self._current, *unanswered)

    def ask_for_metadata(self, device: FenceDevice) -> tuple[Effect, ...]:
        """Find out what a device's agent says about `on`, before the devices are chosen."""
        self.learning, self.is_paused = device.agent_type, False
        return self._run(Step(device=device, task="metadata"), "metadata")

    def learn(self, result: FenceResult) -> None:
        """Take the metadata; the caller begins again, with the devices that follow from it."""
        self.agents[self.learning] = read_fence_agent(self.learning, result.output.encode())

    def resume(self) -> tuple[Effect, ...]:
        """The delay is over, and this member may fence: begin, or go on with the next device."""
        self.is_waiting = self.is_delayed = self.is_paused = False
        return self._act(self._steps[0]) if self._steps else self._next_level()

    def start_reset_timer(self) -> tuple[Effect, ...]:
        """Let the time of the target's watchdog run, from now on."""
        self._reset_timer, self.is_reset_due = self._next_id(), False
        text = f"{self.target} is assumed to be reset by its own watchdog in {self.reset_ms} ms"
        return (
            Note(level="notice", code="watchdog-awaited", message=text),
            WaitFenceDelay(operation_id=self._reset_timer, delay_ms=self.reset_ms),
        )

    def cancel_reset_timer(self) -> None:
        """The watchdog's time so far does not count. It begins again when no device is left."""
        self._reset_timer, self.is_reset_due = OperationId(""), False

    def stop_relying_on_reset(self) -> None:
        """The target is back and feeds its watchdog, so only a device can end this run."""
        self.cancel_reset_timer()
        self.reset_ms, self._why_no_reset = 0, f"{self.target} came back"

    def take_reset_timer(self, operation_id: str) -> bool:
        """Note the end of the watchdog's time; False if this is another event."""
        is_own = bool(self._reset_timer) and operation_id == self._reset_timer
        self.is_reset_due |= is_own
        return is_own

    @property
    def may_end_by_reset(self) -> bool:
        """Whether the watchdog's time is over, and no device is awaited.

        One that answers is, also through its delay: only a device stops a paused virtual machine.
        """
        is_silent = self._gate is not None and self._gate.lacks_answer
        return self.outcome is None and self.is_reset_due and (self.is_resetting or is_silent)

    def was_reset(self) -> None:
        """The watchdog's time is over, or the target was seen with a new boot."""
        self._used = [WATCHDOG]
        self._succeed()

    def abandon(self, why: str, *, is_needless: bool = False, is_deviceless: bool = False) -> None:
        """No device is being asked, and the reason or the means to fence are gone."""
        is_unanswered = self.has_sent_command and self._gate_delays and not self._has_answer
        summary = [*self._answers, UNANSWERED] if is_unanswered else self._answers
        self.outcome = FenceOutcome(
            is_done=False,
            is_needless=is_needless,
            is_deviceless=is_deviceless,
            exit_reason=account(summary, why),
        )

    def finish(self, result: FenceResult, *, why_not: str) -> tuple[Effect, ...]:
        """A device answered; `why_not` says why no device may be asked to act any more."""
        if self._together:
            return self._finish_together(result, why_not)
        step = self._steps[0]
        is_ok = is_success(result)
        if self._host_query and why_not:
            return self._fail(why_not)
        if self._host_query:
            return self._finish_host_query(step, result, is_ok=is_ok)
        self._has_run_agent = self._has_run_agent or result.outcome not in _NOT_RUN
        is_unsupported = result.outcome is OperationOutcome.NOT_SUPPORTED
        if is_unsupported and step.task == "reboot" and not why_not:
            # It stays off then, or shut out, until somebody lets it in again.
            self._steps[0] = Step(device=step.device, task="off")
            return self._act(self._steps[0])
        self._answers.append(answer_text(step.device.id, step.task, result))
        if is_ok or step.is_optional:
            if is_ok:
                self._note_success(step.device)
            self._steps.pop(0)
            self._tries = self._spent_ms = 0
            if self._steps and why_not and not self._steps[0].is_optional:
                return self._fail(why_not)
            return self._next_step() if self._steps else self._succeed()
        self._tries += 1
        self._spent_ms += result.exec_ms
        if why_not:
            return self._fail(why_not)
        has_time = (
            result.outcome is not OperationOutcome.TIMED_OUT
            and self._remaining_ms(step, step.task) > 0
        )
        if has_time and self._tries < step.device.retries(step.task):
            return self._act(step)
        return self._next_level()

    # Steps

    def _note_success(self, device: FenceDevice) -> None:
        self._used.append(device.id)
        self.incident.has_device_acted |= not device.only_observes

    def _next_level(self) -> tuple[Effect, ...]:
        self._steps, self._used = [], []
        self._tries = self._spent_ms = 0
        if not self._levels and self.reset_ms:
            self.is_resetting, self.is_paused, self._current = True, False, OperationId("")
            return () if self._reset_timer else self.start_reset_timer()
        if not self._levels:
            verb = "unfence" if self._task == "on" else "fence"
            no_device = "" if self._answers else f"no fence device can {verb} {self.target}"
            why = ", ".join(filter(None, (no_device, self._why_no_reset)))
            self.abandon(why, is_deviceless=not self._has_run_agent)
            return ()
        if self._gate_delays is not None:
            return self._pass_gate(self._gate_delays)
        return self._use_level(self._levels.pop(0))

    def _open_gate(self, delays: Delays) -> Gate:
        """The gate also waits in place of the first device, so that its delay can be cancelled."""
        level = self._levels[0]
        first = level[0]
        own_ms = (
            0 if first.id in self._delay_served else self._delay_of(first) + agent_delay_ms(first)
        )
        return Gate(
            level,
            replace(delays, usual_ms=delays.usual_ms + own_ms),
            self.incident,
            target=self.target,
            next_level=self._levels[1] if self._levels[1:] else (),
            make_question=self._question,
            next_id=self._next_id,
            now_ms=self._now_ms,
        )

    def _question(self, device: FenceDevice, task: str) -> FenceOperation:
        timeout_ms = device.question_timeout_ms(self._task, self._timeout_ms)
        return replace(self._operation(Step(device=device, task=task), task), timeout_ms=timeout_ms)

    def _pass_gate(self, delays: Delays) -> tuple[Effect, ...]:
        gate = self._gate = self._gate or self._open_gate(delays)
        effects = gate.advance()
        if gate.verdict is Verdict.WAIT:
            self.is_waiting, self.is_delayed = not self.has_sent_command, self.has_sent_command
            self._current = OperationId("")
            return effects
        self._gate = None
        first, *others = self._levels.pop(0)
        if gate.verdict is Verdict.SKIP:
            self._answers += gate.failures
            self._has_run_agent = True
            return (*effects, *self._next_level())
        is_acting = not all(each.only_observes for each in (first, *others))
        self._has_answer |= is_acting and gate.verdict is Verdict.GO
        self._gate_delays = replace(delays, usual_ms=0)
        self._delay_served.add(first.id)
        if agent_delay_ms(first):
            first = replace(first, parameters=tuple(x for x in first.parameters if x[0] != "delay"))
        return (*effects, *self._use_level((first, *others)))

    def _use_level(self, level: tuple[FenceDevice, ...]) -> tuple[Effect, ...]:
        self._steps = list(steps_of(level, self._task, is_urgent=self._is_urgent))
        at_once = together(self._steps, self.target)
        return self._act_together(at_once) if at_once else self._next_step()

    def _next_step(self) -> tuple[Effect, ...]:
        step = self._steps[0]
        if step.is_late:
            self.owed = tuple(
                Owed(operation=self._operation(late, "on"), tries=late.device.retries("on"))
                for late in self._steps
            )
            return self._succeed()
        device = step.device
        check = device.host_check
        if device.id in self._able_devices or check is HostCheck.NONE:
            return self._act(step)
        if check is HostCheck.STATIC:
            if find_name(self.target, device.hosts):
                return self._act(step)
            self._answers.append(f"{device.id}: its host list has no {self.target}")
            return self._next_level()
        self._host_query = "list" if check is HostCheck.DYNAMIC else "status"
        return self._run(step, self._host_query)

    def _finish_host_query(
        self, step: Step, result: FenceResult, *, is_ok: bool
    ) -> tuple[Effect, ...]:
        """A device said which nodes it knows, or whether it knows this one.

        One whose agent can say neither is for every node.
        """
        query = self._host_query
        is_answer = is_ok or (query == "status" and result.rc == STATUS_OFF)
        self._query_tries += 1
        is_failed = result.outcome is OperationOutcome.DONE and not is_answer
        if is_failed and self._query_tries < step.device.retries(query):
            return self._run(step, query)
        self._host_query, self._query_tries = "", 0
        if query == "list" and not is_ok:
            self._host_query = "status"
            return self._run(step, "status")
        if query == "list":
            is_able = step.device.is_listed(self.target, result.output)
        elif result.outcome is OperationOutcome.NOT_SUPPORTED:
            is_able = True
        else:
            is_done = result.outcome is OperationOutcome.DONE
            is_able = is_done and result.rc in (STATUS_ON, STATUS_OFF)
        if is_able:
            self._able_devices.add(step.device.id)
            return self._act(step)
        unknown = f"{step.device.id}: it does not know {self.target}"
        self._answers.append(unknown if is_ok else answer_text(step.device.id, query, result))
        return self._next_level()

    def _act(self, step: Step) -> tuple[Effect, ...]:
        device = step.device
        if step.task in OFF_TASKS and device.id not in self._delay_served:
            self._delay_served.add(device.id)
            delay_ms = self._delay_of(device)
            if delay_ms > 0:
                self.is_delayed = True
                self._current = self._next_id()
                return (WaitFenceDelay(operation_id=self._current, delay_ms=delay_ms),)
        self.has_sent_command |= not device.only_observes
        return self._run(step, step.task)

    def _act_together(self, steps: Sequence[Step]) -> tuple[Effect, ...]:
        self.has_sent_command = True
        operations = [self._operation(step, step.task) for step in steps]
        self._current = OperationId("")
        self._together = dict.fromkeys(each.operation_id for each in operations)
        return tuple(ExecuteFence(operation=each) for each in operations)

    def _finish_together(self, result: FenceResult, why_not: str) -> tuple[Effect, ...]:
        """Once all have answered, go on as if those that confirmed had been asked first."""
        self._together[result.operation_id] = result
        results = [each for each in self._together.values() if each is not None]
        if len(results) < len(self._together):
            return ()
        self._together = {}
        answers = sorted(
            zip(self._steps, results, strict=False), key=lambda x: not is_success(x[1])
        )
        while len(answers) > 1 and is_success(answers[0][1]):
            step, confirmed = answers.pop(0)
            self._steps.remove(step)
            self._note_success(step.device)
            self._answers.append(answer_text(step.device.id, step.task, confirmed))
        return self.finish(answers[0][1], why_not=why_not)

    def _run(self, step: Step, task: str) -> tuple[Effect, ...]:
        operation = self._operation(step, task)
        self._current = operation.operation_id
        return (ExecuteFence(operation=operation),)

    def _operation(self, step: Step, task: str) -> FenceOperation:
        device = step.device
        return FenceOperation(
            operation_id=self._next_id(),
            device=device.id,
            agent_type=device.agent_type,
            task=device.action_for(task),
            target=self.target,
            parameters=device.parameters_for(self.target),
            timeout_ms=self._remaining_ms(step, task),
            at_once=device.at_once,
            target_id=self._target_id,
            ends_reboot=step.is_optional and task == "on",
        )

    def _remaining_ms(self, step: Step, task: str) -> int:
        """Return what earlier tries of this step left of its time limit."""
        return step.device.timeout_ms(task, self._timeout_ms) - self._spent_ms

    def _next_id(self) -> OperationId:
        self._id_count += 1
        flight = self.flight
        return OperationId(
            f"{flight.executor}/{flight.boot_id}/{flight.incarnation}/"
            f"fence-{self._number}-{self._id_count}"
        )

    def _succeed(self) -> tuple[Effect, ...]:
        used = ",".join(dict.fromkeys(self._used))
        summary = account(self._answers, self.incident.remarks(self.target))
        self.outcome = FenceOutcome(is_done=True, device=used, exit_reason=summary)
        return ()

    def _fail(self, why: str) -> tuple[Effect, ...]:
        self.abandon(why)
        return ()
