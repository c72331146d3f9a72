"""The check commands and the hooks of services that fail."""

from collections.abc import Iterator
from shlex import quote

from msgspec.structs import replace

from paceline.model.health.problem import Impact, Problem, Remedy, Severity, resource
from paceline.model.service.check_result import CheckResult
from paceline.model.service.decision import Condition
from paceline.problems.known import Known
from paceline.problems.moves import what_follows
from paceline.problems.needs import blame_needs
from paceline.services.records import read_services
from paceline.services.survey import find_down_needs


def failing_command(known: Known, seen: CheckResult, place: str) -> Problem:
    """Return the problem of a service whose check command fails on its active node."""
    name = seen.resource
    verify = Remedy(text="Run it on the nodes now", command=f"paceline service verify {name}")
    found = Problem(
        code="check-failed",
        severity=Severity.WARNING,
        subject=resource(name),
        title=f"the check command of {name} fails on {place} ({seen.problem})",
        remedies=(verify,),
    )
    if seen.doubt is Condition.NEVER_PASSED:
        cause = (
            "It has never passed on any node, so it moves nothing. Either the service has not "
            "worked yet, or the command is wrong, or it needs another --check-user."
        )
        return replace(found, code="check-never-passed", cause=cause)
    if seen.doubt:
        cause = f"It cannot be run, so {name} stays where it is. An outage may go unnoticed."
        return replace(found, code="checker-failed", cause=cause)
    affected = (Impact(service=name, since_ms=seen.since_ms),)
    found = replace(found, severity=Severity.OUTAGE, affected=affected)
    if lacking := find_down_needs(known.snapshot, name):
        return blame_needs(known, found, lacking)
    follows, moves = what_follows(known, name)
    log = Remedy(text=f"On {place}, read the log of the software that it checks")
    return replace(found, cause=follows, remedies=(*moves, log, verify))


def hook_problems(known: Known) -> Iterator[Problem]:
    """Yield each service's last hook on each node, if it has failed."""
    faults = [(x.node, fault) for x in known.snapshot.status.reports for fault in x.hook_faults]
    services = read_services(known.snapshot.configuration) if faults else {}
    for node, fault in faults:
        if service := services.get(fault.service):
            yield Problem(
                code="hook-failed",
                severity=Severity.WARNING,
                subject=resource(service.resources[0]),
                key=node,
                title=f"--{fault.option} of {service.name} has failed on {node} ({fault.why})",
                cause="That does not affect the addresses, and the command is not repeated. This "
                f"warning ends when {node} next takes or gives up the addresses.",
                remedies=(
                    Remedy(
                        text=f"Fix the cause, and run the command on {node}. To see it",
                        command=f"paceline service show {quote(service.name)}",
                    ),
                ),
            )
