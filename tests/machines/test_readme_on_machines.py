"""`./dev machines`: the three commands on two machines with nothing of ours, then faults."""

import os
import re
import subprocess
from pathlib import Path

import pytest

pytestmark = pytest.mark.machines

DEV = Path(__file__).resolve().parents[2] / "dev"


def test_the_three_commands_make_a_cluster_that_outlives_faults() -> None:
    """The fencing test of `init` takes the place of one fault: a panic is fenced like a hang."""
    chosen = [f"--fault={fault}" for fault in ("crash", "plug", "hang", "cut", "reboot")]
    words = [DEV, "machines", "--name", f"m-{os.getpid()}", *chosen]
    played = subprocess.run(words, capture_output=True, text=True, check=False)
    assert played.returncode == 0, played.stdout[-6000:] + played.stderr
    typed = re.findall(r"^\[root@worker1 ~\]# (\S+ \S+)", played.stdout, re.MULTILINE)
    assert typed[:3] == ["apt-get install", "paceline init", "paceline service"]
    assert "worker2: fencing works" in played.stdout
    outages = re.findall(r"^  (\w[\w ]+?) +([\d.]+) s$", played.stdout, re.MULTILINE)
    faults = [what for what, seconds in outages if float(seconds) > 0]
    assert faults == [
        "Power loss",
        "Pulled plug",
        "Kernel hang",
        "Network cables unplugged",
        "Reboot",
    ]
