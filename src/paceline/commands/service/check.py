"""`service check add`, `remove` and `failover`: the end-to-end checks of any resource."""

import shlex

from paceline.cib.features.services import parse_check_duration
from paceline.cib.options.service_meta import FAILOVER_AFTER, CheckMeta, check_attributes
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
from paceline.commands.service.parts import Words
from paceline.commands.service.settings import keep_choice
from paceline.display.checks import check_command
from paceline.model.configuration import Configuration
from paceline.model.errors import refusal
from paceline.model.resource_tree import with_inner
from paceline.model.rights import Right
from paceline.model.service.check_settings import (
    CHECKS_MAX,
    COMMAND_CHECK,
    INTERVAL_MS,
    TIMEOUT_MS,
    ServiceCheck,
)
from paceline.model.values.durations import without_fraction
from paceline.services.checks.configured import (
    has_address,
    is_failover_chosen,
    make_check,
    read_all_checks,
)
from paceline.services.databases import database_in
from paceline.services.failover.rule import (
    failover_rule,
    find_failover_rules,
    why_check_cannot_move,
)
from paceline.services.records import check_unambiguous, read_services


def add_check(request: Request, ports: Ports) -> Outcome:
    """Add a check, or replace the one with the same name."""
    if len(request.arguments) != 2:
        raise UsageError()
    configuration = read_configuration(read_cib(ports))
    resource = _find_resource(configuration, request.arguments[0])
    name, settings = request.value("name") or "", _read_settings(request)
    check = make_check(resource, settings, name)
    if check.fault:
        raise refusal("invalid-check", f"invalid check: {check.fault}")
    present = {each.name: each for each in read_all_checks(configuration).get(resource, ())}
    if name not in present and len(present) >= CHECKS_MAX:
        raise refusal("too-many-checks", f"'{resource}' already has {CHECKS_MAX} checks, the limit")
    said = _say_replaced(request, present[name], check) if name in present else ""
    return _apply(request, ports, _store(resource, name, settings), text=said)


def _read_settings(request: Request) -> CheckMeta:
    url, strict = request.arguments[1], ""
    if request.has("strict") and request.has("no-strict"):
        raise refusal("invalid-check", "invalid check: use either --strict or --no-strict")
    for option, value in (("strict", "true"), ("no-strict", "false")):
        if request.has(option):
            if not url.lower().startswith("http"):
                message = f"invalid check: --{option} is only for HTTP and HTTPS"
                raise refusal("invalid-check", message)
            strict = value
    interval, timeout, host = (request.value(x) or "" for x in ("interval", "timeout", "host"))
    return CheckMeta(url, without_fraction(interval), without_fraction(timeout), host, strict)


def _say_replaced(request: Request, old: ServiceCheck, new: ServiceCheck) -> str:
    if old.fault or _as_arguments(old) == _as_arguments(new):
        return ""
    text = f"This replaces the check {_as_arguments(old)}"
    if (old.url, old.host) == (new.url, new.host):
        return text
    command = f"{request.program} service check add {request.arguments[0]} {_as_arguments(old)}"
    return f"{text}\n  To keep both, add that one again under a name: {command} --name NAME"


def _as_arguments(check: ServiceCheck) -> str:
    words = [check.shown_url]
    if check.host:
        words += ["--host", check.host]
    if check.interval_ms != INTERVAL_MS:
        words += ["--interval", f"{check.interval_ms}ms"]
    if check.timeout_ms != TIMEOUT_MS:
        words += ["--timeout", f"{check.timeout_ms}ms"]
    if check.is_strict:
        words.append("--strict")
    return shlex.join(words)


def remove_check(request: Request, ports: Ports) -> Outcome:
    """Remove one check. An address goes on following its network."""
    if len(request.arguments) != 1:
        raise UsageError()
    configuration, name = read_configuration(read_cib(ports)), request.value("name") or ""
    resource = _find_resource(configuration, request.arguments[0])
    checks = read_all_checks(configuration).get(resource, ())
    names = [each.name for each in checks]
    if COMMAND_CHECK in names and (name == COMMAND_CHECK or len(names) == 1):
        advice = f"  To remove it: {check_command('remove', checks[-1])}"
        raise refusal("check-unknown", f"the check of '{resource}' is a command", advice=advice)
    if not names:
        return Outcome(text=f"'{resource}' has no end-to-end check.")
    others = ", ".join(each or "the one without a name" for each in names if each != name)
    if name not in names:
        which = f"named '{name}'" if name else "without a name"
        advice = f"  Its checks, for --name: {others}"
        raise refusal("check-unknown", f"'{resource}' has no check {which}", advice=advice)
    removal, of_rule = _store(resource, name, CheckMeta()), _rule_removal(configuration, resource)
    if others:
        return _apply(request, ports, removal, text=f"Remaining checks: {others}")
    if not has_address(configuration, resource):
        return _apply(request, ports, removal, *of_rule)
    text = (
        f"'{resource}' still leaves a node that loses its network. To turn that off: "
        f"{request.program} service check failover {request.arguments[0]} off"
    )
    choice = _choice(configuration, resource)
    return _apply(request, ports, removal, *choice, text=text if of_rule else "")


