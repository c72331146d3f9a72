"""Start, supervise and report the fencings that this member executes (DESIGN 7).

When the log releases a fencing with this member as its executor, `flight_began` creates a
`FenceRun`. The run knows the devices. This module supplies what depends on the cluster's state:
whether this member may fence now, and whether the target still needs it. When the run has an
outcome, `send_results` sends a `FenceReported` entry.

Timers and agents' results are not acted on at once. They are queued until the inbox is empty
(`advance`), because an event that is still waiting may show that quorum is lost or that the target
is back. So each command is sent with the latest knowledge that this member can have.
"""

from collections.abc import Callable
from shlex import quote

from paceline.cib.features.fence_tests import TEST_CLIENT
from paceline.cib.fencing.agents import Levels, unfencing_levels
from paceline.cib.fencing.devices import (
    SELF_FENCING_AGENTS,
    FenceDevice,
    devices_for,
    levels_for,
    unfencing_level,
)
from paceline.cib.fencing.paused_guests import NOTHING_EXPOSED, Exposure, exposure_of
from paceline.cib.fencing.unfencing_marks import say_marks
from paceline.model.identifiers import NodeName, RequestId
from paceline.model.plan import ActionKind, PlannedAction
from paceline.model.status import UNFENCED_BY_ATTRIBUTE
from paceline.replica.effects import Effect, Note
from paceline.replica.events import (
    FenceEvent,
    FenceFinished,
    LoopStalled,
    NetworkProbed,
    NodesConfigured,
)
from paceline.replica.identity import Identity
from paceline.replica.log.apply_activations import activations_on, is_reachable
from paceline.replica.log.apply_fencing import NO_NODE_ID, OFF_TASKS, find_present
from paceline.replica.log.disarmed import is_disarmed
from paceline.replica.log.entries import AttributesSet, FenceReported, Flight
from paceline.replica.log.happenings import FlightBegan, PlanBegan, ViewEstablished
from paceline.replica.log.log import Log
from paceline.replica.log.tables import Presence
from paceline.replica.log.views import View
from paceline.replica.member.fencing.incident import Incident
from paceline.replica.member.fencing.power_on import PowerReturns
from paceline.replica.member.fencing.rejoin import is_termination_requested, may_stay
from paceline.replica.member.fencing.run import FenceRun
from paceline.replica.member.fencing.stalls import Stalls
from paceline.replica.member.fencing.steps import Life
from paceline.replica.member.fencing.timing import FenceTiming, is_manual
from paceline.replica.member.fencing.watchdog_fencing import (
    excludes_others,
    why_not_counted,
    why_promise_outdated,
)
from paceline.replica.member.outlet import Outlet, Turn
from paceline.replica.member.settings import Settings, SettingsReader


