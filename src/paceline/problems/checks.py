"""Services that run according to their agents, and do not answer their end-to-end check."""

from collections.abc import Iterator, Mapping, Sequence
from shlex import quote

from paceline.display.services import check_text, serving_nodes
from paceline.display.status.view import find_resources, primitives
from paceline.model.health.problem import (
    Impact,
    Problem,
    Remedy,
    ServiceState,
    Severity,
    problem_id,
    resource,
)
from paceline.model.service.check_result import NO_ANSWER, CheckResult
from paceline.model.service.check_settings import (
    HTTP_STATUS,
    PAGE_MISSING,
    ServiceCheck,
    parse_target,
)
from paceline.model.service.services import Service
from paceline.problems.known import Known
from paceline.problems.network import dead_interfaces_towards
from paceline.problems.readiness import remedies_after_failure
from paceline.services.checks.configured import asks_former_address, read_checked, read_checks
from paceline.services.checks.results import results_of, verdict_of
from paceline.services.databases import database_in, find_database
from paceline.services.failover.marks import FAILED_MARKS, marks_of
from paceline.services.failover.rule import why_check_cannot_move
from paceline.services.readiness import find_obstacles
from paceline.services.records import read_services

DISAGREEMENT_MS_MIN = 10_000
"""After an outage the nodes see the recovery one after another. That is no disagreement."""
_HANDOVER = "only if the network is at fault and a standby can get all of the primary's commits"


def check_problems(known: Known) -> Iterator[Problem]:
    """Yield failing and invalid checks. A service that does not run has its own problem."""
    configuration = known.snapshot.configuration
    for check in read_checks(configuration).values():
        if check.fault:
            yield _invalid(check)
        elif asks_former_address(configuration, check):
            yield _outdated(check, read_services(configuration))
    for check in (each.check for each in read_checked(configuration)):
        results = results_of(known.snapshot.status, check)
        failing, verdict = [each for each in results if each.problem], verdict_of(results)
        marks = marks_of((n for n in known.snapshot.status.nodes if n.has_joined), check.resource)
        has_marks = any(marks.values())
        nodes = serving_nodes(known.view, (check.resource,)) if failing or has_marks else ()
        if verdict is None or not nodes:
            continue
        service = next(
            str(top.id) for top in known.view.resources if find_resources((top,), check.resource)
        )
        if verdict.problem:
            yield _failed(known, check, service, nodes, verdict, marks)
        else:
            agreed_ms = abs(known.now_ms - max(each.since_ms for each in results))
            if failing and (failing[0].is_cut_off or agreed_ms >= DISAGREEMENT_MS_MIN):
                yield _partly_failed(known, check, service, failing[0])
            for node in _failed_on(marks):
                yield _moved_away(check, service, node, database_in(configuration, service))


def find_causes_of_unreachable(known: Known, name: str, node: str) -> tuple[str, ...]:
    """Return the problems that would explain why a node's check of a resource fails."""
    checks = (each.check for each in read_checked(known.snapshot.configuration))
    own = (each for each in checks if each.resource == name)
    results = (each for check in own for each in results_of(known.snapshot.status, check))
    if not any(each.node == node and each.problem for each in results):
        return ()
    return problem_id("check-failed", name), problem_id("check-partly-failed", name)


def _failed_on(marks: Mapping[str, str]) -> list[str]:
    return [node for node, mark in marks.items() if mark in FAILED_MARKS]


def _is_managed(known: Known, name: str) -> bool:
    return all(each.is_managed for each in primitives(find_resources(known.view.resources, name)))


def _what_follows(
    known: Known, check: ServiceCheck, place: str, marks: Mapping[str, str]
) -> tuple[str, tuple[Remedy, ...]]:
    """Return what the cluster does about a failing check, and how a move may end the outage."""
    name = check.resource
    if not _is_managed(known, name):
        why = Remedy(text="See why, and how to end that", command=f"paceline why {name}")
        return "It is unmanaged or in maintenance, so the cluster does nothing.", (why,)
    if why_check_cannot_move(known.snapshot.configuration, name):
        return "The cluster does not act on this check.", ()
    database = database_in(known.snapshot.configuration, name)
    if not check.moves_service:
        command = (
            f"paceline service switchover {database}" if database else f"pcs resource move {name}"
        )
        move = Remedy(text="Try it on another node", command=command)
        always = Remedy(
            text="Let the cluster do that by itself",
            command=f"paceline service check failover {name} on",
        )
        return "The cluster does not act on this check.", (move, always) if len(marks) > 1 else ()
    others = {node: mark for node, mark in marks.items() if node != place}
    if marks.get(place):
        why = Remedy(text="If it stays, see what keeps it there", command=f"paceline why {name}")
        return "The cluster moves it as soon as another node may run it.", (why,)
    if any(not mark for mark in others.values()):
        condition = _HANDOVER if database else "if this lasts"
        return f"The cluster moves it {condition}, unless it has just moved several times.", ()
    if tried := ", ".join(_failed_on(others)):
        return f"It failed on {tried} too, so moving does not help, and it stays.", ()
    return "No other node could serve the clients, so it stays.", ()


