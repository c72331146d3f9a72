"""Commands, forecasts and the history tell the truth about a stateless address."""

import json

import pytest
from msgspec.structs import replace
from test_stateless import START_S, holders, unplug, web

from paceline.cib.parse.document import read_configuration
from paceline.display.history import episode_line, time_line
from paceline.display.status.health import health_of
from paceline.foresight.lost_node import foresee_loss
from paceline.foresight.survey.ring import present_ring
from paceline.history.builder import HistoryBuilder
from paceline.history.pages import Memory
from paceline.model.health.node_report import NodeReport
from paceline.model.health.problem import Severity, flattened
from paceline.model.history import Timings
from paceline.model.snapshot import Snapshot
from paceline.problems.finder import find_problems, known_from
from paceline.scheduler.explain.stateless import explain_stateless
from paceline.scheduler.run import run
from paceline.services.probe_obstacles import find_probe_obstacles
from paceline.services.survey import Survey, read_watched
from paceline.sim.client_network import GATEWAY

CHECK = "pcs resource meta v paceline-check=http://192.0.2.1/"


def said(cluster, line, on="node2"):
    end = cluster.run(line, on)
    return " ".join((end.out + end.err).split())


def snapshot(cluster, on="node2"):
    replica = cluster.machine(on).daemon.replica
    configuration = read_configuration(replica.configuration)
    return Snapshot(configuration=configuration, status=replica.status())


def serves_on_node2(now):
    known = known_from(now)
    return "v" in health_of(known.view, "node2", find_problems(known), ()).running


class Recorder:
    """The history of node2."""

    def __init__(self, cluster):
        self.cluster, self.machine = cluster, cluster.machine("node2")
        self.feed = self.machine.daemon.replica.make_history_feed()
        self.builder = HistoryBuilder(Memory())
        self.builder.notice_ms = 2200
        self.taken_ms, self.answering = 0, ()
        self.wait(0.1)

    def wait(self, seconds):
        for _ in range(int(seconds * 100)):
            self.cluster.wait(0.01)
            if not self.taken_ms and "node2" in holders(self.cluster):
                self.taken_ms = self.machine.wall_ms()
            for sight in self.feed.look(self.machine.wall_ms(), self.answering):
                self.builder.see(sight)

    def kinds(self, resource):
        return [each.kind for each in self.builder.pages().events if each.resource == resource]

    def outages(self, resource):
        episodes = self.builder.pages().episodes.values()
        return [(x, one) for x in episodes for one in x.outages if one.resource == resource]


def test_why_names_the_successor_or_says_why_there_is_none():
    with web() as cluster:
        why = said(cluster, "paceline why v")
        assert "does not wait for fencing. node2 takes it over at once" in why
        record = json.loads(cluster.do("paceline why v1 --output-format=json"))["resources"][0]
        assert record["stateless"]["successor"] == "node2"
        assert "stateless" not in said(cluster, "paceline why data")
        cluster.change("pcs node standby node2")
        assert "take it over at once: no other node is ready" in said(cluster, "paceline why v")


def test_address_runs_on_its_successor_while_the_old_holder_cannot_be_fenced():
    with web(2, CHECK) as cluster:
        unplug(cluster)
        cluster.wait(30)
        why = said(cluster, "paceline why v")
        assert why.startswith("Group v (v1, v2) is started on node2 and will stay there.")
        assert "node2 took it over from node1" in why
        overview = said(cluster, "paceline overview")
        assert "data is DOWN: node1 stopped responding" in overview
        assert "except for the stateless address v." in overview
        assert not [x for x in ("v1 DOWN", "also active", "v1, v2") if x in overview]
        assert "v1 (ocf:heartbeat:IPaddr2): Started node2" in said(cluster, "pcs status")
        assert said(cluster, "crm_mon -1 -n").count("v1 (ocf") == 1
        assert "State: running on node2" in said(cluster, "paceline service show v")
        now = snapshot(cluster)
        standing = Survey(now).standing_of(read_watched(now.configuration)[0])
        assert (standing.holders, standing.is_up, serves_on_node2(now)) == ({"node2"}, True, True)


def test_start_is_shown_to_wait_for_the_network():
    with web() as cluster:
        cluster.world.network.disconnect(GATEWAY, 600_000)
        unplug(cluster)
        cluster.wait(30)
        for line in ("paceline overview", "pcs status", "paceline why v"):
            text = said(cluster, line)
            assert "no other host answers for the address, and node2 reaches the gateway" in text
            assert "several nodes" not in text


