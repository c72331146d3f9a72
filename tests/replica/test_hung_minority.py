"""A partition without quorum stops its resources, also if one of its daemons hangs."""

from replica_bus import Bus
from test_real_scheduler_stories import Services, cluster, where

NODES = tuple(f"worker{number}" for number in range(1, 6))


def partition_with_hung_daemon() -> tuple[Bus, Services, str]:
    """Cut off the resource's node together with one whose daemon neither sends nor receives."""
    bus, services = cluster(*NODES)
    (active,) = where(services)
    hung, *majority = (name for name in NODES if name != active)
    bus.dropped = lambda sender, receiver: hung in (sender, receiver)
    bus.regroup([active, hung], majority)
    bus.settle()
    bus.tick(10_000)
    return bus, services, active


def test_minority_stops_its_resources_when_one_of_its_daemons_hangs() -> None:
    _, services, active = partition_with_hung_daemon()
    assert active not in where(services)
    assert len(where(services)) == 1


def test_daemon_left_out_without_quorum_is_waited_for_when_quorum_returns() -> None:
    """A quorum device may vote again without a new membership."""
    bus, _, active = partition_with_hung_daemon()
    assert bus.replica(active)._log.view is not None
    bus.device_votes = 2
    bus.rings -= 4  # The minority's ring was made before the majority's.
    bus.feed(active, bus.quorum(is_quorate=True))
    bus.settle()
    assert bus.replica(active)._log.view is None
