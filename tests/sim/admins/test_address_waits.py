"""What is said of a stateless address that a node out of contact may hold."""

import pytest
from msgspec.structs import replace
from test_lone_boot import NO_FENCING, boot_node2_alone
from test_stateless import holders, unplug, web
from test_stateless_shown import Recorder, snapshot

from paceline.display.alerts.troubles import troubles_of
from paceline.display.problems import headline
from paceline.display.services import service_state
from paceline.model.health.node_report import ANSWERED, UNHEARD, NodeReport
from paceline.model.health.problem import flattened
from paceline.model.status import EngineOutage
from paceline.problems.finder import find_problems, known_from
from paceline.sim.client_network import GATEWAY

ADDRESSES = ("192.0.2.1", "192.0.2.2")


def known_with(cluster, *words):
    """The simulated daemons make no reports."""
    now = snapshot(cluster)
    report = NodeReport(node="node2", obstacles=tuple(zip(ADDRESSES, words, strict=False)))
    return known_from(replace(now, status=replace(now.status, reports=(report,))))


def states_of_v(problems):
    return {x.state for each in flattened(problems) for x in each.affected if x.service == "v"}


@pytest.mark.parametrize(
    "changes", [(), (NO_FENCING,), (NO_FENCING, "pcs constraint location v avoids node2")]
)
def test_address_that_answers_is_held_and_not_down(changes):
    with web(2, *changes) as cluster:
        cluster.change("pcs resource delete data")
        cluster.world.devices.unplugged.update(("node1", "node2"))
        cluster.world.engine.cut([frozenset({1})])
        cluster.wait(20)
        known = known_with(cluster, ANSWERED, ANSWERED)
        problems = find_problems(known)
        assert headline(problems).startswith("v is held by a node that is out of contact")
        assert (states_of_v(problems), service_state(known.view, "v", ())) == ({"held"}, "held")
        assert "DOWN" not in str(troubles_of(known.view, known.snapshot.status, problems).broken)
        assert states_of_v(find_problems(known_with(cluster, ANSWERED))) == {"down"}


@pytest.mark.parametrize(("late_s", "downtime_s"), [(0, 0), (12, 12)])
def test_history_counts_no_downtime_while_the_address_answers(late_s, downtime_s):
    with web(2, NO_FENCING) as cluster:
        cluster.change("pcs resource delete data")
        history = Recorder(cluster)
        cluster.world.engine.cut([frozenset({1})])
        history.wait(late_s)
        history.answering = ("v1", "v2")
        history.wait(15)
        lengths_s = [(x.ended_ms - x.began_ms) / 1000 for _, x in history.outages("v1")]
        assert sum(lengths_s) == pytest.approx(downtime_s, abs=2)

        lost_ms = history.machine.wall_ms()
        unplug(cluster)
        history.answering = ()
        history.wait(6)
        episode, outage = history.outages("v1")[-1]
        assert "v1 no longer answers" in str(episode.causes)
        assert (abs(outage.began_ms - lost_ms) < 100, outage.node) == (True, "node2")


def test_answer_ends_no_outage_while_all_nodes_are_there():
    with web() as cluster:
        history = Recorder(cluster)
        history.answering = ("v1", "v2")
        cluster.do("pcs resource disable v")
        history.wait(5)
        assert [x.ended_ms for _, x in history.outages("v1")] == [0]


def test_proposed_command_ends_a_wait_that_no_fencing_will_end():
    with web(2, NO_FENCING) as cluster:
        cluster.change("pcs resource delete data")
        cluster.world.network.disconnect(GATEWAY, 600_000)
        unplug(cluster)
        cluster.wait(20)
        root = find_problems(known_with(cluster, UNHEARD, UNHEARD))[0]
        assert (root.code, holders(cluster)) == ("address-awaited", [])
        cluster.world.judge.saw_confirmed_off("node1")
        cluster.do(f"{root.remedies[-1].command} --force", on="node2")
        cluster.wait(5)
        assert holders(cluster) == ["node2"]

        boot_node2_alone(cluster)
        root = find_problems(known_with(cluster, UNHEARD, UNHEARD))[0]
        assert root.remedies[-1].command == "paceline stonith confirm node1"


def test_dead_corosync_is_the_cause_and_not_the_missing_node():
    with web(2, NO_FENCING) as cluster:
        cluster.machine("node2").kill_corosync(is_clean=False, down_us=60_000_000)
        cluster.wait(10)
        now = snapshot(cluster)
        outage = EngineOutage(restart_ms=now.status.now_ms + 4000)
        status = replace(now.status, engine_outage=outage)
        root = find_problems(known_from(replace(now, status=status)))[0]
        assert root.title == "Corosync is not running on node2"
        assert "started again in 4 s" in root.cause
        assert root.remedies[0].command == "pcs cluster start"
        assert "no-quorum" in [each.code for each in root.consequences]


def test_restarted_corosync_is_the_cause_until_the_node_has_quorum():
    def problems():
        now = snapshot(cluster)
        status = replace(now.status, engine_outage=EngineOutage(is_over=True))
        return find_problems(known_from(replace(now, status=status)))

    with web(2, NO_FENCING) as cluster:
        assert "corosync-down" not in [each.code for each in problems()]
        boot_node2_alone(cluster)
        root, *others = problems()
        assert root.title == "Corosync was down on node2, and has just started again"
        assert "no-quorum" in [each.code for each in root.consequences]
        assert not [each.title for each in others if "node1" in each.title]
