"""The API service as processes: a restart keeps its port open and answering."""

import http.client
import os
import socket
import ssl
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from test_main import ON_LOOPBACK, SERVICE
from tests.harness.waiting import wait_until

from paceline.api.handover import Predecessor
from paceline.runtime.overview_client import run_in_service

PLACES = ("STATE_DIR", "RUNTIME_DIR", "COROSYNC_DIR", "BOOTH_DIR", "SBD_CONFIG")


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
        words = [sys.executable, "-c", SERVICE.replace("main.PORT =", ON_LOOPBACK), str(self.port)]
        self._process = subprocess.Popen(words, env=os.environ | self.environment)
        self._notices.settimeout(120)
        assert self._notices.recv(100) == b"READY=1"

    def end(self, job: str) -> None:
        self._systemctl.write_text(f"#!/bin/sh\necho 7 paceline-api.service {job} running\n")
        self._systemctl.chmod(0o755)
        if self._process is not None:
            self._process.terminate()
            assert self._process.wait(60) == 0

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
    unit.end("restart")
    assert "paceline_daemon_up 0" in unit.ask("/metrics")
    assert run_in_service(unit.environment, "", ("resource", "cleanup")).is_declined

    unit.start()
    assert "paceline_daemon_up 0" in unit.ask("/metrics")
    assert not run_in_service(unit.environment, "", ("resource", "cleanup")).is_declined

    unit.end("stop")
    wait_until(lambda: not unit.is_port_open(), "the end of both services")
