"""A service that no other node can run is tried again within seconds."""

from itertools import pairwise

import pytest
from test_lone_boot import NO_FENCING, boot_node2_alone, serving
from test_stateless import web
from test_stateless_shown import Recorder, said

from paceline.model.service.retries import STREAK_ENDS_S, Streak, read_streak
from paceline.replica.member.operations import execution
from paceline.sim.agents import Trouble
from paceline.sim.client_network import GATEWAY

RECORD = "pcs resource meta v paceline-service=v paceline-service-kind=unit"


def fail_starts(cluster, node, runs, resource="w"):
    trouble = cluster.machine(node).agents.troubles[resource, "start"] = Trouble("refuse", runs)
    return trouble


def kill_server(cluster, node):
    cluster.world.services.stop("w", node, what="died")


def times_of_failures_s(cluster, trouble, seconds):
    found = []
    for second in range(seconds):
        runs = trouble.runs
        cluster.wait(1)
        found += [second] * (runs - trouble.runs)
    return found


def last_node(cluster, runs):
    cluster.change("pcs node standby node1")
    kill_server(cluster, "node2")
    return fail_starts(cluster, "node2", runs)


def test_pause_doubles_and_the_overview_tells_it():
    with web(2, RECORD) as cluster:
        times = times_of_failures_s(cluster, last_node(cluster, 5), 60)
        for (first, later), pause in zip(pairwise(times), (2, 4, 8, 16), strict=True):
            assert pause - 1 <= later - first <= pause + 4
        assert "The cluster tries it again on node2 in" in said(cluster, "paceline overview")
        cluster.wait(35)
        assert serving(cluster) == ["node2"]


def test_service_that_has_failed_on_all_nodes_is_retried():
    with web(2, RECORD) as cluster:
        troubles = [fail_starts(cluster, node, 1) for node in ("node1", "node2")]
        cluster.change("pcs resource disable w-clone")
        cluster.do("pcs resource enable w-clone")
        cluster.wait(15)
        assert ([each.runs for each in troubles], len(serving(cluster))) == ([0, 0], 1)


def test_slow_failures_on_two_nodes_let_the_cluster_come_to_rest():
    record = "pcs resource meta d paceline-service=d"
    create = "pcs resource create d ocf:heartbeat:Dummy op start timeout=20s --disabled"
    with web(2, create, record) as cluster:
        troubles = [Trouble("hang", 9), Trouble("hang", 9)]
        for machine, trouble in zip(cluster.world.machines, troubles, strict=True):
            machine.agents.troubles["d", "start"] = trouble
        cluster.change("pcs resource enable d")
        assert sum(9 - each.runs for each in troubles) in (2, 4)


def test_history_names_the_retry_as_the_cause_of_its_start():
    with web(2, RECORD) as cluster:
        last_node(cluster, 2)
        history = Recorder(cluster)
        history.wait(25)
        causes = [x.causes[0].text for x in history.builder.pages().episodes.values()]
        assert causes[-1].startswith("w is tried again on node2")


def test_node_stays_banned_while_another_serves():
    with web(2, RECORD) as cluster:
        trouble = fail_starts(cluster, "node2", 1)
        kill_server(cluster, "node2")
        cluster.wait(30)
        assert (trouble.runs, cluster.nodes_of("w")) == (0, ["node1"])


@pytest.mark.parametrize("changes", [(), (RECORD, "pcs resource update w op start on-fail=stop")])
def test_resource_made_by_hand_or_told_to_stay_stopped_is_not_retried(changes):
    with web(2, *changes) as cluster:
        trouble = last_node(cluster, 1)
        cluster.wait(30)
        assert (trouble.runs, cluster.nodes_of("w")) == (0, [])


def test_node_without_a_streak_is_retried_once_a_minute(monkeypatch):
    monkeypatch.setattr(execution, "send_streak", lambda *_: None)
    with web(2, RECORD) as cluster:
        assert len(times_of_failures_s(cluster, last_node(cluster, 99), 90)) == 2


def test_failed_stop_stays_and_no_retry_is_promised_for_its_service():
    parts = (f"pcs resource create {x} ocf:heartbeat:Dummy --group g" for x in ("fs", "u"))
    record = "pcs resource meta g paceline-service=g migration-threshold=1"
    with web(2, NO_FENCING, *parts, record) as cluster:
        cluster.change("pcs node standby node1")
        troubles = cluster.machine("node2").agents.troubles
        troubles["fs", "monitor"], troubles["u", "stop"] = Trouble("fail", 1), Trouble("fail", 1)
        cluster.wait(40)
        overview = said(cluster, "paceline overview")
        assert "u failed to stop on node2" in overview
        assert "tries it again" not in overview


def test_failure_stays_on_record_until_a_slow_stop_has_ended():
    parts = (f"pcs resource create {x} ocf:heartbeat:Dummy --group g" for x in ("fs", "u"))
    with web(2, *parts, "pcs resource meta g paceline-service=g migration-threshold=1") as cluster:
        cluster.change("pcs node standby node1", "pcs resource update u op stop timeout=100s")
        troubles = cluster.machine("node2").agents.troubles
        troubles["fs", "monitor"], troubles["u", "stop"] = Trouble("fail", 1), Trouble("slow", 1)
        while ("fs", "monitor") in troubles:
            cluster.wait(1)
        cluster.wait(6)
        assert "stop fs node2" not in cluster.events("fs")
        assert "node2: 1" in said(cluster, "pcs resource failcount show fs")
        cluster.wait(110)
        assert cluster.events("fs")[-2:] == ["stop fs node2", "start fs node2"]


def test_retry_does_not_wait_for_a_plan_that_cannot_end():
    group = ("pcs resource create d ocf:heartbeat:Dummy", "pcs resource meta d paceline-service=d")
    with web(2, NO_FENCING, *group) as cluster:
        cluster.world.network.disconnect(GATEWAY, 600_000)
        cluster.do("pcs resource disable d")
        cluster.wait(5)
        cluster.unplug("node1")
        cluster.wait(10)
        fail_starts(cluster, "node2", 2, "d")
        cluster.do("pcs resource enable d", on="node2")
        cluster.wait(25)
        assert (serving(cluster), cluster.nodes_of("d")) == ([], ["node2"])


def test_node_that_boots_alone_retries_without_quorum():
    with web(2, RECORD) as cluster:
        boot_node2_alone(cluster)
        trouble = fail_starts(cluster, "node2", 1)
        kill_server(cluster, "node2")
        cluster.wait(25)
        assert (trouble.runs, serving(cluster)) == (0, ["node2"])


def test_streak_counts_only_failed_retries_and_ends_after_a_quiet_time():
    streak = Streak().after_failure(1000, was_cleared=True).after_failure(1001, was_cleared=False)
    assert streak.pause_s == 2
    assert read_streak(streak.after_failure(1003, was_cleared=True).text).pause_s == 4
    assert Streak(9, 1000).after_failure(1000 + STREAK_ENDS_S, was_cleared=True).pause_s == 2
    assert Streak(1, 1000).after_failure(1300, was_cleared=True, took_s=290).pause_s == 8
    assert Streak(99, 1000).pause_s == 60
    assert read_streak("-1 x").pause_s == 60
