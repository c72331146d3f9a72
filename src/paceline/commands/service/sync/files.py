"""`service files`: which files a service has, the user's additions, and the backups."""

from collections.abc import Callable, Iterable, Iterator

import msgspec

from paceline.cib.features.synced_files import (
    Additions,
    read_additions,
    read_generations,
    write_additions,
)
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import Element, serialize
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.edit import edit_cib
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.commands.request.steps import DRY_RUN_NOTICE
from paceline.commands.service.examination_round import examine_services
from paceline.commands.service.lookup import find_job, read_configured
from paceline.commands.service.sync.choosing import check_turned_on, is_turned_off
from paceline.commands.service.sync.command import absolute_paths, local_node
from paceline.commands.service.sync.configured import open_site
from paceline.commands.service.sync.consent import get_consent
from paceline.commands.service.sync.lines import name_lines, plan_lines
from paceline.commands.service.sync.shared import observe_one
from paceline.commands.service.sync.site import FileNodes
from paceline.display.dates import date_text
from paceline.display.service_files import (
    file_lines,
    files_record,
    left_out_of,
    left_out_text,
    other_notes,
)
from paceline.model.errors import refusal
from paceline.model.rights import Right
from paceline.model.service.file_paths import parse_added, parse_pattern
from paceline.ports.file_calls import ListBackups, Restore


def show(request: Request, ports: Ports) -> Outcome:
    """Compare the nodes' files now."""
    if len(request.arguments) != 1:
        raise UsageError()
    is_json, (job, service) = wants_json(request), find_job(request, ports, request.arguments[0])
    results, configuration = examine_services([(service, job)]), read_configured(job)
    added = read_additions(configuration, service.resources[0])
    current = read_generations(configuration.options).get(job.name)
    states = {each.node: each.files for each in results if each.files}
    roots = sorted({root for each in states.values() for root in each.roots})
    if is_json:
        record = files_record(current, results)
        return as_json(
            {"paths": [*roots], "added": [*added.paths], "excluded": [*added.excludes], **record}
        )
    if is_turned_off(job):
        return Outcome(text=f"The files of '{job.name}' are neither compared nor synced.")
    if left_out := left_out_of(states.values()):
        request.findings.warn("files-left-out", left_out_text(job.name, left_out))
    notes = sorted({note for each in states.values() for note in each.notes})
    lines = [
        *(
            "Paths:",
            *(f"  {each}{' (added)' * (each in added.paths)}" for each in roots or ["none"]),
        ),
        *(("Excluded:", *(f"  {each}" for each in added.excludes)) if added.excludes else ()),
        *other_notes(notes, left_out),
        *file_lines(current, results),
    ]
    return Outcome(text="\n".join(lines))


def add(request: Request, ports: Ports) -> Outcome:
    """Add paths to a service's files."""
    paths = absolute_paths(request, request.arguments[1:])
    new = [*_parse_each(request, map(bytes.decode, paths), parse_added, "path-forbidden")]
    return _edit(request, ports, lambda old: Additions((*old.paths, *new), old.excludes))


def exclude(request: Request, ports: Ports) -> Outcome:
    """Let files differ between the nodes."""
    new = [*_parse_each(request, request.arguments[1:], parse_pattern, "invalid-pattern")]
    return _edit(request, ports, lambda old: Additions(old.paths, (*old.excludes, *new)))


def remove(request: Request, ports: Ports) -> Outcome:
    """Take back `add` or `exclude`."""

    def change(old: Additions) -> Additions:
        given, stored = {*request.arguments[1:]}, {*old.paths, *old.excludes}
        others = _parse_each(request, sorted(given - stored), parse_pattern, "invalid-pattern")
        gone = {*(given & stored), *others}
        for each in sorted(gone - stored):
            advice = f"  To leave it out: {request.program} service files exclude NAME PATH"
            message = f"'{each}' was neither added nor excluded"
            request.findings.error("path-unknown", message, advice=advice)
        return Additions(*(tuple(x for x in each if x not in gone) for each in old))

    return _edit(request, ports, change)


def _parse_each(
    request: Request, words: Iterable[str], parse: Callable[[str], str], code: str
) -> Iterator[str]:
    for word in words:
        try:
            yield parse(word)
        except ValueError as error:
            request.findings.error(code, str(error))


