"""Split a constraint with resource sets into links, for the scheduler, the graph and the checks.

A link between two sets stays one link, so that nobody has to list all pairs. The order of the links
breaks ties in the scheduler: those inside a set, then the one from the set before.
"""

from collections.abc import Iterator, Sequence
from itertools import combinations, pairwise, product
from typing import NamedTuple

from msgspec.structs import replace

from paceline.model.configuration import ColocationConstraint, ResourceSet


class ColocationLink(NamedTuple):
    """Each dependent is placed by each primary. Without primaries, by the other dependents."""

    id: str
    score: int
    dependents: tuple[str, ...]
    dependent_role: str
    primaries: tuple[str, ...]
    primary_role: str

    def pairs(self) -> Iterator[tuple[str, str]]:
        """Yield each dependent with each of its primaries."""
        if self.primaries:
            return product(self.dependents, self.primaries)
        names = self.dependents
        return ((name, other) for index, name in enumerate(names) for other in names[:index])


def colocation_links(
    constraint: ColocationConstraint, sets: Sequence[ResourceSet]
) -> Iterator[ColocationLink]:
    """Inside a set, a member goes with the one before it. A set goes with the one after it."""
    for previous, each in zip((None, *sets), sets, strict=False):
        name, role = each.id or constraint.id, each.role
        score = constraint.score if each.score is None else each.score
        if each.is_sequential and score > 0:
            for before, after in pairwise(each.resources):
                yield ColocationLink(name, score, (after,), role, (before,), role)
        elif each.is_sequential and score < 0 and len(each.resources) > 1:
            yield ColocationLink(name, score, each.resources, role, (), role)
        if previous is not None and previous.resources and each.resources and constraint.score:
            dependents = previous.resources[:1] if previous.is_sequential else previous.resources
            primaries = each.resources[-1:] if each.is_sequential else each.resources
            yield ColocationLink(
                constraint.id, constraint.score, dependents, previous.role, primaries, role
            )


def order_links(
    sets: Sequence[ResourceSet], *, is_serialized: bool = False
) -> Iterator[tuple[ResourceSet, ResourceSet]]:
    """Yield what comes first and what then: all with all, or with any unless `requires_all`."""
    for previous, each in zip((None, *sets), sets, strict=False):
        chain = pairwise(each.resources if each.is_sequential else ())
        for first, then in combinations(each.resources, 2) if is_serialized else chain:
            one = replace(each, resources=(first,), requires_all=True)
            yield one, replace(one, resources=(then,))
        if previous is None:
            continue
        # Otherwise a member that stays as it is between two others would pass no order on.
        is_last_only = previous.requires_all and previous.is_joined_by_ends
        is_first_only = previous.requires_all and each.is_joined_by_ends
        yield (
            replace(previous, resources=previous.resources[-1:]) if is_last_only else previous,
            replace(each, resources=each.resources[:1]) if is_first_only else each,
        )