def test_two_holders_after_a_pause_are_no_alarm_and_the_new_one_serves():
    with web() as cluster:
        cluster.machine("node1").freeze()
        cluster.wait(2)
        cluster.machine("node1").thaw()
        seen = 0
        for _ in range(int(START_S * 40)):
            cluster.wait(0.05)
            now = snapshot(cluster)
            if any(row.taken_from for row in now.status.nodes[1].history if row.resource == "v2"):
                seen += len(holders(cluster)) == 2
                problems = flattened(find_problems(known_from(now)))
                assert {each.severity for each in problems} <= {Severity.BUSY}
                assert serves_on_node2(now)
        assert seen


@pytest.mark.parametrize("fault", ["unplug", "pause"])
def test_history_has_the_takeover_with_its_true_downtime(fault):
    with web() as cluster:
        history = Recorder(cluster)
        lost_ms = history.machine.wall_ms()
        if fault == "unplug":
            unplug(cluster)
        else:
            cluster.machine("node1").freeze()
            history.wait(2)
            cluster.machine("node1").thaw()
        history.wait(12)
        ((episode, outage),) = history.outages("v1")
        assert abs(outage.began_ms - lost_ms) < 200
        assert 0 <= outage.ended_ms - history.taken_ms + 10 < START_S * 1000
        assert "node2 took over v1 from the silent node1" in episode_line(episode)
        assert any("nobody answers for v1" in line for line in time_line(episode))
        kinds = history.kinds("v1")
        assert kinds.count("address-taken-over") == 1
        assert ("address-given-up" in kinds) == (fault == "pause")


def test_takeover_by_a_standby_that_was_cut_off_is_no_downtime():
    with web() as cluster:
        history = Recorder(cluster)
        cluster.world.network.has_gateway = False
        cluster.world.network.disconnect("node2", 1800)
        cluster.world.engine.cut([frozenset({2})])
        history.wait(1.8)
        cluster.world.engine.heal()
        history.wait(10)
        assert history.taken_ms and holders(cluster) == ["node1"]
        assert not history.outages("v1")


def test_foresee_moves_the_address_without_fencing():
    with web() as cluster:
        text = said(cluster, "paceline foresee")
        assert "fence device power fails: data stays down until an administrator" in text
        assert text.count("v1, v2 move in about") >= 2
        assert "two nodes at once" not in text
        now = snapshot(cluster)
        lines = foresee_loss(now, "node1", present_ring(now), Timings())
        assert "node2 takes it over, after about" in lines[1]
        cluster.do("pcs cluster cib /root/saved.xml", on="node2")
        assert "v1, v2 move in about" in said(
            cluster, "paceline -f /root/saved.xml foresee --single"
        )


def test_foresee_says_when_the_successor_would_have_no_quorum():
    with web(3) as cluster:
        cluster.change("pcs cluster stop node3")
        text = said(cluster, "paceline foresee --only node1")
        assert "take it over at once, because quorum would be lost with node1" in text
        assert "move in about" not in text


@pytest.mark.parametrize(
    ("change", "why"),
    [
        ("pcs constraint colocation add data with v", "ties it to other resources"),
        ("pcs resource meta v1 paceline-stateless=true", "v1 is not a top-level address"),
        ("pcs resource meta w-clone paceline-stateless=true", "w-clone is not a top-level"),
        ("pcs resource defaults update paceline-stateless=true", "in the resource defaults"),
    ],
)
def test_mark_that_does_not_count_is_reported(change, why):
    with web() as cluster:
        assert why in said(cluster, change)
        assert why in said(cluster, "paceline overview")


def test_successor_is_promised_only_while_it_reaches_the_gateway_of_that_address():
    with web() as cluster:
        calm = snapshot(cluster)
    for node, address, expected in (
        ("node2", "192.0.2.1", ("", "cut-off", ["node2"])),
        ("node2", "203.0.113.1", ("node2", None, [])),
        ("node1", "192.0.2.1", ("node2", None, [])),
    ):
        reports = (NodeReport(node=node, unreached=((address, "gateway"),)),)
        now = Snapshot(
            configuration=calm.configuration, status=replace(calm.status, reports=reports)
        )
        found = explain_stateless(run(now))["v2"]
        assert (found.successor, found.why_none, list(find_probe_obstacles(now, "v"))) == expected


@pytest.mark.parametrize("has_data", [False, True])
def test_foresee_advises_fencing_for_a_failed_stop_only_if_something_needs_it(has_data):
    with web(2, "pcs property set stonith-enabled=false") as cluster:
        if not has_data:
            cluster.change("pcs resource delete data")
        text = said(cluster, "paceline foresee")
        assert "is blocked after its failure" in text
        assert ("stonith-enabled=true" in text) == has_data
