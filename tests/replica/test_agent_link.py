"""The PostgreSQL agent's link, against the daemon's real answers and real replicas."""

import asyncio
import json
from datetime import UTC, datetime
from unittest.mock import Mock

import pytest
from replica_bus import Bus
from replica_services import Cluster, clone
from replica_stories import started

from paceline.adapters.clock import SystemClock
from paceline.adapters.postgresql import cluster as adapter
from paceline.cib.parse.document import read_configuration
from paceline.daemon.answers import Answerer, Peer
from paceline.daemon.checking import check_configuration
from paceline.model.health.node_report import REPORT_ATTRIBUTE
from paceline.model.postgresql.report import Fault, Phase, Report, Standby
from paceline.model.service.check_result import RESULT_PREFIX
from paceline.ports.daemon import AnswerLostError, Daemon
from paceline.ports.daemon_protocol import parse_request
from paceline.ports.postgresql.settings import AgentError
from paceline.replica.events import Departure
from paceline.replica.requests import ConfirmOff, SetAttributes
from paceline.services.databases import read_databases

ROOT = Peer(uid=0, pid=1, is_trusted=True)
POSITION = "db-primary-position"
DATABASE = (
    '<clone id="c"><primitive id="db" class="ocf" provider="paceline" type="postgresql"/></clone>'
)
DEFAULTS = """<rsc_defaults><meta_attributes id="d"><rule id="r" score="INFINITY">{}</rule>
<nvpair id="m" name="is-managed" value="false"/></meta_attributes></rsc_defaults></configuration>"""


class Socket(Daemon):
    """A node's daemon on the bus. Each of `meanwhile` happens just before a change is submitted."""

    def __init__(self, bus, node="worker1", peer=ROOT):
        self.bus, self.node, self.peer = bus, node, peer
        self.replica, self.meanwhile, self.threads = bus.replica(node), [], 0
        self.answerer = Answerer(
            self, identity=Mock(node=node), notes=Mock(), clock=SystemClock(),
            check_configuration=check_configuration, run_aside=self.run_aside,
        )  # fmt: skip
        self.link = adapter.DaemonLink(Mock(resource="db", node=node), {})
        self.link._daemon = self

    def ask(self, request, *, timeout_ms=0):
        ask = parse_request(json.dumps(request).encode())
        return json.loads(asyncio.run(self.answerer.answer(ask, self.peer)))

    async def run_aside(self, work, *args, **kwargs):
        self.threads += 1
        return work(*args, **kwargs)

    async def wait_for_whole(self):
        self.bus.settle()

    async def submit(self, _id, request, *, timeout_ms):
        if self.meanwhile:
            await asyncio.to_thread(self.meanwhile.pop())
        asked = self.bus.ask(self.node, request)
        self.bus.settle()
        if asked not in self.bus[self.node].replies:
            self.bus.tick(timeout_ms)
        return self.bus[self.node].replies[asked]

    def edit(self, old, new):
        document = self.replica.configuration.replace(old.encode(), new.encode())
        version = self.replica.version
        answer = self.configure(document, based_on=version, user="", client="", request_id="")
        assert answer.is_ok, answer.message


def running(**options):
    cluster = Cluster(**options)
    cluster.configure(clone("db"))
    return cluster


def alone_of_two():
    bus = Bus("worker1", "worker2", is_two_node=True, fence_agent=lambda _: 1)
    daemon = Socket(started(bus, "worker1", "worker2", fencing=True))
    view = daemon.link.read()
    assert (view.has_majority, view.is_settled) == (True, True)
    bus.crash("worker2")
    bus.settle()
    return daemon


def test_one_of_two_nodes_has_quorum_but_no_majority():
    daemon = alone_of_two()
    assert daemon.replica.status().is_quorate
    assert not daemon.link.read().has_majority


def test_only_the_larger_side_of_a_partition_has_a_majority_and_settles():
    bus = running(fencing=False).bus
    bus.regroup(["worker1", "worker2"], ["worker3"])
    views = [Socket(bus, node).link.read() for node in ("worker1", "worker3")]
    assert [(x.has_majority, x.is_settled) for x in views] == [(True, True), (False, False)]


def test_cluster_is_settled_only_once_a_lost_node_is_off():
    daemon = alone_of_two()
    assert not daemon.link.read().is_settled
    daemon.bus.ask("worker1", ConfirmOff(target="worker2", user="root"))
    assert daemon.link.read().is_settled


def test_cluster_is_not_settled_while_a_daemon_is_silent():
    cluster = running()
    cluster.kill_daemon("worker3")
    assert not Socket(cluster.bus).link.read().is_settled


