"""Runs `upgrade_observer.py` on a node outside the cluster, and reads what it has observed."""

import shlex
from pathlib import Path

from two_systemd_nodes import run

from paceline.lab.systemd_node import ADDRESSES, SystemdNode

OBSERVED = "/var/tmp/observed"
AFTERWARDS_S = 20
"""Longer than a warning must last before it is sent."""


def start_observer(client: SystemdNode, member: SystemdNode, request: str, *routes: str) -> None:
    """Start the observer on `client`, and let the cluster of `member` send its alerts there."""
    address = ADDRESSES[client.name]
    run(member, f"paceline monitoring allow {address}")
    source = Path(__file__).with_name("upgrade_observer.py").read_text()
    run(client, f"cat >/var/tmp/observer.py <<'END'\n{source}END")
    command = shlex.join(("python3", "/var/tmp/observer.py", request, *routes))
    run(client, f"systemd-run -p StandardOutput=append:{OBSERVED} {command}")
    run(member, f"paceline alert webhook http://{address}:8080/ format=text")


def read_observations(client: SystemdNode) -> list[str]:
    return run(client, f"cat {OBSERVED}").splitlines()


def of_kind(lines: list[str], kind: str) -> list[str]:
    return [line for line in lines if line.startswith(kind)]
