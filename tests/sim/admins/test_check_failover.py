"""A check moves its service to a node that can serve the clients, with the real scheduler."""

import dataclasses
from collections import defaultdict
from contextlib import contextmanager

import pytest
from calm_cluster import calm_cluster
from msgspec.structs import replace

from paceline.api.service_failover import evidence_of
from paceline.model.health.node_report import DeadInterface
from paceline.model.identifiers import RequestId
from paceline.model.service.check_result import CheckResult
from paceline.model.service.decision import AVOID_PREFIX
from paceline.model.snapshot import Snapshot
from paceline.replica.requests import SetAttributes
from paceline.services.checks.configured import read_checked
from paceline.services.failover.per_node import Memory, decide

URL = "http://192.0.2.10/"
DEAD = (DeadInterface(name="eth0", networks=("192.0.2.0/24",)),)


class Site:
    """`broken` has what clients see when `web` runs on a node."""

    def __init__(self, cluster, nodes):
        self.cluster, self.nodes = cluster, nodes
        self.broken, self.cut_off, self.unplugged = {}, set(), set()
        self.not_ready, self.unrouted = set(), set()
        self._memories = defaultdict(Memory)

    @property
    def holder(self):
        return "".join(self.cluster.nodes_of("web"))

    @property
    def path(self):
        starts = (each.split() for each in self.cluster.events("web"))
        return [node for what, *_, node in starts if what == "start"]

    def _result(self, node):
        is_local, lost = node == self.holder, self.cut_off | self.unplugged
        problem = self.broken.get(self.holder, "") if self.holder else "no route to host"
        if not is_local and {node, self.holder} & lost:
            problem = "no route to host"
        return CheckResult(
            resource="web",
            node=node,
            url=URL,
            since_ms=0,
            problem=problem,
            is_local=is_local,
            is_cut_off=not is_local and node in lost,
        )

    def wait(self, seconds):
        for _ in range(2 * seconds):
            self.cluster.wait(0.5)
            for node in self.nodes:
                self._decide(node)

    def _decide(self, node):
        world, daemon = self.cluster.world, self.cluster.machine(node).daemon
        configuration = world.planner.read(daemon.replica.configuration)
        status = replace(
            daemon.replica.status(),
            checks=tuple(map(self._result, self.nodes)),
        )
        (checked,) = read_checked(configuration)
        snapshot = Snapshot(configuration=configuration, status=status)
        evidence = evidence_of(snapshot, checked, [set(self.cluster.nodes_of("web"))])
        routes = {each: each not in self.unrouted for each in self.nodes}
        is_ready = node not in self.not_ready and (routes[node] or not any(routes.values()))
        evidence = dataclasses.replace(evidence, is_ready=is_ready, routes=routes)
        if node in self.unplugged:
            evidence = dataclasses.replace(evidence, dead_interfaces=DEAD)
        self._memories[node], mark = decide(self._memories[node], evidence, world.clock.now_ms)
        if mark != evidence.marks[node]:
            request = SetAttributes(node=node, values=((f"{AVOID_PREFIX}web", str(mark) or None),))
            daemon.submit(RequestId(f"{node}-{world.clock.now_ms}"), request, lambda _: None)


@contextmanager
def running(nodes=2):
    with calm_cluster(nodes=nodes, is_empty=True) as cluster:
        cluster.push(
            "pcs resource create web ocf:heartbeat:Dummy meta resource-stickiness=100",
            "pcs constraint location web prefers node1=50",
        )
        cluster.change(
            f"paceline service check add web {URL}", "paceline service check failover web on"
        )
        site = Site(cluster, [f"node{number}" for number in range(1, nodes + 1)])
        site.wait(2)
        yield site
        assert cluster.fenced() == cluster.violations() == []


