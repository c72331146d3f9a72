"""This node's own operations: begin, release, cancel, report (DESIGN 4, 6, 11).

eligible --start-like--> waiting --inbox empty, nothing bars, its address is free--> begun
eligible --anything else--> begun --result--> in a batch --delivered--> settled

A halted plan drops what waits and says so. Operations on the remote nodes that this member
holds go the same way, to `remote_links` instead of the executor.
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
    RecordReleased,
    Refused,
    RemoteChanged,
    ViewEstablished,
)
from paceline.replica.log.history_rows import MONITORS, is_probe
from paceline.replica.log.log import Log
from paceline.replica.log.plan_run import START_LIKE
from paceline.replica.member.batches import Batches
from paceline.replica.member.failure_streaks import send_streak
from paceline.replica.member.inherited_failures import InheritedFailures
from paceline.replica.member.outlet import Outlet, Timer, Turn
from paceline.replica.member.own_activations import OwnActivations
from paceline.replica.member.remote_links import RemoteLinks
from paceline.replica.member.remote_results import is_plausible, report_deed
from paceline.replica.member.results import (
    failure_without_agent,
    report_cancelled,
    report_dropped,
    report_result,
    report_takeover,
)
from paceline.replica.member.settings import SettingsReader
from paceline.replica.member.stateless.guard import AddressGuard
from paceline.replica.member.stateless.pair import LoneNode
from paceline.replica.remote.messages import CONNECTION_AGENT, Cancel, Run, Taken
from paceline.replica.steps import Steps

WAIT_MS_PER_PROBE, WAIT_MS_MAX = 20, 1000
"""How long an expected probe result waits for each of the node's other probes, and at most.

A batch is an entry, which every node applies: while 200 resources started on 16 nodes there were
half as many of them as with 200 ms for all (`position` in `paceline status --internals`).
"""
Watch = tuple[NodeName, ResourceId, str, int]
"""A recurring operation: where, of what, its task and its interval."""


class Begun(Struct, frozen=True, gc=False, kw_only=True):
    """An operation that was handed to the executor.

    Its action is the flight's, or the same for the recorded copy where the definition has changed.
    `is_first` says that the node had no record of the resource before.
    """

    flight: Flight
    operation: Operation
    is_first: bool
    is_reported: bool = False
    taken_from: str = ""
    """The silent holder, if this is a successor's start and not an action of a plan."""


