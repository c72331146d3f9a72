"""`service sync`: copy a service's files from one node to the others."""

import posixpath
import shlex
from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace

from msgspec import structs

from paceline.cib.parse.document import read_configuration
from paceline.commands.request.confirming import says_yes
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.snapshots import status_of, view_of_snapshot
from paceline.commands.request.steps import DRY_RUN_NOTICE
from paceline.commands.service.examination_round import examine_services
from paceline.commands.service.lookup import find_job
from paceline.commands.service.recipe import Job
from paceline.commands.service.sync.choosing import check_turned_on
from paceline.commands.service.sync.configured import open_site
from paceline.commands.service.sync.consent import get_consent
from paceline.commands.service.sync.left_out import report_left_out
from paceline.commands.service.sync.lines import name_lines, plan_lines
from paceline.commands.service.sync.packages import find_package_conflicts
from paceline.commands.service.sync.renewal import is_renewal, reload_source
from paceline.commands.service.sync.site import Site
from paceline.commands.service.sync.syncing import Prepared, carry_out, catch_up, prepare
from paceline.display.services import is_worked_on
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.reports import Report
from paceline.model.rights import Right
from paceline.model.service.file_paths import parse_path
from paceline.model.service.file_state import FILES_WRITTEN
from paceline.model.service.services import Service
from paceline.ports.file_calls import BROKEN_BEFORE, Reload
from paceline.services.files.merge import Choice
from paceline.services.files.unsynced_parts import DIFFERS
from paceline.services.maintenance import is_in_maintenance
from paceline.services.readiness import find_obstacles
from paceline.services.records import read_services

_NOT_FOR_CATCHING_UP = ("from", "overwrite", "force", "yes", "confirm", "dry-run")


def absolute_paths(request: Request, paths: Sequence[str]) -> tuple[bytes, ...]:
    """Return paths that the user has typed as absolute ones. Raises InvalidRequestError."""
    whole = (posixpath.normpath(posixpath.join(request.cwd, each)) for each in paths)
    try:
        return tuple(parse_path(each).encode() for each in whole)
    except ValueError as error:
        raise refusal("invalid-path", str(error)) from error


def local_node(ports: Ports) -> str:
    """Return this node's name in the cluster."""
    return status_of(ports.cib.read(), ports.now_ms()).local_node


def sync(request: Request, ports: Ports) -> Outcome:
    """Show what would change, refuse what would lose something, and do the rest."""
    if request.has("catch-up"):
        return _catch_up(request, ports)
    if not request.arguments:
        raise UsageError()
    name, *paths = request.arguments
    source, is_dry_run = request.value("from") or local_node(ports), request.has("dry-run")
    choice = Choice(only=absolute_paths(request, paths), overwrites=request.has("overwrite"))
    job, service = find_job(request, ports, name)
    site = open_site(job, service, source)
    if is_renewal(site, choice.only) and not is_dry_run:
        reload_source(site, source, request.findings)
    check_turned_on(job)
    if not site.declared.paths:
        advice = f"  To add some: {request.program} service files add {name} PATH"
        raise refusal("no-files", f"service '{name}' has no files to sync", advice=advice)
    omitted: list[str] = []
    site = _noting_omissions(site, omitted)
    prepared = prepare(site, source, choice, is_dry_run=is_dry_run, is_forced=request.is_forced)
    report_left_out(site, prepared, choice)
    for node, plan in prepared.plans.items():
        for line in plan_lines(node, plan.planned, is_whole=is_dry_run):
            request.progress(line)
    for report in find_package_conflicts(site.nodes, prepared, choice.only):
        request.findings.error(report.code, report.message, advice=report.advice)
    _check(request, site, prepared)
    plans = {node: each.planned for node, each in prepared.plans.items()}
    prepared = replace(prepared, has_consent=get_consent(request, plans))
    failures = prepared.failures
    if prepared.has_work and not is_dry_run:
        _confirm(request, prepared)
        generation = structs.replace(prepared.generation, time_ms=ports.now_ms())
        failures = carry_out(site, replace(prepared, generation=generation))
        _reload_new_active(job, service, site, source)
    _report_absent(request, site, failures)
    if not is_dry_run:
        _examine_again(job, service, omitted)
    return _conclude(request, name, prepared, is_complete=not (omitted or failures))


