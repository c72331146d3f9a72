"""Split long work into steps, so that it does not block the daemon's event loop.

Applying a plan with thousands of actions takes too long for one iteration of the loop. So such work
is a generator that yields every few milliseconds. Between steps the loop serves its sockets, but
the replica handles no other event. The result therefore does not depend on where the pauses are,
and the simulator can run all steps at once.
"""

from collections.abc import Generator, Iterable, Iterator
from itertools import islice
from typing import TypeAlias, TypeVar

T = TypeVar("T")

Steps: TypeAlias = Generator[None, None, T]
"""Work that pauses at each `yield`, and returns its result at the end."""
STEP_ITEMS = 20
"""How many actions, rows or happenings one step handles. Each takes tens of microseconds."""


def run_through(steps: Steps[T]) -> T:
    """Run all steps without pausing, and return the result."""
    while True:
        try:
            next(steps)
        except StopIteration as end:
            result: T = end.value
            return result


def in_portions(items: Iterable[T], count: int = STEP_ITEMS) -> Iterator[list[T]]:
    """Yield the items in lists of `count`, which by default is enough for one step."""
    rest = iter(items)
    while portion := list(islice(rest, count)):
        yield portion
