"""One attempt to fence a node: try the levels in order until all devices of one succeed.

`FenceRun` does not read the cluster's state. `orders` tells it when it may go on, and why it must
stop. The states are combinations of its flags:

    new --begin--> waiting --the initial delay or backoff is over--> paused
    paused --`on` needs an agent's metadata--> learning --result--> paused
    paused --resume: the inbox is empty, and there is quorum--> next level

    next level --the target is lost--> at the gate --go--> next step
                                       at the gate --skip--> next level
    next level --otherwise--> next step
    next level --none is left--> failed, or resetting if the target's watchdog counts

    next step --does the device know the target?--> querying --yes--> acting
                                                    querying --no--> next level
    next step --the device has its own delay--> delayed --over--> paused --resume--> acting
    next step --otherwise--> acting
    next step --none is left, or only late ones--> done

    acting --success--> next step
    acting --failure--> acting again if time and retries remain, else next level
    querying, acting --a result, but quorum is gone or the target is back--> failed
    resetting --the watchdog's timeout expires, and the target stayed away--> done

A result that completes its level counts even if quorum is gone by then. For a lost node, the
watchdog's timeout runs from the start, in parallel with the devices. It also ends the run at the
gate, if no device is answering there.

A command that was sent to a device is never withdrawn: the run waits for its result (DESIGN 7).
"""

from collections.abc import Callable, Sequence

from msgspec import Struct
from msgspec.structs import replace

from paceline.cib.agents.metadata import AgentMetadata
from paceline.cib.fencing.ability import UNANSWERED
from paceline.cib.fencing.agents import Levels, read_fence_agent
from paceline.cib.fencing.devices import FenceDevice, HostCheck
from paceline.cib.fencing.paused_guests import NOTHING_EXPOSED, Exposure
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
    """How a run ended. `exit_reason` summarizes what the devices did, also after a success.

    `is_done` means success, and `device` then names the devices that achieved it.
    """

    is_done: bool
    is_needless: bool = False
    """The run was cancelled before any command, so it does not count as a failure."""
    is_deviceless: bool = False
    """It failed because no device could be used for the target."""
    device: str = ""
    exit_reason: str = ""


