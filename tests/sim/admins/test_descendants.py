"""A configuration does not lose to an ancestor whose nodes have only counted views."""

from contextlib import contextmanager

import pytest
from calm_cluster import calm_cluster
from test_cold_starts import SERVICE, plug_in, resources, set_aside, unplug

from paceline.cib.nvsets import add_set
from paceline.cib.tree import parse_cib, serialize
from paceline.model.identifiers import RequestId
from paceline.model.status import ChangeOrigin
from paceline.replica.requests import Configure, Outcome
from paceline.sim.admins.drawing import Line

RECORD = "crm_attribute -N {} -l forever -n db-data-status"
BOOTS = 4


def go_on_alone(cluster, stale, absent, boots=BOOTS):
    for _ in range(boots):
        for name in stale:
            cluster.machine(name).power_off("a reboot")
            cluster.machine(name).power_on()
        while not all(cluster.machine(name).daemon for name in stale):
            cluster.wait(1)
        for name in stale:
            cluster.world.engine.unblock(cluster.machine(name).node_id)
        cluster.wait(35 if cluster.world.engine.device else 5)
        for name in absent:
            confirm = Line(argv=("pcs", "stonith", "confirm", name, "--force"), vouches_off=name)
            cluster.do(confirm, on=stale[0])
        cluster.wait(5)


@contextmanager
def outdated(stale=("node2",), absent=("node1",), **options):
    """The absent nodes have `Later` and a newer record, and the stale ones serve without them."""
    with calm_cluster(nodes=len(stale) + len(absent), is_empty=True, **options) as cluster:
        cluster.change(
            "pcs resource defaults update resource-stickiness=100",
            f"pcs resource create R {SERVICE}",
            f"{RECORD.format('node1')} -v DISCONNECT",
        )
        cluster.do(f"pcs cluster stop {' '.join(stale)} --force")
        cluster.do(f"pcs resource create Later {SERVICE}", f"{RECORD.format('node1')} -v LATEST")
        unplug(cluster, *absent)
        go_on_alone(cluster, stale, absent)
        assert "Later" not in resources(cluster, stale[0])
        yield cluster
        assert cluster.violations() == []


def store_record(cluster):
    """Write as an agent on node2 does. A simulated command would add its marker, and so an edit."""
    daemon, answers = cluster.machine("node2").daemon, []
    root = parse_cib(daemon.replica.configuration)
    node = root.find("configuration/nodes/node[@uname='node2']")
    add_set(root, node, "instance_attributes", [("db-data-status", "LATEST")], set_id="record")
    request = Configure(
        based_on=daemon.replica.version, configuration=serialize(root), origin=ChangeOrigin()
    )
    cluster.world.judge.saw_question(request.configuration)
    daemon.submit(RequestId("record"), request, answers.append)
    cluster.wait(2)
    assert [each.outcome for each in answers] == [Outcome.ACKNOWLEDGED]


def record_of(cluster, node):
    return cluster.do(f"{RECORD.format(node)} -G -q").strip()


@pytest.mark.parametrize(
    "shape",
    [
        {},
        pytest.param({"quorum_device": "ffsplit"}, marks=pytest.mark.long),
        pytest.param(
            {"quorum_device": "ffsplit", "stale": ("node3", "node4"), "absent": ("node1", "node2")},
            marks=pytest.mark.long,
        ),
    ],
    ids=["two", "quorum-device", "four"],
)
def test_descendant_wins_however_often_the_ancestor_has_booted(shape):
    with outdated(**shape) as cluster:
        before = cluster.events("R")
        for name in shape.get("absent", ["node1"]):
            plug_in(cluster, name)
        assert len(cluster.nodes_of("Later")) == 1
        assert record_of(cluster, "node1") == "LATEST"
        assert cluster.events("R") == before
        assert set_aside(cluster) == []
        assert "not yet safe" not in cluster.run(f"pcs resource create Next {SERVICE}").err


def test_node_attributes_of_the_serving_node_stay_beside_the_adopted_edits():
    with outdated() as cluster:
        store_record(cluster)
        go_on_alone(cluster, ["node2"], ["node1"], boots=1)
        plug_in(cluster, "node1")
        assert len(cluster.nodes_of("Later")) == 1
        assert [record_of(cluster, name) for name in ("node1", "node2")] == ["DISCONNECT", "LATEST"]
        assert set_aside(cluster) == ["node1"]


