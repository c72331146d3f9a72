"""Services that run according to their agents, and do not answer their end-to-end check."""

from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from shlex import quote

from msgspec.structs import replace

from paceline.display.checks import (
    check_command,
    check_of,
    check_text,
    first_pass_remedies,
    listening_remedy,
)
from paceline.display.services import serving_nodes
from paceline.display.status.view import find_resources
from paceline.model.health.problem import (
    Impact,
    Problem,
    Remedy,
    ServiceState,
    Severity,
    problem_id,
    resource,
)
from paceline.model.service.check_result import CheckResult
from paceline.model.service.check_settings import (
    ServiceCheck,
    parse_target,
)
from paceline.model.service.decision import NETWORK_TROUBLES, Condition, find_decision
from paceline.model.service.observation import Outcome
from paceline.model.service.services import Service
from paceline.problems.known import Known
from paceline.problems.moves import is_managed, what_follows
from paceline.problems.needs import blame_needs
from paceline.problems.network import dead_interfaces_towards, network_remedy
from paceline.problems.readiness import remedies_after_failure
from paceline.problems.user_commands import failing_command
from paceline.services.checks.configured import (
    asks_former_address,
    read_all_checks,
    read_checked,
)
from paceline.services.checks.results import results_of, verdict_of
from paceline.services.databases import database_in, find_database
from paceline.services.failover.marks import FAILED_MARKS, marks_of
from paceline.services.readiness import find_obstacles
from paceline.services.records import read_services
from paceline.services.survey import find_down_needs

DISAGREEMENT_MS_MIN = 10_000
"""After an outage the nodes see the recovery one after another. That is no disagreement."""


def check_problems(known: Known) -> Iterator[Problem]:
    """Yield failing and invalid checks. A service that does not run has its own problem."""
    configuration = known.snapshot.configuration
    for check in (each for own in read_all_checks(configuration).values() for each in own):
        if check.fault:
            yield _invalid(check)
        elif asks_former_address(configuration, check):
            yield _outdated(check, read_services(configuration))
    for checked in read_checked(configuration):
        yield from _of_service(known, checked.checks)


def _of_service(known: Known, checks: Sequence[ServiceCheck]) -> Iterator[Problem]:
    status, name = known.snapshot.status, checks[0].resource
    results = results_of(status, checks[0])
    failing, verdict = [each for each in results if each.problem], verdict_of(results)
    marks = marks_of((each for each in status.nodes if each.has_joined), name)
    avoided = [node for node, mark in marks.items() if mark in FAILED_MARKS]
    nodes = serving_nodes(known.view, (name,)) if failing or avoided else ()
    if verdict is None or not nodes:
        return
    service = next(str(top.id) for top in known.view.resources if find_resources((top,), name))
    evidence = tuple(map(check_text, results))
    agreed_ms = abs(known.now_ms - max(each.since_ms for each in results))
    if failing and (verdict.problem or failing[0].is_cut_off or agreed_ms >= DISAGREEMENT_MS_MIN):
        seen = verdict if verdict.problem else failing[0]
        check = check_of(checks, seen)
        if check.command:
            found, evidence = failing_command(known, seen, nodes[0]), ()
        elif doubt := _find_doubt(seen):
            found = _doubted(check, seen, doubt, nodes[0])
        elif verdict.problem:
            found = _failed(known, check, service, nodes, verdict)
        else:
            found = _partly_failed(known, check, service, seen)
        yield replace(found, evidence=evidence, since_ms=seen.since_ms)
    for node in () if verdict.is_outage else avoided:
        yield _moved_away(name, service, node, database_in(known.snapshot.configuration, service))


def _find_doubt(result: CheckResult) -> Condition | None:
    if result.is_cut_off:
        return None
    return Condition.CHECKER_FAILS if result.outcome is Outcome.CHECKER else result.doubt