def switch_failover(request: Request, ports: Ports) -> Outcome:
    """Let a service move to where clients reach it, or only observe it."""
    if len(request.arguments) != 2 or request.arguments[1] not in ("on", "off"):
        raise UsageError()
    configuration = read_configuration(read_cib(ports))
    name, is_on = request.arguments[0], request.arguments[1] == "on"
    resource = _find_resource(configuration, name)
    removal = _rule_removal(configuration, resource)
    has_check = resource in read_all_checks(configuration)
    if is_on and not has_check and not has_address(configuration, resource):
        advice = f"  To add a check: {request.program} service check add {name} URL"
        message = f"'{name}' has no end-to-end check and no virtual IP"
        raise refusal("no-check", message, advice=advice)
    wait = _store_wait(request, resource, is_on=is_on, has_check=has_check)
    if wait and removal:
        return _apply(request, ports, *wait)
    choice = () if has_check else _choice(configuration, resource)
    if not is_on and choice and not is_failover_chosen(configuration, resource):
        return _apply(request, ports, *choice)
    if is_on == bool(removal):
        return Outcome(text=f"Failover by the check of '{name}' is already {request.arguments[1]}.")
    if is_on and (why := why_check_cannot_move(configuration, resource)):
        raise refusal("check-cannot-move", f"the check cannot move '{name}': {why}")
    rule = failover_rule(resource, database_in(configuration, resource))
    return _apply(request, ports, *(removal or (rule,)), *choice, *wait)


def _store_wait(
    request: Request, resource: str, *, is_on: bool, has_check: bool
) -> tuple[Words, ...]:
    """Return the command for --after, if that is given."""
    if (text := request.value("after")) is None:
        return ()
    if not is_on:
        raise refusal("invalid-check", "--after delays a failover, so use it with 'on'")
    if not has_check:
        name = request.arguments[0]
        advice = f"  To add a check: {request.program} service check add {name} URL"
        raise refusal("no-check", f"'{name}' has no check that --after could delay", advice=advice)
    if text == "default":
        return (("resource", "meta", resource, f"{FAILOVER_AFTER}="),)
    text = without_fraction(text)
    try:
        parse_check_duration(text)
    except ValueError as error:
        advice = "  Use a duration such as 90s, or 'default'."
        raise refusal("invalid-check", f"invalid --after: {error}", advice=advice) from None
    return (("resource", "meta", resource, f"{FAILOVER_AFTER}={text}"),)


def _choice(configuration: Configuration, resource: str) -> tuple[Words, ...]:
    is_service = any(x.resources[0] == resource for x in read_services(configuration).values())
    return (keep_choice(resource),) if is_service else ()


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


def _store(resource: str, name: str, settings: CheckMeta) -> Words:
    """Set the meta attributes of a check, and remove those without a value."""
    pairs = zip(check_attributes(name), settings, strict=True)
    return ("resource", "meta", resource, *map("=".join, pairs))


def _apply(request: Request, ports: Ports, *commands: Words, text: str = "") -> Outcome:
    steps = Steps(request, ports)
    steps.configure(commands)
    return Outcome(text=f"{text}\n{DRY_RUN_NOTICE}".lstrip() if steps.is_dry_run else text)


COMMANDS = (
    Command(
        words="service check add",
        handler=add_check,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<service or resource> <url>",
        options=(
            "name=<name>",
            "interval=<duration>",
            "timeout=<duration>",
            "host=<name>",
            "strict",
            "no-strict",
        ),
        help="Have another node check a service as a client would, or replace that check.",
        details="The URL is http://ADDRESS[:PORT][/PATH], https://..., tcp://ADDRESS:PORT or "
        "postgresql://ADDRESS[:PORT]. By default it is checked every 2 seconds, and may take 5 "
        "seconds to answer. A service can have several checks, which must all pass: give each "
        "further one a --name. A check with the same name, or the one without, is replaced. "
        "--host names the site, for a web server that serves by name. Redirects within the site "
        "are followed, always at the same address. With --strict, the HTTP statuses 403 and 404 "
        "are failures too. The check of a web service becomes strict once it has seen a page, "
        "unless it has --no-strict. The result appears in the status, alerts, metrics and "
        "history. It moves the service only if 'service check failover' is on.",
    ),
    Command(
        words="service check failover",
        handler=switch_failover,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<service or resource> on|off",
        options=("after=<duration>",),
        help="Let the end-to-end check move a service to a node that can serve its clients.",
        details="The service then leaves a node that has no carrier on its network, or on which "
        "a check keeps failing, if another node may do better. Late answers, a maintenance page "
        "and a check that has never passed move nothing, and the service is never stopped. "
        "Without a check, only the network of its virtual IPs counts. This adds or removes one "
        "location constraint. 'service add' turns it on for every service with an address. "
        "With --after, a check must fail for at least that long before the service moves, as for "
        "deploys. A lost network is not delayed. '--after default' removes the setting.",
    ),
    Command(
        words="service check remove",
        handler=remove_check,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<service or resource>",
        options=("name=<name>",),
        help="Remove an end-to-end check.",
        details="It removes the check with this --name, or else the one without a name. A service "
        "with a virtual IP keeps its setting of 'service check failover'.",
        aliases=(Alias(words="service check delete"),),
    ),
)