def test_edit_after_the_confirmation_still_wins():
    with outdated() as cluster:
        cluster.do(f"pcs resource create Mine {SERVICE}", on="node2")
        store_record(cluster)
        go_on_alone(cluster, ["node2"], ["node1"], boots=1)
        plug_in(cluster, "node1")
        assert "Mine" in resources(cluster, "node1")
        assert "Later" not in resources(cluster, "node1")
        assert set_aside(cluster) == ["node1"]


def test_change_that_only_one_of_three_disks_still_has_comes_back():
    with calm_cluster(is_empty=True) as cluster:
        cluster.do("pcs cluster stop node3", f"pcs resource create Later {SERVICE}")
        unplug(cluster, "node1")
        cluster.machine("node2").power_off("its disk is replaced")
        cluster.machine("node2").disk.wipe()
        cluster.machine("node2").written_cibs.clear()
        go_on_alone(cluster, ["node2", "node3"], ["node1"])
        plug_in(cluster, "node1")
        assert len(cluster.nodes_of("Later")) == 1
        assert set_aside(cluster) == []


def test_repeated_change_is_not_refused_while_an_absent_node_may_bring_it_back():
    with outdated() as cluster:
        daemon, answers = cluster.machine("node2").daemon, []
        request = Configure(
            based_on="earlier",
            configuration=daemon.replica.configuration,
            origin=ChangeOrigin(),
            is_repeated=True,
        )
        daemon.submit(RequestId("again"), request, answers.append)
        cluster.wait(2)
        assert [each.outcome for each in answers] == [Outcome.UNKNOWN]


def test_change_of_the_last_of_three_nodes_outlasts_a_start_of_the_others():
    with calm_cluster(is_empty=True, quorum_device="lms") as cluster:
        cluster.do("pcs cluster stop node2 node3 --force", f"pcs resource create Later {SERVICE}")
        unplug(cluster, "node1")
        go_on_alone(cluster, ["node2", "node3"], ["node1"], boots=1)
        plug_in(cluster, "node1")
        assert len(cluster.nodes_of("Later")) == 1
        assert set_aside(cluster) == []


@pytest.mark.parametrize("victim", ["node1", "node2"])
def test_power_loss_during_the_adoption_loses_nothing(victim):
    with outdated() as cluster:
        cluster.machine("node1").unplugged -= 1
        cluster.machine("node1").power_on()
        while b'"Later"' not in cluster.machine("node2").daemon.replica.configuration:
            assert cluster.world.clock.now_ms < 600_000
            cluster.wait(0.001)
        cluster.machine(victim).power_off("a power cut")
        cluster.machine(victim).power_on()
        cluster.wait(90)
        assert len(cluster.nodes_of("Later")) == 1
        assert set_aside(cluster) == []


def test_change_forced_in_a_partition_loses_also_while_another_node_is_unseen():
    with calm_cluster(nodes=5, is_empty=True) as cluster:
        unplug(cluster, "node5")
        for machine in cluster.world.machines[:4]:
            machine.power_off("a power cut")
            machine.power_on()
        cluster.world.devices.trouble = "fail"
        cluster.wait(60)
        cluster.world.engine.cut([frozenset({1, 2, 3, 5}), frozenset({4})])
        cluster.wait(15)
        daemon = cluster.machine("node4").daemon
        root = parse_cib(daemon.replica.configuration)
        options, values = root.find("configuration/crm_config"), [("no-quorum-policy", "freeze")]
        add_set(root, options, "cluster_property_set", values, set_id="forced")
        request = Configure(
            based_on=daemon.replica.version,
            configuration=serialize(root),
            origin=ChangeOrigin(),
            is_forced=True,
        )
        cluster.world.judge.saw_question(request.configuration)
        daemon.submit(RequestId("forced"), request, lambda answer: None)
        cluster.wait(2)
        assert b'"forced"' in daemon.replica.configuration
        cluster.world.engine.heal()
        cluster.wait(20)
        assert b'"forced"' not in cluster.machine("node1").daemon.replica.configuration
        assert set_aside(cluster) == ["node4"]