def _failed(
    known: Known,
    check: ServiceCheck,
    service: str,
    nodes: Sequence[str],
    verdict: CheckResult,
    marks: Mapping[str, str],
) -> Problem:
    target, place = parse_target(check.url), nodes[0]
    obstacles = find_obstacles(known.snapshot.status.readiness, check.resource).get(place, ())
    is_blocked = any(each.code == "firewall" for each in obstacles)
    is_managed = _is_managed(known, check.resource)
    holding = (
        "maintenance-mode",
        problem_id("node-maintenance", place),
        problem_id("unmanaged", service),
    )
    follows, moves = _what_follows(known, check, place, marks)
    return Problem(
        code="check-failed",
        severity=Severity.OUTAGE,
        subject=resource(check.resource),
        title=f"{check.shown_url} does not answer clients ({verdict.problem})",
        cause=f"{check.resource} {'is' if is_managed else 'was'} running on {', '.join(nodes)} "
        f"according to its {'last ' * (not is_managed)}monitor, but "
        f"its end-to-end check fails from {verdict.node}. {follows}",
        evidence=tuple(map(check_text, results_of(known.snapshot.status, check))),
        remedies=(*moves, *_cures(known, check, verdict.problem, place)),
        affected=(Impact(service=service, since_ms=verdict.since_ms),),
        since_ms=verdict.since_ms,
        caused_by=(
            *dead_interfaces_towards(known, target.host, nodes),
            *_find_halting(known, check.resource),
            *(() if is_managed else holding),
            *([problem_id("not-ready", check.resource, place)] if is_blocked else ()),
        ),
    )


def _find_halting(known: Known, top: str) -> list[str]:
    """Return the problems with which a database's primary runs, and serves no client."""
    database = find_database(known.snapshot.configuration, known.snapshot.status, top)
    if database is None:
        return []
    keys = (f"{database.primary}:{fault.code}" for fault in database.halting_faults)
    return [problem_id("database-fault", top, key) for key in keys]


def _cures(known: Known, check: ServiceCheck, symptom: str, place: str) -> tuple[Remedy, ...]:
    """A server that accepts the connection has proved its port and the firewall."""
    name = database_in(known.snapshot.configuration, check.resource) or check.resource
    restart = Remedy(
        text="If the service itself is at fault, restart it",
        command=f"paceline service restart {name}",
    )
    if symptom in PAGE_MISSING:
        return (
            Remedy(text=f"On {place}, check that the page exists and that the server may read it"),
            Remedy(
                text="If it is gone on purpose, set another URL with 'paceline service check add'"
            ),
        )
    if symptom.startswith(HTTP_STATUS):
        return Remedy(text=f"On {place}, check the server's error log and its backend"), restart
    if symptom.startswith(NO_ANSWER):
        return (restart,)
    port = parse_target(check.url).port
    listening = Remedy(
        text=f"On {place}, check that it listens on the virtual IP, and that the firewall "
        f"allows port {port}",
        command=f"ss -ltnp sport = :{port}",
    )
    return listening, restart


def _moved_away(check: ServiceCheck, service: str, node: str, database: str) -> Problem:
    return Problem(
        code="check-moved",
        severity=Severity.WARNING,
        subject=resource(check.resource),
        key=node,
        title=f"{check.resource} avoids {node}, where it did not answer clients",
        cause=f"Its end-to-end check failed while it ran on {node}, and may fail again after a "
        "failover.",
        # A primary that no standby reaches could not be moved back.
        remedies=remedies_after_failure(check.resource, node, may_try=not database),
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
        evidence=tuple(map(check_text, results_of(known.snapshot.status, check))),
        remedies=(
            Remedy(
                text=f"On {failed.node}, check the route and the firewall",
                command=f"ip route get {parse_target(check.url).host}",
            ),
        ),
        affected=(Impact(service=service, state=ServiceState.AT_RISK),),
        since_ms=failed.since_ms,
        caused_by=dead_interfaces_towards(known, parse_target(check.url).host, (failed.node,)),
    )


def _outdated(check: ServiceCheck, services: Mapping[str, Service]) -> Problem:
    name = next(each.name for each in services.values() if each.resources[0] == check.resource)
    return Problem(
        code="check-invalid",
        severity=Severity.WARNING,
        subject=resource(check.resource),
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
        title=f"the end-to-end check of {check.resource} is invalid",
        cause=f"It is not run: {check.fault}.",
        remedies=(
            Remedy(
                text="Replace it with 'paceline service check add', or remove it",
                command=f"paceline service check remove {check.resource}",
            ),
        ),
    )
