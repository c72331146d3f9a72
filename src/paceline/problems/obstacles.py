"""What a cluster waits for that does not settle, in sentences: for those who wait for it."""

from collections.abc import Iterator, Mapping, Set
from shlex import quote

from paceline.display.problems import remedy_text
from paceline.display.reasons.causes import cause_text
from paceline.display.reasons.explanation import node_text
from paceline.display.status.history import task_text
from paceline.display.status.view import view_of
from paceline.model.explanation import Explanation, NodeExplanation
from paceline.model.health.problem import Problem, flattened
from paceline.model.identifiers import base_name
from paceline.model.reports import Report
from paceline.model.service.services import part_label
from paceline.model.snapshot import Snapshot
from paceline.model.status import ClusterStatus, FencingRecord, OperationOutcome
from paceline.problems.finder import find_problems
from paceline.problems.known import Known
from paceline.problems.nodes import ABSENT, ids_of
from paceline.problems.service_terms import owning_services
from paceline.scheduler.explain.explanation import explanations
from paceline.scheduler.explain.node_causes import node_explanations
from paceline.scheduler.run import run

OBSTACLES = (
    "blocked", "blocked-several", "cannot", "cannot-after", "cannot-ask", "cannot-with",
    "leaves-after-server", "no-quorum", "waits-for-fencing",
)  # fmt: skip
"""Causes for which something that is wanted does not happen."""
BLOCKING = (
    "corosync-blocked",
    "corosync-hung",
    "corosync-down",
    "node-silent",
    "address-awaited",
    "address-held",
)
NEED_OTHERS = ("no-quorum", "waiting-for-node")
"""The problems that hold up every command."""
RECENT_MS = 15 * 60_000
"""A fencing that failed before that says nothing of the device as it is now."""
UNBLOCKING = {"blocked": "cleanup", "blocked-several": "refresh"}
"""Causes that keep a node from leaving for ever, and the command that ends each."""


def obstacles(whole: Snapshot, *, names_services: bool = False) -> tuple[str | Report, ...]:
    """Return what is in the way; first, as reports with advice, what will not end by itself.

    With `names_services`, a line about a part of a service begins with that service, not an id.
    """
    owners = owning_services(whole.configuration) if names_services else {}
    labels = {part: part_label(service, part) for part, service in owners.items()}
    work = run(whole, with_reasons=True)
    nodes = node_explanations(work)
    leaving = {each.node for each in nodes if each.task == "do_shutdown"}
    known = Known(snapshot=whole, view=view_of(whole, updated_ms=whole.status.now_ms))
    problems = {each.id: each for each in flattened(find_problems(known))}
    # A node stops its resources without the others, too.
    codes = BLOCKING if whole.status.local_node in leaving else (*BLOCKING, *NEED_OTHERS)
    found = dict.fromkeys(
        (
            *(_first_advice(each) for each in problems.values() if each.code in codes),
            *(
                _of_node(each, whole.status, leaving, problems)
                for each in nodes
                if each.task != "do_shutdown"
            ),
            *_under_way(whole.status, labels),
            *(one for each in explanations(work) for one in _of_resource(each, leaving, labels)),
            *_of_leaving(whole.status, [each for each in nodes if each.task == "do_shutdown"]),
        )
    )
    return tuple(sorted(found, key=lambda each: isinstance(each, str)))


def _of_leaving(status: ClusterStatus, leaving: list[NodeExplanation]) -> Iterator[str]:
    active = {node.name for node in status.nodes if node.activations}
    for each in leaving:
        if status.is_losing_quorum and each.node not in active:
            yield f"{each.node} stays until the other nodes have finished: they need its vote."
        else:
            yield node_text(each)


def _endless(message: str, advice: str) -> Report:
    return Report(code="endless", message=message, advice=f"  {advice}")


def _first_advice(problem: Problem) -> str:
    return f"{problem.cause} {remedy_text(problem.remedies[0])}"


def _of_node(
    node: NodeExplanation, status: ClusterStatus, leaving: Set[str], problems: Mapping[str, Problem]
) -> str | Report:
    confirm = f"power the node off, then run:  pcs stonith confirm {quote(node.node)}"
    if not node.task:
        return _endless(node_text(node), confirm) if leaving else node_text(node)
    tries = [one for one in status.fencing if one.target == node.node]
    recent = [one.state for one in tries if abs(status.now_ms - one.completed_ms) < RECENT_MS]
    if node.task != "on" and recent[-2:] == ["failed", "failed"]:
        own = (problems[each] for each in ids_of(node.node, ABSENT) if each in problems)
        remedies = (remedy_text(remedy) for each in own for remedy in each.remedies)
        message = f"{node.node} must be fenced, but fencing keeps failing."
        return _endless(message, "\n  ".join(remedies) or confirm)
    return next((_fencing(one) for one in tries if one.state == "pending"), node_text(node))


def _fencing(record: FencingRecord) -> str:
    by = record.delegate or "the cluster"
    return f"{record.target}: fencing ({record.action}) by {by} is in progress."


def _under_way(status: ClusterStatus, labels: Mapping[str, str]) -> Iterator[str]:
    yield from (_fencing(one) for one in status.fencing if one.state == "pending")
    for node in status.nodes:
        for entry in node.history:
            if entry.outcome is OperationOutcome.PENDING:
                name = labels.get(base_name(entry.resource)) or entry.resource
                yield f"{name}: its {task_text(entry)} on {node.name} is in progress."


def _of_resource(
    resource: Explanation, leaving: Set[str], labels: Mapping[str, str]
) -> Iterator[str | Report]:
    name = base_name(resource.resource)
    holds_node = not leaving.isdisjoint(resource.nodes_now)
    for cause in resource.causes:
        if cause.code not in OBSTACLES:
            continue
        text = f"{labels.get(name) or resource.resource}: {cause_text(cause, name)}"
        if holds_node and cause.code in UNBLOCKING:
            command = f"pcs resource {UNBLOCKING[cause.code]} {quote(name)}"
            yield _endless(text, f"stop it manually, then run:  {command}")
        else:
            yield text
