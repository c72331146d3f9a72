"""The services that a service needs, such as its database."""

from collections.abc import Mapping
from dataclasses import dataclass

from paceline.model.configuration import Configuration
from paceline.model.resource_tree import primitives_in, with_inner
from paceline.model.service.services import Service
from paceline.model.serving import Service as Offer
from paceline.services.databases import database_in
from paceline.services.maintenance import is_in_maintenance
from paceline.services.records import is_timer


@dataclass(frozen=True, slots=True, kw_only=True)
class Need:
    """A needed service. It is up if all its `parts` serve, and its check shows no outage."""

    name: str
    resource: str
    parts: tuple[Offer, ...]
    is_in_maintenance: bool = False


def need_id(service: Service, first: str) -> str:
    """Return the id of the order that makes a service wait for a resource."""
    return f"order-{waiting_resource(service)}-needs-{first}"


def waiting_resource(service: Service) -> str:
    """Return the resource that waits for needed services. A warm service's addresses never do."""
    return service.resources[-1 if service.is_warm else 0]


def all_needs(services: Mapping[str, Service], name: str) -> list[str]:
    """Return what a service needs, also through others, the nearest first.

    It includes the service itself if there is a cycle. Services that no longer exist are left out.
    """
    found = [name]
    for each in found:  # The list grows.
        found += (x for x in services[each].needs if x in services and x not in found[1:])
    return found[1:]


def needing(services: Mapping[str, Service], name: str) -> list[str]:
    """Return the services that name this one as needed."""
    return sorted(each.name for each in services.values() if name in each.needs)


def awaited_resources(configuration: Configuration, service: Service) -> dict[str, bool]:
    """Return the resources that clients use, and whether each must be promoted."""
    main, address = service.resources[0], f"{service.name}-ip"
    unit = f"{service.name}-unit"
    group = (each for each in configuration.resources if each.id == main)
    if any(each.id == unit for each in primitives_in(group)):
        return {unit: False}  # Not its whole group: a stopped timer there must block nothing.
    own = {main: bool(database_in(configuration, main))}
    return own | ({address: False} if address in service.resources else {})


def read_needs(
    configuration: Configuration, services: Mapping[str, Service], name: str
) -> tuple[Need, ...]:
    """Return all that a service needs."""
    found = []
    for service in (services[each] for each in all_needs(services, name) if each != name):
        awaited = awaited_resources(configuration, service)
        parts = tuple(
            Offer(each.id, is_promotion=awaited[top.id])
            for top in with_inner(configuration.resources)
            if top.id in awaited
            for each in primitives_in((top,))
            if not is_timer(each)
        )
        found.append(
            Need(
                name=service.name,
                resource=service.resources[0],
                parts=parts,
                is_in_maintenance=is_in_maintenance(configuration, service),
            )
        )
    return tuple(found)
