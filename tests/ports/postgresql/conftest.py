"""The nodes `one`, `two` and `three`: real ones, unless `make_node` has the parameter "model"."""

from collections.abc import Callable, Iterator
from contextlib import ExitStack

import pytest
from tests.ports.postgresql.model_nodes import ModelNode, ModelSite
from tests.ports.postgresql.nodes import Node
from tests.ports.postgresql.real_nodes import Site


@pytest.fixture(scope="session")
def site() -> Iterator[Site]:
    with ExitStack() as stack:
        yield Site(stack)


@pytest.fixture
def make_node(request: pytest.FixtureRequest) -> Iterator[Callable[[str], Node]]:
    with ExitStack() as stack:
        if getattr(request, "param", "real") == "model":
            model = ModelSite()
            stack.callback(model.network.kernel.close)
            yield lambda name: ModelNode(model, name)
        else:
            site = request.getfixturevalue("site")
            yield lambda name: stack.enter_context(site.node(name))


@pytest.fixture
def one(make_node: Callable[[str], Node]) -> Node:
    return make_node("one")


@pytest.fixture
def two(make_node: Callable[[str], Node]) -> Node:
    return make_node("two")


@pytest.fixture
def three(make_node: Callable[[str], Node]) -> Node:
    return make_node("three")
