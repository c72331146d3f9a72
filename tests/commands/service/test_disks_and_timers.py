"""A web service with a disk, and timers that run only on the active node."""

import json

import pytest
from tests.commands.service.hosts_with_drbd import Drbd
from tests.commands.service.hosts_with_servers import DISK, RUNNING
from tests.commands.service.test_add import NODES, WEB, Cluster, mistakes
from tests.commands.service.test_needs import DB, watch, where
from tests.commands.service.test_update import members

from paceline.model.service.decision import find_decision
from paceline.ports.host_calls import DiskState, HostChanged, PathKind, PathState, UnitState

UPLOADS = f"--device {DISK} --directory /srv/uploads --without-fencing"
TARGET = "/etc/systemd/system/paceline-timer-cron.target"
INSTALLED = UnitState(is_installed=True)


@pytest.fixture
def cluster(tmp_path):
    cluster = Cluster(tmp_path)
    for system in map(cluster.system, NODES):
        system.disks[DISK] = DiskState(size_bytes=1 << 30, content="ext4", uuid="1")
        system.paths[DISK] = PathState(kind=PathKind.BLOCK_DEVICE)
        system.units |= {"cron.timer": RUNNING, "cron.service": INSTALLED}
        system.units |= {"mail.timer": INSTALLED, "mail.service": INSTALLED}
    return cluster


def answer(cluster, program, nodes=NODES, **result):
    for system in map(cluster.system, nodes):
        system.run = lambda x: HostChanged(**result) if x.argv[0] == program else HostChanged()


def test_disk_is_mounted_before_the_server_and_is_kept(cluster):
    # The configuration names the disk's content, which no node has yet, and a standby never has.
    answer(cluster, "apache2ctl", status=1, err="DocumentRoot '/srv/uploads/a' is not a directory")
    cluster.run(f"{WEB} {UPLOADS}")
    assert members(cluster) == ["web-fs", "web-ip", "web-server"]
    assert "/srv/uploads" in cluster.changes("node2")
    cluster.run("paceline service verify web")
    cluster.run("paceline service update web --address 192.168.222.29")
    assert "fstype=ext4" in cluster.run("pcs resource config web-fs")
    del cluster.system("node2").paths[DISK]
    assert f"{DISK} is missing on node2" in cluster.run("paceline service verify web", 1)
    assert f"The data on {DISK} was kept." in cluster.run("paceline service remove web")


@pytest.mark.safety("0.5.0")
def test_file_system_on_drbd_is_seen_in_spite_of_a_stale_cache(cluster):
    for name in NODES:
        Drbd(cluster.system(name), name, content="xfs")
    refusal = cluster.run(f"{WEB} --drbd data --directory /srv/uploads --format ext4", 1)
    assert "holds data (xfs)" in refusal


def test_what_only_one_node_may_have_is_refused_for_all(cluster):
    assert "--directory" in cluster.refused(f"{WEB} --device {DISK}")
    assert "cannot be warm" in cluster.refused(f"{WEB} {UPLOADS} --warm")
    assert "writes to its disk" in cluster.refused(f"{WEB} {UPLOADS} --stateless")
    assert "runs its timers" in cluster.refused(f"{WEB} --timer cron --stateless")
    cluster.run(f"{WEB} {UPLOADS}")
    assert "cannot be warm" in cluster.refused("paceline service update web --warm")
    assert "writes to its disk" in cluster.refused("paceline service update web --stateless")


@pytest.mark.long
def test_timer_is_taken_over_and_stays_last_through_updates(cluster):
    cluster.run(f"{WEB} --timer cron.timer")
    assert not [each for each in mistakes(cluster) if "web" in each]
    for system in map(cluster.system, NODES):
        assert system.units["cron.timer"] == INSTALLED
        assert "PropagatesStopTo=cron.timer cron.service" in system.paths[TARGET].text
    assert "interval=0s timeout=300s" in cluster.run("pcs resource config web-timer-cron")
    cluster.run("paceline service update web --warm")
    assert members(cluster) == ["web-ip", "web-timer-cron"]
    cluster.run("paceline service update web --warm=no")
    assert members(cluster) == ["web-ip", "web-server", "web-timer-cron"]
    assert "web-server" not in cluster.run("paceline service update web --timer mail --dry-run")
    cluster.run("paceline service update web --timer mail")
    assert members(cluster) == ["web-ip", "web-server", "web-timer-mail"]
    assert TARGET not in cluster.system("node2").paths
    assert "mail.timer was kept" in cluster.run("paceline service remove web")
    assert not [each for each in cluster.system("node2").paths if "paceline-timer" in each]


