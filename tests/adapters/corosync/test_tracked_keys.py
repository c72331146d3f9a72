"""The keys that the daemon tracks do not make a real Corosync read freed memory."""

import subprocess
import sys
from pathlib import Path

import pytest
from tests.adapters.corosync.corosync_nodes import SOURCE, Node, can_run, make_nodes

from paceline.adapters.corosync.engine import GATHER_KEY
from paceline.adapters.programs.quorumtool import CANCEL_KEY

pytestmark = [
    pytest.mark.real_corosync,
    pytest.mark.smoke,
    pytest.mark.skipif(not can_run(), reason="needs root, corosync and bwrap"),
]
# glibc then overwrites freed memory at once, which turns a rare crash into a certain one.
POISON = "glibc.malloc.tcache_count=0:glibc.malloc.perturb=85"
SET_WHILE_TRACKING = """
import subprocess, sys
from paceline.adapters.corosync.redundancy import Redundancy
corosync = Redundancy()
corosync.has_changed()
subprocess.run(["corosync-cmapctl", "-s", *sys.argv[1:]], check=True)
print(corosync.has_device(), corosync.has_changed())
"""


def set_while_tracking(node: Node, *words: str) -> str:
    line = node.enter("env", f"PYTHONPATH={SOURCE}", sys.executable, "-c", SET_WHILE_TRACKING)
    done = subprocess.run([*line, *words], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout.strip()


@pytest.mark.parametrize(
    ("words", "has_device"),
    [
        ((CANCEL_KEY, "u8", "1"), False),
        ((GATHER_KEY, "str", "yes"), False),
        (("quorum.device.model", "str", "net"), True),
    ],
    ids=["unblock", "gather", "device"],
)
def test_corosync_survives_a_change(
    words: tuple[str, ...], has_device: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("GLIBC_TUNABLES", POISON)
    nodes = make_nodes(tmp_path, 1)
    try:
        assert set_while_tracking(nodes.nodes[0], *words) == f"{has_device} {has_device}"
    finally:
        nodes.close()
