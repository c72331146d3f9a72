"""Something else happens while a resource migrates: nothing restarts, and nobody is fenced."""

import shlex

import pytest
from calm_cluster import calm_cluster

from paceline.cib.parse.document import read_configuration
from paceline.model.snapshot import Snapshot
from paceline.scheduler import schedule
from paceline.sim.admins.drawing import Line
from paceline.sim.agents import Trouble

MIGRATING = "pcs resource create m ocf:heartbeat:Dummy meta allow-migrate=true"


def wait_until_busy(cluster, resource, node, task):
    for _ in range(20_000):
        if cluster.world.services.working.get((resource, node)) == task:
            return
        cluster.wait(0.001)
    raise AssertionError(f"{node} did not run {task} of {resource}")


def begin(cluster, line, on):
    cluster.world.operators.type(Line(argv=tuple(shlex.split(line))), cluster.machine(on))


@pytest.mark.parametrize(("node", "task"), [("node1", "migrate_to"), ("node3", "migrate_from")])
def test_source_stops_its_copy_before_it_leaves_although_the_targets_daemon_is_killed(node, task):
    with calm_cluster(is_empty=True) as cluster:
        cluster.push(MIGRATING, "pcs constraint location m prefers node1=20 node3=10")
        cluster.change()
        begin(cluster, "pcs cluster stop node1", "node2")
        wait_until_busy(cluster, "m", node, task)
        target = cluster.machine("node3")
        target.is_stack_wanted = False
        target.kill_daemon()
        target.after(10_000_000, target.start_stack)
        cluster.wait(90)
        assert cluster.machine("node1").daemon is None
        assert (cluster.fenced(), cluster.nodes_of("m")) == ([], ["node3"])


def test_source_does_not_wait_for_the_targets_daemon_without_fencing():
    with calm_cluster(is_empty=True) as cluster:
        cluster.change("pcs property set stonith-enabled=false --force")
        cluster.push(MIGRATING, "pcs constraint location m prefers node1=20 node3=10")
        cluster.change()
        begin(cluster, "pcs cluster stop node1", "node2")
        wait_until_busy(cluster, "m", "node1", "migrate_to")
        cluster.machine("node3").is_stack_wanted = False
        cluster.machine("node3").kill_daemon()
        cluster.wait(20)
        assert cluster.machine("node1").daemon is None


def test_migration_is_finished_if_its_target_is_as_good_as_its_source():
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        cluster.change("pcs constraint location power avoids node1 node2")
        cluster.change(MIGRATING)
        cluster.machine("node1").agents.troubles["m", "migrate_to"] = Trouble("linger", 1)
        cluster.do("pcs resource ban m node1")
        wait_until_busy(cluster, "m", "node1", "migrate_to")
        cluster.change("pcs resource clear m")
        assert cluster.nodes_of("m") == ["node2"]
        assert [each for each in cluster.events("m") if each.startswith("stop")] == []


def test_start_on_the_source_of_an_old_migration_is_no_failure():
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        cluster.push(MIGRATING, "pcs constraint location m prefers node1")
        cluster.change()
        cluster.change("pcs resource ban m node1")
        cluster.change("pcs resource disable m")
        cluster.change("pcs resource refresh m node=node2", "pcs resource clear m")
        cluster.machine("node1").agents.troubles["m", "start"] = Trouble("linger", 1)
        cluster.do("pcs resource enable m")
        wait_until_busy(cluster, "m", "node1", "start")
        replica = cluster.machine("node1").daemon.replica
        configuration = read_configuration(replica.configuration)
        plan = schedule(Snapshot(configuration=configuration, status=replica.status()))
        assert [each.task for each in plan.actions if each.resource == "m"] == ["start", "monitor"]
