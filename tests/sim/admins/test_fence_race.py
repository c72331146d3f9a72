"""Two nodes lose contact and both reach the power switch: the delay from `init` decides."""

import pytest
from calm_cluster import calm_cluster

from paceline.commands.init.fencing.testing import race_delay_ms


def fenced_in_partition(seed, *, delay_ms, switching_ms):
    with calm_cluster(seed, nodes=2, is_empty=True) as cluster:
        cluster.change(
            f"pcs stonith update power pcmk_delay_base=node1:{delay_ms}ms",
            "pcs resource create R ocf:heartbeat:Dummy",
        )
        cluster.world.devices.switching_ms = switching_ms
        cluster.world.engine.cut([frozenset({1})])
        cluster.wait(60)
        assert cluster.violations() == []
        return sorted(cluster.fenced()), cluster.nodes_of("R")


@pytest.mark.parametrize("seed", [1, 2])
@pytest.mark.parametrize("took_ms", [200, 2_000, 8_000])
def test_only_the_first_node_survives_although_the_device_is_slower_than_measured(seed, took_ms):
    slower = (took_ms * 5 // 4, took_ms * 5 // 4 + 1_000)
    found = fenced_in_partition(seed, delay_ms=race_delay_ms(took_ms), switching_ms=slower)
    assert found == (["node2"], ["node1"])


def test_both_are_fenced_if_the_delay_is_shorter_than_the_device_needs():
    fenced, _ = fenced_in_partition(1, delay_ms=race_delay_ms(200), switching_ms=(5_000, 6_000))
    assert fenced == ["node1", "node2"]
