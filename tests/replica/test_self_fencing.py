"""With no-quorum-policy=fence, a node that loses quorum resets itself."""

import pytest
from replica_bus import Bus
from replica_stories import configure, options, started

from paceline.replica.events import EngineConnected
from paceline.replica.requests import Shutdown

NAMES = ("worker1", "worker2", "worker3")


def cluster(**properties: str) -> Bus:
    bus = started(Bus(*NAMES), *NAMES, fencing=True)
    bus.ask("worker1", configure(bus, "worker1", properties=options(**properties)))
    bus.settle()
    return bus


def isolate_worker3(bus: Bus, wait_ms: int = 2000) -> None:
    bus.regroup(["worker1", "worker2"], ["worker3"])
    bus.settle()
    bus.tick(wait_ms)


def self_fenced(bus: Bus) -> dict[str, str]:
    return {name: left.self_fencing for name in NAMES if (left := bus[name].left)}


@pytest.mark.parametrize(
    ("properties", "task"),
    [
        ({"no_quorum_policy": "suicide"}, "reboot"),
        ({"no_quorum_policy": "fence"}, "reboot"),
        ({"no_quorum_policy": "fence", "stonith_action": "off"}, "off"),
    ],
)
def test_only_the_node_that_lost_quorum_fences_itself(
    properties: dict[str, str], task: str
) -> None:
    bus = cluster(**properties)
    isolate_worker3(bus)
    assert self_fenced(bus) == {"worker3": task}


@pytest.mark.parametrize(
    "properties",
    [
        {"no_quorum_policy": "stop"},
        {"no_quorum_policy": "fence", "stonith_enabled": "false"},
        {"no_quorum_policy": "fence", "maintenance_mode": "true"},
    ],
)
def test_node_stays_up_when_the_policy_does_not_apply(properties: dict[str, str]) -> None:
    bus = cluster(**properties)
    isolate_worker3(bus)
    assert self_fenced(bus) == {}


def test_node_that_boots_without_quorum_stays_up() -> None:
    bus = cluster(no_quorum_policy="fence")
    bus.crash(*NAMES)
    bus.start("worker3")
    bus.settle()
    bus.tick(5000)
    assert self_fenced(bus) == {}


def test_node_stays_up_when_quorum_is_back_at_once() -> None:
    bus = cluster(no_quorum_policy="fence")
    isolate_worker3(bus, wait_ms=100)
    bus.regroup(list(NAMES))
    bus.settle()
    bus.tick(2000)
    assert self_fenced(bus) == {}


def test_node_that_is_shutting_down_stays_up() -> None:
    bus = cluster(no_quorum_policy="fence")
    bus.ask("worker3", Shutdown())
    bus.settle()
    isolate_worker3(bus)
    assert self_fenced(bus) == {}


def test_node_stays_up_while_its_restarted_corosync_is_alone() -> None:
    bus = cluster(no_quorum_policy="fence")
    bus.lose_engine("worker3")
    bus.feed("worker3", EngineConnected(address=bus["worker3"].address))
    isolate_worker3(bus)
    assert self_fenced(bus) == {}
