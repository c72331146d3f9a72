"""Detect plans that keep repeating an operation without progress, and name the likely cause.

Such a loop, for example from an agent that changes an attribute in every run, is otherwise hard to
see: each single plan looks fine. So this module counts how often each operation is released, and
what requested the new plans meanwhile.

All counts are reset when the cluster becomes idle or the view changes. A resource's counts are also
reset when it gets an operation that it has not had since then, because that is progress.

Every member sees the same entries, so all report the same. Nothing here is replicated, or changes a
decision.
"""

from collections import deque

from paceline.model.identifiers import base_name
from paceline.model.plan import ActionKind
from paceline.model.replan_reasons import replan_text
from paceline.model.status import OperationOutcome, Repetition
from paceline.replica.log.happenings import (
    AttributeChanged,
    FlightBegan,
    PlanBegan,
    PlanEnded,
    ResourceReported,
    ViewClosed,
    ViewEstablished,
)
from paceline.replica.log.log import Log
from paceline.replica.member.outlet import Outlet

RUNS_MAX = 6
"""An operation is reported when it has been released this often without progress."""
PLANS_FORGOTTEN_AFTER = 10
"""A report is withdrawn when this many plans in a row have not repeated the operation."""
REPORTS_MAX = 20
CAUSES_MAX = 100
"""These two limit the size of the status, and the memory."""
PLANS_KEPT = 20
"""For each cause, how many of the last plans that it interrupted are remembered."""

_COUNTED_APART = ("attributes of ", " did not end as planned")
"""Reasons for a plan that `plan_began` ignores. `attribute_changed` and `resource_reported` count
them, because those know the details."""

_Operation = tuple[str, str, str, int]
"""Task, notification, node and interval."""


class ProgressWatch:
    """Counts the operations of each resource since the cluster was last idle."""

    def __init__(self, log: Log, outlet: Outlet) -> None:
        """Begin with no counts. `_forget` returns to that state."""
        self._log = log
        self._outlet = outlet
        self._runs: dict[str, dict[_Operation, int]] = {}
        """By resource, how often each operation was released. Counted by `flight_began`."""
        self._first_plans: dict[str, int] = {}
        """By resource, the plan in which it last made progress."""
        self._causes: dict[str, deque[int]] = {}
        """By cause, the numbers of the plans that it interrupted. Added by `_count_cause`."""
        self._reported: dict[str, tuple[Repetition, int]] = {}
        """By resource, its report and the last plan that repeated an operation. Removed when the
        resource makes progress, or after `PLANS_FORGOTTEN_AFTER`."""

    @property
    def repetitions(self) -> tuple[Repetition, ...]:
        """The operations that are being repeated, at most one for each resource."""
        return tuple(repetition for repetition, _ in self._reported.values())

    def view_changed(self, _: ViewClosed | ViewEstablished) -> None:
        """Reset the counts, because a new view is a good reason to repeat operations."""
        self._forget()

    def plan_ended(self, _: PlanEnded) -> None:
        """Reset the counts if no other plan is needed, because the cluster is then idle."""
        if not self._log.plans.is_wanted:
            self._forget()

    def plan_began(self, happening: PlanBegan) -> None:
        """Count the reason for a new plan, and withdraw the reports that no longer apply."""
        core = self._log.state.core.value
        change = core.last_change
        if core.wanted_why == "the configuration changed" and change.client:
            self._count_cause(f"{change.client} on {change.node} changed the configuration")
        elif not any(part in core.wanted_why for part in _COUNTED_APART):
            self._count_cause(replan_text(core.wanted_why))
        self._reported = {
            name: report
            for name, report in self._reported.items()
            if happening.number - report[1] <= PLANS_FORGOTTEN_AFTER
        }

    def attribute_changed(self, happening: AttributeChanged) -> None:
        """Count a change of an attribute as a cause."""
        self._count_cause(f"the attribute {happening.name} of {happening.node} changed")

    def resource_reported(self, happening: ResourceReported) -> None:
        """Count an unexpected result as a cause."""
        row = happening.row
        if row.outcome is OperationOutcome.DONE:
            is_unexpected = row.rc != row.target_rc
        else:
            is_unexpected = row.outcome is not OperationOutcome.PENDING
        if is_unexpected:
            what = f"{row.task} of {base_name(row.resource)} on {happening.node}"
            self._count_cause(f"the {what} failed")

    def flight_began(self, happening: FlightBegan) -> None:
        """Count a released operation, and report it once when it reaches `RUNS_MAX`."""
        action = happening.flight.action
        if action.kind is not ActionKind.RESOURCE:
            return  # Repeated failures of fencing are reported elsewhere.
        name = base_name(action.resource)
        operation = (action.task, action.notify, action.node, action.interval_ms)
        runs = self._runs.setdefault(name, {})
        core = self._log.state.core.value
        if operation not in runs:
            self._first_plans[name] = core.plans
            self._reported.pop(name, None)
            runs.update(dict.fromkeys(runs, 1))
        runs[operation] = runs.get(operation, 0) + 1
        if runs[operation] < RUNS_MAX:
            return
        if name in self._reported:
            self._reported[name] = (self._reported[name][0], core.plans)
        elif len(self._reported) < REPORTS_MAX:
            is_probe = action.task == "monitor" and not action.interval_ms
            task = f"{action.notify} notification" if action.notify else action.task
            repetition = Repetition(
                resource=name,
                task="probe" if is_probe else task,
                node=action.node,
                cause=self._find_cause(name),
            )
            self._reported[name] = (repetition, core.plans)
            self._outlet.note("warning", "no-progress", repetition.describe())

    def _count_cause(self, cause: str) -> None:
        """Count a cause once for each plan, however often it occurs meanwhile."""
        if cause in self._causes or len(self._causes) < CAUSES_MAX:
            plans = self._causes.setdefault(cause, deque(maxlen=PLANS_KEPT))
            if (plan := self._log.state.core.value.plans) not in plans:
                plans.append(plan)

    def _find_cause(self, resource: str) -> str:
        """Return the most frequent cause that came with at least `RUNS_MAX / 2` of the plans.

        A failure of the resource itself is preferred. The text is empty if no cause is that
        frequent.
        """
        first = self._first_plans[resource]
        counts = {cause: sum(at >= first for at in plans) for cause, plans in self._causes.items()}
        frequent = [cause for cause, count in counts.items() if count >= RUNS_MAX // 2]
        own = [each for each in frequent if f" of {resource} on " in each]
        return max(own or frequent, key=counts.__getitem__, default="")

    def _forget(self) -> None:
        self._runs, self._first_plans, self._causes, self._reported = {}, {}, {}, {}
