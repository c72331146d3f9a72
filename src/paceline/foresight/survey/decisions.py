"""The scheduler for many cases: nearly all of a survey's time is its, so nothing is asked twice."""

from collections.abc import Mapping

from msgspec.structs import replace

from paceline.foresight.survey.faults import Fault, Faults
from paceline.foresight.survey.ring import Side
from paceline.foresight.survey.steady import Copy, Steady
from paceline.model.plan import ActionKind, Plan
from paceline.model.snapshot import Snapshot
from paceline.model.status import ClusterStatus
from paceline.scheduler import schedule


class Decisions:
    """Plans for one configuration."""

    def __init__(self, restarts: Mapping[Fault, Plan] | None = None) -> None:
        """`restarts`: the first plan after a service broke alone, where `is_restart` holds."""
        self._restarts = restarts or {}
        self._plans: dict[ClusterStatus, Plan] = {}

    def plan_for(self, snapshot: Snapshot) -> Plan:
        """Return the plan. Many faults look the same to those who are left: a crash, a cut."""
        # No plan depends on these, and the reports of databases cannot be hashed.
        key = replace(
            snapshot.status, checks=(), readiness=(), decisions=(), databases=(), reports=()
        )
        plan = self._plans.get(key)
        if plan is None:
            plan = self._plans[key] = schedule(snapshot)
        return plan

    def restarts(self, faults: Faults, side: Side) -> list[Plan]:
        """Return the restarts that are tried on a side before two faults are decided on together.

        None where they would get in each other's way.
        """
        plans = [self._restarts[each] for each in faults if each in self._restarts]
        touched = [copy for plan in plans for copy in _touched(plan)]
        is_apart = len(set(touched)) == len(touched)
        return plans if is_apart and all(copy.node in side for copy in touched) else []


def is_restart(steady: Steady, plan: Plan) -> bool:
    """Say whether a plan only stops and starts things where they are, in their roles."""
    return any(each.task == "start" for each in plan.actions) and all(
        Copy(each.resource, each.node, each.task == "promote") in steady.copies
        for each in plan.actions
        if each.kind is not ActionKind.PSEUDO
    )


def _touched(plan: Plan) -> dict[Copy, None]:
    real = (each for each in plan.actions if each.kind is ActionKind.RESOURCE)
    return dict.fromkeys(Copy(each.resource, each.node) for each in real)
