"""What the nodes ask and publish. The simulator's stories show what they decide."""

import pytest
from msgspec import structs
from tests.commands.examples.example_cluster import ExampleCluster
from tests.commands.service.test_postgresql_failover import snapshot
from tests.services.still_cluster import StillCluster

from paceline.adapters.storage.passed_checks import NAME, read_passes, write_passes
from paceline.display.decisions import decision_text
from paceline.model.configuration import Configuration
from paceline.model.health.node_report import DeadInterface
from paceline.model.service.decision import AVOID_PREFIX, Condition
from paceline.model.service.observation import (
    OBSERVATION_PREFIX,
    Answer,
    Hearing,
    NewClient,
    Observation,
    Outcome,
    Passes,
    Traffic,
)
from paceline.model.snapshot import Snapshot
from paceline.model.values.stored_json import parse_stored
from paceline.services.checks.results import verdict_of
from paceline.services.observer import Interfaces
from paceline.services.questions import AskKernel, AskNetwork, AskServer, Publish, SavePasses
from paceline.services.watch import NodeWatch


@pytest.fixture(scope="module")
def website(tmp_path_factory):
    cluster = ExampleCluster(tmp_path_factory.mktemp("website"))
    cluster.run("paceline service check add website http://192.0.2.10/")
    cluster.run("paceline service check failover website on")
    return snapshot(cluster)


@pytest.fixture
def still(website):
    return StillCluster(website).wait(4)


def verdict(still):
    return verdict_of(still.status.checks)


def count(still, kind, seconds):
    still.effects.clear()
    effects = still.wait(seconds).effects
    return [sum(x == node and isinstance(e, kind) for x, e in effects) for node in still.watches]


def test_one_standby_asks_and_nothing_is_published_while_all_is_well(still):
    assert count(still, AskServer, 20) == [0, 10, 0]
    assert count(still, Publish, 40) == [0, 0, 0]


def test_requests_stay_below_a_rate_limit_and_back_off_when_they_meet_one(still):
    still.answer = lambda *_: Outcome.ERROR
    assert 6 <= max(count(still, AskServer, 10)) <= 10
    still.answer = lambda *_: Outcome.CHECKER
    assert max(count(still.wait(5), AskServer, 24)) == 2


def test_one_failed_request_is_ignored_and_two_count_from_the_first(still):
    before, failures = verdict(still), [Outcome.ERROR]
    still.answer = lambda *_: failures.pop() if failures else Outcome.SERVED
    assert verdict(still.wait(4)) == before
    still.answer = lambda *_: failures.append(still.now_ms) or Outcome.ERROR
    assert {x.since_ms for x in still.wait(8).status.checks if x.is_outage} == {failures[0]}


def test_standbys_that_lose_their_network_and_get_it_back_report_no_outage(still):
    working = still.answer, still.hear
    broken = (
        lambda node, _: Outcome.SERVED if node == "node1" else Outcome.UNREACHABLE,
        lambda node: Hearing(gateway=node == "node1", others=node == "node1"),
    )
    for replies, mark in ((broken, "cut-off"), (working, "")):
        still.answer, still.hear = replies
        verdicts = [verdict(still.wait(0.25)) for _ in range(40)]
        assert not any(each and each.problem for each in verdicts)
        assert [still.mark(each) for each in still.watches] == ["", mark, mark]


def test_outage_begins_when_late_answers_are_no_longer_right(still):
    still.answer, still.late_outcome = lambda *_: Outcome.NO_ANSWER, Outcome.SERVED
    assert verdict(still.wait(8)).doubt is Condition.OVERLOADED
    stopped_ms, still.late_outcome = still.now_ms, Outcome.ERROR
    assert still.seconds_until_marked() in range(28, 35)
    assert verdict(still.wait(3)).is_outage
    assert verdict(still).since_ms > stopped_ms


@pytest.mark.parametrize(("earlier", "fails"), [("https://a:443", True), ("", False)])
def test_dead_end_of_a_redirect_fails_only_if_it_was_once_served(still, earlier, fails):
    still.answer = lambda *_: Answer(outcome=Outcome.SERVED, destination=earlier)
    still.wait(4).answer = lambda *_: Answer(
        outcome=Outcome.SHALLOW, text="x", destination="https://a:443", suspected=Outcome.REFUSED
    )
    assert verdict(still.wait(4)).is_outage is fails


def test_errors_in_a_crowd_are_an_outage_while_the_decision_waits(still):
    still.answer, still.traffic = lambda *_: Outcome.ERROR, Traffic(working=50)
    assert verdict(still.wait(8)).is_outage
    assert "Load may be the cause" in decision_text(still.status.decisions[0])
    still.answer = lambda node, _: Outcome.SERVED if node == "node1" else Outcome.ERROR
    assert verdict(still.wait(6)).is_outage


@pytest.mark.parametrize(("workers", "moves"), [(4, False), (0, True)])
def test_queue_before_a_few_busy_workers_is_load_and_no_frozen_server(still, workers, moves):
    still.answer, still.traffic = lambda *_: Outcome.NO_ANSWER, Traffic(working=workers, queued=80)
    assert bool(still.seconds_until_marked(10)) is moves