class FenceOrders:
    """The fencings that this member is executing, or whose results it has yet to report."""

    def __init__(
        self,
        identity: Identity,
        log: Log,
        outlet: Outlet,
        settings: SettingsReader,
        find_pausable: Callable[[], tuple[NodeName, ...]],
    ) -> None:
        """Start with no fencing in progress. `find_pausable` names the possible guests."""
        self._find_pausable = find_pausable
        self._identity = identity
        self._log = log
        self._state = log.state
        self._outlet = outlet
        self._settings = settings
        self._timing = FenceTiming(identity, log, outlet, settings)
        self._incidents: dict[tuple[NodeName, bool], Incident] = {}
        """By `_subject`. Added by the first attempt that a plan requests. Removed when an attempt
        succeeds or is cancelled, or when a plan no longer needs the fencing.
        """
        self._stalls = Stalls()
        self._runs: dict[str, FenceRun] = {}
        """The runs by their action's `ref`, from `_begin` until `send_results` sees their outcome
        or `view_established` drops them.
        """
        self._reports: dict[str, tuple[FenceRun, int]] = {}
        """Finished runs and the wall-clock time of their end, until the action is no longer in
        flight.
        """
        self._sent: dict[str, str] = {}
        """The view in which each report was sent. Cleared by a new view, so they are sent again."""
        self._queued_events: list[FenceEvent] = []
        """Filled by `queue_event`, and emptied by `advance`."""
        self._power_returns = PowerReturns()
        self._run_count = 0
        """Numbers the runs, to make their operation ids unique."""
        self._last_view = ""
        """The id of the last established view. While a new one is handled, it is the one before."""
        self._checked_document = b""
        """The configuration against which the devices of waiting runs were last compared."""

    @property
    def is_busy(self) -> bool:
        """Whether a fencing is running, its result is not yet applied, or a power-on is due."""
        has_unapplied_report = any(ref in self._state.flights for ref in self._reports)
        return (
            bool(self._runs or self._queued_events)
            or has_unapplied_report
            or self._power_returns.is_busy
        )

    def flight_began(self, happening: FlightBegan) -> None:
        """Start a run if the released action is a fencing that this member must execute.

        The log also announces a fencing again when an administrator requests one that is already in
        flight. If its run is still waiting, it is replaced by a manual one, which skips the backoff
        and the gate. Otherwise it continues, but the target's return no longer cancels it.
        """
        flight, view = happening.flight, self._log.view
        is_fencing = flight.action.kind is ActionKind.FENCE
        if is_fencing and flight.action.task == "off":
            self._cancel_power_on(flight.action.node)
        is_own = self._identity.is_life(flight.executor, flight.boot_id, flight.incarnation)
        if not is_fencing or not is_own or view is None:
            return
        old = self._runs.get(flight.ref)
        if flight.ref not in self._reports and (old is None or old.is_waiting):
            self._begin(flight, view)
        elif old is not None and is_manual(flight.action):
            old.is_for_loss = False

    def _cancel_power_on(self, target: NodeName) -> None:
        """Keep an earlier reboot from powering on a node that is now to stay off."""
        self._power_returns.forget(target)
        for run in self._runs.values():
            if run.target == target:
                run.may_switch_on = False

    def _begin(self, flight: Flight, view: View) -> None:
        """Create the run for a fencing, aimed at the target's current incarnation."""
        target = flight.action.node
        row = self._state.nodes.get(target)
        settings = self._settings.read()
        exposure = self._find_exposure(flight.action)
        why_no_reset = self._why_no_reset(flight, view, settings, exposure)
        is_explained = (
            settings.watchdog_timeout_ms or exposure.disks or self._is_disarmed(flight.action)
        )
        self._run_count += 1
        life = Life(
            boot_id=row.boot_id if row is not None else "",
            incarnation=row.incarnation if row is not None else 0,
            is_over=row is not None and row.presence is Presence.OFF,
        )
        is_lost = row is not None and row.presence in (Presence.LOST, Presence.FAILED)
        run = FenceRun(
            flight,
            life,
            number=self._run_count,
            timeout_ms=settings.fence_timeout_ms,
            target_id=row.node_id if row is not None else None,
            # A fence test must use the same steps as a real failover.
            is_urgent=dict(flight.action.meta).get("client", TEST_CLIENT) == TEST_CLIENT,
            incident=self._incident_of(flight.action, life),
            is_for_loss=is_lost and not is_manual(flight.action),
            reset_ms=0 if why_no_reset else self._timing.reset_ms(target),
            why_no_reset=why_no_reset if is_explained else "",
            exposure=exposure,
            delay_of=lambda device: self._timing.device_delay_ms(flight.action, device),
            now_ms=lambda: self._outlet.now_ms,
        )
        self._runs[flight.ref] = run
        began = Note(
            level="notice",
            code="fencing-began",
            message=f"{flight.action.task} of {target}",
            facts=flight.action.facts,
            position=self._state.core.value.position,
        )
        self._outlet.emit(began, *self._timing.begin(run, self._levels(run)))
        if run.is_for_loss and run.reset_ms:
            self._outlet.emit(*run.start_reset_timer())

    def _incident_of(self, action: PlannedAction, life: Life) -> Incident:
        """Return the incident that this attempt continues, or a new one.

        A manual fencing always gets a new one that is not stored, so it has no backoff.
        """
        fresh = Incident(life=life, began_ms=self._outlet.now_ms)
        if is_manual(action):
            return fresh
        known = self._incidents.get(_subject(action))
        if known is None or known.life != life:
            fresh.has_stalled = self._timing.has_just_stalled
            known = self._incidents[_subject(action)] = fresh
        return known

    def plan_began(self, _: PlanBegan) -> None:
        """Forget the incidents whose fencing is not in the new plan, unless the node is lost."""
        plan = self._log.plans.run
        if self._incidents and plan is not None:
            wanted = {_subject(x) for x in plan.actions.values() if x.kind is ActionKind.FENCE}
            wanted |= {
                (x.name, True) for x in self._state.nodes.values() if x.presence is Presence.LOST
            }
            self._incidents = {key: x for key, x in self._incidents.items() if key in wanted}

    def nodes_configured(self, event: NodesConfigured) -> None:
        """Note the timeouts of Corosync's token and of the quorum device."""
        self._timing.token_ms = event.token_ms
        self._timing.device_timeout_ms = event.device_timeout_ms

    def stalled(self, event: LoopStalled) -> None:
        """Record a stall of this member's event loop, which may explain the next loss of a node."""
        self._timing.stalled(event.stalled_ms)

    def has_unfencing_device(self, target: NodeName) -> bool:
        """Return whether fencing may only cut this node off from storage or network.

        Such a node keeps running after it has been fenced.
        """
        configuration = self._settings.whole()
        return configuration is not None and bool(unfencing_level(configuration, target))

    def _levels(self, run: FenceRun) -> Levels:
        """Return the fencing levels that this member can use for the run now, in order.

        Levels that rely on sbd or a watchdog are left out if the target has stopped those, and
        so are all that would leave its shared disks exposed. For `on`, a device that controls
        access to storage or network can be used only while the target is running, normally by the
        target itself.
        """
        configuration = self._settings.whole()
        if configuration is None:
            return ()
        action, target = run.flight.action, run.target
        row, me = self._state.nodes.get(target), self._identity.node
        attributes = self._state.attributes.get(target) or ()
        levels = levels_for(configuration, target, attributes, executor=me)
        levels = run.exposure.safe_levels(levels)
        if self._is_disarmed(action):
            return tuple(
                level
                for level in levels
                if not any(each.agent_type in SELF_FENCING_AGENTS for each in level)
            )
        if action.task != "on":
            return levels
        is_running = target == me or row is None or row.node_id == NO_NODE_ID
        if not is_running and not is_manual(action) and unfencing_level(configuration, target):
            return ()  # Only an administrator may power the node on.
        devices = devices_for(configuration, target)
        return unfencing_levels(
            levels, devices, run.agents, is_on_target=target == me, is_running=is_running
        )

    def _find_device_without_metadata(self, run: FenceRun) -> FenceDevice | None:
        """For `on`, return a device whose agent's metadata must be read to choose the levels."""
        configuration = self._settings.whole()
        if run.flight.action.task != "on" or configuration is None:
            return None
        devices = devices_for(configuration, run.target)
        unknown = (each for each in devices if each.agent_type not in run.agents)
        return next((each for each in unknown if not each.is_unfencing), None)

    def _find_exposure(self, action: PlannedAction) -> Exposure:
        """Return the shared disks that the target may write to if it is only paused."""
        state, target, configuration = self._state, action.node, self._settings.whole()
        is_pausable = action.task in OFF_TASKS and target in self._find_pausable()
        if not is_pausable or configuration is None:
            return NOTHING_EXPOSED
        held_elsewhere = {
            each.resource
            for records in state.activations.values()
            for each in records
            if each.node != target and not each.is_stranded and is_reachable(state, each.node)
        }
        row, records = state.nodes.get(target), activations_on(state, target)
        is_seen = row is None or row.presence is not Presence.UNSEEN
        return exposure_of(configuration, target, records, held_elsewhere, is_seen=is_seen)

    def _revise_exposure(self, run: FenceRun, view: View) -> None:
        """Look again if a member has joined: it may have had quorum with the target meanwhile."""
        if any(each.last_view != self._last_view for each in view.proposal.hellos):
            exposure = self._find_exposure(run.flight.action)
            if not {*exposure.disks} <= {*run.exposure.disks}:
                run.expose(exposure, _why_exposed(run.target, exposure))

    def _is_disarmed(self, action: PlannedAction) -> bool:
        """Return whether the node to be switched off may have stopped its sbd and its watchdog."""
        return action.task in OFF_TASKS and is_disarmed(self._state, action.node)

    def _restart_if_devices_changed(self) -> tuple[Effect, ...]:
        """Restart each waiting run whose devices were reconfigured, and reset its backoff.

        The administrator has probably fixed what made the earlier attempts fail.
        """
        document = self._state.configuration.value
        if document is self._checked_document:
            return ()
        self._checked_document = document
        effects: list[Effect] = []
        for run in self._runs.values():
            if (
                run.is_waiting
                and run.outcome is None
                and (levels := self._levels(run)) != run.levels
            ):
                run.incident.failures = 0
                effects.extend(self._timing.begin(run, levels))
        return tuple(effects)

    def _why_no_reset(
        self, flight: Flight, view: View, settings: Settings, exposure: Exposure
    ) -> str:
        """Return why the target's watchdog does not count as its fencing, or "" if it does."""
        if flight.action.task not in OFF_TASKS or flight.action.node == self._identity.node:
            return "it counts only when another node requests a reboot or power-off"
        if self._is_disarmed(flight.action):
            return (
                f"{flight.action.node} may have stopped its sbd and watchdog, and left the cluster "
                "with resources running; switch it off, then run  "
                f"pcs stonith confirm {quote(flight.action.node)}"
            )
        if exposure.disks:
            return _why_exposed(flight.action.node, exposure)
        return why_not_counted(self._state, view, settings, flight.action.node)

    def queue_event(self, event: FenceEvent) -> None:
        """Queue the end of a delay, a network test or an agent, for `advance` to handle.

        Other events that are still in the inbox may show that the target has rebooted and rejoined,
        and its new incarnation must not be fenced. Powering on needs no such care.
        """
        self._queued_events.append(event)
        if not isinstance(event, NetworkProbed):
            self._outlet.emit(*self._power_returns.handle(event))

    def advance(self, *, is_quorate: bool) -> None:
        """Handle the queued events, and resume the runs that are ready. The inbox is empty.

        A run sends a command only in an established view with quorum. `is_quorate` is Corosync's
        latest report to this member, which can show a loss of quorum before the view does. With
        `no-quorum-policy=ignore`, a view and a running Corosync are enough.
        """
        if not self._runs:
            self._queued_events.clear()
            return
        view = self._log.view
        # A node without Corosync sees all others as lost, and must never fence them.
        is_ignored = (
            self._outlet.is_engine_up and self._settings.read().no_quorum_policy == "ignore"
        )
        may_fence = view is not None and (is_ignored or (view.is_quorate and is_quorate))
        events, self._queued_events = self._queued_events, []
        self._outlet.emit(*self._restart_if_devices_changed())
        for event in events:
            self._outlet.emit(*self._dispatch(event, may_fence))
        for run in self._runs.values():
            run.is_for_loss &= not is_termination_requested(self._state, run.target)
            if view is not None and run.may_end_by_reset and self._is_view_remembered(view):
                self._end_by_reset(run, view)
            elif not may_fence:
                run.hold()
            elif run.outcome is None and self._may_be_resumed(run):
                self._outlet.emit(*self._resume_or_abandon(run))
        self._outlet.want(Turn.FENCINGS)

    def _is_view_remembered(self, view: View) -> bool:
        """Return whether a target that its watchdog spares could not undo what this view knows.

        It may still take a member that has been away for down, and would be the base of a later
        majority if this view were on too few disks.
        """
        has_returned = not all(hello.is_current for hello in view.proposal.hellos)
        return not (has_returned and view.proposal.is_majority) or self._log.is_safe

    def _may_be_resumed(self, run: FenceRun) -> bool:
        """Return whether the run is between commands, so that it can be resumed or abandoned.

        A run that only waits for the target's watchdog qualifies once the target is confirmed off.
        """
        if run.is_resetting:
            return self._is_confirmed(run)
        return run.is_waiting or run.is_delayed

    def _is_confirmed(self, run: FenceRun) -> bool:
        """Return whether something else has confirmed the target off since the run began."""
        row = self._state.nodes.get(run.target)
        return row is not None and row.presence is Presence.OFF and not run.life.is_over

    def _resume_or_abandon(self, run: FenceRun) -> tuple[Effect, ...]:
        """Abandon the run if it is no longer needed, even during a delay; else resume it if due."""
        why_unneeded = self._why_unneeded(run)
        if why_unneeded:
            return self._abandon(run, why_unneeded)
        if not run.is_paused:
            return ()
        unknown = self._find_device_without_metadata(run)
        return run.resume() if unknown is None else run.ask_for_metadata(unknown)

    def _abandon(self, run: FenceRun, why_unneeded: str) -> tuple[Effect, ...]:
        """End a run that is no longer needed. It counts as cancelled if it has sent no command."""
        run.is_paused = False
        run.abandon(why_unneeded, is_needless=not run.has_sent_command)
        ended = "was not continued" if run.has_sent_command else "was cancelled"
        text = f"fencing of {run.target} {ended}: {why_unneeded}"
        position = self._state.core.value.position
        return (Note(level="notice", code="fencing-needless", message=text, position=position),)

    def _dispatch(self, event: FenceEvent, may_fence: bool) -> tuple[Effect, ...]:
        """Pass an event to the run that is waiting for it. Ignore it if there is none."""
        name = event.result.operation_id if isinstance(event, FenceFinished) else event.operation_id
        for run in self._runs.values():
            if run.take_reset_timer(name):
                return ()
            if (effects := run.take_for_gate(event)) is not None:
                return effects
            if run.is_waiting_for(name):
                return self._pass_to_run(run, event, may_fence)
        return ()

    def _pass_to_run(self, run: FenceRun, event: FenceEvent, may_fence: bool) -> tuple[Effect, ...]:
        """Give a run the result of its agent, or mark it as ready at the end of its delay."""
        if isinstance(event, FenceFinished) and run.learning:
            run.learn(event.result)
            return run.begin(self._levels(run), delay_ms=0)
        elif isinstance(event, FenceFinished):
            why_unneeded = self._why_unneeded(run)
            if why_unneeded and run.is_for_loss and not run.has_sent_command:
                return self._abandon(run, why_unneeded)
            why_not = "" if may_fence else "quorum was lost, or the cluster membership changed"
            effects = run.finish(event.result, why_not=why_unneeded or why_not)
            return (*effects, *self._power_returns.begin(run.owed if run.may_switch_on else ()))
        else:
            run.is_paused = True
        return ()

    def _end_by_reset(self, run: FenceRun, view: View) -> None:
        """End a run whose watchdog timeout has expired.

        The target counts as reset, unless it is still in the view with the same boot id.
        """
        if run.target in view.nodes and not self._has_booted(run):
            run.abandon(f"{run.target} is still a member: its watchdog did not reset it")
        else:
            run.was_reset()

    def _revise_reset_wait(self, run: FenceRun, view: View) -> tuple[Effect, ...]:
        """Decide in a new view whether the wait for the target's watchdog is still valid.

        The wait proves a reset only if the target had no quorum, and so did not feed its watchdog,
        during all of it. That is certain if every member comes directly from the previous view and
        no other partition can have quorum. If a member comes from elsewhere, it may have had quorum
        together with the target, so the wait starts again.

        A target that is in the view feeds its watchdog, so the wait is useless. The exception is a
        target that was a member throughout and has applied the entry that began its fencing: it has
        stopped feeding on purpose (`watchdog`).

        While the run still has devices to try, only the timer is affected. Once the watchdog is all
        that is left, an invalid wait that cannot start again ends the run.
        """
        direct = [each for each in view.proposal.hellos if each.last_view == self._last_view]
        is_direct = len(direct) == len(view.proposal.hellos)
        informed = {each.node for each in direct if each.position >= run.flight.position}
        run.reset_ms = max(run.reset_ms, self._timing.reset_ms(run.target))
        is_back = run.target in view.nodes and (run.is_for_loss or run.target not in informed)
        why_outdated = why_promise_outdated(self._state, view, run.target)
        if not run.is_resetting:
            if is_back or why_outdated:
                run.stop_relying_on_reset(why_outdated or f"{run.target} came back")
            elif not is_direct or not excludes_others(view):
                run.cancel_reset_timer()
        elif self._has_booted(run):
            run.was_reset()
        elif is_back:
            is_needless = run.is_for_loss and not run.has_sent_command
            run.abandon(f"{run.target} came back", is_needless=is_needless)
        elif why_outdated or not excludes_others(view):
            run.abandon("quorum was lost during the wait for its watchdog")
        elif not is_direct:
            return run.start_reset_timer()
        return ()

    def _has_booted(self, run: FenceRun) -> bool:
        row = self._state.nodes.get(run.target)
        return row is not None and row.boot_id != run.life.boot_id

    def _why_unneeded(self, run: FenceRun) -> str:
        """Return why the target needs no further command, or "" if it still does.

        It needs none if it has a new incarnation, or has been confirmed off. The same incarnation
        is spared only if it was fenced for being lost, is back in the view, has not been touched by
        a device, does not keep stalling (`stalls`), and has no conflicting resources (`rejoin`).
        """
        row = self._state.nodes.get(run.target)
        if run.flight.action.task not in OFF_TASKS or row is None:
            return ""
        if (row.boot_id, row.incarnation) != (run.life.boot_id, run.life.incarnation):
            return f"{run.target} came back"
        if self._is_confirmed(run):
            return f"{run.target} has been confirmed off meanwhile"
        is_back = find_present(self._state, self._log.view, run.target) is not None
        is_final = run.incident.has_device_acted or run.incident.is_repeat
        may_end = is_back and run.is_for_loss and not is_final
        if may_end and may_stay(self._state, run.target, self._log.plans.limits):
            return f"{run.target} rejoined the cluster"
        return ""

    def view_established(self, happening: ViewEstablished) -> None:
        """Review the runs in a new view, and have the unapplied results sent again.

        A run whose action is no longer in flight is dropped if it has sent no command, or is in the
        delay before a later device. Otherwise it goes on, because a command cannot be recalled.
        """
        view = happening.view
        self._sent.clear()
        self._checked_document = b""  # A target may have turned out to be disarmed.
        self._timing.view_established(view)
        losses = {x.target: x.incident for x in self._runs.values() if x.is_for_loss}
        self._stalls.view_established(view, losses)
        for ref, run in list(self._runs.items()):
            if ref not in self._state.flights and (run.is_delayed or not run.has_sent_command):
                del self._runs[ref]
                continue
            if run.outcome is None and not self._has_booted(run):
                self._revise_exposure(run, view)
            if run.outcome is None and run.reset_ms:
                self._outlet.emit(*self._revise_reset_wait(run, view))
        self._last_view = view.id
        self._outlet.want(Turn.FENCINGS)

    def _update_incident(self, run: FenceRun) -> None:
        """Count a failed attempt for the backoff. Success or cancellation ends the incident."""
        if run.outcome is not None and not run.outcome.is_done and not run.outcome.is_needless:
            run.incident.failures += 1
        else:
            self._incidents.pop(_subject(run.flight.action), None)
            if run.is_for_loss and run.has_sent_command and self._has_booted(run):
                self._timing.await_reboot(run)

    def send_results(self) -> None:
        """Send a `FenceReported` for each finished run, once per view until it is applied."""
        view = self._log.own_view(self._identity.node)
        if view is None:
            return
        for ref in [ref for ref, run in self._runs.items() if run.outcome is not None]:
            self._update_incident(self._runs[ref])
            self._reports[ref] = (self._runs.pop(ref), self._outlet.wall_ms)
        for ref, (run, ended_ms) in list(self._reports.items()):
            if ref not in self._state.flights:
                del self._reports[ref]
                continue
            if self._sent.get(ref) == view.id or run.outcome is None:
                continue
            self._sent[ref] = view.id
            if run.outcome.is_done and run.flight.action.task == "on":
                self._outlet.send(_marks_of(run, view))
            self._outlet.send(
                FenceReported(
                    view=view.id,
                    ref=ref,
                    target=run.target,
                    boot_id=run.life.boot_id,
                    incarnation=run.life.incarnation,
                    is_done=run.outcome.is_done,
                    is_needless=run.outcome.is_needless,
                    is_deviceless=run.outcome.is_deviceless,
                    device=run.outcome.device,
                    exit_reason=run.outcome.exit_reason,
                    time_ms=ended_ms,
                )
            )


def _why_exposed(target: NodeName, exposure: Exposure) -> str:
    return (
        f"{target} may be a paused virtual machine, which would write to {exposure.text} when it "
        "resumes"
    )


def _marks_of(run: FenceRun, view: View) -> AttributesSet:
    """Return the entry that records which devices have unfenced a node.

    It sets an ordinary node attribute, so members of older releases apply it too.
    """
    devices = [device for level in run.levels for device in level if device.is_unfencing]
    values = ((UNFENCED_BY_ATTRIBUTE, say_marks(devices, run.target)),)
    return AttributesSet(view=view.id, request_id=RequestId(""), node=run.target, values=values)


def _subject(action: PlannedAction) -> tuple[NodeName, bool]:
    """Return what an incident is about: a node, and whether it is to be fenced or unfenced."""
    return action.node, action.task in OFF_TASKS
