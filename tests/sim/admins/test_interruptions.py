"""Commands that change something in order to change it back, killed or overtaken at every step.

The judge knows nothing of how a temporary change is stored. It compares the settings and the
running services with those of a cluster on which only the lasting commands were typed.
"""

import shlex
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cache
from itertools import count

import pytest
from tests.sim.admins.calm_cluster import CalmCluster, calm_cluster

from paceline.cib.diff.carry_over import Settings, settings_of
from paceline.cib.tree import get_section, parse_cib
from paceline.sim.admins.drawing import Line
from paceline.sim.admins.operators import Job
from paceline.sim.admins.process import Breakpoint

OPERATIONS = "op monitor interval=10s"
SET_UP = (
    f"pcs resource create ip ocf:heartbeat:Dummy {OPERATIONS} group site",
    f"pcs resource create web ocf:heartbeat:Dummy {OPERATIONS} meta target-role=Started group site",
    f"pcs resource create cache ocf:heartbeat:Dummy {OPERATIONS} clone",
    "pcs resource defaults update resource-stickiness=100",
    "pcs constraint location site prefers node1=50",
    "pcs resource ban site node3",
)
RESOURCES = ("ip", "web", "cache")
TEMPORARY = (
    "pcs resource restart web",
    "pcs resource move site",
    "pcs resource restart site",
    "pcs resource restart cache-clone node2",
    "crm_resource --restart -r ip",
    "pcs resource move site node2",
)
LASTING = (
    "pcs resource disable web",
    "crm_resource -r site --meta -p target-role -v Stopped",
    "pcs resource meta ip priority=5",
    "pcs resource ban site node1",
    "pcs resource ban cache-clone node2",
    "pcs constraint location site avoids node1",
)
Outcome = tuple[Settings, dict[str, int]]


def sample(cases: list[tuple[str, str]], *short: int) -> list[object]:
    """Return the cases, of which only those at these places are in the default suite."""
    return [
        pytest.param(*case, marks=() if place in short else pytest.mark.long)
        for place, case in enumerate(cases)
    ]


@contextmanager
def site() -> Iterator[CalmCluster]:
    with calm_cluster(is_empty=True) as cluster:
        cluster.push(*SET_UP)
        cluster.change()
        assert cluster.nodes_of("web") == ["node1"]
        yield cluster


def outcome_of(cluster: CalmCluster) -> Outcome:
    root = parse_cib(cluster.do("pcs cluster cib", on="node2").encode())
    get_section(root, "crm_config").clear()  # The simulator's markers, and the cluster's own.
    assert cluster.violations() == []
    return settings_of(root), {name: len(cluster.nodes_of(name)) for name in RESOURCES}


@cache
def expected_after(*lines: str) -> Outcome:
    with site() as cluster:
        cluster.change(*lines)
        return outcome_of(cluster)


def at_each_step(line: str) -> Iterator[tuple[int, CalmCluster, Job]]:
    """Yield a new cluster for each step, with the command held on node1 before that step."""
    for step in count(1):
        with site() as cluster:
            job = cluster.world.operators.type(
                Line(argv=tuple(shlex.split(line))), cluster.machine("node1")
            )
            held = job.process.breakpoint = Breakpoint(step)
            while job.process.is_alive and not held.is_reached:
                cluster.wait(0.01)
            if not held.is_reached:
                assert job.end is not None
                assert (job.end.status, step > 3) == (0, True), job.end.err
                return
            yield step, cluster, job


def kill_process(cluster: CalmCluster, job: Job) -> None:
    job.process.kill()


def kill_with_daemon(cluster: CalmCluster, job: Job) -> None:
    job.process.kill()
    cluster.machine("node1").kill_daemon()


def crash_node(cluster: CalmCluster, job: Job) -> None:
    """The services must be back before the node is."""
    machine = cluster.machine("node1")
    machine.power_off("crashed")
    machine.unplugged += 1
    cluster.wait(40)
    assert cluster.nodes_of("web") == cluster.nodes_of("cache")[:1] == ["node2"]
    machine.unplugged -= 1
    machine.power_on()


def cycle_power(cluster: CalmCluster, job: Job) -> None:
    for name in ("node1", "node2", "node3"):
        cluster.machine(name).power_off("power cut")
        cluster.machine(name).power_on()


