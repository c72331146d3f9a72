"""`service verify` and `service repair`: whether each node could run a service, and its files."""

from collections.abc import Iterator, Sequence

import msgspec

from paceline.cib.parse.document import read_configuration
from paceline.commands.peers.failovers import read_failovers
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.commands.request.snapshots import cluster_of, status_of
from paceline.commands.request.steps import DRY_RUN_NOTICE
from paceline.commands.service.absent_nodes import without_absent
from paceline.commands.service.answers import plan_recorded
from paceline.commands.service.data_faults import with_data_faults
from paceline.commands.service.disk_fencing import fencing_lines
from paceline.commands.service.examination_round import examine_services
from paceline.commands.service.examining import for_one_node
from paceline.commands.service.kinds import find_recipe_of, get_recipe_of, why_unavailable
from paceline.commands.service.lookup import (
    find_job,
    make_job,
    narrow_job,
    read_configured,
    unknown_service,
)
from paceline.commands.service.mounts import record_file_systems
from paceline.commands.service.preparing import disable_units, write_files
from paceline.commands.service.recipe import Job
from paceline.commands.service.settings import add_missing_failover
from paceline.display.checks import caveat_lines
from paceline.display.dates import date_text
from paceline.display.problems import remedy_text
from paceline.display.service_files import difference_lines, left_out_of, left_out_text
from paceline.model.errors import InvalidRequestError
from paceline.model.rights import Right
from paceline.model.service.readiness import READINESS_PREFIX, Firewall, Obstacle, Readiness
from paceline.model.service.services import Service
from paceline.model.snapshot import Snapshot
from paceline.model.status import ClusterStatus
from paceline.problems.unit_timeouts import unit_timeout_problems
from paceline.services.failover.marks import Mark, marks_of
from paceline.services.failover.rule import find_failover_rules
from paceline.services.maintenance import is_in_maintenance
from paceline.services.probe_obstacles import find_probe_obstacles
from paceline.services.readiness import (
    find_avoided,
    find_differences,
    find_expiring,
    find_file_caveat,
    find_file_lacks,
    find_hints,
    find_obstacles,
    has_other_version,
    judge_ports,
)
from paceline.services.records import present_answers, read_services
from paceline.services.user_commands import is_untested

MARKS_MS_MAX, LOOK_MS = 5_000, 100
"""How long the deciding node gets to mark the standbys by a new result. It takes half a second."""


def verify(request: Request, ports: Ports) -> Outcome:
    """Examine the online nodes now, and publish the results."""
    is_json, asked = wants_json(request), list(_services(request, ports))
    # A node without a recipe publishes that for itself, but cannot judge the others.
    services = asked if request.has("local") else _with_recipes(request, asked)
    results = examine_services(services)
    known = _status(ports) if request.has("local") else _wait_for_marks(ports, results)
    if request.has("local") and not request.arguments:
        _withdraw_others(ports, known, results)
    now = cluster_of(ports.cib.read(), ports.now_ms())
    results = [_with_probe(_judged(each, known.readiness), now) for each in results]
    for service, _ in services:
        results = with_data_faults(now, service, results)
    status = int(len(services) < len(asked) or any(x.obstacles or x.unchecked for x in results))
    if is_json:
        return as_json(
            {"results": msgspec.json.decode(msgspec.json.encode(results))}, status=status
        )
    lines: list[str] = []
    for service, job in services:
        main = service.resources[0]
        own = [each for each in results if each.resource == main]
        lines += _lines(service, own, known, ports.now_ms())
        timeouts = [x for each in own for x in each.unit_timeouts]
        for problem in unit_timeout_problems(now.configuration, main, timeouts):
            lines += (f"  warning: {problem.title}", f"    -> {remedy_text(problem.remedies[0])}")
        lines += fencing_lines(job, now, service)
        lines += (f"  {each}" for each in caveat_lines(now, main))
    return Outcome(text="\n".join(lines) if asked else "No services.", status=status)


