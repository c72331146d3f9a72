"""The check of a PostgreSQL service moves its primary, but only if no commit is left behind."""

from dataclasses import replace
from types import SimpleNamespace

import pytest
from msgspec import structs
from tests.commands.service.hosts_with_postgresql import publish
from tests.commands.service.test_postgresql import ADD, Cluster

from paceline.adapters.clients.live_cib import LiveCib
from paceline.api.service_failover import evidence_of
from paceline.commands.request.snapshots import cluster_of
from paceline.display.status.view import view_of
from paceline.model.health.node_report import DeadInterface, NodeReport
from paceline.model.postgresql.report import Fault, Phase
from paceline.model.service.check_result import REFUSED, CheckResult
from paceline.model.snapshot import Snapshot
from paceline.problems.finder import find_problems, known_from
from paceline.problems.network import network_problems
from paceline.services.checks.configured import read_checked
from paceline.services.failover.handover import Failures
from paceline.services.failover.per_node import Memory, decide

MARK, TIMEOUT = "paceline-avoid-pg-clone", "the connection timed out"
DEAD = (DeadInterface(name="eth0", networks=("192.168.222.0/24",)),)


def added(folder, options=""):
    cluster = Cluster(folder)
    cluster.run(f"{ADD} {options}")
    return cluster


def mark(cluster, node, value):
    assert cluster.set_attributes({MARK: value}, node=node).is_ok
    cluster.run("pcs status wait")


def snapshot(cluster, **fields):
    now = cluster_of(LiveCib(cluster, user="root", client="test").read(), 0)
    return Snapshot(configuration=now.configuration, status=structs.replace(now.status, **fields))


def evidence(cluster, **result):
    (checked,) = read_checked(snapshot(cluster).configuration)
    seen = CheckResult(
        resource="pg-clone", node="node2", url=checked.check.url, since_ms=0, **result
    )
    return evidence_of(snapshot(cluster, checks=(seen,)), checked, [{"node1"}])


def seconds_until_marked(cluster, dead=(), **result):
    cluster.replicas.settle()
    memory, _ = decide(Memory(), evidence(cluster), 0)
    failing = replace(evidence(cluster, **result), dead_interfaces=dead)
    for second in range(100):
        memory, found = decide(memory, failing, 1000 * second)
        if found:
            return second
    return None


def test_marked_primary_moves_and_returns_by_a_switchover(tmp_path):
    cluster = added(tmp_path)
    mark(cluster, "node2", "cut-off")
    mark(cluster, "node1", "failed")
    assert cluster.shown()["primary"] == "node3"
    assert "cannot reach the network" in cluster.run("paceline service switchover pg node2", 1)
    assert "serves-clients" in cluster.run("paceline why pg-clone")
    assert "check has failed on node1" in cluster.run("paceline service switchover pg node1")
    assert cluster.shown()["primary"] == "node1"


@pytest.mark.parametrize("score", [None, "-1000000"])
def test_rule_promotes_no_node_that_the_agent_has_not_offered(tmp_path, score):
    cluster = added(tmp_path, "--nodes node1,node2")
    assert cluster.set_attributes({"master-pg": score}, node="node2").is_ok
    mark(cluster, "node1", "failed")
    assert cluster.shown()["primary"] == "node1"


def test_failover_is_turned_off_and_on(tmp_path):
    cluster = added(tmp_path)
    cluster.run("paceline service check failover pg off")
    mark(cluster, "node1", "failed")
    assert cluster.shown()["primary"] == "node1"
    cluster.run("paceline service check failover pg on")
    cluster.run("pcs status wait")
    assert cluster.shown()["primary"] != "node1"


def test_overview_never_advises_standby_mode_for_an_unplugged_primary(tmp_path):
    cluster = added(tmp_path)
    for line, expected in (
        ("pcs status", "and can get all commits"),
        ("pcs resource unmanage pg-clone", "so the cluster does not move it"),
        ("paceline service check failover pg off", "service check failover pg-clone on"),
    ):
        cluster.run(line)
        now = snapshot(cluster, reports=(NodeReport(node="node1", dead_interfaces=DEAD),))
        known = SimpleNamespace(snapshot=now, view=view_of(now, updated_ms=0))
        said = str(list(network_problems(known)))
        assert expected in said
        assert "node standby" not in said


