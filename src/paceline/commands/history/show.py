"""`history`, `history show`, `history times`: episodes, one as a time line, what things take."""

from collections.abc import Iterator, Sequence

from msgspec import to_builtins

from paceline.cib.parse.document import read_configuration
from paceline.commands.request.contract import (
    Alias,
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.history import Source, get_episode, read_time_ms
from paceline.commands.request.incidents import all_episodes, whole_episode
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.display.changes import author_text, change_lines, intent_lines, intents_of
from paceline.display.dates import length_text
from paceline.display.history import episode_line, time_line, time_text
from paceline.display.reasons.explanation import node_text, short_reason
from paceline.history.changes import ParsedVersion, change_between
from paceline.model.config_change import ConfigChange
from paceline.model.errors import InvalidRequestError, UnreachableError
from paceline.model.history import PROBE, Episode
from paceline.model.identifiers import base_name
from paceline.model.rights import Right
from paceline.model.snapshot import Snapshot
from paceline.model.text.plain_text import as_plain_text
from paceline.scheduler.explain.explanation import explanations
from paceline.scheduler.explain.node_causes import node_explanations
from paceline.scheduler.run import run

LINES = 50
"""Episodes that are shown where no time is named."""
SINCE_MAX = 100_000
DECISIONS_EXPLAINED_MAX, SECTION_LINES_MAX = 3, 10
CHANGES_COMPARED_MAX = 10
SINCE = "since=<time>"


def list_episodes(request: Request, ports: Ports) -> Outcome:
    """Show a line for each episode, newest last."""
    if request.arguments:
        return show_episode(request, ports)
    is_json = wants_json(request)
    found = [(source.name_of(each), each) for source, each in chosen_episodes(request, ports)]
    if is_json:
        return as_json({"episodes": [{"name": name, **to_builtins(each)} for name, each in found]})
    if not found:
        request.findings.inform("no-history", "No incidents are recorded.")
    width = max((len(name) for name, _ in found), default=0)
    lines = [f"{name:>{width}}  {time_text(e.began_ms)}  {episode_line(e)}" for name, e in found]
    if request.is_terminal and (foreign := [name for name, _ in found if "/" in name]):
        node, _, number = foreign[-1].rpartition("/")
        note = f"{foreign[-1]} is incident {number} in the history of {node}: this node missed it."
        request.findings.inform("missed-incident", note)
    return Outcome(text="\n".join(lines))


def chosen_episodes(request: Request, ports: Ports) -> list[tuple[Source, Episode]]:
    """Return those of `--since`, else the newest: this node's, and the others' that it missed."""
    since, now_ms = request.value("since"), ports.now_ms()
    since_ms = 0 if since is None else read_time_ms(since, now_ms)
    limit = LINES if since is None else SINCE_MAX
    found = all_episodes(request, ports, since_ms=since_ms, limit=limit)
    _warn_if_not_kept(request, ports)
    return found


def _warn_if_not_kept(request: Request, ports: Ports) -> None:
    try:
        figures = ports.daemon.internals().values
    except UnreachableError:
        return
    if why := figures.get("history-not-kept"):
        request.findings.warn("history-not-kept", f"this node is not recording history: {why}")


def show_episode(request: Request, ports: Ports) -> Outcome:
    """Show one episode as a time line, with the reasons of its decisions."""
    if len(request.arguments) != 1:
        raise UsageError()
    is_json = wants_json(request)
    source, episode = whole_episode(request, ports, *get_episode(ports, request.arguments[0]))
    name = source.name_of(episode)
    reasons = _reasons(request, source, episode)
    changes = list(_changes(source, episode))
    if is_json:
        more = {"reasons": list(reasons), "changes": to_builtins(changes)}
        return as_json({"name": name, **to_builtins(episode), **more})
    lines = [f"Incident {name} began at {time_text(episode.began_ms, has_ms=True)}."]
    lines += time_line(episode, is_full=request.has("full"))
    for change in changes:
        lines += _section(request, f"Changed by {author_text(change)}:", intent_lines(change))
        if intents_of(change) and request.has("full"):
            lines += _section(request, "All settings of that change:", [*change_lines(change)])
    told = [cause for cause in episode.causes if cause.changes][len(changes) :]
    if untold := [x for cause in told for x in (*cause.intents, *cause.changes)]:
        lines += _section(request, "Changed:", untold)
    if any(map(intents_of, changes)) and not request.has("full"):
        lines += [f"All changed settings:  {request.program} history show {name} --full"]
    if reasons:
        lines += _section(request, "Why:", reasons)
        lines += [f"All reasons:  {request.program} why RESOURCE [NODE] --at {name}"]
    return Outcome(text="\n".join(lines))


def _changes(source: Source, episode: Episode) -> Iterator[ConfigChange]:
    """Yield the episode's first changes with their values, as far as the versions are kept."""
    for cause in [each for each in episode.causes if each.changes][:CHANGES_COMPARED_MAX]:
        try:
            before, after = map(source.past.moment, (cause.time_ms - 1, cause.time_ms))
        except InvalidRequestError:
            return
        if before is None or after is None:
            return
        yield change_between(
            ParsedVersion(before.configuration), ParsedVersion(after.configuration)
        )


def _section(request: Request, title: str, texts: Sequence[str]) -> list[str]:
    if len(texts) > SECTION_LINES_MAX and not request.has("full"):
        texts = [*texts[:SECTION_LINES_MAX], f"and {len(texts) - SECTION_LINES_MAX} more"]
    return [title, *(f"  {as_plain_text(text)}" for text in texts)]


def _reasons(request: Request, source: Source, episode: Episode) -> list[str]:
    """Make the decisions again, this time keeping why."""
    concerned = {base_name(step.resource) for step in episode.steps if step.task != PROBE}
    missed = {each.resource for each in episode.outages if not each.ended_ms}
    decisions = [step for step in episode.decisions if step.actions][:DECISIONS_EXPLAINED_MAX]
    last = episode.decisions[-1:] if missed else ()
    found: list[str] = []
    for step in dict.fromkeys((*decisions, *last)):
        try:
            moment = source.past.decided_on(step.moment)
        except InvalidRequestError as problem:
            request.findings.warn("no-reasons", problem.reports[0].message)
            break
        if moment is None:
            continue
        configuration = read_configuration(moment.configuration)
        work = run(Snapshot(configuration=configuration, status=moment.status), with_reasons=True)
        found += map(node_text, node_explanations(work))
        for each in explanations(work):
            base = base_name(each.resource)
            is_moved = base in concerned and any(one.task != "monitor" for one in each.steps)
            if is_moved or (step in last and base in missed):
                found.append(f"{each.resource}: {short_reason(each)}")
    return list(dict.fromkeys(found))


def show_times(request: Request, ports: Ports) -> Outcome:
    """Show what operations and fencings take here."""
    if request.arguments:
        raise UsageError()
    timings = ports.open_history().timings()
    if wants_json(request):
        return as_json(to_builtins(timings))
    lines = []
    for name, tasks in sorted(timings.of_resources.items()):
        each = (
            f"{task} {length_text(timings.find_ms(task, resource=name) or 0)}" for task in tasks
        )
        lines.append(f"{name}: {', '.join(sorted(each))}")
    return Outcome(text="\n".join(lines))


COMMANDS = (
    Command(
        words="history list",
        handler=list_episodes,
        needs=Needs.CLUSTER,
        right=Right.READ,
        options=(SINCE, JSON),
        help="List incidents, newest last: the cause, the actions taken, and the downtime.",
        details=f"Shows the last {LINES} incidents, or all since a given time: 03:12, 'yesterday "
        "23:00', 2026-01-31, '2h ago'. Incidents from while this node was down are fetched from "
        "the other nodes, and have that node's name before their number.",
        aliases=(Alias(words="history"),),
    ),
    Command(
        words="history show",
        handler=show_episode,
        needs=Needs.CLUSTER,
        right=Right.READ,
        arguments="[<node>/]<episode>",
        options=("full", JSON),
        help="Show the timeline of an incident: each step, its time, what it waited for, and why.",
        details="--full also shows the probes, notifications and decisions that nothing waited "
        "for, and each setting that the change of a service consists of.",
    ),
    Command(
        words="history times",
        handler=show_times,
        needs=Needs.CLUSTER,
        right=Right.READ,
        options=(JSON,),
        help="Show how long operations and fencing take here; --dry-run uses these times.",
    ),
)
