"""An operation that was killed has failed, and is made up for without fencing anybody."""

import pytest
from replica_services import prefers
from replica_site import make_sites, meta, promotable, service

from paceline.cib.parse.document import read_configuration
from paceline.model.snapshot import Snapshot
from paceline.model.status import OperationOutcome
from paceline.problems.finder import find_problems, known_from
from paceline.replica.requests import ClearHistory

make = pytest.fixture(make_sites)
R, ON_2, ON_3 = service("R"), prefers("R", "worker2"), prefers("R", "worker3")
P = promotable(service("P"), "P")
MIGRATING = service("R", meta=meta("allow-migrate", "true"))
FAR = service("far", agent="remote", server="one")


@pytest.mark.parametrize("task", ["start", "stop"])
def test_probe_does_not_complete_an_operation_that_died_with_its_daemon(make, task):
    site = make()
    site.slow = {task}
    site.configure(R, ON_2)
    site.configure(R, ON_3)
    site.restart_daemon("worker2")
    assert (site.where(), site.most, site.fenced) == (["worker3"], 1, [])


def test_interrupted_stop_is_repeated_although_the_service_still_answers(make):
    site = make()
    site.configure(R, ON_2)
    site.slow = {"stop"}
    site.configure(R, ON_3)
    site.services["worker2", "R"] = "started"
    site.kill_daemon("worker2")
    site.configure(R, ON_2)
    site.start("worker2")
    assert site.done[-2:] == ["stop R worker2", "start R worker2"]


def test_interrupted_start_of_a_running_service_is_repeated_without_a_stop(make):
    site = make()
    site.slow = {"start"}
    group = f'<group id="G">{R}{service("S")}</group>'
    site.configure(group, prefers("G", "worker2"))
    site.services["worker2", "R"] = "started"
    site.restart_daemon("worker2")
    assert site.done == ["start R worker2", "start R worker2", "start S worker2"]
    assert [each.interrupted for each in site.status().nodes[1].activations] == ["", ""]


def test_restart_of_a_daemon_repeats_nothing_that_had_ended(make):
    site = make()
    site.configure(R, ON_2)
    site.restart_daemon("worker2")
    assert site.done == ["start R worker2"]


def test_join_of_another_node_does_not_take_a_running_stop_for_interrupted(make):
    site = make()
    site.configure(R, ON_2)
    site.slow = {"stop"}
    site.configure(R, prefers("R", "worker1"))
    site.restart_daemon("worker3")
    assert site.status().nodes[1].activations[0].interrupted == ""


@pytest.mark.parametrize("task", ["promote", "demote"])
def test_probe_does_not_end_the_role_after_an_interrupted_change_of_it(make, task):
    site = make()
    site.configure(P)
    site.slow = {task}
    site.score("P", worker2=10)
    site.score("P", worker1=1000)
    site.restart_daemon("worker2")
    assert (site.services["worker1", "P"], site.most_promoted, site.fenced) == ("promoted", 1, [])


def test_demotion_that_a_cut_off_node_has_finished_does_not_stay_interrupted(make):
    site = make(fencing=False)
    site.configure(P)
    site.slow = {"demote"}
    site.score("P", worker2=10)
    site.score("P", worker1=1000)
    site.bus.regroup(["worker1", "worker3"], ["worker2"])
    site.wait(3)
    site.finish("worker2")
    assert site.done[-1] == "stop P worker2"
    site.configure(P, attributes={"worker2": {"maintenance": "true"}})
    site.bus.regroup(["worker1", "worker2", "worker3"])
    site.wait(3)
    site.score("P", worker3=100_000)
    assert site.services["worker3", "P"] == "promoted"


def test_demotion_stays_interrupted_when_another_node_leaves(make):
    site = make()
    site.configure(P)
    site.slow = {"demote"}
    site.score("P", worker2=10)
    site.score("P", worker1=1000)
    site.kill_daemon("worker2")
    site.configure(P, maintenance_mode="true")
    site.start("worker2")
    site.kill_daemon("worker3")
    assert site.status().nodes[1].activations[0].interrupted == "demote"


def test_dependent_of_an_unmanaged_primary_is_told_of_the_interrupted_demotion(make):
    site = make()
    order = (
        '<rsc_order id="o" first="P-clone" first-action="promote" then="R" then-action="start"/>'
    )
    site.configure(P + R, order)
    site.slow = {"demote"}
    site.score("P", worker2=10)
    site.score("P", worker1=1000)
    site.kill_daemon("worker2")
    site.configure(promotable(service("P", meta=meta("is-managed", "false")), "P") + R, order)
    site.services["worker2", "P"] = "promoted"
    site.start("worker2")
    configuration = read_configuration(site.bus.replica("worker1").configuration)
    (root,) = find_problems(known_from(Snapshot(configuration=configuration, status=site.status())))
    assert root.remedies[0].command == "pcs resource manage P"
    assert root.consequences[0].title.startswith("R needs P, whose demotion on worker2 was interr")
    site.slow = set()
    site.configure(P + R, order)
    assert [name for _, name in site.services].count("R") == 1