class FenceRun:
    """One attempt of this member to fence or unfence one node."""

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
        exposure: Exposure = NOTHING_EXPOSED,
        delay_of: Callable[[FenceDevice], int] = lambda _device: 0,
        now_ms: Callable[[], int] = lambda: 0,
    ) -> None:
        """Create a run, which does nothing until `begin`.

        - `number` makes its operation ids unique, and `timeout_ms` is the devices' default timeout.
        - `is_urgent`: a failover is waiting for it (see `steps_of`).
        - `is_for_loss`: a plan has requested it because the target or its daemon is lost, so the
          target's return may cancel it.
        - `reset_ms` is the time after which the target's watchdog has certainly reset it, or 0 if
          that watchdog does not count. `why_no_reset` then gives the reason, if the administrator
          might expect it to count.
        - `exposure` has the shared disks that the target may write to after a pause.
        - `delay_of` returns a device's configured delay, in milliseconds.
        """
        self.flight = flight
        self.life = life
        self.target: NodeName = flight.action.node
        self.incident = incident or Incident(life=life, began_ms=0)
        self.is_for_loss = is_for_loss
        self.has_sent_command = False
        """Set for good when an agent is started with a command that can affect the target."""
        self.is_waiting = True
        """No command was sent, and only a delay or the gate is in progress. So `begin` may be
        called again. Cleared by `resume`, and set again if the gate then waits.
        """
        self.is_delayed = False
        """The run is waiting for a later device's delay or gate. Cleared by `resume`."""
        self.is_paused = False
        """A wait has ended, and the run needs `resume`, which `orders` calls once it may fence."""
        self.is_resetting = False
        """Set for good when no level is left, and only the target's watchdog can end the run."""
        self.is_reset_due = False
        """The watchdog's timer has expired. Cleared if that timer is restarted or cancelled."""
        self.reset_ms = reset_ms
        self.exposure = exposure
        self.outcome: FenceOutcome | None = None
        """Set when the run ends."""
        self.owed: tuple[Owed, ...] = ()
        """The late `on` steps, which `orders` hands to `power_on` after a success."""
        self.may_switch_on = True
        """Cleared by `orders` when an `off` of the same target is released."""
        self.agents: dict[str, AgentMetadata] = {}
        """The metadata that this run has read, by agent type."""
        self.learning = ""
        """The agent type whose metadata is being read. Cleared by `begin`."""
        self._target_id = target_id
        self._has_run_agent = self._has_answer = False
        """Whether any device was tried at all, and whether one has answered at the gate. Both only
        affect how a failure is reported.
        """
        self._is_urgent = is_urgent
        self._together: dict[OperationId, FenceResult | None] = {}
        """The calls that run in parallel, and their results so far. Emptied by the last result."""
        self._task = flight.action.task
        self.levels: Levels = ()
        """The levels that `begin` was given. `_levels` has those that remain to be tried."""
        self._levels: list[tuple[FenceDevice, ...]] = []
        self._gate: Gate | None = None
        """The gate of the next level, from when that level is reached until its verdict."""
        self._gate_delays: Delays | None = None
        self._now_ms = now_ms
        self._number = number
        self._timeout_ms = timeout_ms
        self._reset_timer = OperationId("")
        """The id of the timer for the target's watchdog; "" while none counts."""
        self._why_no_reset = (
            why_no_reset and f"and its watchdog cannot be used instead: {why_no_reset}"
        )
        self._delay_of = delay_of
        self._delay_served: set[str] = set()
        """The devices whose own delay has begun or is part of another wait, so none waits twice."""
        self._id_count = 0
        self._steps: list[Step] = []
        """The remaining steps of the current level. The first is the one in progress."""
        self._tries = self._spent_ms = 0
        """The failed tries of the current step, and the time that they took."""
        self._able_devices: set[str] = set()
        """The devices that have confirmed that they know the target, and are not asked again."""
        self._host_query = ""
        """`list` or `status` while a device is asked whether it knows the target; else ""."""
        self._query_tries = 0
        self._current = OperationId("")
        """The id of the delay or agent call that the run itself is waiting for."""
        self._used: list[str] = []
        """The devices of the current level that have succeeded."""
        self._answers: list[str] = []
        """One text for each result so far, for the fencing history."""

    def begin(
        self, levels: Levels, *, delay_ms: int, gate_delays: Delays | None = None
    ) -> tuple[Effect, ...]:
        """Wait for `delay_ms`, and then for `resume`.

        The caller has included the first device's own delay in `delay_ms` or `gate_delays`. With
        `gate_delays`, each level must pass a `Gate` before it gets its command. While `is_waiting`,
        this may be called again with other levels and delays.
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
        """Pass an event to the gate. Return None if it is not the gate's event."""
        effects = self._gate.handle(event) if self._gate and self.outcome is None else None
        self.is_paused |= effects is not None
        return effects

    def hold(self) -> None:
        """Note that this member may not fence now, so the gate must later repeat its checks."""
        if self._gate is not None:
            self._gate.hold()

    def is_waiting_for(self, operation_id: str) -> bool:
        """Return whether the run is waiting for this delay or agent call."""
        unanswered = (name for name, result in self._together.items() if result is None)
        return self.outcome is None and operation_id in (self._current, *unanswered)

    def ask_for_metadata(self, device: FenceDevice) -> tuple[Effect, ...]:
        """Read an agent's metadata, which says whether and where the agent can run `on`."""
        self.learning, self.is_paused = device.agent_type, False
        return self._run(Step(device=device, task="metadata"), "metadata")

    def learn(self, result: FenceResult) -> None:
        """Store the metadata. The caller must then choose the levels again, and call `begin`."""
        self.agents[self.learning] = read_fence_agent(self.learning, result.output.encode())

    def resume(self) -> tuple[Effect, ...]:
        """Continue with the delayed step or the next level. The caller has checked quorum."""
        self.is_waiting = self.is_delayed = self.is_paused = False
        return self._act(self._steps[0]) if self._steps else self._next_level()

    def start_reset_timer(self) -> tuple[Effect, ...]:
        """Start or restart the wait after which the target's watchdog has reset it."""
        self._reset_timer, self.is_reset_due = self._next_id(), False
        text = f"{self.target} is assumed to be reset by its own watchdog in {self.reset_ms} ms"
        return (
            Note(level="notice", code="watchdog-awaited", message=text),
            WaitFenceDelay(operation_id=self._reset_timer, delay_ms=self.reset_ms),
        )

    def cancel_reset_timer(self) -> None:
        """Discard the time waited for the watchdog. The wait restarts when no level is left."""
        self._reset_timer, self.is_reset_due = OperationId(""), False

    def stop_relying_on_reset(self, why: str) -> None:
        """Let only a device end this run, because the target's watchdog may not reset it."""
        self.cancel_reset_timer()
        self.reset_ms, self._why_no_reset = 0, why

    def expose(self, exposure: Exposure, why: str) -> None:
        """Rely on nothing further that a paused target defeats, because it may use shared disks."""
        self.exposure = exposure
        self.stop_relying_on_reset(why)
        if self.is_resetting:
            self.abandon(why)

    def take_reset_timer(self, operation_id: str) -> bool:
        """Record that the watchdog's timer has expired. Return False if the id is not its id."""
        is_own = bool(self._reset_timer) and operation_id == self._reset_timer
        self.is_reset_due |= is_own
        return is_own

    @property
    def may_end_by_reset(self) -> bool:
        """Whether the watchdog's timer has expired, and no device is worth waiting for.

        A device that has answered is awaited, also through its delay, because only a device can
        stop a paused virtual machine. So is a command in progress, which could hit the next boot.
        """
        is_silent = self._gate is not None and self._gate.lacks_answer
        return self.outcome is None and self.is_reset_due and (self.is_resetting or is_silent)

    def was_reset(self) -> None:
        """End with success: the watchdog's timer has expired, or the target has a new boot id."""
        self._used = [WATCHDOG]
        self._succeed()

    def abandon(self, why: str, *, is_needless: bool = False, is_deviceless: bool = False) -> None:
        """End without success. The caller ensures that no command is in progress."""
        is_unanswered = self.has_sent_command and self._gate_delays and not self._has_answer
        summary = [*self._answers, UNANSWERED] if is_unanswered else self._answers
        self.outcome = FenceOutcome(
            is_done=False,
            is_needless=is_needless,
            is_deviceless=is_deviceless,
            exit_reason=account(summary, why),
        )

    def finish(self, result: FenceResult, *, why_not: str) -> tuple[Effect, ...]:
        """Take an agent's result, and go on to a retry, the next step or the next level.

        If `why_not` is set, it says why no further command may be sent. The run then fails, unless
        this result completes the fencing or only optional steps remain.
        """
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
            # The agent cannot reboot, so use `off`. The node then stays off, or cut off, until it
            # is powered on or unfenced.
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
        """Give up the current level, if any, and try the next. Without one, wait or fail."""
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
        """Create the gate for the next level.

        The gate takes over the first device's delays, including the agent's own `delay` parameter.
        A sleep inside the agent could not be cancelled when the target returns.
        """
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
        """Advance the gate of the next level, and act on its verdict."""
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
            self._gate_delays = replace(delays, usual_ms=delays.after_query_ms(gate.query_ms))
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
        """Begin the next step, after checking as `pcmk_host_check` says that its device applies."""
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
        """Take the result of `list` or `status`, which shows whether a device knows the target.

        If `list` fails, `status` is tried. A device whose agent supports neither is assumed to be
        able to fence every node.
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
        """Send a step's command, or first wait for its device's delay."""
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
        """Collect parallel results. After the last, continue as if the steps had run in turn.

        The successful steps count as the first ones, so that `finish` handles the first failure.
        """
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
        """Return how much of the step's timeout its earlier tries have left."""
        return step.device.timeout_ms(task, self._timeout_ms) - self._spent_ms

    def _next_id(self) -> OperationId:
        self._id_count += 1
        flight = self.flight
        return OperationId(
            f"{flight.executor}/{flight.boot_id}/{flight.incarnation}/"
            f"fence-{self._number}-{self._id_count}"
        )

    def _succeed(self) -> tuple[Effect, ...]:
        level = tuple({x.id: x for one in self.levels for x in one if x.id in self._used}.values())
        if not self.exposure.safe_levels((level,)):  # It began before `expose`.
            return self._fail(self._why_no_reset)
        used = ",".join(dict.fromkeys(self._used))
        summary = account(self._answers, self.incident.remarks(self.target))
        self.outcome = FenceOutcome(is_done=True, device=used, exit_reason=summary)
        return ()

    def _fail(self, why: str) -> tuple[Effect, ...]:
        self.abandon(why)
        return ()