def _doubted(check: ServiceCheck, seen: CheckResult, doubt: Condition, place: str) -> Problem:
    """Return the warning for a failing check that shows no outage."""
    name, asked = check.resource, f"{check.shown_url} ({seen.problem})"
    warning = partial(Problem, severity=Severity.WARNING, subject=resource(name))
    if doubt is Condition.OVERLOADED:
        return warning(
            code="service-overloaded",
            title=f"{name} is overloaded on {place}",
            cause=f"The server answers correctly, but too late for the check of {asked}. "
            "It stays where it is, because the load would follow it to another node.",
            remedies=(
                Remedy(text=f"On {place}, look in the access log for the source of the load"),
                Remedy(text="Limit that traffic, or give the server and its backend more capacity"),
            ),
        )
    if doubt is Condition.NEVER_PASSED:
        return warning(
            code="check-never-passed",
            title=f"the check of {name} has never passed: {asked}",
            cause="Either it asks the wrong thing, or the service has not worked yet. It moves "
            "nothing and records no downtime until it has passed once.",
            remedies=tuple(first_pass_remedies(check, seen, place)),
        )
    return warning(
        code="checker-failed",
        title=f"{seen.node} cannot check {asked}",
        cause=f"That says nothing about the clients of {name}, so it stays where it is. An outage "
        "may go unnoticed meanwhile.",
        remedies=(
            Remedy(text=f"Check that {seen.node} can resolve and reach the URL's host"),
            Remedy(text="Exempt the cluster's nodes from rate limits and access rules"),
        ),
    )


def find_causes_of_unreachable(known: Known, name: str, node: str) -> tuple[str, ...]:
    """Return the problems that would explain why a node's check of a resource fails."""
    checks = (each.check for each in read_checked(known.snapshot.configuration))
    own = (each for each in checks if each.resource == name)
    results = (each for check in own for each in results_of(known.snapshot.status, check))
    if not any(each.node == node and each.problem for each in results):
        return ()
    return problem_id("check-failed", name), problem_id("check-partly-failed", name)


def _failed(
    known: Known, check: ServiceCheck, service: str, nodes: Sequence[str], verdict: CheckResult
) -> Problem:
    name, place = check.resource, nodes[0]
    found = Problem(
        code="check-failed",
        severity=Severity.OUTAGE,
        subject=resource(name),
        title=f"{check.shown_url} does not answer clients ({verdict.problem})",
        affected=(Impact(service=service, since_ms=verdict.since_ms),),
    )
    if verdict.outcome is Outcome.MAINTENANCE:
        return replace(
            found,
            title=f"{check.shown_url} shows a maintenance page",
            cause=f"The server on {place} answers 503 with Retry-After. The cluster does not move "
            f"{name}, because another node might reopen the site in the middle of the work.",
            remedies=(
                Remedy(text=f"When the work is done, end the site's maintenance on {place}"),
            ),
        )
    if lacking := find_down_needs(known.snapshot, name):
        return blame_needs(known, found, lacking)
    causes = [
        *dead_interfaces_towards(known, parse_target(check.url).host, nodes),
        *_find_halting(known, name),
    ]
    state = f"is running on {', '.join(nodes)} according to its monitor"
    if not is_managed(known, name):
        state = f"was running on {', '.join(nodes)} according to its last monitor"
        causes += ("maintenance-mode", problem_id("node-maintenance", place))
        causes.append(problem_id("unmanaged", service))
    obstacles = find_obstacles(known.snapshot.status.readiness, name).get(place, ())
    if any(each.code == "firewall" for each in obstacles):
        causes.append(problem_id("not-ready", name, place))
    follows, moves = what_follows(known, name)
    return replace(
        found,
        cause=f"{name} {state}, but its end-to-end check fails from {verdict.node}. {follows}",
        remedies=(*moves, *_cures(known, check, verdict, place)),
        caused_by=tuple(causes),
    )


