"""Two connected nodes with a real systemd, for tests of other people's units and programs."""

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from tests.harness.labs import CheckedSystemdNode
from tests.harness.waiting import wait_until

from paceline.lab.systemd_node import SystemdNode

ADDRESS = "192.168.77.30"
"""A free address in their network."""
DEVICE = "service0"
INSTALL = f"{Path(sys.executable).parent}/paceline install"


@contextmanager
def two_nodes(
    folders: pytest.TempPathFactory, *, root: Path | None = None
) -> Iterator[tuple[SystemdNode, SystemdNode]]:
    with (
        CheckedSystemdNode(folders.mktemp("worker1"), "worker1", root=root) as one,
        CheckedSystemdNode(folders.mktemp("worker2"), "worker2", root=root) as two,
    ):
        one.connect(two)
        yield one, two
        one.end_checks()  # The other node is switched off first, and that is no incident.


def run(node: SystemdNode, line: str) -> str:
    """Run a shell line that must succeed; return all that it printed."""
    done = node.run(f"cd /tmp; {line}")
    assert done.returncode == 0, f"{node.name}: {line}\n{done.stdout}{done.stderr}"
    return done.stdout + done.stderr


def wait_for(node: SystemdNode, line: str, text: str) -> None:
    """Run a shell line until it prints the text."""
    wait_until(
        lambda: text in node.run(line).stdout,
        lambda: f"{text!r} in:\n" + node.run(f"{line}\ncrm_mon -1 -r -A -f").stdout,
    )
