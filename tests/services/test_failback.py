"""The real watches and the real scheduler return a service only to a node that stays healthy."""

import pytest
from msgspec.structs import replace
from tests.commands.service.pairs import ADDRESS, Pair
from tests.commands.service.test_add import WEB, Cluster
from tests.services.still_cluster import StillCluster
from tests.services.test_warm_server import moves

from paceline.commands.request.snapshots import cluster_of
from paceline.display.failback import failback_text
from paceline.model.service.observation import Answer, Outcome
from paceline.services.observer import Interfaces

STATE = "paceline-failback-web"


@pytest.fixture(scope="module")
def snapshots(tmp_path_factory):
    """The service prefers node2. It runs on node1, and then on node2."""
    cluster = Cluster(tmp_path_factory.mktemp("failback"))
    cluster.run(f"{WEB} --warm")
    cluster.run("paceline service update web --prefer node2 --prefer-after 10s")
    away = cluster_of(cluster.replicas.pcs.read(), 0)
    cluster.run("paceline service move web node2")
    return away, replace(away, status=cluster_of(cluster.replicas.pcs.read(), 0).status)


@pytest.fixture
def still(snapshots):
    still = StillCluster(snapshots[0])
    plug_in(still)
    return still


def plug_in(still):
    for number, each in enumerate(still.watches.values(), 1):
        each.follow_interfaces(Interfaces(addresses=(f"192.168.222.{number}/24",)), still.now_ms)


def change_status(still, **changes):
    still.snapshot = replace(still.snapshot, status=replace(still.snapshot.status, **changes))


def change_node(still, name, **changes):
    nodes = still.snapshot.status.nodes
    change_status(still, nodes=[replace(x, **changes) if x.name == name else x for x in nodes])


def fail_check(still):
    still.answer = lambda _node, x: Outcome.REFUSED if x.place == "node2" else Outcome.SERVED


def lose_page(still):
    missing = Answer(outcome=Outcome.SHALLOW, status=404)
    still.answer = lambda _node, x: missing if x.place == "node2" else Outcome.SERVED


FAULTS = {
    "does not pass there": lose_page,
    "check does not pass": fail_check,
    "lost the network": lambda still: still.unplug("node2"),
    "not been examined": lambda still: change_status(still, readiness=()),
    "server is not running": lambda still: change_node(still, "node2", history=()),
    "for 10": lambda still: change_node(still, "node1", is_online=False),
}


@pytest.mark.parametrize("text", FAULTS)
def test_wait_begins_again_after_each_fault(still, text):
    healthy = still.snapshot, still.answer
    assert not moves(still.wait(6))
    FAULTS[text](still)
    assert still.wait(12).attributes["node2"].get(STATE) != "due"
    assert text in failback_text(replace(still.snapshot, status=still.status), "web")
    still.snapshot, still.answer = healthy
    plug_in(still)
    assert not moves(still.wait(9))
    assert moves(still.wait(8))


def test_site_that_exists_only_at_the_virtual_ip_fails_back(still):
    still.answer = lambda _node, x: Outcome.REFUSED if x.place else Outcome.SERVED
    assert moves(still.wait(13))


def test_address_returns_to_a_node_that_lacks_the_page_only_while_it_is_a_standby(tmp_path):
    pair = Pair(tmp_path)
    pair.run(f"{ADDRESS} --check http://192.168.222.30/")
    pair.run("paceline service update vip --prefer node2 --prefer-after 5s")
    still = StillCluster(cluster_of(pair.replicas.pcs.read(), 0))
    plug_in(still)
    lose_page(still)
    assert still.wait(8).attributes["node2"]["paceline-failback-vip"] == "due"


def test_cold_service_waits_for_its_needs_but_not_for_its_check_command(tmp_path):
    cluster = Cluster(tmp_path)
    for name in ("node1", "node2"):
        cluster.system(name).programs.add("ask")
    cluster.run(f"{WEB} --check-command ask")
    cluster.run("paceline service add unit db --unit redis-server")
    cluster.run("paceline service update web --needs db --prefer node2 --prefer-after 5s")
    assert moves(StillCluster(cluster_of(cluster.replicas.pcs.read(), 0)).wait(8))
    cluster.run("paceline service stop db")
    still = StillCluster(cluster_of(cluster.replicas.pcs.read(), 0)).wait(8)
    assert still.attributes["node2"][STATE] == "needs-down"


def test_time_in_which_the_node_stood_still_does_not_count(still):
    still.wait(3).now_ms += 60_000
    assert not moves(still.wait(8))


def test_move_is_finished_and_a_node_that_loses_the_service_waits_again(still, snapshots):
    away, at_home = snapshots
    assert moves(still.wait(13))
    change_node(still, "node1", history=())
    assert still.wait(2).attributes["node2"][STATE] == "due"
    still.snapshot = at_home
    assert STATE not in still.wait(2).attributes["node2"]
    still.snapshot = away
    assert not moves(still.wait(9))


def test_failback_that_has_failed_is_not_repeated_soon(still):
    assert moves(still.wait(13))
    still.attributes["node2"]["fail-count-web-ip#start_0"] = "INFINITY"
    del still.wait(2).attributes["node2"]["fail-count-web-ip#start_0"]
    assert not moves(still.wait(115))
    assert moves(still.wait(10))


def test_time_with_a_mark_does_not_count(still):
    still.attributes["node2"]["paceline-avoid-web"] = "failed"
    assert still.wait(13).attributes["node2"][STATE] == "avoided"
