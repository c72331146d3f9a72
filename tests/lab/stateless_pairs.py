"""Two systemd nodes without a cluster. A third is their switch, their client and all other hosts.

The guide's network 192.168.222.0/24 is 192.168.77.0/24 here. Nothing leads out of these namespaces.
"""

import subprocess
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass

import pytest
from tests.guide_pages import Block
from tests.harness.labs import CheckedSystemdNode
from tests.harness.waiting import wait_until
from two_systemd_nodes import INSTALL, run

from paceline.lab.systemd_node import ADDRESSES, SystemdNode

# The nodes have no systemd-sysctl, which would also change this machine's settings.
PREPARE = f"""set -e
{INSTALL}
cat >/etc/systemd/system/cables.service <<'END'
[Unit]
Before=corosync.service paceline.service paceline-api.service
[Service]
Type=oneshot
ExecStart=-/usr/sbin/sysctl -p /etc/sysctl.d/90-gateway.conf
ExecStart=-/usr/sbin/sysctl -p /etc/sysctl.d/90-nonlocal-bind.conf
ExecStart=/bin/sh -c 'until [ -e /run/plugged ]; do sleep 0.1; done'
[Install]
WantedBy=multi-user.target
END
systemctl enable cables
"""
OUTSIDE = """set -e
ip link set service0 address 02:00:00:00:00:01
ip netns add outside
ip -n outside link add switch address 02:00:00:00:00:02 type bridge
ip -n outside address add 10.0.0.1/24 dev switch
ip -n outside link set switch up
"""
ANSWERS = """set -e
paceline() {
    if [ $1 = init ]; then echo secret | command paceline "$@" --password-file -
    else command paceline "$@"; fi
}
"""


def in_lab(text: str) -> str:
    return text.replace("192.168.222.", "192.168.77.")


@dataclass(frozen=True, slots=True)
class Pair:
    client: SystemdNode
    one: SystemdNode
    two: SystemdNode
    is_gateway: bool

    def follow(self, blocks: Iterable[Block]) -> None:
        for block in blocks:
            for node in (each for each in (self.one, self.two) if each.name in block.places):
                done = node.run(ANSWERS + in_lab(block.text), timeout_s=400)
                print(done.stdout, done.stderr)
                assert done.returncode == 0, block.text

    def plug_in(self, node: SystemdNode) -> None:
        self.client.connect(node)
        if self.is_gateway:
            port, own = f"to{node.pid}", ADDRESSES[node.name].replace("192.168.77.", "10.0.0.")
            ends = f"name eth1 netns {node.pid} type veth peer name {port} netns {self.client.pid}"
            subprocess.run(["ip", "link", "add", *ends.split()], check=True)
            run(self.client, f"ip link set {port} netns outside")
            run(self.client, f"ip -n outside link set {port} master switch up")
            run(node, f"ip address add {own}/24 dev eth1 && ip link set eth1 up")
        router = "10.0.0.1" if self.is_gateway else ADDRESSES[self.client.name]
        run(node, f"ip route add default via {router} && touch /run/plugged")

    def boot(self, node: SystemdNode) -> None:
        """The node's network is up before its cluster starts."""
        with ThreadPoolExecutor() as pool:
            booting = pool.submit(node.boot)
            wait_until(lambda: node.pid, "its first process")
            self.plug_in(node)
            booting.result()

    def set_cable(self, node: SystemdNode, state: str) -> None:
        run(self.client, f"ip link set dev {self.client.pid:x}-{node.pid:x} {state}")


@contextmanager
def make_pair(folders: pytest.TempPathFactory, *, is_gateway: bool = False) -> Iterator[Pair]:
    with ExitStack() as stack:
        nodes = [stack.enter_context(CheckedSystemdNode(folders.mktemp(x), x)) for x in ADDRESSES]
        pair = Pair(*nodes, is_gateway)
        run(pair.client, OUTSIDE)
        for node in (pair.one, pair.two):
            run(node, PREPARE)
            pair.plug_in(node)
        yield pair
        nodes[1].end_checks()  # The other node is switched off first, and that is no incident.
