"""Run the actions that the log releases for this member, and send their results (DESIGN 4, 6, 11).

Every member sees every released action, and runs those for which it is the executor:

    released --a start, promotion or migration--> waiting --`release`--> launched
    released --any other action-------------------------------------> launched
    launched --the agent answers--> queued in a batch --`Results` is delivered--> complete
    waiting  --the plan is halted, or a new view--> reported as not begun

An action that can make a resource active is the dangerous kind, so it waits until the daemon has
handled all queued events. One of them may be a halt or the loss of quorum. The start of a stateless
address also waits until the network shows that the address is free.

A recurring monitor completes its action with its first result. It then keeps running, and each
change of its result is reported without an action.

Operations for this node become `Execute` effects, which `adapters.executor` runs. Those for a
remote node, and for the connection to it, go to `remote_links`. `own_activations` chooses the
parameters and finds the proofs, `results` makes the history rows, and `batches` queues them.
"""

from collections.abc import Iterable

from msgspec import Struct
from msgspec.structs import replace

from paceline.model.identifiers import ActionId, NodeName, OperationId, ResourceId
from paceline.model.operation import Operation, OperationResult
from paceline.model.plan import ActionKind, PlannedAction
from paceline.model.status import HistoryEntry, OperationOutcome
from paceline.replica.activations import RELEASE_TASK, is_found
from paceline.replica.effects import CancelRecurring, Execute
from paceline.replica.events import OperationFinished, StartsHeld
from paceline.replica.identity import Identity, Started
from paceline.replica.log.apply_remotes import find_doer
from paceline.replica.log.entries import Flight, HoldChange, HoldStep, Recalled, Reported, Results
from paceline.replica.log.happenings import (
    BatchApplied,
    FlightBegan,
    FlightsHalted,
    Happening,
    PlanEnded,
    RecordReleased,
    Refused,
    RemoteChanged,
    ViewEstablished,
)
from paceline.replica.log.history_rows import MONITORS, is_probe
from paceline.replica.log.log import Log
from paceline.replica.log.plan_run import START_LIKE
from paceline.replica.member.operations.batches import Batches
from paceline.replica.member.operations.failure_streaks import send_streak
from paceline.replica.member.operations.own_activations import OwnActivations
from paceline.replica.member.operations.results import (
    failure_without_agent,
    report_cancelled,
    report_dropped,
    report_result,
    report_takeover,
)
from paceline.replica.member.outlet import Outlet, Timer, Turn
from paceline.replica.member.remotes.remote_links import RemoteLinks
from paceline.replica.member.remotes.remote_results import is_plausible, report_deed
from paceline.replica.member.settings import SettingsReader
from paceline.replica.member.stateless.guard import AddressGuard
from paceline.replica.member.stateless.pair import LoneNode
from paceline.replica.member.storage.inherited_failures import InheritedFailures
from paceline.replica.remote.messages import CONNECTION_AGENT, Cancel, Run, Taken
from paceline.replica.steps import Steps

WAIT_MS_PER_PROBE, WAIT_MS_MAX = 20, 1000
"""How long an expected probe result waits for each probe that is still running, and at most.

Every batch is an entry that every node must apply. When 200 resources started on 16 nodes, this
rule needed half as many entries as a fixed wait of 200 ms, by `position` in `status --internals`.
"""
RecurringKey = tuple[NodeName, ResourceId, str, int]
"""Identifies a recurring operation: its node, resource, task and interval."""


class Launched(Struct, frozen=True, gc=False, kw_only=True):
    """An operation that was handed to `adapters.executor` or to `remote_links`."""

    flight: Flight
    operation: Operation
    """Its action is that of `flight`, but with the agent and parameters of the activation record if
    the resource's definition has changed since its start."""
    is_first: bool
    """The node had no activation record of the resource before this operation."""
    is_reported: bool = False
    """Of a recurring operation: its first result was reported, so `flight` is complete."""
    taken_from: str = ""
    """The silent holder of a stateless address, if this is a successor's start outside any plan."""


