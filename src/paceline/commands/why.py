"""`why RESOURCE [NODE]`: where it is and why, and for failures what the agent itself said."""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import cache, partial
from shlex import join, quote

from msgspec import to_builtins
from msgspec.structs import replace

from paceline.cib.parse.document import read_configuration
from paceline.commands.booth.holders import say_holder
from paceline.commands.problems.gather import gather
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.history import AT, find_named_episode, get_moment, is_episode_name
from paceline.commands.request.incidents import CLOCK_SKEW_MS, all_episodes, entry_around
from paceline.commands.request.no_daemon import why_no_daemon
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.commands.why_node import why_node, why_node_without_cluster
from paceline.display.dates import date_text
from paceline.display.decisions import rule_lines
from paceline.display.failback import failback_text
from paceline.display.history import time_text
from paceline.display.history_entries import service_words
from paceline.display.reasons.collectives import group_text, without_siblings_nodes
from paceline.display.reasons.explanation import why_text
from paceline.display.reasons.fencing import last_tries
from paceline.display.reasons.problems import problem_lines, problems_about
from paceline.display.reasons.records import explanation_record, score_record
from paceline.display.reasons.scores import score_blocks
from paceline.display.reasons.services import (
    is_staying,
    outage_text,
    refusal_lines,
    staying_lines,
    trouble_lines,
    without_scores,
)
from paceline.display.services import quorum_text, serving_nodes
from paceline.display.status.activations import BlockingRecord, refusal_text
from paceline.display.status.history import task_text
from paceline.display.status.records import failure_record
from paceline.display.status.repetitions import repetition_text
from paceline.display.status.sections import outcome_text
from paceline.display.status.view import StatusView, find_resources, primitives
from paceline.history.entries import entries_of, own_entries
from paceline.model.agents.exit_status import rc_text
from paceline.model.errors import InvalidRequestError, UnreachableError, refusal
from paceline.model.explanation import Explanation, ScoreTable
from paceline.model.health.problem import Kind, Problem, ServiceState, Subject
from paceline.model.history import Entry
from paceline.model.identifiers import ResourceId, base_name
from paceline.model.rights import Right
from paceline.model.service.services import Service, part_noun
from paceline.model.snapshot import Snapshot
from paceline.model.state import FailedOperation, ResourceState
from paceline.model.status import Repetition
from paceline.model.values.json import JsonRecord
from paceline.problems.finder import find_problems, known_from
from paceline.problems.known import Known
from paceline.problems.services import find_left_on
from paceline.replica.member.reporting.presumed import with_presumed_rows
from paceline.scheduler.explain.explanation import explain_all, score_tables
from paceline.services.failover.rule import find_failover_rules
from paceline.services.preference import read_preferences
from paceline.services.records import read_services

DIAGNOSIS = "/var/log/paceline/diagnosis"