def test_removed_timer_keeps_its_target_until_it_has_stopped(cluster, monkeypatch):
    monkeypatch.setattr("paceline.commands.service.state.WAIT_MS_DEFAULT", 5000)
    cluster.run(f"{WEB} --timer cron,mail")
    plain = cluster.replicas.agent
    cluster.replicas.agent = lambda x: (
        None if (x.action.resource, x.action.task) == ("web-timer-cron", "stop") else plain(x)
    )
    assert "has not settled" in cluster.run("paceline service update web --timer mail", 1)
    assert TARGET in cluster.system("node1").paths


@pytest.mark.long
@pytest.mark.parametrize("timer", ["web-timer-cron", "db-timer-mail"])
def test_disabled_timer_prevents_no_failover(cluster, timer):
    cluster.run(f"{DB} --timer mail")
    cluster.run(f"{WEB} --needs db --timer cron")
    (node,) = where(cluster, "web")
    cluster.run(f"pcs resource disable {timer}")
    assert "disabled" not in cluster.run("paceline service list")
    assert "Move       web-ip" in cluster.run("paceline service move web --dry-run")
    assert find_decision(watch(cluster, "web").wait(25).status.decisions, "web").targets
    cluster.run(f"pcs node standby {node}")
    assert cluster.run("pcs status query resource web-server is-state started").strip() == "True"


@pytest.mark.parametrize("options", ["", pytest.param("--warm", marks=pytest.mark.long)])
def test_disabled_timer_keeps_no_other_service_from_starting(cluster, options):
    cluster.run(f"{WEB} --timer cron {options}")
    cluster.run(f"{DB} --needs web")
    cluster.run("pcs resource disable web-timer-cron")
    (node,) = where(cluster, "db")
    cluster.run(f"pcs node standby {node}")
    assert where(cluster, "db") not in ([], [node])
    cluster.run("paceline service restart db")


@pytest.mark.long
def test_unusable_timer_is_refused(cluster):
    del cluster.system("node2").units["mail.service"]
    assert "mail.service is not installed on node2" in cluster.refused(f"{WEB} --timer mail")
    assert "given twice" in cluster.refused(f"{WEB} --timer cron,cron.timer")
    for name in ("'a b'", "cron.service", "a@", "../a"):
        assert "not the name of a timer" in cluster.refused(f"{WEB} --timer {name}")
    unit = "paceline service add unit --unit"
    answer(cluster, "systemctl", out="TimeoutStopUSec=1min 31s\n")
    assert "systemctl edit cron.service" in cluster.refused(f"{WEB} --timer cron")
    answer(cluster, "systemctl", out="Unit=redis-server.service\n")
    for system in map(cluster.system, NODES):
        system.units["redis-server.service"] = RUNNING
    assert "itself starts redis-server" in cluster.refused(f"{unit} redis-server --timer cron")
    answer(cluster, "systemctl", out="TimeoutStopUSec=1min 30s\nPersistent=yes\n")
    assert "Persistent=true" in cluster.run(f"{unit} redis-server --timer cron")
    assert "runs with service 'redis-server'" in cluster.refused(f"{WEB} --timer cron")


@pytest.mark.parametrize(
    ("node", "state", "text"),
    [
        ("node1", INSTALLED, "is not running on node1, the active node"),
        ("node2", UnitState(), "is missing or masked on node2"),
        ("node2", RUNNING, "is running outside the cluster on node2"),
    ],
)
def test_fault_of_a_timer_is_a_warning_and_the_node_stays_ready(cluster, node, state, text):
    cluster.run(f"{WEB} --timer cron")
    active = UnitState(is_installed=True, is_active=True)
    cluster.system("node1").units |= {"paceline-timer-cron.target": active, "cron.timer": active}
    assert "cron.timer" not in cluster.run("paceline service verify web")
    cluster.system(node).units["cron.timer"] = state
    cluster.run("paceline service verify web")
    concerns = json.loads(cluster.replicas.pcs("overview --json")[1])["concerns"]
    (found,) = (each for each in concerns if each["subject"]["name"] == "web")
    assert (found["code"], found["title"]) == ("readiness-hint", f"the timer cron.timer {text}")


def test_timer_that_stops_with_its_service_during_an_examination_is_no_fault(cluster, monkeypatch):
    """systemd answers for the timer before the stop, and for the target after it."""
    cluster.run(f"{WEB} --timer cron")
    system = cluster.system("node1")
    system.units["cron.timer"] = RUNNING
    inspect = type(system).inspect

    def inspect_during_a_move(*arguments):
        cluster.replicas.pcs.ok("node standby node1")
        return inspect(*arguments)

    monkeypatch.setattr(type(system), "inspect", inspect_during_a_move)
    assert "outside the cluster" not in cluster.run("paceline service verify web --local --json")
