"""The notification after an operation is sent also if the membership changes meanwhile."""

import pytest
from replica_bus import Bus
from replica_stories import configure, options
from test_real_scheduler_stories import NOTIFIED, RUNNING, Database, prefer, real

NODES = ("worker1", "worker2", "worker3")


def promoting(*present: str, waiting: str = "promote") -> tuple[Bus, Database]:
    """Return a cluster in which worker2 is to be promoted; the `waiting` operations do not end."""
    service = Database(waiting)
    bus = Bus(*NODES, scheduler=real, agent=service)
    bus.start(*present)
    bus.settle()
    off = options(stonith_enabled="false")
    bus.ask("worker2", configure(bus, "worker2", resources=NOTIFIED, properties=off))
    bus.settle()
    prefer(bus, "worker2", "10")
    return bus, service


def finish(bus: Bus, service: Database, rc: int = RUNNING) -> None:
    """End all operations in flight, and let the cluster settle."""
    service.waiting = ""
    present = [name for group in bus.groups for name in group]
    for name in present:
        for operation in list(bus[name].running.values()):
            bus.finish(name, operation, rc)
    bus.settle()
    if bus.is_scheduler_slow:
        bus.is_scheduler_slow = False
        bus.compute(min(present))
    bus.settle()
    bus.tick(1000)
    assert all(bus.replica(name).is_idle() for name in present)


@pytest.mark.parametrize("is_planning", [False, True])
@pytest.mark.parametrize("other", ["worker1", "worker3"])
@pytest.mark.parametrize("joins", [False, True])
def test_promotion_is_notified_once_when_a_node_joins_or_is_lost(
    other: str, joins: bool, is_planning: bool
) -> None:
    staying = [name for name in NODES if name != other]
    bus, service = promoting(*(staying if joins else NODES))
    bus.is_scheduler_slow = is_planning
    if joins:
        bus.start(other)
    else:
        bus.crash(other)
    bus.settle()
    assert service.told_after("promote") == []
    finish(bus, service)
    prefer(bus, "worker2", "11")
    assert sorted(each for each in service.told_after("promote") if each != other) == staying


def test_promotion_that_ends_while_the_view_forms_is_notified() -> None:
    bus, service = promoting(*NODES)
    bus.crash("worker3")
    finish(bus, service)
    assert sorted(service.told_after("promote")) == ["worker1", "worker2"]


def test_starts_that_end_while_the_view_forms_are_notified_before_the_promotion() -> None:
    bus, service = promoting(*NODES, waiting="start")
    bus.crash("worker3")
    finish(bus, service)
    told = [notify for notify, node in service.told if node == "worker1"]
    assert told == ["post-start", "pre-promote", "post-promote"]


def test_promotion_that_fails_while_the_view_forms_is_not_notified() -> None:
    bus, service = promoting(*NODES)
    bus.crash("worker3")
    finish(bus, service, rc=1)
    told = [notify for notify, _ in service.told]
    assert told.index("post-promote") > told.index("post-demote"), "of the next one only"
