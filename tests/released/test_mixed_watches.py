"""The last release's watch beside today's, as in a rolling upgrade. node1 decides."""

import sys
from enum import Enum
from importlib import import_module

import pytest
from tests.released.old_release import old_release
from tests.released.old_replica import modules_of
from tests.sim.test_service_failover import path, read_script

from paceline.sim.failover.cli import format_story
from paceline.sim.failover.layout import Layout
from paceline.sim.failover.run import run_history
from paceline.sim.failover.watchers import real_watch

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def old_modules():
    with modules_of(old_release()):
        import_module("paceline.services.watch")
        # It would import today's scheduler for this. No story here has maintenance.
        import_module("paceline.services.survey").Survey.is_managed = lambda *_: True
        return dict(sys.modules)


def fields_of(value):
    return getattr(value, "__struct_fields__", None) or getattr(value, "__dataclass_fields__", ())


def translated(value, modules):
    """Return a value made of the other release's classes."""
    if type(value) in (tuple, list):
        return type(value)(translated(each, modules) for each in value)
    if not (fields_of(value) or isinstance(value, Enum)):
        return value
    other = getattr(modules[type(value).__module__], type(value).__name__)
    if isinstance(value, Enum):
        return other(value.value)
    shared = (name for name in fields_of(other) if name in fields_of(value))
    return other(**{name: translated(getattr(value, name), modules) for name in shared})


class OldWatch:
    def __init__(self, modules, passes):
        self._modules = modules
        self._watch = modules["paceline.services.watch"].NodeWatch(translated(passes, modules))
        self._configuration = None

    @property
    def due_ms(self):
        return self._watch.due_ms

    def follow(self, snapshot, now_ms):
        modules = self._modules
        self._configuration = self._configuration or translated(snapshot.configuration, modules)
        old = modules["paceline.model.snapshot"].Snapshot(
            configuration=self._configuration, status=translated(snapshot.status, modules)
        )
        self._watch.follow(old, now_ms)

    def follow_interfaces(self, interfaces, now_ms):
        self._watch.follow_interfaces(translated(interfaces, self._modules), now_ms)

    def take(self, question, reply, **clocks):
        self._watch.take(*translated((question, reply), self._modules), **clocks)

    def step(self, **clocks):
        return translated(self._watch.step(**clocks), sys.modules)


@pytest.mark.parametrize("old_node", ["node1", "node2"])
@pytest.mark.parametrize("active", ["node1", "node2"])
@pytest.mark.parametrize(
    ("script", "moves"),
    [("cable {} 0 6", 1), ("backend {} 0 15", 1), ("spike all 0 50", 0), ("shedding all 0 50", 0)],
)
def test_mixed_cluster_moves_for_a_fault_and_not_for_load(
    old_modules, old_node, active, script, moves
):
    def make_watch(node, passes):
        return OldWatch(old_modules, passes) if node == old_node else real_watch(node, passes)

    result = run_history(Layout(first=active), read_script(script.format(active)), 1, make_watch)
    print(format_story(result))
    assert (len(path(result).split()), result.violations) == (moves, ())
    assert result.downtime_ms <= 12_000
