"""Order and ticket constraints by the resources they name, for who explains each resource."""

from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property

from paceline.model.configuration import Constraint, OrderConstraint, TicketConstraint


class ConstraintIndex:
    """Finds constraints without reading all; it costs nothing until it is first asked."""

    def __init__(self, constraints: Sequence[Constraint]) -> None:
        """Keep the constraints."""
        self._constraints = constraints

    def naming(self, names: Iterable[str]) -> list[Constraint]:
        """Return the order and ticket constraints that name any of `names`, as configured."""
        places = {place for name in names for place in self._places.get(name, ())}
        return [self._constraints[place] for place in sorted(places)]

    @cached_property
    def _places(self) -> dict[str, list[int]]:
        found: dict[str, list[int]] = {}
        for place, each in enumerate(self._constraints):
            if isinstance(each, OrderConstraint | TicketConstraint):
                for name in names_in(each):
                    found.setdefault(name, []).append(place)
        return found


def names_in(constraint: OrderConstraint | TicketConstraint) -> Iterator[str]:
    """Yield the resources that a constraint names, itself or in its sets."""
    if isinstance(constraint, OrderConstraint):
        yield from filter(None, (constraint.first, constraint.then))
    elif constraint.resource:
        yield constraint.resource
    for each in constraint.sets:
        yield from each.resources
