"""A leftover holds back what may be its service, and not a resource that has run beside it."""

import pytest
from calm_cluster import calm_cluster

from paceline.sim.agents import Trouble

VOLUME = "ocf:heartbeat:LVM-activate vg_access_mode=system_id"
EDIT = ("pcs resource unmanage A", "pcs resource update A tag=new")


def create(name, volume, node, options=""):
    return (
        f"pcs resource create {name} {VOLUME} vgname={volume} {options}",
        f"pcs constraint location add at-{name} {name} {node} 50",
    )


@pytest.fixture
def cluster():
    with calm_cluster(is_empty=True) as cluster:
        cluster.push(*create("A", "a", "node1"), *create("R", "r", "node2"))
        cluster.change()
        yield cluster
        assert cluster.violations() == []


def crash(cluster, name):
    cluster.machine(name).power_off("a crash")
    cluster.machine(name).unplugged += 1
    cluster.wait(40)


@pytest.mark.parametrize(
    "lines",
    [
        EDIT,
        ("pcs node maintenance node1", "pcs resource update A vgname=b"),
        ("pcs property set stop-orphan-resources=false", "pcs resource delete A --force"),
        (
            "pcs property set stop-orphan-resources=false",
            "pcs resource delete A --force",
            f"pcs resource create Renamed {VOLUME} vgname=a --disabled meta is-managed=false",
        ),
    ],
    ids=["edited", "maintenance", "deleted", "renamed"],
)
def test_neighbour_fails_over(cluster, lines):
    cluster.push(*lines)
    crash(cluster, "node2")
    assert len(cluster.nodes_of("R")) == 1
    assert "R cannot start" not in cluster.run("paceline overview").out
    assert "stop A node1" not in cluster.events("A")


def test_neighbour_moves_in_the_same_change_and_restarts(cluster):
    cluster.push(*EDIT, "pcs resource ban R node2")
    cluster.change("pcs resource restart R")
    assert cluster.events("R").count("stop R node2") == 1
    assert cluster.nodes_of("R") in (["node1"], ["node3"])


def test_neighbour_that_was_stopped_before_the_edit_starts(cluster):
    cluster.change("pcs resource disable R")
    cluster.change(*EDIT, "pcs resource enable R")
    assert cluster.nodes_of("R") == ["node2"]


@pytest.mark.parametrize("is_clean", [False, True], ids=["killed", "stopped"])
def test_neighbour_is_remembered_when_all_daemons_restart(cluster, is_clean):
    cluster.change(*EDIT, "pcs resource disable R")
    if is_clean:
        # Only the other nodes' journals have node1's records.
        cluster.do("pcs cluster stop --all")
        cluster.do("pcs cluster start node2 node3 --wait=60", on="node2")
        cluster.do("pcs cluster start node1 --wait=60")
    else:
        for machine in cluster.world.machines:
            machine.kill_daemon()
    cluster.wait(20)
    cluster.change("pcs resource enable R")
    assert (cluster.nodes_of("A"), cluster.nodes_of("R")) == (["node1"], ["node2"])


def test_cloned_neighbour_restarts_on_the_node_of_the_leftover(cluster):
    cluster.change("pcs resource clone R")
    cluster.change(*EDIT, "pcs resource disable R-clone")
    cluster.change("pcs resource enable R-clone")
    assert cluster.nodes_of("R") == ["node1", "node2", "node3"]


@pytest.mark.parametrize(
    ("lines", "name"),
    [
        (("pcs resource update R vgname=a",), "R"),
        (create("New", "a", "node3"), "New"),
        (("pcs resource delete R --force", *create("R", "a", "node2")), "R"),
    ],
    ids=["swapped", "created", "recreated"],
)
def test_successor_waits_until_the_advice_is_followed(cluster, lines, name):
    cluster.push(
        "pcs resource unmanage A",
        "pcs resource update A vgname=r",
        *lines,
        f"pcs constraint location add blind {name} node1 -INFINITY resource-discovery=never",
    )
    cluster.change("pcs property set batch-limit=9")
    assert cluster.nodes_of(name) == []
    text = " ".join(cluster.run("paceline overview").out.split())
    assert f"{name} cannot start: A may be the same service" in text
    assert "paceline release A node1" in text
    cluster.world.services.stop("A", "node1")
    cluster.change("paceline release A node1 --yes")
    assert len(cluster.nodes_of(name)) == 1


def test_resource_that_was_only_configured_beside_the_leftover_waits(cluster):
    cluster.change(*create("New", "n", "node3", "--disabled"))
    cluster.change(*EDIT, "pcs resource enable New")
    assert cluster.nodes_of("New") == []


def test_address_fails_over_while_a_changed_one_waits_for_its_slow_server():
    with calm_cluster(is_empty=True) as cluster:
        cluster.push(
            "pcs resource create db-ip ocf:heartbeat:IPaddr2 ip=10.0.0.1 --group db",
            "pcs resource create slow ocf:heartbeat:Dummy op stop timeout=900s --group db",
            "pcs resource create web-ip ocf:heartbeat:IPaddr2 ip=10.0.0.2",
            "pcs constraint location db prefers node1=50",
            "pcs constraint location web-ip prefers node2=50",
        )
        cluster.change()
        cluster.machine("node1").agents.troubles[("slow", "stop")] = Trouble("linger", 1)
        cluster.do("pcs resource update db-ip ip=10.0.0.3")
        crash(cluster, "node2")
        assert cluster.nodes_of("web-ip") in (["node1"], ["node3"])
        assert "stop db-ip node1" not in cluster.events("db-ip")
        assert cluster.violations() == []


@pytest.mark.parametrize(
    ("old", "spelled", "other"),
    [
        ("10.0.0.1", "10.0.0.1", "10.0.0.2"),
        ("2001:db8::a", "2001:DB8::A", "2001:db8::b"),
        ("2001:0db8:0::a", "2001:db8::a", "2001:db8::b"),
    ],
)
def test_swapped_address_starts_only_after_its_former_holder_has_stopped(old, spelled, other):
    with calm_cluster(is_empty=True) as cluster:
        cluster.push(
            f"pcs resource create db-ip ocf:heartbeat:IPaddr2 ip={old} --group db",
            "pcs resource create slow ocf:heartbeat:Dummy op stop timeout=40s --group db",
            f"pcs resource create web-ip ocf:heartbeat:IPaddr2 ip={other}",
            "pcs constraint location db prefers node1=50",
            "pcs constraint location web-ip prefers node2=50",
        )
        cluster.change()
        cluster.machine("node1").agents.troubles[("slow", "stop")] = Trouble("linger", 1)
        cluster.push(
            f"pcs resource update db-ip ip={other}", f"pcs resource update web-ip ip={spelled}"
        )
        cluster.wait(15)
        assert "stop db-ip node1" not in cluster.events("db-ip")
        assert cluster.nodes_of("web-ip") == []
        cluster.wait(30)
        assert cluster.nodes_of("web-ip") == ["node2"]
        assert cluster.violations() == []
