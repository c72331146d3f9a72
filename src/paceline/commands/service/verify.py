"""`service verify` and `service repair`: whether each node could run a service, and its files."""

from collections.abc import Iterator, Sequence

import msgspec

from paceline.cib.parse.document import read_configuration
from paceline.commands.peers.failovers import read_failovers
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.commands.request.service_failures import publish_readiness, with_failure
from paceline.commands.request.snapshots import cluster_of, status_of
from paceline.commands.request.steps import DRY_RUN_NOTICE
from paceline.commands.service.examining import examine, for_one_node
from paceline.commands.service.kinds import RECIPES
from paceline.commands.service.lookup import find_job, make_job, unknown_service
from paceline.commands.service.preparing import disable_units, write_files
from paceline.commands.service.recipe import Job
from paceline.display.dates import date_text
from paceline.model.errors import InvalidRequestError
from paceline.model.rights import Right
from paceline.model.service.readiness import READINESS_PREFIX, Readiness
from paceline.model.service.services import Service
from paceline.model.status import ClusterStatus
from paceline.services.failover.marks import Mark, marks_of
from paceline.services.failover.rule import find_failover_rules
from paceline.services.readiness import (
    find_avoided,
    find_differences,
    find_expiring,
    find_obstacles,
)
from paceline.services.records import present_answers, read_services

MARKS_MS_MAX, LOOK_MS = 2_000, 100
"""How long the nodes get to steer a service by a new result. They take half a second."""


def verify(request: Request, ports: Ports) -> Outcome:
    """Examine the online nodes now, and publish the results."""
    is_json, services = wants_json(request), list(_services(request, ports))
    results = [each for service, job in services for each in examine_service(job, service)]
    if request.has("local") and not request.arguments:
        _withdraw_others(ports, results)
    known = _status(ports).readiness
    obstacles = {x.resources[0]: find_obstacles(known, x.resources[0]) for x, _ in services}
    results = [
        msgspec.structs.replace(
            each, obstacles=obstacles[each.resource].get(each.node, each.obstacles)
        )
        for each in results
    ]
    status = int(any(each.obstacles or each.unchecked for each in results))
    if is_json:
        return as_json(
            {"results": msgspec.json.decode(msgspec.json.encode(results))}, status=status
        )
    lines = [
        line
        for service, _ in services
        for line in _lines(
            service, [x for x in results if x.resource == service.resources[0]], ports.now_ms()
        )
    ]
    return Outcome(text="\n".join(lines) or "No services.", status=status)


def examine_service(job: Job, service: Service) -> list[Readiness]:
    """Examine the job's nodes that are online, and publish what has changed."""
    ports, before = job.ports, _status(job.ports)
    online = {each.name for each in before.nodes if each.has_joined}
    results = [examine(job, service, node) for node in job.nodes if node in online]
    now = cluster_of(ports.cib.read(), ports.now_ms())  # A cleanup may have run meanwhile.
    results = [with_failure(each, now) for each in results]
    changed = [each for each in results if each not in now.status.readiness]
    for each in changed:
        publish_readiness(ports.daemon, each)
    if changed and not job.request.has("local"):
        _wait_for_marks(ports, service.resources[0], before)
    return results


def examine_standbys(job: Job) -> str:
    """Examine the nodes of a new or changed service, and say whether it can fail over."""
    job, service = find_job(job.request, job.ports, job.name)
    examine_service(job, service)
    outlook = read_failovers(job.ports, job.ports.cib.read(), [service]).get(job.name)
    return f"Service '{job.name}' {outlook.text}." if outlook else ""


def _status(ports: Ports) -> ClusterStatus:
    return status_of(ports.cib.read(), ports.now_ms())


