"""Read the end-to-end checks from the configuration, where they are meta attributes."""

from dataclasses import dataclass, replace

from paceline.cib.features.services import parse_check_duration
from paceline.cib.options.service_meta import (
    FAILOVER_AFTER,
    FAILOVER_CHOSEN,
    KIND,
    CheckMeta,
    check_attributes,
    check_name_in,
    is_check_url,
)
from paceline.model.configuration import (
    Clone,
    Configuration,
)
from paceline.model.identifiers import ResourceId
from paceline.model.resource_tree import own_meta, virtual_ips, with_inner
from paceline.model.service.check_settings import (
    COMMAND_CHECK,
    INTERVAL_MS,
    TIMEOUT_MS,
    ServiceCheck,
    parse_check_name,
    parse_target,
)
from paceline.model.service.services import Service
from paceline.model.service.user_commands import CHECK_COMMAND
from paceline.model.values.booleans import is_true
from paceline.services.failover.rule import find_failover_rules, why_check_cannot_move
from paceline.services.records import is_timer, read_services
from paceline.services.user_commands import (
    check_interval_ms,
    find_command,
    has_command,
    read_addresses,
)


def read_checks(configuration: Configuration) -> dict[str, ServiceCheck]:
    """Return the first check of each resource that has any."""
    return {resource: checks[0] for resource, checks in read_all_checks(configuration).items()}


def read_all_checks(configuration: Configuration) -> dict[str, tuple[ServiceCheck, ...]]:
    """Return the checks by resource, in the order of their names. A command comes last."""
    found, rules = {}, find_failover_rules(configuration)
    commands = {
        each.resources[0]: _make_command_check(configuration, each)
        for each in read_services(configuration).values()
        if has_command(each, CHECK_COMMAND)
    }
    for resource in with_inner(configuration.resources):
        meta, checks = own_meta(resource) if resource.meta else {}, []
        for name in sorted(check_name_in(x) for x in meta if meta[x] and is_check_url(x)):
            settings = CheckMeta(*(meta.get(each, "") for each in check_attributes(name)))
            is_of_site = meta.get(KIND) == "web" and settings.url.lower().startswith("http")
            check = replace(
                make_check(resource.id, settings, name),
                becomes_strict=is_of_site and not settings.strict,
                moves_service=resource.id in rules,
            )
            checks.append(_with_wait(check, meta.get(FAILOVER_AFTER, "")))
        if resource.id in commands:
            check = replace(commands[resource.id], moves_service=resource.id in rules)
            checks.append(_with_wait(check, meta.get(FAILOVER_AFTER, "")))
        if checks:
            found[str(resource.id)] = tuple(checks)
    return found


def _make_command_check(configuration: Configuration, service: Service) -> ServiceCheck:
    check = ServiceCheck(resource=service.resources[0], url="", name=COMMAND_CHECK)
    addresses = read_addresses(configuration, service)
    try:
        command = find_command(CHECK_COMMAND, service.name, service.answers, addresses)
        check = replace(check, interval_ms=check_interval_ms(service.answers))
    except ValueError as error:
        return replace(check, fault=str(error))
    return replace(check, command=command, timeout_ms=command.timeout_ms) if command else check


def _with_wait(check: ServiceCheck, text: str) -> ServiceCheck:
    try:
        wait_ms = parse_check_duration(text, f"setting {FAILOVER_AFTER}") if text else 0
    except ValueError as error:
        return replace(check, fault=str(error))
    return replace(check, failover_after_ms=wait_ms)


def has_address(configuration: Configuration, resource: str) -> bool:
    """Say whether a resource, or the service whose main resource it is, has a virtual IP."""
    services = (each.resources for each in read_services(configuration).values())
    parts = next((each for each in services if each[0] == resource), (resource,))
    return bool(virtual_ips(x for x in with_inner(configuration.resources) if x.id in parts))


def is_failover_chosen(configuration: Configuration, resource: str) -> bool:
    """Say whether a service has the failover rule, or is known to lack it on purpose."""
    metas = (own_meta(x) for x in with_inner(configuration.resources) if x.id == resource)
    is_noted = any(is_true(each.get(FAILOVER_CHOSEN)) for each in metas)
    return is_noted or resource in find_failover_rules(configuration)


def find_lacking_failover(configuration: Configuration) -> list[str]:
    """Return the main resources of the services whose address does not yet follow its network.

    0.4.0 had the rule only beside a check, so without one its absence was nobody's choice.
    """
    settled = {*read_checks(configuration), *find_failover_rules(configuration)}
    return [
        main
        for main in (each.resources[0] for each in read_services(configuration).values())
        if main not in settled
        and has_address(configuration, main)
        and not is_failover_chosen(configuration, main)
        and not why_check_cannot_move(configuration, main)
    ]


def asks_former_address(configuration: Configuration, check: ServiceCheck) -> bool:
    """Say whether the virtual IP of a check's service was changed, and the check was not."""
    if check.command:
        return False
    host = parse_target(check.url).host
    addresses = virtual_ips(configuration.resources)
    for service in read_services(configuration).values():
        first = service.answers.get("address", "").partition("/")[0].lower()
        present = addresses.get(ResourceId(f"{service.name}-ip"))
        is_moved = host == first and host not in addresses.values()
        if service.resources[0] == check.resource and present and is_moved:
            return True
    return False


def make_check(resource: str, settings: CheckMeta, name: str = "") -> ServiceCheck:
    """Return a check with these settings; its `fault` says which is invalid."""
    url, interval, timeout, host, strict = settings
    try:
        parse_target(url, host)
        return ServiceCheck(
            resource=resource,
            url=url,
            host=host,
            name=name and parse_check_name(name),
            is_strict=is_true(strict),
            interval_ms=parse_check_duration(interval, "interval") if interval else INTERVAL_MS,
            timeout_ms=parse_check_duration(timeout, "timeout") if timeout else TIMEOUT_MS,
        )
    except ValueError as error:
        # The URL is not kept: it may hold a password.
        return ServiceCheck(resource=resource, url="", name=name, fault=str(error))


@dataclass(frozen=True, slots=True, kw_only=True)
class Checked:
    """The checks of one resource that are to be run."""

    checks: tuple[ServiceCheck, ...]
    is_promotable: bool

    @property
    def check(self) -> ServiceCheck:
        """The first check, under whose URL the results of all are published."""
        return self.checks[0]


def read_checked(configuration: Configuration) -> tuple[Checked, ...]:
    """Return the valid checks of resources that are not disabled.

    One that asks its service's former address would report an outage that no client has.
    """
    checks, found = read_all_checks(configuration), []
    for top in configuration.resources if checks else ():
        family = tuple(with_inner((top,)))
        for resource in (each for each in family if each.id in checks):
            around = [each for each in family if resource in with_inner((each,))]
            metas = [own_meta(x) for x in (*around, *with_inner((resource,))) if not is_timer(x)]
            is_disabled = any(meta.get("target-role", "").lower() == "stopped" for meta in metas)
            valid = tuple(
                each
                for each in checks[resource.id]
                if not each.fault and not asks_former_address(configuration, each)
            )
            if valid and not is_disabled:
                is_promotable = isinstance(top, Clone) and (
                    top.is_master_element or is_true(own_meta(top).get("promotable"))
                )
                found.append(Checked(checks=valid, is_promotable=is_promotable))
    return tuple(found)
