"""The coordinator at work: Halt, ask the scheduler, send the plan, complete the configuration."""

from collections.abc import Callable

from msgspec.structs import replace

from paceline.model.identifiers import NodeId, NodeName, RequestId
from paceline.model.status import ChangeOrigin, ClusterStatus
from paceline.replica.effects import ComputePlan, KeepPlanInput
from paceline.replica.events import PlanComputed
from paceline.replica.identity import Identity
from paceline.replica.log.apply_activations import WITH_NEIGHBOURS
from paceline.replica.log.entries import Changed, Halted, Planned
from paceline.replica.log.happenings import (
    AttributesSettle,
    InterlockRefused,
    PlanBegan,
    Refused,
    ViewClosed,
    ViewEstablished,
)
from paceline.replica.log.interlock import Limits
from paceline.replica.log.log import Log
from paceline.replica.log.views import View, configured_nodes
from paceline.replica.member.cib_root import (
    BOOTSTRAP_CLIENT,
    BOOTSTRAP_USER,
    EpochError,
    bootstrap,
    has_nodes,
    stamp,
)
from paceline.replica.member.coordination import CLOSING_MS_MAX, Coordination
from paceline.replica.member.copy_limits import LimitsReader
from paceline.replica.member.node_waits import NodeWaits
from paceline.replica.member.outlet import Outlet, Timer, Turn
from paceline.replica.member.settings import SettingsReader

CALM_MS = 1000
"""How long planning pauses where plan follows plan."""


