"""The results of end-to-end checks in words: what they show, and what they do not."""

from collections.abc import Sequence
from shlex import join

from paceline.display.problems import remedy_text
from paceline.model.health.problem import Remedy
from paceline.model.service.check_result import CheckResult
from paceline.model.service.check_settings import COMMAND_CHECK, ServiceCheck, parse_target
from paceline.model.service.decision import Condition
from paceline.model.service.observation import Outcome
from paceline.model.snapshot import Snapshot
from paceline.services.checks.configured import read_checked
from paceline.services.checks.results import results_of, verdict_of

_DOUBTS: dict[Condition | None, str] = {
    Condition.OVERLOADED: ": the server is overloaded, and answers only after the timeout",
    Condition.NEVER_PASSED: ": it has never passed, so it may ask the wrong thing",
    Condition.CHECKER_FAILS: ": the fault seems to affect only that node's requests",
}


def check_text(result: CheckResult) -> str:
    """Return what a node saw, as a clause."""
    if result.check == COMMAND_CHECK:
        if not result.problem:
            return "the check command passes on the active node"
        doubt = _DOUBTS[result.doubt] if result.doubt is Condition.NEVER_PASSED else ""
        return f"the check command fails on the active node ({result.problem}){doubt}"
    asked = f"check '{result.check}'" if result.check else result.url
    if result.is_cut_off:
        return f"{result.node} cannot check {result.url}: no host answers on that network"
    if result.outcome is Outcome.MAINTENANCE:
        return f"{asked} shows {result.node} a maintenance page ({result.problem})"
    if result.problem:
        return f"{asked} fails from {result.node} ({result.problem}){_DOUBTS.get(result.doubt, '')}"
    itself = ", which runs it" if result.is_local else ""
    return f"{asked} answers from {result.node}{itself}"


def check_state(verdict: CheckResult | None) -> str:
    """Return one word for the result that counts."""
    if verdict is None:
        return "waiting"
    if verdict.doubt:
        return verdict.doubt.value
    return "failing" if verdict.problem else "passing"


def state_of_checks(checks: Sequence[ServiceCheck], results: Sequence[CheckResult]) -> str:
    """Return one word for all end-to-end checks of a service."""
    if not checks:
        return "none"
    verdict = verdict_of(results)
    if any(each.fault for each in checks) and not (verdict and verdict.problem):
        return "invalid"
    return check_state(verdict)


def check_of(checks: Sequence[ServiceCheck], result: CheckResult) -> ServiceCheck:
    """Return which of a service's checks a result describes."""
    return next((each for each in checks if each.name == result.check), checks[0])


def check_command(verb: str, check: ServiceCheck, *more: str) -> str:
    """Return the command that replaces or removes this check."""
    if check.name == COMMAND_CHECK:
        value = "none" if verb == "remove" else "COMMAND"
        return join(("paceline", "service", "update", check.resource, COMMAND_CHECK, value))
    name = ("--name", check.name) if check.name else ()
    return join(("paceline", "service", "check", verb, check.resource, *more, *name))


def listening_remedy(check: ServiceCheck, place: str) -> Remedy:
    """Return what to look at if a check gets no connection."""
    port = parse_target(check.url).port
    return Remedy(
        text=f"On {place}, check that it listens on the virtual IP, and that the firewall "
        f"allows port {port}",
        command=f"ss -ltnp sport = :{port}",
    )


def first_pass_remedies(check: ServiceCheck, result: CheckResult, place: str) -> list[Remedy]:
    """Return how to get a check to pass that never has."""
    if check.command:
        text = f"It runs as {check.command.user}. Name another --check-user, or correct it"
        return [Remedy(text=text, command=check_command("add", check))]
    found = []
    if result.outcome in (Outcome.REFUSED, Outcome.UNREACHABLE, None):
        found.append(listening_remedy(check, place))
    if parse_target(check.url).scheme.startswith("http"):
        named = check_command("add", check, "URL", "--host", "NAME")
        found.append(Remedy(text=f"If clients are served, ask for their site and page: {named}"))
    return [*found, Remedy(text=f"If clients are not served, read the server's log on {place}")]


def caveat_text(checks: Sequence[ServiceCheck], verdict: CheckResult | None) -> str:
    """Return what a passing check does not prove, and how to improve it; "" if it proves all."""
    if verdict is None or not verdict.caveat:
        return ""
    check = check_of(checks, verdict)
    better = "Check a page that the application serves without a login or a redirect"
    if parse_target(check.url).scheme == "tcp":
        better = "If it speaks HTTP, check one of its pages"
    remedy = Remedy(text=better, command=check_command("add", check, "URL"))
    return (
        f"The check of {check.shown_url} gets only {verdict.caveat}, which does not prove that the "
        f"application works. {remedy_text(remedy)}"
    )


def caveat_lines(now: Snapshot, resource: str) -> list[str]:
    """Return the caveat of a resource's checks, if they have one."""
    own = (each for each in read_checked(now.configuration) if each.check.resource == resource)
    texts = (caveat_text(x.checks, verdict_of(results_of(now.status, x.check))) for x in own)
    return [each for each in texts if each]
