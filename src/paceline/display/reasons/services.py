"""`why` of a service that `service add` has made, without its scores, rules and marks."""

from collections.abc import Iterator, Sequence
from shlex import join

from msgspec.structs import replace

from paceline.display.checks import check_text
from paceline.display.decisions import decision_text, explain_marks
from paceline.display.problems import names_text
from paceline.display.reasons.causes import HELD, cause_text, leaving_text, why_stopped
from paceline.display.reasons.scores import contribution_text
from paceline.display.reasons.stateless import stateless_lines
from paceline.model.explanation import Explanation, NodeVerdict
from paceline.model.identifiers import base_name
from paceline.model.service.decision import State, find_decision
from paceline.model.service.services import Service
from paceline.model.snapshot import Snapshot
from paceline.model.values.scores import MINUS_INFINITY
from paceline.services.checks.results import verdict_of
from paceline.services.readiness import find_obstacles

BY_SCORES = ("better", "less-loaded", "promoted", "outranked")
_WAITS = ("awaits-network", "awaits-server", "leaves-after-server")


def without_scores(explanation: Explanation) -> Explanation:
    """Leave out the comparison of the nodes. `refusal_lines` names those that cannot run it."""
    causes = tuple(each for each in explanation.causes if each.code not in BY_SCORES)
    return replace(explanation, causes=causes, verdicts=())


def refusal_lines(parts: Sequence[Explanation], asked: str | None) -> Iterator[str]:
    """Yield why the node `asked` cannot run a service, or why none can run one of its parts."""
    homeless = [each for each in parts if not each.node_next and not why_stopped(each.causes)]
    for lead in (homeless or (parts if asked else ()))[:1]:
        copies = {x.node_next for x in parts if base_name(x.resource) == base_name(lead.resource)}
        for each in lead.verdicts:
            if each.refusal and asked in (None, each.node) and each.node not in copies:
                yield f"{each.node} cannot run it: {_refusal_text(each)}."


def is_staying(parts: Sequence[Explanation], node: str) -> bool:
    """Say whether the cluster is going to leave a service's resources on a node as they are."""
    return all(
        each.node_next == node
        and all(step.task == "monitor" for step in each.steps)
        and not any(cause.code in _WAITS for cause in each.causes)
        for each in parts
        if node in each.nodes_now
    )


def staying_lines(
    now: Snapshot, service: Service, parts: Sequence[Explanation], node: str, asked: str | None
) -> Iterator[str]:
    """Yield why a service stays on `node`, and how the node `asked` or all others stand."""
    main, name = service.resources[0], service.name
    here = [each for each in parts if node in each.nodes_now]
    held = [cause_text(x, each.resource) for each in here for x in each.causes if x.code in HELD]
    verdict = verdict_of([each for each in now.status.checks if each.resource == main])
    trouble = decision_text(find_decision(now.status.decisions, main))
    if verdict is not None and verdict.problem:
        yield f"{name} runs on {node}, but {check_text(verdict)}."
    elif trouble or held:
        yield f"{name} runs on {node}."
    else:
        yield f"{name} stays on {node} because it is {'healthy' if verdict else 'running'} there."
    yield from filter(None, (trouble, *held[:1]))
    yield from _standby_lines(now, service, parts, here[0], asked)
    yield from stateless_lines(here[0])


def outage_text(service: Service, parts: Sequence[Explanation]) -> str:
    """Return what follows for a service whose outage a problem explains."""
    promoted, started = (
        {each.node_next for each in parts if any(step.task == task for step in each.steps)}
        for task in ("promote", "start")
    )
    nodes = promoted or started
    if len(nodes) != 1 or not (node := nodes.pop()):
        return f"{service.name} is down."
    return f"{service.name} is down. The cluster is going to start it on {node}."


def trouble_lines(now: Snapshot, service: Service, parts: Sequence[Explanation]) -> Iterator[str]:
    """Yield the trouble of a service that is moving or down, and the nodes that it avoids."""
    main = service.resources[0]
    decision = find_decision(now.status.decisions, main)
    is_starting = any(step.task in ("start", "promote") for each in parts for step in each.steps)
    # The decision to move outlasts a start that has failed.
    if decision is not None and (is_starting or decision.state is not State.MOVING):
        yield from filter(None, [decision_text(decision)])
    for node, why in explain_marks(now, main).items():
        yield f"{service.name} avoids {node}, because {why}."


def _standby_lines(
    now: Snapshot,
    service: Service,
    parts: Sequence[Explanation],
    lead: Explanation,
    asked: str | None,
) -> Iterator[str]:
    main, free = service.resources[0], []
    marks, obstacles = explain_marks(now, main), find_obstacles(now.status.readiness, main)
    siblings = (x for x in parts if base_name(x.resource) == base_name(lead.resource))
    copies = {node for each in siblings for node in each.nodes_now}
    others = (each for each in lead.verdicts if each.node not in lead.nodes_now)
    for each in (one for one in others if asked in (None, one.node)):
        if each.refusal and each.node not in copies:
            yield f"{each.node} cannot run it: {_refusal_text(each)}."
        elif each.node in marks:
            yield f"{service.name} avoids {each.node}, because {marks[each.node]}."
        elif obstacles.get(each.node):
            yield f"{each.node} is not ready: {obstacles[each.node][0].text.rstrip('.')}."
        else:
            free.append(each.node)
    if free:
        yield f"{names_text(free)} {'is its standby' if len(free) == 1 else 'are its standbys'}."
    if free and asked and not any(each.code in HELD for each in lead.causes):
        yield f"To move it there:  {join(('paceline', 'service', 'move', service.name, asked))}"


def _refusal_text(verdict: NodeVerdict) -> str:
    own = [each for each in verdict.reasons if each.score <= MINUS_INFINITY]
    bans = [reason for _, reason in verdict.inherited] or own
    if verdict.refusal == "banned" and any(each.code == "failures" for each in bans):
        return "it has failed there"
    if verdict.refusal == "banned" and bans:
        return "; ".join(dict.fromkeys(map(contribution_text, bans)))
    if verdict.refusal == "unclean":
        return "the node must be fenced first"
    return f"the node {leaving_text(verdict.refusal)}"