@pytest.mark.parametrize("mode", ["asynchronous", "synchronous"])
@pytest.mark.parametrize("unplugged", ["node1", "node2"])
def test_cable_ranks_above_the_replication_that_it_breaks(tmp_path, mode, unplugged):
    cluster = added(tmp_path, f"--nodes node1,node2 --mode {mode}")
    publish(cluster, "node1", phase=Phase.PRIMARY, standbys_per_commit=int(mode == "synchronous"))
    publish(cluster, "node2", phase=Phase.STANDBY, faults=(Fault(code="no-connection", text=""),))
    cluster.replicas.settle()
    now = snapshot(cluster, reports=(NodeReport(node=unplugged, dead_interfaces=DEAD),))
    first, *_ = find_problems(known_from(now))
    assert first.code == "interface-down"
    assert {"standby-not-streaming", "database-fault"} <= {x.code for x in first.consequences}
    assert "the network and the firewall" not in str(first)


@pytest.mark.parametrize(
    ("count", "is_hang", "moves"), [(1, False, False), (1, True, True), (2, False, True)]
)
def test_hang_or_second_crash_moves_only_the_primary_that_had_it(tmp_path, count, is_hang, moves):
    as_standby = Failures(count=count, is_hang=is_hang)
    standby = replace(evidence(added(tmp_path)), holder="", is_up=False, failures=as_standby)
    primary = replace(standby, failures=replace(as_standby, is_last_primary=True))
    assert bool(decide(Memory(), primary, 0)[1]) is moves
    # An election is recorded while the service has no holder yet.
    memory, found = decide(Memory(), standby, 0)
    assert found == decide(memory, primary, 0)[1] == ""


@pytest.mark.parametrize(("third", "expected"), [("", "failed-earlier"), ("cut-off", "")])
def test_earlier_primary_is_the_last_resort_after_a_hang(tmp_path, third, expected):
    marks = {"node1": "failed-earlier", "node2": "failed", "node3": third}
    now = replace(evidence(added(tmp_path)), holder="", is_up=False, marks=marks)
    assert decide(Memory(mark="failed-earlier"), now, 0)[1] == expected


def test_asynchronous_primary_needs_a_way_to_a_standby(tmp_path):
    cluster = added(tmp_path)
    assert seconds_until_marked(cluster, problem=TIMEOUT, reaches_node=True) == 3
    assert seconds_until_marked(cluster, problem=TIMEOUT) == 30
    publish(cluster, "node1", phase=Phase.PRIMARY)
    assert seconds_until_marked(cluster, problem=TIMEOUT) is None
    for host, expected in (("192.168.222.1", None), ("node1", None), ("10.0.0.1", 1)):
        cluster.run(f"pcs resource update pg 'nodes=node1={host} node2=b node3=c' --wait")
        assert seconds_until_marked(cluster, DEAD, problem=TIMEOUT) == expected


def test_synchronous_primary_needs_a_majority_without_it(tmp_path):
    cluster = added(tmp_path, "--mode synchronous")
    publish(cluster, "node1", phase=Phase.PRIMARY)
    assert seconds_until_marked(cluster, problem=TIMEOUT) == 3
    assert seconds_until_marked(cluster, problem=REFUSED) == 10
    assert seconds_until_marked(cluster, problem="PostgreSQL is out of connections") is None
    publish(cluster, "node3", phase=Phase.STANDBY, faults=(Fault(code="needs-rejoin", text=""),))
    assert seconds_until_marked(cluster, problem=TIMEOUT) is None


@pytest.mark.parametrize("line", ["resource disable pg-ip --wait", "resource unmanage pg-clone"])
def test_administrator_causes_no_move(tmp_path, line):
    cluster = added(tmp_path)
    cluster.run(f"pcs {line}")
    assert seconds_until_marked(cluster, problem=TIMEOUT, reaches_node=True) is None
