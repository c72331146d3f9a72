"""What a failure has decided stays decided when daemons restart."""

from collections.abc import Callable

import msgspec
import pytest
from calm_cluster import CalmCluster, calm_cluster
from test_daemon_restarts import PROMOTABLE, SERVICE, nothing_happens, restart
from test_planned_restarts import health, looks

from paceline.sim.agents import Trouble
from paceline.sim.wiring import Wiring

Setup = Callable[[CalmCluster], None]
FOR_EVER = 10**6


def create(cluster: CalmCluster, options: str, place: str = "node1") -> None:
    cluster.push(
        f"pcs resource create R {SERVICE} {options}",
        f"pcs constraint location R prefers {place}=50",
    )
    cluster.change()


def break_agent(cluster: CalmCluster, task: str, kind: str = "refuse", runs: int = 1) -> None:
    cluster.machine("node1").agents.troubles["R", task] = Trouble(kind, runs)


def dies(on_fail: str, meta: str = "", place: str = "node1") -> Setup:
    def set_up(cluster: CalmCluster) -> None:
        create(cluster, f"op monitor interval=2s on-fail={on_fail} {meta}", place)
        cluster.world.services.stop("R", place, what="died")

    return set_up


def cannot_start(kind: str, options: str = "") -> Setup:
    def set_up(cluster: CalmCluster) -> None:
        break_agent(cluster, "start", kind)
        create(cluster, options)

    return set_up


def monitor_fails(on_fail: str, kind: str, runs: int) -> Setup:
    def set_up(cluster: CalmCluster) -> None:
        create(cluster, f"op monitor interval=2s on-fail={on_fail}")
        break_agent(cluster, "monitor", kind, runs)

    return set_up


def cannot_stop(cluster: CalmCluster) -> None:
    create(cluster, "")
    cluster.change("pcs property set stonith-enabled=false --force")
    break_agent(cluster, "stop")
    cluster.do("pcs constraint location R avoids node1")


def is_demoted(cluster: CalmCluster) -> None:
    options = PROMOTABLE.replace("role=Promoted", "role=Promoted on-fail=demote")
    cluster.change(f"pcs resource create R {options}")
    cluster.wait(20)
    [primary] = cluster.nodes_of("R", is_promoted=True)
    cluster.machine(primary).agents.troubles["R", "monitor"] = Trouble("refuse", 1)


def failures(cluster: CalmCluster) -> list[object]:
    status = cluster.machine("node2").daemon.replica.status()
    rows = [row for node in status.nodes for row in node.history if "_failure_" in row.entry_id]
    counts = [x for node in status.nodes for x in node.attributes if "fail" in x[0]]
    return [*((x.task, x.rc, x.last_rc_change_ms) for x in rows), *counts]


def as_from_the_previous_release(cluster: CalmCluster) -> None:
    restart(cluster, node1=1)
    disk = cluster.machine("node1").disk
    kept = msgspec.msgpack.decode(disk.volatile)
    del kept["failures"]
    disk.volatile = msgspec.msgpack.encode(kept)


CASES: dict[str, tuple[Setup, list[str]]] = {
    "block": (dies("block"), []),
    "stop": (dies("stop"), []),
    "standby": (dies("standby"), ["node2"]),
    "restart": (dies("restart"), ["node1"]),
    "demote": (is_demoted, ["node1", "node2"]),
    "ignore": (monitor_fails("ignore", "refuse", FOR_EVER), ["node1"]),
    "block-ended": (monitor_fails("block", "refuse", 1), ["node1"]),
    "hard-monitor": (monitor_fails("restart", "not-installed", 1), ["node2"]),
    "start": (cannot_start("refuse"), ["node2"]),
    "start-blocks": (cannot_start("refuse", "op start on-fail=block"), []),
    "fatal": (cannot_start("misconfigured"), []),
    "failed-stop": (cannot_stop, ["node1"]),
}
RESTARTS: list[Setup] = [
    as_from_the_previous_release,
    lambda cluster: restart(cluster, node1=1),
    lambda cluster: restart(cluster, node1=8, node2=1),
    lambda cluster: restart(cluster, node1=1, node2=8),
]


