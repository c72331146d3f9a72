"""A working address moves only to a node whose warm server answers."""

from contextlib import contextmanager
from functools import partial

import pytest
from calm_cluster import calm_cluster
from lxml import etree

from paceline.model.health.node_report import NodeReport
from paceline.sim.admins import daemon_socket
from paceline.sim.admins.drawing import Line
from paceline.sim.agents import Trouble

RECORD = "paceline-service=v paceline-service-resources=w-clone paceline-service-options=warm=yes"


@contextmanager
def away_from_node1(score="1000", *, nodes=2, stateless="true"):
    """Yield a cluster whose addresses run on node2, and prefer node1, which is in standby mode."""
    with calm_cluster(nodes=nodes, is_empty=True, is_stateless=True) as cluster:
        cluster.push(
            f"pcs resource meta v {RECORD} paceline-stateless={stateless}",
            "pcs resource update w op start timeout=25s",
            f"pcs constraint location v prefers node1={score} node2=500",
            "pcs node standby node1",
        )
        cluster.change()
        assert holder(cluster) == ["node2"]
        yield cluster
        assert cluster.violations() == []


def holder(cluster):
    return sorted({*cluster.nodes_of("v1"), *cluster.nodes_of("v2")})


def answer(cluster, node, points=2):
    root = etree.fromstring(cluster.do("cibadmin -Q"))
    (call,) = root.xpath(f"//node_state[@uname='{node}']//*[@id='w_last_0']/@call-id")
    cluster.change(f"attrd_updater -N {node} -n '#answers-w' -U {points}-{call}")


def come_back(cluster, trouble):
    cluster.machine("node1").agents.troubles["w", "start"] = Trouble(trouble, 1)
    cluster.do("pcs node unstandby node1")


@pytest.mark.parametrize(("score", "stateless"), [("1000", "true"), ("INFINITY", "false")])
def test_failback_without_a_check_waits_for_the_start(score, stateless):
    with away_from_node1(score, stateless=stateless) as cluster:
        come_back(cluster, "linger")
        cluster.wait(3)
        cluster.do("pcs node attribute node2 another=plan")
        cluster.wait(12)
        assert holder(cluster) == ["node2"]
        cluster.change()
        assert holder(cluster) == ["node1"]


def test_failed_start_does_not_touch_the_address():
    with away_from_node1() as cluster:
        before = cluster.events("v1", "v2")
        come_back(cluster, "fail")
        cluster.change()
        assert cluster.events("v1", "v2") == before


def test_failback_waits_for_an_answer_of_this_start_that_is_as_good():
    with away_from_node1("INFINITY") as cluster:
        answer(cluster, "node2")
        assert "v1" in cluster.do("pcs node unstandby node1 --dry-run")
        cluster.change("pcs node unstandby node1")
        assert "It prefers node1, and moves there when" in cluster.do("paceline why v")
        answer(cluster, "node1", points=1)
        assert holder(cluster) == ["node2"]
        answer(cluster, "node1")
        assert holder(cluster) == ["node1"]
        cluster.change("pcs node standby node1")
        cluster.change("pcs node unstandby node1")
        assert holder(cluster) == ["node2"]
        cluster.change("pcs resource refresh w-clone")
        assert holder(cluster) == ["node2"]


@pytest.mark.parametrize("fault", ["mark", "plug"])
def test_address_that_cannot_stay_does_not_wait_for_an_answer(fault):
    with away_from_node1() as cluster:
        answer(cluster, "node2")
        cluster.change("pcs node unstandby node1")
        if fault == "plug":
            cluster.unplug("node2")
        else:
            cluster.do("attrd_updater -N node2 -n paceline-avoid-v -U failed")
        cluster.wait(2.4 if fault == "plug" else 6)
        assert holder(cluster) == ["node1"]


@pytest.mark.parametrize("stateless", ["true", "false"])
def test_address_leaves_for_standby_mode_after_the_next_server_has_started(stateless):
    with away_from_node1(stateless=stateless) as cluster:
        come_back(cluster, "linger")
        cluster.wait(2)
        cluster.do("pcs node standby node2")
        cluster.wait(12)
        assert holder(cluster) == cluster.nodes_of("w") == ["node2"]
        cluster.change()
        assert holder(cluster) == cluster.nodes_of("w") == ["node1"]


def test_address_that_must_leave_goes_to_the_node_that_answers():
    with away_from_node1(nodes=3) as cluster:
        answer(cluster, "node2")
        answer(cluster, "node3")
        cluster.change("pcs node unstandby node1")
        cluster.change("pcs node standby node2")
        assert holder(cluster) == ["node3"]


def test_move_waits_a_while_for_the_answer_and_otherwise_says_what_is_missing():
    with away_from_node1("500") as cluster:
        answer(cluster, "node2")
        cluster.change("pcs node unstandby node1")
        refused = cluster.run("pcs resource move v node1")
        assert refused.status == 1 and "w-clone has not answered" in refused.err
        line = Line(argv=("pcs", "resource", "move", "v", "node1"))
        move = cluster.world.operators.type(line, cluster.machine("node1"))
        cluster.wait(3)
        answer(cluster, "node1")
        cluster.wait(5)
        assert (move.end.status, holder(cluster)) == (0, ["node1"])


@pytest.mark.parametrize(
    ("line", "does_answer"),
    [
        ("pcs node standby node2 --wait", True),
        pytest.param("pcs resource ban v node2 --wait", False, marks=pytest.mark.long),
        pytest.param("pcs cluster stop node2", True, marks=pytest.mark.long),
        ("pcs cluster stop node2", False),
    ],
)
def test_address_that_must_leave_waits_for_the_answer_but_not_for_ever(line, does_answer):
    with away_from_node1() as cluster:
        answer(cluster, "node2")
        come_back(cluster, "linger")
        job = cluster.world.operators.type(Line(argv=tuple(line.split())), cluster.machine("node1"))
        cluster.wait(40)
        assert (holder(cluster), cluster.nodes_of("w")) == (["node2"], ["node1", "node2"])
        assert job.end is None
        assert "It keeps serving until w-clone" in cluster.do("paceline why v")
        if does_answer:
            began_ms = cluster.world.clock.now_ms
            answer(cluster, "node1")
            assert cluster.world.clock.now_ms - began_ms < 8_000
        cluster.wait(5 if does_answer else 25)
        assert (holder(cluster), job.end.status) == (["node1"], 0)


def test_address_does_not_wait_for_a_server_that_has_long_been_silent():
    with away_from_node1() as cluster:
        answer(cluster, "node2")
        cluster.change("pcs node unstandby node1")
        cluster.wait(30)
        cluster.do("pcs node standby node2")
        cluster.wait(6)
        assert holder(cluster) == ["node1"]


def test_move_to_a_node_without_its_api_service_says_so_at_once(monkeypatch):
    report = NodeReport(node="node1", api_down_since_ms=1)
    reporting = partial(daemon_socket.Answerer, reports=lambda *_: (report,))
    monkeypatch.setattr(daemon_socket, "Answerer", reporting)
    with away_from_node1("500") as cluster:
        answer(cluster, "node2")
        cluster.change("pcs node unstandby node1")
        began_ms = cluster.world.clock.now_ms
        assert "systemctl start paceline-api" in cluster.run("pcs resource move v node1").err
        assert cluster.world.clock.now_ms - began_ms < 5_000
