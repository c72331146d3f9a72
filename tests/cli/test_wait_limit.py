"""`--wait=N` ends whatever stands still, and leaves nothing half done."""

import os
import socket
from contextlib import ExitStack
from pathlib import Path

import pytest
from tests.cli.slow_node import PATIENCE_S, SlowNode, slow_node

root_only = pytest.mark.skipif(os.geteuid() != 0, reason="the service serves root and haclient")
STOPPED = 'name="target-role" value="Stopped"'


@pytest.mark.parametrize("is_served", [False, pytest.param(True, marks=root_only)])
def test_user_is_let_go_and_the_restart_ends_when_a_change_hangs(
    is_served: bool, tmp_path: Path
) -> None:
    with slow_node(tmp_path, "configure", is_served=is_served) as node:
        # A service that is still loading would use up the wait, and refuse to begin.
        with node.start("pcs resource config") as first:
            assert "Web" in first.communicate(timeout=PATIENCE_S)[0]
        with node.start("pcs resource restart Web --wait=3") as pcs:
            out, err = pcs.communicate(timeout=PATIENCE_S / 2)
        assert (pcs.returncode, out) == (1, "")
        assert "may still take effect" in err and "pcs status" in err
        node.go.set()
        stopped, free = (node.changes.get(timeout=PATIENCE_S) for _ in range(2))
        assert stopped.count(STOPPED) == free.count(STOPPED) + 1


@pytest.mark.parametrize(("name", "status"), [("Web", 0), ("Nothing", 1)])
def test_status_is_the_commands_own_when_it_ends_in_time(
    name: str, status: int, tmp_path: Path
) -> None:
    line = f"pcs resource unmanage {name} --wait=600"
    with slow_node(tmp_path, "") as node, node.start(line) as pcs:
        assert "background" not in pcs.communicate()[1]
        assert pcs.returncode == status


def test_command_ends_with_the_process_that_stands_for_it(tmp_path: Path) -> None:
    with slow_node(tmp_path, "wait") as node, node.start("pcs node standby web1 --wait=600") as pcs:
        node.changes.get(timeout=PATIENCE_S)
        pcs.terminate()
        pcs.communicate(timeout=PATIENCE_S / 2)  # The outputs are open as long as either lives.
        assert pcs.returncode != 0


def test_client_gives_up_when_the_node_service_stands_still(tmp_path: Path) -> None:
    with ExitStack() as stack:
        listener = stack.enter_context(socket.socket(socket.AF_UNIX))
        listener.bind(str(tmp_path / "api.sock"))
        listener.listen()
        pcs = stack.enter_context(SlowNode(tmp_path, "").start("pcs node standby --wait=1ms"))
        stack.callback(pcs.kill)
        assert "may still take effect" in pcs.communicate(timeout=PATIENCE_S / 2)[1]
        assert pcs.returncode == 1
