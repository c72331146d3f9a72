"""Apply the entries that drive plans: `Planned`, `Halted`, results and fencings (DESIGN 4, 6, 7).

Every start and every fencing of a plan passes through this module, on all members alike:

1. `Planned` begins a plan. Its `PlanRun` returns the actions that are released at once.
2. `_release_one` handles each released action. One that needs no agent takes effect immediately.
   Any other gets an executor and is added to `State.flights`, and the happening `FlightBegan` tells
   that executor to run it. Before a start, promotion or migration, the interlock is checked and an
   activation record is written.
3. `Results` or `FenceReported` ends the flight and updates the records and the history. If the
   result is the expected one, it releases more actions, as in 2. Otherwise it requests a new plan.
4. `Halted` stops the releases, so that the coordinator can compute the next plan.

The methods that apply an entry return the code of its refusal, or "" if it is accepted.
"""

from collections import deque
from collections.abc import Sequence

from msgspec.structs import replace

from paceline.model.activation import Activation, Refusal
from paceline.model.errors import InvariantError
from paceline.model.identifiers import NodeName, base_name
from paceline.model.plan import AWAIT_ANSWER, UNMANAGED_ON, ActionKind, PlannedAction
from paceline.model.status import Reach
from paceline.replica.log import apply_activations as activations
from paceline.replica.log import apply_remotes as remotes
from paceline.replica.log.apply_fencing import (
    OFF_TASKS,
    end_fencing,
    find_executor,
    find_present,
    is_cancelled,
    record_pending,
)
from paceline.replica.log.apply_results import apply_without_agent, discard_late_result, put_result
from paceline.replica.log.cluster_time import follow_clock
from paceline.replica.log.entries import (
    FenceReported,
    FenceWanted,
    Flight,
    Halted,
    HoldStep,
    Planned,
    Reported,
    Results,
    SeenDeadline,
)
from paceline.replica.log.happenings import (
    BatchApplied,
    FencingTooEarly,
    FlightBegan,
    FlightsHalted,
    Happening,
    InterlockRefused,
    PlanBegan,
    PlanEnded,
    RequestApplied,
    ShutdownReached,
)
from paceline.replica.log.interlock import Limits, find_predecessor, find_refusal
from paceline.replica.log.plan_run import (
    SHUTDOWN_TASK,
    PlanRun,
    ReleasedAction,
    is_same_work,
)
from paceline.replica.log.tables import Answered, Cell, NodeRow, Presence, State, Table
from paceline.replica.log.views import View
from paceline.replica.packed_plans import PackedPlan, open_piece
from paceline.replica.requests import Outcome, RequestAnswer
from paceline.replica.steps import Steps, in_portions

PlanEntry = Halted | Results | FenceReported | SeenDeadline
REFUSALS_MAX = 20
"""How many refusals by the interlock are stored, and how many are reported for one plan. A few are
enough to show the bug."""


