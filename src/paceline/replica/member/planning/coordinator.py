"""Plan for the cluster, if this member is the coordinator (DESIGN 4).

When a new plan is needed, the coordinator halts the running one, hands the configuration and the
status to the scheduler, and sends the result as a `Planned` entry. It dispatches nothing: each
member runs its own actions when the log releases them (`execution`). `coordination` holds the state
of this cycle; this module adds the entries, effects and timers.

A plan is needed when an entry has changed something that the scheduler reads, or when time alone
may change the result (a *recheck*).

Before it plans in a view with quorum, the coordinator also *bootstraps* the configuration: it adds
missing `<node>` elements and the properties that the cluster maintains itself.
"""

from collections.abc import Callable

from msgspec.structs import replace

from paceline.model.identifiers import NodeId, NodeName, RequestId
from paceline.model.replan_reasons import replan_text
from paceline.model.status import ChangeOrigin, ClusterStatus
from paceline.replica.effects import ComputePlan, KeepPlanInput
from paceline.replica.events import PlanComputed
from paceline.replica.identity import Identity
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
from paceline.replica.member.outlet import Outlet, Timer, Turn
from paceline.replica.member.planning.coordination import CLOSING_MS_MAX, Coordination
from paceline.replica.member.planning.copy_limits import LimitsReader
from paceline.replica.member.requests.cib_root import (
    BOOTSTRAP_CLIENT,
    BOOTSTRAP_USER,
    EpochError,
    bootstrap,
    has_nodes,
    stamp,
)
from paceline.replica.member.settings import SettingsReader
from paceline.replica.member.views.node_waits import NodeWaits

THROTTLE_MS = 1000
"""The pause before planning is tried again, when plans follow each other too quickly."""


