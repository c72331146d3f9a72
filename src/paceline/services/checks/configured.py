"""Read the end-to-end checks from the configuration, where they are meta attributes."""

from dataclasses import dataclass, replace

from paceline.cib.features.services import parse_check_duration
from paceline.cib.options.service_meta import (
    CHECK,
    CHECK_HOST,
    CHECK_INTERVAL,
    CHECK_STRICT,
    CHECK_TIMEOUT,
)
from paceline.model.configuration import (
    Clone,
    Configuration,
)
from paceline.model.identifiers import ResourceId
from paceline.model.resource_tree import own_meta, virtual_ips, with_inner
from paceline.model.service.check_settings import (
    INTERVAL_MS,
    TIMEOUT_MS,
    ServiceCheck,
    parse_target,
)
from paceline.model.values.booleans import is_true
from paceline.services.failover.rule import find_failover_rules
from paceline.services.records import read_services


def read_checks(configuration: Configuration) -> dict[str, ServiceCheck]:
    """Return the checks by resource."""
    found, rules = {}, find_failover_rules(configuration)
    for resource in with_inner(configuration.resources):
        meta = own_meta(resource) if resource.meta else {}
        if url := meta.get(CHECK):
            interval, timeout = meta.get(CHECK_INTERVAL, ""), meta.get(CHECK_TIMEOUT, "")
            check = make_check(resource.id, url, interval, timeout, meta.get(CHECK_HOST, ""))
            found[str(resource.id)] = replace(
                check, is_strict=is_true(meta.get(CHECK_STRICT)), moves_service=resource.id in rules
            )
    return found


def asks_former_address(configuration: Configuration, check: ServiceCheck) -> bool:
    """Say whether the virtual IP of a check's service was changed, and the check was not."""
    host = parse_target(check.url).host
    addresses = virtual_ips(configuration.resources)
    for service in read_services(configuration).values():
        first = service.answers.get("address", "").partition("/")[0].lower()
        present = addresses.get(ResourceId(f"{service.name}-ip"))
        is_moved = host == first and host not in addresses.values()
        if service.resources[0] == check.resource and present and is_moved:
            return True
    return False


def make_check(
    resource: str, url: str, interval: str = "", timeout: str = "", host: str = ""
) -> ServiceCheck:
    """Return a check with these settings; its `fault` says which is invalid."""
    try:
        parse_target(url, host)
        return ServiceCheck(
            resource=resource,
            url=url,
            host=host,
            interval_ms=parse_check_duration(interval, "interval") if interval else INTERVAL_MS,
            timeout_ms=parse_check_duration(timeout, "timeout") if timeout else TIMEOUT_MS,
        )
    except ValueError as error:
        # The URL is not kept: it may hold a password.
        return ServiceCheck(resource=resource, url="", fault=str(error))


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
    checks, found = read_checks(configuration), []
    for top in configuration.resources if checks else ():
        family = tuple(with_inner((top,)))
        for resource in (each for each in family if each.id in checks):
            around = [each for each in family if resource in with_inner((each,))]
            metas = [own_meta(each) for each in (*around, *with_inner((resource,)))]
            is_disabled = any(meta.get("target-role", "").lower() == "stopped" for meta in metas)
            check = checks[resource.id]
            if (
                not is_disabled
                and not check.fault
                and not asks_former_address(configuration, check)
            ):
                is_promotable = isinstance(top, Clone) and (
                    top.is_master_element or is_true(own_meta(top).get("promotable"))
                )
                found.append(Checked(checks=(check,), is_promotable=is_promotable))
    return tuple(found)
