"""The decision whether to move a service, and the marks of its nodes, in sentences."""

from paceline.model.service.check_settings import DEADLINE_MS
from paceline.model.service.decision import Condition, Decision, Prospect, Reason, State
from paceline.model.snapshot import Snapshot
from paceline.services.failover.marks import BONUS, Mark, marks_of
from paceline.services.failover.rule import find_failover_rules
from paceline.services.readiness import find_obstacles

_TROUBLES = {
    Condition.NO_CARRIER: "An interface that it needs on {} is down.",
    Condition.CUT_OFF: "In its network, {} does not reach the hosts that another node reaches.",
    Condition.NO_ROUTE: "The default route of {} is gone.",
    Condition.COMMAND_FAILS: "The check command fails on {}.",
    Condition.BLOCKED: "The network works, but connections do not reach the server on {}.",
    Condition.REFUSING: "The server on {} refuses connections.",
    Condition.ERRORS: "The server on {} answers with errors.",
    Condition.HUNG: "The server on {} does not answer the check.",
    Condition.CRASHED: "The database on {} has crashed or hung.",
}
_REASONS = {
    Reason.NO_TROUBLE: "It stays until the nodes have confirmed a fault that a move can end.",
    Reason.TURNED_OFF: "Failover by the check is off, so the cluster does not move it.",
    Reason.UNMANAGED: "It is unmanaged or in maintenance, so the cluster does not move it.",
    Reason.UNOBSERVED: "The primary stays while the API service of {holder} reports nothing.",
    Reason.NEEDS_DOWN: "It stays, because it needs {needs}, which is down.",
    Reason.TOO_EARLY: "The cluster moves it if this lasts and another node may do better.",
    Reason.NO_BETTER_NODE: "It stays until another node could serve the clients.",
    Reason.BACKING_OFF: "Moving it has not helped. The cluster tries again after a pause.",
    Reason.NO_SAFE_HANDOVER: "It stays: the check moves a primary only if clients cannot connect "
    "and a standby can get all commits.",
    Reason.TARGET_IS_BETTER: "The cluster {moves} it to {targets}, which does not have this fault.",
    Reason.TRIAL: "The cluster {moves} it to {targets}, to see whether it works there.",
    Reason.TAKING_BACK: "Moving it has not helped, so the cluster {moves} it back to {targets}.",
}
_LOAD = (
    "Load may be the cause, so it stays at least until the check has got no right answer for "
    f"{DEADLINE_MS // 1000} seconds."
)
_PROSPECTS = {
    Prospect.DOUBTFUL: "{} is not ready, or cannot be asked.",
    Prospect.UNASKED: "The server on {} has not been asked yet.",
    Prospect.FAILS: "The server on {} fails the check too.",
    Prospect.NO_NETWORK: "The network of {} is no better.",
}
_MARKS: dict[str, str] = {
    Mark.NO_CARRIER: "its interface for the service is down",
    Mark.CUT_OFF: "it cannot reach the service's network",
    Mark.FAILED: "the service did not answer clients there",
    Mark.FAILED_EARLIER: "the service did not answer clients there a short time ago",
    Mark.CHECK_FAILS: "the check command fails there",
    Mark.NOT_READY: "it was not ready at the last decision",
}


def reason_text(reason: Reason) -> str:
    """Return the sentence for a reason that names no node."""
    return _REASONS[reason]


def action_text(decision: Decision) -> str:
    """Return what the cluster does about a trouble, and why."""
    action = _REASONS[decision.reason].format(
        holder=decision.holder,
        needs=" and ".join(decision.needs),
        targets=" or ".join(decision.targets),
        moves="is moving" if decision.state is State.MOVING else "wants to move",
    )
    if decision.reason is Reason.TOO_EARLY and decision.may_be_load:
        return f"{action} {_LOAD}"
    prospects = decision.prospects if decision.reason is Reason.NO_BETTER_NODE else ()
    return " ".join((action, *(_PROSPECTS[x].format(n) for n, x in prospects if x in _PROSPECTS)))


def decision_text(decision: Decision | None) -> str:
    """Return a service's trouble, and what the cluster does about it; "" if it has none."""
    if decision is None or decision.condition not in _TROUBLES:
        return ""
    return f"{_TROUBLES[decision.condition].format(decision.holder)} {action_text(decision)}"


def explain_marks(now: Snapshot, resource: str) -> dict[str, str]:
    """Return the nodes that a service avoids, each with a clause that says why."""
    if resource not in find_failover_rules(now.configuration):
        return {}
    obstacles, found = find_obstacles(now.status.readiness, resource), {}
    for node, mark in marks_of(now.status.nodes, resource).items():
        if mark == Mark.NOT_READY and obstacles.get(node):
            found[node] = f"it is not ready: {obstacles[node][0].text}"
        elif mark:
            found[node] = _MARKS.get(mark, "it is marked")
    return found


def rule_lines(now: Snapshot, resource: str, rule: str) -> list[str]:
    """Return what the score of a service's failover rule means, and which nodes lack it."""
    marks = marks_of(now.status.nodes, resource)
    return [
        f"The rule {rule} gives {BONUS} to each node that is not marked as unable to serve "
        "clients.",
        *(
            f"  {node} is marked '{marks[node]}', because {why}."
            for node, why in explain_marks(now, resource).items()
        ),
    ]