class Coordinator:
    """Drives the planning cycle. It sends nothing unless this member is the view's coordinator."""

    def __init__(
        self,
        identity: Identity,
        log: Log,
        outlet: Outlet,
        settings: SettingsReader,
        waits: NodeWaits,
        read_status: Callable[[], ClusterStatus],
    ) -> None:
        """Begin idle. `read_status` returns the status that the scheduler is given."""
        self._identity = identity
        self._log = log
        self._outlet = outlet
        self._settings = settings
        self._waits = waits
        self._read_status = read_status
        self._coordination = Coordination()
        self._recheck_at_ms = 0
        """The wall-clock time at which the last plan asks for a recheck, or 0. Set by `plan_began`,
        and cleared when that time has come or the view changes."""
        self._bootstrap_sent: tuple[str, str] = ("", "")
        """The last view in which a bootstrap was considered, and the version on which the sent
        change is based; that is empty if none was sent. Cleared if the change is refused."""
        self._bootstrapped: tuple[bytes, tuple[tuple[NodeId, NodeName], ...]] = (b"", ())
        """The last configuration and node list that needed no bootstrap. It saves parsing them
        again in the next view."""
        self._limits = LimitsReader()
        self._input: KeepPlanInput | None = None
        """The scheduler's last input. Cleared when it is saved for a bug report, or the view
        changes."""
        self._recheck_timer = Timer(name="recheck", owner=self._recheck_is_due)
        self._attribute_timer = Timer(name="attributes", owner=self._recheck_is_due)
        self._closing_timer = Timer(name="closing", owner=self._closing_is_over)
        self._throttle_timer = Timer(name="calm", owner=self._request_turn)
        self._retry_timer = Timer(name="scheduler-retry", owner=self._request_turn)

    @property
    def is_wanted(self) -> bool:
        """Whether a new plan is needed."""
        return self._coordination.is_wanted(self._log.plans)

    @property
    def is_idle(self) -> bool:
        """Whether no plan is needed, being computed, waiting for its delivery, or running."""
        coordination = self._coordination
        run = self._log.plans.run
        is_asking = coordination.computing is not None or coordination.is_plan_sent
        return not is_asking and not self.is_wanted and (run is None or run.is_complete)

    def view_changed(self, _: ViewClosed | ViewEstablished) -> None:
        """Discard the planning and its timers, which were valid only in the previous view."""
        self._coordination.begin_view()
        self._input = None
        self._recheck_at_ms = 0
        self._outlet.cancel_timer(self._recheck_timer)
        self._outlet.cancel_timer(self._closing_timer)

    def plan(self) -> None:
        """Take the next step of the planning cycle. This is the component's turn."""
        self._limits.see(self._log.state.configuration.value)
        if self._prepare_to_plan():
            self._ask_scheduler()
        if self._recheck_at_ms:
            self._outlet.want(Turn.PLAN)  # Check the wall clock again after the next event.

    def _prepare_to_plan(self) -> bool:
        """Return whether to call the scheduler now. If not, begin the step that must come first.

        In order, a plan waits for a daemon that may return (`node_waits`), the bootstrap, the halt
        of the running plan, the pause after a failure, the closing notifications, and the throttle.
        """
        view = self._log.view
        plans = self._log.plans
        planning = self._coordination
        if view is None or view.coordinator != self._identity.node:
            return False
        self._check_wall_clock()
        if not self.is_wanted or self._waits.is_daemon_awaited:
            return False
        if self._bootstrap_if_needed(view):
            return False
        number = planning.plan_to_halt(plans)
        if number is not None:
            planning.halt_sent = number
            self._outlet.send(Halted(view=view.id, plan=number))
            return False
        if not planning.may_compute(plans) or planning.is_resting(self._outlet.now_ms):
            return False
        if planning.is_closing(plans):
            self._outlet.set_timer_once(self._closing_timer, CLOSING_MS_MAX)
            return False
        self._outlet.cancel_timer(self._closing_timer)
        if planning.is_too_busy(self._outlet.now_ms):
            if not self._outlet.has_timer(self._throttle_timer):
                why = replan_text(self._log.state.core.value.wanted_why)
                self._outlet.note(
                    "warning", "planning-often", f"the scheduler is running repeatedly: {why}"
                )
                self._outlet.set_timer(self._throttle_timer, THROTTLE_MS)
            return False
        return True

    def _check_wall_clock(self) -> None:
        """Recheck if the wall clock has reached the plan's recheck time.

        The timer uses the boot-time clock, so it would be late if the wall clock was set forward.
        """
        if self._recheck_at_ms and self._outlet.wall_ms >= self._recheck_at_ms:
            self._recheck_at_ms = 0
            self._outlet.cancel_timer(self._recheck_timer)
            self._coordination.is_recheck_due = True

    def _ask_scheduler(self) -> None:
        """Hand the current configuration and status to the scheduler."""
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
        """Send the scheduler's plan unless it is outdated, or schedule a retry if it has failed.

        The log does not read the configuration, so the entry also carries the interlock's limits
        and the cluster properties that apply to the plan.
        """
        self._request_turn()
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
        return self._limits.read(state.configuration.value, state.activations.values())

    def _failed(self, why: str) -> None:
        """Log a failure of the scheduler, and set the timer for the next attempt."""
        wait_ms = self._coordination.failed(why, self._outlet.now_ms)
        text = f"{why}; retrying in {wait_ms // 1000} s"
        self._outlet.note("error", "scheduler-failed", text)
        self._outlet.set_timer(self._retry_timer, wait_ms)

    def internals(self) -> dict[str, str]:
        """Return the planning state, for `status --internals`."""
        planning = self._coordination
        failures_text = (
            f"{planning.failures} in a row: {planning.last_error}" if planning.failures else ""
        )
        return {"plan-wanted": self._wanted_why(), "scheduler-failures": failures_text}

    def _wanted_why(self) -> str:
        return self._log.state.core.value.wanted_why if self.is_wanted else ""

    def plan_began(self, _: PlanBegan) -> None:
        """Set the recheck timer: to the plan's recheck time or `cluster-recheck-interval`.

        The earlier of the two counts.
        """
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
            self._outlet.set_timer(self._recheck_timer, min(waits))

    def interlock_refused(self, _: InterlockRefused) -> None:
        """Save the scheduler's input for a bug report, at most once for each computation."""
        if self._input is not None:
            self._outlet.emit(self._input)
            self._input = None

    def attributes_settle(self, happening: AttributesSettle) -> None:
        """Plan after the delay of an attribute change. Each further change restarts the delay."""
        self._outlet.set_timer(self._attribute_timer, happening.delay_ms)

    def _recheck_is_due(self) -> None:
        """Request a plan because a timer has fired, if this member is the coordinator."""
        view = self._log.view
        if view is not None and view.coordinator == self._identity.node:
            self._coordination.is_recheck_due = True
            self._request_turn()

    def _closing_is_over(self) -> None:
        """Stop waiting for the closing notifications of the halted plan."""
        self._coordination.is_closing_over = True
        self._request_turn()

    def _request_turn(self) -> None:
        self._outlet.want(Turn.PLAN)

    def refused(self, happening: Refused) -> None:
        """Allow a plan, a halt or a bootstrap to be sent again, after the log has refused it."""
        entry = happening.entry
        if isinstance(entry, Planned):
            self._coordination.plan_came_back()
        elif isinstance(entry, Halted):
            self._coordination.halt_sent = None
        elif isinstance(entry, Changed) and not entry.request_id:
            self._bootstrap_sent = ("", "")  # Another change came first, so check again.

    def _bootstrap_if_needed(self, view: View) -> bool:
        """Send the bootstrap change if one is needed. Return whether planning must wait for it.

        Nothing is sent in a view that refuses changes: without quorum, or while a node is awaited.
        """
        if not view.is_quorate or self._log.awaited:
            return False
        version = self._log.state.core.value.version
        configuration = self._log.state.configuration.value
        if self._bootstrap_sent[0] == view.id:
            if self._bootstrap_sent[1] == version:
                return True  # The change has not been delivered yet.
            # Repeat it within a view only if a member's `<node>` is missing, as after a restore of
            # another cluster's configuration. An absent node may be about to be removed.
            if has_nodes(configuration, view.nodes):
                return False
        self._bootstrap_sent = (view.id, "")
        hellos = view.proposal.hellos
        nodes = configured_nodes(hellos) or tuple((hello.node_id, hello.node) for hello in hellos)
        if self._bootstrapped[0] is configuration and self._bootstrapped[1] == nodes:
            return False
        changed = self._bootstrap(configuration, nodes)
        if changed is None:
            self._bootstrapped = (configuration, nodes)
            return False
        self._bootstrap_sent = (view.id, version)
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

    def _bootstrap(
        self, configuration: bytes, nodes: tuple[tuple[NodeId, NodeName], ...]
    ) -> bytes | None:
        """Return the bootstrapped configuration; None if it is complete or cannot be parsed."""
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
