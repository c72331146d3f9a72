"""All fencings that this member executes (DESIGN 7)."""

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
from paceline.replica.log.apply_activations import activations_on
from paceline.replica.log.apply_fencing import NO_NODE_ID, OFF_TASKS, find_present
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
from paceline.replica.member.fencing.watchdog_fencing import excludes_others, why_not_counted
from paceline.replica.member.outlet import Outlet, Turn
from paceline.replica.member.settings import Settings, SettingsReader


class FenceOrders:
    """The fencings under way here."""

    def __init__(
        self, identity: Identity, log: Log, outlet: Outlet, settings: SettingsReader
    ) -> None:
        """Begin without any."""
        self._identity = identity
        self._log = log
        self._state = log.state
        self._outlet = outlet
        self._settings = settings
        self._timing = FenceTiming(identity, log, outlet, settings)
        self._incidents: dict[tuple[NodeName, bool], Incident] = {}
        self._stalls = Stalls()
        self._runs: dict[str, FenceRun] = {}
        self._reports: dict[str, tuple[FenceRun, int]] = {}
        self._sent: dict[str, str] = {}
        self._queued_events: list[FenceEvent] = []
        self._power_returns = PowerReturns()
        self._run_count = 0
        self._last_view = ""
        self._checked_document = b""

    @property
    def is_busy(self) -> bool:
        """Say whether a fencing goes on or was not yet told."""
        has_unapplied_report = any(ref in self._state.flights for ref in self._reports)
        return (
            bool(self._runs or self._queued_events)
            or has_unapplied_report
            or self._power_returns.is_busy
        )

    def flight_began(self, happening: FlightBegan) -> None:
        """A fencing that this node executes is in flight: begin it.

        Where a person orders what waits already, it begins anew, and waits for less.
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
        """Let no earlier reboot switch a node on that is to be off now."""
        self._power_returns.forget(target)
        for run in self._runs.values():
            if run.target == target:
                run.may_switch_on = False

    def _begin(self, flight: Flight, view: View) -> None:
        target = flight.action.node
        row = self._state.nodes.get(target)
        settings = self._settings.read()
        why_no_reset = self._why_no_reset(flight, view, settings)
        is_explained = settings.watchdog_timeout_ms or self._has_left_resources(flight.action)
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
            # A test must take the steps that a failover would.
            is_urgent=dict(flight.action.meta).get("client", TEST_CLIENT) == TEST_CLIENT,
            incident=self._incident_of(flight.action, life),
            is_for_loss=is_lost and not is_manual(flight.action),
            reset_ms=0 if why_no_reset else self._timing.reset_ms(target),
            why_no_reset=why_no_reset if is_explained else "",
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
        """Return the incident that an attempt belongs to. A request by hand is one of its own."""
        fresh = Incident(life=life, began_ms=self._outlet.now_ms)
        if is_manual(action):
            return fresh
        known = self._incidents.get(_subject(action))
        if known is None or known.life != life:
            fresh.has_stalled = self._timing.has_just_stalled
            known = self._incidents[_subject(action)] = fresh
        return known

    def plan_began(self, _: PlanBegan) -> None:
        """End the incidents whose fencing the new plan does not want, unless the node is lost."""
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
        """Note that this member has stood still."""
        self._timing.stalled(event.stalled_ms)

    def has_unfencing_device(self, target: NodeName) -> bool:
        """Say whether a node's device may only have shut it out of something, and left it on."""
        configuration = self._settings.whole()
        return configuration is not None and bool(unfencing_level(configuration, target))

    def _levels(self, run: FenceRun) -> Levels:
        """Return the devices that this node may use for another now.

        Who was shut out is let in by itself: by all devices that do so, and by nobody else.
        """
        configuration = self._settings.whole()
        if configuration is None:
            return ()
        action, target = run.flight.action, run.target
        row, me = self._state.nodes.get(target), self._identity.node
        attributes = self._state.attributes.get(target) or ()
        levels = levels_for(configuration, target, attributes, executor=me)
        if self._has_left_resources(action):
            return tuple(
                level
                for level in levels
                if not any(each.agent_type in SELF_FENCING_AGENTS for each in level)
            )
        if action.task != "on":
            return levels
        is_running = target == me or row is None or row.node_id == NO_NODE_ID
        if not is_running and not is_manual(action) and unfencing_level(configuration, target):
            return ()  # Only a person may switch its power on.
        devices = devices_for(configuration, target)
        return unfencing_levels(
            levels, devices, run.agents, is_on_target=target == me, is_running=is_running
        )

    def _find_device_without_metadata(self, run: FenceRun) -> FenceDevice | None:
        """Return a device whose agent's metadata is needed before the target is switched on."""
        configuration = self._settings.whole()
        if run.flight.action.task != "on" or configuration is None:
            return None
        devices = devices_for(configuration, run.target)
        unknown = (each for each in devices if each.agent_type not in run.agents)
        return next((each for each in unknown if not each.is_unfencing), None)

    def _has_left_resources(self, action: PlannedAction) -> bool:
        """Say whether the node to be switched off left cleanly, with resources still running.

        Its sbd and its watchdog have stopped with it, so only a power switch would end them.
        """
        row = self._state.nodes.get(action.node)
        has_left = row is not None and row.presence in (Presence.LEFT, Presence.UNSEEN)
        is_off = action.task in OFF_TASKS
        return is_off and has_left and bool(activations_on(self._state, action.node))

    def _restart_if_devices_changed(self) -> tuple[Effect, ...]:
        """Where a person changed the devices that failed, the next try need not wait."""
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

    def _why_no_reset(self, flight: Flight, view: View, settings: Settings) -> str:
        """Return why the target's own watchdog does not count as its fencing; "" where it does."""
        if flight.action.task not in OFF_TASKS or flight.action.node == self._identity.node:
            return "somebody else must see that it is reset"
        if self._has_left_resources(flight.action):
            return (
                f"sbd and watchdog stopped when {flight.action.node} left the cluster with "
                "resources running; switch it off, then run  "
                f"pcs stonith confirm {quote(flight.action.node)}"
            )
        return why_not_counted(self._state, view, settings, flight.action.node)

    def queue_event(self, event: FenceEvent) -> None:
        """A delay is over, or a device answered: that is looked at once the inbox is empty.

        What waits there may say that the target is back with another life, which is not to be shot.
        """
        self._queued_events.append(event)
        if not isinstance(event, NetworkProbed):
            self._outlet.emit(*self._power_returns.handle(event))

    def advance(self, *, is_quorate: bool) -> None:
        """The inbox is empty: go on with what was heard, and begin what has waited its time.

        `is_quorate` is Corosync's newest word here: it stops a fencing before the view knows.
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
            if view is not None and run.may_end_by_reset:
                self._end_by_reset(run, view)
            elif not may_fence:
                run.hold()
            elif run.outcome is None and self._may_be_resumed(run):
                self._outlet.emit(*self._resume_or_abandon(run))
        self._outlet.want(Turn.FENCINGS)

    def _may_be_resumed(self, run: FenceRun) -> bool:
        """Say whether only time is waited for; a watchdog's is cut short by a confirmation."""
        if run.is_resetting:
            return self._is_confirmed(run)
        return run.is_waiting or run.is_delayed

    def _is_confirmed(self, run: FenceRun) -> bool:
        row = self._state.nodes.get(run.target)
        return row is not None and row.presence is Presence.OFF and not run.life.is_over

    def _resume_or_abandon(self, run: FenceRun) -> tuple[Effect, ...]:
        """Begin what has waited its time; what became needless ends at once, delay or not."""
        why_unneeded = self._why_unneeded(run)
        if why_unneeded:
            return self._abandon(run, why_unneeded)
        if not run.is_paused:
            return ()
        unknown = self._find_device_without_metadata(run)
        return run.resume() if unknown is None else run.ask_for_metadata(unknown)

    def _abandon(self, run: FenceRun, why_unneeded: str) -> tuple[Effect, ...]:
        run.is_paused = False
        run.abandon(why_unneeded, is_needless=not run.has_sent_command)
        ended = "was not continued" if run.has_sent_command else "was cancelled"
        text = f"fencing of {run.target} {ended}: {why_unneeded}"
        position = self._state.core.value.position
        return (Note(level="notice", code="fencing-needless", message=text, position=position),)

    def _dispatch(self, event: FenceEvent, may_fence: bool) -> tuple[Effect, ...]:
        """Go on with the fencing that the event belongs to; late answers are passed over."""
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
        if isinstance(event, FenceFinished) and run.learning:
            run.learn(event.result)
            return run.begin(self._levels(run), delay_ms=0)
        elif isinstance(event, FenceFinished):
            why_unneeded = self._why_unneeded(run)
            if why_unneeded and run.is_for_loss and not run.has_sent_command:
                return self._abandon(run, why_unneeded)
            why_not = "" if may_fence else "quorum was lost, or the view that wanted it"
            effects = run.finish(event.result, why_not=why_unneeded or why_not)
            return (*effects, *self._power_returns.begin(run.owed if run.may_switch_on else ()))
        else:
            run.is_paused = True
        return ()

    def _end_by_reset(self, run: FenceRun, view: View) -> None:
        """The watchdog had its time: the target is off, unless it is still to be seen."""
        if run.target in view.nodes and not self._has_booted(run):
            run.abandon(f"{run.target} is still there: its watchdog did not reset it")
        else:
            run.was_reset()

    def _revise_reset_wait(self, run: FenceRun, view: View) -> tuple[Effect, ...]:
        """Another view while a watchdog has its time: go on, begin anew, or give up.

        The time counts only where nobody can have seen the target meanwhile: where all come here
        straight from the view before. A target that has been a member all along no longer feeds
        its watchdog, if it has applied the entry that began its fencing.
        """
        direct = [each for each in view.proposal.hellos if each.last_view == self._last_view]
        is_direct = len(direct) == len(view.proposal.hellos)
        informed = {each.node for each in direct if each.position >= run.flight.position}
        run.reset_ms = max(run.reset_ms, self._timing.reset_ms(run.target))
        is_back = run.target in view.nodes and (run.is_for_loss or run.target not in informed)
        if not run.is_resetting:
            if is_back:
                run.stop_relying_on_reset()
            elif not is_direct or not excludes_others(view):
                run.cancel_reset_timer()
        elif self._has_booted(run):
            run.was_reset()
        elif is_back:
            is_needless = run.is_for_loss and not run.has_sent_command
            run.abandon(f"{run.target} came back", is_needless=is_needless)
        elif not excludes_others(view):
            run.abandon("quorum was lost while its watchdog had its time")
        elif not is_direct:
            return run.start_reset_timer()
        return ()

    def _has_booted(self, run: FenceRun) -> bool:
        row = self._state.nodes.get(run.target)
        return row is not None and row.boot_id != run.life.boot_id

    def _why_unneeded(self, run: FenceRun) -> str:
        """Say why no further command is needed: the target is back, or it is off."""
        row = self._state.nodes.get(run.target)
        if run.flight.action.task not in OFF_TASKS or row is None:
            return ""
        if (row.boot_id, row.incarnation) != (run.life.boot_id, run.life.incarnation):
            return f"{run.target} came back"
        if self._is_confirmed(run):
            return f"{run.target} is confirmed off by now"
        is_back = find_present(self._state, self._log.view, run.target) is not None
        is_final = run.incident.has_device_acted or run.incident.is_repeat
        may_end = is_back and run.is_for_loss and not is_final
        if may_end and may_stay(self._state, run.target, self._log.plans.limits):
            return f"{run.target} rejoined the cluster"
        return ""

    def view_established(self, happening: ViewEstablished) -> None:
        """Results are told anew, running watchdogs looked at; what nobody awaits is dropped.

        Not where a device was asked already, unless the next one only waits for its delay.
        """
        view = happening.view
        self._sent.clear()
        self._timing.view_established(view)
        losses = {x.target: x.incident for x in self._runs.values() if x.is_for_loss}
        self._stalls.view_established(view, losses)
        for ref, run in list(self._runs.items()):
            if ref not in self._state.flights and (run.is_delayed or not run.has_sent_command):
                del self._runs[ref]
            elif run.outcome is None and run.reset_ms:
                self._outlet.emit(*self._revise_reset_wait(run, view))
        self._last_view = view.id
        self._outlet.want(Turn.FENCINGS)

    def _update_incident(self, run: FenceRun) -> None:
        """Count a failed attempt; any other end also ends its incident."""
        if run.outcome is not None and not run.outcome.is_done and not run.outcome.is_needless:
            run.incident.failures += 1
        else:
            self._incidents.pop(_subject(run.flight.action), None)
            if run.is_for_loss and run.has_sent_command and self._has_booted(run):
                self._timing.await_reboot(run)

    def send_results(self) -> None:
        """Tell how fencings ended, each once in a view until that took effect."""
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


def _marks_of(run: FenceRun, view: View) -> AttributesSet:
    """Return the entry that notes by which devices a node was let in; all releases apply it."""
    devices = [device for level in run.levels for device in level if device.is_unfencing]
    values = ((UNFENCED_BY_ATTRIBUTE, say_marks(devices, run.target)),)
    return AttributesSet(view=view.id, request_id=RequestId(""), node=run.target, values=values)


def _subject(action: PlannedAction) -> tuple[NodeName, bool]:
    """Return what an incident is about: a node, and whether it is to be fenced or unfenced."""
    return action.node, action.task in OFF_TASKS
