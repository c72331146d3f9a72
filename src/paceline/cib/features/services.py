"""Services and end-to-end checks in the configuration. Both are meta attributes of a resource."""

import shlex
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace

from paceline.cib.options.service_meta import (
    CHECK,
    CHECK_HOST,
    CHECK_INTERVAL,
    CHECK_STRICT,
    CHECK_TIMEOUT,
    KIND,
    OPTIONS,
    RESOURCES,
    SERVICE,
)
from paceline.cib.parse.options import own_value
from paceline.model.configuration import (
    Bundle,
    Clone,
    Configuration,
    ConfiguredResource,
    Group,
    LocationConstraint,
    NodeExpression,
    Primitive,
)
from paceline.model.errors import refusal
from paceline.model.identifiers import ResourceId
from paceline.model.postgresql.attributes import AGENTS
from paceline.model.service.service_checks import (
    DURATION_MS_MAX,
    DURATION_MS_MIN,
    INTERVAL_MS,
    TIMEOUT_MS,
    ServiceCheck,
    parse_target,
)
from paceline.model.service.service_failover import AVOID_PREFIX, BONUS
from paceline.model.service.services import Service
from paceline.model.values.booleans import is_false, is_true
from paceline.model.values.durations import parse_duration_ms


def with_inner(resources: Iterable[ConfiguredResource]) -> Iterator[ConfiguredResource]:
    """Yield each resource, followed by those inside it."""
    for resource in resources:
        yield resource
        if isinstance(resource, Group):
            yield from resource.members
        elif isinstance(resource, Clone | Bundle) and resource.child is not None:
            yield from with_inner((resource.child,))


def primitives_in(resources: Iterable[ConfiguredResource]) -> list[Primitive]:
    """Return the primitives among and inside these resources."""
    return [each for each in with_inner(resources) if isinstance(each, Primitive)]


def own_meta(resource: ConfiguredResource) -> dict[str, str]:
    """Return a resource's own meta attributes that depend on no rule."""
    sets = reversed(resource.meta)
    return {name: value for each in sets if each.rule is None for name, value in each.pairs}


def record_of(service: Service) -> tuple[str, ...]:
    """Return the `NAME=VALUE` arguments that record a service on its main resource."""
    options = shlex.join(f"{name}={value}" for name, value in service.answers.items() if value)
    return (
        f"{SERVICE}={service.name}",
        f"{KIND}={service.kind}",
        *((f"{RESOURCES}={','.join(service.resources[1:])}",) if service.resources[1:] else ()),
        *((f"{OPTIONS}={options}",) if options else ()),
    )


def read_services(configuration: Configuration) -> dict[str, Service]:
    """Return the services by name. Resources that were deleted by hand are left out."""
    resources = {str(each.id): each for each in with_inner(configuration.resources)}
    found = {}
    for resource_id, resource in resources.items():
        meta = own_meta(resource)
        if name := meta.get(SERVICE):
            others = (each for each in meta.get(RESOURCES, "").split(",") if each in resources)
            found[name] = Service(
                name=name,
                kind=meta.get(KIND, ""),
                resources=(resource_id, *others),
                answers=_read_answers(meta.get(OPTIONS, "")),
            )
    return found


def find_ambiguous(configuration: Configuration) -> dict[str, str]:
    """Return a message for each service that several resources claim to be, by its name."""
    claims: dict[str, list[str]] = {}
    for each in with_inner(configuration.resources):
        claims.setdefault(own_meta(each).get(SERVICE, ""), []).append(each.id)
    return {
        name: f"service '{name}' is recorded on several resources: {', '.join(sorted(ids))}"
        for name, ids in claims.items()
        if name and len(ids) > 1
    }


def check_unambiguous(configuration: Configuration, name: str) -> None:
    """Raise InvalidRequestError if it is unclear which record of a service to act on."""
    if message := find_ambiguous(configuration).get(name):
        advice = f"  to remove the wrong record:  pcs resource meta RESOURCE {SERVICE}="
        raise refusal("service-ambiguous", message, advice=advice)


def parse_answers(text: str) -> dict[str, str]:
    """Return the options that a service was added with. Raises ValueError."""
    return {name: value for name, _, value in (word.partition("=") for word in shlex.split(text))}


