"""With a real systemd and real packages: the manager's upgrade or trouble touches no service."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from two_systemd_nodes import run, two_nodes, wait_for

from paceline.lab.systemd_node import SystemdNode, why_not
from paceline.lab.upgrade.history import CHECKOUT, Release
from paceline.lab.upgrade.packages import make_package

pytestmark = [pytest.mark.lab, pytest.mark.long]

Nodes = tuple[SystemdNode, SystemdNode]
AGENT = """#!/bin/sh
echo $1 >>/var/tmp/calls
case $1 in
    start) touch /var/tmp/runs ;;
    stop) rm -f /var/tmp/runs ;;
    monitor) crm_node -n && paceline --version || exit 1; [ -e /var/tmp/runs ] || exit 7 ;;
    meta-data) echo "<resource-agent name=\\"app\\"><parameters/><actions/></resource-agent>" ;;
esac"""
TOKEN = "totem token=10000"
"""An installation keeps all processors busy."""
UNIT = "[Service]\nExecStart=/bin/sleep infinity"
FILL_RUN = """used=$(df -k --output=used /run | tail -1)
mount -o remount,size=$((used + 4096))k /run
! cat /dev/zero >/run/filler"""


@pytest.fixture(scope="module")
def package(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return make_package(Release(folder=CHECKOUT), tmp_path_factory.mktemp("package"))


@pytest.fixture
def nodes(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Nodes]:
    if reason := why_not():
        pytest.skip(reason)
    with two_nodes(tmp_path_factory) as both:
        yield both


def prepare(node: SystemdNode, install: str) -> None:
    run(node, install)
    run(node, "systemctl enable --now paceline-api && echo hacluster:secret | chpasswd")
    run(node, f"echo '{AGENT}' | install -D /dev/stdin /usr/lib/ocf/resource.d/test/app")
    run(node, f"echo '{UNIT}' >/etc/systemd/system/web.service && systemctl daemon-reload")


def start_services(member: SystemdNode, place: str) -> None:
    run(member, "paceline property set stonith-enabled=false")
    for name, agent in (("app", "ocf:test:app"), ("web", "systemd:web")):
        run(
            member,
            f"paceline resource create {name} {agent} op monitor interval=1s --disabled --force",
        )
        run(member, f"paceline constraint location {name} prefers {place}")
        run(member, f"paceline resource enable {name} --wait")


def pid_of(node: SystemdNode, unit: str) -> str:
    return run(node, f"systemctl show --value -p MainPID {unit}")


def changes_on(node: SystemdNode) -> tuple[str, ...]:
    calls = run(node, "grep -E 'start|stop' /var/tmp/calls || true")
    return calls, pid_of(node, "web"), pid_of(node, "corosync")


def check_undisturbed(member: SystemdNode, node: SystemdNode, before: tuple[str, ...]) -> None:
    monitors = int(run(node, "grep -c monitor /var/tmp/calls"))
    wait_for(node, f"[ $(grep -c monitor /var/tmp/calls) -gt {monitors + 3} ] && echo more", "more")
    run(member, "paceline status wait 60")
    assert "Failed" not in run(member, "crm_mon -1")
    assert changes_on(node) == before


def upgrade(node: SystemdNode, line: str, unit: str) -> None:
    pid = pid_of(node, unit)
    assert f"Restarted {unit}.service" in run(node, line)
    assert pid_of(node, unit) != pid
    assert "Failed with result" not in run(node, f"journalctl -u {unit}")


@pytest.mark.expects("paceline")
def test_members_are_upgraded_and_survive_a_full_run(nodes: Nodes, package: Path) -> None:
    one, two = nodes
    for node in nodes:
        prepare(node, f"dpkg -i {package}")
    run(one, "paceline host auth worker1 worker2 -u hacluster -p secret")
    run(one, f"paceline cluster setup mine worker1 worker2 {TOKEN} --start --wait --force")
    start_services(one, "worker1")
    before = changes_on(one)
    for node in nodes:
        upgrade(node, f"dpkg -i {package}", "paceline")
        check_undisturbed(two, one, before)

    run(one, FILL_RUN)
    run(one, f"kill -KILL {pid_of(one, 'paceline')}")
    wait_for(one, "paceline problem list", "/run of worker1 is full")
    check_undisturbed(two, one, before)
    run(two, "paceline resource restart web --wait=60 && paceline resource restart app --wait=60")
    assert run(one, "systemctl is-active web") == "active\n"
    assert "Failed" not in run(two, "crm_mon -1")
    run(one, "rm /run/filler")


def test_remote_node_is_upgraded_with_rpm(nodes: Nodes, package: Path, tmp_path: Path) -> None:
    member, remote = nodes
    rpm = make_package(Release(folder=CHECKOUT), tmp_path, "rpm")
    prepare(member, f"dpkg -i {package}")
    prepare(remote, f"rpm --install --nodeps {rpm}")
    run(member, "paceline host auth worker1 worker2 -u hacluster -p secret")
    run(member, "paceline cluster setup mine worker1 --start --wait --force")
    run(member, "paceline property set stonith-enabled=false")
    run(member, "paceline cluster node add-remote worker2 --wait")
    start_services(member, "worker2")
    before = changes_on(remote)
    upgrade(remote, f"rpm --upgrade --replacepkgs --nodeps {rpm}", "paceline-remote")
    check_undisturbed(member, remote, before)
    upgrade(member, f"dpkg -i {package}", "paceline")
    check_undisturbed(member, remote, before)
