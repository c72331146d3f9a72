"""Where a resource runs."""

from collections.abc import Sequence
from typing import TYPE_CHECKING

from paceline.commands.request.contract import Ports
from paceline.commands.request.snapshots import view_of_snapshot
from paceline.model.identifiers import base_name
from paceline.ports.cib_store import CibSnapshot

if TYPE_CHECKING:
    from paceline.model.state import ResourceState


def states_of(ports: Ports, resource_id: str) -> "tuple[ResourceState, ...]":
    """Return the primitives of a resource as they are; none where it is no longer configured."""
    return states_in(ports.cib.read(), ports.now_ms(), (resource_id,))[0]


def states_in(
    read: CibSnapshot, now_ms: int, resource_ids: Sequence[str]
) -> "list[tuple[ResourceState, ...]]":
    """Return the primitives of each resource at one moment."""
    from paceline.display.status.view import find_resources, primitives  # brings the scheduler

    resources = view_of_snapshot(read, now_ms).resources if resource_ids else ()
    return [tuple(primitives(find_resources(resources, each))) for each in resource_ids]


def running_services(read: CibSnapshot, now_ms: int) -> set[str]:
    """Return the names of the active primitives, without fence devices."""
    from paceline.display.status.view import primitives  # brings the scheduler

    found = primitives(view_of_snapshot(read, now_ms).resources)
    return {base_name(each.id) for each in found if each.active and each.agent_class != "stonith"}


def places_of(states: "tuple[ResourceState, ...]", role: str = "") -> tuple[str, ...]:
    """Return the nodes where any of them is active, in that role if one is given, sorted."""
    active = (on for each in states for on in each.active if not on.is_given_up)
    found = {str(on.node) for on in active if role in ("", on.role)}
    return tuple(sorted(found))


def where_it_runs(resource_id: str, states: "tuple[ResourceState, ...]") -> str:
    """Say it for people: where it is promoted, too."""
    places, promoted = places_of(states), places_of(states, "Promoted")
    if not places:
        return f"Resource '{resource_id}' is not running on any node"
    if not promoted:
        return f"Resource '{resource_id}' is running on {_in_words(places)}"
    others = tuple(place for place in places if place not in promoted)
    rest = f"; unpromoted on {_in_words(others)}" if others else ""
    return f"Resource '{resource_id}' is promoted on {_in_words(promoted)}{rest}"


def _in_words(places: tuple[str, ...]) -> str:
    listed = ", ".join(f"'{place}'" for place in places)
    return f"{'node' if len(places) == 1 else 'nodes'} {listed}"
