"""Where a service runs and what its end-to-end check says, now or after waiting for it."""

from collections.abc import Sequence

from paceline.cib.parse.document import read_configuration
from paceline.commands.problems.gather import gather
from paceline.commands.request.contract import Ports
from paceline.commands.request.snapshots import status_of, view_of_snapshot
from paceline.commands.request.steps import Steps
from paceline.commands.request.waiting import (
    WAIT_MS_DEFAULT,
    wait_for_resources,
    wait_limit_ms,
    wait_until_idle,
)
from paceline.commands.service.recipe import Job
from paceline.display.checks import caveat_text, check_of, check_text, first_pass_remedies
from paceline.display.problems import problem_line, remedy_text
from paceline.display.services import is_disabled, serving_nodes
from paceline.display.status.view import find_resources, primitives
from paceline.model.errors import refusal
from paceline.model.health.problem import ServiceState
from paceline.model.identifiers import base_name
from paceline.model.service.decision import Condition
from paceline.model.service.retries import is_on_streak
from paceline.model.status import OperationOutcome
from paceline.problems.finder import find_problems
from paceline.services.checks.configured import read_checked
from paceline.services.checks.results import results_of, verdict_of

CHECK_WAIT_MS_MAX = 15_000
"""The API services notice a new check within two seconds; the rest is for a loaded machine."""
CHECK_POLL_MS = 300


def retry_failed_starts(steps: Steps, ports: Ports, resources: Sequence[str]) -> None:
    """Clear the failed starts of a service: the user may have fixed their cause.

    Of a service that is up, only clones are retried, for their standbys. Anything else might move.
    """
    view = view_of_snapshot(ports.cib.read(), ports.now_ms())
    failed = {base_name(each.resource) for each in view.failures if each.task == "start"}
    states = tuple(state for name in resources for state in find_resources(view.resources, name))
    if serving_nodes(view, resources):
        states = tuple(state for state in states if state.kind == "clone")
    for name in sorted(failed & {base_name(each.id) for each in primitives(states)}):
        steps.run("resource", "cleanup", name)


def has_given_up(job: Job, resources: Sequence[str]) -> bool:
    """Say whether a start has failed, and nothing of the service is stuck or on its first start.

    The cluster retries within seconds, and clears the failure for that. Only its streak stays.
    """
    read, now_ms = job.ports.cib.read(), job.ports.now_ms()
    view, nodes = view_of_snapshot(read, now_ms), status_of(read, now_ms).nodes
    states = tuple(state for name in resources for state in find_resources(view.resources, name))
    parts = {base_name(each.id) for each in primitives(states)}
    if any(each.is_blocked or not each.is_managed for each in primitives(states)):
        return False
    retried = [each.name for each in nodes if is_on_streak(dict(each.attributes), parts, now_ms)]
    rows = (row for each in nodes if each.name not in retried for row in each.history)
    if any(x.outcome is OperationOutcome.PENDING and base_name(x.resource) in parts for x in rows):
        return False
    failed = {base_name(each.resource) for each in view.failures if each.task == "start"}
    return bool(retried or failed & parts)


def wait_until_settled(job: Job, resources: Sequence[str]) -> None:
    """Wait until the cluster has done its work for them. Raises InvalidRequestError."""
    answer = wait_for_resources(job.request, job.ports, WAIT_MS_DEFAULT, resources, lambda _: True)
    if not answer.is_ok:
        raise refusal("wait-failed", f"service '{job.name}' has not settled: {answer.message}")


def wait_until_running(job: Job, resources: Sequence[str], advice: str = "") -> str:
    """Wait for the resources, and say where they run. Raises InvalidRequestError if they do not."""
    request, ports = job.request, job.ports

    def nodes() -> tuple[str, ...]:
        return serving_nodes(view_of_snapshot(ports.cib.read(), ports.now_ms()), resources)

    answer = wait_until_idle(
        request, ports, wait_limit_ms(request), lambda: bool(nodes()), resources
    )
    if found := nodes():
        return f"Service '{job.name}' is running on {', '.join(found)}."
    view = view_of_snapshot(ports.cib.read(), ports.now_ms())
    if disabled := [each for each in resources if is_disabled(view, each)]:
        raise refusal(
            "service-not-running",
            f"service '{job.name}' is configured, but is disabled",
            advice=f"  To start it: pcs resource enable {' '.join(disabled)}",
        )
    causes = "".join(
        f"\n  {problem_line(problem)}"
        for problem in find_problems(gather(ports, ports.cib.read()))
        if any(
            each.service in resources and each.state is not ServiceState.AT_RISK
            for each in problem.affected
        )
    )
    raise refusal(
        "service-not-running",
        f"service '{job.name}' is configured, but is not running"
        + ("" if answer.is_ok else f": {answer.message}")
        + causes,
        advice=f"  To see the details and the fix: {request.program} overview\n"
        "  To try again after the fix: repeat this command\n"
        + (advice or f"  To undo it: {request.program} service remove {job.name}"),
    )


def wait_for_check(job: Job, resource: str) -> str:
    """Wait until the check passes and return a line about it, or warn that it does not."""
    ports, program = job.ports, job.request.program
    checked = read_checked(read_configuration(ports.cib.read().document))
    checks = next((each.checks for each in checked if each.check.resource == resource), ())
    if not checks:
        return ""
    check = checks[0]
    deadline_ms = ports.monotonic_ms() + CHECK_WAIT_MS_MAX
    with job.request.waits.saying("The end-to-end check has not passed yet."):
        while True:
            verdict = verdict_of(results_of(status_of(ports.cib.read(), ports.now_ms()), check))
            if verdict is not None and not verdict.problem:
                caveat = caveat_text(checks, verdict)
                return f"End-to-end check: {check_text(verdict)}.\n{caveat}".rstrip()
            if ports.monotonic_ms() >= deadline_ms:
                break
            ports.pause(CHECK_POLL_MS)
    if verdict is None:
        return f"The end-to-end check has no result yet: {program} service show {job.name}"
    steps = [f"To see what to do:  {program} overview"]
    if verdict.doubt is Condition.NEVER_PASSED:
        remedies = first_pass_remedies(check_of(checks, verdict), verdict, "its node")
        steps = [remedy_text(each) for each in remedies]
    lines = (f"the end-to-end check fails: {check_text(verdict)}.", *steps)
    job.request.findings.warn("check-failed", "\n  ".join(lines))
    return ""
