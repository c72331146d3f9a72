"""`service check add`, `remove` and `failover`: the end-to-end check of any resource."""

from itertools import zip_longest

from paceline.cib.options.service_meta import (
    CHECK,
    CHECK_HOST,
    CHECK_INTERVAL,
    CHECK_STRICT,
    CHECK_TIMEOUT,
)
from paceline.cib.parse.document import read_configuration
from paceline.commands.request.contract import (
    Alias,
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.edit import read_cib
from paceline.commands.request.named_resources import unknown_resource
from paceline.commands.request.steps import DRY_RUN_NOTICE, Steps
from paceline.commands.service.recipe import Words
from paceline.model.configuration import Configuration
from paceline.model.errors import refusal
from paceline.model.resource_tree import with_inner
from paceline.model.rights import Right
from paceline.services.checks.configured import make_check, read_checks
from paceline.services.databases import database_in
from paceline.services.failover.rule import (
    failover_rule,
    find_failover_rules,
    why_check_cannot_move,
)
from paceline.services.records import check_unambiguous, read_services

_SETTINGS = (CHECK, CHECK_INTERVAL, CHECK_TIMEOUT, CHECK_HOST, CHECK_STRICT)


def add_check(request: Request, ports: Ports) -> Outcome:
    """Add a check, or replace it."""
    if len(request.arguments) != 2:
        raise UsageError()
    resource = _find_resource(read_configuration(read_cib(ports)), request.arguments[0])
    url = request.arguments[1]
    interval, timeout = request.value("interval") or "", request.value("timeout") or ""
    host = request.value("host") or ""
    if fault := make_check(resource, url, interval, timeout, host).fault:
        raise refusal("invalid-check", f"invalid check: {fault}")
    if request.has("strict") and not url.lower().startswith("http"):
        raise refusal("invalid-check", "invalid check: --strict is only for HTTP and HTTPS")
    strict = "true" * request.has("strict")
    return _apply(request, ports, _settings(resource, url, interval, timeout, host, strict))


def remove_check(request: Request, ports: Ports) -> Outcome:
    """Remove a check."""
    if len(request.arguments) != 1:
        raise UsageError()
    configuration = read_configuration(read_cib(ports))
    resource = _find_resource(configuration, request.arguments[0])
    if resource not in read_checks(configuration):
        return Outcome(text=f"'{resource}' has no end-to-end check.")
    return _apply(request, ports, _settings(resource), *_rule_removal(configuration, resource))


def switch_failover(request: Request, ports: Ports) -> Outcome:
    """Let a check move its service, or make it only observe."""
    if len(request.arguments) != 2 or request.arguments[1] not in ("on", "off"):
        raise UsageError()
    configuration = read_configuration(read_cib(ports))
    name, is_on = request.arguments[0], request.arguments[1] == "on"
    resource = _find_resource(configuration, name)
    removal = _rule_removal(configuration, resource)
    if is_on and resource not in read_checks(configuration):
        advice = f"  To add one: {request.program} service check add {name} URL"
        raise refusal("no-check", f"'{name}' has no end-to-end check", advice=advice)
    if is_on == bool(removal):
        return Outcome(text=f"Failover by the check of '{name}' is already {request.arguments[1]}.")
    if is_on and (why := why_check_cannot_move(configuration, resource)):
        raise refusal("check-cannot-move", f"the check cannot move '{name}': {why}")
    rule = failover_rule(resource, database_in(configuration, resource))
    return _apply(request, ports, *(removal or (rule,)))


def _rule_removal(configuration: Configuration, resource: str) -> tuple[Words, ...]:
    rule = find_failover_rules(configuration).get(resource)
    return (("constraint", "delete", rule),) if rule else ()


def _find_resource(configuration: Configuration, name: str) -> str:
    check_unambiguous(configuration, name)
    if service := read_services(configuration).get(name):
        return service.resources[0]
    if not any(each.id == name for each in with_inner(configuration.resources)):
        raise unknown_resource(name)
    return name


def _settings(resource: str, *values: str) -> Words:
    """Set the meta attributes in the order of `_SETTINGS`, and remove those without a value."""
    pairs = zip_longest(_SETTINGS, values, fillvalue="")
    return ("resource", "meta", resource, *map("=".join, pairs))


def _apply(request: Request, ports: Ports, *commands: Words) -> Outcome:
    steps = Steps(request, ports)
    steps.configure(commands)
    return Outcome(text=DRY_RUN_NOTICE if steps.is_dry_run else "")


COMMANDS = (
    Command(
        words="service check add",
        handler=add_check,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<service or resource> <url>",
        options=("interval=<duration>", "timeout=<duration>", "host=<name>", "strict"),
        help="Have another node check a service as a client would, or replace that check.",
        details="The URL is http://ADDRESS[:PORT][/PATH], https://..., tcp://ADDRESS:PORT or "
        "postgresql://ADDRESS[:PORT]. By default it is checked every 2 seconds, and may take 5 "
        "seconds to answer. --host names the site, for a web server that serves by name. With "
        "--strict, the HTTP statuses 403 and 404 are failures too. The "
        "result appears in the status, alerts, metrics and history. It "
        "moves the service only after 'service check failover' has allowed that.",
    ),
    Command(
        words="service check failover",
        handler=switch_failover,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<service or resource> on|off",
        help="Let the end-to-end check move a service to a node that can serve its clients.",
        details="The service then leaves a node that has no carrier on its network, or on which "
        "the check keeps failing. Each node is tried once, and the service is never stopped. This "
        "adds or removes one location constraint. 'service add' turns it on.",
    ),
    Command(
        words="service check remove",
        handler=remove_check,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<service or resource>",
        help="Remove an end-to-end check.",
        aliases=(Alias(words="service check delete"),),
    ),
)