def _judged(result: Readiness, published: Sequence[Readiness]) -> Readiness:
    """Return a result with what follows from the other nodes' results."""
    resource, node = result.resource, result.node
    known = [result, *(x for x in published if x.resource == resource and x.node != node)]
    return msgspec.structs.replace(
        result,
        obstacles=find_obstacles(known, resource).get(node, ()),
        hints=find_hints(known, resource).get(node, ()),
        firewall=tuple(judge_ports(result, known)),
    )


def _with_probe(result: Readiness, now: Snapshot) -> Readiness:
    if (found := find_probe_obstacles(now, result.resource).get(result.node)) is None:
        return result
    return msgspec.structs.replace(result, obstacles=(*result.obstacles, found))


def examine_standbys(job: Job) -> str:
    """Examine the nodes of a new or changed service, and say whether it can fail over."""
    job, service = find_job(job.request, job.ports, job.name)
    _wait_for_marks(job.ports, examine_services([(service, job)]))
    outlook = read_failovers(job.ports, job.ports.cib.read(), [service]).get(job.name)
    return outlook.sentences(f"Service '{job.name}'") if outlook else ""


def _status(ports: Ports) -> ClusterStatus:
    return status_of(ports.cib.read(), ports.now_ms())


def _wait_for_marks(ports: Ports, results: Sequence[Readiness]) -> ClusterStatus:
    """Return the status once its marks agree with its results, for a move that follows.

    A mark can lag also if this examination has changed nothing: another may just have done so.
    """
    steered = find_failover_rules(read_configuration(ports.cib.read().document))
    standbys = [each for each in results if each.resource in steered and not each.is_active]
    for _ in range(MARKS_MS_MAX // LOOK_MS):
        status = _status(ports)
        if not any(_is_mark_behind(status, each) for each in standbys):
            break
        ports.pause(LOOK_MS)
    return status


def _is_mark_behind(status: ClusterStatus, result: Readiness) -> bool:
    marks = marks_of(status.nodes, result.resource)
    if result.node not in find_avoided(status.readiness, result.resource):
        return marks.get(result.node) in (Mark.NOT_READY, Mark.CHECK_FAILS)
    may_be_best = result.node in find_file_lacks(status.readiness, result.resource)
    return marks.get(result.node) == "" and not (may_be_best and any(marks.values()))


def _withdraw_others(ports: Ports, status: ClusterStatus, results: Sequence[Readiness]) -> None:
    """Remove this node's results for services that it no longer has."""
    kept = {each.resource for each in results}
    own = {each.resource for each in status.readiness if each.node == status.local_node}
    if gone := own - kept:
        ports.daemon.set_attributes({READINESS_PREFIX + each: None for each in gone}, private=True)


def _lines(
    service: Service, results: Sequence[Readiness], status: ClusterStatus, now_ms: int
) -> Iterator[str]:
    yield f"{service.name}:"
    first = next((each for each in results if each.setup), None)
    for each in results:
        caveat = find_file_caveat(each, min(results, key=lambda x: not x.is_active))
        state = "NOT READY" if each.obstacles else f"ready{caveat and ', but '}{caveat}"
        yield f"  {each.node}: {f'unknown: {each.unchecked}' if each.unchecked else state}"
        if is_untested(service) and not (each.obstacles or each.unchecked):
            yield "    but its configuration was not tested, because there is no --test-command"
        if each.failed:
            yield "    but the service has not run there since it failed"
        if not each.obstacles and (mark := marks_of(status.nodes, each.resource).get(each.node)):
            yield f"    but the service avoids it, because it has the mark '{mark}'"
        for obstacle in each.obstacles:
            yield from _obstacle_lines(obstacle)
        for hint in each.hints:
            yield from _obstacle_lines(hint, "hint: ")
        for port in (port for port, found in each.firewall if found is Firewall.FILTERED):
            yield f"    no other node has reached port {port}; whether clients can is unknown"
        for name, ends_ms in find_expiring(each, now_ms):
            yield f"    the certificate {name} is not valid after {date_text(ends_ms)}"
        if first and first.setup and each.setup:
            if has_other_version(first, each):
                yield f"    has {each.setup.version}, and {first.node} has {first.setup.version}"
            for path in find_differences(first, each):
                yield f"    {path} is not as on {first.node}"
        if each.files and each.files.is_behind:
            yield "    does not have the last synced files"
        yield from (f"    {line}" for line in difference_lines(each.files))
    left_out = left_out_text(service.name, left_out_of(x.files for x in results if x.files))
    yield from (f"  {line}" for line in left_out.splitlines())


def _obstacle_lines(obstacle: Obstacle, label: str = "") -> Iterator[str]:
    yield f"    {label}{obstacle.text}"
    yield from (f"      {line}" for line in obstacle.evidence)
    if obstacle.advice:
        yield f"      -> {':  '.join(filter(None, (obstacle.advice, obstacle.command)))}"


def repair(request: Request, ports: Ports) -> Outcome:
    """Write the missing files of services, and keep their units from starting at boot."""
    for service, whole in _with_recipes(request, list(_services(request, ports))):
        is_periodic = request.has("local") and not request.arguments
        if is_periodic and is_in_maintenance(read_configured(whole), service):
            continue
        add_missing_failover(whole, service)
        record_file_systems(whole, service.resources)
        for job in (for_one_node(whole, node) for node in without_absent(whole).nodes):
            try:
                plan = plan_recorded(get_recipe_of(service), job)
                write_files(job, plan, replaces=False)
                disable_units(job, plan)
            except InvalidRequestError as error:
                reports = (*error.reports, *job.request.findings.reports)
                why = "; ".join(each.message for each in reports)
                message = f"{job.nodes[0]} was not prepared for service '{service.name}': {why}"
                request.findings.error("service-not-prepared", message)
    request.findings.stop_if_errors()
    return Outcome(text=DRY_RUN_NOTICE if request.has("dry-run") else "")


def _with_recipes(
    request: Request, services: Sequence[tuple[Service, Job]]
) -> list[tuple[Service, Job]]:
    """Return the services that have a recipe here. Raises InvalidRequestError for a named one."""
    found = []
    for service, job in services:
        if get_recipe_of(service) if request.arguments else find_recipe_of(service):
            found.append((service, job))
        else:
            message = f"service '{service.name}' was skipped: {why_unavailable(service.kind)}"
            request.findings.warn("unknown-kind", message)
    return found


def _services(request: Request, ports: Ports) -> Iterator[tuple[Service, Job]]:
    """Yield the named service or all, each with a job for the nodes that were asked for."""
    if len(request.arguments) > 1:
        raise UsageError()
    now = cluster_of(ports.cib.read(), ports.now_ms())
    configuration, everywhere = now.configuration, None
    services = {n: x for n, x in read_services(configuration).items() if x.kind}
    for name in request.arguments or services:
        if name not in services:
            raise unknown_service(request, name)
        answers = present_answers(configuration, services[name])
        everywhere = everywhere or make_job(request, ports, name, {}, is_configured=True)
        job = narrow_job(everywhere, name, answers)
        if not request.has("local"):
            yield services[name], job
        elif (local := now.status.local_node) in job.nodes:
            yield services[name], job.on(local)


COMMANDS = (
    Command(
        words="service verify",
        handler=verify,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="[<name>]",
        options=("local", "routine", JSON),
        help="Examine now whether each online node could run a service.",
        details="It tests the server's configuration, and looks at its program, content, network, "
        "disk and certificates. The nodes try each other's ports. Each node does all that by "
        "itself every 30 seconds. "
        "--local examines only this node. --routine is for that periodic run: it does not repeat "
        "a check that passes for the API service. The exit status is 1 unless all are ready.",
    ),
    Command(
        words="service repair",
        handler=repair,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="[<name>]",
        options=("local", "dry-run"),
        help="Write the missing files that Paceline keeps on the nodes for a service.",
        details="It also keeps the service's units from starting at boot, records the UUID of its "
        "file system if that is missing, and restarts nothing. "
        "Each node does that by itself when it finds a file missing. --local repairs only this "
        "node.",
    ),
)
