"""A real Corosync that reads no requests: we make neither it nor the daemon's loop spin."""

import sys
from pathlib import Path

import pytest
from tests.adapters.corosync.corosync_nodes import SOURCE, can_run, make_nodes

pytestmark = [
    pytest.mark.real_corosync,
    pytest.mark.smoke,
    pytest.mark.skipif(not can_run(), reason="needs root, corosync and bwrap"),
]
SYNCHRONIZING = str(Path(__file__).with_name("synchronizing.py"))
MORE_THAN_A_SOCKET_HOLDS = 9000


@pytest.fixture
def nodes(tmp_path):
    made = make_nodes(tmp_path, 1)
    yield made
    made.close()


@pytest.mark.parametrize(("ending", "failed"), [("completion", 0), ("crash", 3)])
def test_requests_are_held_back_until_synchronization_ends(nodes, ending, failed):
    (node,) = nodes.nodes
    output = node.run("env", f"PYTHONPATH={SOURCE}", sys.executable, SYNCHRONIZING, ending)
    assert output.splitlines() == ["0 unread", f"{failed} failed"]


def test_loop_runs_and_no_entry_is_lost_while_corosync_is_suspended(nodes):
    (node,) = nodes.nodes
    corosync = node.run("pidof", "corosync").strip()
    node.run("kill", "-STOP", corosync)
    node.say(f"burst {MORE_THAN_A_SOCKET_HOLDS} x")
    node.say("figures")
    nodes.wait(lambda: any(event["event"] == "figures" for event in node.events))
    node.run("kill", "-CONT", corosync)
    nodes.wait(lambda: len(node.entries()) >= MORE_THAN_A_SOCKET_HOLDS)
    assert node.entries() == [f"1:x{number}" for number in range(MORE_THAN_A_SOCKET_HOLDS)]
