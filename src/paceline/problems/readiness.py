"""Nodes that could not run a service, or that would run it differently."""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from paceline.display.dates import date_text
from paceline.display.problems import names_text
from paceline.display.services import is_disabled, primitive_names, serving_nodes
from paceline.foresight.failover import YES
from paceline.model.health.problem import (
    Impact,
    Problem,
    Remedy,
    ServiceState,
    Severity,
    problem_id,
    resource,
)
from paceline.model.service.check_settings import COMMAND_CHECK
from paceline.model.service.decision import Condition, find_decision
from paceline.model.service.file_state import FILES_WRITTEN
from paceline.model.service.readiness import CERTIFICATE_EXPIRED, SERVER_SILENT, Obstacle, Readiness
from paceline.model.service.services import Service
from paceline.model.status import NodeKind, NodeStatus
from paceline.problems.known import Known
from paceline.problems.local_data import local_data_problems
from paceline.problems.network import dead_interfaces_under
from paceline.problems.service_files import file_problems
from paceline.problems.unit_timeouts import unit_timeout_problems
from paceline.problems.unsynced_files import unsynced_problems
from paceline.services.probe_obstacles import find_probe_obstacles
from paceline.services.readiness import (
    find_differences,
    find_expiring,
    find_hints,
    find_obstacles,
    has_other_version,
)
from paceline.services.records import read_services

FIRST_RESULT_MS = 60_000
"""How long a node that has joined may take to examine itself."""
SHARED_CODES = ("not-ready", "readiness-hint")
"""Several services can have these for one fault of a node."""


def once_for_each_node(known: Known, problems: Sequence[Problem]) -> Iterator[Problem]:
    """Report a fault of a node, such as a missing route, under the first service that it harms.

    A problem that has another cause, such as a maintenance, stays apart. That cause would hide the
    other services' problems too, and their alerts. So would an acknowledgement, which holds for one
    service.
    """
    ids = {each.id for each in problems}
    alike: dict[object, list[Problem]] = {}
    for each in problems:
        is_apart = each.id in known.acknowledgements or not ids.isdisjoint(each.caused_by)
        if each.code in SHARED_CODES and not is_apart:
            fault = (each.code, each.key, each.title, each.evidence, each.remedies[:-1])
            alike.setdefault(fault, []).append(each)
        else:
            alike[len(alike)] = [each]
    for first, *others in alike.values():
        if not others:
            yield first
            continue
        verify = replace(first.remedies[-1], command="paceline service verify")
        yield replace(first, remedies=(*first.remedies[:-1], verify))
        services = read_services(known.snapshot.configuration).values()
        names = {each.resources[0]: each.name for each in services}
        for each in others:
            title = f"{names[each.subject.name]} has the same problem on {each.key}"
            yield replace(each, title=title, caused_by=(first.id,))


def readiness_problems(known: Known) -> Iterator[Problem]:
    """Yield what the nodes have found when they examined themselves for each service."""
    status = known.snapshot.status
    if not known.is_live or not known.sees_configuration:
        return
    for service in read_services(known.snapshot.configuration).values():
        main = service.resources[0]
        if is_disabled(known.view, main):
            continue
        results = [each for each in status.readiness if each.resource == main]
        obstacles = find_obstacles(results, main)
        for node, obstacle in find_probe_obstacles(known.snapshot, main).items():
            obstacles[node] = (*obstacles.get(node, ()), obstacle)
        holders = serving_nodes(known.view, service.resources)
        for node, found in obstacles.items():
            explained = (FILES_WRITTEN, *_explained_elsewhere(known, main, node))
            if others := [each for each in found if each.code not in explained]:
                yield _not_ready(known, service, node, others, holders)
        yield from (_hint(service, node, x) for node, x in find_hints(results, main).items() if x)
        named = service.answers.get("nodes", "").split(",")
        for member in status.nodes:
            is_wanted = member.kind is NodeKind.MEMBER and (member.name in named or not any(named))
            if is_wanted and member.has_joined and member.name not in (*obstacles, *holders):
                yield _unknown(known, service, member, results)
        for each in results:
            if each.failed and each.node not in holders:
                yield _failed_earlier(service, each)
        yield from local_data_problems(service, results)
        yield from _differences(service, results, holders)
        timeouts = [x for each in results for x in each.unit_timeouts]
        yield from unit_timeout_problems(known.snapshot.configuration, main, timeouts)
        yield from unsynced_problems(service, results)
        yield from file_problems(known, service, results, holders)
        yield from _certificates(service, results, holders, known.now_ms)


