"""`plan`, `--dry-run` and `foresee` on a running cluster say what then really happens."""

import json
import re
from collections.abc import Iterator
from functools import partial

import pytest
from calm_cluster import CalmCluster, calm_cluster

from paceline.cib.tree import parse_cib
from paceline.commands.cluster.patch.order import drained
from paceline.commands.dispatch.run import Session
from paceline.display.status.view import view_of
from paceline.foresight.draining import objections_before
from paceline.foresight.lost_node import foresee_loss
from paceline.foresight.survey.faults import FaultKind, all_faults
from paceline.foresight.survey.play import play
from paceline.foresight.survey.ring import present_ring
from paceline.foresight.survey.steady import come_to_rest
from paceline.model.history import Timings
from paceline.model.snapshot import Snapshot
from paceline.sim.admins.shell import Shell
from paceline.sim.agents import Trouble

ALWAYS = 1_000_000


@pytest.fixture
def cluster() -> Iterator[CalmCluster]:
    with calm_cluster() as made:
        made.do("pcs resource defaults update resource-stickiness=100 failure-timeout=0")
        made.world.operators.network.hosts["node1"].write(
            "/part.yaml", "resources: {extra: {agent: 'ocf:heartbeat:Dummy'}}"
        )
        made.wait(10)
        yield made


def outages(text: str, condition: str = "") -> dict[str, str]:
    found = re.search(rf"^Expected outage{condition}:\n((?:  .*\n)+)", text + "\n", re.MULTILINE)
    assert found, text
    return dict(line.strip().split(": ", 1) for line in found[1].splitlines())


def node_of(cluster: CalmCluster, resource: str) -> str:
    (node,) = cluster.world.services.nodes_of(resource)
    return node


def refuse(cluster: CalmCluster, resource: str, *tasks: str, nodes: str = "123") -> None:
    for node in nodes:
        for task in tasks:
            cluster.machine(f"node{node}").agents.troubles[resource, task] = Trouble(
                "refuse", ALWAYS
            )


@pytest.mark.parametrize("line", ["plan /part.yaml", "apply /part.yaml --dry-run"])
def test_plan_shows_that_apply_stops_what_it_deletes(cluster: CalmCluster, line: str) -> None:
    out = cluster.do(f"pcs cluster {line}")
    assert {outages(out)[name] for name in "abcdkpmt"} == {"stays down"}
    assert f"  resource a, running on {node_of(cluster, 'a')}\n" in out
    assert "  fence device power\n" in out
    assert cluster.world.services.nodes_of("a")


def test_plan_has_the_outages_in_json(cluster: CalmCluster) -> None:
    told = json.loads(cluster.do("pcs cluster plan /part.yaml --output-format=json"))
    assert ("Stop", "a") in {(each["verb"], each["resource"]) for each in told["actions"]}
    assert ("a", None) in {(each["resource"], each["down_ms"]) for each in told["outages"]}


@pytest.mark.parametrize(
    ("is_terminal", "option", "answer", "is_asked", "is_applied"),
    [
        (True, "", "n", True, False),
        (True, "", "y", True, True),
        (True, "--yes", "n", False, True),
        (False, "", "n", False, True),
    ],
)
def test_apply_asks_only_on_a_terminal_before_it_deletes(
    cluster: CalmCluster,
    monkeypatch: pytest.MonkeyPatch,
    *,
    is_terminal: bool,
    option: str,
    answer: str,
    is_asked: bool,
    is_applied: bool,
) -> None:
    questions: list[str] = []

    def ask(_shell: Shell, prompt: str, *, is_secret: bool) -> str:
        questions.append(prompt)
        return answer

    monkeypatch.setattr(Shell, "ask", ask)
    monkeypatch.setattr(
        "paceline.sim.admins.shell.Session", partial(Session, is_terminal=is_terminal)
    )
    end = cluster.run(f"pcs cluster apply /part.yaml {option}")
    assert end is not None
    assert "  fence device power\n" in end.out
    assert (bool(questions), end.status == 0) == (is_asked, is_applied)
    assert bool(cluster.world.services.nodes_of("a")) is not is_applied


def test_restart_is_forecast_to_end_with_everything_running(cluster: CalmCluster) -> None:
    found = outages(cluster.do("pcs resource restart a --dry-run"))
    assert found.keys() == {"a", "b", "c"}
    assert "stays down" not in found.values()


def test_delete_interrupts_the_dependents_and_then_frees_them(cluster: CalmCluster) -> None:
    found = outages(cluster.do("pcs resource delete a --dry-run"))
    assert [name for name in "abc" if found[name] == "stays down"] == ["a"]


def test_cleanup_shows_the_outage_if_the_cause_is_still_there(cluster: CalmCluster) -> None:
    refuse(cluster, "b", "start")
    cluster.world.services.stop("b", node_of(cluster, "b"), what="died")
    cluster.wait(60)
    out = cluster.do("pcs resource cleanup b --dry-run")
    found = outages(out, " if b fails to start again on node., node., node.")
    assert found["b"] == "stays down"
    assert found["a"] != "stays down"
    assert "Expected outage: none" not in out


