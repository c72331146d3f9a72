"""The real watches and the real scheduler agree on when a failback may begin."""

import pytest
from msgspec.structs import replace
from tests.commands.service.test_add import NODES, WEB, Cluster
from tests.services.still_cluster import StillCluster

from paceline.commands.request.snapshots import cluster_of
from paceline.model.service.observation import Answer, Outcome
from paceline.scheduler import schedule
from paceline.services.observer import Interfaces
from paceline.services.questions import Publish

NOT_FOUND = Answer(outcome=Outcome.MISSING, status=404)


@pytest.fixture(scope="module")
def snapshot(tmp_path_factory):
    """The service runs on node1, and prefers node2."""
    cluster = Cluster(tmp_path_factory.mktemp("warm"))
    cluster.run(f"{WEB} --warm")
    status = cluster_of(cluster.replicas.pcs.read(), 0).status
    cluster.run("pcs constraint location web prefers node2")
    return replace(cluster_of(cluster.replicas.pcs.read(), 0), status=status)


def watch(snapshot, own):
    still = StillCluster(snapshot)
    still.answer = lambda node, x: own[node] if x.place == node else Outcome.SERVED
    for number, each in enumerate(still.watches.values(), 1):
        each.follow_interfaces(Interfaces(addresses=(f"192.168.222.{number}/24",)), 0)
    return still.wait(3)


def moves(still):
    plan = schedule(replace(still.snapshot, status=still.status))
    return any((each.task, each.resource) == ("stop", "web-ip") for each in plan.actions)


@pytest.mark.parametrize(
    ("active", "standby", "is_moved"),
    [
        (Outcome.SERVED, Outcome.ERROR, False),
        (Outcome.SERVED, NOT_FOUND, False),
        (NOT_FOUND, Outcome.REFUSED, False),
        (NOT_FOUND, NOT_FOUND, True),
        (Outcome.REFUSED, Outcome.REFUSED, True),
    ],
)
def test_standby_must_answer_as_well_as_the_active_node(snapshot, active, standby, is_moved):
    assert moves(watch(snapshot, {"node1": active, "node2": standby})) == is_moved


def test_busy_server_keeps_the_address_until_the_late_one_answers(snapshot):
    own = {"node1": Outcome.SERVED, "node2": Outcome.REFUSED}
    still = watch(snapshot, own)
    own["node1"] = Outcome.NO_ANSWER
    assert not moves(still.wait(35))
    own["node2"] = Outcome.SERVED
    assert moves(still.wait(3))


def test_node_whose_server_cannot_be_asked_needs_no_proof(snapshot):
    still = watch(snapshot, {"node1": Outcome.SERVED, "node2": Outcome.REFUSED})
    del still.watches["node2"], still.attributes["node2"]["#answers-web-server"]
    assert moves(still.wait(1))


def test_standby_that_has_answered_and_then_hangs_gets_no_address(snapshot):
    own = {"node1": Outcome.SERVED, "node2": Outcome.SERVED}
    still = watch(snapshot, own)
    own["node2"] = Outcome.NO_ANSWER
    assert not moves(still.wait(35))


def test_answer_from_before_a_restart_does_not_count_for_the_new_server(snapshot):
    own = {"node1": Outcome.SERVED, "node2": Outcome.SERVED}
    still = watch(snapshot, own)
    assert moves(still)
    own["node2"] = Outcome.REFUSED
    active, standby = snapshot.status.nodes
    history = tuple(replace(row, call_id=row.call_id + 100) for row in standby.history)
    status = replace(snapshot.status, nodes=(active, replace(standby, history=history)))
    still.snapshot = replace(snapshot, status=status)
    assert not any(moves(still.wait(0.25)) for _ in range(8))


def test_restarted_server_is_asked_at_once(snapshot):
    still = watch(snapshot, dict.fromkeys(NODES, Outcome.SERVED))
    active, standby = snapshot.status.nodes
    for step in (100, 200):
        history = tuple(replace(row, call_id=row.call_id + step) for row in standby.history)
        status = replace(snapshot.status, nodes=(active, replace(standby, history=history)))
        still.snapshot = replace(snapshot, status=status)
        assert moves(still.wait(1))


def test_one_failed_run_of_a_check_command_does_not_lower_the_answer(tmp_path):
    cluster = Cluster(tmp_path)
    for node in NODES:
        cluster.system(node).programs.add("ask")
    cluster.run(f"{WEB} --warm --check-command ask")
    still = watch(cluster_of(cluster.replicas.pcs.read(), 0), dict.fromkeys(NODES, Outcome.SERVED))
    failures = []

    def answer(node, asked):
        is_meant = (node, asked.place) == ("node2", "node2") and asked.target.command
        return failures.pop() if is_meant and failures else Outcome.SERVED

    still.answer = answer
    for count in (1, 2):
        failures += [Outcome.ERROR] * count
        seen = {still.wait(1).attributes["node2"]["#answers-web-server"] for _ in range(33)}
        assert (len(seen), failures) == (count, [])


def test_checks_that_fail_or_recover_together_change_the_answer_once(tmp_path):
    cluster = Cluster(tmp_path)
    for node in NODES:
        cluster.system(node).programs.add("ask")
    cluster.run(f"{WEB} --warm --check-command ask")
    own = dict.fromkeys(NODES, Outcome.SERVED)
    still = watch(cluster_of(cluster.replicas.pcs.read(), 0), own)
    for outcome, points in ((Outcome.REFUSED, "0"), (Outcome.SERVED, "4")):
        own["node2"], still.effects = outcome, []
        sent = (x.values for _, x in still.wait(8).effects if isinstance(x, Publish))
        answers = [text for each in sent for name, text in each if name == "#answers-web-server"]
        assert [each.partition("-")[0] for each in answers] == [points]
