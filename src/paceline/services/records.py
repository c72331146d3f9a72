"""Read and write the record of a service, which is in meta attributes of its main resource."""

import shlex

from paceline.cib.features.service_origin import is_of_plugin
from paceline.cib.features.services import (
    find_ambiguous,
    parse_answers,
)
from paceline.cib.options.service_meta import (
    KIND,
    OPTIONS,
    RESOURCES,
    SERVICE,
)
from paceline.model.configuration import (
    Configuration,
    ConfiguredResource,
    Primitive,
)
from paceline.model.errors import refusal
from paceline.model.resource_tree import own_meta, primitives_in, with_inner
from paceline.model.service.services import TIMER_PREFIX, Service
from paceline.model.stateless import is_marked


def options_text(service: Service) -> str:
    """Return a service's options as its record has them."""
    return shlex.join(f"{name}={value}" for name, value in service.answers.items() if value)


def record_of(service: Service) -> tuple[str, ...]:
    """Return the `NAME=VALUE` arguments that record a service on its main resource."""
    options = options_text(service)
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
            answers = _read_answers(meta.get(OPTIONS, ""))
            found[name] = Service(
                name=name,
                kind=meta.get(KIND, ""),
                resources=(resource_id, *others),
                answers=answers,
                is_of_plugin=is_of_plugin(resource, meta, answers),
            )
    return found


def is_timer(resource: ConfiguredResource) -> bool:
    """Say whether a resource runs a service's timer. The service is up without it."""
    return isinstance(resource, Primitive) and resource.agent.agent_type.startswith(TIMER_PREFIX)


def check_unambiguous(configuration: Configuration, name: str) -> None:
    """Raise InvalidRequestError if it is unclear which record of a service to act on."""
    if message := find_ambiguous(configuration).get(name):
        advice = f"  to remove the wrong record:  pcs resource meta RESOURCE {SERVICE}="
        raise refusal("service-ambiguous", message, advice=advice)


def _read_answers(text: str) -> dict[str, str]:
    try:
        return parse_answers(text)
    except ValueError:
        return {}


def present_answers(configuration: Configuration, service: Service) -> dict[str, str]:
    """Return a service's options, with its present address and mark: `pcs` may change them."""
    answers = dict(service.answers)
    # Only a warm service can have our option. Another package may have its own of that name.
    if service.is_warm or not service.is_of_plugin:
        answers.pop("stateless", None)
    tops = (each for each in configuration.resources if each.id == service.resources[0])
    if service.moves_only_addresses and any(map(is_marked, tops)):
        answers.setdefault("stateless", "yes")
    for each in primitives_in(configuration.resources):
        values = {name: value for one in each.parameters for name, value in one.pairs}
        address = values.get("ip", "") if each.id == f"{service.name}-ip" else ""
        if address and address.lower() != answers.get("address", "").partition("/")[0].lower():
            prefix = values.get("cidr_netmask", "")
            answers["address"] = f"{address}/{prefix}" if prefix.isdecimal() else address
    return answers
