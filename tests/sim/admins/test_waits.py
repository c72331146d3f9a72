"""A command waits for what it asked for, while an unrelated resource takes minutes to start."""

from collections.abc import Iterator

import pytest
from calm_cluster import CalmCluster, calm_cluster

from paceline.sim.agents import Trouble

DUMMY = "ocf:heartbeat:Dummy"
LONG_START = "op start timeout=900s"


def delay(cluster: CalmCluster, name: str, task: str, kind: str) -> None:
    """Let the next such operation take until its timeout (`hang`), or a part of that (`slow`)."""
    for machine in cluster.world.machines:
        machine.agents.troubles[(name, task)] = Trouble(kind, 1)


def create(cluster: CalmCluster, name: str, node: str, rest: str = "") -> None:
    cluster.do(
        f"pcs resource create {name} {DUMMY} {rest} --disabled",
        f"pcs constraint location {name} prefers {node}=50",
        f"pcs resource enable {name}",
    )
    cluster.wait(5)


def place(cluster: CalmCluster, name: str) -> str:
    end = cluster.run(f"crm_resource --locate --quiet -r {name}")
    assert end is not None
    return end.out.strip()


@pytest.fixture
def busy() -> Iterator[CalmCluster]:
    with calm_cluster() as cluster:
        create(cluster, "web", "node2")
        delay(cluster, "slow", "start", "hang")
        create(cluster, "slow", "node1", LONG_START)
        yield cluster
        assert cluster.violations() == []


def test_each_command_ends_when_its_own_work_is_done(busy: CalmCluster) -> None:
    for line, node in (
        ("resource disable web --wait", ""),
        ("resource enable web --wait=30", "node2"),
        ("resource restart web", "node2"),
        ("resource update web fake=1 --wait --force", "node2"),
        ("resource ban web node1 --wait", "node2"),
        ("node standby node2 --wait", "node3"),
        ("node unstandby node2 --wait", None),
        ("constraint location web avoids node2 --wait", "node3"),
        ("property set batch-limit=9 --wait", "node3"),
        ("resource meta web target-role=Stopped --wait", ""),
        (f"resource create other {DUMMY} --disabled --wait", ""),
    ):
        busy.do(f"pcs {line}")
        assert node in (None, place(busy, "web")), line
    assert busy.run("pcs status wait 5").status == 1, "the slow start is still under way"


def test_move_cleanup_and_delete_do_not_wait_for_others(busy: CalmCluster) -> None:
    busy.do("pcs resource meta web resource-stickiness=100", "pcs resource move web node3")
    assert place(busy, "web") == "node3"
    assert busy.run("pcs resource refresh web").err == ""
    busy.do("pcs resource delete web")
    assert "web" not in busy.do("pcs cluster cib --config")


@pytest.mark.parametrize(
    "line",
    [
        "resource enable slow",
        "resource meta slow priority=1",
        "node standby node1",
        "node maintenance node1",
        "property set stop-all-resources=true",
        "resource delete slow",
    ],
)
def test_work_that_was_under_way_counts_if_the_command_concerns_it(
    busy: CalmCluster, line: str
) -> None:
    end = busy.run(f"pcs {line} --wait=20")
    assert end.status == 1 and "in progress" in end.err


def test_slow_resource_that_would_be_balanced_elsewhere_is_not_awaited() -> None:
    with calm_cluster(nodes=2) as cluster:
        others = cluster.do("crm_resource --list-raw").split()
        tops = {each.partition(":")[0] for each in others}
        cluster.do("pcs property set stonith-enabled=false --force")
        cluster.do(f"pcs resource delete {' '.join(sorted(tops))} --classic")
        cluster.do("pcs resource defaults update resource-stickiness=0")
        cluster.do(f"pcs resource create a {DUMMY} --disabled --wait")
        delay(cluster, "slow", "start", "hang")
        cluster.do(f"pcs resource create slow {DUMMY} {LONG_START}")
        cluster.wait(5)
        cluster.do("pcs resource enable a --wait", "pcs resource disable a --wait")


def test_wait_covers_what_the_change_sets_off(busy: CalmCluster) -> None:
    busy.do(
        f"pcs resource create next {DUMMY} op start timeout=100s --disabled",
        "pcs constraint order web then next",
        "pcs resource disable web --wait",
        "pcs resource enable next",
    )
    delay(busy, "next", "start", "slow")
    busy.do("pcs resource enable web --wait")
    assert "Started" in busy.do("pcs resource status next")
    busy.do("pcs resource disable web --wait")
    delay(busy, "next", "start", "hang")
    busy.do("pcs resource enable web --wait=10")  # The named resource is right when time is up.
    assert "Started" not in busy.do("pcs resource status next")