class PlanApplier:
    """The current plan of the view, and the results that were delivered since it was computed.

    A replaced plan is kept until its closing notifications are finished. Each such plan has an
    action in flight that no newer plan has carried over, so there are never many of them.
    """

    def __init__(self, state: State) -> None:
        """Start without a view and without a plan."""
        self._state = state
        self._run: Cell[PlanRun | None] = Cell(state.undo, None)
        """The newest plan. Set by `_begin_plan`, and cleared when the next view is established."""
        self._planned: Cell[Planned | None] = Cell(state.undo, None)
        """The last accepted `Planned` entry without its actions, for its limits and options. Set by
        `_begin_plan`, and kept across views."""
        self._closing: Cell[tuple[PlanRun, ...]] = Cell(state.undo, ())
        """The replaced plans that had closing notifications left when the newest plan began. Set by
        `_begin_plan`, and cleared when the next view is established."""
        self._retired: Cell[tuple[PlanRun, ...]] = Cell(state.undo, ())
        """Plans that are no longer used. `free_some` removes each once it has freed its actions."""
        self.view: View | None = None
        """The established view. Set by `begin_view`, and cleared by `end_view`."""
        self._based_position_min: Cell[int] = Cell(state.undo, 0)
        """The position of the last halt, or of the view's beginning. A plan that was computed from
        an earlier state is refused, because more actions may have been released since."""
        self.based: Cell[int] = Cell(state.undo, -1)
        """The position from which the newest plan was computed, or -1 if the view has no plan."""
        self._finished_by_position: Table[int, tuple[PlannedAction, ...]] = Table(state.undo)
        """The actions whose results were delivered since the newest plan began. The next plan looks
        up which of them it has missed. Cleared when a plan or a view begins."""
        self._ended_number: Cell[int] = Cell(state.undo, 0)
        """The number of the last plan for which `PlanEnded` was reported."""
        self._happened: list[Happening] = []
        """The happenings of the entry that is being applied, until `take_happenings` is called."""

    # Views

    def begin_view(self, view: View) -> None:
        """Drop the plans of the previous view, and accept only plans computed in this one."""
        self.view = view
        self._replace_run(None, closing=())
        self._based_position_min.value = view.position
        self.based.value = -1
        self._finished_by_position.clear()

    def end_view(self) -> None:
        """Halt the current plan, because its view has ended.

        No closing notifications are sent either: members that join the next view do not know the
        plan.
        """
        if self.run is not None:
            self.run.halt()
        self.view = None

    def take_happenings(self) -> list[Happening]:
        """Return the happenings since the last call, and forget them."""
        happened, self._happened = self._happened, []
        return happened

    @property
    def run(self) -> PlanRun | None:
        """The newest plan of the view."""
        return self._run.value

    @property
    def limits(self) -> Limits:
        """The interlock's limits from the last plan, of this view or an earlier one."""
        return self._planned.value.limits if self._planned.value is not None else Limits()

    @property
    def is_wanted(self) -> bool:
        """Whether a new plan was requested after the state from which the newest was computed."""
        return self.wanted_at > self.based.value

    @property
    def wanted_at(self) -> int:
        """The position at which a new plan was last requested."""
        return self._state.core.value.wanted_at

    # Entries

    def apply(self, view: View, sender: NodeName, entry: PlanEntry) -> Steps[str]:
        """Apply an entry in steps. Return the code of its refusal, or "" if it is accepted."""
        self._happened = []
        match entry:
            case Halted():
                code = self._halt(view, sender, entry)
            case Results():
                code = yield from self._apply_results(sender, entry)
            case FenceReported():
                code = self._apply_fence_report(view, sender, entry)
            case SeenDeadline():
                self._state.update_core(is_seen_deadline_over=True)
                self._state.want_plan("the wait for nodes not seen is over")
                code = ""
        self._note_end()
        return code

    def begin_plan(self, view: View, sender: NodeName, entry: Planned) -> Steps[str]:
        """Begin a plan in steps. Return the code of its refusal, or "" if it is accepted."""
        self._happened = []
        code = self._plan_refusal(view, sender, entry)
        if not code:
            yield from self._begin_plan(view, entry)
        self._note_end()
        return code

    def _plan_refusal(self, view: View, sender: NodeName, entry: Planned) -> str:
        """Return why a plan is refused, or "". Two plans must never release work at once."""
        if sender != view.coordinator:
            return "not-coordinator"
        if entry.based_position < self._based_position_min.value:
            return "plan-outdated"
        if self.run is not None and not (self.run.is_halted.value or self.run.is_complete):
            return "plan-runs"
        return ""

    def _begin_plan(self, view: View, entry: Planned) -> Steps[None]:
        """Replace the current plan by an accepted one, and release its first actions.

        If the plan has missed results that matter to it, it still runs as far as it safely can
        (`PlanRun.begin`), and another plan is requested.
        """
        state = self._state
        core = state.core.value
        state.update_core(plans=core.plans + 1)
        follow_clock(state, entry.time_ms)
        run = PlanRun(
            state, entry.plan.head, number=core.plans + 1, view=view.id, position=core.position
        )
        yield from run.prepare(open_piece(piece) for piece in entry.plan.pieces)
        for connection in (*run.connections, *run.fenced_remotes):
            remotes.note_connection(state, connection)
        # A replaced plan is kept for as long as it has closing notifications to send.
        self._replace_run(run, closing=[old for old in self._runs() if old.is_closing])
        self._planned.value = replace(entry, plan=PackedPlan())
        self.based.value = entry.based_position
        activations.note_neighbours(state, entry.limits)
        if not entry.is_fencing_on:
            activations.write_off_lost_machines(state)
        late = [
            action
            for position, actions in self._finished_by_position.items()
            if position > entry.based_position
            for action in actions
        ]
        first = yield from run.begin(late)
        if len(self._finished_by_position):
            # For older work that is still in flight, the next plan is requested when it ends.
            if late and (run.has_held or not run.covers(late)):
                state.want_plan("results came while the plan was computed")
            self._finished_by_position.clear()
        for old in self._closing.value:
            old.hand_over(run)
        self._happened.append(PlanBegan(number=run.number, actions=len(run.actions)))
        for portion in in_portions(first):
            self._release(run, portion)
            yield

    def _runs(self) -> tuple[PlanRun, ...]:
        """Return the plans that still take results: the replaced ones, then the newest."""
        return self._closing.value if self.run is None else (*self._closing.value, self.run)

    def _replace_run(self, run: PlanRun | None, closing: Sequence[PlanRun]) -> None:
        """Make `run` the newest plan, keep the plans in `closing`, and retire all others."""
        retired = tuple(old for old in self._runs() if old not in closing)
        self._retired.value = (*self._retired.value, *retired)
        self._run.value = run
        self._closing.value = tuple(closing)

    def free_some(self) -> None:
        """Free a few actions of each retired plan. This is called after every entry.

        The loss of a node ends a plan. Freeing thousands of actions at that moment, on all members
        at once, would delay the new view and so the failover.
        """
        if self._retired.value:
            self._retired.value = tuple(run for run in self._retired.value if run.free_some())

    def _halt(self, view: View, sender: NodeName, entry: Halted) -> str:
        """Halt the current plan. From here on, only a plan computed after the halt is accepted."""
        if sender != view.coordinator:
            return "not-coordinator"
        if self.run is None or self.run.number != entry.plan:
            return "plan-moved"
        self._release(self.run, self.run.halt())
        self._based_position_min.value = self._state.core.value.position
        self._happened.append(FlightsHalted())
        return ""

    def _note_end(self) -> None:
        """Report `PlanEnded` once, when a plan that was not halted has nothing left to do."""
        run = self.run
        if run is None or self._ended_number.value == run.number or run.is_halted.value:
            return
        if run.is_complete:
            self._ended_number.value = run.number
            if run.is_done and run.head.has_more:
                self._state.want_plan("more is to be done after the last plan")
            self._happened.append(PlanEnded(number=run.number, is_done=run.is_done))

    # Releasing actions

    def _pass_result(self, ref: str, *, is_done: bool) -> None:
        """Pass an action's result to all plans, oldest first, and carry out what they release."""
        for run in self._runs():
            self._release(run, run.take_result(ref, is_done=is_done))

    def _note_finished(self, action: PlannedAction) -> None:
        """Remember a finished action, because a plan that is being computed has not seen it."""
        position = self._state.core.value.position
        self._finished_by_position.put(
            position, (*(self._finished_by_position.get(position) or ()), action)
        )

    def _release(self, run: PlanRun, released: Sequence[ReleasedAction]) -> None:
        """Carry out released actions, and then all further actions that this releases."""
        queue = deque(released)
        while queue:
            each = queue.popleft()
            queue.extend(self._release_one(run, each))

    def _release_one(self, run: PlanRun, each: ReleasedAction) -> tuple[ReleasedAction, ...]:
        """Carry out one released action, and return the actions that are released as a result.

        An action that needs no agent takes effect here, and is done. An operation or a fencing is
        put in flight. It is held instead if it cannot run now, or if the interlock refuses it.
        """
        action = each.action
        match action.kind:
            case ActionKind.PSEUDO if action.task == AWAIT_ANSWER:
                return run.exempt_from_limit()
            case ActionKind.PSEUDO:
                if action.task == remotes.GUEST_FENCED and action.node in self._state.remotes:
                    self._happened.extend(remotes.mark_remote_down(self._state, action.node))
                return run.finish_without_agent(action)
            case ActionKind.CLUSTER:
                if action.task == SHUTDOWN_TASK:
                    unmanaged_on = tuple(dict(action.facts).get(UNMANAGED_ON, "").split())
                    self._happened.append(
                        ShutdownReached(node=action.node, unmanaged_on=unmanaged_on)
                    )
                apply_without_agent(self._state, action)
                return run.finish_without_agent(action)
            case ActionKind.FENCE:
                return self._release_fencing(run, each)
            case ActionKind.RESOURCE if action.task == "delete":
                # Forgetting a removed resource's history needs no agent.
                apply_without_agent(self._state, action)
                remotes.forget_remote(self._state, NodeName(action.resource))
                return run.finish_without_agent(action)
            case ActionKind.RESOURCE:
                executor = remotes.find_doer(self._state, action)
                row = find_present(self._state, self.view, executor) if executor else None
                if row is None:
                    # The node's daemon is missing, or the remote node has no holder or is being
                    # fenced. A new plan is requested when that changes.
                    return run.skip(each.ref)
                # The check and the new record are part of one entry, so no other start can come
                # between them.
                wanted = activations.find_wanted(self._state, action, run.actions.values())
                refusal = self._ask_interlock(run, action, wanted) if wanted is not None else None
                if refusal is not None:
                    self._report_refusal(run, refusal)
                    return run.skip(each.ref)
                is_new = wanted is not None and activations.begin_activation(self._state, wanted)
                activations.begin_lock(self._state, action)
                self._put_in_flight(each.ref, action, row, has_recorded=is_new)
                return ()

    def _ask_interlock(
        self, run: PlanRun, action: PlannedAction, wanted: Activation
    ) -> Refusal | None:
        """Return the interlock's refusal of an action that would write the record `wanted`.

        The action is checked against the records of its own resource, and then against the
        leftovers. With fencing off, a lost node counts as empty, so its records are ignored.
        """
        state, planned = self._state, self._planned.value
        if planned is None:
            raise InvariantError("only a plan that was delivered has actions")
        own = state.activations.get(base_name(wanted.resource)) or ()
        records = [each for each in own if not each.is_stranded]
        leftovers = activations.find_leftovers(state, planned.limits.leftovers, wanted)
        if not planned.is_fencing_on:
            records = [each for each in records if not activations.is_lost(state, each.node)]
            leftovers = [
                each
                for each in leftovers
                if each.is_stranded or not activations.is_lost(state, each.node)
            ]
        allowance = planned.limits.allowance_of(wanted.resource)
        unfenced = [
            each.node
            for each in (*records, *leftovers)
            if each.node in run.fence_targets or not activations.is_reachable(state, each.node)
        ]
        refusal = find_refusal(action.task, wanted, records, allowance, unfenced=unfenced)
        if refusal is None and leftovers:
            return find_predecessor(action.task, wanted, leftovers, allowance, unfenced=unfenced)
        return refusal

    def _report_refusal(self, run: PlanRun, refusal: Refusal) -> None:
        """Store and report a refusal by the interlock, which shows a bug in the scheduler.

        If a new plan has already been requested, the refused one is merely outdated, and nothing is
        reported.
        """
        if not self.is_wanted and run.refused.value < REFUSALS_MAX:
            run.refused.value += 1
            state = self._state
            earlier = [one for one in state.refusals.value if replace(one, time_ms=0) != refusal]
            refusal = replace(refusal, time_ms=state.core.value.time_ms)
            state.refusals.value = (*earlier, refusal)[-REFUSALS_MAX:]
            self._happened.append(InterlockRefused(refusal=refusal))

    def _retry_refused(self) -> None:
        """Request a new plan if the interlock has refused an action. Call when records change."""
        if self.run is not None and self.run.refused.value:
            self._state.want_plan("records changed after the interlock refused an action")

    def _put_in_flight(
        self, ref: str, action: PlannedAction, executor: NodeRow, *, has_recorded: bool = False
    ) -> None:
        """Add an action to `State.flights`, for the present incarnation of its executor."""
        target = self._state.remotes.get(action.node) if action.kind is ActionKind.FENCE else None
        flight = Flight(
            ref=ref,
            executor=executor.name,
            action=_without_fencers(action),
            boot_id=executor.boot_id,
            incarnation=executor.incarnation,
            position=self._state.core.value.position,
            hold=target.hold if target is not None else None,
            has_recorded=has_recorded,
        )
        self._state.flights.put(ref, flight)
        self._happened.append(FlightBegan(flight=flight))

    # Fencing

    def apply_fence_wanted(self, view: View, entry: FenceWanted) -> str:
        """Begin a fencing that a client has requested, outside of any plan.

        Until `FenceReported` is delivered, the request's stored answer only names the flight. A
        request that is sent again does not fence again.
        """
        self._happened = []
        state = self._state
        if entry.request_id in state.answers:
            self._happened.append(RequestApplied(request_id=entry.request_id))
            return ""
        if entry.target not in state.nodes and entry.target not in state.remotes:
            return "unknown-node"
        if not self._may_fence(entry):
            return "no-quorum"
        action = PlannedAction(
            id=0,  # type: ignore[arg-type]  # It belongs to no plan, so it has no id.
            kind=ActionKind.FENCE,
            task=entry.task,
            node=entry.target,
            fencing_delay_ms=entry.delay_ms,
            meta=(("client", entry.client), ("origin", entry.origin)),
            facts=(("why", f"{entry.client} on {entry.origin} asked for it"),),
            fencers=entry.fencers,
        )
        executor = find_executor(state, view, action)
        if executor is None:
            return "no-executor"
        ref = self._order_fencing(view, action, executor)
        answer = RequestAnswer(
            outcome=Outcome.UNKNOWN, code="fencing", version=state.core.value.version
        )
        state.remember_answer(entry.request_id, Answered(answer=answer, fence_ref=ref))
        state.want_plan(f"{entry.target} is being fenced")
        return ""

    def _may_fence(self, entry: FenceWanted | Planned | None) -> bool:
        """Return whether the view has quorum, or may fence under `no-quorum-policy=ignore`."""
        is_allowed = entry is not None and entry.is_allowed_without_quorum
        return self.view is not None and (self.view.is_quorate or is_allowed)

    def _order_fencing(self, view: View, action: PlannedAction, executor: NodeRow) -> str:
        """Put a requested fencing in flight, and return its ref.

        If the same fencing is already in flight, the request joins it. The flight keeps its
        executor but gets the request's action, so the executor can cut a wait short.
        """
        state = self._state
        for flight in state.flights.values():
            if is_same_work(flight.action, action):
                ordered = replace(flight, action=_without_fencers(action))
                state.flights.put(flight.ref, ordered)
                self._happened.append(FlightBegan(flight=ordered))
                record_pending(state, view, action, flight.executor)
                return flight.ref
        fences = state.core.value.fences + 1
        state.update_core(fences=fences)
        ref = f"{view.id}/fence/{fences}"
        self._put_in_flight(ref, action, executor)
        record_pending(state, view, action, executor.name)
        return ref

    def _release_fencing(self, run: PlanRun, each: ReleasedAction) -> tuple[ReleasedAction, ...]:
        """Put a plan's fencing in flight, and return what is released if that is not possible.

        A node that has never been seen may still be booting, so its fencing is held until
        `dc-deadtime` is over. Without an executor or without quorum, the fencing fails.
        """
        action = each.action
        target = self._state.nodes.get(action.node)
        is_early = target is None or target.presence is Presence.UNSEEN
        if (remote := self._state.remotes.get(action.node)) is not None:
            is_early = remote.reach is Reach.UNSEEN
        if is_early and not self._state.core.value.is_seen_deadline_over:
            self._happened.append(FencingTooEarly())
            return run.skip(each.ref)
        executor = find_executor(self._state, self.view, action)
        if executor is None or not self._may_fence(self._planned.value):
            return run.take_result(each.ref, is_done=False)
        self._put_in_flight(each.ref, action, executor)
        record_pending(self._state, self.view, action, executor.name)
        return ()

    def _apply_fence_report(self, view: View, sender: NodeName, entry: FenceReported) -> str:
        """End a fencing. Release the actions that waited for it, or request a plan if it failed.

        The fencing of a remote node counts only if no member has taken a new lease on it since the
        fencing began, because a new holder may have started resources after the reset.
        """
        state = self._state
        flight = state.flights.get(entry.ref)
        if flight is None or flight.executor != sender:
            return "not-in-flight"
        state.flights.drop(entry.ref)
        action = flight.action
        # A plan that is being computed may still contain this fencing. It must not repeat it,
        # because the node may have returned by then.
        self._note_finished(action)
        self._happened.extend(end_fencing(state, view, action, sender, entry))
        is_done, remote = entry.is_done, state.remotes.get(action.node)
        if is_done and remote is not None and action.task in OFF_TASKS:
            is_done = remote.hold == flight.hold
            self._happened.extend(remotes.mark_remote_down(state, action.node) if is_done else ())
        self._pass_result(entry.ref, is_done=is_done)
        if is_done:
            self._retry_refused()
        else:
            ended = "was cancelled" if is_cancelled(state, view, entry) else "failed"
            state.want_plan(f"fencing {entry.target} {ended}")
        return ""

    # Results

    def _apply_results(self, sender: NodeName, entry: Results) -> Steps[str]:
        """Apply a batch of results, if it is from the sender's present incarnation."""
        row = self._state.nodes.get(sender)
        if entry.node != sender or row is None:
            return "not-yours"
        if (row.boot_id, row.incarnation) != (entry.boot_id, entry.incarnation):
            return "old-life"
        for portion in in_portions(entry.results):
            for reported in portion:
                self._apply_result(sender, reported)
            yield
        self._happened.append(
            BatchApplied(node=sender, incarnation=row.incarnation, number=entry.number)
        )
        return ""

    def _apply_result(self, sender: NodeName, reported: Reported) -> None:
        """Apply one result: end its flight, update records and history, and advance the plans.

        A result that the sender has no authority for counts as a bare failure of its action. One
        whose flight has already ended is discarded, and the resource is probed again. The records
        are updated before the plans, so that the interlock sees the effect of a stop when it checks
        the start that follows.
        """
        state = self._state
        flight: Flight | None = None
        if not remotes.is_authoritative(state, sender, reported):
            reported = Reported(node=reported.node, ref=reported.ref, is_expected=False)
        if reported.ref:
            flight = state.flights.get(reported.ref)
            if flight is None or flight.executor != sender:
                discard_late_result(state, reported)
                return
            state.flights.drop(reported.ref)
            self._note_finished(flight.action)
            if flight.has_recorded and not reported.was_begun:
                activations.undo_activation(state, flight.action)
        for proof in reported.proofs:
            if (planned := self._planned.value) is not None:
                activations.reprobe_successors(state, proof, planned.limits.leftovers)
            activations.apply_proof(state, proof)
            self._retry_refused()
        remotes.forget_broken_connection(state, reported)
        self._happened.extend(put_result(state, sender, reported))
        is_as_planned, change = reported.is_expected, reported.change
        if change is not None and change.hold.node in state.remotes:
            self._happened.extend(remotes.apply_change(state, change))
            # The following actions were planned before the remote node reported its state, or
            # before its connection was lost. So they must not be released.
            is_as_planned &= change.step not in (HoldStep.TAKEN, HoldStep.LOST)
            if not is_as_planned:
                state.want_plan(f"the connection to {change.hold.node} is {change.step}")
        if flight is not None:
            self._pass_result(reported.ref, is_done=is_as_planned)
        if not reported.is_expected:
            what = reported.rows[0].entry_id if reported.rows else "an action"
            state.want_plan(f"{what} on {reported.node} did not end as planned")
        elif flight is not None and self._needs_new_plan(flight, reported):
            state.want_plan("what the plan had to leave out is settled")

    def _needs_new_plan(self, flight: Flight, reported: Reported) -> bool:
        """Return whether the expected result of an older plan's action calls for a new plan.

        It does if the current plan has held actions, which may have been waiting for this one. It
        also does if the current plan did not carry the action over, and the result adds to the
        history. For example, a resource that was deleted during its probe still has to be removed
        from the history.
        """
        run = self.run
        if (
            run is None
            or flight.position >= run.position
            or flight.ref in run.carried_notifications
        ):
            return False
        return run.has_held or (bool(reported.rows) and not run.carries(flight.ref))


def _without_fencers(action: PlannedAction) -> PlannedAction:
    """Return the action without its list of possible executors, once one has been chosen.

    Older releases drop that field from a flight, and all members must have the same state.
    """
    return replace(action, fencers=()) if action.fencers else action
