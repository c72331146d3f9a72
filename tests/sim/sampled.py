"""Run a slow test with a few of its values in the fast suite, and with the rest in a slower one."""

from collections.abc import Iterable

import pytest


def sampled(
    values: Iterable[object], *, one_in: int, mark: pytest.MarkDecorator = pytest.mark.seeds
) -> list[object]:
    """Return values for `parametrize`; all but the first of each `one_in` get the mark."""
    return [
        value if place % one_in == 0 else _marked(value, mark) for place, value in enumerate(values)
    ]


def _marked(value: object, mark: pytest.MarkDecorator) -> object:
    words = value if isinstance(value, tuple) else (value,)
    return pytest.param(*words, marks=mark)