def _noting_omissions(site: Site, codes: list[str]) -> Site:
    def omit(code: str, message: str) -> None:
        codes.append(code)
        site.omit(code, message)

    return replace(site, omit=omit)


def _conclude(request: Request, name: str, prepared: Prepared, *, is_complete: bool) -> Outcome:
    is_dry_run = request.has("dry-run")
    if not is_complete:
        rest = "The other changes were copied." if prepared.has_work else "No file was copied."
        message = f"not every node has all files of '{name}', for the reasons above"
        if is_dry_run:
            request.findings.warn("sync-incomplete", f"the sync would fail: {message}")
        else:
            request.findings.error("sync-incomplete", message, advice=f"  {rest}")
        return Outcome(text=DRY_RUN_NOTICE * is_dry_run)
    if prepared.has_work:
        done = f"Generation {prepared.generation.number} of the files of '{name}' is current."
        return Outcome(text=DRY_RUN_NOTICE if is_dry_run else done)
    if any(each.planned.kept.count for each in prepared.plans.values()):
        return Outcome(text=f"No file was copied, but other nodes have further files of '{name}'.")
    return Outcome(text=f"Nothing to sync: {prepared.source} has no new changes.")


def _report_absent(request: Request, site: Site, failures: Mapping[str, Report]) -> None:
    for node in site.away:
        message = f"{node} is offline, and catches up when it is back"
        if site.current is None:
            message += ". It keeps the files that it has changed, or that always differed"
        site.omit("node-away", message)
    for node, report in failures.items():
        advice = f"  {node} was left out. It catches up by itself as soon as it can."
        if report.code == BROKEN_BEFORE:
            again = f"{request.program} service sync {site.nodes.service} --catch-up"
            advice = f"  {node} was left out. Correct that, then run there: {again}"
        request.findings.error(report.code, report.message, advice=advice)


def _reload_new_active(job: Job, service: Service, site: Site, source: str) -> None:
    """A server that has started during the sync may have read the old configuration."""
    if not (started := {*site.find_active()} - {*site.active}):
        return
    now = open_site(job, service, source).online
    requests = {x: Reload(activation=now[x]) for x in sorted(started) if x in now}
    answers, failures = site.nodes.ask_each(requests)
    for node in requests:
        if why := failures[node].message if node in failures else answers[node].failure:
            site.omit("not-reloaded", f"{node} has taken over, and was not reloaded: {why}")


def _examine_again(job: Job, service: Service, omitted: Collection[str]) -> None:
    """Publish at once if the sync has found or cured what keeps a standby from being ready."""
    results = status_of(job.ports.cib.read(), job.ports.now_ms()).readiness
    found = find_obstacles(results, service.resources[0]).values()
    if DIFFERS in omitted or any(x.code in (DIFFERS, FILES_WRITTEN) for own in found for x in own):
        examine_services([(service, job)])


def _check(request: Request, site: Site, prepared: Prepared) -> None:
    findings, name, source = request.findings, site.nodes.service, prepared.source

    def winning(node: str) -> str:
        words = (request.program, "service", "sync", name, "PATH", "--from", node, "--overwrite")
        return shlex.join(words)

    for node, plan in prepared.plans.items():
        planned = plan.planned
        if planned.conflicts.count:
            other = "another node" if node == source else source
            lines = "\n".join(name_lines("conflict", planned.conflicts))
            sides = (
                [node, *(x for x in prepared.plans if x != node)]
                if node == source
                else [source, node]
            )
            advice = "\n".join(f"  To keep the version of {x}: {winning(x)}" for x in sides)
            message = f"these files were changed both on {node} and on {other}:\n{lines}"
            if prepared.generation.number == 1 and node != source:
                message = f"these files were never synced, and {node} has newer ones:\n{lines}"
                words = (request.program, "service", "sync", *request.arguments, "--from", node)
                advice = f"  To copy those of {node}: {shlex.join(words)}\n{advice}"
            findings.error("files-conflict", message, advice=advice)
        if planned.kept.count and node != source:
            lines = "\n".join(name_lines("keep", planned.kept))
            advice = f"To copy them too, sync from {node}. To discard them, add --overwrite."
            message = f"{node} has changes of its own, which stay:\n{lines}\n  {advice}"
            (site.omit if planned.undelivered.count else site.warn)("files-kept", message)
        for folder in planned.unmounted.first:
            message = f"{folder} was a mount point on {node} at the last sync, and is not now"
            findings.error("not-mounted", message, is_forceable=True)
    for root in sorted({x for each in prepared.plans.values() for x in each.planned.emptied.first}):
        message = f"{root} is empty or missing on {source}, so the other nodes would lose all of it"
        findings.error("source-empty", message, is_forceable=True)
    findings.stop_if_errors()