DEATHS: dict[str, Callable[[CalmCluster, Job], None]] = {
    each.__name__: each for each in (kill_process, crash_node, kill_with_daemon, cycle_power)
}


@pytest.mark.parametrize(
    ("line", "death"), sample([(line, death) for line in TEMPORARY for death in DEATHS], 1)
)
def test_killed_command_leaves_nothing_behind(line: str, death: str) -> None:
    for step, cluster, job in at_each_step(line):
        DEATHS[death](cluster, job)
        cluster.wait(40)
        assert outcome_of(cluster) == expected_after(), f"killed before step {step}"


@pytest.mark.parametrize(
    ("line", "other"), sample([(line, other) for line in TEMPORARY for other in LASTING], 0)
)
def test_change_of_a_colleague_stays(line: str, other: str) -> None:
    for step, cluster, job in at_each_step(line):
        cluster.do(other, on="node2")
        assert job.process.breakpoint is not None
        job.process.breakpoint.is_released = True
        cluster.wait(30)
        assert job.end is not None
        assert outcome_of(cluster) == expected_after(other), f"typed before step {step}"


def hold_in_place(cluster: CalmCluster, line: str, on: str = "node1") -> Job:
    """Start a command, and hold it as soon as its temporary change is in place."""
    job = cluster.world.operators.type(Line(argv=tuple(shlex.split(line))), cluster.machine(on))
    while not job.receipts.added:
        assert job.end is None, job.end
        cluster.wait(0.001)
    job.process.breakpoint = Breakpoint(0)
    cluster.wait(10)
    return job


def test_live_command_keeps_its_change_and_no_copy_of_the_configuration_has_it() -> None:
    with site() as cluster:
        cluster.do("pcs cluster cib /root/before.xml")
        job = hold_in_place(cluster, "pcs resource restart web", on="node2")
        cluster.do("pcs cluster cib /root/during.xml", "pcs resource enable web")
        cluster.change("pcs cluster cib-push /root/before.xml scope=resources")
        cluster.machine("node1").kill_daemon()
        cluster.wait(30)
        assert cluster.nodes_of("web") == []
        for line in ("paceline overview", "pcs why web"):
            said = " ".join(cluster.run(line).out.split())
            assert "web is being restarted by a command on node2" in said
            assert "resource enable" not in said
        assert "Stopped" not in cluster.do("pcs cluster export")
        job.process.kill()
        cluster.wait(10)
        events = cluster.events("web")
        cluster.change("pcs config undo")
        cluster.change("pcs cluster cib-push /root/during.xml scope=resources")
        assert (cluster.events("web"), outcome_of(cluster)) == (events, expected_after())


def test_killed_deletion_lets_the_resource_run_again() -> None:
    with site() as cluster:
        job = hold_in_place(cluster, "pcs resource delete web")
        assert cluster.nodes_of("web") == []
        job.process.kill()
        cluster.wait(10)
        assert outcome_of(cluster) == expected_after()


def test_second_move_is_refused_and_only_a_contradicting_ban_is_removed() -> None:
    with site() as cluster:
        job = hold_in_place(cluster, "pcs resource move site")
        assert "site is being moved by" in cluster.run("pcs resource move site node1").err
        (constraint,) = job.receipts.added
        assert "kill that process" in cluster.run(f"pcs constraint delete {constraint}").err
        job.process.kill()
        cluster.wait(5)
        cluster.do("pcs resource ban site node1")
        assert "cli-ban-site-on-node3" in cluster.run("pcs resource move site node3").err
        assert cluster.nodes_of("web") == ["node3"]
        assert cluster.do("pcs constraint --full").count("cli-ban-") == 1


def test_standby_of_a_fencing_test_is_apart_from_that_of_a_colleague() -> None:
    with site() as cluster:
        job = hold_in_place(cluster, "pcs stonith test node2 --yes --force")
        cluster.do("pcs cluster cib /root/during.xml", "crm_standby -N node2 -v on")
        job.process.kill()
        cluster.wait(5)
        assert cluster.nodes_of("cache") == ["node1", "node3"]
        cluster.change("pcs node unstandby node2")
        events = cluster.events("cache")
        cluster.change("pcs cluster cib-push /root/during.xml scope=nodes")
        assert (cluster.events("cache"), len(cluster.nodes_of("cache"))) == (events, 3)