def why(request: Request, ports: Ports) -> Outcome:
    """Answer in sentences."""
    if not 1 <= len(request.arguments) <= 2:
        raise UsageError()
    name = request.arguments[0]
    node = request.arguments[1] if len(request.arguments) > 1 else None
    try:
        known = _known(request, ports, name)
    except UnreachableError as error:
        if node is None and (answer := why_node_without_cluster(request, ports, name)):
            return answer
        raise UnreachableError(why_no_daemon(error)) from error
    view = known.view
    states = find_resources(view.resources, name)
    service = read_services(known.snapshot.configuration).get(name)
    is_plain = not (request.has("full") or request.has("scores"))
    if service is not None and (not states or (is_plain and not wants_json(request))):
        tops = service.resources
        states = tuple(each for top in tops for each in find_resources(view.resources, top))
    named = view.node(name)
    if not states and node is None and named is not None:
        return why_node(request, ports, known, named.name)
    if not states:
        raise refusal("no-such-resource", f"there is no resource '{name}'")
    if node is not None:
        found = view.node(node)
        if found is None:
            raise refusal("no-such-node", f"there is no node '{node}'")
        node = found.name
    parts = tuple(primitives(states))
    if request.has("scores"):
        tables = _scores(known.snapshot, {each.id for each in parts}, node)
        if wants_json(request):
            return as_json({"scores": [score_record(each) for each in tables]})
        return Outcome(text="\n\n".join(score_blocks(tables)))
    explanations = _explanations(known, parts)
    subjects = _subjects(view, parts)
    problems = problems_about(find_problems(known), subjects)
    if wants_json(request):
        records = [
            _record(each, explanations[each.id], view, node)
            for each in parts
            if each.id in explanations
        ]
        return as_json({"resources": records, "problems": to_builtins(problems)})
    asks_booth = ports.cib.is_live and not request.has("at")
    holder_of = cache(partial(say_holder, ports)) if asks_booth else lambda _: ()
    if service is not None and is_plain:
        is_explained = any(_explains_outage(each, service) for each in problems)
        blocks = [
            *_service_blocks(known, service, states, explanations, node, holder_of, is_explained)
        ]
        blocks += _last_change(request, ports, known, service)
    else:
        blocks = [*_resource_blocks(view, states, explanations, node, holder_of)]
        for main, rule in find_failover_rules(known.snapshot.configuration).items():
            if Subject(Kind.RESOURCE, main) in subjects:
                blocks.append("\n".join(rule_lines(known.snapshot, main, rule)))
    for main in read_preferences(known.snapshot.configuration):
        if Subject(Kind.RESOURCE, main) in subjects:
            who = main if service is None else name
            blocks.append(f"{who} has a preferred node. {failback_text(known.snapshot, main)}")
    blocks += ("\n".join(problem_lines(each, subjects)) for each in problems)
    if service is not None and is_plain:
        at = "" if (time := request.value("at")) is None else f" --at {quote(time)}"
        blocks.append(
            f"For the scheduler's details:  paceline why {join(request.arguments)}{at} --full"
        )
    return Outcome(text="\n\n".join(filter(None, blocks)))


def _explains_outage(problem: Problem, service: Service) -> bool:
    """A problem of the kind `service-down` only refers to the scheduler's reasons."""
    down = (each for each in problem.affected if each.state is ServiceState.DOWN)
    return problem.code != "service-down" and any(x.service in service.resources for x in down)


def _service_blocks(
    known: Known,
    service: Service,
    states: Sequence[ResourceState],
    explanations: Mapping[ResourceId, Explanation],
    node: str | None,
    holder_of: Callable[[str], Iterable[str]],
    is_explained: bool,
) -> Iterator[str]:
    """Speak of the service as a whole, unless it is down and no problem says why."""
    now, view, parts = known.snapshot, known.view, tuple(primitives(tuple(states)))
    told = [explanations[each.id] for each in parts if each.id in explanations]
    nodes = serving_nodes(view, service.resources)
    is_stopping = any(step.task in ("stop", "demote") for each in told for step in each.steps)
    no_quorum = quorum_text(view, service.resources) if is_stopping or not nodes else ""
    if told and len(nodes) == 1 and is_staying(told, nodes[0]):
        yield "\n".join(staying_lines(now, service, told, nodes[0], node))
    elif states and not no_quorum and (left_on := find_left_on(view, states[0])):
        yield (
            f"{service.name} was left running on {left_on}, where the cluster is stopped."
            " It is unknown whether it still runs."
        )
    elif no_quorum or is_explained:
        asked = refusal_lines(told, node) if node else ()
        outage = f"{service.name} {no_quorum}" if no_quorum else outage_text(service, told)
        yield "\n".join((outage, *asked, *trouble_lines(now, service, told)))
        yield "\n".join(_obstacles(told, view, holder_of))
    else:
        plain = {each.resource: without_scores(each) for each in told}
        yield from _resource_blocks(view, states, plain, node, holder_of)
        yield "\n".join((*refusal_lines(told, node), *trouble_lines(now, service, told)))
        return
    for name, each in {base_name(each.id): each for each in parts}.items():
        noun = part_noun(service.name, name)
        owner = f"The {noun}'s" if noun else f"{name}: Its"
        yield "\n".join(_troubles(each, view, node, owner))