def _find_halting(known: Known, top: str) -> list[str]:
    """Return the problems with which a database's primary runs, and completes no commit."""
    database = find_database(known.snapshot.configuration, known.snapshot.status, top)
    if database is None:
        return []
    keys = (f"{database.primary}:{fault.code}" for fault in database.halting_faults)
    waits = [problem_id("commits-wait", top)] * bool(database.disk_outage)
    return [*(problem_id("database-fault", top, key) for key in keys), *waits]


def _cures(known: Known, check: ServiceCheck, seen: CheckResult, place: str) -> tuple[Remedy, ...]:
    """A server that accepts the connection has proved its port and the firewall."""
    name = database_in(known.snapshot.configuration, check.resource) or check.resource
    restart = Remedy(
        text="If the service itself is at fault, restart it",
        command=f"paceline service restart {name}",
    )
    decision = find_decision(known.snapshot.status.decisions, check.resource)
    if decision and decision.condition in NETWORK_TROUBLES:
        return (network_remedy(place),)
    if decision and decision.condition is Condition.BLOCKED:
        return (listening_remedy(check, place),)
    log = Remedy(text=f"On {place}, check the server's error log and its backend")
    match seen.outcome:
        case Outcome.MISSING:
            other = check_command("add", check, "URL")
            return (
                Remedy(text=f"On {place}, check that the page exists and the server may read it"),
                Remedy(text=f"If it is gone on purpose, check another page: {other}"),
            )
        case Outcome.ERROR | Outcome.UNAVAILABLE:
            return log, restart
        case Outcome.NO_ANSWER:
            return (restart,)
        case _:
            return listening_remedy(check, place), restart


def _moved_away(name: str, service: str, node: str, database: str) -> Problem:
    return Problem(
        code="check-moved",
        severity=Severity.WARNING,
        subject=resource(name),
        key=node,
        title=f"{name} avoids {node}, where it did not answer clients",
        cause=f"Its end-to-end check failed while it ran on {node}. This warning ends by itself "
        "within some minutes.",
        # A primary that no standby reaches could not be moved back.
        remedies=remedies_after_failure(name, node, may_try=not database),
        affected=(Impact(service=service, state=ServiceState.AT_RISK),),
    )


def _partly_failed(known: Known, check: ServiceCheck, service: str, failed: CheckResult) -> Problem:
    return Problem(
        code="check-partly-failed",
        severity=Severity.WARNING,
        subject=resource(check.resource),
        title=f"{failed.node} cannot reach {check.shown_url}",
        cause=f"The service answers on other nodes, so the network or firewall of {failed.node} is "
        "the likely cause. Clients may not reach the service if it moves there.",
        remedies=(
            Remedy(
                text=f"On {failed.node}, check the route and the firewall",
                command=f"ip route get {parse_target(check.url).host}",
            ),
        ),
        affected=(Impact(service=service, state=ServiceState.AT_RISK),),
        caused_by=dead_interfaces_towards(known, parse_target(check.url).host, (failed.node,)),
    )


def _outdated(check: ServiceCheck, services: Mapping[str, Service]) -> Problem:
    name = next(each.name for each in services.values() if each.resources[0] == check.resource)
    return Problem(
        code="check-invalid",
        severity=Severity.WARNING,
        subject=resource(check.resource),
        key=check.name,
        title=f"the end-to-end check of {check.resource} asks its former address",
        cause=f"The virtual IP was changed, so the check of {check.shown_url} is not run.",
        remedies=(
            Remedy(
                text="Give the check, and all else that needs it, the new address",
                command=f"paceline service update {quote(name)}",
            ),
        ),
    )


def _invalid(check: ServiceCheck) -> Problem:
    return Problem(
        code="check-invalid",
        severity=Severity.WARNING,
        subject=resource(check.resource),
        key=check.name,
        title=f"the end-to-end check of {check.resource} is invalid",
        cause=f"It is not run: {check.fault}.",
        remedies=(
            Remedy(
                text="Replace it with 'paceline service check add', or remove it",
                command=check_command("remove", check),
            ),
        ),
    )
