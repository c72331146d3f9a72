"""Marks move the primary of a PostgreSQL service, and the overview explains its network."""

from dataclasses import replace
from types import SimpleNamespace

import pytest
from msgspec import structs
from tests.commands.service.hosts_with_postgresql import publish
from tests.commands.service.test_postgresql import ADD, Cluster

from paceline.adapters.clients.live_cib import LiveCib
from paceline.commands.request.snapshots import cluster_of
from paceline.display.status.view import view_of
from paceline.model.corosync.corosync_conf import parse_corosync_conf
from paceline.model.health.node_report import DeadInterface, Link, NodeReport
from paceline.model.postgresql.report import Fault, Phase
from paceline.model.snapshot import Snapshot
from paceline.problems.finder import find_problems, known_from
from paceline.problems.known import CorosyncFacts
from paceline.problems.network import network_problems

MARK = "paceline-avoid-pg-clone"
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


def test_foresee_takes_a_cluster_whose_databases_have_reported(tmp_path):
    cluster = added(tmp_path, "--mode synchronous")
    assert "pg can fail over" in cluster.run("paceline service list")
    assert "node1 crashes" in cluster.run("paceline foresee --only node1 --single --full")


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
    ("number", "dead", "error", "is_cause"),
    [
        (1, "", 'connection to server at "10.1.0.2", port 5432 failed', True),
        (1, "eth1", 'connection to server at "10.1.0.2", port 5432 failed', True),
        (0, "", 'connection to server at "10.1.0.2", port 5432 failed', False),
        (1, "", "too many clients", False),
    ],
)
def test_link_ranks_above_the_logins_that_it_breaks(tmp_path, number, dead, error, is_cause):
    cluster = added(tmp_path, "--nodes node1,node2")
    cluster.run("pcs resource update pg 'nodes=node1=10.1.0.1 node2=10.1.0.2'")
    publish(cluster, "node1", phase=Phase.PRIMARY, faults=(Fault(code="unobserved", text=error),))
    cluster.replicas.settle()
    report = NodeReport(
        node="node2",
        broken_links=(Link(number=number, interface="eth1", unreachable=(1,)),),
        dead_interfaces=(DeadInterface(name=dead),),
    )
    node = "node {\nname: node2\nring0_addr: 10.0.0.2\nring1_addr: 10.1.0.2\n}"
    facts = CorosyncFacts(conf=parse_corosync_conf(f"nodelist {{\n{node}\n}}"))
    found = find_problems(replace(known_from(snapshot(cluster, reports=(report,))), corosync=facts))
    (link,) = (each for each in found if each.code == "link-down")
    assert (error in [each.title for each in link.consequences]) is is_cause
    assert (found[0] is link) is is_cause