def _last_change(request: Request, ports: Ports, known: Known, service: Service) -> Iterator[str]:
    """Yield what the history says about the service: in the incident asked for, or in its last."""
    if named := find_named_episode(ports, request.value("at") or ""):
        entries = [entry_around(request, ports, *named)]
    else:
        entries = _recent_entries(request, ports, known, service)
    for entry in reversed(entries):
        if words := service_words(entry, service.name):
            yield f"At {time_text(entry.whole.began_ms)} (incident {entry.name}):\n  {words}"
            return


def _recent_entries(request: Request, ports: Ports, known: Known, service: Service) -> list[Entry]:
    """Other nodes are asked only if this one was away since its last news of the service."""
    own = own_entries(known.episodes)
    if not own:
        return []
    last = next((x for x in reversed(own) if service_words(x, service.name)), own[0]).whole
    since_ms = min([last.began_ms, *(x.began_ms for x in last.outages if x.is_upper_bound)])
    try:
        found = all_episodes(request, ports, since_ms=max(0, since_ms - CLOCK_SKEW_MS))
    except InvalidRequestError:  # The present is shown anyway; `paceline history` says why.
        return own
    return entries_of([(source.name_of(each), each) for source, each in found])


def _resource_blocks(
    view: StatusView,
    states: Sequence[ResourceState],
    explanations: Mapping[ResourceId, Explanation],
    node: str | None,
    holder_of: Callable[[str], Iterable[str]],
) -> Iterator[str]:
    parts = tuple(primitives(tuple(states)))
    for unit in _units(states):
        members = [each for each in primitives((unit,)) if each.id in explanations]
        told = [_without_failures(explanations[each.id]) for each in members]
        if node is None and len(parts) > len(members):
            every = [explanations[each.id] for each in parts if each.id in explanations]
            told = [without_siblings_nodes(each, every) for each in told]
        if len(told) > 1:
            lines = group_text(unit.id, told, node)
        else:
            lines = [line for each in told for line in why_text(each, each.resource, node)]
        lines += _obstacles(told, view, holder_of)
        for each in members:
            lines += _troubles(each, view, node, "Its" if len(told) == 1 else f"{each.id}: Its")
        yield "\n".join(lines)


def _known(request: Request, ports: Ports, name: str) -> Known:
    """Return the cluster as it is, or as it was at the time of `--at`."""
    if (at := request.value("at")) is None:
        return gather(ports, ports.cib.read())
    then = get_moment(request, ports, at, about=name)
    configuration = read_configuration(then.configuration)
    # An incident stands for the scheduler's input, and a time for what people were shown.
    status = then.status
    if not is_episode_name(at):
        status = with_presumed_rows(status, (), lambda: configuration)
    return known_from(Snapshot(configuration=configuration, status=status))


def _explanations(known: Known, parts: Sequence[ResourceState]) -> dict[ResourceId, Explanation]:
    """Use the reasons that were gathered, if they cover these resources."""
    gathered = known.situation.parts if known.situation else ()
    found = {each.state.id: each.reasons for each in gathered}
    if all(each.id in found for each in parts):
        return found
    return {each.resource: each for each in explain_all(known.snapshot)}


def _subjects(view: StatusView, parts: Sequence[ResourceState]) -> set[Subject]:
    """Return the primitives and the services that they are part of."""
    ids = {each.id for each in parts}
    tops = (top.id for top in view.resources if any(e.id in ids for e in primitives((top,))))
    return {Subject(Kind.RESOURCE, base_name(name)) for name in (*ids, *tops)}


def _units(states: Iterable[ResourceState]) -> Iterator[ResourceState]:
    """Yield the groups, and the primitives outside them."""
    for each in states:
        yield from (each,) if each.kind in ("group", "primitive") else _units(each.children)


def _record(
    resource: ResourceState, explanation: Explanation, view: StatusView, node: str | None
) -> JsonRecord:
    return {
        **explanation_record(explanation, node),
        "failures": [failure_record(one) for one in _failures(resource, view, node)],
        "no_progress": [one.describe() for one in _repetitions(resource, view)],
        "blocking_records": [
            {"node": one.record.node, "why": one.why, "command": one.command}
            for one in _records(resource, view)
        ],
    }


