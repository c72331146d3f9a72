"""Services that run according to their agents, and do not answer their end-to-end check."""

from collections.abc import Iterator, Sequence
from shlex import quote

from paceline.cib.features.services import find_moved_url, read_checked, read_checks
from paceline.cib.options.service_meta import CHECK
from paceline.display.services import check_text, serving_nodes
from paceline.display.status.view import find_resources
from paceline.model.check_result import CheckResult
from paceline.model.problem import Impact, Problem, Remedy, ServiceState, Severity, resource
from paceline.model.service_checks import ServiceCheck, parse_target, results_of, verdict_of
from paceline.problems.known import Known

DISAGREEMENT_MS_MIN = 10_000
"""After an outage the nodes see the recovery one after another. That is no disagreement."""


def check_problems(known: Known) -> Iterator[Problem]:
    """Yield failing and invalid checks. A service that does not run has its own problem."""
    configuration = known.snapshot.configuration
    for check in read_checks(configuration).values():
        if check.fault:
            yield _invalid(check)
    for check in (each.check for each in read_checked(configuration)):
        results = results_of(known.snapshot.status, check)
        failing, verdict = [each for each in results if each.problem], verdict_of(results)
        nodes = serving_nodes(known.view, (check.resource,)) if failing else ()
        if verdict is None or not nodes:
            continue
        service = next(
            str(top.id) for top in known.view.resources if find_resources((top,), check.resource)
        )
        if url := find_moved_url(configuration, check):
            yield _outdated(check, url)
        elif verdict.problem:
            yield _failed(check, service, nodes, verdict, results)
        elif abs(known.now_ms - max(each.since_ms for each in results)) >= DISAGREEMENT_MS_MIN:
            yield _partly_failed(check, service, failing[0], results)


def _failed(
    check: ServiceCheck,
    service: str,
    nodes: Sequence[str],
    verdict: CheckResult,
    results: Sequence[CheckResult],
) -> Problem:
    port, place = parse_target(check.url).port, nodes[0]
    return Problem(
        code="check-failed",
        severity=Severity.OUTAGE,
        subject=resource(check.resource),
        title=f"{check.shown_url} does not answer clients ({verdict.problem})",
        cause=f"{check.resource} is running on {', '.join(nodes)} according to its monitor, but "
        f"its end-to-end check fails from {verdict.node}. The cluster does not act on this check.",
        evidence=tuple(map(check_text, results)),
        remedies=(
            Remedy(
                text=f"On {place}, check that it listens on the virtual IP, and that the firewall "
                f"allows port {port}",
                command=f"ss -ltnp sport = :{port}",
            ),
            Remedy(
                text="If the service itself is at fault, restart it",
                command=f"pcs resource restart {check.resource}",
            ),
        ),
        affected=(Impact(service=service, since_ms=verdict.since_ms),),
        since_ms=verdict.since_ms,
    )


def _partly_failed(
    check: ServiceCheck, service: str, failed: CheckResult, results: Sequence[CheckResult]
) -> Problem:
    return Problem(
        code="check-partly-failed",
        severity=Severity.WARNING,
        subject=resource(check.resource),
        title=f"{failed.node} cannot reach {check.shown_url}",
        cause=f"The service answers other nodes, so the network or firewall of {failed.node} is "
        "the likely cause. Clients may not reach the service if it moves there.",
        evidence=tuple(map(check_text, results)),
        remedies=(
            Remedy(
                text=f"On {failed.node}, check the route and the firewall",
                command=f"ip route get {parse_target(check.url).host}",
            ),
        ),
        affected=(Impact(service=service, state=ServiceState.AT_RISK),),
        since_ms=failed.since_ms,
    )


def _outdated(check: ServiceCheck, url: str) -> Problem:
    command = f"pcs resource meta {check.resource} {quote(f'{CHECK}={url}')}"
    if check.shown_url != check.url:
        command = f"pcs resource meta {check.resource} {CHECK}=URL"
    return Problem(
        code="check-invalid",
        severity=Severity.WARNING,
        subject=resource(check.resource),
        title=f"the end-to-end check of {check.resource} asks its former address",
        cause=f"The virtual IP was changed, and the check still asks {check.shown_url}.",
        remedies=(
            Remedy(
                text="Give the check the new address",
                command=command,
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
