"""Walk the configured resources, and read their own settings."""

from collections.abc import Iterable, Iterator

from paceline.model.configuration import (
    Bundle,
    Clone,
    ConfiguredResource,
    Group,
    Primitive,
)
from paceline.model.identifiers import ResourceId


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
