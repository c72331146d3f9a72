"""N1 and N2 accuse what has no reason in the world, and L6 and L7 can fail.

The tests act in place of the cluster manager: they stop services and reset machines themselves.
"""

from collections.abc import Callable, Iterator

import pytest
from calm_cluster import CalmCluster, calm_cluster

from paceline.replica.member.fencing import orders
from paceline.sim.admins.drills import Drills
from paceline.sim.faults import HOUR_MS, Fault


@pytest.fixture
def cluster() -> Iterator[CalmCluster]:
    with calm_cluster(is_empty=True) as cluster:
        cluster.world.harm.begin()
        cluster.change(
            "pcs resource create R ocf:heartbeat:Dummy", "pcs constraint location R prefers node1"
        )
        cluster.wait(5)
        yield cluster


def rules(cluster: CalmCluster) -> list[str]:
    return [violation.rule for violation in cluster.world.judge.violations]


def do_harm(cluster: CalmCluster) -> list[str]:
    cluster.world.services.stop("R", cluster.machine("node1").name)
    cluster.machine("node3").on_reset("reset")
    return rules(cluster)


@pytest.mark.parametrize(
    ("happen", "broken"),
    [
        (lambda cluster: cluster.machine("node3").kill_daemon(), ["N1", "N2"]),
        (lambda cluster: cluster.do("pcs property set batch-limit=2"), ["N2"]),
        (lambda cluster: cluster.machine("node3").freeze(), []),
    ],
    ids=["daemon-kill", "command", "freeze"],
)
def test_harm_needs_a_reason(
    cluster: CalmCluster, happen: Callable[[CalmCluster], object], broken: list[str]
) -> None:
    happen(cluster)
    assert do_harm(cluster) == broken


def test_reasons_end_when_the_cluster_has_come_to_rest(cluster: CalmCluster) -> None:
    cluster.machine("node3").power_off("crash")
    cluster.wait(70)
    assert cluster.fenced() == ["node3"]
    assert not rules(cluster)
    cluster.do("pcs cluster stop node3")
    cluster.wait(5)
    assert do_harm(cluster) == ["N1", "N2"]


def test_daemon_that_stays_away_is_a_reason_to_fence(cluster: CalmCluster) -> None:
    cluster.machine("node1").is_stack_wanted = False
    cluster.machine("node1").kill_daemon()
    cluster.wait(45)
    assert cluster.fenced() == ["node1"]
    assert not rules(cluster)


def drills(cluster: CalmCluster) -> Drills:
    world = cluster.world
    return Drills(world.operators, world.judge, world.services, world.clock)


def test_failover_drill_fails_if_failures_expire_at_once(cluster: CalmCluster) -> None:
    for machine in cluster.world.machines:
        machine.agents.wall_ms = lambda machine=machine: machine.wall_ms() - 3 * HOUR_MS
    drills(cluster).fail_over()
    assert rules(cluster) == ["L6"]


def test_lone_start_drill_fails_if_the_survivor_cannot_fence() -> None:
    with calm_cluster(nodes=2, quorum_device="ffsplit") as cluster:
        cluster.world.devices.trouble = "dead"
        drills(cluster).start_alone(*cluster.world.machines)
        assert rules(cluster) == ["L7"]


@pytest.mark.parametrize("has_daemon", [True, False])
def test_fencing_of_a_returned_node_is_needless_only_if_its_daemon_is_back(
    cluster: CalmCluster, monkeypatch: pytest.MonkeyPatch, has_daemon: bool
) -> None:
    world, lost = cluster.world, cluster.machine("node3")
    cluster.change("pcs stonith update power pcmk_delay_base=15s")
    monkeypatch.setattr(orders, "may_stay", lambda *_: False)
    world.engine.cut([frozenset({lost.node_id})])
    cluster.wait(5)
    if not has_daemon:
        monkeypatch.setattr(lost, "start_daemon", lambda: None)
        lost.kill_daemon()
    world.engine.heal()
    cluster.wait(20)
    assert cluster.fenced() == ["node3"]
    assert ("N6" in rules(cluster)) is has_daemon


