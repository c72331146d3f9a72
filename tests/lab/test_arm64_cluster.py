"""A cluster of an x86-64 node and an emulated ARM64 machine. Each loses power in turn.

The tests share the nodes and run in order.
"""

import platform
from collections.abc import Iterator
from dataclasses import dataclass

import pytest
from arm64_machine import INSTALL_PACKAGE, Arm64Machine, cross_build_package, make_machine_files
from real_things import need_programs
from tests.harness.labs import CheckedSystemdNode
from tests.harness.waiting import wait_until
from two_systemd_nodes import ADDRESS, DEVICE, INSTALL, run

from paceline.lab.systemd_node import NAME, SystemdNode

pytestmark = [
    pytest.mark.lab, pytest.mark.long, pytest.mark.extra, pytest.mark.in_order,
    pytest.mark.timeout(3600),
]  # fmt: skip

WAIT_S = 900
PORT = 8000
PREPARE = f"""set -e
cat >/etc/systemd/system/architecture.socket <<END
[Socket]
ListenStream=0.0.0.0:{PORT}
Accept=yes
[Install]
WantedBy=sockets.target
END
cat >/etc/systemd/system/architecture@.service <<END
[Unit]
CollectMode=inactive-or-failed
[Service]
ExecStart=/usr/bin/uname -m
StandardOutput=socket
END
echo hacluster:secret | chpasswd
systemctl enable --now architecture.socket paceline-api
sync"""
"""Each node answers a connection with its architecture."""
AUTHENTICATE = "paceline host auth worker1 worker2 -u hacluster -p secret --request-timeout 600"
SET_UP = (
    "paceline cluster setup mixed worker1 worker2 totem token=20000 --enable --start --wait=600"
    " --request-timeout 600",
    "paceline property set stonith-enabled=false",
    "paceline resource defaults update resource-stickiness=100",
    f"paceline resource create ip ocf:heartbeat:IPaddr2 ip={ADDRESS} cidr_netmask=24"
    " op monitor interval=300s timeout=600s op start timeout=600s op stop timeout=600s",
)
"""A stateless address would add its own timers, which are too short for emulation."""


@dataclass(frozen=True, slots=True)
class Nodes:
    client: SystemdNode
    x86: SystemdNode
    arm: Arm64Machine

    def wait_for_answer(self, architecture: str) -> None:
        ask = f"timeout 30 bash -c 'cat </dev/tcp/{ADDRESS}/{PORT}'"
        wait_until(
            lambda: self.client.run(ask).stdout.strip() == architecture,
            f"an answer from {architecture}",
            seconds=WAIT_S,
            pause_s=1,
        )

    def wait_until_whole(self) -> None:
        wait_until(
            lambda: "Online: [ worker1 worker2 ]" in self.x86.run("paceline status").stdout,
            lambda: self.x86.run("paceline status").stdout,
            seconds=WAIT_S,
            pause_s=5,
        )
        run_long(self.x86, f"paceline status wait {WAIT_S}")


def run_long(node: SystemdNode, line: str) -> None:
    done = node.run(line, timeout_s=WAIT_S)
    assert done.returncode == 0, f"{line}\n{done.stdout}{done.stderr}"


@pytest.fixture(scope="module")
def nodes(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Nodes]:
    need_programs(
        "/usr/bin/qemu-system-aarch64", "/usr/aarch64-linux-gnu/bin/strip", "/usr/bin/ssh"
    )
    if platform.machine() != "x86_64":
        pytest.skip("the other node has this machine's architecture, which must be x86-64")
    folder = tmp_path_factory.mktemp("arm64")
    make_machine_files(folder, cross_build_package(folder))
    with (
        CheckedSystemdNode(tmp_path_factory.mktemp(NAME), NAME) as client,
        CheckedSystemdNode(tmp_path_factory.mktemp("worker1"), "worker1") as x86,
        Arm64Machine(folder, client) as arm,
    ):
        # A bridge takes the lowest hardware address of its ports, unless it has its own.
        run(client, f"ip link set {DEVICE} address 02:00:00:00:00:01")
        client.connect(x86)
        arm.boot()
        yield Nodes(client, x86, arm)
        x86.end_checks()  # The other node is switched off first, and that is no incident.


def test_package_installs_and_the_two_architectures_form_a_cluster(nodes: Nodes) -> None:
    assert "Debian" in run(nodes.arm, "uname -v")
    run(nodes.arm, INSTALL_PACKAGE)
    assert run(nodes.arm, "od -An -tx1 -j18 -N2 /opt/paceline/bin/crm_mon") == " b7 00\n"
    run_long(nodes.x86, INSTALL)
    for node in (nodes.x86, nodes.arm):
        run(node, PREPARE)
    # The first connection starts the HTTPS server, which takes longer than a handshake may.
    wait_until(lambda: nodes.x86.run(AUTHENTICATE).returncode == 0, "worker2's API service")
    for line in SET_UP:
        run_long(nodes.x86, line)
    nodes.wait_until_whole()


@pytest.mark.expects("node loss")
def test_address_fails_over_from_x86_64_to_arm64(nodes: Nodes) -> None:
    nodes.wait_for_answer("x86_64")
    nodes.x86.power_off()
    nodes.wait_for_answer("aarch64")


@pytest.mark.expects("node loss")
def test_address_fails_over_from_arm64_to_x86_64(nodes: Nodes) -> None:
    nodes.x86.boot()
    nodes.client.connect(nodes.x86)
    nodes.wait_until_whole()
    nodes.wait_for_answer("aarch64")
    nodes.arm.copy_logs()
    nodes.arm.power_off()
    nodes.wait_for_answer("x86_64")
