"""`why NODE`: what happens to a node, and why it was last fenced."""

from msgspec import to_builtins

from paceline.commands.request.contract import Outcome, Ports, Request
from paceline.commands.request.history import find_named_episode
from paceline.commands.request.incidents import all_episodes, whole_episode
from paceline.commands.request.output_format import as_json, wants_json
from paceline.commands.request.recent_past import find_last_fencing
from paceline.display.reasons.explanation import node_text
from paceline.display.reasons.fencing import fencing_sentence, last_tries, reset_text
from paceline.display.reasons.problems import problem_lines, problems_about
from paceline.display.reasons.records import node_task_record
from paceline.display.status.activations import blocking_records
from paceline.display.status.records import fencing_record
from paceline.history.lookup import find_fencing
from paceline.model.errors import InvalidRequestError
from paceline.model.health.problem import Kind, Subject
from paceline.model.history import Fencing
from paceline.problems.finder import find_problems
from paceline.problems.known import Known
from paceline.scheduler.explain.explanation import explain_nodes

FENCING_TASKS = ("reboot", "off")
"""A fencing ends the node's activation records, so nobody should release them by hand."""


def why_node(request: Request, ports: Ports, known: Known, name: str) -> Outcome:
    """Return what happens to a node, why it was last fenced, and who tried to fence it."""
    status = known.snapshot.status
    tasks = [each for each in explain_nodes(known.snapshot) if each.node == name]
    fencing = _find_fencing(request, ports, name, status.now_ms) if ports.cib.is_live else None
    reset = next((each.reset for each in status.reports if each.node == name), None)
    subjects = (Subject(Kind.NODE, name),)
    problems = problems_about(find_problems(known), subjects)
    if wants_json(request):
        return as_json(
            {
                "node": name,
                "tasks": list(map(node_task_record, tasks)),
                "fencing": [fencing_record(each) for each in status.fencing if each.target == name],
                "last_fenced": to_builtins(fencing),
                "last_reset": to_builtins(reset),
                "problems": to_builtins(problems),
            }
        )
    lines = [*map(node_text, tasks)]
    if fencing is not None and fencing.time_ms > status.now_ms:
        lines = [*_fencing_lines(fencing, is_last=False), *lines]
    elif fencing is not None:
        lines += _fencing_lines(fencing)
    if reset is not None and not (fencing and fencing.reset == reset_text(name, reset)):
        lines.append(f"{reset_text(name, reset)}.")
    if not tasks:
        lines.append(f"No action is planned for {name}; `pcs status nodes` shows its state.")
    if not any(each.task in FENCING_TASKS for each in tasks):
        lines += [each.text for each in blocking_records(status) if each.record.node == name]
    lines += last_tries(status.fencing, name)
    blocks = (lines, *(problem_lines(each, subjects) for each in problems))
    return Outcome(text="\n\n".join(map("\n".join, blocks)))


def why_node_without_cluster(request: Request, ports: Ports, name: str) -> Outcome | None:
    """Answer from the histories alone: a fenced node may not start the cluster at boot."""
    fencing = _find_fencing(request, ports, name, ports.now_ms())
    if fencing is None:
        return None
    request.findings.warn("not-running", "cluster is not currently running on this node")
    if wants_json(request):
        empty = dict.fromkeys(("tasks", "fencing", "problems"), ())
        return as_json(
            {"node": name, **empty, "last_fenced": to_builtins(fencing), "last_reset": None}
        )
    return Outcome(text="\n".join(_fencing_lines(fencing)))


def _fencing_lines(fencing: Fencing, *, is_last: bool = True) -> tuple[str, str]:
    sentence = fencing_sentence(fencing, is_last=is_last)
    return sentence, f"  to see what happened:  pcs history show {fencing.incident}"


def _find_fencing(request: Request, ports: Ports, name: str, until_ms: int) -> Fencing | None:
    """Return the fencing in the incident of `--at`, or else the last one until that time."""
    try:
        if named := find_named_episode(ports, request.value("at") or ""):
            source, episode = whole_episode(request, ports, *named)
            if found := find_fencing(episode, name, source.name_of(episode)):
                return found
        for source, head in reversed(all_episodes(request, ports)):
            found = find_last_fencing(source, (head,), name) if head.began_ms <= until_ms else None
            if found is not None and found.time_ms <= until_ms:
                return found
    except InvalidRequestError as problem:
        text = f"earlier fencings are not known: {problem.reports[0].message}"
        if problem.reports[0].code != "no-history":
            request.findings.warn("history-unread", text)
    return None