@pytest.mark.parametrize(("agent", "is_managed"), [("Dummy", True), ("postgresql", False)])
def test_default_with_a_rule_counts_only_for_the_agent_that_it_names(agent, is_managed):
    cluster = Cluster()
    cluster.configure(
        DATABASE + '<primitive id="other" class="ocf" provider="heartbeat" type="Dummy"/>'
    )
    daemon = Socket(cluster.bus)
    daemon.edit("</configuration>", DEFAULTS.format(f'<rsc_expression id="e" type="{agent}"/>'))
    assert daemon.link.read().is_managed is is_managed


@pytest.mark.parametrize(
    ("meta", "others", "is_managed"),
    [
        ({"is_managed": "false"}, {}, False),
        ({"maintenance": "true"}, {}, False),
        ({}, {"maintenance_mode": "true"}, False),
        ({}, {"attributes": {"worker1": {"maintenance": "on"}}}, False),
        ({}, {"attributes": {"worker2": {"maintenance": "on"}}}, True),
    ],
)
def test_managed_follows_the_resource_the_cluster_and_its_own_node(meta, others, is_managed):
    cluster = running()
    link = Socket(cluster.bus).link
    assert link.read().is_managed
    cluster.configure(clone("db", **meta), **others)
    assert link.read().is_managed is is_managed


def test_configuration_is_parsed_again_only_when_the_answer_may_differ():
    cluster = running()
    daemon = Socket(cluster.bus)
    daemon.link.post("worker1", POSITION, "1")
    assert (daemon.link.read().is_managed, daemon.threads) == (True, 1)
    cluster.ask(SetAttributes(node="worker1", values=(("maintenance", "true"),)))
    assert not daemon.link.read().is_managed


