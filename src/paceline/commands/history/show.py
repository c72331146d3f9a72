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
from paceline.commands.request.history import Source, get_episode, missing_nodes, read_time_ms
from paceline.commands.request.incidents import all_episodes, entry_around, whole_episode
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.display.changes import author_text, change_lines, intent_lines, intents_of
from paceline.display.dates import length_text
from paceline.display.history import episode_line, time_line, time_text
from paceline.display.history_entries import (
    entry_line,
    is_worth_listing,
    other_parts,
    without_internals,
)
from paceline.display.reasons.explanation import node_text, short_reason
from paceline.history.changes import ParsedVersion, change_between
from paceline.history.entries import entries_of
from paceline.model.config_change import ConfigChange
from paceline.model.errors import InvalidRequestError, UnreachableError
from paceline.model.history import PROBE, Entry, Episode
from paceline.model.identifiers import base_name
from paceline.model.rights import Right
from paceline.model.snapshot import Snapshot
from paceline.model.text.plain_text import as_plain_text
from paceline.model.values.json import Json, JsonRecord
from paceline.scheduler.explain.explanation import explanations
from paceline.scheduler.explain.node_causes import node_explanations
from paceline.scheduler.run import run

LINES = 50
"""Lines that are shown where no time is named."""
FOLDED_MAX = 300
"""Episodes that are read for those lines. One command can have dozens."""
SINCE_MAX = 100_000
DECISIONS_EXPLAINED_MAX, SECTION_LINES_MAX = 3, 10
CHANGES_COMPARED_MAX = 10
SINCE = "since=<time>"


def list_episodes(request: Request, ports: Ports) -> Outcome:
    """Show a line for each entry, or with --full for each episode, newest last."""
    if request.arguments:
        return show_episode(request, ports)
    if wants_json(request):
        named = _named_episodes(request, ports, LINES)
        entries = {name: each for each in entries_of(named) for name, _ in each.parts}
        records: list[Json] = [_record(name, x, entries[name]) for name, x in named]
        return as_json({"episodes": records, "missing_nodes": [*missing_nodes(request)]})
    if request.has("full"):
        found = [(name, x, episode_line(x)) for name, x in _named_episodes(request, ports, LINES)]
    else:
        found = [(x.name, x.whole, entry_line(x)) for x in chosen_entries(request, ports)]
    if not found:
        request.findings.inform("no-history", "No incidents are recorded.")
    width = max((len(name) for name, _, _ in found), default=0)
    lines = [f"{name:>{width}}  {time_text(x.began_ms)}  {text}" for name, x, text in found]
    if request.is_terminal and (foreign := [name for name, _, _ in found if "/" in name]):
        node, _, number = foreign[-1].rpartition("/")
        note = f"{foreign[-1]} is incident {number} in the history of {node}: this node missed it."
        request.findings.inform("missed-incident", note)
    return Outcome(text="\n".join(lines))


def _record(name: str, episode: Episode, entry: Entry) -> JsonRecord:
    return {"name": name, **to_builtins(episode), "entry": entry.name, "summary": entry_line(entry)}


def _named_episodes(request: Request, ports: Ports, newest: int) -> list[tuple[str, Episode]]:
    return [(source.name_of(x), x) for source, x in chosen_episodes(request, ports, newest)]


def chosen_entries(request: Request, ports: Ports) -> list[Entry]:
    """Return the entries of `--since`, else the newest."""
    found = list(filter(is_worth_listing, entries_of(_named_episodes(request, ports, FOLDED_MAX))))
    return found[-LINES:] if request.value("since") is None else found


def chosen_episodes(
    request: Request, ports: Ports, newest: int = LINES
) -> list[tuple[Source, Episode]]:
    """Return those of `--since`, else the newest: this node's, and the others' that it missed."""
    since, now_ms = request.value("since"), ports.now_ms()
    since_ms = 0 if since is None else read_time_ms(since, now_ms)
    limit = newest if since is None else SINCE_MAX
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
    entry = entry_around(request, ports, source, episode)
    is_of_services = bool(entry.whole.effects or entry.whole.standbys)
    is_plain = is_of_services and not (is_json or request.has("full"))
    if is_plain:
        episode = without_internals(episode)
    reasons = [] if is_plain else _reasons(request, source, episode)
    changes = list(_changes(source, episode))
    if is_json:
        more = {"reasons": list(reasons), "changes": to_builtins(changes)}
        return as_json({**_record(name, episode, entry), **more})
    lines = [f"Incident {name} began at {time_text(episode.began_ms, has_ms=True)}."]
    lines += [entry_line(entry)] if is_of_services or entry.parts[1:] else []
    lines += time_line(episode, is_full=request.has("full"))
    if others := [f"{x}  {episode_line(each)}" for x, each in other_parts(entry, name)]:
        lines += _section(request, "Other steps of this entry, each with its own timeline:", others)
    for change in changes:
        lines += _section(request, f"Changed by {author_text(change)}:", intent_lines(change))
        if intents_of(change) and request.has("full"):
            lines += _section(request, "All settings of that change:", [*change_lines(change)])
    told = [cause for cause in episode.causes if cause.changes][len(changes) :]
    if untold := [x for cause in told for x in (*cause.intents, *cause.changes)]:
        lines += _section(request, "Changed:", untold)
    if any(map(intents_of, changes)) and not request.has("full"):
        lines += [f"All changed settings:  {request.program} history show {name} --full"]
    if is_plain:
        lines += [f"The scheduler's reasons:  {request.program} history show {name} --full"]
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
        options=(SINCE, "full", JSON),
        help="List incidents, newest last: the cause, what became of each service, and the "
        "downtime.",
        details=f"Shows the last {LINES} incidents, or all since a given time: 03:12, 'yesterday "
        "23:00', 2026-01-31, '2h ago'. Incidents from while this node was down are fetched from "
        "the other nodes, and have that node's name before their number. One command is one line. "
        "--full lists each of its steps, with resources and internal attributes.",
        aliases=(Alias(words="history"),),
    ),
    Command(
        words="history show",
        handler=show_episode,
        needs=Needs.CLUSTER,
        right=Right.READ,
        arguments="[<node>/]<incident>",
        options=("full", JSON),
        help="Show the timeline of an incident: each step, its time, what it waited for, and why.",
        details="--full also shows the probes, notifications and decisions that nothing waited "
        "for, the scheduler's reasons for a service, and each setting that the change of a "
        "service consists of.",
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