def _obstacles(
    told: Sequence[Explanation], view: StatusView, holder_of: Callable[[str], Iterable[str]]
) -> Iterator[str]:
    """Yield the attempts at a fencing that is awaited, and who holds a missing ticket."""
    causes = [cause for each in told for cause in each.causes]
    fenced = (dict(e.facts)["node"] for e in causes if e.code in ("waits-for-fencing", "unfenced"))
    for name in dict.fromkeys(fenced):
        yield from last_tries(view.fencing, name)
    for ticket in dict.fromkeys(dict(e.facts)["ticket"] for e in causes if e.code == "ticket"):
        yield from holder_of(ticket)


def _troubles(
    resource: ResourceState, view: StatusView, node: str | None, whose: str
) -> Iterator[str]:
    # The problems say what to do about a node that waits to be fenced, with the warning.
    unclean = {each.name for each in view.nodes if each.is_unclean and view.is_fencing_enabled}
    yield from (one.text for one in _records(resource, view) if one.record.node not in unclean)
    yield from (refusal_text(one) for one in view.refusals if _is_of(resource, one.resource))
    yield from map(repetition_text, _repetitions(resource, view))
    for failure in _failures(resource, view, node):
        yield from _failure(failure, whose)


def _scores(whole: Snapshot, names: set[ResourceId], node: str | None) -> list[ScoreTable]:
    return [
        each
        for each in score_tables(whole)
        if each.resource in names and (node is None or each.node == node)
    ]


def _without_failures(explanation: Explanation) -> Explanation:
    """Leave the failed operations out, not those that are only counted: they follow in full."""
    counted = tuple(each for each in explanation.failures if "count" in dict(each))
    return replace(explanation, failures=counted)


def _is_of(resource: ResourceState, name: str) -> bool:
    return base_name(resource.id) == base_name(name)


def _records(resource: ResourceState, view: StatusView) -> list[BlockingRecord]:
    return [
        each
        for each in view.blocking_records
        if any(_is_of(resource, name) for name in (each.record.resource, *each.successors))
    ]


def _repetitions(resource: ResourceState, view: StatusView) -> list[Repetition]:
    return [each for each in view.repetitions if _is_of(resource, each.resource)]


def _failures(
    resource: ResourceState, view: StatusView, node: str | None
) -> Iterator[FailedOperation]:
    base = base_name(resource.id)
    for failure in view.failures:
        if base_name(failure.resource) != base or (node and failure.node != node):
            continue
        yield failure


def _failure(failure: FailedOperation, whose: str) -> Iterator[str]:
    """Yield what happened, in the agent's own words. The diagnosis follows with the problems."""
    name = base_name(failure.resource)
    when = f" at {date_text(failure.last_rc_change_ms)}" if failure.last_rc_change_ms else ""
    task = task_text(failure)
    yield f"{whose} {task} on {failure.node} failed{when}:"
    if failure.outcome == "timed-out":
        yield f"  it timed out after {failure.exec_ms} ms"
    elif failure.outcome in ("", "done"):
        yield f"  the agent's exit status was {failure.rc} ({rc_text(failure.rc)})"
    else:
        yield f"  it could not be executed: {outcome_text(failure.outcome)}"
    if failure.exit_reason:
        # Of an agent that did not end by itself the words may be ours.
        who = "the agent said" if failure.outcome in ("", "done") else "reason"
        yield f"  {who}: {failure.exit_reason}"
    yield from (f"  | {line}" for line in failure.evidence if line != failure.exit_reason)
    if failure.outcome == "timed-out":
        yield f"  check: {DIAGNOSIS} on {failure.node} has the process tree at the timeout"
    yield f"  check: the agent's output, on {failure.node}: paceline agent-log {quote(name)}"


COMMANDS = (
    Command(
        words="why",
        handler=why,
        needs=Needs.CIB,
        right=Right.READ,
        arguments="<service>|<resource id> [<node>] | <node>",
        options=("full", "scores", AT, JSON),
        help="Explain why a service or resource runs where it does, why it does not run on a given "
        "node, or why it is stopped.",
        details="Given only a node, explain why it is being fenced, or was last fenced. For a "
        "service, --full shows the scheduler's reasons for each of its resources. --scores "
        "shows each node's score and how it was calculated. --at explains the state at an "
        "earlier time (03:12, 'yesterday 23:50:10', '10m ago'), or at an incident from `history`.",
    ),
)
