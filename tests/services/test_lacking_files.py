"""A standby that only lacks some files is avoided, but is as good as ever when it is needed."""

import pytest
from msgspec.structs import replace
from tests.commands.service.test_add import WEB, Cluster
from tests.services.still_cluster import StillCluster

from paceline.commands.request.snapshots import cluster_of
from paceline.model.service.file_state import FILES_WRITTEN
from paceline.model.service.observation import Outcome
from paceline.model.service.readiness import FIREWALL, Obstacle
from paceline.services.files.unsynced_parts import DIFFERS
from paceline.services.observer import Interfaces

NODES = ("node1", "node2", "node3")


@pytest.fixture(scope="module")
def snapshot(tmp_path_factory):
    cluster = Cluster(tmp_path_factory.mktemp("lacking"), NODES)
    cluster.run(WEB)
    return cluster_of(cluster.replicas.pcs.read(), 0)


def watch(snapshot, **codes):
    """The service runs on node1. Each named node has an obstacle with that code."""
    found = {node: (Obstacle(code=code, text=code),) for node, code in codes.items()}
    results = [
        replace(x, obstacles=found.get(x.node, ()), has_default_route=True)
        for x in snapshot.status.readiness
    ]
    still = StillCluster(replace(snapshot, status=replace(snapshot.status, readiness=results)))
    for number, each in enumerate(still.watches.values(), 1):
        each.follow_interfaces(Interfaces(addresses=(f"192.168.222.{number}/24",)), 0)
    return still.wait(3)


def unmarked(still):
    return [node for node in NODES[1:] if not still.mark(node)]


def lose_route(still):
    status = still.snapshot.status
    results = [replace(x, has_default_route=x.node != "node1") for x in status.readiness]
    still.snapshot = replace(still.snapshot, status=replace(status, readiness=results))


def fail_server(still):
    still.answer = lambda _node, x: Outcome.SERVED if x.place in NODES[1:] else Outcome.ERROR


@pytest.mark.parametrize("lack", [FILES_WRITTEN, DIFFERS])
def test_successor_is_the_best_standby(snapshot, lack):
    assert unmarked(watch(snapshot, node2=lack)) == ["node3"]
    assert unmarked(watch(snapshot, node2=lack, node3=lack)) == []
    assert unmarked(watch(snapshot, node2=FIREWALL, node3=lack)) == ["node3"]
    unplugged = watch(snapshot, node2=lack, node3=lack)
    unplugged.unplug("node2")
    assert unmarked(unplugged.wait(3)) == ["node3"]


@pytest.mark.parametrize(("lack", "trouble"), [(FILES_WRITTEN, lose_route), (DIFFERS, fail_server)])
def test_check_moves_the_service_as_soon_and_to_the_best_standby(snapshot, lack, trouble):
    def move(**codes):
        still = watch(snapshot, **codes)
        trouble(still)
        return still.seconds_until_marked(), unmarked(still)

    seconds, _ = move()
    assert seconds
    assert move(node2=lack) == (seconds, ["node3"])
    assert move(node2=FIREWALL, node3=lack) == (seconds, ["node3"])
