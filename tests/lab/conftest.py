"""A lab for the tests of a module."""

from collections.abc import Iterator

import pytest
from tests.harness.labs import CheckedLab

from paceline.lab.lab import Lab


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    """Two nodes and a client; skipped where this machine cannot make them."""
    with CheckedLab("test", nodes=2) as made:
        yield made


@pytest.fixture(autouse=True)
def healed(request: pytest.FixtureRequest) -> Iterator[None]:
    """Leave the shared lab as it was found."""
    made: Lab | None = request.getfixturevalue("lab") if "lab" in request.fixturenames else None
    yield
    if made is not None:
        state = made.state
        made.heal()
        for name, power in state.members:
            if power == "frozen":
                made.thaw(name)
            elif power == "off":
                made.boot(name)