def _explained_elsewhere(known: Known, main: str, node: str) -> tuple[str, ...]:
    """Return the obstacles that have a problem of their own, with better advice than a restart."""
    decision = find_decision(known.snapshot.status.decisions, main)
    condition = decision.condition if decision and decision.holder == node else None
    if condition in (Condition.OVERLOADED, Condition.MAINTENANCE) or (decision and decision.needs):
        return CERTIFICATE_EXPIRED, SERVER_SILENT
    results = (x for x in known.snapshot.status.checks if x.resource == main and x.problem)
    if condition and any(each.check == COMMAND_CHECK for each in results):
        return CERTIFICATE_EXPIRED, SERVER_SILENT
    return (CERTIFICATE_EXPIRED,)


def failover_problems(known: Known) -> Iterator[Problem]:
    """Yield each service that would not, or may not, survive the loss of its node."""
    doubtful = {name: each for name, each in known.failovers.items() if each.state != YES}
    for name, outlook in doubtful.items():
        service = read_services(known.snapshot.configuration)[name]
        main = service.resources[0]
        yield Problem(
            code="failover-in-doubt",
            severity=Severity.WARNING,
            subject=resource(main),
            title=f"it {outlook.text}",
            cause=f"If its node fails, {name} may stay down.",
            remedies=(
                Remedy(
                    text="See what keeps it off the other nodes", command=f"paceline why {main}"
                ),
                Remedy(text="See what each failure would do", command="paceline foresee --single"),
            ),
            affected=_at_risk(service),
        )


def remedies_after_failure(name: str, node: str, *, may_try: bool = True) -> tuple[Remedy, ...]:
    """Return how to end the doubt about a node that a service has left after failures."""
    trial = Remedy(
        text="To prove that it works there, move it back",
        command=f"paceline service move {name} {node}",
        warning="Clients are not served during the move",
    )
    return (
        Remedy(text=f"See what happened on {node}", command="paceline history"),
        Remedy(
            text="If you have fixed the cause and do not want to wait",
            command=f"pcs resource cleanup {name} node={node}",
        ),
        *((trial,) if may_try else ()),
    )


def _failed_earlier(service: Service, result: Readiness) -> Problem:
    main, node = result.resource, result.node
    return Problem(
        code="failed-earlier",
        severity=Severity.WARNING,
        subject=resource(main),
        key=node,
        title=f"{service.name} has not run on {node} since it failed there",
        cause="It may fail again after a failover: an examination cannot find every cause. "
        "This warning ends by itself a few minutes after the failure.",
        remedies=remedies_after_failure(main, node),
        affected=_at_risk(service),
        caused_by=(
            problem_id("resource-failed", result.failed),
            *(problem_id(code, main, node) for code in ("check-moved", "not-ready")),
            problem_id("check-failed", main),
        ),
    )


def _at_risk(service: Service) -> tuple[Impact, ...]:
    return (Impact(service=service.resources[0], state=ServiceState.AT_RISK),)


def _verify(service: Service) -> Remedy:
    return Remedy(text="Then examine the nodes", command=f"paceline service verify {service.name}")


def _not_ready(
    known: Known, service: Service, node: str, found: Sequence[Obstacle], holders: Sequence[str]
) -> Problem:
    parts = primitive_names(known.view, service.resources)
    consequence = f"A failover of {service.name} to {node} would not serve the clients."
    if node in holders:
        consequence = f"{service.name} runs on {node}, and may fail there now or at its next start."
    more = "".join(f" Also, {each.text}." for each in found[1:])
    return Problem(
        code="not-ready",
        severity=Severity.WARNING,
        subject=resource(service.resources[0]),
        key=node,
        title=found[0].text,
        cause=consequence + more,
        evidence=tuple(line for each in found for line in each.evidence),
        remedies=(
            *(Remedy(text=each.advice, command=each.command) for each in found if each.advice),
            _verify(service),
        ),
        affected=_at_risk(service),
        caused_by=(
            *(x for part in parts for x in dead_interfaces_under(known, part, (node,))),
            problem_id("standby-not-streaming", service.resources[0], node),
        ),
    )