def test_resource_that_stop_only_has_stopped_is_no_missed_work(cluster: CalmCluster) -> None:
    world, other = cluster.world, cluster.machine("node2")
    cluster.change("pcs resource meta R multiple-active=stop_only")
    (copy,) = world.services.copies_of("R")
    world.services.start("R", other.name, copy.life, copy.identity)
    cluster.change("pcs resource refresh R")
    assert cluster.nodes_of("R") == []
    world.judge.check_nothing_missed(world.machines, world.planner)
    assert "L2" not in rules(cluster)


def test_administrators_clean_up_a_failed_stop_that_holds_up_a_shutdown(
    cluster: CalmCluster,
) -> None:
    """The agent rejects the definition, so the node is not fenced: it waits for a cleanup."""
    world = cluster.world
    world.services.homes["R"] = "/srv/new"
    cluster.change("pcs resource refresh R")
    assert cluster.run("pcs cluster stop node1") is None
    assert cluster.nodes_of("R") == ["node1"] and not cluster.fenced()
    world.services.homes.clear()
    world.operators.stop_work()
    assert "does not end" in world.operators.repair()
    cluster.wait(10)
    assert cluster.machine("node1").daemon is None


def test_reboot_of_an_empty_remote_node_is_a_reason_to_fence_however_late_it_is_noticed() -> None:
    with calm_cluster(is_empty=True, remotes=1) as cluster:
        world = cluster.world
        world.harm.begin()
        (remote,) = world.remotes.values()
        world.harm.saw_fault(Fault(world.clock.now_ms, "remote-crash", (1,), 300))
        remote.power_off("crash")
        cluster.wait(8)
        remote.power_on()
        cluster.wait(30)
        assert cluster.fenced() == ["remote1"]
        assert not rules(cluster)


def test_late_reboot_of_a_remote_node_by_a_slow_device_is_a_reason_to_fence() -> None:
    with calm_cluster(is_empty=True, remotes=1) as cluster:
        cluster.world.harm.begin()
        cluster.wait(20)
        remote = cluster.machine("node1").remotes["remote1"]
        remote.power_off("an old request to a fence device")
        remote.power_on()
        cluster.wait(60)
        assert (cluster.fenced(), rules(cluster)) == (["remote1"], [])


def test_fail_count_that_has_expired_may_go_with_a_restart(cluster: CalmCluster) -> None:
    """Its failure is no longer in the history, so it stays until the newer results are old too."""
    cluster.change("pcs resource update R op monitor interval=2s meta failure-timeout=60s")
    cluster.world.services.stop("R", cluster.machine("node1").name, what="died")
    cluster.wait(40)
    cluster.change("pcs resource disable R")
    for agent in ("Stateful", "Dummy"):
        cluster.change(f"""cibadmin --modify --xml-text '<primitive id="R" type="{agent}"/>'""")
    cluster.change("pcs resource enable R")
    cluster.wait(25)
    assert "value=1" in cluster.do("crm_failcount --query -r R -N node1")
    cluster.machine("node1").kill_daemon()
    cluster.wait(15)
    assert "value=0" in cluster.do("crm_failcount --query -r R -N node1")
    assert not rules(cluster)


def test_remote_node_that_leaves_is_not_taken_again_before_its_service_ends(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("paceline.sim.remotes.LEAVING_LOOK_US", 5_000_000)
    with calm_cluster(is_empty=True, remotes=1) as cluster:
        remote = cluster.machine("node1").remotes["remote1"]
        taken: list[object] = []
        remote.on_taken = lambda: taken.append(remote.hold)
        remote.suffer(Fault(at_ms=0, kind="remote-leave", nodes=(1,), lasts_ms=60_000), ())
        cluster.wait(10)
        assert (taken, remote.is_serving) == ([], False)
