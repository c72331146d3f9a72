"""What a cluster does when it starts without one of its nodes, and when that node returns."""

import pytest
from calm_cluster import calm_cluster

from paceline.replica.log.journal_records import decode_record
from paceline.replica.member.storage.recovery import recover
from paceline.sim.admins.drawing import Line
from paceline.sim.wiring import KEEPS_ALL, PLANTS

SERVICE = "ocf:heartbeat:Dummy"
STICKY = "pcs resource defaults update resource-stickiness=100"
PROMOTABLE = (
    "ocf:heartbeat:Stateful op monitor interval=10s role=Unpromoted"
    " monitor interval=9s role=Promoted promotable"
)


def unplug(cluster, *names):
    for name in names:
        cluster.machine(name).power_off("a power cut")
        cluster.machine(name).unplugged += 1


def plug_in(cluster, name):
    cluster.machine(name).unplugged -= 1
    cluster.machine(name).power_on()
    cluster.wait(90)


def set_aside(cluster):
    return [node for _, node, text in cluster.world.trace.lines if "copy-superseded" in text]


def resources(cluster, on):
    return cluster.do("crm_resource --list-raw", on=on).split()


@pytest.fixture
def alone():
    """node1 is back after a power cut, and node2 had acknowledged `Newer` without it."""
    with calm_cluster(nodes=2, is_empty=True, quorum_device="ffsplit") as cluster:
        cluster.change(
            STICKY, f"pcs resource create R {SERVICE}", f"pcs resource create P {PROMOTABLE}"
        )
        unplug(cluster, "node1")
        cluster.wait(60)
        cluster.do(f"pcs resource create Newer {SERVICE}", on="node2")
        unplug(cluster, "node2")
        plug_in(cluster, "node1")
        yield cluster


def test_node_with_a_quorum_device_fences_the_other_and_serves(alone):
    assert alone.fenced() == ["node1", "node2"]
    assert alone.nodes_of("R") == alone.nodes_of("P", is_promoted=True) == ["node1"]
    assert "read-only until node2 is back" in alone.run("paceline overview").out


def test_changes_are_refused_until_the_node_with_the_newer_ones_is_back(alone):
    for _ in range(2):
        end = alone.run(f"pcs resource create Mine {SERVICE}")
        assert end.status == 1
        assert "waiting for node2" in end.err
        assert "stonith confirm" in end.err
        alone.machine("node1").kill_daemon()
        alone.wait(30)
    before = alone.events("R")
    plug_in(alone, "node2")
    assert "Newer" in resources(alone, "node1")
    assert alone.events("R") == before
    assert set_aside(alone) == []
    alone.do(f"pcs resource create Mine {SERVICE}")
    assert alone.violations() == []


@pytest.mark.safety("0.7.0")
def test_forced_change_is_not_acknowledged_although_the_awaited_node_was_fenced(alone):
    end = alone.run("pcs resource delete R --force")
    assert end.status == 0
    assert "not yet safe" in end.err and "node2" in end.err
    alone.do("pcs status wait 30")
    plug_in(alone, "node2")
    assert set_aside(alone) == ["node1"]
    assert alone.violations() == []


def test_changes_after_a_confirmation_win_and_the_others_are_set_aside(alone):
    end = alone.run(
        Line(argv=("pcs", "stonith", "confirm", "node2", "--force"), vouches_off="node2")
    )
    assert "that only node2 had seen are set aside" in end.err
    end = alone.run(f"pcs resource create Mine {SERVICE}")
    assert (end.status, end.err.count("not yet safe")) == (0, 0)
    plug_in(alone, "node2")
    assert "Mine" in resources(alone, "node2")
    assert set_aside(alone) == ["node2"]


def test_later_changes_of_the_confirmed_node_are_reported_and_stay_on_its_disk(alone):
    confirm = Line(argv=("pcs", "stonith", "confirm", "node2", "--force"), vouches_off="node2")
    assert "start node2 only with a connection" in alone.run(confirm).err
    alone.do(f"pcs resource create Mine {SERVICE}")
    unplug(alone, "node1")
    plug_in(alone, "node2")
    alone.do(f"pcs resource create Late {SERVICE}", on="node2")
    plug_in(alone, "node1")
    assert set_aside(alone) == ["node2"]
    assert len(alone.nodes_of("R")) == len(alone.nodes_of("Mine")) == 1
    unplug(alone, "node2")
    (kept,) = recover(alone.machine("node2").disk.open(None, None)).superseded
    assert b'id="Late"' in decode_record(kept).state.configuration


@pytest.mark.safety("0.8.0")
@pytest.mark.parametrize(("one", "other"), [("node1", "node2"), ("node2", "node1")])
def test_returning_drbd_constraint_does_not_take_the_service_back(one, other):
    constraint = (
        '<rsc_location rsc="P-clone" id="drbd-fence-by-handler-data-P-clone">'
        '<rule role="Master" score="-INFINITY" id="rule">'
        f'<expression attribute="#uname" operation="ne" value="{one}" id="expression"/>'
        "</rule></rsc_location>"
    )
    with calm_cluster(nodes=2, is_empty=True, quorum_device="ffsplit") as cluster:
        cluster.change(f"pcs resource create P {PROMOTABLE}")
        unplug(cluster, other)
        cluster.wait(60)
        cluster.do(Line(argv=("cibadmin", "-C", "-o", "constraints", "-X", constraint)), on=one)
        cluster.do(f"pcs resource create Newer {SERVICE}", on=one)
        unplug(cluster, one)
        plug_in(cluster, other)
        confirm = Line(argv=("pcs", "stonith", "confirm", one, "--force"), vouches_off=one)
        cluster.do(confirm, on=other)
        cluster.wait(30)
        assert cluster.nodes_of("P", is_promoted=True) == [other]
        plug_in(cluster, one)
        assert cluster.nodes_of("P", is_promoted=True) == [other]
        assert "Newer" in resources(cluster, other)
        assert set_aside(cluster) == [one]
        unplug(cluster, other)
        cluster.wait(90)
        assert cluster.nodes_of("P", is_promoted=True) == []