def _hint(service: Service, node: str, found: Sequence[Obstacle]) -> Problem:
    more = "".join(f" Also, {each.text}." for each in found[1:])
    return Problem(
        code="readiness-hint",
        severity=Severity.WARNING,
        subject=resource(service.resources[0]),
        key=node,
        title=found[0].text,
        cause=f"This may affect some clients. It does not keep {service.name} off {node}.{more}",
        remedies=(
            *(Remedy(text=each.advice, command=each.command) for each in found if each.advice),
            _verify(service),
        ),
    )


def _unknown(
    known: Known, service: Service, node: NodeStatus, results: Sequence[Readiness]
) -> Problem:
    why = next((each.unchecked for each in results if each.node == node.name), "")
    is_new = not why and 0 <= known.now_ms - node.online_since_ms < FIRST_RESULT_MS
    return Problem(
        code="readiness-unknown",
        severity=Severity.BUSY if is_new else Severity.WARNING,
        subject=resource(service.resources[0]),
        key=node.name,
        title=f"it is not {'yet ' * is_new}known whether {node.name} could run {service.name}",
        cause=f"{why}." if why else f"The API service of {node.name} has not examined it.",
        remedies=(Remedy(text="Examine it now", command=_verify(service).command),),
        caused_by=(problem_id("api-down", node.name),),
    )


def _differences(
    service: Service, results: Sequence[Readiness], holders: Sequence[str]
) -> Iterator[Problem]:
    """Compare with the node that serves the clients, or else with the first."""
    setups = {each.node: each.setup for each in results if each.setup is not None}
    by_node = {each.node: each for each in results}
    first = min(setups, key=lambda node: node not in holders, default="")
    for node, setup in setups.items():
        paths, versions = (
            find_differences(by_node[first], by_node[node]),
            (setups[first].version, setup.version),
        )
        if paths:
            verb = "differs" if len(paths) == 1 else "differ"
            title, remedy = (
                f"{names_text(paths)} {verb}",
                "Copy the right version to the other node",
            )
        elif has_other_version(by_node[first], by_node[node]):
            title, remedy = (
                f"the server's version differs ({', '.join(versions)})",
                "Upgrade the older",
            )
        else:
            continue
        pair = sorted((first, node))
        yield Problem(
            code="setup-differs",
            severity=Severity.WARNING,
            subject=resource(service.resources[0]),
            key="-".join(pair),
            title=f"{title} between {' and '.join(pair)}",
            cause=f"After a failover, {service.name} may behave differently. Comments and the "
            "nodes' own names are not compared.",
            remedies=(Remedy(text=remedy), _verify(service)),
            affected=_at_risk(service),
            caused_by=tuple(problem_id("not-ready", service.resources[0], each) for each in pair),
        )


def _certificates(
    service: Service, results: Sequence[Readiness], holders: Sequence[str], now_ms: int
) -> Iterator[Problem]:
    ending = sorted(
        (ends_ms, path, each.node)
        for each in results
        for path, ends_ms in find_expiring(each, now_ms)
    )
    if not ending:
        return
    ends_ms, path, _ = ending[0]
    nodes = [node for at_ms, name, node in ending if (at_ms, name) == (ends_ms, path)]
    has_expired = ends_ms <= now_ms
    # A file with the same date would have come first.
    cure = "Renew it on all nodes, and reload the server"
    if not path.startswith("/"):
        cure = f"Reload the server on {names_text(nodes)}. If that does not help, renew it first"
    yield Problem(
        code="site-certificate-expiring",
        severity=Severity.ERROR if has_expired and {*nodes} & {*holders} else Severity.WARNING,
        subject=resource(service.resources[0]),
        title=f"the certificate {path} on {names_text(nodes)} "
        f"{'expired' if has_expired else 'expires'} on {date_text(ends_ms)}",
        cause="Clients refuse an expired certificate. The end-to-end check does not.",
        remedies=(Remedy(text=cure), _verify(service)),
        affected=_at_risk(service),
    )
