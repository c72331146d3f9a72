"""Without fencing, an address that does not stop stays behind alone, and follows when it can."""

import pytest
from test_lone_boot import NO_FENCING, overview_of
from test_retries import RECORD
from test_stateless import web

from paceline.sim.agents import Trouble

EXPIRES = "pcs resource meta v failure-timeout=60s"


def fail_stops(cluster, address, runs):
    trouble = cluster.machine("node1").agents.troubles[address, "stop"] = Trouble("refuse", runs)
    return trouble


@pytest.mark.parametrize("move", ["pcs resource ban v node1", "pcs node standby node1"])
@pytest.mark.parametrize(("stuck", "other"), [("v1", "v2"), ("v2", "v1")])
def test_other_address_moves_once_while_the_stop_keeps_failing(move, stuck, other):
    with web(2, NO_FENCING, RECORD, EXPIRES) as cluster:
        trouble, before = fail_stops(cluster, stuck, 100), len(cluster.events(other))
        cluster.push(move)
        cluster.wait(90)
        assert (cluster.nodes_of(stuck), cluster.nodes_of(other)) == (["node1"], ["node2"])
        assert cluster.events(other)[before:] == [f"stop {other} node1", f"start {other} node2"]
        assert 4 <= 100 - trouble.runs <= 6, "the pause doubles"


@pytest.mark.parametrize("stuck", ["v1", "v2"])
def test_address_follows_within_seconds_of_one_failed_stop(stuck):
    with web(2, NO_FENCING, RECORD, EXPIRES) as cluster:
        trouble = fail_stops(cluster, stuck, 1)
        cluster.push("pcs node standby node1")
        cluster.wait(12)
        assert (trouble.runs, cluster.nodes_of("v1"), cluster.nodes_of("v2")) == (
            0, ["node2"], ["node2"]
        )  # fmt: skip


def test_stop_with_on_fail_block_is_not_repeated():
    block = "pcs resource update v2 op stop interval=0s timeout=20s on-fail=block"
    with web(2, NO_FENCING, RECORD, EXPIRES, block) as cluster:
        fail_stops(cluster, "v2", 1)
        cluster.push("pcs node standby node1")
        cluster.wait(90)
        assert (cluster.nodes_of("v1"), cluster.nodes_of("v2")) == (["node2"], ["node1"])


def test_address_that_has_only_failed_to_start_keeps_its_ban():
    with web(2, NO_FENCING, RECORD, EXPIRES) as cluster:
        cluster.machine("node2").agents.troubles["v2", "start"] = Trouble("refuse", 1)
        cluster.push("pcs constraint location add away v node2 1000")
        cluster.wait(40)
        assert (cluster.nodes_of("v1"), cluster.nodes_of("v2")) == (["node1"], ["node1"])


@pytest.mark.parametrize("is_repeated", [True, False])
def test_overview_says_whether_the_stop_is_repeated(is_repeated):
    block = "pcs resource update v2 op stop interval=0s timeout=20s on-fail=block"
    with web(2, NO_FENCING, RECORD, EXPIRES, *[block] * (not is_repeated)) as cluster:
        fail_stops(cluster, "v2", 100)
        cluster.push("pcs node standby node1")
        cluster.wait(20)
        shown = overview_of(cluster)
        assert ("tries to stop it again" in shown) == is_repeated
        assert ("not allowed to recover" in shown) != is_repeated
