"""Two systemd nodes with BMCs, and possibly with a root file system of their own.

A third node, with this machine's files, is their switch, their BMCs and their client.
"""

import shutil
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest
from tests.harness.labs import CheckedSystemdNode
from tests.harness.waiting import wait_until
from two_systemd_nodes import run, wait_for

from paceline.lab.machines import controller
from paceline.lab.systemd_node import NAME, SystemdNode

BMC_PORTS = {"worker1": 6231, "worker2": 6232}
COMMAND_S_MAX = 900
FENCING_OPTIONS = (
    "--fencing ipmi --fence-address "
    + ",".join(f"{node}={NAME}:{port}" for node, port in BMC_PORTS.items())
    + f" --fence-user {controller.USER} --fence-password-file /root/bmc"
)
POWER = """\
case $* in
    "get power") if [ -e {folder}/pid ] || [ -e {folder}/held ]; then echo power:1
        else echo power:0; fi ;;
    "set power 0") [ ! -e {folder}/pid ] || kill -KILL "$(cat {folder}/pid)"
        rm -f {folder}/pid {folder}/held ;;
    "set power 1") : >{folder}/held ;;
    *) exit 1 ;;
esac
"""
"""What a BMC calls. A node that has power again is held until the test boots it."""


class Rack:
    """The nodes and their power."""

    def __init__(self, client: SystemdNode, nodes: dict[str, SystemdNode], bmcs: Path) -> None:
        self.client, self.nodes, self._bmcs = client, nodes, bmcs

    def plug_in(self, node: SystemdNode) -> None:
        (self._bmcs / node.name / "pid").write_text(str(node.pid))
        self.connect(node)

    def connect(self, node: SystemdNode) -> None:
        self.client.connect(node)

    def cut_power(self, node: SystemdNode) -> None:
        node.power_off()
        (self._bmcs / node.name / "pid").unlink()

    def is_held(self, node: SystemdNode) -> bool:
        return (self._bmcs / node.name / "held").exists()

    def boot_fenced(self, node: SystemdNode) -> None:
        wait_until(lambda: self.is_held(node), f"the fencing of {node.name}")
        node.power_off()
        node.boot()
        self.plug_in(node)
        (self._bmcs / node.name / "held").unlink()

    def other(self, node: SystemdNode) -> SystemdNode:
        [found] = (each for each in self.nodes.values() if each is not node)
        return found


@contextmanager
def serve_bmc(client: SystemdNode, node: str, folder: Path) -> Iterator[None]:
    """Run a BMC in the client's network, but among this machine's processes: it kills a node."""
    folder.mkdir()
    (folder / "power").write_text(POWER.format(folder=folder))
    words = controller.prepare(folder, node, power=f"/bin/sh {folder}/power", port=BMC_PORTS[node])
    entering = ["nsenter", "-t", str(client.pid), "-n"]
    with subprocess.Popen([*entering, *words], stdin=subprocess.DEVNULL) as simulator:
        try:
            yield
        finally:
            simulator.kill()


@contextmanager
def make_rack(
    kind: type[Rack],
    folders: pytest.TempPathFactory,
    root: Path | None = None,
    package: Path | None = None,
) -> Iterator[Rack]:
    """Boot the nodes. Each has the package in /mnt."""
    bmcs = folders.mktemp("bmcs")
    with ExitStack() as stack:
        client = stack.enter_context(CheckedSystemdNode(folders.mktemp(NAME)))
        # A bridge takes the lowest hardware address of its ports, unless it has its own.
        run(client, "ip link set service0 address 02:00:00:00:00:01")
        made = kind(client, {}, bmcs)
        for name in BMC_PORTS:
            folder = folders.mktemp(name)
            if package:
                shutil.copy(package, folder)
            made.nodes[name] = stack.enter_context(CheckedSystemdNode(folder, name, root=root))
            stack.enter_context(serve_bmc(client, name, bmcs / name))
            made.plug_in(made.nodes[name])
        yield made


def run_long(node: SystemdNode, line: str) -> str:
    done = node.run(f"cd /mnt; exec </dev/null 2>&1; {line}", timeout_s=COMMAND_S_MAX)
    assert done.returncode == 0, f"{node.name}: {line}\n{done.stdout}"
    return done.stdout


def wait_until_whole(node: SystemdNode) -> None:
    wait_for(node, "paceline status", "Online: [ worker1 worker2 ]")
    run_long(node, "paceline status wait")
