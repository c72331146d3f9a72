"""Which services are up. A service is a top-level resource that is not a fence device."""

from collections.abc import Iterator

from paceline.display.status.view import StatusView, is_held_back, places, primitives
from paceline.model.identifiers import base_name
from paceline.model.serving import is_serving
from paceline.model.state import ResourceState


def services(view: StatusView) -> Iterator[ResourceState]:
    """Yield the services. The connection to a remote node is none: the node has its problems."""
    for top in view.resources:
        if not top.is_internal and not any(
            each.agent_class == "stonith" or (each is top and each.agent_type == "remote")
            for each in primitives((top,))
        ):
            yield top


def missing_parts(service: ResourceState) -> list[ResourceState]:
    """Return the primitives that should serve and do not; none if the service is up.

    A group needs all its enabled members; a clone or a bundle needs one whole instance.
    """
    if service.kind == "primitive":
        is_up = any(
            is_serving(service, on, as_promoted=False)
            or (service.pending_task == "Migrating" and on.is_node_online)
            for on in places(service)
        )
        is_unwanted = service.is_disabled or (service.is_removed and not places(service))
        return [] if is_up or is_unwanted else [service]
    each_missing = [missing_parts(each) for each in service.children if not _is_gone(each)]
    if service.kind not in ("clone", "bundle"):
        return [part for missing in each_missing for part in missing]
    if not all(each_missing):
        return []
    # An instance that is somewhere tells more than a spare one.
    return min(each_missing, key=lambda parts: (not places(parts[0]), len(parts)), default=[])


def _is_gone(resource: ResourceState) -> bool:
    return all(each.is_removed and not places(each) for each in primitives((resource,)))


def lacks_promoted(service: ResourceState) -> bool:
    """Say whether an instance should be promoted, and none serves in that role.

    A group needs each of its members promoted.
    """
    every = list(primitives((service,)))
    wanted = {base_name(each.id) for each in every if each.is_promotable and not each.is_removed}
    promoted = {
        base_name(each.id)
        for each in every
        if any(is_serving(each, on, as_promoted=True) for on in places(each))
    }
    return (
        (service.is_promotable or any(each.is_promotable for each in every))
        and not is_held_back(service)
        and not any(is_held_back(each) for each in every)
        and not (promoted and promoted >= wanted)
    )


def find_left_on(view: StatusView, top: ResourceState) -> str:
    """Return the stopped node that has left running all that a service lacks; "" if none has."""
    promoted = (x for x in primitives((top,)) if any(on.role == "Promoted" for on in places(x)))
    parts = missing_parts(top) or list(promoted)
    nodes = (on.node for each in parts for on in places(each))
    return next((x for x in nodes if all(view.is_left_running(each, x) for each in parts)), "")