@pytest.mark.parametrize("forgets", [False, True])
def test_change_is_lost_only_if_a_node_forgets_that_it_met_the_other(forgets):
    wiring = PLANTS["forgotten-promise"].wiring if forgets else KEEPS_ALL
    with calm_cluster(nodes=2, is_empty=True, quorum_device="ffsplit", wiring=wiring) as cluster:
        cluster.do("pcs cluster stop node2 --force")
        cluster.wait(60)
        unplug(cluster, "node2")
        cluster.do(f"pcs resource create First {SERVICE}")
        plug_in(cluster, "node2")
        unplug(cluster, "node1")
        cluster.wait(60)
        cluster.do(f"pcs resource create Second {SERVICE}", on="node2")
        unplug(cluster, "node2")
        plug_in(cluster, "node1")
        assert cluster.run(f"pcs resource create Third {SERVICE}").status == (0 if forgets else 1)
        plug_in(cluster, "node2")
        acknowledged = {"First", "Second", *["Third"] * forgets}
        assert bool(acknowledged - {*resources(cluster, "node1")}) == forgets


def rebuild_without_node3(cluster):
    cluster.change(STICKY, f"pcs resource create Old {SERVICE}")
    for _ in range(3):
        cluster.do("pcs cluster stop --all", "pcs cluster start --all --wait=60")
    cluster.do("pcs cluster cib /root/backup.xml", "pcs cluster stop --all")
    unplug(cluster, "node3")
    for name in ("node1", "node2"):
        cluster.machine(name).disk.wipe()
    cluster.do("pcs cluster start node1 node2")
    cluster.wait(10)
    cluster.do(Line(argv=("pcs", "stonith", "confirm", "node3", "--force"), vouches_off="node3"))


@pytest.mark.safety("0.4.0")
def test_old_node_does_not_overwrite_a_rebuilt_cluster():
    with calm_cluster(is_empty=True) as cluster:
        rebuild_without_node3(cluster)
        cluster.do("pcs cluster cib-push /root/backup.xml --config")
        cluster.change(f"pcs resource create Later {SERVICE}")
        plug_in(cluster, "node3")
        assert "Later" in resources(cluster, "node3")
        assert len(cluster.events("Later")) == 1
        assert set_aside(cluster) == ["node3"]


def test_old_node_restores_a_cluster_that_was_left_blank():
    with calm_cluster(is_empty=True) as cluster:
        rebuild_without_node3(cluster)
        for _ in range(20):
            cluster.machine("node2").kill_daemon()
            cluster.wait(5)
        plug_in(cluster, "node3")
        assert "Old" in resources(cluster, "node1")
        assert set_aside(cluster) == []


@pytest.mark.parametrize("on", ["node1", "node2"])
def test_node_that_refuses_changes_ends_the_restart_that_a_power_cut_has_interrupted(on):
    with calm_cluster(nodes=2, is_empty=True, quorum_device="ffsplit") as cluster:
        cluster.change(STICKY, f"pcs resource create R {SERVICE}")
        restart = Line(argv=("pcs", "resource", "restart", "R"))
        cluster.world.operators.type(restart, cluster.machine(on))
        while cluster.nodes_of("R"):
            cluster.wait(0.005)
        unplug(cluster, "node1")
        cluster.wait(60)
        cluster.do(f"pcs resource create Newer {SERVICE}", on="node2")
        unplug(cluster, "node2")
        plug_in(cluster, "node1")
        assert cluster.nodes_of("R") == ["node1"]
        assert "waiting for node2" in cluster.run(f"pcs resource create Mine {SERVICE}").err
        plug_in(cluster, "node2")
        assert "Newer" in resources(cluster, "node1")
        assert (cluster.nodes_of("R"), cluster.violations()) == (["node1"], [])


@pytest.mark.safety("0.7.0")
def test_fencing_without_quorum_does_not_give_up_the_changes_of_its_target():
    with calm_cluster(nodes=2, is_empty=True, quorum_device="ffsplit") as cluster:
        engine, first = cluster.world.engine, cluster.machine("node1")
        cluster.change("pcs property set no-quorum-policy=ignore")
        unplug(cluster, "node1")
        cluster.wait(60)
        cluster.do(f"pcs resource create Newer {SERVICE}", on="node2")
        unplug(cluster, "node2")
        first.unplugged -= 1
        first.power_on()
        while not engine.is_up(first.node_id):
            cluster.wait(0.01)
        engine.veto(first.node_id, is_vetoed=True)
        cluster.wait(90)
        assert cluster.fenced() == ["node1", "node2"]
        engine.veto(first.node_id, is_vetoed=False)
        cluster.wait(30)
        assert "waiting for node2" in cluster.run(f"pcs resource create Mine {SERVICE}").err
        plug_in(cluster, "node2")
        assert "Newer" in resources(cluster, "node1")
        assert set_aside(cluster) == []