@pytest.mark.parametrize("on_fail", ["ignore", "block"])
def test_cleanup_shows_the_start_of_what_was_found_stopped_and_left_alone(cluster, on_fail):
    cluster.change(f"pcs resource update b op monitor interval=10s on-fail={on_fail}")
    cluster.world.services.stop("b", node_of(cluster, "b"), what="died")
    cluster.wait(30)
    assert cluster.nodes_of("b") == []
    out = cluster.do("pcs resource cleanup b --dry-run")
    cluster.change("pcs resource cleanup b")
    assert re.search(rf"[Ss]tart +b\b.*{node_of(cluster, 'b')}", out), out


def test_disabling_a_ping_clone_stops_what_needs_its_attribute(cluster: CalmCluster) -> None:
    cluster.do("pcs resource create ping ocf:heartbeat:ping clone")
    cluster.do(*(f"attrd_updater -N node{n} -n pingd -U 1" for n in "123"))
    cluster.do("pcs constraint location m rule score=-INFINITY 'not_defined pingd'")
    cluster.wait(10)
    assert outages(cluster.do("pcs resource disable ping-clone --dry-run"))["m"] == "stays down"


def test_starting_a_node_may_move_the_promoted_role(cluster: CalmCluster) -> None:
    cluster.do("pcs cluster stop node3")
    cluster.wait(10)
    out = cluster.do("pcs cluster start node3 --dry-run")
    assert "p (promoted)" in outages(out, " if p on node3 gets the highest promotion score")


def test_failed_fence_device_promises_no_recovery(cluster: CalmCluster) -> None:
    node = node_of(cluster, "a")
    refuse(cluster, "power", "start", "monitor")
    cluster.wait(90)
    end = cluster.run("paceline foresee --single --output-format=json")
    assert end is not None
    broken = [f for f in json.loads(end.out)["findings"] if f["code"] == "fence-device-broken"]
    assert [each["level"] for each in broken] == ["mistake"] * 3
    assert any(
        f"{node} cannot be fenced" in f["why"] and "a" in f["cases"][0]["lost"] for f in broken
    )
    assert outages(cluster.do(f"pcs stonith fence {node} --dry-run"))["a"] == "stays down"
    replica = cluster.machine("node1").daemon.replica
    now = Snapshot(
        configuration=cluster.world.planner.read(replica.configuration), status=replica.status()
    )
    panel = "\n".join(foresee_loss(now, node, present_ring(now), Timings()))
    assert f"{node} cannot be fenced" in panel
    assert outages(panel)["a"] == "stays down"


def test_fail_counts_that_leave_no_node_are_a_mistake(cluster: CalmCluster) -> None:
    refuse(cluster, "m", "start", "migrate_from")
    cluster.do("pcs node standby node3")
    cluster.wait(10)
    cluster.world.services.stop("m", node_of(cluster, "m"), what="died")
    cluster.wait(60)
    cluster.machine("node3").agents.troubles.clear()
    cluster.do("pcs node unstandby node3")
    cluster.wait(10)
    end = cluster.run("paceline foresee --only node3")
    assert end is not None
    assert "If node3 crashes: m stays down" in end.out
    assert "`paceline resource cleanup m`" in end.out


def test_foresee_fences_a_lost_node_of_a_running_cluster_once(cluster: CalmCluster) -> None:
    """Its activation records used to outlive the fencing, which added 25 fencings to the time."""
    node = node_of(cluster, "a")
    told = json.loads(cluster.do(f"paceline foresee --only {node} --output-format=json"))
    cases = [case for each in told["findings"] for case in each["cases"]]
    assert cases
    assert max(ms for case in cases for ms in case["away_ms"].values()) < 25_000


def test_resources_move_when_only_the_daemon_of_their_node_stops(cluster: CalmCluster) -> None:
    node = node_of(cluster, "a")
    cluster.do(f"pcs cluster stop {node} --pacemaker")
    cluster.wait(20)
    assert all(cluster.world.services.nodes_of(name) for name in "abc")
    assert not cluster.violations()


def test_resources_of_a_node_in_maintenance_are_recovered_after_its_fencing(
    cluster: CalmCluster,
) -> None:
    node = node_of(cluster, "a")
    cluster.do("pcs resource delete p", f"pcs node maintenance {node}")
    cluster.wait(10)
    cluster.machine(node).power_off("crash")
    cluster.machine(node).unplugged += 1
    cluster.wait(30)
    assert all(cluster.world.services.nodes_of(name) for name in "abc")


def test_all_forecasts_follow_an_attribute_that_an_agent_sets() -> None:
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        cluster.push(
            "pcs resource create flag ocf:pacemaker:attribute --force",
            "pcs resource create web ocf:heartbeat:Dummy",
            "pcs constraint location flag prefers node1=50",
            "pcs constraint location web rule score=-INFINITY opa-flag ne 1",
        )
        cluster.change("attrd_updater -n opa-flag -U 1 -N node1")
        assert node_of(cluster, "web") == "node1"
        replica = cluster.machine("node1").daemon.replica
        configuration = cluster.world.planner.read(replica.configuration)
        now = Snapshot(configuration=configuration, status=replica.status())
        emptied = drained(now, parse_cib(replica.configuration), "node1", ())
        node = view_of(now, updated_ms=0).node("node1")
        assert list(objections_before(now, emptied, node)) == []
        steady = come_to_rest(now, present_ring(now), Timings())
        (crash,) = (
            x
            for x in all_faults(steady, {})
            if x.kind is FaultKind.CRASH and "node1" in (x.subject, *x.nodes)
        )
        assert play(steady, (crash,)).effect.lost == ()
