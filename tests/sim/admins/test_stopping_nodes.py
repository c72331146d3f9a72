"""Nodes that are stopped together do not take over each other's services, and keep their quorum."""

import pytest
from calm_cluster import CalmCluster, calm_cluster

from paceline.cib.parse.document import read_configuration
from paceline.model.identifiers import RequestId
from paceline.model.snapshot import Snapshot
from paceline.ports.node_calls import Service
from paceline.problems.obstacles import obstacles
from paceline.replica.requests import Shutdown
from paceline.sim.admins import host
from paceline.sim.agents import Trouble


def with_web_on_node2(cluster: CalmCluster, monkeypatch: pytest.MonkeyPatch) -> None:
    """Run a service on the one node whose systemd reacts at once."""
    cluster.push(
        "pcs resource create web ocf:heartbeat:Dummy", "pcs constraint location web prefers node2"
    )
    cluster.wait(10)
    stop = host._Systemd._stop

    def stop_late(systemd: host._Systemd, service: Service) -> str:
        if systemd._machine.name != "node2":
            systemd._process.pause(8000)
        return stop(systemd, service)

    monkeypatch.setattr(host._Systemd, "_stop", stop_late)


@pytest.mark.parametrize("command", ["stop --all", "destroy --all --force"])
def test_service_does_not_move_when_all_nodes_stop(
    command: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    with calm_cluster(is_empty=True) as cluster:
        with_web_on_node2(cluster, monkeypatch)
        cluster.do(f"pcs cluster {command}")
        cluster.wait(60)
        assert cluster.events("web") == ["start web node2", "stop web node2"]
        assert not any(machine.daemon for machine in cluster.world.machines)
        assert not cluster.fenced()


def test_service_moves_straight_to_a_node_that_stays(monkeypatch: pytest.MonkeyPatch) -> None:
    with calm_cluster(is_empty=True, nodes=5) as cluster:
        with_web_on_node2(cluster, monkeypatch)
        cluster.change("pcs constraint location web prefers node3=20 node4=10")
        cluster.do("pcs cluster stop node2 node3")
        assert cluster.events("web") == ["start web node2", "stop web node2", "start web node4"]
        cluster.do("pcs cluster start node2 node3 --wait")
        cluster.wait(30)
        assert cluster.nodes_of("web") == ["node2"]


# ---- a daemon stays while its vote is needed ----

SLOW = "op stop timeout=40s"
CLUSTERS = {
    "three": {"has_watchdogs": True},
    "five": {"has_watchdogs": True, "nodes": 5},
    "quorum-device": {"has_watchdogs": True, "nodes": 4, "quorum_device": "ffsplit"},
}


def with_slow_stop(cluster: CalmCluster, trouble: str = "linger", options: str = SLOW) -> None:
    """Run `db` on node1, where its stop takes 36 s or has another trouble."""
    cluster.push(
        f"pcs resource create db ocf:heartbeat:Dummy {options}",
        "pcs constraint location db prefers node1",
    )
    cluster.change()
    cluster.machine("node1").agents.troubles["db", "stop"] = Trouble(trouble, 1)


def terminate(cluster: CalmCluster, name: str) -> None:
    """Do what `systemctl stop paceline` does."""
    cluster.machine(name).daemon.submit(RequestId("stop"), Shutdown(), lambda answer: None)


def rebooted(cluster: CalmCluster) -> list[str]:
    return [each.name for each in cluster.world.machines if each.boots > 1 or not each.is_on]


def running_daemons(cluster: CalmCluster) -> list[str]:
    return [each.name for each in cluster.world.machines if each.daemon]


@pytest.mark.parametrize(
    ("shape", "command"),
    [
        ("three", "stop --all"),
        pytest.param("five", "stop --all", marks=pytest.mark.long),
        pytest.param("quorum-device", "stop --all", marks=pytest.mark.long),
        ("three", "destroy --all --force"),
        ("three", "stop node1 node2 --force"),
        ("three", "stop node2 node3 --force"),
    ],
)
def test_slow_stop_ends_before_quorum_does(shape: str, command: str) -> None:
    with calm_cluster(is_empty=True, **CLUSTERS[shape]) as cluster:
        with_slow_stop(cluster)
        cluster.do(f"pcs cluster {command}")
        cluster.wait(60)
        assert cluster.events("db") == ["start db node1", "stop db node1"]
        assert rebooted(cluster) == []


@pytest.mark.parametrize("gap_s", [0, 3, 20])
def test_nodes_that_are_shut_down_one_by_one_wait_for_the_busy_one(gap_s: int) -> None:
    with calm_cluster(is_empty=True, has_watchdogs=True) as cluster:
        with_slow_stop(cluster)
        for name in ("node3", "node2", "node1"):
            terminate(cluster, name)
            cluster.wait(gap_s)
        cluster.wait(60)
        assert cluster.events("db") == ["start db node1", "stop db node1"]
        assert rebooted(cluster) == running_daemons(cluster) == []


def test_slow_demotion_ends_before_quorum_does() -> None:
    with calm_cluster(is_empty=True, has_watchdogs=True) as cluster:
        cluster.change(
            "pcs resource create db ocf:heartbeat:Stateful op demote timeout=40s promotable"
        )
        (primary,) = cluster.nodes_of("db", is_promoted=True)
        cluster.machine(primary).agents.troubles["db", "demote"] = Trouble("linger", 1)
        cluster.do("pcs cluster stop --all")
        assert cluster.events("db")[-1].startswith("stop")
        assert rebooted(cluster) == cluster.nodes_of("db") == []


def test_slow_stop_on_a_remote_node_ends_before_quorum_does() -> None:
    with calm_cluster(is_empty=True, has_watchdogs=True, remotes=1) as cluster:
        cluster.push(
            f"pcs resource create db ocf:heartbeat:Dummy {SLOW}",
            "pcs constraint location db prefers remote1",
        )
        cluster.change()
        cluster.world.remotes["remote1"].agents.troubles["db", "stop"] = Trouble("linger", 1)
        cluster.do("pcs cluster stop --all")
        assert cluster.events("db") == ["start db remote1", "stop db remote1"]
        assert rebooted(cluster) == []


def test_node_whose_vote_is_not_needed_leaves_at_once() -> None:
    with calm_cluster(is_empty=True, has_watchdogs=True, nodes=5) as cluster:
        with_slow_stop(cluster)
        terminate(cluster, "node1")
        cluster.do("pcs cluster stop node2")
        assert cluster.nodes_of("db") == ["node1"]


def test_restarting_daemon_counts_as_a_vote_that_stays() -> None:
    with calm_cluster(is_empty=True, has_watchdogs=True) as cluster:
        with_slow_stop(cluster)
        cluster.machine("node2").kill_daemon()
        terminate(cluster, "node3")
        cluster.wait(60)
        assert cluster.events("db") == ["start db node1"]


def test_last_node_keeps_its_services_with_freeze_and_no_watchdog() -> None:
    with calm_cluster(is_empty=True) as cluster:
        with_slow_stop(cluster)
        cluster.do(
            "pcs property set no-quorum-policy=freeze", "pcs cluster stop node2 node3 --force"
        )
        cluster.wait(60)
        assert cluster.events("db") == ["start db node1"]


@pytest.mark.parametrize(("nodes", "trouble"), [(2, "refuse"), (3, "refuse"), (3, "hang")])
def test_node_is_fenced_if_its_stop_fails_while_all_nodes_stop(nodes: int, trouble: str) -> None:
    with calm_cluster(is_empty=True, nodes=nodes) as cluster:
        with_slow_stop(cluster, trouble)
        cluster.machine("node1").unplugged += 1
        assert cluster.run("pcs cluster stop --all", on="node2") is not None
        assert cluster.fenced() == ["node1"]
        assert cluster.nodes_of("db") == running_daemons(cluster) == []


def test_stops_keep_their_order_across_nodes_with_suicide_as_the_policy() -> None:
    with calm_cluster(is_empty=True, nodes=5) as cluster:
        with_slow_stop(cluster)
        cluster.push(
            "pcs property set no-quorum-policy=suicide",
            "pcs resource create disk ocf:heartbeat:Dummy",
            "pcs constraint location disk prefers node2",
            "pcs constraint order stop db then stop disk symmetrical=false",
        )
        cluster.change()
        for machine in cluster.world.machines:
            terminate(cluster, machine.name)
        cluster.wait(60)
        assert cluster.events("db", "disk")[-2:] == ["stop db node1", "stop disk node2"]
        assert rebooted(cluster) == running_daemons(cluster) == []


@pytest.mark.parametrize("victim", ["node1", "node3"])
def test_wait_ends_although_a_node_dies_meanwhile(victim: str) -> None:
    with calm_cluster(is_empty=True, has_watchdogs=True) as cluster:
        with_slow_stop(cluster)
        for machine in cluster.world.machines:
            terminate(cluster, machine.name)
        cluster.wait(5)
        cluster.machine(victim).power_off("a crash")
        cluster.wait(60)
        assert rebooted(cluster) == [victim]
        assert cluster.nodes_of("db") == running_daemons(cluster) == []


@pytest.mark.parametrize(
    ("escalation", "waits_s"), [("40s", 40), pytest.param("2h", 25 * 60, marks=pytest.mark.long)]
)
def test_wait_for_a_blocked_stop_ends_with_a_clean_leave(escalation: str, waits_s: int) -> None:
    with calm_cluster(is_empty=True, has_watchdogs=True) as cluster:
        with_slow_stop(cluster, "refuse", f"{SLOW} on-fail=block")
        cluster.do(f"pcs property set shutdown-escalation={escalation}")
        for machine in cluster.world.machines:
            terminate(cluster, machine.name)
        cluster.wait(waits_s - 5)
        assert len(running_daemons(cluster)) == 3
        cluster.wait(30)
        assert [cluster.machine(name).leave.is_clean for name in ("node2", "node3")] == [True] * 2
        assert rebooted(cluster) == ["node1"]


def test_waiting_is_explained() -> None:
    with calm_cluster(is_empty=True, has_watchdogs=True) as cluster:
        with_slow_stop(cluster)
        for machine in cluster.world.machines:
            terminate(cluster, machine.name)
        cluster.wait(5)
        replica = cluster.machine("node2").daemon.replica
        lines = obstacles(
            Snapshot(
                configuration=read_configuration(replica.configuration), status=replica.status()
            )
        )
        assert "db: its stop on node1 is in progress." in lines
        assert "node2 stays until the other nodes have finished: they need its vote." in lines
