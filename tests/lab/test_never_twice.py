"""On real nodes, no restart of a daemon and no fencing leaves a second copy of a service.

The cases that need no real process run on virtual time, in `test_no_second_copy.py`.
"""

from collections.abc import Iterator

import pytest
from tests.harness.labs import CheckedLab
from watched_cluster import DAEMON_PID, SERVICE, WatchedCluster

pytestmark = [pytest.mark.lab, pytest.mark.long, pytest.mark.expects("paceline")]


@pytest.fixture(scope="module")
def shared() -> Iterator[WatchedCluster]:
    with CheckedLab("twice", nodes=3) as lab:
        yield WatchedCluster(lab)


@pytest.fixture
def cluster(shared: WatchedCluster) -> Iterator[WatchedCluster]:
    """An empty cluster. Each test ends with all nodes online."""
    shared.begin()
    yield shared
    shared.empty()
    check(shared)


def check(cluster: WatchedCluster) -> None:
    cluster.check_never_twice()
    cluster.check_interlock_was_not_needed()


def wait_for_new_plan(cluster: WatchedCluster) -> None:
    """Wait until a plan that was made from now on has probed a new resource."""
    cluster.run(f"pcs resource create marker {SERVICE} --disabled")
    cluster.wait(lambda: cluster.times("marker", "absent"), "a new plan")


# ---- a node leaves cleanly while a service runs on ----


@pytest.mark.parametrize("is_orderly", [False, True], ids=["killed", "stopped"])
@pytest.mark.safety("0.4.0")
def test_node_that_left_is_remembered_when_all_other_daemons_restart(
    cluster: WatchedCluster, is_orderly: bool
) -> None:
    cluster.create("R", "worker2")
    # With fencing on, start-up fencing would hide a forgotten record.
    cluster.change("pcs property set stonith-enabled=false; pcs node maintenance worker2")
    cluster.change("pcs cluster stop worker2")
    if is_orderly:
        cluster.run("pcs cluster stop --all; pcs cluster start worker1 worker3")
    else:
        for signal in ("STOP", "KILL"):
            for node in ("worker1", "worker3"):
                cluster.run(f"kill -{signal} $({DAEMON_PID})", node)
    online = "Online: [ worker1 worker3 ]"
    cluster.wait(lambda: online in cluster.run("pcs status --classic || true"), "the restart")
    wait_for_new_plan(cluster)
    cluster.settle()
    check(cluster)

    cluster.run("pcs cluster start worker2 --wait=60; pcs node unmaintenance worker2")
    cluster.wait_online()
    assert len(cluster.times("R", "starting")) == 1


@pytest.mark.expects("node loss")
def test_node_is_fenced_first_when_maintenance_mode_ends_without_it(
    cluster: WatchedCluster,
) -> None:
    cluster.create("R", "worker2")
    cluster.change("pcs property set maintenance-mode=true")
    cluster.change("pcs cluster stop worker2")
    assert cluster.fenced() == []
    cluster.change("pcs property set maintenance-mode=false")
    check(cluster)
    assert cluster.fenced() == ["worker2"]
    cluster.lab.boot_fenced("worker2")
    cluster.wait_online()
    assert len(cluster.nodes_of("R")) == 1


# ---- no probe can find what was started ----


@pytest.mark.parametrize(
    "blindness",
    [
        "pcs constraint location add quiet R worker2 0 resource-discovery=never",
        "pcs property set enable-startup-probes=false",
    ],
    ids=["resource-discovery", "enable-startup-probes"],
)
@pytest.mark.safety("0.2.0")
def test_restarted_daemon_remembers_a_service_that_is_not_probed(
    cluster: WatchedCluster, blindness: str
) -> None:
    cluster.create("R", "worker2", "meta resource-stickiness=100")
    cluster.change(f"{blindness}; pcs constraint location R prefers worker1=60")
    cluster.kill_daemon("worker2")
    cluster.start_daemon("worker2")
    check(cluster)
    assert len(cluster.nodes_of("R")) == 1


def test_restarted_daemon_remembers_a_service_whose_probe_says_not_installed(
    cluster: WatchedCluster,
) -> None:
    cluster.create("R", "worker2")
    cluster.kill_daemon("worker2")
    cluster.misbehave("worker2", "R", "missing monitor")
    cluster.start_daemon("worker2")
    cluster.behave("worker2", "R")
    check(cluster)
    assert cluster.nodes_of("R") in (["worker1"], ["worker3"])


