"""The agents of one machine: they start, stop and watch services, slowly, badly, and some lie.

An agent is a process: it outlives the daemon that began it, and its effect may come at any moment
of its run. A trouble (a fault) changes what the next runs do:

    fail    says 1; a start may have happened all the same, a stop has not
    refuse  says 1, and does nothing
    hang    does not end before its time limit; its effect may have happened
    lie     says that all is done, and does nothing; a monitor says the opposite of the truth
    slow    takes many times as long, though not longer than its time limit
    linger  takes nine tenths of its timeout, and has its effect only at the end
    drain   a stop that lingers, and meanwhile the monitor says "not running"; if the stop is
            killed, the service stays like that
    missing says 5, and does nothing: the application is not where the parameter `home` says

Agents of promotable resources set their node's promotion score, as real ones do; a migration moves
the service in one moment of `migrate_to`.
"""

from collections.abc import Callable
from dataclasses import dataclass

from msgspec.structs import replace

from paceline.model.activation import Activation
from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.identifiers import NodeName, base_name
from paceline.model.operation import Operation, OperationResult
from paceline.model.plan import Agent, PlannedAction
from paceline.model.status import HistoryEntry, OperationOutcome
from paceline.replica.activations import NodeActivations, as_started
from paceline.replica.remote.messages import CONNECTION_AGENT
from paceline.sim.chance import Chance
from paceline.sim.clock import MS
from paceline.sim.disk import After
from paceline.sim.services import AGENT_LIED, Copy, Services, identity_of
from paceline.sim.wiring import KEEPS_ALL, Wiring

OCF_OK, OCF_ERROR, OCF_RUNNING_PROMOTED = 0, 1, 8
OCF_NOT_INSTALLED = 5
KILL_GRACE_US = 500_000
"""How long after its time limit an agent's process group may still be there."""

DURATIONS_MS = {"start": (10, 1500), "stop": (10, 1500), "monitor": (5, 120)}
REPORT_MS = 1_000
"""How long a result may take to reach all nodes."""
LATE_REASON = "a late result"
"""What a result says that was told a second time, long after; it must never be believed."""
STONITH_CLASS = "stonith"
REJECTIONS = {"not-installed": 5, "misconfigured": 6}
"""Troubles with a hard and a fatal exit status."""
FAILURES = ("fail", "refuse", "hang", "lie", *REJECTIONS)
RECORDED_TASKS = ("start", "promote", "migrate_from")
DRAIN_US_MAX = 15_000_000


@dataclass(slots=True)
class Trouble:
    """What is wrong with an agent's task, for this many more runs."""

    kind: str
    runs: int


@dataclass(slots=True)
class Run:
    """One agent process: what it will do when, unless it is killed before.

    It begins when no other process of its resource runs; one-time operations go before others.
    """

    operation: Operation
    began_us: int
    life: str
    effect: Callable[[], None] | None
    is_over: bool = False
    has_begun: bool = False
    has_recorded: bool = False
    """Whether its resource had no activation record before it began."""
    on_end: Callable[[OperationOutcome, int], None] | None = None


Report = Callable[[OperationResult], None]


def _usual_duration_ms(action: PlannedAction) -> tuple[int, int]:
    return DURATIONS_MS.get(action.task, (5, 200))


