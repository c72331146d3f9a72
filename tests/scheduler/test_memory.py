"""A run frees its memory without the garbage collector, and leaves that as it was."""

import gc
from collections.abc import Callable, Iterator

import pytest

from paceline.cib.parse.document import snapshot_of_file
from paceline.scheduler import schedule
from paceline.scheduler.work import Action, Node, Resource
from paceline.sim.generators.containers import make_container_cib
from paceline.sim.generators.mixed import NOW_S, make_cib


@pytest.fixture
def without_collector() -> Iterator[None]:
    gc.collect()
    gc.disable()
    yield
    gc.enable()


def _count_working_data() -> int:
    return sum(type(each) in (Action, Node, Resource) for each in gc.get_objects())


@pytest.mark.usefixtures("without_collector")
@pytest.mark.parametrize("generate", [make_cib, make_container_cib])
def test_no_working_data_is_left_when_the_collector_is_off(
    generate: Callable[[int], bytes],
) -> None:
    before = _count_working_data()
    for seed in range(20):
        schedule(snapshot_of_file(generate(seed), NOW_S * 1000))
    assert _count_working_data() == before
    assert not gc.isenabled()


def test_collector_is_on_again_when_a_run_has_failed() -> None:
    with pytest.raises(AttributeError):
        schedule(None)  # type: ignore[arg-type]  # any exception will do
    assert gc.isenabled()