def _wait_for_marks(ports: Ports, resource: str, before: ClusterStatus) -> None:
    """A move that follows must find the nodes marked that have just been found not ready."""
    if resource not in find_failover_rules(read_configuration(ports.cib.read().document)):
        return
    old, new = (find_avoided(each.readiness, resource) for each in (before, _status(ports)))
    for _ in range(MARKS_MS_MAX // LOOK_MS):
        marks = marks_of(_status(ports).nodes, resource)
        if all((marks.get(node) == Mark.NOT_READY) == (node in new) for node in old ^ new):
            return
        ports.pause(LOOK_MS)


def _withdraw_others(ports: Ports, results: Sequence[Readiness]) -> None:
    """Remove this node's results for services that it no longer has."""
    status, kept = _status(ports), {each.resource for each in results}
    own = {each.resource for each in status.readiness if each.node == status.local_node}
    if gone := own - kept:
        ports.daemon.set_attributes({READINESS_PREFIX + each: None for each in gone}, private=True)


def _lines(service: Service, results: Sequence[Readiness], now_ms: int) -> Iterator[str]:
    yield f"{service.name}:"
    first = next((each for each in results if each.setup), None)
    for each in results:
        state = "NOT READY" if each.obstacles else "ready"
        yield f"  {each.node}: {f'unknown: {each.unchecked}' if each.unchecked else state}"
        if each.failed:
            yield "    but the service has not run there since it failed"
        for obstacle in each.obstacles:
            yield f"    {obstacle.text}"
            yield from (f"      {line}" for line in obstacle.evidence)
            if obstacle.advice:
                yield f"      -> {':  '.join(filter(None, (obstacle.advice, obstacle.command)))}"
        for name, ends_ms in find_expiring(each, now_ms):
            yield f"    the certificate {name} is not valid after {date_text(ends_ms)}"
        if first and first.setup and each.setup:
            if each.setup.version != first.setup.version:
                yield f"    has {each.setup.version}, and {first.node} has {first.setup.version}"
            for path in find_differences(first.setup, each.setup):
                yield f"    {path} is not as on {first.node}"


def repair(request: Request, ports: Ports) -> Outcome:
    """Write the missing files of services, and keep their units from starting at boot."""
    for service, whole in _services(request, ports):
        for job in (for_one_node(whole, node) for node in whole.nodes):
            try:
                plan = RECIPES[service.kind].plan(job)
                write_files(job, plan, replaces=False)
                disable_units(job, plan)
            except InvalidRequestError as error:
                reports = (*error.reports, *job.request.findings.reports)
                why = "; ".join(each.message for each in reports)
                message = f"{job.nodes[0]} was not prepared for service '{service.name}': {why}"
                request.findings.error("service-not-prepared", message)
    request.findings.stop_if_errors()
    return Outcome(text=DRY_RUN_NOTICE if request.has("dry-run") else "")


def _services(request: Request, ports: Ports) -> Iterator[tuple[Service, Job]]:
    """Yield the named service or all, each with a job for the nodes that were asked for."""
    if len(request.arguments) > 1:
        raise UsageError()
    configuration = read_configuration(ports.cib.read().document)
    services = {n: x for n, x in read_services(configuration).items() if x.kind in RECIPES}
    for name in request.arguments or services:
        if name not in services:
            raise unknown_service(request, name)
        answers = present_answers(configuration, services[name])
        job = make_job(request, ports, name, answers, is_configured=True)
        if not request.has("local"):
            yield services[name], job
        elif (local := _status(ports).local_node) in job.nodes:
            yield services[name], job.on(local)


COMMANDS = (
    Command(
        words="service verify",
        handler=verify,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="[<name>]",
        options=("local", JSON),
        help="Examine now whether each online node could run a service.",
        details="It tests the server's configuration, and looks at its program, content, port, "
        "firewall, network, disk and certificates. Each node does that by itself every 30 seconds. "
        "--local examines only this node. The exit status is 1 unless all are ready.",
    ),
    Command(
        words="service repair",
        handler=repair,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="[<name>]",
        options=("local", "dry-run"),
        help="Write the missing files that Paceline keeps on the nodes for a service.",
        details="It also keeps the service's units from starting at boot, and restarts nothing. "
        "Each node does that by itself when it finds a file missing. --local repairs only this "
        "node.",
    ),
)