class AgentHost:
    """The agents' processes of one machine."""

    def __init__(self, node: NodeName, services: Services, chance: Chance) -> None:
        """Begin with no process."""
        self._node = node
        self._services = services
        self._chance = chance
        self._runs: list[Run] = []
        self._recurring: dict[tuple[str, str, int], Recurring] = {}
        self._records = NodeActivations()
        self.troubles: dict[tuple[str, str], Trouble] = {}
        self.after: After = lambda delay_us, act: None
        self.now_us: Callable[[], int] = lambda: 0
        self.wall_ms: Callable[[], int] = lambda: 0
        self.locate: Callable[[NodeName], NodeName | None] = lambda node: None
        """Returns the machine on which a migration to a node arrives, if it gets there."""
        self.on_begin: Callable[[str], None] = lambda task: None
        """Called when an agent begins anything but a monitor."""
        self.duration_ms: Callable[[PlannedAction], tuple[int, int]] = _usual_duration_ms
        """Returns the shortest and the longest time of a healthy agent's run."""
        self.probes_set_scores = True
        self.has_room: Callable[[], bool] = lambda: True
        """Whether an activation can be recorded. If not, only starts and promotions fail."""
        self.on_result: Callable[[Operation, OperationResult], None] = lambda what, result: None
        """Sees every one-time result before the daemon does."""
        self.set_score: Callable[[str], None] = lambda resource: None
        """Lets an agent set the promotion score of its resource here."""
        self.wiring: Wiring = KEEPS_ALL

    def execute(self, operation: Operation, life: str, report: Report) -> None:
        """Begin an operation; `report` gets its result, for a recurring one each change."""
        action = operation.action
        if action.interval_ms > 0:
            key = (str(action.resource), action.task, action.interval_ms)
            self._recurring[key] = Recurring(self, operation, life, report)
            return
        began_wall_ms, began_us = self.wall_ms(), self.now_us()

        def end(outcome: OperationOutcome, rc: int) -> None:
            took_ms = (self.now_us() - began_us) // MS
            result = make_result(operation, outcome, rc, began_wall_ms, took_ms)
            self.on_result(operation, result)
            report(result)

        self.run(operation, life, end)

    def cancel(self, resource: str, task: str, interval_ms: int) -> None:
        """End a recurring operation."""
        self._recurring.pop((resource, task, interval_ms), None)

    def cancel_all(self) -> None:
        """End every recurring operation."""
        self._recurring.clear()

    def is_recurring(self, recurring: "Recurring") -> bool:
        """Say whether it was not cancelled or replaced."""
        return self._recurring.get(recurring.key) is recurring

    def detection_ms(self, resource: str) -> int | None:
        """Return by when a monitor has reported a failure of the resource; None if none runs."""
        own = [each for each in self._recurring.values() if each.key[:2] == (resource, "monitor")]
        return min((each.reported_by_ms for each in own), default=None)

    def drop_daemon(self) -> None:
        """The daemon is gone: nobody hears the agents' ends any more, and nothing recurs."""
        self._recurring.clear()
        self._runs = [run for run in self._runs if run.has_begun]
        for run in self._runs:
            run.on_end = None

    def lose_power(self) -> None:
        """Every process is gone."""
        self._records = NodeActivations()
        self._recurring.clear()
        for run in self._runs:
            run.is_over = True
            self._services.working.pop((run.operation.action.resource, self._node), None)
        self._runs.clear()

    def started(self) -> tuple[Activation, ...]:
        """Return this boot's activation records, which the real executor keeps in /run."""
        return self._records.all()

    def has_orphans(self) -> bool:
        """Say whether processes of an earlier daemon still run."""
        return any(run.on_end is None for run in self._runs)

    def kill_orphans(self) -> None:
        """End them; what they were about to do may have happened just before."""
        for run in [run for run in self._runs if run.on_end is None]:
            if run.effect is not None and self._chance.percent(40):
                run.effect()
            if run.operation.action.task != "monitor":
                self._services.on_failure(run.operation.action, self._node)
            self._finish(run, None)

    def run(
        self, operation: Operation, life: str, on_end: Callable[[OperationOutcome, int], None]
    ) -> None:
        """Queue one process; it begins as soon as its resource has no other."""
        if operation.action.task in RECORDED_TASKS and not self.has_room():
            self._services.on_failure(operation.action, self._node)
            self.after(MS, lambda: on_end(OperationOutcome.ERROR, OCF_ERROR))
            return
        run = Run(operation, self.now_us(), life, None, on_end=on_end)
        self._runs.append(run)
        self._begin_next(str(operation.action.resource))

    def _begin_next(self, resource: str) -> None:
        mine = [run for run in self._runs if str(run.operation.action.resource) == resource]
        if not mine or any(run.has_begun and run.on_end is not None for run in mine):
            return
        waiting = [run for run in mine if not run.has_begun]
        if waiting:
            self._begin(min(waiting, key=lambda run: run.operation.action.interval_ms > 0))

    def _begin(self, run: Run) -> None:
        action = as_started(run.operation.action, self._records.find(run.operation.action))
        operation = run.operation = replace(run.operation, action=action)
        run.has_recorded = self._records.begin(action)
        task, limit_us = operation.action.task, operation.action.timeout_ms * MS
        run.has_begun, run.began_us = True, self.now_us()
        self._services.working[operation.action.resource, self._node] = task
        if task != "monitor":
            self.on_begin(task)
        trouble = self._take_trouble(base_name(action.resource), task) or self._find_trouble(action)
        low, high = self.duration_ms(action)
        took_us = self._chance.between(low * MS, high * MS)
        if trouble == "slow":
            took_us = self._chance.between(min(took_us, limit_us), max(took_us, limit_us - MS))
        effect_us = self._chance.between(0, took_us)
        if trouble == "linger":
            took_us = effect_us = limit_us * 9 // 10
        run.effect = lambda: self._take_effect(run, trouble)
        if trouble == "drain":
            took_us = effect_us = min(limit_us * 9 // 10, DRAIN_US_MAX)
            run.effect = None
            for copy in self._find_copies(operation):
                copy.is_stopping = True
            self.after(effect_us, lambda: None if run.is_over else self._take_effect(run, trouble))
        if trouble == "hang":
            took_us = limit_us + self._chance.between(0, KILL_GRACE_US)
            effect_us = self._chance.between(0, 2 * took_us)
            if not self.wiring.kills_at_limit:
                self.after(effect_us, lambda: self._take_effect(run, trouble))
                run.effect, effect_us = None, took_us
        if effect_us <= took_us:
            self.after(effect_us, lambda: self._effect_now(run))
        self.after(took_us, lambda: self._end(run, trouble, is_hung=trouble == "hang"))

    def _find_trouble(self, action: PlannedAction) -> str:
        """Return the trouble that the state of the application causes."""
        home = self._services.homes.get(base_name(action.resource))
        if home is not None and dict(action.parameters).get("home") != home:
            self._services.on_missing_application(action, self._node, home)
            return "missing"
        return "drain" if action.task == "stop" and self._services.are_stops_slow else ""

    def _find_copies(self, operation: Operation) -> list[Copy]:
        resource, identity = self._service(operation), identity_of(operation.action)
        self._services.claim(resource, self._node, identity)
        return self._services.find(resource, self._node, identity)

    def _effect_now(self, run: Run) -> None:
        if not run.is_over and run.effect is not None:
            effect, run.effect = run.effect, None
            effect()

    def _take_effect(self, run: Run, trouble: str) -> None:
        action, services, node = run.operation.action, self._services, self._node
        resource, identity = self._service(run.operation), identity_of(action)
        is_done = trouble in ("", "slow", "linger", "drain", "hang")
        services.claim(resource, node, identity)
        match action.task:
            case "start" if is_done or (trouble == "fail" and self._chance.percent(30)):
                services.start(resource, node, run.life, identity)
                self._score(action)
            case "promote" if is_done or (trouble == "fail" and self._chance.percent(30)):
                services.promote(resource, node, identity)
            case "stop" if is_done:
                services.stop(resource, node, identity)
            case "demote" if is_done:
                services.demote(resource, node, identity)
            case "stop" | "demote" if trouble == "lie":
                services.excuse(resource, node, AGENT_LIED, identity)
            case "migrate_to" if trouble not in ("lie", "missing"):
                if (target := self.locate(action.migrate_target)) is not None:
                    services.move(resource, node, target, run.life, identity)
            case _:
                pass

    def _score(self, action: PlannedAction) -> None:
        if any(name == "promoted_max" for name, _ in action.meta):
            self.set_score(action.resource)

    def _end(self, run: Run, trouble: str, *, is_hung: bool) -> None:
        if run.is_over:
            return
        rc = self._exit_status(run, trouble)
        on_end, action = run.on_end, run.operation.action
        if trouble in FAILURES:
            self._services.on_failure(action, self._node)
        if rc == OCF_ERROR or trouble == "missing":
            self._services.note_failure(action.resource, self._node, action.task)
        outcome = OperationOutcome.TIMED_OUT if is_hung else OperationOutcome.DONE
        if on_end is not None:
            self._records.end(action, outcome, rc, is_first=run.has_recorded)
        self._finish(run, rc if on_end is not None else None)
        if on_end is not None:
            on_end(outcome, rc)

    def _finish(self, run: Run, rc: int | None) -> None:
        self._services.working.pop((run.operation.action.resource, self._node), None)
        self._services.on_agent_end(run.operation.action, rc)
        run.is_over = True
        run.effect = None
        self._runs.remove(run)
        self._begin_next(str(run.operation.action.resource))

    def _exit_status(self, run: Run, trouble: str) -> int:
        if trouble in ("fail", "refuse", "hang"):
            return OCF_ERROR
        if trouble in REJECTIONS:
            return REJECTIONS[trouble]
        if trouble == "missing":
            return OCF_NOT_INSTALLED
        action = run.operation.action
        if action.agent == CONNECTION_AGENT:  # Only an older release takes it for a program.
            return OCF_OK if action.task == "stop" else OCF_NOT_INSTALLED
        resource, identity = self._service(run.operation), identity_of(action)
        found = [copy for copy in self._find_copies(run.operation) if not copy.is_stopping]
        is_running = bool(found)
        if trouble == "":
            if action.task in ("promote", "demote", "migrate_from") and not is_running:
                return NOT_RUNNING if action.task == "demote" else OCF_ERROR
            if action.task == "migrate_to" and is_running:
                return OCF_ERROR  # The target was out of reach.
        if action.task != "monitor":
            return OCF_OK
        if action.interval_ms == 0 and not self.wiring.probes_truly:
            return NOT_RUNNING
        if action.interval_ms == 0:
            self._services.note_probe(resource, self._node, identity)
        if trouble == "lie":
            self._services.excuse(resource, self._node, AGENT_LIED, identity)
            is_running = not is_running
        if not is_running:
            return NOT_RUNNING
        if action.interval_ms or self.probes_set_scores:
            self._score(action)
        return OCF_RUNNING_PROMOTED if any(copy.is_promoted for copy in found) else OCF_OK

    def _service(self, operation: Operation) -> str:
        """Return the name of what runs; a fence device may run on many nodes at once."""
        agent = operation.action.agent
        if agent is not None and agent.agent_class == STONITH_CLASS:
            return f"device:{operation.action.resource}:{self._node}"
        return str(operation.action.resource)

    def _take_trouble(self, resource: str, task: str) -> str:
        trouble = self.troubles.get((resource, task))
        if trouble is None:
            return ""
        trouble.runs -= 1
        if trouble.runs <= 0:
            del self.troubles[(resource, task)]
        return trouble.kind


class Recurring:
    """A recurring operation: runs until it is cancelled, reports its first result and changes."""

    def __init__(self, host: AgentHost, operation: Operation, life: str, report: Report) -> None:
        """Begin after the operation's own first delay."""
        action = operation.action
        self.key = (str(action.resource), action.task, action.interval_ms)
        self._host = host
        self._operation = operation
        self._life = life
        self._report = report
        self._last: tuple[OperationOutcome, int] | None = None
        self._changed_ms = 0
        waits_ms = max(action.interval_ms, operation.first_after_ms)
        self.reported_by_ms = waits_ms + 2 * DURATIONS_MS["monitor"][1] + REPORT_MS
        host.after(operation.first_after_ms * MS, self._begin)

    def _begin(self) -> None:
        if self._host.is_recurring(self):
            began_ms, began_us = self._host.wall_ms(), self._host.now_us()
            self._host.run(
                self._operation,
                self._life,
                lambda outcome, rc: self._end(outcome, rc, began_ms, began_us),
            )

    def _end(self, outcome: OperationOutcome, rc: int, began_ms: int, began_us: int) -> None:
        if not self._host.is_recurring(self):
            return
        if (outcome, rc) != self._last:
            self._last = (outcome, rc)
            took_ms = (self._host.now_us() - began_us) // MS
            self._report(make_result(self._operation, outcome, rc, began_ms, took_ms))
        self._host.after(self._operation.action.interval_ms * MS, self._begin)


def make_result(
    operation: Operation, outcome: OperationOutcome, rc: int, began_ms: int, took_ms: int
) -> OperationResult:
    """Return the result as an executor makes it; the replica names its rows."""
    action = operation.action
    agent = action.agent or Agent(agent_class="ocf", provider="heartbeat", agent_type="Dummy")
    return OperationResult(
        operation_id=operation.operation_id,
        action_id=int(action.id),
        entry=HistoryEntry(
            entry_id=f"{action.resource}_{action.task}_{action.interval_ms}",
            resource=action.resource,
            agent_class=agent.agent_class,
            provider=agent.provider,
            agent_type=agent.agent_type,
            task=action.task,
            interval_ms=action.interval_ms,
            call_id=operation.call_id,
            outcome=outcome,
            rc=rc,
            target_rc=action.target_rc,
            exit_reason="the simulator's agent failed" if rc == OCF_ERROR else "",
            last_run_ms=began_ms,
            last_rc_change_ms=began_ms,
            exec_ms=took_ms,
            digest=action.digest,
            secure_digest=action.secure_digest,
            secure_parameters=action.secure_parameters,
        ),
    )