def _edit(request: Request, ports: Ports, change: Callable[[Additions], Additions]) -> Outcome:
    if len(request.arguments) < 2:
        raise UsageError()
    job, service = find_job(request, ports, request.arguments[0])
    check_turned_on(job)
    main = service.resources[0]

    def edit(root: Element) -> str:
        write_additions(
            root, main, change(read_additions(read_configuration(serialize(root)), main))
        )
        return ""

    return Outcome(text=edit_cib(request, ports, edit))


def backups(request: Request, ports: Ports) -> Outcome:
    """List what was replaced or deleted on each node."""
    if len(request.arguments) != 1:
        raise UsageError()
    is_json, (job, _) = wants_json(request), find_job(request, ports, request.arguments[0])
    nodes = FileNodes(ports.open_peers(), job.name)
    answers, failures = nodes.ask_each(dict.fromkeys(job.nodes, ListBackups()))
    for report in failures.values():
        request.findings.warn(report.code, report.message)
    found = {node: each.backups for node, each in answers.items()}
    if is_json:
        return as_json({"backups": msgspec.json.decode(msgspec.json.encode(found))})

    def lines() -> Iterator[str]:
        for node, each in ((name, x) for name, listed in found.items() for x in listed):
            yield f"{node}, backup {each.number}, made {date_text(each.time_ms)}:"
            yield from name_lines("has", each.files)

    return Outcome(text="\n".join(lines()) or "No sync has replaced or deleted anything.")


def restore(request: Request, ports: Ports) -> Outcome:
    """Put replaced or deleted files back on one node."""
    if len(request.arguments) < 2 or not request.arguments[1].isdecimal():
        raise UsageError()
    name, number, *paths = request.arguments
    node, is_dry_run = request.value("node") or local_node(ports), request.has("dry-run")
    site = open_site(*find_job(request, ports, name), node)
    wanted = Restore(
        number=int(number[:9]),
        activation=site.online[node],
        only=absolute_paths(request, paths),
        is_dry_run=True,
        usage=site.usage,
        is_active=node in site.active,
    )
    done = site.nodes.ask(node, wanted)
    consent = done.planned.harm_code if get_consent(request, {node: done.planned}) else ""
    if not is_dry_run:
        observe_one(site, node, done.planned)
        wanted = msgspec.structs.replace(wanted, is_dry_run=False, consent=consent)
        done = site.nodes.ask(node, wanted)
    if done.failure:
        raise refusal("files-rejected", f"nothing was restored: on {node}, {done.failure}")
    if not done.planned.step_count:
        return Outcome(text=f"{node} has these versions already.")
    further = (
        f"To copy them to the other nodes: {request.program} service sync {name} --from {node}"
    )
    lines = plan_lines(node, done.planned, is_whole=is_dry_run)
    return Outcome(text="\n".join((*lines, DRY_RUN_NOTICE if is_dry_run else further)))


COMMANDS = (
    Command(
        words="service files show",
        handler=show,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="<name>",
        options=(JSON,),
        help="Show which files a service has, and which of them differ between its nodes.",
    ),
    Command(
        words="service files add",
        handler=add,
        needs=Needs.CIB_LIVE,
        right=Right.EVERYTHING,
        arguments="<name> <path>...",
        help="Add files or folders to those that are compared and synced.",
        details="Nothing is copied before the next 'service sync'.",
    ),
    Command(
        words="service files exclude",
        handler=exclude,
        needs=Needs.CIB_LIVE,
        right=Right.EVERYTHING,
        arguments="<name> <pattern>...",
        help="Let files differ between the nodes: they are neither compared nor synced.",
        details="A pattern is an absolute path, or a name without a slash. It may have *, ? and "
        "[...]; quote those.",
    ),
    Command(
        words="service files remove",
        handler=remove,
        needs=Needs.CIB_LIVE,
        right=Right.EVERYTHING,
        arguments="<name> <path or pattern>...",
        help="Take back 'service files add' or 'exclude'. No file is deleted.",
    ),
    Command(
        words="service files backups",
        handler=backups,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="<name>",
        options=(JSON,),
        help="List the files that syncs have replaced or deleted on each node.",
    ),
    Command(
        words="service files restore",
        handler=restore,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="<name> <backup> [<path>...]",
        options=("node", "dry-run", "confirm=<code>"),
        help="Put back files that a sync has replaced or deleted, on this node or another.",
        details="They are tested as in a sync, and then count as changes made on that node. What "
        "they replace goes into a new backup. --confirm is as for 'service sync'.",
    ),
)
