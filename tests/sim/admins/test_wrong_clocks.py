"""A clock that was wrong does no harm once it is corrected."""

import pytest
from calm_cluster import calm_cluster

THREE_HOURS_MS = 3 * 3_600_000


def create(cluster, failure_timeout):
    cluster.push(
        "pcs resource create R ocf:heartbeat:Dummy op monitor interval=2s"
        f" meta migration-threshold=2 failure-timeout={failure_timeout}",
        "pcs constraint location R prefers node2=50",
    )
    cluster.change()


def fail_twice(cluster):
    for _ in range(2):
        cluster.world.services.stop("R", "node2", what="died")
        cluster.wait(10)


@pytest.mark.parametrize("offset_ms", [THREE_HOURS_MS, -THREE_HOURS_MS], ids=["ahead", "behind"])
def test_failures_move_a_service_after_the_coordinators_clock_was_corrected(offset_ms):
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        cluster.machine("node1").wall_offset_ms = offset_ms
        create(cluster, "10min")
        cluster.machine("node1").wall_offset_ms = 0
        fail_twice(cluster)
        assert cluster.nodes_of("R") == ["node1"]


@pytest.mark.parametrize("wrong", [["node2"], ["node1", "node2"]], ids=["one", "all"])
def test_failure_stamped_by_a_clock_that_was_ahead_expires_in_time(wrong):
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        cluster.do("pcs property set cluster-recheck-interval=1min")
        create(cluster, "2min")
        for name in wrong:
            cluster.machine(name).wall_offset_ms = THREE_HOURS_MS
        fail_twice(cluster)
        for name in wrong:
            cluster.machine(name).wall_offset_ms = 0
        cluster.wait(60)
        assert cluster.nodes_of("R") == ["node1"]
        cluster.wait(140)
        assert cluster.nodes_of("R") == ["node2"]