def test_rule_with_a_date_takes_effect_without_a_change():
    cluster = running()
    daemon = Socket(cluster.bus)
    start = datetime.fromtimestamp(cluster.status().now_ms // 1000 + 5, UTC).isoformat()
    rule = f'<date_expression id="e" operation="gt" start="{start}"/>'
    daemon.edit("</configuration>", DEFAULTS.format(rule))
    assert daemon.link.read().is_managed
    cluster.bus.tick(10_000)
    assert not daemon.link.read().is_managed


def test_instance_that_is_blocked_by_a_failed_stop_leaves_the_agents_working():
    cluster = running(fencing=False)
    cluster.failing["stop", "worker2"] = 1
    cluster.configure(clone("db"), attributes={"worker2": {"standby": "on"}})
    assert "stop db" in cluster.bus["worker2"].tasks()
    assert all(Socket(cluster.bus, x).link.read().is_managed for x in ("worker1", "worker2"))


@pytest.mark.parametrize("remote", [None, "far"])
def test_other_users_and_remote_nodes_get_no_conditions_and_store_nothing(remote):
    daemon = Socket(running().bus, peer=Peer(uid=65534, pid=1, is_trusted=False, remote=remote))
    answer = daemon.state("status", conditions_of="db")
    assert (answer.is_ok, answer.conditions) == (True, {})
    assert daemon.store_attributes({"a": "1"}).is_denied


def test_acl_of_the_user_for_whom_root_asks_counts():
    cluster = Cluster()
    cluster.configure(clone("db"), enable_acl="true")
    request = {"do": "store-attributes", "values": {"a": None}}
    assert Socket(cluster.bus).ask(request)["ok"]
    assert Socket(cluster.bus).ask({**request, "user": "nobody"})["code"] == "not-permitted"


def test_store_keeps_a_change_that_came_between():
    bus = running().bus
    daemon = Socket(bus)
    daemon.meanwhile.append(lambda: Socket(bus, "worker2").link.store({"b": "2"}))
    daemon.link.store({"a": "1"})
    assert daemon.link.read().attributes == {("worker1", "a"): "1", ("worker2", "b"): "2"}


def test_store_is_repeated_when_the_connection_breaks(monkeypatch):
    monkeypatch.setattr(adapter.time, "sleep", lambda _: None)
    daemon = Socket(running().bus)
    daemon.meanwhile.append(Mock(side_effect=AnswerLostError("closed")))
    daemon.link.store({"a": "1"})
    assert daemon.link.read().attributes == {("worker1", "a"): "1"}


def test_store_that_is_not_durable_fails_also_when_it_is_repeated():
    link = alone_of_two().link
    for _ in range(2):
        with pytest.raises(AgentError, match="not yet safe"):
            link.store({"a": "1"})


def test_store_changes_nothing_if_one_value_is_refused():
    link = Socket(running().bus).link
    with pytest.raises(AgentError, match="db-may-rejoin"):
        link.store({"a": "1", "db-may-rejoin": "y" * 1000})
    assert link.read().attributes == {}


def test_report_reaches_the_other_nodes_unchanged():
    bus = running().bus
    report = Report(
        resource="db", node="worker1", phase=Phase.PRIMARY, pending_restart=("port",),
        faults=(Fault(code="c", text="t"),), standbys=(Standby(node="worker2"),),
    )  # fmt: skip
    Socket(bus).link.publish(report)
    assert Socket(bus, "worker2").link.read().reports == {"worker1": report}


def test_status_carries_reports_of_later_releases_and_readers_skip_the_unreadable():
    cluster = Cluster()
    cluster.configure(DATABASE)
    reports = (
        {"resource": "db", "node": "worker1", "phase": "standby", "later": 1},
        {"resource": "db", "node": "worker2", "phase": "later"},
    )
    for each in reports:
        values = (("paceline-database-db", json.dumps(each)),)
        cluster.ask(SetAttributes(node=each["node"], values=values, is_private=True))
    assert cluster.status().databases == reports
    configuration = read_configuration(cluster.bus.replica("worker1").configuration)
    (database,) = read_databases(configuration, cluster.status())
    assert database.reports == {
        "worker1": Report(resource="db", node="worker1", phase=Phase.STANDBY)
    }


def position(cluster):
    view = Socket(cluster.bus, "worker2").link.read()
    assert "worker2" in view.online
    return view.posted.get(("worker2", POSITION))


def test_posted_value_outlives_the_node_that_posted_it():
    cluster = running(fencing=True)
    Socket(cluster.bus).link.post("worker2", POSITION, "1 0/5")
    cluster.disconnect("worker1")
    assert (cluster.fenced, position(cluster)) == (["worker1"], "1 0/5")
    cluster.reboot("worker1")
    assert position(cluster) == "1 0/5"


@pytest.mark.parametrize("fencing", [True, False])
@pytest.mark.parametrize("comes", [Cluster.start, Cluster.reboot])
@pytest.mark.parametrize("goes", [Cluster.stop, Cluster.disconnect])
def test_posted_value_is_gone_when_its_holder_returns(goes, comes, fencing):
    cluster = running(fencing=fencing)
    Socket(cluster.bus).link.post("worker2", POSITION, "1")
    goes(cluster, "worker2")
    comes(cluster, "worker2")
    assert position(cluster) is None


def test_posted_value_is_gone_after_a_partition_without_fencing():
    cluster = running(fencing=False)
    Socket(cluster.bus).link.post("worker2", POSITION, "1")
    for groups in ([["worker1", "worker3"], ["worker2"]], [["worker1", "worker2", "worker3"]]):
        cluster.bus.regroup(*groups)
        cluster.bus.settle()
        cluster.bus.tick(2000)
    assert position(cluster) is None


def test_value_that_is_posted_just_after_its_holder_left_never_counts():
    cluster = running()
    link = Socket(cluster.bus).link
    link.read()
    cluster.stop("worker2")
    link.post("worker2", POSITION, "1")
    cluster.start("worker2")
    assert position(cluster) is None


def test_vote_is_needed_only_if_the_others_would_lose_quorum():
    bus = running(fencing=False).bus
    assert not Socket(bus).link.read().is_vote_needed
    bus.regroup(["worker1", "worker2"], ["worker3"])
    assert Socket(bus).link.read().is_vote_needed
    pair = started(Bus("worker1", "worker2", is_two_node=True), "worker1", "worker2")
    assert not Socket(pair).link.read().is_vote_needed


def test_nodes_in_maintenance_or_banned_from_the_role_are_barred():
    cluster = Cluster()
    cluster.configure(
        DATABASE,
        '<rsc_location id="l" rsc="c" role="Promoted" node="worker3" score="-INFINITY"/>',
        attributes={"worker2": {"maintenance": "on"}},
    )
    assert Socket(cluster.bus).link.read().barred == {"worker2", "worker3"}


@pytest.mark.parametrize("down", ["API service", "daemon"])
def test_database_report_outlasts_the_check_results_of_its_node(down):
    cluster = Cluster()
    cluster.configure(DATABASE)
    report = {"resource": "db", "node": "worker2", "phase": "standby"}
    result = {"resource": "db", "node": "worker2", "url": "", "since_ms": 1}
    values = {"paceline-database-db": report, f"{RESULT_PREFIX}db": result}

    def publish(found):
        texts = tuple((name, json.dumps(each)) for name, each in found.items())
        cluster.ask(SetAttributes(node="worker2", values=texts, is_private=True))

    publish(values)
    assert len(cluster.status().checks) == 1
    if down == "daemon":
        cluster.bus.crash("worker2", why=Departure.PROCESS_DOWN)
        cluster.bus.settle()
    else:
        publish({REPORT_ATTRIBUTE: {"node": "worker2", "api_down_since_ms": 1}})
    assert (cluster.status().checks, cluster.status().databases) == ((), (report,))
