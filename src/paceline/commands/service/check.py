"""`service check add` and `service check remove`: the end-to-end check of any resource."""

from paceline.cib.features.services import (
    check_unambiguous,
    make_check,
    read_checks,
    read_services,
    with_inner,
)
from paceline.cib.options.service_meta import CHECK, CHECK_INTERVAL, CHECK_TIMEOUT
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
from paceline.model.configuration import Configuration
from paceline.model.errors import refusal
from paceline.model.rights import Right


def add_check(request: Request, ports: Ports) -> Outcome:
    """Add a check, or replace it."""
    if len(request.arguments) != 2:
        raise UsageError()
    resource = _find_resource(read_configuration(read_cib(ports)), request.arguments[0])
    url = request.arguments[1]
    interval, timeout = request.value("interval") or "", request.value("timeout") or ""
    if fault := make_check(resource, url, interval, timeout).fault:
        raise refusal("invalid-check", f"invalid check: {fault}")
    return _set(request, ports, resource, url, interval, timeout)


def remove_check(request: Request, ports: Ports) -> Outcome:
    """Remove a check."""
    if len(request.arguments) != 1:
        raise UsageError()
    configuration = read_configuration(read_cib(ports))
    resource = _find_resource(configuration, request.arguments[0])
    if resource not in read_checks(configuration):
        return Outcome(text=f"'{resource}' has no end-to-end check.")
    return _set(request, ports, resource, "", "", "")


def _find_resource(configuration: Configuration, name: str) -> str:
    check_unambiguous(configuration, name)
    if service := read_services(configuration).get(name):
        return service.resources[0]
    if not any(each.id == name for each in with_inner(configuration.resources)):
        raise unknown_resource(name)
    return name


def _set(
    request: Request, ports: Ports, resource: str, url: str, interval: str, timeout: str
) -> Outcome:
    steps = Steps(request, ports)
    pairs = (f"{CHECK}={url}", f"{CHECK_INTERVAL}={interval}", f"{CHECK_TIMEOUT}={timeout}")
    steps.configure([("resource", "meta", resource, *pairs)])
    return Outcome(text=DRY_RUN_NOTICE if steps.is_dry_run else "")


COMMANDS = (
    Command(
        words="service check add",
        handler=add_check,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<service or resource> <url>",
        options=("interval=<duration>", "timeout=<duration>"),
        help="Have another node check a service as a client would, or replace that check.",
        details="The URL is http://ADDRESS[:PORT][/PATH], https://..., tcp://ADDRESS:PORT or "
        "postgresql://ADDRESS[:PORT]. By default it is checked every 2 seconds, and may take 5 "
        "seconds to answer. The result appears in the status, alerts, metrics and history. It "
        "never restarts or moves anything.",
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