@pytest.mark.parametrize("state", ["promoted", "writing"])
def test_interrupted_promotion_is_repeated_where_the_primary_is_to_stay(make, state):
    site = make()
    site.configure(P)
    site.slow = {"promote"}
    site.score("P", worker2=10)
    site.services["worker2", "P"] = state
    site.restart_daemon("worker2")
    assert site.done[3:] == ["promote P worker2"] * 2


@pytest.mark.parametrize("task", ["migrate_to", "migrate_from"])
@pytest.mark.safety("0.3.1")
def test_interrupted_migration_is_stopped_before_the_next_start(make, task):
    site = make()
    site.configure(MIGRATING, ON_2)
    site.slow = {task}
    site.configure(MIGRATING, ON_3)
    site.configure(MIGRATING, prefers("R", "worker1"))
    site.restart_daemon("worker2" if task == "migrate_to" else "worker3")
    assert (site.where(), site.most, site.fenced) == (["worker1"], 1, [])


def test_failed_stop_at_the_target_of_an_interrupted_migration_keeps_its_record(make):
    site = make(fencing=False)
    site.configure(MIGRATING, ON_2)
    site.slow, site.failing = {"migrate_to"}, {("stop", "worker3"): 1}
    site.configure(MIGRATING, ON_3)
    site.restart_daemon("worker2")
    assert site.records() == [("R", "worker3", "Started")]


def test_migration_that_arrived_unheard_is_not_restarted(make):
    site = make()
    site.configure(MIGRATING, ON_2)
    site.slow = {"migrate_to"}
    site.configure(MIGRATING, ON_3)
    site.services = {("worker3", "R"): "started"}
    site.restart_daemon("worker2")
    assert (site.where(), site.done[2:]) == (["worker3"], ["stop R worker2"])


def test_interrupted_cleanup_after_a_migration_leaves_the_moved_service_alone(make):
    site = make()
    site.configure(MIGRATING, ON_2)
    site.slow = {"stop"}
    site.configure(MIGRATING, ON_3)
    site.restart_daemon("worker2")
    assert (site.where(), site.done[3:]) == (["worker3"], ["stop R worker2"] * 2)


def test_interrupted_stop_counts_although_a_monitor_had_ended_the_record(make):
    site = make()
    site.configure(R, ON_2)
    site.slow, site.services["worker2", "R"] = {"stop"}, "hidden"
    (monitor,) = (op for op in site.bus["worker2"].running.values() if op.action.resource == "R")
    site.bus.finish("worker2", monitor, 7)
    site.configure(R, ON_3)
    site.restart_daemon("worker2")
    assert (site.where(), site.most, site.fenced) == (["worker3"], 1, [])


def test_cleanup_after_a_timed_out_stop_repeats_the_stop(make):
    site = make(fencing=False)
    site.configure(R, ON_2)
    site.failing = {("stop", "worker2"): OperationOutcome.TIMED_OUT}
    site.configure(R, ON_3)
    site.failing = {}
    site.ask(ClearHistory(only_failed=True))
    assert (site.where(), site.most) == (["worker3"], 1)


@pytest.mark.parametrize(("task", "resource"), [("stop", R), ("migrate_to", MIGRATING)])
def test_interruption_waits_quietly_for_the_end_of_maintenance(make, task, resource):
    site = make()
    site.configure(resource, ON_2)
    site.slow = {task}
    site.configure(resource, ON_3)
    site.configure(resource, ON_3, maintenance_mode="true")
    site.restart_daemon("worker2")
    assert (len(site.done), site.where()) == (2, ["worker2"])
    site.configure(resource, ON_3)
    assert (site.where(), site.most) == (["worker3"], 1)


@pytest.mark.parametrize("task", ["start", "stop"])
@pytest.mark.parametrize("is_holder_restarted", [False, True])
def test_restart_of_a_remote_daemon_fences_nobody(make, task, is_holder_restarted):
    site = make()
    far = site.add_remote("one")
    held = prefers("far", "worker2")
    site.slow = {task}
    site.configure(FAR + R, held + prefers("R", "far"))
    site.configure(FAR + R, held + ON_3)
    if is_holder_restarted:
        site.kill_daemon("worker2")
    far.restart_daemon()
    if is_holder_restarted:
        site.start("worker2")
    site.wait(10)
    assert (site.where(), site.most, site.fenced, far.boots) == (["worker3"], 1, [], 1)
    assert not [name for node in site.status().nodes for name, _ in node.attributes]
