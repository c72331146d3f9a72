"""What tests with other people's large programs share: are they here, and waiting for a cluster."""

from pathlib import Path

import pytest
from tests.harness.waiting import WAIT_SECONDS_MAX

from paceline.lab.lab import Lab, Member

PCS_CODE = "/usr/lib/python3/dist-packages/pcs/app.py"
REAL_PCS = (
    '/usr/bin/python3 -Es -c \'import sys; from pcs import app; sys.argv[0] = "pcs"; '
    "sys.exit(app.main())'"
)
"""Debian's pcs, also where ours has its name."""


def need_programs(*paths: str) -> None:
    """Skip where a program is missing; `./dev test --all` installs them."""
    missing = [path for path in paths if not Path(path).exists()]
    if missing:
        pytest.skip(f"not installed: {', '.join(missing)} (./dev test --all installs it)")


def run(node: Member, line: str) -> str:
    """Run a shell line that must succeed; return what it printed."""
    return node.shell(line).check().out


def settle(node: Member) -> None:
    """Wait until the cluster has nothing more to do."""
    line = f"crm_resource --wait --timeout {WAIT_SECONDS_MAX:g}s"
    node.shell(line, timeout_s=2 * WAIT_SECONDS_MAX).check()


def status(lab: Lab) -> str:
    """Return what a node that is on says of the cluster, for a failing test's message."""
    for node in lab.nodes:
        if lab.state.power(node.name) == "on":
            return node.shell(
                "crm_mon -1 -r -A -f 2>&1; tail -n 30 /var/log/paceline/paceline.log"
            ).out
    return "no node is on"
