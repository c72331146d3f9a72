"""The check of a PostgreSQL service moves its primary, but only if no commit is left behind."""

import pytest
from msgspec.structs import replace
from tests.commands.service.hosts_with_postgresql import publish
from tests.commands.service.test_postgresql_failover import added, snapshot
from tests.services.still_cluster import StillCluster

from paceline.cib.parse.document import read_configuration
from paceline.model.postgresql.report import FAILOVER_REASONS, Fault, Phase
from paceline.model.service.observation import Outcome
from paceline.model.snapshot import Snapshot
from paceline.model.status import OperationOutcome
from paceline.services.questions import AbortConnections


def watched(cluster):
    cluster.replicas.settle()
    return StillCluster(snapshot(cluster)).wait(2)


def failing(cluster, outcome=Outcome.UNREACHABLE, *, reaches_node=False):
    still = watched(cluster)
    still.answer = lambda _, asked: Outcome.SERVED if asked.place and reaches_node else outcome
    return still


def change_primary(still, attributes=(), **row):
    """Give the database on node1 one more result."""
    first, *others = still.snapshot.status.nodes
    last = next(each for each in first.history if each.task == "promote")
    history = (*first.history, replace(last, call_id=9999, **row))
    first = replace(first, history=history, attributes=(*first.attributes, *attributes))
    status = replace(still.snapshot.status, nodes=(first, *others))
    still.snapshot = Snapshot(configuration=still.snapshot.configuration, status=status)


def aborted(still):
    return [node for node, each in still.effects if isinstance(each, AbortConnections)]


def test_asynchronous_primary_needs_a_way_to_a_standby(tmp_path):
    cluster = added(tmp_path)
    assert failing(cluster, reaches_node=True).seconds_until_marked() in range(4, 7)
    assert 30 <= failing(cluster).seconds_until_marked() <= 35
    publish(cluster, "node1", phase=Phase.PRIMARY)
    assert failing(cluster).seconds_until_marked() is None
    for host, expected in (("192.168.222.1", None), ("node1", None), ("10.0.0.1", 1)):
        cluster.run(f"pcs resource update pg 'nodes=node1={host} node2=b node3=c' --wait")
        still = failing(cluster)
        still.unplug("node1")
        assert still.seconds_until_marked(10) == expected


def test_synchronous_primary_needs_a_majority_without_it(tmp_path):
    cluster = added(tmp_path, "--mode synchronous")
    publish(cluster, "node1", phase=Phase.PRIMARY)
    assert failing(cluster).seconds_until_marked() in range(4, 7)
    assert failing(cluster, Outcome.REFUSED).seconds_until_marked() in range(11, 14)
    for outcome in (Outcome.UNAVAILABLE, Outcome.NO_ANSWER):
        assert failing(cluster, outcome).seconds_until_marked() is None
    publish(cluster, "node3", phase=Phase.STANDBY, faults=(Fault(code="needs-rejoin", text=""),))
    assert failing(cluster).seconds_until_marked() is None


@pytest.mark.parametrize("line", ["resource disable pg-ip --wait", "resource unmanage pg-clone"])
def test_administrator_causes_no_move(tmp_path, line):
    cluster = added(tmp_path)
    still = failing(cluster, reaches_node=True)
    cluster.run(f"pcs {line}")
    still.snapshot = snapshot(cluster)
    assert still.seconds_until_marked(15) is None


def test_hang_or_second_crash_moves_only_the_primary_that_had_it(tmp_path):
    cluster, hang = added(tmp_path), min(FAILOVER_REASONS)
    for elected, count, reason, mark in (
        ("node1", "1", "", ""),
        ("node1", "1", hang, "failed"),
        ("node1", "2", "", "failed"),
        ("node2", "2", hang, ""),
    ):
        record = f"timeline={elected[-1]} system=1 time=1 elected"
        still, failures = watched(cluster), [("fail-count-pg#monitor_5000", count)]
        # Only in a file, because the cluster would at once demote a primary that has lost.
        cluster.run("pcs cluster cib elected.xml")
        cluster.run(f"pcs -f elected.xml node attribute {elected} 'pg-election={record}' --force")
        configuration = read_configuration(cluster.files.read("elected.xml").encode())
        still.snapshot = Snapshot(configuration=configuration, status=still.snapshot.status)
        change_primary(still, failures, task="monitor", rc=1, exit_reason=reason)
        assert still.wait(8).mark("node1") == mark
        assert not still.mark("node3")


def test_connections_are_aborted_once_and_only_when_no_standby_needs_them(tmp_path):
    cluster = added(tmp_path)
    for reaches_node, is_unplugged, expected in (
        (True, False, ["node1"]),
        (False, False, []),
        (False, True, ["node1"]),
    ):
        still = failing(cluster, reaches_node=reaches_node)
        if is_unplugged:
            still.unplug("node1")
        assert still.seconds_until_marked()
        assert aborted(still.wait(1)) == []
        change_primary(still, task="demote", outcome=OperationOutcome.PENDING)
        assert aborted(still.wait(4)) == expected


def test_standby_without_the_network_does_not_count_towards_the_majority(tmp_path):
    cluster = added(tmp_path, "--mode synchronous")
    publish(cluster, "node1", phase=Phase.PRIMARY)
    still = failing(cluster)
    still.unplug("node3")
    assert still.seconds_until_marked(15) is None


def test_switchover_that_did_not_help_is_not_taken_back_at_once(tmp_path):
    cluster = added(tmp_path, "--nodes node1,node2")
    still = failing(cluster, reaches_node=True)
    assert still.seconds_until_marked()
    cluster.run("paceline service switchover pg node2")
    still.snapshot = snapshot(cluster)
    (decision,) = still.wait(27).status.decisions
    assert (decision.holder, decision.reason) == ("node2", "backing-off")
    assert any(still.wait(1).mark("node2") for _ in range(8))


def test_check_fails_while_the_primary_cannot_write_and_leaves_the_move_to_the_agent(tmp_path):
    cluster, full = added(tmp_path), Fault(code="disk-unwritable", text="the disk is full")
    publish(cluster, "node1", phase=Phase.PRIMARY, faults=(full,))
    still = watched(cluster)
    assert still.seconds_until_marked() is None
    assert {each.problem for each in still.status.checks if each.is_outage} == {full.text}


def test_full_standby_is_no_successor(tmp_path):
    cluster = added(tmp_path, "--nodes node1,node2")
    full = Fault(code="disk-unwritable", text="the disk /var of node2 is full")
    publish(cluster, "node2", phase=Phase.STANDBY, faults=(full,))
    cluster.replicas.settle()
    assert f"pg cannot fail over: {full.text}" in cluster.run("paceline service list")