@pytest.mark.parametrize("trouble", ["port", "path", "carrier"])
def test_service_leaves_a_node_that_cannot_serve_and_stays_away(trouble):
    with running() as site:
        site.broken = {"node1": "the connection timed out"} if trouble == "port" else {}
        site.cut_off = {"node1"} if trouble == "path" else set()
        site.unplugged = {"node1"} if trouble == "carrier" else set()
        site.wait(10)
        assert site.holder == "node2"
        site.broken, site.cut_off, site.unplugged = {}, set(), set()
        site.wait(30)
        assert site.path == ["node1", "node2"]


@pytest.mark.parametrize("how", ["cut_off", "unplugged"])
def test_node_that_is_cut_off_never_gets_the_service(how):
    with running() as site:
        setattr(site, how, {"node2"})
        site.wait(20)
        site.broken = {"node1": "HTTP status 503"}
        site.wait(30)
        assert site.path == ["node1"]


def test_node_that_is_not_ready_gets_the_service_only_as_the_last_resort():
    with running(nodes=3) as site:
        site.not_ready = {"node1", "node2"}
        site.wait(5)
        assert site.path == ["node1"]
        site.broken = {"node1": "HTTP status 503"}
        site.wait(30)
        assert site.path == ["node1", "node3"]
        site.broken["node3"] = "HTTP status 503"
        site.not_ready = {"node2"}
        site.wait(60)
        assert site.holder == "node2"


def test_service_leaves_a_node_that_loses_its_route_and_stays_if_it_is_sent_back():
    with running() as site:
        site.unrouted = {"node1"}
        site.wait(10)
        for step in ("standby", "unstandby"):
            site.cluster.do(f"pcs node {step} node2")
            site.wait(15)
        assert site.path == ["node1", "node2", "node1"]


@pytest.mark.parametrize("how", ["unrouted", "not_ready", "unplugged"])
def test_lost_route_moves_nothing_to_a_node_that_is_no_better(how):
    with running() as site:
        site.unrouted = {"node1"}
        site.wait(3)
        getattr(site, how).add("node2")
        site.wait(30)
        assert site.path == ["node1"]


def test_each_node_is_tried_once_when_the_backend_is_down():
    with running(nodes=3) as site:
        site.broken = dict.fromkeys(site.nodes, "HTTP status 503")
        site.wait(120)
        assert sorted(site.path) == site.nodes
        site.broken = {}
        site.wait(40)
        assert len(site.path) == 3


def test_service_returns_to_a_node_that_failed_earlier_when_it_needs_it():
    with running() as site:
        for node in site.nodes:
            site.broken = {node: "the connection timed out"}
            site.wait(30)
        assert site.path == ["node1", "node2", "node1"]


def test_crash_loop_moves_the_service_and_a_single_short_outage_does_not():
    with running() as site:
        for expected in ("node1", "node2"):
            site.broken = {"node1": "connection refused"}
            site.wait(2)
            site.broken = {}
            site.wait(8)
            assert site.holder == expected


def test_slow_server_is_given_time_to_start():
    with running() as site:
        site.broken = {"node2": "connection refused"}
        site.cluster.change("pcs resource move web node2")
        site.wait(45)
        site.broken = {}
        site.wait(30)
        assert site.path == ["node1", "node2"]


def test_outage_in_maintenance_moves_nothing_afterwards():
    with running() as site:
        site.cluster.do("pcs property set maintenance-mode=true")
        site.broken = {"node1": "connection refused"}
        site.wait(30)
        site.broken = {}
        site.cluster.do("pcs property set maintenance-mode=false")
        site.wait(10)
        assert site.path == ["node1"]


def test_moves_are_limited_when_the_backend_flaps():
    with running() as site:
        for _ in range(9):
            site.broken = dict.fromkeys(site.nodes, "HTTP status 503")
            site.wait(8)
            site.broken = {}
            site.wait(24)
        assert len(site.path) == 1 + 2 * 3


def test_service_that_is_moved_back_by_hand_stays():
    with running() as site:
        site.broken = {"node1": "the connection timed out"}
        site.wait(30)
        site.broken = {}
        site.cluster.do("paceline service move web node1")
        site.wait(20)
        assert site.path == ["node1", "node2", "node1"]