class Coordinator:
    """Planning on this member: idle unless it is the coordinator."""

    def __init__(
        self,
        identity: Identity,
        log: Log,
        outlet: Outlet,
        settings: SettingsReader,
        waits: NodeWaits,
        read_status: Callable[[], ClusterStatus],
    ) -> None:
        """Begin with nothing wanted; `read_status` gives what the scheduler is asked about."""
        self._identity = identity
        self._log = log
        self._outlet = outlet
        self._settings = settings
        self._waits = waits
        self._read_status = read_status
        self._coordination = Coordination()
        self._recheck_at_ms = 0
        """When time alone may change the plan, by the wall clock; 0 for never."""
        self._completing: tuple[str, str] = ("", "")
        self._complete_for: tuple[bytes, tuple[tuple[NodeId, NodeName], ...]] = (b"", ())
        self._limits = LimitsReader()
        self._input: KeepPlanInput | None = None
        """What the scheduler was asked last in this view, until it is saved."""
        self._recheck = Timer(name="recheck", owner=self._recheck_is_due)
        self._settled = Timer(name="attributes", owner=self._recheck_is_due)
        self._closing = Timer(name="closing", owner=self._closing_is_over)
        self._calm = Timer(name="calm", owner=self._go_on)
        self._retry = Timer(name="scheduler-retry", owner=self._go_on)

    @property
    def is_wanted(self) -> bool:
        """Say whether another plan is wanted."""
        return self._coordination.is_wanted(self._log.plans)

    @property
    def is_idle(self) -> bool:
        """Say whether no plan is wanted, asked for or under way."""
        coordination = self._coordination
        run = self._log.plans.run
        is_asking = coordination.computing is not None or coordination.is_plan_sent
        # A halted plan gets a successor. Only the coordinator knows of a recheck that calls for it.
        is_over = run is None or (run.is_complete and not run.is_halted.value)
        return not is_asking and not self.is_wanted and is_over

    def view_changed(self, _: ViewClosed | ViewEstablished) -> None:
        """What was computed for another view is void, and so are its timers."""
        self._coordination.begin_view()
        self._input = None
        self._recheck_at_ms = 0
        self._outlet.cancel_timer(self._recheck)
        self._outlet.cancel_timer(self._closing)

    def plan(self) -> None:
        """Ask the scheduler for a plan of the state as it is now, where one is wanted."""
        self._limits.see(self._log.state.configuration.value)
        if self._may_ask():
            self._ask_scheduler()
        if self._recheck_at_ms:
            self._outlet.want(Turn.PLAN)  # The wall clock may be set: it is looked at again.

    def _may_ask(self) -> bool:
        """Say whether the scheduler is to be asked now; do what must come before."""
        view = self._log.view
        plans = self._log.plans
        planning = self._coordination
        if view is None or view.coordinator != self._identity.node:
            return False
        self._look_at_clock()
        if not self.is_wanted or self._waits.is_daemon_awaited:
            return False
        if self._completes_configuration(view):
            return False
        number = planning.plan_to_halt(plans)
        if number is not None:
            planning.halt_sent = number
            self._outlet.send(Halted(view=view.id, plan=number))
            return False
        if not planning.may_compute(plans) or planning.is_resting(self._outlet.now_ms):
            return False
        if planning.is_closing(plans):
            self._outlet.set_timer_once(self._closing, CLOSING_MS_MAX)
            return False
        self._outlet.cancel_timer(self._closing)
        if planning.is_too_busy(self._outlet.now_ms):
            if not self._outlet.has_timer(self._calm):
                why = self._log.state.core.value.wanted_why
                self._outlet.note(
                    "warning", "planning-often", f"the scheduler is running repeatedly: {why}"
                )
                self._outlet.set_timer(self._calm, CALM_MS)
            return False
        return True

    def _look_at_clock(self) -> None:
        """Notice a wall clock that was set forward: the timer runs by the boot-time clock."""
        if self._recheck_at_ms and self._outlet.wall_ms >= self._recheck_at_ms:
            self._recheck_at_ms = 0
            self._outlet.cancel_timer(self._recheck)
            self._coordination.is_recheck_due = True

    def _ask_scheduler(self) -> None:
        core = self._log.state.core.value
        status = replace(self._read_status(), unnotified=self._log.state.unnotified.values())
        self._input = KeepPlanInput(
            configuration=self._log.state.configuration.value, status=status
        )
        self._outlet.emit(
            ComputePlan(
                token=self._coordination.begin_computing(core.position, self._outlet.now_ms),
                version=core.version,
                configuration=self._input.configuration,
                status=self._input.status,
            )
        )

    def computed(self, event: PlanComputed) -> None:
        """The scheduler answered."""
        self._go_on()
        view = self._log.view
        is_awaited = self._coordination.is_awaited(event.token)
        based = self._coordination.take_plan(event.token, event.plan, self._log.plans)
        if event.plan is None and is_awaited:
            self._failed(event.error or "the scheduler returned no plan")
        elif event.plan is not None and based is not None and view is not None:
            settings = self._settings.read()
            self._outlet.send(
                Planned(
                    view=view.id,
                    number=self._log.state.core.value.plans + 1,
                    based_position=based,
                    plan=event.plan,
                    time_ms=self._outlet.wall_ms,
                    limits=self._read_limits(),
                    is_fencing_on=settings.is_fencing_on,
                    is_allowed_without_quorum=settings.no_quorum_policy == "ignore",
                )
            )

    def _read_limits(self) -> Limits:
        state = self._log.state
        return self._limits.read(
            state.configuration.value,
            state.activations.values(),
            with_neighbours=state.core.value.level >= WITH_NEIGHBOURS,
        )

    def _failed(self, why: str) -> None:
        wait_ms = self._coordination.failed(why, self._outlet.now_ms)
        text = f"{why}; retrying in {wait_ms // 1000} s"
        self._outlet.note("error", "scheduler-failed", text)
        self._outlet.set_timer(self._retry, wait_ms)

    def internals(self) -> dict[str, str]:
        """Return figures for people."""
        planning = self._coordination
        words = f"{planning.failures} in a row: {planning.last_error}" if planning.failures else ""
        return {"plan-wanted": self._wanted_why(), "scheduler-failures": words}

    def _wanted_why(self) -> str:
        return self._log.state.core.value.wanted_why if self.is_wanted else ""

    def plan_began(self, _: PlanBegan) -> None:
        """A plan was accepted: look again when time alone could change it."""
        self._coordination.plan_came_back()
        run = self._log.plans.run
        view = self._log.view
        if run is None or view is None or view.coordinator != self._identity.node:
            return
        self._recheck_at_ms = run.head.recheck_at_ms
        recheck_ms = self._settings.read().recheck_ms
        waits = [recheck_ms] if recheck_ms else []
        if run.head.recheck_at_ms:
            waits.append(max(0, run.head.recheck_at_ms - self._outlet.wall_ms))
        if waits:
            self._outlet.set_timer(self._recheck, min(waits))

    def interlock_refused(self, _: InterlockRefused) -> None:
        """Save the input of the plan, once."""
        if self._input is not None:
            self._outlet.emit(self._input)
            self._input = None

    def attributes_settle(self, happening: AttributesSettle) -> None:
        """Attributes changed: the next plan waits for more of them, each time anew."""
        self._outlet.set_timer(self._settled, happening.delay_ms)

    def _recheck_is_due(self) -> None:
        """Time alone may have changed what is to be done."""
        view = self._log.view
        if view is not None and view.coordinator == self._identity.node:
            self._coordination.is_recheck_due = True
            self._go_on()

    def _closing_is_over(self) -> None:
        """The last plan's notifications took too long."""
        self._coordination.is_closing_over = True
        self._go_on()

    def _go_on(self) -> None:
        self._outlet.want(Turn.PLAN)

    def refused(self, happening: Refused) -> None:
        """An entry of ours was refused in its own view: what it was for may be tried again."""
        entry = happening.entry
        if isinstance(entry, Planned):
            self._coordination.plan_came_back()
        elif isinstance(entry, Halted):
            self._coordination.halt_sent = None
        elif isinstance(entry, Changed) and not entry.request_id:
            self._completing = ("", "")  # Somebody was faster: look again.

    def _completes_configuration(self, view: View) -> bool:
        """Say whether the configuration lacks nodes or our own properties, and send it if so."""
        if not view.is_quorate or self._log.awaited:
            return False
        version = self._log.state.core.value.version
        configuration = self._log.state.configuration.value
        if self._completing[0] == view.id:
            if self._completing[1] == version:
                return True  # It is on its way.
            # Later only where it was replaced by one of elsewhere: then a node that is here lacks.
            # A node that is away may be about to be removed.
            if has_nodes(configuration, view.nodes):
                return False
        self._completing = (view.id, "")
        hellos = view.proposal.hellos
        nodes = configured_nodes(hellos) or tuple((hello.node_id, hello.node) for hello in hellos)
        if self._complete_for[0] is configuration and self._complete_for[1] == nodes:
            return False
        changed = self._complete(configuration, nodes)
        if changed is None:
            self._complete_for = (configuration, nodes)
            return False
        self._completing = (view.id, version)
        self._outlet.send(
            Changed(
                view=view.id,
                request_id=RequestId(""),
                based_on=version,
                configuration=changed,
                origin=self._origin(),
                time_ms=self._outlet.wall_ms,
            )
        )
        return True

    def _origin(self) -> ChangeOrigin:
        return ChangeOrigin(
            time_ms=self._outlet.wall_ms,
            user=BOOTSTRAP_USER,
            client=BOOTSTRAP_CLIENT,
            node=self._identity.node,
        )

    def _complete(
        self, configuration: bytes, nodes: tuple[tuple[NodeId, NodeName], ...]
    ) -> bytes | None:
        try:
            wanted = bootstrap(
                configuration,
                nodes=nodes,
                cluster_name=self._log.state.core.value.cluster_name,
                version=self._identity.version,
            )
            if wanted is None:
                return None
            return stamp(wanted, configuration, self._origin(), self._outlet.wall_ms)
        except EpochError as problem:
            self._outlet.note("error", "configuration-unreadable", str(problem))
            return None
