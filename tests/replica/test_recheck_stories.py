"""The coordinator looks again when time alone may change the plan."""

from replica_bus import WALL_MS, Bus
from replica_stories import started

from paceline.model.plan import Plan
from paceline.model.status import ClusterStatus
from paceline.replica.member.views.liveness import HEARTBEAT_MS

LATER_MS = WALL_MS + 600_000


def look_later(status: ClusterStatus, configuration: bytes) -> Plan:
    return Plan(recheck_at_ms=LATER_MS if status.now_ms < LATER_MS else 0)


def test_plan_comes_once_when_its_time_has_come() -> None:
    bus = started(Bus("worker1", scheduler=look_later), "worker1")
    before = len(bus["worker1"].computations)
    bus.tick(590_000)
    assert len(bus["worker1"].computations) == before
    bus.tick(20_000)
    assert len(bus["worker1"].computations) == before + 1


def test_plan_comes_soon_when_the_clock_is_set_forward() -> None:
    bus = started(Bus("worker1", scheduler=look_later), "worker1")
    before = len(bus["worker1"].computations)
    bus.clock_ahead_ms = 3_600_000
    bus.tick(2 * HEARTBEAT_MS)
    assert len(bus["worker1"].computations) == before + 1