def test_old_service_is_stopped_when_a_parameter_changes_while_the_daemon_is_down(
    cluster: WatchedCluster,
) -> None:
    cluster.create("R", "worker2", "key=old")
    cluster.kill_daemon("worker2")
    cluster.push("pcs resource update R key=new; pcs constraint location R prefers worker1=60")
    cluster.start_daemon("worker2")
    check(cluster)
    assert cluster.services() == ["Service:new on worker1"]


def test_stop_that_died_with_its_daemon_is_repeated(cluster: WatchedCluster) -> None:
    cluster.create("R", "worker2")
    cluster.misbehave("worker2", "R", "linger stop")
    cluster.run("pcs node standby worker2")
    cluster.wait(lambda: cluster.times("R", "linger-stop"), "the stop")
    cluster.run(f"kill -9 $({DAEMON_PID})", "worker2")
    cluster.wait(lambda: len(cluster.times("R", "linger-stop")) == 2, "the second stop")
    assert cluster.nodes_of("R") == ["worker2"]
    cluster.behave("worker2", "R")
    cluster.settle()
    assert (cluster.fenced(), cluster.nodes_of("R") in (["worker1"], ["worker3"])) == ([], True)


# ---- the service gets another id, or another definition ----


def test_recreated_service_waits_for_the_node_that_left_it_running(cluster: WatchedCluster) -> None:
    cluster.create("Old", "worker2", "key=vip")
    cluster.change("pcs node maintenance worker2; pcs cluster stop worker2")
    assert "paceline release Old worker2" in cluster.run("pcs resource delete Old 2>&1")
    cluster.change(f"pcs resource create New {SERVICE} key=vip")
    assert "New cannot start" in " ".join(cluster.run("pcs status").split())
    assert cluster.services() == ["Service:vip on worker2"]
    cluster.run("pcs cluster start worker2 --wait=60; pcs node unmaintenance worker2")
    cluster.wait_online()
    assert (len(cluster.services()), cluster.fenced()) == (1, [])


def test_restored_backup_stops_what_it_removes_first(cluster: WatchedCluster) -> None:
    cluster.create("Old", "worker2", "key=vip")
    cluster.change("pcs config backup /root/old.tar.bz2 --force; pcs resource delete Old")
    cluster.create("New", "worker1", "key=vip")
    cluster.misbehave("worker1", "New", "linger stop")
    cluster.run("pcs config restore /root/old.tar.bz2")
    cluster.wait(lambda: cluster.times("New", "linger-stop"), "the stop")
    wait_for_new_plan(cluster)
    assert cluster.services() == ["Service:vip on worker1"]
    cluster.behave("worker1", "New")
    cluster.settle()
    assert cluster.services() == ["Service:vip on worker2"]


def test_application_that_was_moved_in_maintenance_is_adopted(cluster: WatchedCluster) -> None:
    cluster.run("mkdir /srv/v1", "worker2")
    cluster.create("R", "worker2", "home=/srv/v1")
    cluster.change("pcs property set maintenance-mode=true")
    cluster.run("mv /srv/v1 /srv/v2", "worker2")
    cluster.run("pcs resource update R home=/srv/v2; pcs resource refresh")
    cluster.change("pcs property set maintenance-mode=false")
    assert "Started worker2" in cluster.run("pcs resource status R")
    assert (cluster.fenced(), cluster.times("R", "stopping")) == ([], [])


# ---- a node disappears from the configuration ----

DELETE_WORKER3 = """
    pcs constraint delete prefer-R
    cibadmin --delete --xml-text '<node id="3" uname="worker3"/>'
"""


def test_service_stays_when_an_older_cib_lacks_the_node_whose_daemon_is_down(
    cluster: WatchedCluster,
) -> None:
    cluster.create("R", "worker3", "meta resource-stickiness=100")
    cluster.kill_daemon("worker3")
    cluster.push(DELETE_WORKER3)
    wait_for_new_plan(cluster)
    check(cluster)
    cluster.start_daemon("worker3")
    assert len(cluster.nodes_of("R")) == 1