def _read_answers(text: str) -> dict[str, str]:
    try:
        return parse_answers(text)
    except ValueError:
        return {}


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


def find_failover_rules(configuration: Configuration) -> dict[str, str]:
    """Return the id of each location constraint that lets a check move its resource."""
    return {
        resource: constraint.id
        for constraint in configuration.constraints
        if isinstance(constraint, LocationConstraint)
        for resource in constraint.resources
        for rule in constraint.rules
        for each in rule.expressions
        if isinstance(each, NodeExpression) and each.attribute == AVOID_PREFIX + resource
    }


def failover_rule(resource: str, database: str = "") -> tuple[str, ...]:
    """Return the pcs command that lets a check move a resource, or the primary of its database."""
    options = [f"constraint-id=location-{resource}-serves-clients", f"score={BONUS}"]
    rule = f"not_defined {AVOID_PREFIX}{resource}"
    if database:
        options.append("role=Promoted")
        # The bonus alone would make a node promotable that has no copy of the data yet.
        rule += f" and defined master-{database}"
    return ("constraint", "location", resource, "rule", *options, rule)


def is_database(resource: Primitive) -> bool:
    """Say whether a resource has our agent for PostgreSQL."""
    return f"ocf:{resource.agent.provider}:{resource.agent.agent_type}" in AGENTS


def database_in(configuration: Configuration, clone: str) -> str:
    """Return the id of the database that a resource is the clone of, or ""."""
    found = (x.child for x in configuration.resources if isinstance(x, Clone) and x.id == clone)
    return next(
        (each.id for each in found if isinstance(each, Primitive) and is_database(each)), ""
    )


def why_check_cannot_move(configuration: Configuration, resource: str) -> str:
    """Return why a check may not move this resource; "" if it may."""
    if is_false(own_value(configuration.options, "symmetric-cluster")):
        return "with symmetric-cluster=false, its rule would allow the resource on every node"
    if database_in(configuration, resource):
        return ""
    for top in configuration.resources:
        if isinstance(top, Clone | Bundle) and any(x.id == resource for x in with_inner((top,))):
            return "clones and bundles are not supported"
    return ""


def present_answers(configuration: Configuration, service: Service) -> dict[str, str]:
    """Return a service's options, with the address that it has now: `pcs` may have changed it."""
    answers = dict(service.answers)
    for each in primitives_in(configuration.resources):
        values = {name: value for one in each.parameters for name, value in one.pairs}
        address = values.get("ip", "") if each.id == f"{service.name}-ip" else ""
        if address and address.lower() != answers.get("address", "").partition("/")[0].lower():
            prefix = values.get("cidr_netmask", "")
            answers["address"] = f"{address}/{prefix}" if prefix.isdecimal() else address
    return answers


def virtual_ips(resources: Iterable[ConfiguredResource]) -> dict[ResourceId, str]:
    """Return the address of each virtual IP among and inside these resources."""
    return {
        each.id: value.lower()
        for each in primitives_in(resources)
        if each.agent.agent_type.startswith("IPaddr")
        for one in each.parameters
        for name, value in one.pairs
        if name == "ip"
    }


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


def parse_check_flag(text: str) -> bool:
    """Return a setting of a check that is on or off. Raises ValueError."""
    if not is_true(text) and not is_false(text):
        raise ValueError(f"'{text}' is neither true nor false")
    return is_true(text)


def parse_check_duration(text: str, what: str = "value") -> int:
    """Return the interval or timeout of a check in milliseconds. Raises ValueError."""
    try:
        duration_ms = parse_duration_ms(text)
    except ValueError:
        duration_ms = 0
    if not DURATION_MS_MIN <= duration_ms <= DURATION_MS_MAX:
        raise ValueError(f"the {what} '{text}' is not a duration from 100ms to 1h")
    return duration_ms


@dataclass(frozen=True, slots=True, kw_only=True)
class Checked:
    """A check that is to be run, with its resource's primitives and virtual IPs."""

    check: ServiceCheck
    parts: tuple[str, ...]
    addresses: tuple[str, ...]
    is_promotable: bool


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
                checked = Checked(
                    check=check,
                    parts=tuple(each.id for each in primitives_in((resource,))),
                    addresses=tuple(virtual_ips((resource,)).values()),
                    is_promotable=is_promotable,
                )
                found.append(checked)
    return tuple(found)