def _confirm(request: Request, prepared: Prepared) -> None:
    """A file that was never synced may have a change that only looks older."""
    unproven = {x: each.planned.unproven for x, each in prepared.plans.items()}
    if request.has("yes") or not any(each.count for each in unproven.values()):
        return
    for node, names in ((node, names) for node, names in unproven.items() if names.count):
        request.progress(f"These files were never synced, and {node} has older, different ones:")
        for line in name_lines("older", names):
            request.progress(line)
    if not says_yes(request, "Replace them? They can be restored. [y/N] "):
        raise refusal("not-confirmed", "nothing was copied")


def _catch_up(request: Request, ports: Ports) -> Outcome:
    """Without a name, this is what each node runs by itself."""
    if given := [each for each in _NOT_FOR_CATCHING_UP if request.has(each)]:
        raise UsageError(f"--{given[0]} cannot be used with --catch-up")
    if len(request.arguments) > 1:
        raise UsageError("--catch-up takes no paths")
    node, lines = local_node(ports), []
    for name in request.arguments or _waiting_services(ports, node):
        omitted: list[str] = []
        try:
            job, service = find_job(request, ports, name)
            check_turned_on(job)
            site = _noting_omissions(open_site(job, service, node), omitted)
            planned = catch_up(site, node)
        except InvalidRequestError as error:
            for report in error.reports:
                request.findings.keep(report)
            continue
        if planned and planned.conflicts.count:
            names = "\n".join(name_lines("conflict", planned.conflicts))
            site.omit("files-conflict", f"{node} keeps its own changes of:\n{names}")
        if omitted:
            message = f"{node} has the last synced files of '{name}', except those above"
            request.findings.error("sync-incomplete", message)
        else:
            lines.append(f"{node} has the last synced files of '{name}'.")
    return Outcome(text="\n".join(lines))


def _waiting_services(ports: Ports, node: str) -> list[str]:
    read = ports.cib.read()
    results = status_of(read, ports.now_ms()).readiness
    waiting = {each.resource for each in results if each.node == node and each.may_catch_up}
    configuration = read_configuration(read.document)
    services = read_services(configuration)
    view = view_of_snapshot(read, ports.now_ms())
    return [
        name
        for name, each in services.items()
        if each.resources[0] in waiting
        and not (is_in_maintenance(configuration, each) or is_worked_on(view, each.resources, node))
    ]


COMMANDS = (
    Command(
        words="service sync",
        handler=sync,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="<name> [<path>...]",
        options=(
            "dry-run",
            "from=<node>",
            "overwrite",
            "yes",
            "confirm=<code>",
            "force",
            "catch-up",
        ),
        help="Copy a service's configuration, certificates and content to its other nodes.",
        details="It copies what has changed on this node, or on the node of --from, since the last "
        "sync; with paths, only those. Each node tests the configuration, reloads its server and "
        "runs the service's check, standbys first. If that fails, all go back to their old files. "
        "If the paths have only certificates, their source reloads first, whatever follows. "
        "A file that was also changed on another node is a conflict, and nothing is copied. "
        "Nor are the files of a package copied to a node that has another version of it. "
        "If a node does not get everything, because it is offline, a file is being written, or a "
        "part of the site is left out and differs, the rest is copied and the exit status is 1. "
        "--overwrite discards the other nodes' changes; see 'service files restore'. "
        "On the active node, it replaces or deletes open files, databases, and the application's "
        "unsynced files only if you enter the code that it shows, or pass that with --confirm. "
        "--yes agrees to replace older files that were never synced. --force accepts a source that "
        "is empty, no longer mounted, or cannot catch up. --catch-up only fetches the last synced "
        "files to this node, which each node also does by itself.",
    ),
)
