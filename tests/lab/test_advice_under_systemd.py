"""Follow the advice about units, which needs a real systemd."""

import sys
import time
from pathlib import Path

import pytest
from tests.harness.labs import CheckedSystemdNode
from tests.harness.waiting import wait_until
from tests.problems.advice.following import Case, do, follow

from paceline.lab.systemd_node import NAME, SystemdNode

pytestmark = [pytest.mark.lab, pytest.mark.long]

SET_UP = (
    f"{Path(sys.executable).parent}/paceline install",
    "echo hacluster:secret | chpasswd",
    "systemctl enable --now paceline-api.service",
    f"paceline host auth {NAME} -u hacluster -p secret",
    f"paceline cluster setup one {NAME} --start --enable --wait",
    "paceline property set stonith-enabled=false",
)
UNIT = r"[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n"
WRITE_UNIT = f"printf '{UNIT}' >/etc/systemd/system/app.service && systemctl daemon-reload"
CASES = {
    "unit enabled again": Case(
        "unit-enabled",
        [
            WRITE_UNIT,
            "paceline resource create app systemd:app --wait",
            "systemctl enable app",
        ],
    ),
}


class Cluster:
    def __init__(self, node: SystemdNode) -> None:
        self.node = node

    def type(self, line: str, on: str) -> tuple[int, str]:
        done = self.node.run(line)
        return done.returncode, done.stdout + done.stderr

    def wait(self, seconds: float) -> None:
        time.sleep(seconds)


@pytest.mark.parametrize("name", CASES)
def test_first_step_works(tmp_path: Path, name: str) -> None:
    with CheckedSystemdNode(tmp_path) as node:
        do(Cluster(node), SET_UP, NAME)
        follow(Cluster(node), CASES[name])


def test_history_names_a_manual_stop_and_its_command_prevents_the_restart(tmp_path: Path) -> None:
    maintenance = "paceline service maintenance app"
    with CheckedSystemdNode(tmp_path) as node:
        cluster = Cluster(node)

        def history() -> str:
            return node.run("paceline history").stdout

        add = "paceline service add unit app --unit app"
        do(cluster, (*SET_UP, WRITE_UNIT, add, "systemctl stop app"), NAME)
        wait_until(lambda: "was started again" in history(), history)
        assert "app.service was stopped outside the cluster" in history()
        assert f"Before such work, run: {maintenance}" in history()
        do(cluster, (maintenance, "systemctl stop app", "sleep 15"), NAME)
        assert node.run("systemctl is-active app").stdout == "inactive\n"
