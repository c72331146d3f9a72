"""The API service as processes: a restart keeps its port open and answering."""

import http.client
import os
import signal
import socket
import ssl
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from test_main import ON_LOOPBACK, SERVICE

from paceline.adapters.clients.command_socket import PING, PONG
from paceline.api.handover import Predecessor
from paceline.runtime.overview_client import run_in_service

PLACES = ("STATE_DIR", "RUNTIME_DIR", "COROSYNC_DIR", "BOOTH_DIR", "SBD_CONFIG")
IN_UNIT = """
import os
from pathlib import Path
from paceline.api import unit_processes

def read_cgroup(pid):
    # The unit's processes are those that were started with this test's folder.
    mark = b"PACELINE_RUNTIME_DIR=" + os.environb[b"PACELINE_RUNTIME_DIR"]
    is_ours = mark in Path(f"/proc/{pid}/environ").read_bytes().split(bytes(1))
    return "0::/system.slice/paceline-api.service" if is_ours else "0::/"

unit_processes._read_cgroup, unit_processes.UNDO_S_MAX = read_cgroup, 0.5
"""


class Unit:
    """Starts and stops the service as systemd does, and answers its `systemctl list-jobs`."""

    def __init__(self, folder: Path) -> None:
        self._systemctl = folder / "systemctl"
        self.environment = {f"PACELINE_{name}": str(folder / name) for name in PLACES}
        self.environment |= {"PATH": f"{folder}:{os.environ['PATH']}", "INVOCATION_ID": "1"}
        self._notices = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self._notices.bind(str(folder / "notify"))
        self.environment["NOTIFY_SOCKET"] = str(folder / "notify")
        with socket.create_server(("127.0.0.1", 0)) as free:
            self.port = free.getsockname()[1]
        self._process: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        program = IN_UNIT + SERVICE.replace("main.PORT =", ON_LOOPBACK)
        words = [sys.executable, "-c", program, str(self.port)]
        self._process = subprocess.Popen(words, env=os.environ | self.environment)
        self._notices.settimeout(120)
        assert self._notices.recv(100) == b"READY=1"

    def end(self, job: str) -> None:
        self._systemctl.write_text(f"#!/bin/sh\necho 7 paceline-api.service {job} running\n")
        self._systemctl.chmod(0o755)
        if self._process is not None:
            self._process.terminate()
            assert self._process.wait(60) == 0

    def freeze_children(self) -> list[int]:
        """Make the processes hang that the main process has started, and return them."""
        assert self._process is not None
        children = Path(f"/proc/{self._process.pid}/task/{self._process.pid}/children")
        pids = [int(each) for each in children.read_text().split()]
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        return pids

    def crash(self) -> None:
        assert self._process is not None
        self._process.kill()
        self._process.wait()

    def close(self) -> None:
        self.end("stop")
        self._notices.close()
        Predecessor(Path(self.environment["PACELINE_RUNTIME_DIR"])).dismiss()

    def ask(self, path: str) -> str:
        context = ssl._create_unverified_context()
        link = http.client.HTTPSConnection("127.0.0.1", self.port, timeout=60, context=context)
        try:
            link.request("GET", path)
            return link.getresponse().read().decode()
        finally:
            link.close()

    def is_port_open(self) -> bool:
        with socket.socket() as link:
            return link.connect_ex(("127.0.0.1", self.port)) == 0


@pytest.fixture
def unit(tmp_path: Path) -> Iterator[Unit]:
    made = Unit(tmp_path)
    made.start()
    yield made
    made.close()


def test_port_answers_between_two_services_and_closes_after_a_stop(unit: Unit) -> None:
    command = socket.socket(socket.AF_UNIX)
    command.connect(f"{unit.environment['PACELINE_RUNTIME_DIR']}/api.sock")
    command.sendall(PING)
    assert command.recv(100) == PONG
    unit.end("restart")
    assert "paceline_daemon_up 0" in unit.ask("/metrics")
    assert run_in_service(unit.environment, "", ("resource", "cleanup")).is_declined

    unit.start()
    assert "paceline_daemon_up 0" in unit.ask("/metrics")
    assert not run_in_service(unit.environment, "", ("resource", "cleanup")).is_declined

    unit.end("stop")
    assert not unit.is_port_open()
    with command:  # It has outlasted the restart, and ends with the service.
        assert command.recv(1, socket.MSG_DONTWAIT) == b""


def test_process_that_outlives_a_crash_does_not_keep_the_port(unit: Unit) -> None:
    assert unit.freeze_children()
    unit.crash()
    unit.start()
    assert "paceline_daemon_up 0" in unit.ask("/metrics")