@pytest.mark.parametrize("line", ["move web node3", "restart web", "cleanup web"])
def test_implicit_wait_covers_what_depends_on_the_resource(busy: CalmCluster, line: str) -> None:
    busy.do(
        f"pcs resource create next {DUMMY} op start timeout=100s --disabled",
        "pcs constraint order web then next",
        "pcs constraint colocation add next with web",
        "pcs resource meta web resource-stickiness=100",
        "pcs resource enable next --wait",
    )
    if line.startswith("cleanup"):
        busy.do("pcs resource meta web migration-threshold=1")
        busy.do("pcs constraint location web avoids node1 node3", "crm_resource -F -r web -N node2")
        busy.wait(20)
    delay(busy, "next", "start", "slow")
    busy.do(f"pcs resource {line} --wait=110")
    assert "Started" in busy.do("pcs resource status next")


@pytest.mark.parametrize("nodes", ["--all", ""])
def test_cluster_start_ends_when_the_nodes_are_online(nodes: str) -> None:
    with calm_cluster() as cluster:
        create(cluster, "slow", "node1", LONG_START)
        cluster.do("pcs constraint location slow prefers node1")
        cluster.do(f"pcs cluster stop {nodes}")
        delay(cluster, "slow", "start", "hang")
        end = cluster.run(f"pcs cluster start {nodes} --wait")
        assert end.status == 0 and "still starting" in end.err
        assert "Online: [ node1 node2 node3 ]" in cluster.do("pcs status")


def test_delete_outlasts_a_stop_of_more_than_a_minute() -> None:
    with calm_cluster() as cluster:
        create(cluster, "web", "node2", "op stop timeout=70s on-fail=ignore")
        delay(cluster, "web", "stop", "hang")
        began_ms = cluster.world.clock.now_ms
        cluster.do("pcs resource delete web")
        assert cluster.world.clock.now_ms - began_ms > 60_000


def test_restart_of_a_group_stops_a_member_with_its_own_target_role() -> None:
    with calm_cluster() as cluster:
        cluster.do(f"pcs resource create db {DUMMY} meta target-role=Started --group shop --wait")
        cluster.do("pcs resource restart shop --wait=60")
        assert "target-role=Started" in cluster.do("pcs resource config db")
        assert place(cluster, "db")


def test_crm_resource_stops_and_restarts_a_member_with_its_own_role(busy: CalmCluster) -> None:
    role = "--meta --set-parameter target-role --parameter-value"
    busy.do("pcs resource group add shop web", f"crm_resource -r web {role} Started")
    assert busy.do("crm_resource --restart -r shop -T 60s").strip() == "shop successfully restarted"
    assert place(busy, "web") == "node2"
    busy.do(f"crm_resource -r shop {role} Stopped")
    busy.wait(10)
    assert place(busy, "web") == ""
    assert busy.run("pcs status wait 5").status == 1, "the slow start is still under way"


@pytest.mark.parametrize("line", ["node standby node2", "resource ban web node2"])
def test_move_that_leaves_a_resource_stopped_says_so(line: str) -> None:
    with calm_cluster() as cluster:
        create(cluster, "web", "node2")
        create(cluster, "free", "node2")
        cluster.do("pcs constraint location web avoids node1 node3")
        end = cluster.run(f"pcs {line} --wait")
        assert end.status == 0
        assert "Warning: Resource 'web' is not running on any node" in end.err
        assert "free" not in end.err


def test_move_without_another_node_is_refused_before_the_resource_stops():
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        cluster.change("pcs node standby node2", "pcs resource create R ocf:heartbeat:Dummy")
        end = cluster.run("pcs resource move R")
        assert (end.status, cluster.events("R")) == (1, ["start R node1"])
        assert "no other node can run it" in end.err


def test_no_node_is_idle_after_a_recheck_has_halted_a_plan() -> None:
    """The next plan waits for the notifications, so nothing is in flight for a moment."""
    with calm_cluster() as cluster:
        cluster.do(f"pcs resource create web {DUMMY} op stop timeout=10s clone notify=true")
        cluster.change("pcs resource meta web-clone clone-max=2")
        cluster.do("pcs property set cluster-recheck-interval=7s")
        old = cluster.nodes_of("web")[0]
        delay(cluster, "web", "stop", "linger")
        cluster.do(f"pcs resource ban web-clone {old}")
        cluster.wait(8)
        while not any(each.daemon.replica.is_idle() for each in cluster.world.machines):
            cluster.wait(0.001)
        assert len(set(cluster.nodes_of("web")) - {old}) == 2


def test_commands_do_not_wait_for_the_plan_after_a_slow_stop_of_another_group() -> None:
    with calm_cluster() as cluster:
        create(cluster, "web", "node2")
        cluster.change(
            f"pcs resource create disk {DUMMY} --group db",
            f"pcs resource create slow {DUMMY} op stop timeout=900s --group db",
            "pcs resource meta db resource-stickiness=100",
            "pcs resource meta web resource-stickiness=100",
        )
        delay(cluster, "slow", "stop", "linger")
        cluster.do("pcs resource disable db", "pcs resource restart web")
        cluster.do("pcs resource move web node3")
        assert place(cluster, "web") == "node3"
        assert cluster.nodes_of("slow"), "the slow stop is still under way"
