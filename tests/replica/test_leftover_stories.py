"""A service that is recreated under another id waits until its predecessor has stopped."""

import pytest
from replica_services import prefers
from replica_site import Site, make_sites, promotable, service
from test_activation_stories import restart_the_others

from paceline.replica.requests import ReleaseActivation

make = pytest.fixture(make_sites)
OLD, NEW = service("Old", key="vip"), service("New", key="vip", mask="24")
OLD_ON_2, NEW_ON_1 = prefers("Old", "worker2"), prefers("New", "worker1")
AWAY = {"worker2": {"maintenance": "true"}}


def left_behind(site, resources=OLD):
    site.configure(resources, OLD_ON_2)
    site.configure(resources, OLD_ON_2, attributes=AWAY)
    site.stop("worker2")
    return site


@pytest.mark.parametrize("end", ["release", "return"])
@pytest.mark.parametrize("are_restarted", [False, True])
@pytest.mark.parametrize("rest", ["", service("Old", key="other")], ids=["deleted", "redefined"])
@pytest.mark.safety("0.4.0")
def test_successor_waits_for_a_leftover_on_an_absent_node(make, end, are_restarted, rest):
    site = left_behind(make(fencing=False))
    site.configure(rest, attributes=AWAY)
    if are_restarted:
        restart_the_others(site)
    site.configure(rest + NEW, NEW_ON_1, attributes=AWAY)
    assert site.where("vip") == ["worker2"]
    if end == "release":
        site.power_off("worker2")
        site.ask(ReleaseActivation(resource="Old", node="worker2", user="root"))
    else:
        site.start("worker2")
        site.configure(rest + NEW, NEW_ON_1)
    assert (site.where("vip"), site.most) == (["worker1"], 1)


@pytest.mark.parametrize(
    ("old", "new"),
    [
        (OLD, service("New", key="other")),
        (OLD, service("New", agent="Svc2")),
        (service("Old", agent="Dummy"), service("New", agent="Dummy")),
    ],
)
def test_another_service_does_not_wait_for_a_leftover_on_an_absent_node(make, old, new):
    site = left_behind(make(), old)
    site.configure(new, NEW_ON_1, attributes=AWAY)
    assert site.where() == ["worker1", "worker2"]


def test_resources_that_are_alike_on_purpose_both_run(make):
    site = left_behind(make())
    site.configure(OLD + service("New", key="vip"), NEW_ON_1, attributes=AWAY)
    assert site.where("vip") == ["worker1", "worker2"]


def test_recreated_clone_starts_beside_a_leftover_primary_and_is_not_promoted(make):
    site = make()
    site.configure(promotable(OLD, "Old"))
    site.score("Old", worker2=10)
    site.configure(promotable(OLD, "Old"), attributes=AWAY)
    site.stop("worker2")
    site.configure(promotable(NEW, "New"), attributes=AWAY)
    site.score("New", worker1=10)
    assert (len(site.where()), site.most_promoted) == (3, 1)


@pytest.mark.parametrize("node", ["worker1", "worker2"])
@pytest.mark.parametrize("new", [NEW, service("New", agent="Svc2", key="vip")])
@pytest.mark.parametrize("rest", ["", service("Old", key="other")], ids=["deleted", "redefined"])
def test_successor_starts_when_the_slow_stop_of_its_predecessor_has_ended(make, node, new, rest):
    if rest and new != NEW:
        new = service("New", key="vip")
    site = make()
    site.configure(OLD, OLD_ON_2)
    site.slow = {"stop"}
    site.configure(rest + new, prefers("New", node))
    assert site.done == ["start vip worker2", "stop vip worker2"]
    site.finish("worker2")
    assert (site.where("vip"), site.most) == ([node], 1)


def test_two_resources_that_swap_their_services_stop_first(make):
    site, places = make(), prefers("A", "worker1") + prefers("B", "worker2")
    site.configure(service("A", key="a") + service("B", key="b"), places)
    site.slow = {"stop"}
    site.configure(service("A", key="b") + service("B", key="a"), places)
    site.finish(*site.unfinished)
    assert (site.where("a"), site.where("b"), site.most) == (["worker2"], ["worker1"], 1)


def test_renamed_resource_runs_after_the_stop_of_its_old_name(make):
    site = make()
    site.configure(OLD, OLD_ON_2)
    site.configure(NEW, prefers("New", "worker2"))
    assert site.done[1:] == ["stop vip worker2", "start vip worker2"]


def test_successor_that_was_found_running_starts_again_after_the_stop_of_the_old_name(make):
    site, on_2 = make(), prefers("New", "worker2")
    site.configure(OLD, OLD_ON_2)
    unwatched = NEW.replace('interval="10s"', 'interval="0"')
    site.configure(unwatched, on_2, maintenance_mode="true")
    site.configure(unwatched, on_2)
    assert site.done[1:] == ["stop vip worker2", "start vip worker2"]


def test_successor_waits_for_a_predecessor_whose_stop_failed(make):
    site = make(fencing=False)
    site.configure(OLD, OLD_ON_2)
    site.failing = {("stop", "worker2"): 1}
    site.configure(NEW, NEW_ON_1)
    assert site.where() == ["worker2"]


def test_successor_of_a_service_on_a_lost_node_starts_after_the_fencing(make):
    site = make()
    site.configure(OLD, OLD_ON_2)
    site.can_fence = False
    site.disconnect("worker2")
    site.configure(NEW, NEW_ON_1)
    site.can_fence = True
    site.wait(120)
    assert (site.where(), site.most) == (["worker1"], 1)


@pytest.mark.parametrize("rest", ["", service("Old", key="other")], ids=["deleted", "redefined"])
def test_interlock_holds_the_successor_if_the_scheduler_does_not(monkeypatch, rest):
    monkeypatch.setattr("paceline.scheduler.run.find_leftovers", lambda _: [])
    site = left_behind(Site())
    site.configure(rest + NEW, NEW_ON_1, attributes=AWAY)
    assert site.where("vip") == ["worker2"]
    assert "refused to start New on worker1" in site.refusals()[0]