class Execution:
    """The operations of one life of one node."""

    def __init__(
        self,
        identity: Identity,
        log: Log,
        outlet: Outlet,
        settings: SettingsReader,
        started: tuple[Started, ...],
        inherited: InheritedFailures,
    ) -> None:
        """Begin with nothing; call ids and operation numbers go on after the inherited ones.

        `started` is what an earlier daemon of this boot began, and nobody stopped.
        """
        self._identity = identity
        self._log = log
        self._outlet = outlet
        self._settings = settings
        self.activations = OwnActivations(identity.node, log.state, started)
        self.guard = AddressGuard(identity, log, outlet)
        self.lone = LoneNode(log, outlet, settings)
        self._inherited = inherited
        self._numbers = inherited.last_call_id
        self._corrected: set[str] = set()
        """The resources whose inherited rows are being corrected in the log."""
        self._waiting: dict[str, Flight] = {}
        self._starts_from: int | None = 0
        """Only plans based on this position or a later one may start anything; None: no plan."""
        self._begun: dict[OperationId, Begun] = {}
        self._trials: dict[OperationId, tuple[Operation, OperationResult]] = {}
        """Probes with a new definition, each with the result that waits for it."""
        self._recurring: dict[Watch, OperationId] = {}
        self._batches = Batches()
        self._probes = 0
        self._probe_batch = Timer(name="probe-batch", owner=self._tell_probes)
        self.links = RemoteLinks(
            log.state,
            outlet,
            on_result=self._take_result,
            on_report=lambda report: self._report(report, is_urgent=True),
            read_deeds=self._read_deeds,
        )

    # Beginning

    def flight_began(self, happening: FlightBegan) -> None:
        """An action of this node became eligible: begin it, or let a start wait for release."""
        flight, action = happening.flight, happening.flight.action
        if action.kind is ActionKind.FENCE or not self._identity.is_life(
            flight.executor, flight.boot_id, flight.incarnation
        ):
            return
        if action.cancels:
            self._cancel(flight)
        elif action.node == self._identity.node and action.resource in self._corrected:
            self._report(report_dropped(flight), is_urgent=True)  # The plan does not know them.
        elif action.task in START_LIKE:
            self._waiting[flight.ref] = flight
        else:
            self._begin(flight)

    def hold_starts(self, event: StartsHeld) -> None:
        """Hold starts back, or allow those of plans that know of every change so far.

        An older plan is halted by the coordinator, which drops the starts that wait.
        """
        self._starts_from = None if event.is_held else self._log.plans.wanted_at

    def release(self, *, is_quorate: bool) -> Steps[None]:
        """Begin what waited, one by one: the inbox is empty and nothing bars.

        Without quorum only fence devices and a pair's stateless services are, whatever a plan says.
        `is_quorate` is Corosync's newest word here: it counts before the view knows.
        """
        view = self._log.own_view(self._identity.node)
        if view is None or not self._waiting:
            return
        is_ignored = not view.is_quorate and self._settings.read().no_quorum_policy == "ignore"
        is_held = self._starts_from is None or self._log.plans.based.value < self._starts_from
        has_quorum = is_ignored or (view.is_quorate and is_quorate)
        for ref, flight in list(self._waiting.items()):
            agent = flight.action.agent
            is_device = agent is not None and agent.agent_class == "stonith"
            may_start = not is_held and (has_quorum or self.lone.may_start(flight.action.resource))
            if is_device or (may_start and self._is_address_free(flight)):
                self._begin(self._waiting.pop(ref))
                yield

    def _is_address_free(self, flight: Flight) -> bool:
        """Say whether the network allows the start. It fails if a foreign host has the address.

        For another node of the cluster it waits: that is fenced, or stops the address, or rejoins.
        """
        action = flight.action
        if not action.probed_address:
            return True
        has_rival = self.guard.has_rival(action.resource)
        may_be_held = has_rival or self.lone.is_partner_absent
        why = "" if may_be_held else self.guard.find_lasting_obstacle(action)
        if not why:
            return self.guard.admits(action, has_rival=has_rival)
        operation = self._number(action)
        begun = Begun(flight=self._waiting.pop(flight.ref), operation=operation, is_first=False)
        self._begun[operation.operation_id] = begun
        self._settle(
            begun, action, failure_without_agent(operation, why, self._outlet.wall_ms), None
        )
        return False

    def take_over(self, start: PlannedAction, holder: NodeName) -> None:
        """Begin a successor's start. Its result settles nothing, and calls for a plan."""
        me = self._identity
        flight = Flight(
            ref="",
            executor=me.node,
            action=start,
            boot_id=me.boot_id,
            incarnation=me.incarnation,
            position=self._log.state.core.value.position,
        )
        self._begin(flight, taken_from=holder)

    def flights_halted(self, _: FlightsHalted | ViewEstablished) -> None:
        """The plan was halted: what was not begun is not, and the others are told."""
        for ref in list(self._waiting):
            self._report(report_dropped(self._waiting.pop(ref)), is_urgent=True)

    def _number(self, action: PlannedAction) -> Operation:
        self._numbers += 1
        me = self._identity
        return Operation(
            operation_id=OperationId(f"{me.node}/{me.boot_id}/{me.incarnation}/{self._numbers}"),
            action=action,
            call_id=self._numbers,
            node=action.node,
            first_after_ms=action.start_delay_ms,
        )

    def _begin(self, flight: Flight, *, taken_from: str = "") -> None:
        action, is_first = self.activations.begin(flight)
        if action.task == "stop" and action.node == self._identity.node:
            self.guard.stop_begins(action)
        operation = self._number(action)
        if action.interval_ms == 0 and action.task not in MONITORS and action.task != "notify":
            self._end_recurring(action.node, action.resource)
        if action.interval_ms > 0:
            key = (action.node, action.resource, action.task, action.interval_ms)
            old = self._recurring.pop(key, None)
            if old is not None:
                self._begun.pop(old, None)
                self._end_watch(key, old)
            self._recurring[key] = operation.operation_id
        self._probes += is_probe(action)
        self._begun[operation.operation_id] = Begun(
            flight=flight, operation=operation, is_first=is_first, taken_from=taken_from
        )
        if action.node == self._identity.node and action.agent == CONNECTION_AGENT:
            self.links.connect(flight, operation)
        else:
            self._run(operation)

    def _run(self, operation: Operation) -> None:
        at_once = self._settings.read().node_action_limit
        if operation.node == self._identity.node:
            self._outlet.emit(Execute(operation=operation, at_once=at_once))
        else:
            self.links.run(Run(operation=operation, at_once=at_once))

    def _end_watch(self, key: Watch, name: OperationId | None) -> None:
        node, resource, task, interval_ms = key
        self.links.cancel(node, Cancel(resource=resource, task=task, interval_ms=interval_ms), name)
        if node == self._identity.node:
            self._outlet.emit(
                CancelRecurring(resource=resource, task=task, interval_ms=interval_ms)
            )

    def _end_recurring(self, node: NodeName, resource: ResourceId) -> None:
        """A resource is about to change: its monitors would only see that it does."""
        for key in sorted(key for key in self._recurring if key[1] == resource and key[0] == node):
            name = self._recurring.pop(key)
            begun = self._begun.pop(name, None)
            if begun is not None and not begun.is_reported:
                self._report(report_dropped(begun.flight), is_urgent=True)
            self._end_watch(key, name)

    def cancel_forgotten_monitors(self, _: Happening) -> None:
        """End what is still watched though its place's history was cleared.

        What is found running there is watched anew, by the plan; the rest no stop will end.
        """
        if len(self._batches) or not self._recurring:
            return  # What is not told yet is not on record either.
        begun = [self._begun[name] for name in self._recurring.values() if name in self._begun]
        watched = {
            (each.flight.action.node, each.flight.action.resource)
            for each in begun
            if each.is_reported
        }
        state = self._log.state
        nodes = {node for node, _resource in watched}
        known = {(node, row.resource) for node in nodes for row in state.history_of(node).values()}
        for node, resource in sorted(watched - known):
            self._end_recurring(node, resource)

    def _cancel(self, flight: Flight) -> None:
        action = flight.action
        key = (action.node, action.resource, action.cancels, action.interval_ms)
        old = self._recurring.pop(key, None)
        if old is not None:
            self._begun.pop(old, None)
        self._report(report_cancelled(flight), is_urgent=True)
        self._end_watch(key, old)

    # Results

    def finished(self, event: OperationFinished) -> None:
        """Take a result; one that belongs to nothing that runs is late, or was cancelled."""
        self._take_result(event.result, None)

    def _take_result(self, result: OperationResult, change: HoldChange | None) -> None:
        if result.operation_id in self._trials:
            self._take_trial(result)
        elif (begun := self._begun.get(result.operation_id)) is None:
            text = f"ignored a late result of {result.operation_id}"
            self._outlet.note("info", "result-late", text)
        elif probe := self.activations.find_second_probe(
            begun.flight.action, begun.operation.action, result.entry
        ):
            trial = self._number(probe)
            self._trials[trial.operation_id] = (trial, result)
            self._run(trial)
        else:
            self._settle(begun, begun.operation.action, result, change)

    def _take_trial(self, result: OperationResult) -> None:
        """Adopt a copy that runs with the new definition; otherwise the first result stands."""
        trial, first = self._trials.pop(result.operation_id)
        begun = self._begun[first.operation_id]
        if is_found(result.entry.outcome, result.entry.rc):
            self._settle(begun, trial.action, replace(first, entry=result.entry), None)
        else:
            self._settle(begun, begun.operation.action, first, None)

    def _settle(
        self,
        begun: Begun,
        action: PlannedAction,
        result: OperationResult,
        change: HoldChange | None,
    ) -> None:
        result = replace(
            result, entry=self.activations.adapt_for_older_members(action, result.entry)
        )
        proofs = self.activations.end(action, result.entry, is_first=begun.is_first)
        if action.interval_ms > 0 and result.entry.outcome is not OperationOutcome.CANCELLED:
            self._begun[result.operation_id] = replace(begun, is_reported=True)
        else:
            del self._begun[result.operation_id]
            self._probes -= is_probe(begun.operation.action)
            self._outlet.want(Turn.RESULTS)
            key = (action.node, action.resource, action.task, action.interval_ms)
            if self._recurring.get(key) == result.operation_id:
                del self._recurring[key]
        if begun.is_reported and result.entry.outcome is OperationOutcome.CANCELLED:
            return
        history = self._log.state.history_of(action.node)
        report = report_result(
            replace(begun.flight, action=action),
            result,
            is_settling=not begun.is_reported,
            is_start_failure_fatal=self._settings.read().start_failure_is_fatal,
            recurring=_recurring_rows(action, history.values()) if action.task == "stop" else (),
            standing=history.get((action.resource, f"{action.resource}_last_0")),
        )
        report = self.activations.amend(report, begun.flight.action, action, result.entry)
        report = replace(self._inherited.without_repetition(report), change=change, proofs=proofs)
        if action.probed_address:
            self.guard.start_ended(action)
        if begun.taken_from:
            known = history.keys()
            report, failure = report_takeover(report, result.entry, begun.taken_from, known)
            if failure:
                self._outlet.note("warning", "takeover-failed", failure)
        send_streak(report, self._identity.node, self._log, self._outlet, self._settings)
        self._report(report, is_urgent=not (is_probe(action) and report.is_expected))
        if change is not None and change.step is HoldStep.TAKEN:
            self._report_inherited(self._inherited.find_on_remote(change))

    def _report_inherited(self, reports: Iterable[Reported]) -> None:
        for report in reports:
            self._report(report, is_urgent=True)
        self._numbers = max(self._numbers, self._inherited.last_call_id)

    def _read_deeds(self, node: NodeName, taken: Taken) -> tuple[Recalled, ...]:
        """Return what a remote node says of itself; our call ids go on after those of others."""
        is_fatal = self._settings.read().start_failure_is_fatal
        deeds = tuple(
            report_deed(node, deed, is_start_failure_fatal=is_fatal)
            for deed in taken.deeds
            if is_plausible(deed)
        )
        told = (row for deed in deeds for row in deed.rows)
        for row in (*self._log.state.history_of(node).values(), *told):
            self._numbers = max(self._numbers, row.call_id)
        return deeds

    def remote_changed(self, happening: RemoteChanged) -> None:
        """A remote node may be this member's no more."""
        self.links.end_invalid_leases(happening.node)

    def record_released(self, happening: RecordReleased) -> None:
        """Have the node forget a released record, if this member runs its operations."""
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
            self._end_recurring(record.node, record.resource)
            self._run(self._number(action))

    # Telling everybody

    def _report(self, report: Reported, *, is_urgent: bool) -> None:
        self._batches.add(report, is_urgent=is_urgent)
        self._outlet.want(Turn.RESULTS)

    def batch_applied(self, happening: BatchApplied) -> None:
        """A batch took effect; if it was ours, the next may go."""
        me = self._identity
        if (happening.node, happening.incarnation) == (me.node, me.incarnation):
            self._batch_is_over(happening.number)
            self.links.end_refused_leases()

    def refused(self, happening: Refused) -> None:
        """An entry of ours was refused for good; a batch is not said again."""
        if isinstance(happening.entry, Results):
            self._batch_is_over(happening.entry.number)

    def _batch_is_over(self, number: int) -> None:
        self._batches.delivered(number)
        self._corrected.clear()
        self._outlet.want(Turn.RESULTS)

    def view_established(self, happening: ViewEstablished) -> None:
        """The plan of the view before is over, and a batch that was under way may be lost."""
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
        """Send the next batch, unless probes are awaited that go with it."""
        self._tell(may_wait=self._probes > 0)

    def _tell_probes(self) -> None:
        """The probes took their time: those that are there are told."""
        self._tell(may_wait=False)

    def _tell(self, *, may_wait: bool) -> None:
        view = self._log.own_view(self._identity.node)
        if view is None:
            return
        batch = self._batches.next_batch(may_wait=may_wait)
        if batch is None:
            if self._batches.are_waiting:
                wait_ms = min(WAIT_MS_MAX, WAIT_MS_PER_PROBE * self._probes)
                self._outlet.set_timer_once(self._probe_batch, wait_ms)
            return
        self._outlet.cancel_timer(self._probe_batch)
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

    # Looking

    @property
    def is_quiet(self) -> bool:
        """Say whether no one-time operation runs or waits and every result was delivered."""
        return not self._waiting and not len(self._batches) and not self._running()

    def under_way(self) -> list[PlannedAction]:
        """Return the one-time operations that run or wait."""
        flights = (*self._waiting.values(), *(each.flight for each in self._running()))
        return [each.action for each in flights]

    def _running(self) -> list[Begun]:
        """Return what was begun and has not ended, without recurring operations that reported."""
        return [begun for begun in self._begun.values() if not begun.is_reported]

    def counts(self) -> dict[str, int]:
        """Return figures for people."""
        return {
            "waiting": len(self._waiting),
            "running": len(self._running()),
            "recurring": len(self._recurring),
            "unreported": len(self._batches),
        }


def _recurring_rows(action: PlannedAction, rows: Iterable[HistoryEntry]) -> tuple[str, ...]:
    """Return the rows of a resource's monitors, which end with it; the last failure stays."""
    last_failure = f"{action.resource}_last_failure_0"
    return tuple(
        row.entry_id
        for row in rows
        if row.resource == action.resource and row.interval_ms > 0 and row.entry_id != last_failure
    )
