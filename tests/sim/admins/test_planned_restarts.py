"""A daemon's announced restart is planned work: no problem, and true answers to load balancers."""

from collections.abc import Iterator

import pytest
from calm_cluster import CalmCluster, calm_cluster
from test_daemon_restarts import PROMOTABLE, create, restart

from paceline.cib.parse.document import read_configuration
from paceline.display.status.health import health_of
from paceline.model.health.problem import Problem, Severity, flattened
from paceline.model.restart import RESTART_ATTRIBUTE
from paceline.model.snapshot import Snapshot
from paceline.problems.finder import find_problems, known_from
from paceline.problems.known import Known
from paceline.sim.admins.drawing import Line
from paceline.sim.agents import Trouble

LOOK_S = 0.1


def upgrade(cluster: CalmCluster, **seconds_down: float) -> None:
    for name in seconds_down:
        status = cluster.machine(name).daemon.replica.status()
        life = next(each.incarnation for each in status.nodes if each.name == name)
        cluster.do(f"attrd_updater --private -n {RESTART_ATTRIBUTE} -U {life}", on=name)
    restart(cluster, **seconds_down)


def looks(cluster: CalmCluster, seconds: float) -> Iterator[Known]:
    """Yield each different state that a daemon with a view shows its clients."""
    seen = {}
    for _ in range(int(seconds / LOOK_S)):
        cluster.wait(LOOK_S)
        for replica in (x.daemon.replica for x in cluster.world.machines if x.daemon):
            status = replica.status_for_client(with_private=False, with_history=True)
            if status.coordinator and seen.get(status.local_node) != status.nodes:
                seen[status.local_node] = status.nodes
                configuration = read_configuration(replica.configuration)
                yield known_from(Snapshot(configuration=configuration, status=status))


def faults(known: Known) -> list[Problem]:
    return [each for each in flattened(find_problems(known)) if each.severity is not Severity.BUSY]


def health(known: Known) -> tuple[object, ...]:
    """A fence device and a connection really end with their daemon, and are started again."""
    found = health_of(known.view, known.view.local_node, find_problems(known))
    return found.problem, found.promoted, {*found.running} - {"power", "remote1"}


def set_up(cluster: CalmCluster) -> None:
    create(cluster, "node1")
    cluster.change(f"pcs resource create P {PROMOTABLE}")
    cluster.wait(20)


@pytest.mark.parametrize(
    ("nodes", "remotes", "down"),
    [
        (2, 0, {"node1": 3}),
        (2, 0, {"node2": 3}),
        (2, 0, {"node1": 1, "node2": 5}),
        (3, 0, {"node1": 6, "node2": 1, "node3": 3}),
        (2, 1, {"node1": 3}),
        (2, 1, {"node2": 3}),
        (2, 1, {"node1": 1, "node2": 5}),
    ],
    ids=str,
)
def test_nothing_is_reported_and_health_holds(nodes: int, remotes: int, down: dict) -> None:
    with calm_cluster(nodes=nodes, is_empty=True, remotes=remotes) as cluster:
        set_up(cluster)
        if remotes:
            create(cluster, "remote1", "far")
        healthy = {each.view.local_node: health(each) for each in looks(cluster, 1)}
        upgrade(cluster, **down)
        codes = set()
        for known in looks(cluster, 12):
            assert [(each.code, each.title) for each in faults(known)] == []
            assert health(known) == healthy[known.view.local_node]
            codes |= {each.code for each in find_problems(known)}
        assert "node-restarting" in codes
        assert cluster.run(f"attrd_updater -Q -A -n {RESTART_ATTRIBUTE}").status != 0


def test_refresh_is_no_outage() -> None:
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        set_up(cluster)
        cluster.do("crm_resource --refresh --force")
        assert [each.title for known in looks(cluster, 3) for each in faults(known)] == []


@pytest.mark.parametrize("clearing", ["--cleanup", "--refresh"])
def test_failed_primary_is_not_promoted_again_by_clearing_its_history(clearing: str) -> None:
    def promoted_after_clearing() -> tuple[str, ...]:
        line = Line(argv=("crm_resource", clearing, "-r", "P"))
        cluster.world.operators.type(line, machine)
        cluster.wait(3)
        replica = machine.daemon.replica
        status = replica.status_for_client(with_private=False, with_history=True)
        configuration = read_configuration(replica.configuration)
        known = known_from(Snapshot(configuration=configuration, status=status))
        return health_of(known.view, machine.name, ()).promoted

    with calm_cluster(nodes=2, is_empty=True) as cluster:
        cluster.change(f"pcs resource create P {PROMOTABLE}")
        machine = cluster.machine(*cluster.nodes_of("P", is_promoted=True))
        cluster.change("pcs resource unmanage P", f"crm_resource --fail -r P -N {machine.name}")
        machine.agents.troubles["P", "monitor"] = Trouble("hang", 1)
        assert not promoted_after_clearing()
        cluster.wait(30)
        assert promoted_after_clearing()
        machine.agents.troubles["P", "monitor"] = Trouble("hang", 1)
        assert promoted_after_clearing()  # The failure is over, so the record counts again.


def test_restart_that_takes_too_long_is_reported_before_the_node_is_fenced() -> None:
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        upgrade(cluster, node2=600)
        cluster.wait(20)
        assert "node2 is being upgraded" in cluster.do("paceline overview")
        cluster.wait(7)
        assert "not responding" in cluster.do("paceline overview")
        assert cluster.fenced() == []
        cluster.wait(20)
        assert cluster.fenced() == ["node2"]


def test_crash_after_an_upgrade_is_reported_at_once() -> None:
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        upgrade(cluster, node2=1)
        cluster.wait(10)
        restart(cluster, node2=10)
        cluster.wait(1)
        assert "not responding" in cluster.do("paceline overview")


def test_faults_during_the_restart_are_reported() -> None:
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        create(cluster, "node1")
        upgrade(cluster, node2=600)
        cluster.do("crm_resource --fail -r R -N node1")
        assert "resource-failed" in {x.code for known in looks(cluster, 2) for x in faults(known)}
        cluster.world.devices.trouble = "fail"
        cluster.machine("node2").power_off("a power cut")
        assert "node-lost" in {x.code for known in looks(cluster, 12) for x in faults(known)}
