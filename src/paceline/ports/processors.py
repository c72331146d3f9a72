"""The processors of this machine, for long computations."""

from collections.abc import Callable, Iterator, Sequence
from typing import Protocol, TypeVar

Item = TypeVar("Item")
Result = TypeVar("Result")


class Processors(Protocol):
    """Like `map`, for a pure function whose results can be pickled."""

    def __call__(self, do: Callable[[Item], Result], items: Sequence[Item], /) -> Iterator[Result]:
        """Yield the results, in the order of the items. Raises UnreachableError."""
        ...