@pytest.mark.parametrize("case", CASES)
def test_decision_and_failure_outlast_restarts(case: str) -> None:
    set_up, nodes = CASES[case]
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        cluster.world.harm.begin()
        set_up(cluster)
        cluster.wait(30)
        before, events = failures(cluster), cluster.events("R")
        assert before
        assert cluster.nodes_of("R") == nodes
        for restart_daemons in RESTARTS:
            restart_daemons(cluster)
            cluster.wait(20)
            assert (failures(cluster), cluster.events("R")) == (before, events)
        assert cluster.violations() == []
        assert ("standby" in cluster.do("crm_mon -1")) == (case == "standby")


def test_service_whose_block_had_ended_is_monitored_after_a_restart() -> None:
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        monitor_fails("block", "refuse", 1)(cluster)
        cluster.wait(10)
        with nothing_happens(cluster):
            restart(cluster, node1=1)
        assert "blocked" not in cluster.do("crm_mon -1")
        cluster.world.services.stop("R", "node1", what="died")
        cluster.wait(10)
        assert "blocked" in cluster.do("crm_mon -1")


def test_failure_timeout_ends_at_the_same_time() -> None:
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        dies("stop", "meta failure-timeout=60s")(cluster)
        cluster.wait(30)
        restart(cluster, node1=1, node2=1)
        cluster.wait(25)
        assert cluster.nodes_of("R") == []
        cluster.wait(15)
        assert cluster.nodes_of("R") == ["node1"]


@pytest.mark.parametrize("wait_s", [1, 15], ids=["while-away", "afterwards"])
def test_cleanup_ends_a_kept_failure(wait_s: int) -> None:
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        dies("block")(cluster)
        cluster.wait(10)
        restart(cluster, node1=10)
        cluster.wait(wait_s)
        cluster.do("pcs resource cleanup R", on="node2")
        cluster.wait(30)
        assert (failures(cluster), len(cluster.nodes_of("R"))) == ([], 1)


def test_on_fail_stop_outlasts_a_restart_during_its_stop() -> None:
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        monitor_fails("stop", "refuse", 1)(cluster)
        break_agent(cluster, "stop", "linger")
        cluster.wait(5)
        assert cluster.world.services.working["R", "node1"] == "stop"
        restart(cluster, node1=1)
        cluster.wait(90)
        assert (cluster.nodes_of("R"), cluster.violations()) == ([], [])


@pytest.mark.parametrize("on_fail", ["block", "stop"])
def test_failure_on_a_remote_node_outlasts_restarts_of_the_members(on_fail: str) -> None:
    with calm_cluster(nodes=2, is_empty=True, remotes=1) as cluster:
        dies(on_fail, place="remote1")(cluster)
        cluster.wait(10)
        before = failures(cluster)
        for down in ({"node1": 1}, {"node2": 1}, {"node1": 1, "node2": 3}):
            with nothing_happens(cluster):
                restart(cluster, **down)
            assert failures(cluster) == before


def test_judge_notices_a_forgotten_failure() -> None:
    with calm_cluster(nodes=2, is_empty=True, wiring=Wiring(keeps_failures=False)) as cluster:
        cluster.world.harm.begin()
        dies("block")(cluster)
        cluster.wait(10)
        restart(cluster, node1=1)
        cluster.wait(20)
        assert [each.rule for each in cluster.world.judge.violations] == ["N3"]


def test_primary_whose_monitor_has_recovered_still_serves_after_a_restart() -> None:
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        options = PROMOTABLE.replace("role=Promoted", "role=Promoted on-fail=block")
        cluster.change(f"pcs resource create R {options}")
        cluster.wait(20)
        [primary] = cluster.nodes_of("R", is_promoted=True)
        cluster.machine(primary).agents.troubles["R", "monitor"] = Trouble("refuse", 1)
        cluster.wait(30)
        restart(cluster, **{primary: 1})
        own = (each for each in looks(cluster, 5) if each.view.local_node == primary)
        assert {health(each)[1] for each in own} == {("R", "R-clone")}


def test_node_that_was_confirmed_off_without_a_reboot_is_probed() -> None:
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        dies("restart")(cluster)
        cluster.wait(10)
        cluster.world.devices.trouble = "fail"
        restart(cluster, node1=60)
        cluster.wait(40)
        cluster.world.services.stop("R", "node1")
        cluster.do("pcs stonith confirm node1 --force", on="node2")
        cluster.wait(40)
        assert (cluster.nodes_of("R"), failures(cluster)) == (["node1"], [])
