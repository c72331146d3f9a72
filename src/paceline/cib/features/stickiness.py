"""Whether the user has chosen a stickiness.

Without one, a running resource moves whenever that evens out the nodes' resource counts.
"""

from collections.abc import Iterable

from paceline.model.configuration import AttributeSet, Configuration, ConfiguredResource
from paceline.model.resource_tree import with_inner

STICKINESS = "resource-stickiness"


def has_default_stickiness(configuration: Configuration) -> bool:
    """Say whether the resource defaults set a stickiness, even 0."""
    return _is_set(configuration.resource_defaults)


def has_own_stickiness(resource: ConfiguredResource) -> bool:
    """Say whether a resource, or one inside it, sets a stickiness."""
    return any(_is_set(each.meta) for each in with_inner((resource,)))


def _is_set(sets: Iterable[AttributeSet]) -> bool:
    return any(name == STICKINESS for each in sets for name, _ in each.pairs)
