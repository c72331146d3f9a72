"""The scheduler as the tests call it: each plan is also checked against the safety rules."""

from paceline import scheduler
from paceline.model.plan import Plan
from paceline.model.snapshot import Snapshot
from paceline.sim.plan_rules import check_plan


def schedule(snapshot: Snapshot) -> Plan:
    """Return the plan; fail if it breaks a rule."""
    plan = scheduler.schedule(snapshot)
    violations = check_plan(snapshot, plan)
    assert not violations, "\n".join(map(str, violations))
    return plan