class Execution:
    """The operations of this daemon, from their release until their results are delivered."""

    def __init__(
        self,
        identity: Identity,
        log: Log,
        outlet: Outlet,
        settings: SettingsReader,
        started: tuple[Started, ...],
        inherited: InheritedFailures,
    ) -> None:
        """Begin with no operation.

        `started` are the activation records that earlier daemons of this boot left in /run.
        """
        self._identity = identity
        self._log = log
        self._outlet = outlet
        self._settings = settings
        self.activations = OwnActivations(identity.node, log.state, started)
        self.guard = AddressGuard(identity, log, outlet)
        self.lone = LoneNode(log, outlet, settings)
        self._inherited = inherited
        self._last_call_id = inherited.last_call_id
        """The call id of the last operation. Call ids order a node's results, so this is raised
        above those that an earlier daemon or another lease holder has used."""
        self._corrected: set[str] = set()
        """The resources whose inherited history this member is correcting. Their actions are
        dropped, because the plan was computed from the wrong history. Filled by `view_established`,
        and cleared when the next batch has ended."""
        self._waiting_starts: dict[str, Flight] = {}
        """The released starts, promotions and migrations that are not launched yet, by `ref`. Added
        by `flight_began`, and removed by `release` or `flights_halted`."""
        self._starts_from: int | None = 0
        """Only a plan computed from this position or a later one may start anything; None holds all
        starts. Set by `hold_starts`. A new view resets a position to 0."""
        self._launched: dict[OperationId, Launched] = {}
        """Added by `_launch`. Removed by its result, or for a recurring one when it is cancelled.
        """
        self._further_probes: dict[
            OperationId, tuple[tuple[PlannedAction, ...], OperationResult]
        ] = {}
        """By running probe: it and those that follow, and the result that waits for them
        (`OwnActivations.find_further_probes`). Removed by the probe's result."""
        self._recurring: dict[RecurringKey, OperationId] = {}
        """The recurring operations that are running. Added by `_launch`, and removed when
        cancelled."""
        self._batches = Batches()
        self._running_probes = 0
        """How many probes are launched and have no result. Their expected results share a batch."""
        self._probe_timer = Timer(name="probe-batch", owner=self._probe_wait_is_over)
        self.links = RemoteLinks(
            log.state,
            outlet,
            on_result=self._take_result,
            on_report=lambda report: self._report(report, is_urgent=True),
            read_deeds=self._read_last_operations,
        )

    # Launching

    def flight_began(self, happening: FlightBegan) -> None:
        """Launch a released action of this incarnation, or let it wait if it starts something.

        Fencing is left to `fencing.orders`.
        """
        flight, action = happening.flight, happening.flight.action
        if action.kind is ActionKind.FENCE or not self._identity.is_life(
            flight.executor, flight.boot_id, flight.incarnation
        ):
            return
        if action.cancels:
            self._run_cancel_action(flight)
        elif action.node == self._identity.node and action.resource in self._corrected:
            self._report(report_dropped(flight), is_urgent=True)
        elif action.task in START_LIKE:
            self._waiting_starts[flight.ref] = flight
        else:
            self._launch(flight)

    def hold_starts(self, event: StartsHeld) -> None:
        """Hold all starts while this node changes its own standby mode, or end that.

        Afterwards only plans that know of every change so far may start anything. The coordinator
        halts an older plan, and that drops its waiting starts.
        """
        self._starts_from = None if event.is_held else self._log.plans.wanted_at

    def release(self, *, is_quorate: bool) -> Steps[None]:
        """Launch the waiting starts that are allowed now, one in each step.

        The replica calls this when no event is queued and the member is not barred. Whatever the
        plan says, a start needs quorum both in the view and in Corosync's latest callback
        (`is_quorate`), which can report a loss before the view does. There are three exceptions:
        `no-quorum-policy=ignore` in a view without quorum, the stateless services of a pair, and
        fence devices. Fence devices are not affected by `hold_starts` either.
        """
        view = self._log.own_view(self._identity.node)
        if view is None or not self._waiting_starts:
            return
        is_quorum_ignored = (
            not view.is_quorate and self._settings.read().no_quorum_policy == "ignore"
        )
        is_held = self._starts_from is None or self._log.plans.based.value < self._starts_from
        has_quorum = is_quorum_ignored or (view.is_quorate and is_quorate)
        for ref, flight in list(self._waiting_starts.items()):
            agent = flight.action.agent
            is_device = agent is not None and agent.agent_class == "stonith"
            may_start = not is_held and (has_quorum or self.lone.may_start(flight.action.resource))
            if is_device or (may_start and self._is_address_free(flight)):
                self._launch(self._waiting_starts.pop(ref))
                yield

    def _is_address_free(self, flight: Flight) -> bool:
        """Return whether the network allows this start, as it does unless the address is stateless.

        While another host answers for the address, the start keeps waiting. If that may be a node
        of this cluster, there is no limit: the node will be fenced, stop the address, or rejoin.
        Otherwise, after the start's timeout, this reports the start as failed without running it.
        """
        action = flight.action
        if not action.probed_address:
            return True
        has_rival = self.guard.has_rival(action.resource)
        may_be_held = has_rival or self.lone.is_partner_absent
        why = "" if may_be_held else self.guard.find_lasting_obstacle(action)
        if not why:
            return self.guard.admits(action, has_rival=has_rival)
        operation = self._new_operation(action)
        launched = Launched(
            flight=self._waiting_starts.pop(flight.ref), operation=operation, is_first=False
        )
        self._launched[operation.operation_id] = launched
        self._complete(
            launched, action, failure_without_agent(operation, why, self._outlet.wall_ms), None
        )
        return False

    def take_over(self, start: PlannedAction, holder: NodeName) -> None:
        """Launch a successor's start of a stateless address whose `holder` has fallen silent.

        The start belongs to no plan, so its result completes no action, and requests a new plan.
        """
        me = self._identity
        flight = Flight(
            ref="",
            executor=me.node,
            action=start,
            boot_id=me.boot_id,
            incarnation=me.incarnation,
            position=self._log.state.core.value.position,
        )
        self._launch(flight, taken_from=holder)

    def flights_halted(self, _: FlightsHalted | ViewEstablished) -> None:
        """Drop the waiting starts of a halted plan, and report them as not begun."""
        for ref in list(self._waiting_starts):
            self._report(report_dropped(self._waiting_starts.pop(ref)), is_urgent=True)

    def _new_operation(self, action: PlannedAction) -> Operation:
        """Return an operation for an action, with the next call id."""
        self._last_call_id += 1
        me = self._identity
        return Operation(
            operation_id=OperationId(
                f"{me.node}/{me.boot_id}/{me.incarnation}/{self._last_call_id}"
            ),
            action=action,
            call_id=self._last_call_id,
            node=action.node,
            first_after_ms=action.start_delay_ms,
        )

    def _launch(self, flight: Flight, *, taken_from: str = "") -> None:
        """Record and run an action's operation, after cancelling the monitors that it disturbs."""
        action, is_first = self.activations.begin(flight)
        if action.task == "stop" and action.node == self._identity.node:
            self.guard.stop_begins(action)
        operation = self._new_operation(action)
        if action.interval_ms == 0 and action.task not in MONITORS and action.task != "notify":
            self._cancel_all_recurring(action.node, action.resource)
        if action.interval_ms > 0:
            key = (action.node, action.resource, action.task, action.interval_ms)
            old = self._recurring.pop(key, None)
            if old is not None:
                self._launched.pop(old, None)
                self._cancel_recurring(key, old)
            self._recurring[key] = operation.operation_id
        self._running_probes += is_probe(action)
        self._launched[operation.operation_id] = Launched(
            flight=flight, operation=operation, is_first=is_first, taken_from=taken_from
        )
        if action.node == self._identity.node and action.agent == CONNECTION_AGENT:
            self.links.connect(flight, operation)
        else:
            self._run(operation)

    def _run(self, operation: Operation) -> None:
        """Hand an operation to `adapters.executor`, or to its remote node."""
        at_once = self._settings.read().node_action_limit
        if operation.node == self._identity.node:
            self._outlet.emit(Execute(operation=operation, at_once=at_once))
        else:
            self.links.run(Run(operation=operation, at_once=at_once))

    def _cancel_recurring(self, key: RecurringKey, name: OperationId | None) -> None:
        """Stop a recurring operation wherever it runs."""
        node, resource, task, interval_ms = key
        self.links.cancel(node, Cancel(resource=resource, task=task, interval_ms=interval_ms), name)
        if node == self._identity.node:
            self._outlet.emit(
                CancelRecurring(resource=resource, task=task, interval_ms=interval_ms)
            )

    def _cancel_all_recurring(self, node: NodeName, resource: ResourceId) -> None:
        """Cancel a resource's recurring operations on a node.

        This precedes each change of the resource, which a monitor would report as a failure. A
        monitor without a first result is reported as not begun, so that its action completes.
        """
        for key in sorted(key for key in self._recurring if key[1] == resource and key[0] == node):
            name = self._recurring.pop(key)
            launched = self._launched.pop(name, None)
            if launched is not None and not launched.is_reported:
                self._report(report_dropped(launched.flight), is_urgent=True)
            self._cancel_recurring(key, name)

    def plan_began(self, _: Happening) -> None:
        """Tell the activation records which resources are unmanaged."""
        if run := self._log.plans.run:
            self.activations.plan_began(run.head)

    def plan_ended(self, ended: PlanEnded) -> None:
        """Tell the activation records that nothing remains to do after an unmanaged time."""
        run = self._log.plans.run
        if run and run.number == ended.number and ended.is_done and not run.head.has_more:
            self.activations.plan_done(run.head)

    def cancel_forgotten_monitors(self, _: Happening) -> None:
        """Cancel the monitors of resources whose history on their node was cleared.

        The scheduler no longer knows of these monitors, so no plan would ever cancel them. If a
        probe finds the resource running, the next plan starts new ones.
        """
        if len(self._batches) or not self._recurring:
            return  # While results are queued, a missing history does not mean that it was cleared.
        launched = [
            self._launched[name] for name in self._recurring.values() if name in self._launched
        ]
        monitored = {
            (each.flight.action.node, each.flight.action.resource)
            for each in launched
            if each.is_reported
        }
        state = self._log.state
        nodes = {node for node, _resource in monitored}
        known = {(node, row.resource) for node in nodes for row in state.history_of(node).values()}
        for node, resource in sorted(monitored - known):
            self._cancel_all_recurring(node, resource)

    def _run_cancel_action(self, flight: Flight) -> None:
        """Carry out a plan's action that cancels a recurring operation. It needs no agent."""
        action = flight.action
        key = (action.node, action.resource, action.cancels, action.interval_ms)
        old = self._recurring.pop(key, None)
        if old is not None:
            self._launched.pop(old, None)
        self._report(report_cancelled(flight), is_urgent=True)
        self._cancel_recurring(key, old)

    # Results

    def finished(self, event: OperationFinished) -> None:
        """Take a result from `adapters.executor`."""
        self._take_result(event.result, None)

    def _take_result(self, result: OperationResult, change: HoldChange | None) -> None:
        """Complete an operation with its result, unless that needs further probes first.

        The result of an unknown operation is ignored: it is late, or the operation was cancelled.
        `change` is the step of a lease that the operation of a connection has made.
        """
        if result.operation_id in self._further_probes:
            self._take_further_probe(result)
        elif (launched := self._launched.get(result.operation_id)) is None:
            text = f"ignored a late result of {result.operation_id}"
            self._outlet.note("info", "result-late", text)
        elif probes := self.activations.find_further_probes(
            launched.flight.action, launched.operation.action, result.entry
        ):
            self._run_further_probe(probes, result)
        else:
            self._complete(launched, launched.operation.action, result, change)

    def _run_further_probe(self, probes: tuple[PlannedAction, ...], first: OperationResult) -> None:
        operation = self._new_operation(probes[0])
        self._further_probes[operation.operation_id] = (probes, first)
        self._run(operation)

    def _take_further_probe(self, result: OperationResult) -> None:
        """Run the next probe, or complete the first operation.

        If only the last probe finds the resource running, its result and definition replace the
        first ones. Otherwise the first result stands.
        """
        (probe, *rest), first = self._further_probes.pop(result.operation_id)
        launched = self._launched[first.operation_id]
        is_running = is_found(result.entry.outcome, result.entry.rc)
        if rest and not is_running:
            self._run_further_probe(tuple(rest), first)
        elif is_running and not rest:
            self._complete(launched, probe, replace(first, entry=result.entry), None)
        else:
            self._complete(launched, launched.operation.action, first, None)

    def _complete(
        self,
        launched: Launched,
        action: PlannedAction,
        result: OperationResult,
        change: HoldChange | None,
    ) -> None:
        """Update the activation records with a result, and queue its report.

        `action` is the one that really ran, which may have another definition than the planned one.
        """
        proofs = self.activations.end(action, result.entry, is_first=launched.is_first)
        if action.interval_ms > 0 and result.entry.outcome is not OperationOutcome.CANCELLED:
            self._launched[result.operation_id] = replace(launched, is_reported=True)
        else:
            del self._launched[result.operation_id]
            self._running_probes -= is_probe(launched.operation.action)
            self._outlet.want(Turn.RESULTS)
            key = (action.node, action.resource, action.task, action.interval_ms)
            if self._recurring.get(key) == result.operation_id:
                del self._recurring[key]
        if launched.is_reported and result.entry.outcome is OperationOutcome.CANCELLED:
            return
        history = self._log.state.history_of(action.node)
        report = report_result(
            replace(launched.flight, action=action),
            result,
            is_settling=not launched.is_reported,
            is_start_failure_fatal=self._settings.read().start_failure_is_fatal,
            recurring=_recurring_rows(action, history.values()) if action.task == "stop" else (),
            standing=history.get((action.resource, f"{action.resource}_last_0")),
        )
        report = self.activations.amend(report, launched.flight.action, action, result.entry)
        report = replace(self._inherited.without_repetition(report), change=change, proofs=proofs)
        if action.probed_address:
            self.guard.start_ended(action)
        if launched.taken_from:
            known = history.keys()
            report, failure = report_takeover(report, result.entry, launched.taken_from, known)
            if failure:
                self._outlet.note("warning", "takeover-failed", failure)
        send_streak(report, self._identity.node, self._log, self._outlet, self._settings)
        self._report(report, is_urgent=not (is_probe(action) and report.is_expected))
        if change is not None and change.step is HoldStep.TAKEN:
            self._report_inherited(self._inherited.find_on_remote(change))

    def _report_inherited(self, reports: Iterable[Reported]) -> None:
        """Queue reports with the rows of earlier daemons, and continue after their call ids."""
        for report in reports:
            self._report(report, is_urgent=True)
        self._last_call_id = max(self._last_call_id, self._inherited.last_call_id)

    def _read_last_operations(self, node: NodeName, taken: Taken) -> tuple[Recalled, ...]:
        """Return the last operations that a remote node reports to its new lease holder.

        This also raises the call id above all that are known there, so that new results sort last.
        """
        is_fatal = self._settings.read().start_failure_is_fatal
        deeds = tuple(
            report_deed(node, deed, is_start_failure_fatal=is_fatal)
            for deed in taken.deeds
            if is_plausible(deed)
        )
        reported_rows = (row for deed in deeds for row in deed.rows)
        for row in (*self._log.state.history_of(node).values(), *reported_rows):
            self._last_call_id = max(self._last_call_id, row.call_id)
        return deeds

    def remote_changed(self, happening: RemoteChanged) -> None:
        """Close the connection to a remote node if this member no longer has its lease."""
        self.links.end_invalid_leases(happening.node)

    def record_released(self, happening: RecordReleased) -> None:
        """Make a node forget the activation record that an administrator has released.

        Only the member that runs that node's operations acts. It also cancels the monitors.
        """
        record = happening.record
        action = PlannedAction(
            id=ActionId(0),
            kind=ActionKind.RESOURCE,
            task=RELEASE_TASK,
            resource=record.resource,
            node=record.node,
            agent=record.agent,
        )
        if not record.is_stranded and find_doer(self._log.state, action) == self._identity.node:
            self.activations.forget(action)
            self._cancel_all_recurring(record.node, record.resource)
            self._run(self._new_operation(action))

    # Sending results

    def _report(self, report: Reported, *, is_urgent: bool) -> None:
        self._batches.add(report, is_urgent=is_urgent)
        self._outlet.want(Turn.RESULTS)

    def batch_applied(self, happening: BatchApplied) -> None:
        """If the applied batch was this member's, remove it from the queue and allow the next."""
        me = self._identity
        if (happening.node, happening.incarnation) == (me.node, me.incarnation):
            self._batch_ended(happening.number)
            self.links.end_refused_leases()

    def refused(self, happening: Refused) -> None:
        """Drop a batch that the log refused within its view. Sending it again would not help."""
        if isinstance(happening.entry, Results):
            self._batch_ended(happening.entry.number)

    def _batch_ended(self, number: int) -> None:
        self._batches.delivered(number)
        self._corrected.clear()
        self._outlet.want(Turn.RESULTS)

    def view_established(self, happening: ViewEstablished) -> None:
        """Drop the starts of the previous view's plan, and send the undelivered results again.

        The first view may also show that the inherited failures are outdated. Then corrections are
        queued (`inherited_failures`).
        """
        self.flights_halted(happening)
        if self._starts_from is not None:
            self._starts_from = 0  # After a merge, positions may be lower than they were.
        self.links.end_invalid_leases()
        corrections = self._inherited.find_corrections(happening)
        self._corrected.update(row.resource for each in corrections for row in each.rows)
        self._corrected.update(resource for each in corrections for resource, _ in each.forgets)
        self._report_inherited(corrections)
        self._batches.send_again()
        self._outlet.want(Turn.RESULTS)

    def send_results(self) -> None:
        """Send the next batch, unless it has only probe results and more probes are running."""
        self._send_batch(may_wait=self._running_probes > 0)

    def _probe_wait_is_over(self) -> None:
        """Send the queued probe results without waiting any longer for the rest."""
        self._send_batch(may_wait=False)

    def _send_batch(self, *, may_wait: bool) -> None:
        view = self._log.own_view(self._identity.node)
        if view is None:
            return
        batch = self._batches.next_batch(may_wait=may_wait)
        if batch is None:
            if self._batches.are_waiting:
                wait_ms = min(WAIT_MS_MAX, WAIT_MS_PER_PROBE * self._running_probes)
                self._outlet.set_timer_once(self._probe_timer, wait_ms)
            return
        self._outlet.cancel_timer(self._probe_timer)
        number, results = batch
        me = self._identity
        self._outlet.send(
            Results(
                view=view.id,
                node=me.node,
                boot_id=me.boot_id,
                incarnation=me.incarnation,
                number=number,
                results=results,
            )
        )

    # Queries

    @property
    def is_quiet(self) -> bool:
        """Whether no action is waiting or running, and all results have been delivered."""
        return not self._waiting_starts and not len(self._batches) and not self._running()

    def under_way(self) -> list[PlannedAction]:
        """Return the actions that are waiting, or are running and have no result yet."""
        flights = (*self._waiting_starts.values(), *(each.flight for each in self._running()))
        return [each.action for each in flights]

    def _running(self) -> list[Launched]:
        """Return the launched operations, except recurring ones that have reported a result."""
        return [launched for launched in self._launched.values() if not launched.is_reported]

    def counts(self) -> dict[str, int]:
        """Return the numbers of operations, for `status --internals`."""
        return {
            "waiting": len(self._waiting_starts),
            "running": len(self._running()),
            "recurring": len(self._recurring),
            "unreported": len(self._batches),
        }


def _recurring_rows(action: PlannedAction, rows: Iterable[HistoryEntry]) -> tuple[str, ...]:
    """Return the ids of the rows that a stop removes: the monitors', but not the last failure."""
    last_failure = f"{action.resource}_last_failure_0"
    return tuple(
        row.entry_id
        for row in rows
        if row.resource == action.resource and row.interval_ms > 0 and row.entry_id != last_failure
    )