def test_standby_that_cannot_connect_does_not_hide_a_hang(still):
    still.answer = lambda node, _: Outcome.NO_ANSWER if node == "node1" else Outcome.REFUSED
    still.traffic = Traffic(new_clients=(NewClient(address="192.0.2.10", port=80, age_ms=0),))
    assert verdict(still.wait(8)).is_outage
    assert still.status.decisions[0].condition is Condition.HUNG


def test_clients_are_counted_at_the_port_to_which_the_site_redirects(still):
    still.answer = lambda *_: Answer(outcome=Outcome.NO_ANSWER, destination="https://a:8443")
    asked = [x.ports for _, x in still.wait(6).effects if isinstance(x, AskKernel)]
    assert asked[-1] == (80, 443, 8443)


def test_check_that_passed_before_all_nodes_restarted_still_moves_the_service(still, tmp_path):
    write_passes(tmp_path, [x for _, x in still.effects if isinstance(x, SavePasses)][-1].passes)
    for passes, moves in ((read_passes(tmp_path), True), (Passes(), False)):
        again = StillCluster(still.snapshot, passes)
        again.answer = lambda *_: Outcome.ERROR
        assert bool(again.seconds_until_marked(36)) is moves
    (tmp_path / NAME).write_bytes(b"\xff{")
    assert read_passes(tmp_path) == Passes()


@pytest.mark.parametrize("restarted", ["node1", "node2"])
def test_deadline_goes_on_while_an_api_service_of_a_pair_keeps_restarting(website, restarted):
    nodes = [each for each in website.status.nodes if each.name != "node3"]
    status = structs.replace(website.status, nodes=nodes)
    still = StillCluster(Snapshot(configuration=website.configuration, status=status)).wait(4)
    passes = [x for _, x in still.effects if isinstance(x, SavePasses)][-1].passes
    still.answer = lambda *_: Outcome.ERROR
    for _ in range(2):
        assert not still.wait(12).mark("node1")
        still.watches[restarted] = NodeWatch(passes)
    assert still.seconds_until_marked(12)


def test_attributes_are_removed_with_the_check(still):
    still.answer = lambda *_: Outcome.ERROR
    assert still.seconds_until_marked()
    still.snapshot = Snapshot(configuration=Configuration(), status=still.snapshot.status)
    assert not any(still.wait(1).attributes.values())


@pytest.mark.parametrize("had_lost_it", [True, False])
def test_node_that_failed_without_its_own_address_is_eligible_when_that_is_back(
    website, had_lost_it
):
    still, own = StillCluster(website), Interfaces(addresses=("192.0.2.2/24",))
    still.attributes["node2"][f"{AVOID_PREFIX}website"] = "failed"
    still.watches["node2"].follow_interfaces(Interfaces() if had_lost_it else own, still.now_ms)
    assert still.wait(4).mark("node2") == "failed"
    still.watches["node2"].follow_interfaces(own, still.now_ms)
    assert still.wait(4).mark("node2") == ("" if had_lost_it else "failed")


def test_first_address_of_a_network_stands_for_the_others(tmp_path):
    cluster, further = ExampleCluster(tmp_path), ("192.0.2.11", "192.0.2.12", "198.51.100.10")
    for number, address in enumerate(further):
        cluster.run(f"pcs resource create ip{number} IPaddr2 ip={address} --group website")
    cluster.run("paceline service check add website http://192.0.2.10/")
    cluster.run("paceline service check failover website on")
    still = StillCluster(snapshot(cluster)).wait(1)
    for number, watch in enumerate(still.watches.values(), start=1):
        own = (f"192.0.2.{number}/24", f"198.51.100.{number}/24")
        watch.follow_interfaces(Interfaces(addresses=own), still.now_ms)

    def asked(seconds):
        still.effects.clear()
        effects = still.wait(seconds).effects
        return {x.address for node, x in effects if node == "node3" and isinstance(x, AskNetwork)}

    def published():
        (text,) = (x for name, x in still.attributes["node3"].items() if OBSERVATION_PREFIX in name)
        return [each.hearing for each in parse_stored(text, Observation).links]

    firsts, working, nobody = {"192.0.2.10", "198.51.100.10"}, still.hear, Hearing(gateway=False)
    assert asked(10) == firsts
    still.hear = lambda node: nobody if node == "node3" else working(node)
    assert asked(7) == firsts
    assert (still.mark("node3"), published()) == ("cut-off", 4 * [nobody])
    still.hear = working
    assert asked(10) == firsts
    assert (still.mark("node3"), published()) == ("", 4 * [working("node3")])

    # The first address has lost its carrier, and a smaller network does not include the next.
    dead = DeadInterface(name="eth1", networks=("192.0.2.10/32",))
    own = ("192.0.2.3/24", "198.51.100.3/24")
    still.watches["node3"].follow_interfaces(Interfaces(addresses=own, dead=(dead,)), still.now_ms)
    assert asked(10) == {"192.0.2.11", "198.51.100.10"}

    # Without addresses of its own, the node cannot tell which of them share a network.
    still.watches["node3"].follow_interfaces(Interfaces(), still.now_ms)
    assert asked(10) == {"192.0.2.10", *further}
